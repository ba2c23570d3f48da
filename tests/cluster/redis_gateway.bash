# shellcheck shell=bash
# Starts kv-redis for a test, and sends it commands. It needs gateways.bash.

# start_redis_cluster MEMBERS [OPTION…]: sets `port`.
start_redis_cluster() {
  port=$(free_port)
  start_cluster "$@" --partitions 4 --redis "$port"
}

# start_redis NAME TIMEOUT [SETTING…]: starts a kv-redis for the keyspace $database, with these lines in
# [redis]. Sets `port`.
start_redis() {
  port=$(free_port)
  (umask 077 && printf '%s\n' "${client_settings-}" '[redis]' "databases = \"$database\"" "${@:3}" >"$1.toml")
  KV_TIMEOUT=$2 start_gateway "$1" env -u KV_KEY_FILE KV_ALLOW_LOCAL_USERS=true \
    kv-redis --config "$1.toml" --listen "tcp://127.0.0.1:$port"
}

# use_redis MEMBERS [SETTING…]: starts the test's own gateway `redis` on a shared cluster. The cluster uses
# TCP with keys if the variable `encrypted` is set.
use_redis() {
  use_shared_cluster "$1" --partitions 4 ${encrypted:+--encrypted}
  database=$KV_KEYSPACE-redis
  kv-keyspace create "$database" --kind cp --timeout 30s >/dev/null
  [[ -z ${encrypted-} ]] || client_settings=$(kv-access add "$database" --role write --timeout 30s)
  start_redis redis 30s "${@:2}"
}

# A real Redis, on the Unix socket $real.
start_real_redis() {
  real=$KV_CLUSTER_DIR/real-$BATS_TEST_NUMBER.sock
  redis-server --port 0 --unixsocket "$real" --save '' "$@" >real.log 3>&- &
  started+=($!)
  await 20 test -S "$real"
}

# assert_ttl KEY SECONDS SINCE: the key got this ttl after $SECONDS was SINCE.
assert_ttl() {
  local ttl
  ttl=$(cli ttl "$1")
  ((ttl <= $2 && ttl >= $2 - (SECONDS - $3) - 2)) || fail "$1 has the ttl $ttl"
}

cli() {
  redis-cli -p "$port" "$@"
}
