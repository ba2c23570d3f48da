# shellcheck shell=bash
# Completes the commands of kv in bash: their options, from their own --help; the values of those;
# keyspaces and keys, from the cluster that KV_ENDPOINT or the settings' file names.
#
# bash-completion loads it by a command's name when that is first completed; or: source kv.bash

# Each option of a command on a line, with what stands for its value, if it takes one.
_kv_options() {
  "$1" --help 2>/dev/null | awk '
    /^options:/ { within = 1; next }
    NF == 0 { within = 0 }
    within && /^  -/ {
      sub(/^  /, "")
      sub(/   *.*/, "")
      count = split($0, spellings, ", ")
      split(spellings[count], last, " ")
      for (i = 1; i <= count; ++i) {
        split(spellings[i], one, " ")
        if (one[1] != "--") print one[1], last[2]
      }
    }'
}

# The actions that a command's help names, such as kv-member's.
_kv_actions() {
  "$1" --help 2>/dev/null | awk '
    /^  [A-Z]/ || NF == 0 { within = /^  ACTION / }
    within { sub(/^  ACTION/, ""); text = text " " $0 }
    END {
      gsub(/ or /, ",", text)
      count = split(text, actions, /[,;]/)
      for (i = 1; i <= count; ++i) {
        split(actions[i], words, " ")
        if (words[1] != "") print words[1]
      }
    }'
}

_kv_keyspaces() {
  kv-keyspace list --no-sizes --timeout 500ms 2>/dev/null | awk 'NR > 1 { print $1 }'
}

# The first keys that begin with $1, as the shell wants them written. They are those of the keyspace
# that the command line names.
_kv_keys() {
  local key keyspace=() pattern="[[:space:]](-k|--keyspace)[=[:space:]]+[\"']?([^\"'[:space:]]+)"
  if [[ $COMP_LINE =~ $pattern ]]; then
    keyspace=(--keyspace "${BASH_REMATCH[2]}")
  fi
  while IFS= read -r key; do
    printf '%q\n' "$key"
  done < <(kv-scan --keys --limit 100 --timeout 500ms "${keyspace[@]}" --prefix "$1" 2>/dev/null)
}

_kv() {
  local command=$1 typed=${COMP_LINE:0:COMP_POINT} word previous value='' candidates option name
  local action
  # Not COMP_WORDS: readline breaks words at the colons of keys and the = of options.
  word=${typed##*[[:space:]]}
  previous=${typed%"$word"}
  previous=${previous%"${previous##*[![:space:]]}"}
  previous=${previous##*[[:space:]]}
  local start='' words
  if [[ ${command##*/} == kv ]]; then
    read -r -a words <<<"${typed%"$word"}"
    if [[ ${words[1]:-help} == help ]]; then
      mapfile -t COMPREPLY < <(compgen -W "$("$command" | awk '/^  /{ print $1 }') help" -- "$word")
      return
    fi
    command=kv-${words[1]}
  fi
  if [[ $word == --*=* ]]; then
    previous=${word%%=*}
    start=$previous=
    word=${word#*=}
  fi
  while read -r option name; do
    if [[ $option == "$previous" ]]; then
      value=$name
    fi
  done < <(_kv_options "$command")

  if [[ -n $value ]]; then
    case $previous in
      -k | --keyspace) candidates=$(_kv_keyspaces) ;;
      --prefix | --from | --to) [[ $value == DIR ]] || candidates=$(_kv_keys "$word") ;;
      *) candidates='' ;;
    esac
  elif [[ $word == -* ]]; then
    candidates=$(_kv_options "$command" | cut -d ' ' -f 1)
  elif "$command" --help 2>/dev/null | head -n 1 | grep -q ' \[\{0,1\}KEY' &&
    [[ " $typed" != *' --files '* ]]; then
    candidates=$(_kv_keys "$word")
  else
    candidates=''
    # After an action there is its argument; after plan, another action.
    action=$(_kv_actions "$command" | grep -Fx -f <(tr -s ' ' '\n' <<<"${typed%"$word"}"))
    if [[ -z $action || $action == plan ]]; then
      candidates=$(_kv_actions "$command")
    elif [[ $command == *kv-keyspace && $action != create && $action != list ]]; then
      candidates=$(_kv_keyspaces)
    fi
  fi

  # readline takes only the part after its last word break for the word.
  local whole=$start$word broken
  broken=${whole%"${whole##*["$COMP_WORDBREAKS"]}"}
  COMPREPLY=()
  while IFS= read -r name; do
    if [[ -n $name && $name == "$word"* ]]; then
      name=$start$name
      COMPREPLY+=("${name#"$broken"}")
    fi
  done <<<"$candidates"
}

# Completes files if there are no other candidates.
while read -r _kv_command; do
  complete -o default -F _kv "$_kv_command"
done < <(echo kv && compgen -c kv- | sort -u)
unset _kv_command
