#!/usr/bin/env bats
# kv-merge: siblings through a filter.

load commands

@test "kv-merge: siblings become what the filter makes of them" {
  use_shared_cluster 3 --partitions 16
  put_siblings cart:7 '["milk","eggs"]' '["bread","eggs"]'
  assert_exit 0 kv-merge cart:7 --with 'jq -sc "add | unique"'
  assert_equal "$(wc -c <out)" 0
  assert_equal "$(wc -c <err)" 0
  kv-get cart:7 | cmp - <(printf '["bread","eggs","milk"]\n')
  # Values that end in a newline get no second one.
  put_siblings tags $'b\na\n' $'c\nb'
  assert_exit 0 kv-merge tags --with 'sort -u'
  kv-get tags | cmp - <(printf 'a\nb\nc\n')
  # Nothing to do: the filter does not run.
  assert_exit 0 kv-merge tags --with 'touch ran; cat'
  assert_file_not_exist ran
  assert_exit 1 kv-merge nothing --with cat
  assert_message 'nothing: no such key'
}

@test "kv-merge: a filter that fails stores nothing, and its status is told" {
  use_shared_cluster 3 --partitions 16
  put_siblings k one two
  kv-get --r all --siblings k >before
  assert_exit 8 kv-merge k --with 'echo part; exit 3'
  assert_message 'kv-merge: k: '
  assert_message 'exit code 3'
  assert_exit 8 kv-merge k --with 'kill -9 $$'
  assert_message 'signal 9'
  assert_exit 8 kv-merge k --with /no/such/program
  assert_exit 2 kv-merge k --with 'cat /dev/zero'
  assert_message 'over the limit'
  kv-get --r all --siblings k | diff - before
  assert_exit 2 kv-merge k
  assert_message '--with'
  assert_exit 2 kv-merge --keyspace nowhere k --with cat
}

@test "kv-merge --files: values of any bytes" {
  use_shared_cluster 3 --partitions 16
  printf 'a\0b' | kv-put --sibling k
  printf 'longer\0\n\0' | kv-put --sibling k
  mkdir tmp
  TMPDIR=$PWD/tmp assert_exit 0 kv-merge k --files --with 'cat "$(ls -S "$@" | head -n 1)"'
  kv-get k | cmp - <(printf 'longer\0\n\0')
  assert_equal "$(ls tmp)" ''
}

@test "kv-merge: who was quicker is merged in turn, and not for ever" {
  use_shared_cluster 3 --partitions 16
  put_siblings k a b
  # While the filter runs for the first time somebody else writes.
  assert_exit 0 kv-merge k --with 'sort -u; [ -e ran ] || { touch ran; kv-put --sibling k c; }'
  kv-get k | cmp - <(printf 'a\nb\nc\n')
  put_siblings k d
  assert_exit 5 kv-merge k --with 'echo >>runs; sort -u | tail -n 5; kv-put --sibling k "$(wc -l <runs)"'
  assert_equal "$(wc -l <runs)" 10
  assert_message 'siblings again after 10 merges'
}

@test "--ttl and --no-expiry also apply to a key with one value, except in an lww keyspace" {
  use_shared_cluster
  local name=$KV_KEYSPACE
  kv-keyspace create "$name-cp" --kind cp
  kv-keyspace create "$name-lww" --lww
  for KV_KEYSPACE in "$name" "$name-cp"; do
    kv-put k v
    kv-merge k --with false --ttl 1h
    kv-get --meta k | jq -e '.expiry != null'
    kv-merge k --with false --no-expiry
    kv-get --meta k | jq -e '.expiry == null'
    assert_equal "$(kv-get k)" v
  done
  KV_KEYSPACE=$name-lww
  kv-put k v
  assert_exit 2 kv-merge k --with false --ttl 1h
  assert_message 'is lww'
}
