#!/usr/bin/env bats
# kv-cluster itself, with stand-ins for the daemons, so that it is tested without a build.

setup() {
  load setup
  cd "$BATS_TEST_TMPDIR" || return
  top=$(mktemp -d /tmp/kv-test.XXXXXX)
  KV_CLUSTER_DIR=$top/c
  unset XDG_RUNTIME_DIR XDG_STATE_HOME
  KV_BIN=$BATS_TEST_TMPDIR/bin
  export KV_CLUSTER_DIR KV_BIN KV_CLUSTER_READY_SECONDS=20
  mkdir "$KV_BIN"
  local name
  for name in kv-node kv-gossip kv-coordinator kv-repair; do
    stand_in "$name"
  done
  printf '#!/bin/sh\necho "$@" >>%q\n' "$BATS_TEST_TMPDIR/init-arguments" >"$KV_BIN/kv-init"
  printf '#!/bin/sh\nexit 0\n' >"$KV_BIN/kv-wait"
  chmod +x "$KV_BIN"/*
}

teardown() {
  local shape
  while read -r shape; do
    KV_CLUSTER_DIR=${shape%/*} kv-cluster down --purge --default
  done < <(find "$top" -type f -name cluster)
  rm -rf "$top"
}

# A daemon that is ready at once, ends on SIGTERM, and says so in its log.
stand_in() {
  cat >"$KV_BIN/$1" <<'PROGRAM'
#!/usr/bin/python3 -IS
import os, signal, sys
def ended(*_):
    print("ended", file=sys.stderr, flush=True)
    sys.exit(0)
signal.signal(signal.SIGTERM, ended)
print("started", *sys.argv[1:], file=sys.stderr, flush=True)
print("descriptors", *sorted(os.listdir("/proc/self/fd")), file=sys.stderr, flush=True)
os.write(int(sys.argv[sys.argv.index("--ready-fd") + 1]), b"\n")
while True:
    signal.pause()
PROGRAM
  chmod +x "$KV_BIN/$1"
}

@test "up starts four daemons a member and returns when they are ready" {
  kv-cluster up 2
  assert_equal "$(kv-cluster pids | wc -l)" 8
  assert_exit 0 kv-cluster status
  assert_equal "$(kv-cluster pids | cut -d ' ' -f 1,2 | sort -u | wc -l)" 8
}

@test "kv-init gets every member's gossip endpoint and the partitions, once" {
  kv-cluster up 2 --partitions 16
  local d=$KV_CLUSTER_DIR
  assert_equal "$(cat init-arguments)" \
    "--if-absent --member 1=ipc://$d/member-1/gossip --member 2=ipc://$d/member-2/gossip --partitions 16"
  kv-cluster down
  kv-cluster up 2 --partitions 16
  assert_equal "$(wc -l <init-arguments)" 1
}

@test "a second up is refused; one of another shape starts what is there" {
  kv-cluster up 1
  assert_exit 2 kv-cluster up 1
  assert_message "is up already"
  kv-cluster down
  assert_exit 0 kv-cluster up 2 --partitions 8
  grep -q 'starting the cluster that is in .*: 1 members, 64 partitions' err
  assert_equal "$(kv-cluster pids | wc -l)" 4
}

@test "without KV_CLUSTER_DIR data lies where a logout leaves it" {
  local runtime=$top/run state=$top/state
  mkdir "$runtime"
  unset KV_CLUSTER_DIR
  export XDG_RUNTIME_DIR=$runtime XDG_STATE_HOME=$state
  run kv-cluster env
  assert_output --partial "no cluster in $state/kv-cluster"
  kv-cluster up 1
  grep -q "^endpoint = \"ipc://$runtime/kv-cluster-[0-9]*/member-1/node\"" "$state/kv-cluster/member-1/kv.toml"
  assert_equal "$(find "$runtime" -name 'member-*' | wc -l)" 1
  kv-cluster down --purge
  assert_equal "$(find "$runtime" "$state" -mindepth 1)" ''
  # One that was made in the runtime directory is still found.
  mkdir "$runtime/kv-cluster"
  touch "$runtime/kv-cluster/cluster"
  assert_equal "$(kv-cluster env | sed -n 's/^export KV_CLUSTER_DIR=//p')" "$runtime/kv-cluster"
  rm -r "$runtime/kv-cluster"
}

