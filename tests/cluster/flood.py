#!/usr/bin/python3
"""Sixteen clients send requests far ahead, read no answer, and vanish.

usage: flood.py ENDPOINT KEY_FILE SECONDS

Every other one sends ZMTP heartbeats. Each frame has requests for every kind of daemon.
"""

import os
import sys
import time
import tomllib
from pathlib import Path

import msgpack
import zmq
from zmq.utils import z85

CLIENT_GET, READ, HELLO = 18, 37, 1


def frame() -> bytes:
    messages: list[list[object]] = []
    for number in range(20):
        messages.append([CLIENT_GET, number, 1_000_000, b"default", b"key", 0, False])
        messages.append([READ, number, 1, 1_000_000, 1, b"key", False, False])
        messages.append([HELLO, number, 0, b"flood"])
    return bytes(msgpack.packb([1, None, 0, messages]))


def main(endpoint: str, key_file: str, seconds: str) -> None:
    secret = z85.encode(bytes.fromhex(tomllib.loads(Path(key_file).read_text())["secret"]))
    context = zmq.Context()
    clients = []
    for number in range(16):
        client = context.socket(zmq.DEALER)
        client.setsockopt(zmq.CURVE_SECRETKEY, secret)
        client.setsockopt(zmq.CURVE_PUBLICKEY, zmq.curve_public(secret))
        client.setsockopt(zmq.CURVE_SERVERKEY, zmq.curve_public(secret))
        # With heartbeats and a full queue, this process's own libzmq would abort.
        client.setsockopt(zmq.HEARTBEAT_IVL, number % 2)
        client.setsockopt(zmq.HEARTBEAT_TIMEOUT, 60_000)
        client.setsockopt(zmq.RCVHWM, 1 - number % 2)
        client.connect(endpoint)
        clients.append(client)
    requests = frame()
    end = time.monotonic() + float(seconds)
    while time.monotonic() < end:
        for client in clients:
            try:
                client.send(requests, zmq.DONTWAIT)
            except zmq.Again:
                pass
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
