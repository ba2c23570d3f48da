room_sources += files(
  'field_codec.cc',
  'frame_codec.cc',
  'request_cost.cc',
)
