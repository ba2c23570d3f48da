#!/usr/bin/env bats
# The options that kv-serve and kv-setup share, and the help of single actions.

setup() {
  load setup
  unset KV_SEED
  cd "$BATS_TEST_TMPDIR" || return
}

@test "kv-serve and kv-setup refuse options that cannot describe a member, before they write anything" {
  local program options message
  for program in 'kv-serve --directory data' kv-setup; do
    while IFS='|' read -r options message; do
      # shellcheck disable=SC2086 # Each word is an argument.
      assert_exit 2 $program $options
      assert_message "$message"
    done <<'END'
--member 4 --founders a,b,c|there are only 3 founders
--member 1 --founders a,b,a|--founders names a twice
--member 1 --founders a,,c|has an empty entry
--member 1 --founders 10.0.0,2|four numbers
--member 1 --founders db:7001|without a port
--member 1 --founders a,b --address b|founder 1 is a, but --address is b
--founders a,b --address c|c is not in --founders
--member 4 --founders a,b,c --join|also needs --address
--member 4 --founders a,b,c --address c --join|c is a founder
--member 1 --founders a.,a|--founders names a twice
--founders kv-0,kv-2 --address kv-3 --join|kv-3 is not in --founders
--member 1 --founders a --peers 10.0.0.1|takes a name
--member 1 --founders a --partitions 100|power of two
--member 4 --address d --join|--join needs the address of a member
--member 4 --address d --partitions 4|only with --founders
--member 4 --address 0.0.0.0|no host could reach it
--member 4|--member and --address are needed
--member|needs a value
END
  done
  assert_exit 2 kv-serve --directory data --founders a --member 1
  assert_message 'KV_KEY_FILE must name'
  KV_KEY_FILE=none assert_exit 2 kv-serve --directory data --founders a --member 1
  assert_message 'none is missing'
  KV_WEIGHT=x assert_exit 2 kv-serve --directory data --founders a --member 1
  assert_message 'KV_WEIGHT takes a number'
  assert_file_not_exist data
}

@test "each action of kv-member and kv-keyspace has a help of its own, with only its options" {
  local program action
  for program in kv-member kv-keyspace; do
    "$program" --help | sed -n '/^actions/,/^$/ s/^  \([a-z-]*\) .*/\1/p' | grep . >actions
    while read -r action; do
      assert_exit 0 "$program" "$action" --help
      grep -q "^usage: $program $action " out
      grep -q "^  $program .*$action" out
      grep -q -- '--endpoint' out
    done <actions
  done
  kv-member --timeout 5s dead 3 --help >out
  grep -q -- '^  --last-copies *proceed' out
  assert_exit 1 grep -- '^  --weight' <(kv-member dead --help)
  assert_exit 1 grep -- '^  --kind' <(kv-keyspace alter --help)
  assert_equal "$(kv-keyspace nothing --help)" "$(kv-keyspace --help)"
}
