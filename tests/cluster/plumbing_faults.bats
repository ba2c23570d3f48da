#!/usr/bin/env bats
# What the commands on keys do while daemons are dead or paused.

load commands

# The stall is the subject here, so it has to last longer than the timeout.
# bats test_tags=faults
@test "a reader or writer that stalls for longer than the timeout fails no command" {
  start_cluster 3 --partitions 8 --encrypted
  seq -w 64 >keys
  awk 'BEGIN { v = "x"; while (length(v) < 524288) v = v v } { print $1 "\t" v }' keys >pairs
  kv-put --tsv <pairs
  kv-keyspace create small
  seq -w 20000 | sed 's/$/\tv/' >small-pairs
  # stall BYTES: passes so many bytes on, stalls, and then passes on the rest.
  stall() {
    dd bs="$1" count=1 iflag=fullblock status=none && sleep 11 && cat
  }
  export KV_TIMEOUT=10s
  set -o pipefail
  local running=() each
  kv-get --tsv - <keys | stall 9M | cmp - pairs &
  running+=($!)
  kv-scan --tsv | stall 2M | cmp - pairs &
  running+=($!)
  kv-scan --tsv --unordered | stall 2M | sort | cmp - pairs &
  running+=($!)
  kv-dump | stall 1 >dump &
  running+=($!)
  stall 100000 <small-pairs | kv-put --keyspace small --tsv &
  running+=($!)
  kv-put --keyspace small --tsv --trace <small-pairs 2>&1 | stall 100000 >/dev/null &
  running+=($!)
  for each in "${running[@]}"; do wait "$each"; done
}

