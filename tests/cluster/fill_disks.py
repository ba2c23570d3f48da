#!/usr/bin/python3
"""Fills a cluster's disks under a mixed load, empties them again, and checks every answer.

Each key has one writer, whose writes are numbered. A get or a complete backup may show only the
last acknowledged write, a later one, or one whose outcome was unknown.

usage: fill_disks.py BACKUP_DIRECTORY
"""

import base64
import collections
import concurrent.futures
import json
import os
import random
import subprocess
import sys
import threading

counts = collections.Counter()
unknown_pages = set()  # Such a put may take effect after the delete.
is_over = threading.Event()


def run(*command, value=b""):
    return subprocess.run(command, input=value, capture_output=True, check=False)


def put(*arguments, value=b""):
    """A put that full disks refuse is retried until its timeout."""
    return run("kv-put", "--timeout", "500ms", *arguments, value=value)


class Key:
    def __init__(self, name):
        self.name = name
        self.deletes = [True]  # For each write, whether it is a delete. A key begins absent.
        self.acknowledged = 0
        self.unknown = set()

    def write(self, deletes):
        number = len(self.deletes)
        self.deletes.append(deletes)
        done = run("kv-del", self.name) if deletes else put(self.name, str(number))
        assert done.returncode in (0, 3, 4), done.stderr
        counts[f"{'delete' if deletes else 'put'} exits {done.returncode}"] += 1
        if done.returncode == 0:
            self.acknowledged = number
        elif done.returncode == 4:
            self.unknown.add(number)

    def check(self, shown, since, reader):
        """`since` is the last write that was acknowledged when the read began."""
        what = f"{reader} shows {shown} of {self.name} after write {since}"
        assert all(number >= since or number in self.unknown for number in shown), what
        assert max(shown, default=0) >= since or any(self.deletes[since:]), what

    def get(self):
        done = run("kv-get", "--siblings", "--jsonl", self.name)
        counts[f"get exits {done.returncode}"] += 1
        assert done.returncode in (0, 1, 5), done.stderr
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        shown = [int(line["value"]) for line in lines if line.get("value") is not None]
        self.check(shown, self.acknowledged, "a get")


def use(keys):
    while not is_over.is_set():
        key = random.choice(keys)
        key.write(deletes=random.random() < 0.3)
        key.get()
        random.choice(keys).get()


def back_up(keys, directory):
    while not is_over.wait(1):
        acknowledged = [key.acknowledged for key in keys]
        done = run("kv-backup", "--keyspace", "default", "--keep", "1", directory)
        counts[f"backup exits {done.returncode}"] += 1
        if done.returncode != 0:
            continue
        rows = run("kv-dump", "--from", directory, "--jsonl").stdout.splitlines()
        saved = {row["key"]: row.get("value") for row in map(json.loads, rows) if "key" in row}
        for key, since in zip(keys, acknowledged):
            if key.name not in saved:
                key.check([], since, "a backup")
            elif saved[key.name] is not None:  # A key with siblings has no value here.
                key.check([int(saved[key.name])], since, "a backup")


def fill_and_empty():
    assert run("kv-keyspace", "create", "pages").returncode == 0
    while counts["put exits 3"] + counts["put exits 4"] < 100 and not is_over.is_set():
        value = base64.b64encode(os.urandom(300_000))
        page = f"old:{random.random()}"
        if put("--keyspace", "pages", page, value=value).returncode == 4:
            unknown_pages.add(page)
    # The recipe of docs/troubleshooting.md, "A disk is full".
    deleted = run("kv-del", "--keyspace", "pages", "--prefix", "old:", "--yes", "--timeout", "60s")
    assert deleted.returncode == 0, deleted.stderr
    for _ in range(10):
        run("kv-repair-now", "--reclaim", "--timeout", "60s")
        if run("kv-wait", "--settled", "--timeout", "10s").returncode == 0:
            return
    raise AssertionError(run("kv-status").stdout.decode())


def main():
    keys = [Key(f"key{number}") for number in range(120)]
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        tasks = [pool.submit(use, keys[first::3]) for first in range(3)]
        tasks += [pool.submit(back_up, keys, sys.argv[1]), pool.submit(fill_and_empty)]
        concurrent.futures.wait(tasks, return_when=concurrent.futures.FIRST_COMPLETED)
        is_over.set()
    print(dict(sorted(counts.items())))
    for task in tasks:
        task.result()
    assert counts["backup exits 0"] > 0
    assert run("kv-wait", "--settled", "--timeout", "60s").returncode == 0
    for key in keys:
        key.get()
    assert run("kv-put", "--w", "all", "after", "v").returncode == 0
    left = run("kv-scan", "--keys", "--r", "all", "--keyspace", "pages")
    assert left.returncode == 0, left.stderr
    assert set(left.stdout.decode().split()) <= unknown_pages, (left.stdout, unknown_pages)


if __name__ == "__main__":
    main()
