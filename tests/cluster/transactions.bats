#!/usr/bin/env bats
# kv-txn, kv-get --snapshot, the keyspace's flag, and transactions over HTTP.

load http

create_bank() {
  export KV_KEYSPACE=${KV_KEYSPACE-the}-bank
  kv-keyspace create "$KV_KEYSPACE" --kind cp --transactions
  printf 'ann\t100\nbob\t100\n' | kv-put --tsv
}

use_bank() {
  use_shared_cluster 3 --partitions 8
  create_bank
}

# txn LINE…
txn() {
  printf '%s\n' "$@" | kv-txn --jsonl
}

assert_keys() {
  assert_equal "$(kv-scan --tsv | tr '\t\n' '= ')" "$* "
}

@test "a filter changes, creates and deletes keys together" {
  use_bank
  assert_equal "$(kv-txn ann bob --print --with 'jq -c ".ann |= tonumber - 5 | .bob |= tonumber + 5"')" '{"ann":95,"bob":105}'
  kv-get --context-to context bob
  kv-txn ann anne bob --ttl 1h --with 'jq ".anne = {was: .ann} | .ann = null"'
  assert_keys 'anne={"was":"95"}' bob=105
  kv-get --meta anne | jq -e .expiry
  # A key that was only read keeps its version.
  kv-put --if-context context bob 1
  assert_exit 1 kv-get --snapshot ann bob
  assert_equal "$(<out)" $'bob\t1'
}

@test "the filter runs again if a key that it has only read changes" {
  use_bank
  kv-txn ann bob --with '[ -e once ] || { touch once; kv-put bob 7; }; jq ".ann = .bob + \"0\""'
  assert_keys ann=70 bob=7
}

@test "each condition can fail, names its key, and then nothing is stored" {
  use_bank
  local line context
  context=$(kv-get --jsonl bob | jq .context)
  kv-put bob 100
  for line in '"bob","if_absent":true' '"cy","if_present":true' '"bob","if_value":"99"' '"cy","if_value":""' "\"bob\",\"context\":$context"; do
    assert_exit 5 txn '{"key":"ann","delete":true}' "{\"key\":$line}"
    assert_message "$(cut -d '"' -f 2 <<<"$line"): the condition is not met"
    assert_exit 5 txn '{"key":"ann"}' "{\"key\":$line}"
  done
  assert_keys ann=100 bob=100
  txn '{"key":"ann","if_value":100,"delete":true}' '{"key":"bob"}' '{"key":"cy","if_absent":true,"value_b64":"MQ=="}' '{"key":"di"}' >lines
  assert_equal "$(jq -sc 'map([.key, .value])' lines)" '[["bob","100"],["di",null]]'
  kv-get --snapshot --jsonl bob cy | jq -c '.value += "0"' >changes
  kv-txn --jsonl <changes
  assert_exit 5 kv-txn --jsonl <changes
  assert_keys bob=1000 cy=10
}

@test "a part of a snapshot is not committed, whatever stands in for the rest" {
  use_http 3
  create_bank
  kv-put cy 100
  kv-get --snapshot --jsonl ann bob | jq -c '.value = "0"' >both
  kv-get --snapshot --jsonl ann cy | jq -c '.value = "0"' >other
  assert_exit 1 kv-get --snapshot --jsonl ann nobody
  jq -c '.value = "0"' out >part.missing
  head -n 1 both >part.cut
  { cat part.cut && echo '{"key":"receipt","value":"1"}'; } >part.added
  jq -c '., (.key = "receipt" | del(.context) | .if_absent = true)' part.cut >part.derived
  { cat part.cut && tail -n 1 other; } >part.mixed
  local part
  for part in part.*; do
    assert_exit 2 kv-txn --jsonl <"$part"
    assert_message 'only 1 of the 2 keys of a snapshot'
    expect 400 "/v1/$KV_KEYSPACE/?txn" --data-binary "@$part"
  done
  assert_exit 2 txn '{"key":"ann","value":"0","snapshot":2}'
  assert_keys ann=100 bob=100 cy=100

  { tac both && kv-get --snapshot --jsonl cy && echo '{"key":"receipt","value":"1"}'; } | kv-txn --jsonl
  kv-get --snapshot --jsonl ann bob | jq -c 'select(.key == "ann") | .value = "7" | del(.snapshot)' | kv-txn --jsonl
  assert_keys ann=7 bob=0 cy=100 receipt=1
  kv-put --jsonl --keyspace "$ap" <both
  assert_equal "$(kv-scan --count --keyspace "$ap")" 2
}

