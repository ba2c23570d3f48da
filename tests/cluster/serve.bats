#!/usr/bin/env bats
# kv-serve, and how its members found and join a cluster.
# shellcheck disable=SC2154 # serve.bash sets $servers.

load serve

# Puts batches of new keys until ./stop exists, and appends them to ./sent. Fails if a put does.
write_until_stopped() {
  local batch
  for ((batch = 100000; ; ++batch)); do
    [[ ! -e stop ]] || return 0
    seq -f "$batch-%03g"$'\tvalue' 50 >batch.tsv
    kv-put --tsv <batch.tsv || return
    cat batch.tsv >>sent
  done
}

@test "founders form exactly one cluster in every order, and find it again when they are restarted" {
  local order cluster
  make_hosts
  for order in '1 2 3' '1 3 2' '2 1 3' '2 3 1' '3 1 2' '3 2 1'; do
    # shellcheck disable=SC2086 # Each member is an argument.
    found $order
    kv-wait --ready
    cluster=$(cluster_of 1 2 3)
    kv-put --w all key "$order"
    stop 1 2 3
    # shellcheck disable=SC2086
    found $order
    await_entry 1 2 3
    kv-wait --ready
    assert_equal "$(cluster_of 1 2 3)" "$cluster"
    assert_equal "$(kv-get key)" "$order"
    wipe 1 2 3
  done
}

@test "a founder with an empty disk refills, and two of them never found a second cluster" {
  local cluster
  make_hosts
  found 1 2 3
  kv-wait --ready
  cluster=$(cluster_of 1)
  pairs 200 value | kv-put --tsv --w all
  wipe 2
  found 2
  kv-wait --settled
  stop 1 3
  assert_gets default 200 value --r 1

  # The probe asks about one member, whatever the state of the others.
  kv-wait --member 2 --timeout 30s
  assert_exit 1 kv-wait --member 1 --timeout 1s
  assert_exit 1 kv-wait --ready --timeout 1s
  KV_CONFIG=$KV_CLUSTER_DIR/2/kv-serve.toml await 60 env -u KV_CLUSTER_DIR \
    sh -c 'kv-status --check | grep "start the kv-serve or container of member 1"'

  wipe 2
  rm -r "${KV_CLUSTER_DIR:?}/1"
  found 1 2
  await 60 grep -q 'the cluster is created when all founders answer: tcp://kv3:7001' 1.log
  assert_exit 1 grep map_adopted 1.log 2.log
  assert_exit 1 kv-wait --member 1 --timeout 1s
  found 3
  await_entry 1 2 3
  assert_equal "$(cluster_of 1 2 3)" "$cluster"
}

@test "founders that have all lost their disks return to the cluster that has grown" {
  local cluster
  make_hosts
  found 1 2 3
  join 4
  await_entry 4
  kv-wait --settled
  cluster=$(cluster_of 4)
  wipe 1 2 3
  unset KV_LISTEN_TIME
  # The founders begin to listen before member 4 can tell them.
  pkill -STOP -f "kv-gossip --config $KV_CLUSTER_DIR/4/"
  found 1 2 3
  await 60 grep -q 'listening for an existing one' 1.log
  pkill -CONT -f "kv-gossip --config $KV_CLUSTER_DIR/4/"
  await_entry 1 2 3
  assert_equal "$(cluster_of 1 2 3)" "$cluster"
}

@test "founders with different lists or partitions, or with a seed, create no cluster" {
  make_hosts
  found 2
  serve 1 --founders kv1,kv2
  assert_ends 1 2
  grep -q "the founders' lists differ: tcp://kv2:7001 has the seeds" 1.log
  serve 1 --founders kv1,kv2,kv3 --partitions 8
  await 60 grep -q 'tcp://kv2:7001 wants 4 partitions, and this founder 8' 1.log
  stop 1
  serve 1 --founders kv1,kv2,kv3 --seed kv2
  found 3
  await 60 grep -q "the founders' lists differ: tcp://kv1:7001" 3.log
  assert_exit 1 grep -e map_adopted -e 'listening for' 1.log
}

