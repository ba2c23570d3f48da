#!/usr/bin/env bats
# The shopping cart and the siblings of docs/applications.md, run as they are printed there, but for the keyspace.

load gateways

section() {
  sed -n "/^### $1\$/,/^##/p" "$BATS_TEST_DIRNAME/../../docs/applications.md"
}

# code_of HEADING LANGUAGE: prints that code block of the section.
code_of() {
  section "$1" | sed -n '/^```'"$2"'$/,/^```$/{/^```/!p}'
}

# create_carts NAME: creates a keyspace with the page's options.
create_carts() {
  local options
  read -ra options < <(section 'A shopping cart' | sed -n 's/^    kv-keyspace create carts //p')
  kv-keyspace create "$1" "${options[@]}" --timeout 30s
}

@test "the cart sets, removes and lists one user's items" {
  use_http 3
  export KV_URL=$url
  create_carts "$ap-carts"
  code_of 'A shopping cart' bash | sed "s|/v1/carts/|/v1/$ap-carts/|" >program
  assert_equal "$(bash program | jq -c .)" '{"milk":2}'

  # This user's items must stay out of Alice's cart.
  sed 's|alice|alice/2|; s|milk|crème/1+1|' program >other
  assert_equal "$(bash other | jq -c .)" '{"crème/1+1":2}'

  # Two writers that do not know of each other leave nothing to merge.
  local tea=$url/v1/$ap-carts/alice/tea context
  context=$(curl -sS -o /dev/null -w '%header{kv-context}' "$tea")
  curl -fsS -X PUT -H "Kv-Context: $context" --data-binary 1 "$tea"
  curl -fsS -X PUT -H "Kv-Context: $context" --data-binary 3 "$tea"
  grep -vE '^(set|remove)_item.*alice' program >reader
  assert_equal "$(bash reader | jq -c .)" '{"milk":2,"tea":3}'
  assert_equal "$(sed s/alice/ali/ reader | bash)" '{}'
}

@test "the example of siblings merges them" {
  use_http 3
  code_of Siblings bash | sed "s|/v1/default/|/v1/$ap/|" >program
  assert_equal "$(KV_URL=$url bash program)" '["blue","red"]'
}

@test "the cart does not take a failed read for an empty cart" {
  start_cluster 3 --partitions 4
  create_carts carts
  start_http http 1s
  export KV_URL=$url
  code_of 'A shopping cart' bash | grep -vE '^(set|remove)_item.*alice' >cart.sh
  kv-cluster stop 2
  kv-cluster stop 3
  run bash cart.sh
  assert_failure
  assert_output --partial 503
  refute_line '{}'
}
