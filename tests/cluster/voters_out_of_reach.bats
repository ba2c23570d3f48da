#!/usr/bin/env bats
# The voters have no majority, so no restart is confirmed.

load mistakes

@test "a data centre without the voters serves a sloppy local quorum after its members restart" {
  local member
  start_cluster 4 --dc 2 --partitions 8
  kv-keyspace create local --placement dc1=2,dc2=2 --r local-quorum --w local-quorum
  export KV_KEYSPACE=local
  pairs 10 before | kv-put --tsv
  kv-wait --settled
  for member in 1 3; do kv-cluster kill "$member"; done
  KV_ENDPOINT=$(coordinator 2)
  export KV_ENDPOINT
  for member in 4 2; do
    kv-cluster restart "$member" kv-node
    await 60 reports "$member" '.node.verdict_is_overdue'
    kv-put k001 before
    assert_gets local 10 before
    # It cannot be known that these replicas have lost no key.
    assert_exit 3 kv-scan --tsv --keyspace local
    { pairs 10 before && printf '\\N\t\\N\n'; } | diff - out
    kv-put other value
    kv-del other
    assert_exit 1 kv-get other
  done
  assert_exit 3 kv-get --strict --timeout 1s k001
}

@test "kv-can-stop keeps a majority of the voters running, although they hold no data" {
  start_cluster 1 --standby 2 --partitions 4
  # The members that stand by become voters a moment after they have joined.
  await 30 reports 2 .gossip.voter
  await 30 reports 3 .gossip.voter
  await 30 kv-can-stop 2
  kv-cluster stop 2
  assert_exit 1 kv-can-stop 3
  assert_message 'without member 3 the voters have no majority (1 of 3)'
  kv-cluster start 2
  await 30 kv-can-stop 3
}

@test "kv-status names a member with an empty directory whose seeds do not answer" {
  local member
  start_cluster 3 --partitions 4
  for member in 1 2; do kv-cluster kill "$member" kv-gossip; done
  kv-cluster kill 3
  kv-cluster wipe 3
  kv-cluster start 3
  await 60 has_trouble 'member 3 has no cluster map, and none of its seeds answers'
  for member in 1 2; do kv-cluster start "$member" kv-gossip; done
  kv-wait --settled
  assert_no_trouble
}
