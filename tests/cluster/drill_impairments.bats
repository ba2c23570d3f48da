#!/usr/bin/env bats
# The drill (drill.bash): a member runs, but does its part badly. The short cases run in the default tier.
# shellcheck disable=SC2317 # drill.bash calls by_hand.

load drill
load networks

# assert_impaired MEMBER CAUSE
assert_impaired() {
  # A coordinator at its limit lets some surveys in.
  await 20 eval 'kv-metrics >metrics && grep "^kv_member_impaired.* 1$" metrics | grep -qv slow'
  assert_equal "$(grep '^kv_member_impaired.* 1$' metrics | grep -v slow)" "kv_member_impaired{member=\"$1\",cause=\"$2\"} 1"
}

# in_member MEMBER COMMAND…: runs it in the member's network namespace.
in_member() {
  nsenter -t "$(pid_of "$1" node)" -n "${@:2}"
}

# Makes the log of member 2's kv-gossip a full pipe, which is descriptor 7.
block_log() {
  local log=$KV_CLUSTER_DIR/member-2/kv-gossip.log
  rm "$log"
  mkfifo "$log"
  exec 7<>"$log"
  dd if=/dev/zero of="$log" bs=4096 oflag=nonblock 2>/dev/null || true
}

@test "drill: nobody reads a daemon's log" {
  start_drill 3
  kv-cluster stop 2 kv-gossip
  block_log
  kv-cluster start 2 kv-gossip 7>&-
  assert_named 1 "member 2's kv-gossip has been unable to write its log"
  assert_impaired 2 log
  # The map cannot change without the vote of member 2.
  kv-cluster stop 3
  kv-keyspace create meanwhile --timeout 60s
  kv-cluster start 3 7>&-
  by_hand() { dd iflag=nonblock if=/dev/fd/7 >>collected 2>/dev/null || true; }
  follow_advice 'A log is stuck'
  # The daemon writes its queued lines only after the reader has emptied the pipe.
  has_first_line() { by_hand && grep -aq ' info listening ' collected; }
  await 20 has_first_line
  assert_nothing_is_lost
}

@test "drill: a coordinator is at its limit on connections" {
  start_drill 3 --encrypted
  (ulimit -n 150 && kv-cluster restart 2 kv-coordinator)
  kv-keyspace create load
  in_background kv-bench --endpoint "$(endpoint 2 coordinator)" --keyspace load --workload put --records 100 \
    --clients 55 --connections 55 --rate 55 --seconds 250 >bench 2>&1
  assert_named 1 "member 2's kv-coordinator runs, but resets new connections"
  assert_impaired 2 connections
  await_reason 3 'limit on connections' kv-put --endpoint "$(endpoint 2 coordinator)" --keyspace load --timeout 1s key value
  # Its new connection to member 2 is turned away, too.
  kv-cluster restart 1 kv-coordinator
  assert_named 1 'A member has too many connections'
  await 20 grep -q 'connection_limit_reached limit="50 connections, a third of' "$KV_CLUSTER_DIR/member-2/kv-coordinator.log"
  assert_exit 1 grep cluster_key_refused "$KV_CLUSTER_DIR"/member-*/*.log
  kv-cluster stop 3
  await 30 status_says 'next: kv-cluster start 3'
  kv-cluster start 3
  by_hand() { kill "${helpers[@]}" 2>/dev/null || kv-wait --settled --timeout 1s || true; }
  follow_advice 'A member has too many connections'
  assert_nothing_is_lost
}

# drill_bad_link CONDITION: member 2 drops the incoming packets that meet this condition of nftables.
drill_bad_link() {
  own_host
  start_drill 5 --netns
  kv-keyspace create load --kind cp
  local puts=(env KV_ROUTING=true kv-bench --keyspace load --workload put --records 1000 --value-bytes 3000 --clients 8 --rate 200)
  in_member 2 nft "add table inet bad; add chain inet bad input { type filter hook input priority 0; };
    add rule inet bad input iif eth0 $1 drop"
  in_background "${puts[@]}" --seconds 250 >bench 2>&1
  assert_named 1 'member 2 loses packets'
  await 20 assert_impaired 2 link
  assert_equal "$("${puts[@]}" --seconds 25 --json | jq '[.errors[]] | add // 0')" 0
  if [[ $1 == *length* ]]; then
    kv-put --keyspace load --endpoint "$(endpoint 2 coordinator),$(endpoint 1 coordinator)" once "$(printf '%3000s' .)"
  fi
  await 30 status_says 'A link loses packets'
  kill "${helpers[-1]}"
  in_member 2 nft delete table inet bad
  await 120 is_healthy
  assert_nothing_is_lost
}

# bats test_tags=drill
@test "drill: a link loses large packets" {
  drill_bad_link 'meta length > 1400'
}

# bats test_tags=drill
@test "drill: a link loses 30 % of its packets" {
  drill_bad_link 'numgen random mod 10 < 3'
}

# keep_pausing PID: for 35 seconds, the process gets a tenth of the time.
keep_pausing() {
  in_background python3 -c '
import os, signal, sys, time
for _ in range(350):
    os.kill(int(sys.argv[1]), signal.SIGSTOP)
    time.sleep(0.09)
    os.kill(int(sys.argv[1]), signal.SIGCONT)
    time.sleep(0.01)' "$1"
}

# Prints the members that kv-status calls slow or pausing.
named_as_slow() {
  kv-status --json --timeout 60s | jq -r '.findings[] | select(.code == "member-slow" or .code == "link-lossy").evidence'
}

# bats test_tags=drill
@test "drill: an even overload names no member, and one at a tenth of its speed is named" {
  start_cluster 5 --encrypted --partitions 16
  kv-access add load --role write >load.toml
  local load=(kv-bench --config load.toml --records 200 --value-bytes 500000 --timeout 60s) end
  "${load[@]}" --workload load >/dev/null
  in_background "${load[@]}" --workload a --clients 48 --threads 2 --seconds 120 >/dev/null
  for ((end = SECONDS + 120; SECONDS < end; )); do named_as_slow >>named; done
  assert_file_empty named

  in_background kv-bench --config load.toml --workload a --records 200 --clients 8 --seconds 60 --timeout 60s >/dev/null
  keep_pausing "$(pid_of 4 node)"
  await 30 eval 'named_as_slow >named && [[ -s named ]]'
  assert_equal "$(grep -v '^member 4 ' named)" ''
}

# bats test_tags=drill
@test "drill: puts skip a member at a tenth of its speed, and return when it recovers" {
  start_cluster 3 --encrypted --partitions 16
  skipped_are() { [[ $(kv-metrics | awk '/^kv_coordinator_skipped_member[{]/ { print $2 }' | xargs) == "$1" ]]; }
  # Only one coordinator has traffic, so the second report must come from probes.
  in_background kv-bench --endpoint "$(endpoint_of 1 coordinator)" --workload put --records 200 --clients 4 --seconds 100 \
    --timeout 60s >/dev/null
  keep_pausing "$(pid_of 2 node)"
  await 25 skipped_are '2 2 2'
  await 90 skipped_are ''
}
