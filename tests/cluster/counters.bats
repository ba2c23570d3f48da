#!/usr/bin/env bats
# kv-update --add and --if-present.

load commands

@test "--add counts exactly and keeps the expiry, and --if-present creates no key" {
  use_shared_cluster 1 --partitions 4
  KV_KEYSPACE+=-cp
  kv-keyspace create "$KV_KEYSPACE" --kind cp
  assert_exit 1 kv-update n --with 'touch ran' --if-present
  assert_file_not_exist ran
  seq 20 | xargs -P 5 -I{} kv-update n --add {}
  assert_equal "$(kv-update n --add -0.5 --if-present --print)" 209.5

  echo 41 | kv-put --ttl 1h n
  kv-get --meta n | jq -c '["42\n", .expiry]' >wanted
  kv-update n --add 1
  kv-get --meta n | jq -c '[.value, .expiry]' | diff wanted -
  assert_exit 2 kv-update n --add one
  kv-put n text
  assert_exit 2 kv-update n --add 1
  assert_equal "$(kv-get n)" text
}

@test "--initial-ttl applies only if the update creates the key" {
  use_shared_cluster 1 --partitions 4
  KV_KEYSPACE+=-cp
  kv-keyspace create "$KV_KEYSPACE" --kind cp
  local first
  kv-update n --add 1 --initial-ttl 1h
  first=$(kv-get --meta n | jq -e .expiry)
  kv-update n --add 1 --initial-ttl 1h
  assert_equal "$(kv-get --meta n | jq -c '[.value, .expiry]')" "[\"2\",$first]"
  kv-put lasting 1
  kv-update lasting --add 1 --initial-ttl 1h
  assert_equal "$(kv-get --meta lasting | jq .expiry)" null
  assert_exit 2 kv-update n --add 1 --initial-ttl 1h --ttl 1h
  assert_exit 2 kv-update n --add 1 --initial-ttl 0
  assert_exit 2 kv-update n --initial-ttl 1h
}
