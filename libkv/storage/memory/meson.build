room_sources += files(
  'arena.cc',
  'block_pool.cc',
  'memory_budget.cc',
)
