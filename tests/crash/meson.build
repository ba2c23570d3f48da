crash_programs = {}
foreach name : ['call_failures', 'corruption_sweep', 'crash_states', 'power_cut']
  crash_programs += {name: executable(name, name + '.cc',
    dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])}
endforeach

# Each row has a program, the end of the test's name, its arguments, and the last argument's value in the default
# tier and in the stage `sweeps`. --per-run takes few states of each run, so that there are many runs.
foreach row : [
    ['call_failures', '-sqlite', ['--meta', 'sqlite', '--stride'], '23', '3'],
    ['call_failures', '', ['--stride'], '11', '2'],
    ['call_failures', '-seeds', ['--seed', '2', '--seeds', '8', '--stride'], '47', '11'],
    ['call_failures', '-stall', ['--seed', '552205168', '--stride'], '47', '47'],
    ['call_failures', '-memory', ['--engine', 'memory', '--stride'], '1', '1'],
    ['corruption_sweep', '', ['--stride'], '101', '17'],
    ['corruption_sweep', '-seeds', ['--stride', '801', '--seed', '2', '--seeds'], '3', '12'],
    ['crash_states', '-sqlite', ['--per-run', '2000', '--meta', 'sqlite', '--states'], '4000', '16000'],
    ['crash_states', '', ['--per-run', '2000', '--states'], '6000', '20000'],
    ['crash_states', '-runs', ['--per-run', '4', '--seed', '2', '--states'], '400', '4000'],
    ['crash_states', '-memory', ['--per-run', '2000', '--engine', 'memory', '--states'], '4000', '15000'],
    ['crash_states', '-memory-sqlite',
     ['--per-run', '2000', '--engine', 'memory', '--meta', 'sqlite', '--states'], '3000', '3000']]
  name = row[0].replace('_', '-') + row[1]
  test(name, crash_programs[row[0]], args: row[2] + row[3], suite: 'crash', timeout: hang_seconds)
  if row[4] != row[3]
    test(name + '-sweep', crash_programs[row[0]], args: row[2] + row[4], suite: 'sweeps', timeout: hang_seconds)
  endif
endforeach

# By its whole path: scripts/test runs it from elsewhere.
test('power-cut', files('power_cut_test'), args: [crash_programs['power_cut'].full_path()],
  depends: crash_programs['power_cut'], suite: 'disk', timeout: hang_seconds)
