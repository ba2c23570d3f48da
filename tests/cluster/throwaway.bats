#!/usr/bin/env bats
# kv-cluster with real daemons: beside the settings of another cluster, and after an interruption. package_steps
# runs it beside /etc/kv/kv.toml.

load gateways

teardown() {
  if [[ -n ${other-} ]]; then
    KV_CLUSTER_DIR=$other remove_cluster
  fi
  remove_cluster
}

# Prints settings that name another cluster's endpoint, key and keyspace.
foreign_settings() {
  kv-access new-cluster-key >foreign.key
  printf 'key_file = "%s"\n[client]\nendpoint = "ipc://%s"\nkeyspace = "shop"\n' "$PWD/foreign.key" "$PWD/nobody"
}

# Starts a cluster on TCP, where a wrong key matters, and uses it through everything that has settings.
check_throwaway_cluster() {
  local redis
  port=$(free_port) redis=$(free_port)
  kv-cluster up 1 --partitions 4 --http "$port" --redis "$redis" "$@"
  kv-cluster add --standby
  assert_equal "$(redis-cli -p "$redis" set a 1)" OK
  eval "$(kv-cluster env)"
  assert_exit 0 kv-put greeting hello
  assert_file_empty err
  assert_equal "$(curl -fsS "http://127.0.0.1:$port/v1/default/greeting")" hello
  kv-cluster stop http
  kv-cluster log http | grep -q stopped
}

@test "the user's kv.toml, with the key and keyspace of another cluster, is not used" {
  mkdir -p .config/kv
  foreign_settings >.config/kv/kv.toml
  check_throwaway_cluster --tcp
}

@test "KV_CONFIG, KV_KEY_FILE, KV_KEYSPACE and KV_ENDPOINT of another cluster are not used" {
  foreign_settings >foreign.toml
  export KV_CONFIG=$PWD/foreign.toml KV_KEY_FILE=$PWD/foreign.key KV_KEYSPACE=shop KV_ENDPOINT=ipc://$PWD/nobody
  check_throwaway_cluster --encrypted
}

@test "a client's file of one cluster does not disturb another, and a shell can switch between them" {
  local plain=$KV_CLUSTER_DIR
  other=$(new_cluster_directory)
  KV_CLUSTER_DIR=$other
  start_cluster 1 --partitions 4 --encrypted
  kv-keyspace create shop
  mkdir -p .config/kv
  kv-access add web --role write >web.toml
  mv web.toml .config/kv/kv.toml
  export KV_KEYSPACE=shop
  kv-put name encrypted
  eval "$(kv-cluster env)"
  assert_equal "$KV_KEYSPACE" shop

  KV_CLUSTER_DIR=$plain
  start_cluster 1 --partitions 4 --port "$(free_port)"
  kv-put name plain
  assert_equal "$(kv-get --keyspace default name)" plain

  eval "$(KV_CLUSTER_DIR=$other kv-cluster env)"
  assert_exit 0 kv-get --keyspace shop name
  assert_equal "$(<out)$(<err)" encrypted
  KV_CLUSTER_DIR=$plain
}

@test "settings that belong to no other cluster stay in force" {
  printf '[client]\ntimeout = "47s"\n' >mine.toml
  export KV_CONFIG=$PWD/mine.toml KV_KEYSPACE=app
  start_cluster 1 --partitions 4
  assert_equal "$(kv-config client.timeout client.keyspace | cut -f 2 | sort | xargs)" '47s app'
}

@test "a cluster starts and grows although an up and an add were interrupted" {
  start_cluster 1 --partitions 4
  kv-put greeting hello
  kv-cluster down
  # These are the states that a signal leaves after kv-init, and before a new member has its settings.
  rm "$KV_CLUSTER_DIR/initialised"
  mkdir -p "$KV_CLUSTER_DIR/member-2/data"
  kv-cluster up 1
  assert_equal "$(kv-get greeting)" hello
  kv-cluster add --standby
  assert_equal "$(kv-member --json | jq -c 'map(.member)')" '[1,2]'
}
