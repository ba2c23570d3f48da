#!/usr/bin/env bats
# Read-only and protected keyspaces. tests/upgrade_test tries them with the released commands.

load commands

teardown() {
  [[ -z ${old_cluster-} ]] || { KV_CLUSTER_DIR=$old_cluster kv-cluster down --purge && rm -rf "$old_cluster"; }
  remove_cluster
}

@test "a read-only keyspace refuses writes at every coordinator, and --resume retries them" {
  use_shared_cluster 3 --partitions 4
  local kind endpoint
  for kind in ap cp; do
    KV_KEYSPACE+=-$kind
    kv-keyspace create "$KV_KEYSPACE" --kind "$kind"
    kv-put a 1
    kv-keyspace alter "$KV_KEYSPACE" --read-only --json | jq -e .read_only
    for endpoint in ${KV_ENDPOINT//,/ }; do
      assert_exit 7 kv-put --endpoint "$endpoint" a 2
      assert_exit 7 kv-del --endpoint "$endpoint" a
      assert_message --read-write
    done
    assert_exit 2 kv-keyspace empty "$KV_KEYSPACE" --yes
    assert_exit 7 kv-put --csv --resume "$kind" <<<'a,3'
    assert_equal "$(kv-get a)" 1
    kv-keyspace alter "$KV_KEYSPACE" --read-write
    kv-put --csv --resume "$kind" <<<'a,3'
    assert_equal "$(kv-get a)" 3
  done
}

@test "--read-only fails while a coordinator is silent, and no write is stored after it has succeeded" {
  start_cluster 3 --partitions 4
  kv-cluster pause 3 kv-coordinator
  assert_exit 4 kv-keyspace alter default --read-only --timeout 8s
  grep -q 'member 3 has not confirmed' err
  kv-cluster resume 3 kv-coordinator
  kv-keyspace alter default --read-write
  kv-wait --ready

  local writer
  seq -f $'k%g\tvalue' 100000 | kv-put --tsv 2>summary 3>&- &
  writer=$!
  await 60 kv-get k1000
  kv-keyspace alter default --read-only
  kv-dump >frozen
  wait "$writer" || true
  kv-wait --settled
  kv-dump | cmp - frozen
  grep -q "stored $(kv-scan --count)," summary
}

@test "a protected keyspace cannot be dropped or emptied, also after a restart or a restore" {
  start_cluster 1 --partitions 4
  kv-keyspace alter default --protect
  kv-put a 1
  kv-backup backups
  kv-cluster restart 1
  kv-wait --ready
  assert_exit 2 kv-keyspace drop default --yes
  assert_exit 2 kv-keyspace empty default --yes
  assert_message --unprotect
  kv-keyspace alter default --unprotect
  kv-keyspace drop default --yes
  kv-restore --from backups
  assert_exit 2 kv-keyspace drop default --yes
  assert_equal "$(kv-get a)" 1
}

# Prints the commands of the recipe, one on each line.
recipe() {
  sed -n '/^## Move to a new cluster/,/^## [^M]/s/^       //p' "$BATS_TEST_DIRNAME/../../docs/backups.md"
}

@test "the recipe for a move copies the changes and deletes that follow the first copy" {
  old_cluster=$(new_cluster_directory)
  (
    export KV_CLUSTER_DIR=$old_cluster
    KV_TEST_PAUSES='' start_cluster 1 --partitions 4
    printf '[client]\nendpoint = "%s"\n' "$KV_ENDPOINT" >old.toml
  )
  start_cluster 1 --partitions 8
  printf '[client]\nendpoint = "%s"\n' "$KV_ENDPOINT" >new.toml
  unset KV_ENDPOINT
  export KV_CONFIG=old.toml
  kv-keyspace create counters --kind cp
  kv-put gone 1
  recipe | head -n 3 | bash -e
  kv-del gone
  kv-update --keyspace counters visits --add 7
  recipe | tail -n +4 | bash -e
  assert_exit 7 kv-put late 1
  KV_CONFIG=new.toml
  assert_exit 1 kv-get gone
  assert_equal "$(kv-update --keyspace counters visits --add 1 --print)" 8
}
