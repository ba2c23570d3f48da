daemon_library = static_library('kv_daemon', 'daemon.cc', dependencies: libkv_headers, include_directories: root,
  link_with: libkv, build_by_default: ships)
foreach kind : ['node', 'coordinator', 'repair', 'gossip', 'redis', 'http']
  programs += executable('kv-' + kind, 'kv-' + kind / 'main.cc', 'process_id.cc', link_with: daemon_library,
    dependencies: libkv_dep, link_args: ['-Wl,--gc-sections'], install: true, build_by_default: ships)
endforeach
subdir('systemd')
