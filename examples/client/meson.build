# A program of yours that talks to a cluster. It uses the installed client, which it finds with pkg-config.
# Without one, subprojects/kv must be a checkout of kv, or a link to one.
project('kv-example', 'cpp', meson_version: '>=1.0.0')
executable('example', 'main.cc', dependencies: dependency('kv', fallback: ['kv', 'kv_client_dep']))
