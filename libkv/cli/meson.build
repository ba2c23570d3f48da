room_sources += files(
  'byte_source.cc',
  'csv_headers.cc',
  'csv_reader.cc',
  'csv_separator.cc',
  'csv_text.cc',
  'escaped_text.cc',
  'exit_code.cc',
  'field_scanner.cc',
  'json_record.cc',
  'message.cc',
  'output.cc',
  'progress.cc',
  'record_reader.cc',
  'record_writer.cc',
  'text_source.cc',
  'time_argument.cc',
  'tsv_text.cc',
  'units.cc',
)
cold_sources += files(
  'action_help.cc',
  'daemon_options.cc',
  'options.cc',
  'program.cc',
)
# kv::Db reads the settings. It must not bring CLI11 into a program, which may have another version of it.
separate_sources += files(
  'client_options.cc',
  'line_source.cc',
  'memory_fit.cc',
  'setting_text.cc',
  'settings.cc',
  'settings_file.cc',
  'settings_table.cc',
)
