console_types = {'html': 'text/html', 'css': 'text/css', 'js': 'text/javascript', 'svg': 'image/svg+xml'}
console_rows = ''
foreach name : ['index.html', 'console.css', 'console.js', 'bytes.js', 'charts.js', 'elements.js', 'lookup.js',
    'ring.js', 'tables.js', 'icon.svg']
  console_rows += '{"' + (name == 'index.html' ? '/' : '/console/' + name) + '", "'
  console_rows += console_types[name.split('.')[1]] + '; charset=utf-8", '
  console_rows += 'R"file(' + fs.read('console' / name) + ')file"},\n'
endforeach
console_rows += '{"/openapi.json", "application/json", R"file(' + fs.read('openapi.json') + ')file"},\n'

room_sources += files(
  'additions.cc',
  'admission.cc',
  'batch_get.cc',
  'bulk_load.cc',
  'cluster_pages.cc',
  'console_status.cc',
  'http_daemon.cc',
  'key_requests.cc',
  'response_text.cc',
  'route.cc',
  'scan.cc',
  'single_get.cc',
  'stream.cc',
  'streams.cc',
  'transaction_requests.cc',
  'watch.cc',
)
room_sources += configure_file(input: 'console_files.cc.in', output: 'console_files.cc',
  configuration: {'files': console_rows})
