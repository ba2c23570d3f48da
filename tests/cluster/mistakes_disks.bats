#!/usr/bin/env bats
# Operators' mistakes with data directories: old ones come back, and the last replicas are lost.

load mistakes

# lose_node_data MEMBER…: removes the kv-node directories of stopped members. They keep their votes.
lose_node_data() {
  local member
  for member in "$@"; do
    rm -r "$(data "$member")/node"
  done
}

# Leaves member 3 running alone from a backup. Only member 2 has the value `new` of the keys.
start_alone_from_backup() {
  local keyspace
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  kv-keyspace create strict --strict
  for keyspace in cp strict default; do pairs 20 old | kv-put --tsv --keyspace "$keyspace"; done
  kv-wait --settled
  back_up 3
  kv-cluster stop 1
  for keyspace in cp strict; do pairs 20 new | kv-put --tsv --keyspace "$keyspace"; done
  kv-cluster down
  restore 3
  kv-cluster start 3
}

@test "a volume that is mounted again after a boot without it does not count until it has refilled" {
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  export KV_KEYSPACE=cp
  kv-put balance old
  kv-wait --settled
  boot_without_volume 3
  kv-wait --settled
  kv-cluster stop 2
  kv-put balance new
  kv-put --if-absent ticket alice
  kv-cluster stop 3
  restore 3
  # Only member 1 has the last two puts now.
  kv-cluster stop 1 kv-node
  kv-cluster start 2
  kv-cluster start 3
  await 30 reports 3 '.node.start_judged'
  assert_exit 3 kv-get --timeout 1s balance
  assert_fails kv-put --timeout 1s --if-absent ticket bob
  await 60 has_logged 3 kv-node data_lost

  kv-cluster start 1
  kv-wait --settled
  kv-cluster stop 1 kv-node
  assert_equal "$(kv-get balance) $(kv-get ticket)" 'new alice'
  assert_exit 5 kv-put --if-absent ticket bob
}

@test "an old directory refills the partitions that its member has gained since" {
  start_cluster 4 --partitions 16
  kv-keyspace create cp --kind cp
  export KV_KEYSPACE=cp
  pairs 60 old | kv-put --tsv
  kv-wait --settled
  back_up 3
  kv-cluster remove 4
  eval "$(kv-cluster env)"
  kv-wait --settled
  kv-cluster stop 1 kv-node
  pairs 60 new | kv-put --tsv
  kv-cluster stop 2 kv-node
  kv-cluster stop 3
  restore 3
  # Its kv-gossip has the new map before its kv-node starts with the old one.
  kv-cluster start 3 kv-gossip
  kv-cluster start 3 kv-coordinator
  await 30 reports 3 ".gossip.epoch >= $(kv-ring --json | jq .epoch)"
  kv-cluster start 3
  kv-cluster start 1 kv-node
  await 30 reports 3 '.node.start_judged and .node.epoch == .gossip.epoch'
  reports 3 '.node.refilling == 16'
  assert_exit 3 kv-get --timeout 1s k001

  kv-cluster start 2 kv-node
  kv-wait --settled
  kv-cluster stop 2 kv-node
  assert_gets cp 60 new
}

# Leaves the value `new` of the cp keys with members 2 and 3 alone, and kills member 3.
lose_one_of_two_holders() {
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  kv-keyspace create strict --strict
  pairs 20 old | kv-put --tsv --keyspace cp
  kv-wait --settled
  kv-cluster stop 1 kv-node
  pairs 20 new | kv-put --tsv --keyspace cp
  kv-cluster kill 3
}

@test "a disk that is lost after a member was declared dead is a loss that must be accepted" {
  lose_one_of_two_holders
  await 30 kv-member dead 3 --yes
  kv-cluster stop 2 kv-node
  lose_node_data 2
  kv-cluster start 2
  kv-cluster start 1
  await 60 has_trouble 'a write quorum has lost data in partitions 0, 1, 2, 3 of keyspace cp, default, strict'
  assert_exit 3 kv-get --timeout 1s --keyspace cp k001
  assert_exit 3 kv-get --timeout 1s --keyspace strict k001
  kv-member accept-loss --yes
  assert_gets cp 20 old
}

