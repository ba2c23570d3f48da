#!/usr/bin/env bats
# Quorums by data centre, while members of one are dead.

load commands

is_dc2_down() {
  kv-member --json | jq -e 'map(select(.liveness != "alive").member) == [2, 4, 6]' >/dev/null
}

assert_dc2_is_missed() {
  local text='no majority in data centre dc2'
  await_message 3 "$text" kv-get k --timeout 1s
  assert_message "$text"
  await_message 3 "$text" kv-get --r each-quorum --strict k --timeout 1s
  assert_message "$text"
  await_message 3 "$text" kv-scan --r each-quorum --keys --timeout 1s
  assert_message "$text"
}

# bats test_tags=faults
@test "a read with each-quorum needs a majority in every data centre" {
  start_cluster 6 --dc 2 --partitions 8
  kv-keyspace create both --placement dc1=3,dc2=3 --r each-quorum
  assert_equal "$(kv-keyspace show both --json | jq -r .r_quorum)" each-quorum
  assert_equal "$(kv-keyspace alter default --r each-quorum --json | jq -r .r_quorum)" each-quorum
  export KV_KEYSPACE=both
  export KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-1/coordinator
  kv-put --w all k v
  # Members 2, 4 and 6 are in dc2. Each data centre can do without one.
  kv-cluster kill 2
  kv-cluster kill 5
  assert_equal "$(kv-get k)" v
  assert_equal "$(kv-get --r each-quorum --strict k)" v
  assert_equal "$(kv-scan --keys)" k
  # Four of six copies are a majority, but only one of them is in dc2.
  kv-cluster start 5
  kv-cluster kill 4
  assert_equal "$(kv-get --r quorum k)" v
  assert_dc2_is_missed
  kv-cluster kill 6
  assert_dc2_is_missed
  assert_equal "$(kv-get --r local-quorum k)" v
}

@test "R and W by data centre: local-quorum goes on without the other one, each-quorum does not" {
  start_cluster 6 --dc 2 --partitions 8
  kv-keyspace create both --placement dc1=3,dc2=3
  kv-keyspace create near --placement dc1=3,dc2=3 --r local-quorum --w local-quorum
  kv-keyspace create safe --placement dc1=3,dc2=3 --w 2 >out
  kv-keyspace alter safe --w each-quorum | awk 'NR == 2 { print $4, $5 }' | grep -x '4 each-quorum'
  assert_equal "$(kv-keyspace show near --json | jq -r .w_quorum)" local-quorum
  export KV_KEYSPACE=both
  assert_exit 0 kv-put --w each-quorum k v
  # Members 2, 4 and 6 are in dc2.
  for member in 2 4 6; do kv-cluster kill "$member"; done
  export KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-1/coordinator
  assert_exit 0 kv-put --w local-quorum k w
  assert_equal "$(kv-get --r local-quorum k)" w
  # Once it is known that they are down, nothing is begun.
  await 60 is_dc2_down
  assert_exit 3 kv-put --w each-quorum k x --timeout 2s
  # So it is with keyspaces that count so by themselves.
  assert_exit 0 kv-put --keyspace near k w
  assert_equal "$(kv-get --keyspace near k)" w
  assert_equal "$(kv-scan --keys --keyspace near)" k
  assert_exit 3 kv-put --keyspace safe k w --timeout 2s
  # With N = 3 there are members that stand in, and all of them are here.
  put_six() { printf '%s\tx\n' {1..6} | kv-put --tsv --keyspace default --w each-quorum --timeout 2s; }
  assert_exit 3 put_six
  grep -q 'stored 0, rejected 6' err
  # The dark data centre comes back, and gets what it has missed.
  for member in 2 4 6; do kv-cluster start "$member"; done
  kv-wait --settled --timeout 90s
  for member in 1 3 5; do kv-cluster kill "$member"; done
  export KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-2/coordinator
  assert_equal "$(kv-get --keyspace near k)" w
}
