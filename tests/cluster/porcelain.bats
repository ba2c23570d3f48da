#!/usr/bin/env bats
# What people ask a running cluster: status, ring, explain, keyspaces, waiting, measuring.

load setup

# field JSON-PATH FILE: one value of a JSON file, by python, which is there wherever meson is.
field() {
  python3 -c 'import json, sys
value = json.load(open(sys.argv[2]))
for step in sys.argv[1].split("."):
    value = value[int(step)] if isinstance(value, list) else value[step]
print(json.dumps(value))' "$1" "$2"
}

# The column NAME of member MEMBER in the kv-status that stands in `out`.
column() {
  awk -v name="$1" -v member="$2" '
    $1 == "MEMBER" { for (i = 1; i <= NF; ++i) if ($i == name) column = i }
    column && $1 == member { print $column }' out
}

column_is() {
  kv-status >out 2>err && [[ $(column "$1" "$2") == "$3" ]]
}

# Repeats a status until column NAME of MEMBER is VALUE.
await_column() {
  await 20 column_is "$@"
}

@test "kv-status: a row for each member, with the columns that are promised" {
  start_cluster 3
  assert_exit 0 kv-status
  run cat out
  assert_line --index 0 --regexp '^cluster [0-9a-f]{32} epoch 1 partitions 64 members 3$'
  assert_line --index 1 --regexp \
    '^MEMBER +DC +HOST +SEEN +DAEMONS +EPOCH +SLOTS +KEYS +DISK +HINTS +OWED +REFILLING +PROVEN$'
  assert_equal "$(wc -l <out)" 5
  for member in 1 2 3; do
    assert_equal "$(column SEEN "$member")" alive
    assert_equal "$(column DAEMONS "$member")" 4/4
    assert_equal "$(column HOST "$member")" "h$member"
    assert_equal "$(column SLOTS "$member")" 64
    assert_equal "$(column HINTS "$member")" 0
  done
  assert_exit 0 kv-status --json
  assert_equal "$(field epoch out)" 1
  assert_equal "$(field members.2.member out)" 3
  assert_equal "$(field members.2.seen.alive out)" 2
  assert_equal "$(field members.0.daemons.kv-repair out)" true
  assert_equal "$(field disagreements out)" '[]'
  # Each partition, as kv-explain tells it of a key's.
  await 20 eval "kv-status --json | jq -e '.proofs | length == 64 and all(.seconds_since_proven_equal != null)'"
  kv-explain --json k | jq -e '.seconds_since_proven_equal >= 0'
}

@test "kv-status and kv-ring: a killed member is a row, and is marked" {
  start_cluster 3
  kv-cluster kill 2
  await_column SEEN 2 down
  assert_equal "$(column SEEN 1)" alive
  assert_equal "$(column DAEMONS 2)" 0/4
  assert_equal "$(column KEYS 2)" -
  assert_exit 0 kv-status --json
  assert_equal "$(field members.1.answers out)" false
  assert_exit 0 kv-ring
  grep -qE '^2 .* down ' out
  grep -q '2!' out
  kv-cluster start 2
  assert_exit 0 kv-wait --ready --timeout 30s
  assert_exit 0 kv-status
  assert_equal "$(column SEEN 2)" alive
  assert_equal "$(column DAEMONS 2)" 4/4
}

@test "kv-status: a lost quorum is told at once, before the others have noticed" {
  start_cluster 3
  kv-cluster pids | awk '$1 > 1 { print $3 }' | xargs kill -KILL
  assert_exit 0 kv-status
  grep -q 'reads fail in 64 and writes in 64 of 64 partitions; next: kv-cluster start 2' err
}

@test "kv-status: a member whose clock is a day behind is named" {
  type faketime || skip 'there is no faketime'
  start_cluster 3
  FAKETIME_DONT_FAKE_MONOTONIC=1 faketime -f -1d kv-cluster restart 3
  kv-wait --ready --timeout 60s
  assert_exit 0 kv-status
  grep -qE "^trouble: member 3's clock is 2[34] h behind the others'" out
  grep -q 'timedatectl, as the clock of member 3 is wrong' err
}

