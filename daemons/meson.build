foreach kind : ['node', 'coordinator', 'repair', 'gossip']
  programs += executable('kv-' + kind, 'kv-' + kind / 'main.cc', 'daemon.cc',
    dependencies: libkv_dep, install: true, build_by_default: ships)
endforeach
foreach kind : ['redis', 'http']
  programs += executable('kv-' + kind, 'kv-' + kind / 'main.cc',
    dependencies: libkv_dep, install: true, build_by_default: ships)
endforeach
subdir('systemd')
