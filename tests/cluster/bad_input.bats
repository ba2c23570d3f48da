#!/usr/bin/env bats
# What is refused, how it is said, with which exit code; and that nothing is lost by it.

load commands

@test "a stream rejects only the keys that are empty or over 1 KiB" {
  use_shared_cluster
  local long
  long=$(printf 'x%.0s' {1..1025})
  printf 'a\0one\0\0two\0%s\0three\0b\0four\0' "$long" >pairs
  assert_exit 2 kv-put -0 --rejects rejects <pairs
  grep -q 'read 4, stored 2, rejected 2' err
  assert_equal "$(jq -s 'map(.record) | tostring' rejects)" '"[2,3]"'
  assert_equal "$(kv-get a)$(kv-get b)" onefour
}

@test "no key, and no time: said in plain words" {
  use_shared_cluster 1 --partitions 8
  assert_exit 2 kv-put '' v
  assert_message "kv-put: '': invalid: a key must not be empty"
  assert_exit 2 kv-get ''
  assert_message 'kv-get: a key has 1 to 1024 bytes, not 0'
  assert_exit 3 kv-get k --timeout 0s
  assert_message 'kv-get: k: unavailable: there was no time to try'
}

@test "a larger limit of values, by kv.toml" {
  start_cluster 1 --partitions 4 --set value_bytes_max=3MiB
  head -c $((3 << 20)) /dev/urandom >value
  kv-put k <value
  kv-get k | cmp - value
  printf x >>value
  assert_exit 2 kv-put k <value
  assert_message 'over the limit of 3145728'
  # A stream has the limit of the command's own settings.
  { printf 'k\t' && head -c $((2 << 20)) /dev/zero | tr '\0' x && printf '\n'; } >lines
  assert_exit 2 kv-put --tsv <lines
  assert_exit 0 env KV_VALUE_BYTES_MAX=3MiB kv-put --tsv <lines
  kv-scan --tsv | cmp - lines
}

@test "values: over 1 MiB, by every way" {
  use_shared_cluster
  head -c 1048577 /dev/zero >long
  assert_exit 2 kv-put k <long
  assert_message 'over the limit of 1048576'
  assert_exit 2 kv-put --file long k
  { printf 'a\tone\nlong\t' && tr '\0' x <long && printf '\nb\ttwo\n'; } >lines
  assert_exit 2 kv-put --tsv --rejects rejects <lines
  grep -q 'read 3, stored 2, rejected 1' err
  assert_equal "$(jq .record rejects)" 2
  assert_exit 1 kv-get k
  assert_equal "$(kv-scan --keys | paste -sd ' ')" 'a b'
}

@test "an unknown keyspace; R and W above N, or none at all" {
  use_shared_cluster
  for number in 0 4 8 255 300 x -1; do
    assert_exit 2 kv-put --w "$number" k v
    assert_exit 2 kv-del --w "$number" k
    assert_exit 2 kv-get --r "$number" k
    assert_exit 2 kv-scan --r "$number"
  done
  printf 'k\tv\n' >lines
  assert_exit 2 kv-put --tsv --keyspace nowhere <lines
  assert_exit 2 kv-put --tsv --w 4 <lines
  assert_exit 1 kv-get k
}

# assert_no_keyspace COMMAND…: it says once that there is no keyspace $KV_KEYSPACE-carts, and what makes it.
assert_no_keyspace() {
  assert_exit 2 "$@" --keyspace "$KV_KEYSPACE-carts"
  assert_equal "$(grep -c "no keyspace $KV_KEYSPACE-carts" err)" 1
  grep -q "kv-keyspace create $KV_KEYSPACE-carts makes it" err
}

