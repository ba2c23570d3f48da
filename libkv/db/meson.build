separate_sources += files('db.cc', 'shared_client.cc')
# Db shares these files with the commands. They are compiled here, so that the client's library does not need
# the rest of `command`.
room_sources += files(
  '../command/answers.cc',
  '../command/bulk/key_scan.cc',
  '../command/bulk/missing_keyspace.cc',
  '../command/client_setup.cc',
  '../command/keys/put_ttl.cc',
)
