#!/usr/bin/env bats
# kv::Db, the C++ client for applications, through the program in db_calls.cc.

load commands

db() {
  "${KV_BIN:-$project/build}/tests/cluster/kv_db_calls" "$@"
}

# fails_with TEXT ARGUMENT…: the call fails, and its `KIND: MESSAGE` begins with TEXT.
fails_with() {
  assert_exit 1 db "${@:2}"
  [[ $(<err) == "$1"* ]] || fail "expected '$1' from ${*:2}, but got: $(<err)"
}

use_cp_keyspace() {
  export KV_KEYSPACE=${KV_KEYSPACE-}cp
  kv-keyspace create "$KV_KEYSPACE" --kind cp --transactions
}

# once COMMAND: prints an option that runs it in the first callback, and counts all callbacks in the file `runs`.
once() {
  rm -f runs
  echo "during=test -e runs || $1; echo >>runs"
}

scanned_keys() {
  db scan "$@" | cut -f 1 | xargs
}

@test "a ttl that would overflow, and a merge in an lww keyspace, are invalid" {
  use_shared_cluster
  fails_with 'invalid: ttl: at most' put k v ttl=9223372036854775806
  assert_equal "$(kv-scan --count)" 0
  kv-keyspace create "${KV_KEYSPACE}lww" --lww
  fails_with "invalid: keyspace ${KV_KEYSPACE}lww is lww" join k "in=${KV_KEYSPACE}lww"
}

@test "conditional writes succeed once, and share their versions with the commands" {
  use_shared_cluster
  fails_with "invalid: keyspace $KV_KEYSPACE has no versions" get_versioned k
  fails_with "invalid: keyspace $KV_KEYSPACE has no conditional puts" put_if_absent k v
  use_cp_keyspace
  fails_with 'not found' get_versioned k
  local first second
  first=$(db put_if_absent k one ttl=3600000)
  [[ $(db get_expiry k) != '(none)' ]]
  fails_with conflict put_if_absent k lost
  assert_equal "$(db get_versioned k)" "one $first"
  assert_equal "$(kv-get --meta k | jq -r .context)" "$first"
  second=$(db put_if_unchanged k "$first" one)
  fails_with conflict put_if_unchanged k "$first" lost
  fails_with conflict remove_if_unchanged k "$first"
  fails_with 'invalid: nonsense is not a version' remove_if_unchanged k nonsense
  fails_with invalid put_if_unchanged k '' lost
  db remove_if_unchanged k "$second"
  fails_with conflict remove_if_unchanged k "$second"
  assert_exit 1 db put_if_absent k mine threads=8
  assert_equal "$(wc -l <out)" 1
}

@test "a counter loses no addition, and gets its ttl only when it is created" {
  use_shared_cluster
  fails_with "invalid: keyspace $KV_KEYSPACE has no counters" count n 1
  use_cp_keyspace
  kv-keyspace alter "$KV_KEYSPACE" --ttl 9h
  assert_equal "$(db count n -5 ttl=3600000)" -5
  local expiry
  expiry=$(db get_expiry n)
  ((expiry < $(date +%s) + 7200))
  db count n 1 ttl=7200000 threads=4 times=10 timeout=60000 >/dev/null
  assert_equal "$(db count n 0) $(db get_expiry n)" "35 $expiry"
  echo 9223372036854775806 | kv-put n
  fails_with 'invalid: n: the sum' count n 2
  assert_equal "$(db count n 1)" 9223372036854775807
  for value in 0.5 '' text; do
    kv-put n "$value"
    fails_with 'invalid: n: the value' count n 1
  done
}

@test "a watch reports the state, changes, renewals and expiry, and ends by its callback or its token" {
  start_cluster 3 --partitions 4
  use_cp_keyspace
  kv-put web/1 a
  db watch prefix=web/ at=web/end >events 3>&- &
  local watcher=$!
  after() { "${@:2}" && await 30 grep -qx "$1" events; }
  await 30 grep -q synced events
  kv-put other 1
  after 'put web/1 a expires' kv-update web/1 --ttl 1h
  kv-cluster kill 1
  after 'put! web/1 b expires' kv-put --ttl 1h web/1 b --timeout 30s
  after 'remove! web/1' kv-update web/1 --ttl 300ms
  kv-put web/end x
  wait "$watcher"
  assert_equal "$(head -n 3 events | xargs)" 'reset put web/1 a synced'
  assert_exit 1 grep other events

  # The hook lets the other thread wait until the watch is quiet.
  db watch other stop_at=other 'during=until grep -q synced stopped; do sleep 0.01; done' >stopped
  assert_equal "$(xargs <stopped)" 'reset put other 1 synced'
  fails_with 'invalid: a watch needs' watch
  fails_with 'invalid: a watch needs' watch k prefix=
  fails_with 'invalid: no keyspace nowhere' watch k in=nowhere
}