@test "kill, stop, start, restart, pause and resume" {
  kv-cluster up 1
  local before after
  before=$(kv-cluster pids | grep kv-node)
  kv-cluster kill 1 kv-node
  assert_equal "$(kv-cluster pids | wc -l)" 3
  assert_exit 1 kv-cluster status
  kv-cluster start 1
  after=$(kv-cluster pids | grep kv-node)
  assert [ "$before" != "$after" ]
  kv-cluster restart 1 kv-node
  kv-cluster log 1 kv-node | grep -q '^ended'
  kv-cluster pause 1 kv-gossip
  assert_exit 1 kv-cluster status
  grep -q 'kv-gossip *paused' out
  kv-cluster resume 1 kv-gossip
  assert_exit 0 kv-cluster status
  kv-cluster pause 1 kv-gossip
  kv-cluster stop 1
  assert_equal "$(kv-cluster pids)" ""
}

@test "down leaves nothing running and the data; --purge removes it" {
  kv-cluster up 1
  local pids
  pids=$(kv-cluster pids | cut -d ' ' -f 3)
  touch "$(kv-cluster dir 1)/data/kept"
  kv-cluster down
  for pid in $pids; do
    # A zombie has ended; who reaps it is not kv-cluster's affair.
    run grep -q '^State:.[^Z]' "/proc/$pid/status"
    assert_failure
  done
  assert_file_exist "$KV_CLUSTER_DIR/member-1/data/kept"
  kv-cluster down --purge
  assert_file_not_exist "$KV_CLUSTER_DIR"
}

@test "a daemon that ignores SIGTERM is killed by down" {
  sed -i 's/^signal.signal.*/signal.signal(signal.SIGTERM, signal.SIG_IGN)/' "$KV_BIN/kv-repair"
  export KV_CLUSTER_STOP_SECONDS=1
  kv-cluster up 1
  kv-cluster down
  assert_equal "$(kv-cluster pids)" ""
}

@test "a daemon that ends at once makes up fail, say why, and leave nothing" {
  printf '#!/bin/sh\necho "no such luck" >&2\nexit 2\n' >"$KV_BIN/kv-node"
  assert_exit 3 kv-cluster up 1
  grep -q 'no such luck' err
  grep -q 'kv-node of member 1 ended before it was ready' err
  assert_equal "$(kv-cluster pids)" ""
}

@test "a daemon that is never ready makes up fail within the time" {
  printf '#!/bin/sh\nexec sleep 1000\n' >"$KV_BIN/kv-node"
  export KV_CLUSTER_READY_SECONDS=1
  assert_exit 3 kv-cluster up 1
  grep -q 'was not ready in 1 s' err
  assert_equal "$(kv-cluster pids)" ""
}

@test "a stranger with a remembered pid is left alone" {
  kv-cluster up 1
  kv-cluster kill 1 kv-node
  sleep 1000 &
  local stranger=$!
  printf '%s 12345\n' "$stranger" >"$KV_CLUSTER_DIR/member-1/kv-node.pid"
  kv-cluster down
  kill -0 "$stranger"
  kill "$stranger"
}

@test "daemons inherit no descriptor of the caller" {
  exec 7>"$BATS_TEST_TMPDIR/seven"
  kv-cluster up 1
  exec 7>&-
  # 4 is the listing's own.
  assert_equal "$(kv-cluster log 1 kv-node | grep descriptors)" "descriptors 0 1 2 3 4"
}

