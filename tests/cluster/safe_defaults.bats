#!/usr/bin/env bats
# The obvious command does no harm: edits and copies keep what they were not asked to change.

load commands
load gateways

use_keyspaces() {
  use_shared_cluster 4 --partitions 8 --encrypted
  ap=$KV_KEYSPACE cp=$KV_KEYSPACE-cp other=$KV_KEYSPACE-other
  kv-keyspace create "$cp" --kind cp
  kv-keyspace create "$other"
}

expiry_of() {
  kv-get --meta "$@" | jq -r .expiry
}

values_of() {
  kv-get --siblings "$@" | jq -r .value | sort | xargs
}

@test "an empty value from a filter, a pipe or a device needs --allow-empty" {
  use_keyspaces
  kv-put siblings a && kv-put --sibling siblings b
  assert_exit 2 kv-merge siblings --with true
  assert_equal "$(values_of siblings)" 'a b'
  kv-merge siblings --with true --allow-empty
  assert_equal "$(kv-get siblings)" ''

  export KV_KEYSPACE=$cp
  kv-put k kept
  assert_exit 2 kv-put k </dev/null
  assert_message --allow-empty
  false | assert_exit 2 kv-put k -
  assert_exit 2 kv-put k --file <(false)
  assert_exit 2 kv-update k --with true
  assert_exit 1 kv-update missing --with cat
  assert_equal "$(kv-get k)" kept
  : >empty
  kv-put argument '' && kv-put value --value '' && kv-put file --file empty && kv-put stdin <empty
  kv-put allowed --allow-empty </dev/null && kv-update k --with true --allow-empty && kv-put --tsv <<<$'record\t'
  assert_equal "$(kv-scan --tsv | grep -c $'\t$')" 7
}

@test "the endpoints and the key of --config override the environment" {
  start_cluster 1 --partitions 8 --encrypted
  kv-put user:1 kept
  kv-access add reader --role read >reader.toml
  KV_ENDPOINT=ipc://$PWD/elsewhere assert_exit 0 kv-get --config reader.toml user:1
  assert_exit 7 kv-del --config reader.toml --prefix user: --yes
  # With a file that is not named on the command line, the two conflict. An option overrides both.
  KV_CONFIG=reader.toml KV_ENDPOINT=ipc://$PWD/elsewhere assert_exit 2 kv-get user:1
  assert_exit 3 kv-get --config reader.toml --endpoint "ipc://$PWD/elsewhere" --timeout 200ms user:1
  printf '[client]\ntimeout = "20s"\n' >other.toml
  assert_exit 0 kv-get --config other.toml user:1
}

edit_each() {
  kv-update add --add 1 "$@"
  kv-update with --with 'jq ". + 1"' "$@"
  kv-txn txn --with 'jq ".txn |= tonumber + 1"' "$@"
}

@test "an edit keeps the expiry, also never, and a keyspace ttl renews it but never shortens it" {
  use_keyspaces
  export KV_KEYSPACE=$cp
  printf '{"key":"%s","value":"1","expiry":"2051-01-31T13:00:00+01:00"}\n' add with txn | kv-put --jsonl
  edit_each
  kv-txn --jsonl <<<'{"key":"txn"}' | kv-txn --jsonl
  assert_equal "$(expiry_of add with txn | uniq)" 2051-01-31T12:00:00.000000Z
  kv-get --jsonl txn | kv-txn --jsonl --ttl 2h
  [[ $(expiry_of txn) != 2051* ]]
  kv-keyspace alter "$cp" --ttl 1h
  edit_each
  kv-get --jsonl with | kv-txn --jsonl
  assert_equal "$(expiry_of add with | uniq)" 2051-01-31T12:00:00.000000Z
  kv-get --jsonl txn | jq -c '.expiry = "2052-01-01T00:00:00Z"' | kv-txn --jsonl
  edit_each
  assert_equal "$(expiry_of txn)" 2052-01-01T00:00:00.000000Z
  edit_each --ttl 10m
  edit_each
  local key renewed=()
  for key in add with txn; do
    (($(date -d "$(expiry_of "$key")" +%s) < EPOCHSECONDS + 1800)) || renewed+=("$key")
  done
  assert_equal "${renewed[*]}" 'with txn'
  edit_each --no-expiry
  edit_each
  kv-txn --jsonl <<<'{"key":"txn"}' | kv-txn --jsonl
  kv-get --jsonl with | kv-put --jsonl
  assert_equal "$(expiry_of add with txn | uniq)" null
  edit_each --ttl 1h
  kv-update add --no-expiry
  assert_equal "$(expiry_of add with txn | cut -c 1-2 | xargs) $(kv-get add)" 'nu 20 20 9'

  export KV_KEYSPACE=$ap
  kv-keyspace alter "$ap" --ttl 1h
  kv-put --no-expiry k a && kv-put --sibling k b
  kv-merge k --with sort
  assert_equal "$(expiry_of k)" null
  kv-put --sibling k c && kv-merge k --with sort --ttl 1h
  [[ $(expiry_of k) == 20* ]]
}

