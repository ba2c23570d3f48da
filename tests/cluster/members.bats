#!/usr/bin/env bats
# Members come and go while clients write and read: nothing that was acknowledged is lost, and no
# request fails.

load setup

# Puts batches of unique keys, and reads one of each back, until $work/stop is there. What was put is in
# $work/stored, what failed in $work/failed. $work/acknowledged has the pairs that were not rejected.
serve_until_stopped() {
  local batch=0 i
  while [[ ! -e $work/stop && -d $KV_CLUSTER_DIR ]]; do
    batch=$((batch + 1))
    eval "$(kv-cluster env)" # The members that there are now.
    for ((i = 0; i < 100; i++)); do
      printf 'key-%06d-%03d\tvalue %d of batch %d\n' "$batch" "$i" "$i" "$batch"
    done >"$work/batch"
    if kv-put --tsv --rejects "$work/rejects" <"$work/batch" 2>>"$work/said"; then
      cat "$work/batch" >>"$work/acknowledged"
    else
      echo "put of batch $batch: $?" >>"$work/failed"
      if [[ -s $work/rejects ]]; then
        grep -vFf <(jq -r .key "$work/rejects") "$work/batch" >>"$work/acknowledged" || true
      fi
    fi
    cat "$work/batch" >>"$work/stored"
    [[ $(kv-get "key-$(printf '%06d' "$batch")-007" 2>>"$work/said") == "value 7 of batch $batch" ]] ||
      echo "get of batch $batch" >>"$work/failed"
  done
}

begin_serving() {
  work=$BATS_TEST_TMPDIR
  : >"$work/failed"
  : >"$work/acknowledged"
  serve_until_stopped &
  server=$!
}

# Everything that was stored is there, and nothing has failed.
end_serving() {
  touch "$work/stop"
  wait "$server"
  assert_equal "$(cat "$work/failed" "$work/said" | grep -v ' rejected 0 ' | head -n 5)" ''
  eval "$(kv-cluster env)"
  kv-wait --settled --timeout 60s
  sort "$work/stored" >"$work/expected"
  kv-scan --tsv --prefix key- | sort | cmp - "$work/expected"
}

has_acknowledged() {
  (($(wc -l <"$work/acknowledged") >= $1))
}

# await_puts COUNT: waits until COUNT more puts are acknowledged.
await_puts() {
  await 120 has_acknowledged $(($(wc -l <"$work/acknowledged") + $1))
}

# A kill may leave a put unknown, so only acknowledged puts must be there. $work/found gets all pairs.
end_serving_after_kills() {
  touch "$work/stop"
  wait "$server"
  eval "$(kv-cluster env)"
  kv-wait --settled --timeout 120s
  kv-scan --tsv --prefix key- --timeout 60s | sort >"$work/found"
  assert_equal "$(sort "$work/acknowledged" | comm -23 - "$work/found" | head -n 5)" ''
  assert_equal "$(sort "$work/stored" | comm -13 - "$work/found" | head -n 5)" ''
}

# COPIES of each member, in the order of their numbers.
copies() {
  kv-member --json | jq -r '[.[].slots] | join(" ")'
}

@test "three members become six and three others again, and no request fails" {
  start_cluster 3
  begin_serving
  kv-cluster add 3
  eval "$(kv-cluster env)"
  assert_equal "$(copies)" '32 32 32 32 32 32'
  kv-cluster remove 1
  kv-cluster remove 2
  kv-cluster remove 3
  end_serving
  assert_equal "$(kv-member --json | jq -r '[.[].member] | join(" ")')" '4 5 6'
  assert_equal "$(copies)" '64 64 64'
}

@test "a dead member is replaced by an empty one" {
  start_cluster 3
  begin_serving
  kv-cluster kill 2
  kv-member dead 2 --yes | grep 'member 2 is dead'
  kv-cluster add
  touch "$work/stop"
  wait "$server"
  # While it is being killed a put may be unknown, so it is not asked whether one failed.
  KV_ENDPOINT=$(kv-member --json | jq -r '[.[].endpoint] | join(",")')
  export KV_ENDPOINT
  kv-wait --settled --timeout 60s
  assert_equal "$(kv-member --json | jq -r '[.[].member] | join(" ")')" '1 3 4'
  kv-scan --tsv --prefix key- | sort >"$work/found"
  sort "$work/stored" | comm -23 - "$work/found" >"$work/lost"
  assert_equal "$(wc -l <"$work/lost")" 0
}

