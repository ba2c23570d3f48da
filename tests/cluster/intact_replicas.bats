#!/usr/bin/env bats
# A cluster is healthy only with N intact replicas of each key, and N rises with the hosts.

load members

# settings_of KEYSPACE: prints the N, R and W that requests use now.
settings_of() {
  kv-keyspace show "$1" --json | jq -c '(.now // .) | [.n, .r, .w]'
}

has_finding() {
  status_is "any(.findings[]; .code == \"$1\")"
}

# lose_node_directories MEMBER…: their kv-nodes restart together, without their data.
lose_node_directories() {
  local member
  for member in "$@"; do
    kv-cluster kill "$member" kv-node
    rm -r "$(data "$member")/node"
  done
  for member in "$@"; do kv-cluster start "$member" kv-node; done
}

@test "a cluster grows from one member to three under load, and then survives a death" {
  start_cluster 1 --partitions 8
  kv-keyspace create scratch --n 1
  kv-keyspace create flags --kind cp
  pairs 60 value | kv-put --tsv --keyspace flags
  pairs 60 value | kv-put --tsv --keyspace scratch
  begin_serving
  assert_exit 2 kv-keyspace alter default --n 3
  assert_message 'N=3 needs as many members'
  mkdir "$KV_CLUSTER_DIR/new"
  sed -e 's/member-1/new/g' -e 's/^member = 1/member = 9/' -e 's/"h1"/"new"/' -e '/^seeds/d' \
    "$(kv-cluster dir 1)/kv.toml" >new.toml
  in_background kv-gossip --config new.toml >gossip.log 2>&1
  await 60 test -S "$KV_CLUSTER_DIR/new/gossip"
  kv-member plan add "9=ipc://$KV_CLUSTER_DIR/new/gossip" | tee plan
  grep 'N of keyspace default, flags rises from 1 to 2' plan
  kv-cluster add
  await_puts 300
  kv-cluster add
  await_puts 300
  end_serving
  assert_equal "$(settings_of default) $(settings_of flags) $(settings_of scratch)" '[3,2,2] [3,2,2] [1,1,1]'
  assert_exit 0 kv-status --check
  assert_holds scratch 60 value

  kv-cluster kill 1
  assert_acknowledged_are_stored
  assert_gets flags 60 value
}

@test "the cluster is not healthy until a dead member's replicas are rebuilt" {
  start_cluster 4 --partitions 8
  pairs 60 value | kv-put --tsv
  kv-cluster kill 4
  await 30 status_is '.verdict.next | test("kv-cluster start 4, or, if it is lost, recipe")'
  kv-member pause --yes
  await 30 kv-member dead 4 --yes
  assert_exit 1 kv-status --check
  has_finding replicas-missing
  kv-member resume --yes
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-status --check
  assert_holds default 60 value --r all
}

@test "two lost disks are a known loss of a sloppy keyspace, which lasts until it is accepted" {
  start_cluster 3 --partitions 8
  pairs 60 value | kv-put --tsv --w all
  lose_node_directories 1 2
  await 60 status_is 'any(.findings[]; .code == "data-lost") and all(.members[]; .refilling == 0)'
  assert_gets default 60 value --r all
  kv-put afterwards value

  kv-cluster down
  start_cluster 3
  await 30 assert_exit 1 kv-status --check
  await 30 status_is '.verdict.next == "kv-member accept-loss"'
  await_reason 1 'accept-loss' kv-wait --settled --timeout 1s
  assert_exit 3 kv-backup --quiet backups
  grep accept-loss err

  kv-member accept-loss --yes
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-status --check
  kv-backup --quiet backups
}

