"""Relays one TCP connection to the endpoint argv[1], and prints its own endpoint.

It holds the client's first large write until the FIFO argv[2] is written. Once the server has answered
that and has fallen silent, it prints `answered`.
"""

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
    listener = socket.create_server(("127.0.0.1", 0))
    print(f"tcp://127.0.0.1:{listener.getsockname()[1]}", flush=True)
    client = listener.accept()[0]
    server = socket.create_connection(tuple(sys.argv[1].removeprefix("tcp://").rsplit(":", 1)))
    held = relay_handshake(client, server)
    pathlib.Path(sys.argv[2]).read_text()
    server.sendall(held)
    # The replies are encrypted, and that to a probe may come first.
    while server.recv(1 << 16) and select.select([server], [], [], 1)[0]:
        pass
    print("answered", flush=True)


if __name__ == "__main__":
    main()
