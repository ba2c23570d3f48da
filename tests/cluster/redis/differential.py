"""Sends seeded random commands to kv-redis and to a real Redis, and compares every reply.

usage: differential.py KV_ADDRESS REDIS_ADDRESS SEED COMMANDS [--transactions]

Each address is the port or socket of a throwaway server, because this program deletes all keys.

Odd seeds speak RESP3. Commands go in pipelines of random length. No key expires during a run, so
only a remaining time can differ, and that only by the time between the two servers' replies. Each
stretch of commands prefers one type, so that its keys grow. With --transactions, commands, scripts and
WATCH use several keys.
"""

import random
import re
import sys
import time

from resp import Connection

HOUR = (int(time.time()) // 3600 + 2) * 3600
KEYS = ["a", "b", "ab", b"\xff\0*"]
FIELDS = ["f", "g", "h", ""]
NUMBERS = [0, 1, -1, 2, 7, -3, 100, 2**63 - 1, -2**63, "01", "+1", " 1", "-0", "1.5", "x", ""]
FLOATS = [1, -2, "0.1", "3e2", "-0.5", "inf", "nan", "x", " 1", "1e-30"]
VALUES = NUMBERS + ["text", "a\r\nb", b"\xffkv-redish\1a\1b", b"\xffkv-redis", b"\0\xff"]
MEMBERS = ["a", "b", "c", "ab", "f", "", "7", b"\xff"]
SCORES = [0, 1, 1, 2, -3, "1.5", "0.1", "1e20", "inf", "-inf"] * 3 + ["nan", "x", "", "1e999"]
UNORDERED = "KEYS HRANDFIELD SRANDMEMBER ZRANDMEMBER SPOP SMEMBERS SUNION SINTER SDIFF".split()
HAS_TRANSACTIONS = "--transactions" in sys.argv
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
    "return {redis.call('zincrby', KEYS[1], 0.5, 'a'), redis.call('zrange', KEYS[1], 0, -1, 'withscores')}",
    "redis.call('rpush', KEYS[1], cjson.encode({ARGV[1]})) return redis.call('lrange', KEYS[1], 0, -1)",
]
SCRIPTS_ON_SEVERAL_KEYS = [
    "redis.call('incr', KEYS[1]) return redis.call('decr', KEYS[2])",
    "return {redis.call('mget', 'a', KEYS[2]), redis.pcall('rename', KEYS[1], 'b'), redis.call('type', 'c')}",
    "for _, key in ipairs({'c', 'a', 'b', 'ab'}) do if redis.call('del', key) == 1 then return key end end",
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


def collection_templates(pick, some):
    """Returns the templates of sets, lists and sorted sets."""
    def key(): return pick(KEYS)
    def member(): return pick(MEMBERS)
    def index(): return pick([0, 0, 1, -1, -1, 2, -2, 3, -20, 30, "x"])
    def score_bound(): return pick(["", "", "("]) + str(pick(SCORES))
    def bytes_bound(): return pick(["-", "+", "[a", "(a", "[b", "(c", "[", "(", "b"])
    def end(): return pick(["LEFT", "right"] * 5 + ["up"])
    def options(*choices): return [word for choice in some([*choices * 4, ["no"]], 2) for word in choice]
    def range_options(*more): return options(["WITHSCORES"], ["LIMIT", index(), index()], *more)
    def keys(count): return [key() for _ in range(count)] if HAS_TRANSACTIONS else [key()] * count

    def counted(destinations=0):
        count = pick([1, 2, 2, 3])
        names = keys(destinations + count)
        return [*names[:destinations], pick([count] * 12 + [0, 99, "x"]), *names[destinations:]]

    def weights():
        return options(["WEIGHTS", pick(SCORES), pick(SCORES)], ["WITHSCORES"], ["LIMIT", index()],
                       ["AGGREGATE", pick(["sum", "MIN", "max", "x"])])

    generic = {
        "RENAME RENAMENX": lambda: keys(2),
        "COPY": lambda: [*keys(2), *options(["REPLACE"], ["DB", 0])],
    }
    sets = {
        "SADD SADD SADD SADD SREM SMISMEMBER": lambda: [key(), *some(MEMBERS, 5)],
        "SCARD SMEMBERS": lambda: [key()],
        "SISMEMBER": lambda: [key(), member()],
        "SPOP SRANDMEMBER": lambda: [key(), pick([0, 50, "x"]), *options()],
        "SSCAN": lambda: [key(), 0, "MATCH", pick(PATTERNS), "COUNT", 100],
        "SMOVE": lambda: [*keys(2), member()],
        "SUNION SINTER SDIFF SUNIONSTORE SINTERSTORE SDIFFSTORE": lambda: keys(pick([1, 2, 3])),
        "SINTERCARD": lambda: [*counted(), *options(["LIMIT", index()])],
        "MSETNX": lambda: [word for name in keys(2) for word in (name, member())][:pick([4, 4, 3])],
    }
    lists = {
        "LPUSH RPUSH LPUSH RPUSH LPUSHX RPUSHX": lambda: [key(), *some(MEMBERS, 5)],
        "LLEN LPOP RPOP": lambda: [key()],
        "LINDEX LPOP RPOP": lambda: [key(), index()],
        "LRANGE LRANGE LTRIM LPOP": lambda: [key(), index(), index()],
        "LSET LREM": lambda: [key(), index(), member()],
        "LINSERT": lambda: [key(), pick(["BEFORE", "after", "at"]), member(), member()],
        "LPOS": lambda: [key(), member(), *options(*[[it, index()] for it in ("RANK", "COUNT", "MAXLEN")])],
        "RPOPLPUSH": lambda: keys(2),
        "LMOVE": lambda: [*keys(2), end(), end()],
        "LMPOP": lambda: [*counted(), end(), *options(["COUNT", index()])],
    }
    sorted_sets = {
        "ZADD " * 10: lambda: [key(), *some(["NX", "XX", "GT", "lt", "CH", "INCR"], pick([0, 2])),
                               *[word for each in some(MEMBERS, 4) for word in (pick(SCORES), each)]],
        "ZINCRBY": lambda: [key(), pick(SCORES), member()],
        "ZCARD ZPOPMIN ZPOPMAX": lambda: [key()],
        "ZPOPMIN ZPOPMAX": lambda: [key(), index()],
        "ZSCORE ZRANK ZREVRANK": lambda: [key(), member()],
        "ZREM ZMSCORE": lambda: [key(), *some(MEMBERS, 3)],
        "ZRANGE ZREVRANGE": lambda: [key(), index(), index(), *range_options(["REV"], ["BYSCORE"])],
        "ZRANGESTORE": lambda: [*keys(2), index(), index(), *range_options(["REV"], ["BYSCORE"])],
        "ZREMRANGEBYRANK": lambda: [key(), index(), index()],
        "ZRANGEBYSCORE ZREVRANGEBYSCORE": lambda: [key(), score_bound(), score_bound(), *range_options()],
        "ZCOUNT ZREMRANGEBYSCORE": lambda: [key(), score_bound(), score_bound()],
        # Ranges of bytes are defined only if all scores are equal.
        "ZADD ZADD": lambda: ["equal", 0, member(), 0, member()],
        "ZRANGEBYLEX ZREVRANGEBYLEX": lambda: ["equal", bytes_bound(), bytes_bound(), *range_options()],
        "ZRANGE": lambda: ["equal", bytes_bound(), bytes_bound(), "BYLEX", *range_options(["REV"])],
        "ZLEXCOUNT ZREMRANGEBYLEX": lambda: ["equal", bytes_bound(), bytes_bound()],
        "ZSCAN": lambda: [key(), 0, "MATCH", pick(PATTERNS)],
        "ZRANDMEMBER": lambda: [key(), pick([0, 50, "x"]), *options(["WITHSCORES"])],
        "ZUNION ZINTER ZDIFF ZINTERCARD": lambda: [*counted(), *weights()],
        "ZUNIONSTORE ZINTERSTORE ZDIFFSTORE": lambda: [*counted(1), *weights()],
        "ZMPOP": lambda: [*counted(), pick(["MIN", "max", "x"]), *options(["COUNT", index()])],
    }
    if HAS_TRANSACTIONS:
        generic["EVAL"] = lambda: [pick(SCRIPTS_ON_SEVERAL_KEYS), 2, *keys(2)]
    return [sets | generic, lists | generic, sorted_sets | generic]


def pipelines(seed, count):
    chance = random.Random(seed)

    def some(choices, most):
        return chance.choices(choices, k=chance.randint(0, most))

    groups = [[(name, make) for names, make in group.items() for name in names.split()]
              for group in (templates(chance.choice, some), *collection_templates(chance.choice, some))]
    preferred = groups[0]

    def command():
        name, make = chance.choice(preferred if chance.random() < 0.85 else chance.choice(groups))
        return [name, *make()]

    def one_key_commands(key):
        made = [command() for _ in range(60)]
        several = ("DEL", "UNLINK", "EXISTS", "TOUCH", "MGET", "MSET", "EVAL")
        return [each for each in made if each[1:2] == [key] and each[0] not in several][:3]

    while count > 0:
        if chance.random() < 0.1:
            preferred = chance.choice(groups)
            yield [["DEL", *KEYS]]
        pipeline = [command() for _ in range(chance.choice([1, 1, 5, 30]))]
        kind = chance.random()
        if kind < 0.15:
            pipeline = [["MULTI"], *pipeline[:5], chance.choice([["EXEC"]] * 5 + [["DISCARD"]])]
        elif kind < 0.2 and HAS_TRANSACTIONS:
            touch = some([["SET", chance.choice(KEYS), "touched"]], 1)
            pipeline = [["WATCH", *chance.choices(KEYS, k=2)], *touch, ["MULTI"], *pipeline[:5], ["EXEC"]]
        elif kind < 0.25:
            key = chance.choice(KEYS)
            touch = some([["SET", key, "touched"]], 1)
            pipeline = [["WATCH", key], *touch, ["MULTI"], *one_key_commands(key), ["EXEC"]]
        elif kind < 0.3:
            walks = [["KEYS", chance.choice(PATTERNS)], ["DBSIZE"], ["EXEC"],
                     ["SCAN", 0, "TYPE", chance.choice(["hash", "set", "zset", "list"])]]
            pipeline += some(walks * 3 + [["FLUSHDB"]], 2)
        count -= len(pipeline)
        yield pipeline


def with_scores_of_7_0(reply):
    """Redis 7.0 and kv-redis write a score with 17 digits. Later versions write its shortest text."""
    kind, content = reply
    if isinstance(content, list):
        return kind, [with_scores_of_7_0(item) for item in content]
    if kind in "$," and re.fullmatch(rb"-?\d+(\.\d+)?(e[+-]\d+)?", content):
        return kind, b"%.17g" % float(content)
    return reply


def is_same(command, ours, theirs):
    name = command[0]
    if name.startswith("Z") or (name == "EVAL" and "withscores" in command[1]):
        theirs = with_scores_of_7_0(theirs)
    if ours[0] == theirs[0] == ":" and name.endswith(("TTL", "EXPIRETIME")) and int(theirs[1]) > 0:
        return abs(int(ours[1]) - int(theirs[1])) <= (30000 if name.startswith("P") else 30)
    if name in UNORDERED and ours[0] in "*~":
        return ours[0] == theirs[0] and sorted(ours[1]) == sorted(theirs[1])
    if name in ("SCAN", "SSCAN") and ours[0] == theirs[0] == "*":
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
