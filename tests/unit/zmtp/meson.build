unit_tests += {'zmtp': files('host_lookup_test.cc', 'key_pair_test.cc',
  'zmtp_codec_test.cc', 'zmtp_connection_test.cc')}
