#!/usr/bin/env bats
# Deleted and expired records leave the disks, and do not come back.

load setup

# assert_each_holds RECORDS: every member holds exactly so many records, including dead ones.
assert_each_holds() {
  # The lock holds off random pauses, which could keep a member from answering.
  assert_equal "$(flock "$BATS_TEST_TMPDIR" kv-status --json | jq -c '[.members[].keys] | unique')" "[$1]"
}

waits_for_member_3() {
  kv-status 2>/dev/null | grep -q "member 3's kv-node, so deleted and expired keys are not purged"
}

# The values with a ttl count once they have expired.
all_dead_are_counted() {
  kv-keyspace show default --json >waits 2>said && jq -e '.dead_records > 500' waits >/dev/null
}

idle_wait_names_member_3() {
  local code=0
  kv-wait --idle --timeout 3s 2>err || code=$?
  [[ $code == 1 ]] && grep -q "still missing: .* member 3's kv-node, so deleted and expired keys are not purged" err
}

@test "the dead leave every disk once the member that was down is back, and stay dead" {
  start_cluster 3 --partitions 4
  seq -f $'old-%g\tvalue' 300 | kv-put --tsv
  seq -f $'new-%g\tvalue' 50 | kv-put --tsv
  kv-cluster kill 3 kv-node
  seq -f $'session-%g\tyours' 300 | kv-put --tsv --ttl 1s
  seq -f 'old-%g' 300 | kv-del -
  await 60 waits_for_member_3
  await 60 all_dead_are_counted
  jq -e '.purges_wait_for == [3] and .dead_records < 700' waits || fail "$(<waits)"
  grep -q 'stay on the disks: their purge waits for member 3' said
  await 60 idle_wait_names_member_3
  [[ $(flock "$BATS_TEST_TMPDIR" kv-status --json | jq '.members[0].keys') == 650 ]] || fail "purged without member 3"
  kv-cluster start 3 kv-node
  kv-wait --idle --timeout 120s
  assert_each_holds 50
  assert_equal "$(kv-scan --count)" 50
}

@test "a member returns with a disk from before a purge, and nothing deleted returns with it" {
  start_cluster 3 --partitions 4
  local member directory=$KV_CLUSTER_DIR/member-3/data
  seq -f $'old-%g\tvalue' 600 | kv-put --tsv --w all
  seq -f $'new-%g\tvalue' 50 | kv-put --tsv --w all
  kv-cluster stop 3
  cp -a "$directory/node" earlier
  # No purge runs in the middle of the deletes, as it could leave the last few to the daily sweep.
  kv-cluster stop 1 kv-repair
  kv-cluster stop 2 kv-repair
  seq -f 'old-%g' 600 | kv-del -
  for member in 1 2 3; do kv-cluster start "$member"; done
  kv-wait --idle --timeout 120s
  assert_each_holds 50
  kv-cluster stop 3
  rm -r "$directory/node"
  mv earlier "$directory/node"
  kv-cluster start 3
  kv-wait --settled --timeout 60s
  kv-repair-now --timeout 60s
  assert_each_holds 50
  assert_equal "$(kv-scan --count --r all)" 50
}

clocks_are_trimmed() {
  [[ $(kv-metrics | grep -c '^kv_node_clocks_trimmed.* 1$') == 1 ]]
}

# bats test_tags=faults
@test "a context that has grown with each crash is trimmed, and the long one still covers what it saw" {
  start_cluster 1 --partitions 2
  local crash long short
  kv-cluster stop 1 kv-repair
  for crash in {1..33}; do
    kv-cluster kill 1 kv-node
    # An early sweep could meet the last put while it is too young, and put the trim off for an hour.
    KV_TIMER_SPEEDUP=1 kv-cluster start 1 kv-node
    await 30 kv-put key "value $crash"
  done
  long=$(kv-get --jsonl key | jq -r .context)
  echo "$long" >seen
  kv-cluster start 1 kv-repair
  await 60 clocks_are_trimmed
  short=$(kv-get --jsonl key | jq -r .context)
  ((${#short} * 5 < ${#long})) || fail "$long became $short"
  [[ $(kv-get key) == 'value 33' ]]
  kv-put --context seen key next
  [[ $(kv-get key) == next ]]
}