@test "calls for many keys give each key its own result, and a key's last write wins" {
  use_shared_cluster
  export KV_ROUTING=true
  seq 6000 | awk '{ print "key" $1 * 7 % 2000 "\t" $1 }' >pairs
  tail -n 2000 pairs >last
  db put_many pairs ttl=3600000 | cmp - <(sed 's/\t.*/\tok/' pairs)
  db get_many last | cmp - last
  [[ $(db get_expiry key7) != '(none)' ]]
  db get_many last threads=3 | sort | cmp - <(sort last last last)
  kv-put --sibling key1 other
  printf '%s\n' key1 "$(printf '%01025d' 0)" missing '' key7 >odd
  assert_equal "$(db get_many odd | cut -f 2 | paste -sd ,)" 'conflict,invalid,not found,invalid,4001'
  assert_equal "$(db remove_many odd | cut -f 2 | paste -sd ,)" 'ok,invalid,ok,invalid,ok'
  assert_equal "$(kv-scan --count)" 1998
  assert_equal "$(db put_many odd in=nowhere | cut -f 2 | sort -u)" invalid
  assert_equal "$(db put_many /dev/null)" ''
}

@test "a call for many keys ends soon if the cluster is down" {
  start_cluster 1 --partitions 4
  kv-cluster kill 1
  # One timeout for each window of these keys would outlast the test.
  seq 1000000 >keys
  assert_equal "$(db remove_many keys timeout=1000 | cut -f 2 | uniq -c | xargs)" '1000000 unavailable'
}

@test "options override the environment, which overrides the file" {
  mkdir -p .config/kv
  use_shared_cluster
  printf '[client]\nendpoint = "%s"\nkeyspace = "file"\n' "$KV_ENDPOINT" >.config/kv/kv.toml
  unset KV_ENDPOINT KV_KEYSPACE
  fails_with 'invalid: no keyspace file' get k
  KV_KEYSPACE=variable fails_with 'invalid: no keyspace variable' get k
  KV_KEYSPACE=variable fails_with 'invalid: no keyspace option' get k keyspace=option
  fails_with "unavailable: tried ipc://$PWD/none" put k v "endpoint=ipc://$PWD/none" timeout=100
  fails_with 'invalid: Db::Options::endpoint' get k endpoint=nonsense
  fails_with 'invalid: Db::Options::timeout' get k timeout=-1
  fails_with 'invalid: no coordinator is known' get k config=/dev/null
  assert_exit 1 db get k config=missing.toml
  assert_message missing.toml
}

@test "a scan of keys allows siblings, and merge replaces only those that it has read" {
  use_shared_cluster
  put_siblings k a b
  assert_equal "$(db scan keys_only=1)" $'k\t'
  assert_equal "$(db join k 'during=kv-put --sibling k c')" ab+
  assert_equal "$(db get_all k | sort)" $'ab+\nc'
  db join k
  assert_equal "$(db get k)" ab+c+
  db join new 'during=kv-put new other'
  assert_equal "$(db get_all new | LC_ALL=C sort)" $'+\nother'
}

has_keys() {
  [[ $(scanned_keys) == "$1" ]]
}

@test "every kind of write takes a time to live" {
  use_shared_cluster
  use_cp_keyspace
  db put long v ttl=3600000
  db put read v
  db put short v ttl=200
  db add count 1 ttl=200
  db join joined ttl=200
  db transfer a b read ttl=200
  await 30 has_keys 'long read'
}

edit_all() {
  db add count 1 "$@"
  db join joined "$@"
  db transfer a b read "$@"
}

expiries() {
  for key in count joined a; do db get_expiry "$key"; done | uniq | xargs
}

