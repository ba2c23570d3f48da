room_sources += files(
  'client.cc',
  'client_pool.cc',
  'client_request.cc',
  'coordinator_link.cc',
  'watched_state.cc',
  'watcher.cc',
)
