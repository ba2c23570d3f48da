unit_tests += {'gateway': files(
  'http/route_test.cc',
  'redis/key_commands_test.cc',
  'redis/key_queues_test.cc',
  'redis/request_parser_test.cc',
)}
