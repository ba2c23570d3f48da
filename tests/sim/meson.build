# The simulated world (time, disk, environment). The simulator is made of it, and unit tests link
# it to run storage on a disk that loses, tears and fails.
kv_sim_world = static_library('kv_sim_world', files(
    'disk_image.cc',
    'fault_plan.cc',
    'history.cc',
    'linear_history.cc',
    'order_search.cc',
    'redis_history.cc',
    'sim_bytes.cc',
    'sim_disk.cc',
    'sim_environment.cc',
    'sim_file_system.cc',
    'sim_network.cc',
    'sim_scheduler.cc',
  ), include_directories: root, dependencies: libkv_headers,
  link_with: libkv_rooms['wire'])
kv_sim_world_dep = declare_dependency(link_with: kv_sim_world, include_directories: root)

# kv-redis and its clients. They are a library so that they compile beside the rest.
kv_sim_redis = static_library('kv_sim_redis', files(
    'redis_cache_workload.cc',
    'redis_reconnection.cc',
    'redis_requests.cc',
    'redis_scenario.cc',
    'redis_time_workload.cc',
    'redis_workload.cc',
    'sim_gateway.cc',
  ), include_directories: root, dependencies: libkv_headers)

# The cluster simulator.
kv_sim = executable('kv_sim', files(
    'advice_follower.cc',
    'centre_checker.cc',
    'centre_faults.cc',
    'centre_scenario.cc',
    'clock_judge.cc',
    'cost_judge.cc',
    'impairment_trial.cc',
    'interrupted_change.cc',
    'verdict_trial.cc',
    'kv_sim.cc',
    'merge_judge.cc',
    'mishaps.cc',
    'mistakes.cc',
    'nemesis.cc',
    'operator_chores.cc',
    'outage_log.cc',
    'overload_trial.cc',
    'purge_judge.cc',
    'recovery_trials.cc',
    'relocations.cc',
    'repair_trials.cc',
    'ring_judge.cc',
    'roaming_client.cc',
    'round_judge.cc',
    'sim_admin.cc',
    'sim_application.cc',
    'sim_client.cc',
    'sim_cluster.cc',
    'sim_command.cc',
    'sim_daemon.cc',
    'sim_dumper.cc',
    'sim_member.cc',
    'sim_operator.cc',
    'sim_routing.cc',
    'sim_run.cc',
    'sim_sockets.cc',
    'sim_backup.cc',
    'sim_bank.cc',
    'sim_requester.cc',
    'sim_watcher.cc',
    'sim_world.cc',
    'slow_member_trial.cc',
    'transaction_faults.cc',
    'transaction_workload.cc',
    'wait_judge.cc',
  ), link_with: kv_sim_redis, dependencies: [kv_sim_world_dep, kv_memory_engine_dep, libkv_dep])
# Each row has a name, the first seed, the number of seeds in the default tier and in the stage `sweeps`, the
# simulated seconds of each seed, and further arguments.
runs = [
  ['mixed', 100, 12, 40, 40, []],
  ['twice', 1, 5, 20, 30, ['--twice']],
  ['redis-twice', 1, 2, 20, 2, ['--world', 'redis', '--twice']],
  ['power', 1, 10, 30, 20, ['--only', 'power_loss,loss,slow_disk']],
  ['disks', 1, 10, 30, 20, ['--only', 'wipe,roll_back,partition,member_kill']],
  ['leaders', 1, 4, 4, 20, ['--world', 'leaders', '--overlaps']]]
