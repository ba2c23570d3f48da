#!/usr/bin/env bats
# kv-http behind a real nginx.
# bats file_tags=libraries

load http

# check_proxy [CURL OPTION…]: ends by killing the gateway.
check_proxy() {
  expect 200 /console/console.js -H "Origin: $url"
  watch_into lines "/v1/$cp/?prefix&watch" "$@"
  put 204 "/v1/$cp/a//b%2F..%2Fc" 1 "$@"
  await 20 grep -qF '"a//b/../c"' lines
  seq -f "k%05g	$(printf %02000d 0)" 20000 | kv-put --tsv
  expect 200 "/v1/$ap/?prefix" "$@"
  assert_equal "$(wc -l <body)" 20000
  { curl -s "$@" "$url/v1/$ap/?prefix" || echo $? >code; } | { read -r _ && kill -KILL "$(<http.pid)" && cat >/dev/null; }
  assert_equal "$(<code)" 18
}

@test "with nginx's defaults, the console loads, watches deliver, and a cut scan is an error" {
  use_http 1
  start_nginx "location / { proxy_pass $url; }"
  check_proxy
}

@test "behind nginx with gzip, a write with the tag of a read succeeds once" {
  use_http 1
  start_nginx "location / { proxy_pass $url; gzip on; gzip_types *; gzip_min_length 1; }"
  put 204 "/v1/$cp/plan" first
  expect 200 "/v1/$cp/plan" --compressed
  local tag
  tag=$(header etag)
  [[ $tag == W/* ]]
  expect 304 "/v1/$cp/plan" --compressed -H "If-None-Match: $tag"
  put 204 "/v1/$cp/plan" second -H "If-Match: $tag"
  put 412 "/v1/$cp/plan" third -H "If-Match: $tag"
}

@test "the documented configuration also passes large loads, and writes from the proxy's own origin" {
  (umask 077 && echo s3cret >token)
  use_http 1 "token_file = '$PWD/token'"
  start_nginx "$(sed -n '/^```nginx$/,/^```$/{/^```/d; s/7080/'"$port"'/; p}' "$BATS_TEST_DIRNAME/../../docs/applications.md")"
  expect 401 "/v1/$cp/?prefix"
  printf '{"key":"%s","value":"%01000000d"}\n' a 0 b 0 >large
  expect 204 "/v1/$cp/" --data-binary @large -H 'Authorization: Bearer s3cret' -H "Origin: $url"
  check_proxy -H 'Authorization: Bearer s3cret'
}
