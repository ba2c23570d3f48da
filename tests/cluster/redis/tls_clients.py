"""Clients of a kv-redis with TLS that are large, slow or faulty.

usage: tls_clients.py SCENARIO PORT CERTIFICATE
"""
import contextlib
import random
import socket
import ssl
import sys
import time

ADDRESS = ("127.0.0.1", int(sys.argv[2]))
CONTEXT = ssl.create_default_context(cafile=sys.argv[3])


def connect():
    raw = socket.socket()
    raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    raw.settimeout(60)
    raw.connect(ADDRESS)
    return CONTEXT.wrap_socket(raw, server_hostname="localhost", suppress_ragged_eofs=False)


def bulk(word):
    return b"$%d\r\n%s\r\n" % (len(word), word)


def command(*words):
    return b"*%d\r\n" % len(words) + b"".join(map(bulk, words))


def ask(client, *words):
    client.sendall(command(*words))
    return client.recv(1000)


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.05)
    return result


def pipelines():
    """Replies of random sizes fill the socket, so that records are cut off and resumed."""
    draw = random.Random(1)
    for CONTEXT.maximum_version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        with connect() as client:
            requests, expected = [], []
            for number in range(40):
                value = draw.randbytes(draw.choice([0, 1 << 14, 1 << 18, 900_000]) + draw.randrange(40))
                assert ask(client, b"SET", b"%d" % number, value) == b"+OK\r\n"
                requests.append(command(b"GET", b"%d" % number))
                expected.append(bulk(value))
            client.sendall(b"".join(requests * 2) + command(b"QUIT"))
            assert client.makefile("rb").read() == b"".join(expected * 2) + b"+OK\r\n"


def leaving():
    """Commands are carried out although their client has left without reading."""
    with connect() as client:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        for _ in range(200):
            client.sendall(command(b"PING") + command(b"INCR", b"left"))
    with connect() as client:
        wait_until(lambda: ask(client, b"GET", b"left") == bulk(b"200"))


def half_closed():
    with connect() as client:
        client.sendall(command(b"SET", b"half", b"1") * 100)
        socket.socket.shutdown(client, socket.SHUT_WR)
        assert client.makefile("rb").read() == b"+OK\r\n" * 100


def oversized():
    """The gateway does not collect a ClientHello that announces 16 MiB."""
    record = b"\x16\x03\x03\x40\x00" + b"\x01\xff\xff\xff".ljust(1 << 14, b"\0")
    with socket.create_connection(ADDRESS, timeout=60) as client, contextlib.suppress(ConnectionError):
        client.sendall(record * 1000)
        sys.exit("the gateway has taken all of it")


def try_to_connect():
    with contextlib.suppress(OSError):
        return connect()


def stalls():
    """The gateway must have connections_max = 20."""
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        CONTEXT.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="localhost").do_handshake()
    hello = outgoing.read()
    first = connect()
    stalled = [socket.create_connection(ADDRESS, timeout=60) for _ in range(19)]
    for number, each in enumerate(stalled):
        each.sendall(hello[:len(hello) * number // 18])
    assert ask(first, b"PING") == b"+PONG\r\n"
    second = wait_until(try_to_connect)
    assert b"connected_clients:20" in ask(second, b"INFO", b"clients")
    for each in stalled:
        while each.recv(10000):
            pass
    assert ask(first, b"PING") == b"+PONG\r\n"


globals()[sys.argv[1]]()