@test "kv-member replace and endpoint: a running member gives way to another, and no request fails" {
  start_cluster 3 --partitions 16
  # Member 4 runs, and belongs to no cluster.
  kv-cluster add --standby
  kv-member remove 4 --yes --wait --timeout 60s
  kv-cluster stop 4
  kv-cluster wipe 4
  kv-cluster start 4
  begin_serving
  await_puts 200
  kv-member replace "2=ipc://$KV_CLUSTER_DIR/member-4/gossip" --yes --wait --timeout 120s
  kv-cluster remove 2
  end_serving
  assert_equal "$(kv-member --json | jq -r '[.[].member] | join(" ")')" '1 3 4'
  assert_equal "$(copies)" '16 16 16'

  kv-cluster stop 4
  sed -i 's|member-4/node"|member-4/moved"|' "$KV_CLUSTER_DIR/member-4/kv.toml"
  kv-cluster start 4
  assert_exit 3 kv-get --r all --strict --timeout 1s key-000001-007
  kv-member endpoint "4=ipc://$KV_CLUSTER_DIR/member-4/gossip" --yes
  await 30 kv-get --r all --strict key-000001-007
}

is_moving() {
  kv-ring --json | jq -e 'any(.placements[].rows[].slots[]; .successor)' >/dev/null
}

# True while partitions move to member 4. If the join has ended, it is started again.
keep_joining() {
  if [[ $(copies) == '48 48 48 48' ]]; then
    kv-member standby 4 --yes --wait --timeout 60s
    kv-member active 4 --yes --timeout 60s
  fi
  is_moving
}

# strike CONDITION MEMBER…: kills and restarts daemons of each, in an order that the seed decides.
# Each kill waits for CONDITION. Puts are acknowledged while the daemon is down.
strike() {
  local condition=$1 member daemon
  shift
  for member in "$@"; do
    for daemon in kv-node kv-repair kv-gossip; do echo "$RANDOM $member $daemon"; done
  done >strikes
  while read -r _ member daemon <&4; do
    await 120 "$condition"
    kv-cluster kill "$member" "$daemon"
    await_puts 100
    kv-cluster start "$member" "$daemon"
  done 4< <(sort -n strikes)
}

@test "moves go on under load though the joiner, the leaver and the leader are killed" {
  start_cluster 3 --standby 1
  echo "KV_KILL_SEED=${KV_KILL_SEED:=7}"
  RANDOM=$KV_KILL_SEED
  awk 'BEGIN { for (i = 0; i < 20000; i++) printf "old-%05d\t%0500d\n", i, i }' >pairs
  kv-put --tsv <pairs
  begin_serving
  kv-member active 4 --yes --timeout 60s
  strike keep_joining 1 4
  kv-wait --settled --timeout 60s
  assert_equal "$(copies)" '48 48 48 48'
  # Member 3 fetches nothing without its kv-repair, so the removal outlasts the kills.
  kv-cluster kill 3 kv-repair
  kv-member remove 2 --yes --timeout 60s
  strike is_moving 1 2
  kv-cluster start 3 kv-repair
  has_left() { [[ $(copies) == '64 64 64' ]]; }
  await 120 has_left
  kv-cluster remove 2
  end_serving_after_kills
  kv-scan --tsv --prefix old- | cmp - pairs
}

@test "a voter leaves while two of five are down, and the map can still be changed" {
  start_cluster 5 --partitions 8
  kv-cluster kill 2
  kv-cluster kill 3
  kv-member remove 1 --yes --timeout 30s
  # The member that is suspected first gives up its place.
  has_live_voters() { kv-ring --json | jq -e '.voters | IN([2, 4, 5], [3, 4, 5])' >/dev/null; }
  await 60 has_live_voters
  kv-member undo 1 --yes --timeout 30s
}

@test "the last majority of the voters is not declared dead" {
  start_cluster 2 --partitions 8
  kv-cluster kill 1
  assert_exit 2 kv-member dead 1 --yes --timeout 60s
  assert_message 'no majority of the voters is left'
}

@test "kv-cluster add does not take the number of a dead member" {
  start_cluster 3 --partitions 8
  kv-cluster kill 3
  kv-member dead 3 --yes --timeout 60s
  kv-cluster remove 3
  kv-cluster add
  assert_equal "$(kv-member --json | jq '.[] | select(.member == 4).slots')" 8
}

