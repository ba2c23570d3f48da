"""A minimal Redis client for tests, which shows replies exactly as they were sent."""

import socket


class Connection:
    def __init__(self, address, timeout=30):
        """`address` is a loopback port, or the path of a Unix socket."""
        if str(address).isdigit():
            self.socket = socket.create_connection(("127.0.0.1", int(address)), timeout)
        else:
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.settimeout(timeout)
            self.socket.connect(address)
        self.input = self.socket.makefile("rb")

    def send(self, *commands):
        self.socket.sendall(b"".join(encode(command) for command in commands))

    def receive(self):
        """Returns (type, content), such as ("$", b"text"). Raises EOFError if the connection is closed."""
        line = self.input.readline()
        if not line:
            raise EOFError
        kind, text = line[:1].decode(), line[1:-2]
        if kind in "$=" and text != b"-1":
            return kind, self.input.read(int(text) + 2)[:-2]
        if kind in "*%~" and text != b"-1":
            return kind, [self.receive() for _ in range(int(text) * (2 if kind == "%" else 1))]
        return kind, text

    def call(self, *command):
        self.send(command)
        return self.receive()


def encode(command):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
