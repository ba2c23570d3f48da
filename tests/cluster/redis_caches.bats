#!/usr/bin/env bats
# kv-redis under the patterns of web frameworks: atomic MULTI, limits, large tags, and caches.

load gateways
load redis_gateway

@test "an update that a MULTI stores together with its unlock is never lost" {
  encrypted=1 use_redis 5
  local first=$port
  start_redis second 30s
  run_script redis/contention.py unlock_in_multi "$first" "$port"
}

@test "a script gets its turn at keys that another gateway writes all the time" {
  encrypted=1 use_redis 5
  local first=$port
  start_redis second 30s
  run_script redis/contention.py script_on_busy_keys "$first" "$port"
}

@test "refusals for limits, and a MULTI that is not atomic, are logged with their cures and counted" {
  local metrics
  metrics=$(free_port)
  use_redis 1
  seq 2050 | xargs redis-cli -p "$port" mset | grep '^LIMIT .*redis.caches'
  start_redis cache 30s "metrics = \"tcp://127.0.0.1:$metrics\"" "caches = \"$database\""
  cli setrange page 2000000 x | grep '^LIMIT string exceeds maximum allowed size'
  head -c 30000000 /dev/zero | cli -x set page | grep '^LIMIT Protocol error: invalid bulk length'
  assert_equal "$(seq 2050 | xargs redis-cli -p "$port" mset)" OK
  await 20 grep 'limit_reached.* limit=value_bytes .*raise value_bytes_max' cache.log
  await 20 grep 'not_atomic.* reason=too_large .*within the limits' cache.log
  curl -fsS "http://127.0.0.1:$metrics/metrics" >page
  grep -qx 'kv_redis_limit_refusals_total{limit="value_bytes"} 1' page
  grep -qx 'kv_redis_limit_refusals_total{limit="request"} 1' page
  grep -qx 'kv_redis_not_atomic_total{reason="too_large"} 1' page
}

# bats test_tags=libraries
@test "phpredis throws for every limit" {
  use_redis 1
  php "$BATS_TEST_DIRNAME/redis/limits.php" "$port"
}

@test "one script deletes a thousand entries that are too large to be read together, and updates their tag" {
  encrypted=1 use_redis 5
  local keys
  mapfile -t keys < <(seq -f entry:%g 1000)
  printf "%s\t$(printf %06000d 0)\n" "${keys[@]}" | kv-put --tsv --keyspace "$database" --timeout 60s
  cli sadd tag "${keys[@]}" other
  assert_equal "$(cli eval "for _, key in ipairs(KEYS) do redis.call('del', key) redis.call('srem', 'tag', key) end
    return 1" 1000 "${keys[@]}")" 1
  assert_equal "$(cli keys '*') $(cli smembers tag)" 'tag other'
}

@test "a cache expires keys that have no expiry, and lets a script flush any number of them" {
  encrypted=1 use_redis 5
  local flush="for _, key in ipairs(redis.call('keys', 'page:*')) do redis.call('del', key) end return 1"
  seq -f $'SET page:%g old\r' 1500 | cli --pipe
  cli eval "$flush" 0 | grep '^LIMIT at most 1024 keys.*redis.caches'
  await 20 grep 'limit_reached.*redis.caches' redis.log
  assert_equal "$(cli dbsize)" 1500

  local undeclared=$port
  start_redis cache 30s "caches = \"$database\""
  grep -q "cache_without_ttl.*kv-keyspace alter $database --ttl" cache.log
  kv-keyspace alter "$database" --ttl 1h
  await 30 eval "redis-cli -p $undeclared get page:1 | grep '^MISCONF .*redis.caches'"
  await 20 grep 'misconfigured.*has a ttl' redis.log
  await 30 eval 'cli set probe 1 ex 99999 >/dev/null && (($(cli ttl probe) <= 3600))'
  cli del probe
  assert_equal "$(cli eval "$flush" 0) $(cli dbsize)" '1 0'
  assert_equal "$(cli set page forever) $(cli ttl page)" 'OK -1'

  kv-keyspace alter "$database" --ttl 2s
  start_redis brief 30s "caches = \"$database\""
  assert_equal "$(cli set page forever) $(cli set long x ex 99999) $(cli sadd tag page)" 'OK OK 1'
  await 30 eval '[[ $(cli exists page long tag) == 0 ]]'
}

@test "an entry that is stored during a flush does not outlive its tag, even if the gateway dies after the commit" {
  encrypted=1 use_redis 5
  kv-keyspace alter "$database" --ttl 1h
  start_redis doomed 30s "caches = \"$database\""
  local doomed=$port
  start_redis survivor 30s "caches = \"$database\""
  local survivor=$port
  run_script redis/contention.py kill_after_flush_commit "$doomed" "$survivor" "$(<doomed.pid)"
  await 60 eval "[[ -z \$(kv-scan --keyspace $database --keys) ]]"

  # A second flush must not succeed while an entry of the first is left.
  start_redis second 30s "caches = \"$database\""
  run_script redis/contention.py list_tag_after_kill "$port" "$survivor" "$(<second.pid)"
}

@test "a flood of commands on unavailable keys does not make those on healthy keys wait for its timeout" {
  start_cluster 5 --partitions 16 --tcp
  database=redis
  kv-keyspace create redis --kind cp --group-by :
  local group healthy unavailable
  for group in {1..40}; do
    if kv-explain --keyspace redis --json "$group:" | jq -e '.slots | contains([4, 5])' >/dev/null; then
      unavailable=$group
    else
      healthy=$group
    fi
  done
  start_redis redis 10m
  assert_equal "$(cli set "$healthy:a" 1)" OK
  kv-cluster kill 4
  kv-cluster kill 5
  # Gets of one key would share a request. With one random number in a key, one run in 125 has such a pair.
  redis-benchmark -p "$port" -c 4000 -r 1000000000 get "$unavailable:__rand_int__-__rand_int__" >/dev/null 3>&- &
  started+=($!)
  redis-benchmark -p "$port" -c 200 -r 1000000000 mget "$unavailable:"{1..16}:__rand_int__ >/dev/null 3>&- &
  started+=($!)
  await 60 eval '[[ $(cli info stats | tee stats) =~ kv_gets:([0-9]+).*kv_snapshots:200 ]] && ((BASH_REMATCH[1] >= 4000))' ||
    fail "$(<stats)"
  assert_equal "$(timeout 60 redis-cli -p "$port" incr "$healthy:a")" 2
}