@test "no key is missing to a get or a scan while a wiped member waits for its copies" {
  start_cluster 4 --partitions 16
  seq -f $'k%04g\tv' 2000 >pairs
  kv-put --tsv <pairs
  kv-wait --settled --timeout 60s
  for member in 2 3 4; do kv-cluster stop "$member" kv-repair; done
  kv-cluster kill 1
  kv-cluster wipe 1
  for daemon in kv-gossip kv-node kv-coordinator; do kv-cluster start 1 "$daemon"; done
  refills() { kv-metrics | grep -q '^kv_node_refilling{member="1"} [1-9]'; }
  await 60 refills
  cut -f 1 pairs | kv-get --tsv --r 1 - | cmp - pairs
  # A stand-in and the empty copy make up R = 2.
  kv-cluster stop 2
  cut -f 1 pairs | kv-get --tsv - | cmp - pairs
  kv-scan --tsv --r 1 | cmp - pairs
  await 30 sh -c 'kv-status 2>&1 | grep -q "trouble: member 1 cannot finish its refill while member 2 is away"'
  # The empty copy alone is no answer.
  kv-cluster stop 3 kv-node
  kv-cluster stop 4 kv-node
  assert_exit 3 kv-scan --count --r 1 --timeout 2s
}

@test "a member that is wiped under load gets every key again" {
  start_cluster 3
  begin_serving
  await_puts 2000
  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  await_puts 2000
  end_serving_after_kills
  kv-cluster kill 1
  kv-cluster kill 3
  kv-scan --tsv --r 1 --timeout 60s | sort | cmp - "$work/found"
}

# sum_of METRIC: over all members. Fails if no member has it.
sum_of() {
  kv-metrics | awk -v name="$1{" 'index($1, name) == 1 { sum += $2; found = 1 } END { print sum; exit !found }'
}

@test "a wiped member refills from its own data centre" {
  start_cluster 3 --dc 2 --partitions 16
  seq -f $'key-%g\tvalue' 10000 | kv-put --tsv --w all
  kv-wait --settled --timeout 60s
  # Member 1 is in the data centre of member 3. Member 2 is in the other one.
  kv-cluster kill 3
  kv-cluster wipe 3
  kv-cluster start 3
  is_refilled() { kv-status --json | jq -e '.members[2] | .keys == 10000 and .refilling == 0'; }
  await 60 is_refilled
  kv-wait --settled --timeout 60s
  local moved far
  moved=$(sum_of kv_repair_records_moved)
  far=$(sum_of kv_repair_records_moved_between_dcs)
  ((moved >= 10000 && far <= 1000)) || fail "$far of $moved records crossed data centres"
  # Member 2 has no source nearby, and the counter shows it.
  kv-cluster kill 2
  kv-cluster wipe 2
  kv-cluster start 2
  has_crossed() { (($(sum_of kv_repair_records_moved_between_dcs) >= 10000)); }
  await 60 has_crossed
}

@test "a fill goes on after a crash, and what has arrived is not sent again" {
  start_cluster 3 --partitions 4
  seq -f $'key-%g\tvalue' 100000 | LC_ALL=C sort >pairs
  kv-put --tsv --w all <pairs
  kv-cluster kill 3
  kv-cluster wipe 3
  # Beside clients a fill is slow enough to be cut short.
  kv-bench --workload get --records 10 --rate 2000 --seconds 120 >/dev/null 2>&1 3>&- &
  local readers=$! arrived streamed
  keys_of_3() { kv-status --json | jq '.members[2].keys // 0'; }
  has_begun() { (($(keys_of_3) >= 5000)); }
  kv-cluster start 3
  await 60 has_begun
  arrived=$(keys_of_3)
  kv-cluster kill 3 kv-repair
  kv-cluster kill 3 kv-node
  kill "$readers"
  ((arrived < 90000)) || fail "the fill was over before the crash"
  kv-cluster start 3
  kv-wait --settled --timeout 120s
  # Only member 3 streams, and its counters began anew. A page that was not synced is sent again.
  streamed=$(sum_of kv_repair_records_streamed)
  ((streamed > 0 && streamed <= 100000 - arrived + 2000)) || fail "$streamed streamed after $arrived"
  kv-cluster kill 1
  kv-cluster kill 2
  kv-scan --tsv --r 1 --timeout 60s | cmp - pairs
}

