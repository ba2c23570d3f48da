#!/usr/bin/env bats
# kv-backup and kv-restore --from: a whole cluster is saved, and made again. A backup has every keyspace, so
# these tests cannot share a cluster.

load commands

keyspaces=(default sessions locks)

fill_cluster() {
  kv-keyspace create sessions --strict --ttl 2h >/dev/null
  kv-keyspace create locks --kind cp --ttl 1h >/dev/null
  local keyspace
  for keyspace in "${keyspaces[@]}"; do
    seq -f $'key-%g\tvalue' 200 | kv-put --keyspace "$keyspace" --tsv 2>/dev/null
    kv-put --keyspace "$keyspace" --ttl 30m short lived
  done
  put_siblings cart apple pear
}

# Settings, values and expiry. N, R and W depend on the cluster's size.
contents() {
  local keyspace
  for keyspace in "${keyspaces[@]}"; do
    kv-keyspace show "$keyspace" --json | jq -c 'with_entries(select(.key | test("name|kind|strict|ttl")))'
    kv-scan --keyspace "$keyspace" --jsonl --siblings | jq -c '[.key, .value]' | sort
    kv-scan --keyspace "$keyspace" --meta --jsonl | jq -c '[.key, .expiry]'
  done
}

@test "a destroyed cluster is restored onto a smaller one, and an old client file works" {
  start_cluster 3 --partitions 8 --encrypted
  fill_cluster
  kv-access add shop --role write --keyspace-only sessions >shop.toml
  contents >before
  kv-backup backups >path
  cp -p "$KV_KEY_FILE" cluster.key
  kv-cluster down --purge
  assert_exit 0 kv-backup --verify backups
  assert_equal "$(<out)" "$(<path)"

  mkdir -p "$KV_CLUSTER_DIR"
  cp -p cluster.key "$KV_CLUSTER_DIR"
  start_cluster 2 --partitions 4 --encrypted
  kv-cluster down
  cp -p cluster.key "$KV_KEY_FILE"
  start_cluster 2
  assert_exit 0 kv-restore --from backups --dry-run
  grep -q 'keyspace locks is created (cp, N=2, ttl 1h); the backup has N=3' out
  assert_exit 2 kv-scan --keyspace locks
  assert_exit 0 kv-restore --from backups
  contents | diff before -

  local shop=(env -u KV_KEY_FILE KV_CONFIG=shop.toml)
  assert_equal "$("${shop[@]}" kv-get --keyspace sessions short)" lived
  assert_exit 7 "${shop[@]}" kv-get short

  # A second run changes nothing.
  assert_exit 0 kv-restore --from backups --yes
  contents | diff before -
}

is_writing() {
  [[ -n $(find backups -mindepth 2 -name '*.dump' -not -path "$(<path)/*") ]]
}

@test "a backup that is killed or fails leaves the last one whole, and --keep rotates" {
  start_cluster 1 --partitions 4
  fill_cluster
  kv-backup --keep 1 backups >path
  kv-cluster pause 1 kv-node
  kv-backup --keep 1 backups 3>&- &
  await 30 is_writing
  assert_exit 2 kv-backup backups
  kill -KILL $!
  wait $! || true
  await_message 3 'no backup was made' kv-backup --keep 1 --timeout 500ms backups
  kv-cluster resume 1 kv-node
  assert_equal "$(kv-backup --verify backups)" "$(<path)"

  mkdir backups/notes
  kv-backup --keep 2 backups >second
  kv-backup --keep 2 backups >third
  assert_equal "$(printf '%s\n' backups/*)" "$(cat second third; printf '%s\n' backups/{LOCK,notes})"
}

