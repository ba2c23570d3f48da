#!/usr/bin/env bats
# kv-http with curl: every route and status code, and clients that misbehave.

load http

@test "get, put and delete, in ap and cp keyspaces" {
  use_http 3
  head -c 1048576 /dev/urandom >large
  local space tag
  for space in "$ap" "$cp"; do
    expect 404 "/v1/$space/a"
    assert_equal "$(<body)" 'a: no such key'
    put 204 "/v1/$space/a" '<b>one</b>' -H 'Content-Type: text/html'
    tag=$(header etag)
    assert_equal "$(kv-get --keyspace "$space" a)" '<b>one</b>'
    expect 200 "/v1/$space/a?r=all"
    assert_equal "$(<body) $(header etag)" "<b>one</b> $tag"
    assert_equal "$(header content-type) $(header x-content-type-options)" 'application/octet-stream nosniff'
    expect 200 "/v1/$space/a" --head
    assert_equal "$(header content-length)" 10
    expect 304 "/v1/$space/a" -H "If-None-Match: \"other\", W/$tag"
    kv-put --keyspace "$space" a two
    expect 200 "/v1/$space/a" -H "If-None-Match: $tag"
    expect 412 "/v1/$space/a" -H "If-Match: $tag"
    expect 204 "/v1/$space/a" -X DELETE
    assert_exit 1 kv-get --keyspace "$space" a

    expect 204 "/v1/$space/large" -T large
    expect 204 "/v1/$space/chunked" -T - <large
    expect 200 "/v1/$space/chunked"
    cmp body large
  done
}

@test "keys of all byte values, in the path and by ?key" {
  use_http 1
  local space byte hex all=
  for ((byte = 0; byte < 256; ++byte)); do
    printf -v hex %02x "$byte"
    all+=%$hex
    for space in "$ap" "$cp"; do
      printf 'next\nurl = "%s"\nrequest = PUT\ndata = "%s"\nfail\n' "$url/v1/$space/k%$hex" "$hex"
    done
  done >puts
  curl -sS -K <(tail -n +2 puts)
  for space in "$ap" "$cp"; do
    kv-scan --keyspace "$space" --jsonl >scanned
    assert_equal "$(jq -j .value scanned)" "${all//%/}"
    expect 200 "/v1/$space/?prefix"
    cmp body scanned
    expect 200 "/v1/$space/?key=k%00"
    assert_equal "$(<body)" 00
    put 204 "/v1/$space/?key=$all" every
    expect 200 "/v1/$space/$all"
    assert_equal "$(<body)" every
    put 204 "/v1/$space/?key=.." dots
    put 204 "/v1/$space/a+b//c" plus
    put 204 "/v1/$space/?key=a+b" space
    assert_equal "$(kv-get --keyspace "$space" --tsv .. a+b//c 'a b' | cut -f 2 | xargs)" 'dots plus space'
  done
}

@test "an unknown entity tag fails a write, and status 300 has the siblings and their context" {
  use_http 3
  put 204 "/v1/$cp/a" one
  put 412 "/v1/$cp/a" two -H 'If-Match: "nonsense"'

  put 204 "/v1/$ap/cart?w=all" milk
  put 204 "/v1/$ap/cart?w=all&sibling" eggs
  expect 300 "/v1/$ap/cart"
  kv-get --siblings cart | cmp - body
  put 204 "/v1/$ap/cart" 'milk eggs' -H "Kv-Context: $(header kv-context)"
  expect 200 "/v1/$ap/cart"
}

@test "status 412 has the present value and its tag, with which the write can be repeated" {
  use_http 3
  head -c 1048576 /dev/urandom >large
  expect 204 "/v1/$cp/a?ttl=1h" -T large
  local tag
  tag=$(header etag)
  put 412 "/v1/$cp/a" lost -H 'If-None-Match: *'
  cmp body large
  assert_equal "$(header etag) $(header kv-error)" "$tag condition_failed"
  [[ $(header kv-expiry) ]]
  put 204 "/v1/$cp/a" two -H "If-Match: $tag"
  expect 412 "/v1/$cp/a" -H "If-Match: $tag"
  assert_equal "$(<body)" two
  expect 412 "/v1/$cp/a" -X DELETE -H "If-Match: $tag"
  assert_equal "$(<body)" two
  expect 204 "/v1/$cp/a" -X DELETE -H "If-Match: $(header etag)"
  put 412 "/v1/$cp/a" lost -H "If-Match: $tag"
  assert_equal "$(header etag)$(<body)" 'a: no such key'
  put 204 "/v1/$cp/a" three -H "Kv-Context: $(header kv-context)"
  assert_equal "$(kv-get --keyspace "$cp" a)" three
}

