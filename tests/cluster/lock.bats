#!/usr/bin/env bats
# kv-lock: one command at a time, whatever happens to members, holders and the network.
# tests/bench/deadlines checks how soon a command is stopped, and how soon a lock is free.

load commands

teardown() {
  touch stop
  local process
  for process in $(jobs -p); do kill -CONT "$process" 2>/dev/null || true; done
  [[ ! -s daemon.pid ]] || kill "$(<daemon.pid)" 2>/dev/null || true
  remove_cluster
}

# Makes a cp keyspace the test's default.
use_cp_keyspace() {
  export KV_KEYSPACE=${KV_KEYSPACE:+$KV_KEYSPACE-}locks
  kv-keyspace create "$KV_KEYSPACE" --kind cp >/dev/null
}

use_shared_locks() {
  use_shared_cluster 1 --partitions 4
  use_cp_keyspace
}

# kv-lock with a ttl that outlasts the test. The ttl also limits the time of each request.
long_lock() {
  kv-lock --ttl 10m "$@"
}

# hold [OPTION…]: takes the lock `job` in the background until the file `stop` exists. Sets `holder`.
hold() {
  rm -f command.pid
  kv-lock "$@" job -- sh -c 'echo "$KV_LOCK_FENCE" >fence; echo $PPID >guard.pid; echo $$ >command.pid
    until [ -e stop ]; do sleep 0.05; done' 2>holder.err 3>&- &
  holder=$!
  await 30 test -s command.pid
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
  use_shared_locks
  assert_equal "$(echo in | long_lock job -- cat)" in
  assert_exit 7 long_lock job -- sh -c 'exit 7'
  assert_exit 143 long_lock job -- sh -c 'kill $$'
  assert_exit 127 long_lock job -- no-such-command
  assert_exit 126 long_lock job -- /
  assert_exit 1 kv-get job
  assert_equal "$(long_lock job -- printenv KV_LOCK_FENCE)" "$(kv-get job:fence)"
  assert_exit 125 kv-lock --keyspace default job -- touch ran
  assert_message 'is not cp'
  assert_exit 125 kv-lock job
  assert_exit 125 kv-lock --ttl 100ms job -- touch ran
  assert_exit 125 kv-lock --endpoint "ipc://$PWD/none" --nonblock --timeout 300ms job -- touch ran
  assert_file_not_exist ran
}

@test "others are told who has the lock, and a waiter gets it once it is released" {
  use_shared_locks
  hold --ttl 10m
  assert_exit 123 long_lock --nonblock job -- touch ran
  assert_message "process $holder"
  assert_exit 123 long_lock --wait 200ms job -- touch ran
  assert_file_not_exist ran
  touch stop
  long_lock --wait 60s job -- touch ran
  assert_file_exist ran
  assert_holder_exits 0
}

take_fence() {
  long_lock job -- printenv KV_LOCK_FENCE >>fences
}

@test "fences rise after a restore, also into an emptied or new keyspace" {
  use_shared_locks
  # Version 0.3.0 has stored a count.
  kv-put job:fence 7
  echo 7 >fences
  take_fence
  kv-dump >dump
  take_fence
  kv-restore --keyspace "$KV_KEYSPACE" <dump
  take_fence
  kv-keyspace empty "$KV_KEYSPACE" --yes
  take_fence
  use_cp_keyspace
  kv-restore --keyspace "$KV_KEYSPACE" <dump
  take_fence
  assert_equal "$(wc -l <fences)" 6
  sort -c -n -u fences
  # A fence that is ahead of the time goes on counting.
  kv-put job:fence 9000000000000000000
  assert_equal "$(long_lock job -- printenv KV_LOCK_FENCE)" 9000000000000000001
}

