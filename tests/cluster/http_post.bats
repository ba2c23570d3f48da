#!/usr/bin/env bats
# The counters, bulk loads and other batches of kv-http.

load http

# post STATUS PATH FILE [CURL OPTION…]
post() {
  expect "$1" "$2" --data-binary "@$3" "${@:4}"
}

records() {
  seq -f '{"key":"k%06g","value":"v"}' "$1"
}

@test "?add counts as kv-update does" {
  use_http 3
  post 200 "/v1/$cp/n?add=5&ttl=1h" /dev/null
  expect 200 "/v1/$cp/n"
  local expiry path
  expiry=$(header kv-expiry)
  [[ -n $expiry ]]
  post 200 "/v1/$cp/?key=n&add=-0.25" /dev/null -H 'If-Match: *'
  assert_equal "$(<body)" 4.75
  kv-put --keyspace "$cp" text abc
  for path in "$cp/n?add" "$cp/n?add=1e3" "$cp/n?add=1&sibling" "$cp/?add=1" "$cp/text?add=1"; do
    post 400 "/v1/$path" /dev/null
  done
  expect 400 "/v1/$cp/n?add=1" --data 7
  post 400 "/v1/$cp/n?add=1" /dev/null -H 'If-Match: "tag"'
  post 403 "/v1/$cp/n?add=1" /dev/null -H 'Origin: https://other.example'
  expect 200 "/v1/$cp/n"
  assert_equal "$(<body) $(header kv-expiry)" "4.75 $expiry"
}

@test "concurrent additions through two gateways each get a sum of their own" {
  use_http 3
  local first=$url each callers=()
  start_http second 30s
  echo 0 | kv-put --keyspace "$cp" n
  for each in "$first" "$url"; do
    curl -fs --parallel --parallel-immediate --parallel-max 16 -X POST "$each/v1/$cp/n?add=1#[1-300]" >"sums${#callers[@]}" &
    callers+=($!)
  done
  wait "${callers[@]}"
  sort -n sums0 sums1 | cmp - <(seq 600)
}

@test "a bulk load stores and rejects what kv-put does" {
  use_http 3
  {
    records 3000
    printf '%s\n' 'not json' '' '{"key":"","value":"1"}' '{"key_b64":"/wA=","value_b64":"AP8="}'
    printf '{"key":"large","value":"%01048577d"}\n' 0
    echo '{"key":"soon","value":"1","ttl":"never"}'
    seq -f '{"key":"repeated","value":"%g"}' 50
  } >lines
  post 422 "/v1/$ap/" lines
  assert_equal "$(header kv-stored) $(header kv-rejected)" '3051 4'
  assert_exit 2 kv-put --keyspace "$cp" --jsonl --rejects rejects <lines
  sed 's/"invalid: /"/' body | cmp - rejects
  cmp <(kv-scan --jsonl) <(kv-scan --keyspace "$cp" --jsonl)

  printf '{"key":"%s","value":"new"}\n' repeated unused >lines
  post 422 "/v1/$cp/?ttl=1h" lines -H 'If-None-Match: *'
  jq -e '.record == 1 and (.reason | startswith("conflict"))' body
  mv body again
  post 204 "/v1/$cp/" again
  assert_equal "$(kv-get --keyspace "$cp" repeated)" new
  kv-scan --keyspace "$cp" --prefix unused --jsonl --expiry >expiring
  post 204 "/v1/$ap/?no-expiry" expiring
  assert_equal "$(kv-scan --prefix unused --jsonl | jq .expiry)" null
  post 204 "/v1/$ap/" expiring
  assert_equal "$(kv-scan --prefix unused --jsonl --expiry | jq .expiry)" "$(jq -e .expiry expiring)"
}

@test "additions and loads keep an expiry, also never, and copied siblings replace a key's values" {
  use_http 1
  kv-keyspace alter "$cp" --ttl 1h
  expect 204 "/v1/$cp/n?no-expiry" -X PUT -d 1
  post 200 "/v1/$cp/n?add=1" /dev/null
  expect 200 "/v1/$cp/n"
  assert_equal "$(<body) $(header kv-expiry)" '2 '
  echo '{"key":"n","value":"3","expiry":"2001-01-01T00:00:00Z"}' >passed
  post 422 "/v1/$cp/" passed
  { cat passed && echo '{"key":"n","value":"4"}' && sed s/3/5/ passed; } >lines
  post 422 "/v1/$cp/" lines
  assert_equal "$(jq -r .value body)" 5
  post 204 "/v1/$cp/?keep-expiry" passed
  expect 404 "/v1/$cp/n"

  kv-put from a && kv-put --sibling from b && kv-put to old
  expect 300 "/v1/$ap/from"
  jq -c '.key = "to"' body >copied
  start_http fresh 30s
  post 204 "/v1/$ap/" copied
  assert_equal "$(kv-get --siblings to | jq -r .value | sort | xargs)" 'a b'

  # The cluster rejects the first sibling, so the second is not sent. A later line replaces both.
  export KV_VALUE_BYTES_MAX=4MiB
  start_http generous 30s
  { head -n 1 copied | jq -c '.value *= 2000000' && tail -n 1 copied; } >lines
  post 422 "/v1/$ap/" lines
  assert_equal "$(header kv-rejected)" 2
  echo '{"key":"to","value":"last"}' >>lines
  post 204 "/v1/$ap/" lines
  assert_exit 2 kv-put --jsonl --rejects rejects <lines
  grep -q 'rejects: omits 2 of the rejects' err
  [[ ! -s rejects ]]
}

