# One file a command, kv-NAME.cc. The plumbing ones are linked statically and without spdlog, fmt and libzmq,
# because a pipeline starts them by the thousand.
plumbing = ['kv-config', 'kv-del', 'kv-get', 'kv-init', 'kv-put', 'kv-scan']
# Run by people and scripts now and then; linked alike, so that they too need nothing installed.
porcelain = ['kv-access', 'kv-bench', 'kv-can-stop', 'kv-explain', 'kv-keyspace', 'kv-member', 'kv-metrics', 'kv-ring',
  'kv-scale', 'kv-status', 'kv-wait']
porcelain += ['kv-backup', 'kv-dump', 'kv-lock', 'kv-merge', 'kv-repair-now', 'kv-restore', 'kv-top', 'kv-update', 'kv-watch']
# A sanitizer's runtime is a shared library.
plumbing_link_args = get_option('b_sanitize') == 'none' ? ['-static'] : []
foreach name : plumbing + porcelain
  programs += executable(name, name + '.cc', dependencies: libkv_plumbing_dep,
    link_args: plumbing_link_args, install: true, build_by_default: ships)
endforeach
# These open a member's files themselves, and so link what its engine does; all but the C library
# statically (SQLite names dlopen, which a static C library has only in part).
engine_libraries = [dependency('sqlite3', static: true), dependency('liblz4', static: true),
                    dependency('libzstd', static: true), compiler.find_library('m')]
if uring.found()
  engine_libraries += dependency('liburing', static: true)
endif
file_link_args = get_option('b_sanitize') == 'none' ? ['-static-libstdc++', '-static-libgcc'] : []
foreach name : ['kv-fsck', 'kv-log', 'kv-recover', 'kv-sst']
  programs += executable(name, name + '.cc',
    dependencies: [libkv_plumbing_dep, engine_libraries], link_args: file_link_args, install: true,
    build_by_default: ships)
endforeach
programs += executable('kv-import-redis', 'kv-import-redis.cc', dependencies: libkv_dep, install: true,
  build_by_default: ships)
