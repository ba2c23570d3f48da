#!/usr/bin/env bats
# kv-watch: its lines, and a mirror that is built from them.

load commands

teardown() {
  if [[ -n ${watcher-} ]]; then kill -KILL "$watcher" 2>/dev/null || true; fi
  remove_cluster
}

# start_watch ARGUMENT…: the lines go to the file `events`. Sets `watcher`.
start_watch() {
  rm -f events
  kv-watch "$@" >events 2>watch.err 3>&- &
  watcher=$!
  await 30 has_line '"synced"'
}

has_line() {
  grep -qsF -- "$1" events
}

mirror() {
  jq -nr 'reduce inputs as $line ({};
      if $line.event == "reset" then {}
      elif $line.event == "put" then .[$line.key] = $line.value
      elif $line.event == "delete" then del(.[$line.key]) else . end)
    | to_entries[] | "\(.key)\t\(.value)"' events | LC_ALL=C sort
}

mirror_is_equal() {
  cmp -s <(mirror 2>/dev/null) <(kv-scan --prefix "$1")
}

# put_keys COUNT VALUE
put_keys() {
  seq -f "k/%g"$'\t'"$2" "$1" | kv-put --tsv 2>/dev/null
}

watchers_are() {
  [[ $(kv-metrics | awk '/^kv_coordinator_watchers/ { sum += $2 } END { print sum }') == "$1" ]]
}

@test "the present state, synced, and then each change once" {
  use_shared_cluster 3 --partitions 4
  kv-put k/old 1
  kv-put other 1
  start_watch --prefix k/
  await 20 grep -q synced events
  kv-put l 1
  kv-put k/new $'two\nlines'
  await 30 has_line k/new
  kv-del k/old
  await 30 has_line delete
  printf '\xff' | kv-put k/binary
  await 30 has_line k/binary
  kv-put --sibling k/new more
  await 30 has_line siblings
  kv-put --ttl 1h k/last 1
  await 30 has_line k/last
  diff <(sed -E 's/"20[-0-9T:.]+Z"/TIME/' events) - <<'END'
{"event":"put","key":"k/old","value":"1","expiry":null}
{"event":"synced"}
{"event":"put","key":"k/new","value":"two\nlines","expiry":null}
{"event":"delete","key":"k/old"}
{"event":"put","key":"k/binary","value_b64":"/w==","expiry":null}
{"event":"put","key":"k/new","value":null,"siblings":2,"expiry":null}
{"event":"put","key":"k/last","value":"1","expiry":TIME}
END
}

@test "--once ends at the first change, and a watch ends with its reader" {
  use_shared_cluster 1 --partitions 4
  kv-keyspace create "$KV_KEYSPACE-cp" --kind cp
  for KV_KEYSPACE in "$KV_KEYSPACE" "$KV_KEYSPACE-cp"; do
    kv-put --ttl 1h lease mine
    start_watch --keys --once lease absent
    kv-del lease
    wait "$watcher"
    assert_equal "$(jq -c 'del(.expiry)' events)" \
      '{"event":"put","key":"lease"}
{"event":"synced"}
{"event":"delete","key":"lease"}'
  done
  assert_equal "$(timeout 60 kv-watch absent | head -n 1; echo "${PIPESTATUS[0]}")" \
    $'{"event":"synced"}\n141'
}

@test "keys and prefixes report an expiry" {
  use_shared_cluster 1 --partitions 4
  kv-keyspace create "$KV_KEYSPACE-cp" --kind cp
  for KV_KEYSPACE in "$KV_KEYSPACE" "$KV_KEYSPACE-cp"; do
    for target in lease --prefix=lea; do
      kv-put lease mine
      start_watch "$target"
      kv-put --ttl 500ms lease brief
      await 30 has_line '{"event":"delete","key":"lease"}'
      kill "$watcher"
      wait "$watcher" || true
    done
  done
}

