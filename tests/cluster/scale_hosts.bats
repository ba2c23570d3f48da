#!/usr/bin/env bats
# The recipe "Scale with the load" of operations.md, with the example hooks, over TCP with keys. Each host is a
# loopback address with its own /etc/kv and /var/lib/kv. Only ssh and systemctl are mocks.
# bats file_tags=faults

load networks

unset STATE_DIRECTORY XDG_STATE_HOME

teardown() {
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 scale.log scale.err || true
  kill "${helpers[@]}" 2>/dev/null || true
  cat machines/*/lib/*.pid | xargs -r kill -KILL || true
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
      # The units have Type=notify, so systemctl returns only when their daemons listen.
      mkfifo "/var/lib/kv/$unit.ready"
      "${unit%@*}" --config "/etc/kv/member-${unit#*@}.toml" --ready-fd 3 </dev/null &>"/var/lib/kv/$unit.log" \
        3>"/var/lib/kv/$unit.ready" &
      echo $! >"/var/lib/kv/$unit.pid"
      read -r <"/var/lib/kv/$unit.ready" || exit 1
      ;;
    disable:*@*)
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

has_members() {
  [[ $(on 1 'kv-member --json' | jq -r '[.[] | select(.slots > 0) | .member] | join(" ")') == "$1" ]]
}

@test "the example hooks take a spare host under load, and give it back afterwards" {
  local path=$PWD/mocks:$PATH member
  own_host
  own_etc
  mount -t tmpfs none /var/lib
  nsenter -t "$host" -m mkdir -p /etc/kv /var/lib/kv /var/lib/kv-scale /run/systemd/system
  write_mocks
  ssh=(env "PATH=$path" nsenter -t "$host" -n -m --wd=. sh -c 'cd "$0" && exec mocks/ssh -F /dev/null "$@"' "$PWD")
  mkdir -p machines/127.0.0.{1..4}/{etc,lib}
  on 1 'kv-setup --member 1 --address 127.0.0.1'
  for member in 2 3; do
    cp -p machines/127.0.0.1/etc/cluster.key "machines/127.0.0.$member/etc"
    on "$member" "kv-setup --member $member --address 127.0.0.$member --seed 127.0.0.1"
  done
  on 1 'kv-init --timeout 60s --partitions 16 --member 1=tcp://127.0.0.1:7001 --member 2=tcp://127.0.0.2:7001 \
    --member 3=tcp://127.0.0.3:7001 && kv-wait --ready --timeout 60s'
  pairs 50 value | on 1 'kv-put --tsv'
  on 1 "cp -r '$project/examples/scale.d' /etc/kv/ && chmod -R go-w /etc/kv/scale.d"

  in_background "${ssh[@]}" 127.0.0.1 'exec kv-bench --workload put --rate 50 --clients 1 --seconds 300' &>/dev/null
  local load=${helpers[-1]}
  in_background "${ssh[@]}" 127.0.0.1 \
    'exec kv-scale --target 1 --max 4 --interval 300ms --window 2s --pause 3s' >scale.log 2>scale.err
  await 60 grep -q 'no host in .* is free' scale.err
  # The first of these hosts does not answer, and the second has a member.
  printf '127.0.0.%s --seed 127.0.0.1\n' 9 2 4 >>machines/127.0.0.1/etc/scale.d/hosts
  await 100 has_members '1 2 3 4'
  assert_equal "$(on 4 'kv-get k001')" value

  # The first run of the remove hook fails after it has removed the member.
  touch machines/127.0.0.4/unreachable
  kill "$load"
  await 100 grep -q 'remove ended with exit code 255' scale.err
  rm machines/127.0.0.4/unreachable
  await 60 on 1 'test ! -e /var/lib/kv-scale/member-4'
  assert_equal "$(find machines/127.0.0.4 -mindepth 2)" ''
  assert_equal "$(on 1 'kv-member --json' | jq length)" 3
  on 1 'kv-scan --tsv --prefix k0' | diff - <(pairs 50 value)

  # The host can be used again, and a member that the hook did not set up is left alone.
  kill "${helpers[-1]}"
  on 1 '/etc/kv/scale.d/add && /etc/kv/scale.d/remove 2'
  await 100 has_members '1 2 3 5'
}
