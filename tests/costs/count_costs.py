#!/usr/bin/python3
"""Counts what a request costs each kind of process, and compares that with budgets.txt. Prints TAP.

Four members and their clients run under callgrind, over TCP with keys and routing. A count is the sum for
all processes of a kind, divided by the requests. It fails if it is a tenth above its budget. It also fails
below half of its budget, because then either the counting is broken or the budget is too high to catch a
regression.

The client waits for each batch before it sends the next, and its clock is paused meanwhile. kv-repair is
paused. Handshakes, and calls that wait or read the clock, are left out, and the idle rate of each process
is subtracted. A probe or a hedged read adds to some rounds, so a count passes if one of its rounds is
within the budget.
"""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import platform
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

PROJECT = pathlib.Path(__file__).resolve().parents[2]
BUILD = PROJECT / "build"
BUDGETS = PROJECT / "tests/costs/budgets.txt"
MEASURES = ("instructions", "system calls", "frames")
TOLERANCE = 1.1
ROUNDS_FOR_BUDGETS, ROUNDS_MAX = 5, 15
BATCH = 24
DAEMONS = ("kv-node", "kv-coordinator", "kv-redis")
# How often a process waits, reads the clock or measures a link depends on timing.
UNCOUNTED_CALLS = re.compile(
    r"epoll_p?wait|ppoll|clock_gettime|gettimeofday|futex|lll_lock|pthread_|getsockopt|ioctl")
# Daemons make a new connection every few seconds, and its handshake costs as much as dozens of requests.
HANDSHAKE_CALL = re.compile(r"cfn=crypto_box(_keypair|_beforenm|(_open)?(_easy)?)$")
FRAME_FUNCTION = "kv::FrameBuilder::take("
# It encodes Hello and HelloDone.
PROBE_FUNCTION = "void kv::encode_message<kv::msg::Hello"

# A case has a name, the program that sends its requests, and that program's arguments. Each read follows the
# write of its keys. A client remembers batches for some seconds, so the single requests come first.
#
# Frames that reach a daemon at about the same time may share its next frames. So each batch stays within one
# key group, and has one frame on each connection. Scattered batches check routing, and only the client's
# frames count.
CASES = (
    ("put", "client", "put", "default", 1, 96),
    ("get", "client", "get", "default", 1, 96),
    ("cp-put", "client", "put", "locks", 1, 96),
    ("cp-get", "client", "get", "locks", 1, 96),
    ("transfer", "client", "transfer", "locks", 1, 24),
    ("put-batch", "client", "put", "bulk", BATCH, 24),
    ("get-batch", "client", "get", "bulk", BATCH, 24),
    ("cp-put-batch", "client", "put", "batches", BATCH, 24),
    ("cp-get-batch", "client", "get", "batches", BATCH, 24),
    ("put-scatter", "client", "put", "scattered", BATCH, 8),
    ("get-scatter", "client", "get", "scattered", BATCH, 8),
    ("SET", "kv-redis", b"SET key%(key)d " + b"v" * 100, b"+OK\r\n", 1, 96),
    ("GET", "kv-redis", b"GET key%(key)d", b"$100\r\n" + b"v" * 100 + b"\r\n", 1, 96),
    ("MSET", "kv-redis", b"MSET" + b"".join(b" many%%(key)d-%d " % i + b"v" * 100 for i in range(16)),
     b"+OK\r\n", 1, 12),
    ("kv-get", "kv-get"),
)


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def toolchain():
    """Names what the counts depend on, apart from kv's source."""
    marks = run("readelf", "--string-dump=.comment", BUILD / "daemons/kv-node")
    compilers = sorted(set(re.findall(r"(GCC|clang).*? (\d+\.\d+)", marks)))
    vectors = "avx2" if " avx2" in pathlib.Path("/proc/cpuinfo").read_text() else "no-avx2"
    zmq = run("pkg-config", "--modversion", "libzmq").strip()
    return " ".join((*sum(compilers, ()), *platform.libc_ver(), "libzmq", zmq, platform.machine(), vectors))


