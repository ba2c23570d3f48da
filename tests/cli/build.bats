#!/usr/bin/env bats
# The scripts that build, and .ci/run, in a tree of one file that compiles with a warning.

load setup

setup() {
  tree=$BATS_TEST_TMPDIR/tree
  mkdir -p "$tree"
  cp -r "$project/scripts" "$project/.ci" "$tree"
  printf "project('t', 'cpp', default_options: ['warning_level=3'])\nexecutable('t', 't.cc')\n" \
    >"$tree/meson.build"
  printf 'int main() {\n  int unused;\n}\n' >"$tree/t.cc"
  cd "$BATS_TEST_TMPDIR" || return 1
}

@test "with CI=true warnings are errors, also in a directory that was configured without" {
  assert_exit 0 env -u CI "$tree/scripts/build"
  grep -q 'unused variable' out
  assert_exit 1 env CI=true "$tree/scripts/build"
  grep -q 'Werror=unused-variable' out
  printf 'int main() {}\n' >"$tree/t.cc"
  assert_exit 0 env CI=true "$tree/scripts/build"
  # Nothing is configured anew for what is so already.
  assert_exit 0 env CI=true "$tree/scripts/build"
  grep -q 'no work to do' out
}

@test "a new directory likewise; under a sanitizer warnings stay warnings" {
  assert_exit 1 env CI=true "$tree/scripts/build"
  grep -q 'Werror=unused-variable' out
  assert_exit 0 env CI=true "$tree/scripts/build" --sanitize address
}

@test ".ci/run sets CI=true" {
  # shellcheck disable=SC2016 # The stub's words.
  printf '#!/bin/sh\necho "CI is $CI"\n' >"$tree/scripts/test"
  assert_exit 0 env -u CI "$tree/.ci/run"
  assert_equal "$(<out)" 'CI is true'
}

@test "a profiled build that a signal ends is removed, and only a finished one is packaged" {
  mkdir stubs
  # shellcheck disable=SC2016 # The stubs' words.
  printf '#!/bin/sh\nmkdir -p "$2" && touch "$2/build.ninja"\n' >stubs/meson
  # shellcheck disable=SC2016
  printf '#!/bin/sh\ntest -d "$2" && kill "$PPID"\n' >stubs/ninja
  chmod +x stubs/*
  assert_exit 143 env PATH="$PWD/stubs:$PATH" "$tree/scripts/build-profiled"
  assert [ ! -e "$tree/build-profiled" ]
  stubs/meson setup "$tree/build-profiled"
  assert_exit 2 "$tree/scripts/package" --profiled
  grep -q 'has not finished' err
}

@test "install-into leaves the list of an earlier installation as it is" {
  printf "project('t')\ninstall_data('t.cc')\n" >"$tree/meson.build"
  meson setup build "$tree"
  echo earlier >build/meson-logs/install-log.txt
  chmod a-w build/meson-logs/install-log.txt
  "$tree/scripts/install-into" build "$PWD/stage"
  assert_file_exists stage/usr/local/share/t/t.cc
  assert_equal "$(<build/meson-logs/install-log.txt)" earlier
}

@test "a tool that the quickstart has left out is built once, although an older one is installed" {
  local checkout=$BATS_TEST_TMPDIR/checkout
  mkdir -p "$checkout"/{scripts,bin,build/bin,installed}
  cp "$project"/scripts/{kv,lib.sh} "$checkout/scripts"
  cd "$checkout"
  touch meson.build bin/kv-fsck.cc
  printf '#!/bin/sh\necho old\n' | tee build/bin/kv-get >installed/kv-fsck
  # shellcheck disable=SC2016 # The mock expands it.
  printf '#!/bin/sh\necho "$1" >>targets\nsed s/old/new/ installed/kv-fsck >"build/$1"\nchmod +x "build/$1"\n' >scripts/build
  chmod +x build/bin/kv-get installed/kv-fsck scripts/build
  for _ in 1 2; do
    assert_equal "$(PATH=$PWD/installed:$PATH KV_BIN='' scripts/kv fsck)" new
  done
  assert_equal "$(<targets)" bin/kv-fsck
}