@test "kv-status: one dead daemon is named" {
  start_cluster 3
  kv-cluster kill 3 kv-repair
  assert_exit 0 kv-status
  assert_equal "$(column DAEMONS 3)" 3/4,no:kv-repair
  # The command that it advises mends a member that hangs, too.
  kv-cluster start 3
  kv-cluster pause 2
  kv-cluster start 2
  kv-wait --ready --timeout 30s
}

@test "kv-status: a coordinator that listens elsewhere than the map says is no riddle" {
  start_cluster 3
  sed -i 's|/coordinator"|/moved"|' "$(kv-cluster dir 2)/kv.toml"
  kv-cluster restart 2
  is_told() { kv-status 2>err | grep -q "^trouble: member 2's kv.toml has other endpoints"; }
  await 30 is_told
  grep -q 'settings_differ .*kv-coordinator' "$KV_CLUSTER_DIR/member-2/kv-gossip.log"
}

@test "kv-cluster: logout removes the sockets, and up starts all again" {
  local directory=$KV_CLUSTER_DIR
  export XDG_RUNTIME_DIR=$directory/run XDG_STATE_HOME=$directory/state
  mkdir "$XDG_RUNTIME_DIR"
  unset KV_CLUSTER_DIR
  start_cluster 1
  kv-put k v
  rm -r "$directory"/run/*
  assert_exit 1 kv-cluster status
  assert_equal "$(grep -c ' lost ' out)" 4
  assert_exit 0 kv-cluster up 1
  assert_equal "$(kv-get k)" v
  assert_exit 0 kv-cluster status
  kv-cluster down --purge
  KV_CLUSTER_DIR=$directory
}

@test "kv-ring: 64 partitions of three members fit a terminal" {
  start_cluster 3
  assert_exit 0 kv-ring
  assert [ "$(wc -l <out)" -le 24 ]
  run awk 'length > 80' out
  assert_output ''
  # Every partition stands there once, with three owners.
  assert_equal "$(grep -oE '[123],[123],[123]' out | wc -l)" 64
  assert_exit 0 kv-ring --json
  assert_equal "$(field placements.0.rows.63.partition out)" 63
  assert_equal "$(field placements.0.n out)" 3
}

@test "kv-explain: a key that is there, and one that is not" {
  start_cluster 3
  kv-put cart:7 hello --w 3
  assert_exit 0 kv-explain cart:7
  grep -qx 'key cart:7' out
  assert_equal "$(grep -cE '^[123] +slot-[012] +memtable .* 1 +\[s[123]:1\] +-$' out)" 3
  assert_equal "$(grep -c ' 5 bytes at ' out)" 3
  assert_exit 0 kv-explain --json cart:7
  assert_equal "$(field slots_differ out)" false
  assert_equal "$(field key out)" '"cart:7"'
  assert_exit 0 kv-explain nothing
  assert_equal "$(grep -c nowhere out)" 3
  assert_exit 0 kv-explain --json $'\xff'
  assert_equal "$(field key_b64 out)" '"/w=="'
}

@test "kv-explain: says where replicas differ" {
  start_cluster 3
  kv-put k one --w 3
  # Member 3 loses its data, and nobody repairs it, so that the difference stays to be seen.
  kv-cluster kill 1 kv-repair
  kv-cluster kill 2 kv-repair
  kv-cluster kill 3
  kv-cluster wipe 3
  kv-cluster start 3 kv-gossip
  kv-cluster start 3 kv-node
  # A wiped kv-node cannot look a key up until it has the cluster map.
  all_answer() { kv-explain --json k | jq -e 'all(.replicas[]; .error == null)'; }
  await 30 all_answer
  assert_exit 0 kv-explain --json k
  assert_equal "$(field slots_differ out)" true
  assert_equal "$(field replicas.3.differs out)" true
  assert_equal "$(field replicas.1.differs out)" false
  assert_exit 0 kv-explain k
  assert_equal "$(grep -cE '^3 .*nowhere .*DIFFERS' out)" 1
  assert_equal "$(grep -c DIFFERS out)" 1
}

@test "kv-explain: members that are dead are shown, and an expired value is marked" {
  start_cluster 5
  kv-put --w 3 --ttl 1s k value
  await 20 eval '! kv-get k >out 2>err'
  assert_message 'no such key'
  kv-cluster kill 4
  kv-cluster kill 5
  assert_exit 0 kv-explain k
  assert_equal "$(grep -cE '^[123] +(slot|fallback)-[0-4] ' out)" 3
  assert_equal "$(grep -cE '^[45] +(slot|fallback)-[0-4] +unavailable ' out)" 2
  grep -q ' 5 bytes at .*, expired at ' out
  assert_exit 0 kv-explain --json k
  assert_equal "$(field replicas.4.error out)" '"unavailable"'
  kv-put --ttl 1h k value
  kv-explain k | grep -q ', expires at '
}

@test "kv-explain: bad keys and keyspaces" {
  start_cluster 1
  assert_exit 2 kv-explain ''
  assert_message 'a key has 1 to 1024 bytes'
  assert_exit 2 kv-explain "$(printf 'x%.0s' {1..1025})"
  assert_exit 2 kv-explain --keyspace nowhere k
  assert_message 'there is no keyspace nowhere'
  assert_exit 2 kv-explain
}

@test "kv-keyspace: create, list, show, and use at once" {
  start_cluster 3
  assert_exit 0 kv-keyspace create carts --n 2 --r 1 --w 2 --strict
  run cat out
  assert_line --index 0 --regexp '^NAME +KIND +N +R +W +STRICT +CREATED$'
  assert_line --index 1 --regexp '^carts +ap +2 +1 +2 +yes +2$'
  # Every coordinator knows it already.
  for member in 1 2 3; do
    endpoint=$(cut -d , -f "$member" <<<"$KV_ENDPOINT")
    assert_exit 0 kv-put --endpoint "$endpoint" --keyspace carts "k$member" v
  done
  assert_exit 0 kv-keyspace create plain --kind ap --json
  assert_equal "$(field n out)" 3
  assert_equal "$(field r out)" 2
  assert_equal "$(field strict out)" false
  assert_exit 0 kv-keyspace list
  assert_equal "$(awk 'NR > 1 { print $1 }' out | paste -sd ' ')" 'default carts plain'
  assert_exit 0 kv-keyspace list --json
  assert_equal "$(field 1.name out)" '"carts"'
  assert_exit 0 kv-keyspace show carts
  grep -qE '^carts +ap +2 ' out
  # Columns of their own, only where there is something in them.
  assert_exit 0 kv-keyspace create sessions --ttl 5m --lww
  grep -qE '^sessions .* 5m +yes$' out
  assert_exit 0 kv-keyspace list
  grep -qE '^carts .* - +-$' out
}

# The keys that all kv-nodes have together.
stored_keys() {
  kv-status --json | jq '[.members[].keys] | add'
}

has_keys() {
  [[ $(stored_keys) == "$1" ]]
}

# puts_until FILE: puts keys one after another until the file is there; prints how many failed.
puts_until() {
  local failed=0 count=0
  until [[ -e $1 ]]; do
    kv-put --keyspace sessions "later-$((count += 1))" v 2>>errors || ((failed += 1))
  done
  echo "$failed"
}

@test "kv-keyspace: empty removes all keys and keeps the settings, and no put fails" {
  start_cluster 3
  kv-keyspace create sessions --w 3 --ttl 1h
  seq 500 | sed 's/.*/k&\tv/' | kv-put --keyspace sessions --tsv
  kv-put stays here
  puts_until over >failed &
  local writer=$!
  await 10 kv-get --keyspace sessions later-5
  assert_exit 2 kv-keyspace empty sessions
  assert_exit 0 kv-keyspace empty sessions --yes
  kv-put --keyspace sessions over now
  : >over
  wait "$writer"
  assert_equal "$(cat failed)" 0
  assert_equal "$(kv-scan --keyspace sessions --prefix k --count)" 0
  assert_equal "$(kv-get --keyspace sessions over) $(kv-get stays)" 'now here'
  kv-keyspace show sessions --json >out
  assert_equal "$(field w out) $(field ttl_seconds out)" '3 3600'
  assert_exit 1 kv-keyspace empty carts --yes
}

