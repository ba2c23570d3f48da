# shellcheck shell=bash
# The versions of the linters, as Debian 12 packages them. Another version formats and warns differently,
# so it would report faults in code that has none.

declare -rA pinned_versions=(
  [clang-format]=14 [clang-tidy-22]=22 [shellcheck]=0.9 [flake8]=5 [eslint]=6 [tsc]=4
)

# A node that is not Debian's does not look for Debian's modules by itself.
export NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs

# reason_to_skip LINTER: prints why it is not run and succeeds, or fails if it is to be run. With CI=true no
# linter is skipped.
reason_to_skip() {
  local pinned=${pinned_versions[$1]} version
  [[ ${CI-} != true ]] || return 1
  if ! command -v "$1" >/dev/null; then
    echo "$1 $pinned is not installed"
    return
  fi
  [[ $("$1" --version 2>&1) =~ [0-9]+(\.[0-9]+)+ ]] || true
  version=${BASH_REMATCH[0]:-unknown}
  [[ $version != "$pinned".* ]] || return 1
  echo "$1 has version $version, and the project's is $pinned"
}
