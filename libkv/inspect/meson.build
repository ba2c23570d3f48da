cold_sources += files(
  'directory_check.cc',
  'directory_log.cc',
  'directory_metadata.cc',
  'directory_tables.cc',
  'file_outcome.cc',
  'fsck_command.cc',
  'log_command.cc',
  'log_lines.cc',
  'sst_command.cc',
  'table_lines.cc',
)
