#!/usr/bin/env bats
# Backups night after night: incremental ones, mishaps, and the restore of one prefix.

load commands

# load_keys COUNT: with values of 100 bytes.
load_keys() {
  seq -f "k%06g"$'\t'"$(printf '%0100d' 0)" "$1" | kv-put --tsv 2>/dev/null
}

# Backs up the test's keyspace, and prints the backup's path.
back_up() {
  kv-backup --incremental --keyspace "$KV_KEYSPACE" "$@" backups
}

kinds() {
  kv-backup --list backups | awk 'NR > 1 { print $3 }' | xargs
}

# one_percent FIRST: prints every hundredth of 5,000 keys.
one_percent() {
  seq -f 'k%06g' "$1" 100 5000
}

has_keys() {
  [[ $(kv-scan --count) == "$1" ]]
}

@test "thirty nights of changes, deletes and expiries: each equals its dump, and all take little space" {
  use_shared_cluster 1 --partitions 4
  load_keys 5000
  local night paths=()
  for night in {1..30}; do
    one_percent "$night" | sed "s/\$/\t$(printf '%0100d' "$night")/" | kv-put --tsv --ttl 1d
    one_percent $((30 + night)) | kv-del -
    one_percent $((60 + night)) | sed 's/$/\tshort/' | kv-put --tsv --ttl 1ms
    # These change only their siblings, only their expiry, and whether they exist.
    put_siblings cart "$night"
    kv-put --ttl "${night}d" lease same
    kv-put "turn$((night % 2))" x
    kv-del "turn$((1 - night % 2))"
    await 30 has_keys $((5003 - 100 * night))
    paths[night]=$(back_up)
    kv-dump >"dump$night"
  done
  local bytes
  bytes=$(find backups -type f -printf '%i %s\n' | sort -u | awk '{ sum += $2 } END { print sum }')
  ((2 * bytes <= 3 * $(wc -c <dump1))) || fail "$bytes bytes for a dump of $(wc -c <dump1)"
  # No backup needs the directory of another.
  for night in {1..30}; do
    env -u KV_ENDPOINT kv-dump --from "${paths[night]}" | cmp - "dump$night"
    ((night == 30)) || rm -r "${paths[night]}"
  done
  kv-dump --from backups --prefix k001 | cmp - <(kv-dump --prefix k001)
  assert_exit 5 kv-dump --from backups --jsonl
  cmp out <(kv-scan --jsonl)
  kv-keyspace drop "$KV_KEYSPACE" --yes
  kv-restore --from backups
  kv-dump | cmp - dump30
}

@test "a damaged, missing or exchanged link of a chain is reported, and the next backup is a full one" {
  use_shared_cluster 1 --partitions 4
  local value path file
  for value in 1 2 3; do
    kv-put a "$value"
    path=$(back_up)
  done
  kv-put added 1
  file=$path/$KV_KEYSPACE
  assert_exit 2 kv-restore --keyspace "$KV_KEYSPACE" <"$file.2.delta"
  local damage
  for damage in 'cp "$file".{2,1}.delta' 'truncate -s 40 "$file.1.delta"' 'rm "$file.1.delta"'; do
    eval "$damage"
    assert_exit 6 kv-backup --verify backups
    assert_exit 6 kv-dump --from backups
    assert_file_empty out
    assert_exit 6 kv-restore --from backups --keyspace "$KV_KEYSPACE" --prefix a --exact
  done
  has_keys 2
  assert_exit 0 back_up --quiet --keep 2
  grep -q 'warning: .* saved in full: .*1.delta is missing' err
  assert_equal "$(kinds)" 'full incremental incremental full'
  assert_exit 0 back_up --quiet --keep 2
  assert_equal "$(cat out err)" ''
  assert_equal "$(kinds)" 'full incremental'
}

@test "a chain ends when its changes outgrow its base, or when links fail" {
  use_shared_cluster 1 --partitions 4
  back_up
  load_keys 1000
  back_up
  local path elsewhere=$KV_CLUSTER_DIR/$KV_KEYSPACE
  path=$(back_up)
  assert_equal "$(kinds)" 'full incremental full'
  [[ $(stat -c %d .) != $(stat -c %d "$KV_CLUSTER_DIR") ]] || skip 'there is no second file system'
  mv "$path" "$elsewhere"
  ln -s "$elsewhere" "$path"
  assert_exit 0 back_up
  grep -q 'saved in full: .*link' err
  kv-dump --from backups | cmp - <(kv-dump)
}