# A member that may serve 200 requests a second: three cannot take what all the readers ask for.
@test "load rises and standby members join, load falls and they stand by again" {
  start_cluster 3 --standby 2
  assert_equal "$(copies)" '64 64 64 0 0'
  kv-put k v
  mkdir hooks
  printf '#!/bin/sh\n' >hooks/add
  # A machine may be taken away only once nothing lies there.
  cat >hooks/remove <<'HOOK'
#!/bin/sh
kv-member --json | jq -r --argjson n "$1" '.[] | select(.member == $n) | "\(.member) \(.slots)"' >>removed
HOOK
  chmod +x hooks/*
  timeout 230 kv-scale --target 200 --interval 300ms --window 1s --pause 2s --hooks ./hooks >scale.log 3>&- &
  local scaling=$! readers=() i
  for i in 1 2 3; do
    read_until_stopped k &
    readers+=("$!")
  done
  await 60 has_active 5
  touch stop
  wait "${readers[@]}"
  await 60 has_active 3
  await 60 has_removed 2
  kill "$scaling"
  wait "$scaling" || true
  [[ ! -s failed ]] || fail "$(head -n 3 failed)"
  assert_equal "$(awk '$7 != "stay" { print $7 }' scale.log | paste -sd ' ')" 'grow grow shrink shrink'
  assert_equal "$(sort removed)" $'4 0\n5 0'
  # The same looks can be judged again, by another target.
  assert_equal "$(kv-scale --target 100000 --replay scale.log | awk '$7 == "grow"' | wc -l)" 0
}

@test "the member that serves least stands by, and kv-scale says why" {
  start_cluster 4 --partitions 16
  # Only one key is read, and member 2 has no copy of it.
  local key
  for key in {1..100}; do
    if kv-explain "$key" --json | jq -e '.slots | index(2) == null'; then break; fi
  done
  kv-keyspace alter default --r all
  kv-put "$key" v
  read_until_stopped "$key" &
  local reading=$! scale=(kv-scale --once --target 100000000 --interval 300ms --window 1s)
  "${scale[@]}" --dry-run >dry.log
  "${scale[@]}" >scale.log
  touch stop
  wait "$reading"
  local reason='member 2 stands by: it serves [0-9.]* operations/s, about the least of the members'
  grep "$reason" scale.log
  grep "$reason" dry.log
  assert_equal "$(kv-member --json | jq -r '.[1].state')" standby
}

@test "kv-scale finds its hooks beside the settings file, unless --hooks names others" {
  start_cluster 4 --partitions 8
  mkdir -p etc/scale.d other
  touch etc/kv.toml
  printf '#!/bin/sh\necho beside >>ran\n' >etc/scale.d/add
  printf '#!/bin/sh\necho named >>ran\n' >other/add
  chmod 755 etc/scale.d etc/scale.d/add other/add
  local scale=(kv-scale --config etc/kv.toml --once --interval 300ms --window 600ms)
  kv-put k v
  read_until_stopped k &
  local reading=$!
  "${scale[@]}" --target 1
  "${scale[@]}" --target 1 --hooks other
  # A hook is run by the program of its #! line, even without the permission to execute.
  printf '%s\n' '#!/usr/bin/env python3' 'raise SystemExit(40 + 2)' >other/add
  for mode in 755 644; do
    chmod "$mode" other/add
    assert_exit 8 "${scale[@]}" --target 1 --hooks other
    assert_message 'the hook other/add ended with exit code 42'
  done
  touch stop
  wait "$reading"
  assert_equal "$(cat ran)" $'beside\nnamed'
  # A hook that is missing there is no error.
  assert_exit 0 "${scale[@]}" --target 100000000
  grep -q ' shrink ' out
  assert_equal "$(cat err)" ''
  # The hook would take away the machine that kv-scale runs on.
  printf '#!/bin/sh\necho "removed $1" >>ran\n' >etc/scale.d/remove
  chmod 775 etc/scale.d/remove
  kv-wait --settled --timeout 60s
  kv-member label 4 "host=$(uname -n)" --yes
  kv-member active 4 --yes --wait --timeout 60s
  assert_exit 2 "${scale[@]}" --target 100000000
  grep -q 'member 3 stands by' out
  assert_message 'scale.d/remove: other users can change these hooks'
  assert_equal "$(cat ran)" $'beside\nnamed'
  chmod o+w etc/scale.d
  assert_exit 2 "${scale[@]}" --target 1
  assert_message 'other users can change these hooks'
}

@test "kv-scale runs the remove hook for each member, also if two stand by before copies move" {
  start_cluster 5 --partitions 8
  mkdir hooks
  printf '#!/bin/sh\necho "$1" >>removed\n' >hooks/remove
  chmod +x hooks/remove
  kv-member pause --yes
  timeout 120 kv-scale --target 100000 --interval 300ms --window 600ms --pause 1s --hooks ./hooks >scale.log 3>&- &
  local scaling=$!
  await 30 eval '(($(grep -c " shrink " scale.log) >= 2))'
  assert_file_not_exist removed
  kv-member resume --yes
  await 30 has_removed 2
  kill "$scaling"
}

has_removed() {
  [[ -e removed && $(wc -l <removed) == "$1" ]]
}

read_until_stopped() {
  while [[ ! -e stop && -d $KV_CLUSTER_DIR ]]; do
    seq 500 | sed "s/.*/$1/" | kv-get --tsv - >/dev/null 2>>failed || echo "get: $?" >>failed
  done
}