@test "a founder or a new member with another key fails, and the others wait for its correction" {
  local keys
  make_hosts
  kv-access new-cluster-key >other-key
  found 1 2
  KV_KEY_FILE=other-key serve 3 --address kv3
  await 60 grep -q 'when all founders answer: tcp://kv3:7001 has another cluster key' 1.log
  # A seed with the right key outweighs one with another.
  serve 4 --address kv4 --seed kv3 --seed kv1 --join
  await 60 eval '(($(grep -c "no coordinator answered" 4.log) >= 2))'
  stop 3
  KV_KEY_FILE=other-key serve 3 --founders kv1,kv2,kv3 --partitions 4
  assert_ends 3 7
  grep -q 'tcp://kv2:7001 has another cluster key' 3.log
  found 3
  await_entry 1 2 3 4

  # The members have the second key of this file, and refuse its first.
  cat other-key key | (umask 077 && grep ^secret >both-keys)
  for keys in other-key both-keys; do
    KV_KEY_FILE=$keys join 5
    assert_ends 5 7
    grep -q 'tcp://kv2:7003 has another cluster key' 5.log
  done

  # A member that has its data starts although its only seed has another key.
  stop 4
  KV_KEY_FILE=other-key serve 5 --address kv5
  await 60 grep -q '^kv-coordinator: .* listening ' 5.log
  serve 4 --address kv4 --seed kv5 --join
  kv-wait --member 4 --timeout 60s
  await_entry 4

  # A founder with an empty directory waits if only its seed has the right key.
  stop 4
  wipe 1 2 3 5
  KV_KEY_FILE=other-key serve 2 --address kv2
  serve 5 --address kv5
  await 60 grep -q '^kv-gossip: .* listening ' 2.log
  await 60 grep -q '^kv-gossip: .* listening ' 5.log
  serve 1 --founders kv1,kv2,kv3 --seed kv5
  await 60 grep -q 'waiting: tcp://kv2:7001 has another cluster key' 1.log
}

@test "two members join at once, while a client writes and no request fails" {
  local writer
  make_hosts
  found 1 2 3
  await_entry 1 2 3
  kv-wait --ready
  : >sent
  write_until_stopped 3>&- &
  writer=$!
  helpers+=("$writer")
  await 60 test -s sent
  join 4
  join 5
  await_entry 4 5
  await 120 eval 'kv-member list --json | jq -e "length == 5 and all(.slots > 0)"'
  touch stop
  wait "$writer"
  kv-wait --settled
  kv-scan --tsv --endpoint tcp://kv5:7003 | diff - sent
}

@test "--join adds a member once, and never brings back one that was removed or declared dead" {
  local member
  make_hosts
  join 4
  join 5
  found 1 2 3
  await_entry 4 5
  kv-wait --settled
  stop 4
  join 4
  await_entry 4
  kv-wait --ready

  kv-member remove 4 --yes --wait
  stop 4
  join 4
  assert_ends 4 2
  rm -r "${KV_CLUSTER_DIR:?}/4"
  join 4
  assert_ends 4 2
  grep -q 'member 4 was removed or declared dead' 4.log

  # Members with new disks learn from the others who has left.
  for member in 1 2 3; do
    wipe "$member"
    found "$member"
    kv-wait --settled
  done
  join 4
  assert_ends 4 2

  wipe 5
  kv-member dead 5 --yes --timeout 60s
  join 5
  assert_ends 5 2
  grep -q 'member 5 was .*declared dead' 5.log
  kv-wait --settled
  assert_equal "$(kv-member list --json | jq -c 'map(.member)')" '[1,2,3]'
}

@test "a founder that was declared dead while it was off does not start again" {
  make_hosts
  found 1 2 3
  kv-wait --ready
  stop 3
  kv-member dead 3 --yes --timeout 60s
  serve 3 --founders kv1,kv2,kv3 --seed kv4
  assert_ends 3 2
  grep -q 'member 3 is not in it or was declared dead' 3.log
  stop 2
  serve 2 --founders kv1,kv2,kv3 --partitions 8
  assert_ends 2 2
  grep -q 'has 4 partitions, not 8' 2.log
}

