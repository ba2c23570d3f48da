unit_tests += {'model': files(
  'history_test.cc',
  'key_groups_test.cc',
  'merkle_tree_test.cc',
  'mint_test.cc',
  'recent_times_test.cc',
  'record_test.cc',
  'register_ancestry_test.cc',
  'register_test.cc',
  'token_test.cc',
  'version_vector_test.cc',
)}
