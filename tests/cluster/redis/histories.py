"""Clients of several gateways increment counters, take a lock and transfer money. It checks their history.

usage: histories.py ADDRESS...

It runs until the file `stop` exists, and appends a line to the file `progress` for each success. No
command may fail if the file `calm` exists from its beginning to its end.

A counter's history is linearizable if no value is returned twice, a command that begins after another
has ended returns no lower value, and no value needs more increments than may have taken effect by then.

Transfers use WATCH, a script, or a script that declares no key. Each also adds its id to its client's
journal. Every snapshot must have the same sum, and the journals must explain the final balances.
"""

import bisect
import collections
import itertools
import os
import random
import threading
import time

from failover import FailoverClient, faults

COUNTERS = ["counter:0", "counter:1", "fence"]
RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"
ACCOUNTS = [f"account:{number}" for number in range(5)]
TRANSFER = """redis.call('decrby', ARGV[1], ARGV[4]) redis.call('incrby', ARGV[2], ARGV[4])
return redis.call('rpush', ARGV[3], ARGV[5])"""
SNAPSHOT = "return redis.call('mget', unpack(KEYS))"

# `value` is None if the outcome is unknown. Commands that surely had no effect are left out.
Operation = collections.namedtuple("Operation", "begun ended is_increment value")
histories = {key: [] for key in COUNTERS}
holds = []  # From when to when somebody certainly had the lock.
Transfer = collections.namedtuple("Transfer", "source target amount way is_stored")  # None: unknown.
transfers = {}


class Client(FailoverClient):
    def __init__(self, number):
        super().__init__(number)
        self.name = f"client-{number}"
        self.journal = f"journal:{number}"

    def count(self, name, key):
        begun = time.monotonic()
        reply = self.call(name, key)
        if reply is None and name == "INCR":
            histories[key].append(Operation(begun, float("inf"), True, None))
        elif reply is not None and reply[0] != "-":
            histories[key].append(Operation(begun, time.monotonic(), name == "INCR", max(int(reply[1]), 0)))

    def take_lock(self):
        reply = self.call("SET", "lock", self.name, "NX", "GET")
        if reply is not None and reply[1] in (b"-1", self.name.encode()):
            begun = time.monotonic()
            self.count("INCR", "fence")
            holds.append((begun, time.monotonic()))
        if reply is None or reply[1] in (b"-1", self.name.encode()):
            # A new name, so that a release that takes effect late cannot end a later hold.
            while (self.call("EVAL", RELEASE, 1, "lock", self.name) or "-")[0] != ":":
                pass
            self.name += "'"

    def transfer_with_watch(self, source, target, amount, name):
        """Returns the reply of EXEC, or an error if it was not sent."""
        failed = ("-", b"")
        if self.call("UNWATCH") is None or self.call("WATCH", source, target) != ("+", b"OK"):
            return failed
        kind, balances = self.call("MGET", source, target) or failed
        if kind != "*":
            return failed
        queued = [["MULTI"], ["SET", source, int(balances[0][1]) - amount],
                  ["SET", target, int(balances[1][1]) + amount], ["RPUSH", self.journal, name]]
        return self.call("EXEC") if all(self.call(*command) for command in queued) else failed

    def transfer(self):
        source, target = random.sample(ACCOUNTS, 2)
        amount, name = random.randint(1, 9), random.randbytes(8)
        keys = [source, target, self.journal]
        way = random.choice(["watch", "declared", "undeclared"])
        if way == "watch":
            reply = self.transfer_with_watch(source, target, amount, name)
        else:
            declared = keys if way == "declared" else []
            reply = self.call("EVAL", TRANSFER, len(declared), *declared, *keys, amount, name)
        is_stored = reply and reply[0] != "-" and reply[1] != b"-1"
        transfers[name] = Transfer(source, target, amount, way, is_stored)

    def snapshot(self):
        kind, values = self.call("EVAL", SNAPSHOT, len(ACCOUNTS), *ACCOUNTS) or ("-", b"")
        balances = [int(value) for _, value in values] if kind == "*" else []
        assert sum(balances) == 0, f"a snapshot has the balances {balances}"
        return balances

    def run(self):
        while not os.path.exists("stop"):
            if random.random() < 0.3:
                self.take_lock()
            elif random.random() < 0.4:
                self.transfer()
                self.snapshot()
            else:
                self.count(random.choice(["INCR", "INCR", "GET"]), random.choice(COUNTERS[:2]))


def check_counter(key, operations):
    known = [each for each in operations if each.value is not None]
    made = [each.value for each in known if each.is_increment]
    assert len(made) == len(set(made)), f"{key}: two increments have returned one value"
    by_end = sorted(known, key=lambda each: each.ended)
    ends = [each.ended for each in by_end]
    highest = [0, *itertools.accumulate((each.value for each in by_end), max)]
    for each in known:
        before = highest[bisect.bisect_left(ends, each.begun)]
        assert each.value >= before + each.is_increment, f"{key}: {each} began after {before} was returned"
    # Each value up to the last was made by one increment, which began before that value was seen.
    seen_at = [float("inf")] * (highest[-1] + 2)
    for each in known:
        seen_at[each.value] = min(seen_at[each.value], each.ended)
    seen_at = list(itertools.accumulate(reversed(seen_at), min))[::-1]
    began = {each.value: each.begun for each in known if each.is_increment}
    unknown = sorted((each.begun for each in operations if each.value is None), reverse=True)
    for value in range(1, highest[-1] + 1):
        assert value in began or unknown, f"{key}: an increment was applied twice to make {value}"
        assert (began.get(value) or unknown.pop()) < seen_at[value], f"{key}: {value} was seen too early"


def check_transfers(clients):
    journals = collections.Counter(name for client in clients
                                   for _, name in clients[0].call("LRANGE", client.journal, 0, -1)[1])
    balances = dict.fromkeys(ACCOUNTS, 0)
    for name, each in transfers.items():
        times = journals[name]
        assert times <= 1 and each.is_stored in (None, times), f"{each} was applied {times} times"
        balances[each.source] -= times * each.amount
        balances[each.target] += times * each.amount
    assert clients[0].snapshot() == list(balances.values())
    ways = collections.Counter(each.way for each in transfers.values() if each.is_stored)
    assert len(ways) == 3, ways
    print(f"transfers: {dict(ways)}")


def main():
    threading.excepthook = lambda failure: faults.append(repr(failure.exc_value))
    clients = [Client(number) for number in range(9)]
    assert clients[0].call("MSET", *[word for key in ACCOUNTS for word in (key, 0)]) == ("+", b"OK")
    threads = [threading.Thread(target=client.run) for client in clients]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for key in COUNTERS:
        clients[0].count("GET", key)
        check_counter(key, histories[key])
    check_transfers(clients)
    holds.sort()
    assert len(holds) > 10, "the lock was hardly ever taken"
    assert all(one[1] < other[0] for one, other in zip(holds, holds[1:])), "two clients held the lock"
    assert not faults, faults[:10]
    every = [each for operations in histories.values() for each in operations]
    print(f"{len(every)} operations, {sum(each.value is None for each in every)} unknown, {len(holds)} holds")


main()
