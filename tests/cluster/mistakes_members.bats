#!/usr/bin/env bats
# Operators' mistakes with members and the cluster map: the wrong process answers, a dead member runs,
# N rises while a member is down, and two admins work at once.

load mistakes

teardown() {
  if [[ -n ${asking-} ]]; then
    kill "$asking" 2>/dev/null || true
  fi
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

# in_copy COMMAND…: runs it against the copy of the cluster, through member 1.
in_copy() {
  KV_CLUSTER_DIR=$copy KV_ENDPOINT=ipc://$copy/member-1/coordinator "$@"
}

# Five members, of which member 5 is down and has missed the value `new` of the keys.
start_with_a_stale_member() {
  local keyspace
  start_cluster 5 --partitions 8
  kv-keyspace create cp --kind cp
  kv-keyspace create strict --strict
  for keyspace in cp strict; do pairs 60 old | kv-put --tsv --keyspace "$keyspace"; done
  kv-wait --settled
  kv-cluster kill 5
  for keyspace in cp strict; do pairs 60 new | kv-put --tsv --keyspace "$keyspace"; done
}

# Member 5 starts. No get is stale while N rises, and afterwards each member has each key.
assert_raise_ends_without_loss() {
  kv-cluster start 5
  assert_gets cp 60 new --endpoint "$(coordinator 5)" --timeout 20s
  assert_gets strict 60 new --endpoint "$(coordinator 5)" --timeout 20s
  kv-wait --settled --timeout 120s
  assert_equal "$(kv-keyspace show cp --json | jq -c '[.n, .r, .w, .now]')" '[5,3,3,null]'
  status_is 'all(.members[]; .keys == 120 and .slots == 8)'
  kv-cluster kill 1 kv-node
  kv-cluster kill 2 kv-node
  assert_gets cp 60 new
  assert_gets strict 60 new
}

@test "a member that also answers at another member's endpoint counts once" {
  local daemon
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  kv-keyspace create strict --strict
  kv-wait --settled
  kv-cluster kill 2
  kv-cluster kill 3
  # The links have the effect of a stale host name.
  for daemon in gossip node; do
    ln -sf "$KV_CLUSTER_DIR/member-1/$daemon" "$KV_CLUSTER_DIR/member-3/$daemon"
  done
  await 30 has_trouble 'the address of member 3 leads to member 1'
  assert_fails kv-put --timeout 1s --keyspace strict order paid
  assert_fails kv-put --timeout 1s --keyspace cp --if-absent lock alice
  await 60 has_logged 1 kv-gossip endpoint_leads_to_another_member
  await 60 has_logged 1 kv-gossip frame_for_another_member

  rm "$KV_CLUSTER_DIR"/member-3/{gossip,node,coordinator,repair}
  kv-cluster start 3
  await 30 kv-put --keyspace strict order paid
  kv-put --keyspace cp --if-absent lock bob
  assert_equal "$(kv-get --keyspace cp lock)" bob
}

@test "a staging copy serves nothing, and cannot take the original's place while that runs" {
  local member epoch
  start_cluster 3 --partitions 4
  pairs 20 value | kv-put --tsv --w all
  kv-cluster down
  copy_cluster
  kv-cluster up 3 --partitions 4
  epoch=$(kv-status --json | jq .epoch)
  for member in 1 2 3; do in_copy kv-cluster start "$member"; done
  await 30 in_copy has_trouble 'serves nothing: another process answers as member 1'
  assert_exit 3 in_copy kv-del --timeout 1s k001
  assert_exit 3 in_copy kv-del --timeout 1s --prefix k --yes
  assert_exit 3 in_copy kv-put --timeout 1s k002 staging
  await_reason 3 'serves nothing' in_copy kv-get --timeout 1s k003
  assert_exit 3 in_copy kv-keyspace empty default --yes --timeout 1s
  assert_exit 2 in_copy kv-member endpoint "1=ipc://$copy/member-1/gossip" --yes
  assert_message 'another process still answers as member 1'
  assert_exit 2 kv-member endpoint "1=ipc://$copy/member-1/gossip" --yes
  assert_message 'another process still answers as member 1'

  assert_holds default 20 value --strict --r all
  status_is ".epoch == $epoch"
  # The starts of the copies do not make the original directories look old.
  kv-cluster restart 1
  kv-wait --settled
  refute has_logged 1 kv-node data_lost
  await 60 has_trouble 'two processes run as member 2'
  in_copy kv-cluster down
  await 60 status_is '.troubles == []'
}

# The clone runs in a second network, in which the members' host name stands for the original machine.
# bats test_tags=faults
@test "a clone with an unchanged kv.toml serves nothing, even while its original is down" {
  unshare --net --mount true 2>/dev/null || skip 'this user may not make a network namespace'
  command -v ip >/dev/null || skip 'there is no ip command'
  echo '10.77.0.1 db' >hosts
  cat >there <<'EOF'
set -eu
mount --bind hosts /etc/hosts
mount -t tmpfs tmpfs /run
ip link set lo up
ip netns add clone
ip link add original type veth peer name clone netns clone
ip address add 10.77.0.1/24 dev original
ip link set original up
ip -n clone address add 10.77.0.2/24 dev clone
ip -n clone link set clone up
ip -n clone link set lo up
copy=$KV_CLUSTER_DIR/copy
in_clone() { KV_CLUSTER_DIR=$copy ip netns exec clone "$@"; }
trap 'kv-cluster down; in_clone kv-cluster down' EXIT
kv-cluster up 3 --partitions 4 --encrypted --address db
eval "$(kv-cluster env)"
kv-put --strict --w all key value
kv-cluster stop 1
mkdir "$copy"
# The files of the members that run come and go.
(cd "$KV_CLUSTER_DIR" && cp -a --parents member-1 member-[23]/kv.toml cluster initialised "$copy")
sed -i "/^directory/s#$KV_CLUSTER_DIR/#$copy/#" "$copy/member-1/kv.toml"
in_clone kv-cluster start 1
for daemon in gossip node; do
  timeout 30 sh -c 'until grep -q "is a clone of member 1" "$0"; do sleep 0.1; done' \
    "$copy/member-1/kv-$daemon.log"
done
kv-cluster start 1
kv-wait --settled --timeout 60s
[[ $(kv-get --strict --r all key) == value && $(kv-status --json | jq .epoch) == 1 ]]
EOF
  unshare --net --mount bash there
  refute has_logged 1 kv-node data_lost
}

# bats test_tags=faults
@test "a cluster of one serves at a new address after kv-member endpoint" {
  start_cluster 1 --partitions 2
  kv-keyspace create cp --kind cp
  pairs 20 value | kv-put --tsv --keyspace cp
  kv-cluster down
  copy_cluster
  in_copy kv-cluster start 1
  await 30 in_copy has_trouble 'serves nothing: it listens at .* run kv-member endpoint'
  assert_exit 3 in_copy kv-get --timeout 1s --keyspace cp k001
  in_copy kv-member endpoint "1=ipc://$copy/member-1/gossip" --yes
  in_copy kv-wait --settled
  in_copy assert_gets cp 20 value
  in_copy assert_no_trouble
}

# bats test_tags=faults
@test "N rises from 3 to 4 to 5 while a member is down, and no acknowledged put is lost" {
  start_with_a_stale_member
  kv-keyspace alter cp --n 4 --yes
  kv-keyspace alter cp --n 5 --yes
  assert_raise_ends_without_loss
}

# bats test_tags=faults
@test "N rises from 3 to 5 in one command, and the steps resume after every kv-repair is killed" {
  local member
  start_with_a_stale_member
  kv-keyspace alter cp --n 5 --yes
  # The first step waits for member 5.
  assert_equal "$(kv-keyspace show cp --json | jq -c '[.n, .now.n]')" '[5,3]'
  for member in 1 2 3 4; do kv-cluster kill "$member" kv-repair; done
  for member in 1 2 3 4; do kv-cluster start "$member" kv-repair; done
  assert_raise_ends_without_loss
}

@test "a member that runs again after it was declared dead counts for nothing" {
  local keyspace
  start_cluster 3 --partitions 4
  kv-keyspace create cp --kind cp
  kv-keyspace create strict --strict
  for keyspace in cp strict; do kv-put --keyspace "$keyspace" key old; done
  kv-wait --settled
  kv-cluster kill 3
  kv-member dead 3 --yes --timeout 30s
  kv-cluster start 3
  await 30 reports 3 ".node.epoch >= $(kv-ring --json | jq .epoch) and .epoch == .node.epoch"
  await 30 status_is '.members[2].daemons["kv-node"]'
  kv-cluster kill 1 kv-node
  for keyspace in cp strict default; do
    assert_fails kv-put --timeout 1s --keyspace "$keyspace" other value
  done
  assert_exit 3 kv-get --timeout 1s --keyspace cp key
  assert_exit 3 kv-get --timeout 1s --keyspace strict key
  assert_exit 3 kv-get --timeout 1s --keyspace strict --r 1 --endpoint "$(coordinator 3)" key

  kv-cluster start 1 kv-node
  for keyspace in cp strict; do
    await 30 kv-put --keyspace "$keyspace" key new
    assert_equal "$(kv-get --keyspace "$keyspace" key)" new
  done
}

@test "kv-member dead is refused if another admin has given up the other replica during the question" {
  local first second
  start_cluster 5 --partitions 8
  kv-keyspace create two --n 2
  pairs 100 value | kv-put --tsv --keyspace two
  kv-wait --settled
  # These two members hold both replicas of a partition.
  read -r first second < <(kv-ring --json |
    jq -r '.placements[] | select(.n == 2) | [.rows[0].slots[].owner] | join(" ")')
  kv-cluster kill "$first"
  kv-cluster kill "$second"
  run_until_question "kv-member dead $first --timeout 30s"
  kv-member dead "$second" --yes --timeout 30s
  agree_and_expect 2
  grep 'the cluster has changed since the plan was shown.*--last-copies' terminal

  kv-cluster start "$first"
  await 60 status_is "all(.members[]; .member != $second)"
  assert_holds two 100 value --strict
}

# bats test_tags=faults
@test "kv-member accept-loss accepts nothing if another disk was lost during the question" {
  local member
  start_cluster 3 --partitions 2
  kv-keyspace create cp --kind cp
  kv-put --keyspace cp balance 100
  kv-wait --settled
  lose_data_of() {
    for member in "$@"; do kv-cluster stop "$member" kv-node; done
    for member in "$@"; do rm -r "$(data "$member")/node"; done
    for member in "$@"; do kv-cluster start "$member" kv-node; done
    for member in "$@"; do await 30 reports "$member" '.node.start_judged and .node.refilling == 2'; done
  }
  lose_data_of 1 2
  run_until_question 'kv-member accept-loss'
  lose_data_of 3
  agree_and_expect 3
  grep 'nothing was accepted' terminal
  for member in 1 2 3; do refute has_logged "$member" kv-node loss_accepted; done
}

@test "kv-keyspace drop and empty spare a keyspace that was made anew during the question" {
  use_shared_cluster 1 --partitions 2
  local action carts=$KV_KEYSPACE-carts
  kv-keyspace create "$carts"
  for action in drop empty; do
    run_until_question "kv-keyspace $action $carts"
    kv-keyspace drop "$carts" --yes
    kv-keyspace create "$carts"
    kv-put --keyspace "$carts" key value
    agree_and_expect 2
    grep "nothing was removed: keyspace $carts was emptied or recreated" terminal
    assert_equal "$(kv-get --keyspace "$carts" key)" value
  done
  run_until_question "kv-keyspace drop $carts"
  agree_and_expect 0
  assert_exit 1 kv-keyspace show "$carts"
}

@test "a member that is down, and that a voter has never heard, blocks no change" {
  start_cluster 4 --partitions 4
  status_is '.voters == [1, 2, 3]'
  kv-keyspace create carts
  kv-access add app --public-key "$(printf %064d 1)"
  kv-cluster kill 4
  kv-keyspace create cp --kind cp
  kv-keyspace create groups --kind cp --group-by / --bytes-max 1GiB
  for keyspace in cp groups; do
    seq -f '{"key": "key%g", "value": "v"}' 1024 | kv-txn --jsonl --keyspace "$keyspace" --timeout 60s
    assert_equal "$(kv-scan --keyspace "$keyspace" --count)" 1024
  done
  # Member 1 loses what it knew about member 4, which stays down.
  kv-cluster down
  kv-cluster wipe 1
  kv-cluster start 2
  kv-cluster start 3
  kv-cluster start 1
  await 30 reports 1 '.gossip.voter and .gossip.start_judged and .epoch == .gossip.epoch'
  KV_ENDPOINT=$(coordinator 1)
  export KV_ENDPOINT
  kv-keyspace create later --kind cp
  kv-keyspace create local --placement dc1=3 --r local-quorum --lww --strict --ttl 1h
  kv-keyspace drop carts --yes
  assert_exit 0 kv-access remove app
  grep 'no answer from member 4' err
  kv-access add app --if-absent --public-key "$(printf %064d 1)"
  assert_equal "$(kv-access list --json | jq length)" 0
  kv-status --json | jq -e '[.release, .members[0].release] == ["0.8", "0.8"]'
}
