#!/usr/bin/env bats
# What any release has stored opens whole. The archives in tests/released have each release's stopped cluster, dumps
# and backups, and what that release printed of them (tests/released/make_archive --help).

load gateways
load networks
# shellcheck source=tests/released/contents.bash
source "$BATS_TEST_DIRNAME/../released/contents.bash"

export KV_TIMEOUT=60s

# unpack VERSION [PATH…]: the sockets of its cluster are ./cluster/…, so the test must stay in its directory.
unpack() {
  ln -sfn "$KV_CLUSTER_DIR" cluster
  tar --extract --zstd --keep-directory-symlink --no-same-owner --touch --file "$project/tests/released/$1.tar.zst" "${@:2}"
}

remove_members() {
  kv-cluster down --purge
  mkdir -p "$KV_CLUSTER_DIR"
}

# assert_same FILE JQ_FILTER COMMAND…: compares the JSON Lines after the filter, in any order. A later release may
# print more fields, so those that are not set count as absent.
assert_same() {
  local filter="$2"' | with_entries(select(.value | IN(null, false, 0, []) | not))'
  "${@:3}" >found
  jq -cS "$filter" "$1" | LC_ALL=C sort >expected.sorted
  jq -cS "$filter" found | LC_ALL=C sort >found.sorted
  diff -u --label "$1" --label "$3" expected.sorted found.sorted | cut -c 1-300
  cmp -s expected.sorted found.sorted
}

# assert_contents DIRECTORY [FIELDS]: the cluster has these keyspaces, records and clients, but for these fields.
# Every cp keyspace gets transactions, whatever the release has stored.
assert_contents() {
  local names filter="del(.transactions, .large_transactions${2:+, $2})"
  # 0.1.0 does not print a keyspace's placement.
  grep -q '"placement"' "$1/keyspaces" || filter+=' | del(.placement)'
  assert_same "$1/keyspaces" "$filter" print_keyspaces
  mapfile -t names < <(jq -r .name "$1/keyspaces")
  # Where the clock is behind the archive's, its expired keys are still there.
  local alive='select((.key // "" | endswith("/expired")) and .expiry > (now | todate) | not)'
  assert_same "$1/records" "$alive | $filter" print_records "${names[@]}"
  [[ ! -e $1/clients ]] || assert_same "$1/clients" . print_clients
}

# A restore makes new keyspaces, which are never read-only, and new versions of the values.
readonly renewed='.id, .placement, .created_epoch, .read_only, .dot, .timestamp'

start_old_cluster() {
  local options=()
  port=$(free_port)
  [[ ! -e expected/cluster/redis ]] || options=(--redis "$port")
  # kv-cluster would add the second database, which that of 0.3.0 did not make.
  [[ ! -e dumps/redis || -e dumps/redis1 ]] || options+=(--set redis.databases=redis)
  start_cluster 3 --partitions 4 "${options[@]}"
  kv-wait --settled --timeout 120s
}

check_directories() {
  local directory
  for directory in cluster/member-*/data/{node,gossip}; do
    assert_exit 0 kv-fsck "$directory"
  done
}

check_contexts() {
  kv-put --context contexts/default cart new
  assert_equal "$(kv-get --siblings cart | jq -r .value | sort | xargs)" 'new unread'
  [[ -e contexts/linear ]] || return 0
  kv-put --keyspace linear --if-context contexts/linear cart new
  assert_exit 5 kv-put --keyspace linear --if-context contexts/linear cart newer
}

check_fence() {
  local fence
  fence=$(kv-lock --keyspace linear --nonblock job -- printenv KV_LOCK_FENCE)
  assert [ "$fence" -gt "$(<expected/fence)" ]
}

check_revoked_key() {
  kv-access add former --if-absent --public-key "$(<expected/revoked-key)"
  assert_same expected/cluster/clients . print_clients
}

check_guards() {
  assert_exit 7 kv-put --keyspace guarded key value
  assert_exit 2 kv-keyspace drop guarded --yes
}

