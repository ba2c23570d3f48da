"""Runs the services of a compose file with runc, as a Docker engine would.

Each container has a network namespace with an address on a bridge. One hosts file, which all have mounted,
stands for Docker's name server. Call it as root in new network and mount namespaces.
"""
import itertools
import json
import os
import pathlib
import subprocess
import tarfile
import time


def run(*words, **options):
    return subprocess.run([str(word) for word in words], check=True, **options)


def wait_until(condition, seconds=120):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "the condition did not hold in time"
        time.sleep(0.05)


def bytes_of(size):
    units = {"m": 1 << 20, "g": 1 << 30}
    return int(size[:-1]) * units[size[-1]] if str(size)[-1] in units else int(size)


def mount_of(volume):
    """Returns the source, the target and whether it is read-only. Compose 2 prints the long form."""
    if isinstance(volume, dict):
        return volume["source"], volume["target"], volume.get("read_only", False)
    source, target, mode = volume.split(":")
    return source, target, mode == "ro"


class Compose:
    def __init__(self, image, services):
        self.services = services
        self.directory = pathlib.Path.cwd()
        self.root = self.directory / "root"
        self.image = self.unpack(image)
        self.addresses = {}
        self.containers = {}
        self.numbers = itertools.count(2)
        run("mount", "-t", "tmpfs", "none", "/run")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "bridge", "type", "bridge")
        run("ip", "address", "add", "10.9.0.1/24", "dev", "bridge")
        run("ip", "link", "set", "bridge", "up")
        self.publish_names()

    def unpack(self, path):
        with tarfile.open(path) as archive:
            manifest = json.load(archive.extractfile("manifest.json"))[0]
            for layer in manifest["Layers"]:
                with tarfile.open(fileobj=archive.extractfile(layer)) as files:
                    files.extractall(self.root, numeric_owner=True)
            return json.load(archive.extractfile(manifest["Config"]))["config"]

    def publish_names(self):
        """Overwrites the file in place, because the containers have it mounted."""
        text = ""
        for name, address in self.addresses.items():
            network = self.services[name].get("networks", {}).get("default") or {}
            text += "".join(f"{address} {each}\n" for each in [name, *network.get("aliases", [])])
        descriptor = os.open(self.directory / "hosts", os.O_WRONLY | os.O_CREAT, 0o644)
        os.write(descriptor, text.ljust(1000).encode() + b"\n")
        os.close(descriptor)

    def name_files(self, _name):
        return [(str(self.directory / "hosts"), "/etc/hosts", True)]

    def volume(self, name):
        return self.directory / "volumes" / name

    def connect(self, namespace, address):
        run("ip", "netns", "add", namespace)
        run("ip", "link", "add", namespace, "type", "veth", "peer", "name", "eth0", "netns", namespace)
        run("ip", "link", "set", namespace, "master", "bridge", "up")
        run("ip", "-n", namespace, "address", "add", f"{address}/24", "dev", "eth0")
        for link in ("lo", "eth0"):
            run("ip", "-n", namespace, "link", "set", link, "up")

    def write_bundle(self, name, bundle, namespace):
        service = self.services[name]
        bundle.mkdir()
        run("runc", "spec", cwd=bundle)
        spec = json.loads((bundle / "config.json").read_text())
        uid, gid = map(int, service.get("user", self.image["User"]).split(":"))
        environment = [f"{name}={value}" for name, value in service.get("environment", {}).items()]
        spec["root"] = {"path": str(self.root), "readonly": service["read_only"]}
        spec["hostname"] = service.get("hostname", namespace)
        spec["process"].update(
            terminal=False, user={"uid": uid, "gid": gid}, args=service.get("command", self.image["Cmd"]),
            env=self.image["Env"] + environment, capabilities={}, rlimits=[])
        for each in spec["linux"]["namespaces"]:
            if each["type"] == "network":
                each["path"] = f"/run/netns/{namespace}"
        if "mem_limit" in service:
            limit = bytes_of(service["mem_limit"])
            spec["linux"]["resources"]["memory"] = {"limit": limit}
        mounts = self.name_files(name)
        for source, target, is_read_only in mounts + [mount_of(each) for each in service["volumes"]]:
            if not source.startswith("/"):
                source = self.volume(source)
                if not source.exists():
                    source.parent.mkdir(exist_ok=True)
                    run("cp", "--archive", self.root / target[1:], source)
            spec["mounts"].append({"source": str(source), "destination": target, "type": "bind",
                                   "options": ["bind", "ro" if is_read_only else "rw"]})
        (bundle / "config.json").write_text(json.dumps(spec))

    def start(self, name):
        """Starts a new container for the service, with an address that none has had before."""
        number = next(self.numbers)
        namespace = f"kv{os.getpid()}-{number}"
        self.addresses[name] = f"10.9.0.{number}"
        self.connect(namespace, self.addresses[name])
        self.publish_names()
        self.write_bundle(name, self.directory / namespace, namespace)
        with open(self.directory / f"{name}.log", "a") as log:
            process = subprocess.Popen(["runc", "run", "--bundle", self.directory / namespace, namespace],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.containers[name] = namespace, process

    def await_end(self, name):
        namespace, process = self.containers[name]
        assert process.wait(120) == 0, f"{name} has ended with {process.returncode}"
        del self.containers[name], self.addresses[name]
        run("ip", "link", "delete", namespace)
        run("ip", "netns", "delete", namespace)
        self.publish_names()

    def stop(self, name):
        run("runc", "kill", self.containers[name][0], "TERM")
        self.await_end(name)

    def execute(self, name, command):
        namespace, process = self.containers[name]
        assert process.poll() is None, f"{name} has ended with {process.returncode}"
        words = ["runc", "exec", namespace, "sh", "-c", command]
        return subprocess.run(words, capture_output=True, text=True)

    def await_health(self, name):
        check = self.services[name]["healthcheck"]["test"][1].replace("$$", "$")
        wait_until(lambda: self.execute(name, check).returncode == 0)

    def up(self, names):
        """Starts these services and those that they depend on."""
        conditions = {other: how["condition"] for name in names
                      for other, how in self.services[name].get("depends_on", {}).items()}
        if conditions:
            self.up(conditions)
        for other, condition in conditions.items():
            self.await_health(other) if condition == "service_healthy" else self.await_end(other)
        for name in names:
            if name not in self.containers:
                self.start(name)

    def log(self, name):
        return (self.directory / f"{name}.log").read_text()

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for namespace, process in self.containers.values():
            subprocess.run(["runc", "delete", "--force", namespace])
            process.wait()
        for path in self.directory.glob("*.log") if failure else []:
            print(f"--- the end of {path.name}", *path.read_text().splitlines()[-25:], sep="\n")
