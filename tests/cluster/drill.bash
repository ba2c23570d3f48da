# shellcheck shell=bash
# The drill (drill_*.bats): a cluster is brought into a bad state, kv-status must name the cause, and
# an operator who does only what `next:` says must arrive at a healthy cluster with all its data.

# shellcheck source=tests/cluster/mistakes.bash
source "$BATS_TEST_DIRNAME/mistakes.bash"

drill_keyspaces=(default strict cp)

# fill_keyspaces [OPTION…]: each keyspace gets 30 keys, and 10 more that are deleted again.
# shellcheck disable=SC2120 # The test files pass the options.
fill_keyspaces() {
  local keyspace
  kv-keyspace create strict --strict "$@" >/dev/null
  kv-keyspace create cp --kind cp "$@" >/dev/null
  for keyspace in "${drill_keyspaces[@]}"; do
    pairs 40 value | kv-put --tsv --keyspace "$keyspace"
  done 2>fill.log
  for keyspace in "${drill_keyspaces[@]}"; do
    seq -f 'k%03g' 31 40 | kv-del --keyspace "$keyspace" -
  done 2>>fill.log
  kv-wait --settled
  assert_exit 0 kv-status --check
}

# start_drill MEMBERS [OPTION…]
start_drill() {
  start_cluster "$@" --partitions 4
  # shellcheck disable=SC2119 # The keyspaces have the default settings.
  fill_keyspaces
}

settings_of() {
  echo "$KV_CLUSTER_DIR/member-$1/kv.toml"
}

# endpoint MEMBER SECTION: prints it as the member's kv.toml has it.
endpoint() {
  sed -n "/^\[$2\]/,/^endpoint/ s/^endpoint = \"\(.*\)\"\$/\1/p" "$(settings_of "$1")"
}

# Prints the members that have a directory.
existing_members() {
  find "$KV_CLUSTER_DIR" -maxdepth 1 -name 'member-*' -printf '%f\n' | cut -d - -f 2 | sort -n
}

# lose_machines MEMBER…: they cannot be started again. Their directories are in ./lost-MEMBER.
lose_machines() {
  local member
  for member in "$@"; do
    kv-cluster kill "$member"
    mv "$KV_CLUSTER_DIR/member-$member" "lost-$member"
  done
}

status_says() {
  kv-status --timeout 2s >status 2>&1 || true
  grep -qE "$1" status
}

# assert_named CODE REGEX: kv-status names this cause, and kv-status --check exits with CODE.
assert_named() {
  await 40 status_says "$2"
  await 20 assert_exit "$1" kv-status --check --timeout 2s
  assert_equal "$(wc -l <out)" 1
}

# Stops the members that exist, recovers them with these options, and starts them.
recover_members() {
  local member states=()
  kv-cluster down
  for member in $(existing_members); do
    kv-recover state "$(settings_of "$member")" >"$member.state"
    states+=("$member.state")
  done
  kv-recover plan "${states[@]}" --output recovery --yes "$@" >plan
  for member in $(existing_members); do kv-recover apply recovery "$(settings_of "$member")"; done
  for member in $(existing_members); do kv-cluster start "$member"; done
  eval "$(kv-cluster env)"
}

lost_members() {
  find . -maxdepth 1 -name 'lost-*' | cut -d - -f 2 | sort -n
}

# Declares the first lost member dead, as the recipe "A member is down" says.
declare_lost_machine_dead() {
  local member
  member=$(kv-member --json | jq '.[] | select(.state != "dead").member' | grep -m 1 -xFf <(lost_members))
  kv-member dead "$member" --yes >>announced 2>refusal ||
    { grep -q -- --last-copies refusal && kv-member dead "$member" --last-copies --yes >>announced; }
}

# start_members ADVICE: starts all members that it names. If only lost machines are left, the operator
# takes the alternative.
start_members() {
  local commands command words has_started=
  IFS=';' read -ra commands <<<"${1%%,*}"
  for command in "${commands[@]}"; do
    read -ra words <<<"$command"
    [[ -d lost-${words[2]} ]] || { "${words[@]}" && has_started=1; }
  done
  [[ -z $has_started && $1 =~ ', or, if '('it is'|'they are')' lost, '(.*) ]] || return 0
  case ${BASH_REMATCH[2]} in
    'recipe "The voters have lost their majority"'*) recover_members --lost "$(lost_members | paste -sd ,)" ;;
    'recipe "A member is down"'*) declare_lost_machine_dead ;;
    *) follow "${BASH_REMATCH[2]}" ;;
  esac
}

# follow ADVICE: runs the first command of the advice. A test that expects a recipe or a look at the
# host defines by_hand(), and one that needs an alternative sets `condition` to the text after "if".
follow() {
  local words
  if [[ -n ${condition-} && $1 == *", or, if $condition, "* ]]; then
    follow "${1#*", or, if $condition, "}"
    return
  fi
  read -ra words <<<"${1%%,*}"
  case $1 in
    'recipe "'*)
      grep -qxF "## $(cut -d '"' -f 2 <<<"$1")" "$project/docs/troubleshooting.md" || fail "no such $1"
      by_hand "$1"
      ;;
    'on h'* | 'set '*) by_hand "$1" ;;
    'kv-cluster start '*) start_members "$1" ;;
    'kv-cluster '*)
      "${words[@]}"
      eval "$(kv-cluster env)"
      ;;
    'kv-member endpoint '*)
      kv-member endpoint "${words[2]%=*}=$(endpoint "${words[2]%=*}" gossip)" --yes
      ;;
    'kv-keyspace alter '*)
      read -ra words <<<"$1"
      "${words[@]}" --yes
      ;;
    'kv-member '*) "${words[@]}" --yes >>announced 2>&1 ;;
    'kv-wait --settled' | '') kv-wait --settled --timeout 3s || true ;;
    *) fail "advice that the drill cannot follow: $1" ;;
  esac
}

next_step() {
  { kv-status --json --timeout 2s 2>/dev/null || true; } | jq -r '.verdict.next // ""'
}

is_healthy() {
  kv-status --check --timeout 2s >&2 && kv-wait --settled --timeout 3s
}

# follow_advice REGEX: does what `next:` says until the cluster is healthy. One step must match REGEX.
follow_advice() {
  local advice deadline=$((SECONDS + 150))
  until is_healthy; do
    ((SECONDS < deadline)) || fail "not healthy after: $(uniq steps)"
    advice=$(next_step)
    echo "$advice" >>steps
    # Daemons that have just started take a moment to be seen.
    if [[ $advice == 'kv-cluster start '* ]] && kv-cluster status >/dev/null &&
      ! compgen -G 'lost-*' >/dev/null; then
      advice=
    fi
    follow "$advice"
  done
  [[ -z $1 ]] || grep -qE "$1" steps || fail "no step was $1, but: $(uniq steps)"
}

# Every copy has exactly the keys of fill_keyspaces, and each keyspace takes writes.
assert_nothing_is_lost() {
  local keyspace
  assert_holds default 30 value --r all
  assert_holds strict 30 value --r all
  assert_holds cp 30 value
  for keyspace in "${drill_keyspaces[@]}"; do kv-put --keyspace "$keyspace" afterwards value; done
  kv-keyspace create afterwards
}