@test "an accepted loss does not cover a disk that is lost right afterwards" {
  local member copies
  start_cluster 3 --partitions 1
  kv-keyspace create cp --kind cp
  kv-put --keyspace cp balance 100
  kv-wait --settled
  copies=$(kv-ring --json | jq -c '[.placements[] | {placement, partition: 0}]')
  # The refills must not end before the third disk is lost.
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  for member in 1 2 3; do
    kv-cluster stop "$member" kv-node
    lose_node_data "$member"
    kv-cluster start "$member" kv-node
    await 30 reports "$member" '.node.start_judged and .node.refilling == 1'
    [[ $member == 2 ]] || continue
    "$BATS_TEST_DIRNAME/ask" "$(coordinator 1)" accept-loss "$copies"
    "$BATS_TEST_DIRNAME/ask" "$(coordinator 2)" accept-loss "$copies"
  done
  # A consent that was meant for an earlier start is refused.
  "$BATS_TEST_DIRNAME/ask" "$(coordinator 3)" accept-loss "$(jq -c '.[].life = 2' <<<"$copies")" >out
  grep 'has restarted since the loss was shown' out
  for member in 1 2 3; do kv-cluster start "$member" kv-repair; done
  assert_exit 1 kv-wait --settled --timeout 8s
  has_trouble 'no whole copy is left of partition 0'
  assert_exit 3 kv-get --timeout 1s --keyspace cp balance
  kv-member accept-loss --yes
  assert_exit 1 kv-get --keyspace cp balance
}

# bats test_tags=faults
@test "a member is declared dead after another has lost its disk only if that loss is accepted" {
  lose_one_of_two_holders
  kv-cluster stop 2 kv-node
  lose_node_data 2
  kv-cluster start 2
  kv-cluster start 1
  await 30 reports 2 '.node.start_judged and .node.refilling == 4'
  assert_exit 2 kv-member dead 3 --yes
  assert_message 'member 3 may have the last copy of some keys'
  await 30 kv-member dead 3 --yes --last-copies
  assert_gets cp 20 old
}

# bats test_tags=faults
@test "a restored member that starts first serves only sloppy requests, and refills when the others start" {
  start_alone_from_backup
  await 30 reports 3 '.node.verdict_is_overdue'
  await 30 has_trouble 'member 3 counts for no strict or cp request.*kv-member vouch 3'
  assert_equal "$(kv-get --r 1 k001)" old
  kv-put --w 1 alone value
  # The member must not stop waiting for its verdict. Version 0.2.0 did so after 20 seconds.
  assert_exit 1 kv-wait --ready --timeout 20s
  assert_exit 3 kv-get --timeout 1s --keyspace strict --r 1 k001
  assert_fails kv-put --timeout 1s --keyspace strict --w 1 other value
  assert_exit 3 kv-get --timeout 1s --keyspace cp k001
  assert_exit 3 kv-dump --timeout 1s --keyspace strict
  assert_exit 0 kv-dump --keyspace strict --r 1
  grep 'warning: 4 partitions were read from replicas that .* are not yet confirmed' err
  grep ' 20 keys' err

  # Members 1 and 3 are a majority of the replicas, and both have the old values.
  kv-cluster start 1
  await 30 has_logged 3 kv-node data_lost
  assert_exit 3 kv-get --timeout 1s --keyspace cp k001
  assert_exit 3 kv-get --timeout 1s --keyspace strict k001

  kv-cluster start 2
  kv-wait --settled
  assert_gets cp 20 new
  assert_holds strict 20 new --prefix k
  assert_equal "$(kv-get --r all alone)" value
  assert_no_trouble
}

# bats test_tags=faults
@test "kv-member vouch is refused while the voters run" {
  start_cluster 3 --partitions 4
  assert_exit 2 kv-member vouch 3 --yes
  assert_message "member 3's start is confirmed already"
  assert_exit 2 kv-member vouch 9 --yes
  assert_message 'there is no member 9'
  # Without its kv-gossip's socket, member 3's kv-node cannot reach the voters.
  kv-cluster stop 3 kv-node
  mv "$KV_CLUSTER_DIR/member-3/gossip" "$KV_CLUSTER_DIR/member-3/hidden"
  kv-cluster start 3 kv-node
  assert_exit 2 kv-member vouch 3 --yes
  assert_message 'a majority of the voters runs, and will judge member 3'
  reports 3 '.node.start_judged == false'
  mv "$KV_CLUSTER_DIR/member-3/hidden" "$KV_CLUSTER_DIR/member-3/gossip"
  kv-wait --ready
}

