#!/usr/bin/env bats
# The manual's examples for admin commands and daemons. man_examples.bash runs them.

load man_examples

use_cluster() {
  use_shared_cluster 4 --partitions 8 --encrypted --dc 2
}

# endpoint_of MEMBER SECTION
endpoint_of() {
  kv-config --config "$KV_CLUSTER_DIR/member-$1/kv.toml" "$2.endpoint" | cut -f 2
}

@test "kv: a first cluster" {
  type_example kv:9ff98c
  assert_exit 2 kv-cluster status
}

@test "kv-cluster: gateways, a kill and a log" {
  local http redis
  http=$(free_port) redis=$(free_port)
  open_example kv-cluster:9dbb78 'http 7080' "http $http" 'redis 6379' "redis $redis"
  type_next
  curl -fsS "http://127.0.0.1:$http/health"
  assert_equal "$(redis-cli -p "$redis" ping)" PONG
  type_next
  assert_exit 1 kv-cluster status
  type_next
  grep "listening.*:$redis" out
  type_next
  assert_exit 2 kv-cluster status
}

@test "kv-access: a client for one keyspace" {
  use_cluster
  kv-keyspace create sessions
  open_example kv-access:9eaf2e
  type_next
  unset KV_ENDPOINT KV_KEY_FILE
  kv-put --config web.toml --keyspace sessions 4711 ann
  type_next
  assert_equal "$(<out)" ann
  assert_exit 7 kv-put --config web.toml --keyspace default 4711 ann
}

@test "kv-config: settings and their sources" {
  use_cluster
  unset KV_TIMEOUT
  type_example kv-config:207400
}

@test "kv-status, kv-ring, kv-metrics and kv-can-stop: the state of the cluster" {
  use_cluster
  kv-wait --settled
  open_example kv-status:9a0766
  type_next
  grep ^healthy out
  kv-member pause --yes
  type_next
  grep -x moves-paused out
  kv-member resume --yes
  type_next
  jq -e -s 'map(select(.memory != null) | .member) == [1, 2, 3, 4]' out

  open_example kv-ring:0da355
  type_next
  grep MEMBER out
  type_next
  jq -e '.slots | length == 3' out

  open_example kv-metrics:0f6292
  type_next
  grep -x 'kv_cluster_reachable 1' out
  skip_next

  mock systemctl 'echo "$@"'
  open_example kv-can-stop:daecf8
  type_next
  assert_equal "$(tail -n 1 out)" 'stop kv-*@2'
  kv-keyspace create local --placement dc1=1,dc2=2 --r local-quorum --w local-quorum
  kv-wait --settled
  assert_exit 1 kv-can-stop 4
  type_next
  kv-keyspace drop local --yes
}

@test "kv-wait and kv-repair-now: waiting, verifying and reclaiming" {
  use_cluster
  kv-put old/a 1
  type_example kv-wait:0c6b85 /var/lib/kv "$KV_CLUSTER_DIR/member-1/data/node/meta.sqlite"
  assert_equal "$(kv-scan)" $'motd\thello'
  # With this limit, the filter selects the replicas of any age.
  open_example kv-repair-now:e62b62 '> 60' '>= 0'
  type_next
  type_next
  awk '{ print $4 }' out | xargs | grep '^PROVEN .*[0-9]'
  type_next
  assert_equal "$(grep -c '^ *[1-4] ' out)" 4
}

has_lines() {
  (($(wc -l <"$1") >= $2))
}

@test "kv-bench, kv-top and kv-scale: a load, and what it shows" {
  use_cluster
  open_example kv-bench:5c1d6d 100000 200 '--seconds 30' '--seconds 1' '--rate 5000' '--rate 50 --seconds 1'
  type_next
  type_next
  assert_equal "$(kv-scan --keyspace bench --count)" 200
  type_next
  grep -w update out
  type_next
  grep -w read out

  open_example kv-top:ec1665 10s 100ms
  start_next
  await 60 grep -q GETS/S running.out
  interrupt
  type_next
  grep CLIENT out
  type_next
  assert_equal "$(grep -c '^[0-9]' out)" 4

  open_example kv-scale:1814dc --dry-run '--dry-run --interval 50ms' --replay '--window 50ms --replay'
  : >samples
  start_next
  await 60 has_lines samples 4
  interrupt
  type_next
  grep shrink out
}

@test "kv-keyspace: quorums, a kind and a placement" {
  use_cluster
  type_example kv-keyspace:f470d4
  kv-keyspace list --json >keyspaces
  jq -e 'INDEX(.name) | [.carts.n, .carts.w, .accounts.kind, .bills.n, .bills.now] == [3, 1, "cp", 2, null]' keyspaces
  kv-keyspace drop bills --yes
}

