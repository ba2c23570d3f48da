#!/usr/bin/env bats
# kv-scale lets members join and stand by, and runs its hooks.

load members

# The state of kv-scale then goes below HOME, which is the test's directory.
unset STATE_DIRECTORY XDG_STATE_HOME

# read_until_stopped KEY: gets it about 200 times a second until ./stop exists. Failures go to ./failed.
read_until_stopped() {
  while [[ ! -e stop && -d $KV_CLUSTER_DIR ]]; do
    printf '%s\n' "$1"{,,,,,,,,,,,,,,,,,,,}
    sleep 0.1
  done | kv-get --tsv - >values 2>>failed || echo "get: $?" >>failed
}

has_served_gets() {
  kv-metrics | grep -q '^kv_coordinator_gets{.*} [1-9]'
}

# begin_reading KEY: returns when the gets have begun.
begin_reading() {
  read_until_stopped "$1" 3>&- &
  reader=$!
  await 60 has_served_gets
}

end_reading() {
  touch stop
  wait "$reader"
}

has_removed() {
  [[ -e removed && $(wc -l <removed) == "$1" ]]
}

has_active() {
  [[ $(kv-member --json | jq '[.[] | select(.state == "active" and .slots > 0)] | length') == "$1" ]]
}

# The target is so low that any reader exceeds it, however slow the machine is.
@test "load rises and standby members join, load falls and they stand by again" {
  start_cluster 3 --standby 2 --partitions 16
  assert_equal "$(copies)" '16 16 16 0 0'
  kv-put --strict --w all k v
  mkdir hooks
  printf '#!/bin/sh\n' >hooks/add
  # A machine may be taken away only once nothing lies there.
  cat >hooks/remove <<'HOOK'
#!/bin/sh
kv-member --json | jq -r --argjson n "$1" '.[] | select(.member == $n) | "\(.member) \(.slots)"' >>removed
HOOK
  chmod +x hooks/*
  begin_reading k
  in_background kv-scale --target 1 --interval 300ms --window 3s --pause 1s --hooks ./hooks >scale.log
  await 100 has_active 5
  end_reading
  await 100 has_removed 2
  has_active 3
  [[ ! -s failed ]] || fail "$(head -n 3 failed)"
  assert_equal "$(awk '$7 != "stay" { print $7 }' scale.log | paste -sd ' ')" 'grow grow shrink shrink'
  assert_equal "$(sort removed)" $'4 0\n5 0'
  # The same looks can be judged again, by another target.
  assert_equal "$(kv-scale --target 100000 --replay scale.log | awk '$7 == "grow"' | wc -l)" 0
}

@test "the member that serves least stands by, and kv-scale says why" {
  start_cluster 4 --partitions 16
  # Only one key is read, and member 2 has no copy of it.
  local key
  for key in {1..100}; do
    if kv-explain "$key" --json | jq -e '.slots | index(2) == null'; then break; fi
  done
  kv-keyspace alter default --r all
  kv-put --strict --w all "$key" v
  begin_reading "$key"
  local scale=(kv-scale --once --target 100000000 --interval 300ms --window 1s)
  "${scale[@]}" --dry-run >dry.log
  "${scale[@]}" >scale.log
  end_reading
  local reason='member 2 stands by: it serves [0-9.]* operations/s, about the least of the members'
  grep "$reason" scale.log
  grep "$reason" dry.log
  assert_equal "$(kv-member --json | jq -r '.[1].state')" standby
}

# assert_wants_to_grow CODE COMMAND…: kv-scale --once finds too much load, and exits with CODE. It rightly
# does nothing if the reader has stalled during its window, and then it watches another one.
assert_wants_to_grow() {
  local expected=$1 code
  shift
  sees_load() {
    code=0
    rm -rf "$HOME/.local/state/kv-scale"
    "$@" --target 1 --min 4 >out 2>err || code=$?
    grep -q 'no member stands by' out
  }
  await 60 sees_load "$@"
  assert_equal "$code" "$expected"
}

@test "kv-scale finds its hooks beside the settings file, unless --hooks names others" {
  start_cluster 4 --partitions 8
  mkdir -p etc/scale.d other
  touch etc/kv.toml
  printf '#!/bin/sh\necho beside >>ran\n' >etc/scale.d/add
  printf '#!/bin/sh\necho named >>ran\n' >other/add
  chmod 755 etc/scale.d etc/scale.d/add other/add
  local scale=(kv-scale --config etc/kv.toml --once --interval 300ms --window 600ms)
  kv-put k v
  begin_reading k
  assert_wants_to_grow 0 "${scale[@]}"
  assert_wants_to_grow 0 "${scale[@]}" --hooks other
  # A hook is run by the program of its #! line, even without the permission to execute.
  printf '%s\n' '#!/usr/bin/env python3' 'raise SystemExit(40 + 2)' >other/add
  for mode in 755 644; do
    chmod "$mode" other/add
    assert_wants_to_grow 8 "${scale[@]}" --hooks other
    assert_message 'the hook other/add ended with exit code 42'
  done
  end_reading
  assert_equal "$(cat ran)" $'beside\nnamed'
  assert_exit 0 "${scale[@]}" --target 100000000 --min 4 --hooks misspelt
  grep 'warning: .*misspelt' err
  # A hook that is missing there is no error.
  assert_exit 0 "${scale[@]}" --target 100000000
  grep -q ' shrink ' out
  assert_equal "$(cat err)" ''
  # The hook would take away the machine that kv-scale runs on.
  printf '#!/bin/sh\necho "removed $1" >>ran\n' >etc/scale.d/remove
  chmod 775 etc/scale.d/remove
  kv-wait --settled --timeout 60s
  kv-member label 4 "host=$(uname -n)" --yes
  kv-member active 4 --yes --wait --timeout 60s
  assert_exit 2 "${scale[@]}" --target 100000000
  grep -q 'member 3 stands by' out
  assert_message 'scale.d/remove: other users can change these hooks'
  assert_equal "$(cat ran)" $'beside\nnamed'
  chmod o+w etc/scale.d
  assert_exit 2 "${scale[@]}" --target 1
  assert_message 'other users can change these hooks'
}

@test "kv-scale runs the remove hook for each member, also if two stand by before copies move" {
  start_cluster 5 --partitions 8
  mkdir hooks
  printf '#!/bin/sh\necho "$1" >>removed\n' >hooks/remove
  chmod +x hooks/remove
  kv-member pause --yes
  in_background kv-scale --target 100000 --interval 300ms --window 600ms --pause 1s --hooks ./hooks >scale.log
  await 100 eval '(($(grep -c " shrink " scale.log) >= 2))'
  assert_file_not_exist removed
  kv-member resume --yes
  await 100 has_removed 2
}

@test "kv-scale --once fails if nobody answers" {
  assert_exit 3 kv-scale --once --target 10 --window 100ms --interval 100ms --timeout 200ms \
    --endpoint "ipc://$KV_CLUSTER_DIR/nobody"
}

@test "kv-scale sees the rate and the latency of transactions" {
  start_cluster 3 --partitions 8
  kv-keyspace create bank --kind cp --transactions
  local bench=(kv-bench --keyspace bank --records 200 --value-bytes 20 --clients 4)
  "${bench[@]}" --workload load
  in_background "${bench[@]}" --workload pair --rate 100 --seconds 200 &>/dev/null
  in_background kv-scale --dry-run --target 10 --window 1s --interval 1s >rate.log
  in_background kv-scale --dry-run --latency 1us --window 1s --interval 3s >latency.log
  await 60 grep ' grow ' rate.log
  await 60 grep ' grow ' latency.log
}

# write_hooks ADD REMOVE: each records its runs in ./added or ./removed, and then runs this shell command.
write_hooks() {
  mkdir -p hooks
  printf 'echo run >>added\n%s\n' "$1" >hooks/add
  printf 'echo "$1" >>removed\n%s\n' "$2" >hooks/remove
}

# restart_scale OPTION…: kills the kv-scale of the last call, and starts another.
restart_scale() {
  if [[ -n ${scaler-} ]]; then
    kill -KILL "$scaler"
    wait "$scaler" || true
  fi
  in_background kv-scale --hooks hooks --target 1 --interval 200ms --window 400ms --pause 400ms "$@" >scale.log 2>scale.err
  scaler=${helpers[-1]}
}

start_loaded_cluster() {
  start_cluster "$@" --partitions 8
  kv-put k v
  begin_reading k
}

has_added() {
  (($(wc -l <added) >= $1))
}

@test "machines that never arrive count against --max and a limit of three, also after a restart" {
  start_loaded_cluster 3
  write_hooks true true
  restart_scale --max 4 --hook-timeout 1s
  await 60 grep '1 of the machines .* did not join' scale.err
  restart_scale --max 4
  await 60 grep 'on order, and --max allows no more' scale.log
  assert_equal "$(wc -l <added)" 1
  write_hooks false true
  restart_scale
  await 60 grep '3 of the machines .* did not join' scale.err
  await 60 grep 'on order, which is the limit' scale.log
  assert_equal "$(wc -l <added)" 3
  # The warning's advice works, and exit code 75 is no order.
  write_hooks 'exit 75' true
  rm "$(sed -n '$s/.* delete //p' scale.err)"
  await 60 has_added 7
  end_reading
}

# bats test_tags=faults
@test "an add hook that hangs is killed with its child, and one that cannot be recorded does not run" {
  start_loaded_cluster 3
  write_hooks 'trap "" TERM; sleep 200 & echo $! >child; wait' true
  restart_scale --state hooks/add/state
  await 60 grep 'running the add hook' scale.log
  await 60 grep hooks/add scale.err
  assert_file_not_exist added
  restart_scale --max 4 --hook-timeout 2s
  await 60 grep 'hooks/add was killed after 2s' scale.err
  await 60 test ! -e "/proc/$(<child)/exe"
  end_reading
}

# bats test_tags=faults
@test "a machine that joins but does not serve leaves its order open" {
  start_loaded_cluster 3 --standby 1
  kv-cluster stop 4 kv-coordinator
  write_hooks true true
  restart_scale --state state --max 4
  await 60 grep 'on order' scale.log
  kv-member active 4 --yes
  restart_scale --state state --max 4
  await 60 grep . scale.log
  ls state/*.orders
  kv-cluster start 4
  await 60 eval '[[ -z $(ls state) ]]'
  end_reading
}

# bats test_tags=faults
@test "a standby that is switched on closes the order and joins, even while the add hook hangs" {
  start_loaded_cluster 3 --standby 1
  kv-cluster stop 4 kv-node
  write_hooks 'exec tail -f /dev/null --pid $PPID' true
  restart_scale --state state
  await 60 grep 'the add hook is still running' scale.log
  ls state/*.orders
  kv-cluster start 4
  await 60 grep 'member 4 joins' scale.log
  assert_equal "$(ls state)" ''
  end_reading
}

# bats test_tags=faults
@test "with --once, kv-scale does not wait for ever for a member that cannot leave" {
  start_cluster 4 --partitions 8
  write_hooks 'exit 75' true
  kv-member pause --yes
  assert_exit 3 kv-scale --once --target 1000 --window 1s --interval 500ms --hooks hooks --hook-timeout 2s --state state
  grep 'still has replicas' err
  ls state/*.removals
}

# bats test_tags=faults
@test "a remove hook survives a restart, is tried three times, and keeps its member out of use meanwhile" {
  start_cluster 4 --partitions 8
  kv-put k v
  write_hooks 'exit 75' 'while [ ! -e fail ] && kill -0 $PPID; do sleep 0.1; done; exit 1'
  kv-member pause --yes
  restart_scale
  await 60 grep ' shrink ' scale.log
  restart_scale
  kv-member resume --yes
  await 100 has_removed 1
  begin_reading k
  await 60 grep 'no member stands by' scale.log
  has_active 3
  touch fail
  await 60 grep 'has failed 3 times .* give its machine back by hand' scale.err
  await 100 has_active 4
  has_removed 3
  end_reading
}

# bats test_tags=faults
@test "kv-scale --once takes one member away, and exits 8 if its remove hook hangs" {
  start_cluster 5 --partitions 8
  write_hooks true 'sleep 200'
  assert_exit 8 timeout 100 kv-scale --once --hooks hooks --hook-timeout 3s --target 1000 --interval 200ms --window 400ms --pause 1s
  assert_message 'hooks/remove was killed after 3s'
  has_active 4
}
