# The simulated world (time, disk, environment). The simulator is made of it, and unit tests link
# it to run storage on a disk that loses, tears and fails.
kv_sim_world = static_library('kv_sim_world', files(
    'disk_image.cc',
    'fault_plan.cc',
    'history.cc',
    'linear_history.cc',
    'sim_bytes.cc',
    'sim_disk.cc',
    'sim_environment.cc',
    'sim_file_system.cc',
    'sim_network.cc',
    'sim_scheduler.cc',
  ), include_directories: root, dependencies: libkv_headers,
  link_with: [libkv_rooms['protocol/messages'], libkv_rooms['transport']])
kv_sim_world_dep = declare_dependency(link_with: kv_sim_world, include_directories: root)

# The cluster simulator.
kv_sim = executable('kv_sim', files(
    'clock_judge.cc',
    'cost_judge.cc',
    'kv_sim.cc',
    'merge_judge.cc',
    'mistakes.cc',
    'nemesis.cc',
    'purge_judge.cc',
    'recovery_trials.cc',
    'repair_trials.cc',
    'ring_judge.cc',
    'round_judge.cc',
    'sim_client.cc',
    'sim_cluster.cc',
    'sim_daemon.cc',
    'sim_member.cc',
    'sim_operator.cc',
    'sim_run.cc',
    'sim_watcher.cc',
    'sim_world.cc',
  ), dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])
# Two at a time; the first ones twice, to compare their traces.
test('kv_sim-twice', kv_sim, suite: 'sim', timeout: 600,
  args: ['--seed', '1', '--seeds', '20', '--seconds', '30', '--twice'])
test('kv_sim-mixed', kv_sim, suite: 'sim', timeout: 600,
  args: ['--seed', '100', '--seeds', '40', '--seconds', '40'])
test('kv_sim-power', kv_sim, suite: 'sim', timeout: 600,
  args: ['--seed', '1', '--seeds', '30', '--seconds', '20', '--only', 'power_loss,loss,slow_disk'])
test('kv_sim-disks', kv_sim, suite: 'sim', timeout: 600,
  args: ['--seed', '1', '--seeds', '30', '--seconds', '20',
         '--only', 'wipe,roll_back,partition,member_kill'])
test('kv_sim-deaths', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'deaths', '--seed', '1', '--seeds', '15', '--seconds', '40'])
test('kv_sim-steps', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'steps', '--seed', '10', '--seeds', '6', '--seconds', '30'])
test('kv_sim-repair', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'repair', '--seed', '1', '--seeds', '6', '--seconds', '20'])
test('kv_sim-rounds', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'rounds', '--seed', '2', '--seeds', '4', '--seconds', '20'])
test('kv_sim-trials', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'trials', '--seed', '3', '--seeds', '2', '--seconds', '5'])
test('kv_sim-leaders', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'leaders', '--seed', '1', '--seeds', '4', '--seconds', '20', '--overlaps'])
test('kv_sim-fills', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'fills', '--seed', '1', '--seeds', '3', '--seconds', '20'])
test('kv_sim-verdicts', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'verdicts', '--seed', '2', '--seeds', '3', '--seconds', '20'])
test('kv_sim-mistakes', kv_sim, suite: 'sim', timeout: 600,
  args: ['--world', 'mistakes', '--seed', '1', '--seeds', '12', '--seconds', '40'])
foreach world : ['restores', 'raises', 'clocks', 'slow_links']
  test('kv_sim-' + world, kv_sim, suite: 'sim', timeout: 600,
    args: ['--world', world, '--seed', '1', '--seeds', '3', '--seconds', '30'])
endforeach
foreach world : ['damage', 'addresses', 'recoveries', 'watches', 'groups', 'group_repair']
  test('kv_sim-' + world, kv_sim, suite: 'sim', timeout: 600,
    args: ['--world', world, '--seed', '1', '--seeds', '8', '--seconds', '8'])
endforeach
# The other worlds move partitions by themselves.
foreach world : ['hints', 'amnesia', 'strict', 'halves', 'retries', 'rot', 'repair']
  test('kv_sim-moves-' + world, kv_sim, suite: 'sim', timeout: 600,
    args: ['--world', world, '--moves', '--seed', '1', '--seeds', '2', '--seconds', '20'])
endforeach
