"""Sixteen workers share rate limiters and a lock. They must admit the same as with a real Redis.

No result depends on the machine's speed: either nothing expires or refills within a day, or the real
Redis replays the times that the scripts have seen.

usage: admission.py REDIS_ADDRESS FIRST_GATEWAY SECOND_GATEWAY
"""

import concurrent.futures
import sys
import threading
import uuid

from resp import Connection

WORKERS, CALLS = 16, 25
DAY_MICROSECONDS = 86400 * 10**6

CLOCK = """
local clock = redis.call('TIME')
local now = clock[1] * 1000000 + clock[2]
"""

# ARGV: the limit, and the window in microseconds. Runs that share a time would share a member.
SLIDING_WINDOW = """
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now - ARGV[2])
if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
redis.call('ZADD', KEYS[1], now, string.format('%.0f', now))
return 1
"""

# ARGV: the capacity in tokens, and the microseconds in which one token is refilled. The credit is
# counted in microseconds, too.
TOKEN_BUCKET = """
local price = tonumber(ARGV[2])
local full = ARGV[1] * price
local stored = redis.call('HMGET', KEYS[1], 'credit', 'time')
local credit = stored[1] and math.min(full, stored[1] + math.max(0, now - stored[2])) or full
local admitted = credit >= price and 1 or 0
credit = credit - admitted * price
redis.call('HSET', KEYS[1], 'credit', credit, 'time', now)
return {now, admitted, credit}
"""

RELEASE = """
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])
"""


def call(connection, *command):
    kind, content = connection.call(*command)
    assert kind != "-", (command, content)
    if kind == "*":
        return [int(each) for _, each in content]
    return int(content) if kind == ":" else content


def from_workers(addresses, work, calls=CALLS):
    """Returns the results of all calls of `work`, which gets its worker's connection."""
    connections = [Connection(addresses[i % len(addresses)], timeout=120) for i in range(WORKERS)]
    start = threading.Barrier(WORKERS)

    def run(connection):
        start.wait()
        return [work(connection) for _ in range(calls)]

    with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
        return [result for results in pool.map(run, connections) for result in results]


def sliding_window(addresses):
    command = ["EVAL", CLOCK + SLIDING_WINDOW, 1, uuid.uuid4(), 100, DAY_MICROSECONDS]
    return sum(from_workers(addresses, lambda connection: call(connection, *command)))


def token_bucket(addresses):
    command = ["EVAL", CLOCK + TOKEN_BUCKET, 1, uuid.uuid4(), 100, DAY_MICROSECONDS]
    runs = from_workers(addresses, lambda connection: call(connection, *command))
    return sum(admitted for _, admitted, _ in runs)


def refilling_bucket(addresses):
    """Returns how many runs differ from a replay in the order of their times.

    Each run reads its predecessor's write, so its time must be later, whichever gateway runs it.
    """
    limits = [20, 5000]
    command = ["EVAL", CLOCK + TOKEN_BUCKET, 1, uuid.uuid4(), *limits]
    runs = sorted(from_workers(addresses, lambda connection: call(connection, *command)))
    redis = Connection(REDIS)
    replay = ["EVAL", "local now = tonumber(ARGV[3])" + TOKEN_BUCKET, 1, uuid.uuid4(), *limits]
    return sum(call(redis, *replay, run[0]) != run for run in runs)


def lock(addresses):
    """Returns the holders' count, and how many releases by holders and by others have succeeded."""
    name, counter = uuid.uuid4(), uuid.uuid4()
    call(Connection(addresses[0]), "SET", counter, 0)

    def count_under_lock(connection):
        token, stolen = uuid.uuid4(), 0
        while call(connection, "SET", name, token, "NX", "PX", DAY_MICROSECONDS // 1000) != b"OK":
            stolen += call(connection, "EVAL", RELEASE, 1, name, token)
        call(connection, "SET", counter, int(call(connection, "GET", counter)) + 1)
        return call(connection, "EVAL", RELEASE, 1, name, token), stolen

    released, stolen = map(sum, zip(*from_workers(addresses, count_under_lock, calls=5)))
    return int(call(Connection(addresses[0]), "GET", counter)), released, stolen


REDIS, *GATEWAYS = sys.argv[1:]
EXPECTED = {sliding_window: 100, token_bucket: 100, refilling_bucket: 0, lock: (WORKERS * 5, WORKERS * 5, 0)}
agree = True
for scenario, expected in EXPECTED.items():
    real, ours = scenario([REDIS]), scenario(GATEWAYS)
    print(f"{scenario.__name__}: expected {expected}, Redis {real}, the gateways {ours}")
    agree &= expected == real == ours
sys.exit(0 if agree else 1)