@test "Kv-Error tells the errors of one status apart" {
  use_http 1
  code_is() { expect "${@:2}" && assert_equal "$(header kv-error)" "$1"; }
  code_is no_key 404 "/v1/$ap/a"
  code_is no_route 404 /nowhere
  code_is invalid 400 "/v1/$ap/a?tll=1h"
  local path
  for path in a '?prefix' '?count' 'a?watch'; do code_is no_keyspace 400 "/v1/missing/$path"; done
  for path in '' '?get' '?txn' '?delete'; do code_is no_keyspace 400 "/v1/missing/$path" --data '{"key":"a","value":"1"}'; done
  code_is no_keyspace 400 '/v1/missing/a?add=1' -X POST
  code_is lines_rejected 422 "/v1/$ap/" --data nonsense
  while curl -fs -X PUT --data "$RANDOM$RANDOM" "$url/v1/$ap/a?sibling"; do :; done
  code_is too_many_siblings 400 "/v1/$ap/a?sibling" -X PUT --data more
}

@test "?count counts a range over many pages" {
  use_http 3
  local space
  for space in "$ap" "$cp"; do
    seq -f 'k%05g	v' 12000 | kv-put --keyspace "$space" --tsv
    kv-del --keyspace "$space" k00100
    counts() { expect 200 "/v1/$space/?count&$1" && assert_equal "$(<body)" "$2"; }
    counts '' 11999
    counts prefix=k001 99
    counts 'from=k00010&to=k00020' 10
    counts limit=7 7
    counts prefix=none 0
    counts 'from=b&to=a' 0
  done
  expect 400 "/v1/$ap/?count&cursor"
  expect 400 "/v1/$ap/k00001?count"
}

@test "a quiet watch sends a space, and never an empty line" {
  use_http 1
  watch_into lines "/v1/$ap/a?watch"
  await 60 grep -qx ' ' lines
  kv-put a 1
  await 60 grep -q '^ *{"event":"put"' lines
  assert_exit 1 grep -x ' *' lines
  assert_equal "$(jq -r .event lines | xargs)" 'reset synced put'
}

@test "an entity tag that a compressing proxy has changed still names its value, and no other" {
  use_http 1
  local form space tag
  for form in 'W/"TAG"' '"TAG-gzip"'; do
    for space in "$ap" "$cp"; do
      put 204 "/v1/$space/a" one
      tag=${form/TAG/$(header etag | tr -d '"')}
      expect 200 "/v1/$space/a" -H "If-Match: $tag"
      expect 304 "/v1/$space/a" -H "If-None-Match: $tag"
    done
    put 204 "/v1/$cp/a" two -H "If-Match: $tag"
    expect 412 "/v1/$cp/a" -H "If-Match: $tag"
    expect 412 "/v1/$cp/a" -X DELETE -H "If-Match: $tag"
    expect 200 "/v1/$cp/a" -H "If-None-Match: $tag"
    expect 204 "/v1/$cp/a" -X DELETE -H "If-Match: ${form/TAG/$(header etag | tr -d '"')}"
  done
}

@test "bad requests are refused with the reason, and change nothing" {
  use_http 1
  put 204 "/v1/$ap/a" kept
  local path name
  for path in 'a?ttl=soon' 'a?ttl=0' 'a?tll=1h' 'a?w=9' 'a?w=1&w=1' 'a?key=b' 'a%zz' 'a%' '?key=' \
    "$(printf 'k%.0s' {1..1025})"; do
    put 400 "/v1/$ap/$path" lost
    assert_file_not_empty body
  done
  for name in 'Kv-Context: nonsense' 'Content-Encoding: gzip' 'Content-Range: bytes 0-3/9' 'If-None-Match: "a"'; do
    put 400 "/v1/$ap/a" lost -H "$name"
  done
  put 400 /v1/missing/a lost
  grep -q 'kv-keyspace create missing' body
  for path in /v1/missing/a '/v1/missing/?prefix' '/v1/missing/?prefix&watch' "/v1/$ap/?limit=-1" /v1/; do expect 400 "$path"; done
  # curl removes the dot, so none of these has a key.
  for path in '' . '?siblings' '.?watch'; do
    expect 400 "/v1/$ap/$path"
    grep -q 'neither a key nor a range' body
  done
  expect 404 /nowhere
  expect 405 "/v1/$ap/a" --data lost
  assert_equal "$(header allow)" 'GET, HEAD, PUT, DELETE'
  expect 405 "/v1/$ap/" -X DELETE
  put 405 /metrics lost
  expect 411 "/v1/$ap/a" -X PUT
  assert_equal "$(header connection)" close
  head -c 1048577 /dev/zero >large
  expect 413 "/v1/$ap/a" -T large
  expect 413 "/v1/$ap/a" -T large -H Expect:
  expect 413 "/v1/$ap/a" -T - <large
  assert_equal "$(kv-scan)" $'a\tkept'
}

