# shellcheck shell=bash
# Clusters for tests. A test that injects no fault calls use_shared_cluster, and any other calls
# start_cluster. Nothing is left running after a file of tests, whatever they did.

# shellcheck source=tests/cli/setup.bash
source "$BATS_TEST_DIRNAME/../cli/setup.bash"

# Purges, flushes and anti-entropy come sooner than in production (kv.toml(5)).
export KV_TIMER_SPEEDUP=${KV_TIMER_SPEEDUP:-10}

# new_cluster_directory [PARENT]: prints a path that is short enough for sockets. By default it is on a
# tmpfs, where a sync does not wait for the writes of other programs.
new_cluster_directory() {
  mktemp -d "${1:-${KV_TEST_DIRECTORY:-/dev/shm}}/kv-test.XXXXXX"
}

# keep_cluster_on_disk: call it before start_cluster in a test whose subject is the disk.
keep_cluster_on_disk() {
  rmdir "$KV_CLUSTER_DIR"
  KV_CLUSTER_DIR=$(new_cluster_directory /var/tmp)
}

# Pauses the cluster's daemons at random from now on. With KV_TEST_PAUSES=1, every test runs under such pauses.
start_pauses() {
  [[ -z ${pauser-} ]] || return 0
  pausing=$(mktemp -p "$BATS_RUN_TMPDIR")
  "$BATS_TEST_DIRNAME/../cluster/random_pauses" "$pausing" 3>&- &
  pauser=$!
}

if [[ -n ${KV_TEST_PAUSES-} ]]; then
  # A random pause would show in the status, and its end could resume a daemon that the test has just paused.
  kv-cluster() {
    if [[ ${1-} =~ ^(pause|status)$ && -n ${pauser-} ]]; then
      flock "$BATS_TEST_TMPDIR" kv-cluster "$@"
    else
      command kv-cluster "$@"
    fi
  }
fi

stop_pauses() {
  [[ -n ${pauser-} ]] || return 0
  # A signal could be lost if the process had not started its program yet.
  rm "$pausing"
  wait "$pauser" || true
  pauser=
}

# start_cluster N [OPTION…]: starts a cluster for this test alone, and sets the shell's environment.
start_cluster() {
  kv-cluster up "$@"
  eval "$(kv-cluster env)"
  [[ -z ${KV_TEST_PAUSES-} ]] || start_pauses
}

# use_shared_cluster [N [OPTION…]]: uses the cluster that this file's tests share, by default one of
# three members, and starts it if need be. Each list of arguments has a cluster of its own. The test gets
# a new keyspace, in KV_KEYSPACE. It must leave the members and their settings as they are, and the names
# of any further keyspaces must begin with $KV_KEYSPACE.
use_shared_cluster() {
  [[ $# != 0 ]] || set -- 3
  local arguments="$*"
  shared_environment=$BATS_FILE_TMPDIR/shared-${arguments//[^[:alnum:]]/_}
  if [[ -e $shared_environment ]]; then
    rmdir "$KV_CLUSTER_DIR"
  else
    kv-cluster up "$@"
    kv-cluster env >"$shared_environment"
  fi
  # shellcheck disable=SC1090 # kv-cluster wrote it.
  source "$shared_environment"
  kv-keyspace create "test$BATS_TEST_NUMBER" >/dev/null
  export KV_KEYSPACE=test$BATS_TEST_NUMBER
  [[ -z ${KV_TEST_PAUSES-} ]] || start_pauses
}

# put_siblings KEY VALUE…: each value beside the others.
put_siblings() {
  local key=$1 value
  shift
  for value in "$@"; do
    kv-put --sibling "$key" "$value"
  done
}

setup() {
  KV_CLUSTER_DIR=$(new_cluster_directory)
  export KV_CLUSTER_DIR
  cd "$BATS_TEST_TMPDIR" || return 1
}

# Stops the cluster in $KV_CLUSTER_DIR, and removes it. A shared cluster stays unless the test has failed.
remove_cluster() {
  local member daemon
  stop_pauses
  if [[ -n ${shared_environment-} ]]; then
    [[ -z ${BATS_TEST_COMPLETED-} ]] || return 0
    rm -f "$shared_environment"
  fi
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

# Removes the shared clusters. It fails if one of their daemons has ended.
teardown_file() {
  local environment code=0
  for environment in "$BATS_FILE_TMPDIR"/shared-*; do
    [[ -e $environment ]] || continue
    # shellcheck disable=SC1090 # kv-cluster wrote it.
    source "$environment"
    kv-cluster status || code=1
    kv-cluster down --purge
    rm -rf "$KV_CLUSTER_DIR"
  done
  return "$code"
}

# use_small_disk MEMBER SIZE: moves the kv-node's directory to a file system that only the kv-node sees.
use_small_disk() {
  unshare -rm true 2>/dev/null || skip 'needs a mount namespace'
  local directory=$KV_CLUSTER_DIR/member-$1/data/node
  kv-cluster stop "$1" kv-node
  mv "$directory" "node-$1"
  mkdir "$directory"
  # shellcheck disable=SC2016 # The inner shell expands them.
  unshare -rm sh -c 'mount -t tmpfs -o size="$2",mode=700 disk "$0" && cp -r "node-$1/." "$0" &&
    kv-cluster start "$1" kv-node' "$directory" "$1" "$2" 3>&-
  kv-wait --settled --timeout 60s
}
