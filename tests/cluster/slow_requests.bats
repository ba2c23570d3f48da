#!/usr/bin/env bats
# Requests whose values need more time on a slow link than their timeout has. The timeouts are the
# subject, and the link is a process that must not stall, so these tests run alone.

# bats file_tags=slow-links,heavy

load networks

# The bounds on bytes assume that anti-entropy comes no more often than in production.
export KV_TIMER_SPEEDUP=1

setup_slow_member() { # COUNT: the last member is behind a link of 2 Mbit/s with 150 ms of delay.
  own_host
  start_cluster "$1" --netns --partitions 4
  put_behind_link "$1"
  near=(--endpoint "$(endpoint_of 1 coordinator)")
  head -c $((700 * 1024)) /dev/urandom >value
}

@test "a client behind a slow link puts, gets and scans a large value" {
  setup_slow_member 1
  set_link 2e6 150
  head -c $((1000 * 1024)) /dev/urandom >value
  before=$(carried_to_member)
  kv-put key --file value
  assert [ $(($(carried_to_member) - before)) -lt $((1300 * 1024)) ]
  kv-get --timeout 2500ms key | cmp - value
  kv-scan --timeout 2500ms --jsonl | jq -r .value_b64 | base64 -d | cmp - value
}

@test "a replica behind a slow link takes a large value, which is sent once" {
  setup_slow_member 2
  kv-keyspace create cp --kind cp
  kv-wait --settled
  # Anti-entropy may send a value that is still on its way, and the kernel goes on with that after kv-repair has ended.
  kv-cluster stop 1 kv-repair
  kv-cluster stop 2 kv-repair
  set_link 2e6 150
  # The first value may be sent again before the link is known to be slow. The small put waits behind that copy.
  kv-put "${near[@]}" --timeout 2500ms --w all --strict first --file value
  kv-put "${near[@]}" --timeout 30s --w all --strict small value
  for options in '--w all --strict' '--keyspace cp'; do
    before=$(carried_to_member)
    # shellcheck disable=SC2086 # Several words.
    kv-put "${near[@]}" --timeout 2500ms $options key --file value
    assert [ $(($(carried_to_member) - before)) -lt $((1000 * 1024)) ]
  done
  kv-get "${near[@]}" --timeout 2500ms --keyspace cp key | cmp - value
  kv-cluster start 1 kv-repair
  kv-cluster start 2 kv-repair
  kv-put "${near[@]}" --timeout 2500ms --w all --strict beside-repairs --file value
  kv-wait --settled
}

@test "the only replica is behind a slow link: puts, gets and scans of a large value succeed" {
  setup_slow_member 2
  kv-keyspace create one --n 1 --strict
  kv-wait --settled
  export KV_KEYSPACE=one
  for key in a b c d e f g h i j k l m n o p; do
    [[ $(kv-explain --json "$key" | jq -r '.slots[0]') != 2 ]] || break
  done
  set_link 2e6 150
  before=$(carried_to_member)
  kv-put "${near[@]}" --timeout 2500ms "$key" --file value
  kv-get "${near[@]}" --timeout 2500ms "$key" | cmp - value
  kv-scan "${near[@]}" --timeout 2500ms --jsonl | jq -r .value_b64 | base64 -d | cmp - value
  assert [ $(($(carried_to_member) - before)) -gt $((700 * 1024)) ]
}

@test "a frozen member behind a slow link still makes requests time out" {
  setup_slow_member 2
  kv-put --w all key value
  set_link 2e6 150
  kv-cluster pause 2 kv-node
  assert_exit 3 timeout 100 kv-get "${near[@]}" --timeout 2s --r all --strict key
  assert_fails timeout 100 kv-put "${near[@]}" --timeout 2s --w all --strict key --file value
  kv-cluster resume 2 kv-node
}

@test "a map of 16,384 partitions is agreed on and spread over a slow link" {
  own_host
  start_cluster 3 --netns --partitions 16384
  put_behind_link 3
  kv-cluster stop 2 kv-gossip
  set_link 1e6 150
  before=$(carried_to_member)
  kv-keyspace create sessions --endpoint "$(endpoint_of 1 coordinator)"
  has_it() { kv-keyspace list --endpoint "$(endpoint_of 3 coordinator)" | grep -q sessions; }
  await 60 has_it
  # The map has 300 KB. It comes once to be accepted, and once when it is decided.
  assert [ $(($(carried_to_member) - before)) -lt 1300000 ]
  kv-keyspace alter sessions --strict --endpoint "$(endpoint_of 1 coordinator)"
}

@test "slow readers of large values take turns within a coordinator's memory, and none is closed" {
  export KV_COORDINATOR_MEMORY=128MiB KV_VALUE_BYTES_MAX=8MiB
  setup_slow_member 1
  head -c 8000000 /dev/urandom >value
  kv-put key --file value
  set_link 1e8 5
  local reader readers=()
  for reader in {1..24}; do
    in_background kv-get --timeout 2m key >"got.$reader"
    readers+=("${helpers[-1]}")
  done
  for reader in {1..24}; do
    wait "${readers[reader - 1]}"
    cmp value "got.$reader"
  done
  kv-metrics >metrics
  grep -q '^kv_coordinator_busy{.*} [1-9]' metrics
  grep -q '^kv_coordinator_connections_dismissed_total{.*} 0$' metrics
  awk '$1 == "VmHWM:" { print; exit $2 > 128 * 1024 }' \
    "/proc/$(kv-cluster pids | awk '$2 == "kv-coordinator" { print $3 }')/status"
}
