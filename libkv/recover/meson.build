cold_sources += files(
  'member_directories.cc',
  'recover_command.cc',
  'recovery_files.cc',
  'recovery_plan.cc',
)
