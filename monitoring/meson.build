install_data('kv-alerts.yml', 'kv-dashboard.json', install_dir: get_option('datadir') / 'kv' / 'monitoring')
