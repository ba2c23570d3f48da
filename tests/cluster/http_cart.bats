#!/usr/bin/env bats
# The shopping carts of docs/applications.md, run as they are printed there, but for the keyspace.

load gateways

# code_of LANGUAGE: prints that code block of the page's section on the cart.
code_of() {
  sed -n '/^### A shopping cart$/,/^##/p' "$BATS_TEST_DIRNAME/../../docs/applications.md" |
    sed -n '/^```'"$1"'$/,/^```$/{/^```/!p}'
}

# assert_cart JSON: the cart has one value, and it is this one.
assert_cart() {
  assert_equal "$(curl -sS -o body -w '%{http_code}' "$cart")" 200
  assert_equal "$(jq -c . body)" "$1"
}

# Writes each value with the context of one read, as writers do that do not know of each other.
write_concurrently() {
  local context value
  context=$(curl -sS -o /dev/null -w '%header{kv-context}' "$cart")
  for value in "$@"; do
    curl -fsS -X PUT -H "Kv-Context: $context" --data-binary "$value" "$cart"
  done
  assert_equal "$(curl -sS -o /dev/null -w '%{http_code}' "$cart")" 300
}

# check_cart LANGUAGE INTERPRETER: each run of the program adds milk to Alice's cart, and prints the cart.
check_cart() {
  use_http 3
  export KV_URL=$url
  cart=$url/v1/$ap/cart:alice
  code_of "$1" | sed "s|/v1/default/|/v1/$ap/|" >program

  assert_equal "$("$2" program | jq -c .)" '["milk"]'
  assert_cart '["milk"]'

  kv-put cart:alice '["bread"]'
  "$2" program
  assert_cart '["bread","milk"]'

  # One writer removes the bread, and the union brings it back.
  write_concurrently '["crème"]' '["bread","tea"]'
  assert_equal "$("$2" program | jq -c .)" '["bread","crème","milk","tea"]'
  assert_cart '["bread","crème","milk","tea"]'
}

@test "the cart in curl handles a missing key, one value and siblings" {
  check_cart bash bash
}

@test "the cart in Python handles a missing key, one value and siblings" {
  check_cart python python3
}

@test "neither cart takes a failed read for an empty cart" {
  start_cluster 3 --partitions 4
  start_http http 1s
  export KV_URL=$url
  code_of bash >cart.sh
  code_of python >cart.py
  kv-cluster stop 2
  kv-cluster stop 3
  run bash cart.sh
  assert_failure
  assert_output --partial 503
  run python3 cart.py
  assert_failure
  assert_output --partial 503
}
