kv_memory_engine = static_library('kv_memory_engine', 'memory_engine.cc',
  include_directories: root, dependencies: libkv_headers, link_with: libkv_rooms['storage'])
kv_memory_engine_dep = declare_dependency(link_with: kv_memory_engine)
# What the Bats tests of processes call.
helpers = [executable('put_meta_row', 'put_meta_row.cc', dependencies: libkv_dep)]
