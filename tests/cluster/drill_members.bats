#!/usr/bin/env bats
# The drill (drill.bash): members, voters and addresses are lost, or run where they must not.
# shellcheck disable=SC2317 # drill.bash calls by_hand.

# bats file_tags=drill

load drill

teardown() {
  if [[ -d $KV_CLUSTER_DIR/copy ]]; then
    KV_CLUSTER_DIR=$KV_CLUSTER_DIR/copy remove_cluster
  fi
  remove_cluster
}

# Copies the stopped cluster to $copy. Each kv.toml there has its own directory and endpoints.
copy_cluster() {
  copy=$KV_CLUSTER_DIR/copy
  mkdir "$copy"
  cp -a "$KV_CLUSTER_DIR"/{member-*,cluster,initialised} "$copy"
  sed -i "s#$KV_CLUSTER_DIR/#$copy/#g" "$copy"/member-*/kv.toml
}

# move_address MEMBER…: all kv.toml files get these stopped members' new endpoints.
move_address() {
  local member
  for member in "$@"; do
    sed -i -E "s#(/member-$member/[a-z]+)\"#\1-new\"#g; s#/data-new#/data#" "$KV_CLUSTER_DIR"/member-*/kv.toml
  done
}

@test "drill: a member is stopped" {
  start_drill 3
  kv-cluster kill 2
  assert_named 1 'next: kv-cluster start 2'
  follow_advice 'kv-cluster start 2'
  assert_nothing_is_lost
}

@test "drill: two of five machines are lost, and N is 5" {
  start_cluster 5 --partitions 4
  fill_keyspaces --n 5
  lose_machines 4 5
  await 30 kv-member dead 4 --yes
  await 30 kv-member dead 5 --yes
  assert_named 1 'keyspaces cp, strict need 2 more hosts'
  await_reason 1 'need 2 more hosts' kv-wait --settled --timeout 1s
  follow_advice 'kv-cluster add'
  status_is '[.members[] | .member] == [1, 2, 3, 6, 7]'
  assert_nothing_is_lost
}

@test "drill: a new machine has the addresses of a dead one" {
  start_drill 3
  lose_machines 3
  await 30 kv-member dead 3 --yes
  assert_named 1 'keyspaces cp, default, strict need 1 more host'
  mkdir -p "$KV_CLUSTER_DIR"/member-{3,4/data}
  sed 's/^member = 3/member = 4/; /^directory/s/member-3/member-4/' lost-3/kv.toml >"$(settings_of 4)"
  kv-cluster start 4
  kv-member add "4=$(endpoint 4 gossip)" --yes --wait
  follow_advice ''
  assert_nothing_is_lost
}

@test "drill: a data centre is lost, given up, and added again" {
  start_cluster 5 --partitions 4 --dc 2
  fill_keyspaces --placement dc1=3,dc2=2
  lose_machines 2 4
  by_hand() { kv-keyspace alter cp --placement dc1=3 --yes; }
  await 30 kv-member dead 2 --yes
  await 30 kv-member dead 4 --yes
  assert_named 1 'keyspaces cp, .*strict need 2 more hosts in dc2'
  follow_advice 'A data centre is lost'
  assert_gets cp 30 value

  kv-cluster add
  kv-keyspace alter cp --placement dc1=3,dc2=1 --yes
  follow_advice ''
  assert_equal "$(kv-keyspace show strict --json | jq -c '[.n, .copies_by_dc]')" '[4,{"dc1":3,"dc2":1}]'
  assert_nothing_is_lost
}

@test "drill: two of three disks are lost" {
  start_drill 3
  for member in 2 3; do kv-cluster kill "$member" && kv-cluster wipe "$member"; done
  for member in 2 3; do kv-cluster start "$member"; done
  assert_named 3 'only 1 of 3 voters may vote'
  by_hand() { recover_members; }
  follow_advice 'The voters have lost their majority'
  grep 'keyspace cp: in 4 of 4 partitions, writes that had not reached a survivor are lost' plan
  assert_nothing_is_lost
}

@test "drill: two of three machines are lost, and one returns after the recovery" {
  start_drill 3
  lose_machines 2 3
  assert_named 3 'the voters have no majority without member 2 and 3'
  follow_advice 'kv-cluster add'
  grep 'member 2,3 is declared dead, and can never return' plan

  rm -rf "$KV_CLUSTER_DIR/member-2"
  mv lost-2 "$KV_CLUSTER_DIR/member-2"
  assert_exit 2 kv-recover apply recovery "$(settings_of 2)"
  assert_message 'member 2 is not part of the recovered cluster'
  kv-cluster start 2
  assert_named 1 'a member 2 of another cluster sends to this one'
  assert_fails kv-put --endpoint "$(coordinator 2)" --keyspace cp --timeout 1s k001 old
  by_hand() { kv-cluster stop 2; }
  follow_advice 'Two clusters meet'
  assert_nothing_is_lost
}

