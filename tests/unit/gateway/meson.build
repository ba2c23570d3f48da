unit_tests += {'gateway': files(
  'redis/key_commands_test.cc',
  'redis/key_queues_test.cc',
  'redis/request_parser_test.cc',
)}
