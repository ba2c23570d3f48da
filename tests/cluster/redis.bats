#!/usr/bin/env bats
# kv-redis with real clients, beside a real Redis, and under faults.

load gateways
load redis_gateway

@test "redis-cli: a string is kv's value, --pipe loads, and --scan lists" {
  use_redis 3
  local began=$SECONDS
  assert_equal "$(cli set greeting hello ex 3600)" OK
  assert_equal "$(kv-get --keyspace "$database" greeting)" hello
  kv-put --keyspace "$database" --ttl 1h other world
  assert_equal "$(cli -3 mget greeting other)" $'hello\nworld'
  assert_ttl other 3600 "$began"
  seq -f $'SET key:%g value\r' 5000 | cli --pipe | grep -q 'errors: 0, replies: 5000'
  cli --scan --pattern 'key:*' | sort | diff - <(seq -f 'key:%g' 5000 | sort)
  assert_equal "$(cli dbsize)" 5002
  cli keys 'key:*' | sort | diff - <(seq -f 'key:%g' 5000 | sort)
  # Each cursor is valid both in a script and outside.
  local cursor=0 turn=0 through=()
  while :; do
    through=(scan)
    ((turn++ % 4 < 3)) || through=(eval "return redis.call('scan', ARGV[1])" 0)
    cli "${through[@]}" "$cursor" >page
    cursor=$(head -n 1 page)
    grep ^key: page >>listed || true
    [[ $cursor != 0 ]] || break
  done
  sort -u listed | diff - <(seq -f 'key:%g' 5000 | sort)
  cli scan 12345 | grep -q 'LIMIT invalid cursor'
  cli set brief value px 200
  await 60 eval '[[ $(cli exists brief) == 0 ]]'
  printf '%s\n' 'RENAME a b' 'BLPOP a 0' 'WATCH a b' 'SELECT 1' PING |
    cli | grep . >replies
  assert_equal "$(cut -d ' ' -f 1 replies | paste -sd ' ')" 'ERR ERR OK ERR PONG'
  grep -q 'no job queue' replies
  assert_equal "$(cli rename greeting renamed)" OK
  assert_ttl renamed 3600 "$began"
}

@test "redis-benchmark runs, and loses no increment" {
  use_redis 1
  redis-benchmark -p "$port" -n 3000 -t ping,set,get,incr,hset,mset --csv >out 2>err
  assert_equal "$(wc -l <out) $(<err)" '8 '
  assert_equal "$(cli get counter:__rand_int__)" 3000
}

# bats test_tags=floods
@test "a thousand connections take little memory" {
  use_redis 1
  redis-benchmark -p "$port" -n 3000 -t ping,set,get,incr,hset,mset -q
  redis-benchmark -p "$port" -n 5000 -c 1000 -r 5000 -t set -q
  (($(peak_mib redis) < 64))
}

# bats test_tags=libraries
@test "redis-py, django-redis, Flask-Session, limits, PHP's sessions and Rails's cache work unchanged" {
  use_redis 3
  run_script redis/libraries.py "$port"
  seq 24 | xargs -P 8 -I{} php "$BATS_TEST_DIRNAME/redis/session.php" "$port" >visits
  sort -n visits | diff - <(seq 24)
  ruby "$BATS_TEST_DIRNAME/redis/rails_cache.rb" "$port"
}

# bats test_tags=libraries
@test "Symfony's locks, and the tagged caches of Symfony and Laravel work unchanged" {
  use_redis 3
  php "$BATS_TEST_DIRNAME/redis/frameworks.php" "$port"
}

# bats test_tags=libraries
@test "a sliding window, a token bucket and a lock admit through two gateways what they admit in Redis" {
  use_redis 3
  local first=$port
  start_redis second 30s
  start_real_redis
  run_script redis/admission.py "$real" "$first" "$port"
}

@test "random commands on several keys get the replies that a real Redis gives" {
  use_redis 1
  start_real_redis
  run_script redis/differential.py "$port" "$real" 5 5000 --transactions
  run_script redis/differential.py "$port" "$real" 6 5000 --transactions
  start_redis atomic 30s 'always_atomic = true'
  run_script redis/differential.py "$port" "$real" 7 3000 --transactions
}

