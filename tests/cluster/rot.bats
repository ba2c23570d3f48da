#!/usr/bin/env bats
# Disks that forget what they were given: the other copies have it.

load setup

# flip_in_each_table MEMBER: a bit in the middle of each of its tables.
flip_in_each_table() {
  /usr/bin/python3 - "$KV_CLUSTER_DIR/member-$1"/data/node/*.sst <<'END'
import os, sys
for path in sys.argv[1:]:
    with open(path, "r+b") as table:
        table.seek(os.path.getsize(path) // 3)
        byte = table.read(1)
        table.seek(-1, 1)
        table.write(bytes([byte[0] ^ 4]))
END
}

mended_partitions() {
  grep partition_mended "$KV_CLUSTER_DIR/member-2/kv-node.log" | grep -o 'partition=[0-9]*' | sort -u | wc -l
}

# random_pairs PREFIX MEGABYTES: prints pairs that do not compress.
random_pairs() {
  head -c "$2M" /dev/urandom | base64 -w 4000 | awk -v prefix="$1" '{ printf "%s-%06d\t%s\n", prefix, NR, $0 }'
}

# each_repair start|stop
each_repair() {
  local member
  for member in 1 2 3; do kv-cluster "$1" "$member" kv-repair; done
}

all_replicas_count() {
  local code=0
  kv-get --strict --r all none 2>/dev/null || code=$?
  [[ $code == 1 ]]
}

# Damages member 2's tables, and leaves all kv-repairs stopped. Otherwise the sweep after the restart
# could find the damage before the test does.
damage_member_2_unnoticed() {
  each_repair stop
  kv-cluster stop 2 kv-node
  flip_in_each_table 2
  kv-cluster start 2 kv-node
  await 60 all_replicas_count
  refute grep -q partition_unreadable "$KV_CLUSTER_DIR/member-2/kv-node.log"
}

member_2_meets_damage() {
  kv-scan --r 3 --count >/dev/null 2>&1 || true
  grep -q partition_unreadable "$KV_CLUSTER_DIR/member-2/kv-node.log"
}

# Killed, the others leave member 2 alone.
assert_member_2_has() {
  kv-wait --settled --timeout 120s
  kv-cluster kill 1
  kv-cluster kill 3
  kv-scan --tsv --r 1 --timeout 60s | cmp - "$1"
}

# bats test_tags=faults
@test "what rots on one disk is served by the others and comes again from them, as a wiped copy does" {
  export KV_NODE_MEMORY=64MiB
  start_cluster 3 --partitions 8
  # Several memtables of what does not compress.
  random_pairs key 40 >pairs
  kv-put --tsv --timeout 60s <pairs
  kv-wait --idle --timeout 120s
  kv-cluster stop 2
  local node=$KV_CLUSTER_DIR/member-2/data/node
  [[ -n $(compgen -G "$node/*.sst") ]]
  flip_in_each_table 2
  assert_exit 6 kv-fsck "$node"
  kv-cluster start 2

  # Its damaged copies do not count, and the others are two of three.
  cut -f 1 pairs | kv-get --tsv --timeout 60s - | cmp - pairs
  # The coordinator may have asked only the others. One broken block has the whole disk read through.
  await 60 member_2_meets_damage
  kv-wait --idle --timeout 150s
  assert_equal "$(mended_partitions)" 8
  assert_member_2_has pairs
  kv-cluster start 1
  kv-cluster start 3
  kv-cluster stop 2
  kv-cluster wipe 2
  kv-cluster start 2
  assert_member_2_has pairs
}

all_copies_have() {
  kv-scan --tsv --r 3 --timeout 30s 2>scan.log | cmp -s - "$1"
}

@test "a scan that meets a damaged block has it mended" {
  start_cluster 3 --partitions 8
  random_pairs key 4 >pairs
  kv-put --tsv <pairs
  kv-wait --idle
  damage_member_2_unnoticed
  assert_exit 6 kv-scan --r 3 --count
  # The scan only makes the kv-node check the partition, which it does in the background.
  await 60 grep -q partition_unreadable "$KV_CLUSTER_DIR/member-2/kv-node.log"
  # It ended at the first one. The kv-node reads its whole disk through for others.
  each_repair start
  kv-wait --idle --timeout 120s
  all_copies_have pairs
  grep -q partition_mended "$KV_CLUSTER_DIR/member-2/kv-node.log"
}

@test "a scan lists every key although two of three members are damaged" {
  start_cluster 3 --partitions 8
  random_pairs key 4 >pairs
  kv-put --tsv --w 3 <pairs
  kv-wait --idle
  each_repair stop
  local member
  for member in 1 2; do
    kv-cluster stop "$member" kv-node
    flip_in_each_table "$member"
    kv-cluster start "$member" kv-node
  done
  await 60 all_replicas_count
  kv-scan --tsv --timeout 60s | cmp - pairs
  await 60 grep -q partition_unreadable "$KV_CLUSTER_DIR/member-1/kv-node.log"
}

@test "kv-repair-now --verify finds and mends a block that has rotted behind the cache" {
  start_cluster 3 --partitions 8
  random_pairs key 4 >pairs
  kv-put --tsv --w 3 <pairs
  kv-wait --idle
  assert_exit 0 kv-repair-now --verify --json
  assert_equal "$(jq -c '[.copies, .damaged]' out)" '[24,0]'
  cut -f 1 pairs | kv-get --tsv --r 3 --timeout 60s - | cmp - pairs
  flip_in_each_table 2
  assert_exit 0 kv-repair-now --verify --member 1 --partition 3
  grep -q '1 of 1 copies are read through' err
  assert_exit 0 kv-repair-now --verify --json
  grep -q 'member 2 has damaged blocks in ' err
  assert [ "$(jq .damaged out)" -gt 0 ]
  assert_exit 0 kv-repair-now --verify --json
  assert_equal "$(jq .damaged out)" 0
  assert_member_2_has pairs
  assert_exit 3 kv-repair-now --verify
  assert_message 'member 1 cannot verify its copies'
  assert_exit 2 kv-repair-now --verify --show
}

bytes_read_by() { awk '/^read_bytes/ { print $2 }' "/proc/$1/io"; }

# bats test_tags=faults
@test "kv-repair-now --verify reads the disk itself, and damage without another copy is exit 6" {
  keep_cluster_on_disk
  start_cluster 3 --partitions 8
  kv-keyspace create single --n 1 --r 1 --w 1
  random_pairs key 24 | kv-put --tsv --keyspace single --timeout 60s
  local node before tables
  read -r node _ <"$KV_CLUSTER_DIR/member-2/kv-node.pid"
  kv-wait --idle --timeout 120s
  # This brings the tables into the page cache.
  tables=("$KV_CLUSTER_DIR"/member-2/data/node/*.sst)
  kv-sst --verify "${tables[@]}"
  sync "${tables[@]}"
  cat "${tables[@]}" >/dev/null
  before=$(bytes_read_by "$node")
  assert_exit 0 kv-repair-now --verify --keyspace single
  if [[ $(stat -f -c %T "$KV_CLUSTER_DIR") != tmpfs ]]; then
    assert [ "$(bytes_read_by "$node")" -gt $((before + 500000)) ]
  fi
  flip_in_each_table 2
  assert_exit 6 kv-repair-now --verify
  grep -q 'cannot be mended, as N is 1' err
}

# bats test_tags=faults
@test "a compaction that meets a damaged block has it mended, though no client reads it" {
  export KV_NODE_MEMORY=64MiB
  start_cluster 3 --partitions 2
  random_pairs key 3 >pairs
  kv-put --tsv --w 3 <pairs
  kv-wait --idle
  damage_member_2_unnoticed
  # These keys lie behind the damaged blocks, so their puts do not read them.
  random_pairs later 15 | tee -a pairs | kv-put --tsv --timeout 60s
  await 60 grep -q partition_unreadable "$KV_CLUSTER_DIR/member-2/kv-node.log"
  each_repair start
  kv-wait --idle --timeout 120s
  grep -q partition_mended "$KV_CLUSTER_DIR/member-2/kv-node.log"
  all_copies_have pairs
}
