#!/usr/bin/env bats
# The plans, weights, labels and refusals of kv-member in a healthy cluster, and kv-metrics.

load members

@test "kv-metrics prints the counters of all members, over HTTP too" {
  use_shared_cluster
  local member length puts=0
  kv-put k v
  kv-metrics >metrics
  assert_equal "$(grep -c '^kv_up{member="[123]"} 1$' metrics)" 3
  # A retry counts as a put, too, so the coordinators' own reports give the expected sum.
  for member in 1 2 3; do
    puts=$((puts + $("$BATS_TEST_DIRNAME/ask" "$(coordinator "$member")" coordinator | jq .puts)))
  done
  assert [ "$puts" -ge 1 ]
  assert_equal "$(awk '/^kv_coordinator_puts[{]/ { sum += $2 } END { print sum }' metrics)" "$puts"
  printf 'GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n' | kv-metrics --http >answer
  assert_equal "$(head -n 1 answer | tr -d '\r')" 'HTTP/1.0 200 OK'
  length=$(sed -n 's/^Content-Length: \([0-9]*\).*/\1/p' answer)
  assert_equal "$(sed '1,/^\r$/d' answer | wc -c)" "$length"
}

@test "docs/metrics.md is what kv-metrics --describe prints" {
  kv-metrics --describe | diff - "$project/docs/metrics.md"
}

assert_refused() {
  local text=$1
  shift
  run "$@"
  assert_equal "$status" 2
  assert_output --partial "$text"
}

@test "kv-member refuses what cannot be, and says why" {
  use_shared_cluster
  assert_refused 'need 1 more host' kv-member remove 1 --yes
  assert_refused 'there is no member 9' kv-member remove 9 --yes
  assert_refused 'there is no action grow' kv-member grow 4
  assert_refused 'not NUMBER=ENDPOINT' kv-member add 4
  assert_refused '--weight works only with add' kv-member remove 1 --weight 2
  assert_refused 'remove needs a MEMBER' kv-member remove
  assert_refused 'takes only one member' kv-member dead 1 2
  assert_refused 'there is nothing to undo' kv-member undo 1 --yes
  run kv-member plan dead 1
  assert_output --partial 'there is only one voter'
  assert_output --partial 'note: this is refused now: member 1 is alive'
  assert_refused 'no terminal' kv-member weight 1=2
  assert_refused 'belongs to cluster' kv-member add "2=ipc://$(kv-cluster dir 2)/gossip" --yes
  assert_equal "$(copies)" '64 64 64'
}

# The test compares whole rings, so no other keyspace may exist.
@test "the placement of a dropped keyspace is in no ring and no plan" {
  start_cluster 4 --partitions 8
  kv-member plan remove 4 >before
  kv-keyspace create pairs --n 2
  has_placements() { [[ $(kv-ring --json | jq -c '[.placements[].n]') == "$1" ]]; }
  await 60 has_placements '[3,2]'
  kv-keyspace drop pairs --yes
  await 60 has_placements '[3]'
  assert_equal "$(kv-ring | grep '^N=')" 'N=3, keyspaces: default'
  assert_equal "$(kv-ring --svg | grep -c 'N *= *2')" 0
  assert_equal "$(kv-member plan remove 4 --svg | grep -c 'N *= *2')" 0
  kv-member plan remove 4 >after
  # The estimate of bytes and time may differ.
  assert_equal "$(sed 's/, about.*//' after)" "$(sed 's/, about.*//' before)"
  assert_equal "$(copies)" '6 6 6 6'
}

@test "a dropped keyspace with a copy on every member keeps none from leaving" {
  start_cluster 4 --partitions 8
  kv-keyspace create wide --n 4
  seq -f $'key-%g\tvalue' 100 | tee pairs | kv-put --keyspace wide --tsv
  kv-put --tsv <pairs
  assert_exit 2 kv-member plan remove 4
  kv-keyspace drop wide --yes
  timeout 120 kv-member remove 4 --yes --wait
  kv-wait --settled --timeout 60s
  [[ $(kv-scan --count) == 100 ]]
  assert_equal "$(kv-status --json | jq .verdict.partitions)" 8
}

@test "weights share out the partitions, and a plan changes nothing" {
  start_cluster 4 --partitions 16
  kv-member plan weight 1=2 >plan
  grep -q 'copies of partitions move' plan
  kv-member plan weight 1=2 --svg >plan.svg
  grep -q '→' plan.svg
  assert_exit 2 kv-member weight 1=2 --svg
  assert_equal "$(copies)" '12 12 12 12'
  kv-member weight 1=2 --yes --wait >/dev/null
  # A member holds each partition once at most: 16 is all there is.
  assert_equal "$(copies)" '16 11 11 10'
}

@test "copies are counted by data centre, and follow a member's labels" {
  start_cluster 5 --dc 2 --partitions 16
  kv-keyspace create bills --placement dc1=2,dc2=1
  kv-put --keyspace bills k v --w 3 --strict
  # Members 2 and 4 are in dc2; the default's copies are in both, by their number.
  kv-ring --json >ring
  local placement
  placement=$(kv-keyspace show bills --json | jq .placement)
  assert_equal "$(jq -c --argjson p "$placement" \
    '[.placements[] | select(.placement == $p) | .rows[].slots | map(select(.owner % 2 == 0)) | length] | unique' ring)" '[1]'
  assert_equal "$(kv-keyspace show bills --json | jq -c .copies_by_dc)" '{"dc1":2,"dc2":1}'
  assert_exit 2 kv-keyspace create worse --placement dc1=2,dc3=1
  assert_message 'data centre dc3 has no active member'
  assert_exit 2 kv-member label 1 host=h3 --yes
  assert_message 'kv-member standby 1 --wait'
  assert_exit 2 kv-member label 1
  assert_message 'a MEMBER, and dc=NAME'
  kv-member label 1 dc=dc2 --yes --wait
  kv-ring --json >ring
  assert_equal "$(jq -c --argjson p "$placement" \
    '[.placements[] | select(.placement == $p) | .rows[].slots | map(select(.owner == 3 or .owner == 5)) | length] | unique' ring)" '[2]'
  assert_equal "$(kv-get --keyspace bills k)" v
}