@test "without redis.atomic_multi no bulk command is a transaction, and with redis.always_atomic none is split" {
  use_redis 1 'atomic_multi = false'
  assert_equal "$(seq 400 | xargs redis-cli -p "$port" mset)" OK
  printf '%s\n' MULTI 'INCR a' 'INCR b' EXEC | cli
  [[ $(cli info stats) == *kv_transactions:0* ]]
  start_redis atomic 30s 'always_atomic = true'
  cli mset a 5 b 6
  printf '%s\n' MULTI 'INCR a' 'INCR b' EXEC | cli
  assert_equal "$(cli mget a b | xargs) $(cli del a b)" '6 7 2'
  [[ $(cli info stats) == *kv_snapshots:3*kv_transactions:3* ]]
  seq 1025 | xargs redis-cli -p "$port" del | grep '^LIMIT at most 1024 keys.*always_atomic'
  assert_equal "$(cli dbsize) $(cli flushdb) $(cli dbsize)" '200 OK 0'
}

@test "INFO counts the keys of each database, and answers without the cluster" {
  start_redis_cluster 3 --encrypted
  seq -f 'SET key:%g value' 100 | cli >/dev/null
  cli expire key:1 3600
  cli -n 1 sadd tags a b
  await 60 eval '[[ $(cli info) == *db0:keys=100,expires=1,avg_ttl=0*db1:keys=1,expires=0,* ]]'
  cli del key:1
  await 60 eval '[[ $(cli info keyspace) == *db0:keys=99,expires=0,* ]]'
  local member
  for member in 1 2 3; do kv-cluster pause "$member"; done
  cli get key:2 | grep ^TRYAGAIN
  [[ $(cli info) == *db0:keys=99,* ]]
}

# The first INFO of a gateway has no previous estimate to show.
first_info_has_counts() {
  start_redis "fresh$SRANDOM" 30s
  [[ $(cli info keyspace) == *db0:keys=1,* ]]
}

@test "a missing keyspace does not keep INFO from counting the others" {
  use_redis 1
  cli set a 1
  database+=,missing
  await 30 first_info_has_counts
}

@test "random commands get the replies that a real Redis gives" {
  use_redis 1
  start_real_redis
  local seed
  for seed in 1 2 3 4; do run_script redis/differential.py "$port" "$real" "$seed" 5000; done
}

@test "broken requests, oversized values and forbidden scripts get an error" {
  use_redis 1
  run_script redis/bad_clients.py "$port" broken_requests large_things script_sandbox
}

# bats test_tags=floods
@test "bad clients get an error or are disconnected, within bounded memory" {
  # The client's timeout counts wall time, of which the gateway gets a small share beside the other floods.
  use_redis 1 'script_time = "500ms"'
  run_script redis/bad_clients.py "$port"
  (($(peak_mib redis) < 256))
}

# bats test_tags=floods
@test "pipelines of large gets are all answered within a small redis.memory" {
  use_shared_cluster 1 --partitions 4
  kv-keyspace create "$KV_KEYSPACE-cp" --kind cp
  local i readers=()
  for i in {1..40}; do printf 'k%d\t%01000000d\n' "$i" 0; done | kv-put --tsv --keyspace "$KV_KEYSPACE-cp"
  port=$(free_port)
  printf '[redis]\nmemory = "32MiB"\ndatabases = "%s"\n' "$KV_KEYSPACE-cp" >small.toml
  KV_ALLOW_LOCAL_USERS=true start_gateway redis kv-redis --config small.toml --listen "tcp://127.0.0.1:$port"
  for i in {1..8}; do
    seq -f 'GET k%g' 40 | shuf | redis-cli -p "$port" --pipe >"replies$i" &
    readers+=($!)
  done
  wait "${readers[@]}"
  assert_equal "$(cat replies? | grep -c 'errors: 0, replies: 40')" 8
  (($(peak_mib redis) <= 32 + 32))
}

