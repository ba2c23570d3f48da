room_sources += files(
  'batch_limits.cc',
  'file_names.cc',
  'log_cut.cc',
  'range_drops.cc',
  'write_batch.cc',
)

subdir('memory')
subdir('log')
subdir('memtable')
subdir('table')
subdir('levels')
subdir('engines')
subdir('check')
