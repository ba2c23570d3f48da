"""Ten clients change and read large collections. It checks that nothing is lost, doubled or stale.

usage: large_collections.py ADDRESS...

It runs until the file `stop` exists, and creates that file itself at the first fault.

Each collection has 1,100 fixed elements. A client adds elements with new names, and later removes them.
Each read returns whole collections. It must have every element that was added before it began, unless a
removal has begun. It must not have an element twice, or one that was refused, or removed before it began.
If a write's outcome is unknown, the first read that shows its effect binds all later reads.
"""

import collections
import dataclasses
import itertools
import math
import os
import random
import threading
import time

from failover import FailoverClient, faults

FIXED_ELEMENTS = 1100
OWN_ELEMENTS_MAX = 24  # For each client, so that the collections stop growing.
TYPES = ["hash", "set", "zset", "list"]
KEYS = [f"{kind}:{number}" for kind in TYPES for number in range(2)]
WRITES = ["alone", "multi", "declared", "undeclared"]
READS = ["alone", "multi", "undeclared", "copy", "union"]
# It runs the commands in ARGV. Each is its number of words, and then the words.
SCRIPT = """local replies, at = {}, 1
while at <= #ARGV do
  local last = at + tonumber(ARGV[at])
  replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, last))
  at = last + 1
end
return replies"""


@dataclasses.dataclass
class Element:
    """The moments are those of time.monotonic(), and infinite until they have come."""
    key: str
    name: bytes
    present_since: float = math.inf
    removal_begun: float = math.inf
    absent_since: float = math.inf


lock = threading.Lock()  # It guards the elements.
elements = {}  # All that were ever sent, by name.
possible = {key: {} for key in KEYS}  # Those that are not known to be absent.
fixed = {key: {f"{key}/fixed-{number}".encode() for number in range(FIXED_ELEMENTS)} for key in KEYS}
successes = collections.Counter()


def type_of(key):
    return key.split(":")[0]


def add_command(key, name):
    """Hashes and sorted sets count, so that an addition that is applied twice shows."""
    return {"hash": ["HINCRBY", key, name, 1], "set": ["SADD", key, name],
            "zset": ["ZINCRBY", key, 1, name], "list": ["RPUSH", key, name]}[type_of(key)]


def remove_command(key, name):
    return {"hash": ["HDEL", key, name], "set": ["SREM", key, name],
            "zset": ["ZREM", key, name], "list": ["LREM", key, 0, name]}[type_of(key)]


def read_command(key):
    return {"hash": ["HGETALL", key], "set": ["SMEMBERS", key],
            "zset": ["ZRANGE", key, 0, -1, "WITHSCORES"], "list": ["LRANGE", key, 0, -1]}[type_of(key)]


def names_in(key, reply):
    """Returns the name of each element as often as it was added."""
    words = [word for _, word in reply[1]]
    if type_of(key) in ("set", "list"):
        return words
    return [name for name, count in zip(words[::2], words[1::2]) for _ in range(int(count))]


