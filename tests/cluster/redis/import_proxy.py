"""A source for kv-import-redis that forwards one connection after another to a real Redis.

It answers HTTL itself, as Redis 7.4 does, by the names of the fields: `expiring` has a ttl, `expired`
disappears just before HTTL, and `fleeting` is missing only while HTTL runs. With TLS it prints the name
that each client sends as SNI.
"""

import argparse
import socket
import ssl
import subprocess

from resp import Connection

parser = argparse.ArgumentParser()
parser.add_argument("port", type=int)
parser.add_argument("redis", help="the port or socket of the real Redis")
parser.add_argument("--before-scan", help="a Bash command that runs before each SCAN is forwarded")
parser.add_argument("--tls", nargs=2, metavar=("CERTIFICATE", "KEY"))
options = parser.parse_args()


def encode_reply(kind, content):
    if isinstance(content, list):
        return b"*%d\r\n" % len(content) + b"".join(encode_reply(*each) for each in content)
    if kind == "$" and content != b"-1":
        return b"$%d\r\n%s\r\n" % (len(content), content)
    return kind.encode() + content + b"\r\n"


def field_ttl(redis, key, field):
    if field == b"expired":
        redis.call("HDEL", key, field)
    return ":", {b"expiring": b"60", b"expired": b"-2", b"fleeting": b"-2"}.get(field, b"-1")


def serve(client):
    redis, commands = Connection(options.redis), client.makefile("rb")
    while header := commands.readline():
        words = [commands.read(int(commands.readline()[1:]) + 2)[:-2] for _ in range(int(header[1:]))]
        if words[0] == b"SCAN" and options.before_scan:
            subprocess.run(["bash", "-c", options.before_scan], check=True)
        if words[0] == b"HTTL":
            assert words[2:4] == [b"FIELDS", b"%d" % len(words[4:])], words
            client.sendall(encode_reply("*", [field_ttl(redis, words[1], field) for field in words[4:]]))
        else:
            client.sendall(encode_reply(*redis.call(*words)))


listener = socket.create_server(("127.0.0.1", options.port))
if options.tls:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*options.tls)
    context.sni_callback = lambda _socket, name, _context: print("SNI", name, flush=True)
    listener = context.wrap_socket(listener, server_side=True)
print("ready", flush=True)
while True:
    with listener.accept()[0] as accepted:
        serve(accepted)