@test "a write quorum of dead members is a known loss in each kind of keyspace" {
  start_cluster 5 --partitions 8 --encrypted
  kv-keyspace create flags --kind cp
  kv-access add app --role write --timeout 30s >app.toml
  as_app() { KV_CONFIG=$PWD/app.toml env -u KV_KEY_FILE "$@"; }
  for keyspace in default flags; do pairs 60 value | as_app kv-put --tsv --keyspace "$keyspace"; done
  kv-wait --settled --timeout 60s
  kv-member pause --yes
  kv-cluster kill 4
  kv-cluster kill 5
  await 30 kv-member dead 4 --yes
  await 30 assert_exit 0 kv-member dead 5 --yes
  grep 'not healthy until kv-member accept-loss' out
  kv-member resume --yes
  await 60 status_is '[.findings[].code] == ["data-lost"] and .verdict.next == "kv-member accept-loss"'
  for keyspace in default flags; do assert_exit 3 as_app kv-dump --keyspace "$keyspace"; done

  kv-member accept-loss --yes
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-status --check
  for keyspace in default flags; do
    assert_gets "$keyspace" 60 value
    assert_exit 0 as_app kv-dump --keyspace "$keyspace"
  done
}

@test "with W = 1, replacing one disk is no known loss" {
  start_cluster 3 --partitions 8
  kv-keyspace alter default --w 1
  pairs 60 value | kv-put --tsv --w all
  lose_node_directories 2
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-status --check
  kv-backup --quiet backups
  assert_holds default 60 value --r all
}

@test "a lower W applies at once in an outage" {
  start_cluster 3 --partitions 8
  kv-keyspace alter default --strict --wait
  for member in 2 3; do kv-cluster stop "$member" kv-node; done
  assert_fails kv-put --timeout 2s key value
  kv-keyspace alter default --w 1
  kv-put key value
  assert_equal "$(kv-keyspace show default --json | jq -c '[.w, .pending]')" '[1,null]'
}

@test "a lower R waits until the replica that was down is in sync" {
  start_cluster 3 --partitions 8
  kv-keyspace create sessions --strict
  pairs 60 old | kv-put --tsv --keyspace sessions --w all
  kv-cluster stop 3
  pairs 60 new | kv-put --tsv --keyspace sessions
  assert_exit 0 kv-keyspace alter sessions --r 1 --w 3
  grep 'kv-wait --settled waits for that' err
  assert_equal "$(settings_of sessions)" '[3,2,3]'
  kv-keyspace list --no-sizes | grep -E '^sessions +ap +3 +1 +3 .* R=2$'
  await 30 status_is 'any(.findings[]; .code == "quorums-change" and (.evidence | test("waits for member 3")))'

  # Without any kv-repair, member 3 keeps its old values.
  for member in 1 2; do kv-cluster stop "$member" kv-repair; done
  for daemon in kv-gossip kv-node kv-coordinator; do kv-cluster start 3 "$daemon"; done
  await 30 reports 3 '.node.start_judged'
  assert_gets sessions 60 new --endpoint "$(coordinator 3)"

  for member in 1 2 3; do kv-cluster start "$member" kv-repair; done
  kv-keyspace alter sessions --r 1 --w 3 --wait
  assert_equal "$(settings_of sessions)" '[3,1,3]'
  assert_gets sessions 60 new --endpoint "$(coordinator 3)"
}

@test "a lowering drops the replicas of a full disk, and is refused if one would have to stay" {
  start_cluster 3 --partitions 8
  for member in 1 2; do use_small_disk "$member" 200m; done
  fill_disk() {
    local pid
    read -r pid _ <"$KV_CLUSTER_DIR/member-$1/kv-node.pid"
    cat /dev/zero >"/proc/$pid/root$(data "$1")/node/other" || true
    await 60 status_is ".members[$1 - 1].disk_is_full"
  }
  fill_disk 1
  pairs 60 value | kv-put --tsv
  kv-keyspace alter default --n 2 --yes --wait
  assert_equal "$(copies)" '0 8 8'
  assert_gets default 60 value
  pairs 60 later | kv-put --tsv

  kv-keyspace create wide --n 3
  fill_disk 2
  assert_exit 2 kv-keyspace alter wide --n 2 --yes
  grep -E 'replicas on members? [12].* their disk is full' err
}
