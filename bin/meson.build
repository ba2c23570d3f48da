# Each command is one file, kv-NAME.cc, with an ordinary main().
#
# These are linked statically and without libzmq, because a pipeline starts them by the thousand.
clients = ['kv-access', 'kv-backup', 'kv-bench', 'kv-can-stop', 'kv-config', 'kv-del', 'kv-dump', 'kv-explain',
  'kv-get', 'kv-init', 'kv-keyspace', 'kv-lock', 'kv-member', 'kv-merge', 'kv-metrics', 'kv-put', 'kv-repair-now',
  'kv-restore', 'kv-ring', 'kv-scale', 'kv-scan', 'kv-status', 'kv-top', 'kv-txn', 'kv-update', 'kv-wait', 'kv-watch']
# These open a member's files themselves, and so link what its engine does; all but the C library
# statically (SQLite names dlopen, which a static C library has only in part).
file_tools = ['kv-fsck', 'kv-log', 'kv-recover', 'kv-sst']
engine_libraries = [dependency('sqlite3', static: has_static_libraries),
                    dependency('liblz4', static: has_static_libraries),
                    dependency('libzstd', static: has_static_libraries), compiler.find_library('m')]
if uring.found()
  engine_libraries += dependency('liburing', static: has_static_libraries)
endif

# A sanitizer's runtime is a shared library.
is_static = get_option('b_sanitize') == 'none' and has_static_libraries
# A libstdc++ that was built for an older C library, such as conda-forge's, has only weak references to these
# functions. A static program would lack them, and fail when it starts a thread.
static_args = ['-static']
foreach name : ['create', 'join', 'detach', 'once', 'key_create', 'key_delete', 'getspecific', 'setspecific',
                'mutex_lock', 'mutex_unlock', 'rwlock_rdlock', 'rwlock_wrlock', 'rwlock_unlock',
                'cond_wait', 'cond_signal', 'cond_broadcast', 'cond_destroy']
  static_args += '-Wl,--undefined=pthread_' + name
endforeach
foreach group : [
    ['clients', clients, [libkv_plumbing_dep], is_static ? static_args : [], [libkv_rooms['command']]],
    ['file_tools', file_tools, [libkv_plumbing_dep, engine_libraries], [],
     [libkv_rooms['inspect'], libkv_rooms['recover']]]]
  # The files of a group include the same headers, so they are compiled as one unit, in which each main() is
  # renamed. A program's entry.cc calls its own, and the linker discards the code that only the others reach.
  is_one_unit = get_option('unity') == 'on'
  if is_one_unit
    text = ''
    foreach name : group[1]
      text += '#define main @0@_main\n#include "bin/@1@.cc"\n#undef main\n'.format(name.underscorify(), name)
    endforeach
    mains = static_library('kv_mains_of_' + group[0],
      configure_file(input: 'mains.cc.in', output: group[0] + '.cc', configuration: {'mains': text}),
      override_options: cold_options + ['unity=off'],
      include_directories: root, dependencies: libkv_headers, link_with: group[4], build_by_default: ships)
  endif
  foreach name : group[1]
    command = executable(name, is_one_unit ? 'entry.cc' : name + '.cc',
      cpp_args: is_one_unit ? ['-DKV_MAIN=@0@_main'.format(name.underscorify())] : [],
      link_with: is_one_unit ? mains : group[4], dependencies: group[2], link_args: group[3] + ['-Wl,--gc-sections'],
      install: true, build_by_default: ships)
    programs += command
    core_programs += name in clients ? [command] : []
  endforeach
endforeach
programs += executable('kv-import-redis', 'kv-import-redis.cc', include_directories: root,
  link_with: libkv_rooms['gateway/redis'], dependencies: libkv_libraries, link_args: ['-Wl,--gc-sections'],
  override_options: cold_options, install: true, build_by_default: ships)
