#!/usr/bin/env bats
# Disk space comes back while another client keeps writing, and a keyspace can be kept from taking all of it.

load gateways

# Starts a client that keeps storing one small key in the keyspace `default`. With `may-fail` its puts may be refused.
keep_writing() {
  while [[ ! -e stop && -d $KV_CLUSTER_DIR ]]; do
    kv-put --keyspace default --timeout 60s heartbeat x 2>>writer.log || [[ -n ${1-} ]] || touch writer-failed
    sleep 0.1 # This paces the client; nothing waits for it.
  done 3>&- &
  writer=$!
}

stop_writing() {
  touch stop
  wait "$writer"
  [[ ! -e writer-failed ]] || fail "the other client has failed: $(<writer.log)"
}

# pages COUNT [PREFIX]: prints keys with random values of 100 kB.
pages() {
  head -c $(($1 * 75000)) /dev/urandom | base64 -w 100000 | awk -v prefix="${2-page:}" '{ print prefix NR "\t" $0 }'
}

# at_most FIELD NUMBER: no member that answers has more in this field of kv-status.
at_most() {
  kv-status --json | jq -e --argjson most "$2" "[.members[].$1 | values] | length > 0 and max <= \$most" >/dev/null
}

status_has() {
  kv-status >status.txt 2>&1
  grep -q "$1" status.txt
}

metric_sum() {
  kv-metrics | awk -v name="$1{" 'index($1, name) == 1 { sum += $NF } END { printf "%.0f\n", sum }'
}

# Stores pages until the disk of member 1 is full.
fill() {
  local batch=0
  until kv-status --json | jq -e '.members[0].disk_is_full' >/dev/null; do
    ((++batch < 200)) || fail 'the disk does not fill'
    pages 20 "page:$batch:" | kv-put --tsv --timeout 2s 2>/dev/null || true
  done
}

@test "more expired cp keys than one list holds are all purged, by the coordinators of all members" {
  start_cluster 4 --partitions 2
  kv-keyspace create sessions --kind cp
  keep_writing
  seq -f $'session:%g\tv' 20000 | kv-put --tsv --ttl 1s --keyspace sessions --timeout 60s
  kv-put --keyspace sessions kept v
  await 200 at_most keys 40
  stop_writing
  assert_equal "$(kv-scan --keyspace sessions --tsv)" $'kept\tv'
  (($(kv-metrics | grep -cE '^kv_coordinator_gets\{.*\} [0-9]{4}') >= 2)) || fail 'one coordinator has run all rounds'
}

@test "a few large expired values among many small keys are purged, also if they expire after a restart" {
  start_cluster 1 --partitions 4
  seq -f $'user:%g\tv' 5000 | kv-put --tsv --timeout 60s
  kv-cluster stop 1 kv-repair
  pages 300 | kv-put --tsv --ttl 2s --timeout 60s
  kv-cluster restart 1 kv-node
  keep_writing
  await 60 status_has 'purge: waits for a kv-repair to run'
  kv-cluster start 1 kv-repair
  await 120 at_most disk_bytes 12000000
  stop_writing
  assert_equal "$(kv-scan --count)" 5001
}

@test "deleted and shortened values leave the disk" {
  start_cluster 1 --partitions 4
  pages 600 | kv-put --tsv --timeout 60s
  kv-wait --idle --timeout 60s
  keep_writing
  seq -f 'page:%g' 300 | kv-del --timeout 60s -
  await 120 at_most disk_bytes 42000000
  seq -f $'page:%g\tshort' 301 600 | kv-put --tsv --timeout 60s
  await 120 at_most disk_bytes 15000000
  stop_writing
  assert_equal "$(kv-scan --prefix page: --tsv | grep -c short)" 300
}

is_removed() { kv-cluster log 1 kv-node | grep -q dropped_keyspaces_removed; }

