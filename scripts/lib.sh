# shellcheck shell=bash
# What every script sources, after `set -euo pipefail`: where the project is, one `die`, and where
# the programs are. The script's name stands in $script for messages.
#
# Tests run some scripts thousands of times, and each $(…) forks. So a function with a result often takes the name
# of a variable for it as its first argument. Its own variables begin with _, so that they do not hide that one.

# $library is scripts/ in a checkout, and PREFIX/libexec/kv in an installation.
library=${BASH_SOURCE[0]%/*}
[[ $library == /* && $library != */.* ]] || library=$(cd "$library" && pwd)
project=${library%/*}
script=${0##*/}

is_checkout() {
  [[ -e $project/meson.build ]]
}

# A message may quote an argument. Control characters other than the line feed are shown as '?'.
say() {
  local LC_ALL=C text="$*"
  text=${text//$'\xc2'[$'\x80'-$'\x9f']/?}
  printf '%s: %s\n' "$script" "${text//[$'\x01'-$'\x08\x0b'-$'\x1f\x7f']/?}" >&2
}

# die [CODE] MESSAGE…: the exit codes are those of every kv command; 2 is usage, 8 a local failure.
die() {
  local code=8
  if [[ ${1-} =~ ^[0-9]+$ ]]; then
    code=$1
    shift
  fi
  say "$*"
  exit "$code"
}

usage_error() {
  die 2 "$* (see $script --help)"
}

# The comment at the top of the script is its help.
print_help() {
  sed -n '2,/^[^#]/ { s/^# \{0,1\}//p }' "$0"
}

# Prints the option with which clang uses the standard library of kv's compiler, rather than the system's.
gcc_for_clang() {
  printf '%s\n' "--gcc-install-dir=$(dirname "$("${CXX:-c++}" -print-libgcc-file-name)")"
}

# locate_program VARIABLE NAME: sets the variable to the program's path, or fails. It looks in $KV_BIN, then in
# the build directory or the installation, and then in PATH.
locate_program() {
  local _base _path _own=${project%/*}/bin
  if is_checkout; then
    _own=$project/build
  fi
  for _base in ${KV_BIN:+"$KV_BIN"} "$_own"; do
    for _path in "$_base/$2" "$_base/bin/$2" "$_base/daemons/$2"; do
      if [[ -f $_path && -x $_path ]]; then
        printf -v "$1" '%s' "$_path"
        return 0
      fi
    done
  done
  _path=$(type -P "$2") && printf -v "$1" '%s' "$_path"
}

# The quickstart builds neither the gateways nor the offline tools, so a checkout builds each when it is first needed.
build_if_left_out() { # NAME
  local target=bin/$1
  [[ -z ${KV_BIN-} && -x $project/build/bin/kv-get ]] || return 0
  [[ ! -d $project/daemons/$1 ]] || target=daemons/$1
  [[ ! -e $project/build/$target && (-d $project/$target || -e $project/$target.cc) ]] || return 0
  say "building $1, which takes a minute or two"
  "$library/build" "$target" >&2 </dev/null || die "$1 could not be built"
}

# require_program VARIABLE NAME: sets the variable to the program's path, or exits.
require_program() {
  build_if_left_out "$2"
  locate_program "$1" "$2" && return
  is_checkout || die "$2 is not installed: put its directory in PATH or in KV_BIN"
  die "$2 is not built: run scripts/build, or name its directory in KV_BIN"
}

# find_program NAME: prints its path, or fails.
find_program() {
  local program
  locate_program program "$1" && printf '%s\n' "$program"
}

# need_program NAME: prints its path, or exits.
need_program() {
  local program
  require_program program "$1"
  printf '%s\n' "$program"
}

# A string as TOML writes it.
toml_quoted() {
  local text=${1//\\/\\\\}
  printf '"%s"' "${text//\"/\\\"}"
}

as_root() {
  if [[ $(id -u) == 0 ]]; then
    "$@"
  else
    command -v sudo >/dev/null || die "installing needs root or sudo"
    sudo "$@"
  fi
}
