# shellcheck shell=bash
# Helpers for the tests that inject faults, such as operators' mistakes (mistakes_*.bats).

# shellcheck source=tests/cluster/setup.bash
source "$BATS_TEST_DIRNAME/setup.bash"

helpers=()

# in_background COMMAND…: runs it until the test ends.
in_background() {
  "$@" 3>&- &
  helpers+=("$!")
}

teardown() {
  remove_cluster
  kill "${helpers[@]}" 2>/dev/null || true
}

# coordinator MEMBER: prints the endpoint of its kv-coordinator.
coordinator() {
  echo "ipc://$KV_CLUSTER_DIR/member-$1/coordinator"
}

# data MEMBER: prints the path of its data directory.
data() {
  echo "$KV_CLUSTER_DIR/member-$1/data"
}

# pairs COUNT VALUE: prints the keys k001, k002, … with this value, as kv-scan --tsv does.
pairs() {
  seq -f "k%03g"$'\t'"$2" "$1"
}

# assert_holds KEYSPACE COUNT VALUE [OPTION…]: the keyspace holds exactly `pairs COUNT VALUE`.
assert_holds() {
  kv-scan --tsv --keyspace "$1" "${@:4}" >found
  pairs "$2" "$3" | diff - found
}

# assert_gets KEYSPACE COUNT VALUE [OPTION…]: a get of each of these keys returns the value.
assert_gets() {
  seq -f 'k%03g' "$2" | kv-get --tsv --keyspace "$1" "${@:4}" - >found
  pairs "$2" "$3" | diff - found
}

# assert_fails COMMAND…: the write is not acknowledged: it is unavailable, or its result is unknown.
assert_fails() {
  local code=0
  "$@" >out 2>err || code=$?
  [[ $code == [34] ]] || fail "exit $code, not 3 or 4, from: $*: $(<err)"
}

# await_reason CODE REGEX COMMAND…: repeats a command with a short timeout until its stderr matches.
# Every run must exit with CODE, but one that hears no reply in time cannot name the reason.
await_reason() {
  local code=$1 reason=$2 deadline=$((SECONDS + 60))
  shift 2
  # The command's timeout is short, and may end during a pause.
  stop_pauses
  while true; do
    assert_exit "$code" "$@" || return 1
    ! grep -qE -- "$reason" err || return 0
    ((SECONDS < deadline)) || fail "no \"$reason\" from: $*: $(<err)" || return 1
  done
}

# reports MEMBER FILTER: the jq filter is true for the status of the member's daemons.
reports() {
  "$BATS_TEST_DIRNAME/ask" "$(coordinator "$1")" status | jq -e "$2" >/dev/null
}

# status_is FILTER: the jq filter is true for kv-status --json.
status_is() {
  { kv-status --json --timeout 2s 2>/dev/null || true; } | jq -e "$1" >/dev/null
}

# has_trouble REGEX: kv-status reports such a trouble.
has_trouble() {
  status_is "any(.troubles[]; test(\"$1\"))"
}

assert_no_trouble() {
  assert_equal "$(kv-status --json | jq -c .troubles)" '[]'
}

# has_logged MEMBER DAEMON EVENT
has_logged() {
  grep -q "$3" "$KV_CLUSTER_DIR/member-$1/$2.log"
}

# back_up MEMBER: stops it, copies its data directory to ./backup-MEMBER, and starts it again.
back_up() {
  kv-cluster stop "$1"
  cp -a "$(data "$1")" "backup-$1"
  kv-cluster start "$1"
  kv-wait --ready
}

# restore MEMBER [SUBDIRECTORY]: replaces a stopped member's data with ./backup-MEMBER.
restore() {
  local directory
  directory=$(data "$1")${2:+/$2}
  rm -r "$directory"
  mv "backup-$1${2:+/$2}" "$directory"
}

# boot_without_volume MEMBER: restarts it with an empty directory. Its data is in ./backup-MEMBER.
boot_without_volume() {
  kv-cluster stop "$1"
  mv "$(data "$1")" "backup-$1"
  mkdir "$(data "$1")"
  kv-cluster start "$1"
}

# run_until_question COMMAND: starts it on a terminal, and returns when it asks for agreement.
run_until_question() {
  rm -f terminal
  mkfifo answers
  exec {answers}<>answers
  script -qefc "$1" /dev/null <answers >terminal 3>&- &
  asking=$!
  await 30 grep -qF '[y/N]' terminal
}

# agree_and_expect CODE: answers the question with yes, and compares the command's exit code.
agree_and_expect() {
  local code=0
  echo y >&"$answers"
  wait "$asking" || code=$?
  asking=
  exec {answers}>&-
  rm answers
  [[ $code == "$1" ]] || fail "exit $code, not $1: $(<terminal)"
}