@test "a prefix that was deleted, overwritten and added to comes back exactly, and nothing else changes" {
  use_shared_cluster 3 --partitions 4
  local kind time base=$KV_KEYSPACE
  for kind in --strict --lww --kind=cp; do
    KV_KEYSPACE=$base${kind/=/}
    kv-keyspace create "$KV_KEYSPACE" "$kind"
    load_keys 300
    back_up
    kv-put --ttl 1h k000150 expires
    [[ $kind != --strict ]] || put_siblings k000151 apple pear
    time=$(back_up --json | jq -r .time)
    kv-dump --prefix k0001 >wanted
    kv-del --prefix k00015 --yes
    printf '%s\twrong\n' k000100 k0001 k0001z k000099 k0002 | kv-put --tsv
    kv-del k000200
    back_up
    kv-scan --meta >before
    local restore=(kv-restore --from backups --as-of "$time" --keyspace "$KV_KEYSPACE" --prefix k0001)
    assert_exit 0 "${restore[@]}" --exact --dry-run
    grep -q '11 to restore, 2 to delete, 89 unchanged$' out
    kv-scan --meta | cmp - before
    "${restore[@]}" --exact
    kv-dump --prefix k0001 | cmp - wanted
    diff <(kv-scan --meta | grep -v ^k0001) <(grep -v ^k0001 before)
    kv-put k0001 new
    assert_exit 0 "${restore[@]}"
    grep -q '0 restored, 0 deleted, 100 unchanged, 1 kept' out
  done
  assert_exit 2 kv-restore --from backups --keyspace "$KV_KEYSPACE" --prefix '' --exact
  assert_exit 2 kv-restore --from backups --exact
  assert_exit 2 kv-restore --from backups --as-of 2020-01-01
}

@test "--keep spares a backup that is being read" {
  use_shared_cluster 1 --partitions 4
  load_keys 5000
  back_up
  # The dump is larger than the pipe, so kv-dump still runs after its first byte.
  kv-dump --from backups | { head -c 1 >/dev/null && back_up --keep 1 && cat >/dev/null; }
  assert_equal "$(kinds)" 'full incremental'
  back_up --keep 1
  assert_equal "$(kinds)" incremental
}

@test "a restore fails if its keyspace is emptied meanwhile, and --resume then begins again" {
  use_shared_cluster 1 --partitions 4
  load_keys 100
  kv-dump >dump
  kv-keyspace empty "$KV_KEYSPACE" --yes
  assert_exit 3 kv-restore --keyspace "$KV_KEYSPACE" --resume at < <(
    head -c -1 dump
    await 30 has_keys 100 >&2
    kv-keyspace empty "$KV_KEYSPACE" --yes >&2
    tail -c 1 dump
  )
  kv-restore --keyspace "$KV_KEYSPACE" --resume at <dump
  has_keys 100
}

@test "a keyspace that is unavailable or dropped does not prevent the backup of the others" {
  start_cluster 3 --partitions 8
  kv-keyspace create cache --n 1
  kv-put account 100
  local whole
  whole=$(kv-backup backups)
  kv-cluster stop 3
  assert_exit 3 kv-backup --incremental --keep 1 --timeout 8s backups
  grep -q -- '--exclude cache' err
  grep -qx 'lacks cache failed' "$(<out)/MANIFEST"
  assert_exit 1 kv-backup --verify backups
  kv-del account
  assert_exit 1 kv-restore --from backups
  assert_equal "$(kv-get account)" 100
  assert_exit 2 kv-dump --from backups --keyspace cache
  assert_message "$whole"
  kv-backup --exclude cache --keep 1 backups
  assert_equal "$(kv-backup --list --json backups | jq -c 'map([.lacks[].reason])')" '[[],["excluded"]]'

  kv-backup --keep 1 backups >path 3>&- &
  local backup=$!
  await 30 test -e backups/.kv-backup-partial/cache.dump
  kv-keyspace drop cache --yes
  wait "$backup"
  grep -qx 'lacks cache dropped' "$(<path)/MANIFEST"
  kv-backup --verify "$whole"
}

