room_sources += files(
  'clock_trim.cc',
  'ids.cc',
  'keyspace.cc',
  'merkle_tree.cc',
  'mint.cc',
  'record.cc',
  'register.cc',
  'report.cc',
  'short_nodes.cc',
  'token.cc',
  'value_outline.cc',
  'version_vector.cc',
)