@test "scans give the lines of kv-scan, and a broken one is not taken for whole" {
  use_http 1
  seq -f "k%05g	$(printf 'v%.0s' {1..2000})" 12000 | kv-put --tsv
  put_siblings two a b
  kv-put --keyspace "$cp" --ttl 1h a 1
  same() { expect 200 "/v1/$ap/?$1" && { kv-scan --jsonl "${@:2}" 2>/dev/null || true; } | cmp - body; }
  same prefix
  same 'prefix=k001&keys' --prefix k001 --keys
  same 'from=k00010&to=k00020&limit=3&reverse' --from k00010 --to k00020 --limit 3 --reverse
  same 'prefix=t&siblings' --prefix t --siblings
  same 'prefix=none' --prefix none
  assert_equal "$(curl -sSv --head "$url/v1/$ap/?prefix" 2>&1 | grep -ci 'excess\|chunked')" 0
  expect 200 "/v1/$cp/?expiry&strict"
  kv-scan --keyspace "$cp" --jsonl --expiry | cmp - body

  # The reader pauses, so the gateway has fetched only a part when the keyspace is emptied.
  { curl -sS "$url/v1/$ap/?prefix" || echo $? >code; } | { read -r _ && kv-keyspace empty "$ap" --yes >&2 && tail -n 1 >last; }
  assert_equal "$(<code)" 18
  jq -e '.key == null and (.error | contains("incomplete"))' last
}

@test "watches stream changes as lines or as events, and end with their client or the gateway" {
  use_http 3
  kv-put app/a 1
  watch_into lines "/v1/$ap/?watch&prefix=app/"
  watch_into events "/v1/$cp/leader?watch" -H 'Accept: text/event-stream'
  kv-put other 1
  kv-del app/a
  kv-put --keyspace "$cp" --ttl 1h leader me
  await 60 grep -q delete lines
  assert_equal "$(jq -r '.event + " " + .key' lines | xargs)" 'reset put app/a synced delete app/a'
  head -n 1 events | grep '^data: {"event":"reset"'
  await 60 grep -q '^data: {"event":"put","key":"leader","value":"me"' events
  kv-put --keyspace "$cp" --ttl 200ms leader me
  await 60 grep -qx 'data: {"event":"delete","key":"leader"}' events
  metric_is kv_http_streams 2
  kill "${started[-1]}"
  await 60 metric_is kv_http_streams 1
  kill "$(<http.pid)"
  await 60 grep -q '"event":"error","reason":"kv-http is stopping"' lines
  wait "$(<http.pid)"
  grep -q stopped http.log
}

@test "without replicas the status says whether anything may have been stored" {
  start_cluster 3 --partitions 4
  kv-keyspace create locks --kind cp
  # Requests that must succeed go to one gateway, and those that must time out to the other.
  start_http hasty 2s
  local hasty=$url
  start_http patient 30s
  local patient=$url
  kv-wait --settled
  expect 200 /health
  assert_equal "$(<body)" "$(kv-status --check)"
  kv-cluster kill 3
  await 20 eval 'curl -fsS "$url/health" | grep -q ^degraded'
  put 204 /v1/locks/a 1
  stop_pauses
  kv-cluster kill 2
  url=$hasty
  await 20 eval 'expect 503 /health 2>/dev/null'
  # A coordinator that does not know of the death yet stores one copy, and rightly answers 504.
  await 30 eval 'kv-member list --json | jq -e "any(.member == 2 and .liveness != \"alive\")" >/dev/null'
  put 503 "/v1/default/a?strict" 2
  assert_equal "$(header retry-after)" 1
  expect 503 /v1/locks/a
  expect 503 '/v1/default/?prefix&strict'
  kv-cluster pause 1 kv-coordinator
  put 504 /v1/default/a 3
  grep -q '^a: unknown: ' body
  kv-cluster kill 1
  await 20 metric_is kv_cluster_reachable 0
  expect 503 /console/status
  kv-cluster up 3 --partitions 4
  for url in "$hasty" "$patient"; do
    await 20 eval 'expect 200 /v1/locks/a 2>/dev/null'
    assert_equal "$(<body)" 1
  done
}

