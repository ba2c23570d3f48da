#!/usr/bin/env bats
# What kv-node may have in memory, and what it does have: kv-node(8), MEMORY.

load setup

# The most of its memory that was resident at any time, in KiB.
peak_rss_of_node() {
  local pid
  pid=$(kv-cluster pids | awk -v member="$1" '$1 == member && $2 == "kv-node" { print $3 }')
  awk '/^VmHWM:/ { print $2 }' "/proc/$pid/status"
}

# storage MEMBER PATH: of what kv-status tells of its storage.
storage() {
  kv-status --json | jq ".members[] | select(.member == $1).storage$2"
}

# nodes_keep_within MIB WHAT: over all the time until now.
nodes_keep_within() {
  local member peak
  for ((member = 1; member <= members; member++)); do
    peak=$(peak_rss_of_node "$member")
    echo "# member $member, after $2: peak RSS $((peak / 1024)) of $1 MiB" >&3
    ((peak <= $1 * 1024)) || fail "kv-node of member $member had $peak KiB after $2"
  done
}

# KV_MEMORY_TIMES (4), KV_MEMORY_MIB (64), KV_MEMORY_MEMBERS (1) and KV_MEMORY_VALUE_BYTES (4000) make
# it larger.
# bats test_tags=floods,heavy
@test "several times node.memory goes through byte for byte, and kv-node's RSS stays within it" {
  local memory_mib=${KV_MEMORY_MIB:-64} members=${KV_MEMORY_MEMBERS:-1}
  export KV_NODE_MEMORY=${memory_mib}MiB
  keep_cluster_on_disk
  start_cluster "$members"
  # base64 of random bytes: a quarter of what is asked for comes by the encoding, and none goes by
  # compression to speak of.
  head -c "$((memory_mib * ${KV_MEMORY_TIMES:-4} * 3 / 4))M" /dev/urandom |
    base64 -w "${KV_MEMORY_VALUE_BYTES:-4000}" |
    awk '{ printf "key-%08d\t%s\n", NR, $0 }' >pairs
  kv-put --tsv --timeout 60s <pairs
  nodes_keep_within "$memory_mib" "kv-put"
  # In an order that finds nothing in memory twice.
  cut -f 1 pairs | shuf | kv-get --tsv --timeout 60s - | sort >found
  cmp pairs found
  nodes_keep_within "$memory_mib" "kv-get"
  kv-scan --tsv | cmp - pairs
  nodes_keep_within "$memory_mib" "kv-scan"

  local member
  for ((member = 1; member <= members; member++)); do
    [[ $(storage "$member" .memory.limit) == "$((memory_mib << 20))" ]]
    (($(storage "$member" .memory.resident) <= memory_mib << 20))
    (($(storage "$member" .memory.used) <= $(storage "$member" .memory.budget)))
    # It did not fit, so this test is about something.
    (($(storage "$member" .reads.cache_misses) > $(wc -l <pairs) / 4))
  done
}

# bats test_tags=floods,heavy
@test "with 64 clients that read, write and scan at the same time kv-node's RSS stays within node.memory" {
  local memory_mib=${KV_MEMORY_MIB:-64} members=${KV_MEMORY_MEMBERS:-1} workload
  export KV_NODE_MEMORY=${memory_mib}MiB
  keep_cluster_on_disk
  start_cluster "$members"
  kv-bench --workload load --records 50000 --clients 64 --seconds 120
  for workload in a e put; do
    kv-bench --workload "$workload" --records 50000 --clients 64 --seconds 4
    nodes_keep_within "$memory_mib" "workload $workload"
  done
}

# bats test_tags=floods,heavy
@test "while many read all there is by kv-scan, kv-node's RSS stays within node.memory" {
  local memory_mib=${KV_MEMORY_MIB:-64} members=${KV_MEMORY_MEMBERS:-1} scan scans=() expected
  export KV_NODE_MEMORY=${memory_mib}MiB
  keep_cluster_on_disk
  start_cluster "$members"
  head -c "$((memory_mib * 3 / 8))M" /dev/urandom | base64 -w 1000 |
    awk '{ printf "key-%08d\t%s\n", NR, $0 }' >pairs
  # Twice, so that it lies in several tables.
  kv-put --tsv --timeout 60s <pairs
  kv-put --tsv --timeout 60s <pairs
  expected=$(sha256sum <pairs)
  for scan in {1..32}; do
    { [[ $(kv-scan --tsv --timeout 120s | sha256sum) == "$expected" ]]; } &
    scans+=($!)
  done
  for scan in "${scans[@]}"; do
    wait "$scan"
  done
  nodes_keep_within "$memory_mib" "32 times kv-scan"
}

@test "less memory than kv-node can do with is refused, and the least there may be is told" {
  use_shared_cluster 1
  export KV_NODE_MEMORY=63MiB
  assert_exit 2 timeout 100 kv-node --config "$KV_CLUSTER_DIR/member-1/kv.toml"
  assert_message "KV_NODE_MEMORY: node.memory is 63MiB, and must be from 64MiB to 1024TiB"
}

@test "a value of 20 MiB goes in and out, by itself and in a dump" {
  export KV_VALUE_BYTES_MAX=64MiB
  start_cluster 3 --partitions 16
  export KV_TIMEOUT=60s
  head -c 20M /dev/urandom >value
  kv-put large --file value
  kv-put small word
  kv-get large | cmp - value
  assert_equal "$(kv-scan --meta | cut -f 1,2)" "$(printf 'large\t20971520\nsmall\t4')"
  assert_equal "$(kv-scan --count)" 2
  assert_equal "$(kv-scan --keys --reverse | tr '\n' ' ')" 'small large '
  assert_equal "$(kv-scan --jsonl --reverse --prefix l | jq -r .value_b64 | base64 -d | sha256sum)" "$(sha256sum <value)"
  kv-dump >dump
  kv-keyspace create copy
  kv-restore --keyspace copy <dump
  kv-get --keyspace copy large | cmp - value
  assert_equal "$(kv-scan --keyspace copy --keys | tr '\n' ' ')" 'large small '
}
