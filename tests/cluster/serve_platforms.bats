#!/usr/bin/env bats
# kv-serve on platforms whose DNS lags, whose members share one template, and whose addresses change.
# shellcheck disable=SC2154,SC2016 # serve.bash sets $host, and inner shells expand their own arguments.

load serve

# in_pod NAME COMMAND…: replaces this shell by the command, with that host name, and with the file ./hosts-NAME as its
# /etc/hosts if there is one.
in_pod() {
  PATH=${PATH#"$shims":} exec nsenter -t "$host" -n -m --wd=. unshare --mount --uts \
    sh -ec 'hostname "$0"; [ ! -e "hosts-$0" ] || mount --bind "hosts-$0" /etc/hosts; exec "$@"' "$@"
}

serve_in_pod() { # MEMBER NAME OPTION…
  in_pod "$2" kv-serve --directory "$KV_CLUSTER_DIR/$1" "${@:3}" &>"$1.log" 3>&- &
  # shellcheck disable=SC2034 # serve.bash stops them.
  servers[$1]=$!
}

# on MEMBER COMMAND…: runs it as in that member's container.
on() {
  (in_pod "kv$1" env -u KV_ENDPOINT -u KV_CLUSTER_DIR "KV_CONFIG=$KV_CLUSTER_DIR/$1/kv-serve.toml" "${@:2}")
}

# says TEXT COMMAND…: succeeds if the command prints that, whatever its exit code is.
says() {
  "${@:2}" &>said || true
  grep -qE "$1" said
}

# Sets `cluster` to the id of one that has grown from one founder to three members, and has a key.
grow_from_one() {
  make_hosts
  serve 1 --founders kv1 --partitions 4
  join 2
  join 3
  await_entry 1 2 3
  kv-wait --settled
  kv-keyspace alter default --n 3
  kv-wait --settled
  kv-put --w all order 17
  cluster=$(cluster_of 2)
}

@test "a founder with --peers finds its cluster, although the survivors have its old address" {
  grow_from_one
  wipe 1
  # Its own address is missing, then a peer is silent, and at last a survivor is listed.
  printf '10.9.0.%s\n' '21 kv1' '2 kv2' '3 kv3' '5 all' >hosts-kv1
  serve 5 --address kv5
  serve_in_pod 1 kv1 --founders kv1 --partitions 4 --peers all
  await 60 grep -q 'has no address of founder 1 yet' 1.log
  printf '10.9.0.%s all\n' 99 21 >>hosts-kv1
  await 60 grep -q 'an address of all does not answer: tcp://10.9.0.99' 1.log
  assert_exit 1 grep -e map_adopted -e 'listening for' 1.log
  echo '10.9.0.3 all' >>hosts-kv1
  await_entry 1
  grep -q "^kv-init: cluster $cluster" 1.log
}

@test "both of two clusters report their meeting, and the members with the data keep running" {
  grow_from_one
  stop 2 3
  wipe 1
  serve 1 --founders kv1 --partitions 4
  await_entry 1
  join 2
  join 3
  await_entry 2 3
  grep -q 'member 2 stays in its cluster, but tcp://kv1:7003 belongs to another' 2.log
  local real="$cluster, with 3 members, at least [0-9ms]* old, with 2 replicas of keys on member 2 and 3"
  local empty='[0-9a-f]*, with 1 member, at least [0-9ms]* old, with 0 replicas of keys on member 1'
  await 60 says "this cluster is $empty; the other is $real" on 1 kv-status
  grep -q 'next: recipe "Two clusters meet"' said
  await 60 says "this cluster is $real; the other is $empty" on 2 kv-status
  grep -q 'next: recipe "Two clusters meet"' said
  assert_exit 1 grep -E 'stop it|member [23] of another' said
  assert_exit 1 on 2 kv-can-stop 3

  stop 1
  (cd "$KV_CLUSTER_DIR/1" && mkdir other && mv gossip node other/)
  serve 1 --founders kv1 --partitions 4 --seed kv2
  on 2 kv-wait --settled
  await 60 on 1 kv-status --check
  assert_equal "$(on 1 kv-get --r all order)" 17
}

@test "a member with a new address is ready once the others reach it, and then stays ready" {
  make_hosts
  found 1 2 3
  kv-wait --ready
  stop 3
  sed 's/10.9.0.3 /10.9.0.23 /' hosts >hosts-kv3
  serve_in_pod 3 kv3 --founders kv1,kv2,kv3 --partitions 4
  await 60 says 'member 1 has not reached member 3' on 3 kv-wait --self --timeout 2s
  assert_exit 1 on 3 kv-wait --member 3 --timeout 8s
  cat hosts-kv3 >hosts
  on 3 kv-wait --self
  stop 2
  on 1 kv-put --w 2 key value
  stop 1
  on 3 kv-wait --self --timeout 5s
  assert_exit 2 kv-wait --self
}

@test "the probe does not take the process at the member's name for its own" {
  make_hosts
  ip netns add new
  ip link add outer type veth peer name inner netns new
  ip address add 10.9.1.1/24 dev outer
  ip link set outer up
  ip -n new -batch - <<<$'address add 10.9.1.3/24 dev inner\nlink set inner up\nlink set lo up\nroute add 10.9.0.0/24 via 10.9.1.1'
  serve 1 --founders kv1 --partitions 4
  await_entry 1
  on 1 ip netns exec new kv-wait --member 1 --endpoint tcp://kv1:7003
  assert_exit 1 on 1 ip netns exec new kv-wait --member 1 --timeout 2s
  assert_exit 1 on 1 ip netns exec new kv-wait --self --timeout 2s
}

@test "one template serves founders and later members, whose names may end with a dot" {
  local member
  make_hosts
  set_hosts '10.9.0.'{1' kv1 kv-0.kv.',2' kv-1.kv.',3' kv-2.kv.',{1,2,3}' kv.'}
  export KV_FOUNDERS=kv-0.kv.,kv-1.kv. KV_PEERS=kv. KV_JOIN=true KV_PARTITIONS=4 KV_ENDPOINT=tcp://kv1:7003
  for member in 3 2 1; do serve_in_pod "$member" "kv-$((member - 1))"; done
  await_entry 1 2 3
  kv-wait --settled
  assert_equal "$(kv-member list --json | jq -r '.[2] | "\(.member) \(.endpoint)"')" '3 tcp://kv-2.kv.:7003'
}

@test "a join is not held up by an earlier one whose member has not been heard yet" {
  make_hosts
  found 1 2 3
  serve 4 --address kv4
  kv-wait --ready
  await 60 grep -q '^kv-gossip: .* listening ' 4.log
  # Only the admin knows the name of member 4.
  cp hosts hosts-kv1
  grep -v kv4 hosts-kv1 >hosts
  on 1 kv-member add 4=tcp://kv4:7001 --yes
  join 5
  await 60 grep -q 'map_adopted.*member 5 joins' 1.log
  cat hosts-kv1 >hosts
  await_entry 5
}

@test "a mistyped number is corrected in the same directory, and the advice after a move restores health" {
  local advice
  make_hosts
  found 1 2 3
  serve 4 --member 2 --address kv4 --seed kv5
  await 60 grep -q '^kv-node: .* listening ' 4.log
  stop 4
  join 4
  await_entry 4
  kv-wait --settled
  stop 4
  serve 4 --address kv5 --seed kv1
  await 60 kv-member endpoint 4=tcp://kv5:7001 --yes
  await 60 says 'next: kv-member label 4 host=kv5,' on 1 kv-status --check
  read -ra advice < <(sed -n 's/.*next: \([^,]*\),.*/\1/p' said)
  "${advice[@]}" --yes
  await 60 kv-status --check
}

@test "a key keeps the daemons' group when another is appended, and a read-only one gets possible advice" {
  make_hosts
  chgrp 7001 key || skip 'needs root'
  chmod 640 key
  kv-access new-cluster-key >>key
  assert_equal "$(stat -c %a key)" 640
  chmod 444 key
  mount --bind -o ro "$PWD/key" "$PWD/key"
  assert_exit 7 kv-access cluster-key
  assert_message 'defaultMode and fsGroup'
}
