"""Twenty clients send requests to a kv-http, and read no response. They disconnect at once, unless the kind
begins with `held_`.

usage: flood.py PORT KIND SECONDS
"""

import itertools
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor

RECORDS = b"".join(b'{"key":"k%d","value":"%s"}\n' % (i, b"v" * 200) for i in range(20000))
REQUESTS = {
    "large_puts": ("PUT /v1/default/k{}", bytes(1000000)),
    "small_puts": ("PUT /v1/default/k{}", bytes(4000)),
    "loads": ("POST /v1/default/", RECORDS),
    "long_lines": ("POST /v1/default/", b'{"key":"k","value":"%s"}\n' % (b"v" * 1000000)),
    "short_loads": ("POST /v1/default/", RECORDS[:33000]),
    "malformed_loads": ("POST /v1/default/", b"x\n" * 100000),
    "additions": ("POST /v1/counters/k{}?add=1", b""),
    "gets": ("GET /v1/default/large", b""),
    "gets_with_bodies": ("GET /v1/default/k{}", bytes(1000000)),
    "scans": ("GET /v1/default/?prefix", b""),
    "pages": ("GET /v1/default/?cursor", b""),
    "watches": ("GET /v1/default/?prefix&watch", b""),
    "batch_gets": ("POST /v1/default/?get", b'{"key":"escaped-1"}\n' * 4),
}
LINE, BODY = REQUESTS[sys.argv[2].removeprefix("held_")]
END = time.monotonic() + float(sys.argv[3])
numbers = itertools.count()
held = []


def flood(_):
    sent = 0
    while time.monotonic() < END and sent < 300:
        head = f"{LINE.format(next(numbers))} HTTP/1.1\r\nHost: localhost\r\n"
        try:
            with socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=5) as connection:
                connection.sendall(f"{head}Content-Length: {len(BODY)}\r\n\r\n".encode() + BODY)
                sent += 1
                if sys.argv[2].startswith("held_") and len(held) < 300:
                    held.append(connection.dup())
        except OSError:
            pass  # The gateway may close any of these connections.
    return sent


with ThreadPoolExecutor(20) as clients:
    assert sum(clients.map(flood, range(20))) >= 20
if held:
    time.sleep(max(0, END - time.monotonic()))  # To hold the connections is part of the flood.
