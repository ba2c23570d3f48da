# shellcheck shell=bash
# Members under kv-serve. Member N runs as kvN, at an address of its own.

# shellcheck source=tests/cluster/networks.bash
source "$BATS_TEST_DIRNAME/networks.bash"

unset KV_SEED

teardown() {
  local pid
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 ./*.log || true
  for pid in "${servers[@]}"; do
    { kill "$pid" && wait "$pid"; } 2>/dev/null || true
  done
  kill "${helpers[@]}" 2>/dev/null || true
  rm -rf "$KV_CLUSTER_DIR"
}

make_hosts() {
  own_host
  ip address add 10.9.0.0/24 dev lo
  set_hosts '10.9.0.'{1' kv1',2' kv2',3' kv3',4' kv4',5' kv5'}
  kv-access new-cluster-key >key
  export KV_KEY_FILE=$PWD/key KV_ENDPOINT=tcp://kv1:7003,tcp://kv2:7003,tcp://kv3:7003 KV_LISTEN_TIME=500ms
  servers=()
}

serve() { # MEMBER OPTION…
  # The redirection below may come after the caller has read the last run's log.
  : >"$1.log"
  kv-serve --member "$1" --directory "$KV_CLUSTER_DIR/$1" "${@:2}" &>"$1.log" 3>&- &
  servers[$1]=$!
}

found() { # MEMBER…
  local member
  for member in "$@"; do
    serve "$member" --founders kv1,kv2,kv3 --partitions 4
    await 60 grep -q '^kv-gossip: .* listening ' "$member.log"
  done
}

join() {
  serve "$1" --address "kv$1" --seed kv1 --seed kv2 --join
}

await_entry() { # MEMBER…
  local member
  for member in "$@"; do
    await 90 grep -q "member $member is in the cluster" "$member.log"
  done
}

# assert_ends MEMBER CODE: its kv-serve ends with this code, and leaves no daemon.
assert_ends() {
  local code=0
  wait "${servers[$1]}" || code=$?
  unset "servers[$1]"
  assert_equal "$code" "$2"
  assert_exit 1 pgrep -f "$KV_CLUSTER_DIR/$1/"
}

stop() { # MEMBER…
  local member
  for member in "$@"; do
    kill "${servers[member]}"
    assert_ends "$member" 0
  done
}

wipe() { # MEMBER…
  local member
  stop "$@"
  for member in "$@"; do rm -r "${KV_CLUSTER_DIR:?}/$member"; done
}

# cluster_of MEMBER…: prints the id that their kv-coordinators report, and fails unless all have the same.
cluster_of() {
  local member
  for member in "$@"; do
    await 60 eval "kv-status --json --endpoint tcp://kv$member:7003 | jq -er .cluster >id-$member" >&2 || return
    cmp "id-$1" "id-$member" >&2 || return
  done
  cat "id-$1"
}
