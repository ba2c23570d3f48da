#!/usr/bin/env bats
# Daemons whose directory is in use, foreign, of a newer format, read-only or full.

load commands

# What a failed test left mounted would keep the cluster's directory from being removed.
teardown() {
  local mounted
  if [[ -d $KV_CLUSTER_DIR/other ]]; then
    KV_CLUSTER_DIR=$KV_CLUSTER_DIR/other kv-cluster down
  fi
  kv-cluster down
  # The loop reads a copy, because each umount moves the later lines of the file.
  while read -r _ mounted _; do
    if [[ $mounted == "$KV_CLUSTER_DIR"/* ]]; then
      umount "$mounted"
    fi
  done <<<"$(</proc/mounts)"
  remove_cluster
}

# refused TEXT COMMAND…: a daemon that ends at once with exit 2, saying TEXT.
refused() {
  local text=$1
  shift
  assert_exit 2 timeout 60 "$@"
  grep -qF -- "$text" err || fail "not said: $text but: $(<err)"
}

member_config() {
  printf '%s/kv.toml\n' "$(kv-cluster dir "$1")"
}

@test "a daemon on a directory or an endpoint in use, or of another member, is refused" {
  start_cluster 2 --partitions 8
  for daemon in kv-node kv-gossip kv-coordinator kv-repair; do
    refused 'another process' "$daemon" --config "$(member_config 1)"
  done
  sed 's/member-1/member-2/' "$(member_config 1)" >other.toml
  kv-cluster stop 2
  for daemon in kv-node kv-gossip; do
    refused 'the directory of member 2, not of member 1' "$daemon" --config other.toml
  done
  # None of that did harm.
  kv-cluster start 2
  assert_exit 0 kv-put k v --w 2
}

@test "a directory of a newer format is refused, and left as it is" {
  start_cluster 1 --partitions 8
  kv-put k v
  kv-cluster stop 1
  local meta
  meta=$(kv-cluster dir 1)/data/node/meta.sqlite
  # The row base's own format; a row of it cannot be edited, as each has a checksum.
  add_to_format() {
    python3 - "$meta" "$1" <<'PYTHON'
import sqlite3, sys
base = sqlite3.connect(sys.argv[1])
(version,) = base.execute("pragma user_version").fetchone()
base.execute(f"pragma user_version = {version + int(sys.argv[2])}")
base.commit()
PYTHON
  }
  add_to_format 1
  refused 'this program knows up to' kv-node --config "$(member_config 1)"
  add_to_format -1
  kv-cluster start 1
  assert_exit 0 kv-get k
  assert_equal "$(<out)" v
}

@test "a directory whose identity is of a newer format is refused, and left as it is" {
  local put_meta_row=${KV_BIN:-$project/build}/tests/kit/put_meta_row
  [[ -x $put_meta_row ]] || skip 'put_meta_row is not built'
  start_cluster 1 --partitions 8
  kv-put k v
  kv-cluster stop 1
  local data
  data=$(kv-cluster dir 1)/data
  for daemon in node gossip; do
    "$put_meta_row" "$data/$daemon/meta.sqlite" identity format 2
    refused "$data/$daemon: written in format 2 by a newer version; this one knows up to 1" \
      "kv-$daemon" --config "$(member_config 1)"
    "$put_meta_row" "$data/$daemon/meta.sqlite" identity format 1
  done
  kv-cluster start 1
  assert_exit 0 kv-get k
  assert_equal "$(<out)" v
}

# swap ONE OTHER: each directory in the other's place.
swap() {
  mv "$1" "$1.away"
  mv "$2" "$1"
  mv "$1.away" "$2"
}

@test "a directory of another cluster is not served from, and is left as it is" {
  start_cluster 1 --partitions 8
  local here other=$KV_CLUSTER_DIR/other
  here=$(kv-cluster dir 1)/data/node
  kv-put k here
  # Its directory is within this one's: the teardown takes away both.
  KV_CLUSTER_DIR=$other kv-cluster up 1 --partitions 8
  KV_ENDPOINT=$(KV_CLUSTER_DIR=$other bash -c 'eval "$(kv-cluster env)"; echo "$KV_ENDPOINT"') \
    kv-put k there
  local there
  there=$(KV_CLUSTER_DIR=$other kv-cluster dir 1)/data/node
  kv-cluster stop 1
  KV_CLUSTER_DIR=$other kv-cluster stop 1
  swap "$here" "$there"
  kv-cluster start 1 || true
  assert_exit 3 kv-get --timeout 1s k
  assert_equal "$(wc -c <out)" 0
  kv-put --timeout 1s k lost 2>err && fail 'stored in the directory of another cluster'
  await 30 eval 'kv-cluster log 1 kv-node 2>&1 | grep -q "belongs to cluster"'
  await 30 eval '! kv-cluster pids | grep -q "^1 kv-node "'
  kv-cluster stop 1
  swap "$here" "$there"
  kv-cluster start 1
  assert_exit 0 kv-get k
  assert_equal "$(<out)" here
  KV_CLUSTER_DIR=$other kv-cluster start 1
  KV_ENDPOINT=$(KV_CLUSTER_DIR=$other bash -c 'eval "$(kv-cluster env)"; echo "$KV_ENDPOINT"') \
    assert_exit 0 kv-get k
  assert_equal "$(<out)" there
  KV_CLUSTER_DIR=$other kv-cluster down --purge
}

@test "a read-only directory: the daemon says so and ends" {
  unshare -m true 2>/dev/null || skip 'needs a mount namespace'
  start_cluster 1 --partitions 8
  kv-put k v
  kv-cluster stop 1
  local data
  data=$(kv-cluster dir 1)/data
  # shellcheck disable=SC2016 # The inner shell's words.
  assert_exit 8 timeout 60 unshare -m sh -c \
    'mount --bind "$1" "$1" && mount -o remount,bind,ro "$1" && exec kv-node --config "$2"' \
    sh "$data" "$(member_config 1)"
  grep -q 'Read-only file system' err
  kv-cluster start 1
  assert_exit 0 kv-get k
}

# fill_up: puts until one is refused for lack of disk space, and leaves its exit code in $code. On a busy
# machine an earlier put may run out of time.
fill_up() {
  local i
  kv-put fill-0 --w 3 <megabyte
  for ((i = 1; i < 200; i++)); do
    code=0
    kv-put "fill-$i" --w 3 --timeout 2s <megabyte 2>err || code=$?
    if grep -q 'no space left' err; then
      return
    fi
  done
}

# hold_connections SOCKET COUNT: idle ones, until stdin ends.
hold_connections() {
  /usr/bin/python3 - "$1" "$2" 3<&0 <<'EOF'
import os, sys, time, zmq

context = zmq.Context()
sockets = []
for _ in range(int(sys.argv[2])):
    socket = context.socket(zmq.DEALER)
    socket.setsockopt(zmq.LINGER, 0)
    socket.setsockopt(zmq.RECONNECT_IVL, -1)
    socket.connect("ipc://" + sys.argv[1])
    sockets.append(socket)
os.read(3, 1)
EOF
}

has_connections() {
  local pid
  pid=$(kv-cluster pids | awk '$2 == "kv-node" { print $3 }')
  [[ $(find "/proc/$pid/fd" -type l | wc -l) -gt 100 ]]
}

@test "more connections than a kv-node may have descriptors: it still opens its files" {
  export KV_NODE_MEMORY=64MiB
  (ulimit -n 200 && kv-cluster up 1 --partitions 8)
  eval "$(kv-cluster env)"
  mkfifo hold
  hold_connections "$(kv-cluster dir 1)/node" 400 <hold 3>&- &
  local holding=$!
  exec 9>hold
  await 30 has_connections
  # The log's next segments, and several flushes.
  head -c 24M /dev/urandom | base64 -w 4000 | awk '{ printf "key-%08d\t%s\n", NR, $0 }' >pairs
  kv-put --tsv <pairs
  kv-scan --tsv | cmp - pairs
  exec 9>&-
  wait "$holding"
  assert_equal "$(kv-status --json | jq '.members[0].storage.refusing // ""')" '""'
}

@test "a full disk under one kv-node: writes are refused, reads go on, and room mends it" {
  start_cluster 3 --partitions 8
  local data ballast code=0
  kv-cluster stop 3
  data=$(kv-cluster dir 3)/data
  mount -t tmpfs -o size=96m none "$data" 2>/dev/null || {
    kv-cluster start 3
    skip 'may not mount a tmpfs'
  }
  # The member's directory is another one now: empty, and refilled.
  kv-cluster start 3
  kv-wait --settled --timeout 60s
  kv-put k v --w 3
  ballast=$data/ballast
  head -c 48m /dev/zero >"$ballast"
  head -c 1m /dev/urandom >megabyte
  fill_up
  cp err refused.err
  local first=$code
  kv-get k --r 2 >value || true
  local two=0
  kv-put --w 2 other v 2>two.err || two=$?
  rm -f "$ballast"
  # No daemon has ended, and none is restarted: room alone mends it, as kv-node(8) has it.
  local recovered=0
  kv-cluster status >status || recovered=2
  kv-put --w 3 again v || recovered=1
  kv-get k --r 3 >value-3 || true
  kv-get fill-0 --r 3 >fill-0 || true
  kv-cluster stop 3
  umount "$data"
  [[ $first == 3 || $first == 4 ]] || fail "exit $first with a full disk: $(<refused.err)"
  grep -qF 'member 3: no space left on the device' refused.err || fail "$(<refused.err)"
  assert_equal "$(<value)" v
  assert_equal "$two" 0
  assert_equal "$recovered" 0
  assert_equal "$(<value-3)" v
  cmp fill-0 megabyte
  # The member's log says why.
  kv-cluster log 3 kv-node | grep -q 'disk_is_full\|No space left on device'
}

# Every coordinator knows of both disks.
puts_find_no_room() {
  ! kv-put probe value --timeout 2s 2>probe.err &&
    grep -q '1 of 2 replicas can be reached .* member 3: no space' probe.err &&
    grep -q 'member 2: no space' probe.err
}

# start_on_small_disk MEMBER SIZE: anew, and empty.
start_on_small_disk() {
  kv-cluster stop "$1"
  mount -t tmpfs -o size="$2" none "$(kv-cluster dir "$1")/data" 2>/dev/null || skip 'may not mount a tmpfs'
  kv-cluster start "$1"
  kv-wait --settled --timeout 60s
}

# bats test_tags=faults
@test "two full disks of three: a put leaves nothing behind, and deletes make room" {
  start_cluster 3 --partitions 8
  local member
  kv-put old value
  start_on_small_disk 2 80m
  start_on_small_disk 3 80m
  kv-put doomed value --w 3
  for member in 2 3; do
    # Nothing is left, not even for the log's next segment.
    cat /dev/zero >"$(kv-cluster dir "$member")/data/ballast" 2>/dev/null || true
  done
  await 30 puts_find_no_room
  kv-status >status
  grep -q "member 2's kv-node takes deletes only: its disk is full" status
  assert_exit 3 kv-put new value --timeout 5s
  assert_message 'member 3: no space left on the device'
  assert_exit 1 kv-get new --r 1
  kv-del doomed --w 3
  assert_exit 1 kv-get doomed --r 3
  assert_equal "$(kv-get old --r 3)" value
  rm "$(kv-cluster dir 2)/data/ballast"
  kv-put new value
  kv-cluster stop 2
  kv-cluster stop 3
}

# Another program takes all the space that is free on member 1's disk, also after kv-node has
# released its reserve.
disk_is_full_for_good() {
  local data=$KV_CLUSTER_DIR/member-1/data reserved
  reserved=$(stat -c %s "$data/node/reserve")
  cat /dev/zero >>"$data/ballast" 2>/dev/null || true
  ((reserved == 0))
}

@test "deletes work after several restarts on a disk that another program keeps full" {
  local data=$KV_CLUSTER_DIR/member-1/data round
  mkdir -p "$data"
  mount -t tmpfs -o size=80m none "$data" 2>/dev/null || skip 'may not mount a tmpfs'
  start_cluster 1 --partitions 4
  seq 5 | sed 's/.*/k&\tv/' | kv-put --tsv
  await 30 test -s "$data/node/reserve"
  await 30 disk_is_full_for_good
  for round in 1 2 3 4; do
    kv-cluster stop 1
    # A start removes the spare segments, and the other program would take their space.
    rm -f "$data"/node/*.spare
    disk_is_full_for_good
    kv-cluster start 1
    kv-del "k$round"
  done
  assert_equal "$(kv-scan | cut -f 1)" k5
}

# The level that a merge is to empty takes more room than there is, and what was deleted is in memory.
# bats test_tags=faults
@test "a disk full of values takes new ones soon after they are deleted" {
  export KV_NODE_MEMORY=64MiB
  start_cluster 3 --partitions 8
  local i
  start_on_small_disk 2 120m
  start_on_small_disk 3 120m
  for ((i = 0; i < 300; i++)); do
    head -c 700000 /dev/urandom >value
    kv-put "many/$i" - --timeout 5s <value 2>refused.err || ! grep -q 'no space left' refused.err || break
  done
  grep -q 'member [23]: no space left on the device' refused.err || fail "$i puts, then $(<refused.err)"
  kv-del --prefix many/ --yes
  kv-put new --file value --timeout 30s
  kv-get new | cmp - value
  kv-cluster stop 2
  kv-cluster stop 3
}
