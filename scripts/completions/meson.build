# Each shell looks for a file that is named after the command: a link for each program to the one file,
# which reads the program's options when it is asked for them.
data = get_option('datadir')
install_data('_kv', install_dir: data / 'zsh' / 'site-functions')
foreach shell : [['kv.bash', data / 'bash-completion' / 'completions', ''],
                 ['kv.fish', data / 'fish' / 'vendor_completions.d', '.fish']]
  install_data(shell[0], install_dir: shell[1])
  foreach program : programs
    install_symlink(program.name() + shell[2], install_dir: shell[1], pointing_to: shell[0])
  endforeach
  foreach name : ['kv-cluster', 'kv-rolling-restart', 'kv-serve', 'kv-setup']
    install_symlink(name + shell[2], install_dir: shell[1], pointing_to: shell[0])
  endforeach
endforeach
