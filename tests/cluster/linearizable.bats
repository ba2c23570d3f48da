#!/usr/bin/env bats
# Keyspaces whose keys are linearizable: conditions hold, no update is lost, a minority is unavailable.

load setup

start_linearizable() {
  start_cluster "$@"
  kv-keyspace create sold --kind cp
  export KV_KEYSPACE=sold
}

# As start_linearizable, in the shared cluster. $ap_keyspace is a keyspace of the other kind.
use_shared_linearizable() {
  use_shared_cluster
  ap_keyspace=$KV_KEYSPACE
  export KV_KEYSPACE=$ap_keyspace-cp
  kv-keyspace create "$KV_KEYSPACE" --kind cp
}

@test "a condition that is not met ends with 5 and changes nothing" {
  use_shared_linearizable
  kv-put --context-to seen a 0
  # In a stream each is judged by itself.
  printf 'a\t1\nb\t1\n' | kv-put --tsv
  run bash -c 'printf "a\t2\nc\t2\n" | kv-put --tsv --if-absent --rejects left'
  assert_equal "$status" 5
  assert_equal "$(kv-scan --tsv)" $'a\t1\nb\t1\nc\t2'
  assert_equal "$(jq -r .key left)" a
  # A record's own context does not take the place of --if-absent.
  run bash -c 'kv-get --jsonl a | jq -c ".value = \"3\"" | kv-put --jsonl --if-absent'
  assert_equal "$status" 5
  run kv-put --context seen --if-absent a 3
  assert_equal "$status" 2
  assert_equal "$(kv-get a)" 1
  # Nothing from nothing is no value.
  assert_exit 1 kv-update nobody --with 'jq -c .x'
  assert_exit 0 kv-update nobody --with 'jq -c .x' --allow-empty
  grep -q 'nobody: no such key, and CMD printed nothing' err
  run kv-get nobody
  assert_equal "$status" 1
  # A cp keyspace has no W, and one of the other kind has no updates.
  run kv-put --w 1 k v
  assert_equal "$status" 2
  run kv-update --keyspace "$ap_keyspace" k --with cat
  assert_equal "$status" 2
}

# Increments the counter until ./stop exists. Each increment adds a line to ./sure if it was acknowledged,
# and to ./unsure if its result is unknown.
count_until_stopped() {
  local code
  while [[ ! -e stop && -d $KV_CLUSTER_DIR ]]; do
    code=0
    kv-update hits --with 'read -r n; echo $((n + 1))' 2>>said || code=$?
    if [[ $code == 0 ]]; then echo >>sure; fi
    if [[ $code == 4 ]]; then echo >>unsure; fi
  done
}

has_counted() {
  (($(wc -l <sure) >= $1))
}

@test "no update of a counter is lost or made twice while members are killed" {
  start_linearizable 3 --partitions 8
  kv-put hits 0
  touch sure unsure
  local counting=() member
  for _ in 1 2 3 4 5 6; do
    count_until_stopped 3>&- &
    counting+=("$!")
  done
  for member in 1 2 3 1 2 3; do
    kv-cluster kill "$member"
    # Up to six of these increments were under way before the kill.
    await 100 has_counted $(($(wc -l <sure) + 10))
    kv-cluster start "$member"
  done
  touch stop
  wait "${counting[@]}"
  local sure unsure hits
  sure=$(wc -l <sure)
  unsure=$(wc -l <unsure)
  hits=$(kv-get --timeout 60s hits)
  echo "$hits hits, $sure are sure and $unsure are not"
  ((hits >= sure && hits <= sure + unsure))
}

@test "a minority is unavailable, and a majority goes on" {
  start_linearizable 3 --partitions 8
  kv-put k v
  kv-cluster kill 2
  kv-put k w
  assert_equal "$(kv-get k)" w
  kv-cluster kill 3
  run kv-get --timeout 1s k
  assert_equal "$status" 3
  assert_exit 3 kv-put --timeout 1s k x
  kv-cluster start 3
  assert_equal "$(kv-get --timeout 60s k)" w
}

# bats test_tags=faults
@test "all keys take writes after a member has joined, and after one has left" {
  start_linearizable 3
  seq 3000 | sed 's/.*/k&\tv/' >pairs
  kv-put --tsv <pairs
  kv-cluster add
  eval "$(kv-cluster env)"
  kv-put --tsv <pairs
  kv-wait --settled --timeout 60s
  kv-cluster remove 2
  eval "$(kv-cluster env)"
  kv-put --tsv <pairs
  kv-wait --settled --timeout 60s
}

# bats test_tags=faults
@test "a wiped member is filled, and then counts again" {
  start_linearizable 3
  seq 300 | sed 's/.*/k&\tv&/' | kv-put --tsv
  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  kv-wait --settled --timeout 60s
  # Without it there would be no majority.
  kv-cluster kill 3
  assert_equal "$(kv-scan --count)" 300
  seq 300 | sed 's/.*/k&/' | kv-get --tsv - | sort | cmp - <(seq 300 | sed 's/.*/k&\tv&/' | sort)
  kv-put k1 new
  assert_equal "$(kv-get k1)" new
}

@test "the README's counter begins at 1, and is exact with 64 bits" {
  use_shared_linearizable
  local command
  command=$(sed -n 's/^ *\$ \(kv-update hits .*\)/\1/p' "$project"/README.md)
  eval "$command"
  assert_equal "$(kv-get hits)" 1
  kv-put hits 9007199254740992
  eval "$command"
  assert_equal "$(kv-get hits)" 9007199254740993
}

