# shellcheck shell=bash
# The commands `up` and `down` of kv-cluster.
# shellcheck disable=SC2154 # kv-cluster sets $cluster and $wanted_port, and directory.sh sets $shape.

# The options of `up`. Those of the shape have its keys.
declare -A asked=([members]='' [partitions]=64 [dcs]=1 [transport]=ipc [address]=127.0.0.1 [port]='' [standbys]=0)
asked_settings=()
# With --netns, all members have addresses in one network.
readonly network_members_max=200

need_port() { # OPTION VALUE
  if [[ ! $2 =~ ^[1-9][0-9]{0,4}$ ]] || (($2 > 65535)); then
    usage_error "$1 needs a number from 1 to 65535"
  fi
}

take_up_option() { # OPTION VALUE
  case $1 in
    --partitions | --dc)
      [[ $2 =~ ^[1-9][0-9]{0,5}$ ]] || usage_error "$1 needs a number from 1"
      if [[ $1 == --dc ]]; then asked[dcs]=$2; else asked[partitions]=$2; fi
      ;;
    --standby)
      [[ $2 =~ ^[0-9]{1,2}$ ]] || usage_error "$1 needs a number"
      asked[standbys]=$2
      ;;
    --set)
      [[ $2 =~ ^((gossip|node|coordinator|repair|redis|http)\.)?[a-z_]+=. ]] ||
        usage_error "$1 needs NAME=VALUE, as in kv.toml(5)"
      asked_settings+=("$2")
      ;;
    --port | --redis | --http)
      need_port "$1" "$2"
      asked[${1#--}]=$2
      ;;
    --address)
      [[ -n $2 ]] || usage_error "$1 needs a value"
      asked[address]=$2
      ;;
    *) usage_error "up: unknown option $1" ;;
  esac
}

parse_up() {
  while [[ $# -gt 0 ]]; do
    case $1 in
      --tcp | --netns) asked[transport]=${1#--} ;;
      --encrypted) asked[transport]=curve ;;
      -*)
        take_up_option "$1" "${2-}"
        shift
        ;;
      *)
        [[ $1 =~ ^[1-9][0-9]{0,2}$ ]] || usage_error "up: '$1' is not a number of members, from 1 to 999"
        [[ -z ${asked[members]} ]] || usage_error "up takes one number of members, but got ${asked[members]} and $1"
        asked[members]=$1
        ;;
    esac
    shift
  done
  [[ -n ${asked[members]} ]] || usage_error "up needs the number of members"
  if [[ ${asked[transport]} == @(ipc|netns) && ${asked[address]} != 127.0.0.1 ]]; then
    usage_error "--address works only with --tcp or --encrypted"
  fi
  if [[ ${asked[transport]} == netns ]]; then
    [[ -z ${asked[port]} ]] || usage_error "--port does not work with --netns"
    need_network
    ((asked[members] + asked[standbys] <= network_members_max)) ||
      usage_error "--netns allows at most $network_members_max members"
  fi
}