@test "kv-keyspace: alter while it is used, and drop with all its keys" {
  start_cluster 3
  kv-keyspace create sessions
  assert_exit 0 kv-keyspace alter sessions --r 3 --w 1 --strict --ttl 1h --json
  assert_equal "$(field r out) $(field w out) $(field strict out) $(field ttl_seconds out)" '3 1 true 3600'
  kv-keyspace alter sessions --sloppy --r 2 --w 2
  seq 500 | sed 's/.*/k&\tv/' | kv-put --keyspace sessions --tsv
  kv-put stays here
  kv-wait --settled --timeout 30s
  kv-cluster kill 3
  kv-keyspace drop sessions --yes
  assert_exit 2 kv-get --keyspace sessions k1
  kv-cluster start 3 # It learns of it late.
  await 30 has_keys 3
  kv-wait --settled --timeout 30s
  assert_equal "$(kv-get stays)" here
  kv-keyspace create sessions
  assert_equal "$(kv-scan --keyspace sessions --count)" 0
}

@test "kv-keyspace: what is refused, and how" {
  start_cluster 3
  assert_exit 1 kv-keyspace show carts
  assert_message 'there is no keyspace carts'
  assert_exit 2 kv-keyspace create default
  assert_message 'there is a keyspace default already'
  assert_exit 2 kv-keyspace create x --n 4
  assert_message '3 members'
  assert_exit 2 kv-keyspace create x --n 8
  assert_exit 2 kv-keyspace create x --r 4
  assert_message 'R=4'
  assert_exit 2 kv-keyspace create x --w 0
  assert_exit 2 kv-keyspace create 'a b'
  assert_exit 2 kv-keyspace create x --kind cp --w 1
  assert_message 'a majority always agrees'
  assert_exit 2 kv-keyspace create x --kind oracle
  assert_exit 2 kv-keyspace create
  assert_message 'create needs a NAME'
  assert_exit 2 kv-keyspace list x
  assert_exit 2 kv-keyspace show default --n 3
  assert_exit 2 kv-keyspace rename default
  assert_message 'there is no action rename'
  assert_exit 2 kv-keyspace drop default
  assert_message '--yes agrees'
  assert_exit 1 kv-keyspace drop carts --yes
  assert_exit 2 kv-keyspace alter default
  assert_exit 2 kv-keyspace alter default --r 4
  assert_message 'between 1 and N=3'
  assert_exit 2 kv-keyspace alter carts --r 1
  assert_exit 0 kv-keyspace list
  assert_equal "$(wc -l <out)" 2
}

