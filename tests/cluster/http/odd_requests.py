"""Requests as proxies, browsers and hand-written clients send them.

usage: odd_requests.py PORT KEYSPACE SCENARIO [GATEWAY_PID]
"""

import os
import signal
import socket
import sys

KEY = f"/v1/{sys.argv[2]}/key"


def send(line, *headers, body=""):
    connection = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 60)
    connection.sendall("\r\n".join([line + " HTTP/1.0", *headers, "", body]).encode())
    return connection


def response_of(connection):
    head, _, body = connection.makefile("rb").read().decode().partition("\r\n\r\n")
    first, *lines = head.split("\r\n")
    return int(first.split()[1]), {line.split(":")[0]: line.partition(":")[2].strip() for line in lines}, body


def put(value, *headers, query=""):
    return send(f"PUT {KEY}{query}", *headers, f"Content-Length: {len(value)}", body=value)


def get(*headers):
    return response_of(send(f"GET {KEY}", *headers))


def malformed_headers():
    assert response_of(put("ann"))[0] == 204
    for header in "If-None-Match : *", "If-None-Match\t: *", "If-None-Match:\r\n *", " If-None-Match: *":
        assert response_of(put("bob", header))[0] == 400, header
    assert response_of(send(f"PUT {KEY}", "Content-Length : 3", body="bob"))[0] == 400
    assert response_of(put("bob", "Accept: */*", ": x"))[0] == 400
    assert get("X-Empty:")[2] == "ann"


def half_closed():
    with socket.create_connection(("127.0.0.1", int(sys.argv[1]))):
        for number in range(10):
            for request, status in (lambda: put(str(number)), 204), (lambda: send(f"GET {KEY}"), 200):
                connection = request()
                connection.shutdown(socket.SHUT_WR)
                assert response_of(connection)[0] == status


def cookies():
    for size in range(100, 330, 4):
        status = response_of(put(str(size), "Cookie: " + "; ".join(["c=" + "x" * (size - 4)] * 50)))[0]
        assert status == 204 or (size > 180 and status == 431 and get()[2] != str(size)), (size, status)


def removed_expiry():
    response_of(put("same", query="?ttl=1h"))
    tag = get()[1]["ETag"]
    response_of(put("same"))
    status, headers, _ = get(f"If-None-Match: {tag}")
    assert (status, headers["Kv-Expiry"]) == (304, "")


def behind_proxy():
    origin = "Origin: http://proxy.example"
    assert response_of(send("GET /console/console.js", origin))[0] == 200
    assert response_of(send("GET /console/status", origin))[0] == 403
    assert response_of(send(f"GET /v1/{sys.argv[2]}/?prefix"))[1]["X-Accel-Buffering"] == "no"
    stream = send(f"GET {KEY}?watch").makefile("rb")
    assert any(b"synced" in line for line in stream)
    os.kill(int(sys.argv[4]), signal.SIGKILL)
    try:
        stream.read()
    except ConnectionResetError:
        return
    raise AssertionError("the stream of a killed gateway looks complete")


globals()[sys.argv[3]]()