has_active() {
  [[ $(kv-member --json | jq '[.[] | select(.state == "active" and .slots > 0)] | length') == "$1" ]]
}

@test "weights share out the partitions, and a plan changes nothing" {
  start_cluster 4
  kv-member plan weight 1=2 >plan
  grep -q 'copies of partitions move' plan
  kv-member plan weight 1=2 --svg >plan.svg
  grep -q '→' plan.svg
  assert_exit 2 kv-member weight 1=2 --svg
  assert_equal "$(copies)" '48 48 48 48'
  kv-member weight 1=2 --yes --wait >/dev/null
  # A member holds each partition once at most: 64 is all there is.
  assert_equal "$(copies)" '64 43 43 42'
}

@test "members are restarted one after the other, and not where that would hurt" {
  start_cluster 3 --partitions 16
  begin_serving
  kv-rolling-restart --with 'kv-cluster restart' --timeout 60
  end_serving
  kv-cluster stop 3 kv-node
  run kv-can-stop 2
  assert_equal "$status" 1
  assert_output --partial 'without member 2 reads or writes fail in 16 partitions: 0, 1, 2'
  assert_exit 0 kv-can-stop 3
  assert_exit 2 kv-can-stop 9
  kv-cluster start 3 kv-node
  kv-cluster stop 3 kv-coordinator
  is_named() { ! kv-can-stop 2 2>err && grep -q 'the copies of member 3 do not count' err; }
  await 20 is_named
}

@test "kv-metrics prints the counters of all members, over HTTP too" {
  start_cluster 2
  kv-put k v
  kv-metrics >metrics
  assert_equal "$(grep -c '^kv_up{member="[12]"} 1$' metrics)" 2
  assert_equal "$(awk '/^kv_coordinator_puts{/ { sum += $2 } END { print sum }' metrics)" 1
  printf 'GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n' | kv-metrics --http >answer
  assert_equal "$(head -n 1 answer | tr -d '\r')" 'HTTP/1.0 200 OK'
  local length
  length=$(sed -n 's/^Content-Length: \([0-9]*\).*/\1/p' answer)
  assert_equal "$(sed '1,/^\r$/d' answer | wc -c)" "$length"
}

@test "kv-member refuses what cannot be, and says why" {
  start_cluster 3
  assert_refused 'placement' kv-member remove 1 --yes
  assert_refused 'there is no member 9' kv-member remove 9 --yes
  assert_refused 'there is no action grow' kv-member grow 4
  assert_refused 'not NUMBER=ENDPOINT' kv-member add 4
  assert_refused '--weight is for add' kv-member remove 1 --weight 2
  assert_refused 'remove needs a MEMBER' kv-member remove
  assert_refused 'for one member at a time' kv-member remove 1 2
  assert_refused 'there is nothing to undo' kv-member undo 1 --yes
  run kv-member plan dead 1
  assert_output --partial 'one alone decides on the cluster map'
  assert_output --partial 'note: this is refused now: member 1 is alive'
  assert_refused 'no terminal' kv-member weight 1=2
  assert_refused 'belongs to cluster' kv-member add "2=ipc://$(kv-cluster dir 2)/gossip" --yes
  assert_equal "$(copies)" '64 64 64'
}

