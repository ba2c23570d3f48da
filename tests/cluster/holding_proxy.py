"""Relays one TCP connection to the endpoint argv[1], and prints its own endpoint on the same host.

It holds all that the client sends from its first large write on, until the FIFO argv[2] is written. Once
the server has answered that and has fallen silent, it prints `answered`.
"""

import contextlib
import pathlib
import select
import socket
import sys

HANDSHAKE_BYTES_MAX = 900


def relay_handshake(client, server):
    """Returns the first large write."""
    while True:
        for source in select.select([client, server], [], [])[0]:
            data = source.recv(1 << 16)
            if not data:
                sys.exit("the connection has ended early")
            if source is client and len(data) > HANDSHAKE_BYTES_MAX:
                return data
            (server if source is client else client).sendall(data)


def main():
    host, port = sys.argv[1].removeprefix("tcp://").rsplit(":", 1)
    listener = socket.create_server((host, 0))
    print(f"tcp://{host}:{listener.getsockname()[1]}", flush=True)
    client = listener.accept()[0]
    server = socket.create_connection((host, port))
    held = relay_handshake(client, server)
    with contextlib.suppress(ConnectionResetError):
        while data := client.recv(1 << 16):
            held += data
    pathlib.Path(sys.argv[2]).read_text()
    server.sendall(held)
    # The replies are encrypted, and that to a probe may come first.
    while server.recv(1 << 16) and select.select([server], [], [], 1)[0]:
        pass
    print("answered", flush=True)


if __name__ == "__main__":
    main()
