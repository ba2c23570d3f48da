# Benchmarks. They are run by hand on a quiet machine, and `scripts/test --long` checks that they compile.
foreach name : ['redis_bench', 'map_bench', 'msgpack_bench', 'put_path', 'repair_path']
  executable(name, name + '.cc', dependencies: libkv_dep)
endforeach
shared_module('slow_sync', 'slow_sync.cc')
executable('detector_sim', 'detector_sim.cc', '../unit/gossip/machines/detector_cluster.cc',
  dependencies: libkv_dep)
engine_bench_sources = files(
  'engine_bench.cc',
  'engines/bench_run.cc',
  'engines/crash_reopen.cc',
  'engines/dataset.cc',
  'engines/drive.cc',
  'engines/engine_kinds.cc',
  'engines/figures.cc',
  'engines/kv_engine.cc',
  'engines/process_figures.cc',
  'engines/read_workers.cc',
  'engines/worker.cc',
  'engines/workloads.cc',
  'engines/write_workers.cc',
)
engine_bench_deps = [libkv_dep]
engine_bench_args = []
if get_option('yardsticks')
  # Found in the compiler's own places, so that CPATH and LIBRARY_PATH can name another build.
  foreach yardstick : [['leveldb', 'leveldb/db.h'], ['rocksdb', 'rocksdb/db.h'], ['lmdb', 'lmdb.h']]
    library = compiler.find_library(yardstick[0], has_headers: yardstick[1], required: false)
    if not library.found()
      error(yardstick[0] + ' is missing; scripts/bootstrap --yardsticks installs it')
    endif
    engine_bench_deps += library
    engine_bench_sources += files('engines/@0@_engine.cc'.format(yardstick[0]))
  endforeach
  engine_bench_args += '-DKV_YARDSTICKS=1'
  subdir('etcd')
endif
# Each yardstick has a slice() of its own.
executable('engine_bench', engine_bench_sources, dependencies: engine_bench_deps,
  cpp_args: engine_bench_args, override_options: ['unity=off'])
engine_soak = executable('engine_soak', files(
    'engine_soak.cc',
    'engines/dataset.cc',
    'engines/figures.cc',
    'engines/process_figures.cc',
    'engines/soak.cc',
  ), dependencies: libkv_dep)
# For hours by hand; here so that it keeps working.
test('engine-soak', engine_soak, args: ['--seconds', '20', '--keys', '200000', '--stop-every', '4'],
  suite: 'disk', timeout: hang_seconds)