# The watch must begin within the ttl.
# bats test_tags=faults
@test "a key of the initial state reports its expiry" {
  use_shared_cluster 1 --partitions 4
  kv-keyspace create "$KV_KEYSPACE-cp" --kind cp
  for KV_KEYSPACE in "$KV_KEYSPACE" "$KV_KEYSPACE-cp"; do
    kv-put --ttl 10s lease mine
    assert_exit 0 timeout 60 kv-watch --keys --once lease absent
    assert_equal "$(jq -c 'del(.expiry)' out)" \
      '{"event":"put","key":"lease"}
{"event":"synced"}
{"event":"delete","key":"lease"}'
  done
}

@test "--exec runs after changes, one at a time, and not for a reset that changes nothing" {
  start_cluster 1 --partitions 4
  kv-put config 0
  start_watch config --exec 'mkdir running || touch overlap; kv-get config >>seen; echo >>seen
    flock gate true; rmdir running; exit 3'
  kv-cluster restart 1
  await 30 eval '(($(grep -c synced events) >= 2))'
  # The first run cannot end until all changes are made.
  local i gate
  exec {gate}>gate
  flock "$gate"
  kv-put config 1
  await 30 grep -qsx 1 seen
  for i in {2..20}; do kv-put config "$i"; done
  exec {gate}>&-
  await 30 grep -qsx 20 seen
  assert_file_not_exist overlap
  assert_equal "$(grep -cx 0 seen)" 0
  await 30 grep -q 'the command ended with exit code 3' watch.err
}

@test "a renewal runs --exec only with --renewals, also across a reset" {
  start_cluster 1 --partitions 4
  kv-keyspace create services --kind cp
  export KV_KEYSPACE=services
  kv-put --ttl 1h web/1 first
  start_watch --prefix web/ --stdin --exec 'cat >>given; echo >>runs'
  assert_exit 2 kv-watch web/1 --renewals
  kv-update web/1 --ttl 2h
  await 30 eval '(($(grep -c first events) == 2))'
  # The watcher learns of this renewal only by listing the keys again.
  kill -STOP "$watcher"
  kv-cluster restart 1
  kv-update web/1 --ttl 3h --timeout 30s
  kill -CONT "$watcher"
  await 30 eval '(($(grep -c synced events) == 2))'
  kv-put --ttl 1h web/1 first
  await 30 eval '(($(grep -c first events) == 4))'
  kv-put --ttl 1h web/1 second
  await 30 grep -qs second given
  await 30 test -s runs
  assert_equal "$(wc -l <runs)" 1
  assert_equal "$(jq -r '.value // .event' given | xargs)" 'reset first synced second'
  kill "$watcher"

  start_watch web/1 --once --renewals --exec 'touch renewed'
  kv-update web/1 --ttl 2h
  wait "$watcher"
  assert_file_exist renewed
}

@test "a key that goes and returns while the command runs is no renewal" {
  use_shared_cluster 3 --partitions 4
  kv-put --ttl 1h web first
  local gate
  exec {gate}>gate
  flock "$gate"
  kv-watch web --initial --exec 'echo >>runs; flock gate true' >events 3>&- {gate}>&- &
  watcher=$!
  await 30 test -s runs
  kv-watch web >witness 3>&- {gate}>&- &
  local witness=$!
  await 30 grep -q synced witness
  # The watch prints nothing meanwhile, so many writes give it the chance to see the key missing.
  for _ in {1..20}; do
    kv-del web
    await 30 eval 'tail -n 1 witness | grep -q delete'
    kv-put --ttl 1h web first
    await 30 eval 'tail -n 1 witness | grep -q put'
  done
  kill "$witness"
  exec {gate}>&-
  await 30 eval '(($(wc -l <runs) >= 2))'
}