@test "a batch get and a batch delete work in every kind of keyspace, as kv-get and kv-del do" {
  use_http 3
  local keyspace
  records 5000 >lines
  { echo '{"key":"missing"}' && shuf --random-source=lines lines | jq -c '{key}' && echo '{"key":"k000001"}'; } >keys
  for keyspace in "$ap" "$cp"; do
    post 204 "/v1/$keyspace/" lines
    post 200 "/v1/$keyspace/?get" keys
    assert_exit 1 kv-get --keyspace "$keyspace" --jsonl - <keys
    assert_equal "$(wc -l <body)" 5001
    cmp body out
    head -n 4001 keys >some
    post 204 "/v1/$keyspace/?delete" some
    assert_equal "$(header kv-stored) $(kv-scan --keyspace "$keyspace" --count)" '4001 1000'
  done
  kv-put --keyspace "$ap" twice a
  kv-put --keyspace "$ap" --sibling twice b
  echo '{"key":"twice"}' >one
  post 200 "/v1/$ap/?get" one
  assert_equal "$(<body)" '{"key":"twice","value":null,"siblings":2}'
  post 200 "/v1/$ap/?get&siblings" one
  assert_equal "$(jq -r .value body | sort | xargs)" 'a b'
  { cat one && echo nonsense; } >bad
  post 400 "/v1/$ap/?get" bad
  grep -q 'line 2' body
  post 400 '/v1/missing/?get' one
  post 422 "/v1/$ap/?delete" bad
  assert_equal "$(header kv-stored) $(header kv-rejected)" '1 1'
}

@test "a batch get never passes off a key that it cannot read as missing" {
  start_cluster 1 --partitions 4
  start_http patient 30s
  records 20000 >lines
  kv-put --jsonl <lines
  { cat lines && echo nonsense; } >bad
  assert_exit 18 curl -sS --data-binary @bad "$url/v1/default/?get"
  assert_regex "$(tail -n 1 out)" '^\{"key":null,"value":null,"error":"line 20001'
  start_http hasty 500ms
  kv-cluster kill 1
  post 503 '/v1/default/?get' lines
  post 503 '/v1/default/?delete' lines
  jq -c '{key}' body | cmp - <(jq -c '{key}' lines)
}

@test "a cursor pages through a range in both directions" {
  use_http 3
  records 2500 | kv-put --keyspace "$ap" --jsonl
  kv-put --keyspace "$ap" other v
  local order cursor sizes
  for order in '' reverse; do
    cursor='' sizes=''
    : >all
    while expect 200 "/v1/$ap/?prefix=k&$order&cursor=$cursor"; do
      cat body >>all
      sizes+=" $(wc -l <body)"
      cursor=$(header kv-cursor)
      [[ -n $cursor ]] || break
    done
    assert_equal "$sizes" ' 1000 1000 500'
    kv-scan --keyspace "$ap" --prefix k --jsonl ${order:+--reverse} | cmp - all
  done
}

@test "a cursor works at any gateway, but only for its range and until the keyspace is emptied" {
  use_http 1
  printf '%s\tv\n' ann/{1,2} bob/{1,2} | tee orders | kv-put --tsv
  expect 200 "/v1/$ap/?prefix=ann/&limit=1&cursor"
  local cursor
  cursor=$(header kv-cursor)
  expect 400 "/v1/$ap/?cursor=$cursor"
  grep -q 'belongs to another scan' body
  kv-keyspace alter "$ap" --ttl 1h
  start_http second 30s
  expect 200 "/v1/$ap/?prefix=ann/&cursor=$cursor"
  assert_equal "$(jq -r .key body)" ann/2

  kv-keyspace empty "$ap" --yes
  kv-put --tsv <orders
  expect 410 "/v1/$ap/?prefix=ann/&cursor=$cursor"
  grep -q 'was emptied' body
  expect 200 "/v1/$ap/?prefix=ann/&limit=1&cursor"
  expect 200 "/v1/$ap/?prefix=ann/&cursor=$(header kv-cursor)"
}