# The keys include those that an unfinished transaction of the release has locked.
transact() { # KEYSPACE
  seq -f '{"key":"second/%g/key","value":"new"}' 1024 | kv-txn --keyspace "$1" --jsonl 2>err
}

check_transactions() {
  local name
  for name in $(jq -r 'select(.kind == "cp").name' expected/cluster/keyspaces); do
    await 60 transact "$name" || fail "$(<err)"
    assert_equal "$(kv-scan --keyspace "$name" --prefix second/ | grep -c $'\tnew$')" 1024
  done
}

check_cluster() {
  check_directories
  start_old_cluster
  assert_contents expected/cluster
  assert_same expected/cluster/members . print_members
  [[ ! -e expected/cluster/redis ]] || print_redis_values "$port" | diff -u expected/cluster/redis -
  check_contexts
  [[ ! -e expected/fence ]] || check_fence
  [[ ! -e expected/revoked-key ]] || check_revoked_key
  [[ ! -e dumps/guarded ]] || check_guards
  check_transactions
  remove_members
}

check_dumps() {
  local name kind names=()
  start_cluster 1 --partitions 4
  while read -r name kind; do
    [[ $name == default ]] || kv-keyspace create "$name" --kind "$kind" >/dev/null
    kv-restore --keyspace "$name" <"dumps/$name" 2>err || fail "$(<err)"
    names+=("$name")
  done < <(jq -r '"\(.name) \(.kind)"' expected/dumps/keyspaces)
  assert_same expected/dumps/records "del($renewed)" print_records "${names[@]}"
  remove_members
}

check_backups() {
  local backup
  for backup in backups/0*; do
    assert_exit 0 kv-backup --verify "$backup"
    start_cluster 3 --partitions 4
    assert_exit 0 kv-restore --from "$backup"
    assert_contents "expected/${backup##*/}" "$renewed"
    remove_members
  done
}

check_recovery() { # VERSION
  unpack "$1" cluster
  kv-recover plan recovery/*.state --new-cluster --dry-run
  kv-recover apply recovery/plan cluster/member-*/kv.toml
  start_old_cluster
  assert_contents expected/cluster
  refute [ "$(print_members | head -n 1)" == "$(head -n 1 expected/cluster/members)" ]
  remove_members
}

check_release() { # VERSION
  unpack "$1"
  check_cluster
  [[ ! -e dumps ]] || check_dumps
  [[ ! -e backups ]] || check_backups
  [[ ! -e recovery ]] || check_recovery "$1"
}

# The member has fixed ports, so it needs a network of its own.
check_served_member() { # VERSION
  own_host
  unpack "$1" serve expected
  export KV_KEY_FILE=$PWD/serve/key KV_ENDPOINT=tcp://127.0.0.1:7003 KV_LISTEN_TIME=500ms
  in_background kv-serve --directory serve/member --founders 127.0.0.1 --member 1 --partitions 4 &>serve.log
  await 60 grep -q 'member 1 is in the cluster' serve.log || fail "$(<serve.log)"
  kv-wait --settled
  assert_contents expected/serve
  kill "${helpers[-1]}"
  wait "${helpers[-1]}"
}

@test "the data of 0.1.0 opens whole" { check_release 0.1.0; }
@test "the data of 0.2.0 opens whole" { check_release 0.2.0; }
@test "the data of 0.3.0 opens whole" { check_release 0.3.0; }
@test "the data of 0.4.0 opens whole" { check_release 0.4.0; }
@test "the data of 0.5.0 opens whole" { check_release 0.5.0; }
@test "the data of 0.6.0 opens whole" { check_release 0.6.0; }
@test "the data of 0.7.0 opens whole" { check_release 0.7.0; }

@test "kv-serve opens its directory of 0.5.0" { check_served_member 0.5.0; }
@test "kv-serve opens its directory of 0.6.0" { check_served_member 0.6.0; }
@test "kv-serve opens its directory of 0.7.0" { check_served_member 0.7.0; }