@test "commands under one lock do not overlap, and their fences rise" {
  use_shared_cluster 3 --partitions 4
  use_cp_keyspace
  seq 12 | xargs -P 4 -I{} kv-lock --ttl 10m job -- \
    flock -n inside sh -c 'echo "$KV_LOCK_FENCE" >>fences; kv-get job >/dev/null'
  assert_equal "$(wc -l <fences)" 12
  sort -c -n -u fences
}

expiry_of_lock() {
  kv-get --meta job | jq -e -r .expiry
}

expires_after() {
  [[ $(expiry_of_lock) > $1 ]]
}

# Has the effect of waiting for the ttl of a holder that no longer renews its lock.
expire_lock() {
  kv-update --ttl 1ms job
}

@test "a lock whose fence is unavailable is not taken" {
  start_cluster 2 --partitions 8
  kv-keyspace create locks --kind cp --n 1
  export KV_KEYSPACE=locks
  local job
  replica_of() { kv-explain --json "$1" | jq '.slots[0]'; }
  for job in job{1..100}; do
    [[ $(replica_of "$job") != 1 || $(replica_of "$job:fence") != 2 ]] || break
  done
  kv-cluster kill 2 kv-node
  assert_exit 125 long_lock --timeout 5s --nonblock "$job" -- true
  assert_message "its fence $job:fence: "
  assert_exit 1 kv-get "$job"
}

@test "a holder renews its lock" {
  use_shared_locks
  hold
  local first
  first=$(expiry_of_lock)
  await 60 expires_after "$first"
  touch stop
  assert_holder_exits 0
}

# bats test_tags=faults
@test "a job that outlasts the ttl keeps the lock" {
  use_shared_locks
  hold --ttl 15s
  assert_exit 123 long_lock --wait 16s job -- touch ran
  assert_file_not_exist ran
  touch stop
  assert_holder_exits 0
}

@test "the command does not outlive a killed kv-lock, and the lock is free once it has expired" {
  use_shared_locks
  hold --ttl 10m
  kill -KILL "$holder"
  await 30 command_is_gone
  kv-get --meta job | jq -e '(.expiry[:19] + "Z" | fromdate) - now <= 600'
  assert_exit 123 long_lock --nonblock job -- true
  expire_lock
  (($(long_lock --wait 60s job -- printenv KV_LOCK_FENCE) > $(<fence)))
}

@test "a holder that cannot renew stops its command, even one that ignores SIGTERM" {
  start_cluster 1 --partitions 4
  use_cp_keyspace
  local node
  node=$(kv-cluster pids | awk '$2 == "kv-node" { print $3 }')
  # The command pauses the kv-node. The ttl also limits the request that takes the lock.
  assert_exit 124 kv-lock --ttl 10s job -- \
    sh -c 'trap "" TERM; echo $$ >command.pid; kill -STOP "$0"; exec sleep 300' "$node" 3>&-
  grep -q 'could not be renewed' err
  assert_file_not_empty command.pid
  command_is_gone
}

@test "descendants in other process groups are waited for and stopped, and daemons are not" {
  use_shared_locks
  # timeout(1) makes a process group. The descendant looks at the lock after the command has ended.
  echo 'while kill -0 "$1" 2>/dev/null; do sleep 0.05; done; kv-get job >held' >descendant
  long_lock job -- sh -c 'timeout 60 sh descendant $$ & exit 0'
  grep -q process held
  kv-lock --ttl 10m job -- sh -c 'timeout 300 sh -c "echo \$\$ >command.pid; sleep 300"; true' 3>&- &
  holder=$!
  await 30 test -s command.pid
  kill "$holder"
  assert_holder_exits 143
  command_is_gone
  long_lock job -- setsid -f sh -c 'echo $$ >daemon.pid; exec sleep 300' 3>&- >/dev/null 2>&1
  await 30 test -s daemon.pid
  kill -0 "$(<daemon.pid)"
}

# on_terminal SCENARIO LOCK
on_terminal() {
  /usr/bin/python3 "$BATS_TEST_DIRNAME/lock_terminal.py" "$@" 3>&-
}