@test "an edit keeps the expiry, also never, and renews it in a keyspace with a ttl" {
  use_shared_cluster
  use_cp_keyspace
  printf '{"key":"%s","value":"100","expiry":"2051-01-31T12:00:00Z"}\n' count joined a | kv-put --jsonl
  edit_all
  assert_equal "$(expiries)" "$(date -d 2051-01-31T12:00:00Z +%s)"
  kv-keyspace alter "$KV_KEYSPACE" --ttl 1h
  edit_all
  assert_equal "$(expiries)" "$(date -d 2051-01-31T12:00:00Z +%s)"
  kv-update count --ttl 10m
  edit_all
  (($(db get_expiry count) > EPOCHSECONDS + 1800 && $(db get_expiry count) <= EPOCHSECONDS + 3601))
  edit_all ttl=never
  edit_all
  assert_equal "$(expiries)" '(none)'
}

@test "a scan crosses pages, keeps to its range, stops early, and reports a failed page" {
  use_shared_cluster
  seq -w 9000 | sed 's/.*/&\tv&/' >pairs
  kv-put --tsv <pairs
  db scan | cmp - pairs
  db scan reverse=1 | tac | cmp - pairs
  db scan limit=4500 | cmp - <(head -n 4500 pairs)
  assert_equal "$(scanned_keys prefix=001 from=0018)" '0018 0019'
  assert_equal "$(scanned_keys from=0018 to=0021 reverse=1)" '0020 0019 0018'
  assert_exit 0 db scan at=0002 during=false
  head -n 2 pairs | cmp - out
  # The callback uses the Db itself.
  db scan prefix=001 remove=1
  assert_equal "$(kv-scan --count)" 8990
  fails_with 'unavailable: keyspace' scan at=0001 "during=kv-keyspace empty --yes $KV_KEYSPACE >/dev/null 2>&1"
}

@test "update retries after a conflict until its timeout, and can delete or give up" {
  use_shared_cluster
  use_cp_keyspace
  assert_equal "$(db add n 1 "$(once 'kv-put n 10')")" 11
  assert_equal "$(db add n 1 "$(once 'kv-put n 20')")" 21
  assert_equal "$(wc -l <runs)" 2
  fails_with 'conflict: the callback gave up' add n 1 during=false
  assert_equal "$(kv-get n)" 21
  fails_with 'conflict: n: others kept changing it' add n 1 'during=kv-put n 5' timeout=3000
  assert_equal "$(db add n -5)" '(none)'
  assert_exit 1 kv-get n
  assert_equal "$(db add n 1)" 1
}

@test "the ttl of transact moves the expiry of an unchanged key later, and never earlier" {
  use_shared_cluster
  use_cp_keyspace
  printf '{"key":"%s","value":"1","expiry":"%s"}\n' sooner "$(date -ud '1 hour' +%FT%TZ)" later 2099-01-01T00:00:00Z |
    kv-put --jsonl
  db transfer a b sooner later ttl=$((1000 * 86400 * 1000))
  kv-get --meta sooner later |
    jq -se --arg limit "$(date -ud '999 days' +%F)" '.[0].expiry > $limit and .[1].expiry > "2099"'
}

@test "transact compares expiries by the cluster's time, whatever the client's clock says" {
  type faketime >/dev/null || skip 'there is no faketime'
  use_shared_cluster
  use_cp_keyspace
  kv-put --ttl 1d later 1
  kv-get --meta later >before
  FAKETIME_DONT_FAKE_MONOTONIC=1 faketime -m -f +2d \
    "${KV_BIN:-$project/build}/tests/cluster/kv_db_calls" transfer a b later ttl=3600000
  assert_equal "$(kv-get b)" 1
  kv-get --meta later | diff - before
}

@test "transact stores all edits or none, and retries if a key that it only read has changed" {
  use_shared_cluster
  use_cp_keyspace
  kv-put a 1
  fails_with 'conflict: the callback gave up' transfer a b during=false
  fails_with 'invalid: c: is not one of' transfer a b insert=c
  fails_with 'invalid: a: was erased' transfer a b erase=a
  fails_with 'invalid: the key "a" is named twice' transfer a a
  db transfer a b c "$(once 'kv-put c 7')"
  assert_equal "$(wc -l <runs)" 2
  assert_equal "$(kv-scan --tsv)" $'b\t1\nc\t7'
}

