"""Clients that go on after an error, as real libraries do, and clients that meet an outage.

usage: after_errors.py PORT SCENARIO
"""

import contextlib
import sys
from concurrent.futures import ThreadPoolExecutor

from resp import Connection

client = Connection(sys.argv[1], 90)


def pipeline(*commands):
    client.send(*commands)
    return [client.receive() for _ in commands]


def increments(key, *before):
    kind, reply = pipeline(*before, ["MULTI"], ["INCR", key], ["EXEC"])[-1]
    assert kind == "*" or reply.startswith(b"EXECABORT"), reply
    return kind == "*"


def failed_select():
    client.call("SET", "session", "ann")
    assert client.call("SELECT", 9)[0] == "-"
    for commands in [[["FLUSHDB"]], [["GET", "session"]], [["MULTI"], ["DEL", "session"], ["EXEC"]],
                     [["EVAL", "return redis.call('del', KEYS[1])", 1, "session"]]]:
        assert b"redis.databases" in pipeline(*commands)[-1][1]
    assert pipeline(["SELECT", 0], ["GET", "session"]) == [("+", b"OK"), ("$", b"ann")]


def failed_watch():
    refused = ["WATCH", "a", *range(1024)]
    assert not increments("other", refused)
    client.call(*refused)
    assert increments("other")
    client.call(*refused)
    assert not increments("a")
    client.call(*refused)
    assert increments("a", ["WATCH", "a"])
    pipeline(["WATCH", "a"], ["WATCH", *range(1024)])
    assert not increments("a")


def pipeline_in_outage():
    codes = [text.split()[0] for _, text in pipeline(["INCR", "a"], ["INCR", "b"])]
    assert codes == [b"UNAVAILABLE", b"TRYAGAIN"], codes


def send_and_leave(number):
    value = b"x" * (512 << 10)
    for round in range(4):
        commands = [["SET", f"{number}:{round}:{i}", value] for i in range(8)]
        with contextlib.suppress(ConnectionError, TimeoutError):
            Connection(sys.argv[1], 1).send(*([["MULTI"], *commands, ["EXEC"]] if number % 2 else commands))


def flood():
    with ThreadPoolExecutor(20) as pool:
        list(pool.map(send_and_leave, range(20)))
    assert client.call("PING") == ("+", b"PONG")


def wait_for_memory():
    """Each command needs the whole budget, so the last ones use up their time in the line for it."""
    clients = [Connection(sys.argv[1], 90) for _ in range(4)]
    for each in clients:
        each.send(["MGET", *["key"] * 2000])
    replies = [each.receive()[1] for each in clients]
    assert any(b"share of redis.memory" in reply for reply in replies), replies


def rewrite_large_values():
    clients = [Connection(sys.argv[1], 90) for _ in range(100)]
    for command, result in [("SETRANGE a{0} 899999 x", b"900000"), ("COPY a{0} b{0}", b"1"),
                            ("APPEND b{0} y", b"900001")]:
        for number, each in enumerate(clients):
            each.send(command.format(number).split())
        replies = {each.receive() for each in clients}
        assert replies == {(":", result)}, replies


def large_value():
    value = b"x" * (33 << 20)
    assert client.call("SET", "key", value) == ("+", b"OK")
    assert client.call("GET", "key") == ("$", value)
    assert client.call("MGET", "key") == ("*", [("$", value)])


globals()[sys.argv[2]]()
