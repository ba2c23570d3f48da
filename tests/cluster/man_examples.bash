# shellcheck shell=bash
# Runs the examples of the manual, which man_examples.py extracts and names.
#
# A test opens an example, and then types each of its commands. They run in the test's own shell, without its
# `set -e`. A test fails if it leaves a command out.

load kinds

setup_file() {
  export examples=$BATS_FILE_TMPDIR/examples
  run_script man_examples.py "$examples"
}

teardown() {
  remove_processes_and_cluster
  [[ -z ${BATS_TEST_COMPLETED-} ]] || assert_example_is_finished
}

# open_example NAME [TEXT REPLACEMENT]…: the replacements put the test's own paths, ports and sizes into it.
open_example() {
  assert_example_is_finished
  [[ -d $examples/$1 ]] || fail "the manual has no example $1"
  example=$1 position=0 replacements=("${@:2}")
  local i
  for ((i = 0; i < ${#replacements[@]}; i += 2)); do
    [[ $(<"$examples/$1/text") == *"${replacements[i]}"* ]] || fail "$1 does not contain ${replacements[i]}"
  done
}

assert_example_is_finished() {
  [[ ! -e $examples/${example-}/$((${position-0} + 1)).command ]] || fail "$example has further commands"
}

# Sets `typed` to the next command, and `shown` to the output that the page shows for it.
read_next() {
  position=$((position + 1))
  typed=$(<"$examples/$example/$position.command")
  shown=$(<"$examples/$example/$position.shown")
  local i
  for ((i = 0; i < ${#replacements[@]}; i += 2)); do
    typed=${typed//"${replacements[i]}"/"${replacements[i + 1]}"}
    shown=${shown//"${replacements[i]}"/"${replacements[i + 1]}"}
  done
  printf '$ %s\n' "$typed"
}

# assert_as_shown FILE: a page may show a tab as spaces. With `numbers=any`, numbers and their units may differ.
assert_as_shown() {
  local script='s/[ \t]+/ /g'
  [[ ${numbers-} != any ]] || script+='; s/[0-9][0-9.]*([KMG]?i?B|m?s)?\b/N/g'
  assert_equal "$(sed -E "$script" "$1")" "$(sed -E "$script" <<<"$shown")"
}

# type_next [CODE]: runs the next command, with its output in `out` and `err`. It must exit with CODE, by default 0,
# and print what the page shows, if that is anything.
type_next() {
  read_next
  assert_exit "${1-0}" eval "$typed" </dev/null
  [[ -z $shown ]] || assert_as_shown out
}

# type_example NAME [TEXT REPLACEMENT]…: types all its commands, which must succeed.
type_example() {
  open_example "$@"
  while [[ -e $examples/$example/$((position + 1)).command ]]; do type_next 0; done
}

# start_next: starts a command that runs until `interrupt` ends it. Its output is in `running.out`.
start_next() {
  read_next
  : >running.out
  setsid bash -c "$typed" >running.out </dev/null 3>&- &
  running=$!
  started+=("-$running")
}

interrupt() {
  kill -- "-$running"
  wait "$running" || true
  unset 'started[-1]'
}

# skip_next: leaves out a command that man_examples_not_run.txt lists.
skip_next() {
  read_next
  grep -q "^$example/$position " "$BATS_TEST_DIRNAME/man_examples_not_run.txt"
}

# page_says TEXT: the page of the open example has this text, apart from its markup and line breaks.
page_says() {
  local page
  page=$("$project/man/render" --source "$project/man/${example%:*}".?.scd | tr -d '*_' | tr -s '\n\t' '  ')
  [[ $page == *"$1"* ]] || fail "the page of $example does not say: $1"
}

# refuse_next RULE MESSAGE [CODE]: the next command does not apply in this kind of keyspace. The page must state the
# RULE. The command must print the MESSAGE, exit with CODE, by default 2, and change nothing in $KV_KEYSPACE.
refuse_next() {
  local before
  page_says "$1"
  before=$(kv-scan --jsonl --siblings)
  read_next
  assert_exit "${3-2}" eval "$typed" </dev/null
  grep -F -- "$2" err || fail "no '$2' in: $(<err)"
  assert_equal "$(kv-scan --jsonl --siblings)" "$before"
}

# write_program FILE TEXT: writes a program that an example calls.
write_program() {
  printf '#!/bin/bash\n%s\n' "$2" >"$1"
  chmod +x "$1"
}

# mock PROGRAM TEXT: the examples run this script in place of the program.
mock() {
  mkdir -p mocks
  write_program "mocks/$1" "$2"
  PATH=$PWD/mocks:$PATH
}
