# shellcheck shell=bash
# The directory of a throwaway cluster: which one a command means, and what it holds.
#
#   cluster            the shape: members, partitions, data centres, transport, address and first port
#   settings           the lines of --set
#   member-N/          kv.toml, data, and each daemon's log and pid file
#   gateway-KIND/      the same, and its port
#
# shellcheck disable=SC2154 # kv-cluster sets $cluster, $command and $wanted_port.

readonly gateway_kinds=(redis http)

# The shape of the cluster in $cluster, after read_shape.
declare -A shape=()

# state_directory VARIABLE: the data must outlive the session, so it is not in $XDG_RUNTIME_DIR.
state_directory() {
  local _state=${XDG_STATE_HOME:-${HOME:+$HOME/.local/state}}
  if [[ $_state == /* && ! -d $_state && -z ${KV_CLUSTER_DIR-} ]]; then
    mkdir -p "$_state" 2>/dev/null || true
  fi
  if [[ $_state == /* && -d $_state ]]; then
    printf -v "$1" '%s/kv-cluster' "$_state"
  else
    printf -v "$1" '/tmp/kv-cluster-%d' "$EUID"
  fi
}

default_directory() { # VARIABLE
  if [[ -e ${XDG_RUNTIME_DIR:-/none}/kv-cluster/cluster ]]; then
    printf -v "$1" '%s/kv-cluster' "$XDG_RUNTIME_DIR" # Earlier versions kept the data there.
  else
    state_directory "$1"
  fi
}

# Succeeds unless the user has chosen this directory. `env` exports KV_CLUSTER_DIR, so that variable does not prove it.
is_default_directory() {
  local state default
  state_directory state
  default_directory default
  [[ $1 == "$default" || $1 == "$state"-port-+([0-9]) ]]
}

# has_other_port DIRECTORY PORT: succeeds if the directory has a cluster that was not made with this --port.
has_other_port() {
  local made_with
  [[ -e $1/cluster ]] && read -r _ _ _ _ _ made_with <"$1/cluster" && [[ $made_with != "$2" ]]
}

# choose_cluster VARIABLE PORT: if the default directory has a cluster without this --port, the one with the port
# lives beside it.
choose_cluster() {
  local _beside _default _chosen
  default_directory _default
  _chosen=${KV_CLUSTER_DIR:-$_default}
  [[ $_chosen == /* ]] || _chosen=$PWD/$_chosen
  if [[ -n $2 ]] && is_default_directory "$_chosen"; then
    state_directory _beside
    _beside+=-port-$2 _chosen=$_default
    if [[ -e $_beside/cluster ]] || has_other_port "$_default" "$2"; then
      _chosen=$_beside
    fi
  fi
  printf -v "$1" '%s' "$_chosen"
}

# choose_among_clusters VARIABLE ARGUMENT…: for a command that names no cluster, while there are some beside the
# default one. It takes the only cluster that exists, and never guesses whose data is to be removed.
choose_among_clusters() {
  local _base _shapes _ports _choices
  state_directory _base
  _shapes=("$_base"-port-+([0-9])/cluster)
  [[ $cluster != "$_base"-port-* && -e ${_shapes[0]} ]] && is_default_directory "$cluster" || return 0
  _ports=("${_shapes[@]%/cluster}")
  printf -v _choices ' or --port %s' "${_ports[@]##*-}"
  if [[ ! -e $cluster/cluster && ${#_shapes[@]} == 1 && -z ${KV_CLUSTER_DIR-} ]]; then
    printf -v "$1" '%s' "${_ports[0]}"
  elif [[ $command == down && ${*:2} == --purge && -e $cluster/cluster ]]; then
    die 2 "there are several clusters, and nothing was removed: add --default$_choices"
  elif [[ $command == env ]]; then
    say "these are the settings of the default cluster; for another one, add${_choices# or}"
  fi
}

# cluster_checksum VARIABLE: a number that tells the clusters of one host apart.
cluster_checksum() {
  local _sum
  _sum=$(printf '%s' "$cluster" | cksum)
  printf -v "$1" '%s' "${_sum%% *}"
}

# Commands that change something wait for one another.
take_lock() {
  [[ -d $cluster ]] || mkdir -p "$cluster"
  exec {lock}>"$cluster/lock"
  wait_for_lock
}

wait_for_lock() {
  flock -w 120 "$lock" || die 3 "another kv-cluster has been using $cluster for two minutes"
}

# An earlier version wrote no address and no port.
read_shape() {
  read -r 'shape[members]' 'shape[partitions]' 'shape[dcs]' 'shape[transport]' 'shape[address]' 'shape[port]' \
    <"$cluster/cluster" || true
  : "${shape[address]:=127.0.0.1}"
  [[ ${shape[transport]} != netns ]] || name_network
}

write_shape() {
  local members
  list_members members
  printf '%s %s %s %s %s\n' "${#members[@]}" "${shape[partitions]}" "${shape[dcs]}" "${shape[transport]}" \
    "${shape[address]}${shape[port]:+ ${shape[port]}}" >"$cluster/cluster.new"
  mv "$cluster/cluster.new" "$cluster/cluster"
}

is_in_namespaces() {
  [[ ${shape[transport]-} == netns ]]
}

is_gateway() {
  [[ " ${gateway_kinds[*]} " == *" $1 "* ]]
}

# member_directory VARIABLE MEMBER: a gateway's kind may stand for the member.
member_directory() {
  if is_gateway "$2"; then
    printf -v "$1" '%s/gateway-%s' "$cluster" "$2"
  else
    printf -v "$1" '%s/member-%s' "$cluster" "$2"
  fi
}

# list_members ARRAY: their numbers, in order.
list_members() {
  local -n _numbers=$1
  local _directory _by_number=()
  for _directory in "$cluster"/member-[1-9]*([0-9]); do
    # An interrupted `add` can leave a directory without settings, which the next one reuses.
    if [[ -e $_directory/kv.toml || -e $_directory/kv-gossip.pid ]]; then
      _by_number[${_directory##*-}]=1
    fi
  done
  _numbers=("${!_by_number[@]}")
}

need_cluster() {
  [[ -e $cluster/cluster ]] || die 2 "no cluster in $cluster: make one with $script up N${wanted_port:+ --port $wanted_port}"
}

need_member() {
  local members
  need_cluster
  if [[ ! ${1-} =~ ^[1-9][0-9]*$ || ! -d $cluster/member-$1 ]]; then
    list_members members
    die 2 "no member '${1-}' in $cluster; there are: ${members[*]}"
  fi
}

need_daemon() {
  [[ $1 == kv-+([a-z]) && " ${daemons[*]} " == *" $1 "* ]] || die 2 "no daemon '$1'; there are: ${daemons[*]}"
}
