crash_states = executable('crash_states', files('crash_states.cc'), dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])
# Some thousand states of each run, so that there are many runs.
foreach kind, arguments : {
    '': ['--states', '20000'],
    '-sqlite': ['--states', '16000', '--meta', 'sqlite'],
    '-memory': ['--states', '15000', '--engine', 'memory'],
    '-memory-sqlite': ['--states', '3000', '--engine', 'memory', '--meta', 'sqlite']}
  test('crash-states' + kind, crash_states, args: arguments + ['--per-run', '2000'],
    suite: 'crash', timeout: 240)
endforeach

call_failures = executable('call_failures', files('call_failures.cc'),
  dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])
foreach kind, arguments : {
    '': ['--stride', '2'],
    '-seeds': ['--seed', '2', '--seeds', '8', '--stride', '11'],
    '-sqlite': ['--meta', 'sqlite', '--stride', '3'],
    '-memory': ['--engine', 'memory']}
  test('call-failures' + kind, call_failures, args: arguments, suite: 'crash', timeout: 480)
endforeach

corruption_sweep = executable('corruption_sweep', files('corruption_sweep.cc'),
  dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])
foreach kind, arguments : {
    '': ['--stride', '17'],
    '-seeds': ['--stride', '801', '--seed', '2', '--seeds', '12']}
  test('corruption-sweep' + kind, corruption_sweep, args: arguments, suite: 'crash', timeout: 240)
endforeach

power_cut = executable('power_cut', files('power_cut.cc'), dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])
# By its whole path: scripts/test runs it from elsewhere.
test('power-cut', files('power_cut_test'), args: [power_cut.full_path()], depends: power_cut,
  suite: 'disk', timeout: 120)
