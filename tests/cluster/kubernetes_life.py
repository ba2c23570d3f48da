"""Takes the Kubernetes example through its life, while a client writes through the gateway.

usage: kubernetes_life.py IMAGE MANIFEST
"""
import concurrent.futures
import pathlib
import re
import shutil
import sys
import threading
import time

import redis

from compose_runner import wait_until
from pod_runner import Pods

MEMBERS = [f"kv-{ordinal}" for ordinal in range(5)]
FOUNDERS = MEMBERS[:3]
stop = threading.Event()


def is_served(client):
    try:
        return client.get("count") is None
    except redis.RedisError:
        return False


def write(client):
    count = 0
    while not stop.wait(0.02):
        count += 1
        assert client.set(f"key{count}", count)
        assert client.incr("count") == count
    return count


def output_of(pods, pod, command):
    result = pods.execute(pod, command)
    assert result.returncode == 0, result
    return result.stdout


def change_members(pods):
    """Yields the name of each step when it has ended."""
    for pod in MEMBERS[3:]:
        pods.start(pod)
    for pod in MEMBERS[3:]:
        pods.await_health(pod)
    output_of(pods, "kv-0", "kv-wait --settled --timeout 5m")
    yield "grown"
    for pod in reversed(MEMBERS):
        pods.stop(pod)
        pods.start(pod)
        pods.await_health(pod)
        yield f"{pod} replaced"
    for pod in FOUNDERS:
        output_of(pods, "kv-4", "kv-wait --settled --timeout 5m")
        pods.stop(pod)
        shutil.rmtree(pods.volume(pod))
        pods.start(pod)
        pods.await_health(pod)
        yield f"{pod} emptied"
        # The manual advises this once the cluster has grown. The first founder does without it.
        variables = pods.workloads["kv"]["template"]["spec"]["containers"][0]["env"]
        variables.append({"name": "KV_SEED", "value": "$(KV_PEERS)"})
    output_of(pods, "kv-4", "kv-wait --settled --timeout 5m")


with Pods(*sys.argv[1:]) as pods:
    for name in [*FOUNDERS, "kv-register-0", "kv-redis-0"]:
        pods.start(name)
    for name in FOUNDERS:
        pods.await_health(name)
    pods.await_end("kv-register-0")
    output_of(pods, "kv-0", "seq -f 'key%g\tvalue' 5000 | kv-put --tsv")
    gateway = redis.Redis(
        pods.addresses["kv-redis-0"], password=pathlib.Path("kv-redis/password").read_text().strip(),
        ssl=True, ssl_ca_certs="kv-redis/certificate.pem", ssl_check_hostname=False)
    wait_until(lambda: is_served(gateway))

    with concurrent.futures.ThreadPoolExecutor() as threads:
        writer = threads.submit(write, gateway)
        try:
            for step in change_members(pods):
                print(time.strftime("%T"), step, flush=True)
                assert not writer.done(), writer.result()
        finally:
            stop.set()
    written = writer.result()
    assert written > 1000, written
    for number in range(1, written + 1):
        assert gateway.get(f"key{number}") == b"%d" % number
    assert output_of(pods, "kv-0", "kv-scan --count") == "5000\n"
    assert output_of(pods, "kv-0", "kv-member list --json | jq 'map(select(.slots > 0)) | length'") == "5\n"
    assert len(set(re.findall(r"kv-init: cluster (\w+)", "".join(map(pods.log, MEMBERS))))) == 1
    wait_until(lambda: pods.execute("kv-0", "kv-status --check").returncode == 0)
    print(2 * written, "writes succeeded")
