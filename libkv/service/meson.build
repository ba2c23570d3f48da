room_sources += files(
  'data_directory.cc',
  'directory_identity.cc',
  'identity.cc',
  'lineage_row.cc',
  'malformed.cc',
  'map_watch.cc',
  'outbox.cc',
  'packing.cc',
  'peers.cc',
)
