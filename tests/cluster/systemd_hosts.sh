# shellcheck shell=bash
# Hosts that run systemd, and a reader who types the manual's recipes there. Host N has the address 10.0.0.N, a copy
# of this machine's files, and a mounted disk at /var/lib/kv. Source it as root in new pid, mount and network
# namespaces, with $package set.
# shellcheck disable=SC2154

docs=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/../../docs")
leaders=()

await() { # SECONDS COMMAND…
  local deadline=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < deadline)) || { echo "not in time: $*" >&2; exit 1; }
    read -r -t 0.1 <> <(:) || true
  done
}

# make_hosts COUNT: makes their files and their network, but starts none.
make_hosts() {
  local host root
  mount -t tmpfs none /run
  mkdir -p /run/hosts /run/layers
  ip link add bridge type bridge
  ip link set bridge up
  for ((host = 1; host <= $1; ++host)); do
    root=/run/hosts/10.0.0.$host
    mkdir -p "$root" "/run/layers/$host"/{written,work,disk/lost+found}
    mount -t overlay overlay "$root" -o "lowerdir=/,upperdir=/run/layers/$host/written,workdir=/run/layers/$host/work"
    : >"$root/etc/machine-id"
    echo "host$host" >"$root/etc/hostname"
    rm -f "$root"/etc/dpkg/dpkg.cfg.d/* # They may leave the documents out.
    # apt is much faster without its lists, and without updating the index of the manual.
    rm -rf "$root"/var/lib/apt/lists/* "$root"/etc/apt/sources.list* "$root/var/lib/man-db/auto-update"
    cp "$package" "$root/root"
    cat >"$root/usr/local/bin/scp" <<'END'
#!/bin/bash
# scp [-p] FROM TO
path_of() { sed -E 's|^root@([0-9.]+):([^/])|root@\1:/root/\2|; s|^root@([0-9.]+):|/hosts/\1|' <<<"$1"; }
[[ $1 == -p ]] || exec cp "$(path_of "$1")" "$(path_of "$2")"
exec cp --preserve=mode,timestamps "$(path_of "$2")" "$(path_of "$3")"
END
    chmod +x "$root/usr/local/bin/scp"
    ip netns add "host$host"
    ip link add "host$host" type veth peer name eth0 netns "host$host"
    ip link set "host$host" master bridge up
    ip -n "host$host" address add "10.0.0.$host/24" dev eth0
    ip -n "host$host" link set eth0 up
    ip -n "host$host" link set lo up
  done
}

# Each systemd needs a control group of its own. They are below those in $KV_TEST_CGROUPS.
enter_own_groups() { # HOST
  local group
  for group in $KV_TEST_CGROUPS; do
    mkdir -p "$group/$1"
    echo "$BASHPID" >"$group/$1/cgroup.procs"
  done
}

has_booted() { # HOST PID_OF_NSPAWN
  leaders[$1]=$(pgrep -x -P "$2" systemd) && [[ $(on "$1" 'systemctl is-system-running' 2>&1) == @(running|degraded)* ]]
}

boot() { # HOST…
  local host
  for host in "$@"; do
    (
      enter_own_groups "$host"
      exec systemd-nspawn --quiet --directory="/run/hosts/10.0.0.$host" --machine="host$host" --register=no --keep-unit \
        --network-namespace-path="/run/netns/host$host" --bind=/run/hosts:/hosts --bind="/run/layers/$host/disk:/var/lib/kv" \
        --boot --console=pipe systemd.unit=basic.target </dev/null &>"/run/layers/$host/console"
    ) &
    await 60 has_booted "$host" $!
  done
}

power_off() { # HOST
  kill -KILL "${leaders[$1]}"
}

# on HOST COMMAND: runs it as root on a terminal, and answers a question with yes.
on() {
  nsenter --target "${leaders[$1]}" --all env -i -C /root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
    SHELL=/bin/bash TERM=dumb PAGER=cat SYSTEMD_PAGER=cat DEBIAN_FRONTEND=noninteractive KV_LISTEN_TIME=1s \
    script --quiet --return --echo never --command "set -e; $2" /dev/null <<<y
}

# file_on HOST PATH: prints where that file is outside of the host.
file_on() {
  echo "/run/hosts/10.0.0.$1$2"
}

# follow HOST RECIPE [SED_SCRIPT]: types the recipe's commands, each on the host of its prompt, or else on HOST. The
# script of sed picks and adapts them.
follow() {
  local commands command host
  mapfile -t commands < <(
    awk -v title="## $2" '/^#/ { inside = $0 == title } /^ *```/ { fenced = !fenced } inside && !fenced && sub(/^    +/, "")' \
      "$docs"/{installation,operations,troubleshooting,backups,upgrading}.md | sed -e ':a' -e '/\\$/ { N; s/\\\n//; ba }' | sed -E "${3-}")
  [[ ${#commands[@]} != 0 ]] || { echo "the recipe '$2' has no such commands" >&2; exit 1; }
  for command in "${commands[@]}"; do
    host=$1
    if [[ $command =~ ^host([0-9])#\ (.*) ]]; then
      host=${BASH_REMATCH[1]} command=${BASH_REMATCH[2]}
    fi
    command=${command#@(copy1\#|web\$) }
    printf '[%d s] host%s# %s\n' "$SECONDS" "$host" "$command"
    on "$host" "${command//kv_*_amd64.deb/${package##*/}}" || return
  done
}