@test "kv-keyspace: without a majority of the voters nothing is claimed" {
  start_cluster 3
  kv-cluster kill 2 kv-gossip
  kv-cluster kill 3 kv-gossip
  local code=0
  kv-keyspace create x --timeout 2s >out 2>err || code=$?
  assert [ "$code" = 3 ] || assert [ "$code" = 4 ]
  assert_equal "$(wc -c <out)" 0
}

@test "kv-wait: ready, settled, and what is missing when the time is over" {
  start_cluster 3
  assert_exit 0 kv-wait --ready
  seq 1 200 | sed 's/.*/key-&\tvalue-&/' | kv-put --tsv 2>err
  assert_exit 0 kv-wait --settled --timeout 60s
  assert_equal "$(wc -c <out)" 0
  kv-cluster stop 3
  assert_exit 1 kv-wait --ready --timeout 300ms
  grep -q 'still missing: member 3 ' err
  assert_exit 1 kv-wait --ready --timeout 300ms --json
  assert_equal "$(field reached out)" false
  seq 1 200 | sed 's/.*/key-&\tnewer-&/' | kv-put --tsv 2>err
  kv-cluster start 3
  assert_exit 0 kv-wait --settled --timeout 60s --json
  assert_equal "$(field reached out)" true
  # Settled means: member 3 alone has what it missed.
  assert_exit 0 kv-explain --json key-7
  assert_equal "$(field slots_differ out)" false
}

