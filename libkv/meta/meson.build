cold_sources += files(
  'decimal_row.cc',
  'lane_commit.cc',
  'memory_meta.cc',
  'meta_row.cc',
  'meta_survey.cc',
  'sqlite_connection.cc',
  'sqlite_file.cc',
  'sqlite_format.cc',
  'sqlite_journal.cc',
  'sqlite_meta.cc',
  'sqlite_vfs.cc',
)
