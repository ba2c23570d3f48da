daemon_library = static_library('kv_daemon', 'daemon.cc', dependencies: libkv_headers, include_directories: root,
  link_with: [libkv_rooms['service'], libkv_rooms['net'], libkv_rooms['cli']], build_by_default: ships)
foreach kind : ['node', 'coordinator', 'repair', 'gossip', 'redis', 'http']
  is_gateway = kind in ['redis', 'http']
  daemon = executable('kv-' + kind, 'kv-' + kind / 'main.cc', 'process_id.cc', include_directories: root,
    link_with: is_gateway ? libkv_rooms['gateway' / kind] : [daemon_library, libkv_rooms[kind]],
    dependencies: libkv_libraries, link_args: ['-Wl,--gc-sections'], install: true, build_by_default: ships)
  programs += daemon
  core_programs += is_gateway ? [] : [daemon]
endforeach
subdir('systemd')
