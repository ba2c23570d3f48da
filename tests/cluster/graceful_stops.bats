#!/usr/bin/env bats
# A coordinator that stops on SIGTERM leaves no write in doubt.

load networks

start_cp_hosts() {
  start_hosts "$@" --partitions 8
  kv-keyspace create accounts --kind cp >/dev/null
  export KV_KEYSPACE=accounts KV_TIMEOUT=60s
}

@test "a cp put that is on its way when its coordinator stops is stored by another" {
  start_cp_hosts 4
  local first namespace input writer
  first=$(endpoint_of 1 coordinator)
  namespace=$(ip netns list | cut -d ' ' -f 1 | grep -e '-1$')
  mkfifo records
  "${as_client[@]}" KV_ROUTING=false kv-put --tsv <records 3>&- &
  writer=$!
  exec {input}>records
  printf 'first\tsmall\n' >&"$input"
  await 60 kv-get first
  ip netns exec "$namespace" nft -f - <<<"table inet wall { chain in { type filter hook input priority 0;
    tcp dport ${first##*:} meta length 1101-1450 counter drop; }; }"
  printf 'second\t%1000s\n' large >&"$input"
  exec {input}>&-
  await 60 eval "ip netns exec $namespace nft list table inet wall | grep 'counter packets [1-9]'"
  kv-cluster stop 1 kv-coordinator
  wait "$writer"
  assert_equal "$(kv-get second | tr -d ' ')" large
}

# Runs the command until ./stop exists. ./NAME gets a line for each success, and ./failed one for each failure.
repeat_until_stopped() {
  while [[ ! -e stop && -d $KV_CLUSTER_DIR ]]; do
    if "${as_client[@]}" "${@:2}" >/dev/null 2>>failed; then echo >>"$1"; else echo "$1: exit $?" >>failed; fi
  done
}

has_succeeded() {
  (($(wc -l <"$1") >= $2))
}

@test "no cp write fails or is made twice while the coordinators restart in turn" {
  start_cp_hosts 4
  local member round writers=()
  touch failed transfers
  kv-put ann 0
  kv-put bob 0
  in_background repeat_until_stopped transfers kv-txn ann bob --with 'jq ".ann |= tonumber - 1 | .bob |= tonumber + 1"'
  writers+=($!)
  # These write one key through different coordinators, which therefore hand it on to one of them.
  for member in 1 2 3 4; do
    in_background repeat_until_stopped puts KV_ROUTING=false \
      KV_ENDPOINT="$(endpoint_of "$member" coordinator),$(endpoint_of $((member % 4 + 1)) coordinator)" \
      kv-bench --workload put --records 1 --value-bytes 10 --seconds 1
    writers+=($!)
  done
  for round in {0..7}; do
    await 60 has_succeeded transfers $(($(wc -l <transfers) + 2))
    kv-cluster restart $((round % 4 + 1)) kv-coordinator
    kv-wait --settled --timeout 60s
  done
  touch stop
  wait "${writers[@]}"
  assert_equal "$(<failed)" ''
  assert_equal "$(kv-get bob)" "$(wc -l <transfers)"
}

create_keyspace_and_client() {
  kv-keyspace create "space$1" && kv-access add "client$1" --role read
}

@test "changes of the cluster map succeed while their coordinator stops" {
  start_cp_hosts 4
  local round pid commands each
  for round in {1..6}; do
    pid=$(pid_of 1 coordinator)
    commands=()
    for each in a b c; do
      create_keyspace_and_client "$round$each" >/dev/null 3>&- &
      commands+=($!)
    done
    # The other commands are now at any point of their work.
    await 60 grep -q "keyspace space${round}. created" "$KV_CLUSTER_DIR/member-1/kv-coordinator.log"
    kill "$pid"
    for each in "${commands[@]}"; do wait "$each"; done
    kv-cluster restart 1 kv-coordinator
    kv-wait --settled --timeout 60s
  done
}
