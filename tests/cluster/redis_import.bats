#!/usr/bin/env bats
# kv-import-redis with TLS, replicas, and fields that expire.
# shellcheck disable=SC2154 # redis_gateway.bash sets $real and $database.

load commands
load gateways
load redis_gateway

import() {
  kv-import-redis --config redis.toml "$@"
}

# start_proxy OPTION…: puts import_proxy.py in front of $real. Sets `proxy` to its port.
start_proxy() {
  proxy=$(free_port)
  /usr/bin/python3 -B "$BATS_TEST_DIRNAME/redis/import_proxy.py" "$proxy" "$real" "$@" >"proxy-$proxy.log" 2>&1 3>&- &
  started+=($!)
  await 20 grep -qs ready "proxy-$proxy.log"
}

# start_master NAME [OPTION…]: starts a Redis on the loopback with the key NAME. Sets `master` to its port.
start_master() {
  master=$(free_port)
  redis-server --bind 127.0.0.1 --port "$master" --save '' --repl-diskless-sync-delay 0 "${@:2}" >"$1.log" 3>&- &
  started+=($!)
  await 20 redis-cli -p "$master" set "$1" 1
}

source_shows() {
  [[ $(redis-cli -s "$real" info) == *"$1"* ]]
}

# make_certificate NAME HOST [OPTION…]: it is self-signed, unless the options name a CA.
make_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
    -addext "subjectAltName=DNS:$2" -keyout "$1.key" -out "$1.crt" "${@:3}" 2>/dev/null
}

# start_tls_redis [OPTION…]: starts $real with TLS on the port $secure, and a certificate for localhost from ca.crt.
start_tls_redis() {
  make_certificate ca ca.test
  make_certificate server localhost -CA ca.crt -CAkey ca.key
  secure=$(free_port)
  start_real_redis --bind 127.0.0.1 --tls-port "$secure" --tls-cert-file server.crt --tls-key-file server.key \
    --tls-ca-cert-file ca.crt --tls-auth-clients no "$@"
}

@test "a hash with expiring fields is left behind by name, and no expired field is copied" {
  use_redis 1
  start_real_redis
  {
    seq -f 'HSET tokens:%g name Ann expiring secret' 12
    printf '%s\n' 'HSET plain name Bob' 'HSET late name Cy expired secret' 'HSET gone expired secret' \
      'HSET busy name Di fleeting secret' 'SET text value'
  } | redis-cli -s "$real" >/dev/null
  start_proxy
  assert_exit 1 import "127.0.0.1:$proxy"
  diff - out <<END
copied into keyspace $database: hash 2, string 1
left behind: changed its fields 1, expiring fields 12
END
  assert_equal "$(grep -c 'tokens:.*is left behind: it has fields that expire' err)" 12
  grep -q 'busy.*is left behind' err
  assert_equal "$(cli keys '*' | sort | xargs), $(cli hgetall late | xargs)" 'late plain text, name Cy'
}

@test "a replica is copied only while it is in sync with its master" {
  use_redis 1
  start_master first --repl-diskless-sync-delay 3600
  start_real_redis --replicaof 127.0.0.1 "$master"
  assert_exit 3 import "$real"
  assert_message 'is a replica that is not in sync'
  redis-cli -p "$master" config set repl-diskless-sync-delay 0
  await 60 source_shows master_link_status:up
  assert_exit 0 import "$real"
  assert_equal "$(cli getdel first)" 1

  redis-cli -s "$real" acl setuser reader on '>secret' '~*' +@read
  (umask 077 && echo secret >password)
  assert_exit 7 import "$real" --user reader --password-file password
  assert_message 'allow INFO, or import from the master'

  redis-cli -p "$master" shutdown nosave
  await 60 source_shows master_link_status:down
  assert_exit 3 import "$real"
  assert_equal "$(cli dbsize)" 0
  redis-cli -s "$real" config set replica-serve-stale-data no
  assert_exit 3 import "$real"
  redis-cli -s "$real" replicaof no one
  assert_exit 0 import "$real" --user reader --password-file password
  assert_equal "$(cli get first)" 1
}

