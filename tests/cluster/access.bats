#!/usr/bin/env bats
# Clusters whose tcp is encrypted: who is let in, and what each client may do.

load commands

# add_client NAME [OPTION…]: its settings in $BATS_TEST_TMPDIR/NAME.toml.
add_client() {
  kv-access add "$@" >"$BATS_TEST_TMPDIR/$1.toml"
}

# as NAME COMMAND…: what it says and ends with when that client runs it.
as() {
  local name=$1
  shift
  env -u KV_KEY_FILE -u KV_ENDPOINT KV_CONFIG="$BATS_TEST_TMPDIR/$name.toml" "$@"
}

@test "a client does what its role and its keyspaces allow, and no more" {
  # The test checks the whole access list.
  start_cluster 3 --encrypted --partitions 8
  kv-keyspace create sessions
  add_client reader
  add_client writer --role write --keyspace-only sessions
  add_client boss --role admin
  kv-put greeting hello

  assert_equal "$(as reader kv-get greeting)" hello
  assert_equal "$(as reader kv-scan --keys)" greeting
  assert_exit 7 as reader kv-put greeting no
  assert_message 'client reader may not write: its role is read, and that needs write'
  assert_exit 7 as reader kv-keyspace create more
  assert_exit 2 kv-access add both --role admin --keyspace-only sessions
  as reader kv-status >/dev/null
  assert_exit 7 as reader kv-repair-now

  as writer kv-put --keyspace sessions 4711 cart
  assert_equal "$(as writer kv-get --keyspace sessions 4711)" cart
  assert_exit 7 as writer kv-get greeting
  assert_exit 7 as writer kv-put greeting no
  assert_exit 7 as writer kv-access remove reader

  as boss kv-keyspace create more
  # Clients have no way to a member's other daemons.
  assert_exit 7 as boss kv-member add "4=$(kv-config --config "$KV_CLUSTER_DIR/member-1/kv.toml" |
    awk '$1 == "gossip.endpoint" { print $2 }')"
  assert_message 'KV_KEY_FILE'
  as boss kv-access remove reader
  assert_equal "$(kv-access --json | jq -c '[.[] | {name, role, keyspaces}]')" \
    '[{"name":"writer","role":"write","keyspaces":["sessions"]},{"name":"boss","role":"admin","keyspaces":[]}]'
  assert_equal "$(kv-get greeting)" hello
}

@test "a key file that is named counts above the client's key in the settings" {
  use_shared_cluster 3 --encrypted --partitions 8
  add_client viewer --role read
  printf '%s\n%s\n' "$(cat "$KV_KEY_FILE")" "$(kv-access new-cluster-key)" >two.key
  chmod 600 two.key
  # While a cluster's key is changed, clients are to be given both.
  KV_CONFIG=$BATS_TEST_TMPDIR/viewer.toml KV_KEY_FILE=two.key kv-access cluster-key >line
  assert_equal "$(grep -o '[0-9a-f]\{64\}' line | wc -l)" 2
  KV_CONFIG=$BATS_TEST_TMPDIR/viewer.toml kv-put greeting hello
}

has_key() {
  kv-get "$1" >/dev/null 2>&1
}

# Through the connection that stands since before the client was removed.
put_is_refused() {
  printf 'after\t2\n' >&5
  grep -q denied said
}

@test "a client that is removed is out, on a connection that stands too" {
  use_shared_cluster 3 --encrypted --partitions 8
  add_client web --role write
  mkfifo pairs
  as web kv-put --tsv --rejects rejects <pairs >said 2>&1 &
  local client=$! code=0
  exec 5>pairs
  printf 'before\t1\n' >&5
  await 30 has_key before
  kv-access remove web
  await 30 put_is_refused
  printf 'last\t3\n' >&5
  exec 5>&-
  wait "$client" || code=$?
  assert_equal "$code" 7
  assert_exit 1 kv-get last
  assert_exit 7 as web kv-get before
}

@test "an admin who removes its own key does not wait for an answer that it may no longer get" {
  use_shared_cluster 3 --encrypted --partitions 8
  add_client boss --role admin
  # A command that waited for its timeout would exceed the test's.
  assert_exit 0 as boss kv-access remove boss --timeout 1h
  assert_file_empty err
  assert_exit 7 as boss kv-get key
}