def read_profile(path, with_handshakes):
    """Returns the counts in a file of callgrind, by measure."""
    counts = collections.Counter()
    is_counted = builds_frame = builds_probe = is_inclusive = is_sodium = is_handshake = False
    for line in path.read_text().splitlines():
        if line.startswith("fn="):
            is_counted = not UNCOUNTED_CALLS.search(line)
            is_sodium = line.startswith("fn=crypto_")
        elif line.startswith("cfn="):
            builds_frame = line.startswith("cfn=" + FRAME_FUNCTION)
            builds_probe = line.startswith("cfn=" + PROBE_FUNCTION)
            is_handshake = not is_sodium and HANDSHAKE_CALL.match(line)
        elif line.startswith("calls="):
            is_inclusive = True
            counts["frames"] += int(line[6:].split()[0]) if builds_frame else 0
            counts["probes"] += int(line[6:].split()[0]) if builds_probe else 0
        elif line[:1].isdigit():
            if is_counted and not is_inclusive:
                _, instructions, calls, *_ = line.split() + ["0", "0"]
                counts["instructions"] += int(instructions)
                counts["system calls"] += int(calls)
            elif is_inclusive and is_handshake and not with_handshakes:
                counts["instructions"] -= int(line.split()[1])
            is_inclusive = False
    return counts


def read_reply(redis):
    """Returns the bytes of one reply of kv-redis that is no array."""
    line = redis.readline()
    return line + (redis.read(int(line[1:]) + 2) if re.match(rb"\$\d", line) else b"")


