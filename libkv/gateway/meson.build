room_sources += files(
  'gateway_process.cc',
  'gateway_settings.cc',
  'http_server.cc',
  'listeners.cc',
  'tls_certificate.cc',
)
