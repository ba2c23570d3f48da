room_sources += files(
  'client.cc',
  'client_network.cc',
  'client_pool.cc',
  'client_request.cc',
  'coordinator_link.cc',
  'keyspace_places.cc',
  'load_spread.cc',
  'route_table.cc',
  'router.cc',
  'transaction_chase.cc',
  'watched_state.cc',
  'watcher.cc',
)