@test "a keyspace that is not there: told once, and nothing is lost for the next try" {
  use_shared_cluster 1 --partitions 8
  seq 3000 | sed 's/$/\tv/' >lines
  kv-put --tsv <lines 2>err
  kv-dump >dump 2>err
  assert_no_keyspace kv-put k v
  assert_no_keyspace kv-put --tsv --resume put-at <lines
  assert_exit 2 kv-restore --resume restore-at --keyspace "$KV_KEYSPACE-carts" <dump
  assert_equal "$(grep -c "no keyspace $KV_KEYSPACE-carts: create it with the --kind, --ttl and --group-by" err)" 1
  mkdir tree
  touch tree/{1..20}
  assert_no_keyspace kv-put --files tree
  # It stops, or this would not end.
  assert_no_keyspace timeout 60 kv-put --tsv < <(yes $'k\tv')
  # A pipe cannot be read again, so all of it goes to the rejects.
  assert_no_keyspace kv-put --tsv --rejects rejects < <(cat lines)
  assert_equal "$(jq -r .key rejects | sort -n | tail -n 1)" 3000
  kv-keyspace create "$KV_KEYSPACE-carts" >/dev/null
  assert_exit 0 kv-put --tsv --resume put-at --keyspace "$KV_KEYSPACE-carts" <lines
  assert_equal "$(kv-scan --count --keyspace "$KV_KEYSPACE-carts")" 3000
  assert_exit 0 kv-restore --resume restore-at --keyspace "$KV_KEYSPACE-carts" <dump
  grep -q 'unchanged 3000' err
}

@test "what a message names next" {
  use_shared_cluster 1 --partitions 8
  assert_exit 2 kv-update k --with cat
  assert_message 'kv-keyspace create NAME --kind cp'
  printf 'k\tv\n' >imp.tsv
  assert_exit 2 kv-put --tsv imp.tsv
  assert_message 'use <imp.tsv'
  { printf '{"key":"k","value":"' && head -c 20M /dev/zero | tr '\0' x && printf '"}\n'; } >lines
  assert_exit 2 kv-put --jsonl <lines
  grep -q 'line 1: the line is over the limit of .*KV_VALUE_BYTES_MAX' err
}

@test "malformed lines in mid-pipe: the good ones stored, the bad ones in --rejects, exit 2" {
  use_shared_cluster
  printf 'a\tone\nno tab\n\tempty\nx\\q\tv\nb\tt\twice\nc\ttwo\n' >lines
  assert_exit 2 kv-put --tsv --rejects rejects <lines
  grep -q 'read 6, stored 2, rejected 4' err
  assert_equal "$(jq -s -c 'map(.record)' rejects)" '[2,3,4,5]'
  jq -e -s 'all(.reason != "")' rejects >/dev/null
  jq -r .raw rejects | cmp - <(sed -n 2,5p lines)
  kv-scan --tsv | cmp - <(printf 'a\tone\nc\ttwo\n')
  {
    printf '{"key":"j1","value":"v"}\n{"key":"j2"}\n{"key":"j3","value":null}\nnot json\n'
    printf '{"key":"j4","value_b64":"*"}\n{"key":"j5","value":"v","context":"junk"}\n'
    printf '{"key":"j6","value":"v"}\n'
  } >lines
  assert_exit 2 kv-put --jsonl --rejects rejects <lines
  grep -q 'read 7, stored 2, rejected 5' err
  assert_equal "$(jq -s -c 'map(.record)' rejects)" '[2,3,4,5,6]'
  assert_equal "$(kv-scan --keys --prefix j | paste -sd ' ')" 'j1 j6'
  # Blank lines count, so that an editor finds the line.
  printf '\n{"key":"j7","value":"v"}\n\n{"key":"j8","value":"v","context":"junk"}\n' >lines
  assert_exit 2 kv-put --jsonl --rejects rejects <lines
  grep -q '^kv-put: line 4: context: ' err
  assert_equal "$(jq .record rejects)" 4
  # A value that no NUL ends may have lost its tail.
  printf 'n1\0v\0n2\0cut' >pairs
  assert_exit 2 kv-put -0 --rejects rejects <pairs
  grep -q 'the input ends within a value' rejects
  assert_equal "$(kv-scan --keys --prefix n)" n1
}

