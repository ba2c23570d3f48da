"""Fast and slow clients use a kv-http at once. A fast one must get each response soon, and whole.

usage: mix.py PORT SEED SECONDS

The keyspace `default` must be empty. The seed decides the values, and what each client asks for. Slow clients
read nothing, or a few kilobytes a second, and come back when the gateway has closed their connection.
"""

import base64
import http.client
import json
import random
import select
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor

PORT, SEED, SECONDS = (int(each) for each in sys.argv[1:])
KEYS = "/v1/default/"
VALUE_BYTES_MAX = 1 << 20
GROUPS, KEYS_IN_GROUP = 12, 6
FAST_CLIENTS, SLOW_CLIENTS = 3, 80
WAIT_MAX = 15  # No fast client may wait so many seconds for a byte.


def drawn_value(draw):
    size = draw.choice([1, VALUE_BYTES_MAX] + 3 * [int(2 ** draw.uniform(0, 20))])
    # As JSON, these take one, two and six times their size. Random bytes take four thirds.
    filling = draw.choice([b"v", b'"', b"\0", None])
    return filling * size if filling else draw.randbytes(size)


def line_of(key, value):
    return json.dumps({"key": key, "value_b64": base64.b64encode(value).decode()}) + "\n"


def pair_in(line):
    record = json.loads(line)
    value = record["value"].encode() if "value" in record else base64.b64decode(record["value_b64"])
    return record["key"], value


def drawn_read(draw):
    """Returns the kind, method, path and body of a request, and the keys of its response."""
    group = f"g{draw.randrange(GROUPS):02}-"
    keys = [key for key in VALUES if key.startswith(group)]
    kind = draw.choice(["get", "siblings", "scan", "page", "watch", "batch"])
    if kind in ("get", "siblings"):
        key = draw.choice(keys)
        return kind, "GET", KEYS + key + ("?siblings" if kind == "siblings" else ""), "", [key]
    if kind == "batch":
        keys = draw.choices(list(VALUES), k=draw.randint(1, 12))
        return kind, "POST", KEYS + "?get", "".join(json.dumps({"key": key}) + "\n" for key in keys), keys
    option = {"scan": "", "page": "&cursor=", "watch": "&watch"}[kind]
    return kind, "GET", f"{KEYS}?prefix={group}{option}", "", keys


def ask(method, path, body, status=200):
    connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=WAIT_MAX)
    connection.request(method, path, body or None, {"Connection": "close"})
    response = connection.getresponse()
    assert response.status == status, (method, path, response.status, response.read(200))
    return response


def read_and_check(kind, method, path, body, keys):
    lines, cursor = [], ""
    while cursor is not None:
        with ask(method, path + cursor, body) as response:
            cursor = response.getheader("Kv-Cursor")
            if kind == "get":
                assert response.read() == VALUES[keys[0]], path
                return
            if kind == "watch":
                assert json.loads(response.readline())["event"] == "reset", path
                while (line := response.readline().lstrip(b" ")) != b'{"event":"synced"}\n':
                    assert line, f"{path}: the watch has ended"
                    lines.append(line)
            else:
                lines += response.read().splitlines()
    pairs = [pair_in(line) for line in lines]
    assert (sorted(pairs) if kind == "watch" else pairs) == [(key, VALUES[key]) for key in keys], path


def fast_client(number):
    """Returns the kind and the duration of each request."""
    draw = random.Random(f"{SEED} fast {number}")
    times = []
    while (began := time.monotonic()) < END:
        kind = draw.choice(["put", "load"] + 6 * ["read"])
        if kind == "put":
            ask("PUT", f"{KEYS}w{number}", drawn_value(draw), 204).close()
        elif kind == "load":
            # Loads of long lines may refuse each other, so these are short.
            lines = [line_of(f"w{number}", drawn_value(draw)[:30000]) for _ in range(5)]
            ask("POST", KEYS, "".join(lines), 204).close()
        else:
            read = drawn_read(draw)
            read_and_check(*read)
            kind = read[0]
        times.append((kind, time.monotonic() - began))
    return times


def connect_slowly(draw):
    _, method, path, body, _ = drawn_read(draw)
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.connect(("127.0.0.1", PORT))
    # The kernel takes some megabytes of the responses, so one request might hold nothing in the gateway.
    request = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}"
    connection.sendall(request.encode() * 12)
    return connection


def slow_clients():
    draws = [random.Random(f"{SEED} slow {number}") for number in range(SLOW_CLIENTS)]
    connections = [connect_slowly(draw) for draw in draws]
    while time.monotonic() < END:
        time.sleep(0.2)  # This is the pace at which they read.
        for number, draw in enumerate(draws):
            poller = select.poll()
            poller.register(connections[number], select.POLLIN | select.POLLRDHUP)
            events = sum(each for _, each in poller.poll(0))
            # A client that reads nothing cannot see that it was closed, so each also gives up at some time.
            if events & ~select.POLLIN or draw.random() < 0.02:
                connections[number].close()
                connections[number] = connect_slowly(draw)
            elif events and number % 2 == 0:
                connections[number].recv(2048)


values_draw = random.Random(SEED)
VALUES = {f"g{group:02}-{index}": drawn_value(values_draw)
          for group in range(GROUPS) for index in range(KEYS_IN_GROUP)}
for name, content in VALUES.items():
    ask("PUT", KEYS + name, content, 204).close()

END = time.monotonic() + SECONDS
with ThreadPoolExecutor(FAST_CLIENTS + 1) as threads:
    slow = threads.submit(slow_clients)
    TIMES = sum(threads.map(fast_client, range(FAST_CLIENTS)), [])
    slow.result()
for name in sorted({kind for kind, _ in TIMES}):
    seconds = sorted(took for kind, took in TIMES if kind == name)
    median = seconds[len(seconds) // 2]
    print(f"{name}: {len(seconds)} requests, median {median:.2f} s, longest {seconds[-1]:.2f} s")
assert max(took for _, took in TIMES) < WAIT_MAX
