"""Clients of two gateways compete for keys.

usage: contention.py SCENARIO FIRST_ADDRESS SECOND_ADDRESS [FIRST_PID]
"""

import concurrent.futures
import fcntl
import os
import signal
import socket
import struct
import sys
import termios
import threading

from resp import Connection

ADDRESSES = sys.argv[2:4]
stop = threading.Event()


def repeat(address, *commands):
    """Sends the commands until `stop`, and returns how often."""
    connection, rounds = Connection(address, timeout=120), 0
    while not stop.is_set():
        connection.send(*commands)
        replies = [connection.receive() for _ in commands]
        assert all(kind != "-" for kind, _ in replies), replies
        rounds += 1
    return rounds


def update_under_lock(address, pipeline):
    connection, done = Connection(address, timeout=120), 0
    while done < 60:
        if connection.call("SET", "lock", 1, "NX") != ("+", b"OK"):
            continue
        items = max(int(connection.call("HGET", "session", "items")[1]), 0)
        commands = pipeline(["HSET", "session", "items", items + 1], ["DEL", "lock"])
        connection.send(*commands)
        assert "-" not in [connection.receive()[0] for _ in commands]
        done += 1
    return done


def count_under_lock(pool, pipeline):
    """The renewals delay the HSET, so that a DEL which ran on its own would overtake it."""
    others = [pool.submit(repeat, address, ["EXPIRE", "session", 3600]) for address in ADDRESSES]
    done = sum(pool.map(update_under_lock, ADDRESSES * 2, [pipeline] * 4))
    assert Connection(ADDRESSES[0]).call("HGET", "session", "items") == ("$", b"%d" % done)
    return others


def unlock_in_multi(pool):
    return count_under_lock(pool, lambda write, unlock: [["MULTI"], write, unlock, ["EXEC"]])


def unlock_in_pipeline(pool):
    return count_under_lock(pool, lambda write, unlock: [write, unlock])


def read_beside_writes(pool):
    counters = [f"n:{i}" for i in range(6)]
    pair = [["MSET", "a", 1, "b", 1], ["MSET", "a", 2, "b", 2], ["DEL", "a", "b"]]
    others = [pool.submit(repeat, ADDRESSES[0], command) for command in pair]
    others += [pool.submit(repeat, ADDRESSES[0], *[["INCR", key] for key in keys])
               for keys in (counters[:2], counters[2:])]
    connection = Connection(ADDRESSES[1], timeout=120)
    for _ in range(100):
        first, second = connection.call("MGET", "a", "b")[1]
        assert first == second
        assert connection.call("EXISTS", "a", "b")[1] in (b"0", b"2")
        for keys in (counters[:2], counters[2:]):
            connection.send(*[["GET", key] for key in reversed(keys)])
            counts = [int(connection.receive()[1]) for _ in keys]
            assert counts == sorted(counts), counts
    return others


def read_many_beside_writes(pool):
    connection = Connection(ADDRESSES[1], timeout=120)
    large = [f"large:{i}" for i in range(6)]
    for key in large:
        assert connection.call("SET", key, "x" * 900000) == ("+", b"OK")
    pair = [["MSET", "a", 1, "b", 1], ["MSET", "a", 2, "b", 2], ["DEL", "a", "b"]]
    others = [pool.submit(repeat, ADDRESSES[0], command) for command in pair]
    for between in (range(2500), large):
        for _ in range(8):
            kind, values = connection.call("MGET", "a", *between, "b")
            assert kind == "*", values
            assert values[0] == values[-1], (values[0], values[-1])
    for _ in range(8):
        assert connection.call("EXISTS", "a", *range(2500), "b")[1] in (b"0", b"2")
    return others


def abandon_pipelines(_):
    """The gateway is stopped meanwhile, so it finds the close behind more input than it reads ahead."""
    pid = int(sys.argv[4])
    for resets in (False, True):
        first, second = (Connection(ADDRESSES[0], timeout=120) for _ in range(2))
        for connection in (first, second):
            assert connection.call("DEL", "views") in [(":", b"0"), (":", b"1")]
        os.kill(pid, signal.SIGSTOP)
        try:
            first.send(*[["APPEND", "views", "x"]] * 2200, ["SET", "session", "signed-in"])
            while fcntl.ioctl(first.socket, termios.TIOCOUTQ, bytes(4)) != bytes(4):
                pass
            first.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
            first.input.close()
            first.socket.close()
            second.send(["DEL", "session"], ["STRLEN", "views"])
        finally:
            os.kill(pid, signal.SIGCONT)
        assert [second.receive(), second.receive()] == [(":", b"1"), (":", b"2200")]
    return []


def script_on_busy_keys(pool):
    keys = [f"n:{i}" for i in range(40)]
    others = [pool.submit(repeat, ADDRESSES[1], *[["INCR", key] for key in keys]) for _ in range(4)]
    connection = Connection(ADDRESSES[0], timeout=120)
    script = "for i = 1, #KEYS do redis.call('incr', KEYS[i]) end return 1"
    for _ in range(10):
        assert connection.call("EVAL", script, len(keys), *keys) == (":", b"1")
    stop.set()
    total = b"%d" % (10 + sum(each.result() for each in others))
    assert connection.call("MGET", *keys)[1] == [("$", total)] * len(keys)
    return others


def is_stored(connection, key):
    """Asks with TTL, because EXISTS would finish the flush."""
    return connection.call("TTL", key) != (":", b"-2")


def stop_after_flush_commit(pid):
    """Returns false if the flush has ended before the first gateway could be stopped."""
    entries = [f"entry:{i:04}" for i in range(3000)]
    flusher, other = (Connection(address, timeout=120) for address in ADDRESSES)
    assert other.call("SADD", "tag", *entries) == (":", b"3000")
    assert other.call("SET", entries[0], "old") == ("+", b"OK")
    script = "redis.call('del', unpack(redis.call('smembers', 'tag'))) redis.call('del', 'tag')"
    flusher.send(["EVAL", script, 0])
    while is_stored(other, entries[0]):
        pass
    os.kill(pid, signal.SIGSTOP)
    assert other.call("SET", entries[0], "recomputed") == ("+", b"OK")
    is_in_time = is_stored(other, "tag")
    while is_stored(other, "tag"):
        os.kill(pid, signal.SIGCONT)
        is_stored(other, entries[0])
        os.kill(pid, signal.SIGSTOP)
    if is_in_time and other.call("KEYS", "*")[1] == [("$", entries[0].encode())]:
        return True
    os.kill(pid, signal.SIGCONT)
    flusher.receive()
    return False


def kill_after_flush_commit(_pool):
    pid = int(sys.argv[4])
    assert any(stop_after_flush_commit(pid) for _ in range(10))
    os.kill(pid, signal.SIGKILL)
    return []


def list_tag_after_kill(pool):
    kill_after_flush_commit(pool)
    survivor = Connection(ADDRESSES[1], timeout=120)
    assert survivor.call("SMEMBERS", "tag") == ("*", [])
    assert survivor.call("KEYS", "*") == ("*", [])
    return []


with concurrent.futures.ThreadPoolExecutor(8) as threads:
    try:
        background = globals()[sys.argv[1]](threads)
    finally:
        stop.set()
    assert all(each.result() > 0 for each in background)
