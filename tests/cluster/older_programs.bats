#!/usr/bin/env bats
# Requests and replies that only older programs send. Small scripts play those programs here, and
# tests/upgrade_test runs the real ones.

load commands

# through_old_coordinator COMMAND…: runs the command through a relay to member 1, which ends each page
# of a scan before its field `coverage`.
through_old_coordinator() {
  /usr/bin/python3 - "$KV_CLUSTER_DIR" "$@" <<'PYTHON'
import os, subprocess, sys, msgpack, zmq
SCAN_DONE, FIELDS_BEFORE_COVERAGE = 21, 14
context = zmq.Context()
front, back = context.socket(zmq.ROUTER), context.socket(zmq.DEALER)
endpoint = f"ipc://{sys.argv[1]}/relay"
front.bind(endpoint)
back.connect(f"ipc://{sys.argv[1]}/member-1/coordinator")
command = subprocess.Popen(sys.argv[2:], env={**os.environ, "KV_ENDPOINT": endpoint})
askers = {}
while command.poll() is None:
    for source in zmq.select([front, back], [], [], 0.05)[0]:
        if source is front:
            asker, frame = front.recv_multipart()
            askers.update({message[1]: asker for message in msgpack.unpackb(frame, raw=True)[3]})
            back.send(frame)
            continue
        *head, messages = msgpack.unpackb(back.recv(), unicode_errors="surrogateescape")
        for message in messages:
            if message[0] == SCAN_DONE:
                del message[1 + FIELDS_BEFORE_COVERAGE:]
            frame = msgpack.packb([*head, [message]], unicode_errors="surrogateescape")
            front.send_multipart([askers.get(message[1], asker), frame])
context.destroy(linger=0)
sys.exit(command.returncode)
PYTHON
}

@test "a dump or backup fails if its coordinator cannot check that it is complete" {
  start_cluster 1 --partitions 4
  kv-put key value
  assert_equal "$(through_old_coordinator kv-scan --keys)" key
  assert_exit 2 through_old_coordinator kv-dump
  grep -F 'cannot check that a scan is complete' err
  assert_exit 2 through_old_coordinator kv-backup backups
  grep -F 'cannot check that a scan is complete' err
  assert_equal "$(find backups -name MANIFEST)" ''
}

@test "a kv-node refuses a page of a stream in the form that 0.7.0 decodes" {
  start_cluster 1 --partitions 4
  /usr/bin/python3 - "ipc://$KV_CLUSTER_DIR/member-1/node" "$(kv-status --json | jq -r .cluster)" <<'PYTHON'
import sys, msgpack, zmq
INVALID = 2
node = zmq.Context().socket(zmq.DEALER)
node.linger = 0
node.connect(sys.argv[1])
request = [85, 7, 1, [1, 0], [0, b""], [0, b""], 100, [1, 2]]
node.send(msgpack.packb([1, bytes.fromhex(sys.argv[2]), 1, [request]]))
assert node.poll(60_000), "no answer"
[[number, id, answer, epoch, *rest]] = msgpack.unpackb(node.recv())[3]
assert [number, id, answer, rest] == [86, 7, INVALID, [0, [], False, [0, b""], 0]], (number, id, answer, rest)
PYTHON
}
