#!/usr/bin/env bats
# The seed search of tests/sim/planted_test, with a mock simulator and a list of its own.

load setup

setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  mkdir -p scripts tests/sim mock/tests/sim mock/tests/unit
  cp "$project/scripts/lib.sh" scripts
  cp "$project/tests/sim/planted_test" tests/sim
  list=tests/sim/planted_bugs.txt
  # The mock logs each run as `BUG SEED`, and exits with the code of the line `BUG SEED CODE` in the
  # file `codes`, or with 0. BUG is `none` in a run without a bug.
  cat >mock/tests/sim/kv_sim <<'END'
#!/bin/sh
run="${KV_PLANTED:-none} $2"
echo "$run" >>runs
code=$(sed -n "s/^$run //p" codes)
exit "${code:-0}"
END
  chmod +x mock/tests/sim/kv_sim
  cp mock/tests/sim/kv_sim mock/tests/unit/other
  echo 'bug sim/kv_sim --seed 3 --stop' >"$list"
  : >codes
  export KV_JOBS=2 KV_SEEDS_MAX=12
}

exit_codes() {
  printf '%s\n' "$@" >codes
}

@test "a pinned seed that catches its bug needs no search, and a shared command runs once without a bug" {
  printf '\n# A comment.\nsecond sim/kv_sim --seed 3 --stop # Another.' >>"$list"
  exit_codes 'bug 3 1' 'second 3 134'
  assert_exit 0 tests/sim/planted_test mock
  cmp - out <<'END'
1..3
ok 1 - nothing without a bug: sim/kv_sim --seed 3 --stop
ok 2 - bug is caught by sim/kv_sim --seed 3 --stop
ok 3 - second is caught by sim/kv_sim --seed 3 --stop
END
  assert_equal "$(sort runs | paste -sd ,)" 'bug 3,none 3,second 3'
}

@test "after a miss the lowest seed that catches the bug is used, and a timeout is no catch" {
  exit_codes 'bug 2 124' 'bug 3 124' 'bug 5 1' 'bug 6 1'
  for jobs in 4 1; do
    rm -f runs mock/found-seeds
    KV_JOBS=$jobs assert_exit 0 tests/sim/planted_test mock
    grep -qx 'ok 2 - bug is caught by sim/kv_sim --seed 5 --stop (seed found by search)' out
  done
  assert_equal "$(paste -sd , runs)" 'none 3,bug 3,bug 1,bug 2,bug 4,bug 5,none 5'
  assert_equal "$(<"$list")" 'bug sim/kv_sim --seed 3 --stop'
}

@test "the search ends at KV_SEEDS_MAX" {
  exit_codes 'bug 13 1'
  assert_exit 1 tests/sim/planted_test mock
  grep -q '^not ok 2 - bug .*seeds 1 to 12' out
  KV_SEEDS_MAX=13 assert_exit 0 tests/sim/planted_test mock
}

@test "a pinned or found seed that fails without the bug is a failure, and the pin stays" {
  exit_codes 'none 3 1' 'bug 5 1'
  assert_exit 1 tests/sim/planted_test mock
  grep -q '^not ok 1 - nothing without a bug' out
  grep -q '^not ok 2 - bug .*--seed 3 .*fails without the bug' out
  exit_codes 'none 4 1' 'bug 4 1' 'bug 5 1'
  assert_exit 1 tests/sim/planted_test mock
  grep -q '^not ok 2 - bug .*--seed 4 .*fails without the bug' out
  assert [ ! -e mock/found-seeds ]
}

@test "only the simulator's seeds are searched" {
  echo 'bug unit/other --seed 3' >"$list"
  exit_codes 'bug 1 1'
  assert_exit 1 tests/sim/planted_test mock
  grep -qx 'not ok 2 - bug is caught by unit/other --seed 3 (exit 0)' out
}

@test "the build remembers the last seed that was found, so the next run needs no search" {
  for seed in 10 7; do
    exit_codes "bug $seed 1"
    assert_exit 0 tests/sim/planted_test mock bug
    rm runs
    assert_exit 0 tests/sim/planted_test mock
    assert_equal "$(sort runs | paste -sd ,)" "bug $seed,none $seed"
  done
}

@test "wrong usage and a malformed list are exit 2" {
  assert_exit 2 tests/sim/planted_test
  assert_exit 2 tests/sim/planted_test nowhere
  assert_exit 2 tests/sim/planted_test mock unknown
  assert_message 'no line to check for unknown'
  KV_SEEDS_MAX=many assert_exit 2 tests/sim/planted_test mock
  echo lonely >>"$list"
  assert_exit 2 tests/sim/planted_test mock
  assert_message 'planted_bugs.txt:2: lonely has no command'
}
