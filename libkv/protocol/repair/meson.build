room_sources += files(
  'anti_entropy.cc',
  'hint_replay.cc',
  'mover.cc',
  'partition_exchange.cc',
  'partition_stream.cc',
  'purger.cc',
)
