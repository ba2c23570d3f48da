unit_tests += {'peers': files('slow_members_test.cc')}
