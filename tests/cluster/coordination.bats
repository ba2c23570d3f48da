#!/usr/bin/env bats
# Snapshots of a range, kv-txn --sync, renewals, and the recipes of docs/coordination.md.

load http
load coordination

teardown() {
  stop_groups
  remove_processes_and_cluster
}

use_cp() {
  use_http 3 "$@"
  export KV_KEYSPACE=$cp KV_URL=$url KV_TIMEOUT=30s
}

db() {
  "${KV_BIN:-$project/build}/tests/cluster/kv_db_calls" "$@"
}

assert_keys() {
  assert_equal "$(kv-scan --tsv | tr '\t\n' '= ')" "$* "
}

export_config() {
  kv-scan --snapshot --prefix config/ --jsonl
}

@test "a snapshot of 10,000 keys is the same through each interface, and needs a cp keyspace" {
  use_cp
  seq -f 'k%05g	value' 10001 | kv-put --tsv
  kv-del k00007
  kv-put --ttl 1ms k00008 gone
  kv-put --ttl 1h other 1
  kv-scan --prefix k >scanned
  assert_equal "$(wc -l <scanned)" 9999
  kv-scan --snapshot --prefix k | cmp - scanned
  db snapshot prefix=k | cut -f 1,2 | cmp - scanned
  same() { expect 200 "/v1/$cp/?snapshot&$1" && kv-scan --snapshot "${@:2}" | cmp - body; }
  same '' --jsonl
  assert_equal "$(tail -n 1 body | jq -r .context)" "$(kv-get --meta other | jq -r .context)"
  assert_equal "$(db snapshot prefix=o | cut -f 3)" "$(kv-get --meta other | jq -r .context)"
  same 'prefix=k0001&keys' --prefix k0001 --keys --jsonl
  same 'to=l&limit=2&reverse' --to l --limit 2 --reverse --jsonl
  assert_equal "$(jq -r .key body | xargs)" 'k10001 k10000'
  same prefix=none --prefix none --jsonl
  same count --count
  assert_equal "$(<body)" 10000
  kv-scan --snapshot --from o --meta | cmp - <(kv-scan --from o --meta)

  assert_exit 2 kv-scan --snapshot --keyspace "$ap"
  assert_message 'its writes have no order'
  assert_exit 2 kv-scan --snapshot --unordered
  assert_exit 1 db snapshot "in=$ap"
  for path in "$ap/?snapshot" "$cp/?snapshot&cursor" "$cp/?snapshot&r=1" "$cp/other?snapshot"; do expect 400 "/v1/$path"; done
}

@test "kv-http takes more memory for a larger snapshot, up to a quarter" {
  use_cp 'memory = "32MiB"'
  head -c 750000 /dev/urandom | base64 -w 0 >large
  local i
  for i in {1..6}; do kv-put "large$i" <large; done
  expect 200 "/v1/$cp/?snapshot"
  kv-scan --snapshot --jsonl | cmp - body
  for i in {7..9}; do kv-put "large$i" <large; done
  expect 413 "/v1/$cp/?snapshot"
  expect 200 "/v1/$cp/?snapshot&count"
}

@test "a reader gets snapshots while a member is down and another has missed writes" {
  start_cluster 3 --encrypted --partitions 4
  kv-keyspace create locks --kind cp
  export KV_KEYSPACE=locks KV_TIMEOUT=30s
  kv-access add reader >reader.toml
  seq -f 'k%04g	old' 2000 | kv-put --tsv
  for member in 1 2 3; do kv-cluster stop "$member" kv-repair; done
  kv-cluster stop 3 kv-node
  seq -f 'k%04g	new' 1500 | kv-put --tsv
  seq -f 'k%04g' 1501 1600 | kv-del -
  kv-scan >wanted
  kv-cluster start 3 kv-node
  await 60 kv-scan --r all --count
  kv-cluster kill 1
  unset KV_KEY_FILE KV_ENDPOINT
  kv-scan --config reader.toml --snapshot | cmp - wanted
  echo '{"key":"k0001","value":"newer"}' >line
  assert_equal "$(kv-txn --config reader.toml --sync k0001 --jsonl --dry-run <line)" '~ k0001'
  assert_exit 7 kv-txn --config reader.toml --sync k0001 --jsonl <line
}

