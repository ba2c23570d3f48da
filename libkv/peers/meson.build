room_sources += files('load_spread.cc', 'member_ranking.cc', 'probation.cc', 'slow_members.cc')
