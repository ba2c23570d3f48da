room_sources += files(
  'answer.cc',
  'transaction_request.cc',
)
