#!/usr/bin/env bats
# kv-http's OpenAPI description: it matches the responses, and a generator can make a client from it.
# bats file_tags=libraries

load http

@test "each status of each operation is as the description says" {
  start_cluster 1 --partitions 4
  kv-keyspace create locks --kind cp
  kv-keyspace create full --kind cp
  kv-put --keyspace full old "$(printf %01000d 0)"
  kv-keyspace alter full --bytes-max 10
  await 60 eval '! kv-put --keyspace full "k$RANDOM" v'
  (umask 077 && echo secret >token)
  start_http hasty 1s "token_file = \"$PWD/token\""
  local hasty=$port
  start_http http 30s "token_file = \"$PWD/token\"" 'memory = "32MiB"'
  run_script http/openapi.py "$port" "$hasty" secret
}

@test "a generated client runs the shopping cart" {
  local modules=$project/build-openapi/node_modules
  [[ -x $modules/.bin/oazapfts ]] || skip 'there is no generator; scripts/bootstrap --long installs one with npm'
  use_http 3
  kv-keyspace create "$ap-carts" --group-by / --lww
  expect 200 /openapi.json
  mv body openapi.json
  ln -s "$modules" node_modules
  echo '{"type":"module"}' >package.json
  node_modules/.bin/oazapfts openapi.json api.ts
  cp "$BATS_TEST_DIRNAME/http/cart.mjs" .
  assert_equal "$(node cart.mjs "$url" "$ap-carts")" '{"crème/1+1":3,"milk":2}'
}