@test "kv-import-redis and kv-redis: imports, and a gateway's settings" {
  use_cluster
  local plain secure
  plain=$(free_port) secure=$(free_port) port=$(free_port)
  umask 077
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -keyout key.pem -out ca.pem 2>/dev/null
  redis-server --bind 127.0.0.1 --port "$plain" --save '' --tls-port "$secure" --tls-cert-file ca.pem \
    --tls-key-file key.pem --tls-auth-clients no >real.log 3>&- &
  started+=($!)
  await 20 redis-cli -p "$plain" ping
  { seq -f 'set key%g v' 2001 && printf '%s\n' 'hset h f v' 'sadd s m' 'sadd t m' 'xadd x * f v'; } |
    redis-cli -p "$plain" >/dev/null
  unset KV_KEYSPACE
  create_keyspace redis cp
  open_example kv-import-redis:2795e4 localhost:6379 "127.0.0.1:$plain"
  type_next 1
  assert_equal "$(kv-scan --keyspace redis --count)" 2004

  echo s3cret >secret
  printf '%s\n' flushall 'set later v' 'config set requirepass s3cret' | redis-cli -p "$plain"
  type_example kv-import-redis:c58ddd redis.example.com:6380 "localhost:$secure"
  assert_equal "$(kv-get --keyspace redis later)" v

  open_example kv-redis:2cd302 /etc/kv/redis-shop.password "$PWD/secret" '"sessions"' '"redis"'
  create_keyspace cache cp
  become_client write
  read_next
  echo "$typed" >>"$KV_CONFIG"
  start_gateway redis kv-redis --config "$KV_CONFIG" --listen "tcp://127.0.0.1:$port"
  REDISCLI_AUTH=s3cret redis-cli -p "$port" -n 1 set page html
  assert_equal "$(kv-get --keyspace cache page)" html
  assert_equal "$(REDISCLI_AUTH=s3cret redis-cli -p "$port" get later)" v
}

@test "kv-init: three members become a cluster" {
  start_cluster 3 --partitions 4 --tcp
  local member addresses=(tcp://127.0.0.1:7003 "$(endpoint_of 1 coordinator)")
  kv-cluster down
  for member in 1 2 3; do
    addresses+=("tcp://127.0.0.1:70$((member - 1))1" "$(endpoint_of "$member" gossip)")
    kv-cluster wipe "$member"
  done
  for member in 1 2 3; do kv-cluster start "$member"; done
  type_example kv-init:ff4d0f "${addresses[@]}"
  kv-put --w 3 key value
}

@test "kv-member and kv-recover: a member joins, and the cluster gets a new address" {
  start_cluster 3
  kv-put key value
  # Member 4 runs, and belongs to no cluster.
  kv-cluster add --standby
  kv-member remove 4 --yes --wait
  kv-cluster stop 4
  kv-cluster wipe 4
  kv-cluster start 4
  numbers=any type_example kv-member:beb469 ipc:///run/kv/4/gossip "$(endpoint_of 4 gossip)"
  assert_equal "$(tail -n 4 out | xargs)" "$(tail -n 4 <<<"$shown" | xargs)"

  kv-cluster down
  sed -i 's#member-3/node"#member-3/moved"#' "$KV_CLUSTER_DIR/member-3/kv.toml"
  local member
  for member in 1 2 3 4; do cp "$KV_CLUSTER_DIR/member-$member/kv.toml" "member-$member.toml"; done
  # There is no terminal to confirm on, and the default files of `apply` are in /etc.
  type_example kv-recover:cf0376 /etc/kv/ '' --output '--yes --output' 'apply recovery' 'apply recovery member-*.toml'
  kv-cluster up 4
  # The cluster settles only if the others reach member 3 at its new address.
  kv-wait --settled
  assert_equal "$(kv-get --r all key)" value
}

@test "each daemon starts by hand, and the offline tools read its files" {
  start_cluster 1 --partitions 4
  kv-cluster down
  ln -s "$KV_CLUSTER_DIR/member-1" .
  local name node=$KV_CLUSTER_DIR/member-1/data/node tables
  for name in kv-gossip:897b19 kv-node:9a5113 kv-coordinator:a5e395 kv-repair:7643d8; do
    rm -f ready
    open_example "$name"
    type_next
    type_next
    started+=($!)
    type_next
  done
  kv-wait --ready
  kv-put cart:7 bread
  # This fills a segment of the log, so that a table is written.
  head -c 1000000 /dev/urandom >large
  for name in 1 2 3 4 5; do kv-put "large:$name" <large; done
  kv-wait --idle
  kv-put last value
  kill "${started[@]}"
  wait "${started[@]}"
  started=()

  open_example kv-log:edcd62 /var/lib/kv/member-1/node "$node"
  read_next
  numbers=any assert_as_shown <(eval "$typed" | tail -n 1)
  cp "$node"/*.sst .
  tables=(*.sst)
  type_example kv-sst:4a7a85
  assert_file_empty out
  numbers=any type_example kv-sst:997877 000012.sst "${tables[0]}"
  printf damage | dd of="${tables[0]}" bs=1 seek=10 conv=notrunc status=none
  type_example kv-sst:4a7a85
  assert_equal "$(<out)" "${tables[0]}"

  cp "${tables[0]}" "$node"
  mock systemctl true
  open_example kv-fsck:6f15b6 /var/lib/kv/member-1/node "$node"
  type_next
  numbers=any type_next 6
}