@test "text as Windows, Excel and PowerShell save it: the same records, or one message" {
  use_shared_cluster
  printf '\xef\xbb\xbfa\t1\r\nb\t2\r\n\r\n' >windows.tsv
  printf 'a\t1\nb\t2\n' | iconv -t UTF-16 >utf16.tsv
  printf '{"key":"a","value":"1","value_b64":null}\r\n{"key":"b","value":"2"}\n' >lines.jsonl
  iconv -t UTF-16 <lines.jsonl >utf16.jsonl
  local file
  for file in windows.tsv utf16.tsv lines.jsonl utf16.jsonl; do
    assert_exit 0 kv-put "--${file#*.}" <"$file"
    kv-scan --tsv | cmp - <(printf 'a\t1\nb\t2\n')
    printf '\xef\xbb\xbfa\r\n\r\nb' | kv-get --meta - | jq -r .value | cmp - <(printf '1\n2\n')
    printf 'a\r\n\r\nb\r\n' >keys
    assert_exit 0 kv-del - <keys
    assert_equal "$(kv-scan --keys)" ''
  done
  gzip <windows.tsv >windows.gz
  printf '[\n  {\n    "key": "a",\n    "value": "1"\n  }\n]\n' >array
  assert_exit 2 kv-put --tsv <windows.gz
  assert_message gzip
  assert_exit 2 kv-put --jsonl <array
  assert_message "jq -c '.[]'"
  assert_exit 2 kv-del - <windows.gz
  assert_message gzip
  assert_exit 2 kv-get --tsv - <windows.gz
  assert_message gzip
  assert_equal "$(kv-scan --keys)" ''
}

@test "keys that lines cannot hold are told, and deleted in another format" {
  use_shared_cluster 1 --partitions 8
  printf 'a\0v\0a\r\0v\0\xef\xbb\xbfa\0v\0' | kv-put -0 2>err
  assert_exit 2 kv-scan --keys
  assert_equal "$(<out)" a
  assert_equal "$(grep -c 'use -0 or --jsonl' err)" 2
  kv-scan --keys --tsv >keys
  assert_equal "$(wc -l <keys)" 3
  assert_exit 0 kv-del --tsv <keys
  assert_equal "$(kv-scan -0 --keys | wc -c)" 0
}

@test "a time to live that no put can carry, and one below a microsecond" {
  use_shared_cluster 1 --partitions 8
  assert_exit 2 kv-put --tsv --ttl 36501d <<<$'lease\tv'
  assert_exit 0 kv-put --ttl 36500d lease v
  assert_exit 0 kv-put --ttl 1ns lease v
  await 30 eval '! kv-get lease >out 2>err'
}

@test "a file beyond any limit: exit 2 with the limit that is set, without reading it" {
  use_shared_cluster 1 --partitions 8
  truncate -s 100M large
  # shellcheck disable=SC2016 # The inner shell's words.
  assert_exit 2 bash -c 'ulimit -v 100000; kv-put k --file large'
  assert_message 'large: the value is over the limit of 1MiB'
  assert_exit 2 kv-put k <large
  assert_message 'the value is over the limit of 1MiB'
  assert_exit 8 bash -c 'ulimit -v 100000; kv-put k <large'
  assert_message 'not enough memory'
  assert_exit 2 env KV_VALUE_BYTES_MAX=64MiB kv-put k --file large
  assert_message 'over the limit of 64MiB'
}

@test "no coordinator listening: exit 3, with the endpoints that were tried" {
  export KV_ENDPOINT=ipc://$BATS_TEST_TMPDIR/none-1,ipc://$BATS_TEST_TMPDIR/none-2
  for each in 'kv-put k v' 'kv-get k' 'kv-del k' 'kv-scan'; do
    # shellcheck disable=SC2086 # Words.
    await_message 3 none-2 timeout 50 $each --timeout 200ms
    assert_message "$BATS_TEST_TMPDIR/none-1"
    assert_message "$BATS_TEST_TMPDIR/none-2"
    assert_message ': unavailable: tried '
    # Each once.
    assert_equal "$(grep -o 'none-[12]' err | paste -sd ' ')" 'none-1 none-2'
  done
  printf 'k\tv\n' >lines
  put_lines() { timeout 50 kv-put --tsv --timeout 200ms <lines; }
  await_message 3 none-2 put_lines
}

