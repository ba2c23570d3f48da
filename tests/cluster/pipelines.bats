#!/usr/bin/env bats
# Pipelines do no harm if a stage fails, if data looks like an instruction, or if another client writes meanwhile.

load http

@test "a failed stage of a filter stores nothing" {
  use_http 3
  kv-put k a && kv-put --sibling k b
  assert_exit 8 kv-merge k --with 'false | echo erased'
  assert_exit 8 kv-merge k --files --with 'grep c "$@" | wc -l'
  assert_equal "$(kv-get --siblings k | wc -l)" 2
  export KV_KEYSPACE=$cp
  kv-put k kept
  assert_exit 8 kv-txn k --with 'false | echo "{\"k\":null}"'
  assert_exit 8 kv-update k --with 'gunzip | gzip'
  grep -q "head .* grep " err
  assert_equal "$(kv-get k)" kept
}