# bats test_tags=floods
@test "short commands that rewrite large values are all answered within a small redis.memory" {
  use_redis 1 'memory = "8MiB"'
  run_script redis/after_errors.py "$port" rewrite_large_values
  (($(peak_mib redis) <= 8 + 32)) || fail "it took $(peak_mib redis) MiB"
}

# bats test_tags=floods, heavy
@test "short commands succeed beside a flood of large ones, which kv-status reports" {
  use_redis 3
  redis-benchmark -p "$port" -t set -r 200 -n 99999999 -c 150 -d 500000 -q >/dev/null 2>&1 3>&- &
  started+=($!)
  await 60 eval 'kv-status --check | grep overloaded:'
  assert_equal "$(redis-cli -p "$port" -r 50 incr count | tail -n 1)" 50
}

@test "an address beyond the loopback, an open password file and an unfit keyspace are refused" {
  start_cluster 1 --partitions 4
  local socket=$KV_CLUSTER_DIR/redis.sock
  echo secret >password
  chmod 644 password
  printf '[redis]\npassword_file = "password"\n' >open.toml
  assert_exit 7 kv-redis --config open.toml --listen "ipc://$socket"
  chmod 600 password
  assert_exit 2 kv-redis --config open.toml --listen tcp://0.0.0.0:1
  assert_message 'plaintext = true'
  printf '[redis]\nplaintext = true\n' >plain.toml
  assert_exit 2 kv-redis --config plain.toml --listen 'tcp://*:1'
  kv-keyspace create redis
  assert_exit 2 kv-redis --listen "ipc://$socket"
  assert_message 'is not cp'
  kv-keyspace drop redis --yes
  start_gateway late kv-redis --listen "ipc://$socket"
  assert_exit 2 kv-redis --listen "ipc://$socket"
  redis-cli -s "$socket" get key | grep -q 'kv-keyspace create redis --kind cp'
  kv-keyspace create redis --kind cp --ttl 1h
  await 60 eval 'redis-cli -s "$socket" get key | grep -q "has a ttl"'
  kv-keyspace alter redis --ttl 0
  await 60 eval '[[ $(redis-cli -s "$socket" set key value) == OK ]]'
}

@test "a gateway has a password, databases and its client's role" {
  start_cluster 1 --partitions 4 --encrypted
  kv-keyspace create one --kind cp
  kv-keyspace create two --kind cp
  port=$(free_port)
  (umask 077 && printf 'secret\r\n' >password && kv-access add shop --role write --keyspace-only one >shop.toml)
  cat >>shop.toml <<END
[redis]
listen = "tcp://127.0.0.1:$port"
password_file = "password"
databases = ["two", "one"]
scripts = false
END
  start_gateway shop env -u KV_KEY_FILE -u KV_ENDPOINT kv-redis --config shop.toml
  cli get key | grep -q ^NOAUTH
  cli auth wrong | grep -q ^WRONGPASS
  export REDISCLI_AUTH=secret
  assert_equal "$(cli -3 -n 1 set key value)" OK
  assert_equal "$(kv-get --keyspace one key)" value
  cli set key value | grep -q '^NOPERM client shop may not use keyspace two'
  cli eval 'return 1' 0 | grep -q 'scripts are turned off'
}

@test "a gateway limits its connections, and closes idle ones" {
  use_redis 1 'connections_max = 2'
  local first second connection reply
  exec {first}<>"/dev/tcp/127.0.0.1/$port" {second}<>"/dev/tcp/127.0.0.1/$port"
  for connection in "$first" "$second"; do
    printf 'PING\r\n' >&"$connection"
    read -r reply <&"$connection"
    assert_equal "$reply" $'+PONG\r'
  done
  timeout 20 cat <"/dev/tcp/127.0.0.1/$port" | grep -q 'max number of clients'
  exec {first}>&-
  await 20 eval '[[ $(cli ping) == PONG ]]'

  start_redis impatient 30s 'idle_timeout = "1s"' 'connections_max = 1'
  timeout 20 cat <"/dev/tcp/127.0.0.1/$port" >replies
  assert_file_empty replies
  await 20 eval '[[ $(cli ping) == PONG ]]'
}

