room_sources += files(
  'client.cc', 'client_pool.cc', 'coordinator_link.cc',
)
