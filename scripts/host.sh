# shellcheck shell=bash
# What kv-setup and kv-serve share: the options of a member on a host of its own, its settings, and the command
# that brings it into a cluster. Source it after member.sh.
# shellcheck disable=SC2154 # member.sh sets $daemons.

readonly host_options=(member address founders peers seed port partitions dc rack host weight)

# The values of the options, by their names without dashes.
declare -A given=([port]=7001 [weight]=1)
founders=() seeds=() joins=false

check_address() { # OPTION VALUE
  [[ $2 != \[* ]] || usage_error "$1 takes an IPv6 address without brackets"
  [[ ${2,,} != fe80:* ]] || usage_error "$1 $2: link-local addresses are not supported; give a routed one"
  [[ $2 =~ ^[0-9A-Za-z]([0-9A-Za-z_.-]*[0-9A-Za-z])?\.?$ || $2 =~ ^[0-9a-fA-F]*:[0-9a-fA-F:.]*:[0-9a-fA-F.]*$ ]] ||
    usage_error "$1 takes an IP address or a host's name without a port, not '$2'"
  [[ $2 == *[^0-9.]* || $2 =~ ^([0-9]+\.){3}[0-9]+$ ]] || usage_error "$1 takes an IP address of four numbers, not '$2'"
  [[ $2 != 0.0.0.0 && ! $2 =~ ^[0:]+$ ]] ||
    usage_error "$1 $2: no host could reach it there; give this host's own address"
}

# split_addresses ARRAY OPTION LIST: appends the addresses of a list with commas.
split_addresses() {
  local -n _addresses=$1
  local _rest=$3, _address
  while [[ -n $_rest ]]; do
    _address=${_rest%%,*} _rest=${_rest#*,}
    _address=${_address# }
    [[ -n $_address ]] || usage_error "$2 has an empty entry: separate the addresses by single commas, without spaces"
    check_address "$2" "$_address"
    _addresses+=("$_address")
  done
}

is_host_option() {
  [[ $1 == --* && " ${host_options[*]} " == *" ${1#--} "* ]]
}

# take_host_option NAME VALUE ORIGIN: ORIGIN is the option or variable that messages name.
take_host_option() {
  case $1 in
    address) check_address "$3" "$2" ;;
    peers)
      check_address "$3" "$2"
      [[ $2 == *[^0-9.]* && $2 != *:* && $2 != localhost ]] || usage_error "$3 takes a name that has the addresses of all members"
      ;;
    seed) split_addresses seeds "$3" "$2" ;;
    founders)
      founders=()
      split_addresses founders "$3" "$2"
      ;;
    member | port | weight | partitions)
      [[ $2 =~ ^[1-9][0-9]{0,4}$ ]] || usage_error "$3 takes a number from 1, not '$2'"
      ;;
    *) [[ $2 =~ ^[A-Za-z0-9_.-]+$ ]] || usage_error "$3 takes letters, digits, _, - and ." ;;
  esac
  given[$1]=$2
}

