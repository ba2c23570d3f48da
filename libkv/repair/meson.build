room_sources += files(
  'machines/damaged_copies.cc',
  'repair_service.cc',
  'machines/anti_entropy.cc',
  'machines/hint_replay.cc',
  'machines/mover.cc',
  'machines/partition_exchange.cc',
  'machines/partition_peers.cc',
  'machines/partition_stream.cc',
  'machines/purger.cc',
  'machines/refills.cc',
  'machines/repair_debts.cc',
  'machines/table_copy.cc',
)
