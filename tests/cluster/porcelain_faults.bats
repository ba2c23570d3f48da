#!/usr/bin/env bats
# What the commands that describe or change a cluster do while parts of it are dead, paused or misconfigured.

load commands

column_is() {
  kv-status >out 2>err && [[ $(column "$1" "$2") == "$3" ]]
}

@test "kv-status and kv-ring: a killed member is a row, and is marked" {
  start_cluster 3 --partitions 8
  kv-cluster kill 2
  await 60 column_is SEEN 2 down
  assert_equal "$(column SEEN 1)" alive
  assert_equal "$(column DAEMONS 2)" 0/4
  assert_equal "$(column KEYS 2)" -
  assert_exit 0 kv-status --json
  assert_equal "$(field members.1.answers out)" false
  assert_exit 0 kv-ring
  grep -qE '^2 .* down ' out
  grep -q '2!' out
  kv-cluster start 2
  assert_exit 0 kv-wait --ready --timeout 60s
  assert_exit 0 kv-status
  assert_equal "$(column SEEN 2)" alive
  assert_equal "$(column DAEMONS 2)" 4/4
}

# bats test_tags=faults
@test "kv-status: a lost quorum is told at once, before the others have noticed" {
  start_cluster 3
  kv-cluster pids | awk '$1 > 1 { print $3 }' | xargs kill -KILL
  assert_exit 0 kv-status
  grep -q 'reads fail in 64 and writes in 64 of 64 partitions; next: kv-cluster start 2' err
}

# bats test_tags=faults
@test "kv-status: a member whose clock is a day behind is named" {
  type faketime || skip 'there is no faketime'
  start_cluster 3 --partitions 8
  FAKETIME_DONT_FAKE_MONOTONIC=1 faketime -f -1d kv-cluster restart 3
  kv-wait --ready --timeout 60s
  assert_exit 0 kv-status
  grep -qE "^trouble: member 3's clock is 2[34] h behind the others'" out
  grep -q 'timedatectl, as the clock of member 3 is wrong' err
}

@test "kv-status: one dead daemon is named" {
  start_cluster 3 --partitions 8
  kv-cluster kill 3 kv-repair
  assert_exit 0 kv-status
  assert_equal "$(column DAEMONS 3)" 3/4,no:kv-repair
  # The command that it advises mends a member that hangs, too.
  kv-cluster start 3
  kv-cluster pause 2
  kv-cluster start 2
  kv-wait --ready --timeout 60s
}

@test "kv-status: a coordinator that listens elsewhere than the map says is no riddle" {
  start_cluster 3 --partitions 8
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

@test "kv-explain: says where replicas differ" {
  start_cluster 3 --partitions 8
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

# bats test_tags=faults
@test "kv-explain: members that are dead are shown, and an expired value is marked" {
  # The expired value must not be purged.
  KV_TIMER_SPEEDUP=1 start_cluster 5 --partitions 8
  kv-put --w 3 --ttl 1s k value
  await 30 eval '! kv-get k >out 2>err'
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

# The keys that all kv-nodes have together.
stored_keys() {
  kv-status --json | jq '[.members[].keys] | add'
}

has_keys() {
  [[ $(stored_keys) == "$1" ]]
}

@test "kv-keyspace: alter while it is used, and drop with all its keys" {
  start_cluster 3 --partitions 8
  kv-keyspace create sessions
  assert_exit 0 kv-keyspace alter sessions --r 3 --w 1 --strict --ttl 1h --json
  assert_equal "$(field r out) $(field w out) $(field strict out) $(field ttl_seconds out)" '3 1 true 3600'
  kv-keyspace alter sessions --sloppy --r 2 --w 2
  seq 500 | sed 's/.*/k&\tv/' | kv-put --keyspace sessions --tsv
  kv-put stays here
  kv-wait --settled --timeout 60s
  kv-cluster kill 3
  kv-keyspace drop sessions --yes
  assert_exit 2 kv-get --keyspace sessions k1
  kv-cluster start 3 # It learns of it late.
  await 30 has_keys 3
  kv-wait --settled --timeout 60s
  assert_equal "$(kv-get stays)" here
  kv-keyspace create sessions
  assert_equal "$(kv-scan --keyspace sessions --count)" 0
}

@test "kv-keyspace: without a majority of the voters nothing is claimed" {
  start_cluster 3 --partitions 8
  kv-cluster kill 2 kv-gossip
  kv-cluster kill 3 kv-gossip
  local code=0
  kv-keyspace create x --timeout 1s >out 2>err || code=$?
  assert [ "$code" = 3 ] || assert [ "$code" = 4 ]
  assert_equal "$(wc -c <out)" 0
}

@test "kv-wait: ready, settled, and what is missing when the time is over" {
  start_cluster 3 --partitions 8
  assert_exit 0 kv-wait --ready
  seq 1 200 | sed 's/.*/key-&\tvalue-&/' | kv-put --tsv 2>err
  assert_exit 0 kv-wait --settled --timeout 60s
  assert_equal "$(wc -c <out)" 0
  kv-cluster stop 3
  await_message 1 'still missing: member 3 ' kv-wait --ready --timeout 300ms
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

# The first message appears only before the others have noticed the pause.
# bats test_tags=faults
@test "kv-repair-now: a paused member's copies are not proven equal, and it is named" {
  start_cluster 3 --partitions 8
  kv-repair-now
  # The command waits this long for each answer of member 3.
  export KV_TIMEOUT=5s
  # The others have just been compared with this one: that proves nothing of now.
  kv-cluster pause 3
  assert_exit 3 kv-repair-now --timeout 2s
  assert_message 'of 16 copies are proven equal, and no more in'
  assert_exit 3 kv-repair-now
  assert_message 'at a member that is away: 3'
  assert_exit 0 kv-repair-now --show
  assert_message 'member 3 is away'
}