@test "a gateway uses its client's key, or does not start" {
  start_http_cluster 1 --encrypted
  # kv-cluster has given its own gateway a client.
  put 204 /v1/default/a 1
  (umask 077 && kv-access add reader --role read >reader.toml)
  port=$(free_port)
  url=http://127.0.0.1:$port
  local program
  for program in kv-http kv-redis; do
    assert_exit 2 "$program" --config /dev/null --listen "tcp://127.0.0.1:$port"
    assert_message "KV_KEY_FILE names the cluster's key"
    KV_ENDPOINT=ipc://$PWD/coordinator assert_exit 2 "$program" --config reader.toml --listen "tcp://127.0.0.1:$port"
    assert_message "the client's key and role would not apply"
  done
  assert [ -s "$KV_KEY_FILE" ]
  KV_ALLOW_LOCAL_USERS=true start_gateway http kv-http --config reader.toml --listen "tcp://127.0.0.1:$port"
  expect 200 /v1/default/a
  put 403 /v1/default/a 2
  assert_equal "$(kv-get a)" 1
}

@test "a token, TLS, and the role of the gateway's client" {
  start_cluster 1 --encrypted --partitions 4
  (umask 077 && echo s3cret >token && kv-access add reader --role read >http.toml)
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
    -keyout key.pem -out certificate.pem 2>/dev/null
  kv-put a 1
  unset KV_ENDPOINT KV_KEY_FILE
  port=$(free_port)
  printf '[http]\ntoken_file = "%s"\n' "$PWD/token" >>http.toml
  assert_exit 2 kv-http --config http.toml --listen "tcp://0.0.0.0:$port"
  assert_message 'needs token_file, certificate_file and private_key_file'
  printf 'certificate_file = "%s"\nprivate_key_file = "%s"\n' "$PWD"/{certificate,key}.pem >>http.toml
  sed 's/key.pem/token/' http.toml | (umask 077 && cat >wrong.toml)
  assert_exit 2 kv-http --config wrong.toml --listen "tcp://127.0.0.1:$port"
  assert_message 'both in PEM'
  start_gateway http kv-http --config http.toml --listen "tcp://127.0.0.1:$port"
  url=https://localhost:$port
  export CURL_CA_BUNDLE=$PWD/certificate.pem
  local path right='Authorization: Bearer s3cret'
  for path in /v1/default/a '/v1/default/?prefix' /metrics /console/status /console/explain; do
    expect 401 "$path"
    expect 401 "$path" -H 'Authorization: Bearer s3cre'
  done
  [[ $(header www-authenticate) == Bearer* ]]
  expect 200 /v1/default/a -H "$right" -H 'Host: kv.example'
  put 403 /v1/default/a 2 -H "$right"
  expect 403 '/console/explain?keyspace=default&key=a' -H "$right"
  expect 200 /metrics -H "$right"
  expect 200 /
  expect 200 /health
  assert_equal "$(<body)" healthy
  run curl -fsS -H "$right" "http://localhost:$port/v1/default/a"
  assert_failure
}

@test "web pages reach the gateway only if their origin is allowed" {
  use_http 1 'origins = "https://shop.example"'
  put 403 "/v1/$ap/a" 1 -H "Host: rebound.example:$port"
  put 403 "/v1/$ap/a" 1 -H 'Host: 127.0.0.1.example'
  put 403 "/v1/$ap/a" 1 -H 'Origin: https://other.example'
  expect 403 "/v1/$ap/a" -X OPTIONS -H 'Origin: null'
  assert_equal "$(header access-control-allow-origin)" ''
  expect 404 "/v1/$ap/a" -H "Origin: $url"
  expect 404 "/v1/$ap/a" -H "Host: localhost:$port"
  expect 204 "/v1/$ap/a" -X OPTIONS -H 'Origin: https://shop.example'
  [[ $(header access-control-allow-methods) == *PUT* ]]
  put 204 "/v1/$ap/a" 1 -H 'Origin: https://shop.example'
  assert_equal "$(header access-control-allow-origin)" https://shop.example
  start_gateway unix kv-http --listen "ipc://$KV_CLUSTER_DIR/$ap.sock"
  assert_equal "$(curl -fsS --unix-socket "$KV_CLUSTER_DIR/$ap.sock" "http://any/v1/$ap/a")" 1
}

