unit_tests += {'sim': files(
  'crash_policy_test.cc',
  'linear_history_test.cc',
  'redis_history_test.cc',
  'sim_disk_test.cc',
  'sim_environment_test.cc',
)}