@test "mistakes and missing rights are refused" {
  start_cluster 1 --partitions 4 --encrypted
  assert_exit 2 kv-watch
  assert_exit 2 kv-watch key --prefix k
  assert_exit 2 kv-watch ''
  assert_exit 2 kv-watch --keyspace none key
  assert_message 'no keyspace none'
  assert_exit 2 kv-watch {1..1001}
  assert_message 'watch a prefix'
  kv-keyspace create open
  kv-access add reader --keyspace-only open >reader.toml
  local reader=(env -u KV_KEY_FILE -u KV_ENDPOINT KV_CONFIG=reader.toml)
  assert_exit 7 "${reader[@]}" kv-watch key
  "${reader[@]}" timeout 120 kv-watch --keyspace open key >events 2>watch.err 3>&- &
  await 30 has_line synced
  kv-access remove reader
  local code=0
  wait $! || code=$?
  assert_equal "$code" 7
  kv-cluster down
  assert_exit 3 kv-watch --timeout 1200ms key
}

@test "a mirror equals the store through kills, purges, a join and an emptied keyspace" {
  start_cluster 3 --partitions 16
  put_keys 1500 first
  start_watch --prefix k/
  await 20 grep -q synced events
  mirror_is_equal k/

  # The watcher's coordinator is member 1's.
  kv-cluster kill 1
  put_keys 500 second
  await 30 mirror_is_equal k/
  kv-cluster start 1
  seq -f 'k/%g' 400 900 | kv-del - 2>/dev/null
  await 30 mirror_is_equal k/

  # The watcher misses deletes, and their tombstones are purged meanwhile.
  kill -STOP "$watcher"
  seq -f 'k/%g' 901 1400 | kv-del - 2>/dev/null
  kv-cluster restart 2 kv-node
  await 90 eval '[[ $(kv-status --json | jq "[.members[].keys] | max") == 499 ]]'
  kill -CONT "$watcher"
  await 30 mirror_is_equal k/

  kv-cluster add 3>&- &
  put_keys 700 third
  wait $!
  await 30 mirror_is_equal k/

  kv-keyspace empty default --yes
  kv-put k/1 fourth
  await 30 mirror_is_equal k/
  has_line 'emptied'
}

# bats test_tags=floods
@test "a watcher that cannot keep up is told so, and one of other keys is not disturbed" {
  start_cluster 1 --partitions 4
  kv-watch quiet >quiet 3>&- &
  local quiet=$!
  await 30 grep -q synced quiet
  put_keys 10 first
  start_watch --prefix k/
  kill -STOP "$watcher"
  kv-del k/1
  kv-put k/2 second
  seq -f $'other/%g\tvalue' 150000 | kv-put --tsv 2>/dev/null
  kill -CONT "$watcher"
  await 30 has_line 'fell too far behind'
  await 30 mirror_is_equal k/
  kv-put quiet now
  await 30 grep -q now quiet
  kill "$quiet"
  assert_equal "$(jq -r .event quiet)" $'synced\nput'
  await 30 watchers_are 1
}

@test "--initial runs the command at the start, --retry repeats it, and --stdin gives it each change once" {
  use_shared_cluster 3 --partitions 4
  kv-put k/a 1
  start_watch --prefix k/ --initial --retry --stdin --exec 'cat >got; test ! -e broken && cat got >>handled'
  await 30 cmp -s events handled
  touch broken
  kv-put k/b 2
  await 30 grep -q 'runs again' watch.err
  kv-del k/a
  await 30 grep -q delete got
  rm broken
  await 60 cmp -s events handled
}

@test "--stdin leaves the initial state out, and --once --retry waits for a successful run" {
  use_shared_cluster 3 --partitions 4
  kv-put k/a 1
  start_watch --prefix k/ --once --retry --stdin --exec 'jq -r .key >>keys; ! mkdir tried'
  kv-put k/b 2
  wait "$watcher"
  assert_equal "$(xargs <keys)" 'k/b k/b'
  assert_exit 2 kv-watch k --stdin
}
