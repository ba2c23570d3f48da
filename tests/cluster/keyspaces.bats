#!/usr/bin/env bats
# kv-keyspace on a healthy cluster.

load commands

@test "kv-keyspace: create, list, show, and use at once" {
  # The test checks the whole list, and the epoch.
  start_cluster 3 --partitions 8
  assert_exit 0 kv-keyspace create carts --n 2 --r 1 --w 2 --strict
  run cat out
  assert_line --index 0 --regexp '^NAME +KIND +N +R +W +STRICT +CREATED-EPOCH$'
  assert_line --index 1 --regexp '^carts +ap +2 +1 +2 +yes +2$'
  # Every coordinator knows it already.
  for member in 1 2 3; do
    endpoint=$(cut -d , -f "$member" <<<"$KV_ENDPOINT")
    assert_exit 0 kv-put --endpoint "$endpoint" --keyspace carts "k$member" v
  done
  assert_exit 0 kv-keyspace create plain --kind ap --json
  assert_equal "$(field n out)" 3
  assert_equal "$(field r out)" 2
  assert_equal "$(field strict out)" false
  assert_exit 0 kv-keyspace list
  assert_equal "$(awk 'NR > 1 { print $1 }' out | paste -sd ' ')" 'default carts plain'
  assert_exit 0 kv-keyspace list --json
  assert_equal "$(field 1.name out)" '"carts"'
  assert_equal "$(kv-keyspace create locks --kind cp | awk 'NR == 2 { print $6 }')" yes
  assert_exit 0 kv-keyspace show carts
  grep -qE '^carts +ap +2 ' out
  # Columns of their own, only where there is something in them.
  assert_exit 0 kv-keyspace create sessions --ttl 5m --lww
  grep -qE '^sessions .* 5m +yes$' out
  assert_exit 0 kv-keyspace list --no-sizes
  grep -qE '^carts .* - +-$' out
}

@test "kv-keyspace list has the keys and the size, also while a member is down" {
  start_cluster 4 --partitions 8
  kv-keyspace create locks --kind cp
  seq -f 'k%03g	123456' 200 | kv-put --tsv --w all
  sizes() { kv-keyspace "$@" | awk '{ print $1, $(NF - 1), $NF }' | xargs; }
  await 30 eval '[[ $(sizes list) == "NAME KEYS SIZE default 200 2.0KiB locks 0 0B" ]]'
  assert_equal "$(kv-keyspace list --json | jq -c '.[0] | [.keys, .bytes, .is_estimate]')" '[200,2000,false]'
  kv-cluster kill 4
  assert_regex "$(sizes list)" '^NAME KEYS SIZE default ~[12][0-9][0-9] ~'
  assert_equal "$(kv-keyspace list --no-sizes --json | jq 'any(has("keys"))')" false
  assert_equal "$(kv-keyspace show default --json | jq 'has("keys")')" false
  assert_exit 2 kv-keyspace create more --no-sizes
}

# puts_until FILE: puts keys one after another until the file is there; prints how many failed.
puts_until() {
  local failed=0 count=0
  until [[ -e $1 ]]; do
    kv-put "later-$((count += 1))" v 2>>errors || ((failed += 1))
  done
  echo "$failed"
}

@test "kv-keyspace: empty removes all keys and keeps the settings, and no put fails" {
  use_shared_cluster 3 --partitions 8
  local other=$KV_KEYSPACE
  KV_KEYSPACE+=-sessions
  kv-keyspace create "$KV_KEYSPACE" --w 3 --ttl 1h
  seq 500 | sed 's/.*/k&\tv/' | kv-put --tsv
  kv-put --keyspace "$other" stays here
  puts_until over >failed &
  local writer=$!
  await 30 kv-get later-5
  assert_exit 2 kv-keyspace empty "$KV_KEYSPACE"
  assert_exit 0 kv-keyspace empty "$KV_KEYSPACE" --yes
  kv-put over now
  : >over
  wait "$writer"
  assert_equal "$(cat failed)" 0
  assert_equal "$(kv-scan --prefix k --count)" 0
  assert_equal "$(kv-get over) $(kv-get --keyspace "$other" stays)" 'now here'
  kv-keyspace show "$KV_KEYSPACE" --json >out
  assert_equal "$(field w out) $(field ttl_seconds out)" '3 3600'
  assert_exit 1 kv-keyspace empty carts --yes
}

has_hints() {
  (($(kv-status --json | jq '[.members[].hints // 0] | add') > 0))
}

@test "kv-keyspace: empty and drop remove hints, also on a member that is down, and a member can leave" {
  start_cluster 5 --partitions 8
  local name
  for name in emptied dropped; do kv-keyspace create "$name"; done
  kv-wait --settled
  kv-cluster kill 3
  for name in emptied dropped; do
    seq 50 | sed 's/.*/k&\tv/' | kv-put --tsv --w 3 --keyspace "$name"
  done
  await 30 has_hints
  kv-cluster stop 4 kv-node
  kv-keyspace empty emptied --yes
  kv-keyspace drop dropped --yes
  kv-keyspace create dropped
  kv-cluster start 3
  kv-cluster start 4 kv-node
  kv-wait --settled
  for name in emptied dropped; do
    assert_equal "$(kv-scan --r all --count --keyspace "$name")" 0
  done
  kv-member remove 5 --yes --wait --timeout 120s
}

@test "kv-keyspace: what is refused, and how" {
  use_shared_cluster 3 --partitions 8
  kv-keyspace list --no-sizes >before
  assert_exit 1 kv-keyspace show carts
  assert_message 'there is no keyspace carts'
  assert_exit 2 kv-keyspace create default
  assert_message 'there is a keyspace default already'
  assert_exit 2 kv-keyspace create x --n 4
  assert_message 'N=4 needs as many members, but only 3'
  assert_exit 2 kv-keyspace create x --n 8
  assert_exit 2 kv-keyspace create x --r 4
  assert_message 'R=4'
  assert_exit 2 kv-keyspace create x --w 0
  assert_exit 2 kv-keyspace create 'a b'
  assert_exit 2 kv-keyspace create x --kind cp --w 1
  assert_message 'its requests always need a majority'
  assert_exit 2 kv-keyspace create x --kind oracle
  assert_exit 2 kv-keyspace create
  assert_message 'create needs a NAME'
  assert_exit 2 kv-keyspace list x
  assert_exit 2 kv-keyspace show default --n 3
  assert_exit 2 kv-keyspace rename default
  assert_message 'there is no action rename'
  assert_exit 2 kv-keyspace drop default
  assert_message 'pass --yes'
  assert_exit 1 kv-keyspace drop carts --yes
  assert_exit 2 kv-keyspace alter default
  assert_exit 2 kv-keyspace alter default --r 4
  assert_message 'between 1 and N=3'
  assert_exit 2 kv-keyspace alter carts --r 1
  assert_exit 0 kv-keyspace list --no-sizes
  diff before out
}

@test "kv-repair-now --keyspace: only the copies of that keyspace" {
  use_shared_cluster 3 --partitions 8
  kv-keyspace create "$KV_KEYSPACE-pairs" --n 2
  kv-wait --settled --timeout 60s
  assert_exit 0 kv-repair-now --keyspace "$KV_KEYSPACE-pairs" --json
  assert_equal "$(field copies out)" 16
}