@test "data centres and hosts are in the labels" {
  kv-cluster up 3 --dc 2
  grep -q 'dc = "dc1", rack = "r1", host = "h1"' "$KV_CLUSTER_DIR/member-1/kv.toml"
  grep -q 'dc = "dc2", rack = "r1", host = "h2"' "$KV_CLUSTER_DIR/member-2/kv.toml"
  grep -q 'dc = "dc1", rack = "r1", host = "h3"' "$KV_CLUSTER_DIR/member-3/kv.toml"
}

@test "--tcp gives every daemon a loopback port of its own" {
  kv-cluster up 2 --tcp
  assert_equal "$(cat "$KV_CLUSTER_DIR"/member-*/kv.toml | grep -c '^endpoint = "tcp://127.0.0.1:')" 8
  assert_equal "$(cat "$KV_CLUSTER_DIR"/member-*/kv.toml | grep -o ':[0-9]*"' | sort -u | wc -l)" 8
}

@test "env prints nothing if the programs are missing" {
  kv-cluster up 1
  cp -r "$BATS_TEST_DIRNAME/../../scripts" .
  assert_exit 8 env KV_BIN= PATH=/usr/bin:/bin scripts/kv-cluster env
  assert_message 'kv-coordinator is not installed'
  [[ ! -s out ]]
}

@test "env is what a shell needs" {
  kv-cluster up 2
  eval "$(kv-cluster env)"
  assert_equal "$KV_ENDPOINT" \
    "ipc://$KV_CLUSTER_DIR/member-1/coordinator,ipc://$KV_CLUSTER_DIR/member-2/coordinator"
  assert_equal "$(command -v kv-coordinator)" "$KV_BIN/kv-coordinator"
}

@test "kv.toml is what kv-config reads" {
  command -v kv-config || skip "kv-config is not built"
  kv-cluster up 1 --dc 1
  assert_exit 0 kv-config --config "$KV_CLUSTER_DIR/member-1/kv.toml" member labels node.endpoint
  local file=$KV_CLUSTER_DIR/member-1/kv.toml
  printf '%s\t%s\t%s\n' member 1 "$file:2" labels dc=dc1,host=h1,rack=r1 "$file:4" \
    node.endpoint "ipc://$KV_CLUSTER_DIR/member-1/node" "$file:10" | cmp - out
}

@test "wipe works on a member that is down, and only then" {
  kv-cluster up 1
  touch "$(kv-cluster dir 1)/data/record"
  assert_exit 2 kv-cluster wipe 1
  assert_message "member 1 is not down"
  kv-cluster stop 1
  kv-cluster wipe 1
  assert_dir_exist "$KV_CLUSTER_DIR/member-1/data"
  assert_file_not_exist "$KV_CLUSTER_DIR/member-1/data/record"
}

@test "what is not there yet or not known is exit 2" {
  assert_exit 2 kv-cluster
  assert_exit 2 kv-cluster up
  assert_exit 2 kv-cluster up 0
  assert_exit 2 kv-cluster up 1 --nowhere
  assert_exit 2 kv-cluster up 1 --standby
  assert_exit 2 kv-cluster up 1 --address 10.0.0.1
  assert_exit 2 kv-cluster add
  assert_exit 2 kv-cluster pids
  kv-cluster up 1
  assert_exit 2 kv-cluster kill 2
  assert_exit 2 kv-cluster kill 1 kv-nothing
  assert_exit 2 kv-cluster log 1
}

@test "a directory too long for a socket is named" {
  KV_CLUSTER_DIR=$KV_CLUSTER_DIR/$(printf 'x%.0s' {1..100}) assert_exit 2 kv-cluster up 1
  assert_message "is too long for a socket: set KV_CLUSTER_DIR"
}

@test "two clusters live side by side" {
  kv-cluster up 1
  KV_CLUSTER_DIR=${KV_CLUSTER_DIR}2 kv-cluster up 1
  kv-cluster down
  KV_CLUSTER_DIR=${KV_CLUSTER_DIR}2 assert_exit 0 kv-cluster status
  KV_CLUSTER_DIR=${KV_CLUSTER_DIR}2 kv-cluster down --purge
}