@test "kv-serve takes its options from the environment, and ends with a failure when a daemon does" {
  make_hosts
  export KV_FOUNDERS=kv1 KV_DC=west KV_RACK=r1 KV_PORT=tcp://10.0.0.1:7003 KV_PARTITIONS=4
  serve 1 --rack r2
  await_entry 1
  export KV_CONFIG=$KV_CLUSTER_DIR/1/kv-serve.toml
  unset KV_ENDPOINT
  assert_equal "$(kv-member list --json | jq -r '.[] | "\(.dc) \(.rack) \(.host)"')" 'west r2 kv1'
  assert_exit 3 kv-serve --member 1 --directory "$KV_CLUSTER_DIR/1"
  assert_message 'another kv-serve uses'
  kill -HUP "${servers[1]}"
  kv-wait --member 1
  pkill -KILL -f "kv-node --config $KV_CLUSTER_DIR/1/"
  assert_ends 1 8
  grep -q 'kv-node was killed' 1.log
  assert_equal "$(grep -c ' stopped clean=yes' 1.log)" 3

  KV_NODE_MEMORY=1MiB serve 1
  assert_ends 1 2
  grep -q '^kv-node: .*KV_NODE_MEMORY' 1.log

  serve 1
  await_entry 1
  kill -KILL "${servers[1]}"
  await 60 eval '! pgrep -f "$KV_CLUSTER_DIR/1/"'
}

@test "daemons fit their default memory into their control group, and warn of a setting that exceeds it" {
  make_hosts
  local mount_point
  mount_point=$(findmnt -n -o TARGET -t cgroup -O memory || findmnt -n -o TARGET -t cgroup2) || skip 'no control groups'
  mount -t tmpfs none "$mount_point"
  nsenter -t "$host" -m tee "$mount_point"/memory.{max,limit_in_bytes} <<<$((512 << 20))
  KV_COORDINATOR_MEMORY=256MiB serve 1 --founders kv1 --partitions 4
  await_entry 1
  grep -q "^kv-node: .* memory_fitted setting=node.memory bytes=$((192 << 20)) " 1.log
  assert_exit 1 grep memory_exceeds_limit 1.log
  stop 1
  KV_NODE_MEMORY=512MiB serve 1 --founders kv1 --partitions 4
  await_entry 1
  grep -q '^kv-node: .* memory_exceeds_limit ' 1.log
}

@test "a member behind NAT without a way to itself is diagnosed, and serves once its name is its own address" {
  make_hosts
  ip netns add inside
  ip link add outer type veth peer name inner netns inside
  ip address add 10.9.1.1/24 dev outer
  ip link set outer up
  ip -n inside -batch - <<<$'address add 10.9.1.3/24 dev inner\nlink set inner up\nlink set lo up\nroute add 10.9.0.0/24 via 10.9.1.1'
  # As behind a router, the others reach member 3 by its name, which has an unreachable address on its own host.
  set_hosts '10.9.0.1 kv1' '10.9.0.2 kv2' '10.9.1.3 kv3'
  sed 's/10.9.1.3/10.8.0.3/' hosts >hosts-inside
  found 1 2
  PATH=${PATH#"$shims":} nsenter -t "$host" -n -m --wd=. ip netns exec inside \
    sh -c 'mount --bind hosts-inside /etc/hosts && exec "$@"' sh \
    kv-serve --member 3 --founders kv1,kv2,kv3 --directory "$KV_CLUSTER_DIR/3" --partitions 4 &>3.log 3>&- &
  servers[3]=$!
  await 60 status_is '.verdict.next == "recipe \"A member cannot reach itself\" in troubleshooting.md"'
  kv-status &>said || true
  assert_exit 1 grep ' start ' said
  cat hosts >hosts-inside
  kv-wait --ready
}
