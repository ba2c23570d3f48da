#!/usr/bin/env bats
# Waiting for background work and for changes of the cluster map, and what an idle cluster reports.

load setup

# each_member FILTER: the jq filter is true of every member in kv-status.
each_member() {
  kv-status --json >status.json
  jq -e "all(.members[]; $1)" status.json >/dev/null || fail "not $1: $(<status.json)"
}

# node_has_map MEMBER EPOCH
node_has_map() {
  grep -q " map epoch=$2 " "$KV_CLUSTER_DIR/member-$1/kv-node.log"
}

@test "kv-wait --idle returns when writes are flushed and merged, and deletes are purged" {
  start_cluster 3 --partitions 2
  local member files
  # This is more than one log segment, and so worth a flush.
  head -c 4M /dev/urandom | base64 -w 4000 | awk '{ printf "key-%06d\t%s\n", NR, $0 }' >pairs
  kv-put --tsv --timeout 60s <pairs
  kv-wait --idle
  each_member '.storage.levels | .[0].tables == 0 and (map(.tables) | add) > 0'

  # A purge in the middle of the deletes could leave the last few to the daily sweep.
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  cut -f 1 pairs | kv-del --timeout 60s -
  for member in 1 2 3; do kv-cluster start "$member" kv-repair; done
  assert_exit 0 kv-wait --idle --json
  jq -e '.reached and .missing == []' out
  each_member '.keys == 0 and ([.storage.levels[].bytes] | add // 0) < 1000000'
  files=$(find "$KV_CLUSTER_DIR" -name '*.sst' | wc -l)
  assert_equal "$(jq '[.members[].storage.levels[].tables] | add // 0' status.json)" "$files"
}

@test "kv-wait --idle goes with no other condition" {
  assert_exit 2 kv-wait --idle --settled
  assert_message 'exactly one of --ready, --settled and --idle'
}

@test "a daemon refuses a timer_speedup that is out of range" {
  local speedup
  echo 'member = 1' >kv.toml
  for speedup in 0 101; do
    KV_TIMER_SPEEDUP=$speedup assert_exit 2 kv-repair --config kv.toml
    assert_message "KV_TIMER_SPEEDUP: timer_speedup is $speedup, and must be from 1 to 100"
  done
}

# assert_waits_for_member_3 COMMAND…: it changes the map, which member 3 gets later than the others.
assert_waits_for_member_3() {
  local epoch command
  # A change of the quorums takes further maps by itself.
  kv-wait --settled --timeout 60s
  epoch=$(($(kv-ring --json | jq .epoch) + 1))
  kv-cluster pause 3 kv-gossip
  { "$@" --timeout 60s && node_has_map 3 "$epoch"; } 3>&- &
  command=$!
  await 60 node_has_map 1 "$epoch"
  await 60 node_has_map 2 "$epoch"
  kv-cluster resume 3 kv-gossip
  wait "$command" || fail "it failed, or did not wait for member 3: $*"
}

@test "a change of the map returns when a member that lags has it" {
  start_cluster 3 --partitions 2
  assert_waits_for_member_3 kv-keyspace create carts
  assert_waits_for_member_3 kv-keyspace alter carts --w 3
  assert_waits_for_member_3 kv-keyspace empty carts --yes
  assert_waits_for_member_3 kv-keyspace drop carts --yes
  assert_waits_for_member_3 kv-member pause --yes
}

# with_metadata_locked MEMBER COMMAND…: meanwhile its kv-node runs, but cannot store a new map.
with_metadata_locked() {
  /usr/bin/python3 - "$KV_CLUSTER_DIR/member-$1/data/node/meta.sqlite" "${@:2}" <<'END'
import sqlite3, subprocess, sys
database = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=60)
database.execute("PRAGMA journal_mode=PERSIST")
database.execute("BEGIN IMMEDIATE")
sys.exit(subprocess.call(sys.argv[2:]))
END
}

@test "a kv-node that lacks a change after the timeout is named, and the command succeeds" {
  start_cluster 1 --partitions 2
  assert_exit 0 with_metadata_locked 1 kv-keyspace create carts
  assert_message "kv-keyspace: member 1's kv-node does not have the change yet"
  grep -q carts out
}

@test "a member that is paused or down neither fails a change of the map nor holds it up" {
  start_cluster 3 --partitions 2
  local fault
  for fault in pause kill; do
    kv-cluster "$fault" 3
    # A command that waited for its timeout would exceed the test's.
    assert_exit 0 kv-keyspace create "$fault" --timeout 1h
    assert_file_empty err
    assert_exit 0 kv-keyspace empty "$fault" --yes --timeout 1h
    assert_message 'no answer from member 3'
  done
  assert_exit 0 kv-member pause --yes --timeout 1h
}

@test "kv-init returns when the daemons that run have the first map" {
  start_cluster 1 --partitions 2
  kv-cluster stop 1
  kv-cluster wipe 1
  rm "$KV_CLUSTER_DIR/member-1/kv-node.log"
  kv-cluster start 1
  local gossip
  gossip=$(KV_CONFIG=$KV_CLUSTER_DIR/member-1/kv.toml kv-config gossip.endpoint | cut -f 2)
  assert_exit 0 with_metadata_locked 1 kv-init --member "1=$gossip" --partitions 2 --timeout 5s
  assert_message "kv-init: member 1's kv-node does not have the change yet"
  await 60 node_has_map 1 1
}

@test "kv-top --json has the latest latencies of an idle member, and the table has none" {
  start_cluster 1 --partitions 2
  seq -f $'key-%g\tvalue' 20 | kv-put --tsv
  seq -f 'key-%g' 20 | kv-get --tsv - >/dev/null
  assert_exit 0 kv-top --count 1 --interval 100ms --json
  jq -e '.[0] | .gets_measured == 0 and .puts_measured == 0
    and all(.get_us_p50, .get_us_p99, .put_us_p50, .put_us_p99; . > 0)' out
  assert_exit 0 kv-top --count 1 --interval 100ms
  assert_equal "$(awk 'NR == 2 { print $3, $4, $6, $7 }' out)" '- - - -'
}
