unit_tests += {'coordinator': files(
  'coordinator_service_test.cc',
  'group_desk_test.cc',
  'put_get_world_test.cc',
  'request_traces_test.cc',
  'wake_queue_test.cc',
  'cp/register_machine_test.cc',
  'cp/register_world_test.cc',
  'plan/node_clock_test.cc',
  'plan/routing_test.cc',
  'put/put_machine_test.cc',
  'read/get_machine_test.cc',
  'read/scan_machine_test.cc',
)}