class CountedCluster:
    """A cluster, a gateway and a client under callgrind. `cleanup` ends them."""

    def __init__(self, cleanup, profiles):
        self.profiles = profiles
        directory = tempfile.TemporaryDirectory(prefix="kv-costs.", dir="/dev/shm")
        self.work = pathlib.Path(cleanup.enter_context(directory))
        self.vgdb_prefix = f"--vgdb-prefix={self.work}/vgdb"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("KV_")}
        self.environment["KV_TIMEOUT"] = "60s"
        cleanup.callback(self.shell, "kv-cluster down --purge")
        port = self.start_members()
        self.redis = cleanup.enter_context(socket.create_connection(("127.0.0.1", port))).makefile("rwb")
        self.client = cleanup.enter_context(subprocess.Popen(
            self.counted("client", "tests/costs/kv_lockstep"), env=self.client_environment(),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.pids = [line.split()[1:] for line in self.shell("kv-cluster pids").splitlines()]
        self.pids = [each for each in self.pids if each[0] in DAEMONS] + [["client", self.client.pid]]
        self.idle = {}

    def shell(self, script):
        settings = {"KV_CLUSTER_DIR": f"{self.work}/cluster", "KV_BIN": f"{self.work}/bin",
                    "KV_CLUSTER_READY_SECONDS": "300", "PATH": f"{PROJECT}/scripts:{os.environ['PATH']}"}
        return run("bash", "-ec", script, env=self.environment | settings, cwd=self.work)

    def client_environment(self):
        return self.environment | {"KV_CONFIG": f"{self.work}/client.toml"}

    def counted(self, kind, program):
        return ["valgrind", "-q", "--tool=callgrind", "--collect-systime=yes", "--compress-strings=no",
                "--compress-pos=no", "--read-inline-info=no", self.vgdb_prefix,
                f"--callgrind-out-file={self.work}/profile.{kind}.%p", str(BUILD / program)]

    def start_members(self):
        """Returns the gateway's port."""
        (self.work / "bin").mkdir()
        for daemon in DAEMONS:
            wrapper = self.work / "bin" / daemon
            command = shlex.join(self.counted(daemon, "daemons/" + daemon))
            wrapper.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            wrapper.chmod(0o755)
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]
        self.shell(f"""
            kv-cluster up 4 --encrypted --partitions 16 --redis {port}
            eval "$(kv-cluster env)"
            kv-keyspace create locks --kind cp --transactions
            kv-keyspace create batches --kind cp --group-by /
            kv-keyspace create bulk --group-by /
            kv-keyspace create scattered --kind cp
            umask 077
            kv-access add shop --role write >client.toml 2>/dev/null
            kv-wait --settled --timeout 5m
            for member in 1 2 3 4; do kv-cluster pause "$member" kv-repair; done""")
        return port

    def written_profiles(self):
        return [path for path in self.work.glob("profile.*") if path.stat().st_size > 0]

    def take_profiles(self, name=None):
        """Returns the counts in the files that callgrind has written, by kind of process."""
        counts = collections.defaultdict(collections.Counter)
        for path in self.written_profiles():
            _, kind, pid, *_ = path.name.split(".")
            counts[kind].update(read_profile(path, with_handshakes=kind == "kv-get"))
            if name and self.profiles:
                shutil.copy(path, self.profiles / f"{name}.{kind}.{pid}")
            path.unlink()
        return counts

    def tell_callgrind(self, command):
        calls = [subprocess.Popen(["vgdb", self.vgdb_prefix, "--max-invoke-ms=10", f"--pid={pid}", command],
                                  stderr=subprocess.PIPE, text=True) for _, pid in self.pids]
        for call in calls:
            errors = call.communicate()[1]
            if call.returncode != 0:
                raise RuntimeError(f"vgdb has failed: {errors}")

    def count_during(self, name, work):
        # The command "zero" would keep the system calls.
        self.tell_callgrind("dump")
        began = time.monotonic()
        for path in self.written_profiles():
            path.unlink()
        work()
        self.tell_callgrind("dump")
        return time.monotonic() - began, self.take_profiles(name)

    def warm_up(self):
        """Lets the clients connect to all members, and counts what the timers cost without requests."""
        for _ in range(4):
            self.tick()
            self.send("client", "put", "default", 1, 64)
        self.send(*next(case[1:5] for case in CASES if case[0] == "SET"), 300)
        samples = []
        for _ in range(3):
            # Five seconds without a write would start a flush.
            self.tick()
            self.send("client", "put", "default", 1, 16)
            samples.append(self.count_during("idle", lambda: time.sleep(2)))
        for kind, measure in itertools.product((*DAEMONS, "client"), (*MEASURES, "probes")):
            self.idle[kind, measure] = min(counts[kind][measure] / seconds for seconds, counts in samples)

    def tick(self):
        """Runs the client's timers, which are paused while it is counted."""
        self.send("client", "tick", "default", 0, 2)

    def send(self, sender, *arguments):
        if sender == "client":
            print(*arguments, file=self.client.stdin, flush=True)
            if self.client.stdout.readline() != "done\n":
                raise RuntimeError(f"the client has failed at {arguments}")
            return
        command, expected, _, requests = arguments
        for key in range(requests):
            self.redis.write(command % {b"key": key} + b"\r\n")
            self.redis.flush()
            if (reply := read_reply(self.redis)) != expected:
                raise RuntimeError(f"kv-redis has replied {reply}")

    def count(self, name, sender, *arguments):
        """Returns the counts for one request of a case, by kind of process and measure."""
        if sender == "kv-get":
            run(*self.counted(sender, "bin/kv-get"), "0/0", env=self.client_environment())
            counts = self.take_profiles(name)
            return {(sender, measure): counts[sender][measure] for measure in MEASURES}
        self.tick()
        seconds, counts = self.count_during(name, lambda: self.send(sender, *arguments))
        requests = arguments[-2] * arguments[-1]
        if name.endswith("scatter"):
            return {(sender, "frames"): counts[sender]["frames"] / requests}
        result = {}
        for kind in (sender, "kv-coordinator", "kv-node"):
            busy = {measure: counts[kind][measure] - seconds * self.idle[kind, measure]
                    for measure in (*MEASURES, "probes")}
            # A coordinator probes all kv-nodes if one takes 50 ms, as a batch does under callgrind on a slow
            # machine. Each probe and each answer has a frame, with its share of the system calls.
            if name.endswith("batch") and 0 < busy["probes"] < busy["frames"]:
                busy["system calls"] *= 1 - busy["probes"] / busy["frames"]
                busy["frames"] -= busy["probes"]
            result |= {(kind, measure): busy[measure] / requests for measure in MEASURES}
        return result


def read_budgets():
    """Returns the toolchain of the budgets, and the budgets of each case by kind of process and measure."""
    lines = [line for line in BUDGETS.read_text().splitlines() if line and not line.startswith("#")]
    budgets = collections.defaultdict(dict)
    for name, kind, *numbers in map(str.split, lines[1:]):
        budgets[name].update({(kind, measure): float(number) for measure, number in zip(MEASURES, numbers)})
    return lines[0], budgets


def format_rows(name, counts):
    return [f"{name:13} {kind:15} {counts.get((kind, 'instructions'), 0):10.0f} "
            f"{counts.get((kind, 'system calls'), 0):8.2f} {counts[kind, 'frames']:8.3f}"
            for kind, measure in counts if measure == "frames"]


def find_faults(counts, budgets, measures):
    faults = []
    for (kind, measure), count in counts.items():
        budget = budgets.get((kind, measure), 0)
        # A far lower count means that the budget is out of date, or that the counting is broken.
        if measure in measures and not budget / 2 <= count <= budget * TOLERANCE:
            faults.append(f"{kind} takes {count:.2f} {measure}, and its budget is {budget:g}")
    return faults


def count_rounds(cluster, case, rounds):
    """Yields after each round all counts so far, in sorted lists."""
    is_read = case[0] != "kv-get" and "get" in case[0].lower()
    # A cp record grows with its first few writes.
    for _ in range(0 if is_read or case[0] == "kv-get" else 4):
        cluster.tick()
        cluster.send(*case[1:])
    so_far = collections.defaultdict(list)
    for _ in range(rounds):
        if is_read:
            # An idle kv-node would flush the keys, and a read from a table costs more.
            cluster.tick()
            cluster.send(*CASES[CASES.index(case) - 1][1:])
        for key, count in cluster.count(*case).items():
            so_far[key] = sorted(so_far[key] + [count])
        yield so_far


def check(cluster):
    """Returns true if all counts are within their budgets."""
    counted_with, budgets = read_budgets()
    measures = MEASURES if counted_with == toolchain() else ("frames",)
    print(f"1..{len(CASES) + 1}")
    print("ok 1 - instructions and system calls are checked",
          "" if measures == MEASURES else f"# skip their budgets are for {counted_with}")
    passed = True
    for number, case in enumerate(CASES, 2):
        # Probes and hedged reads add to some rounds, while a regression adds to all.
        for so_far in count_rounds(cluster, case, ROUNDS_MAX):
            # A far lower count comes from a stalled machine, whose timers have not run.
            counts = {key: next((n for n in each if n >= budgets[case[0]].get(key, 0) / 2), each[-1])
                      for key, each in so_far.items()}
            faults = find_faults(counts, budgets[case[0]], measures)
            if not faults:
                break
        passed = passed and not faults
        print(f"{'not ok' if faults else 'ok'} {number} - {case[0]}", *faults, *format_rows(case[0], counts),
              sep="\n# ", flush=True)
    return passed


def write_budgets(cluster):
    lines = [line for line in BUDGETS.read_text().splitlines() if line.startswith("#")] + [toolchain()]
    for case in CASES:
        *_, rounds = count_rounds(cluster, case, ROUNDS_FOR_BUDGETS)
        # The subtracted idle work makes some rounds too low, so the second highest counts. Background work
        # may spoil several rounds, so that count may exceed the second lowest by only 5 %.
        counts = {key: min(each[-2], 1.05 * each[1]) for key, each in rounds.items()}
        # A batch has a whole number of frames. Slightly fewer mean that too much idle work was subtracted.
        size = BATCH if BATCH in case[-2:-1] else 1
        counts |= {key: max(count, round(count * size) / size)
                   for key, count in counts.items() if key[1] == "frames"}
        lines += format_rows(case[0], counts)
    BUDGETS.write_text("\n".join(lines) + "\n")
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--write", action="store_true", help="replace the budgets with the counts")
    parser.add_argument("--profiles", type=pathlib.Path, metavar="DIRECTORY",
                        help="keep each case's last profiles there, for callgrind_annotate")
    options = parser.parse_args()
    if options.profiles:
        options.profiles.mkdir(exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with contextlib.ExitStack() as cleanup:
        cluster = CountedCluster(cleanup, options.profiles)
        cluster.warm_up()
        return 0 if (write_budgets if options.write else check)(cluster) else 1


if __name__ == "__main__":
    sys.exit(main())