# as_stranger COMMAND…: as a user to whom the socket of somebody else is closed.
as_stranger() {
  if [[ $(id -u) == 0 ]]; then
    setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps=-all -- "$@"
  else
    "$@"
  fi
}

client_commands=('kv-put k v' 'kv-get k' 'kv-get -0 k j' 'kv-del k' kv-scan kv-status 'kv-keyspace list'
  'kv-wait --ready')

# shellcheck disable=SC2086 # $command has several words.
@test "an endpoint that can never work ends a command at once, with exit 2" {
  local command directory=ipc://$PWD/
  for command in "${client_commands[@]}"; do
    KV_ENDPOINT=$directory assert_exit 2 timeout 60 $command --timeout 1h
    grep -qF 'the path names a directory' err
    # An endpoint that may still come up is waited for.
    if [[ $command != kv-wait* ]]; then
      KV_ENDPOINT=$directory,ipc://$PWD/none assert_exit 3 timeout 50 $command --timeout 200ms
    fi
  done
}

# The commands run in an empty network namespace, so they reach no other host even if the check is broken.
# shellcheck disable=SC2086 # $command has several words.
@test "an unencrypted endpoint on another host ends a command at once, with exit 7" {
  unshare -rn true 2>/dev/null || skip 'needs a network namespace'
  local command far=tcp://192.0.2.1:7003 directory=ipc://$PWD/ isolated=(timeout 50 unshare -rn)
  for command in "${client_commands[@]}"; do
    KV_ENDPOINT=$far assert_exit 7 "${isolated[@]}" $command --timeout 1h
    grep -qF 'unencrypted connections stay on this host' err
    KV_ENDPOINT=$directory,$far assert_exit 7 "${isolated[@]}" $command --timeout 1h
    grep -qF "$directory" err
    if [[ $command != kv-wait* ]]; then
      KV_ENDPOINT=$far,ipc://$PWD/none assert_exit 3 "${isolated[@]}" $command --timeout 200ms
    fi
  done
  printf 'a\0v\0b\0v\0' >pairs
  KV_ENDPOINT=$far assert_exit 7 "${isolated[@]}" kv-put -0 --timeout 1h <pairs
  grep -q 'read 2, stored 0, rejected 2' err
}

@test "a coordinator's socket without permission: exit 7 at once" {
  # The test runs a program from the cluster's directory, which a tmpfs may forbid.
  keep_cluster_on_disk
  start_cluster 1 --partitions 4
  # The way to the socket is open to all, and so is a program.
  chmod 755 "$KV_CLUSTER_DIR" "$(kv-cluster dir 1)"
  local put=$KV_CLUSTER_DIR/kv-put
  cp "$(command -v kv-put)" "$put"
  as_stranger "$put" --version >out || skip 'a stranger may not run a program here'
  [[ $(id -u) == 0 ]] || chmod 0 "${KV_ENDPOINT#ipc://}"
  assert_exit 7 as_stranger timeout 60 "$put" --timeout 1h k v
  assert_message 'Permission denied'
}

@test "a configuration with an unknown name or a wrong type: file and line, exit 2" {
  printf '# A comment.\n[client]\ntimeout = 5\n' >type.toml
  printf 'member = 1\nmembre = 2\n' >name.toml
  for program in kv-get kv-node kv-gossip kv-coordinator kv-repair; do
    local key=
    [[ $program != kv-get ]] || key=k
    assert_exit 2 timeout 60 "$program" --config type.toml ${key:+"$key"}
    grep -qF type.toml:3: err
    assert_exit 2 timeout 60 "$program" --config name.toml ${key:+"$key"}
    grep -qF name.toml:2: err
  done
  # Over ipc kv-init needs no settings.
  KV_CONFIG=name.toml assert_exit 3 kv-init --member "1=ipc://$PWD/nobody" --timeout 100ms
}

