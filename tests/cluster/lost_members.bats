#!/usr/bin/env bats
# Members are declared dead, or lose their disks and refill.

load members

@test "a dead member is replaced by an empty one" {
  start_cluster 3 --partitions 16
  begin_serving
  kv-cluster kill 2
  kv-member dead 2 --yes --timeout 60s | grep 'member 2 is dead'
  kv-cluster add
  end_serving_after_kills
  assert_equal "$(member_numbers)" '1 3 4'
}

# bats test_tags=faults
@test "a voter leaves while two of five are down, and the map can still be changed" {
  start_cluster 5 --partitions 8
  kv-cluster kill 2
  kv-cluster kill 3
  kv-member remove 1 --yes --timeout 30s
  # The member that is suspected first gives up its place.
  has_live_voters() { kv-ring --json | jq -e '.voters | IN([2, 4, 5], [3, 4, 5])' >/dev/null; }
  await 60 has_live_voters
  kv-member undo 1 --yes --timeout 30s
}

@test "the last majority of the voters is not declared dead" {
  start_cluster 2 --partitions 8
  kv-cluster kill 1
  assert_exit 2 kv-member dead 1 --yes --timeout 60s
  assert_message 'no majority of the voters is left'
}

# bats test_tags=faults
@test "kv-cluster add does not take the number of a dead member" {
  start_cluster 3 --partitions 8
  kv-cluster kill 3
  kv-member dead 3 --yes --timeout 60s
  kv-cluster remove 3
  kv-cluster add
  assert_equal "$(kv-member --json | jq '.[] | select(.member == 4).slots')" 8
}

@test "kv-cluster clears away members that kv-member has removed" {
  start_cluster 5 --partitions 16
  kv-member remove 5 --yes --wait
  kv-cluster remove 5
  kv-cluster kill 4
  kv-member dead 4 --yes --timeout 60s
  kv-cluster remove 4
  assert_equal "$(kv-cluster pids | cut -d ' ' -f 1 | sort -u | paste -sd ' ')" '1 2 3'
  assert_not_exist "$KV_CLUSTER_DIR/member-5"
  assert_not_exist "$KV_CLUSTER_DIR/member-4"
  # One that has not gone yet is still asked to.
  assert_exit 2 kv-cluster remove 3
  assert_equal "$(kv-cluster pids | grep -c '^3 ')" 4
}

@test "without a key's own replicas it is unavailable, and not missing" {
  start_cluster 4 --partitions 16
  kv-keyspace create solo --n 1
  seq 100 | sed 's/.*/k&\tv&/' >pairs
  kv-put --keyspace solo --strict --tsv <pairs
  # Only with member 4 all of them can be read.
  assert_exit 1 kv-can-stop 4
  assert_exit 2 kv-member dead 4 --yes
  assert_message 'member 4 may have the last copy of some keys in 4 partitions of keyspace solo:'
  assert_exit 2 kv-member dead 4 --last-copies --yes --timeout 3s
  assert_message 'member 4 is alive'
  kv-cluster kill 4
  assert_exit 3 kv-scan --keyspace solo --keys --timeout 2s
  local code=0
  cut -f 1 pairs | kv-get --keyspace solo --timeout 2s --tsv - >found 2>said || code=$?
  assert_equal "$code" 3
  assert_equal "$(grep -c 'no such key' said)" 0
  kv-cluster start 4
  kv-wait --ready --timeout 30s
  kv-scan --keyspace solo --tsv | sort | cmp - <(sort pairs)
}

@test "giving up a dead member's replicas waits for the kv-repair of each other member" {
  start_cluster 3 --partitions 4
  kv-put key value --w 3
  kv-cluster kill 3
  await 30 kv-member dead 3 --yes
  kv-cluster kill 2 kv-repair
  kv-keyspace alter default --n 2 --yes --wait --json >altered 2>progress 3>&- &
  local alter=$!
  await 100 grep -q "N of keyspace default is 3, and falls to 2.*member 2's kv-repair, so .*the change of N waits" progress
  kv-cluster start 2 kv-repair
  wait "$alter"
  assert_equal "$(jq -c '[.n, .now]' altered)" '[2,null]'
  assert_equal "$(kv-get key --r 2)" value
}

# bats test_tags=faults
@test "a member is not given up while another one refills the same copies" {
  start_cluster 4 --partitions 16
  seq 200 | sed 's/.*/k&\tv&/' | kv-put --tsv --strict --w all
  # The last copies of one keyspace must not hide what the others may lose.
  kv-keyspace create solo --n 1
  kv-cluster kill 3
  kv-cluster kill 4 # No voter.
  kv-cluster wipe 4
  kv-cluster start 4
  # What only these two had is lacking until member 3 is back.
  is_refused() {
    kv-member plan dead 3 >plan &&
      grep -q '^note: this is refused now: member 3 may have the last copy of some keys in [0-9]* partitions of keyspace default' plan
  }
  await 30 is_refused
  assert_exit 2 kv-member dead 3 --yes --timeout 5s
  assert_message 'partitions of keyspace default, solo:'
  assert_equal "$(kv-member --json | jq -r '.[2].state')" active
  kv-member dead 3 --yes --last-copies --timeout 60s
  # A dead member leaves the list as soon as its replicas are rebuilt.
  assert_equal "$(kv-member --json | jq -c 'map(select(.state != "dead").member)')" '[1,2,4]'
}