def pick_keys(count):
    """Races need clients that meet at one key, so the first key is mostly the same one for a while."""
    hot = KEYS[len(elements) // 40 % len(KEYS)]
    keys = random.sample(KEYS, count)
    return [hot, *[key for key in keys if key != hot]][:count] if random.random() < 0.8 else keys


def with_renewal(way, commands):
    """Applications renew a key's expiry with each write, and the gateway takes another path then."""
    if way == "alone" or random.random() < 0.3:
        return commands
    return [*commands, ["EXPIRE", commands[0][1], 86400]]


def has_succeeded(reply):
    return reply is not None and reply[0] != "-"


def note_absent(element, moment):
    element.absent_since = min(element.absent_since, moment)
    possible[element.key].pop(element.name, None)


def check_read(key, names, begun, way):
    found = set(names)
    assert len(found) == len(names), f"doubled: {way} read {collections.Counter(names).most_common(1)}"
    assert fixed[key] <= found, f"lost: {way} read of {key} lacks {len(fixed[key] - found)} fixed elements"
    with lock:
        now = time.monotonic()
        for name in found - fixed[key]:
            element = elements[name]
            assert element.key == key and element.absent_since > begun, f"stale: {way} read {element}"
            element.present_since = min(element.present_since, now)
        for element in list(possible[key].values()):
            if element.name not in found and element.present_since < begun:
                assert element.removal_begun < now, f"lost or stale: {way} read lacks {element}"
                note_absent(element, now)


class Client(FailoverClient):
    def __init__(self, number):
        super().__init__(number)
        self.names = (f"client-{number}-{count}" for count in itertools.count())
        self.own = collections.deque()  # Its elements that are certainly present.

    def execute(self, way, commands):
        """Returns an array of the commands' replies, an error if they had no effect, or None."""
        if way == "alone":
            reply = self.call(*commands[0])
            return ("*", [reply]) if has_succeeded(reply) else reply
        if way == "multi":
            is_queued = all(self.call(*command) for command in [["MULTI"], *commands])
            return self.call("EXEC") if is_queued else ("-", b"")
        declared = [command[1] for command in commands] if way == "declared" else []
        words = [word for command in commands for word in (len(command), *command)]
        return self.call("EVAL", SCRIPT, len(declared), *declared, *words)

    def write(self):
        way = random.choice(WRITES)
        count = 1 if way == "alone" else random.choice([1, 1, 1, 2, 3])
        if len(self.own) < OWN_ELEMENTS_MAX:
            self.add(way, pick_keys(count))
        else:
            self.remove(way, [self.own.popleft() for _ in range(count)])

    def add(self, way, keys):
        added = [Element(key, f"{key}/{next(self.names)}".encode()) for key in keys]
        with lock:
            for element in added:
                elements[element.name] = possible[element.key][element.name] = element
        reply = self.execute(way, with_renewal(way, [add_command(each.key, each.name) for each in added]))
        if reply is None:
            return
        with lock:
            for position, element in enumerate(added):
                if reply[0] == "-":
                    assert element.present_since == math.inf, f"refused, but stored: {way} add of {element}"
                    note_absent(element, -math.inf)
                    continue
                is_list = type_of(element.key) == "list"
                assert is_list or reply[1][position][1] == b"1", f"doubled: {way} add of {element}"
                element.present_since = min(element.present_since, time.monotonic())
                self.own.append(element)
                successes[f"write {way}"] += 1

    def remove(self, way, removed):
        with lock:
            for element in removed:
                element.removal_begun = time.monotonic()
        commands = [remove_command(each.key, each.name) for each in removed]
        reply = self.execute(way, with_renewal(way, commands))
        if reply is None:
            return
        with lock:
            for position, element in enumerate(removed):
                if reply[0] == "-":
                    assert element.absent_since == math.inf, f"refused, but removed: {way}, {element}"
                    element.removal_begun = math.inf
                    self.own.append(element)
                    continue
                assert reply[1][position][1] == b"1", f"lost or doubled: {way} removal of {element}: {reply}"
                note_absent(element, time.monotonic())

    def read_copy(self, key):
        # A COPY whose outcome is unknown may take effect later, so no name is used twice.
        copy = f"{key}:{next(self.names)}"
        reply = self.call("COPY", key, copy)
        if has_succeeded(reply):
            reply = self.call(*read_command(copy))
        self.call("DEL", copy)
        return {key: names_in(key, reply)} if has_succeeded(reply) else {}

    def read_union(self):
        command = random.choice([["SUNION", "set:0", "set:1"],
                                 ["ZUNION", 2, "zset:0", "zset:1", "WITHSCORES"]])
        keys = [word for word in command if word in KEYS]
        reply = self.call(*command)
        if not has_succeeded(reply):
            return {}
        names = names_in(keys[0], reply)
        return {key: [name for name in names if name.startswith(key.encode())] for key in keys}

    def read(self, way, keys):
        """Returns false if the read has failed."""
        begun = time.monotonic()
        if way == "copy":
            found = self.read_copy(keys[0])
        elif way == "union":
            found = self.read_union()
        else:
            reply = self.execute(way, [read_command(key) for key in keys])
            replies = reply[1] if has_succeeded(reply) else []
            found = {key: names_in(key, each) for key, each in zip(keys, replies)}
        for key, names in found.items():
            check_read(key, names, begun, way)
            successes[f"read {way}"] += 1
        return bool(found)

    def fill(self, key):
        names = sorted(fixed[key])
        command = {"hash": ["HSET", key, *[word for name in names for word in (name, 1)]],
                   "set": ["SADD", key, *names],
                   "zset": ["ZADD", key, *[word for name in names for word in (1, name)]],
                   "list": ["RPUSH", key, *names]}[type_of(key)]
        assert self.call(*command) == (":", b"%d" % FIXED_ELEMENTS)

    def run(self):
        try:
            while not os.path.exists("stop") and not faults:
                if random.random() < 0.7:
                    self.write()
                else:
                    way = random.choice(READS)
                    self.read(way, pick_keys(1 if way == "alone" else random.randint(1, 2)))
        finally:
            open("stop", "w").close()


def main():
    threading.excepthook = lambda failure: faults.append(repr(failure.exc_value))
    clients = [Client(number) for number in range(10)]
    for key in KEYS:
        clients[0].fill(key)
    threads = [threading.Thread(target=client.run) for client in clients]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not faults, faults[:10]
    # The first two clients use different gateways.
    for client, key in itertools.product(clients[:2], KEYS):
        assert any(client.read("alone", [key]) for _ in range(10)), f"{key} cannot be read"
    assert not faults, faults[:10]
    assert len(successes) == len(WRITES) + len(READS), successes
    print(f"{len(elements)} elements; {dict(sorted(successes.items()))}")


main()
