#!/usr/bin/env bats
# N and placements change while the cluster serves, and a data centre's members leave together.

load mistakes

# replicas_of KEYSPACE: prints the data centres of each partition's replicas, once for equal partitions.
replicas_of() {
  kv-ring --json | jq -r --arg name "$1" '(.members | map({(.member | tostring): .dc}) | add) as $dc
    | (.keyspaces[] | select(.name == $name).placement) as $id
    | [.placements[] | select(.placement == $id).rows[] | [$dc[.slots[].owner | tostring]] | sort | join(" ")] | unique[]'
}

@test "alter shows its plan, and asks before it lowers N or changes another keyspace" {
  start_cluster 4 --partitions 8
  kv-keyspace create flags --kind cp
  kv-keyspace create pair --n 2
  pairs 100 "$(printf %01000d 1)" | kv-put --tsv --w all
  kv-keyspace list --no-sizes --json >before

  assert_exit 2 kv-keyspace alter flags --n 4 </dev/null
  grep -E 'default +N=3 R=2 W=2 +N=4 R=3 W=3 +1 member$' err
  grep 'no terminal for a confirmation; --yes agrees' err
  assert_exit 2 kv-keyspace alter pair --n 1 </dev/null
  grep -E 'pair +N=2 R=2 W=2 +N=1 R=1 W=1 +no failure$' err
  kv-keyspace alter flags --n 2 --dry-run --json >plan
  assert_equal "$(jq -c '[[.keyspaces[].name], .slots_copied, .slots_dropped, .needs_confirmation]' plan)" \
    '[["flags","default"],0,8,true]'
  jq -e '.bytes_dropped >= 100000 and .bytes_dropped < 110000 and .bytes_copied == 0' plan
  kv-keyspace list --no-sizes --json | cmp before -

  # The keyspace that appears during the question was not in the plan.
  run_until_question 'kv-keyspace alter pair --n 1'
  kv-keyspace create twin --n 2
  agree_and_expect 2
  grep 'changed since the plan was shown' terminal
  kv-keyspace drop twin --yes
  kv-keyspace alter pair --n 3 --wait --json </dev/null | jq -e '.n == 3 and .now == null'
}

@test "N falls to 1 without the loss of a put that only one replica had, and the space comes back" {
  start_cluster 4 --partitions 8
  kv-keyspace create cp --kind cp
  pairs 60 value | kv-put --tsv --keyspace cp
  kv-keyspace create sparse --strict --r all --w 1
  local member
  # Without a kv-repair, the replicas that are down miss these puts for good.
  for member in 1 2 3 4; do kv-cluster stop "$member" kv-repair; done
  for member in 1 2; do kv-cluster stop "$member" kv-node; done
  await 60 eval 'pairs 60 value | kv-put --tsv --keyspace sparse'
  for member in 1 2; do kv-cluster start "$member" kv-node; done
  kv-keyspace alter sparse --n 1 --yes
  kv-cluster start 1 kv-repair
  # Member 1 leads the steps, and the others cannot compare their replicas.
  await 60 eval 'kv-ring | tee ring | grep -q ">-"'
  grep 'N=3 (falling to 1)' ring
  status_is 'any(.findings[]; .code == "n-changes" and (.evidence | test("is 3, and falls to 1")))'
  assert_gets sparse 60 value

  for member in 2 3 4; do kv-cluster start "$member" kv-repair; done
  kv-wait --idle --timeout 120s
  assert_equal "$(replicas_of sparse)" dc1
  assert_gets sparse 60 value
  assert_gets cp 60 value
  await 60 status_is '[.members[].keys] | add == 120'
}

@test "a lowering that waits for a member can be cancelled, and its --wait then exits 5" {
  start_cluster 4 --partitions 8
  kv-keyspace alter default --strict --wait
  pairs 60 old | kv-put --tsv
  kv-cluster stop 4 kv-repair
  kv-keyspace alter default --n 2 --yes --wait 2>progress 3>&- &
  local alter=$! code=0
  await 60 eval 'kv-ring | grep -q ">-"'
  status_is 'any(.findings[]; .cure | endswith("steps with kv-keyspace alter default --n 3"))'
  kv-keyspace alter default --n 3 --wait
  wait "$alter" || code=$?
  assert_equal "$code" 5
  assert_equal "$(kv-keyspace show default --json | jq -c '[.n, .r, .w, .now]')" '[3,2,2,null]'
  assert_gets default 60 old --r 3
}

@test "one command moves replicas between data centres, and a centre's members leave together" {
  start_cluster 6 --dc 2 --partitions 8 # Members 1, 3 and 5 are in dc1.
  KV_ENDPOINT=$(cut -d , -f 2,4,6 <<<"$KV_ENDPOINT")
  kv-keyspace create app --placement dc1=3,dc2=1 --r local-quorum --w local-quorum
  kv-keyspace create locks --kind cp
  local keyspace
  for keyspace in app locks; do pairs 60 value | kv-put --tsv --keyspace "$keyspace"; done
  assert_exit 2 kv-member remove dc=dc1 --yes
  assert_message 'keyspace app needs 3 more hosts in dc1'
  assert_exit 2 kv-member remove dc=dc9 --yes
  assert_message 'data centre dc9 has no member'

  assert_exit 0 kv-keyspace alter app --placement dc1=0,dc2=3 --yes --wait
  grep 'data centre dc1 loses its last replica' err
  assert_equal "$(replicas_of app)" 'dc2 dc2 dc2'
  assert_exit 2 kv-put --endpoint "$(coordinator 1)" --keyspace app key value
  kv-member remove 1 3 5 --yes --wait
  for member in 1 3 5; do kv-cluster kill "$member"; done
  status_is '.voters == [2, 4, 6] and [.members[].member] == [2, 4, 6]'
  for keyspace in app locks; do assert_gets "$keyspace" 60 value; done
  kv-keyspace alter app --placement none --json | jq -e '.n == 3 and .copies_by_dc == null'
}

# bats test_tags=heavy
@test "nine members keep three replicas in each of three data centres, and serve while any one is dark" {
  start_cluster 9 --dc 3 --partitions 4 --encrypted
  local placement=(--placement 'dc1=3,dc2=3,dc3=3') keyspaces=(majority cp near) keyspace dark member all=$KV_ENDPOINT
  kv-keyspace create majority --strict "${placement[@]}"
  kv-keyspace create cp --kind cp "${placement[@]}"
  kv-keyspace create near --r local-quorum --w local-quorum "${placement[@]}"
  assert_equal "$(replicas_of cp)" 'dc1 dc1 dc1 dc2 dc2 dc2 dc3 dc3 dc3'
  assert_exit 2 kv-keyspace create ten --n 10
  pairs 40 all | kv-put --tsv --keyspace majority --w 9
  assert_gets majority 40 all --r 9
  for dark in 1 2 3; do
    for member in "$dark" $((dark + 3)) $((dark + 6)); do kv-cluster pause "$member"; done
    KV_ENDPOINT=$(cut -d , -f $((dark % 3 + 1)) <<<"$all")
    for keyspace in "${keyspaces[@]}"; do
      pairs 40 "without-$dark" | kv-put --tsv --keyspace "$keyspace" --timeout 20s
      assert_gets "$keyspace" 40 "without-$dark" --timeout 20s
    done
    for member in "$dark" $((dark + 3)) $((dark + 6)); do kv-cluster resume "$member"; done
    kv-wait --settled --timeout 120s
  done
}