@test "malformed and oversized requests are refused" {
  use_http 1
  kv-put small 1
  run_script http/bad_clients.py "$port" "$ap" refuses_at_once
  assert_exit 1 kv-get partial
}

# bats test_tags=floods
@test "clients that stall, flood or never read are closed, and others are served" {
  use_http 1 'memory = "16MiB"' 'connections_max = 100'
  head -c 1000000 /dev/urandom | kv-put large
  kv-put small 1
  run_script http/bad_clients.py "$port" "$ap"
  (($(peak_mib http) < 200))
  assert_exit 1 kv-get partial
}

@test "a raw NUL byte in a URL is refused, and does not reach a shorter key" {
  use_http 1
  kv-put a 1
  # The shell would write each line on its own, and the server may close after the first.
  printf 'DELETE /v1/%s/a\0b HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' "$ap" >request
  exec 4<>"/dev/tcp/127.0.0.1/$port"
  cat request >&4
  timeout 60 cat <&4 >response
  if pkg-config --atleast-version=1.0 libmicrohttpd; then
    assert_file_empty response # This version closes the connection before kv-http sees the request.
  else
    grep -q '400 Bad Request' response
  fi
  assert_equal "$(kv-get a)" 1
}

@test "a stop finishes the request that is in progress" {
  use_http 1
  kv-put a 1
  exec 4<>"/dev/tcp/127.0.0.1/$port"
  printf 'PUT /v1/%s/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n' \
    "$ap" >&4
  read -r -t 60 line <&4
  [[ $line == *'100 Continue'* ]]
  kill "$(<http.pid)"
  await 60 grep -q stopping http.log
  printf 2 >&4
  timeout 60 cat <&4 >response
  grep -q '204 No Content' response
  assert_equal "$(kv-get a)" 2
}

@test "a request is refused whole, or carried out and answered, and a cut stream of HTTP/1.0 is an error" {
  use_http 1
  local scenario
  for scenario in malformed_headers half_closed cookies removed_expiry behind_proxy; do
    run_script http/odd_requests.py "$port" "$KV_KEYSPACE" "$scenario" "$(<http.pid)"
  done
}

@test "no daemon or gateway ends on SIGHUP" {
  start_http_cluster 1 --redis "$(free_port)"
  kv-cluster pids | awk '{ print $3 }' | xargs kill -HUP
  kv-wait --ready
  curl -fsS -X PUT --data value "$url/v1/default/key"
  kv-cluster status
}

# make_certificate NAME DAYS: with 0 DAYS it has expired. OpenSSL 3.5 refuses a negative number.
make_certificate() {
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout "$1.key" |
    openssl req -out "$1.csr"
  openssl x509 -req -in "$1.csr" -signkey "$1.key" -days "$2" -out "$1.crt"
}

# make_future_certificate NAME: it becomes valid in 2090. Of OpenSSL 3.0's commands, only `ca` can set that date.
make_future_certificate() {
  make_certificate "$1" 2
  : >index
  printf '%s\n' '[ca]' 'default_ca = own' '[own]' 'database = index' 'serial = serial' 'policy = any' '[any]' 'commonName = supplied' >ca.cnf
  openssl ca -batch -config ca.cnf -selfsign -keyfile "$1.key" -in "$1.csr" -out "$1.crt" -outdir . -notext -md sha256 \
    -create_serial -startdate 20900101000000Z -enddate 20910101000000Z
}

# reload_with CERTIFICATE KEY: waits until the gateway has logged the outcome, as the only lines of its log.
reload_with() {
  cp "$1.crt" used.crt && cp "$2.key" used.key
  : >http.log
  kill -HUP "$(<http.pid)"
  await 20 grep -q =certificate http.log
}

