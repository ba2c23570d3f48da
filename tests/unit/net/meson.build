unit_tests += {'net': files('admission_test.cc', 'event_loop_test.cc', 'inbound_peers_test.cc', 'local_transport_test.cc',
  'net_transport_test.cc', 'shortcut_test.cc', 'zmtp_interop_test.cc')}
