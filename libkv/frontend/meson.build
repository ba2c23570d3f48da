room_sources += files(
  'answers.cc',
  'blocking_watch.cc',
  'client_setup.cc',
  'missing_keyspace.cc',
  'put_ttl.cc',
  'range_snapshot.cc',
  'scan_cursor.cc',
)
