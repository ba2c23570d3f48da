"""Clients that misbehave get a quick error or lose their connection, and another is served meanwhile.

usage: bad_clients.py PORT [SCENARIO…]

Without a SCENARIO it runs all.
"""

import contextlib
import sys

from resp import Connection, encode

PORT = sys.argv[1]
good = Connection(PORT, timeout=60 if sys.argv[2:] else 10)


def check_others_are_served():
    assert good.call("INCR", "served")[0] == ":"


def replies_until_closed(connection):
    replies = []
    with contextlib.suppress(EOFError, ConnectionError):
        while True:
            replies.append(connection.receive())
    return replies


def broken_requests():
    for request, words in [(b"*2\r\n$3\r\nGET\r\n$99999999999\r\n", b"invalid bulk length"),
                           (b"*2147483647\r\n", b"invalid multibulk length"),
                           (b"*1\r\nPING\r\n", b"expected '$'"),
                           (b"*1\r\n$2\r\nPING\r\n", b"longer than its length"),
                           (b'SET "open\r\n', b"unbalanced quotes")]:
        connection = Connection(PORT)
        connection.socket.sendall(b"PING\r\n" + request + b"SET after 1\r\n")
        pong, error = replies_until_closed(connection)
        assert pong == ("+", b"PONG") and words in error[1], error
    for method in b"POST", b"GET", b"PUT":
        connection = Connection(PORT)
        connection.socket.sendall(method + b" /x HTTP/1.1\r\nHost: a\r\n\r\nSET after 1\r\n")
        assert replies_until_closed(connection) == []
    assert good.call("EXISTS", "after") == (":", b"0")


def large_things():
    assert b"exceeds maximum allowed size" in good.call("SET", "big", "x" * (2**20 + 1))[1]
    assert b"exceeds maximum allowed size" in good.call("SETRANGE", "big", 2**62, "x")[1]
    assert good.call("SET", "big", "x" * 2**20) == ("+", b"OK")
    assert b"ask for less" in good.call("MGET", *["big"] * 1000)[1]
    good.call("HSET", "hash", "field", "value")
    assert b"ask for less" in good.call("HRANDFIELD", "hash", -2**40)[1]


def script_sandbox():
    assert b"stopped at its limit" in good.call("EVAL", "while true do end", 0)[1]
    for name in "os", "io", "require", "loadfile", "dofile", "debug", "package", "newproxy", "setfenv":
        assert b"nonexistent global" in good.call("EVAL", f"return {name}", 0)[1]
    assert b"unexpected symbol" in good.call("EVAL", b"\x1bLuaT\0", 0)[1]


def script_limits():
    good.call("SET", "kept", "before")
    for script in ["while true do end",
                   "while true do pcall(function() while true do end end) end",
                   "xpcall(error, function() while true do end end)",
                   "coroutine.resume(coroutine.create(function() while true do end end))",
                   "local s = 'x' while true do s = s .. s end",
                   "return ('a'):rep(5000):find('.-.-.-.-.-b')",
                   "return (''):rep(2^31 - 1)",
                   "local s = ('x'):rep(4e6) while true do redis.sha1hex(s) end",
                   "table.insert({}, -2^31, 1)",
                   "local t = {} t[1] = t return t",
                   "local s, t = ('x'):rep(1e6), {} for i = 1, 1000 do t[i] = s end return t"]:
        kind, text = good.call("EVAL", "redis.call('set', KEYS[1], 'after') " + script, 1, "kept")
        assert kind == "-" and b"stopped at its limit" in text, (script, text)
    assert good.call("GET", "kept") == ("$", b"before")
    looping = Connection(PORT)
    looping.send(*[["EVAL", "while true do end", 1, f"key{i}"] for i in range(100)])
    check_others_are_served()
    assert all(looping.receive()[0] == "-" for _ in range(100))


def never_reading():
    connection = Connection(PORT, timeout=60)
    connection.send(*[["GET", "big"]] * 1000)
    check_others_are_served()
    try:
        for _ in range(2000):
            connection.socket.sendall(encode(["GET", "big"]) * 10000)
    except ConnectionError:
        return check_others_are_served()
    raise AssertionError("a client that never reads was not disconnected")


ALL = [broken_requests, large_things, script_sandbox, script_limits, never_reading]
for scenario in [globals()[name] for name in sys.argv[2:]] or ALL:
    scenario()