@test "writers that contend for a lasting key in a keyspace with a ttl leave it lasting" {
  use_keyspaces
  export KV_KEYSPACE=$cp
  kv-keyspace alter "$cp" --ttl 1h
  kv-put --no-expiry n 0
  local endpoint writers=()
  for endpoint in ${KV_ENDPOINT//,/ }; do
    seq -f '{"key":"n","value":"%g"}' 300 | kv-put --jsonl --no-expiry --endpoint "$endpoint" 3>&- &
    writers+=($!)
  done
  while kill -0 "${writers[0]}" 2>/dev/null; do assert_equal "$(expiry_of n)" null; done
  wait "${writers[@]}"
  assert_equal "$(expiry_of n)" null
}

@test "a copy keeps the expiry, and one that has passed deletes nothing" {
  use_keyspaces
  kv-put --ttl 1h brief 1 && kv-put lasting 1
  kv-backup --quiet --keyspace "$ap" backups
  local copy
  for copy in 'kv-scan --jsonl' 'kv-get --jsonl brief lasting' 'kv-dump --from backups --jsonl'; do
    $copy | kv-put --jsonl --keyspace "$other"
    assert_equal "$(expiry_of --keyspace "$other" brief lasting)" "$(expiry_of brief lasting)"
    $copy | kv-put --jsonl --keyspace "$other" --no-expiry
    assert_equal "$(expiry_of --keyspace "$other" brief)" null
  done
  kv-keyspace alter "$other" --ttl 1h
  kv-scan --jsonl --expiry | kv-put --jsonl --keep-expiry --keyspace "$other"
  assert_equal "$(expiry_of --keyspace "$other" brief lasting)" "$(expiry_of brief lasting)"

  local expiry
  for expiry in '"2001-01-01T00:00:00Z"' '"2051-02-30T12:00:00Z"' '"2051-01-31 12:00:00"' '"9999-12-31T23:59:59Z"' 1700000000; do
    assert_exit 2 kv-put --jsonl <<<"{\"key\":\"lasting\",\"value\":\"2\",\"expiry\":$expiry}"
  done
  assert_equal "$(kv-get lasting)" 1
  kv-put --jsonl --ttl 1h <<<'{"key":"lasting","value":"3","expiry":"2001-01-01T00:00:00Z"}'
  assert_equal "$(kv-get lasting)" 3
  kv-put --jsonl --keep-expiry <<<'{"key":"lasting","value":"4","expiry":"2001-01-01 00:00:00+00"}'
  assert_exit 1 kv-get lasting
}

@test "a lasting value of a keyspace with a ttl stays lasting through a scan and a load" {
  use_keyspaces
  export KV_KEYSPACE=$cp
  kv-put lasting 1
  assert_equal "$(kv-scan --jsonl)" '{"key":"lasting","value":"1"}'
  kv-keyspace alter "$cp" --ttl 1h
  kv-backup --quiet --keyspace "$cp" backups
  local scan load
  for scan in 'kv-scan --jsonl' 'kv-scan --jsonl --unordered --expiry' 'kv-dump --from backups --jsonl'; do
    for load in kv-put kv-txn; do
      $scan | jq -c ".value = \"$load\"" | $load --jsonl
      assert_equal "$(kv-get lasting) $(expiry_of lasting)" "$load null"
    done
  done
  kv-keyspace alter "$other" --ttl 1h
  kv-scan --jsonl --siblings | kv-put --jsonl --keyspace "$other"
  assert_equal "$(expiry_of --keyspace "$other" lasting)" null
  for load in kv-put kv-txn; do
    $load --jsonl --ttl 2h <<<"{\"key\":\"$load\",\"value\":\"1\",\"expiry\":\"never\"}"
    [[ $(expiry_of "$load") == 20* ]]
  done
}

@test "lines with a context replace a key's values elsewhere, and spare concurrent writes at their source" {
  use_keyspaces
  kv-put one new && kv-put several a && kv-put --sibling several b && kv-put --sibling several c
  kv-get --siblings one several >lines
  printf '%s\told\n' one several renamed | kv-put --tsv --keyspace "$other"
  sort -t : -k 3 lines | kv-put --jsonl --keyspace "$other"
  assert_equal "$(values_of --keyspace "$other" one several)" 'a b c new'
  kv-put renamed old
  jq -c 'select(.key == "one") | .key = "renamed"' lines | kv-put --jsonl
  assert_equal "$(values_of renamed)" new
  kv-put one concurrent
  kv-put --jsonl <lines
  assert_equal "$(values_of one)" 'concurrent new'

  # A resumed run and a retry do not replace the siblings that are stored already.
  kv-put --keyspace "$other" several old
  head -n 3 lines | kv-put --jsonl --keyspace "$other" --resume position --keep-position
  kv-put --jsonl --keyspace "$other" --resume position <lines
  assert_exit 2 kv-put --jsonl --keyspace "$other-missing" --rejects bad <lines
  tail -n 1 bad | kv-put --jsonl --keyspace "$other"
  assert_equal "$(values_of --keyspace "$other" several)" 'a b c'
  kv-put --keyspace "$other" several old
  kv-put --jsonl --keyspace "$other" <bad
  assert_equal "$(values_of --keyspace "$other" several)" 'a b c'

  # If the line that replaces the values fails, the other siblings wait for its retry.
  kv-put --keyspace "$other" several old
  jq -c 'if .value == "a" then .value *= 1100000 else . end' lines |
    KV_VALUE_BYTES_MAX=2MiB assert_exit 2 kv-put --jsonl --keyspace "$other" --rejects large
  assert_equal "$(values_of --keyspace "$other" several)" old
  jq -c '.value |= .[:1]' large | kv-put --jsonl --keyspace "$other"
  assert_equal "$(values_of --keyspace "$other" several)" 'a b c'
  # A later value of the key makes all of those rejects obsolete.
  { jq -c 'if .value == "a" then .value *= 1100000 else . end' lines && echo '{"key":"several","value":"last"}'; } |
    KV_VALUE_BYTES_MAX=2MiB assert_exit 2 kv-put --jsonl --keyspace "$other" --rejects obsolete
  assert_equal "$(cat obsolete 2>/dev/null)$(values_of --keyspace "$other" several)" last
  kv-keyspace create "$other-lww" --lww
  assert_exit 2 kv-put --jsonl --keyspace "$other-lww" <lines
  grep -q 'stored 2, rejected 2' err
  kv-del --jsonl --keyspace "$other" <lines
  assert_equal "$(kv-scan --keys --keyspace "$other")" renamed
}

@test "a keyspace of the same name in another cluster is elsewhere" {
  start_cluster 1 --partitions 8
  kv-put flag new && kv-get --jsonl flag >lines
  kv-cluster down --purge
  start_cluster 1 --partitions 8
  kv-put flag old && kv-put flag older && kv-put --jsonl <lines
  assert_equal "$(values_of flag)" new
}

@test "a restore keeps the settings of a keyspace with keys, and asks before it overwrites all keyspaces" {
  start_cluster 1 --partitions 8
  kv-keyspace create orders --ttl 1h
  export KV_KEYSPACE=orders
  kv-put --no-expiry old 1 && kv-backup --quiet backups
  kv-keyspace alter orders --ttl 2h --strict
  kv-put old 2
  assert_exit 2 setsid -w kv-restore --from backups </dev/null
  assert_message 'overwrite keys in orders'
  assert_equal "$(kv-get old)" 2
  kv-restore --from backups --yes
  assert_equal "$(kv-get old) $(expiry_of old)" '1 null'
  kv-keyspace show orders --json | jq -e '.strict and .ttl_seconds == 7200'
  kv-restore --from backups --keyspace orders --restore-settings
  kv-keyspace show orders --json | jq -e '(.strict | not) and .ttl_seconds == 3600'
}

@test "kv-restore --key restores only the keys that it names" {
  use_keyspaces
  printf '%s\told\n' a a1 b c | kv-put --tsv
  kv-backup --quiet --keyspace "$ap" backups
  printf '%s\tnew\n' a a1 c later | kv-put --tsv && kv-del b
  kv-restore --from backups --keyspace "$ap" --key a --key b
  assert_exit 1 kv-restore --from backups --keyspace "$ap" --key later
  assert_equal "$(kv-scan --tsv | xargs)" 'a old a1 new b old c new later new'
  kv-restore --from backups --keyspace "$ap" --key later --exact
  assert_equal "$(kv-scan --keys | xargs)" 'a a1 b c'
}

@test "files with values do not become readable, and a file that cannot be written stays" {
  use_keyspaces
  umask 022
  mkdir tree && echo secret >tree/key && chmod 600 tree/key && echo outside >outside && ln -s ../outside tree/link
  assert_exit 2 kv-put --files tree
  assert_equal "$(kv-scan --keys)" tree/key
  seq 10000 | kv-put tree/key
  assert_exit 8 bash -c 'trap "" XFSZ; ulimit -f 2; kv-get --to . tree/key'
  assert_equal "$(<tree/key) $(find tree -type f)" 'secret tree/key'
  kv-get --to . tree/key
  kv-dump >dump
  assert_equal "$(stat -c %a tree/key dump | xargs) $(wc -l <tree/key)" '600 600 10000'
}

@test "CSV with backslash escapes is read with --backslashes, and refused without it" {
  use_keyspaces
  printf '%s\r\n' 'u1,{\"name\":\"Ann\"}' 'u2,C:\\new' >cqlsh
  printf '%s\n' 'u3,"{\"a\":\"x,y\",\"b\":8}"' "u4,\"two\\" 'lines"' 'u5,\N' >mysql
  local file
  for file in cqlsh mysql; do
    assert_exit 2 kv-put --csv <"$file"
    assert_message 'line 1: has backslash escapes'
  done
  assert_exit 2 kv-put --csv <<<$'a,C:\\\\dir\nb,\\N'
  assert_message 'line 2: has backslash escapes'
  assert_exit 2 kv-put --csv <<<$'key,value\na,b'
  assert_equal "$(kv-scan --count)" 0
  kv-put --csv --backslashes <cqlsh
  assert_exit 2 kv-put --csv --backslashes <mysql
  printf '%s\n' 'u6,"C:\dir\"' 'u7,"a\""b"' | kv-put --csv
  printf '%s\n' 'id,a,b' 'u8,\N,\Nx' | kv-put --csv --header --backslashes
  diff <(kv-scan --jsonl | jq -r .value) - <<'END'
{"name":"Ann"}
C:\new
{"a":"x,y","b":8}
two
lines
C:\dir\
a\"b
{"a":null,"b":"Nx"}
END
}

@test "a table whose first column repeats loses no row unless that column is named" {
  use_keyspaces
  printf '%s\n' city,id,name Rome,1,Ann Rome,2,Bob >table
  assert_exit 2 kv-put --csv --header <table
  assert_equal "$(kv-get Rome | jq -r .name)" Ann
  kv-put --csv --header --key-column city <table
  assert_equal "$(kv-get Rome | jq -r .name)" Bob
}

@test "--quiet prints only failures, and --dry-run deletes nothing" {
  use_keyspaces
  assert_exit 2 kv-put --tsv --quiet <<<$'a1\t1\nno tab\na2\t2'
  assert_message 'line 2'
  assert_exit 0 kv-del --prefix a --dry-run --yes
  assert_equal "$(<out) $(kv-scan --count)" "would delete 2 keys that begin with a in keyspace $ap 2"
  kv-scan --tsv | assert_exit 2 kv-del -
  assert_exit 0 kv-del --prefix a --yes --quiet
  assert_equal "$(<err)$(kv-scan --count)" 0
}

@test "a scan through kv-http that may lack keys fails after those that it finds" {
  start_cluster 3 --partitions 8
  kv-keyspace create one --n 1 --r 1 --w 1
  seq -f $'k%g\tv' 40 | kv-put --tsv --keyspace one
  kv-cluster stop 3 && kv-cluster wipe 3 && kv-cluster start 3
  kv-wait --ready
  start_http http 30s
  assert_exit 18 curl -fsS "$url/v1/one/?prefix"
  grep -q '"key":"k' out
  tail -n 1 out | jq -e '.key == null and (.error | test("keys may be missing"))'
}

@test "kv-http rejects a key's siblings together if the line that replaces its values fails" {
  use_http 3
  local other=$ap-other
  kv-keyspace create "$other"
  put_siblings k a b c
  kv-put --keyspace "$other" k old
  kv-get --siblings k >lines
  jq -c 'if .value == "a" then .value *= 1100000 else . end' lines >large
  KV_VALUE_BYTES_MAX=2MiB start_http larger 30s
  curl -s --data-binary @large "$url/v1/$other/" >rejects
  assert_equal "$(values_of --keyspace "$other" k)" old
  jq -c '.value |= .[:1]' rejects | curl -fsS --data-binary @- "$url/v1/$other/"
  assert_equal "$(values_of --keyspace "$other" k)" 'a b c'
}

@test "after --, a lone dash is refused, and its error says how to give it as data" {
  use_shared_cluster 1 --partitions 8
  kv-put other value
  kv-put --value - -- -
  assert_exit 2 kv-put -- other - <<<input
  assert_message 'use --value'
  assert_exit 2 kv-del -- - <<<other
  assert_message 'echo - | kv-del -'
  assert_exit 2 kv-get -- - <<<other
  assert_message 'echo - | kv-get -'
  assert_equal "$(echo - | kv-get -)" -
  echo - | kv-del -
  assert_equal "$(kv-scan)" $'other\tvalue'
}