@test "kv-update --ttl: the new value expires" {
  use_shared_linearizable
  kv-update --ttl 1h hits --with 'echo 1'
  kv-get --meta hits | jq -e 'def seconds: .[:19] + "Z" | fromdate;
    (.expiry | seconds) - (.timestamp | seconds) | . > 3590 and . < 3610' >/dev/null
  kv-update hits --with 'echo 2' --no-expiry
  assert_equal "$(kv-get --meta hits | jq .expiry)" null
  assert_exit 2 kv-update --ttl 0s hits --with 'echo 3'
  assert_message '--ttl: must be more than 0s'
  assert_equal "$(kv-get hits)" 2
}

@test "the manual's lock and queue, and a dump" {
  use_shared_linearizable
  local other=$KV_KEYSPACE-other
  kv-put --if-absent --ttl 1h lock:report me
  run kv-put --if-absent lock:report you
  assert_equal "$status" 5
  kv-put --if-absent --ttl 1s --context-to mine lock:backup me
  await 60 kv-put --if-absent lock:backup you
  run kv-del --if-context mine lock:backup
  assert_equal "$status" 5
  # Two take jobs from one queue.
  seq 20 | sed 's/.*/job:&\tdo &/' | kv-put --tsv
  take_jobs() {
    kv-scan --keys --prefix job: | while read -r job; do
      kv-put --if-absent --ttl 1h --value "$1" "taken:$job" 2>/dev/null || continue
      echo "$job" >>ran
      kv-del "$job"
    done
  }
  take_jobs a &
  take_jobs b
  wait "$!"
  assert_equal "$(sort ran)" "$(seq 20 | sed 's/.*/job:&/' | sort)"
  kv-dump >dump
  kv-keyspace create "$other" --kind cp
  kv-restore --keyspace "$other" <dump
  assert_equal "$(kv-scan --keyspace "$other" --tsv)" "$(kv-scan --tsv)"
  # Siblings have no place there, and what is there stays.
  export KV_KEYSPACE=$ap_keyspace
  put_siblings twins a b
  kv-dump >dump
  kv-put --keyspace "$other" twins precious
  run kv-restore --keyspace "$other" <dump
  assert_equal "$status" 2
  assert_equal "$(kv-get --keyspace "$other" twins)" precious
}

# The slots of a key as `1 2 3`, and then its fallbacks.
preference_of() {
  kv-explain --json "$1" | jq -r '.slots + .fallbacks | join(" ")'
}

@test "two of three slots are away: each kind of keyspace does what it promises" {
  start_cluster 5 --partitions 8
  kv-keyspace create strict --strict
  kv-keyspace create agreed --kind cp
  local slots keyspace key_of=()
  read -ra slots <<<"$(preference_of k)"
  for keyspace in default strict agreed; do
    # Keyspaces of one N share their partitions, not the keys' places: one key of each is at these slots.
    key_of[${#key_of[@]}]=$(seq 500 | sed 's/^/k/' | while read -r key; do
      [[ $(KV_KEYSPACE=$keyspace preference_of "$key") == "${slots[*]}" ]] && echo "$key" && break
    done)
  done
  KV_KEYSPACE=default kv-put "${key_of[0]}" old
  KV_KEYSPACE=strict kv-put "${key_of[1]}" old
  KV_KEYSPACE=agreed kv-put "${key_of[2]}" old
  kv-wait --settled
  kv-cluster kill "${slots[0]}"
  kv-cluster kill "${slots[1]}"
  await 60 is_down "${slots[0]}"
  await 60 is_down "${slots[1]}"
  # Sloppy: stand-ins keep it, and hand it back.
  KV_KEYSPACE=default kv-put "${key_of[0]}" new
  KV_KEYSPACE=strict assert_exit 3 kv-put --timeout 2s "${key_of[1]}" new
  KV_KEYSPACE=strict assert_exit 3 kv-get --timeout 1s "${key_of[1]}"
  KV_KEYSPACE=agreed assert_exit 3 kv-put --timeout 2s "${key_of[2]}" new
  KV_KEYSPACE=agreed assert_exit 3 kv-get --timeout 1s "${key_of[2]}"
  kv-cluster start "${slots[0]}"
  kv-cluster start "${slots[1]}"
  kv-wait --settled --timeout 60s
  assert_equal "$(KV_KEYSPACE=default kv-get --r 3 "${key_of[0]}")" new
  assert_equal "$(KV_KEYSPACE=strict kv-get "${key_of[1]}")" old
  assert_equal "$(KV_KEYSPACE=agreed kv-get "${key_of[2]}")" old
}

is_down() {
  kv-member --json | jq -e --argjson n "$1" '.[] | select(.member == $n) | .liveness == "down"' >/dev/null
}

# The first coordinator goes on from the record that it had agreed last, which is long replaced.
# bats test_tags=faults
@test "with a member down, coordinators take turns and know the outcome of their puts" {
  start_cluster 3
  kv-keyspace create c --kind cp
  export KV_KEYSPACE=c
  local first key i
  first=ipc://$(kv-cluster dir 3)/coordinator
  for key in {1..5}; do kv-put --endpoint "$first" "$key" first; done
  kv-cluster kill 2
  for key in {1..5}; do
    for i in {1..6}; do kv-put --endpoint "ipc://$(kv-cluster dir 1)/coordinator" "$key" "$i"; done
    kv-put --endpoint "$first" "$key" last
    assert_equal "$(kv-get "$key")" last
  done
}
