#!/usr/bin/env bats
# What people ask a running cluster: status, ring, explain, waiting, repair and top.

load commands

@test "kv-status: a row for each member, with the columns that are promised" {
  use_shared_cluster
  # The creation of this test's keyspace was the last change of the map.
  local epoch
  epoch=$(kv-keyspace show "$KV_KEYSPACE" | awk 'NR == 2 { print $7 }')
  assert_exit 0 kv-status
  run cat out
  assert_line --index 0 --regexp "^cluster [0-9a-f]{32} epoch $epoch partitions 64 members 3\$"
  assert_line --index 1 --regexp \
    '^MEMBER +DC +HOST +SEEN +DAEMONS +EPOCH +SLOTS +KEYS +DISK +HINTS +OWED +REFILLING +PROVEN +RECLAIMABLE +RELEASE$'
  assert_equal "$(wc -l <out)" 5
  for member in 1 2 3; do
    assert_equal "$(column SEEN "$member")" alive
    assert_equal "$(column DAEMONS "$member")" 4/4
    assert_equal "$(column HOST "$member")" "h$member"
    assert_equal "$(column SLOTS "$member")" 64
    assert_equal "$(column HINTS "$member")" 0
  done
  assert_exit 0 kv-status --json
  assert_equal "$(field epoch out)" "$epoch"
  assert_equal "$(field members.2.member out)" 3
  assert_equal "$(field members.2.seen.alive out)" 2
  assert_equal "$(field members.0.daemons.kv-repair out)" true
  assert_equal "$(field disagreements out)" '[]'
  # Each partition, as kv-explain tells it of a key's.
  await 30 eval "kv-status --json | jq -e '.proofs | length == 64 and all(.seconds_since_proven_equal != null)'"
  await 30 eval "kv-explain --json k | jq -e '.seconds_since_proven_equal >= 0'"
}

@test "kv-ring: 64 partitions of three members fit a terminal" {
  use_shared_cluster
  assert_exit 0 kv-ring
  assert [ "$(wc -l <out)" -le 24 ]
  run awk 'length > 80' out
  assert_output ''
  # Every partition stands there once, with three owners.
  assert_equal "$(grep -oE '[123],[123],[123]' out | wc -l)" 64
  assert_exit 0 kv-ring --json
  assert_equal "$(field placements.0.rows.63.partition out)" 63
  assert_equal "$(field placements.0.n out)" 3
}

@test "kv-explain: a key that is there, and one that is not" {
  # On a new cluster, one key is not worth a flush.
  start_cluster 3 --partitions 4
  local key=cart:7
  kv-put "$key" hello --w 3
  assert_exit 0 kv-explain "$key"
  grep -qx "key $key" out
  assert_equal "$(grep -cE '^[123] +slot-[012] +memtable .* 1 +\[s[123]:1\] +-$' out)" 3
  assert_equal "$(grep -c ' 5 bytes at ' out)" 3
  assert_exit 0 kv-explain --json "$key"
  assert_equal "$(field slots_differ out)" false
  assert_equal "$(field key out)" "\"$key\""
  assert_exit 0 kv-explain nothing
  assert_equal "$(grep -c nowhere out)" 3
  assert_exit 0 kv-explain --json $'\xff'
  assert_equal "$(field key_b64 out)" '"/w=="'
}

@test "kv-explain: bad keys and keyspaces" {
  use_shared_cluster
  assert_exit 2 kv-explain ''
  assert_message 'a key has 1 to 1024 bytes'
  assert_exit 2 kv-explain "$(printf 'x%.0s' {1..1025})"
  assert_exit 2 kv-explain --keyspace nowhere k
  assert_message 'there is no keyspace nowhere'
  assert_exit 2 kv-explain
}

@test "kv-repair-now: all copies are proven equal" {
  use_shared_cluster
  seq 1 50 | sed 's/.*/key-&\tvalue-&/' | kv-put --tsv 2>err
  assert_exit 0 kv-repair-now --json
  assert_equal "$(field copies out)" 192
  assert_exit 0 kv-repair-now --member 2 --partition 3
  assert_exit 0 kv-repair-now --show --json
  assert_equal "$(jq length out)" 192
  assert_exit 1 kv-repair-now --member 9
  assert_exit 1 kv-repair-now --partition 64
}