@test "an import is incomplete if its replica changes its master or loses its link meanwhile" {
  use_redis 1
  start_master first
  start_real_redis --replicaof 127.0.0.1 "$master"
  await 60 source_shows master_link_status:up
  start_master second
  export real
  export -f await source_shows
  start_proxy --before-scan "redis-cli -s $real replicaof 127.0.0.1 $master && await 20 source_shows link_status:up"
  assert_exit 3 import "127.0.0.1:$proxy"
  assert_message 'has changed its role or its master'
  start_proxy --before-scan "redis-cli -p $master shutdown nosave && await 20 source_shows link_status:down"
  assert_exit 3 import "127.0.0.1:$proxy"
  assert_message 'is a replica that is not in sync'
  grep -q incomplete out
}

@test "a source that is loading its data is refused" {
  use_redis 1
  start_master first --rdbcompression no
  seq -f "SET key:%g $(printf %02000d 0)" 5000 | redis-cli -p "$master" >/dev/null
  redis-cli -p "$master" save
  # Redis answers between two keys, and needs eight minutes for all of them.
  start_real_redis --key-load-delay 100000 --loading-process-events-interval-bytes 1024
  assert_exit 3 import "$real"
  assert_message LOADING
}

@test "rediss:// copies with TLS 1.2 and 1.3, and only from a server with a trusted certificate for its name" {
  use_redis 1
  start_tls_redis
  seq -f "SET key:%g:$(printf %0500d 0) value" 1000 | redis-cli -s "$real" >/dev/null
  head -c 900000 /dev/urandom >large
  redis-cli -s "$real" -x set large <large
  assert_exit 2 import "rediss://localhost:$secure"
  assert_message --ca-file
  make_certificate other localhost
  assert_exit 2 import "rediss://localhost:$secure" --ca-file other.crt
  assert_message 'signed by an unknown CA'
  assert_exit 2 import "rediss://127.0.0.1:$secure" --ca-file ca.crt
  assert_message 'is not valid for 127.0.0.1'
  assert_exit 2 import "rediss://localhost:$secure" --ca-file ca.key
  assert_message 'needs certificates in PEM'
  assert_equal "$(cli dbsize)" 0
  local version
  for version in TLSv1.2 TLSv1.3; do
    redis-cli -s "$real" config set tls-protocols "$version" tls-auth-clients yes
    assert_exit 3 import "rediss://localhost:$secure" --ca-file ca.crt
    assert_message 'asks for a client certificate'
    redis-cli -s "$real" config set tls-auth-clients optional
    assert_exit 0 import "rediss://localhost:$secure" --ca-file ca.crt
    kv-get --keyspace "$database" large | cmp - large
    assert_equal "$(cli dbsize) $(cli flushdb)" '1001 OK'
  done
}

@test "rediss:// trusts the system's CAs by default" {
  local store=/etc/ssl/certs/ca-certificates.crt
  [[ -f $store ]] && unshare -rm true 2>/dev/null || skip "needs a mount namespace and $store"
  use_redis 1
  start_tls_redis
  unshare -rm sh -c "mount --bind ca.crt $store && kv-import-redis --config redis.toml rediss://localhost:$secure"
}

@test "rediss:// sends the host's name as SNI" {
  use_redis 1
  start_tls_redis
  start_proxy --tls server.crt server.key
  import "rediss://localhost:$proxy" --ca-file ca.crt
  grep -x 'SNI localhost' "proxy-$proxy.log"
}

@test "the shards of a Redis Cluster are copied with TLS, and may share the certificate of its name" {
  use_redis 1
  start_tls_redis --cluster-enabled yes --tls-cluster yes --cluster-port "$(free_port)" --cluster-announce-ip 127.0.0.1
  redis-cli -s "$real" cluster addslotsrange 0 16383
  await 60 eval "redis-cli -s $real set a 1 | grep OK"
  assert_exit 0 import "rediss://localhost:$secure" --ca-file ca.crt
  assert_message 'shards to copy: 1'
  assert_equal "$(cli get a)" 1
}

@test "a source whose form does not fit the server is refused with the cure" {
  use_redis 1
  start_tls_redis
  start_master plain
  assert_exit 3 import "localhost:$secure"
  assert_message 'if it requires TLS, use rediss://'
  KV_TIMEOUT=1s await_message 3 'if this port has no TLS, omit rediss://' \
    kv-import-redis --config redis.toml "rediss://localhost:$master" --ca-file ca.crt
  assert_exit 2 import "localhost:$master" --ca-file ca.crt
  assert_message '--ca-file needs TLS'
  assert_exit 2 import "rediss://default:hunter2@localhost:$secure"
  assert_message --password-file
  [[ $(<err) != *hunter2* ]]
  assert_exit 0 import "redis://localhost:$master/"
}