# If the founders are numbered like the pods of a StatefulSet, a host whose name continues the series is a later
# member. After kv-0.x, kv-1.x and kv-2.x, the host kv-3 is member 4 at kv-3.x.
identify_by_ordinal() { # NAME
  [[ ${founders[0]} =~ ^([A-Za-z][^.]*-)(0|[1-9][0-9]{0,3})(\..*)?$ ]] || return
  local i prefix=${BASH_REMATCH[1]} first=${BASH_REMATCH[2]} domain=${BASH_REMATCH[3]}
  for i in "${!founders[@]}"; do
    [[ ${founders[i]} == "$prefix$((first + i))$domain" ]] || return
  done
  [[ ${1%%.*} =~ ^"$prefix"([1-9][0-9]{0,3})$ ]] && ((BASH_REMATCH[1] >= first + ${#founders[@]})) || return
  given[member]=$((BASH_REMATCH[1] - first + 1))
  : "${given[address]:=${1%%.*}$domain}"
}

# A later member may have the founders' options, so that one template serves all. The founders are its seeds.
become_later_member() {
  seeds=("${founders[@]}" "${seeds[@]}")
  founders=()
}

# A founder's number and address follow from each other. Without both, the host's name tells which member it is.
identify_member() {
  local i name=${given[address]:-$(uname -n)} similar=() founder
  for i in "${!founders[@]}"; do
    founder=${founders[i]%.}
    [[ " ${founders[*]%.} " != *" $founder"@(| *)" $founder "* ]] || usage_error "--founders names $founder twice"
    [[ $founder != "${name%.}" ]] || : "${given[member]:=$((i + 1))}"
    [[ -n ${given[address]-} || $founder != "$name".* && $name != "$founder".* ]] || similar+=($((i + 1)))
  done
  [[ ${#similar[@]} != 1 ]] || : "${given[member]:=${similar[0]}}"
  if [[ -z ${given[member]-} ]]; then
    identify_by_ordinal "$name" || usage_error "$name is not in --founders exactly once: give this founder's number with --member"
    [[ $joins == true ]] || say "member ${given[member]} is not a founder: a new one needs --join or kv-member add"
    become_later_member
  elif ((given[member] > ${#founders[@]})); then
    [[ $joins == true && -n ${given[address]-} ]] ||
      usage_error "there are only ${#founders[@]} founders: member ${given[member]} also needs --address and --join"
    [[ " ${founders[*]%.} " != *" ${name%.} "* ]] || usage_error "$name is a founder: correct --member, or use --seed in place of --founders"
    become_later_member
  else
    founder=${founders[given[member] - 1]}
    [[ -z ${given[address]-} || ${name%.} == "${founder%.}" ]] ||
      usage_error "founder ${given[member]} is $founder, but --address is $name"
    given[address]=$founder joins=false
  fi
}

# Call it after the last option.
complete_host_options() {
  local partitions=${given[partitions]-1}
  if [[ ${#founders[@]} != 0 ]]; then
    identify_member
  elif [[ -n ${given[partitions]-} ]]; then
    usage_error "--partitions works only with --founders"
  fi
  [[ ${#founders[@]} != 0 || -z ${given[peers]-} ]] || seeds+=("${given[peers]}")
  [[ -n ${given[member]-} && -n ${given[address]-} ]] || usage_error "--member and --address are needed, or --founders"
  [[ $joins == false || ${#seeds[@]} != 0 ]] || usage_error "--join needs the address of a member in --seed"
  ((given[member] <= 65535)) || usage_error "a member's number is at most 65535"
  ((given[port] <= 65532)) || usage_error "--port is at most 65532, as four ports are taken"
  ((partitions <= 16384 && (partitions & (partitions - 1)) == 0)) ||
    usage_error "--partitions takes a power of two up to 16384"
}

# endpoints_of ARRAY DAEMON ADDRESS…: sets the array to that daemon's endpoints at these hosts, each once.
endpoints_of() {
  local -n _endpoints=$1
  local _address _endpoint _offset=0
  while [[ ${daemons[_offset]} != "$2" ]]; do _offset=$((_offset + 1)); done
  _endpoints=()
  for _address in "${@:3}"; do
    [[ $_address != *:* ]] || _address=[$_address]
    _endpoint=tcp://$_address:$((given[port] + _offset))
    [[ " ${_endpoints[*]} " == *" $_endpoint "* ]] || _endpoints+=("$_endpoint")
  done
}

# A founder's seeds include itself, so that all founders have the same list, which kv-init checks. Any --seed makes
# the list differ, so that the other founders do not create a cluster either.
print_seeds() { # SECTION
  local endpoints more
  [[ $1 == gossip ]] || return 0
  endpoints_of endpoints kv-gossip "${founders[@]}"
  endpoints_of more kv-gossip "${seeds[@]}"
  endpoints+=("${more[@]}")
  if [[ ${#endpoints[@]} != 0 ]]; then
    print_list_setting seeds "${endpoints[@]}"
  else
    echo '# Name other members here when they exist, because a member that has lost its disk asks them.'
    echo '#seeds = ["tcp://10.0.0.2:7001"]'
  fi
}

# print_host_settings DIRECTORY KEY_FILE HOST: HOST is the label if --host is not given.
print_host_settings() {
  local daemon endpoints
  # shellcheck disable=SC2034 # print_member_settings reads it by its name.
  local -A member=([member]=${given[member]} [directory]=$1 [key_file]=$2 [weight]=${given[weight]}
    [dc]=${given[dc]-} [rack]=${given[rack]-} [host]=${given[host]:-${3//[^A-Za-z0-9_.-]/-}})
  for daemon in "${daemons[@]}"; do
    endpoints_of endpoints "$daemon" "${given[address]}"
    # shellcheck disable=SC2034
    member[$daemon]=${endpoints[0]}
  done
  print_member_settings member print_seeds
}

print_client_section() {
  local endpoints
  endpoints_of endpoints kv-coordinator "${given[address]}" "${founders[@]}" "${seeds[@]}"
  printf '\n[client]\n'
  print_list_setting endpoint "${endpoints[@]}"
}

# A founder with --seed is in a cluster that has grown, and must never create another.
is_founding() {
  [[ ${#founders[@]} != 0 && ${#seeds[@]} == 0 ]]
}

# entry_command ARRAY KEY_FILE TIMEOUT: sets the array to the command that founds or joins the cluster, or fails if
# there is none. It exits 3 or 4 if it should be retried. A founder waits TIMEOUT for the others.
entry_command() {
  local -n _command=$1
  local _program _i _gossips _coordinators
  _command=(env -u KV_ENDPOINT KV_CONFIG=/dev/null "KV_KEY_FILE=$2")
  if [[ ${#founders[@]} != 0 ]]; then
    require_program _program kv-init
    endpoints_of _gossips kv-gossip "${founders[@]}"
    _command+=("$_program" --founder "${given[member]}" --timeout "$3")
    [[ -z ${given[partitions]-} ]] || _command+=(--partitions "${given[partitions]}")
    [[ -z ${given[peers]-} ]] || _command+=(--peers "tcp://${given[peers]}:${given[port]}")
    is_founding || _command+=(--no-create)
    [[ -z ${KV_LISTEN_TIME-} ]] || _command+=(--listen-time "$KV_LISTEN_TIME")
    for _i in "${!_gossips[@]}"; do
      _command+=(--member "$((_i + 1))=${_gossips[_i]}")
    done
  elif [[ $joins == true ]]; then
    require_program _program kv-member
    endpoints_of _gossips kv-gossip "${given[address]}"
    endpoints_of _coordinators kv-coordinator "${seeds[@]}" "${given[address]}"
    _command+=("$_program" add "${given[member]}=${_gossips[0]}" --if-absent --yes --endpoint "${_coordinators[*]}")
  else
    return 1
  fi
}
