unit_tests += {'protocol': files(
  'cluster_time_test.cc',
  'endpoint_check_test.cc',
  'first_map_test.cc',
  'view_watch_test.cc',
)}