@test "SIGHUP reloads the token and the certificate, and a faulty one is named and not used" {
  umask 077
  make_certificate expired 0
  make_future_certificate future
  make_certificate first 2
  make_certificate second 2
  cp expired.crt used.crt && cp expired.key used.key && echo one >token
  use_http 1 "token_file = '$PWD/token'" "certificate_file = '$PWD/used.crt'" "private_key_file = '$PWD/used.key'"
  url=https://localhost:$port
  grep -q 'certificate_invalid.*used.crt: the certificate expired at' http.log
  reload_with first first
  export CURL_CA_BUNDLE=$PWD/first.crt
  watch_into lines "/v1/$ap/?prefix&watch" -H 'Authorization: Bearer one'

  : >token
  reload_with second first
  grep -q 'reload_failed.*token: must hold the secret' http.log
  grep -q 'reload_failed.*used.key: this key does not match' http.log
  reload_with expired expired
  grep -q 'reload_failed.*expired at' http.log
  reload_with future future
  grep -q 'reload_failed.*not valid before 2090' http.log
  put 204 "/v1/$ap/a" 1 -H 'Authorization: Bearer one'

  reload_with second second
  CURL_CA_BUNDLE=$PWD/second.crt
  put 204 "/v1/$ap/later" 1 -H 'Authorization: Bearer one'
  await 20 grep -q later lines
  echo two >token
  reload_with second second
  expect 401 /metrics -H 'Authorization: Bearer one'
  expect 200 /metrics -H 'Authorization: Bearer two'
  grep -qx "kv_http_certificate_expiry_timestamp_seconds $(date -d "$(openssl x509 -in second.crt -noout -enddate | cut -d = -f 2)" +%s)" body
  await 20 grep -q 'the token has changed' lines
}

@test "/health does not wait for frozen members" {
  start_cluster 3 --partitions 4
  # A survey that waited for its share of this timeout would outlast curl.
  start_http http 10m
  stop_pauses
  kv-cluster pause 1
  expect 200 /health
  grep -q ^degraded body
  kv-cluster pause 2
  kv-cluster pause 3
  await 20 eval 'expect 200 /health && (($(header age) >= 1))'
}

# bats test_tags=floods
@test "twenty clients flood a gateway whose cluster is paused, and it stays within its memory" {
  start_cluster 3 --partitions 4
  kv-keyspace create counters --kind cp
  head -c 1000000 /dev/urandom | kv-put large
  # As JSON, each of these bytes takes six.
  head -c 1000000 /dev/zero | tee zeros | kv-put escaped-1
  kv-put escaped-2 <zeros
  start_http http 5s 'memory = "32MiB"'
  local kind member
  for kind in gets_with_bodies large_puts small_puts loads long_lines short_loads malformed_loads additions gets scans pages; do
    for member in 1 2 3; do kv-cluster pause "$member"; done
    run_script http/flood.py "$port" "$kind" 8
    for member in 1 2 3; do kv-cluster resume "$member"; done
    await 120 eval 'put 204 /v1/default/after "$kind" 2>/dev/null'
    await 120 metric_is kv_http_connections 1
    echo "$kind: $(peak_mib http) MiB"
  done
  (($(peak_mib http) <= 32 + 32))
}

# bats test_tags=floods
@test "hundreds of clients ask for large texts and read nothing, and the gateway stays within its memory" {
  start_cluster 3 --partitions 4
  head -c 1000000 /dev/zero | tee zeros | kv-put escaped-1
  kv-put escaped-2 <zeros
  start_http http 5s 'memory = "32MiB"'
  local kind
  for kind in scans pages batch_gets watches; do
    run_script http/flood.py "$port" "held_$kind" 8
    await 120 metric_is kv_http_connections 1
    echo "$kind: $(peak_mib http) MiB"
  done
  (($(peak_mib http) <= 32 + 32))
  expect 200 '/v1/default/?prefix'
  kv-scan --jsonl | cmp - body
}

# bats test_tags=floods
@test "under a random mix of fast and slow readers the gateway stays within its memory, and serves the fast ones" {
  local seed=${KV_MIX_SEED:-1} idle
  echo "KV_MIX_SEED=$seed"
  start_cluster 3 --partitions 4
  start_http http 30s 'memory = "32MiB"'
  put 204 /v1/default/first 1
  idle=$(peak_mib http)
  run_script http/mix.py "$port" "$seed" 30
  echo "idle: $idle MiB, peak: $(peak_mib http) MiB"
  (($(peak_mib http) <= idle + 32))
  # Otherwise the slow readers have never used up the memory.
  grep -q 'connection_dropped.*it reads slowly' http.log
}
