unit_tests += {'gossip': files(
  'gossip_service_test.cc',
  'gossip_store_test.cc',
  'machines/detector_cluster.cc',
  'machines/failure_detector_test.cc',
  'machines/link_check_test.cc',
  'machines/map_register_test.cc',
  'machines/map_spread_test.cc',
  'machines/member_table_test.cc',
  'machines/map_upgrade_test.cc',
  'machines/register_cluster.cc',
  'machines/start_check_test.cc',
  'machines/start_registry_test.cc',
)}
