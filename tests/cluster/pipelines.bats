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

@test "kv-del does not take values for keys" {
  use_http 3
  printf '%s\t%s\n' session:1 user:ann user:ann Ann | kv-put --tsv
  kv-scan --prefix session: -0 >pairs
  assert_exit 2 kv-del -0 <pairs
  assert_message --keys
  assert_exit 2 kv-del --keys user:ann
  assert_equal "$(kv-scan --count)" 2
  kv-scan --prefix session: --keys -0 | kv-del --keys -0
  assert_equal "$(kv-scan --keys)" user:ann
}
