#!/usr/bin/env bats
# kv-redis with TLS.
# shellcheck disable=SC2154 # redis_gateway.bash sets $port.

load gateways
load redis_gateway

make_certificate() { # NAME
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout "$1.key" -out "$1.crt" 2>/dev/null
}

use_tls() { # SETTING…
  make_certificate used
  (umask 077 && echo s3cret >password)
  encrypted=1 use_redis 1 "certificate_file = \"$PWD/used.crt\"" "private_key_file = \"$PWD/used.key\"" "$@"
}

secure_cli() { # CERTIFICATE WORD…
  redis-cli --no-auth-warning -u "rediss://default:s3cret@localhost:$port" --cacert "$@"
}

@test "rediss:// works, plain clients are refused, and SIGHUP renews the certificate" {
  local metrics
  metrics=127.0.0.1:$(free_port)
  use_tls "password_file = \"$PWD/password\"" "metrics = \"tcp://$metrics\""
  assert_equal "$(secure_cli used.crt incr visits)" 1
  # A TCP probe is not logged.
  : <>"/dev/tcp/127.0.0.1/$port"
  assert_exit 1 cli incr visits
  await 20 grep -q 'connection_dropped .*must use TLS.* so_far=1$' redis.log

  cp used.crt first.crt
  make_certificate second
  cp second.crt used.crt
  kill -HUP "$(<redis.pid)"
  await 20 grep -q 'reload_failed .*does not match' redis.log
  assert_equal "$(secure_cli first.crt incr visits)" 2
  cp second.key used.key
  kill -HUP "$(<redis.pid)"
  await 20 grep -q ' reloaded ' redis.log
  assert_exit 1 secure_cli first.crt incr visits
  assert_equal "$(secure_cli second.crt incr visits)" 3
  curl -s "$metrics/metrics" | grep '^kv_redis_certificate_expiry_timestamp_seconds [1-9]'

  (umask 077 && grep -v ^password_file redis.toml >open.toml && grep -v ^private_key_file redis.toml >half.toml)
  KV_ALLOW_LOCAL_USERS=true assert_exit 2 kv-redis --config open.toml --listen "tcp://0.0.0.0:$port"
  grep -q 'needs password_file' err
  assert_exit 2 kv-redis --config half.toml
  assert_message 'needs both redis.certificate_file and redis.private_key_file'
}

@test "TLS 1.2 and 1.3 carry large pipelines, and the commands of a client that has left" {
  use_tls
  local scenario
  for scenario in oversized pipelines leaving half_closed; do
    run_script redis/tls_clients.py "$scenario" "$port" used.crt
  done
}

@test "stalled handshakes keep nobody out, and are closed" {
  use_tls 'connections_max = 20'
  run_script redis/tls_clients.py stalls "$port" used.crt
  grep -q 'it has not finished the TLS handshake' redis.log
}

# bats test_tags=libraries
@test "redis-py and node-redis connect to rediss://" {
  use_tls "password_file = \"$PWD/password\""
  local url=rediss://:s3cret@127.0.0.1:$port
  /usr/bin/python3 -c 'import redis, sys; redis.from_url(sys.argv[1]).incr("visits")' "$url?ssl_ca_certs=used.crt"
  NODE_PATH=/usr/share/nodejs NODE_EXTRA_CA_CERTS=used.crt node -e '
    const client = require("redis").createClient({url: process.argv[1]});
    client.connect().then(() => client.incr("visits")).then(() => client.quit());' "$url"
  assert_equal "$(secure_cli used.crt get visits)" 2
}
