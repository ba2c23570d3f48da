#!/usr/bin/env bats
# Joins, removals and refills copy partitions as tables.

load members

# ingested MEMBER: prints the number of records that its kv-node has written straight into tables.
ingested() {
  kv-metrics | awk -v name="^kv_node_records_ingested_total[{].*member=\"$1\"" '$1 ~ name { print $2 }'
}

@test "a join, a refill and a removal copy ap and cp records as tables" {
  start_cluster 3 --partitions 4
  kv-keyspace create linear --kind cp --timeout 30s
  seq -f $'key-%05g\tvalue' 10000 >pairs
  for keyspace in default linear; do kv-put --keyspace "$keyspace" --tsv --timeout 60s <pairs; done
  kv-wait --settled --timeout 120s
  kv-cluster add
  eval "$(kv-cluster env)"
  # Each member has three of the four partitions, so one keyspace alone would not reach this.
  (($(ingested 4) > 10000))

  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  kv-wait --settled --timeout 120s
  (($(ingested 2) > 10000))

  kv-cluster remove 1
  eval "$(kv-cluster env)"
  (($(ingested 3) > 4000))
  kv-cluster kill 4
  kv-cluster start 4
  kv-wait --settled --timeout 120s
  assert_equal "$(kv-status --json | jq -c '[.members[].keys]')" '[20000,20000,20000]'
  kv-cluster stop 3
  kv-fsck "$KV_CLUSTER_DIR/member-3/data/node"
  for keyspace in default linear; do kv-scan --keyspace "$keyspace" --tsv --timeout 60s | cmp - pairs; done
}

@test "a plan warns if a member would hold fewer than 7 replicas" {
  start_cluster 3 --partitions 8
  kv-cluster add --standby
  kv-member plan active 4 --json | jq -e '.warnings | any(contains("fewer than 7 replicas"))'
  kv-keyspace create narrow --n 2 --timeout 30s
  kv-member plan active 4 --json | jq -e '.warnings == []'
}
