# shellcheck shell=bash
# Chooses the sockets and ports of a throwaway cluster's new members, and reads those of the others.
# shellcheck disable=SC2154 # kv-cluster sets $cluster, and directory.sh sets $shape.

# This is the size of sun_path without its final NUL.
readonly socket_path_bytes_max=107

# unit_endpoint VARIABLE UNIT: as the member's kv.toml has it, or empty.
unit_endpoint() {
  local _home _text='' _section=$'\n'"[${2#*/kv-}]" _pattern=$'\nendpoint = "([^\n]*)"(\n|$)'
  member_directory _home "${2%/*}"
  # Another kv-cluster may just have removed the member.
  read -r -d '' _text 2>/dev/null <"$_home/kv.toml" || true
  printf -v "$1" '%s' ''
  if [[ $_text == *"$_section"* && ${_text#*"$_section"} =~ $_pattern ]]; then
    printf -v "$1" '%s' "${BASH_REMATCH[1]}"
  fi
}

# unit_socket VARIABLE UNIT: the path of its socket, or empty if the daemon listens on a port.
unit_socket() {
  local _endpoint
  unit_endpoint _endpoint "$2"
  [[ $_endpoint == ipc://* ]] || _endpoint=
  printf -v "$1" '%s' "${_endpoint#ipc://}"
}

# list_coordinators VARIABLE [MEMBER]: the endpoints of all coordinators but that member's, separated by commas.
list_coordinators() {
  local _members _number _endpoint _list=
  list_members _members
  for _number in "${_members[@]}"; do
    unit_endpoint _endpoint "$_number/kv-coordinator"
    [[ -z $_endpoint || $_number == "${2-}" ]] || _list+=${_list:+,}$_endpoint
  done
  printf -v "$1" '%s' "$_list"
}

# socket_directory VARIABLE: a home may be on a file system that has no sockets.
socket_directory() {
  local _runtime=${XDG_RUNTIME_DIR:-/none} _checksum
  printf -v "$1" '%s' "$cluster"
  if [[ -d $_runtime && -O $_runtime && -w $_runtime && $cluster != "$_runtime"/* ]] && is_default_directory "$cluster"; then
    cluster_checksum _checksum
    printf -v "$1" '%s/kv-cluster-%s' "$_runtime" "$_checksum"
  fi
}

# Prints the ports on which something listens, in hexadecimal. State 0A is LISTEN, and the table of IPv6 may be missing.
print_listeners() {
  grep -ohsE ':[0-9A-F]{4} [0-9A-F:]+ 0A ' /proc/net/tcp /proc/net/tcp6 || true
}

is_listened_on() { # PORT LISTENERS
  local hex
  printf -v hex '%04X' "$1"
  [[ $'\n'$2 == *$'\n'":$hex "* ]]
}

# check_client_ports FIRST LAST: the ports that --port gives these new members must exist and be free.
check_client_ports() {
  local member port listeners
  [[ -n ${shape[port]} ]] || return 0
  listeners=$(print_listeners)
  for ((member = $1; member <= $2; ++member)); do
    port=$((shape[port] + member - 1))
    ((port <= 65535)) || die 2 "member $member would need port $port: choose a lower --port"
    ! is_listened_on "$port" "$listeners" || die 2 "port $port is in use, and member $member needs it"
  done
}

# list_free_ports ARRAY COUNT: ports on which nobody listens, which no member has, and which --port cannot give to one.
# The search begins at a place that depends on the cluster's directory, so that clusters side by side seldom meet.
list_free_ports() {
  local -n _ports=$1
  local _port _listeners _used
  _listeners=$(print_listeners)
  _used=$(grep -hs '^endpoint = ' "$cluster"/member-*/kv.toml || true)
  cluster_checksum _port
  _ports=()
  for ((_port = 20000 + _port % 10000; ${#_ports[@]} < $2; ++_port)); do
    if [[ -n ${shape[port]} ]] && ((_port >= shape[port] && _port < shape[port] + 1000)); then
      continue
    fi
    is_listened_on "$_port" "$_listeners" || [[ $_used == *":$_port\""* ]] || _ports+=("$_port")
  done
}

# choose_endpoints ARRAY FIRST LAST: fills the associative array with an endpoint for each unit of these new members.
choose_endpoints() {
  local -n _chosen=$1
  local _number _daemon _endpoint _sockets _path _bytes _address=${shape[address]} _free _next=0
  socket_directory _sockets
  [[ ${shape[transport]} == ipc ]] || list_free_ports _free $((($3 - $2 + 1) * ${#daemons[@]}))
  for ((_number = $2; _number <= $3; ++_number)); do
    ! is_in_namespaces || _address=$(network_address "$_number")
    for _daemon in "${daemons[@]}"; do
      if [[ -n ${shape[port]} && $_daemon == kv-coordinator ]]; then
        _endpoint=tcp://$_address:$((shape[port] + _number - 1))
      elif [[ ${shape[transport]} != ipc ]]; then
        _endpoint=tcp://$_address:${_free[_next++]}
      else
        _path=$_sockets/member-$_number/${_daemon#kv-}
        [[ $_path != *[[:space:]]* ]] || die 2 "$_path: a socket's path must have no space: set another KV_CLUSTER_DIR"
        printf -v _ '%s%n' "$_path" _bytes # ${#_path} would count characters.
        ((_bytes <= socket_path_bytes_max)) ||
          die 2 "$_path is too long for a socket: set KV_CLUSTER_DIR to a shorter directory"
        _endpoint=ipc://$_path
      fi
      _chosen["$_number/$_daemon"]=$_endpoint
    done
  done
}

# remove_sockets MEMBER…: removes their directories outside of the cluster's, which hold nothing else.
remove_sockets() {
  local member socket directory
  for member in "$@"; do
    unit_socket socket "$member/kv-gossip"
    directory=${socket%/*}
    if [[ $directory == */kv-cluster-*/"member-$member" ]]; then
      rm -rf "$directory"
      rmdir "${directory%/*}" 2>/dev/null || true
    fi
  done
}
