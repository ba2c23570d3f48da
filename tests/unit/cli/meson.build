unit_tests += {'cli': files(
  'csv_test.cc',
  'daemon_options_test.cc',
  'exit_code_test.cc',
  'memory_fit_test.cc',
  'options_test.cc',
  'output_test.cc',
  'record_format_test.cc',
  'settings_test.cc',
  'text_test.cc',
  'time_argument_test.cc',
)}
