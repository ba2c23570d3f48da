# shellcheck shell=bash
# What every script sources, after `set -euo pipefail`: where the project is, one `die`, and where
# the programs are. The script's name stands in $script for messages.

# $library is scripts/ in a checkout, and PREFIX/libexec/kv in an installation.
library=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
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

# Where the programs may be, in order: $KV_BIN, the build directory or the installation, then PATH.
program_directories() {
  local base own=${project%/*}/bin
  if is_checkout; then
    own=$project/build
  fi
  for base in "${KV_BIN-}" "$own"; do
    if [[ -n $base ]]; then
      printf '%s\n' "$base" "$base/bin" "$base/daemons"
    fi
  done
}

# find_program NAME: prints its path, or fails.
find_program() {
  local directory
  while read -r directory; do
    if [[ -f $directory/$1 && -x $directory/$1 ]]; then
      printf '%s\n' "$directory/$1"
      return
    fi
  done < <(program_directories)
  type -P "$1"
}

need_program() {
  find_program "$1" && return
  is_checkout || die "$1 is not installed: put its directory in PATH or in KV_BIN"
  die "$1 is not built: run scripts/build, or name its directory in KV_BIN"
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