@test "usage: unknown options, contradictions, missing arguments" {
  local contradiction
  for program in kv-put kv-get kv-del kv-scan kv-init kv-node; do
    assert_exit 2 "$program" --no-such-option
    grep -q -- --no-such-option err
  done
  for contradiction in 'kv-put' 'kv-put a b c' 'kv-put --tsv -0' 'kv-put --tsv k' \
    'kv-put --sibling --context c k v' 'kv-put --rejects r k v' 'kv-put --ttl 0s k v' \
    'kv-put --file f k v' 'kv-get' 'kv-del' 'kv-del -0 k' 'kv-scan --siblings' \
    'kv-del --jsonl k' 'kv-del -0 --jsonl' \
    'kv-scan --tsv -0' 'kv-scan --limit x' 'kv-scan k' 'kv-del --rejects r k' 'kv-del --resume r k' \
    'kv-get -0 --tsv k' 'kv-get --jsonl --tsv k' 'kv-get -0 --jsonl k' 'kv-get --siblings --tsv k' \
    'kv-get --meta --tsv k' 'kv-del k -' 'kv-get --tsv - k'; do
    # shellcheck disable=SC2086 # Words.
    assert_exit 2 $contradiction --endpoint "ipc://$BATS_TEST_TMPDIR/none" </dev/null
    assert_equal "$(wc -c <out)" 0
  done
}

@test "files that are not there, or are not what they should be" {
  use_shared_cluster 1 --partitions 8
  kv-put k v
  : >empty
  assert_exit 8 kv-put --file nothing k
  assert_message 'nothing: '
  assert_exit 8 kv-put --file / k
  assert_exit 8 kv-put --context nothing k w
  assert_exit 8 kv-put --tsv --rejects /no/where <empty
  assert_exit 8 kv-put --tsv --resume /no/where <empty
  assert_exit 8 kv-get --context-to /no/where k
  echo junk >junk
  assert_exit 2 kv-put --context junk k w
  assert_exit 2 kv-put --tsv --resume junk <empty
  assert_equal "$(<junk)" junk
  assert_exit 2 kv-put --tsv --rejects /dev/null <empty
  assert_equal "$(kv-get k)" v
  assert_exit 8 kv-put --context-to /dev/full k stored
  assert_message 'the value is stored, but its context could not be saved'
  assert_equal "$(kv-get k)" stored
}

@test "--resume beyond the end of the input: exit 2, and its file stays" {
  use_shared_cluster 1 --partitions 8
  printf '%s\tv\n' a b >lines
  assert_exit 0 kv-put --tsv --resume position --keep-position <lines
  assert_exit 0 kv-put --tsv --resume position --keep-position <lines
  printf '%s\tv\n' c >lines
  assert_exit 2 kv-put --tsv --resume position <lines
  assert_message 'position: 2 records are already done, but the input has only 1'
  assert_equal "$(<position)" 2
  printf '%s\tv\n' c d e >lines
  assert_exit 2 kv-put --tsv --resume position <lines
  grep -q 'belongs to another input or keyspace' err
  assert_exit 2 kv-del --keys -0 --resume position </dev/null
  printf 'one\0two\0' >names
  assert_exit 2 kv-del - <names
  assert_message 'use -0'
  assert_equal "$(kv-scan --keys | paste -sd ' ')" 'a b'
}

@test "stdout full or closed is exit 8" {
  [[ -e /dev/full ]] || skip 'no /dev/full'
  use_shared_cluster 1 --partitions 8
  kv-put k v
  for each in 'kv-get k' 'kv-get --tsv k' 'kv-scan' 'kv-get --jsonl k'; do
    local code=0
    # shellcheck disable=SC2086 # Words.
    $each >/dev/full 2>err || code=$?
    assert_equal "$code" 8
    code=0
    # shellcheck disable=SC2086 # Words.
    $each >&- 2>err || code=$?
    assert_equal "$each $code" "$each 8"
  done
}
