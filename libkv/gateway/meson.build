room_sources += files(
  'gateway_process.cc',
  'gateway_settings.cc',
  'listeners.cc',
)
