# The units, where systemd looks for those of packages.
if not get_option('systemd').disabled()
  foreach daemon : ['node', 'gossip', 'coordinator', 'repair', 'redis', 'http']
    configure_file(
      input: 'kv-' + daemon + '@.service.in',
      output: 'kv-' + daemon + '@.service',
      configuration: {'bindir': get_option('prefix') / get_option('bindir')},
      install: true,
      install_dir: get_option('prefix') / 'lib/systemd/system')
  endforeach
  foreach unit : ['kv-backup.service', 'kv-metrics@.service', 'kv-scale.service']
    configure_file(
      input: unit + '.in',
      output: unit,
      configuration: {'bindir': get_option('prefix') / get_option('bindir')},
      install: true,
      install_dir: get_option('prefix') / 'lib/systemd/system')
  endforeach
  install_data('kv.target', 'kv-backup.timer', 'kv-metrics.socket',
    install_dir: get_option('prefix') / 'lib/systemd/system')
  install_data('kv.sysusers', rename: 'kv.conf',
    install_dir: get_option('prefix') / 'lib/sysusers.d')
endif
