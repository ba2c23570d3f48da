#!/usr/bin/env bats
# Large collections through two gateways, while members pause and die. redis/large_collections.py is the checker.

load gateways
load redis_gateway

# The long test runs its clients for five minutes, which is the usual limit of a whole test.
# shellcheck disable=SC2034 # Bats reads it.
BATS_TEST_TIMEOUT=600

# start_clients MEMBERS: as in production, all connections use TCP, and the gateways route by the ring.
start_clients() {
  start_cluster "$1" --partitions 8 --encrypted
  database=redis
  kv-keyspace create "$database" --kind cp --transactions --timeout 60s
  # shellcheck disable=SC2034 # start_redis uses it.
  client_settings=$(kv-access add gateway --role write --timeout 60s)
  local endpoints=$KV_ENDPOINT ports=() name
  unset KV_ENDPOINT
  for name in gateway-1 gateway-2; do
    start_redis "$name" 15s
    ports+=("$port")
  done
  export KV_ENDPOINT=$endpoints
  touch progress
  run_script redis/large_collections.py "${ports[@]}" >clients.log 2>&1 3>&- &
  clients=$!
}

# await_commands COUNT: waits until so many more commands have succeeded. It fails if the checker has found a fault,
# or if the clients stall. The limit is for each hundred commands, because their rate depends on the machine's load.
await_commands() {
  local wanted left
  wanted=$(wc -l <progress)
  for ((left = $1; left > 0; left -= 100)); do
    wanted=$((wanted + 100))
    await 120 eval "[[ -e stop ]] || ((\$(wc -l <progress) >= $wanted))"
  done
  [[ ! -e stop ]] || wait "$clients"
}

# pause_member MEMBER COUNT, kill_member MEMBER COUNT: so many commands run during the fault, and as many after it.
pause_member() {
  kv-cluster pause "$1"
  await_commands "$2"
  kv-cluster resume "$1"
  await_commands "$2"
}

kill_member() {
  kv-cluster kill "$1"
  await_commands "$2"
  kv-cluster start "$1"
  await_commands "$2"
}

finish_clients() {
  touch stop
  wait "$clients"
  cat clients.log
}

# It pauses no member, because a transaction at a paused coordinator waits for its whole timeout.
@test "large collections lose, double and hide no write while a member dies" {
  start_clients 4
  await_commands 3000
  kill_member 2 100
  finish_clients
}

# bats test_tags=faults
@test "large collections lose, double and hide no write in five minutes of pauses and deaths" {
  start_clients 5
  local end=$((SECONDS + 300))
  while ((SECONDS < end)); do
    pause_member $((1 + RANDOM % 5)) $((100 + RANDOM % 1000))
    kill_member $((1 + RANDOM % 5)) $((100 + RANDOM % 1000))
    kv-wait --ready --timeout 60s
  done
  finish_clients
}