# A healthy cluster does not report the fields that describe faults, so their names are looked up in the code that writes them.
decoded_fields_exist() {
  local field source
  echo value | kv-put key || return
  "${KV_BIN:-$project/build}/tests/cluster/kv_unreported_fields" >fields || return
  while read -r field; do
    case $field in
      # The writer and the decoder take these names from the same row of a table.
      *.displaced | *.has_clone | *.misrouted | *.strangers | *.other_key | *.connection_limit) continue ;;
      gossip.store_error | gossip.store_is_retried | gossip.silent_seeds | gossip.unreachable | gossip.other_cluster) continue ;;
      *.misrouted.meant) source=service/identity.cc ;;
      *.misrouted.answered) source=protocol/status_fields.h ;;
      coordinator.stalling.* | coordinator.avoided.*) source=coordinator/coordinator_reports.cc ;;
      gossip.other_cluster.*) source=gossip/gossip_reports.cc ;;
      node.copies_refilling.* | node.size_limits.*) source=node/node_verbs.cc ;;
      repair.purge_obstacles.*) source=repair/repair_service.cc ;;
      *.copies_*.*) source=ring/ring_report.h ;;
      node.oldest_intents.*) source=node/maintenance/intent_search.cc ;;
      not_reached_by | time_is_disputed | members.settings_differ | members.too_old | members.silent_seconds) source=coordinator/admin_desk.cc ;;
      *) fail "no daemon reports $field" || return ;;
    esac
    grep -qF "\"${field##*.}\"" "$project/libkv/$source" || fail "$source does not write $field" || return
  done <fields
}

@test "kv-status: the daemons report each field that is decoded" {
  use_shared_cluster
  await 20 decoded_fields_exist
}

@test "kv-top: rates and latencies of each member" {
  use_shared_cluster
  kv-bench --workload load --records 200 >out
  kv-bench --workload a --records 200 --clients 4 --rate 200 --seconds 120 >bench 3>&- &
  local load=$!
  assert_exit 0 kv-top --interval 200ms --count 2
  assert_equal "$(grep -c ^MEMBER out)" 2
  # An interval in which the disk stalls has no puts.
  shows_puts() { kv-top --interval 200ms --count 1 --json >out && jq -e 'any(.[]; .puts_measured > 0 and .put_us_p99 > 0)' out; }
  await 30 shows_puts
  kill "$load"
  wait "$load" || true
  assert_equal "$(jq -c '[.[].member]' out)" '[1,2,3]'
  assert_exit 2 kv-top --count -1
  assert_exit 2 kv-top --count 0
  assert_exit 0 kv-top --interval 0 --count 1
  assert_exit 2 kv-top --interval 0 --count 1 --keys
}

@test "kv-ring --svg: a picture that any viewer takes" {
  use_shared_cluster
  assert_exit 2 kv-ring --svg --json
  assert_exit 0 kv-ring --svg
  /usr/bin/python3 -c 'import sys, xml.dom.minidom as x
assert len(x.parse(sys.argv[1]).getElementsByTagName("path")) > 3' out
}

@test "kv-wait: needs one condition" {
  assert_exit 2 kv-wait
  assert_message 'exactly one of --ready, --settled and --idle'
  assert_exit 2 kv-wait --ready --settled
}

@test "nobody listening: exit 3, with the endpoints that were tried" {
  export KV_ENDPOINT=ipc://$BATS_TEST_TMPDIR/none-1,ipc://$BATS_TEST_TMPDIR/none-2
  for each in 'kv-status' 'kv-ring' 'kv-explain k' 'kv-keyspace list' 'kv-keyspace create x' \
    'kv-bench'; do
    # shellcheck disable=SC2086 # Words.
    await_message 3 none-2 $each --timeout 200ms
    assert_message "$BATS_TEST_TMPDIR/none-1"
    assert_message "$BATS_TEST_TMPDIR/none-2"
  done
  local message="kv-wait: the time was over: no coordinator answered: ${KV_ENDPOINT%,*}: cannot connect"
  await_message 1 "$message" kv-wait --ready --timeout 300ms
  assert_message "$message"
}

@test "a full disk under stdout is exit 8" {
  [[ -e /dev/full ]] || skip 'no /dev/full'
  use_shared_cluster
  for each in 'kv-status' 'kv-ring' 'kv-explain k' 'kv-keyspace list'; do
    local code=0
    # shellcheck disable=SC2086 # Words.
    $each >/dev/full 2>err || code=$?
    assert_equal "$code" 8
  done
}
