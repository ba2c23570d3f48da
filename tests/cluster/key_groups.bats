#!/usr/bin/env bats
# Key groups, and reads that go partition by partition.

load setup

# Prints 40 groups of 30 keys, and some keys that are groups of their own, in key order.
events() {
  { printf '%s\n' user{10..49}/{100..129} user{10..19} user10. user100 | sed 's/.*/&\tvalue of &/'; } | LC_ALL=C sort
}

# others_asked COMMAND…: prints the members that its trace names, except those in ./replicas.
others_asked() {
  "$@" --trace 2>&1 >/dev/null | grep -oE 'member [0-9]+' | cut -d ' ' -f 2 | sort -u >asked
  [[ -s asked ]] || echo 'the trace names no member'
  grep -vxFf replicas asked || true
}

# assert_whole KEYSPACE FILE: all ways to read it agree with the file.
assert_whole() {
  local -x KV_KEYSPACE=$1
  local group
  kv-scan | cmp - "$2"
  kv-scan --unordered | LC_ALL=C sort | cmp - "$2"
  assert_equal "$(kv-scan --count)" "$(wc -l <"$2")"
  for group in user{10,17,23,38,49,50}/; do
    kv-scan --prefix "$group" | cmp - <(grep "^$group" "$2")
  done
}

@test "a group lies in one partition, and its scans, counts and deletes ask only its replicas" {
  start_cluster 6 --partitions 16
  kv-keyspace create events --group-by / | grep -q "'/' *1$"
  kv-keyspace create ledger --kind cp --group-by / --json | jq -e '.group_by == "/" and .group_fields == 1'
  events >all
  local -x KV_KEYSPACE
  for KV_KEYSPACE in events ledger; do
    kv-put --tsv <all
    assert_whole "$KV_KEYSPACE" all
    kv-explain user17/100 | grep -q '^group user17/ '
    assert_equal "$(for key in user17/{100,129,none}; do kv-explain --json "$key" | jq .partition; done | uniq | wc -l)" 1
    kv-explain --json user17/ | jq '.slots[]' >replicas
    assert_equal "$(others_asked kv-scan --prefix user17/)" ''
    assert_equal "$(others_asked kv-scan --prefix user17/ --count)" ''
    assert_regex "$(others_asked kv-scan --prefix user17)" '^[0-9]'
    assert_equal "$(kv-scan --prefix user17 --count)" 31
    assert_equal "$(kv-scan --keys --prefix user17/ --reverse --limit 2 | xargs)" 'user17/129 user17/128'
    assert_equal "$(kv-scan --keys --from user17/128 --to user18/101 | xargs)" 'user17/128 user17/129 user18 user18/100'
    kv-del --prefix user17/ --yes
    grep -v ^user17/ all >rest
    assert_whole "$KV_KEYSPACE" rest
  done
}

# bats test_tags=faults
@test "a group is scanned and watched while members of other partitions are away" {
  start_cluster 6 --partitions 16
  kv-keyspace create events --group-by : --group-fields 2 --strict >/dev/null
  export KV_KEYSPACE=events
  kv-put eu:ann:1 a
  local member holders watcher
  holders=$(kv-explain --json eu:ann: | jq -r '.slots[]')
  for member in $(seq 6 | grep -vxF "$holders"); do kv-cluster kill "$member"; done
  timeout 60 kv-watch --once --prefix eu:ann: >changes 3>&- &
  watcher=$!
  await 20 grep -q synced changes
  kv-put eu:ann:2 b
  wait "$watcher"
  assert_equal "$(jq -r '.key // empty' changes | xargs)" 'eu:ann:1 eu:ann:2'
  assert_equal "$(kv-scan --prefix eu:ann: --count)" 2
}

