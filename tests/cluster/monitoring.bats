#!/usr/bin/env bats
# What kv tells an operator is true for their data centre, and monitoring opens no data.

load gateways

# endpoints_of MEMBER…: prints the list of these members' coordinators.
endpoints_of() {
  kv-status --json | jq -r --argjson wanted "[$(tr ' ' , <<<"$*")]" \
    '[.members[] | select(.member | IN($wanted[])).endpoint] | join(",")'
}

# start_keyed_http NAME [OPTION…]: starts a kv-http with NAME.toml. Sets `url`.
start_keyed_http() {
  port=$(free_port)
  url=http://127.0.0.1:$port
  start_gateway "$1" env -u KV_KEY_FILE -u KV_ENDPOINT kv-http --config "$1.toml" --listen "tcp://127.0.0.1:$port" "${@:2}"
}

status_of() {
  curl -s -o response -w '%{http_code}' "$@"
}

has_finding() {
  kv-status --json | jq -e --arg code "$1" 'any(.findings[]; .code == $code)'
}

@test "each data centre has its own verdict, /health and protection" {
  start_cluster 4 --dc 2 --partitions 8 --encrypted
  kv-keyspace create app --placement dc1=2,dc2=1 --r local-quorum --w local-quorum
  kv-wait --settled --timeout 60s
  local dc urls=()
  for dc in dc1 dc2; do
    kv-access add "in-$dc" --role monitor --dc "$dc" >"$dc.toml"
    start_keyed_http "$dc"
    urls+=("$url")
  done
  assert_exit 1 kv-can-stop 2
  grep 'for the clients of data centre dc2, .*--allow-outage dc2' err
  assert_exit 1 kv-can-stop 2 --allow-outage dc1
  assert_exit 2 kv-can-stop 2 --allow-outage dc9
  assert_exit 0 kv-can-stop 2 --allow-outage dc2 --json
  assert_equal "$(<out)" '[]'

  local near=("$(endpoints_of 1 3)" "$(endpoints_of 4)")
  kv-cluster stop 2
  await 60 eval '[[ $(status_of "${urls[1]}/health") == 503 ]]'
  assert_equal "$(status_of "${urls[0]}/health") $(cut -d : -f 1 response)" '200 degraded'
  assert_exit 3 kv-status --check
  grep 'for the clients of data centre dc2, reads fail in 4 and writes in 4 of 8 partitions, in keyspace app' out
  assert_equal "$(kv-status --json | jq -c '[.findings[] | [.code, .dc, .members]]')" \
    '[["outage","dc2",[]],["member-down","",[2]]]'
  seq -f $'k%g\tv' 40 >records
  KV_ROUTING=false KV_ENDPOINT=${near[0]} kv-put --keyspace app --tsv --timeout 30s <records
  KV_ROUTING=false KV_ENDPOINT=${near[1]} assert_exit 3 kv-put --keyspace app --tsv --timeout 1s <records
}

@test "a member whose setting differs is named, and kv-config shows what runs" {
  start_cluster 4 --partitions 8 --encrypted
  kv-access add watcher --role monitor >watcher.toml
  sed -i '1i value_bytes_max = 4194304' "$(kv-cluster dir 3)/kv.toml"
  assert_equal "$(kv-config --member 3 value_bytes_max | xargs)" \
    'value_bytes_max 1MiB default kv-node,kv-gossip,kv-coordinator,kv-repair'
  kv-node --config "$(kv-cluster dir 3)/kv.toml" --check
  KV_VALUE_BYTES_MAX=128MiB assert_exit 2 kv-node --config "$(kv-cluster dir 3)/kv.toml" --check
  kv-cluster restart 3 kv-node
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-config --config watcher.toml --member 3 --json
  assert_equal "$(jq -r 'select(.name == "value_bytes_max" and .value == "4MiB").daemons[]' out)" kv-node
  assert_equal "$(jq -r 'select(.name == "node.memory").daemons[]' out) $(grep -c client out)" 'kv-node 0'
  kv-cluster restart 3
  await 60 has_finding setting-differs
  assert_exit 1 kv-status --check
  grep 'value_bytes_max differs: it is 1MiB on members 1, 2 and 4, and 4MiB on member 3' out

  local release
  release=$(kv-status --json | jq -r .release)
  assert_equal "$(kv-status | awk '$1 == 3 { print $NF }')" "$release"
  kv-metrics | grep -Fx "kv_member_release_info{member=\"3\",release=\"$release\"} 1"
  kv-cluster stop 3 kv-repair
  assert_exit 3 kv-config --member 3
  assert_message 'the settings of kv-repair are missing'
  assert_exit 2 kv-config --member 9
}

