test('transcripts', executable('transcript_test', 'transcript_test.cc',
    'put_get_script.cc', 'scan_script.cc', 'client_script.cc', 'transaction_script.cc',
    cpp_args: ['-DKV_TRANSCRIPTS="@0@"'.format(meson.current_source_dir())],
    dependencies: [libkv_dep, gtest, gtest_main]),
  suite: 'transcripts', protocol: 'gtest', timeout: hang_seconds)