create_cluster() {
  local key
  for key in members partitions dcs transport address port; do
    shape["$key"]=${asked[$key]}
  done
  ! is_in_namespaces || name_network
  check_client_ports 1 $((asked[members] + asked[standbys]))
  if has_key && [[ ! -e $cluster/cluster.key ]]; then
    make_cluster_key "$cluster/cluster.key"
    use_own_settings
  fi
  [[ ${#asked_settings[@]} == 0 ]] || printf '%s\n' "${asked_settings[@]}" >"$cluster/settings"
  write_members 1 "${asked[members]}"
}

# A cluster keeps the shape with which it was made.
compare_with_shape() {
  local key setting made='without --port'
  if [[ -n ${asked[port]} && ${asked[port]} != "${shape[port]}" ]]; then
    [[ -z ${shape[port]} ]] || made="with --port ${shape[port]}"
    die 2 "the cluster in $cluster was made $made:" \
      "remove it with $script down --purge, or set KV_CLUSTER_DIR to another directory"
  fi
  for key in members partitions dcs transport; do
    [[ ${asked[$key]} != "${shape[$key]}" ]] || continue
    say "starting the cluster that is in $cluster: ${shape[members]} members, ${shape[partitions]} partitions," \
      "${shape[dcs]} data centres, ${shape[transport]}; another one needs another KV_CLUSTER_DIR"
    break
  done
  for setting in "${asked_settings[@]}"; do
    is_gateway "${setting%%.*}" ||
      say "--set ${setting%%=*} applies only to a new cluster: edit the members' kv.toml, and restart them"
  done
}

note_asked_gateways() {
  local setting kind
  for setting in "${asked_settings[@]}"; do
    ! is_gateway "${setting%%.*}" || note_gateway_setting "$setting"
  done
  for kind in "${gateway_kinds[@]}"; do
    [[ -z ${asked[$kind]-} ]] || note_gateway_port "$kind" "${asked[$kind]}"
  done
}

# Creates the first cluster map.
initialise() { # MEMBER…
  local program member endpoint said arguments=()
  [[ ! -e $cluster/initialised ]] || return 0
  for member in "$@"; do
    unit_endpoint endpoint "$member/kv-gossip"
    arguments+=(--member "$member=$endpoint")
  done
  require_program program kv-init
  # An interrupted `up` may have made the map without recording that.
  if ! said=$("$program" --if-absent "${arguments[@]}" --partitions "${shape[partitions]}" 2>&1 >"$cluster/kv-init.log"); then
    printf '%s\n' "$said" >&2
    return 1
  fi
  : >"$cluster/initialised"
}

start_members() {
  local members daemon program coordinators others=()
  list_members members
  if is_in_namespaces; then
    need_network
    join_network "${members[@]}"
  fi
  for daemon in "${daemons[@]:1}"; do
    others+=("${members[@]/%//$daemon}")
  done
  start_all "${members[@]/%//kv-gossip}" && initialise "${members[@]}" && start_all "${others[@]}" || return
  locate_program program kv-wait || return 0
  list_coordinators coordinators
  KV_ENDPOINT=$coordinators "$program" --ready --timeout "${ready_seconds}s"
}

# The shell is outside of the members' namespaces, so it uses a client's key, as another host would.
add_shell_client() {
  local coordinators file=$cluster/kv-cluster-client.toml
  is_in_namespaces && [[ ! -e $file ]] || return 0
  list_coordinators coordinators
  (umask 077 && KV_ENDPOINT=$coordinators "$(need_program kv-access)" add shell --role admin >"$file") ||
    die 3 "no key could be made for clients"
}

up_command() {
  local units unit coordinators is_new=false serving=0
  if [[ -e $cluster/cluster ]]; then
    read_shape
  else
    is_new=true
    create_cluster
  fi
  note_asked_gateways
  list_all_units units
  for unit in "${units[@]}"; do
    ! serves "$unit" || serving=$((serving + 1))
  done
  if ((serving == ${#units[@]})); then
    list_coordinators coordinators
    die 2 "the cluster in $cluster is up already, at $coordinators; for a new one, remove it with" \
      "$script down --purge, or set KV_CLUSTER_DIR"
  fi
  [[ $is_new == true ]] || compare_with_shape
  if ! start_members; then
    ((serving != 0)) || kill_all "${units[@]}"
    die 3 "the cluster did not come up; its logs are in $cluster"
  fi
  if [[ $is_new == true && ${asked[standbys]} != 0 ]]; then
    add_command "${asked[standbys]}" --standby
  fi
  add_shell_client
  start_gateways || die 3 "the members run, but a gateway did not start"
  if [[ $cluster == *-port-"${shape[port]}" && $cluster != "${KV_CLUSTER_DIR-}" ]] && is_default_directory "$cluster"; then
    say "this cluster is separate from the default one: give other commands its port," \
      "as in $script down --port ${shape[port]}"
  fi
}

# It removes data only from a directory with the file `cluster`, which shows that kv-cluster has made it.
down_command() {
  local units members
  [[ $# == 0 || $* == --purge ]] || usage_error "down takes --purge or nothing"
  if [[ -n $wanted_port && ! -e $cluster/cluster ]]; then
    say "no cluster was made with --port $wanted_port"
  fi
  [[ -d $cluster ]] || return 0
  take_lock
  list_all_units units
  list_members members
  if ! stop_all "${units[@]}"; then
    say "some daemons did not end in $stop_seconds s: killing them"
    kill_all "${units[@]}"
  fi
  [[ -e $cluster/cluster ]] || return 0
  read_shape
  ! is_in_namespaces || remove_network "${members[@]}"
  if [[ $# == 1 ]]; then
    remove_sockets "${members[@]}"
    rm -rf "$cluster"/{member-*,gateway-*,cluster,cluster.key,initialised,kv-cluster-client.toml,kv-init.log,settings,lock}
    rmdir "$cluster" 2>/dev/null || true
  fi
}