@test "kv-repair-now: all copies are proven equal, and what cannot be is named" {
  start_cluster 3 --partitions 8
  seq 1 50 | sed 's/.*/key-&\tvalue-&/' | kv-put --tsv 2>err
  assert_exit 0 kv-repair-now --json
  assert_equal "$(field copies out)" 24
  assert_exit 0 kv-repair-now --member 2 --partition 3
  assert_exit 0 kv-repair-now --show --json
  assert_equal "$(jq length out)" 24
  assert_exit 1 kv-repair-now --member 9
  assert_exit 1 kv-repair-now --partition 8
  # The others have just been compared with this one: that proves nothing of now.
  kv-cluster pause 3
  assert_exit 3 kv-repair-now --timeout 2s
  assert_message 'of 16 copies are proven equal, and no more in'
  assert_exit 3 kv-repair-now
  assert_message 'at a member that is away: 3'
  assert_exit 0 kv-repair-now --show
  assert_message 'member 3 is away'
}

@test "kv-repair-now --keyspace: only the copies of that keyspace" {
  start_cluster 3 --partitions 8
  kv-keyspace create pairs --n 2
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-repair-now --keyspace pairs --json
  assert_equal "$(field copies out)" 16
}

@test "kv-top: rates and latencies of each member" {
  start_cluster 3
  kv-bench --workload load --records 200 --seconds 10 >out
  kv-bench --workload a --records 200 --clients 4 --seconds 60 >bench 3>&- &
  local load=$!
  assert_exit 0 kv-top --interval 1s --count 2
  assert_equal "$(grep -c ^MEMBER out)" 2
  # An interval in which the disk stalls has no puts.
  shows_puts() { kv-top --interval 1s --count 1 --json >out && jq -e 'map(.put_us_p99 // 0) | max > 0' out; }
  await 30 shows_puts
  kill "$load"
  assert_equal "$(jq -c '[.[].member]' out)" '[1,2,3]'
  assert_exit 2 kv-top --count -1
  assert_exit 2 kv-top --count 0
}

@test "kv-ring --svg: a picture that any viewer takes" {
  start_cluster 3
  assert_exit 2 kv-ring --svg --json
  assert_exit 0 kv-ring --svg
  /usr/bin/python3 -c 'import sys, xml.dom.minidom as x
assert len(x.parse(sys.argv[1]).getElementsByTagName("path")) > 3' out
}

@test "a read with each-quorum needs a majority in every data centre" {
  start_cluster 6 --dc 2 --partitions 8
  kv-keyspace create both --placement dc1=3,dc2=3 --r each-quorum
  assert_equal "$(kv-keyspace show both --json | jq -r .r_quorum)" each-quorum
  assert_equal "$(kv-keyspace alter default --r each-quorum --json | jq -r .r_quorum)" each-quorum
  export KV_KEYSPACE=both
  KV_ENDPOINT=ipc://$(kv-cluster dir 1)/coordinator
  kv-put --w all k v --timeout 10s
  # Members 2, 4 and 6 are in dc2. Each data centre can do without one.
  kv-cluster kill 2
  kv-cluster kill 5
  assert_equal "$(kv-get k --timeout 10s)" v
  assert_equal "$(kv-get --r each-quorum --strict k --timeout 10s)" v
  assert_equal "$(kv-scan --keys --timeout 10s)" k
  # Four of six copies are a majority, but only one of them is in dc2.
  kv-cluster start 5
  kv-cluster kill 4
  assert_equal "$(kv-get --r quorum k --timeout 10s)" v
  assert_dc2_is_missed
  kv-cluster kill 6
  assert_dc2_is_missed
  assert_equal "$(kv-get --r local-quorum k --timeout 10s)" v
}

