unit_tests += {'client': files(
  'client_request_test.cc',
  'client_test.cc',
  'numbered_table_test.cc',
  'router_test.cc',
  'run_queue_test.cc',
  'transaction_chase_test.cc',
  'watched_state_test.cc',
  'watcher_test.cc',
)}
