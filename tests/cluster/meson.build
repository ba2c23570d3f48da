# Run by partitions.bats.
helpers += executable('kv_histories', 'histories.cc', dependencies: [kv_sim_world_dep, libkv_dep])
# Run by db.bats. It links only what an application does.
helpers += executable('kv_db_calls', 'db_calls.cc', dependencies: kv_client_dep, override_options: cold_options)
# Run by porcelain.bats.
helpers += executable('kv_unreported_fields', 'unreported_fields.cc', dependencies: libkv_dep,
  override_options: cold_options)