@test "a monitor sees the status, and no key or value" {
  start_cluster 4 --partitions 8 --encrypted
  kv-access add watcher --role monitor >watcher.toml
  assert_exit 2 kv-access add limited --role monitor --keyspace-only default
  start_keyed_http watcher
  yes $'secret-key\tsecret-value' | kv-put --tsv 2>/dev/null 3>&- &
  started+=($!)
  await 60 eval 'timeout 20 kv-top --keys --count 1 | grep secret-key'
  local command words
  for command in 'kv-get secret-key' kv-scan 'kv-explain secret-key' 'kv-put k v' 'kv-access list'; do
    read -ra words <<<"$command"
    assert_exit 7 "${words[@]}" --config watcher.toml
  done
  {
    kv-status --config watcher.toml --json
    kv-top --config watcher.toml --keys --count 1
    kv-metrics --config watcher.toml
    curl -fs "$url/metrics" "$url/health"
  } >seen
  curl -fs "$url/console/status" | tee -a seen | jq -e '.reads_keys == false and (.members | length) == 4'
  assert_equal "$(grep -c secret- seen)" 0

  # The gateway has no token, so it stays closed when its role is raised.
  kv-access alter watcher --role admin
  kv-get --config watcher.toml secret-key
  assert_equal "$(status_of "$url/v1/default/secret-key") $(status_of "$url/v1/default/?prefix")" '403 403'
  curl -fs "$url/console/status" | jq -e '.reads_keys == false and .hot_keys == []'
}

@test "a gateway with a client's key is closed to the local users unless its settings admit them" {
  start_cluster 1 --partitions 8 --encrypted
  kv-put k v && kv-keyspace create redis --kind cp
  kv-access add reader --role read >reader.toml
  local program check
  for program in kv-http kv-redis; do
    for check in '' --check; do
      assert_exit 2 env -u KV_KEY_FILE timeout 60 "$program" --config reader.toml --listen tcp://127.0.0.1:1 $check
      grep -E '(token|password)_file in .*allow_local_users' err
    done
    env -u KV_KEY_FILE "$program" --config reader.toml --listen "ipc://$PWD/socket" --check
    env -u KV_KEY_FILE KV_ALLOW_LOCAL_USERS=true "$program" --config reader.toml --check
    assert_exit 2 env -u KV_KEY_FILE KV_ALLOW_LOCAL_USERS=true "$program" --config reader.toml --check --listen tcp://0.0.0.0:1
  done
  install -m 600 reader.toml open.toml && printf '[http]\nallow_local_users = true\n' >>open.toml
  start_keyed_http open
  assert_equal "$(curl -fs "$url/v1/default/k")" v

  # Without an answer from the cluster the role is unknown, and the gateway starts only for the status.
  kv-cluster stop 1
  start_keyed_http reader
  kv-cluster start 1
  kv-wait --ready --timeout 60s
  await 60 eval 'curl -s "$url/health" | grep "^failing: this gateway serves no keys"'
  assert_equal "$(status_of "$url/v1/default/k")" 403
  grep allow_local_users response
}

@test "a gateway does not open a coordinator's Unix socket to the local users" {
  start_cluster 1 --partitions 8
  [[ $KV_ENDPOINT == ipc:* ]]
  kv-keyspace create redis --kind cp
  local program
  for program in kv-http kv-redis; do
    assert_exit 2 timeout 60 "$program" --listen "tcp://127.0.0.1:$(free_port)"
    grep -E '(token|password)_file in .*allow_local_users' err
    "$program" --listen "ipc://$PWD/socket" --check
    KV_ALLOW_LOCAL_USERS=true "$program" --check
    KV_ENDPOINT=tcp://127.0.0.1:1 "$program" --check
  done
}

@test "troubleshooting.md has the recipe of each finding's code" {
  local code recipe count=0
  while IFS=$'\t' read -r code recipe; do
    awk -v title="## $recipe" '/^## / { is_in = $0 == title } is_in' "$project/docs/troubleshooting.md" |
      grep -qF "\`$code\`" || fail "the recipe '$recipe' does not name $code"
    ((++count))
  done < <(tr -d '\n' <"$project/libkv/command/status/checks.cc" |
    grep -oE '\{"[a-z-]+", +check_\w+, +"[^"]+"' | awk -F '"' '{ print $2 "\t" $4 }')
  ((count > 40))
}