@test "threads and forked processes share a Db, and each change applies exactly once" {
  use_shared_cluster
  use_cp_keyspace
  db add n 1 fork=1 threads=4 times=25 >counts
  sort -n counts | cmp - <(seq 201)
  db transfer n m threads=4 times=10
  assert_equal "$(kv-scan --tsv)" $'m\t40\nn\t161'
}

@test "a child may use a Db that another thread was using at the fork" {
  use_shared_cluster
  db put k v busy_forks=20
}

@test "the destructor of a global object may make a call that has to look up a host name" {
  start_cluster 1 --encrypted --partitions 8
  use_cp_keyspace
  # kv takes LOCALHOST in capitals for a name. The restart makes the last call connect again.
  db add n 1 "endpoint=${KV_ENDPOINT/127.0.0.1/LOCALHOST}" 'at_exit=kv-cluster restart 1 kv-coordinator'
  assert_equal "$(kv-get n)" 2
}

@test "a file of kv-access add gives a program its endpoints, keys and role over TCP" {
  start_cluster 1 --encrypted --partitions 8
  use_cp_keyspace
  kv-access add writer --role write >writer.toml
  kv-access add reader >reader.toml
  # The commands warn that KV_KEY_FILE overrides the file, but a library must not print.
  assert_exit 0 db put k v config=reader.toml
  assert_file_empty err
  unset KV_KEY_FILE KV_ENDPOINT
  export KV_CONFIG=reader.toml
  db add a 1 threads=3 config=writer.toml
  db transfer a b config=writer.toml
  db remove k config=writer.toml
  assert_equal "$(db scan)" $'a\t2\nb\t1'
  fails_with denied put a 0
  fails_with denied add a 1
  fails_with denied transfer a b
  assert_equal "$(db get a)" 2
  chmod 644 reader.toml
  fails_with 'denied: reader.toml: it holds a secret' get a
}

@test "a write without a reply is unknown, and is not repeated" {
  start_cluster 1 --partitions 8
  use_cp_keyspace
  local call
  for call in 'add n 1' 'transfer a b'; do
    kv-wait --ready
    # shellcheck disable=SC2086 # A call is several words.
    fails_with unknown $call timeout=2000 "$(once "flock '$BATS_TEST_TMPDIR' kv-cluster pause 1 kv-coordinator")"
    assert_equal "$(wc -l <runs)" 1
    kv-cluster resume 1 kv-coordinator
  done
}

@test "a call fails over when its member dies, and is unavailable without a majority" {
  start_cluster 3 --partitions 8
  use_cp_keyspace
  assert_equal "$(db add n 1 "$(once 'kv-cluster kill 1')")" 1
  assert_equal "$(db get n)" 1
  kv-cluster kill 2
  fails_with unavailable get n timeout=300
  fails_with unavailable add n 1 timeout=300
  fails_with unavailable transfer n m timeout=300
  fails_with unavailable scan timeout=300
}

@test "stale variables do not lead a file with a key to another cluster" {
  start_cluster 1 --encrypted --partitions 8
  local socket=ipc://$PWD/socket file
  (umask 077 && kv-access new-cluster-key >other.key && mkdir -p home/kv &&
    KV_KEY_FILE=other.key kv-access new-client web --endpoint "$KV_ENDPOINT" >home/kv/kv.toml)
  printf 'key_file = "%s"\n' "$PWD/other.key" >member.toml
  for file in home/kv/kv.toml member.toml; do
    KV_CONFIG=$file assert_exit 2 kv-put key value
    assert_message 'KV_ENDPOINT and KV_KEY_FILE might not name the cluster'
    KV_ENDPOINT=$socket assert_exit 2 env -u KV_KEY_FILE KV_CONFIG="$file" kv-put key value
    assert_message 'may not be the cluster'
    assert_exit 3 env -u KV_KEY_FILE KV_CONFIG="$file" kv-put --timeout 300ms key value
    fails_with invalid put key value config="$file"
  done
  assert_exit 2 env -u KV_CONFIG XDG_CONFIG_HOME="$PWD/home" kv-put key value
  assert_message home/kv/kv.toml
  assert_equal "$(kv-scan --count)" 0
  # A copy of the same key is no conflict.
  cp "$KV_KEY_FILE" other.key
  KV_CONFIG=member.toml kv-put key value
}
