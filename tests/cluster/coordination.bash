# shellcheck shell=bash
# Runs the recipes of docs/coordination.md as they are printed there.

# save_recipes: writes each recipe to the file that its line `usage:` names.
save_recipes() {
  # shellcheck disable=SC2016,SC2154 # The backquotes are Markdown, and setup.bash sets `project`.
  awk '/^```$/ { file = "" } /^# usage: / { file = $3 } file { print >file }' "$project/docs/coordination.md"
  local recipe
  for recipe in apply-config render-config register candidate; do (($(wc -l <"$recipe") <= 15)); done
}

# start_group NAME COMMAND…: starts the command in a process group of its own, whose id is in NAME.group.
start_group() {
  setsid "${@:2}" >>"$1.out" 2>>"$1.err" 3>&- &
  echo $! >"$1.group"
}

# signal_group SIGNAL NAME
signal_group() {
  kill "-$1" -- "-$(<"$2.group")"
}

stop_groups() {
  local file
  for file in *.group; do [[ ! -e $file ]] || signal_group KILL "${file%.group}" 2>/dev/null || true; done
}

# write_version NUMBER: fills ./config with files that all hold the number. Which ones exist depends on it, too.
write_version() {
  rm -rf config
  mkdir -p config/db
  local name
  for name in port db/host "only-$1" "cycle-$(($1 % 3))"; do echo "$1" >"config/$name"; done
}

# is_one_version FILE: the rendered file is exactly that of one call of write_version.
is_one_version() {
  local number
  number=$(sed -n 's/^port = //p' "$1")
  [[ $(<"$1") == "$(printf "%s = $number\n" "cycle-$((number % 3))" db/host "only-$number" port)" ]]
}

# leader: prints the name and the fence of the candidate that has written last.
leader() {
  kv-get schedule | awk '{ print $3, $6 }'
}

has_leader_after() {
  local name fence
  read -r name fence < <(leader) && [[ $name ]] && ((fence > $1))
}

# replace_leader: pauses the leader until another has taken over. It then waits until the former leader's next write
# has been refused, and the watch in watch.out has shown a later one.
replace_leader() {
  local name fence refusals
  read -r name fence < <(leader)
  signal_group STOP "$name"
  await 120 has_leader_after "$fence"
  refusals=$(wc -l <"$name.err")
  signal_group CONT "$name"
  await 120 has_more_lines "$name.err" "$refusals"
  await 120 has_more_lines watch.out "$(wc -l <watch.out)"
}

has_more_lines() {
  (($(wc -l <"$1") > $2))
}

# check_terms FILE: the lines of a watch of `schedule` never go back to an earlier term, and each term has one leader.
check_terms() {
  jq -r '.value // empty' "$1" |
    awk '$6 < term || ($6 == term && $3 != name) { print "after term " term " of " name ": " $0; exit 1 }
      $6 > term { ++terms }
      { term = $6; name = $3 } END { if (terms < 2) exit 1 }'
}
