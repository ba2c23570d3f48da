# shellcheck shell=bash
# Starts, signals and stops the processes of a throwaway cluster. A *unit* is MEMBER/DAEMON, such as 2/kv-node or
# redis/kv-redis.
# shellcheck disable=SC2154 # kv-cluster sets $cluster and $command.

readonly ready_seconds=${KV_CLUSTER_READY_SECONDS:-30}
readonly stop_seconds=${KV_CLUSTER_STOP_SECONDS:-30}
readonly kill_seconds=30
readonly pause_seconds=5

# --- choosing units ---

# list_units ARRAY MEMBER [DAEMON]: that daemon, or all four.
list_units() {
  local -n _units=$1
  [[ $# -ge 2 && $# -le 3 ]] || usage_error "$command takes MEMBER and at most one DAEMON"
  if is_gateway "$2"; then
    [[ -e $cluster/gateway-$2/port ]] || die 2 "the cluster has no kv-$2: add it with $script up N --$2 PORT"
    _units=("$2/kv-$2")
    return
  fi
  need_member "$2"
  _units=("${daemons[@]/#/$2/}")
  if [[ $# == 3 ]]; then
    need_daemon "$3"
    _units=("$2/$3")
  fi
}

list_all_units() { # ARRAY
  local -n _all=$1
  local _members _daemon _kind
  list_members _members
  _all=()
  for _daemon in "${daemons[@]}"; do
    _all+=("${_members[@]/%//$_daemon}")
  done
  for _kind in "${gateway_kinds[@]}"; do
    [[ ! -e $cluster/gateway-$_kind/port ]] || _all+=("$_kind/kv-$_kind")
  done
}

# unit_files VARIABLE UNIT: the path of its files, without .pid, .log or .ready.
unit_files() {
  member_directory "$1" "${2%/*}"
  printf -v "$1" '%s/%s' "${!1}" "${2#*/}"
}

# --- their state ---

# read_process ARRAY PID: its id, state, number of threads and start time. Fails if there is no such process.
read_process() {
  local -n _process=$1
  local _stat='' _fields
  read -r -d '' _stat 2>/dev/null <"/proc/$2/stat" || [[ -n $_stat ]] || return 1
  # shellcheck disable=SC2206 # Only a letter and numbers follow the command's name.
  _fields=(${_stat##*) })
  _process=("$2" "${_fields[0]}" "${_fields[17]}" "${_fields[19]}")
}

# unit_process ARRAY UNIT: as read_process. The start time in the pid file tells the daemon from a later process
# with the same id.
unit_process() {
  local -n _found=$1
  local _files _pid _started
  unit_files _files "$2"
  read -r _pid _started 2>/dev/null <"$_files.pid" || return 1
  read_process "$1" "$_pid" && [[ ${_found[3]} == "$_started" ]] || return 1
  # A zombie holds its locks and ports until its last thread has ended.
  [[ ${_found[1]} != [ZX] ]] || ((_found[2] > 1))
}

has_ended() {
  local process
  ! unit_process process "$1"
}

is_paused_or_ended() {
  local process
  ! unit_process process "$1" || [[ ${process[1]} == [Tt] ]]
}

# Succeeds if the daemon listens on a socket whose name is gone, so that nobody reaches it.
has_lost_socket() {
  local socket
  unit_socket socket "$1"
  [[ -n $socket && ! -e $socket ]] && grep -qF " $socket" /proc/net/unix
}

serves() {
  ! has_ended "$1" && ! has_lost_socket "$1"
}

# await DEADLINE COMMAND…: repeats the command until it succeeds, or until $SECONDS reaches DEADLINE. The pauses
# grow from 2 to 40 ms.
await() {
  local deadline=$1 milliseconds=2 pause
  shift
  until "$@"; do
    ((SECONDS < deadline)) || return 1
    printf -v pause '0.%03d' "$milliseconds"
    pause_for "$pause"
    milliseconds=$((milliseconds < 40 ? milliseconds + 2 : 40))
  done
}

# --- starting ---

# exec_daemon UNIT PROGRAM: runs in the child. It closes the caller's descriptors, or the daemon would hold on to
# a lock, or to the pipe that a test runner waits for.
exec_daemon() {
  local files descriptor namespace enter=()
  unit_files files "$1"
  unset KV_ENDPOINT # A gateway's coordinators are in its kv.toml.
  ! is_open_to_local_users "${1%/*}" || export KV_ALLOW_LOCAL_USERS=true
  exec 3>"$files.ready" </dev/null >>"$files.log" 2>&1
  for descriptor in /proc/self/fd/*; do
    descriptor=${descriptor##*/}
    if ((descriptor > 3 && descriptor != 255)); then
      eval "exec $descriptor>&-"
    fi
  done
  if ! is_gateway "${1%/*}" && is_in_namespaces; then
    namespace=/run/netns/$(network_namespace "${1%/*}")
    [[ ! -e $namespace ]] || enter=(nsenter --net="$namespace")
  fi
  exec setsid "${enter[@]}" "$2" --config "${files%/*}/kv.toml" --ready-fd 3
}

# The daemon reports that it is ready by a line feed in its .ready file. That is no pipe, because `read -t` loses a
# byte that arrives together with its timeout.
launch() {
  local program socket files process
  require_program program "${1#*/}"
  unit_socket socket "$1"
  if [[ -n $socket && ! -d ${socket%/*} ]]; then
    mkdir -p "${socket%/*}" ||
      die 3 "no directory for sockets: log in, or let systemd keep it (loginctl enable-linger)"
  fi
  unit_files files "$1"
  : >"$files.ready"
  exec_daemon "$1" "$program" &
  if read_process process "$!"; then
    printf '%s %s\n' "$!" "${process[3]}" >"$files.pid" || true
  fi
  # Its end is awaited by its pid file; the shell need not report it.
  disown "$!" 2>/dev/null || true
}

is_ready_or_ended() { # UNIT FILES
  [[ -s $2.ready ]] || has_ended "$1"
}

await_ready() { # UNIT DEADLINE
  local files why="was not ready in $ready_seconds s"
  unit_files files "$1"
  await "$2" is_ready_or_ended "$1" "$files" || true
  [[ ! -s $files.ready ]] || return 0
  ! has_ended "$1" || why='ended before it was ready'
  say "the end of $files.log:"
  tail -n 15 "$files.log" >&2 || true
  say "${1#*/} of member ${1%/*} $why"
  return 1
}

# start_all UNIT…: starts those that do not serve, all at once, and then waits for each.
start_all() {
  local unit files deadline waiting=() ready_files=() failed=0
  for unit in "$@"; do
    ! serves "$unit" || continue
    has_ended "$unit" || end_all "$unit"
    launch "$unit"
    unit_files files "$unit"
    waiting+=("$unit")
    ready_files+=("$files.ready")
  done
  deadline=$((SECONDS + ready_seconds))
  for unit in "${waiting[@]}"; do
    await_ready "$unit" "$deadline" || failed=1
  done
  [[ ${#ready_files[@]} == 0 ]] || rm -f "${ready_files[@]}"
  return "$failed"
}

# --- stopping ---

signal_all() { # SIGNAL UNIT…
  local unit process
  for unit in "${@:2}"; do
    if unit_process process "$unit"; then
      kill -s "$1" "${process[0]}" 2>/dev/null || true
    fi
  done
}

await_end_of_all() { # SECONDS UNIT…
  local unit late=0
  for unit in "${@:2}"; do
    await $((SECONDS + $1)) has_ended "$unit" || late=1
  done
  return "$late"
}

# A paused process takes SIGTERM only when it resumes.
stop_all() {
  signal_all TERM "$@"
  signal_all CONT "$@"
  await_end_of_all "$stop_seconds" "$@"
}

kill_all() {
  signal_all KILL "$@"
  await_end_of_all "$kill_seconds" "$@" || die "a process did not end after SIGKILL"
}

end_all() {
  stop_all "$@" || kill_all "$@"
}

# A process stops only when it next runs. One that waits for a disk stops later, and runs no code until then.
pause_all() {
  local unit deadline=$((SECONDS + pause_seconds))
  signal_all STOP "$@"
  for unit in "$@"; do
    await "$deadline" is_paused_or_ended "$unit" || true
  done
}

# --- commands ---

# The commands kill, stop, start, restart, pause and resume.
signal_command() { # MEMBER [DAEMON]
  local units
  list_units units "$@"
  take_lock
  case $command in
    kill) kill_all "${units[@]}" ;;
    pause) pause_all "${units[@]}" ;;
    resume) signal_all CONT "${units[@]}" ;;
    start) signal_all CONT "${units[@]}" ;;& # A paused daemon does not serve.
    stop | restart) stop_all "${units[@]}" || die 3 "a daemon did not end in $stop_seconds s: use $script kill" ;;&
    start | restart) start_all "${units[@]}" || exit 3 ;;
  esac
}

status_command() {
  local units unit process state result=0
  list_all_units units
  printf '%-6s  %-14s  %-7s  %s\n' MEMBER DAEMON STATE PID
  for unit in "${units[@]}"; do
    state=running
    if ! unit_process process "$unit"; then
      process=(-) state=down
    elif [[ ${process[1]} == T ]]; then
      state=paused
    elif has_lost_socket "$unit"; then
      state=lost
    fi
    [[ $state == running ]] || result=1
    printf '%-6s  %-14s  %-7s  %s\n' "${unit%/*}" "${unit#*/}" "$state" "${process[0]}"
  done
  return "$result"
}

pids_command() {
  local units unit process
  list_all_units units
  for unit in "${units[@]}"; do
    if unit_process process "$unit"; then
      printf '%s %s %s\n' "${unit%/*}" "${unit#*/}" "${process[0]}"
    fi
  done
}

log_command() {
  local units files
  [[ $# == 2 ]] || { [[ $# == 1 ]] && is_gateway "$1"; } || usage_error "log takes MEMBER and DAEMON"
  list_units units "$@"
  unit_files files "${units[0]}"
  cat "$files.log"
}
