unit_tests += {'ring': files(
  'cluster_map_test.cc',
  'lower_copies_test.cc',
  'map_change_test.cc',
  'member_checks_test.cc',
  'member_settings_test.cc',
  'placement_table_test.cc',
  'proposal_check_test.cc',
  'raise_copies_test.cc',
  'ring_moves_test.cc',
  'shortage_test.cc',
  'voters_test.cc',
)}
