#!/usr/bin/env bats
# kv-redis keeps each connection's order, and each command is atomic, as clients of another gateway see them.

load gateways
load redis_gateway

# run_scenario NAME: runs a scenario of contention.py on two gateways.
run_scenario() {
  encrypted=1 use_redis 5
  local first=$port
  start_redis second 30s
  run_script redis/contention.py "$1" "$first" "$port"
}

@test "a lock that a pipeline releases guards the pipeline's earlier writes" {
  run_scenario unlock_in_pipeline
}

@test "MGET, EXISTS and pipelined reads see no half of a command, and no later write without the earlier" {
  run_scenario read_beside_writes
}

@test "MGET and EXISTS stay atomic beyond the keys and the bytes of a transaction" {
  run_scenario read_many_beside_writes
}

@test "a closed connection's pipeline is carried out before a later command on its keys" {
  use_redis 3
  run_script redis/contention.py abandon_pipelines "$port" "$port" "$(<redis.pid)"
}

@test "TIME advances within a script" {
  use_redis 1
  local now="local function now() local t = redis.call('time') return t[1] * 1000 + math.floor(t[2] / 1000) end"
  assert_equal "$(cli eval "$now local first = now() while now() == first do end return 1" 0)" 1
}

@test "a script or MULTI that writes too much is refused before it takes the memory" {
  use_redis 1
  cli setrange page 999999 x
  cli eval "for i = 1, 1000 do redis.call('copy', 'page', 'copy:' .. i) end" 0 | grep '^LIMIT .* bytes for a transaction'
  { echo MULTI && seq -f 'COPY page copy:%g' 1000 && echo EXEC; } | cli >replies
  assert_equal "$(grep -c '^LIMIT .* bytes for a transaction' replies) $(cli dbsize)" '1000 1'
  (($(peak_mib redis) < 100)) || fail "it took $(peak_mib redis) MiB"
}

@test "a backup succeeds beside pipelined writes" {
  encrypted=1 use_redis 5
  local writer
  for writer in 1 2 3 4; do
    awk -v writer="$writer" 'BEGIN { for (n = 0; ; ++n) printf "SET %d:%d %d\r\n", writer, n % 700, n }' 3>&- |
      redis-cli -p "$port" --pipe >/dev/null 3>&- &
    started+=($!)
  done
  await 60 eval '[[ $(cli exists {1,2,3,4}:699) == 4 ]]'
  for _ in 1 2; do kv-backup --keyspace "$database" --timeout 60s backups; done 2>report
  # Catching up with them would depend on the machine's speed.
  assert_equal "$(grep -c '2800 keys' report) $(grep -c 'read again' report)" '2 0'
  assert_equal "$(kv-dump --from backups --keyspace "$database" --jsonl | wc -l)" 2800
  kill -0 "${started[@]: -4}"
}

@test "a WATCH notices a key that a script creates and deletes again" {
  use_redis 3
  local keys
  for keys in '1 scratch' '2 scratch other'; do
    printf '%s\n' 'WATCH scratch' "EVAL \"redis.call('set', KEYS[1], 1) return redis.call('del', KEYS[1])\" $keys" \
      MULTI 'INCR done' EXEC 'EXISTS done' | cli | xargs >replies
    assert_equal "$(<replies)" 'OK 1 OK QUEUED 0'
  done
}

@test "in a pipeline, only the commands on unavailable keys fail" {
  start_cluster 5 --partitions 16 --encrypted
  database=redis
  kv-keyspace create redis --kind cp
  client_settings=$(kv-access add shop --role write) start_redis redis 6s
  local number expected=()
  for number in {1..40}; do
    kv-explain --keyspace redis --json "n$number" | jq -e '.slots | contains([4, 5])' >/dev/null || expected+=("n$number")
  done
  kv-cluster kill 4
  kv-cluster kill 5
  seq -f $'INCR n%g\r' 40 | { cli --pipe || true; } >summary
  grep "errors: $((40 - ${#expected[@]})), replies: 40" summary
  assert_equal "$(cli mget "${expected[@]}" | uniq -c | xargs)" "${#expected[@]} 1"
}

# bats test_tags=libraries
@test "the frameworks write, read and flush 10,000 keys of a cache, and leave the sessions alone" {
  encrypted=1 use_redis 5
  kv-keyspace create "$database-cache" --kind cp --ttl 7d
  database+=,$database-cache
  start_redis shop 30s "caches = \"${database#*,}\""
  cli set session 1
  /usr/bin/python3 "$BATS_TEST_DIRNAME/redis/bulk_cache.py" "$port"
  php "$BATS_TEST_DIRNAME/redis/bulk_cache.php" "$port"
  ruby "$BATS_TEST_DIRNAME/redis/bulk_cache.rb" "$port"
  assert_equal "$(cli get session) $(cli -n 1 dbsize)" '1 0'
}
