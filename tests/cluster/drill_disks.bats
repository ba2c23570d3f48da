#!/usr/bin/env bats
# The drill (drill.bash): disks are lost, damaged, full or slow, and hosts run out of something.
# shellcheck disable=SC2317 # drill.bash calls by_hand.

# bats file_tags=drill

load drill

teardown() {
  local process
  for process in "${helpers[@]}"; do kill "$process" 2>/dev/null || true; done
  remove_cluster
}

# pid_of MEMBER DAEMON
pid_of() {
  cut -d ' ' -f 1 "$KV_CLUSTER_DIR/member-$1/$2.pid"
}

# use_up_descriptors PID: lowers its limit to the first descriptor that is free.
use_up_descriptors() {
  local free=0
  while [[ -L /proc/$1/fd/$free ]]; do free=$((free + 1)); done
  prlimit --pid "$1" --nofile="$free:"
}

# put_big KEYSPACE MEGABYTES: stores values that do not compress, and keeps them in ./big.
# An idle kv-node is sure to flush them only if they exceed one log segment, which has 4 MiB.
put_big() {
  head -c "$2M" /dev/urandom | base64 -w 4000 | awk '{ printf "big%05d\t%s\n", NR, $0 }' >big
  kv-put --tsv --keyspace "$1" --timeout 30s <big
  kv-wait --settled
}