assert_refused() {
  local text=$1
  shift
  run "$@"
  assert_equal "$status" 2
  assert_output --partial "$text"
}

@test "a cluster that began on one member gets its three copies" {
  start_cluster 1 --partitions 16
  for key in {1..50}; do printf 'key-%d\t%d\n' "$key" "$key"; done >pairs
  kv-put --tsv <pairs
  assert_exit 2 kv-keyspace alter default --n 3
  assert_message 'copies need as many members'
  kv-cluster add 2
  eval "$(kv-cluster env)"
  kv-keyspace create twin --n 1
  assert_exit 0 kv-keyspace alter default --n 3 --json
  assert_equal "$(jq -c '[.n, .r, .w]' out)" '[3,2,2]'
  grep -q 'keyspace twin shares its partitions, and has N=3, too' err
  # The moves that spread the new copies begin by themselves.
  kv-wait --settled --timeout 120s
  assert_equal "$(kv-ring --json | jq -c '[.placements[0].rows[].slots | map(.owner) | unique | length] | unique')" '[3]'
  kv-cluster kill 1
  kv-scan --tsv | sort >scanned
  sort pairs | cmp - scanned
  assert_exit 2 kv-keyspace alter default --n 2
}

@test "alter waits for a member that is not ready before it lowers N" {
  start_cluster 3 --partitions 4
  kv-put key value --w 3
  kv-cluster kill 3
  await 30 kv-member dead 3 --yes
  kv-cluster kill 2 kv-repair
  assert_exit 3 kv-keyspace alter default --n 2 --timeout 3s
  assert_message 'N was not lowered: member 2 is away'

  kv-keyspace alter default --n 2 --timeout 60s --json >altered 2>progress 3>&- &
  local alter=$!
  await 40 grep -q 'waiting: member 2 is away' progress
  kv-cluster start 2 kv-repair
  wait "$alter"
  assert_equal "$(jq .n altered)" 2
  assert_equal "$(kv-get key --r 2)" value
}

