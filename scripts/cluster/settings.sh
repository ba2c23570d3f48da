# shellcheck shell=bash
# The settings of a throwaway cluster: its members' files, and the variables of a shell that uses it.
# shellcheck disable=SC2154 # kv-cluster sets $cluster and $users_config, and directory.sh sets $shape.

# The user's kv.toml and variables may describe another cluster. Neither the daemons nor the commands that
# kv-cluster runs may use its endpoints, keys or keyspace.
use_own_settings() {
  unset KV_ENDPOINT KV_KEYSPACE KV_KEY_FILE
  export KV_CONFIG=/dev/null
  if [[ -e $cluster/cluster.key ]]; then
    export KV_KEY_FILE=$cluster/cluster.key
  fi
}

has_key() {
  [[ ${shape[transport]} == curve || ${shape[transport]} == netns ]]
}

# print_settings SECTION: those of --set that belong there. An empty SECTION is the top of the file.
print_settings() {
  local setting name value
  [[ -e $cluster/settings ]] || return 0
  while IFS= read -r setting; do
    name=${setting%%=*} value=${setting#*=}
    [[ $name == "${1:+$1.}${name##*.}" ]] || continue
    if [[ $value =~ ^([0-9.]+|true|false)$ ]]; then
      printf '%s = %s\n' "${name##*.}" "$value"
    else
      print_text_setting "${name##*.}" "$value"
    fi
  done <"$cluster/settings"
}

# write_members FIRST LAST: writes the files of these new members, and the seeds of all.
write_members() {
  local number daemon directory
  local -A endpoints member
  choose_endpoints endpoints "$1" "$2"
  for ((number = $1; number <= $2; ++number)); do
    directory=$cluster/member-$number
    member=([member]=$number [directory]=$directory/data [dc]=dc$(((number - 1) % shape[dcs] + 1)) [rack]=r1 [host]=h$number)
    ! has_key || member[key_file]=$cluster/cluster.key
    for daemon in "${daemons[@]}"; do
      member[$daemon]=${endpoints[$number/$daemon]}
    done
    mkdir -p "$directory/data"
    print_member_settings member print_settings >"$directory/kv.toml.new"
    mv "$directory/kv.toml.new" "$directory/kv.toml"
  done
  write_seeds
  write_shape
}

# print_with_seeds FILE SEED…: prints a kv.toml with these seeds after the endpoint of its kv-gossip.
print_with_seeds() {
  local lines line in_gossip=false
  mapfile -t lines <"$1"
  for line in "${lines[@]}"; do
    [[ $line == 'seeds = '* ]] || printf '%s\n' "$line"
    if [[ $line == '[gossip]'* ]]; then
      in_gossip=true
    elif [[ $in_gossip == true && $line == 'endpoint = '* ]]; then
      print_list_setting seeds "${@:2}"
      in_gossip=false
    fi
  done
}

# Every member's kv-gossip knows the others', so that one which has lost its disk finds its cluster.
write_seeds() {
  local members member endpoint file gossips=() i
  list_members members
  ((${#members[@]} > 1)) || return 0
  for member in "${members[@]}"; do
    unit_endpoint endpoint "$member/kv-gossip"
    gossips+=("$endpoint")
  done
  for i in "${!members[@]}"; do
    file=$cluster/member-${members[i]}/kv.toml
    print_with_seeds "$file" "${gossips[@]:0:i}" "${gossips[@]:i+1}" >"$file.new"
    mv "$file.new" "$file"
  done
}

# Prints a command that unsets KV_KEYSPACE if the shell uses none of these coordinators.
print_keyspace_reset() { # COORDINATORS
  local endpoints patterns
  IFS=, read -r -a endpoints <<<"$1"
  printf -v patterns '|*,%q,*' "${endpoints[@]}"
  # shellcheck disable=SC2016 # The shell that evaluates this expands it.
  printf 'case ,${KV_ENDPOINT-}, in ,,%s) ;; *) unset KV_KEYSPACE ;; esac\n' "$patterns"
}

# Succeeds unless the kv.toml that the user's commands read is unreadable, or has another cluster's endpoint or key.
users_config_fits() { # COORDINATORS
  local program settings name value
  locate_program program kv-config || return 1
  settings=$(
    unset KV_CONFIG KV_KEY_FILE
    "$program" ${users_config:+--config "$users_config"} key_file client.{cluster_key,secret_key,endpoint} 2>/dev/null
  ) || return 1
  while IFS=$'\t' read -r name value _; do
    case $name in
      client.endpoint) [[ $value == - || ,$1, == *,"${value%%,*}",* ]] ;;
      key_file) [[ $value == - || $value == "$cluster/cluster.key" ]] ;;
      *) [[ $value == - ]] ;;
    esac || return 1
  done <<<"$settings"
}

env_command() {
  local program directories coordinators own_get=
  require_program program kv-coordinator
  directories=${program%/*}
  if locate_program own_get kv-get; then
    directories=${own_get%/*}:$directories
  fi
  list_coordinators coordinators
  print_keyspace_reset "$coordinators"
  printf 'export KV_ENDPOINT=%q\n' "$coordinators"
  printf 'export KV_CLUSTER_DIR=%q\n' "$cluster"
  if [[ -e $cluster/kv-cluster-client.toml ]]; then
    printf 'export KV_CONFIG=%q\n' "$cluster/kv-cluster-client.toml"
  elif ! users_config_fits "$coordinators"; then
    printf 'export KV_CONFIG=/dev/null\n'
  fi
  if [[ -e $cluster/cluster.key && ! -e $cluster/kv-cluster-client.toml ]]; then
    printf 'export KV_KEY_FILE=%q\n' "$cluster/cluster.key"
  else
    printf 'unset KV_KEY_FILE\n'
  fi
  # shellcheck disable=SC2016 # The shell that evaluates this expands its own PATH.
  if is_checkout; then
    printf 'export PATH=%q:%q:"$PATH"\n' "$directories" "$library"
  elif [[ ! $(type -P kv-get) -ef $own_get ]]; then
    printf 'export PATH=%q:"$PATH"\n' "${directories%%:*}"
  fi
}
