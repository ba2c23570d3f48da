#!/usr/bin/env bats
# The commands of a set-up as a script runs them on every host: early, at the same time, and repeatedly.

load mistakes

@test "kv-init waits for its members, and with --if-absent several runs create one cluster" {
  start_cluster 3 --partitions 4 --encrypted
  local member arguments=(--partitions 4) runs=()
  for member in 1 2 3; do
    arguments+=(--member "$member=$(sed -n '/^\[gossip\]/,/^endpoint/ s/^endpoint = "\(.*\)"$/\1/p' \
      "$KV_CLUSTER_DIR/member-$member/kv.toml")")
    kv-cluster stop "$member"
    kv-cluster wipe "$member"
  done
  for member in 1 2 3; do
    kv-init --if-absent --json --timeout 2m "${arguments[@]}" >"made-$member" 3>&- &
    runs+=($!)
    kv-cluster start "$member"
  done
  for member in 0 1 2; do wait "${runs[member]}"; done
  assert_equal "$(jq -r .cluster made-* | sort -u | wc -l)" 1

  kv-cluster kill 1
  assert_equal "$(kv-init --if-absent --json --timeout 2m "${arguments[@]}" | jq .cluster)" "$(jq .cluster made-1)"
  assert_exit 2 kv-init --if-absent --timeout 2m "${arguments[@]/#4/8}"
  assert_message 'has 4 partitions, not 8'
  assert_exit 2 kv-init --if-absent --timeout 2m "${arguments[@]/#3=/7=}"
  assert_message 'is member 3, not 7'
  assert_exit 2 kv-init --timeout 2m "${arguments[@]:4}"
  assert_message 'belongs to cluster'
}

# at_once COMMAND…: runs it three times at the same time. All runs must succeed.
at_once() {
  local run runs=()
  for run in 1 2 3; do
    "$@" >"out-$run" 3>&- &
    runs+=($!)
  done
  for run in "${runs[@]}"; do wait "$run"; done
}

@test "kv-keyspace create --if-absent accepts the same keyspace, and names each difference" {
  use_shared_cluster 4 --partitions 4 --encrypted
  local name=$KV_KEYSPACE.a same=(--strict --w all --ttl 1h --group-by / --bytes-max 1GiB)
  at_once kv-keyspace create "$name" --if-absent --json --timeout 60s "${same[@]}"
  assert_equal "$(jq .id out-* | sort -u | wc -l)" 1
  kv-keyspace create "$name" --if-absent "${same[@]}" --n 3 --r quorum
  assert_exit 2 kv-keyspace create "$name" "${same[@]}"
  assert_exit 2 kv-keyspace create "$name" --if-absent "${same[@]}" --n 2 --r 1 --lww
  assert_message '--n is 3, not 2; --r is 2, not 1; --lww is off, not on'
  assert_exit 2 kv-keyspace create "$name" --if-absent --kind cp --transactions
  assert_message "--kind is ap, not cp; --strict is on, not off; --ttl is 1h, not 0"
  assert_message "--bytes-max is 1GiB, not 0"
  assert_message "--group-by is 1 × '/', not none"
  assert_exit 2 kv-keyspace alter "$name" --if-absent --w 1
}

@test "a client's file is made without a cluster, and its public key is registered later, any number of times" {
  use_shared_cluster 4 --partitions 4 --encrypted
  kv-access new-client early --endpoint tcp://127.0.0.1:1 >early.toml
  assert_equal "$(stat -c %a early.toml)" 600
  local key as_client=(env -u KV_KEY_FILE KV_CONFIG=early.toml)
  key=$(kv-access public-key --config early.toml)
  assert_exit 7 "${as_client[@]}" kv-put key value
  at_once kv-access add early --role write --public-key "$key" --if-absent --timeout 60s
  assert_file_empty out-1
  "${as_client[@]}" kv-put key value

  assert_exit 2 kv-access add early --role write --public-key "$key"
  assert_exit 2 kv-access add early --keyspace-only default --if-absent
  assert_message 'role is write, not read; list of keyspaces is all, not default'
  kv-access new-client early >other.toml
  assert_exit 2 kv-access add early --role write --if-absent --public-key "$(kv-access public-key --config other.toml)"
  assert_message "public key is $key, not"
  kv-access add late --if-absent >late.toml 2>said
  grep -q 'a second run would empty this file' said
  kv-access add late --if-absent >>late.toml 2>said
  grep -q 'no file is printed' said
  assert_equal "$(env -u KV_KEY_FILE KV_CONFIG=late.toml kv-get key)" value
  assert_exit 2 sh -c 'kv-access add later --if-absent >>late.toml'
  assert_message 'the output file is not empty'
  assert_exit 2 sh -c 'kv-access add late --if-absent >late.toml'
  assert_message 'the output file is empty'
  assert_exit 2 sh -c 'kv-access add late --if-absent >>late.toml'
  assert_exit 2 kv-access add twin --public-key "$key"
  assert_exit 2 kv-access add zero --public-key "$(printf '0%.0s' {1..64})"
  assert_message 'not a valid Curve25519 key'
  sed -i "s/^cluster_key = .*/cluster_key = \"$(printf '0%.0s' {1..64})\"/" early.toml
  assert_exit 2 "${as_client[@]}" kv-get key
}

@test "kv-member add --if-absent accepts the same member, and names a difference" {
  use_shared_cluster 4 --partitions 4 --encrypted
  local gossip
  gossip=$(kv-config --config "$KV_CLUSTER_DIR/member-4/kv.toml" gossip.endpoint | cut -f 2)
  kv-member add "4=$gossip" --if-absent --wait
  assert_exit 2 kv-member add "4=$gossip" --yes
  assert_exit 2 kv-member add "3=$gossip" --if-absent --weight 2 --standby
  assert_message "not $gossip; weight is 1, not 2; --standby is off, not on"
  assert_exit 2 kv-member add "5=$gossip" --if-absent --yes
  assert_message 'is member 4, not 5'
  assert_exit 2 kv-member remove 4 --if-absent --yes
}
