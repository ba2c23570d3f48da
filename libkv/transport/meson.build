room_sources += files('admission_queue.cc', 'endpoint.cc', 'link_meter.cc', 'load_limit.cc')
