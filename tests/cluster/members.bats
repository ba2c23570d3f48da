#!/usr/bin/env bats
# Members come and go while clients write and read: nothing that was acknowledged is lost, and no
# request fails.

load members

@test "three members become six and three others again, and no request fails" {
  start_cluster 3 --partitions 16
  begin_serving
  kv-cluster add 3
  eval "$(kv-cluster env)"
  assert_equal "$(copies)" '8 8 8 8 8 8'
  kv-cluster remove 1
  kv-cluster remove 2
  kv-cluster remove 3
  end_serving
  assert_equal "$(member_numbers)" '4 5 6'
  assert_equal "$(copies)" '16 16 16'
}

@test "kv-member replace and endpoint: a running member gives way to another, and no request fails" {
  start_cluster 3 --partitions 16
  # Member 4 runs, and belongs to no cluster.
  kv-cluster add --standby
  kv-member remove 4 --yes --wait --timeout 60s
  kv-cluster stop 4
  kv-cluster wipe 4
  kv-cluster start 4
  begin_serving
  kv-member replace "2=ipc://$KV_CLUSTER_DIR/member-4/gossip" --yes --wait --timeout 120s
  kv-cluster remove 2
  end_serving
  assert_equal "$(member_numbers)" '1 3 4'
  assert_equal "$(copies)" '16 16 16'

  kv-cluster stop 4
  sed -i 's|member-4/node"|member-4/moved"|' "$KV_CLUSTER_DIR/member-4/kv.toml"
  kv-cluster start 4
  assert_exit 3 kv-get --r all --strict --timeout 1s key-000001-007
  kv-member endpoint "4=ipc://$KV_CLUSTER_DIR/member-4/gossip" --yes
  await 30 kv-get --r all --strict key-000001-007
}

@test "members are restarted one after the other, and not where that would hurt" {
  start_cluster 3 --partitions 16
  begin_serving
  kv-rolling-restart --with 'kv-cluster restart' --timeout 60
  end_serving
  kv-cluster stop 3 kv-node
  run kv-can-stop 2
  assert_equal "$status" 1
  assert_output --partial 'without member 2 reads or writes fail in 16 partitions: 0, 1, 2'
  assert_exit 0 kv-can-stop 3
  assert_exit 2 kv-can-stop 9
  kv-cluster start 3 kv-node
  kv-cluster stop 3 kv-coordinator
  is_named() { ! kv-can-stop 2 2>err && grep -q 'the copies of member 3 do not count' err; }
  await 60 is_named
}

@test "a member joins with the weight that add gives it" {
  start_cluster 3 --partitions 8
  local gossip=ipc://$KV_CLUSTER_DIR/new/gossip
  mkdir "$KV_CLUSTER_DIR/new"
  sed -e 's/member-3/new/g' -e 's/= 3$/= 4/' -e 's/^host = .*/host = "new"/' \
    "$(kv-cluster dir 3)/kv.toml" >new.toml
  in_background kv-gossip --config new.toml >gossip.log 2>&1
  await 60 test -S "${gossip#ipc://}"
  kv-member add "4=$gossip" --weight 2 --yes --timeout 60s
  await 60 has_weights '[1,1,1,2]'
}

has_weights() {
  [[ $(kv-member --json | jq -c 'map(.weight)') == "$1" ]]
}