assert_dc2_is_missed() {
  assert_exit 3 kv-get k --timeout 2s
  assert_message 'no majority in data centre dc2'
  assert_exit 3 kv-get --r each-quorum --strict k --timeout 2s
  assert_message 'no majority in data centre dc2'
  assert_exit 3 kv-scan --r each-quorum --keys --timeout 2s
  assert_message 'no majority in data centre dc2'
}

@test "R and W by data centre: local-quorum goes on without the other one, each-quorum does not" {
  start_cluster 6 --dc 2 --partitions 8
  kv-keyspace create both --placement dc1=3,dc2=3
  kv-keyspace create near --placement dc1=3,dc2=3 --r local-quorum --w local-quorum
  kv-keyspace create safe --placement dc1=3,dc2=3 --w 2 >out
  kv-keyspace alter safe --w each-quorum | awk 'NR == 2 { print $4, $5 }' | grep -x '4 each-quorum'
  assert_equal "$(kv-keyspace show near --json | jq -r .w_quorum)" local-quorum
  export KV_KEYSPACE=both
  assert_exit 0 kv-put --w each-quorum k v
  # Members 2, 4 and 6 are in dc2.
  for member in 2 4 6; do kv-cluster kill "$member"; done
  KV_ENDPOINT=ipc://$(kv-cluster dir 1)/coordinator
  assert_exit 0 kv-put --w local-quorum k w --timeout 10s
  assert_equal "$(kv-get --r local-quorum k --timeout 10s)" w
  # Once it is known that they are down, nothing is begun.
  is_refused() { local code=0; kv-put --w each-quorum k x --timeout 2s 2>err || code=$?; ((code == 3)); }
  await 30 is_refused
  # So it is with keyspaces that count so by themselves.
  assert_exit 0 kv-put --keyspace near k w --timeout 10s
  assert_equal "$(kv-get --keyspace near k --timeout 10s)" w
  assert_equal "$(kv-scan --keys --keyspace near --timeout 10s)" k
  assert_unavailable kv-put --keyspace safe k w --timeout 2s
  # With N = 3 there are members that stand in, and all of them are here.
  local key
  for key in 1 2 3 4 5 6; do
    assert_unavailable kv-put --keyspace default --w each-quorum "$key" x --timeout 2s
  done
  # The dark data centre comes back, and gets what it has missed.
  for member in 2 4 6; do kv-cluster start "$member"; done
  kv-wait --settled --timeout 90s
  for member in 1 3 5; do kv-cluster kill "$member"; done
  KV_ENDPOINT=ipc://$(kv-cluster dir 2)/coordinator
  assert_equal "$(kv-get --keyspace near k --timeout 10s)" w
}

@test "kv-wait: needs one condition" {
  assert_exit 2 kv-wait --endpoint ipc:///tmp/nobody
  assert_message 'exactly one of --ready and --settled'
  assert_exit 2 kv-wait --ready --settled --endpoint ipc:///tmp/nobody
}

@test "kv-bench: every workload runs, and says what it did" {
  start_cluster 3
  kv-keyspace create bench >out
  export KV_KEYSPACE=bench
  assert_exit 0 kv-bench --workload load --records 500 --value-bytes 100 --clients 32
  run cat out
  assert_line --index 0 --regexp \
    '^workload load records 500 value-bytes 100 clients 32 threads 1 rate - seconds [0-9.]+$'
  assert_line --index 1 --regexp '^VERB +OPS +OPS/S +MEAN_US +P50_US +P99_US +P99.9_US +MAX_US$'
  assert_line --index 2 --regexp '^all +500 '
  for workload in a b c d e f put get change; do
    assert_exit 0 kv-bench --workload "$workload" --records 500 --value-bytes 100 --clients 8 \
      --seconds 1 --json
    assert [ "$(field operations out)" -gt 0 ]
    assert_equal "$(field errors out)" '{}'
  done
  assert_exit 0 kv-bench --workload get --records 500 --clients 4 --threads 2 --seconds 1 --r 1
}

