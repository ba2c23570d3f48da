#!/usr/bin/env bats
# kv-init as a script runs it on every host: early, at the same time, and repeatedly.

load mistakes

@test "kv-init waits for its members, and with --if-absent several runs create one cluster" {
  start_cluster 3 --partitions 4 --encrypted
  local member arguments=(--partitions 4) runs=()
  for member in 1 2 3; do
    arguments+=(--member "$member=$(sed -n '/^\[gossip\]/,/^endpoint/ s/^endpoint = "\(.*\)"$/\1/p' \
      "$KV_CLUSTER_DIR/member-$member/kv.toml")")
    kv-cluster stop "$member"
    kv-cluster wipe "$member"
  done
  for member in 1 2 3; do
    kv-init --if-absent --json --timeout 2m "${arguments[@]}" >"made-$member" 3>&- &
    runs+=($!)
    kv-cluster start "$member"
  done
  for member in 0 1 2; do wait "${runs[member]}"; done
  assert_equal "$(jq -r .cluster made-* | sort -u | wc -l)" 1

  kv-cluster kill 1
  assert_equal "$(kv-init --if-absent --json --timeout 2m "${arguments[@]}" | jq .cluster)" "$(jq .cluster made-1)"
  assert_exit 2 kv-init --if-absent --timeout 2m "${arguments[@]/#4/8}"
  assert_message 'has 4 partitions, not 8'
  assert_exit 2 kv-init --if-absent --timeout 2m "${arguments[@]/#3=/7=}"
  assert_message 'is member 3, not 7'
  assert_exit 2 kv-init --timeout 2m "${arguments[@]:4}"
  assert_message 'belongs to cluster'
}
