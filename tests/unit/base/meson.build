unit_tests += {'base': files(
  'hash_test.cc',
  'histogram_test.cc',
  'inline_vector_test.cc',
  'lane_tasks_test.cc',
  'memory_limit_test.cc',
  'processor_use_test.cc',
  'posix_file_system_test.cc',
  'read_ring_test.cc',
  'scheduler_test.cc',
  'scratch_file_system_test.cc',
  'stderr_log_test.cc',
  'thread_executor_test.cc',
)}
