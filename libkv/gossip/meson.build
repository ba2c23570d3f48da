cold_sources += files(
  'gossip_service.cc',
  'gossip_store.cc',
  'liveness_log.cc',
  'machines/capability_table.cc',
  'machines/failure_detector.cc',
  'machines/link_check.cc',
  'machines/map_register.cc',
  'machines/map_spread.cc',
  'machines/member_table.cc',
  'machines/proposal_relay.cc',
  'machines/start_registry.cc',
)