@test "a stop finishes open commands, and without a majority a write says whether it may be stored" {
  start_redis_cluster 3
  local hasty=$port database=redis
  start_redis patient 60s
  cli set key before
  kv-cluster pause 2 kv-node
  kv-cluster pause 3 kv-node
  run redis-cli -p "$hasty" incr counter
  assert_output --regexp ^TRYAGAIN
  local connection
  exec {connection}<>"/dev/tcp/127.0.0.1/$port"
  # cat sends both commands in one write, so the reply to PING shows that GET has arrived.
  cat <<<$'PING\r\nGET key\r' >&"$connection"
  read -r _ <&"$connection"
  kill "$(<patient.pid)"
  await 60 grep -q stopping patient.log
  kv-cluster resume 2 kv-node
  assert_equal "$(timeout 60 cat <&"$connection")" $'$6\r\nbefore\r'
  await 60 grep -q stopped patient.log
}

@test "kv-import-redis copies five types with their expiry, and counts what it leaves" {
  start_redis_cluster 1
  start_real_redis --requirepass secret
  (umask 077 && echo secret >password)
  local began=$SECONDS
  {
    seq -f 'SET key:%g value' 2000
    printf '%s\n' 'SET "binary\x00" "\xffkv-redish\x01a\x01b" EX 5000' 'HSET cart apples 3 pears 4' \
      'EXPIRE cart 7000' 'RPUSH recent b a b' 'SADD tags b a' 'ZADD ranks 0.5 a -inf b' 'XADD events * a b' \
      'SETRANGE huge 2000000 x' 'SET "" empty'
  } | REDISCLI_AUTH=secret redis-cli -s "$real" >/dev/null
  assert_exit 7 kv-import-redis "$real"
  grep -q -- --password-file err
  assert_exit 2 kv-import-redis "$real" --password-file password --keyspace default
  kv-keyspace create cache --kind cp --ttl 7d
  assert_exit 2 kv-import-redis "$real" --password-file password --keyspace cache
  assert_message 'import into one that has none'
  assert_exit 1 kv-import-redis "$real" --password-file password
  diff - out <<'END'
copied into keyspace redis: hash 1, list 1, set 1, string 2001, zset 1
left behind: over a limit 2, stream 1
END
  assert_equal "$(printf '%s\n' 'LRANGE recent 0 -1' 'SMEMBERS tags' 'ZRANGE ranks 0 -1 WITHSCORES' | cli | xargs)" \
    'b a b a b b -inf a 0.5'
  assert_equal "$(cli hgetall cart | paste -sd ' ') $(cli ttl key:7)" 'apples 3 pears 4 -1'
  assert_ttl cart 7000 "$began"
  assert_equal "$(cli --no-raw --quoted-input get '"binary\x00"')" '"\xffkv-redish\x01a\x01b"'
  cli set key:1 newer
  assert_exit 0 kv-import-redis "$real" --password-file password --match 'key:*' --keep-existing --json
  assert_equal "$(jq .kept out) $(cli get key:1)" '2000 newer'
}

await_progress() {
  local wanted=$(($(wc -l <progress) + 1000))
  await 60 eval "((\$(wc -l <progress) >= $wanted))"
}

