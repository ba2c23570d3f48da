# Each target twice: under libFuzzer (-Dfuzzers=true, clang++), and with a driver that feeds it
# samples, what libFuzzer once found (corpus/) and seeded mutations, as a smoke in every build.
corpus_driver = static_library('kv_corpus_driver', 'corpus_driver.cc', include_directories: root,
  dependencies: libkv_headers)
foreach target : ['block', 'curve', 'frame', 'log_segment', 'log_survey', 'manifest', 'resp', 'table', 'table_walk']
  source = files(target + '_fuzz.cc')
  kept = meson.current_source_dir() / 'corpus' / target + '.hex'
  test('fuzz-smoke-' + target,
    executable(target + '_fuzz_smoke', source, link_whole: corpus_driver, dependencies: libkv_dep),
    args: fs.exists(kept) ? ['--corpus', kept] : [],
    suite: 'unit', timeout: hang_seconds)
  if get_option('fuzzers')
    executable(target + '_fuzz', source, dependencies: libkv_dep,
      cpp_args: ['-fsanitize=fuzzer'], link_args: ['-fsanitize=fuzzer'])
  endif
endforeach