@test "add and remove return only when a coordinator that lags has the change" {
  start_cluster 3 --encrypted --partitions 8
  local third
  third=$(cut -d , -f 3 <<<"$KV_ENDPOINT")
  # change_while_third_lags COMMAND…: member 3 gets the new map only after the others have it.
  change_while_third_lags() {
    local epoch command
    epoch=$(kv-ring --json | jq .epoch)
    kv-cluster pause 3 kv-gossip
    "$@" 3>&- &
    command=$!
    await 30 grep -q "map_adopted epoch=$((epoch + 1)) " "$KV_CLUSTER_DIR/member-2/kv-gossip.log"
    await 30 grep -q "map epoch=$((epoch + 1)) " "$KV_CLUSTER_DIR/member-1/kv-node.log"
    kv-ring >/dev/null
    kill -0 "$command" || fail "it did not wait for member 3: $*"
    kv-cluster resume 3 kv-gossip
    wait "$command"
  }
  change_while_third_lags add_client web --role read
  assert_exit 1 as web kv-get --endpoint "$third" key
  change_while_third_lags kv-access remove web
  assert_exit 7 as web kv-get --endpoint "$third" key
}

# bats test_tags=faults
@test "a new client is accepted at once by a coordinator whose kv-gossip is paused" {
  start_cluster 3 --encrypted --partitions 8
  local third
  third=$(cut -d , -f 3 <<<"$KV_ENDPOINT")
  kv-cluster pause 3 kv-gossip
  assert_exit 0 kv-access add late --role read --timeout 10s
  assert_equal "$(<err)" ''
  (umask 077 && cp out late.toml && chmod 600 late.toml)
  assert_exit 1 kv-get --config late.toml --endpoint "$third" missing
}

@test "kv-bench works with a key, as every command does" {
  use_shared_cluster 3 --encrypted --partitions 8
  assert_exit 0 kv-bench --workload load --records 100 --clients 10 --threads 2
  assert_exit 0 kv-bench --workload get --records 100 --seconds 1 --rate 100
}

@test "without a key that the cluster knows nobody is let in" {
  use_shared_cluster 3 --encrypted --partitions 8
  kv-put greeting hello
  local key=$KV_KEY_FILE
  await_message 3 'may want a key' env -u KV_KEY_FILE kv-get --timeout 500ms greeting
  assert_message 'may want a key'
  kv-access new-cluster-key >other.key
  await_message 3 'may not know this key' env KV_KEY_FILE="$PWD/other.key" kv-get --timeout 500ms greeting
  assert_message 'may not know this key'
  cp "$key" open.key
  chmod 644 open.key
  assert_exit 7 env KV_KEY_FILE="$PWD/open.key" kv-get greeting
  assert_message 'chmod 600'
  # A group may read a key only if root owns it.
  chmod 440 open.key
  if [[ $(id -u) == 0 ]]; then
    chgrp 54321 open.key
    assert_equal "$(KV_KEY_FILE=$PWD/open.key kv-get greeting)" hello
    chown 54321 open.key
  fi
  assert_exit 7 env KV_KEY_FILE="$PWD/open.key" kv-get greeting
  assert_equal "$(kv-get greeting)" hello
}

@test "nobody sees a secret that need not" {
  (umask 077 && printf '[client]\nsecret_key = "%064d"\n' 7 >client.toml)
  assert_equal "$(kv-config --config client.toml client.secret_key | cut -f 2)" '(secret)'
  assert_equal "$(kv-config --config client.toml --json client.secret_key | jq -r .value)" '(secret)'
}