@test "drill: all addresses have changed" {
  start_drill 3
  local cluster
  cluster=$(kv-status --json | jq .cluster)
  kv-cluster down
  move_address 1 2 3
  for member in 1 2 3; do kv-cluster start "$member"; done
  eval "$(kv-cluster env)"
  assert_named 3 'no majority of the voters answers at theirs'
  assert_exit 2 kv-recover state "$(settings_of 1)"
  assert_message 'stop all daemons of member 1 first'
  by_hand() { recover_members; }
  follow_advice 'All addresses have changed'
  grep -x 'nothing is lost' plan
  status_is ".cluster == $cluster"
  assert_nothing_is_lost
}

@test "drill: one address has changed" {
  start_drill 3
  kv-cluster stop 1
  move_address 1
  kv-cluster start 1
  eval "$(kv-cluster env)"
  assert_named 1 'kv-member endpoint'
  follow_advice 'kv-member endpoint'
  assert_nothing_is_lost
}

@test "drill: a copy runs beside its original, and becomes a cluster of its own" {
  start_drill 3
  kv-cluster down
  copy_cluster
  kv-cluster up 3 --partitions 4
  for member in 1 2 3; do KV_CLUSTER_DIR=$copy kv-cluster start "$member"; done
  assert_named 1 'two processes run as member 1'
  by_hand() { KV_CLUSTER_DIR=$copy kv-cluster down; }
  follow_advice 'A process that must not run'

  assert_exit 2 kv-recover plan "$copy"/member-*/kv.toml --dry-run
  assert_message 'use --new-cluster'
  (
    export KV_CLUSTER_DIR=$copy
    recover_members --new-cluster
    follow_advice ''
    assert_nothing_is_lost
    kv-del --keyspace cp k001
  )
  follow_advice ''
  assert_nothing_is_lost
}

@test "drill: a member that was declared dead runs" {
  start_drill 3
  kv-cluster kill 3
  await 30 kv-member dead 3 --yes
  kv-cluster start 3
  assert_named 1 'member 3 was declared dead, and runs'
  follow_advice 'kv-cluster stop 3'
  assert_nothing_is_lost
}

@test "drill: a member has missed a change of the cluster's key" {
  start_drill 3 --encrypted
  kv-cluster down
  cp -p "$KV_CLUSTER_DIR/cluster.key" old.key
  kv-access new-cluster-key >"$KV_CLUSTER_DIR/cluster.key"
  kv-cluster start 1
  kv-cluster start 2
  KV_KEY_FILE=$PWD/old.key kv-gossip --config "$(settings_of 3)" 2>old.log 3>&- &
  local outdated=$!
  by_hand() {
    if kill "$outdated" 2>/dev/null; then wait "$outdated"; fi
    kv-cluster start 3
  }
  assert_named 1 'member 3 listens, and refuses the cluster key' || { by_hand && false; }
  follow_advice 'A member has an outdated key'
  assert_nothing_is_lost
}

@test "drill: moves are paused while a weight changes" {
  start_drill 4
  kv-member pause --yes
  kv-member weight 4=3 --yes
  assert_named 1 'moves of partitions are paused'
  by_hand() {
    sed -i '/^member = /a weight = 3' "$(settings_of 4)"
    kv-cluster restart 4
  }
  follow_advice 'kv-member resume'
  grep "set the cluster map's values in member 4's kv.toml" steps
  assert_nothing_is_lost
}

@test "drill: a machine is lost while another member leaves" {
  start_drill 4
  kv-member pause --yes
  kv-member remove 4 --yes
  lose_machines 2
  assert_named 1 'next: kv-cluster start 2, or, if it is lost, recipe "A member is down"'
  follow_advice 'kv-member undo 4'
  status_is '[.members[] | .member] == [1, 3, 4]'
  assert_nothing_is_lost
}

@test "drill: a machine is lost while N rises, and there is no spare host" {
  start_drill 4
  # Member 4 fills no copies, so the raise stays in the middle of its step.
  kv-cluster stop 4 kv-repair
  kv-keyspace alter cp --n 4 --yes
  has_taken_step() { kv-keyspace show cp --json | jq -e '.now.n == 4' >/dev/null; }
  await 60 has_taken_step
  lose_machines 4
  await 30 kv-member dead 4 --yes
  # Three replicas still form every quorum, so the cluster is only degraded.
  local keyspace key
  for keyspace in default strict cp; do
    for key in raised{1..12}; do
      kv-put --keyspace "$keyspace" "$key" value
      assert_equal "$(kv-get --keyspace "$keyspace" "$key")" value
      kv-del --keyspace "$keyspace" "$key"
    done
  done
  assert_named 1 'if there is no spare host, kv-keyspace alter cp --n 3$'
  condition='there is no spare host' follow_advice 'kv-keyspace alter'
  status_is '[.members[] | .member] == [1, 2, 3]'
  assert_nothing_is_lost
}
