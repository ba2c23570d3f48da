room_sources += files(
  'aligned_buffers.cc',
  'assert.cc',
  'base64.cc',
  'direct_file.cc',
  'hash.cc',
  'histogram.cc',
  'host_clock.cc',
  'json_text.cc',
  'lane_tasks.cc',
  'log.cc',
  'planted.cc',
  'posix_environment.cc',
  'posix_file.cc',
  'posix_file_system.cc',
  'process_memory.cc',
  'processor_use.cc',
  'random.cc',
  'result.cc',
  'scheduler.cc',
  'scratch_file_system.cc',
  'terminal_text.cc',
  'utf8.cc',
  'write_through_file.cc',
)
# These need LZ4, zstd, iostreams, threads or liburing, which the commands and the client do not link.
separate_sources += files(
  'compression.cc',
  'control_group.cc',
  'memory_limit.cc',
  'stderr_log.cc',
  'thread_executor.cc',
)
# Only programs that format text then link the formatters.
separate_sources += files('formatted.cc')
# Only kv-http links it.
separate_sources += files('memory_budget.cc')
# A changed threshold then recompiles nothing else.
separate_sources += files('thresholds.cc')
separate_sources += uring.found() ? files('uring_read_ring.cc') : files('no_read_ring.cc')
