unit_tests += {'service': files(
  'coordinator_service_test.cc',
  'disk_reserve_test.cc',
  'gossip_service_test.cc',
  'gossip_store_test.cc',
  'group_desk_test.cc',
  'node_memory_test.cc',
  'node_service_test.cc',
  'packing_test.cc',
  'request_traces_test.cc',
  'wake_queue_test.cc',
)}