# bats test_tags=faults
@test "a command that was blocked while its coordinator restarted stays with it" {
  start_cluster 2 --partitions 4 --tcp
  head -c 32768 /dev/zero | tr '\0' v | kv-put k
  yes k | head -n 500 >keys
  mkfifo values
  kv-get --trace --tsv - <keys >values 2>trace 3>&- &
  local command=$! pipe
  exec {pipe}<values
  await 60 grep -q pipe_write "/proc/$command/wchan"
  kv-cluster restart 1 kv-coordinator
  kv-wait --settled --timeout 60s
  assert_equal "$(wc -l <&"$pipe")" 500
  wait "$command"
  grep -qF "${KV_ENDPOINT%,*}" trace
  assert_equal "$(grep -cF "${KV_ENDPOINT#*,}" trace)" 0
}

@test "a scan that fails on its way says so to what reads it" {
  start_cluster 1 --partitions 4
  kv-put k v
  kv-cluster kill 1 kv-node
  local format
  for format in -0 --tsv --jsonl; do
    assert_exit 3 kv-scan "$format" --timeout 300ms
    cp out records
    assert_exit 2 kv-put "$format" <records
    assert_exit 3 kv-scan "$format" --keys --timeout 300ms
    cp out keys
    assert_exit 2 kv-del "$format" <keys
  done
}

@test "commands fail once fewer replicas are left than --r and --w ask for" {
  start_cluster 3 --partitions 8
  kv-put --w 3 k one
  kv-cluster kill 3
  # No fallback is left in a cluster of three.
  assert_exit 3 kv-get --r 3 --timeout 500ms k
  assert_message unavailable
  assert_exit 0 kv-get --r 2 k
  assert_exit 0 kv-put --w 2 k two
  assert_exit 0 kv-get --r 1 k
  local code=0
  kv-put --w 3 --timeout 500ms k three >out 2>err || code=$?
  [[ $code == 3 || $code == 4 ]]
  kv-cluster kill 2 kv-node
  assert_exit 3 kv-scan --count --timeout 300ms
  assert_equal "$(<out)" ''
  assert_exit 3 kv-del --prefix k --yes --timeout 300ms
  assert_exit 3 kv-bench --workload get --records 10 --seconds 1 --timeout 300ms
}

# byte NUMBER: that byte.
byte() {
  printf '%b' "\\x$(printf %x "$1")"
}

# bats test_tags=faults
@test "what a stream could not store is stored from its rejects, byte for byte" {
  start_cluster 3 --partitions 8
  local i
  for ((i = 0; i < 256; i++)); do
    printf '{"key":"k%d","value_b64":"%s"}\n' "$i" "$(byte "$i" | base64)"
  done >lines
  kv-cluster kill 3
  local code=0
  kv-put --jsonl --w 3 --strict --timeout 1s --rejects rejects <lines 2>err || code=$?
  [[ $code == 3 || $code == 4 ]] || fail "exit $code: $(<err)"
  assert_equal "$(wc -l <rejects)" 256
  kv-cluster start 3
  kv-wait --ready
  assert_exit 0 kv-put --jsonl --w 3 --strict <rejects
  for i in 0 10 65 128 255; do
    kv-get "k$i" | cmp - <(byte "$i")
  done
  assert_equal "$(kv-scan --keys | wc -l)" 256
}

# hints_are CONDITION: whether it is true of the sum of all members' hints.
hints_are() {
  kv-status --json >status 2>/dev/null || return 1
  jq -e "[.members[].hints // 0] | add | . $1" status >/dev/null
}

@test "four members: a write while one is down leaves hints, which drain when it is back" {
  start_cluster 4 --partitions 16
  seq -f 'k%04.0f' 1 400 >keys
  kv-cluster kill 2
  # Sloppy: three replicas of each, a fallback in place of member 2.
  awk '{ print $1 "\tvalue of " $1 }' keys >lines
  kv-put --tsv --w 3 <lines
  await 30 hints_are '> 0'
  kv-cluster start 2
  assert_exit 0 kv-wait --settled --timeout 60s
  hints_are '== 0' || fail "$(<status)"
  kv-scan --tsv | cmp - lines
  # Member 2 has its share: where it owns a key, it alone would do.
  kv-explain --json k0007 | jq -e '.slots_differ == false' >/dev/null
  kv-cluster kill 1
  kv-get --tsv --r 2 - <keys >out
  cmp out lines
}

@test "a wiped member is filled again, and stands in for another that is killed" {
  start_cluster 3 --partitions 16
  seq -f 'k%04.0f' 1 1000 >keys
  awk '{ print $1 "\tvalue of " $1 }' keys >lines
  kv-put --tsv <lines 2>err
  head -c 300000 /dev/urandom >blob
  kv-put blob <blob
  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  assert_exit 0 kv-wait --settled --timeout 60s
  kv-cluster kill 1
  for r in 1 2; do
    assert_exit 0 kv-get --tsv --r "$r" - <keys
    cmp out lines
    kv-get --r "$r" blob | cmp - blob
  done
  kv-scan --tsv --prefix k | cmp - lines
}

# tests/bench/deadlines checks how long this takes.
@test "requests succeed while a kv-node is paused" {
  start_cluster 3 --partitions 16
  seq -f 'k%04.0f' 1 100 >keys
  awk '{ print $1 "\tvalue of " $1 }' keys >lines
  kv-put --tsv <lines 2>err
  kv-cluster pause 3 kv-node
  assert_exit 0 kv-get --tsv - <keys
  cmp out lines
  awk '{ print $1 "\tnewer of " $1 }' keys >lines
  assert_exit 0 kv-put --tsv <lines
  kv-get --tsv - <keys | cmp - lines
  kv-cluster resume 3 kv-node
  assert_exit 0 kv-wait --settled --timeout 60s
  kv-scan --tsv | cmp - lines
}

# The counts hold only if the stream is fast, and begins before the others notice the pause.
# bats test_tags=faults
@test "a stream runs in groups, and its puts go on alone when a kv-node stands still" {
  start_cluster 3
  counted() { kv-metrics | awk -v name="kv_coordinator_$1{" 'index($0, name) == 1 { sum += $2 } END { print sum + 0 }'; }
  seq -f $'k%g\tfirst' 2000 | kv-put --tsv
  assert [ "$(counted grouped)" -ge 1000 ]

  before=$(counted handed_over)
  kv-cluster pause 2 kv-node
  seq -f $'k%g\tsecond' 2000 | kv-put --tsv
  kv-cluster resume 2 kv-node
  assert [ "$(counted handed_over)" -gt "$before" ]
  kv-wait --settled --timeout 60s
  assert_equal "$(kv-scan --tsv --r all | cut -f 2 | uniq -c | xargs)" '2000 second'
}

# tests/bench/deadlines checks how long this takes.
@test "a paused coordinator is skipped, and a timeout is kept" {
  start_cluster 3 --partitions 16
  seq -f 'k%04.0f' 1 300 >keys
  awk '{ print $1 "\tvalue of " $1 }' keys >lines
  kv-put --tsv <lines 2>err
  # The kernel still takes connections in its name.
  kv-cluster pause 1 kv-coordinator
  # A client that waited for its reply would do so for a third of an hour.
  assert_exit 0 timeout 60 kv-get --timeout 1h k0001
  assert_equal "$(<out)" 'value of k0001'
  assert_exit 0 timeout 60 kv-get --tsv --timeout 1h - <keys
  cmp out lines
  awk '{ print $1 "\tnewer of " $1 }' keys >lines
  assert_exit 0 timeout 60 kv-put --tsv --timeout 1h <lines
  # All are stopped: not a write that may have been stored, as nothing was sent; nor more time than
  # was given.
  kv-cluster pause 2 kv-coordinator
  kv-cluster pause 3 kv-coordinator
  assert_exit 3 timeout 50 kv-put --timeout 500ms k0001 lost
  assert_exit 3 timeout 50 kv-get --timeout 500ms k0001
  # One that wakes up is given what waits for it.
  kv-put k0002 woken &
  local put=$!
  kv-cluster resume 2 kv-coordinator
  wait "$put"
  kv-cluster resume 1 kv-coordinator
  kv-cluster resume 3 kv-coordinator
  assert_equal "$(kv-get k0001),$(kv-get k0002)" 'newer of k0001,woken'
}