@test "scans and their pages have each key once, whatever the size of the values' text" {
  use_http 3
  python3 - <<'END' | kv-put --keyspace "$ap" --jsonl
import json, random
random.seed(1)
for i in range(150):
    value = random.choice("\0\0\"v") * int(2 ** random.uniform(0, 19.5))
    print(json.dumps({"key": f"k{i // 3}" + "\0" * (i % 3), "value": value}))
END
  local order limit cursor
  for order in '' reverse; do
    kv-scan --keyspace "$ap" --jsonl ${order:+--reverse} >wanted
    expect 200 "/v1/$ap/?prefix&$order"
    cmp body wanted
    for limit in 29 1000; do
      cursor=''
      : >all
      while expect 200 "/v1/$ap/?limit=$limit&$order&cursor=$cursor"; do
        cat body >>all
        (($(head -n -1 body | wc -c) < 2 << 20))
        cursor=$(header kv-cursor)
        [[ -n $cursor ]] || break
      done
      cmp all wanted
    done
  done
}

@test "watches whose clients read nothing leave the memory to a scan" {
  use_http 1 'memory = "32MiB"'
  seq -f "w%04g	$(printf '%04000d' 0)" 2000 | kv-put --keyspace "$ap" --tsv
  head -c 1000000 /dev/zero | tee zeros | kv-put --keyspace "$ap" z1
  kv-put --keyspace "$ap" z2 <zeros
  local socket
  for _ in {1..24}; do
    exec {socket}<>"/dev/tcp/127.0.0.1/$port"
    printf 'GET /v1/%s/?prefix=w&watch HTTP/1.1\r\nHost: localhost\r\n\r\n' "$ap" >&"$socket"
    read -r -t 60 -u "$socket" _
  done
  await 30 curl --silent --fail --output body "$url/v1/$ap/?prefix=z"
  kv-scan --keyspace "$ap" --prefix z --jsonl | cmp - body
  metric_is kv_http_streams 24
}

@test "?initial-ttl applies only to the addition that creates a counter" {
  use_http 1
  expiry_of() { expect 200 "/v1/$cp/$1" && header kv-expiry; }
  local first
  post 200 "/v1/$cp/n?add=1&initial-ttl=1h" /dev/null
  first=$(expiry_of n)
  [[ $first ]]
  curl -fs --parallel --parallel-immediate -X POST "$url/v1/$cp/n?add=1&initial-ttl=2h#[1-20]" >/dev/null
  assert_equal "$(expiry_of n) $(<body)" "$first 21"
  put 204 "/v1/$cp/lasting" 1
  post 200 "/v1/$cp/lasting?add=1&initial-ttl=1h" /dev/null
  assert_equal "$(expiry_of lasting)" ''
  post 400 "/v1/$cp/n?add=1&initial-ttl=1h&ttl=1h" /dev/null
  put 400 "/v1/$cp/n?initial-ttl=1h" 0
}

@test "a bulk load that is refused as a whole stores nothing" {
  use_http 1 'memory = "1MiB"'
  records 10000 >many
  post 413 "/v1/$ap/" many
  expect 413 "/v1/$ap/" -X POST -T - <many
  records 10 | tee few | gzip >few.gz
  post 400 "/v1/$ap/" few.gz
  post 400 "/v1/$cp/" few -H 'If-Match: "tag"'
  post 400 /v1/missing/ few
  grep -q 'kv-keyspace create missing' body
  post 400 "/v1/$ap/" /dev/null
  expect 400 "/v1/$ap/" -F file=@few
  assert_equal "$(kv-scan --count)" 0
}

@test "a bulk load accounts for every line when the cluster stalls or is down" {
  start_cluster 1 --partitions 4
  start_http hasty 500ms
  records 5000 >lines
  stop_pauses
  kv-cluster pause 1 kv-node
  curl -sS -m 60 --data-binary @lines "$url/v1/default/" >stalled
  grep -q 'it was not sent' stalled
  kv-cluster kill 1
  post 503 /v1/default/ stalled
  mv body again
  kv-cluster start 1
  start_http patient 30s
  post 204 /v1/default/ again
  kv-scan --jsonl | cmp - lines
}

@test "a gateway that is stopped during a bulk load reports the lines that it has not stored" {
  start_cluster 1 --partitions 4
  start_http stopped 60s
  local gateway=${started[-1]} caller
  records 5000 >lines
  stop_pauses
  kv-cluster pause 1 kv-node
  post 504 /v1/default/ lines 3>&- &
  caller=$!
  await 60 metric_is kv_http_streams 1
  kill "$gateway"
  await 20 grep -q stopping stopped.log
  kv-cluster resume 1
  wait "$caller"
  grep -q 'kv-http is stopping' body
  { kv-scan --jsonl && jq -c '{key, value}' body; } | sort -u | cmp - lines
}