@test "kv-member vouch restores a cluster of two whose only voter was wiped" {
  start_cluster 2 --partitions 4
  status_is '.voters == [1]'
  kv-keyspace create strict --strict
  pairs 20 value | kv-put --tsv --keyspace strict
  kv-cluster kill 1
  kv-cluster wipe 1
  kv-cluster start 1
  await 30 has_trouble 'member 1 counts for no strict or cp request.*kv-member vouch 1'
  assert_exit 3 kv-get --timeout 1s --keyspace strict k001
  assert_exit 2 kv-member vouch 1 </dev/null
  assert_message 'nothing was changed'
  assert_exit 0 kv-member plan vouch 1
  reports 1 '.node.start_judged == false'

  assert_exit 0 kv-member vouch 1 --yes
  grep "member 1 will count and vote without the voters' verdict" out
  kv-wait --settled
  assert_holds strict 20 value --r all
  status_is 'all(.members[]; .keys == 20)'
  # The map can be changed again.
  kv-keyspace create later
  assert_no_trouble
}

# bats test_tags=faults
@test "a member whose kv-gossip directory alone is restored forgets its votes, and keeps its data" {
  start_cluster 3 --partitions 4
  back_up 3
  kv-keyspace create cp --kind cp
  pairs 20 value | kv-put --tsv --keyspace cp
  kv-wait --settled
  kv-cluster down
  restore 3 gossip
  kv-cluster start 3
  kv-cluster start 1
  # Member 3 may have forgotten votes, so members 1 and 3 are not a majority of the voters.
  await 30 reports 3 '.gossip.store_was_rolled_back'
  assert_fails kv-keyspace create early --timeout 1s

  kv-cluster start 2
  kv-wait --settled
  await 30 reports 3 '.gossip.voter'
  refute has_logged 3 kv-node data_lost
  kv-cluster kill 1
  assert_gets cp 20 value
  kv-keyspace create later
}

@test "the loss of an only replica fails strict reads and dumps until it is accepted" {
  local lost left
  start_cluster 3 --partitions 4
  kv-keyspace create one --n 1
  export KV_KEYSPACE=one
  pairs 40 value | kv-put --tsv
  kv-wait --settled
  left=$((40 - $(kv-status --json | jq '.members[2].keys')))
  boot_without_volume 3
  kv-wait --ready
  assert_exit 3 kv-dump --timeout 1s
  await 60 has_trouble 'no whole copy is left of partitions? [0-9, ]+ of keyspace one: .*kv-member accept-loss'
  await_reason 1 'kv-member accept-loss' kv-wait --settled --timeout 1s

  # Sloppy requests succeed. A scan prints what is left, and ends in a mark that keys are missing.
  assert_exit 3 kv-scan --tsv
  assert_equal "$(grep -c ^k out) $(tail -n 1 out)" "$left "$'\\N\t\\N'
  sed -i '$d' out
  lost=$(pairs 40 value | comm -23 - out | head -n 1 | cut -f 1)
  assert_exit 1 kv-get "$lost"
  assert_exit 3 kv-get --timeout 1s --strict "$lost"
  kv-put "$lost" again
  assert_equal "$(kv-get "$lost")" again
  assert_exit 0 kv-dump --sloppy
  grep 'warning: .* have lost data' err
  # kv::Db cannot print a warning, so its scan ends with an error.
  assert_exit 1 "${KV_BIN:-$project/build}/tests/cluster/kv_db_calls" scan
  grep '^unavailable: .* have lost data' err

  # Neither a restart nor a plan ends the report.
  kv-cluster restart 3
  kv-wait --ready
  assert_exit 0 kv-member plan accept-loss
  assert_exit 2 kv-member accept-loss </dev/null
  assert_exit 3 kv-dump --timeout 1s

  assert_exit 0 kv-member accept-loss --yes
  grep 'no whole copy is left of .* keyspace one' out
  assert_exit 0 kv-dump
  assert_message " $((left + 1)) keys"
  assert_equal "$(kv-get --strict "$lost")" again
  kv-wait --settled
  assert_no_trouble
  assert_exit 0 kv-member accept-loss --yes
  assert_message 'there is nothing to accept'
}

# bats test_tags=faults
@test "the volume of an only replica that comes back late is adopted with its keys" {
  start_cluster 3 --partitions 4
  kv-keyspace create one --n 1
  pairs 40 value | kv-put --tsv --strict --keyspace one
  boot_without_volume 3
  kv-wait --ready
  kv-cluster stop 3
  restore 3
  kv-cluster start 3
  kv-wait --ready
  # The volume lacks whatever was written while the member ran without it.
  assert_exit 3 kv-dump --timeout 1s --keyspace one
  await 60 has_trouble 'no whole copy is left of .* keyspace one'
  assert_exit 3 kv-scan --tsv --keyspace one
  { pairs 40 value && printf '\\N\t\\N\n'; } | diff - out

  kv-member accept-loss --yes
  assert_holds one 40 value --strict
  kv-wait --settled
  assert_no_trouble
}