foreach row : [
    ['mistakes', 1, 6, 12, 40], ['deaths', 1, 5, 15, 40], ['steps', 10, 3, 6, 30], ['pauses', 17, 4, 40, 20],
    ['watches', 1, 3, 8, 8], ['copies', 1, 3, 8, 20],
    ['groups', 1, 3, 8, 8], ['recoveries', 1, 8, 8, 8], ['repair', 1, 6, 6, 20], ['rounds', 2, 4, 4, 20],
    ['trials', 3, 2, 2, 5], ['fills', 1, 3, 3, 20], ['verdicts', 2, 3, 3, 20], ['restores', 1, 3, 3, 30],
    ['raises', 1, 3, 3, 30], ['clocks', 1, 3, 3, 30], ['slow_links', 1, 3, 3, 30], ['damage', 1, 8, 8, 8],
    ['addresses', 1, 8, 8, 8], ['group_repair', 1, 8, 8, 8], ['mishaps', 1, 25, 300, 10],
    ['dark', 1, 8, 60, 8], ['transactions', 1, 10, 200, 10], ['intents', 1, 10, 200, 10],
    ['staging', 1, 6, 200, 30],
    ['ranges', 1, 6, 200, 10], ['range_races', 1, 6, 200, 5],
    ['watched_intents', 1, 3, 30, 8], ['overload', 24, 6, 120, 1], ['absences', 1, 4, 40, 30],
    ['backups', 1, 6, 100, 10], ['backup_races', 1, 4, 60, 10],
    ['redis', 1, 12, 200, 5], ['redis_races', 1, 72, 400, 2], ['redis_caches', 1, 8, 200, 5],
    ['redis_limits', 1, 6, 100, 3], ['lww', 1, 4, 100, 15], ['chores', 1, 6, 100, 10], ['log_damage', 1, 5, 60, 12],
    ['limited_transactions', 1, 6, 100, 10], ['blocked_commands', 1, 2, 40, 15], ['commands', 1, 5, 100, 12],
    ['removals', 1, 3, 40, 1], ['disputes', 1, 4, 60, 6], ['cp_rounds', 1, 2, 40, 15], ['damaged_hints', 1, 2, 40, 12],
    ['failed_copies', 1, 2, 40, 10], ['no_deadlines', 1, 1, 30, 10], ['late_puts', 1, 2, 60, 10],
    ['impairments', 1, 4, 32, 1], ['restarts', 1, 4, 40, 30], ['full_disks', 1, 6, 200, 15],
    ['hinted_dumps', 1, 6, 200, 15], ['outages', 1, 3, 120, 1], ['slow_members', 1, 2, 30, 1], ['slow_lww', 1, 2, 30, 1],
    ['relocations', 1, 4, 60, 40], ['lossy_relocations', 1, 3, 60, 40], ['relocated_backups', 1, 2, 30, 30],
    ['interruptions', 1, 22, 330, 1]]
  runs += [row + [['--world', row[0]]]]
endforeach
# The other worlds move partitions by themselves.
foreach world : ['hints', 'amnesia', 'strict', 'halves', 'retries', 'rot', 'repair']
  runs += [['moves-' + world, 1, 2, 2, 20, ['--world', world, '--moves']]]
endforeach
runs += [['routes', 1, 6, 40, 20, ['--routes', '--moves']], ['routes-twice', 1, 1, 5, 20, ['--routes', '--twice']]]
foreach world : ['retries', 'pauses', 'transactions', 'groups', 'mistakes']
  runs += [['routes-' + world, 1, 2, 15, 10, ['--world', world, '--routes']]]
endforeach
foreach world : ['any', 'strict', 'registers', 'intents', 'groups', 'commands']
  runs += [['reply-limits-' + world, 1, 2, 30, 10, ['--world', world, '--reply-limits']]]
