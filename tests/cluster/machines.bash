# shellcheck shell=bash
# Hosts for kv-setup. Each is a loopback address with its own /etc/kv and /var/lib/kv. Only ssh and systemctl are mocks.

# shellcheck source=tests/cluster/networks.bash
source "$BATS_TEST_DIRNAME/networks.bash"

teardown() {
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 ./*.log ./*.err || true
  kill "${helpers[@]}" 2>/dev/null || true
  cat machines/*/lib/*.pid 2>/dev/null | xargs -r kill -KILL || true
  rmdir "$KV_CLUSTER_DIR"
}

write_mocks() {
  mkdir mocks
  cat >mocks/ssh <<'END'
#!/bin/sh
# ssh -F FILE ADDRESS COMMAND
[ -r "$2" ] && [ -d "machines/$3" ] && [ ! -e "machines/$3/unreachable" ] || exit 255
exec unshare --mount --uts sh -ec 'mount --bind "machines/$1/etc" /etc/kv; mount --bind "machines/$1/lib" /var/lib/kv
  hostname "host${1##*.}"; exec sh -c "$2"' sh "$3" "$4"
END
  cat >mocks/systemctl <<'END'
#!/bin/bash
for unit in "$@"; do
  case $1:$unit in
    enable:*@*)
      [[ ! -e /var/lib/kv/$unit.pid ]] || continue
      # The units have Type=notify, so systemctl returns only when their daemons listen.
      mkfifo "/var/lib/kv/$unit.ready"
      "${unit%@*}" --config "/etc/kv/member-${unit#*@}.toml" --ready-fd 3 </dev/null &>"/var/lib/kv/$unit.log" \
        3>"/var/lib/kv/$unit.ready" &
      echo $! >"/var/lib/kv/$unit.pid"
      read -r <"/var/lib/kv/$unit.ready" || exit 1
      ;;
    try-restart:*@*)
      [[ ! -e /var/lib/kv/$unit.pid ]] || { "$0" disable "$unit" && "$0" enable "$unit"; } || exit
      ;;
    is-active:*@*) [[ -e /var/lib/kv/$unit.pid ]] && echo active ;;
    disable:*@*)
      [[ -e /var/lib/kv/$unit.pid ]] || continue
      pid=$(<"/var/lib/kv/$unit.pid")
      kill "$pid"
      while [[ -e /proc/$pid/exe ]]; do sleep 0.05; done
      rm "/var/lib/kv/$unit".*
      ;;
  esac
done
END
  chmod +x mocks/*
}

# on N COMMAND: runs a shell command on the host 127.0.0.N.
on() {
  "${ssh[@]}" "127.0.0.$1" "$2"
}

# Makes the hosts 127.0.0.1 to 127.0.0.4.
make_machines() {
  local path=$PWD/mocks:$PATH
  own_host
  own_etc
  mount -t tmpfs none /var/lib
  nsenter -t "$host" -m mkdir -p /etc/kv /var/lib/kv /var/lib/kv-scale /run/systemd/system
  write_mocks
  ssh=(env "PATH=$path" nsenter -t "$host" -n -m --wd=. sh -c 'cd "$0" && exec mocks/ssh -F /dev/null "$@"' "$PWD")
  mkdir -p machines/127.0.0.{1..4}/{etc,lib}
}
