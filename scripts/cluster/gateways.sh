# shellcheck shell=bash
# The gateways of a throwaway cluster.
# shellcheck disable=SC2154 # kv-cluster sets $cluster.

# note_gateway_setting NAME=VALUE: stores a gateway's setting, and stops that gateway.
note_gateway_setting() {
  local kind=${1%%.*}
  touch "$cluster/settings"
  sed -i "/^${1%%=*}=/d" "$cluster/settings"
  printf '%s\n' "$1" >>"$cluster/settings"
  end_all "$kind/kv-$kind"
}

# note_gateway_port KIND PORT: adds the gateway, or stops it if its port changes.
note_gateway_port() {
  local directory=$cluster/gateway-$1
  [[ $(cat "$directory/port" 2>/dev/null) != "$2" ]] || return 0
  end_all "$1/kv-$1"
  mkdir -p "$directory"
  printf '%s\n' "$2" >"$directory/port"
}

# A gateway of an encrypted cluster needs a client's key. It is made once, and kept in client.toml.
add_gateway_client() { # KIND
  local program file=$cluster/gateway-$1/client.toml
  [[ -e $cluster/cluster.key && ! -s $file ]] || return 0
  require_program program kv-access
  "$program" remove "gateway-$1" >/dev/null 2>&1 || true # An interrupted `up` may have added it.
  (umask 077 && "$program" add "gateway-$1" --role admin >"$file.new") && mv "$file.new" "$file"
}

has_default_databases() {
  ! grep -qs '^redis\.databases=' "$cluster/settings"
}

write_gateway() { # KIND
  local directory=$cluster/gateway-$1
  install -m 600 /dev/null "$directory/kv.toml"
  {
    printf '# Written by kv-cluster for kv-%s, at each up.\n' "$1"
    print_settings ''
    printf '\n[client]\n'
    print_text_setting endpoint "$KV_ENDPOINT"
    [[ ! -e $directory/client.toml ]] || grep '^[a-z]*_key = ' "$directory/client.toml"
    printf '\n[%s]\nlisten = "tcp://127.0.0.1:%s"\n' "$1" "$(<"$directory/port")"
    print_settings "$1"
    if [[ $1 == redis ]] && has_default_databases; then print_list_setting databases redis redis1; fi
  } >"$directory/kv.toml"
}

# The user may have altered a keyspace that exists, so --if-absent would not do.
create_databases() {
  local program name names=(redis)
  require_program program kv-keyspace
  ! has_default_databases || names+=(redis1)
  for name in "${names[@]}"; do
    "$program" show "$name" >/dev/null 2>&1 || "$program" create "$name" --kind cp >/dev/null || return 1
  done
}

# Returns true if the user has not chosen who may use the gateway.
is_open_to_local_users() { # KIND
  [[ -e $cluster/gateway-$1/port ]] &&
    ! grep -qsE "^$1\.(password_file|token_file|allow_local_users)=" "$cluster/settings"
}

start_gateways() {
  local kind program units=()
  local -x KV_ENDPOINT
  list_coordinators KV_ENDPOINT
  for kind in "${gateway_kinds[@]}"; do
    [[ -e $cluster/gateway-$kind/port ]] || continue
    require_program program "kv-$kind"
    add_gateway_client "$kind" || return 1
    write_gateway "$kind"
    ! is_open_to_local_users "$kind" ||
      say "every user of this machine can reach this throwaway cluster's data through kv-$kind"
    [[ $kind != redis ]] || create_databases || return 1
    units+=("$kind/kv-$kind")
  done
  start_all "${units[@]}"
}