# bats test_tags=faults
@test "groups stay whole through a join, a wiped disk, a removal and a purge" {
  start_cluster 3 --partitions 8
  kv-keyspace create events --group-by / >/dev/null
  kv-keyspace create ledger --kind cp --group-by / >/dev/null
  events >all
  grep '^user1' all >rest
  local space
  for space in events ledger; do
    kv-put --keyspace "$space" --tsv <all
    kv-scan --keyspace "$space" --keys --from user2 | kv-del --keyspace "$space" -
  done
  kv-cluster add 1
  for space in events ledger; do assert_whole "$space" rest; done
  kv-wait --settled --timeout 120s
  kv-cluster stop 2
  kv-cluster wipe 2
  kv-cluster start 2
  kv-wait --settled --timeout 120s
  kv-cluster remove 1
  eval "$(kv-cluster env)"
  # A move can interrupt a purge, and leave a few tombstones to the next sweep. A restart begins one.
  kv-cluster restart 3 kv-node
  kv-wait --idle --timeout 120s
  assert_equal "$(kv-status --json | jq -c '[.members[].keys] | unique')" "[$((2 * $(wc -l <rest)))]"
  kv-cluster kill 3
  for space in events ledger; do assert_whole "$space" rest; done
}

@test "a group may have any bytes" {
  start_cluster 1 --partitions 8
  kv-keyspace create events --group-by /
  assert_equal "$(kv-explain --keyspace events --json $'\xff/1' | jq -r .group_b64)" /y8=
}

@test "a backup keeps the groups, and they cannot be changed" {
  start_cluster 1 --partitions 8
  kv-keyspace create events --group-by / >/dev/null
  events | tee all | kv-put --keyspace events --tsv
  kv-backup backups
  kv-keyspace drop events --yes
  kv-restore --from backups
  kv-keyspace show events --json | jq -e '.group_by == "/"'
  assert_whole events all
  kv-keyspace empty events --yes
  kv-keyspace show events --json | jq -e '.group_by == "/"'
  assert_exit 2 kv-keyspace alter events --group-by :
  assert_message 'fixed at creation'
  assert_exit 2 kv-keyspace create other --group-by ''
  assert_exit 2 kv-keyspace create other --group-by --strict
  assert_exit 2 kv-keyspace create other --group-fields 2
  assert_exit 2 kv-keyspace create other --group-by / --group-fields 0
  assert_exit 2 kv-keyspace create other --group-by 123456789
  assert_exit 2 kv-keyspace create other --group-by $'\xff'
  assert_exit 1 kv-keyspace show other
}

@test "the segments of a keyspace together have each key once" {
  use_shared_cluster 3 --partitions 16
  local plain=$KV_KEYSPACE
  kv-keyspace create "$plain-events" --group-by / >/dev/null
  # One group needs several pages.
  { events && seq -f $'wide/%05g\tv' 9000; } >all
  local count number
  for KV_KEYSPACE in "$plain" "$plain-events"; do
    kv-put --tsv <all
    for count in 1 3 16 20; do
      for ((number = 1; number <= count; ++number)); do kv-scan --segment "$number/$count"; done |
        LC_ALL=C sort | cmp - all
    done
    assert_equal "$(($(kv-scan --count --segment 1/2) + $(kv-scan --count --segment 2/2)))" "$(wc -l <all)"
    assert_equal "$(kv-scan --unordered --keys --limit 5000 | sort -u | wc -l)" 5000
    assert_equal "$(kv-scan --count --limit 7)" 7
    kv-scan --unordered --from user20 --to user30 | LC_ALL=C sort | cmp - <(grep ^user2 all)
  done
  for count in 0/2 3/2 1 1/0 a/b; do
    assert_exit 2 kv-scan --segment "$count"
    assert_message 'needs I/N'
  done
  assert_exit 2 kv-scan --unordered --reverse
  assert_exit 2 kv-scan --unordered --keyspace none
}

@test "a count prints nothing if too few replicas answer" {
  start_cluster 2 --partitions 2
  kv-keyspace create events --group-by / >/dev/null
  export KV_KEYSPACE=events
  events | kv-put --tsv
  kv-cluster kill 2
  assert_exit 3 kv-scan --count --strict --timeout 1s
  assert_file_empty out
}

@test "kv-bench scans groups" {
  use_shared_cluster 3 --partitions 16
  KV_KEYSPACE+=-events
  kv-keyspace create "$KV_KEYSPACE" --group-by / >/dev/null
  kv-bench --workload load --records 500 --group-size 50 --value-bytes 10
  assert_equal "$(kv-scan --count --prefix bench:000000000003/)" 50
  kv-bench --workload g --records 500 --group-size 50 --seconds 1 --json | jq -e '.operations > 0 and .errors == {} and .missed == 0'
  assert_exit 2 kv-bench --workload g
}
