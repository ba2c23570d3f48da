#!/usr/bin/env bats
# A replica that pauses is waited for, and one that stays silent is given up (kv-consistency(7)).

load setup

fallback_answers() {
  kv-metrics | awk '/^kv_coordinator_fallback_answers_total/ { sum += $2; ++seen } END { print seen ? sum : "none" }'
}

# round NAME KEYS: overwrites, reads, deletes and reads so many keys. That is four operations for each.
round() {
  seq -f "k%06g	$1" "$2" >pairs
  cut -f 1 pairs >keys
  kv-put --tsv <pairs 2>err || fail "put: exit $?: $(<err)"
  kv-get --tsv - <keys >got 2>err || fail "get: exit $?: $(<err)"
  cmp got pairs
  kv-del - <keys 2>err || fail "delete: exit $?: $(<err)"
  assert_exit 1 kv-get --tsv - <keys
  assert [ ! -s out ]
}

# during_pause MEMBER MEMBER COMMAND…: starts the command while the kv-nodes of these members are paused.
during_pause() {
  local nodes
  mapfile -t nodes < <(kv-cluster pids | awk -v a="$1" -v b="$2" '$2 == "kv-node" && ($1 == a || $1 == b) { print $3 }')
  kill -STOP "${nodes[@]}"
  "${@:3}" <&0 3>&- &
  # The pause must outlast the time after which an answer is late, so its length is the subject.
  sleep 0.3
  kill -CONT "${nodes[@]}"
  wait $!
}

# Prints the three replicas of the key $1.
replicas_of() {
  kv-explain --json "$1" | jq '.slots[]'
}

@test "keys that are deleted while two kv-nodes pause stay deleted" {
  export KV_COORDINATOR_PATIENCE=20s KV_TIMEOUT=90s
  start_cluster 5 --partitions 16
  stop_pauses
  kv-wait --settled
  seq -f $'k%g\tvalue' 500 >pairs
  cut -f 1 pairs >keys
  during_pause 1 2 kv-put --tsv <pairs
  during_pause 3 4 kv-del - <keys
  kv-wait --settled --timeout 60s
  assert_equal "$(kv-scan --keys --r all)" ''
  assert_equal "$(fallback_answers)" 0
}

@test "a sloppy put succeeds when all replicas of its key fall silent, and the metric says so" {
  start_cluster 5 --partitions 4
  kv-wait --settled
  local member replicas other
  replicas=$(replicas_of key)
  other=$(seq 5 | grep -vxF "$replicas" | head -n 1)
  for member in $replicas; do kv-cluster pause "$member"; done
  KV_ENDPOINT=ipc://$(kv-cluster dir "$other")/coordinator kv-put --timeout 30s key value
  assert_equal "$(KV_ENDPOINT=ipc://$(kv-cluster dir "$other")/coordinator kv-get --timeout 30s key)" value
  for member in $replicas; do kv-cluster resume "$member"; done
  kv-wait --settled --timeout 60s
  assert [ "$(fallback_answers)" -ge 2 ]
  assert_equal "$(kv-get --strict --r all key)" value
}

# bats test_tags=faults,heavy
@test "contended cp puts keep their results under random pauses" {
  start_cluster 5 --partitions 4
  kv-keyspace create counters --kind cp
  kv-wait --settled
  export KV_KEYSPACE=counters
  kv-put counter 0
  start_pauses
  local member writers=() writer
  for member in {1..5}; do
    (
      KV_ENDPOINT=ipc://$(kv-cluster dir "$member")/coordinator
      export KV_ENDPOINT
      for _ in {1..40}; do
        seq -f $'plain\t%g' 10 | kv-put --tsv --timeout 60s || exit
        kv-update counter --timeout 60s --with 'awk "{ print \$1 + 1 }"' || exit
      done
    ) 2>"err-$member" 3>&- &
    writers+=($!)
  done
  for writer in "${writers[@]}"; do wait "$writer" || fail "exit $?: $(cat err-*)"; done
  assert_equal "$(kv-get counter)" 200
}

@test "a patience out of range is refused" {
  start_cluster 1
  KV_COORDINATOR_PATIENCE=5ms assert_exit 2 kv-coordinator --config "$(kv-cluster dir 1)/kv.toml"
  assert_message 'KV_COORDINATOR_PATIENCE: coordinator.patience must be from 100ms to 1m'
}

# bats test_tags=faults,heavy
@test "a million operations under random pauses are all fresh, and none counts a fallback" {
  start_cluster 5 --partitions 16
  kv-wait --settled
  start_pauses
  local number
  for number in {1..125}; do
    # A put must also replace a value, and not only follow a delete.
    seq -f $'k%06g\told' 2000 | kv-put --tsv 2>err || fail "put: exit $?: $(<err)"
    round "value-$number" 2000
  done
  stop_pauses
  kv-wait --settled --timeout 60s
  assert_equal "$(kv-scan --keys --r all)" ''
  assert_equal "$(fallback_answers)" 0
}
