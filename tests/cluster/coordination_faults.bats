#!/usr/bin/env bats
# The recipes of docs/coordination.md with a client's key over TCP, while a member is killed and another is cut off.

load networks
load coordination

# bats file_tags=faults

teardown() {
  stop_groups
  remove_cluster
  # shellcheck disable=SC2154 # mistakes.bash sets it.
  kill "${helpers[@]}" 2>/dev/null || true
}

start_coordination() {
  start_hosts 5 --partitions 8
  kv-keyspace create coordination --kind cp
  save_recipes
  unset KV_ENDPOINT KV_KEY_FILE
  export KV_KEYSPACE=coordination KV_CONFIG=$PWD/client.toml KV_ALLOW_LOCAL_USERS=true
}

# disturb COMMAND…: runs the command before, between and after the faults, each of which leaves all keys a majority.
disturb() {
  "$@"
  kv-cluster kill 1
  "$@"
  kv-cluster start 1
  "$@"
  local member
  for member in 1 3 4 5; do kv-cluster cut 2 "$member"; done
  "$@"
  kv-cluster heal
  "$@"
}

sync_for_ever() {
  local number
  for ((number = 1; ; ++number)); do
    write_version "$number"
    bash apply-config config && echo >>synced
  done
}

@test "of 1,000 renders beside continuous syncs, none mixes two versions, and 99 % succeed" {
  start_coordination
  write_version 0
  bash apply-config config
  start_group sync bash -c "$(declare -f write_version sync_for_ever); sync_for_ever"
  local render failed=0
  render=$(sed -n "/--exec/,\$ { s/.*--exec '//; s/' >.dev.null//; p }" render-config)
  render_200() {
    for _ in {1..200}; do
      if file=app.conf reload=true sh -c "$render"; then is_one_version app.conf || fail "$(<app.conf)"; else ((++failed)); fi
    done
  }
  disturb render_200
  echo "# $failed of 1000 renders failed, beside $(wc -l <synced) syncs" >&3
  ((failed <= 10 && $(wc -l <synced) >= 50))
}

@test "200 services that renew every second cause no reload, and one that dies is removed" {
  start_coordination
  start_group http kv-http --listen "ipc://$PWD/http.sock"
  await 20 test -S http.sock
  local call="curl -sS --unix-socket http.sock --parallel --parallel-max 200 -X" web=http://localhost/v1/coordination/web
  $call PUT --fail --data address "$web/[1-200]?ttl=10s"
  start_group services bash -c "while :; do sleep 1 & $call POST '$web/[1-199]?ttl=10s'; wait; echo >>rounds; done"
  start_group mortal bash -c "while sleep 1; do $call POST '$web/200?ttl=10s'; done"
  sed 's|config/|web/|g' render-config >render-proxy
  start_group proxy bash render-proxy backends 'wc -l <backends >>reloads'
  await 60 test -s reloads -a -s rounds
  twelve_rounds() { await 120 eval "((\$(wc -l <rounds) >= $(wc -l <rounds) + 12))"; }
  disturb twelve_rounds
  assert_equal "$(xargs <reloads)" 200
  signal_group KILL mortal
  local died=$EPOCHREALTIME
  await 60 grep -qx 199 reloads
  echo "# removed after $(awk "BEGIN { print $EPOCHREALTIME - $died }") s, with a ttl of 10 s" >&3
  assert_equal "$(xargs <reloads)" '200 199'
}

@test "of five candidates, each new leader has a higher fence, and a paused one cannot renew or write" {
  start_coordination
  start_group watch kv-watch schedule
  local name
  for name in ann bob cy dee eve; do start_group "$name" bash candidate "$name"; done
  await 60 has_leader_after 0
  disturb replace_leader
  check_terms watch.out
  has_leader_after 5
}