@test "a damaged backup is refused before anything is changed" {
  start_cluster 1 --partitions 4
  fill_cluster
  kv-backup backups >path
  kv-keyspace drop locks --yes
  local file
  for file in "$(<path)"/*; do
    cp "$file" whole
    printf 'X' | dd of="$file" bs=1 seek=40 conv=notrunc status=none
    assert_exit 6 kv-backup --verify backups
    assert_exit 6 kv-restore --from backups
    cp whole "$file"
  done
  assert_exit 2 kv-scan --keyspace locks
  assert_exit 2 kv-restore --from nowhere
}

@test "a resumed restore fails as long as keys are refused, and skips nothing in an empty keyspace" {
  start_cluster 1 --partitions 4
  kv-put a small
  head -c 2000 /dev/zero | kv-put b
  kv-backup backups
  kv-cluster down --purge
  start_cluster 1 --partitions 4 --set value_bytes_max=1000
  assert_exit 2 kv-restore --from backups --resume progress --yes
  assert_exit 2 kv-restore --from backups --resume progress --yes
  kv-cluster down --purge
  start_cluster 1 --partitions 4
  kv-restore --from backups --resume progress --yes
  assert_equal "$(kv-scan --keys)" $'a\nb'
}

@test "an unfinished restore is not saved, chosen or resumed as if it were complete" {
  start_cluster 1 --partitions 4 --set value_bytes_max=3000
  kv-keyspace create shop
  kv-put --keyspace shop a small
  head -c 2000 /dev/zero | kv-put --keyspace shop b
  kv-backup backups >good
  kv-backup others >other
  kv-keyspace drop shop --yes
  # The restore stores only the small value.
  kv-cluster stop 1
  sed -i '/value_bytes_max/s/3000/1000/' "$KV_CLUSTER_DIR"/member-1/kv.toml
  kv-cluster start 1
  kv-wait --ready
  assert_exit 2 kv-restore --from backups --resume progress --yes
  assert_equal "$(grep -c -- --yes err)" 0

  assert_exit 3 kv-dump --keyspace shop
  assert_message 'kv-keyspace alter shop --bytes-max'
  assert_exit 3 kv-backup backups --keep 1
  grep -q 'restore of keyspace shop is unfinished' err
  kv-backup --verify "$(<good)"
  assert_exit 2 kv-restore --from backups --yes
  assert_message "$(<good)"
  assert_exit 2 kv-restore --from others --resume progress --yes
  assert_message "$(<good), not with $(<other)"
  assert_exit 2 kv-restore --from "$(<good)/shop.dump"
  assert_message "<$(<good)/shop.dump"

  kv-cluster stop 1
  sed -i '/value_bytes_max/d' "$KV_CLUSTER_DIR"/member-1/kv.toml
  kv-cluster start 1
  kv-wait --ready
  kv-restore --from "$(<good)" --resume progress --yes
  assert_equal "$(kv-scan --keyspace shop --count) $(echo progress*)" '2 progress*'
  kv-keyspace show shop --json | jq -e '(.bytes_max // 0) == 0'
  kv-backup backups
}

@test "a restore keeps a size limit that is set while it runs" {
  start_cluster 1 --partitions 4
  kv-keyspace create shop --bytes-max 1GiB
  kv-put --keyspace shop a 1
  kv-backup backups
  kv-keyspace drop shop --yes
  # The restore waits for a reader of this file, after it has created the keyspace and before its keys.
  mkfifo progress.shop.keys.from.new
  kv-restore --from backups --keyspace shop --resume progress 3>&- &
  local restore=$!
  await 30 kv-keyspace show shop
  kv-keyspace alter shop --bytes-max 5GiB
  cat progress.shop.keys.from.new
  wait "$restore"
  assert_equal "$(kv-get --keyspace shop a)" 1
  kv-keyspace show shop --json | jq -e '.bytes_max == 5368709120'
}

@test "one keyspace is restored alone, and never into one of another kind that has keys" {
  start_cluster 1 --partitions 4
  fill_cluster
  kv-backup backups >path
  kv-keyspace drop locks --yes
  kv-keyspace drop sessions --yes
  assert_exit 2 kv-restore --keyspace locks <"$(<path)/locks.dump"
  grep -q -- '--kind, --ttl and --group-by' err
  kv-keyspace create locks
  kv-put --keyspace locks mine 1
  assert_exit 2 kv-restore --from backups --keyspace locks
  assert_message 'drop it first'
  kv-del --keyspace locks mine
  assert_exit 0 kv-restore --from backups --keyspace locks --resume progress
  grep -q 'into keyspace locks' err
  assert_equal "$(kv-keyspace show locks --json | jq -r .kind)" cp
  assert_equal "$(kv-scan --keyspace locks --count)" 201
  kv-keyspace alter locks --ttl 5h
  kv-restore --from backups --keyspace locks --keep-existing
  kv-keyspace show locks | grep -q 5h
  assert_exit 2 kv-scan --keyspace sessions
}