@test "--sync writes only what differs, and deletes only after confirmation" {
  use_cp
  kv-put configuration other
  mkdir -p files/db files/empty files/.git
  echo secret >files/.git/config
  printf 80 >files/port && printf a >files/db/host && printf old >files/.old
  kv-txn --sync config/ files/
  assert_keys config/.old=old config/db/host=a config/port=80 configuration=other
  kv-get --meta config/db/host >unchanged
  printf 81 >files/port && printf 1 >files/new && rm files/.old
  assert_equal "$(kv-txn --sync config/ files --dry-run)" $'- config/.old\n+ config/new\n~ config/port'
  assert_exit 2 setsid -w kv-txn --sync config/ files
  assert_message 'deleting config/.old needs confirmation'
  assert_exit 1 script -qec 'kv-txn --sync config/ files' /dev/null <<<n
  assert_keys config/.old=old config/db/host=a config/port=80 configuration=other
  kv-keyspace alter "$cp" --ttl 1h
  kv-txn --sync config/ files --yes
  assert_keys config/db/host=a config/new=1 config/port=81 configuration=other
  assert_equal "$(kv-scan --prefix config/ --jsonl | jq '.expiry == "never"' | xargs)" 'true false true'
  kv-get --meta config/db/host | cmp - unchanged
  assert_equal "$(kv-txn --sync config/ files --dry-run)" ''
  echo '{"key":"config/port","value":"81"}' >line
  script -qec 'kv-txn --sync config/ --jsonl <line' /dev/null <<<y
  assert_keys config/port=81 configuration=other
}

@test "--sync refuses input that would do harm, and stores nothing then" {
  use_cp
  kv-put config/port 80
  local input reason
  while IFS='|' read -r input reason; do
    assert_exit 2 kv-txn --sync config/ --jsonl --yes < <(printf '%b' "$input")
    assert_message "$reason"
  done <<'END'
\n|the input is empty
{"key":"config/a","value":1}\n{"key":"other","value":1}|outside the prefix
{"key":"config/a","value":1}\n{"key":"config/a","value":1}|has two lines
{"key":"config/port","value":1,"expiry":"2020-01-01T00:00:00Z"}|its expiry has passed
{"key":"config/a"}|line 1: --sync needs a "value"
{"key":"config/a","value":1,"if_absent":true}|the only condition
{"key":"config/a","value":1}\n{"key":null,"value":null}|line 2
END
  seq -f '{"key":"config/%g","value":1}' 1024 >many
  assert_exit 2 kv-txn --sync config/ --jsonl --yes <many
  assert_message 'over the limit of 1024'
  mkdir files
  assert_exit 2 kv-txn --sync config/ files --yes
  assert_exit 8 kv-txn --sync config/ missing --yes
  echo 1 >files/a
  assert_exit 2 kv-txn --sync '' files --yes
  assert_exit 2 kv-txn --sync config files --yes
  assert_exit 2 kv-txn --sync config/ files --yes --keyspace "$ap"
  ln -s a files/port
  assert_exit 2 kv-txn --sync config/ files --yes
  assert_keys config/port=80

  # Only the changes count towards the limit.
  seq -f '{"key":"config/%g","value":1}' 3000 | tee many | kv-put --jsonl
  kv-txn --sync config/ --jsonl --yes <many
  assert_equal "$(kv-scan --count)" 3000
}

@test "an edited export cannot undo a later change, whether its line is kept or removed" {
  use_cp
  printf 'config/%s\t1\n' a b c | kv-put --tsv
  edit() { jq -c "$1" exported | kv-txn --sync config/ --jsonl --yes "${@:2}"; }
  export_config >exported
  kv-put config/b 2
  assert_exit 5 edit 'if .key == "config/a" then .value = 9 else . end' --dry-run
  assert_exit 5 edit 'if .key == "config/a" then .value = 9 else . end'
  assert_exit 5 edit 'select(.key != "config/b")'
  assert_exit 5 edit '.key += "-renamed"'
  assert_exit 5 kv-txn --jsonl <exported
  assert_exit 2 kv-txn --jsonl < <(head -n 1 exported)
  assert_keys config/a=1 config/b=2 config/c=1

  export_config >exported
  kv-put config/d 1
  assert_exit 5 edit 'select(.key != "config/b")'
  assert_exit 5 edit 'if .key == "config/a" then .key = "config/d" | .value = 7 else . end'
  assert_exit 5 edit '., (select(.key == "config/a") | {key: "config/d", value: 7})'
  edit 'if .key == "config/a" then .value = 9 else . end'
  assert_keys config/a=9 config/b=2 config/c=1 config/d=1

  export_config >exported
  kv-del config/d
  assert_exit 5 edit 'if .key == "config/d" then {key, value: 7} else . end'
  kv-put config/d 1
  export_config >exported
  edit 'select(.key != "config/b") | if .key == "config/c" then .key = "config/e" else . end'
  assert_keys config/a=9 config/d=1 config/e=1
  edit 'del(.context, .snapshot)'
  assert_keys config/a=9 config/b=2 config/c=1 config/d=1
  kv-keyspace create "$cp-copy" --kind cp
  kv-put --keyspace "$cp-copy" config/z 1
  edit . --keyspace "$cp-copy"
  KV_KEYSPACE=$cp-copy assert_keys config/a=9 config/b=2 config/c=1 config/d=1
}

