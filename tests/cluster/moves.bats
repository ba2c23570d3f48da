#!/usr/bin/env bats
# Moves of partitions: they are paused, undone and waited for, and they outlast the loss of daemons.

load members

@test "moves wait while they are paused" {
  start_cluster 3 --standby 1 --partitions 16
  kv-member pause --yes
  kv-member active 4 --yes
  assert_equal "$(kv-member list --json | jq '.[3].slots')" 0
  await_reason 1 '^kv-wait: still missing: 12 copies of partitions are still to move$' \
    kv-wait --settled --timeout 2s
  grep -qx 'kv-wait: still missing: moves are paused: kv-member resume' err
  await 60 status_is '.verdict.next == "kv-member resume"'
  kv-member resume --yes --wait
  assert_equal "$(kv-member list --json | jq '.[3].slots')" 12
}

@test "kv-wait --settled waits for moves that have not begun" {
  start_cluster 4 --partitions 16
  kv-wait --settled --timeout 60s
  kv-member standby 4 --yes
  kv-wait --settled --timeout 60s
  assert_equal "$(copies)" '16 16 16 0'
  kv-member active 4 --yes
  kv-wait --settled --timeout 60s
  assert_equal "$(copies)" '12 12 12 12'
}

@test "a change is waited for, though the coordinator that is asked has not heard of it" {
  start_cluster 4 --partitions 16
  # Not a voter: maps reach it last.
  KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-4/coordinator
  kv-member standby 1 --yes --wait
  assert_equal "$(copies)" '0 16 16 16'
  assert_equal "$(kv-member --json | jq -r '.[0].state')" standby
}

@test "a removal ends for who asks the leaving member alone" {
  start_cluster 4 --partitions 16
  KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-4/coordinator timeout 120 kv-member remove 4 --yes --wait
  assert_equal "$(kv-member list --json | jq length)" 3
}

@test "a removal that is undone leaves the member and its data" {
  start_cluster 4 --partitions 16
  kv-keyspace create single --n 1
  seq 1000 | sed 's/.*/k&\tv&/' | kv-put --tsv --strict --keyspace single
  kv-member pause --yes
  (assert_exit 5 kv-cluster remove 3) 3>&- &
  local removing=$!
  await 60 eval 'kv-member --json | jq -e ".[2].state == \"leaving\""'
  kv-status 2>/dev/null | grep -A 1 -x 'trouble: moves of partitions are paused .moves-paused.' | grep 'cure: kv-member resume'
  kv-member undo 3 --yes
  wait "$removing"
  kv-member resume --yes
  assert_equal "$(kv-cluster pids | grep -c '^3 ')" 4
  assert_equal "$(kv-scan --count --keyspace single)" 1000
}

# bats test_tags=faults
@test "who waits for a move is told of the member that it waits for" {
  start_cluster 4 --partitions 16
  kv-cluster kill 4
  timeout 200 kv-member remove 4 --yes --wait >out 2>err 3>&- &
  local waiting=$!
  await 60 grep -q 'member 4 is down, and the moves from and to it wait' err
  kv-cluster start 4
  wait "$waiting"
  assert_equal "$(kv-member list --json | jq length)" 3
  # What it knows grows old: others are asked.
  local gone=ipc://$KV_CLUSTER_DIR/member-4/coordinator
  is_told() { ! kv-keyspace list --endpoint "$gone" 2>err && grep -q 'member 4 is not in the cluster any more' err; }
  await 30 is_told
  KV_ENDPOINT=$gone,$KV_ENDPOINT kv-keyspace create late
}

# Member 2 leaves while the kv-repair of member 3 is away. Members 1, 3 and 4 get four copies each.
# remove_without_repair HALT RESUME: two commands of kv-cluster.
remove_without_repair() {
  start_cluster 4 --partitions 16
  seq -f $'key-%g\tvalue' 1000 | kv-put --tsv
  kv-cluster "$1" 3 kv-repair
  timeout 200 kv-member remove 2 --yes --wait >out 2>err 3>&- &
  local waiting=$! named="there is no answer from member 3's kv-repair, so moves wait for it"
  is_held_up_alone() { [[ $(copies) == '16 4 12 16' ]]; }
  is_named() { kv-status 2>/dev/null | grep -q "^trouble: $named"; }
  await 120 is_held_up_alone
  await 60 is_named
  await 60 grep -q "$named" err
  kv-cluster "$2" 3 kv-repair
  wait "$waiting"
  assert_equal "$(copies)" '16 16 16'
}

@test "a stopped kv-repair holds up only the moves to its member, and is named" {
  remove_without_repair stop start
}

# bats test_tags=faults
@test "a kv-repair that hangs holds up only the moves to its member, and is named" {
  remove_without_repair pause resume
}

is_moving() {
  kv-ring --json | jq -e 'any(.placements[].rows[].slots[]; .successor)' >/dev/null
}

# True while partitions move to member 4. If the join has ended, it is started again.
keep_joining() {
  if [[ $(copies) == '48 48 48 48' ]]; then
    kv-member standby 4 --yes --wait --timeout 60s
    kv-member active 4 --yes --timeout 60s
  fi
  is_moving
}

# strike CONDITION MEMBER…: kills and restarts daemons of each, in an order that the seed decides.
# Each kill waits for CONDITION. Puts are acknowledged while the daemon is down.
strike() {
  local condition=$1 member daemon
  shift
  for member in "$@"; do
    for daemon in kv-node kv-repair kv-gossip; do echo "$RANDOM $member $daemon"; done
  done >strikes
  while read -r _ member daemon <&4; do
    await 120 "$condition"
    kv-cluster kill "$member" "$daemon"
    await_puts 100
    kv-cluster start "$member" "$daemon"
  done 4< <(sort -n strikes)
}

# bats test_tags=faults
@test "moves go on under load though the joiner, the leaver and the leader are killed" {
  start_cluster 3 --standby 1
  echo "KV_KILL_SEED=${KV_KILL_SEED:=7}"
  RANDOM=$KV_KILL_SEED
  awk 'BEGIN { for (i = 0; i < 20000; i++) printf "old-%05d\t%0500d\n", i, i }' >pairs
  kv-put --tsv <pairs
  begin_serving
  kv-member active 4 --yes --timeout 60s
  strike keep_joining 1 4
  kv-wait --settled --timeout 60s
  assert_equal "$(copies)" '48 48 48 48'
  # Member 3 fetches nothing without its kv-repair, so the removal outlasts the kills.
  kv-cluster kill 3 kv-repair
  kv-member remove 2 --yes --timeout 60s
  strike is_moving 1 2
  kv-cluster start 3 kv-repair
  has_left() { [[ $(copies) == '64 64 64' ]]; }
  await 120 has_left
  kv-cluster remove 2
  end_serving_after_kills
  kv-scan --tsv --prefix old- | cmp - pairs
}