@test "a client that is slow to read its rejected lines gets them all, while other loads are refused" {
  use_http 1 'memory = "1MiB"'
  yes x | head -100000 >malformed
  records 1 >one
  exec 7<>"/dev/tcp/127.0.0.1/$port"
  printf 'POST /v1/%s/ HTTP/1.0\r\nHost: localhost\r\nContent-Length: 200000\r\n\r\n' "$ap" | cat - malformed >&7
  read -r -u 7 line
  [[ $line == *422* ]]
  post 503 "/v1/$ap/" one
  watch_into events "/v1/$ap/small?watch"
  head -c 200000 /dev/zero >large
  put 204 "/v1/$ap/large" @large
  put 204 "/v1/$ap/small" seen
  await 20 grep -q seen events
  assert_equal "$(grep -c '"raw"' <&7)" 100000
  post 204 "/v1/$ap/" one
}

@test "a value whose text is larger than the gateway's memory is served in every form" {
  use_http 1 'memory = "1MiB"'
  head -c 1048576 /dev/zero | tee zeros | kv-put large
  kv-scan --jsonl >wanted
  expect 200 "/v1/$ap/large"
  cmp body zeros
  local path length
  for path in '?prefix' '?cursor'; do
    expect 200 "/v1/$ap/$path"
    cmp body wanted
  done
  # Without chunks, only its length shows whether a page or a list of siblings is complete.
  for path in '?cursor' 'large?siblings'; do
    expect 200 "/v1/$ap/$path" --head
    length=$(header Content-Length)
    expect 200 "/v1/$ap/$path" --http1.0
    assert_equal "$length $(header Content-Length)" "$(wc -c <body) $(wc -c <body)"
  done
  kv-get --siblings large | cmp - body
  echo '{"key":"large"}' >one
  post 200 "/v1/$ap/?get" one
  kv-get --jsonl - <one | cmp - body
  watch_into events "/v1/$ap/large?watch"
  sed -n 2p events | jq -c '{key, value}' | cmp - wanted
}

@test "kv-put and a bulk load keep the same rejects, whose retry loses no sibling and no time to live" {
  use_http 1
  kv-put from a && kv-put --sibling from b && kv-put to old
  kv-get --siblings from | jq -c '.key = "to"' >copied
  # The cluster refuses the first sibling, which is too large.
  { head -n 1 copied | jq -c '.value *= 2000000' && tail -n 1 copied; } >lines
  export KV_VALUE_BYTES_MAX=4MiB
  start_http generous 30s
  post 422 "/v1/$ap/?ttl=1h" lines
  assert_exit 2 kv-put --jsonl --ttl 1h --rejects rejects <lines
  assert_equal "$(kv-get to) $(jq -r .ttl body | xargs)" 'old 3600000ms 3600000ms'
  cmp <(jq -c 'del(.reason)' body) <(jq -c 'del(.reason)' rejects)
  jq -c '.value |= .[:1]' body >corrected
  post 204 "/v1/$ap/" corrected
  assert_equal "$(kv-get --siblings to | jq -r 'select(.expiry) | .value' | sort | xargs)" 'a b'

  # Without a rejects file, the second sibling would be lost unless it were stored.
  kv-put to old
  assert_exit 2 kv-put --jsonl <lines
  assert_equal "$(kv-get --siblings to | jq -r .value | sort | xargs)" "$(tail -n 1 copied | jq -r .value) old"

  # A retry without the option must not let the value expire.
  echo '{"key":"k","value":"v","context":"junk","ttl":"1s"}' >expiring
  post 422 "/v1/$ap/?no-expiry" expiring
  assert_exit 2 kv-put --jsonl --no-expiry --rejects rejects <expiring
  assert_equal "$(jq .ttl body rejects | xargs)" 'null null'
}

@test "gets of small and large values in a random order each return their own value" {
  use_http 1
  local sizes=(0 1 16383 16384 16385 18000) size round
  for size in "${sizes[@]}"; do
    head -c "$size" /dev/urandom | tee "value-$size" | kv-put --allow-empty "k$size"
  done
  RANDOM=1
  for ((round = 0; round < 80; ++round)); do
    # A large value is rare, so the gateway comes to expect small ones again.
    size=${sizes[RANDOM % 8 == 0 ? 4 + RANDOM % 2 : RANDOM % 4]}
    expect 200 "/v1/$ap/k$size"
    cmp body "value-$size"
  done
}