@test "a full disk costs no backup but those that --keep would remove" {
  unshare --mount mount -t tmpfs none . 2>/dev/null || skip 'mounts need root'
  use_shared_cluster 1 --partitions 4
  load_keys 3000
  mkdir disk
  # The disk has room for three backups. Each line has a run's exit code, and the backups that are whole then.
  unshare --mount bash >results <<'END'
mount -t tmpfs -o size=1200k none disk
try() {
  kv-backup --quiet --keyspace "$KV_KEYSPACE" "$@" disk
  echo "$?:" $(for each in disk/0*; do kv-backup --verify "$each" | cut -c 11; done)
}
try; try; try; try --keep 7; try --keep 3; try --keep 1; try --incremental
cat /dev/zero >disk/filler
try --keep 1 --incremental
END
  printf '%s\n' '0: 1' '0: 1 2' '0: 1 2 3' '8: 1 2 3' '0: 2 3 4' '0: 5' '0: 5 6' '8: 5 6' | diff - results
}

@test "a full disk does not cost a backup whose data stays because another one is being read" {
  unshare --mount mount -t tmpfs none . 2>/dev/null || skip 'mounts need root'
  use_shared_cluster 1 --partitions 4
  load_keys 3000
  mkdir disk
  unshare --mount bash >results <<'END'
mount -t tmpfs -o size=900k none disk
try() { kv-backup --quiet --keyspace "$KV_KEYSPACE" "$@" disk; }
try; try --incremental; try
kv-dump --from disk/000002* | { head -c 1 >/dev/null; try --keep 1; echo $?; cat >/dev/null; }
ls -d disk/0* | cut -c 11
END
  assert_equal "$(xargs <results)" '8 1 2 3'
}

@test "what root writes into another user's directory belongs to that user" {
  [[ $EUID == 0 ]] || skip 'it needs root'
  use_shared_cluster 1 --partitions 4
  install -d -o nobody backups
  back_up
  back_up
  assert_equal "$(find backups ! -user nobody)" ''
}

# bats test_tags=floods
@test "the memory of a backup, a dump and a restore does not grow with the keys" {
  use_shared_cluster 1 --partitions 4
  local keys
  for keys in 60000 600000; do
    rm -rf backups
    load_keys "$keys"
    back_up
    seq -f 'k%06g' 1 500 "$keys" | kv-del -
    /usr/bin/python3 -c 'import resource, subprocess, sys
subprocess.run(["sh", "-ec", sys.argv[1]], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' 'kv-backup --incremental backups; kv-dump --from backups
      kv-restore --from backups/000001* --keyspace "$KV_KEYSPACE" --exact' >"peak-$keys"
  done
  (($(<peak-600000) < $(<peak-60000) + 8192))
}

@test "backups that read each partition on its own equal an ordered scan, however many keys have changed" {
  start_cluster 4 --partitions 32 --encrypted
  export KV_KEYSPACE=default
  local step
  # pairs STEP: with values of up to 2,000 bytes.
  pairs() { seq 1 "$1" 12000 | awk -v step="$1" '{ printf "k%d\t%0" 1 + $1 * step % 2000 "d\n", $1, step }'; }
  for step in 1 97 3; do
    pairs "$step" | kv-put --tsv 2>/dev/null
    seq -f k%g 5 "$((step + 100))" 12000 | kv-del -
    back_up
    kv-dump --from backups --jsonl | cmp - <(kv-scan --jsonl)
  done
  assert_equal "$(kinds)" 'full incremental incremental'
  kv-dump --prefix k1 | cmp - <(kv-dump --from backups --prefix k1)
  # Only kv-backup has used other coordinators than the first.
  (($(kv-metrics | awk '/^kv_coordinator_scans/ && $2 > 0' | wc -l) > 1))
}

# bats test_tags=faults
@test "--keep works on a file system that keeps open files under hidden names" {
  use_shared_cluster 1 --partitions 4
  mkdir server backups
  bindfs server backups || skip 'FUSE cannot be mounted'
  (
    trap 'umount backups' EXIT
    back_up
    for _ in 1 2 3; do back_up --keep 1; done
    # Such a reader may be on another host, where the lock does not reach.
    { back_up --keep 1 && back_up --keep 1; } 4<"$(echo backups/0*/cluster.map)"
    await 30 eval '[[ -z $(find server -name ".fuse_hidden*") ]]'
    back_up --keep 1
    assert_equal "$(find server -mindepth 1 -maxdepth 1 -type d | wc -l)" 1
  )
}
