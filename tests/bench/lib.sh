# What the benches of whole clusters share: a directory and a cluster of their own, which go at the
# end, and medians. KV_BIN names another build directory than build/, by its absolute path.
# shellcheck shell=bash
project=$(cd "$(dirname "$0")/../.." && pwd)
export PATH=${KV_BIN:-$project/build}/bin:$project/scripts:$PATH
work=$(mktemp -d /tmp/kv-bench.XXXXXX)
export KV_CLUSTER_DIR=$work/kv
beside=()  # Processes that are to end with the bench.
cgroups=/sys/fs/cgroup/${work##*/}
[[ ! -e /sys/fs/cgroup/cpu/cpu.cfs_quota_us ]] || cgroups=/sys/fs/cgroup/cpu/${work##*/}

finish() {
  local pid member
  for pid in "${beside[@]}"; do kill "$pid" 2>/dev/null || true; done
  for member in "$work"/*/member-*; do
    [[ -d $member ]] || continue
    KV_CLUSTER_DIR=${member%/*} kv-cluster down --purge >/dev/null 2>&1 || true
  done
  if [[ -d $cgroups ]]; then
    for pid in "${beside[@]}"; do wait "$pid" 2>/dev/null || true; done
    find "$cgroups" -depth -type d -delete
  fi
  rm -rf "$work"
}
trap finish EXIT

# rest [SECONDS]: lets the load run, for 20 seconds by default.
rest() { read -r -t "${1:-20}" <> <(:) || true; }

# deploy MEMBERS [OPTION…]: starts a cluster like an installed one, and sets the environment for it. Each member has a
# network namespace, connections are TCP with keys, and clients learn the ring. It needs root.
deploy() {
  kv-cluster up "$@" --netns
  eval "$(kv-cluster env)"
  export KV_ROUTING=${KV_ROUTING:-true}
  [[ -e $KV_CLUSTER_DIR/member-1/application.toml ]] || (
    umask 077
    kv-access add application --role write 2>/dev/null |
      sed "s|^endpoint = .*|endpoint = \"$(cut -d , -f 1-3 <<<"$KV_ENDPOINT")\"|" >"$KV_CLUSTER_DIR/member-1/application.toml"
  )
}

# as_client COMMAND…: runs it as an application of that cluster, which has its own key and knows three members.
as_client() { env -u KV_ENDPOINT -u KV_KEY_FILE KV_CONFIG="$KV_CLUSTER_DIR/member-1/application.toml" "$@"; }

# limit_host NAME N PID…: models a small host. Together, the processes may run for 1 ms in every N. The control
# groups are the benchmark's own, and are removed at its end. If N is empty, it does nothing.
limit_host() {
  local group=$cgroups/$1 pid
  [[ -n $2 ]] || return 0
  mkdir -p "$group"
  if [[ -e $group/cpu.cfs_quota_us ]]; then
    echo $(($2 * 1000)) >"$group/cpu.cfs_period_us"
    echo 1000 >"$group/cpu.cfs_quota_us"
  else
    echo +cpu >"$cgroups/cgroup.subtree_control"
    echo "1000 $(($2 * 1000))" >"$group/cpu.max"
  fi
  for pid in "${@:3}"; do echo "$pid" >"$group/cgroup.procs"; done
}

# limit_members N [MEMBER]: the same for each member of the cluster, or for one. Gateways get no limit.
limit_members() {
  local member pid
  while read -r member _ pid; do
    limit_host "${KV_CLUSTER_DIR##*/}-$member" "$1" "$pid"
  done < <(kv-cluster pids | grep "^${2:-[0-9]*} ")
}

# use_cluster NAME: sets the environment for the cluster in $work/NAME.
use_cluster() { eval "$(KV_CLUSTER_DIR=$work/$1 kv-cluster env)"; }

# stop_last: ends the process that was started last, and waits for it.
stop_last() {
  kill "${beside[-1]}"
  wait "${beside[-1]}" 2>/dev/null || true
  unset 'beside[-1]'
}

median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }

# compare NAME KV OTHER WHOSE: a line with the ratio.
compare() {
  awk -v n="$1" -v k="$2" -v o="$3" -v w="$4" \
    'BEGIN { printf "  %-15s kv %10.1f   %s %10.1f   ratio %.2f\n", n, k, w, o, k / o }'
}

# seconds_of COMMAND…
seconds_of() {
  local began=$EPOCHREALTIME
  "$@" >/dev/null || return
  awk -v a="$began" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.3f\n", b - a }'
}

# tables [MEMBER]
# shellcheck disable=SC2120 # Some scripts never name a member.
tables() { find "$KV_CLUSTER_DIR/${1:+member-$1}" -name '*.sst'; }

# Prints the most memory that any running kv-node has had.
peak_mib() {
  kv-cluster pids | awk '$2 == "kv-node" { print "/proc/" $3 "/status" }' |
    xargs grep -h ^VmHWM | awk '$2 > most { most = $2 } END { print int(most / 1024) }'
}

# check WHAT FOUND EXPECTED
check() {
  [[ $2 == "$3" ]] || { echo "$1: $2 instead of $3" >&2; exit 1; }
}

# need_disk BYTES
need_disk() {
  (($(df --output=avail -B1 "$work" | tail -n 1) >= $1)) || { echo "$work needs $(($1 >> 20)) MiB of free space" >&2; exit 1; }
}
