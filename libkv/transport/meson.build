room_sources += files('endpoint.cc', 'link_meter.cc')