@test "ten and more members are listed in numeric order" {
  mkdir -p "$KV_CLUSTER_DIR"/member-{1,2,10,2.old}
  touch "$KV_CLUSTER_DIR"/member-{1,2,10,2.old}/kv.toml
  echo '3 64 1 ipc' >"$KV_CLUSTER_DIR/cluster"
  assert_exit 2 kv-cluster dir 3
  assert_message 'there are: 1 2 10'
}

# Prints a loopback port on which nobody listens. The mock daemons do not bind it.
unused_port() {
  /usr/bin/python3 -ISc 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'
}

@test "--port beside the default cluster makes a second cluster, which the port selects" {
  local port pids
  port=$(unused_port)
  unset KV_CLUSTER_DIR
  export XDG_STATE_HOME=$top/state
  kv-cluster up 2
  pids=$(kv-cluster pids)
  eval "$(kv-cluster env)"
  assert_exit 0 kv-cluster down --purge --port "$port"
  assert_exit 0 kv-cluster up 1 --port "$port"
  assert_message "kv-cluster down --port $port"
  assert_equal "$(kv-cluster pids --port "$port" | wc -l)" 4
  assert_equal "$(eval "$(kv-cluster env --port "$port")" && echo "$KV_ENDPOINT")" "tcp://127.0.0.1:$port"
  assert_exit 2 kv-cluster up 1 --port "$port"
  assert_message 'is up already'
  kv-cluster down --port "$port"
  assert_exit 1 kv-cluster status --port "$port"
  assert_equal "$(kv-cluster pids)" "$pids"

  # It keeps its data when the default cluster is gone.
  touch "$(kv-cluster dir 1 --port "$port")/data/kept"
  assert_exit 2 kv-cluster down --purge
  assert_message "add --default or --port $port"
  assert_equal "$(kv-cluster pids)" "$pids"
  kv-cluster down --purge --default
  unset KV_CLUSTER_DIR
  kv-cluster up 1 --port "$port"
  assert_equal "$(kv-cluster pids | wc -l)" 4
  kv-cluster down --purge --default
  assert_file_exist "$(kv-cluster dir 1 --port "$port")/data/kept"
  kv-cluster down --purge --port "$port"
  assert_equal "$(ls "$XDG_STATE_HOME")" ''

  # Alone, it is the default cluster.
  assert_exit 0 kv-cluster up 1 --port "$port"
  assert_file_empty err
  assert_equal "$(kv-cluster pids)" "$(kv-cluster pids --port "$port")"
  assert_exit 0 kv-cluster status
}

@test "--port does not select a cluster that was made without it" {
  kv-cluster up 1
  assert_exit 2 kv-cluster down --purge --port 7003
  assert_message 'was not made with --port 7003'
  assert_exit 2 kv-cluster status --port
  assert_exit 0 kv-cluster status
}

@test "an installed kv-cluster finds its library and the programs beside it" {
  mkdir -p prefix/libexec/kv
  cp -r "$project"/scripts/{kv-cluster,lib.sh,member.sh,cluster} prefix/libexec/kv
  mv "$KV_BIN" prefix/bin
  cp prefix/bin/kv-wait prefix/bin/kv-get
  ln -s ../libexec/kv/kv-cluster prefix/bin
  env -u KV_BIN PATH=/usr/bin:/bin bash -ec '
    prefix/bin/kv-cluster up 1
    eval "$(prefix/bin/kv-cluster env)"
    [[ $(type -P kv-get) -ef prefix/bin/kv-get ]]
    kv-cluster status'
}

@test "two ups with different ports at the same time make two clusters" {
  local first second starting
  first=$(unused_port)
  until second=$(unused_port) && [[ $second != "$first" ]]; do :; done
  unset KV_CLUSTER_DIR
  export XDG_STATE_HOME=$top/state
  kv-cluster up 1 --port "$first" 3>&- &
  starting=$!
  kv-cluster up 1 --port "$second"
  wait "$starting"
  assert_equal "$({ kv-cluster pids --port "$first" && kv-cluster pids --port "$second"; } | sort -u | wc -l)" 8
}
