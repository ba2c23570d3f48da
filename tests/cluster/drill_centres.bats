#!/usr/bin/env bats
# The recipes of operations.md take a cluster from dc1 to dc2, beside a client. The centres are two network
# namespaces, 20 ms apart, and the client has a key of its own.
# bats file_tags=drill,heavy

load networks

keyspaces=(default strict lww cp near)

teardown() {
  touch stop
  [[ -n ${BATS_TEST_COMPLETED-} ]] || tail -n 20 failures client.log ./*-gossip.log
  cat ./*.pids 2>/dev/null | xargs -r kill -KILL 2>/dev/null || true
  kill "${helpers[@]}" 2>/dev/null || true
  rm -rf "$KV_CLUSTER_DIR"
}

# in_centre NUMBER COMMAND…: the command must not be one of the shims.
in_centre() {
  nsenter -t "${centres[$1]}" -n -m --wd=. env PATH="${PATH#*:}" "${@:2}"
}

connect_centres() {
  local member
  [[ -e /dev/net/tun ]] || skip 'there are no TAP devices'
  own_host
  in_background nsenter -t "$host" -m --wd=. unshare --net bash -c 'touch entered-2; exec tail -f /dev/null'
  centres=([1]=$host [2]=${helpers[-1]})
  echo 1e9 10 >./link
  in_background python3 "$BATS_TEST_DIRNAME/slow_link.py" dc1 dc2 link carried
  await 60 test -e entered-2 -a -e carried
  ip link set dc2 netns "${centres[2]}"
  for member in 1 2 3 4 5 6; do
    in_centre $(((member + 2) / 3)) bash -ec \
      "ip address add 10.0.0.$member/24 dev dc$(((member + 2) / 3)); ip link set lo up; ip link set dc$(((member + 2) / 3)) up"
  done
}

start_member() {
  local port=7000 daemon centre=$((($1 + 2) / 3))
  {
    printf 'member = %d\ndirectory = "%s"\nkey_file = "%s"\n' "$1" "$KV_CLUSTER_DIR/$1" "$KV_KEY_FILE"
    printf 'labels = {dc = "dc%d", host = "h%d"}\n' "$centre" "$1"
    for daemon in coordinator gossip node repair; do
      printf '[%s]\nendpoint = "tcp://10.0.0.%d:%d"\n' "$daemon" "$1" $((port++))
      [[ $daemon != gossip ]] || echo 'seeds = ["tcp://10.0.0.1:7001", "tcp://10.0.0.4:7001"]'
    done
  } >"$1.toml"
  mkdir -p "$KV_CLUSTER_DIR/$1"
  for daemon in gossip node coordinator repair; do
    # shellcheck disable=SC2016 # The inner shell expands them.
    in_centre "$centre" bash -c '"$@" & echo $! >>"$0"' "$1.pids" "kv-$daemon" --config "$1.toml" >>"$1-$daemon.log" 2>&1 3>&-
  done
}

is_gone() {
  [[ ! -e /proc/$1/fd/0 ]]
}

kill_member() {
  local pid
  for pid in $(<"$1.pids"); do
    kill -KILL "$pid"
    await 30 is_gone "$pid"
  done
  rm "$1.pids"
}

# endpoints_of CENTRE
endpoints_of() {
  seq -s , -f 'tcp://10.0.0.%g:7000' $((3 * $1 - 2)) $((3 * $1))
}

start_dc1() {
  local member
  connect_centres
  export KV_KEY_FILE=$PWD/cluster.key KV_ENDPOINT KV_TIMEOUT=20s
  KV_ENDPOINT=$(endpoints_of 1)
  (umask 077 && kv-access new-cluster-key >cluster.key)
  for member in 1 2 3; do start_member "$member"; done
  kv-init --partitions 8 --member 1=tcp://10.0.0.1:7001 --member 2=tcp://10.0.0.2:7001 --member 3=tcp://10.0.0.3:7001
  kv-keyspace create strict --strict
  kv-keyspace create lww --lww
  kv-keyspace create cp --kind cp
  kv-keyspace create near --r local-quorum --w local-quorum
  (umask 077 && kv-access add application --role write >client.toml)
  for keyspace in "${keyspaces[@]}"; do pairs 200 old | kv-put --tsv --keyspace "$keyspace"; done
}

# run_client CENTRE KEYSPACE…: until the file `stop-KEYSPACE` exists for the first keyspace, it overwrites a counter and
# puts a new key in each. Acknowledged keys go to KEYSPACE.keys, and what goes wrong to `failures`.
run_client() {
  local centre=$1 keyspace number seen
  local client=(in_centre "$centre" env -u KV_KEY_FILE KV_CONFIG=client.toml "KV_ENDPOINT=$(endpoints_of "$centre")")
  until [[ -e stop || -e stop-$2 ]]; do
    for keyspace in "${@:2}"; do
      number=${EPOCHREALTIME/./}
      if seen=$("${client[@]}" kv-get --keyspace "$keyspace" --siblings counter); then
        seen=$(jq -rs 'map(.value) | max' <<<"$seen")
        echo "$seen" >>"$keyspace.gets"
        ((seen >= $(<"$keyspace.counter"))) || echo "stale: $keyspace shows $seen" >>failures
      else
        echo "failed: a get in $keyspace" >>failures
      fi
      if printf 'counter\t%s\nnew-%s\tvalue\n' "$number" "$number" | "${client[@]}" kv-put --tsv --keyspace "$keyspace"; then
        echo "$number" >"$keyspace.counter"
        echo "new-$number" >>"$keyspace.keys"
      else
        echo "failed: a put in $keyspace" >>failures
      fi
    done
  done 2>>client.log
  rm -f "stop-$2"
}

# The client of the local quorums is separate, because it must pause when it moves.
start_clients() {
  local keyspace
  : >failures
  for keyspace in "${keyspaces[@]}"; do
    kv-put --keyspace "$keyspace" counter 0
    echo 0 >"$keyspace.counter"
  done
  in_background run_client 1 default strict lww cp
  in_background run_client 1 near
}

stop_client() {
  touch "stop-$1"
  await 120 test ! -e "stop-$1"
}

# commands_of RECIPE: prints its commands, and the word `move` where it says to move the clients.
commands_of() {
  sed -n "/^## $1\$/,/^## /{/Move the clients/s/.*/move/p; s/^     *\(kv-.*\)/\1/p}" "$project/docs/operations.md"
}

