#!/usr/bin/env bats
# Members in network namespaces, cut off from each other while clients write.

load setup

setup_file() {
  if ! unshare --net true 2>/dev/null || ! ip link add kvprobe type bridge 2>/dev/null; then
    skip 'may not make network namespaces'
  fi
  ip link delete kvprobe
}

# on MEMBER COMMAND…: asks that member's coordinator alone.
on() {
  local member=$1
  shift
  KV_ENDPOINT=$(endpoint_of "$member") "$@"
}
endpoint_of() {
  sed -n '/^\[coordinator\]/,/^endpoint/ s/^endpoint = "\(.*\)"$/\1/p' "$(kv-cluster dir "$1")/kv.toml"
}

sees_down() {
  on "$1" kv-member list --json 2>/dev/null | jq -e --argjson m "$2" \
    '.[] | select(.member == $m) | .liveness == "down"' >/dev/null
}

@test "a minority: sloppy keyspaces go on, strict and linearizable ones refuse, and all converge" {
  start_cluster 3 --netns --partitions 16
  kv-keyspace create strict --strict
  kv-keyspace create sold --kind cp
  for keyspace in default strict sold; do kv-put --keyspace "$keyspace" k before; done
  kv-cluster cut 1 3
  kv-cluster cut 2 3
  await 20 sees_down 1 3
  for keyspace in default strict sold; do
    on 1 kv-put --keyspace "$keyspace" k majority
    assert_equal "$(on 2 kv-get --keyspace "$keyspace" k)" majority
  done
  assert_exit 3 on 3 kv-get --keyspace strict --timeout 2s k
  assert_exit 3 on 3 kv-get --keyspace sold --timeout 2s k
  assert_unavailable on 3 kv-put --keyspace sold --timeout 6s k minority
  assert_equal "$(on 3 kv-get --r 1 k)" before
  kv-cluster heal
  kv-wait --settled --timeout 60s
  for keyspace in default strict sold; do
    assert_equal "$(on 3 kv-get --keyspace "$keyspace" k)" majority
  done
}

@test "a way that is lost in one direction, and packets lost by chance: nothing acknowledged is lost" {
  start_cluster 4 --netns --partitions 16
  local lost=true
  kv-cluster loss 5 2>loss.err || lost=false
  kv-cluster cut 1 2 --one-way
  for key in {1..300}; do printf 'key-%d\t%d\n' "$key" "$key"; done >pairs
  kv-put --tsv --timeout 30s --rejects rejects <pairs || true
  kv-cluster heal
  kv-wait --settled --timeout 60s
  # What was refused or is unknown stands in the rejects.
  cut -f 1 rejects 2>/dev/null | sort >unsure || true
  sort pairs | join -v 1 -t "$(printf '\t')" - unsure >sure
  kv-scan --tsv | sort | join -t "$(printf '\t')" -o 0,2.2 sure - | cmp - sure
  [[ $lost == true ]] || grep -q 'nft\|kernel' loss.err
}

cannot_stop_1() { ! kv-can-stop 1 2>/dev/null; }
names_the_cut() { kv-status 2>/dev/null | grep -q "gets no answer from member"; }

@test "two members that do not reach each other need the third, and an operator hears of it" {
  start_cluster 3 --netns --partitions 16
  kv-cluster cut 2 3
  await 60 cannot_stop_1
  await 60 names_the_cut
  kv-put k v
  kv-cluster heal
  await 60 kv-can-stop 1
}

@test "a member of its own network is refused without --netns" {
  start_cluster 1
  assert_exit 2 kv-cluster cut 1 1
  assert_exit 2 kv-cluster heal
}

# judge KIND KEYSPACE: six clients write and read while the network is broken in one way after the
# other, and then mended; what they were told is judged.
judge() {
  mkfifo healed
  "$project/build/tests/cluster/kv_histories" "$1" "$2" 6000 >history <healed &
  local judged=$!
  exec 6>healed
  kv-cluster cut 1 2
  await 30 grep -q 'third 1 is over' history
  kv-cluster heal
  kv-cluster cut 1 3
  kv-cluster cut 2 3
  await 30 grep -q 'third 2 is over' history
  kv-cluster heal
  kv-cluster cut 2 3 --one-way
  await 30 grep -q 'third 3 is over' history
  kv-cluster heal
  kv-wait --settled --timeout 60s
  echo >&6
  exec 6>&-
  wait "$judged" || fail "$(<history)"
  tail -n 1 history
}

@test "histories of clients through broken networks: linearizable" {
  start_cluster 3 --netns --partitions 16
  kv-keyspace create sold --kind cp
  judge cp sold
}

@test "histories of clients through broken networks: strict" {
  start_cluster 3 --netns --partitions 16
  kv-keyspace create strict --strict
  judge strict strict
}

@test "histories of clients through broken networks: sloppy" {
  start_cluster 5 --netns --partitions 16
  judge sloppy default
}
