room_sources += files('curve_client.cc', 'host_lookup.cc', 'key_pair.cc', 'key_proof.cc', 'name_dialer.cc', 'tcp_state.cc',
  'zmtp_codec.cc', 'zmtp_connection.cc', 'zmtp_input.cc', 'zmtp_socket.cc')
