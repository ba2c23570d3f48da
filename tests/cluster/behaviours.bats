#!/usr/bin/env bats
# The table in behaviours.txt, through each interface: over TCP with a client's key, and with more members than
# replicas.

load kinds

use_each_kind() {
  use_shared_cluster 4 --partitions 8 --encrypted
  local kind
  for kind in "${kinds[@]}"; do
    create_keyspace "$KV_KEYSPACE-$kind" "$kind"
    create_keyspace "$KV_KEYSPACE-$kind-ttl" "$kind" --ttl 5h
  done
  become_client write
}

run_table() {
  run_script behaviours.py "$BATS_TEST_DIRNAME/behaviours.txt" "$@"
}

@test "the commands behave as the table says" {
  use_each_kind
  run_table commands
}

@test "kv-http behaves as the table says" {
  use_each_kind
  start_clients_http
  run_table kv-http "$port"
}

@test "kv::Db behaves as the table says" {
  use_each_kind
  run_table kv::Db "${KV_BIN:-$project/build}/tests/cluster/kv_db_calls"
}
