# Commands for operators. The scripts lie beside what they source; links lead to them.
operation = get_option('libexecdir') / 'kv'
install_data('lib.sh', 'member.sh', 'host.sh', install_dir: operation)
install_subdir('cluster', install_dir: operation)
foreach name : ['kv', 'kv-cluster', 'kv-rolling-restart', 'kv-serve', 'kv-setup']
  install_data(name, install_dir: operation, install_mode: 'rwxr-xr-x')
  install_symlink(name, install_dir: get_option('bindir'),
    pointing_to: '..' / operation / name)
endforeach