endforeach
# A wiped replica has caught up, and counts for sloppy reads while it refills.
runs += [['caught-up', 82, 2, 2, 1, ['--world', 'outages']]]
# A coordinator whose rate limit ends would get the reads of all clients.
runs += [['lifted-limit', 126, 1, 1, 1, ['--world', 'overload']]]
# A delete and a put cover each other, and their record is purged at once.
runs += [['mutual-cover', 35, 1, 1, 8, ['--world', 'dark']]]
# The replies to a backup's polls are always full.
runs += [['full-polls', 41, 1, 1, 10, ['--world', 'backups']]]
# A member with a full disk leaves, and lacks more records than fit into one answer.
runs += [['full-fetches', 12, 1, 1, 10, ['--world', 'mishaps', '--only', 'wipe,disk_stays_full']]]
# A link loses packets, but never stalls for long.
runs += [['lossy-purges', 10, 1, 1, 1, ['--world', 'impairments']]]
# Every message of a transaction but a client's request for changes may arrive twice.
runs += [['repeated-intents', 1, 40, 400, 1, ['--world', 'intents', '--only', 'duplication']]]
# The kv-repair of a refilling member stays down for longer than the others wait for it.
runs += [['refills-without-repair', 11, 6, 40, 10, ['--world', 'mishaps', '--only', 'wipe,daemon_kill']]]
# The operator adds a spare member after the faults have ended, and the judges must see its messages.
runs += [['late-spare', 39, 1, 1, 10, ['--world', 'mishaps', '--only', 'wipe,disk_stays_full']]]
# N falls while a wiped replica has not returned to rounds.
runs += [['lowering-after-refill', 973170978, 1, 1, 30, ['--world', 'relocated_backups']]]
# A block of hints is damaged after they were counted.
runs += [['damaged-hints', 433, 1, 1, 1, ['--world', 'interruptions']]]
# A wiped member leaves, and its disk is too full for the verdict on its start.
runs += [['full-before-verdict', 519, 1, 1, 1, ['--world', 'interruptions']]]
# A member leaves with a full disk, and cannot repair its damage.
runs += [['full-and-damaged', 843, 1, 1, 1, ['--world', 'interruptions']]]
# Two replicas differ while exchanges with a lossy member could fill the window.
runs += [['lossy-exchanges', 26, 1, 1, 1, ['--world', 'impairments']]]
# The first seed with a stuck log.
runs += [['stuck-log', 8, 1, 1, 1, ['--world', 'impairments']]]
# Few seeds draw these faults together.
runs += [['full-refills', 1, 3, 40, 10, ['--world', 'mishaps', '--only', 'wipe,disk_stays_full']],
  ['lww-retries', 1, 5, 100, 10, ['--world', 'lww', '--only', 'loss,straggling,clock_jump,daemon_kill']],
  ['damaged-copies', 1, 1, 20, 12, ['--world', 'copies', '--only', 'rot,daemon_kill,member_change']],
  ['full-copies', 1, 1, 20, 10, ['--world', 'copies', '--only', 'full_disk,member_change,wipe']],
  ['slow-commands', 1, 2, 30, 12, ['--world', 'commands', '--only', 'slow_link,daemon_kill']]]
# Members half work beside moves, purges, transactions and backups.
foreach world : ['absences', 'transactions', 'backups', 'lww']
  runs += [['impaired-' + world, 1, 2, 30, 15,
    ['--world', world, '--routes', '--moves', '--only', 'bad_link,full_disk,member_change']]]
endforeach
# Every complete dump has the writes that were acknowledged before it.
foreach world : ['any', 'moves', 'lww', 'absences', 'centres']
  runs += [['dumps-' + world, 1, 2, 30, 20, ['--world', world, '--dumps']]]
endforeach
# Long runs have applications that are idle for minutes.
runs += [['centres', 1, 2, 40, 60, ['--world', 'centres']], ['centres-idle', 41, 1, 8, 130, ['--world', 'centres']],
  ['centres-twice', 51, 1, 3, 5, ['--world', 'centres', '--twice']]]
foreach run : runs
  arguments = run[5] + ['--seed', run[1].to_string(), '--seconds', run[4].to_string(), '--seeds']
  test('kv_sim-' + run[0], kv_sim, args: arguments + run[2].to_string(), suite: 'sim', timeout: hang_seconds)
  if run[3] > run[2]
    test('kv_sim-' + run[0] + '-sweep', kv_sim, args: arguments + run[3].to_string(), suite: 'sweeps',
      timeout: hang_seconds)
  endif
endforeach
