#!/usr/bin/env bats
# --rejects and --resume lose no record, whenever the command ends and wherever its input comes from.

load commands

setup_keyspace() {
  use_shared_cluster 1 --partitions 8
  missing=$KV_KEYSPACE-missing
}

# start_load OPTION…: starts kv-put, which reads what is written to descriptor 5.
start_load() {
  rm -f feed && mkfifo feed
  kv-put "$@" <feed 2>load.err 3>&- &
  loader=$!
  exec 5>feed
}

kill_load() {
  kill -"$1" "$loader"
  wait "$loader" || true
  exec 5>&-
}

has_lines() {
  [[ $(grep -sc record "$2") == "$1" ]]
}

@test "the rejects file may be the input, and its earlier records stay in FILE.old" {
  setup_keyspace
  seq -f $'k%g\tv' 5000 | assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad
  cp bad original
  # shellcheck disable=SC2094 # That is what is tested.
  assert_exit 2 kv-put --jsonl --keyspace "$missing" --rejects bad <bad
  cmp bad original
  # The producer opens the file late, and dies halfway.
  { await 30 test -e bad.partial && head -n 2500 bad; } | assert_exit 0 kv-put --jsonl --rejects bad
  assert_equal "$(kv-scan --count) $(wc -c <bad) $(echo bad*)" '2500 0 bad bad.old'
  assert_exit 0 kv-put --jsonl --rejects bad </dev/null
  cmp bad.old original
}

@test "new rejects are private, an existing file keeps its mode, and a link stays" {
  setup_keyspace
  umask 022
  start_load --tsv --rejects bad
  echo 'no tab' >&5
  await 30 has_lines 1 bad.partial
  assert_equal "$(stat -c %a bad.partial) $(echo bad*)" '600 bad.partial'
  assert_exit 2 kv-put --tsv --rejects bad <<<'no tab'
  assert_message 'another command is writing'
  exec 5>&-
  wait "$loader" || true
  assert_equal "$(stat -c %a bad)" 600
  chmod 640 bad && ln -s bad link
  assert_exit 2 kv-put --tsv --rejects link <<<'other'
  assert_equal "$(stat -c %a bad) $(readlink link) $(jq -r .raw bad)" '640 bad other'
}

@test "a killed load keeps its rejects, and a resumed one lists each of them once" {
  setup_keyspace
  seq 3000 | awk '{ print $1 % 10 ? $1 "\tv" : "no tab " $1 }' >lines
  local signal count=0
  for signal in KILL TERM; do
    start_load --tsv --rejects bad --resume position
    head -n $((count += 1000)) lines >&5
    await 30 grep -qx "$count" position
    kill_load "$signal"
  done
  # As if it had been killed within a line, and before it had saved its last position.
  printf '{"record":2010,"rea' >>bad.partial
  echo 1500 >position
  assert_exit 2 kv-put --tsv --rejects bad --resume position <lines
  jq -r .raw bad | cmp - <(grep 'no tab' lines)
  assert_equal "$(kv-scan --count) $(echo bad* position*)" '2700 bad position*'
}

@test "a new job moves the rejects of a killed one aside, and refused input leaves the earlier ones alone" {
  setup_keyspace
  start_load --tsv --rejects bad
  echo first >&5
  await 30 has_lines 1 bad.partial
  kill_load KILL
  assert_exit 2 kv-put --tsv --rejects bad <<<second
  grep -q 'did not end are now in bad.partial.' err
  assert_exit 2 kv-put --tsv --rejects bad < <(gzip <<<third)
  assert_equal "$(jq -r .raw bad.partial.* bad | xargs) $(echo bad.o*)" 'first second bad.o*'
}

@test "a killed retry of another user's rejects file loses nothing" {
  ((EUID == 0)) || skip 'only root can make a file of another user'
  setup_keyspace
  seq -f $'k%g\tv' 1000 | assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad
  chown nobody bad && chmod 644 bad && cp bad original
  start_load --jsonl --rejects bad --resume position
  head -n 500 bad >&5
  await 30 grep -qx 500 position
  kill_load KILL
  cmp bad original
  # shellcheck disable=SC2094 # That is what is tested.
  assert_exit 0 setpriv --bounding-set -chown,-fowner,-dac_override kv-put --jsonl --rejects bad --resume position <bad
  assert_equal "$(kv-scan --count) $(wc -c <bad)" '1000 0'
  cmp bad.old original
}