# is_in_a_table MEMBER TEXT
is_in_a_table() {
  grep -qsF -e "$2" "$(data "$1")"/node/*.sst
}

# damage_value MEMBER LINE: flips a bit in the value of that line of ./big, and restarts the kv-node.
damage_value() {
  local text
  text=$(sed -n "$2p" big | cut -c 100-140)
  await 60 is_in_a_table "$1" "$text"
  kv-cluster stop "$1" kv-node
  /usr/bin/python3 - "$text" "$(data "$1")"/node/*.sst <<'END'
import sys
for path in sys.argv[2:]:
    with open(path, "r+b") as table:
        at = table.read().find(sys.argv[1].encode())
        if at >= 0:
            table.seek(at)
            table.write(b"!")
END
  kv-cluster start "$1" kv-node
  await 30 reports "$1" .node.start_judged
}

@test "drill: two members have damaged blocks in one partition" {
  keep_cluster_on_disk
  start_cluster 3 --partitions 1
  fill_keyspaces
  kv-keyspace create big --kind cp
  put_big big 4
  kv-wait --idle
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  for line in 10 20 30; do
    damage_value 2 "$line"
    damage_value 3 "$((line + 600))"
  done
  cut -f 1 big | kv-get --tsv --keyspace big --timeout 30s - | cmp - big
  assert_named 1 "member [23]'s kv-node has 1 partition with unreadable blocks"
  follow_advice ''
  kv-repair-now --verify --timeout 60s
  follow_advice ''
  has_logged 2 kv-node partition_mended
  has_logged 3 kv-node partition_mended
  assert_nothing_is_lost
  kv-cluster kill 1
  cut -f 1 big | kv-get --tsv --keyspace big --timeout 30s - | cmp - big
}

@test "drill: all copies of a key are damaged" {
  keep_cluster_on_disk
  start_drill 3
  kv-keyspace create big
  put_big big 4
  kv-wait --idle
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  for member in 1 2 3; do damage_value "$member" 300; done
  for member in 1 2 3; do kv-cluster start "$member"; done
  assert_exit 6 kv-get --keyspace big big00300
  assert_named 1 'no copy can read the keys of some damaged blocks in partition . of keyspace'
  follow_advice 'kv-member accept-loss'
  grep 'damaged blocks' announced
  # Only the keys of one block are gone.
  kv-scan --tsv --keyspace big --r all | comm -3 big - | cut -f 1 >missing
  grep -x big00300 missing
  assert [ "$(wc -l <missing)" -le 8 ]
  assert_nothing_is_lost
}

@test "drill: two directories are from before a purge, and the third has a damaged block" {
  keep_cluster_on_disk
  start_cluster 3 --partitions 1
  fill_keyspaces
  kv-keyspace create big
  put_big big 4
  kv-wait --idle
  for member in 2 3; do
    kv-cluster stop "$member" kv-node
    cp -a "$(data "$member")/node" "old-$member"
    kv-cluster start "$member" kv-node
  done
  kv-wait --settled
  seq -f $'brief%g\tvalue' 2000 | kv-put --tsv --keyspace big
  seq -f 'brief%g' 2000 | kv-del --keyspace big -
  kv-wait --idle --timeout 120s
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  damage_value 1 300
  kv-scan --count --keyspace big --r all || true
  await 60 reports 1 '.node.copies_damaged != []'
  for member in 2 3; do
    kv-cluster stop "$member" kv-node
    rm -r "$(data "$member")/node"
    mv "old-$member" "$(data "$member")/node"
  done
  for member in 1 2 3; do kv-cluster start "$member"; done
  assert_named 3 'no whole copy is left of partition 0 of keyspace big, cp, default, strict'
  # The damaged replica first gives the others all that it can read. Its block is a second loss.
  assert_exit 4 kv-member accept-loss --yes
  assert_message 'kv-status shows the loss that is left to accept'
  follow_advice 'kv-member accept-loss'
  assert_nothing_is_lost
  kv-scan --tsv --keyspace big --r all | cmp - big
}

@test "drill: two of five disks are lost, and with them a majority of some cp keys' copies" {
  start_cluster 5 --partitions 8
  fill_keyspaces
  for member in 4 5; do kv-cluster kill "$member" && kv-cluster wipe "$member"; done
  for member in 4 5; do kv-cluster start "$member"; done
  assert_named 3 'a write quorum has lost data in partitions? .* of keyspace cp, default, strict'
  await 30 assert_holds default 30 value
  assert_exit 3 kv-dump --timeout 2s
  assert_exit 3 kv-dump --timeout 1s --keyspace strict
  follow_advice 'kv-member accept-loss'
  assert_nothing_is_lost
}

@test "drill: a refill waits for a machine that is lost" {
  start_cluster 5 --partitions 8
  fill_keyspaces
  lose_machines 5
  kv-cluster kill 4
  kv-cluster wipe 4
  kv-cluster start 4
  await 40 status_says 'member 5 is away, so member 4 cannot finish refilling'
  await 20 status_says 'cure: .*recipe "A member is down"'
  await_reason 1 'member 5 is away, so member 4 cannot finish refilling' kv-wait --settled --timeout 3s
  follow_advice 'kv-cluster start 5'
  assert_nothing_is_lost
}

@test "drill: a member with a new disk has no seeds" {
  start_drill 3
  cp "$(settings_of 3)" settings
  kv-cluster kill 3
  kv-cluster wipe 3
  sed -i '/^seeds/d' "$(settings_of 3)"
  kv-cluster start 3
  by_hand() {
    cp settings "$(settings_of 3)"
    kv-cluster restart 3 kv-gossip
  }
  follow_advice ''
  assert_nothing_is_lost
}

@test "drill: two voters are out of descriptors for a while" {
  start_drill 3
  for member in 2 3; do use_up_descriptors "$(pid_of "$member" kv-gossip)"; done
  assert_fails kv-keyspace create during --timeout 2s
  assert_named 1 "member 2's kv-gossip cannot store its votes, and keeps trying"
  by_hand() {
    for member in 2 3; do prlimit --pid "$(pid_of "$member" kv-gossip)" --nofile="$(ulimit -Hn):"; done
  }
  follow_advice 'check the open files'
  has_logged 2 kv-gossip metadata_recovered
  assert_nothing_is_lost
}

# drop_on_full_disk MEMBER: another program takes all space, and then also what the kv-node releases.
# The operator drops the keyspace big. The drop must free 32 MiB, because the kv-node has lost its reserve.
drop_on_full_disk() {
  local disk
  disk=/proc/$(pid_of "$1" kv-node)/root$(data "$1")/node
  fill_disk() { ! cat /dev/zero >>"$disk/other" 2>/dev/null; }
  await 30 eval 'fill_disk && [[ ! -s $disk/reserve ]]'
  fill_disk
  assert_named 1 "the disk of member $1 is full"
  by_hand() { kv-keyspace drop big --yes || kv-wait --settled --timeout 1s || true; }
  follow_advice 'df -h'
  assert_nothing_is_lost
  pairs 30 value | kv-put --tsv --w all --keyspace strict
}

@test "drill: a disk is full, and a keyspace is dropped" {
  start_drill 3
  use_small_disk 2 140m
  kv-keyspace create big
  put_big big 30
  drop_on_full_disk 2
}

# The keyspace big shares its tables with the others, so no table can simply be removed.
start_with_shared_tables() {
  start_cluster 5 --encrypted --partitions 16
  fill_keyspaces
  use_small_disk 2 220m
  kv-keyspace create big
  put_big big 60
  kv-wait --idle
}

@test "drill: a disk is full, and a keyspace that shares its tables is dropped" {
  start_with_shared_tables
  drop_on_full_disk 2
}

@test "drill: a disk is full, and a keyspace that shares its tables is dropped while a client writes" {
  start_with_shared_tables
  kv-keyspace create load
  kv-bench --keyspace load --workload put --records 100 --clients 1 --rate 20 --seconds 250 >bench 2>&1 3>&- &
  helpers+=($!)
  drop_on_full_disk 2
  kill -0 "${helpers[@]}"
  assert [ "$(kv-scan --count --keyspace load)" -gt 0 ]
}

@test "drill: a member joins whose disk is too small" {
  unshare -rm true 2>/dev/null || skip 'needs a mount namespace'
  start_drill 3
  mkdir -p "$(data 4)/node"
  sed '/^seeds/!s#member-1/#member-4/#; s/^member = 1/member = 4/; s/"h1"/"h4"/' "$(settings_of 1)" >"$(settings_of 4)"
  unshare -rm sh -c 'mount -t tmpfs -o size=48m,mode=700 disk "$0" && kv-cluster start 4' "$(data 4)/node" 3>&-
  kv-keyspace create big
  put_big big 50
  in_background kv-member add "4=$(endpoint 4 gossip)" --yes --wait >plan 2>progress
  await 100 grep "member 4's kv-node takes .*kv-member remove 4" progress
  assert_equal "$(grep 'is full' progress | grep -c 'are left')" 0
  await_reason 1 "member 4's kv-node takes .*: free space there" kv-wait --settled --timeout 3s
  by_hand() { kv-wait --settled --timeout 1s || true; }
  condition='no space can be freed' follow_advice 'kv-member remove 4'
  status_is '[.members[] | .member] == [1, 2, 3]'
  assert_nothing_is_lost
}

@test "drill: a short pause raises no alarm" {
  start_drill 3
  pairs 500 value >values
  kill -STOP "$(pid_of 2 kv-node)"
  kv-put --tsv --keyspace strict --w all --timeout 60s <values 3>&- &
  local put=$!
  sleep 0.7 # The length of the pause is the subject.
  kill -CONT "$(pid_of 2 kv-node)"
  wait "$put"
  assert_no_trouble
}

# bats test_tags=heavy
@test "drill: a member is slow" {
  start_drill 3
  kv-keyspace create load
  /usr/bin/python3 - "$(pid_of 2 kv-node)" <<'END' 3>&- &
import os, signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
while True:
    try:
        os.kill(int(sys.argv[1]), signal.SIGSTOP)
        time.sleep(0.2)  # Each 250 ms slice of the measurements must have slow answers.
    finally:
        os.kill(int(sys.argv[1]), signal.SIGCONT)
    time.sleep(0.02)
END
  helpers+=($!)
  # With few clients, all would soon wait, and most puts would be sent between the pauses.
  kv-bench --keyspace load --workload put --records 1000 --clients 100 --rate 200 --seconds 200 >bench 2>&1 3>&- &
  helpers+=($!)
  assert_named 1 'member 2 is slow'
  assert_equal "$(kv-top --count 1 --json | jq -s '[.. | objects | select(.answer_us?)] | max_by(.answer_us).member')" 2
  by_hand() { kill "${helpers[@]}" 2>/dev/null || kv-wait --settled --timeout 1s || true; }
  follow_advice 'A member is slow'
  assert_nothing_is_lost
}

@test "drill: a clock is wrong" {
  type faketime >/dev/null || skip 'there is no faketime'
  start_drill 3
  FAKETIME_DONT_FAKE_MONOTONIC=1 faketime -m -f +2d kv-cluster restart 2
  assert_named 1 "member 2's clock is "
  by_hand() { kv-cluster restart 2 && kv-wait --ready; }
  follow_advice timedatectl
  assert_nothing_is_lost
}
