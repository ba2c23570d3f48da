#!/usr/bin/env bats
# An answer or a backup has every acknowledged write, or it is an error.

load commands

coordinator() {
  echo "ipc://$KV_CLUSTER_DIR/member-$1/coordinator"
}

# put_many PREFIX
put_many() {
  seq -f "$1%g"$'\tv' 200 | kv-put --tsv --timeout 20s
}

saved_keys() {
  kv-dump --from "$1" --jsonl | wc -l
}

@test "a backup has the writes that are still hints, and is incomplete without two members" {
  start_cluster 5 --partitions 8
  KV_ENDPOINT=$(coordinator 3)
  put_many old
  for member in 1 2 3 4 5; do kv-cluster stop "$member" kv-repair; done
  kv-cluster kill 1 kv-node
  kv-cluster kill 2 kv-node
  put_many new
  kv-cluster start 1 kv-node
  kv-cluster start 2 kv-node
  # Member 3 may have the only copy of a write that is not a hint.
  kv-cluster kill 3 kv-node
  await 30 kv-backup --quiet --keep 1 --timeout 1s backups
  assert_equal "$(saved_keys backups)" 400
  kv-backup --verify backups >complete

  kv-cluster kill 4 kv-node
  # On a busy machine, the members that have just started may not count or answer within the second.
  names_both() { assert_exit 3 kv-dump --timeout 1s && assert_message 'members 3, 4 could not be read'; }
  await 60 names_both
  assert_exit 3 kv-backup --quiet --keep 1 --timeout 1s backups
  assert_message 'the backup of keyspace default is incomplete'
  assert_exit 1 kv-backup --verify backups
  assert_exit 0 kv-backup --list backups
  grep 'default:incomplete' out
  assert_exit 0 kv-backup --quiet --r 1 --incremental --keep 1 backups
  assert_equal "$(kv-backup --list --json backups | jq -c 'map(.keyspaces[0].complete)')" '[true,false]'
  assert_exit 0 kv-backup --verify "$(<complete)"
  assert_exit 2 kv-restore --from backups --keyspace default --exact
  assert_message 'is incomplete'

  kv-dump --r 1 >part
  kv-cluster start 3
  kv-cluster start 4
  assert_exit 1 kv-dump --from backups --jsonl
  assert_exit 1 kv-dump --from backups
  mv out copy
  for dump in part copy; do
    assert_exit 1 kv-restore --keyspace default --timeout 20s <"$dump"
    grep 'the dump is incomplete' err
  done
}

@test "kv-backup --sloppy saves what one of three members has, and marks it" {
  start_cluster 3 --partitions 4
  kv-put --w 3 k v
  kv-keyspace create bank --kind cp --transactions
  kv-cluster kill 2
  kv-cluster kill 3
  assert_exit 0 timeout 50 kv-backup --sloppy --timeout 1s backups
  assert_exit 1 kv-dump --from backups --jsonl
  assert_equal "$(wc -l <out)" 1
  assert_exit 1 kv-backup --verify backups
}

@test "a data centre without replicas refuses scans, watches and prefix deletes, but can dump" {
  start_cluster 2 --dc 2 --partitions 4
  kv-keyspace create app --placement dc1=1 --r local-quorum --w local-quorum
  export KV_KEYSPACE=app
  KV_ENDPOINT=$(coordinator 1) put_many key
  KV_ENDPOINT=$(coordinator 2)
  local text="no copies in this coordinator's data centre"
  assert_exit 2 kv-scan --count
  assert_message "$text"
  assert_exit 2 timeout 20 kv-watch --prefix key
  assert_message "$text"
  assert_exit 2 kv-del --prefix key --yes
  assert_message "$text"
  kv-backup --quiet backups
  assert_equal "$(saved_keys backups)" 200
}

@test "a member without its kv-gossip enforces what the others have decided" {
  start_cluster 3 --encrypted --partitions 4
  kv-keyspace create old
  kv-access add web --role write >web.toml
  local third=${KV_ENDPOINT##*,}
  web() { env -u KV_KEY_FILE -u KV_ENDPOINT "$1" --config web.toml --endpoint "$third" "${@:2}"; }
  web kv-put k v
  kv-cluster stop 3 kv-gossip
  kv-access alter web --role read --timeout 20s
  assert_exit 7 web kv-put k w
  kv-keyspace drop old --yes --timeout 20s
  assert_exit 2 web kv-get --keyspace old k
  assert_equal "$(web kv-get --r all k)" v
  kv-access remove web --timeout 20s
  assert_exit 7 web kv-get k
}

@test "a key that is revoked while a coordinator is paused fails on an open connection" {
  start_cluster 3 --encrypted --partitions 4
  kv-access add web --role write >web.toml
  mkfifo records
  env -u KV_KEY_FILE -u KV_ENDPOINT KV_ROUTING=false kv-put --config web.toml --endpoint "${KV_ENDPOINT##*,}" \
    --tsv --timeout 20s <records 3>&- &
  local writer=$! status=0
  exec 5>records
  printf 'before\tv\n' >&5
  await 20 kv-get before
  kv-cluster kill 3 kv-gossip 5>&-
  kv-cluster pause 3 kv-coordinator
  kv-access remove web --timeout 20s
  seq -f $'after%g\tv' 200 >&5
  kv-cluster resume 3 kv-coordinator
  exec 5>&-
  wait "$writer" || status=$?
  assert_equal "$(kv-scan --keys --r all)" before
  assert_equal "$status" 7
}

@test "equal siblings at the limit are counted by kv-scan --meta, and resolved by kv-merge" {
  use_shared_cluster
  for _ in {1..100}; do kv-put --sibling state online; done
  assert_exit 2 kv-put --sibling state online
  assert_equal "$(kv-get state)" online
  assert_equal "$(kv-scan --meta | cut -f 5)" 100
  kv-merge --w all state --with false
  assert_equal "$(kv-scan --meta | cut -f 5)" 1
  kv-put --sibling state online
  assert_equal "$(kv-get state)" online
}

@test "a key with more siblings than a put may add is restored" {
  start_cluster 2 --partitions 1
  kv-keyspace alter default --w 1
  for member in 1 2; do
    kv-cluster kill $((3 - member)) kv-node
    kv-cluster start "$member" kv-node
    for i in {1..55}; do kv-put --timeout 20s --sibling cart "$member.$i"; done
  done
  kv-cluster start 1 kv-node
  kv-wait --settled --timeout 60s
  kv-dump >dump
  kv-put --w all cart mistake
  kv-restore --keyspace default <dump
  kv-dump | cmp - dump
  assert_equal "$(kv-get --siblings --jsonl cart | wc -l)" 110
  assert_exit 2 kv-put --sibling cart more
}

@test "a transaction is refused if its keys have too large values, and leaves no lock" {
  start_cluster 1 --partitions 4
  kv-keyspace create files --kind cp --transactions
  export KV_KEYSPACE=files KV_TIMEOUT=60s
  head -c 1000000 /dev/zero | tr '\0' x >value
  for i in {1..40}; do kv-put "file:$i" <value; done
  deletes() { seq -f '{"key": "file:%g", "delete": true}' "$@"; }
  assert_exit 2 kv-txn --jsonl < <(deletes 40)
  assert_message 'the present values of its keys are over the limit of 33554432 bytes for a transaction'
  assert_equal "$(kv-scan --count)" 40
  # Ten of these keys exceed their even share of the limit, but all of them fit.
  deletes 31 130 | kv-txn --jsonl
  assert_equal "$(kv-scan --count)" 30
}
