# man/render turns each NAME.SECTION.scd into NAME.SECTION. tests/man_test checks that each program has a
# page, and that the page has its options.
man_pages = files(
  'kv-access.1.scd',
  'kv-backup.1.scd',
  'kv-bench.1.scd',
  'kv-can-stop.1.scd',
  'kv-cluster.1.scd',
  'kv-config.1.scd',
  'kv-consistency.7.scd',
  'kv-coordinator.8.scd',
  'kv-del.1.scd',
  'kv-dump.1.scd',
  'kv-explain.1.scd',
  'kv-format.5.scd',
  'kv-fsck.1.scd',
  'kv-get.1.scd',
  'kv-gossip.8.scd',
  'kv-init.1.scd',
  'kv-install.7.scd',
  'kv-keyspace.1.scd',
  'kv-lock.1.scd',
  'kv-log.1.scd',
  'kv-member.1.scd',
  'kv-merge.1.scd',
  'kv-metrics.1.scd',
  'kv-network.7.scd',
  'kv-node.8.scd',
  'kv-protocol.7.scd',
  'kv-put.1.scd',
  'kv-recover.1.scd',
  'kv-repair-now.1.scd',
  'kv-repair.8.scd',
  'kv-restore.1.scd',
  'kv-ring.1.scd',
  'kv-rolling-restart.8.scd',
  'kv-scale.1.scd',
  'kv-scan.1.scd',
  'kv-security.7.scd',
  'kv-setup.8.scd',
  'kv-sst.1.scd',
  'kv-status.1.scd',
  'kv-top.1.scd',
  'kv-update.1.scd',
  'kv-wait.1.scd',
  'kv-watch.1.scd',
  'kv.1.scd',
  'kv.7.scd',
  'kv.toml.5.scd',
)
man_includes = files(
  'include/client-environment.scd',
  'include/config.scd',
  'include/daemon-environment.scd',
  'include/daemon-examples.scd',
  'include/daemon-exit.scd',
  'include/daemon-files.scd',
  'include/daemon-log.scd',
  'include/daemon-options.scd',
  'include/daemon-readiness.scd',
  'include/endpoint.scd',
  'include/exit-denied.scd',
  'include/help.scd',
  'include/keyspace.scd',
  'include/r.scd',
  'include/timeout.scd',
  'include/trace.scd',
  'include/w.scd',
)
manual = []
if find_program('scdoc', required: false).found()
  render = find_program('render')
  foreach page : man_pages
    name = fs.stem(page)
    manual += custom_target(name,
      input: page,
      output: name,
      command: [render, '@INPUT@'],
      depend_files: man_includes,
      capture: true,
      build_by_default: ships,
      install: true,
      install_dir: get_option('mandir') / 'man' + name.split('.')[-1])
  endforeach
  alias_target('manual', manual)
else
  warning('scdoc is missing: no manual pages')
endif