@test "a renewal keeps the value, takes a condition, and never revives a key" {
  use_cp
  head -c 500000 /dev/urandom >large
  expiry_of() { kv-get --meta "$1" | jq -r '.expiry // "never"'; }
  expires_later() { [[ $(expiry_of lock) != never && $(expiry_of lock) > $expiry ]]; }
  renew() { expect "$1" "/v1/$cp/$2" -X POST "${@:3}"; }
  expect 204 "/v1/$cp/lock?ttl=1h" -T large
  local first expiry
  first=$(header etag) expiry=$(expiry_of lock)
  renew 204 'lock?ttl=2h' -H "If-Match: $first"
  expires_later
  expect 304 "/v1/$cp/lock" -H "If-None-Match: $(header etag)"
  renew 412 'lock?ttl=3h' -H "If-Match: $first"
  cmp body large
  renew 204 'lock?no-expiry' -H "Kv-Context: $(header kv-context)"
  assert_equal "$(expiry_of lock)" never
  first=$(db touch lock ttl=60000)
  db touch lock "$first" ttl=3600000
  assert_exit 1 db touch lock "$first" ttl=60000
  assert_message 'conflict: '
  expires_later

  # One of two renewals is not the transaction's primary, so its value passes through an intent.
  kv-put a holder
  printf '%s\n' '{"key":"a","if_value":"holder","ttl":"1h"}' '{"key":"lock","ttl":"5h"}' >lines
  expiry=$(expiry_of lock)
  kv-txn --jsonl <lines
  [[ $(kv-get a) == holder && $(expiry_of a) != never ]]
  expires_later
  kv-get lock | cmp - large
  expect 412 "/v1/$cp/?txn" --data-binary "$(sed s/holder/other/ lines)"

  renew 204 'lock?ttl=1ms'
  await 30 eval '! kv-get lock >/dev/null'
  renew 404 'lock?ttl=1h'
  expect 404 "/v1/$cp/lock"
  renew 412 'lock?ttl=1h' -H "Kv-Context: $(header kv-context)"
  assert_exit 5 kv-txn --jsonl <lines
  assert_exit 1 db touch lock ttl=60000
  assert_message 'not found'
  assert_exit 1 kv-get lock

  kv-put --keyspace "$ap" a kept
  expect 400 "/v1/$ap/a?ttl=1h" -X POST
  grep -q 'its writes have no order' body
  expect 400 "/v1/$cp/a?ttl=1h" --data lost
  renew 400 'a?ttl=1h' -H 'If-None-Match: *'
  renew 400 'a?no-expiry=false'
  assert_equal "$(kv-get a) $(kv-get --keyspace "$ap" a)" 'holder kept'
}

@test "the recipes for configuration render only whole versions" {
  use_cp
  save_recipes
  write_version 0
  bash apply-config config >/dev/null
  mkdir seen
  # shellcheck disable=SC2016 # The recipe expands it.
  start_group render bash render-config app.conf 'cp app.conf "$(mktemp -p seen)"'
  await 60 eval 'grep -qx "port = 0" seen/*'
  local number file
  for number in {1..30}; do
    write_version "$number"
    bash apply-config config >difference
  done
  assert_equal "$(cut -c 1 difference | xargs)" '+ - ~ - + ~'
  await 60 eval 'grep -qx "port = 30" seen/*'
  stop_groups
  for file in seen/*; do [[ ! -s $file ]] || is_one_version "$file" || fail "$(<"$file")"; done
}

@test "the registry's recipe reloads a proxy when an instance comes or goes, and not for renewals" {
  use_cp
  save_recipes
  sed 's|config/|web/|g' render-config >render-proxy
  start_group one bash register 192.0.2.1:80 1
  start_group two bash register 192.0.2.2:80 2
  await 60 eval '(($(kv-scan --count) == 2))'
  start_group watch kv-watch --prefix web/
  start_group proxy bash render-proxy backends 'xargs <backends >>reloads'
  await 60 eval '(($(grep -c 192.0.2.1 watch.out) >= 3)) && grep -q 192.0.2.2 reloads'
  signal_group KILL two
  await 60 eval '[[ $(tail -n 1 reloads) == "192.0.2.1:80 = 1" ]] && grep -q "delete.*192.0.2.2" watch.out'
  # One key has expired, unless the machine has stalled for the whole ttl. Then it went and came again.
  (($(wc -l <reloads) <= 2 * $(grep -c delete watch.out)))
  kv-del web/192.0.2.1:80
  await 60 kv-get web/192.0.2.1:80
}

@test "the election's recipe gives each leader a higher fence" {
  use_cp
  save_recipes
  start_group watch kv-watch schedule
  local name
  for name in ann bob cy; do start_group "$name" bash candidate "$name"; done
  await 60 has_leader_after 0
  replace_leader
  check_terms watch.out
}
