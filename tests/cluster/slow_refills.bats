#!/usr/bin/env bats
# Repair over a link of 2 Mbit/s with 150 ms of delay each way. tests/bench/slow_networks checks the
# times that these tests print.

# bats file_tags=slow-links

load networks

# The bounds on bytes assume that anti-entropy comes no more often than in production.
export KV_TIMER_SPEEDUP=1

readonly value_bytes=$((1000 * 1024))

# put_values COUNT [OPTION…]: random values, which no compression shrinks, as the files k1, k2, …
put_values() {
  local i
  for ((i = 1; i <= $1; ++i)); do
    head -c "$value_bytes" /dev/urandom >"k$i"
    kv-put --timeout 30s "${@:2}" "k$i" --file "k$i"
  done
}

# assert_arrives MEMBER COUNT PERCENT: the cluster settles, the link has carried no more than
# so much of the values' bytes, and the member has them all.
assert_arrives() {
  local bytes=$(($2 * value_bytes)) began=$SECONDS member i
  kv-wait --settled --timeout 600s
  echo "# $bytes bytes took $((SECONDS - began)) s, and $(($(carried_to_member) - before)) were carried" >&3
  assert [ $(($(carried_to_member) - before)) -lt $((bytes * $3 / 100)) ]
  set_link 1e9 0
  for member in $(kv-cluster pids | awk '$2 == "kv-node" { print $1 }'); do
    [[ $member == "$1" ]] || kv-cluster stop "$member" kv-node
  done
  for ((i = 1; i <= $2; ++i)); do
    kv-get --endpoint "$(endpoint_of "$1" coordinator)" --r 1 "k$i" | cmp - "k$i"
  done
}

@test "a wiped member refills over a slow link" {
  own_host
  start_cluster 3 --netns --partitions 1
  put_behind_link 3
  put_values 16 --w all
  kv-cluster stop 3
  kv-cluster wipe 3
  set_link 2e6 150
  before=$(carried_to_member)
  kv-cluster start 3
  assert_arrives 3 16 160
}

@test "a member joins over a slow link" {
  own_host
  start_cluster 3 --netns --partitions 1 --standby 1
  put_behind_link 4
  put_values 16 --w all
  set_link 2e6 150
  before=$(carried_to_member)
  kv-member active 4 --yes
  kv-member remove 3 --yes
  assert_arrives 4 16 125
}

@test "hints are delivered over a slow link" {
  own_host
  start_cluster 4 --netns --partitions 1
  owner=$(kv-ring --json | jq '.placements[0].rows[0].slots[2].owner')
  put_behind_link "$owner"
  kv-cluster stop "$owner"
  put_values 4 --w 3
  set_link 2e6 150
  before=$(carried_to_member)
  kv-cluster start "$owner"
  # Anti-entropy brings the same records meanwhile.
  assert_arrives "$owner" 4 300
}