@test "on a terminal it behaves like flock: Ctrl-C ends a script, prompts work in pipes, a hangup frees the lock" {
  use_shared_locks
  local scenario
  for scenario in interrupt prompts hangup background_child group_signal; do
    on_terminal "$scenario" 'flock file'
    on_terminal "$scenario" 'kv-lock --ttl 10m job --'
  done
}

@test "a job that is suspended on a terminal keeps its lock, as under flock" {
  use_shared_locks
  echo '! flock -n file true' >while_suspended
  on_terminal job_control 'flock file'
  # Waits for a renewal.
  echo 'first=$(kv-get --meta job) || exit 1
    while [ "$(kv-get --meta job)" = "$first" ]; do sleep 0.1; done; kv-get job' >while_suspended
  on_terminal job_control 'kv-lock job --'
}

@test "SIGUSR1 reaches the command, and neither its children nor kv-lock die of it" {
  use_shared_locks
  kv-lock --ttl 10m job -- sh -c 'trap "touch stop" USR1
    (until [ -e stop ]; do sleep 0.05; done; touch finished) & touch begun; wait; exit 0' 3>&- &
  holder=$!
  await 30 test -e begun
  kill -USR1 "$holder"
  assert_holder_exits 0
  assert_file_exist finished
}

has_ended() {
  ! grep -qs '^State:.[^Z]' "/proc/$1/status"
}

@test "a job in a session of its own, as under su, is stopped when the lock is lost or the guard is killed" {
  use_shared_locks
  local mishap
  echo 'trap "" TERM; echo $$ >daemon.pid; exec sleep 300' >job
  for mishap in 'kv-del job' 'kill -KILL "$(<guard.pid)"'; do
    rm -f daemon.pid
    kv-lock job -- sh -c 'echo $PPID >guard.pid; setsid -w sh job; true' 3>&- &
    holder=$!
    await 30 test -s daemon.pid
    eval "$mishap"
    assert_holder_exits 124
    has_ended "$(<daemon.pid)"
  done
}

@test "a job in a session of its own does not outlast a command that was terminated" {
  use_shared_locks
  echo 'trap "" TERM; echo $$ >daemon.pid; exec sleep 300' >job
  kv-lock --ttl 10m job -- sh -c 'setsid -w sh job; true' 3>&- &
  holder=$!
  await 30 test -s daemon.pid
  kill "$holder"
  assert_holder_exits 143
  has_ended "$(<daemon.pid)"
}

# bats test_tags=faults
@test "a job survives a suspension that outlasts the ttl" {
  use_shared_locks
  echo 'kv-lock --wait 16s job -- true; [ $? = 123 ]' >while_suspended
  on_terminal job_control 'kv-lock --ttl 15s job --'
}

@test "a SIGHUP that the command survives is no reason to kill its daemons when it fails later" {
  use_shared_locks
  echo 'trap "" HUP; echo $$ >daemon.pid; exec sleep 300' >job
  kv-lock --ttl 10m job -- sh -c 'setsid sh job & until [ -s daemon.pid ]; do :; done
    trap "reloaded=1" HUP; : >begun; until [ "$reloaded" ]; do :; done; exit 9' 3>&- &
  holder=$!
  await 30 test -e begun
  kill -HUP "$holder"
  assert_holder_exits 9
  refute has_ended "$(<daemon.pid)"
}

@test "under cron, --hold makes a job run once, and the other hosts are silent" {
  use_shared_locks
  local cron=(--nonblock --quiet --conflict-exit-code 0 --hold 5h job --)
  assert_exit 9 long_lock "${cron[@]}" sh -c 'exit 9'
  long_lock "${cron[@]}" touch first
  assert_file_exist first
  assert_exit 0 long_lock "${cron[@]}" touch second
  assert_file_not_exist second
  assert_file_empty err
  kv-get --meta job | jq -e '[.expiry, .timestamp | .[:19] + "Z" | fromdate] | .[0] - .[1] >= 5 * 3600'
  assert_exit 75 long_lock -n -E 75 job -- true
  assert_message --hold
  assert_exit 125 long_lock --keyspace missing "${cron[@]}" true
  assert_message 'no keyspace'
  assert_exit 125 long_lock -E 256 job -- true
}

