#!/usr/bin/env bats
# No acknowledged put is lost while daemons of every kind die by SIGKILL under load.
#
# KV_KILL_ROUNDS (20) and KV_KILL_SEED (1) set the length and the order of the random test.

load members

# kill_under_load MEMBER DAEMON: at least two batches of puts are acknowledged while it is down.
kill_under_load() {
  kv-cluster kill "$1" "$2"
  await_puts 200
  kv-cluster start "$1" "$2"
}

@test "SIGKILL of each kind of daemon under load loses no acknowledged put" {
  local daemon
  start_cluster 3 --partitions 16
  begin_serving
  # The client uses this member's coordinator first, and its kv-repair leads.
  for daemon in kv-node kv-gossip kv-coordinator kv-repair; do kill_under_load 1 "$daemon"; done
  end_serving_after_kills
}

# bats test_tags=faults
@test "SIGKILL of a random daemon, round after round under load, loses no acknowledged put" {
  local daemons=(kv-node kv-gossip kv-coordinator kv-repair) round
  start_cluster 3
  export KV_TIMEOUT=20s
  RANDOM=${KV_KILL_SEED:-1}
  begin_serving
  for ((round = 1; round <= ${KV_KILL_ROUNDS:-20}; round++)); do
    kill_under_load $((RANDOM % 3 + 1)) "${daemons[RANDOM % 4]}"
  done
  end_serving_after_kills
  echo "# $(wc -l <acknowledged) acknowledged puts, all there after ${KV_KILL_ROUNDS:-20} kills" >&3
}

@test "a cluster whose members were all wiped starts as a new one" {
  start_cluster 2
  kv-put k v
  kv-cluster down
  kv-cluster wipe 1
  kv-cluster wipe 2
  kv-cluster up 2
  assert_exit 1 kv-get k
  kv-put k w
  assert_equal "$(kv-get k)" w
}

# bats test_tags=faults
@test "members wiped one after the other are refilled, and the map can still be changed" {
  start_cluster 3
  local member i
  for ((i = 0; i < 300; i++)); do printf 'k%03d\tvalue %d\n' "$i" "$i"; done >pairs
  kv-put --tsv --w all <pairs
  # Of the first one's loss all others know; of the last one's only voters whose own stores were lost.
  for member in 2 3 1; do
    kv-cluster kill "$member"
    kv-cluster wipe "$member"
    kv-cluster start "$member"
    kv-wait --settled --timeout 60s
    # The voters knew that its directory was behind.
    kv-cluster log "$member" kv-node | grep -q data_lost || fail "member $member lost its disk unseen"
  done
  # The new stores of all voters are named in the map: a majority may vote.
  kv-keyspace create later --timeout 20s
  kv-cluster kill 1
  kv-scan --tsv --r 1 >found
  cmp pairs found
}
