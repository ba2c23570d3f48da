#!/usr/bin/env bats
# Clients that flood a daemon, hold connections open, or write wrong requests. All on the loopback.

load networks

peak_mib() { # DAEMON
  awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/$(pid_of 1 "$1")/status"
}

flood() { # DAEMON
  "$BATS_TEST_DIRNAME/flood.py" "$(endpoint_of 1 "$1")" "$KV_CLUSTER_DIR/cluster.key" 0.4
}

# has_had_enough DAEMON: it has received more than 5,000 frames. If not, it is flooded once more.
has_had_enough() {
  kv-metrics | awk -v name="kv_$1_frames{" 'index($1, name) == 1 { n = $2 } END { exit !(n > 5000) }' && return
  flood "$1"
  return 1
}

# bats test_tags=floods,heavy
@test "clients flood each daemon and vanish, 20 times: none dies, and each stays within its memory" {
  start_cluster 1 --encrypted --partitions 4 --set node.memory=256MiB
  kv-put key "$(printf '%0200d' 0)"
  pids=$(kv-cluster pids)
  for _ in $(seq 20); do
    for daemon in gossip node coordinator repair; do flood "$daemon"; done
  done
  for daemon in gossip node coordinator; do await 60 has_had_enough "$daemon"; done
  assert_equal "$(kv-cluster pids)" "$pids"
  await 60 kv-put key value
  # node.memory, and for the others what kv-network(7) allows to wait, with room for the program.
  assert [ "$(peak_mib node)" -lt 256 ]
  assert [ "$(peak_mib gossip)" -lt 128 ]
  assert [ "$(peak_mib repair)" -lt 128 ]
  assert [ "$(peak_mib coordinator)" -lt 640 ]
}

# bats test_tags=floods,heavy
@test "a client that sends small requests faster than they are served is cut off" {
  start_cluster 1 --tcp --partitions 4
  kv-put key value
  /usr/bin/python3 - "$(port_of 1 coordinator)" <<'END'
import msgpack, socket, sys
request = msgpack.packb([1, None, 0, [[18, 1, 1000000, b"default", b"key", 0, False]]])
ready = b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER"
for _ in range(10):
    peer = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 20)
    peer.sendall(b"\xff" + bytes(8) + b"\x7f\3\0" + b"NULL".ljust(52, b"\0") + bytes([4, len(ready)]) + ready)
    heard = b""
    while b"ROUTER" not in heard:
        heard += peer.recv(1000)
    try:
        for _ in range(1000):
            peer.sendall((bytes([0, len(request)]) + request) * 10000)
        sys.exit("it was not cut off")
    except ConnectionError:
        pass
END
  assert_equal "$(kv-get --timeout 30s key)" value
  kv-metrics | grep -q '^kv_coordinator_connections_dismissed_total{.*} [1-9]'
  assert [ "$(peak_mib coordinator)" -lt 320 ]
}

# bats test_tags=floods,heavy
@test "connections without a key neither stop a kv-node's writes nor keep members out" {
  start_cluster 1 --encrypted --partitions 4 --set node.memory=64MiB
  kv-cluster stop 1 kv-node
  (ulimit -n 512 && kv-cluster start 1 kv-node)
  in_background python3 -c '
import pathlib, socket, sys, time
while True:
    held = []
    for _ in range(900):
        held.append(socket.socket())
        held[-1].bind(("127.0.0.9", 0))
        held[-1].setblocking(False)
        held[-1].connect_ex(("127.0.0.1", int(sys.argv[1])))
    pathlib.Path("holding").touch()
    time.sleep(1)' "$(port_of 1 node)"
  await 30 test -e holding
  kv-cluster restart 1 kv-coordinator
  kv-wait --ready
  head -c 45000000 /dev/urandom | base64 -w 100000 | nl -w 1 | kv-put --tsv --timeout 30s
  assert_equal "$(kv-scan --count)" 600
  assert_exit 1 has_logged 1 kv-node 'Too many open'
}

@test "a request with a field of the wrong type is answered invalid, and the next one is served" {
  use_shared_cluster 1 --tcp --partitions 4
  kv-put key value
  /usr/bin/python3 - "$(endpoint_of 1 coordinator)" "$(endpoint_of 1 node)" \
    "$(endpoint_of 1 gossip)" "$(endpoint_of 1 repair)" >answers <<'END'
import msgpack, os, sys, zmq
context = zmq.Context()
keyspace = os.environ["KV_KEYSPACE"].encode()
def ask(endpoint, messages):
    peer = context.socket(zmq.DEALER)
    peer.rcvtimeo, peer.linger = 20000, 0
    peer.connect(endpoint)
    peer.send(msgpack.packb([1, None, 0, messages]))
    answers = []
    while len(answers) < len(messages):
        answers += msgpack.unpackb(peer.recv())[3]
    for number, id, answer, *rest in sorted(answers, key=lambda each: each[1]):
        print(number, id, answer, *(each.decode()[:20] for each in rest[:1] if type(each) is bytes))
ask(sys.argv[1], [[18, 1, 20000000, keyspace, 5, 0, False], [16, 2, 20000000], [20, 3, "soon"],
                  [18, 4, 20000000, keyspace, b"key", 0, False]])
ask(sys.argv[2], [[37, 5, "epoch"]])
for endpoint in sys.argv[3:]:
    ask(endpoint, [[4, 6, 20000000, 7, None]])
END
  diff - answers <<'END'
19 1 2 ClientGet: field 4 h
17 2 2 ClientPut has only 2
21 3 2 ClientScan: field 2 
19 4 0 
38 5 2
5 6 2 Ask: field 3 has the
5 6 2 Ask: field 3 has the
END
}

@test "kv-metrics --http gives up a connection that sends no request" {
  mkfifo silent
  assert_exit 2 timeout 100 kv-metrics --http <>silent
  assert_message 'no HTTP request came'
}
