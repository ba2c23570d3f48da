#!/usr/bin/env bats
# Backups and dumps beside running transactions, over TCP with keys, on more members than replicas.

load gateways
load redis_gateway

export KV_TIMEOUT=60s

# start_bank OTHER_KEYS: twenty clients transfer money from now on. The total of all accounts is 0.
start_bank() {
  start_cluster 5 --partitions 16 --encrypted
  kv-keyspace create bank --kind cp --transactions >/dev/null
  seq -f "other:%g"$'\t'"$(printf %0400d 0)" "$1" | kv-put --keyspace bank --tsv
  # The gateway's coordinators stay up, so that no transfer is in doubt.
  database=bank client_settings=$(kv-access add tellers --role write) \
    KV_ENDPOINT=$(cut -d , -f 1,2 <<<"$KV_ENDPOINT") start_redis redis 60s
  start_transfers
  await 60 eval '(($(kv-scan --keyspace bank --prefix account: --count) > 100))'
}

start_transfers() {
  rm -f stop
  run_script redis/transfers.py "$port" 3>&- &
  tellers=$!
  started+=("$tellers")
}

stop_transfers() {
  touch stop
  wait "$tellers"
}

# The kill itself may leave a transfer in doubt, so none runs at that moment.
lose_member() {
  stop_transfers
  kv-cluster kill 5
  start_transfers
}

# assert_dump_has_total: restores the dump on stdin into a new keyspace, whose name is then in `copy`.
assert_dump_has_total() {
  copy=copy$((++copies))
  kv-keyspace create "$copy" >/dev/null
  kv-restore --keyspace "$copy"
  assert_equal "$(kv-scan --keyspace "$copy" --prefix account: | awk '{ sum += $2 } END { print (NR > 100), sum }')" '1 0'
}

# assert_restores_total: checks the accounts of the newest backup.
assert_restores_total() {
  kv-dump --from backups --keyspace bank --prefix account: >accounts
  assert_dump_has_total <accounts
  kv-keyspace drop "$copy" --yes >/dev/null
}

# back_up_times COUNT: every third backup is a full one.
back_up_times() {
  local number incremental
  for ((number = 0; number < $1; ++number)); do
    ((number % 3 == 0)) && incremental= || incremental=--incremental
    kv-backup --whole-transactions --keyspace bank --keep 2 $incremental --json backups >made
    jq -e '.keyspaces[0].whole_transactions' made
    assert_equal "$(kv-dump --from backups --keyspace bank --jsonl | wc -l)" "$(jq '.keyspaces[0].keys' made)"
    assert_restores_total
  done
}

@test "full and incremental backups beside transfers have the right total, also with a member down" {
  start_bank 5000
  back_up_times 3
  lose_member
  back_up_times 2
  stop_transfers
  kv-backup --verify --whole-transactions backups
}

@test "a reader's dumps beside transfers have the right total, and no key outside their prefix" {
  start_bank 2000
  kv-access add auditor --role read --keyspace-only bank >auditor.toml
  chmod 600 auditor.toml
  local prefix
  for prefix in '' account: account: account:; do
    kv-dump --config auditor.toml --keyspace bank --prefix "$prefix" >dump
    assert_dump_has_total <dump
  done
  kv-dump --config auditor.toml --keyspace bank --prefix other: 2>err >dump
  stop_transfers
  kv-dump --keyspace bank --prefix other: | cmp - dump
}

# bats test_tags=faults,heavy
@test "fifty backups beside twenty clients, ten of them with a member down" {
  start_bank 20000
  back_up_times 40
  lose_member
  back_up_times 10
  stop_transfers
}

# stop_in_scan FIND_FILE COMMAND…: stops a new COMMAND in its scan, and sets `reader` to its pid.
# FIND_FILE prints the file into which the command scans.
stop_in_scan() {
  local file=
  "${@:2}" >output 3>&- &
  reader=$!
  started+=("$reader")
  while [[ ! -s $file ]] && kill -0 "$reader"; do file=$("$1") || true; done
  kill -STOP "$reader" && [[ -s $file ]] && ! grep -qsa other:9999 "$file" && return
  kill -CONT "$reader" || true
  wait "$reader"
  return 1
}

file_of_backup() { echo backups/.kv-backup-partial/bank.dump; }
file_of_dump() { find "/proc/$reader/fd" -lname '*/kv-dump.*' -print -quit; }

restart_majority_and_finish() {
  local member
  for member in 3 4 5; do
    kv-cluster stop "$member" kv-node
    kv-cluster start "$member" kv-node
    kv-wait --ready
  done
  kill -CONT "$reader"
  wait "$reader"
}

@test "a dump reads the partitions again whose majority has restarted during its scan" {
  start_bank 30000
  await 120 stop_in_scan file_of_dump kv-dump --keyspace bank
  restart_majority_and_finish
  stop_transfers
  assert_dump_has_total <output
  assert_equal "$(kv-scan --keyspace "$copy" --prefix other: --count)" 30000
}

@test "a backup reads the partitions again whose majority has restarted during its scan" {
  start_bank 30000
  await 120 stop_in_scan file_of_backup kv-backup --whole-transactions --keyspace bank backups
  restart_majority_and_finish
  assert_restores_total
  assert_equal "$(kv-dump --from backups --keyspace bank --prefix other: --jsonl | wc -l)" 30000
  assert_equal "$(find backups -name '.*')" ''
  stop_transfers
}
