"""Runs the pods of a Kubernetes file with runc, and answers their DNS queries with old records.

It stands for the kubelet and CoreDNS. A scenario plays the controllers, by starting and stopping pods.
"""
import pathlib
import re
import shlex
import socket
import struct
import threading
import time

import yaml

from compose_runner import Compose, run

NAMESPACE = "shop"
DOMAIN = f"{NAMESPACE}.svc.cluster.local"
LAG_SECONDS = 30


class LaggingDns:
    """Every change shows only after LAG_SECONDS, which is the worst case of a cache."""

    def __init__(self):
        self.history = [(float("-inf"), {})]

    def publish(self, records):
        self.history.append((time.monotonic(), records))

    def answer(self, query):
        labels, end = [], 12
        while query[end]:
            labels.append(query[end + 1:end + 1 + query[end]].decode())
            end += 1 + query[end]
        records = [each for at, each in self.history if at <= time.monotonic() - LAG_SECONDS][-1]
        known = records.get(".".join(labels), [])
        addresses = known if query[end + 1:end + 3] == b"\0\1" else []
        # RFC 1035, 4.1: the header, the question, and records of type A that point to its name.
        header = query[:2] + struct.pack("!5H", 0x8580 if known else 0x8583, 1, len(addresses), 0, 0)
        return header + query[12:end + 5] + b"".join(
            struct.pack("!3HIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(each) for each in addresses)

    def serve(self, address):
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind((address, 53))
            while True:
                query, sender = server.recvfrom(512)
                server.sendto(self.answer(query), sender)


def environment_of(container):
    values = {}
    for variable in container.get("env", []):
        if "valueFrom" in variable:
            assert variable["valueFrom"] == {"fieldRef": {"fieldPath": "metadata.namespace"}}
        values[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda name: values[name[1]],
                                          variable.get("value", NAMESPACE))
    return values


class Pods(Compose):
    """The secrets are directories in the working directory. Pod NAME-N has the template of NAME."""

    def __init__(self, image, manifest):
        objects = list(yaml.safe_load_all(pathlib.Path(manifest).read_text()))
        specs = [(each["metadata"]["name"], each["spec"]) for each in objects]
        self.workloads = {name: spec for name, spec in specs if "template" in spec}
        self.headless = {name: spec for name, spec in specs if spec.get("clusterIP") == "None"}
        self.ready = set()
        self.dns = LaggingDns()
        super().__init__(image, {})
        (self.directory / "resolv.conf").write_text(
            f"nameserver 10.9.0.1\nsearch {DOMAIN} svc.cluster.local cluster.local\noptions ndots:5\n")
        threading.Thread(target=self.dns.serve, args=["10.9.0.1"], daemon=True).start()

    def workload_of(self, pod):
        return self.workloads[pod.rsplit("-", 1)[0]]

    def publish_names(self):
        records = {}
        for pod, address in self.addresses.items():
            workload = self.workload_of(pod)
            labels = workload["template"].get("metadata", {}).get("labels")
            for name, service in self.headless.items():
                is_published = pod in self.ready or service.get("publishNotReadyAddresses")
                if service["selector"] == labels and is_published:
                    records.setdefault(f"{name}.{DOMAIN}", []).append(address)
                    if workload.get("serviceName") == name:
                        records[f"{pod}.{name}.{DOMAIN}"] = [address]
        self.dns.publish(records)

    def name_files(self, pod):
        service = self.workload_of(pod).get("serviceName")
        names = f"{pod}.{service}.{DOMAIN} {pod}" if service else pod
        hosts = self.directory / f"{pod}.hosts"
        hosts.write_text(f"127.0.0.1 localhost\n{self.addresses[pod]} {names}\n")
        return [(str(hosts), "/etc/hosts", True),
                (str(self.directory / "resolv.conf"), "/etc/resolv.conf", True)]

    def prepare_volume(self, pod, spec, mount):
        secrets = {each["name"]: each["secret"] for each in spec["volumes"]}
        secret = secrets.get(mount["name"])
        path = self.directory / secret["secretName"] if secret else self.volume(pod)
        path.mkdir(parents=True, exist_ok=True)
        run("chgrp", "-R", spec["securityContext"]["fsGroup"], path)
        path.chmod(0o2775)
        for file in path.iterdir() if secret else []:
            file.chmod(secret.get("defaultMode", 0o644) | 0o440)
        return {"source": str(path), "target": mount["mountPath"], "read_only": bool(secret)}

    def start(self, pod):
        spec = self.workload_of(pod)["template"]["spec"]
        (container,) = spec["containers"]
        probe = container.get("readinessProbe", {}).get("exec", {"command": []})
        self.services[pod] = {
            "hostname": pod,
            "command": container.get("command", self.image["Cmd"]),
            "environment": environment_of(container),
            "read_only": container["securityContext"]["readOnlyRootFilesystem"],
            "mem_limit": container["resources"]["limits"]["memory"].lower().rstrip("i"),
            "volumes": [self.prepare_volume(pod, spec, mount) for mount in container["volumeMounts"]],
            "healthcheck": {"test": ["CMD-SHELL", shlex.join(probe["command"])]}}
        super().start(pod)

    def await_health(self, pod):
        super().await_health(pod)
        self.ready.add(pod)
        self.publish_names()

    def stop(self, pod):
        self.ready.discard(pod)
        super().stop(pod)
