"""The scenarios of containers.bats.

usage: containers.py SCENARIO IMAGE COMPOSE_CONFIG
"""
import concurrent.futures
import http.client
import itertools
import pathlib
import socket
import ssl
import sys
import threading

import redis
import yaml

from compose_runner import Compose, wait_until

MEMBERS = ("kv1", "kv2", "kv3")
stop = threading.Event()
requests = {"redis": 0, "http": 0}


def count_by_redis(compose):
    password = (compose.volume("redis-keys") / "password").read_text().strip()
    client = redis.Redis(compose.addresses["redis"], password=password, ssl=True, ssl_check_hostname=False,
                         ssl_ca_certs=compose.volume("redis-keys") / "certificate.pem")
    while not stop.is_set():
        requests["redis"] += 1
        assert client.incr("visits") == requests["redis"]


def put_and_get_by_http(compose):
    keys = compose.volume("http-keys")
    headers = {"Authorization": "Bearer " + (keys / "token").read_text().strip()}
    connection = http.client.HTTPConnection("localhost", 7080)
    connection.sock = ssl.create_default_context(cafile=keys / "certificate.pem").wrap_socket(
        socket.create_connection((compose.addresses["http"], 7080)), server_hostname="localhost")
    for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
        for method, body in (("PUT", b"%d" % number), ("GET", None)):
            connection.request(method, f"/v1/default/key{number}", body, headers)
            response = connection.getresponse()
            answer = response.read()
            assert response.status in (200, 201, 204), (method, response.status, answer)
        assert answer == b"%d" % number
        requests["http"] += 2


def replace_members(compose):
    compose.up(["redis", "http"])
    wait_until(lambda: all(" listening " in compose.log(name) for name in requests))
    for name in requests:
        assert compose.execute(name, "id -u; ls /keys/cluster").stdout == "7001\n"

    with concurrent.futures.ThreadPoolExecutor() as threads:
        clients = [threads.submit(each, compose) for each in (count_by_redis, put_and_get_by_http)]

        def await_requests():
            before = dict(requests)
            wait_until(lambda: any(client.done() for client in clients)
                       or all(requests[name] > before[name] + 50 for name in before))

        try:
            for member in MEMBERS * 2:
                await_requests()
                compose.stop(member)
                await_requests()
                compose.start(member)
                compose.await_health(member)
            await_requests()
        finally:
            stop.set()
        for client in clients:
            client.result()

    # A second `up` changes nothing, and the gateways end cleanly.
    compose.up(["redis", "http"])
    status = compose.execute("kv2", "kv-wait --settled && kv-status && kv-get --keyspace redis visits")
    assert status.stdout.endswith(str(requests["redis"])), status
    changes = "kv-access remove http && kv-access alter redis --role read"
    assert compose.execute("kv1", changes).returncode == 0
    clients = compose.execute("kv1", "kv-access list").stdout
    compose.up(["redis", "http"])
    assert compose.execute("kv1", "kv-access list").stdout == clients
    for name in requests:
        compose.stop(name)


def limit_memory(compose):
    for name in ("keys", "kv1"):
        compose.services[name].update(user="12345:0", mem_limit="256m")
    compose.services["kv1"]["environment"].update(KV_FOUNDERS="kv1", KV_LISTEN_TIME="0")
    compose.up(["kv1"])
    compose.await_health("kv1")
    assert "memory_fitted setting=node.memory" in compose.log("kv1")
    values = 'head -c 450000000 /dev/urandom | base64 -w 10000 | nl -w 1'
    stored = compose.execute("kv1", f"{values} | kv-put --tsv --timeout 60s && kv-scan --keys | wc -l")
    assert stored.stdout.strip() == "60000", stored
    compose.stop("kv1")


with Compose(sys.argv[2], yaml.safe_load(pathlib.Path(sys.argv[3]).read_text())["services"]) as running:
    globals()[sys.argv[1]](running)
