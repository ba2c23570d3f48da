# shellcheck shell=bash
# A cluster for each test, in a directory of its own, and nothing left running afterwards whatever
# the test did. A socket's path must be short, so the directory is under /tmp.

# shellcheck source=tests/cli/setup.bash
source "$BATS_TEST_DIRNAME/../cli/setup.bash"

# start_cluster N [OPTION…]: up, and the shell set as `kv-cluster env` says.
start_cluster() {
  kv-cluster up "$@"
  eval "$(kv-cluster env)"
}

# put_siblings KEY VALUE…: each value beside the others.
put_siblings() {
  local key=$1 value
  shift
  for value in "$@"; do
    kv-put --sibling "$key" "$value"
  done
}

# assert_unavailable COMMAND…: as `assert_exit 3`, for a write that a running coordinator refuses. If the
# last refusal comes too late, the client must say unknown, and then the write is repeated.
assert_unavailable() {
  local code
  for _ in 1 2 3 4; do
    code=0
    "$@" >out 2>err || code=$?
    [[ $code == 4 ]] || break
  done
  [[ $code == 3 ]] || fail "exit $code, not 3, from: $*: $(<err)"
}

# await_watch FILE: a watch of several members has begun. A member whose first answer is late causes a
# reset, so this waits for the answers of all.
await_watch() {
  await 20 grep -q synced "$1"
  kv-wait --ready --timeout 30s
  await 20 ends_synced "$1"
}

ends_synced() {
  grep . "$1" | tail -n 1 | grep -q synced
}

# since_reset FILE: prints a watch's lines after its last reset.
since_reset() {
  tac "$1" | sed '/"event":"reset"/,$d' | tac
}

# tables_are_at_rest MEMBER: its idle kv-node has flushed its log and emptied level 0, and every table
# file is in the manifest. Until then, a file that a test damages may be replaced or discarded.
tables_are_at_rest() {
  local files
  files=$(find "$KV_CLUSTER_DIR/member-$1/data/node" -name '*.sst' | wc -l)
  kv-status --json 2>/dev/null | jq -e --argjson member "$1" --argjson files "$files" \
    '[.members[] | select(.member == $member).storage.levels[]?.tables]
     | $files > 0 and add == $files and .[0] == 0' >/dev/null
}

setup() {
  KV_CLUSTER_DIR=$(mktemp -d /tmp/kv-test.XXXXXX)
  export KV_CLUSTER_DIR
  cd "$BATS_TEST_TMPDIR" || return 1
}

# Stops the cluster in $KV_CLUSTER_DIR, and removes it.
remove_cluster() {
  local member daemon
  # A failed test is told by its logs.
  if [[ -z ${BATS_TEST_COMPLETED-} ]]; then
    for member in "$KV_CLUSTER_DIR"/member-*; do
      for daemon in "$member"/*.log; do
        if [[ -s $daemon ]]; then
          printf -- '--- the end of %s\n' "$daemon"
          tail -n 20 "$daemon"
        fi
      done
    done
  fi
  kv-cluster down --purge
  rm -rf "$KV_CLUSTER_DIR"
}

teardown() {
  remove_cluster
}