# bats test_tags=faults
@test "counters, locks and transfers stay linearizable while members and gateways are killed and the network is cut" {
  local network=() endpoints i each
  if unshare --net true 2>/dev/null && ip link add kvredis type bridge 2>/dev/null; then
    ip link delete kvredis
    network=(--netns)
  fi
  start_cluster 3 --partitions 4 "${network[@]}"
  kv-keyspace create redis --kind cp --transactions
  IFS=, read -ra endpoints <<<"$KV_ENDPOINT"
  # The timeout is long, so that a stall of the test machine's disk does not count as a failure.
  gateway() {
    KV_TIMEOUT=15s KV_ENDPOINT=${endpoints[$1 % 3]},${endpoints[($1 + 1) % 3]},${endpoints[($1 + 2) % 3]} \
      start_gateway "gateway-$1" kv-redis --listen "ipc://$KV_CLUSTER_DIR/redis-$1"
  }
  for i in 0 1 2; do gateway "$i"; done
  touch progress calm
  run_script redis/histories.py "$KV_CLUSTER_DIR"/redis-{0,1,2} >histories.log 2>&1 3>&- &
  local clients=$!
  await_progress
  for i in 1 2; do
    rm calm
    kv-cluster kill "$i"
    # A gateway that has not run since the kill cannot know of it.
    for each in 0 1 2; do redis-cli -s "$KV_CLUSTER_DIR/redis-$each" ping >/dev/null; done
    touch calm
    await_progress
    kill -KILL "$(<"gateway-$i.pid")"
    await_progress
    gateway "$i"
    kv-cluster start "$i"
    kv-wait --ready
    await_progress
  done
  rm calm
  if ((${#network[@]} > 0)); then
    kv-cluster cut 1 3
    kv-cluster cut 2 3
    await_progress
    await 30 eval 'kv-member list --json | jq -e "any(.liveness != \"alive\")" >/dev/null'
    await_progress
    kv-cluster heal
  fi
  await_progress
  touch stop
  wait "$clients"
  cat histories.log
}

# Leaves the metrics of a gateway that has served a put and an error in the file `page`. Sets `metrics`.
fetch_metrics() {
  metrics=$(free_port)
  use_redis 1 "metrics = \"tcp://127.0.0.1:$metrics\""
  cli set a 1
  cli lpush a 1
  curl -fsS "http://127.0.0.1:$metrics/metrics" >page
}

# bats test_tags=prometheus
@test "promtool accepts the metrics of kv-redis" {
  fetch_metrics
  promtool check metrics <page
}

@test "kv-redis serves its metrics" {
  fetch_metrics
  grep -qx 'kv_redis_puts_total 1' page
  grep -qx 'kv_redis_errors_total 1' page
  assert_exit 22 curl -fsS "http://127.0.0.1:$metrics/"
}

@test "kv-import-redis copies a Redis whose memory is full" {
  use_redis 1
  start_real_redis
  redis-cli -s "$real" mset a 1 b 2
  redis-cli -s "$real" config set maxmemory 1
  redis-cli -s "$real" set c 3 | grep -q OOM
  kv-import-redis "$real" --config redis.toml
  assert_equal "$(cli mget a b | xargs)" '1 2'
}

@test "a stop delivers the reply of every command that was carried out" {
  use_redis 1
  exec 4<>"/dev/tcp/127.0.0.1/$port"
  yes $'INCR counter\r' | head -n 1000000 >&4 3>&- &
  started+=($!)
  await 20 eval '(($(cli get counter | grep . || echo 0) > 1000))'
  kill "$(<redis.pid)"
  await 60 grep -q stopping redis.log
  timeout 20 cat <&4 >replies
  assert_equal "$(tail -n 1 replies | tr -d ':\r')" "$(kv-get --keyspace "$database" counter)"
}

# start_shard FIRST LAST: starts a node of a Redis Cluster with these slots. Sets `shard` and `bus` to its ports.
start_shard() {
  shard=$(free_port) bus=$(free_port)
  mkdir "$shard"
  redis-server --bind 127.0.0.1 --port "$shard" --cluster-port "$bus" --cluster-enabled yes --dir "$shard" \
    --save '' >"shard-$shard.log" 3>&- &
  started+=($!)
  await 20 redis-cli -p "$shard" ping
  redis-cli -p "$shard" cluster addslotsrange "$1" "$2"
}

shard_is_ready() {
  [[ $(redis-cli -p "$1" cluster info) == *cluster_state:ok* ]]
}

@test "kv-import-redis copies all shards of a Redis Cluster, or says that it is incomplete" {
  use_redis 1
  start_shard 0 8191
  local first=$shard import=(kv-import-redis "127.0.0.1:$shard" --config redis.toml)
  assert_exit 3 "${import[@]}"
  start_shard 8192 16383
  redis-cli -p "$first" cluster meet 127.0.0.1 "$shard" "$bus"
  await 60 shard_is_ready "$first"
  await 60 shard_is_ready "$shard"
  seq -f 'SET k%g v' 100 | redis-cli -c -p "$first" >/dev/null
  "${import[@]}" --one-node
  assert_equal "$(kv-scan --keyspace "$database" --count)" "$(redis-cli -p "$first" dbsize)"
  "${import[@]}"
  assert_equal "$(kv-scan --keyspace "$database" --count)" 100

  redis-cli -p "$first" cluster setslot 0 migrating "$(redis-cli -p "$shard" cluster myid)"
  assert_exit 3 "${import[@]}"
  grep -q 'moving a slot' err
  redis-cli -p "$first" cluster setslot 0 stable
  redis-cli -p "$shard" shutdown nosave
  assert_exit 3 "${import[@]}"
  grep -q incomplete out
  redis-cli -p "$first" acl setuser default -cluster -info resetkeys '~k*'
  assert_exit 7 "${import[@]}"
}

@test "kv-import-redis names the other databases that have keys" {
  use_redis 1
  start_real_redis
  redis-cli -s "$real" -n 3 set a 1
  assert_exit 0 kv-import-redis "$real" --config redis.toml
  assert_message 'also has keys in database 3'
}

@test "FLUSHDB and FLUSHALL do not empty a protected keyspace" {
  use_redis 1
  kv-keyspace alter "$database" --protect
  await 30 eval '[[ $(cli flushdb) == NOPERM* ]]'
  cli set a 1
  [[ $(cli flushall) == NOPERM* ]]
  assert_equal "$(cli get a)" 1
}

@test "scripts get the results of Redis's Lua 5.1" {
  use_redis 1
  start_real_redis
  run_script redis/scripts.py "$port" "$real"
}

@test "a failed SELECT or WATCH stops the commands that rely on it, and no others" {
  use_redis 1
  run_script redis/after_errors.py "$port" failed_select
  run_script redis/after_errors.py "$port" failed_watch
}

@test "in an outage, no reply makes a library repeat a pipeline, and a flood stays within redis.memory" {
  start_redis_cluster 1
  local hasty=$port database=redis
  assert_equal "$(cli -n 1 set a 1) $(cli -n 1 get a) $(cli exists a)" 'OK 1 0'
  start_redis tiny 2s 'memory = "4MiB"'
  local tiny=$port
  await 30 eval '[[ $(cli set a 1) == OK ]]'
  start_redis small 60s 'memory = "32MiB"'
  cli set a 1
  kv-cluster pause 1 kv-node
  run_script redis/after_errors.py "$port" flood
  run_script redis/after_errors.py "$hasty" pipeline_in_outage
  run_script redis/after_errors.py "$tiny" wait_for_memory
  (($(peak_mib small) <= 32 + 32)) || fail "it took $(peak_mib small) MiB"
  kv-cluster resume 1 kv-node
  assert_equal "$(cli incr a)" 2
}

# bats test_tags=floods
@test "a value that SET has accepted can be read, whatever its size" {
  export KV_VALUE_BYTES_MAX=64MiB KV_NODE_MEMORY=768MiB KV_TIMEOUT=60s
  start_redis_cluster 1
  run_script redis/after_errors.py "$port" large_value
}

@test "kv-access alter applies to a gateway's open connections, and is logged" {
  encrypted=1 use_redis 3
  assert_equal "$(cli incr visits)" 1
  kv-access alter "$database" --role read
  cli incr visits | grep 'may not write'
  assert_equal "$(cli get visits)" 1
  kv-access alter "$database" --keyspace-only default
  cli get visits | grep 'may not'
  await 20 grep -q "admin_change .*client $database altered: it may read only in default" "$KV_CLUSTER_DIR"/member-*/kv-coordinator.log
  assert_exit 2 kv-access alter "$database"
  assert_exit 2 kv-access alter "$database" --role admin
  assert_exit 2 kv-access alter "$database" --keyspace-only missing
  assert_exit 2 kv-access alter nobody --role read
  kv-access alter "$database" --role write --all-keyspaces
  assert_equal "$(cli incr visits)" 2
}
