# shellcheck shell=bash
# What the tests of kv-redis and kv-http share.

load setup

started=()

# Prints a loopback port below the kernel's own range that is not in use, and that no other test of this
# run has taken.
free_port() {
  local port
  until port=$((10000 + SRANDOM % 10000)) && ! grep -qs ":$(printf %04X "$port") " /proc/net/tcp /proc/net/tcp6 &&
    mkdir "$BATS_RUN_TMPDIR/port-$port" 2>/dev/null; do :; done
  echo "$port"
}

# start_gateway NAME PROGRAM [OPTION…]: waits until it is ready. It logs to NAME.log, and its pid is
# in NAME.pid.
start_gateway() {
  local name=$1
  shift
  rm -f "$name.ready"
  "$@" --ready-fd 4 4>"$name.ready" >>"$name.log" 2>&1 3>&- &
  started+=($!)
  echo $! >"$name.pid"
  await 20 test -s "$name.ready"
}

# peak_mib NAME: prints the most memory that this gateway has had.
peak_mib() {
  awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$(<"$1.pid")/status"
}

remove_processes_and_cluster() {
  touch stop
  local process
  for process in "${started[@]}"; do
    { kill -KILL "$process" && wait "$process"; } 2>/dev/null || true
  done
  if [[ -z ${BATS_TEST_COMPLETED-} ]]; then tail -n 20 ./*.log "$KV_CLUSTER_DIR"/gateway-*/*.log 2>/dev/null || true; fi
  remove_cluster
}

teardown() {
  remove_processes_and_cluster
}

# run_script FOLDER/SCRIPT ARGUMENT…: with Debian's Python, which has the libraries.
run_script() {
  PYTHONDONTWRITEBYTECODE=1 /usr/bin/python3 "$BATS_TEST_DIRNAME/$1" "${@:2}"
}

# start_http_cluster MEMBERS [OPTION…]: with the cp keyspace `locks`. Sets `port` and `url`.
start_http_cluster() {
  port=$(free_port)
  export url=http://127.0.0.1:$port
  start_cluster "$@" --partitions 4 --http "$port"
  kv-keyspace create locks --kind cp --timeout 30s >/dev/null
}

# start_http NAME TIMEOUT [SETTING…]: starts a kv-http with these lines in [http]. Sets `port` and `url`.
start_http() {
  port=$(free_port)
  export url=http://127.0.0.1:$port
  printf '%s\n' '[http]' "${@:3}" >"$1.toml"
  KV_ALLOW_LOCAL_USERS=true KV_TIMEOUT=$2 start_gateway "$1" kv-http --config "$1.toml" --listen "tcp://127.0.0.1:$port"
}

# use_http MEMBERS [SETTING…]: starts the test's own gateway `http` on a shared cluster. The test's
# keyspaces of the two kinds are in `ap` and `cp`.
use_http() {
  use_shared_cluster "$1" --partitions 4
  # shellcheck disable=SC2034 # The tests use them.
  ap=$KV_KEYSPACE cp=$KV_KEYSPACE-cp
  kv-keyspace create "$cp" --kind cp --timeout 30s >/dev/null
  start_http http 30s "${@:2}"
}
