# The pages for users. The others are about the source tree.
documents = get_option('datadir') / 'doc' / 'kv'
install_data('../CHANGELOG.md', 'applications.md', 'backups.md', 'benchmarks.md', 'client.md', 'coordination.md',
  'installation.md', 'metrics.md', 'operations.md', 'sizing.md', 'troubleshooting.md', 'tutorial.md', 'upgrading.md',
  'versus.svg', install_dir: documents)
install_data('../examples/member.toml', install_dir: documents / 'examples')
install_data('../examples/client/main.cc', '../examples/client/meson.build',
  install_dir: documents / 'examples' / 'client')
install_data('../examples/scale.d/add', '../examples/scale.d/remove', '../examples/scale.d/hosts',
  '../examples/scale.d/ssh_config', install_dir: documents / 'examples' / 'scale.d')
install_data('../examples/compose/compose.yaml', '../examples/compose/prepare', install_dir: documents / 'examples' / 'compose')
install_data('../examples/kubernetes/kv.yaml', '../examples/kubernetes/make-keys', install_dir: documents / 'examples' / 'kubernetes')
