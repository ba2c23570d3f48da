#!/usr/bin/env bats
# Deleted and expired records leave the disks, and do not come back.

load setup

# Whether each member holds just so many records.
each_holds() { # RECORDS
  kv-status --json | jq -e --argjson n "$1" 'all(.members[]; .keys == $n)' >/dev/null
}

waits_for_member_3() {
  kv-status 2>/dev/null | grep -q 'are not purged: member 3 is away'
}

@test "the dead leave every disk once the member that was down is back, and stay dead" {
  start_cluster 3 --partitions 16
  seq -f $'session-%g\tyours' 300 | kv-put --tsv --ttl 1s
  seq -f $'old-%g\tvalue' 300 | kv-put --tsv
  seq -f $'new-%g\tvalue' 50 | kv-put --tsv
  kv-cluster kill 3 kv-node
  seq -f 'old-%g' 300 | kv-del -
  await 60 waits_for_member_3
  [[ $(kv-status --json | jq '.members[0].keys') == 650 ]] || fail "purged without member 3"
  kv-keyspace show default --json >waits 2>said
  jq -e '.purges_wait_for == [3] and .dead_records > 500 and .dead_records < 700' waits || fail "$(<waits)"
  grep -q 'stay on the disks: their purge waits for member 3' said
  kv-cluster start 3 kv-node
  await 90 each_holds 50
  kv-wait --settled --timeout 60s
  [[ $(kv-scan --count) == 50 ]] || fail "there are $(kv-scan --count)"
}

@test "a member returns with a disk from before a purge, and nothing deleted returns with it" {
  start_cluster 3 --partitions 16
  local directory=$KV_CLUSTER_DIR/member-3/data
  seq -f $'old-%g\tvalue' 600 | kv-put --tsv --w all
  seq -f $'new-%g\tvalue' 50 | kv-put --tsv --w all
  kv-cluster stop 3
  cp -a "$directory/node" earlier
  kv-cluster start 3
  seq -f 'old-%g' 600 | kv-del -
  await 90 each_holds 50
  kv-cluster stop 3
  rm -r "$directory/node"
  mv earlier "$directory/node"
  kv-cluster start 3
  kv-wait --settled --timeout 60s
  kv-repair-now --timeout 60s
  each_holds 50 || fail "$(kv-status)"
  assert_equal "$(kv-scan --count --r all)" 50
}

clocks_are_trimmed() {
  [[ $(kv-metrics | grep -c '^kv_node_clocks_trimmed.* 1$') == 1 ]]
}

@test "a context that has grown with each crash is trimmed, and the long one still covers what it saw" {
  start_cluster 1 --partitions 2
  local crash long short
  for crash in {1..33}; do
    kv-cluster kill 1 kv-node
    kv-cluster start 1 kv-node
    await 30 kv-put key "value $crash"
  done
  long=$(kv-get --jsonl key | jq -r .context)
  echo "$long" >seen
  await 60 clocks_are_trimmed
  short=$(kv-get --jsonl key | jq -r .context)
  ((${#short} * 5 < ${#long})) || fail "$long became $short"
  [[ $(kv-get key) == 'value 33' ]]
  kv-put --context seen key next
  [[ $(kv-get key) == next ]]
}