@test "--ttl and --no-expiry move the expiry of an unchanged key later, and never earlier" {
  use_bank
  kv-put --ttl 1h sooner 1 && kv-put --ttl 3000d later 1
  kv-get --meta ann later >before
  kv-get --meta sooner >unrenewed
  printf '%s\n' '{"key":"sooner"}' | kv-txn --jsonl --ttl 1000d
  printf '%s\n' '{"key":"sooner","if_value":"1"}' '{"key":"bob","value":"1"}' | kv-txn --jsonl --ttl 1000d
  kv-get --meta sooner | diff - unrenewed
  kv-txn ann sooner later missing --ttl 1000d --with cat
  kv-get --meta sooner | jq -e --arg limit "$(date -ud '999 days' +%F)" '.expiry > $limit'
  kv-get --meta ann later | diff - before
  kv-txn later --no-expiry --with cat
  kv-get --meta later | jq -e '.expiry == null'
  assert_keys ann=100 bob=1 later=1 sooner=1
}

@test "a line of a snapshot cannot write without its context" {
  use_bank
  kv-get --snapshot --jsonl ann bob >snapshot
  kv-put ann newer
  local edit
  for edit in '.value = "0"' 'del(.value) | .delete = true' '.if_present = true'; do
    jq -c "del(.context, .expiry) | $edit" snapshot >edited
    assert_exit 2 kv-txn --jsonl <edited
    assert_message '"context" is missing'
  done
  assert_keys ann=newer bob=100
}

