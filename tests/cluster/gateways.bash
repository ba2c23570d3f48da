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
