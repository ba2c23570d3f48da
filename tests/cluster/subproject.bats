#!/usr/bin/env bats
# libkv in a program of somebody else: examples/client, as its meson.build says.

# bats file_tags=subproject

# The shared setup replaces HOME, but the compiler cache is in the caller's.
callers_home=$HOME
load setup

# scripts/test builds the program beforehand and names it in KV_EXAMPLE_PROGRAM. In a run by hand it is
# built here, where BATS_TEST_TIMEOUT does not apply.
setup_file() {
  if [[ -z ${KV_EXAMPLE_PROGRAM-} ]]; then
    KV_EXAMPLE_PROGRAM=$(HOME=$callers_home "$project/tests/subproject_build")
    export KV_EXAMPLE_PROGRAM
  fi
}

@test "a program that has libkv as a subproject stores and reads a value" {
  start_cluster 1
  assert_equal "$("$KV_EXAMPLE_PROGRAM" greeting hello)" hello
  assert_equal "$(kv-get greeting)" hello
}