@test "copies are counted by data centre, and follow a member's labels" {
  start_cluster 5 --dc 2 --partitions 16
  kv-keyspace create bills --placement dc1=2,dc2=1
  kv-put --keyspace bills k v --w 3
  # Members 2 and 4 are in dc2; the default's copies are in both, by their number.
  kv-ring --json >ring
  local placement
  placement=$(kv-keyspace show bills --json | jq .placement)
  assert_equal "$(jq -c --argjson p "$placement" \
    '[.placements[] | select(.placement == $p) | .rows[].slots | map(select(.owner % 2 == 0)) | length] | unique' ring)" '[1]'
  assert_equal "$(kv-keyspace show bills --json | jq -c .copies_by_dc)" '{"dc1":2,"dc2":1}'
  assert_exit 2 kv-keyspace create worse --placement dc1=2,dc3=1
  assert_message 'no member may own in data centre dc3'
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

@test "moves wait while they are paused" {
  start_cluster 3 --standby 1 --partitions 16
  kv-member pause --yes
  kv-member active 4 --yes
  assert_equal "$(kv-member list --json | jq '.[3].slots')" 0
  assert_exit 1 kv-wait --settled --timeout 2s
  grep -qx 'kv-wait: still missing: 12 copies of partitions are still to move' err
  grep -qx 'kv-wait: still missing: moves are paused: kv-member resume' err
  assert_equal "$(kv-status --json | jq -r .verdict.next)" 'kv-member resume'
  kv-member resume --yes --wait
  assert_equal "$(kv-member list --json | jq '.[3].slots')" 12
}

@test "kv-wait --settled waits for moves that have not begun" {
  start_cluster 4 --partitions 16
  kv-wait --settled --timeout 60s
  kv-member standby 4 --yes
  kv-wait --settled --timeout 60s
  assert_equal "$(copies)" '16 16 16 0'
  kv-member active 4 --yes
  kv-wait --settled --timeout 60s
  assert_equal "$(copies)" '12 12 12 12'
}

@test "a change is waited for, though the coordinator that is asked has not heard of it" {
  start_cluster 4
  # Not a voter: maps reach it last.
  KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-4/coordinator
  kv-member standby 1 --yes --wait
  assert_equal "$(copies)" '0 64 64 64'
  assert_equal "$(kv-member --json | jq -r '.[0].state')" standby
}

@test "a removal ends for who asks the leaving member alone" {
  start_cluster 4 --partitions 16
  KV_ENDPOINT=ipc://$KV_CLUSTER_DIR/member-4/coordinator timeout 60 kv-member remove 4 --yes --wait
  assert_equal "$(kv-member list --json | jq length)" 3
}

@test "a removal that is undone leaves the member and its data" {
  start_cluster 4
  kv-keyspace create single --n 1
  seq 1000 | sed 's/.*/k&\tv&/' | kv-put --tsv --keyspace single
  kv-member pause --yes
  (assert_exit 5 kv-cluster remove 3) &
  local removing=$!
  await 10 eval 'kv-member --json | jq -e ".[2].state == \"leaving\""'
  kv-status 2>/dev/null | grep -x 'trouble: moves of partitions are paused: kv-member resume'
  kv-member undo 3 --yes
  wait "$removing"
  kv-member resume --yes
  assert_equal "$(kv-cluster pids | grep -c '^3 ')" 4
  assert_equal "$(kv-scan --count --keyspace single)" 1000
}

@test "a member is not given up while another one refills the same copies" {
  start_cluster 4 --partitions 16
  seq 200 | sed 's/.*/k&\tv&/' | kv-put --tsv
  kv-cluster kill 3
  kv-cluster kill 4 # No voter.
  kv-cluster wipe 4
  kv-cluster start 4
  # What only these two had is lacking until member 3 is back.
  is_refused() {
    kv-member plan dead 3 >plan &&
      grep -q '^note: this is refused now: member 3 may have the last copy of some keys in [0-9]* partitions' plan
  }
  await 30 is_refused
  assert_exit 2 kv-member dead 3 --yes --timeout 5s
  assert_message 'partitions, which member 4 refills'
  assert_equal "$(kv-member --json | jq -r '.[2].state')" active
  kv-member dead 3 --yes --last-copies
  assert_equal "$(kv-member --json | jq -r '.[2].state')" dead
}

@test "kv-cluster clears away members that kv-member has removed" {
  start_cluster 5 --partitions 16
  kv-member remove 5 --yes --wait
  kv-cluster remove 5
  kv-cluster kill 4
  kv-member dead 4 --yes
  kv-cluster remove 4
  assert_equal "$(kv-cluster pids | cut -d ' ' -f 1 | sort -u | paste -sd ' ')" '1 2 3'
  assert_not_exist "$KV_CLUSTER_DIR/member-5"
  assert_not_exist "$KV_CLUSTER_DIR/member-4"
  # One that has not gone yet is still asked to.
  assert_exit 2 kv-cluster remove 3
  assert_equal "$(kv-cluster pids | grep -c '^3 ')" 4
}

@test "who waits for a move is told of the member that it waits for" {
  start_cluster 4 --partitions 16
  kv-cluster kill 4
  kv-member remove 4 --yes --wait >out 2>err &
  local waiting=$!
  await 60 grep -q 'member 4 is down, and what it is to give' err
  kv-cluster start 4
  wait "$waiting"
  assert_equal "$(kv-member list --json | jq length)" 3
  # What it knows grows old: others are asked.
  local gone=ipc://$KV_CLUSTER_DIR/member-4/coordinator
  is_told() { ! kv-keyspace list --endpoint "$gone" 2>err && grep -q 'member 4 is not in the cluster any more' err; }
  await 30 is_told
  KV_ENDPOINT=$gone,$KV_ENDPOINT kv-keyspace create late
}

# Member 2 leaves while the kv-repair of member 3 is away. Members 1, 3 and 4 get four copies each.
# remove_without_repair HALT RESUME: two commands of kv-cluster.
remove_without_repair() {
  start_cluster 4 --partitions 16
  seq -f $'key-%g\tvalue' 1000 | kv-put --tsv
  kv-cluster "$1" 3 kv-repair
  timeout 90 kv-member remove 2 --yes --wait >out 2>err 3>&- &
  local waiting=$! named="moves wait for member 3's kv-repair, which does not answer: it has 4 partitions"
  is_held_up_alone() { [[ $(copies) == '16 4 12 16' ]]; }
  # The leader's pauses for slow copies would add up to 30 s.
  await 25 is_held_up_alone
  kv-status >status || true
  grep "^trouble: $named" status
  await 30 grep -q "$named" err
  kv-cluster "$2" 3 kv-repair
  wait "$waiting"
  assert_equal "$(copies)" '16 16 16'
}

@test "a stopped kv-repair holds up only the moves to its member, and is named" {
  remove_without_repair stop start
}

@test "a kv-repair that hangs holds up only the moves to its member, and is named" {
  remove_without_repair pause resume
}

@test "without a key's own replicas it is unavailable, and not missing" {
  start_cluster 4 --partitions 16
  kv-keyspace create solo --n 1
  seq 100 | sed 's/.*/k&\tv&/' >pairs
  kv-put --keyspace solo --tsv <pairs
  # Only with member 4 all of them can be read.
  assert_exit 1 kv-can-stop 4
  assert_exit 2 kv-member dead 4 --yes --timeout 1s
  assert_message 'nobody but member 4 has some of the keys in solo'
  assert_exit 2 kv-member dead 4 --last-copies --yes --timeout 1s
  assert_message 'member 4 is alive'
  kv-cluster kill 4
  assert_exit 3 kv-scan --keyspace solo --keys
  local code=0
  cut -f 1 pairs | kv-get --keyspace solo --tsv - >found 2>said || code=$?
  assert_equal "$code" 3
  assert_equal "$(grep -c 'no such key' said)" 0
  kv-cluster start 4
  kv-wait --ready --timeout 30s
  kv-scan --keyspace solo --tsv | sort | cmp - <(sort pairs)
}

@test "a dropped keyspace with a copy on every member keeps none from leaving" {
  start_cluster 4 --partitions 8
  kv-keyspace create wide --n 4
  seq -f $'key-%g\tvalue' 100 | tee pairs | KV_KEYSPACE=wide kv-put --tsv
  kv-put --tsv <pairs
  assert_exit 2 kv-member plan remove 4
  kv-keyspace drop wide --yes
  timeout 120 kv-member remove 4 --yes --wait
  kv-wait --settled --timeout 60s
  [[ $(kv-scan --count) == 100 ]]
  assert_equal "$(kv-status --json | jq .verdict.partitions)" 8
}

@test "the placement of a dropped keyspace is in no ring and no plan" {
  start_cluster 4 --partitions 8
  kv-member plan remove 4 >before
  kv-keyspace create pairs --n 2
  has_placements() { [[ $(kv-ring --json | jq -c '[.placements[].n]') == "$1" ]]; }
  await 10 has_placements '[3,2]'
  kv-keyspace drop pairs --yes
  await 10 has_placements '[3]'
  assert_equal "$(kv-ring | grep '^N=')" 'N=3, keyspaces: default'
  assert_equal "$(kv-ring --svg | grep -c 'N *= *2')" 0
  assert_equal "$(kv-member plan remove 4 --svg | grep -c 'N *= *2')" 0
  kv-member plan remove 4 >after
  # The estimate of bytes and time may differ.
  assert_equal "$(sed 's/, about.*//' after)" "$(sed 's/, about.*//' before)"
  assert_equal "$(copies)" '6 6 6 6'
}

@test "kv-scale --once fails if nobody answers" {
  assert_exit 3 kv-scale --once --target 10 --window 100ms --interval 100ms --timeout 200ms \
    --endpoint "ipc://$KV_CLUSTER_DIR/nobody"
}

@test "a member joins with the weight that add gives it" {
  start_cluster 3 --partitions 8
  local gossip=ipc://$KV_CLUSTER_DIR/new/gossip pid code=0
  mkdir "$KV_CLUSTER_DIR/new"
  sed -e 's/member-3/new/g' -e 's/= 3$/= 4/' -e 's/^host = .*/host = "new"/' \
    "$(kv-cluster dir 3)/kv.toml" >new.toml
  timeout 60 kv-gossip --config new.toml >gossip.log 2>&1 3>&- &
  pid=$!
  await 20 test -S "${gossip#ipc://}"
  kv-member add "4=$gossip" --weight 2 --yes || code=$?
  kill "$pid"
  wait "$pid" || true
  assert_equal "$code" 0
  await 20 has_weights '[1,1,1,2]'
}

has_weights() {
  [[ $(kv-member --json | jq -c 'map(.weight)') == "$1" ]]
}
