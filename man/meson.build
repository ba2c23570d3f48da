# Every page NAME.SECTION.scd becomes NAME.SECTION by scdoc. tests/man_test checks that each program
# has one and that its options stand in it.
scdoc = find_program('scdoc', required: false)
man_pages = []
man_pages += files('kv-config.1.scd')
man_pages += files('kv-coordinator.8.scd')
man_pages += files('kv-consistency.7.scd')
man_pages += files('kv-del.1.scd')
man_pages += files('kv-get.1.scd')
man_pages += files('kv-gossip.8.scd')
man_pages += files('kv-init.1.scd')
man_pages += files('kv-node.8.scd')
man_pages += files('kv-protocol.7.scd')
man_pages += files('kv-put.1.scd')
man_pages += files('kv-repair.8.scd')
man_pages += files('kv-scan.1.scd')
man_pages += files('kv.7.scd')
man_pages += files('kv.toml.5.scd')
man_pages += files('kv-access.1.scd', 'kv-can-stop.1.scd', 'kv-metrics.1.scd', 'kv-repair-now.1.scd',
  'kv-scale.1.scd', 'kv-top.1.scd')
man_pages += files('kv-bench.1.scd', 'kv-explain.1.scd', 'kv-format.5.scd', 'kv-fsck.1.scd',
  'kv-keyspace.1.scd', 'kv-log.1.scd', 'kv-member.1.scd', 'kv-ring.1.scd', 'kv-sst.1.scd', 'kv-status.1.scd',
  'kv-wait.1.scd')
man_pages += files('kv-install.7.scd', 'kv-network.7.scd',
  'kv-rolling-restart.8.scd', 'kv-security.7.scd', 'kv-setup.8.scd')
man_pages += files('kv-dump.1.scd', 'kv-merge.1.scd', 'kv-restore.1.scd', 'kv-update.1.scd')
manual = []
if scdoc.found()
  fs = import('fs')
  foreach page : man_pages
    name = fs.stem(page)
    section = name.split('.')[-1]
    manual += custom_target(name,
      input: page,
      output: name,
      command: [scdoc],
      feed: true,
      capture: true,
      build_by_default: ships,
      install: true,
      install_dir: get_option('mandir') / 'man' + section)
  endforeach
else
  warning('scdoc is missing: no manual pages')
endif