@test "bad input is refused with its reason, and nothing is stored" {
  use_bank
  local input reason
  while IFS='|' read -r input reason; do
    assert_exit 2 txn '{"key":"ann","value":"0"}' "$input"
    assert_message "$reason"
  done <<'END'
{"key":"ann"}|"ann" is named twice
{"key":"bob","if_absnet":true}|line 2: "if_absnet" is unknown
{"key":"bob","value":null}|"value" is null
{"key":"bob","if_value":null}|"if_value" is null
{"key":"bob","value":"1","delete":true}|exclude each other
{"key":"bob","if_absent":true,"if_value":"1"}|exclude each other
{"key":"bob","value":"1","value":"2"}|given twice
{"key":"bob","value":"1","ttl":"0s"}|ttl
{"key":"bob","value":"1","if_present":false}|must be true
{"key":"bob","expiry":"2099-01-01T00:00:00Z"}|needs a value
{"key":""}|must not be empty
{"key":"bob","val|not one JSON object
END
  while IFS='|' read -r input reason; do
    assert_exit 2 kv-txn ann bob --with "echo '$input'"
    assert_message "$reason"
  done <<'END'
|not one JSON object
{"ann":1,"bob":2} {}|not one JSON object
{"ann":1}|"bob" is missing
{"ann":1,"bob":2,"cy":3}|"cy" is not one of
END
  assert_exit 8 kv-txn ann bob --with 'jq ".ann = 0"; false'
  assert_exit 2 kv-txn --jsonl </dev/null
  assert_keys ann=100 bob=100
}

@test "a transaction has up to 1,024 keys and 4 MiB" {
  use_bank
  seq -f '{"key":"k%g","value":"v"}' 1025 >many
  assert_exit 2 kv-txn --jsonl <many
  assert_message 'limit of 1024'
  jq -nc 'range(5) | {key: "large\(.)", value: ("x" * 1000000)}' >large
  assert_exit 2 kv-txn --jsonl <large
  assert_message 'limit of 4194304'
  assert_keys ann=100 bob=100
  head -n 1024 many | kv-txn --jsonl
  assert_equal "$(seq -f k%g 1024 | kv-get --snapshot - | wc -l)" 1024
  head -n 4 large | kv-txn --jsonl
  tail -n 1 large | kv-txn --jsonl
  assert_exit 2 txn '{"key":"ann","value":"0"}' '{"key":"large'{0..4}'"}'
  assert_message 'read fewer keys'
  assert_equal "$(kv-get ann)" 100
}

@test "a coordinator reads only a few of the largest values at a time, and its limit in bytes grows with them" {
  local key
  start_cluster 1 --partitions 4 --set value_bytes_max=64MiB
  # The default timeout is too short to read 90 MB on a busy machine.
  export KV_TIMEOUT=2m
  create_bank
  jq -nc 'range(20) | {key: "large\(.)", value: ("x" * 1000000)}' | kv-put --jsonl
  assert_equal "$(kv-get --snapshot large{0..19} | wc -l)" 20
  head -c 30000000 /dev/zero >huge
  for key in huge{1..3}; do KV_VALUE_BYTES_MAX=64MiB kv-put "$key" <huge; done
  assert_exit 2 kv-get --snapshot huge{1..3}
  assert_message 'read fewer keys'
  kv-txn large{0..3} ann bob --with 'jq "map_values(1)"'
  assert_equal "$(kv-get --snapshot large{0..3} ann bob | cut -f 2 | uniq)" 1
}

@test "every cp keyspace has transactions, and no ap keyspace" {
  start_cluster 3 --partitions 4
  assert_exit 2 kv-keyspace create other --transactions
  assert_exit 2 kv-keyspace alter default --transactions
  assert_exit 2 kv-get --snapshot a b
  assert_message '--kind cp'
  create_bank
  kv-backup backups
  kv-keyspace alter "$KV_KEYSPACE" --read-only
  assert_exit 7 txn '{"key":"ann","value":"0"}'
  kv-get --snapshot ann bob
  kv-keyspace alter "$KV_KEYSPACE" --read-write --transactions --json | jq -e .transactions
  assert_exit 2 kv-keyspace alter "$KV_KEYSPACE" --no-transactions
  assert_message 'transactions cannot be turned off'
  kv-keyspace drop "$KV_KEYSPACE" --yes
  kv-restore --from backups
  assert_equal "$(kv-get --snapshot ann bob)" $'ann\t100\nbob\t100'
}

@test "roles apply to transactions" {
  start_cluster 1 --encrypted --partitions 4
  create_bank
  kv-access add reader >reader.toml
  kv-access add outsider --role write --keyspace-only default >outsider.toml
  kv-access add writer --role write >writer.toml
  unset KV_KEY_FILE KV_ENDPOINT
  kv-get --config reader.toml --snapshot ann bob
  assert_exit 7 kv-get --config outsider.toml --snapshot ann bob
  KV_CONFIG=reader.toml assert_exit 7 txn '{"key":"ann"}' '{"key":"bob","delete":true}'
  KV_CONFIG=writer.toml txn '{"key":"ann"}' '{"key":"bob","if_present":true,"delete":true}'
}

@test "POST ?txn takes the lines of kv-txn" {
  use_http 3
  create_bank
  local path="/v1/$KV_KEYSPACE/?txn" changes=$'{"key":"ann","value":95}\n{"key":"bob","if_value":100,"value":105}'
  expect 400 "$path" --data-binary "$changes" -H 'If-Match: *'
  expect 204 "$path" --data-binary "$changes"
  expect 412 "$path" --data-binary "${changes/95/0}"
  assert_equal "$(jq -c '[.key, .value]' body)" '["bob","105"]'
  expect 204 "$path" --data-binary "$(<body)"
  expect 412 "$path" --data-binary '{"key":"eve","if_present":true,"value":1}'
  assert_equal "$(jq -c '[.key, .value]' body)" '["eve",null]'
  expect 204 "$path" --data-binary "$(jq -c '.value = 0' body)"
  expect 422 "${path%txn}" --data-binary '{"key":"ann","if_absent":true,"value":0}'
  assert_exit 2 kv-put --jsonl <<<'{"key":"ann","if_absent":true,"value":0}'
  assert_exit 2 kv-del --jsonl <<<'{"key":"bob","if_value":"9"}'
  grep -q 'only a transaction' err
  assert_exit 2 kv-put --jsonl <<<'{"key":"ann","if_value":null,"value":0}'
  expect 200 "$path" --data-binary $'{"key":"ann"}\n{"key":"bob"}'
  assert_equal "$(jq -sc 'map(.value)' body)" '["95","105"]'
  expect 400 "$path" --data-binary '{"key":"ann","vale":1}'
  expect 400 "$path" --data-binary ''
  expect 400 "$path"
  expect 400 "/v1/default/?txn" --data-binary "$changes"
}

@test "the transfer of docs/applications.md runs as it is printed" {
  use_http 3
  create_bank
  # shellcheck disable=SC2016 # The backquotes are Markdown.
  sed -n '/^### A transfer$/,/^##/p' "$project/docs/applications.md" | sed -n '/^```python$/,/^```$/{/^```/!p}' |
    sed "s|/v1/bank/|/v1/$KV_KEYSPACE/|" >program
  seq 8 | KV_URL=$url xargs -P 8 -I{} python3 program
  assert_keys ann=95 bob=105 receipt/4711=5
}

@test "an expiry that a line cannot get is refused, and nothing is stored" {
  use_bank
  assert_exit 2 txn '{"key":"ann","value":"1"}' '{"key":"bob","value":"1","expiry":"2001-01-01T00:00:00Z"}'
  grep -F 'line 2: its expiry has passed' err
  assert_exit 2 txn "$(kv-get --jsonl bob | jq -c 'del(.context) | .expiry = "2001-01-01T00:00:00Z"')"
  grep -F 'line 1: its expiry has passed' err
  assert_exit 2 txn '{"key":"ann","value":"1"}' '{"key":"bob","expiry":"never"}'
  grep -F 'line 2: an expiry needs a value' err
  assert_keys ann=100 bob=100
}

@test "a downgrade needs all members, keeps the release low beside transactions, and can be cancelled" {
  start_cluster 3 --partitions 8
  create_bank
  release_is() { [[ $(kv-status --json | jq -r .release) == "$1" ]]; }
  kv-cluster stop 3
  assert_exit 3 kv-member downgrade --timeout 2s
  grep -F 'member 3 has not confirmed it' err
  release_is 0.8
  kv-cluster start 3
  kv-wait --ready
  kv-member downgrade
  txn '{"key":"ann","value":"1"}' '{"key":"bob","value":"2"}'
  kv-wait --settled
  release_is 0.7
  kv-status --check
  kv-status | grep -F 'a downgrade has begun'
  kv-member downgrade cancel
  await 30 release_is 0.8
  assert_keys ann=1 bob=2
}
