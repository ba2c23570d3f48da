#!/usr/bin/env bats
# Members in network namespaces, cut off from each other while clients write.

load members
load networks

# on MEMBER COMMAND…: asks that member's coordinator alone.
on() {
  local member=$1
  shift
  KV_ENDPOINT=$(endpoint_of "$member" coordinator) "$@"
}

sees_down() {
  on "$1" kv-member list --json 2>/dev/null | jq -e --argjson m "$2" \
    '.[] | select(.member == $m) | .liveness == "down"' >/dev/null
}

@test "a minority: sloppy keyspaces go on, strict and linearizable ones refuse, and all converge" {
  own_host
  start_cluster 3 --netns --partitions 16
  kv-keyspace create strict --strict
  kv-keyspace create sold --kind cp
  for keyspace in default strict sold; do kv-put --keyspace "$keyspace" k before; done
  kv-wait --settled
  kv-cluster cut 1 3
  kv-cluster cut 2 3
  await 60 sees_down 1 3
  for keyspace in default strict sold; do
    on 1 kv-put --keyspace "$keyspace" k majority
    assert_equal "$(on 2 kv-get --keyspace "$keyspace" k)" majority
  done
  assert_exit 3 on 3 kv-get --keyspace strict --timeout 1s k
  assert_exit 3 on 3 kv-get --keyspace sold --timeout 1s k
  assert_exit 3 on 3 kv-put --keyspace sold --timeout 2s k minority
  assert_equal "$(on 3 kv-get --r 1 k)" before
  await 60 has_trouble 'the network is split .*[(]members 1 and 2; member 3[)]: repair the network'
  status_is '.verdict.next == "recipe \"The network is split\" in troubleshooting.md"'
  assert_exit 2 on 1 kv-member dead 3 --yes
  assert_message 'member 3 runs, although the others do not hear it'
  kv-cluster heal
  kv-wait --settled --timeout 60s
  for keyspace in default strict sold; do
    assert_equal "$(on 3 kv-get --keyspace "$keyspace" k)" majority
  done
}

@test "a way that is lost in one direction, and packets lost by chance: nothing acknowledged is lost" {
  own_host
  start_cluster 4 --netns --partitions 16
  local lost=true
  kv-cluster loss 5 2>loss.err || lost=false
  kv-cluster cut 1 2 --one-way
  seq 300 | sed 's/.*/key-&\t&/' >pairs
  put_and_record pairs --timeout 30s || true
  kv-cluster heal
  kv-wait --settled --timeout 60s
  assert_acknowledged_are_stored
  [[ $lost == true ]] || grep -q 'nft\|kernel' loss.err
}

cannot_stop_1() { ! kv-can-stop 1 2>/dev/null; }
names_the_link() { kv-status 2>/dev/null | grep -q "member 2 cannot reach member 3"; }

# bats test_tags=faults
@test "two members that do not reach each other need the third, and an operator hears of it" {
  own_host
  start_cluster 3 --netns --partitions 16
  kv-cluster cut 2 3
  await 60 cannot_stop_1
  await 60 names_the_link
  await 60 status_is '[.findings[] | select(.trouble).code] == ["link-broken"]'
  kv-put k v
  kv-cluster heal
  await 60 kv-can-stop 1
}

@test "a member of its own network is refused without --netns" {
  use_shared_cluster 1
  assert_exit 2 kv-cluster cut 1 1
  assert_exit 2 kv-cluster heal
}

# judge KIND KEYSPACE: six clients write and read while the network is broken in one way after the
# other, and then mended; what they were told is judged.
judge() {
  mkfifo healed
  nsenter -t "$host" -n -m --wd=. "${KV_BIN:-$project/build}/tests/cluster/kv_histories" "$1" "$2" 6000 \
    >history <healed 3>&- &
  local judged=$!
  exec 6>healed
  kv-cluster cut 1 2
  await 120 grep -q 'third 1 is over' history
  kv-cluster heal
  kv-cluster cut 1 3
  kv-cluster cut 2 3
  await 120 grep -q 'third 2 is over' history
  kv-cluster heal
  kv-cluster cut 2 3 --one-way
  await 120 grep -q 'third 3 is over' history
  kv-cluster heal
  kv-wait --settled --timeout 60s
  echo >&6
  exec 6>&-
  wait "$judged" || fail "$(<history)"
  tail -n 1 history
}

# bats test_tags=faults
@test "histories of clients through broken networks: linearizable" {
  own_host
  start_cluster 3 --netns --partitions 16
  kv-keyspace create sold --kind cp
  judge cp sold
}

# bats test_tags=faults
@test "histories of clients through broken networks: strict" {
  own_host
  start_cluster 3 --netns --partitions 16
  kv-keyspace create strict --strict
  judge strict strict
}

# bats test_tags=faults
@test "histories of clients through broken networks: sloppy" {
  own_host
  start_cluster 5 --netns --partitions 16
  judge sloppy default
}
