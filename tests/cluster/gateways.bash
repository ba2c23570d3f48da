# shellcheck shell=bash
# What the tests of kv-redis and kv-http share.

load setup

started=()

# Prints a loopback port below the kernel's own range on which nobody listens.
free_port() {
  local port
  until port=$((10000 + SRANDOM % 10000)) && [[ -z $(ss -Htan "sport = :$port") ]]; do :; done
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

# peak_mib PID
peak_mib() {
  awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$1/status"
}

teardown() {
  touch stop
  local process
  for process in "${started[@]}"; do kill -KILL "$process" 2>/dev/null || true; done
  if [[ -z ${BATS_TEST_COMPLETED-} ]]; then tail -n 20 ./*.log "$KV_CLUSTER_DIR"/gateway-*/*.log 2>/dev/null || true; fi
  remove_cluster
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
