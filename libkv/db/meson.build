room_sources += files('db.cc', 'shared_client.cc')