# Prints a text that changes with each stage of a change of the ring, or nothing if there is none.
stage_of_ring() {
  kv-ring --json | jq -c '[.placements[0].n, ([.placements[0].rows[].slots[] | del(.owner) | .successor |= (. != null)] | unique),
    .keyspaces[0].now != null, [.members[] | select(.state == "leaving").member]] | select(.[1:] != [[{successor: false}], false, []])'
}

# with_kills COMMAND…: kills and restarts another member at each stage that it sees while the command runs.
with_kills() {
  local stage last='' members member
  "$@" 3>&- &
  local command=$!
  while kill -0 "$command" 2>/dev/null; do
    if ! stage=$(stage_of_ring) || [[ -z $stage || $stage == "$last" ]]; then continue; fi
    last=$stage
    echo "$stage" >>stages
    members=(./*.pids)
    member=$(basename "${members[$(wc -l <stages) % ${#members[@]}]}" .pids)
    kill_member "$member"
    start_member "$member"
  done
  wait "$command"
}

# move_the_cluster [WRAPPER]: follows both recipes, and runs each of their commands through the wrapper.
move_the_cluster() {
  local line member keyspace lines
  start_dc1
  start_clients
  mapfile -t lines < <(commands_of 'Add a data centre' && commands_of 'Retire a data centre')
  for line in "${lines[@]}"; do
    [[ $line != 'kv-member add 4='* ]] || for member in 4 5 6; do start_member "$member"; done
    if [[ $line == move ]]; then
      assert_equal "$(kv-keyspace list --json | jq -c 'map(.copies_by_dc) | unique')" '[{"dc1":3,"dc2":3}]'
      stop_client default
      in_background run_client 2 default strict lww cp
      stop_client near
      KV_ENDPOINT=$(endpoints_of 2)
      continue
    fi
    "$@" bash -c "$line"
    [[ $line != 'kv-wait --settled'* ]] || in_background run_client 2 near
  done
  for member in 1 2 3; do kill_member "$member"; done
  # The clients go on without dc1.
  for keyspace in default near; do
    line=$(<"$keyspace.counter")
    await 60 eval "((\$(<$keyspace.counter) > line))"
    stop_client "$keyspace"
  done
  kv-wait --settled --timeout 120s
  status_is '.voters == [4, 5, 6] and [.members[].member] == [4, 5, 6]'
  for keyspace in "${keyspaces[@]}"; do
    assert_gets "$keyspace" 200 old
    (($(wc -l <"$keyspace.keys") > 10 && $(sort -u "$keyspace.gets" | wc -l) > 10))
    assert_equal "$(kv-scan --keys --prefix new- --keyspace "$keyspace" | comm -13 - "$keyspace.keys")" ''
  done
}

@test "drill: a cluster moves to another data centre, and no request fails" {
  move_the_cluster
  assert_equal "$(<failures)" ''
}

@test "drill: the move ends by itself and loses nothing, although a member is killed at each stage" {
  move_the_cluster with_kills
  (($(wc -l <stages) >= 8))
  # Sloppy quorums promise nothing while members are down.
  assert_exit 1 grep -E '^stale: (strict|cp|near) ' failures
}