# bats test_tags=faults
@test "a cp keyspace that lost most or all of its replicas is unavailable until the loss is accepted" {
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  export KV_KEYSPACE=cp
  pairs 20 value | kv-put --tsv
  kv-wait --settled
  kv-cluster down
  lose_node_data 1 2
  kv-cluster up 3 --partitions 4
  assert_exit 3 kv-get --timeout 1s k001
  assert_fails kv-put --timeout 1s --if-absent k001 other
  await 60 has_trouble 'a write quorum has lost data in partitions 0, 1, 2, 3 of keyspace cp, default: '
  kv-member accept-loss --yes
  assert_gets cp 20 value
  kv-wait --settled
  assert_no_trouble

  kv-cluster down
  lose_node_data 1 2 3
  kv-cluster up 3 --partitions 4
  assert_exit 3 kv-get --timeout 1s k001
  assert_fails kv-put --timeout 1s --if-absent k002 other
  assert_exit 3 kv-dump --timeout 1s
  await 60 has_trouble 'no whole copy is left of partitions 0, 1, 2, 3 of keyspace .*cp'
  kv-member accept-loss --yes
  assert_exit 1 kv-get k001
  kv-put --if-absent k001 other
  kv-wait --settled
  assert_no_trouble
}

# bats test_tags=faults
@test "a replica that missed a purge is kept while its partition has no whole replica" {
  start_cluster 3 --partitions 2
  pairs 20 value | kv-put --tsv --w all
  seq -f $'old-%g\tvalue' 200 | kv-put --tsv --w all
  back_up 3
  seq -f 'old-%g' 200 | kv-del -
  await 90 status_is 'all(.members[]; .keys == 20)'
  kv-cluster down
  lose_node_data 1 2
  restore 3 node
  kv-cluster up 3 --partitions 2
  await 60 has_trouble 'no whole copy is left of partitions 0, 1 of keyspace default'
  assert_exit 3 kv-dump --timeout 1s
  status_is '.members[2].keys == 220'

  kv-member accept-loss --yes
  kv-wait --settled
  assert_holds default 20 value --prefix k --strict --r all
  assert_no_trouble
}

@test "a dump fails if its keyspace is emptied meanwhile" {
  local dump code=0
  use_shared_cluster 1 --partitions 2
  pairs 400 "$(printf '%050000d' 0)" | kv-put --tsv --timeout 60s
  # The dump is many pages long, and stalls at the full pipe.
  mkfifo pipe
  kv-dump >pipe 2>err 3>&- &
  dump=$!
  {
    head -c 100000 >/dev/null
    kv-keyspace empty "$KV_KEYSPACE" --yes
    cat >/dev/null
  } <pipe
  wait "$dump" || code=$?
  assert_equal "$code" 3
  assert_message "keyspace $KV_KEYSPACE was emptied or recreated during the scan"
}

# bats test_tags=faults
@test "kv-can-stop says no for the only holder of a put while another member refills" {
  local member daemon wiped holder
  start_cluster 3 --partitions 4
  kv-wait --settled
  # Without kv-repair, the refill does not end.
  for member in 1 2 3; do kv-cluster kill "$member" kv-repair; done
  kv-cluster pause 3 kv-node
  kv-put --endpoint "$(coordinator 1)" key value
  kv-cluster kill 3 kv-node
  # One holder notes that member 3 lacks the put. That note is lost with its disk.
  await 30 status_is 'any(.members[]; .owed > 0)'
  wiped=$(kv-status --json | jq 'first(.members[] | select(.owed > 0)).member')
  holder=$((3 - wiped))
  kv-cluster start 3 kv-node
  kv-cluster kill "$wiped"
  kv-cluster wipe "$wiped"
  for daemon in kv-gossip kv-node kv-coordinator; do kv-cluster start "$wiped" "$daemon"; done
  await 30 reports "$wiped" '.node.start_judged and .node.refilling == 4'
  await 30 reports 3 '.node.start_judged'
  await 30 status_is 'all(.members[]; .daemons["kv-node"] and .seen.alive == 2)'
  assert_exit 1 kv-can-stop "$holder"
  grep "member $holder may have the only copy of a put in 4 partitions" err

  for member in 1 2 3; do kv-cluster start "$member"; done
  kv-wait --settled
  kv-can-stop "$holder"
  kv-cluster stop "$holder"
  assert_equal "$(kv-get key)" value
}

