#!/usr/bin/env bats
# Which units kv-rolling-restart restarts, and in which order. systemctl and the cluster are mocks.

# mock NAME: makes a program from the script on stdin.
mock() {
  { echo '#!/bin/bash' && cat; } >"bin/$1"
  chmod +x "bin/$1"
}

# The file `running` lists the active units, and `calls` records what was done.
setup() {
  load setup
  cd "$BATS_TEST_TMPDIR" || return
  mkdir bin etc
  # This copy looks for the members' settings in ./etc.
  sed "s|^readonly config=.*|readonly config=$PWD/etc|" "$project/scripts/kv-rolling-restart" >bin/kv-rolling-restart
  chmod +x bin/kv-rolling-restart
  cp "$project/scripts/lib.sh" bin
  export KV_BIN=$PWD/bin PATH=$PWD/bin:$PATH
  touch calls
  printf '%s.service\n' kv-http@monitor kv-metrics@7 kv-redis@shop nginx >running
  mock systemctl <<'END'
case $1 in
  restart) echo "$2" >>calls && [[ $2 != "${FAILING_UNIT-}" ]] ;;
  show) [[ $3 != Environment ]] || cat "$5.variables" ;;
  is-active | is-enabled) grep -qx "$3.service" running ;;
  list-units)
    while read -r unit; do
      for pattern; do [[ $unit != $pattern ]] || echo "$unit loaded active running A description"; done
    done <running
    ;;
esac
END
  mock sudo <<<'exec "$@"'
  mock kv-member <<<'echo list >>calls; echo "[{\"member\": 1}, {\"member\": 2}]"'
  mock kv-wait <<<'echo settled >>calls'
  mock kv-status <<<'echo "{\"members\": [{\"member\": 1, \"too_old\": ${TOO_OLD-false}}]}"'
  mock kv-node <<<'! grep -q wrong "$2"'
  mock kv-can-stop <<<'echo "$*" >asked; exit "${CAN_STOP_EXIT-0}"'
}

add_member_2() {
  touch etc/member-2.toml
  echo kv-node@2.service >>running
}

assert_calls() {
  assert_equal "$(xargs <calls)" "$*"
}

@test "the gateways and kv-scale are restarted after the host's members" {
  add_member_2
  echo kv-scale.service >>running
  assert_exit 0 kv-rolling-restart
  assert_calls list settled kv-gossip@2 settled kv-http@monitor.service kv-redis@shop.service settled kv-scale.service
}

@test "kv-scale is not restarted until the cluster has settled, also on a host without members" {
  echo kv-scale.service >running
  assert_exit 0 kv-rolling-restart
  assert_calls settled kv-scale.service
  : >calls
  mock kv-wait <<<'exit 1'
  assert_exit 1 kv-rolling-restart --gateways
  assert_message 'the cluster did not settle: kv-scale.service was not restarted'
  assert_calls
}

@test "a host with only gateways restarts them without asking the cluster" {
  assert_exit 0 kv-rolling-restart
  assert_calls kv-http@monitor.service kv-redis@shop.service
}

@test "a named member and --with leave the gateways alone, and --gateways leaves the members alone" {
  add_member_2
  kv-rolling-restart 2
  kv-rolling-restart --with true
  assert_calls settled kv-gossip@2 settled list settled settled settled
  : >calls
  kv-rolling-restart --gateways
  assert_calls kv-http@monitor.service kv-redis@shop.service
  assert_exit 2 kv-rolling-restart --gateways 2
  assert_exit 2 kv-rolling-restart --gateways --with true
}

@test "a member that cannot stop, or a gateway that does not start, ends the run" {
  add_member_2
  CAN_STOP_EXIT=1 assert_exit 1 kv-rolling-restart
  assert_calls list settled
  : >calls
  FAILING_UNIT=kv-http@monitor.service assert_exit 1 kv-rolling-restart --gateways
  grep -q 'kv-http@monitor.service was not restarted' err
  assert_calls kv-http@monitor.service
}

@test "a host with nothing to restart is exit 2" {
  echo nginx.service >running
  assert_exit 2 kv-rolling-restart
  assert_message 'no member has units on this host, and no gateway runs here'
  assert_exit 2 kv-rolling-restart --gateways
  assert_calls
}

@test "nothing is restarted if systemctl cannot list the gateways" {
  mock systemctl <<<'echo "Failed to connect to bus" >&2; exit 1'
  assert_exit 1 kv-rolling-restart --gateways
  grep -q 'cannot list' err
  assert_exit 2 kv-rolling-restart --with '' 1
  assert_calls
}

@test "nothing is restarted if a member's release is too old" {
  add_member_2
  TOO_OLD=true assert_exit 1 kv-rolling-restart 2
  assert_message 'a release that is too old runs on member 1'
  assert_file_empty calls
}

@test "nothing is restarted if a unit would refuse its settings, and all such units are named" {
  add_member_2
  touch etc/http-monitor.toml etc/redis-shop.toml etc/redis-stopped-one.toml
  mock kv-http <<<'[[ $KV_ALLOW_LOCAL_USERS == true ]]'
  cp bin/kv-http bin/kv-redis
  KV_ALLOW_LOCAL_USERS=true assert_exit 1 kv-rolling-restart
  assert_equal "$(grep -o '[^ ]* would not start' err | cut -d ' ' -f 1 | xargs)" 'kv-http@monitor kv-redis@shop'
  assert_exit 1 kv-rolling-restart --check
  grep -q 'kv-redis@stopped-one would not start' err
  echo 'A=b KV_ALLOW_LOCAL_USERS=true' | tee kv-http@monitor.service.variables >kv-redis@shop.service.variables
  echo wrong >etc/member-2.toml
  assert_exit 1 kv-rolling-restart
  grep -q 'kv-node@2 would not start' err
  assert_calls list list
  : >etc/member-2.toml
  assert_exit 0 kv-rolling-restart
}

@test "--allow-outage is passed to kv-can-stop" {
  kv-rolling-restart --with true --allow-outage dc2 --allow-outage dc3 1
  assert_equal "$(<asked)" '--allow-outage dc2 --allow-outage dc3 1'
}
