# shellcheck shell=bash
# What kv-cluster, kv-setup and kv-serve all know of a member: its daemons, its settings file and its key.
# Source it after lib.sh.

# The others watch their member's kv-gossip, so it starts first. A member's ports have this order, too.
readonly daemons=(kv-gossip kv-node kv-coordinator kv-repair)

# pause_for SECONDS: reads from a pipe that stays empty, because sleep would fork.
pause_for() {
  [[ -n ${empty_pipe-} ]] || exec {empty_pipe}<> <(:)
  read -r -t "$1" -u "$empty_pipe" || true
}

# replace_file FILE: stores stdin there, whole or not at all.
replace_file() {
  cat >"$1.new" && mv "$1.new" "$1" && return
  rm -f "$1.new"
  return 1
}

make_cluster_key() { # FILE
  local program
  require_program program kv-access
  (umask 077 && "$program" new-cluster-key >"$1.new") && mv "$1.new" "$1"
}

print_text_setting() { # NAME TEXT
  printf '%s = ' "$1"
  toml_quoted "$2"
  printf '\n'
}

print_list_setting() { # NAME TEXT…
  local text separator=
  printf '%s = [' "$1"
  for text in "${@:2}"; do
    printf '%s' "$separator"
    toml_quoted "$text"
    separator=', '
  done
  printf ']\n'
}

# print_member_settings ARRAY [COMMAND]: prints a kv.toml from the associative array with this name. It has the keys
# member, directory and host, an endpoint for each daemon's name, and optionally key_file, dc, rack and weight.
# COMMAND prints further settings of the section that it is given, or of the top of the file for an empty one.
print_member_settings() {
  local -n _member=$1
  local _more=${2:-true} _daemon _label _labels=
  printf '# Written by %s; kv.toml(5) has all settings.\n' "${0##*/}"
  printf 'member = %d\n' "${_member[member]}"
  print_text_setting directory "${_member[directory]}"
  "$_more" ''
  [[ -z ${_member[key_file]-} ]] || print_text_setting key_file "${_member[key_file]}"
  for _label in dc rack host; do
    [[ -z ${_member[$_label]-} ]] || _labels+="${_labels:+, }$_label = \"${_member[$_label]}\""
  done
  printf 'labels = {%s}\n' "$_labels"
  [[ -z ${_member[weight]-} ]] || printf 'weight = %d\n' "${_member[weight]}"
  for _daemon in "${daemons[@]}"; do
    printf '\n[%s]\n' "${_daemon#kv-}"
    print_text_setting endpoint "${_member[$_daemon]}"
    "$_more" "${_daemon#kv-}"
  done
}