@test "after a retry of the rejects, the last value of each key stands" {
  setup_keyspace
  # A record whose expiry has passed is rejected, and --no-expiry stores it in the retry.
  awk 'BEGIN { srand(1); for (n = 1; n <= 3000; ++n)
    printf "{\"key\":\"k%d\",\"value\":\"%d\"%s}\n", rand() * 300, n, rand() < 0.5 ? "" : ",\"expiry\":\"2001-01-01T00:00Z\"" }' >lines
  head -n 1500 lines | assert_exit 2 kv-put --jsonl --rejects bad --resume position --keep-position
  assert_exit 2 kv-put --jsonl --rejects bad --resume position <lines
  assert_equal "$(grep -vc '^{' bad)" 0
  assert_exit 0 kv-put --jsonl --no-expiry <bad
  kv-scan --tsv | cmp - <(jq -rs 'from_entries | to_entries | sort_by(.key)[] | [.key, .value] | @tsv' lines)
  { echo '{"key":"k1","value":"old","expiry":"2001-01-01T00:00Z"}' && kv-get --jsonl k1; } >lines
  assert_exit 2 kv-put --jsonl --rejects bad <lines
  assert_equal "$(<bad)" ''
}

@test "a job that an outage has stopped keeps its position, and resuming it clears its rejects" {
  setup_keyspace
  kv-put first 1
  printf 'no tab\na\t1\nb\t2\n' >lines
  assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad --resume position <lines
  assert_equal "$(<position) $(wc -l <bad)" '1 3'
  kv-keyspace create "$missing"
  assert_exit 0 kv-put --tsv --keyspace "$missing" --rejects bad --resume position <lines
  assert_equal "$(jq -r .raw bad) $(echo position*)" 'no tab position*'
}

@test "a resumed job keeps the rejects that another job has put in its file" {
  setup_keyspace
  printf 'no tab\na\t1\n' >lines
  assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad --resume position <lines
  assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad <<<$'a\tnewer\ny\t2'
  truncate -s -1 bad
  kv-keyspace create "$missing"
  # A run that was killed as it began leaves this file.
  : >bad.partial
  assert_exit 0 kv-put --tsv --keyspace "$missing" --rejects bad --resume position <lines
  assert_equal "$(jq -r .key bad | xargs)" 'a y'
}

@test "a job that stops, is resumed and killed, and then ends keeps the rejects from before it" {
  setup_keyspace
  echo earlier >bad
  printf 'no tab\na\t1\n' >lines
  assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad --resume position <lines
  start_load --tsv --keyspace "$missing" --rejects bad --resume position
  await 30 has_lines 2 bad.partial
  kill_load KILL
  assert_exit 2 kv-put --tsv --keyspace "$missing" --rejects bad --resume position <lines
  assert_equal "$(<bad.old) $(wc -l <bad)" 'earlier 2'
}

@test "a job that has reached its end does not block the next one" {
  setup_keyspace
  local night
  for night in 1 2; do
    printf 'price\t%s\nno tab\n' "$night" | assert_exit 2 kv-put --tsv --rejects bad --resume position
    assert_equal "$(kv-get price)" "$night"
  done
  kv-dump | kv-restore --keyspace "$KV_KEYSPACE" --resume position
  kv-scan --keys | kv-del - --resume position
  assert_equal "$(kv-scan --count) $(echo position*)" '0 position*'
}

@test "SIGTERM saves the exact position, so a resumed load repeats no record" {
  setup_keyspace
  kv-keyspace create "$KV_KEYSPACE-cp" --kind cp
  export KV_KEYSPACE=$KV_KEYSPACE-cp KV_ROUTING=true
  seq -f $'k%.0f\tvalue' 20000 >lines
  start_load --tsv --if-absent --rejects bad --resume position
  # A pipe holds only a part of this, so the load is busy when the signal comes. The last line is cut.
  head -c -3 lines >&5
  kill -TERM "$loader"
  exec 5>&-
  local code=0
  wait "$loader" || code=$?
  assert_equal "$code" 143
  assert [ "$(<position)" -gt 0 ]
  assert_equal "$(kv-scan --count)" "$(<position)"
  assert_exit 0 kv-put --tsv --if-absent --rejects bad --resume position <lines
  kv-scan --tsv | cmp - <(LC_ALL=C sort lines)
}

@test "rows of CSV are stored while their producer keeps the pipe open" {
  setup_keyspace
  start_load --csv --header
  printf 'id;name\n1;Ann\n' >&5
  await 30 kv-get 1
  printf '2;Smith, Bob\n' >&5
  await 30 kv-get 2
  exec 5>&-
  wait "$loader"
  assert_equal "$(kv-scan)" $'1\tAnn\n2\tSmith, Bob'
}
