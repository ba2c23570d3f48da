"""Twenty clients move money between 200 accounts until the file `stop` exists. Fails if a transfer does.

usage: transfers.py ADDRESS
"""

import concurrent.futures
import os
import random
import sys

from resp import Connection

SCRIPT = "redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1]) return 1"


def transfer(_client):
    connection, count = Connection(sys.argv[1], timeout=120), 0
    while not os.path.exists("stop"):
        accounts = [f"account:{number}" for number in random.sample(range(200), 2)]
        reply = connection.call("EVAL", SCRIPT, 2, *accounts, random.randrange(1, 10**6))
        assert reply == (":", b"1"), reply
        count += 1
    return count


with concurrent.futures.ThreadPoolExecutor(20) as threads:
    assert all(count > 0 for count in threads.map(transfer, range(20)))