@test "kv-bench: with a rate, what is due is done or said to be missed" {
  start_cluster 1
  assert_exit 0 kv-bench --workload load --records 100 --clients 8
  assert_exit 0 kv-bench --workload get --records 100 --clients 8 --rate 50 --seconds 2 --json
  assert_equal "$(($(field operations out) + $(field missed out)))" 100
  assert_exit 0 kv-bench --workload get --records 100 --clients 1 --rate 10000000 --seconds 1 --json
  assert [ "$(field missed out)" -gt 0 ]
  assert_exit 0 kv-bench --workload get --records 100 --rate 1 --seconds 1 --json
  jq -e '.seconds >= 1 and .operations_per_second <= 1' out
}

has_sockets() { (($(find "/proc/$1/fd" -lname 'socket:*' | wc -l) >= $2)); }
has_stored() { [[ $(kv-scan --prefix bench: --limit 1) ]]; }

@test "kv-bench: clients share several connections, and a signal ends the run with its figures" {
  start_cluster 1
  kv-bench --workload put --records 100 --clients 16 --connections 8 --rate 200 --seconds 120 --json >out 3>&- &
  local bench=$! code=0
  await 20 has_sockets "$bench" 8
  await 20 has_stored
  kill "$bench"
  wait "$bench" || code=$?
  assert_equal "$code" 143
  assert [ "$(field operations out)" -gt 0 ]
  assert [ "$(field missed out)" -lt 10000 ]
  assert_equal "$(field errors out)" '{}'
  assert_exit 0 kv-bench --workload load --records 300 --clients 16 --connections 5 --threads 2 --json
  assert_equal "$(field operations out)" 300
  assert_equal "$(field connections out)" 10
  assert_exit 2 kv-bench --connections 0
  assert_exit 0 prlimit --nofile=32:256 kv-bench --workload load --records 300 --clients 64 --connections 64
  assert_exit 2 prlimit --nofile=32:32 kv-bench --workload load --records 300 --clients 64 --connections 64
  assert_message 'ulimit -n allows 32'
}

@test "kv-bench: errors decide the exit code" {
  start_cluster 3
  assert_exit 1 kv-bench --workload c --records 10 --seconds 1
  grep -q 'errors of exit code 1: ' out
  grep -q 'was load run' err
  assert_exit 2 kv-bench --workload put --records 10 --w 4
  assert_exit 2 kv-bench --workload put --records 10 --keyspace nowhere
  assert_exit 2 kv-bench --workload z
  assert_exit 2 kv-bench --records 0
  assert_exit 2 kv-bench --clients 0
  kv-cluster kill 2 kv-node
  kv-cluster kill 3 kv-node
  assert_exit 3 kv-bench --workload get --records 10 --seconds 1 --timeout 1s
}

@test "nobody listening: exit 3, with the endpoints that were tried" {
  export KV_ENDPOINT=ipc://$BATS_TEST_TMPDIR/none-1,ipc://$BATS_TEST_TMPDIR/none-2
  for each in 'kv-status' 'kv-ring' 'kv-explain k' 'kv-keyspace list' 'kv-keyspace create x' \
    'kv-bench'; do
    # shellcheck disable=SC2086 # Words.
    assert_exit 3 $each --timeout 500ms
    assert_message "$BATS_TEST_TMPDIR/none-1"
    assert_message "$BATS_TEST_TMPDIR/none-2"
  done
  assert_exit 1 kv-wait --ready --timeout 300ms
  assert_message "kv-wait: the time was over: no coordinator answered: ${KV_ENDPOINT%,*}: cannot connect"
}

@test "a full disk under stdout is exit 8" {
  [[ -e /dev/full ]] || skip 'no /dev/full'
  start_cluster 1
  for each in 'kv-status' 'kv-ring' 'kv-explain k' 'kv-keyspace list'; do
    local code=0
    # shellcheck disable=SC2086 # Words.
    $each >/dev/full 2>err || code=$?
    assert_equal "$code" 8
  done
}