# The addresses are those of a network that ends with the test.
@test "members serve each other and clients beyond the loopback" {
  unshare --net true 2>/dev/null || skip 'this user may not make a network namespace'
  command -v ip >/dev/null || skip 'there is no ip command'
  cat >there <<'EOF'
set -eu
ip link set lo up
ip address add 10.77.0.1/32 dev lo
trap 'kv-cluster down' EXIT
if kv-cluster up 3 --tcp --address 10.77.0.1 >refused 2>&1; then exit 1; fi
kv-cluster down --purge
kv-cluster up 3 --partitions 8 --encrypted --address 10.77.0.1
eval "$(kv-cluster env)"
[[ $KV_ENDPOINT == tcp://10.77.0.1:* ]]
kv-put greeting hello
kv-cluster kill 2
[[ $(kv-get greeting) == hello ]]
kv-cluster start 2
kv-cluster add
eval "$(kv-cluster env)"
kv-wait --settled --timeout 60s
[[ $(kv-get greeting) == hello ]]
EOF
  unshare --net bash there
  grep -q 'there is no key_file to encrypt with' refused
}

# restart_each: one after the other, each while the others serve.
restart_each() {
  local member
  for member in 1 2 3; do
    kv-cluster restart "$member"
    kv-wait --ready --timeout 60s
  done
}

# Puts one more key, and notes a failure in the file `failed`. It succeeds once the test is over.
put_next() {
  as web kv-put "key-$puts" "$puts" 2>>failed || echo "key-$puts" >>failed
  puts=$((puts + 1))
  [[ -e over || ! -e $KV_CLUSTER_DIR ]]
}

@test "the cluster's key is changed while it serves" {
  start_cluster 3 --encrypted --partitions 8
  add_client web --role write
  add_client late --role write
  local file=$KV_CLUSTER_DIR/cluster.key load puts=0
  await 600 put_next 3>&- &
  load=$!

  kv-access new-cluster-key >>"$file"
  restart_each
  # Clients are to know both before a member has the new one alone.
  sed -i "s/^cluster_key = .*/$(kv-access cluster-key)/" "$BATS_TEST_TMPDIR/web.toml"
  grep ^secret "$file" | tac >secrets
  cat secrets >"$file"
  restart_each
  sed -i 2d "$file"
  restart_each

  touch over
  wait "$load"
  [[ ! -s failed ]] || fail "$(head -n 5 failed)"
  assert_equal "$(as web kv-get key-0)" 0
  assert_exit 3 as late kv-get key-0 --timeout 1s
}

@test "successive clients begin at different members of one data centre, which --dc chooses" {
  start_cluster 4 --dc 2 --encrypted --partitions 8
  local member
  for member in 1 2 3 4; do
    kv-config --config "$KV_CLUSTER_DIR/member-$member/kv.toml" |
      awk -v member="$member" '$1 == "coordinator.endpoint" { print "s|\"" $2 "\"|" member "|" }'
  done >numbers.sed
  # Prints the members in the lists of these files, with the lists sorted.
  lists() {
    grep -h ^endpoint "$@" | sed -f numbers.sed | tr -cd '0-9\n' | sort | xargs
  }
  add_client a
  add_client b
  assert_equal "$(lists a.toml b.toml)" '1324 3142'
  # The rotation continues while keys are replaced.
  add_client c --dc dc2
  kv-access remove a
  add_client d --dc dc2
  assert_equal "$(lists c.toml d.toml)" '2413 4231'
  assert_exit 1 as d kv-get missing
  assert_exit 2 kv-access add e --dc mars
  assert_message "no member is in the data centre 'mars': choose one of dc1, dc2"
  assert_equal "$(cat out)$(kv-access --json | jq -j '.[].name')" bcd
  kv-member standby 1 --yes
  add_client e
  # Other changes of the map, such as these and the moves, do not disturb the rotation.
  kv-keyspace create between
  kv-keyspace alter between --ttl 1h
  add_client f
  assert_equal "$(lists e.toml f.toml)" '3124 3142'
}

@test "kv-access add says what to do if it cannot print the key" {
  use_shared_cluster 3 --encrypted --partitions 8
  run bash -c 'kv-access add unlucky >/dev/full'
  assert_failure
  assert_output --partial 'its key is lost: run kv-access remove unlucky'
  kv-access remove unlucky
}

@test "a revoked key stays out of a repeated set-up, until it is added on purpose" {
  start_cluster 3 --encrypted --partitions 4
  kv-access new-client shop >shop.toml
  local add=(kv-access add shop --role write --public-key "$(kv-access public-key --config shop.toml)")
  "${add[@]}" --if-absent
  as shop kv-put order 17
  assert_exit 0 kv-access remove shop
  assert_exit 1 grep warning err
  kv-keyspace create later
  kv-cluster down
  kv-cluster up 3 --encrypted --partitions 4
  assert_exit 0 "${add[@]}" --if-absent
  assert_message 'was revoked, and is not added'
  assert_exit 7 as shop kv-get order

  # A restore takes the list to another cluster.
  kv-backup backups
  kv-cluster down --purge
  start_cluster 3 --encrypted --partitions 4
  kv-restore --from backups
  sed -i "s/^cluster_key.*/$(kv-access cluster-key)/; s|^endpoint.*|endpoint = \"$KV_ENDPOINT\"|" shop.toml

  # The name has a new key by now.
  kv-access add shop >new.toml
  assert_exit 0 "${add[@]}" --if-absent
  assert_exit 7 as shop kv-get order
  kv-access remove shop
  assert_exit 2 "${add[@]}"
  assert_message --readmit
  assert_exit 7 as shop kv-get order
  assert_exit 0 "${add[@]}" --readmit
  assert_equal "$(as shop kv-get order)" 17
  assert_exit 0 "${add[@]}" --if-absent
  assert_exit 1 grep warning err
  kv-restore --dry-run --from backups | grep 'had revoked: run kv-access remove shop'
}