@test "a member that is wiped under load gets every key again" {
  start_cluster 3 --partitions 16
  begin_serving
  await_puts 2000
  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  await_puts 2000
  end_serving_after_kills
  kv-cluster kill 1
  kv-cluster kill 3
  kv-scan --tsv --r 1 --timeout 60s | sort | cmp - found
}

# bats test_tags=faults
@test "no key is missing to a get or a scan while a wiped member waits for its copies" {
  start_cluster 4 --partitions 16
  seq -f $'k%04g\tv' 2000 >pairs
  kv-put --tsv <pairs
  kv-wait --settled --timeout 60s
  for member in 2 3 4; do kv-cluster stop "$member" kv-repair; done
  kv-cluster kill 1
  kv-cluster wipe 1
  for daemon in kv-gossip kv-node kv-coordinator; do kv-cluster start 1 "$daemon"; done
  refills() { kv-metrics | grep -q '^kv_node_refilling{member="1"} [1-9]'; }
  await 60 refills
  cut -f 1 pairs | kv-get --tsv --r 1 - | cmp - pairs
  # A stand-in and the empty copy make up R = 2.
  kv-cluster stop 2
  cut -f 1 pairs | kv-get --tsv - | cmp - pairs
  kv-scan --tsv --r 1 | cmp - pairs
  await 30 sh -c 'kv-status 2>&1 | grep -q "trouble: member 2 is away, so member 1 cannot finish refilling"'
  # The empty copy alone is no answer.
  kv-cluster stop 3 kv-node
  kv-cluster stop 4 kv-node
  assert_exit 3 kv-scan --count --r 1 --timeout 2s
}

# sum_of METRIC: over all members. Fails if no member has it.
sum_of() {
  kv-metrics | awk -v name="$1{" 'index($1, name) == 1 { sum += $2; found = 1 } END { print sum; exit !found }'
}

# bats test_tags=faults
@test "a wiped member refills from its own data centre" {
  start_cluster 3 --dc 2 --partitions 16
  seq -f $'key-%g\tvalue' 10000 | kv-put --tsv --w all
  kv-wait --settled --timeout 60s
  # Member 1 is in the data centre of member 3. Member 2 is in the other one.
  kv-cluster kill 3
  kv-cluster wipe 3
  kv-cluster start 3
  is_refilled() { kv-status --json | jq -e '.members[2] | .keys == 10000 and .refilling == 0'; }
  await 60 is_refilled
  kv-wait --settled --timeout 60s
  local moved far
  moved=$(sum_of kv_repair_records_moved)
  far=$(sum_of kv_repair_records_moved_between_dcs)
  ((moved >= 10000 && far <= 1000)) || fail "$far of $moved records crossed data centres"
  # Member 2 has no source nearby, and the counter shows it.
  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  has_crossed() { (($(sum_of kv_repair_records_moved_between_dcs) >= 10000)); }
  await 60 has_crossed
}

keys_of_3() {
  kv-status --json | jq '.members[2].keys // 0'
}

member_3_has() {
  (($(keys_of_3) >= $1))
}

# fills_a_little PID: lets the paused kv-repair run for a moment, since a whole fill takes less than a second.
fills_a_little() {
  kill -CONT "$1"
  sleep 0.005
  kill -STOP "$1"
  member_3_has 5000
}

# bats test_tags=faults
@test "a fill goes on after a crash, and what has arrived is not sent again" {
  local arrived=100000 moved member
  start_cluster 3 --partitions 32
  seq -f $'key-%g\tvalue' 100000 | LC_ALL=C sort >pairs
  kv-put --tsv --w all --timeout 60s <pairs
  # Only the kv-repair of member 3 fills, so the fill stops when it is killed.
  for member in 1 2; do kv-cluster stop "$member" kv-repair; done
  # If it gets too far before the kill, another one is started.
  for _ in 1 2 3; do
    kv-cluster kill 3
    kv-cluster wipe 3
    for member in 1 2; do kv-cluster pause "$member" kv-node; done
    kv-cluster start 3
    kv-cluster pause 3 kv-repair
    for member in 1 2; do kv-cluster resume "$member" kv-node; done
    await 120 fills_a_little "$(kv-cluster pids | awk '$1 == 3 && $2 == "kv-repair" { print $3 }')"
    kv-cluster kill 3 kv-repair
    arrived=$(keys_of_3)
    ((arrived >= 80000)) || break
  done
  ((arrived < 80000)) || fail 'the fill was never stopped halfway'
  kv-cluster kill 3 kv-node
  kv-cluster start 3
  await 120 member_3_has 100000
  for member in 1 2; do kv-cluster start "$member" kv-repair; done
  kv-wait --settled --timeout 120s
  # All counters began anew. A page that was not synced is sent again.
  moved=$(sum_of kv_repair_records_moved)
  ((moved > 0 && moved <= 100000 - arrived + 2000)) || fail "$moved were moved after $arrived"
  kv-cluster kill 1
  kv-cluster kill 2
  kv-scan --tsv --r 1 --timeout 60s | cmp - pairs
}