@test "emptying a small keyspace neither reads nor rewrites the others" {
  start_cluster 1
  kv-keyspace create scratch
  kv-bench --workload load --records 60000 --clients 64 --timeout 60s >/dev/null
  seq -f $'k%g\tv' 500 | kv-put --tsv --keyspace scratch --timeout 60s
  kv-wait --idle --timeout 120s
  bytes_read() { awk '$1 == "rchar:" { print $2 }' "/proc/$(kv-cluster pids | awk '$2 == "kv-node" { print $3 }')/io"; }
  local before tables=("$KV_CLUSTER_DIR"/member-1/data/node/*.sst)
  before=$(bytes_read)
  keep_writing
  kv-keyspace empty scratch --yes
  await 60 is_removed
  stop_writing
  kv-wait --idle --timeout 120s
  (($(bytes_read) - before < 3000000)) || fail "it has read $(($(bytes_read) - before)) bytes"
  ls "${tables[@]}" >/dev/null || fail 'it has rewritten tables'
  assert_equal "$(kv-status --json | jq '.members[0].keys')" 60001
}

@test "with one member of five down, expired values still leave, and so do cp keys that it has no replica of" {
  start_cluster 5 --partitions 16 --encrypted
  kv-keyspace create sessions --kind cp
  kv-cluster kill 5
  keep_writing
  seq -f $'session:%g\tv' 2000 | kv-put --tsv --keyspace sessions --timeout 60s
  pages 400 | kv-put --tsv --ttl 1s --timeout 60s
  seq -f 'session:%g' 2000 | kv-del --keyspace sessions --timeout 60s -
  has_freed() { (($(metric_sum kv_node_values_stripped_total) >= 800 && $(metric_sum kv_node_purged) >= 1000)); }
  await 120 has_freed
  await 60 status_has 'purge: waits for member 5'
  kv-put late hinted
  kv-cluster start 5
  stop_writing
  kv-wait --settled --timeout 120s
  kv-repair-now --reclaim --timeout 120s
  at_most keys 2
  assert_equal "$(kv-scan --keys --r all | xargs)" 'heartbeat late'
  assert_equal "$(kv-scan --count --keyspace sessions)" 0
}

@test "kv-status shows the reclaimable space, and kv-repair-now --reclaim frees even a little" {
  start_cluster 3 --partitions 4
  pages 300 | kv-put --tsv --w all --timeout 60s
  kv-wait --idle --timeout 60s
  at_most reclaimable_bytes 100000
  keep_writing
  seq -f 'page:%g' 30 | kv-del --w all --timeout 60s -
  is_shown() { ! at_most reclaimable_bytes 2500000; }
  await 60 is_shown
  status_has ' RECLAIMABLE '
  kv-repair-now --reclaim --json --timeout 120s >freed
  jq -e 'length == 3 and all(.bytes_before - .bytes_after > 2000000)' freed || fail "$(<freed)"
  at_most keys 271
  at_most reclaimable_bytes 300000

  kv-cluster kill 3
  kv-del page:31 --timeout 60s
  assert_exit 3 kv-repair-now --reclaim --timeout 120s
  grep -q 'their purge waits for member 3' err
  stop_writing
  assert_exit 2 kv-repair-now --reclaim --verify
}

@test "a full disk is freed although no merge fits on it" {
  start_cluster 1 --partitions 4 --set node.memory=128MiB
  use_small_disk 1 200m
  keep_writing may-fail
  fill
  local before kept
  before=$(kv-status --json | jq '.members[0].disk_bytes')
  kv-scan --keys --prefix page: >keys
  awk 'NR % 3 == 0' keys | kv-del --timeout 60s -
  kept=$(awk 'NR % 3 != 0' keys | wc -l)
  kv-repair-now --reclaim --timeout 200s
  at_most disk_bytes $((before * 3 / 4))
  await 60 kv-put --timeout 1s after v 2>/dev/null
  stop_writing
  assert_equal "$(kv-scan --count --prefix page:)" "$kept"
}

# leave_free MEMBER MIB: fills the disk of use_small_disk with another file.
leave_free() {
  local disk
  disk=/proc/$(kv-cluster pids | awk -v member="$1" '$1 == member && $2 == "kv-node" { print $3 }')/root
  disk+=$KV_CLUSTER_DIR/member-$1/data/node
  fallocate -l $(($(stat -f -c '%a * %S' "$disk") - ($2 << 20))) "$disk/filler"
}

@test "values that a full member has missed expire on all members, and its own old ones leave" {
  start_cluster 3 --partitions 4
  use_small_disk 1 250m
  kv-keyspace create sessions --kind cp
  pages 200 | kv-put --tsv --w all --timeout 60s
  pages 200 | kv-put --tsv --keyspace sessions --timeout 60s
  kv-wait --idle --timeout 60s
  leave_free 1 12
  await 60 status_has 'takes deletes only'
  for keyspace in default sessions; do
    pages 300 | kv-put --tsv --ttl 1s --keyspace "$keyspace" --timeout 60s
  done
  is_reclaimed() { kv-repair-now --reclaim --timeout 60s && at_most disk_bytes 10000000; }
  await 180 is_reclaimed
  await 60 kv-put --w all --timeout 1s after v
}

@test "five equal disks fill up and are emptied, and every get and complete backup is right" {
  start_cluster 5 --partitions 16 --encrypted
  for member in 1 2 3 4 5; do use_small_disk "$member" 160m; done
  "$BATS_TEST_DIRNAME/fill_disks.py" backups
}

@test "a transaction whose locks would fill the disks is refused, and leaves none" {
  start_cluster 3 --partitions 4
  use_small_disk 1 300m
  use_small_disk 2 300m
  kv-keyspace create pages --kind cp --transactions
  export KV_KEYSPACE=pages
  pages 600 | kv-put --tsv --timeout 60s
  kv-wait --idle --timeout 60s
  leave_free 1 30
  leave_free 2 30
  has_noticed() { (($(kv-metrics | awk '/^kv_node_disk_free_bytes/ && $NF < 4e7' | wc -l) == 2)); }
  await 60 has_noticed
  seq -f '{"key": "page:%g", "delete": true}' 600 >deletes
  assert_exit 3 kv-txn --jsonl --timeout 10s <deletes
  assert_equal "$(kv-scan --count --timeout 60s)" 600
  head -n 2 deletes | kv-txn --jsonl --timeout 60s
  seq -f 'page:%g' 600 | kv-del --timeout 60s -
  await 120 kv-put --timeout 1s after v
  assert_equal "$(kv-scan --keys --timeout 60s)" after
}

@test "a keyspace at its size limit refuses only writes that add data, and the other keyspaces work" {
  start_cluster 4 --partitions 8 --encrypted
  keep_writing
  local kind
  for kind in ap cp; do
    kv-keyspace create "$kind" --kind "$kind" --bytes-max 2MB
    export KV_KEYSPACE=$kind KV_TIMEOUT=60s
    kv-put counter 10
    local stored=0
    while pages 1 | cut -f 2 | kv-put "page:$stored" 2>err; do ((++stored < 40)) || fail 'there is no limit'; done
    ((stored >= 10)) || fail "only $stored pages were stored"
    grep -q "keyspace $kind has reached its size limit of 2000000 bytes: .* --bytes-max" err
    kv-keyspace alter "$kind" --bytes-max 1kB
    assert_exit 7 kv-put new v
    assert_exit 7 kv-put counter 100
    assert_exit 1 kv-get new
    kv-put counter 9
    kv-del page:0
    kv-keyspace show "$kind" --json | jq -e '.bytes_max == 1000 and .limit_used_ratio > 1'
    status_has "trouble: keyspace $kind has reached its size limit"
    kv-metrics | grep -q "^kv_keyspace_limit_used_ratio{keyspace=\"$kind\"}"
    kv-keyspace empty "$kind" --yes
    kv-put new v
    kv-keyspace show "$kind" --json | jq -e '.bytes_max == 1000'
    kv-keyspace alter "$kind" --bytes-max 0
    pages 30 | kv-put --tsv
  done
  stop_writing
  assert_exit 2 kv-keyspace alter ap --bytes-max much
}

@test "at a size limit, transactions are refused whole, kv-http answers 507, and kv-redis OOM" {
  local http redis
  http=$(free_port) redis=$(free_port)
  start_cluster 3 --partitions 4 --http "$http" --redis "$redis"
  export KV_KEYSPACE=redis KV_TIMEOUT=60s
  redis-cli -p "$redis" rpush list a b c
  kv-put ann 100
  kv-put bob 100
  kv-keyspace alter redis --bytes-max 10
  assert_exit 7 kv-txn ann bob --with 'jq ".ann = \"0\" | .bob = \"2000\""'
  assert_equal "$(kv-get --snapshot ann bob | xargs)" 'ann 100 bob 100'
  kv-txn ann bob --with 'jq ".ann = \"50\" | .bob = \"150\""'
  assert_equal "$(curl -s -o body -w '%{http_code}' -X PUT -d v "localhost:$http/v1/redis/new")" 507
  grep -q 'size limit' body
  [[ $(redis-cli -p "$redis" set new v) == 'OOM keyspace redis has reached its size limit'* ]]
  [[ $(redis-cli -p "$redis" rpush list d) == OOM* ]]
  assert_equal "$(redis-cli -p "$redis" lpop list)" a
  assert_equal "$(redis-cli -p "$redis" expire list 1000)" 1
  assert_equal "$(redis-cli -p "$redis" del list)" 1
  # Pipelined commands for one key would share a put.
  printf '%s\r\n' 'SET ann 123456' 'DEL ann' 'SET ann 123456' | redis-cli -p "$redis" --pipe >replies 2>&1 || true
  grep -q 'errors: 2, replies: 3' replies
  assert_exit 1 kv-get ann
}

@test "a backup keeps the size limit, and its restore is not stopped by it" {
  start_cluster 1 --partitions 4
  export KV_KEYSPACE=logs KV_TIMEOUT=60s
  kv-keyspace create logs
  pages 20 | kv-put --tsv
  kv-keyspace alter logs --bytes-max 1MiB
  unset KV_KEYSPACE
  kv-backup backups
  kv-keyspace drop logs --yes
  kv-restore --from backups
  assert_equal "$(kv-scan --count --keyspace logs)" 20
  kv-keyspace show logs --json | jq -e '.bytes_max == 1048576'

  kv-keyspace empty logs --yes
  assert_exit 7 kv-restore --from backups
  grep -q 'raise it with kv-keyspace alter' <(tail -n 1 err)
  kv-keyspace alter logs --bytes-max 1GiB
  kv-restore --from backups --yes
  assert_equal "$(kv-scan --count --keyspace logs)" 20
  kv-keyspace show logs --json | jq -e '.bytes_max == 1073741824'
}

@test "a repeated restore gives the keyspaces that it has begun their size limit and protection" {
  start_cluster 1 --partitions 4
  export KV_TIMEOUT=60s
  local name
  for name in default logs; do
    [[ $name == default ]] || kv-keyspace create "$name"
    kv-put --keyspace "$name" a small
    head -c 2000 /dev/zero | kv-put --keyspace "$name" b
    kv-keyspace alter "$name" --bytes-max 1GiB --protect
  done
  kv-backup backups
  kv-cluster down --purge
  # The first run stores only the small values.
  start_cluster 1 --partitions 4 --set value_bytes_max=1000
  assert_exit 2 kv-restore --from backups
  kv-cluster stop 1
  sed -i '/value_bytes_max/d' "$KV_CLUSTER_DIR"/member-1/kv.toml
  kv-cluster start 1
  kv-wait --ready
  assert_exit 0 kv-restore --from backups --yes
  for name in default logs; do
    assert_equal "$(kv-scan --count --keyspace "$name")" 2
    kv-keyspace show "$name" --json | jq -e '.bytes_max == 1073741824 and .protected'
  done
}

@test "at a size limit, a delete makes room although a member is down, and so does that of a restore" {
  start_cluster 4 --partitions 4 --encrypted
  export KV_KEYSPACE=small KV_TIMEOUT=60s
  kv-keyspace create small
  # The records are so small that their tombstones take nearly as much.
  seq -f $'z%04g\tv' 2000 | kv-put --tsv --w 3
  kv-keyspace alter small --bytes-max 130kB
  kv-cluster kill 4
  assert_exit 7 kv-put a0 v
  seq -f 'z%04g' 2000 | kv-del -
  seq -f $'a%04g\tv' 300 | kv-put --tsv
  KV_KEYSPACE='' kv-backup backups

  seq -f 'a%04g' 300 | kv-del -
  local stored=0
  while pages 1 | cut -f 2 | kv-put "page:$stored" 2>err; do ((++stored < 40)) || fail 'there is no limit'; done
  grep -q 'size limit' err
  kv-restore --from backups --keyspace small --exact | grep -q "300 restored, $stored deleted, 0 unchanged"
  assert_equal "$(kv-scan --count)" 300
}