@test "--wait ends a request that an outage keeps open" {
  start_cluster 1 --partitions 4
  use_cp_keyspace
  kv-cluster pause 1 kv-node
  # Without the limit, the request would outlast the test.
  assert_exit 125 kv-lock --ttl 1h --timeout 10m --wait 1s job -- true
}

# lose_lock_while_paused COMMAND…: pauses the holder's processes, runs the command, and takes the lock.
lose_lock_while_paused() {
  local later processes=("$holder" "$(<guard.pid)" "$(<command.pid)")
  kill -STOP "${processes[@]}"
  "$@"
  later=$(long_lock --wait 60s job -- printenv KV_LOCK_FENCE)
  kill -CONT "${processes[@]}"
  ((later > $(<fence)))
}

@test "a holder whose lock expires while it is paused is exposed by the fence, and stops its command" {
  use_shared_locks
  hold
  lose_lock_while_paused expire_lock
  assert_holder_exits 124
}

# bats test_tags=faults
@test "a holder that is paused past its ttl is exposed by the fence" {
  use_shared_locks
  hold --ttl 10s
  lose_lock_while_paused true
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
  process=$(kv-get job --timeout 5s 2>/dev/null | sed -n 's/.*, process \([0-9]*\),.*/\1/p')
  [[ -n $process && $(cat "/proc/$process/comm" 2>/dev/null) == kv-lock ]] && kill -KILL "$process"
}

# bats test_tags=faults,heavy
@test "twenty loops never overlap while members and holders are killed and the network is cut" {
  local network=()
  if unshare --net true 2>/dev/null && ip link add kvlock type bridge 2>/dev/null; then
    ip link delete kvlock
    network=(--netns)
  fi
  start_cluster 3 --partitions 4 "${network[@]}"
  use_cp_keyspace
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

# pause_waiter PID: stops the waiter once it has the claim, and makes the claim outlast the pause, as that of a long wait.
pause_waiter() {
  await 30 kv-get job:waiter
  kill -STOP "$1"
  kv-put --ttl 10m job:waiter "$(kv-get job:waiter | sed 's/[0-9]*$/600000/')"
}

@test "a waiter gets the lock before one that comes later, even if it is slow to notice the release" {
  use_shared_locks
  stop_pauses
  hold --ttl 10m
  kv-lock --ttl 10m job -- sh -c 'echo first >>order' 3>&- &
  first=$!
  pause_waiter "$first"
  touch stop
  wait "$holder"
  run timeout 1 kv-lock job -- sh -c 'echo later >>order'
  assert_failure 124
  long_lock --nonblock job -- sh -c 'echo nonblock >>order'
  kill -CONT "$first"
  wait "$first"
  assert_equal "$(xargs <order)" 'nonblock first'
  assert_exit 1 kv-get job:waiter
}

@test "a waiter that gives up deletes its claim, even if it does not know the claim's version" {
  use_shared_locks
  stop_pauses
  hold --ttl 10m
  kv-lock --ttl 10m --wait 4s job -- true 3>&- &
  first=$!
  pause_waiter "$first"
  # The first waiter's time ends before that of this one.
  assert_exit 123 long_lock --wait 4s job -- true
  kill -CONT "$first"
  wait "$first" || code=$?
  assert_equal "$code" 123
  assert_exit 1 kv-get job:waiter
}

@test "a waiter leaves a foreign value in the key of the claim alone" {
  use_shared_locks
  kv-put job:waiter 'table 7'
  hold --ttl 10m
  run long_lock --wait 300ms job -- true
  assert_failure 123
  assert_equal "$(kv-get job:waiter)" 'table 7'
}
