room_sources += files(
  'credentials.cc',
  'gateway_process.cc',
  'gateway_settings.cc',
  'http_server.cc',
  'listeners.cc',
  'tls_certificate.cc',
  'tls_stream.cc',
)
