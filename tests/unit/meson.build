# One test program a room of libkv, so that a change rebuilds and runs little.
# Each room's folder appends to its list: unit_tests += {'name': files(...)}.
# The slowest come first, so that none runs alone at the end.
unit_tests = {}
foreach room : ['storage', 'coordinator', 'node', 'gossip', 'base', 'model', 'ring', 'codec', 'protocol', 'meta',
                'wire', 'transport', 'peers', 'service', 'repair', 'net', 'zmtp', 'client', 'cli',
                'command', 'inspect', 'recover', 'gateway', 'sim']
  subdir(room)
endforeach
# To optimise the tests themselves takes more of a build than it saves when they run.
quick = get_option('optimization') != '0'
# The others are built without an engine, or the simulated world.
with_engine = ['storage', 'storage_threads', 'node']
without_world = ['cli', 'codec', 'wire', 'gateway']
# These start threads, and so run under the thread sanitizer, too.
with_threads = ['storage', 'storage_threads', 'base', 'meta', 'net', 'zmtp', 'client']
ignore_libzmq_threads = static_library('ignore_libzmq_threads', 'ignore_libzmq_threads.cc',
  build_by_default: false)
# These need more than their own folder: the tests of commands and clients build replies as a coordinator does.
linked_with = {'gateway': libkv, 'node': [libkv_rooms['node'], libkv_rooms['repair']],
  'command': [libkv_rooms['command'], libkv_rooms['coordinator']],
  'client': [libkv_rooms['client'], libkv_rooms['coordinator']]}
foreach name, sources : unit_tests
  test('unit-' + name, executable('unit_' + name, sources,
      override_options: quick ? ['optimization=0'] : [],
      cpp_args: quick ? ['-g0'] : [],
      link_with: linked_with.get(name, libkv_rooms.get(name.split('_')[0], [])),
      link_whole: get_option('b_sanitize') == 'thread' ? [ignore_libzmq_threads] : [],
      include_directories: root,
      dependencies: [name in without_world ? [] : kv_sim_world_dep,
        name in with_engine ? kv_memory_engine_dep : [], libkv_libraries, gtest, gtest_main, rapidcheck]),
    protocol: 'gtest', suite: name in with_threads ? ['unit', 'threads'] : ['unit'], timeout: hang_seconds)
endforeach
