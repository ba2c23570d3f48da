unit_tests += {'gateway': files(
  'gateway_settings_test.cc',
  'http/additions_test.cc',
  'http/route_test.cc',
  'redis/command_sequence_test.cc',
  'redis/framework_test.cc',
  'redis/key_commands_test.cc',
  'redis/key_queues_test.cc',
  'redis/key_transaction_test.cc',
  'redis/lua_sandbox_test.cc',
  'redis/request_parser_test.cc',
)}
