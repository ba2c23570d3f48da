"""Misbehaves towards a kv-http in several ways, and checks that others are served meanwhile.

usage: bad_clients.py PORT KEYSPACE [SCENARIO…]

Without a SCENARIO it runs all. For that, the gateway has 16 MiB and 100 connections,
and the keyspace has the keys `small` and `large`.
"""

import select
import socket
import sys
import time
import urllib.request

PORT = int(sys.argv[1])
KEYS = f"/v1/{sys.argv[2]}/"
PUT = f"PUT {KEYS}partial HTTP/1.1\r\nHost: localhost\r\n".encode()


def connect(data=b""):
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.settimeout(20)
    connection.connect(("127.0.0.1", PORT))
    connection.sendall(data)
    return connection


def get(path, patience=4):
    """By default it gives up before the gateway would close a stalled connection."""
    with urllib.request.urlopen(f"http://127.0.0.1:{PORT}{path}", timeout=patience) as response:
        return response.read()


def check_served(patience=4):
    assert get(KEYS + "small", patience) == b"1"


def dropped():
    lines = get("/metrics").decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("kv_http_connections_dropped"))


def is_closed(connection):
    poller = select.poll()
    poller.register(connection, select.POLLRDHUP)
    return bool(poller.poll(200))


def refuses_at_once():
    for request, status in [
            (PUT + b"Content-Length: 99999999999\r\n\r\n", b"413"),
            (PUT + b"Content-Length: 2000000\r\n\r\n" + bytes(2000000), b"413"),
            (PUT + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", b"400"),
            (PUT + b"Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", b"400"),
            (PUT + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n", b"400"),
            (f"GET {KEYS}small HTTP/9.9\r\n\r\n".encode(), b"505")]:
        answer = connect(request).recv(100)
        assert answer.split()[1:2] == [status], (request[:100], answer)
    check_served(patience=60)


def closes_those_that_stall():
    began = time.monotonic()
    beginnings = [b"GET /v1/def", PUT, PUT + b"Content-Length: 9\r\n\r\nabc"]
    silent = [connect()] + [connect(beginning) for beginning in beginnings]
    trickling = [connect(PUT + b"Name: "), connect(PUT + b"Content-Length: 900\r\n\r\n")]
    while still_open := [each for each in silent + trickling if not is_closed(each)]:
        assert time.monotonic() - began < 15, f"{len(still_open)} stalled connections are open"
        for each in set(trickling) & set(still_open):
            try:
                each.send(b"x")
            except OSError:
                pass
        check_served()


def makes_room_for_new_connections():
    idle = [connect() for _ in range(300)]
    check_served()
    assert is_closed(idle[0])


def bounds_what_nobody_reads():
    before = dropped()
    request = f"GET {KEYS}large HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
    deaf = [connect(request * 50) for _ in range(60)]
    deadline = time.monotonic() + 30
    while dropped() < before + 30:
        assert time.monotonic() < deadline, "the connections that hold over http.memory stay open"
        check_served()
    for each in deaf:
        each.close()
    assert len(get(KEYS + "large")) == 1000000


ALL = [refuses_at_once, closes_those_that_stall, makes_room_for_new_connections, bounds_what_nobody_reads]
for scenario in [globals()[name] for name in sys.argv[3:]] or ALL:
    scenario()
