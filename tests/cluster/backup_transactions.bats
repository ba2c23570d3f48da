#!/usr/bin/env bats
# Backups beside running transactions, over TCP with keys, on more members than replicas.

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

# assert_restores_total: restores the accounts of the newest backup into a keyspace of their own.
assert_restores_total() {
  local copy=copy$((++copies))
  kv-keyspace create "$copy" >/dev/null
  kv-dump --from backups --keyspace bank --prefix account: | kv-restore --keyspace "$copy"
  assert_equal "$(kv-scan --keyspace "$copy" | awk '{ sum += $2 } END { print (NR > 100), sum }')" '1 0'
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

# bats test_tags=faults,heavy
@test "fifty backups beside twenty clients, ten of them with a member down" {
  start_bank 20000
  back_up_times 40
  lose_member
  back_up_times 10
  stop_transfers
}

# Stops a new kv-backup in its scan, and sets `backup` to its pid.
stop_backup_in_scan() {
  local dump=backups/.kv-backup-partial/bank.dump
  kv-backup --whole-transactions --keyspace bank backups 3>&- &
  backup=$!
  started+=("$backup")
  while [[ ! -s $dump ]] && kill -0 "$backup"; do :; done
  kill -STOP "$backup" && [[ -s $dump ]] && ! grep -qsa other:9999 "$dump" && return
  kill -CONT "$backup" || true
  wait "$backup"
  return 1
}

@test "a backup reads the partitions again whose majority has restarted during its scan" {
  start_bank 30000
  await 120 stop_backup_in_scan
  local member
  for member in 3 4 5; do
    kv-cluster stop "$member" kv-node
    kv-cluster start "$member" kv-node
    kv-wait --ready
  done
  kill -CONT "$backup"
  wait "$backup"
  assert_restores_total
  assert_equal "$(kv-dump --from backups --keyspace bank --prefix other: --jsonl | wc -l)" 30000
  assert_equal "$(find backups -name '.*')" ''
  stop_transfers
}
