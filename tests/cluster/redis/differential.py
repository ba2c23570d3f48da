"""Sends seeded random commands to kv-redis and to a real Redis, and compares every reply.

usage: differential.py KV_ADDRESS REDIS_ADDRESS SEED COMMANDS

Odd seeds speak RESP3. Commands go in pipelines of random length. No key expires during a run, so
only a remaining time can differ, and that only by the time between the two servers' replies.
"""

import random
import sys
import time

from resp import Connection

HOUR = (int(time.time()) // 3600 + 2) * 3600
KEYS = ["a", "b", "ab", b"\xff\0*"]
FIELDS = ["f", "g", "h", ""]
NUMBERS = [0, 1, -1, 2, 7, -3, 100, 2**63 - 1, -2**63, "01", "+1", " 1", "-0", "1.5", "x", ""]
FLOATS = [1, -2, "0.1", "3e2", "-0.5", "inf", "nan", "x", " 1", "1e-30"]
VALUES = NUMBERS + ["text", "a\r\nb", b"\xffkv-redish\1a\1b", b"\xffkv-redis", b"\0\xff"]
PATTERNS = ["*", "a*", "?", "[a-b]", "[^a]*", "*b", "\\a", "a[", "f", "*\\*"]
SCRIPTS = [
    "redis.call('incrby', KEYS[1], ARGV[1]) return redis.call('strlen', KEYS[1]) + 1",
    "return {redis.pcall('get', KEYS[1]), 1.9, true, false, 'x', nil, 2}",
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
    "redis.call('set', KEYS[1], 10 / 2) return {tostring(10 / 2), redis.call('type', KEYS[1])}",
    "return {unpack(redis.call('hgetall', KEYS[1]))}",
    "redis.call('append', KEYS[1], 'x') return redis.error_reply('MINE no')",
    "return redis.status_reply(redis.sha1hex(ARGV[1]))",
    "return undefined",
]


def templates(pick, some):
    """Each function makes the arguments of one command."""
    def key(): return pick(KEYS)
    def value(): return pick(VALUES)
    def field(): return pick(FIELDS)
    def index(): return pick([0, 1, -1, 2, -2, 5, -20, 30, "x"])
    def seconds(): return pick([100000, 200000, 0, -1, "x", 2**63 - 1])
    def moment(): return pick([HOUR, HOUR + 500000, 1, 0, "x"])

    def expiry():
        return pick([[], [], ["EX", seconds()], ["px", 300000000], ["EXAT", moment()],
                     ["PXAT", HOUR * 1000 + 499], ["KEEPTTL"], ["persist"], ["EX"]])

    # GT and LT would compare two relative times to the millisecond.
    def flags(*more): return some(["NX", "XX", "no", *more], 2)

    return {
        "GET GETDEL STRLEN INCR DECR TYPE PERSIST TTL PTTL HGETALL HKEYS HVALS HLEN": lambda: [key()],
        "EXPIRETIME PEXPIRETIME": lambda: [key()],
        "SET SET SET": lambda: [key(), value(), *some(["NX", "xx", "GET"], 2), *expiry()],
        "SETNX GETSET APPEND": lambda: [key(), value()],
        "SETEX": lambda: [key(), seconds(), value()],
        "PSETEX": lambda: [key(), pick([400000000, 0]), value()],
        "GETEX": lambda: [key(), *expiry(), *expiry()],
        "GETRANGE": lambda: [key(), index(), index()],
        "SETRANGE": lambda: [key(), index(), value()],
        "INCRBY DECRBY": lambda: [key(), pick(NUMBERS)],
        "INCRBYFLOAT": lambda: [key(), pick(FLOATS)],
        "DEL UNLINK EXISTS TOUCH MGET": lambda: some(KEYS, 3),
        "MSET": lambda: [key(), value(), key(), *some(VALUES, 1)],
        "EXPIRE": lambda: [key(), seconds(), *flags()],
        "PEXPIRE": lambda: [key(), pick([500000000, -5]), *flags()],
        "EXPIREAT": lambda: [key(), moment(), *flags("GT", "lt")],
        "PEXPIREAT": lambda: [key(), pick([HOUR * 1000, 5]), *flags("GT", "lt")],
        "HSET HSET HMSET": lambda: [key(), field(), value(), *some(FIELDS, 2)],
        "HSETNX": lambda: [key(), field(), value()],
        "HGET HEXISTS HSTRLEN": lambda: [key(), field()],
        "HMGET HDEL": lambda: [key(), *some(FIELDS, 3)],
        "HINCRBY": lambda: [key(), field(), pick(NUMBERS)],
        "HINCRBYFLOAT": lambda: [key(), field(), pick(FLOATS)],
        "HSCAN": lambda: [key(), pick([0, 0, "x"]), "MATCH", pick(PATTERNS), *some(["COUNT", 5], 2)],
        "HRANDFIELD": lambda: [key(), pick([0, 50, "x"]), *some(["WITHVALUES"], 1)],
        "EVAL EVAL": lambda: [pick(SCRIPTS), 1, key(), value()],
        "PING ECHO NOSUCH": lambda: some(["x", "y"], 2),
    }


def pipelines(seed, count):
    chance = random.Random(seed)

    def some(choices, most):
        return chance.choices(choices, k=chance.randint(0, most))

    makers = [(name, make) for names, make in templates(chance.choice, some).items()
              for name in names.split()]

    def command():
        name, make = chance.choice(makers)
        return [name, *make()]

    def one_key_commands(key):
        made = [command() for _ in range(60)]
        several = ("DEL", "UNLINK", "EXISTS", "TOUCH", "MGET", "MSET", "EVAL")
        return [each for each in made if each[1:2] == [key] and each[0] not in several][:3]

    while count > 0:
        pipeline = [command() for _ in range(chance.choice([1, 1, 5, 30]))]
        kind = chance.random()
        if kind < 0.15:
            pipeline = [["MULTI"], *pipeline[:5], chance.choice([["EXEC"]] * 5 + [["DISCARD"]])]
        elif kind < 0.25:
            key = chance.choice(KEYS)
            touch = some([["SET", key, "touched"]], 1)
            pipeline = [["WATCH", key], *touch, ["MULTI"], *one_key_commands(key), ["EXEC"]]
        elif kind < 0.3:
            walks = [["KEYS", chance.choice(PATTERNS)], ["DBSIZE"], ["SCAN", 0, "TYPE", "hash"], ["EXEC"]]
            pipeline += some(walks * 3 + [["FLUSHDB"]], 2)
        count -= len(pipeline)
        yield pipeline


def is_same(command, ours, theirs):
    name = command[0]
    if ours[0] == theirs[0] == ":" and name.endswith(("TTL", "EXPIRETIME")) and int(theirs[1]) > 0:
        return abs(int(ours[1]) - int(theirs[1])) <= (30000 if name.startswith("P") else 30)
    if name == "EVAL" and ours[0] == theirs[0] == "-":
        return theirs[1].startswith(ours[1])  # Redis adds where in the script it was.
    if name == "KEYS" or (name == "HRANDFIELD" and ours[0] == "*"):
        return ours[0] == theirs[0] and sorted(ours[1]) == sorted(theirs[1])
    if name == "SCAN":
        return ours[1][0] == theirs[1][0] and is_same(["KEYS"], ours[1][1], theirs[1][1])
    return ours == theirs


def compare(pipeline, ours, theirs):
    queued = []
    for command, our, their in zip(pipeline, ours, theirs):
        if command == ["EXEC"] and our[0] == their[0] == "*" and isinstance(their[1], list):
            assert len(our[1]) == len(their[1]), (pipeline, our, their)
            compare(queued, our[1], their[1])
        else:
            assert is_same(command, our, their), f"{command}: kv-redis {our}, Redis {their}, in {pipeline}"
        if their == ("+", b"QUEUED"):
            queued.append(command)


def main():
    servers = [Connection(address) for address in sys.argv[1:3]]
    seed, count = map(int, sys.argv[3:5])
    for server in servers:
        assert server.call("HELLO", 2 + seed % 2)[0] in "*%"
        assert server.call("FLUSHALL") == ("+", b"OK")
    for pipeline in pipelines(seed, count):
        for server in servers:
            server.send(*pipeline)
        compare(pipeline, *[[server.receive() for _ in pipeline] for server in servers])


main()
