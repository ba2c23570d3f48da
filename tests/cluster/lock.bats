#!/usr/bin/env bats
# kv-lock: one command at a time, whatever happens to members, holders and the network.

load setup

teardown() {
  touch stop
  local process
  for process in $(jobs -p); do kill -CONT "$process" 2>/dev/null || true; done
  remove_cluster
}

start_locks() {
  start_cluster "$@" --partitions 4
  kv-keyspace create locks --kind cp >/dev/null
  export KV_KEYSPACE=locks
}

# hold [OPTION…]: takes the lock `job` in the background until the file `stop` exists. Sets `holder`.
hold() {
  rm -f command.pid
  kv-lock "$@" job -- sh -c 'echo "$KV_LOCK_FENCE" >fence; echo $$ >command.pid
    until [ -e stop ]; do sleep 0.05; done' 2>holder.err 3>&- &
  holder=$!
  await 10 test -s command.pid
}

command_is_gone() {
  ! kill -0 "$(<command.pid)" 2>/dev/null
}

# assert_holder_exits CODE
assert_holder_exits() {
  local code=0
  wait "$holder" || code=$?
  assert_equal "$code" "$1"
}

@test "the command's exit code, input and output are passed on, and kv-lock's own codes are apart" {
  start_locks 1
  assert_equal "$(echo in | kv-lock job -- cat)" in
  assert_exit 7 kv-lock job -- sh -c 'exit 7'
  assert_exit 143 kv-lock job -- sh -c 'kill $$'
  assert_exit 127 kv-lock job -- no-such-command
  assert_exit 126 kv-lock job -- /
  assert_exit 1 kv-get job
  assert_equal "$(kv-lock job -- printenv KV_LOCK_FENCE)" 6
  assert_exit 125 kv-lock --keyspace default job -- touch ran
  assert_message 'is not cp'
  assert_exit 125 kv-lock job
  assert_exit 125 kv-lock --ttl 100ms job -- touch ran
  kv-cluster down
  assert_exit 125 kv-lock --nonblock --timeout 300ms job -- touch ran
  assert_file_not_exist ran
}

@test "a job that outlasts the ttl keeps the lock, and others are told who has it" {
  start_locks 1
  hold --ttl 6s
  assert_exit 123 kv-lock --nonblock job -- touch ran
  assert_message "process $holder"
  assert_exit 123 kv-lock --wait 7s job -- touch ran
  assert_file_not_exist ran
  touch stop
  kv-lock --wait 10s job -- touch ran
  assert_holder_exits 0
}

@test "the command does not outlive a killed kv-lock, and the lock is free after its ttl" {
  start_locks 1
  hold --ttl 2s
  kill -KILL "$holder"
  await 3 command_is_gone
  assert_equal "$(kv-lock --wait 10s job -- printenv KV_LOCK_FENCE)" 2
}

@test "a holder that cannot renew stops its command, even one that ignores SIGTERM" {
  start_locks 1
  kv-lock --ttl 2s job -- sh -c 'trap "" TERM; echo $$ >command.pid; while :; do sleep 0.05; done' \
    2>err 3>&- &
  holder=$!
  await 10 test -s command.pid
  kv-cluster pause 1 kv-node
  await 4 command_is_gone
  assert_holder_exits 124
  grep -q 'could not be renewed' err
  kv-cluster resume 1 kv-node
}

@test "descendants in other process groups are waited for and stopped, and daemons are not" {
  start_locks 1
  kv-lock job -- sh -c 'timeout 20 sh -c "sleep 0.3; touch done" & exit 0'
  assert_file_exist 'done'
  kv-lock job -- sh -c 'timeout 20 sh -c "echo \$\$ >command.pid; sleep 20"; true' 3>&- &
  holder=$!
  await 10 test -s command.pid
  kill "$holder"
  assert_holder_exits 143
  command_is_gone
  kv-lock job -- setsid -f sh -c 'echo $$ >daemon.pid; exec sleep 20' 3>&- >/dev/null 2>&1
  await 10 test -s daemon.pid
  kill "$(<daemon.pid)"
}

@test "a holder that is paused past its ttl is exposed by the fence" {
  start_locks 1
  hold --ttl 2s
  local guard
  guard=$(pgrep -P "$holder")
  kill -STOP "$holder" "$guard" "$(<command.pid)"
  local later
  later=$(kv-lock --wait 10s job -- printenv KV_LOCK_FENCE)
  kill -CONT "$holder" "$guard" "$(<command.pid)"
  ((later > $(<fence)))
  assert_holder_exits 124
}

# The kernel's lock on a file shows an overlap, and is released when a command is killed.
compete() {
  until [[ -e stop ]]; do
    kv-lock --ttl 2s --wait 2s job -- flock -n -E 99 inside sh -c \
      'echo "$KV_LOCK_FENCE" >>fences; sleep 0.05' 2>/dev/null &&
      continue
    [[ $? != 99 ]] || echo overlap >>overlaps
  done
}

has_run() {
  [[ -s fences ]] && (($(wc -l <fences) >= $1))
}

await_more_runs() {
  await 60 has_run $(($(wc -l <fences) + 5))
}

kill_the_holder() {
  local process
  process=$(kv-get job 2>/dev/null | sed -n 's/.*, process \([0-9]*\),.*/\1/p')
  [[ -n $process && $(ps -o comm= -p "$process") == kv-lock ]] && kill -KILL "$process"
}

@test "twenty loops never overlap while members and holders are killed and the network is cut" {
  local network=()
  if unshare --net true 2>/dev/null && ip link add kvlock type bridge 2>/dev/null; then
    ip link delete kvlock
    network=(--netns)
  fi
  start_locks 3 "${network[@]}"
  local endpoints loops=() i
  IFS=, read -ra endpoints <<<"$KV_ENDPOINT"
  for i in {1..20}; do
    KV_ENDPOINT=${endpoints[i % 3]},${endpoints[(i + 1) % 3]} compete 3>&- &
    loops+=($!)
  done
  await 30 has_run 5
  for i in 1 2; do
    await 30 kill_the_holder
    await_more_runs
    kv-cluster kill "$i"
    await_more_runs
    kv-cluster start "$i"
    kv-wait --ready
  done
  if ((${#network[@]} > 0)); then
    kv-cluster cut 1 3
    kv-cluster cut 2 3
    await_more_runs
    kv-cluster heal
  fi
  await_more_runs
  touch stop
  wait "${loops[@]}"
  assert_file_not_exist overlaps
  sort -c -n -u fences
}
