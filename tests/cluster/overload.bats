#!/usr/bin/env bats
# Clients that send too much, over TCP with keys. tests/bench/overload measures rates and latencies.

load networks

# start_shop MEMBERS [OPTION…]: the keyspace `files` has values of 1 MB, which the client `export` may use.
start_shop() {
  start_cluster "$@" --encrypted --partitions 8
  kv-keyspace create files --kind cp
  (umask 077 && kv-access add export --role write >export.toml && kv-access add shop --role write >shop.toml)
  kv-wait --ready
  kv-bench --workload load --keyspace files --records "${records:-1}" --value-bytes 1000000
}

as=(env -u KV_ENDPOINT -u KV_KEY_FILE)

# begin_flood [OPTION…]
begin_flood() {
  in_background "${as[@]}" KV_CONFIG=export.toml kv-bench --keyspace files --records "${records:-1}" --value-bytes 1000000 \
    --clients 1500 --seconds 300 "$@" >/dev/null 2>&1
  flooder=${helpers[-1]}
}

# assert_peak DAEMON MIB
assert_peak() {
  kv-cluster pids | awk -v daemon="kv-$1" '$2 == daemon { print "/proc/" $3 "/status" }' |
    xargs awk -v most="$2" '$1 == "VmHWM:" && $2 > most * 1024 { print; exit 1 }'
}

# is_above METRIC NUMBER: its sum over all members is.
is_above() {
  kv-metrics | awk -v name="$1{" -v least="$2" 'index($1, name) == 1 { sum += $2 } END { exit sum <= least }'
}

# bats test_tags=heavy
@test "a flood fails no other client, and kv-status and kv-top lead to its client and key" {
  start_shop 3
  kv-keyspace create locks --kind cp
  (umask 077 && kv-access add guest --role read --keyspace-only default >guest.toml)
  stop_pauses
  begin_flood --workload get --connections 8
  await 60 eval 'kv-status --check | grep "overloaded: .* is from client export;.* next: kv-top --clients"'
  "${as[@]}" KV_CONFIG=shop.toml kv-lock --keyspace locks job -- \
    kv-bench --workload put --records 3 --rate 50 --clients 100 --seconds 3
  assert_equal "$(kv-top --clients --count 1 | awk 'NR == 2 || NR == 3 { print $1 }' | xargs)" 'export shop'
  assert_equal "$(kv-top --keys --count 1 | awk 'NR == 2 { print $1, $5, $6, $7 }')" 'export get files bench:000000000000'
  kv-top --slow --count 1 --json | jq -e 'any(.client == "export" and .waited_for == "client-queue")'
  "${as[@]}" KV_CONFIG=guest.toml kv-top --keys --count 1 --json | jq -e 'length > 0 and all(.keyspace == "default")'
  "${as[@]}" KV_CONFIG=guest.toml kv-top --slow --count 1 --json | jq -e 'all(.keyspace == "default")'
  grep 'overloaded client=export' "$KV_CLUSTER_DIR"/member-*/kv-coordinator.log
  kill -KILL "$flooder"
  await 60 kv-status --check
}

@test "kv-top --slow names the replica that a request has waited for" {
  start_cluster 3 --partitions 4
  kv-put --w all key secret-value
  stop_pauses
  kv-cluster pause 3 kv-node
  in_background kv-get --r all --timeout 60s key
  await 30 eval 'kv-top --slow --count 1 | grep "replica-3 .* get  *default  *key$"'
  kv-top --slow --count 1 --json >slow
  assert_exit 1 grep secret-value slow
  assert_exit 2 kv-top --slow --keys
}

@test "the log names the client of an admin change, and of denials at a bounded rate" {
  start_shop 1
  (umask 077 && kv-access add deployer --role admin >deployer.toml)
  for _ in {1..10}; do assert_exit 7 "${as[@]}" KV_CONFIG=shop.toml kv-keyspace drop files --yes; done
  "${as[@]}" KV_CONFIG=deployer.toml kv-keyspace drop files --yes
  await 30 has_logged 1 kv-coordinator 'admin_change client=deployer change=.*files dropped.* outcome=ok'
  await 30 eval '(($(kv-cluster log 1 kv-coordinator | grep -c "denied client=shop") > 1))'
  logged=$(kv-cluster log 1 kv-coordinator | grep -c 'denied client=shop')
  ((logged < 10))
  is_above kv_coordinator_denied_total 9
}

@test "a key that nears the limit of siblings is counted and logged" {
  start_cluster 1 --partitions 4
  head -c 800000 /dev/zero >value
  for _ in 1 2; do kv-put --sibling crowded <value; done
  assert_exit 1 is_above kv_node_puts_near_sibling_limit_total 0
  kv-put --sibling crowded <value
  is_above kv_node_puts_near_sibling_limit_total 0
  await 30 has_logged 1 kv-node 'many_siblings keyspace=default key=crowded siblings=3'
}

# bats test_tags=floods, heavy
@test "daemons stay within their memory under gets from disk, and beside clients that stop reading" {
  keep_cluster_on_disk
  export KV_COORDINATOR_MEMORY=128MiB
  records=200
  start_shop 3 --set node.memory=128MiB
  begin_flood --workload get --connections 60 --timeout 5m
  await 120 is_above kv_coordinator_ok 1000
  kill -STOP "$flooder"
  await 120 is_above kv_coordinator_connections_dismissed_total 0
  assert_equal "$("${as[@]}" KV_CONFIG=shop.toml kv-get --keyspace files bench:000000000001 | wc -c)" 1000000
  kill -KILL "$flooder"
  assert_peak node 128
  assert_peak coordinator 128
}

# bats test_tags=floods, heavy
@test "contended transactions take turns instead of aborting each other" {
  start_cluster 3 --partitions 8
  kv-keyspace create orders --kind cp --transactions
  kv-bench --keyspace orders --workload pair --records 6 --clients 96 --seconds 5 --timeout 60s --json >result
  assert_exit 1 is_above kv_coordinator_transaction_conflicts_total "$(jq '.operations / 10' result)"
}

# bats test_tags=floods, heavy
@test "five hundred watchers of one large key all get its new value without an error" {
  start_shop 3
  kv-put --keyspace files page old
  for watcher in {1..500}; do
    in_background "${as[@]}" KV_CONFIG=shop.toml kv-watch --timeout 30s --keyspace files page >"seen.$watcher" 2>>errors
  done
  have_seen() { [[ $(grep -l "$1" seen.* | wc -l) == 500 ]]; }
  await 120 have_seen old
  { printf fresh && head -c 300000 /dev/zero | tr '\0' x; } | kv-put --keyspace files page
  await 120 have_seen fresh
  assert_equal "$(sort -u errors)" ''
  assert_exit 1 is_above kv_coordinator_unavailable 0
}
