#!/usr/bin/env bats
# The clock of one member among three is wrong.

load mistakes

# with_clock OFFSET COMMAND…: runs it with a wall clock that is off by OFFSET, such as +2d.
with_clock() {
  type faketime >/dev/null || skip 'there is no faketime'
  FAKETIME_DONT_FAKE_MONOTONIC=1 faketime -m -f "$@"
}

# set_clock MEMBER OFFSET: restarts the member with a wrong clock.
set_clock() {
  with_clock "$2" kv-cluster restart "$1"
  kv-wait --ready
  await 30 has_trouble "member $1's clock is "
}

# bats test_tags=faults
@test "a plain delete removes values that a replica with a slow clock has missed" {
  local member
  start_cluster 3 --partitions 8
  kv-keyspace create strict --strict
  export KV_KEYSPACE=strict
  # Without kv-repair, member 3 still lacks the puts when it handles the deletes.
  for member in 1 2 3; do kv-cluster kill "$member" kv-repair; done
  kv-cluster kill 3 kv-node
  pairs 100 value | kv-put --tsv
  with_clock -1h kv-cluster start 3 kv-node
  await 30 reports 3 '.node.start_judged'
  await 30 status_is 'all(.members[]; .daemons["kv-node"])'
  seq -f 'k%03g' 100 | kv-del --w all --endpoint "$(coordinator 3)" -
  assert_equal "$(kv-scan --count --r all)" 0
  for member in 1 2 3; do kv-cluster start "$member" kv-repair; done
  kv-wait --settled
  assert_equal "$(kv-scan --count --r all)" 0
}

# bats test_tags=faults
@test "lww keys that were written while a clock was ahead can be written and deleted afterwards" {
  start_cluster 3 --partitions 8
  kv-keyspace create lww --lww
  export KV_KEYSPACE=lww
  set_clock 1 +2d
  pairs 60 first | kv-put --tsv --endpoint "$(coordinator 1)"
  pairs 60 second | kv-put --tsv --endpoint "$(coordinator 2)"
  assert_holds lww 60 second
  pairs 60 third | kv-put --tsv --endpoint "$(coordinator 1)"
  kv-cluster restart 1
  kv-wait --settled
  pairs 60 fourth | kv-put --tsv
  assert_holds lww 60 fourth --r all
  kv-del --prefix k --yes
  assert_equal "$(kv-scan --count --r all)" 0
  assert_no_trouble
}

# bats test_tags=faults
@test "a dump through a member whose clock is ahead has every key that has not expired" {
  start_cluster 3 --partitions 8
  kv-keyspace create copy
  pairs 100 value | kv-put --tsv --ttl 1h --w all
  set_clock 3 +2h
  kv-dump --endpoint "$(coordinator 3)" >dump
  kv-restore --keyspace copy --endpoint "$(coordinator 3)" <dump
  assert_holds copy 100 value --endpoint "$(coordinator 1)"
  assert_gets default 100 value --endpoint "$(coordinator 3)" --r all
  # A value that is put through that member expires on time.
  kv-put --endpoint "$(coordinator 3)" --ttl 1s brief value
  await 30 assert_exit 1 kv-get --endpoint "$(coordinator 1)" brief
  await 60 has_trouble "member 3's clock is .* ahead of the others', and is outvoted"
}

@test "a restore that cannot learn the cluster's time drops no key by the host's clock" {
  start_cluster 1 --partitions 2
  kv-put --ttl 1h key value
  kv-dump >dump
  kv-cluster stop 1
  assert_exit 3 with_clock +2h kv-restore --keyspace default --timeout 200ms <dump
  grep 'stopped at the first key with an expiry' err
}

@test "a lock with a ttl is not granted twice when a clock is ahead" {
  local member lock
  start_cluster 3 --partitions 8
  kv-keyspace create cp --kind cp
  export KV_KEYSPACE=cp
  for lock in k00{1..8}; do kv-put --if-absent --ttl 1h "$lock" alice; done
  set_clock 3 +2h
  for member in 3 1; do
    for lock in k00{1..8}; do
      assert_exit 5 kv-put --endpoint "$(coordinator "$member")" --if-absent --ttl 1h "$lock" bob
    done
  done
  # With only two clocks left, member 3 keeps the time that was agreed.
  kv-cluster kill 2
  await 30 status_is '.members[1].seen.down == 2'
  for lock in k00{1..8}; do
    assert_exit 5 kv-put --endpoint "$(coordinator 3)" --if-absent --ttl 1h "$lock" bob
  done
  assert_gets cp 8 alice --endpoint "$(coordinator 3)"
}

@test "after a power cut, nothing expires while two members disagree about the time" {
  local member
  start_cluster 3 --partitions 8
  kv-keyspace create cp --kind cp
  kv-keyspace create lww --lww
  pairs 8 value | kv-put --tsv --ttl 1h --w all
  pairs 8 value | kv-put --tsv --ttl 1h --keyspace cp
  kv-wait --settled
  kv-dump >dump
  for member in 1 2 3; do kv-cluster kill "$member"; done
  with_clock +2h kv-cluster start 1
  KV_ENDPOINT=$(coordinator 1)
  export KV_ENDPOINT
  await 60 has_trouble 'the time is disputed at member 1,'
  await 30 await_reason 3 'time, which is disputed' kv-get --timeout 1s --r 1 k001
  kv-cluster start 2
  await 60 has_trouble 'the time is disputed at members 1 and 2'
  await 30 kv-put --keyspace cp lasting value
  assert_equal "$(kv-get --keyspace cp lasting)" value
  kv-put --keyspace default lasting value
  kv-del --keyspace default lasting
  # By member 1's own clock, the values have expired.
  await_reason 3 'time, which is disputed' kv-scan --timeout 1s
  assert_gets default 8 value --endpoint "$(coordinator 2)"
  assert_holds default 8 value --endpoint "$(coordinator 2)"
  assert_holds cp 8 value --prefix k --endpoint "$(coordinator 2)"
  await_reason 3 'time, which is disputed' kv-get --keyspace cp --timeout 1s k001
  await_reason 3 'time, which is disputed' kv-put --keyspace cp --timeout 1s --if-absent k001 other
  await_reason 3 'time, which is disputed' kv-put --timeout 1s --ttl 1h brief value
  await_reason 3 'time, which is disputed' kv-put --keyspace lww --timeout 1s key value
  assert_exit 3 with_clock +2h kv-restore --keyspace default <dump
  grep 'time, which is disputed' err

  kv-cluster start 3
  kv-wait --settled
  assert_gets default 8 value
  assert_gets cp 8 value
  kv-put --ttl 1h brief value
  assert_equal "$(kv-get --endpoint "$(coordinator 3)" brief)" value
}
