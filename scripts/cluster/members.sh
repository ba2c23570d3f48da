# shellcheck shell=bash
# The commands `add`, `remove` and `wipe` of kv-cluster.
# shellcheck disable=SC2154 # kv-cluster sets $cluster, and directory.sh sets $lock.

# change_members COORDINATORS ARGUMENT…: runs kv-member without the lock, because the change may wait for a member
# that another kv-cluster must start.
change_members() {
  local failed=0
  flock -u "$lock"
  KV_ENDPOINT=$1 "$(need_program kv-member)" "${@:2}" --yes --wait >/dev/null || failed=$?
  wait_for_lock
  return "$failed"
}

# print_state MEMBER: as the other members know it (active, leaving, dead, …), or `gone`. Fails if none of them
# answers. The member itself may not have heard that it was removed.
print_state() {
  local others table
  list_coordinators others "$1"
  [[ -n $others ]] || return 1
  table=$(KV_ENDPOINT=$others "$(need_program kv-member)" list 2>/dev/null) || return 1
  awk -v member="$1" '$1 == member { state = $2 } END { print state ? state : "gone" }' <<<"$table"
}

add_member() { # [--standby]
  local members member serving units gossip
  list_coordinators serving
  list_members members
  member=$((members[-1] + 1))
  # A dead member stays in the map until its replicas have a new place.
  while [[ $(print_state "$member") == dead ]]; do member=$((member + 1)); done
  check_client_ports "$member" "$member"
  write_members "$member" "$member"
  ! is_in_namespaces || join_network "$member"
  list_units units "$member"
  start_all "${units[@]}" || exit 3
  unit_endpoint gossip "$member/kv-gossip"
  change_members "$serving" add "$member=$gossip" "$@" ||
    die 3 "member $member runs and may not have joined: if kv-member list lacks it, run kv-member add $member=$gossip"
}

add_command() {
  local wanted=1
  if [[ ${1-} =~ ^[1-9][0-9]?$ ]]; then
    wanted=$1
    shift
  fi
  [[ $# == 0 || $* == --standby ]] || usage_error "add takes the number of new members, and --standby"
  for ((; wanted > 0; --wanted)); do
    add_member "$@"
  done
}

remove_command() {
  local serving state units
  [[ $# == 1 ]] || usage_error "remove takes a MEMBER"
  list_coordinators serving
  state=$(print_state "$1") || state=unknown
  if [[ $state != gone && $state != dead ]]; then
    change_members "$serving" remove "$1" || exit
  fi
  list_units units "$1"
  end_all "${units[@]}"
  ! is_in_namespaces || leave_network "$1"
  remove_sockets "$1"
  rm -rf "$cluster/member-$1"
  write_seeds
  write_shape
}

wipe_command() {
  local units unit
  [[ $# == 1 ]] || usage_error "wipe takes a MEMBER"
  list_units units "$1"
  for unit in "${units[@]}"; do
    has_ended "$unit" || die 2 "member $1 is not down: ${unit#*/} runs; stop it with $script stop $1"
  done
  rm -rf "$cluster/member-$1/data"
  mkdir "$cluster/member-$1/data"
  # A cluster without any data is a new one, so its next start creates the first map.
  if [[ -z $(find "$cluster"/member-*/data -mindepth 1 -print -quit) ]]; then
    rm -f "$cluster/initialised"
  fi
}
