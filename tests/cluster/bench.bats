#!/usr/bin/env bats
# kv-bench: its workloads, rates and exit codes. No test here depends on what it measures.

load commands

@test "kv-bench: every workload runs, and says what it did" {
  use_shared_cluster 3 --partitions 8
  assert_exit 0 kv-bench --workload load --records 500 --value-bytes 100 --clients 32
  run cat out
  assert_line --index 0 --regexp \
    '^workload load records 500 value-bytes 100 clients 32 threads 1 rate - seconds [0-9.]+$'
  assert_line --index 1 --regexp '^VERB +OPS +OPS/S +MEAN_US +P50_US +P99_US +P99.9_US +MAX_US$'
  assert_line --index 2 --regexp '^all +500 '
  # A run takes at least a second, so they all run at once.
  local -A runs
  for workload in a b c d e f put get change; do
    kv-bench --workload "$workload" --records 500 --value-bytes 100 --clients 8 --seconds 1 --json \
      >"$workload.json" 3>&- &
    runs[$workload]=$!
  done
  for workload in "${!runs[@]}"; do
    wait "${runs[$workload]}" || fail "workload $workload: $(<"$workload.json")"
    assert [ "$(field operations "$workload.json")" -gt 0 ]
    assert_equal "$(field errors "$workload.json")" '{}'
  done
  assert_exit 0 kv-bench --workload get --records 500 --clients 4 --threads 2 --seconds 1 --r 1
}

@test "kv-bench: with a rate, what is due is done or said to be missed" {
  use_shared_cluster 3 --partitions 8
  assert_exit 0 kv-bench --workload load --records 100 --clients 8
  assert_exit 0 kv-bench --workload get --records 100 --clients 8 --rate 100 --seconds 1 --json
  assert_equal "$(($(field operations out) + $(field missed out)))" 100
  assert_exit 0 kv-bench --workload get --records 100 --clients 1 --rate 10000000 --seconds 1 --json
  assert [ "$(field missed out)" -gt 0 ]
  assert_exit 0 kv-bench --workload get --records 100 --rate 1 --seconds 1 --json
  jq -e '.seconds >= 1 and .operations_per_second <= 1' out
}

has_sockets() { (($(find "/proc/$1/fd" -lname 'socket:*' | wc -l) >= $2)); }
has_stored() { [[ $(kv-scan --prefix bench: --limit 1) ]]; }

@test "kv-bench: clients share several connections, and a signal ends the run with its figures" {
  use_shared_cluster 3 --partitions 8
  kv-bench --workload put --records 100 --clients 16 --connections 8 --rate 200 --seconds 120 --json >out 3>&- &
  local bench=$! code=0
  await 30 has_sockets "$bench" 8
  await 30 has_stored
  kill "$bench"
  wait "$bench" || code=$?
  assert_equal "$code" 143
  assert [ "$(field operations out)" -gt 0 ]
  # What was not yet due at the signal does not count as missed.
  jq -e '.seconds < 120 and .missed <= 200 * (.seconds + 1)' out
  assert_equal "$(field errors out)" '{}'
  assert_exit 0 kv-bench --workload load --records 300 --clients 16 --connections 5 --threads 2 --json
  assert_equal "$(field operations out)" 300
  assert_equal "$(field connections out)" 10
  assert_exit 2 kv-bench --connections 0
  assert_exit 0 prlimit --nofile=32:256 kv-bench --workload load --records 300 --clients 64 --connections 64
  assert_exit 2 prlimit --nofile=32:32 kv-bench --workload load --records 300 --clients 64 --connections 64
  assert_message 'ulimit -n allows 32'
}

@test "kv-bench: errors decide the exit code" {
  use_shared_cluster 3 --partitions 8
  assert_exit 1 kv-bench --workload c --records 10 --seconds 1
  grep -q 'errors of exit code 1: ' out
  grep -q 'was load run' err
  assert_exit 2 kv-bench --workload put --records 10 --w 4
  assert_exit 2 kv-bench --workload put --records 10 --keyspace nowhere
  assert_exit 2 kv-bench --workload z
  assert_exit 2 kv-bench --records 0
  assert_exit 2 kv-bench --clients 0
}