# Each put is followed by a renewal of the start, at the latest when the member stops.
# bats test_tags=faults
@test "a copy of a directory that was made while its member ran is behind" {
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  pairs 20 old | kv-put --tsv --keyspace cp
  kv-wait --settled
  kv-cluster pause 2
  cp -a "$(data 2)" backup-2
  kv-cluster resume 2
  kv-cluster stop 3
  pairs 20 new | kv-put --tsv --keyspace cp
  kv-cluster start 3 kv-gossip
  kv-cluster stop 2 kv-node
  kv-cluster stop 2
  restore 2
  kv-cluster start 2
  await 30 has_logged 2 kv-node data_lost
  kv-cluster start 3
  kv-wait --settled
  kv-cluster kill 1
  assert_gets cp 20 new
}

# bats test_tags=faults
@test "log files that are deleted after a crash count as lost data" {
  # An early flush of the idle kv-node would leave nothing in the log to lose.
  KV_TIMER_SPEEDUP=1 start_cluster 3 --partitions 4
  kv-wait --settled
  starts() { "$BATS_TEST_DIRNAME/ask" "$(coordinator 2)" status | jq .node.last_judged_start; }
  renewed_twice() { kv-put --w all k001 value && (($(starts) >= before + 2)); }
  before=$(starts)
  await 30 renewed_twice
  kv-cluster kill 2
  find "$(data 2)" -name '*.log' -delete
  assert_exit 6 kv-fsck "$(data 2)/node"
  kv-cluster start 2
  await 60 has_logged 2 kv-node storage_corrupt
  kv-wait --settled
  kv-cluster kill 1
  kv-cluster kill 3
  assert_gets default 1 value --r 1
}

@test "a kv-node whose directory is deleted stops" {
  start_cluster 3 --partitions 4
  kv-put key value
  # kv-node may create a file while rm works.
  await 30 rm -rf "$(data 2)/node"
  await 30 has_logged 2 kv-node 'was removed or moved'
  has_ended() { ! kv-cluster pids | grep -q '^2 kv-node'; }
  await 30 has_ended
  kv-cluster start 2
  kv-wait --settled
  assert_equal "$(kv-get --strict --r all key)" value
}

# bats test_tags=faults
@test "the loss of two of three copies of cp keys is reported, though the third has none of them" {
  local member
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  kv-wait --settled
  kv-cluster stop 1
  pairs 20 value | kv-put --tsv --keyspace cp
  for member in 2 3; do
    kv-cluster stop "$member"
    rm -r "$(data "$member")/node"
  done
  for member in 1 2 3; do kv-cluster start "$member"; done
  await 30 has_trouble 'a write quorum has lost data in partitions 0, 1, 2, 3'
  assert_exit 1 kv-wait --settled --timeout 5s
  assert_exit 3 kv-get --timeout 1s --keyspace cp k001
  kv-member accept-loss --yes
  assert_exit 1 kv-get --keyspace cp k001
}

# bats test_tags=faults
@test "the loss of W copies of a strict keyspace is reported, and no dump hides it" {
  local member
  start_cluster 3 --partitions 4
  kv-keyspace create orders --strict
  kv-wait --settled
  kv-cluster stop 1
  pairs 20 value | kv-put --tsv --keyspace orders
  for member in 2 3; do
    kv-cluster stop "$member"
    rm -r "$(data "$member")/node"
  done
  for member in 1 2 3; do kv-cluster start "$member"; done
  await 30 has_trouble 'a write quorum has lost data in partitions 0, 1, 2, 3 of keyspace default, orders: '
  assert_exit 1 kv-wait --settled --timeout 5s
  assert_exit 3 kv-dump --timeout 1s --keyspace orders
  kv-member accept-loss --yes
  assert_exit 1 kv-get --keyspace orders k001
  kv-wait --settled
}

# bats test_tags=faults
@test "a cluster whose kv-gossips have all lost their directories gets its map from the kv-nodes" {
  local member
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  pairs 20 value | kv-put --tsv --keyspace cp
  kv-wait --settled
  kv-cluster down
  rm -r "$KV_CLUSTER_DIR"/member-*/data/gossip
  for member in 1 2 3; do kv-cluster start "$member"; done
  await 30 has_trouble 'kv-member vouch'
  for member in 1 2; do await 30 kv-member vouch "$member" --yes; done
  kv-wait --settled --timeout 60s
  assert_gets cp 20 value
}
