#!/usr/bin/env bats
# kv-recover: a recovery from lost voters, and recovery files that are old or meant for other directories.

load drill

all_settings() {
  settings=("$(settings_of 1)" "$(settings_of 2)" "$(settings_of 3)")
}

@test "the only survivor of three members gets its keys back, and can change the map again" {
  start_cluster 3 --partitions 4
  pairs 20 value | kv-put --tsv --w all
  lose_machines 2 3
  recover_members --lost 2,3
  grep 'member 2,3 is declared dead, and can never return' plan
  kv-wait --ready
  assert_holds default 20 value --r 1
  kv-member pause --yes
}

# bats test_tags=faults
@test "new addresses that are applied late do not undo what was agreed meanwhile" {
  start_cluster 3 --partitions 4
  all_settings
  kv-cluster down
  sed 's#member-3/repair"#member-3/moved"#' "${settings[2]}" >moved.toml
  kv-recover plan "${settings[@]:0:2}" moved.toml --output recovery --yes
  kv-cluster start 1
  kv-cluster start 2
  await 60 kv-keyspace create late
  kv-put --keyspace late key value
  kv-cluster down
  cp moved.toml "${settings[2]}"
  assert_exit 2 kv-recover apply recovery "${settings[@]}"
  grep -q 'member 3 is recovered' err
  local member
  for member in 3 2 1; do kv-cluster start "$member"; done
  await 60 kv-get --endpoint "$(endpoint 3 coordinator)" --keyspace late key
}

# bats test_tags=faults
@test "a recovery is for the directories that the plan saw, and for no later ones" {
  start_cluster 3 --partitions 4
  all_settings
  kv-cluster down
  kv-cluster wipe 2
  kv-cluster wipe 3
  kv-recover plan "${settings[@]}" --output recovery --yes
  kv-recover apply recovery "${settings[@]}"
  assert_exit 0 kv-recover apply recovery "${settings[@]}"
  kv-cluster wipe 2
  assert_exit 2 kv-recover apply recovery "${settings[1]}"
  assert_message 'is not the directory whose state was in the plan'
}

@test "a copy's recovery is not applied to the original" {
  start_cluster 1 --partitions 4
  kv-cluster down
  cp -a "$KV_CLUSTER_DIR/member-1" copy
  sed -i "s#$KV_CLUSTER_DIR/member-1#$PWD/copy#" copy/kv.toml
  kv-recover plan copy/kv.toml --new-cluster --output recovery --yes
  assert_exit 2 kv-recover apply recovery "$(settings_of 1)"
  assert_message 'has other endpoints than the plan'
  assert_exit 0 kv-recover apply recovery copy/kv.toml
}
