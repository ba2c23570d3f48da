# shellcheck shell=bash
# What the tests of the commands load in place of setup.bash.

# shellcheck source=tests/cluster/setup.bash
source "$BATS_TEST_DIRNAME/setup.bash"

# A request that must succeed has time for a busy machine. One that must fail gets a short --timeout,
# because the client retries until its time is over.
export KV_TIMEOUT=60s

# A test without a cluster reaches nothing, even if this host has a kv.toml.
export KV_ENDPOINT=ipc://$BATS_TEST_TMPDIR/none

# await_message CODE TEXT COMMAND…: for a command whose short --timeout may end before it has learned why
# it fails. Every run must exit with CODE, and one must have TEXT on stderr.
await_message() {
  local code=$1 text=$2 deadline=$((SECONDS + 60))
  shift 2
  while assert_exit "$code" "$@"; do
    if grep -qF -- "$text" err; then return 0; fi
    ((SECONDS < deadline)) || break
  done
  fail "expected exit $code and '$text' from: $*: $(<err)"
}

# field PATH FILE: prints one value of a JSON file, such as members.0.epoch. It fails if there is none.
field() {
  jq -c --arg path "$1" 'reduce ($path | split(".")[]) as $name (.;
    (if type == "array" then $name | tonumber else $name end) as $step
    | if has($step) then .[$step] else error("no \($path)") end)' "$2"
}

# column NAME MEMBER: prints one cell of the table that kv-status has written to the file `out`.
column() {
  awk -v name="$1" -v member="$2" '
    $1 == "MEMBER" { for (i = 1; i <= NF; ++i) if ($i == name) column = i }
    column && $1 == member { print $column }' out
}
