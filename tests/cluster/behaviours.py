"""Runs a table of behaviours through one interface, in each kind of keyspace, and prints the steps that fail.

usage: behaviours.py TABLE commands | kv-http PORT | kv::Db PROGRAM

behaviours.txt describes the table. The keyspaces are $KV_KEYSPACE-KIND and $KV_KEYSPACE-KIND-ttl. A driver
only translates a step into a request, and the response into a result or a Failure. It does not know the kind.
"""
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from datetime import datetime
from urllib.parse import quote

KINDS = ("sloppy", "strict", "lww", "cp")
IN_2051 = "2051-01-31T12:00:00Z"

# All text is Latin-1, so that each character stands for one byte.
UNUSUAL = {
    "<empty>": "",
    "<dash>": "-",
    "<option>": "--help",
    "<binary>": "../a b+%2F?\t\n\\\x1b\xff",
    "<longest>": "k" * 1024,
    "<too-long>": "k" * 1025,
    "<largest>": "".join(map(chr, range(256))) * 4096,
    "<too-large>": "v" * (2**20 + 1),
}


class Failure(Exception):
    """An interface has refused a step. The arguments are the table's word for that, and the message."""


@dataclass
class Version:
    """What save=NAME remembers. Only kv-http has entity tags."""
    context: str
    tag: str = ""


@dataclass
class Step:
    keyspace: str
    prefix: str
    options: dict
    versions: dict = field(repr=False)

    def save(self, context, tag=""):
        if "save" in self.options:
            self.versions[self.options["save"]] = Version(context, tag)

    def version(self, option):
        return self.versions[self.options[option]]

    def is_batch(self):
        return "batch" in self.options or "expiry" in self.options

    def line(self, key, **fields):
        if "context" in self.options:
            fields["context"] = self.version("context").context
        if "expiry" in self.options:
            fields["expiry"] = IN_2051
        return json.dumps({"key": key, **fields}) + "\n"


def run(arguments, stdin=""):
    done = subprocess.run([word.encode("latin-1") for word in arguments], input=stdin.encode("latin-1"),
                          capture_output=True)
    return done.returncode, done.stdout.decode("latin-1"), done.stderr.decode("latin-1")


def seconds(expiry):
    return datetime.fromisoformat(expiry).timestamp() if expiry else None


def records(step, text):
    """Parses the JSON Lines of a read, which the commands and kv-http share."""
    lines = [json.loads(line) for line in text.splitlines()]
    if any(line["value"] is None for line in lines):
        raise Failure("conflict", text)
    if lines:
        step.save(lines[0].get("context"))
    return lines


def values(step, text):
    if not text:
        raise Failure("missing", "")
    return [line["value"] for line in records(step, text)]


def move_with_lines(transact, source, target):
    """Reads both keys in one transaction, and writes the edited lines back in another."""
    read = transact("".join(json.dumps({"key": key}) + "\n" for key in (source, target)))
    lines = [json.loads(line) for line in read.splitlines()]
    for line, amount in zip(lines, (-1, 1), strict=True):
        line["value"] = str(int(line["value"] or 0) + amount)
    transact("".join(json.dumps(line) + "\n" for line in lines))


class Commands:
    FAILURES = {1: "missing", 2: "invalid", 5: "conflict"}

    def call(self, step, command, *arguments, stdin=""):
        options = step.options
        flags = ["--keyspace", step.keyspace] + [f"--{name}" for name in options if "sibling" in name]
        if "ttl" in options:
            flags += ["--no-expiry"] if options["ttl"] == "never" else ["--ttl", options["ttl"]]
        with tempfile.NamedTemporaryFile("w") as given, tempfile.NamedTemporaryFile("r") as saved:
            if options.get("if") in ("absent", "present"):
                flags.append("--if-" + options["if"])
            elif "if" in options:
                print(step.version("if").context, file=given, flush=True)
                flags += ["--if-context", given.name]
            elif "context" in options and not step.is_batch():
                print(step.version("context").context, file=given, flush=True)
                flags += ["--context", given.name]
            if "save" in options and command != "kv-scan":
                flags += ["--context-to", saved.name]
            code, out, err = run([command, *flags, *arguments], stdin)
            with open(saved.name) as file:
                step.save(file.read().strip())
        if code != 0:
            raise Failure(self.FAILURES.get(code, f"exit {code}"), err)
        return out

    def put(self, step, key, value):
        if step.is_batch():
            self.call(step, "kv-put", "--jsonl", stdin=step.line(key, value=value))
        else:
            self.call(step, "kv-put", "--allow-empty", "--", key, stdin=value)

    def delete(self, step, key):
        if step.is_batch():
            self.call(step, "kv-del", "--jsonl", stdin=step.line(key))
        else:
            self.call(step, "kv-del", "--", key)

    def get(self, step, key):
        if step.is_batch():
            return values(step, self.call(step, "kv-get", "--jsonl", "-", stdin=step.line(key)))[0]
        return self.call(step, "kv-get", "--", key)

    def all(self, step, key):
        return values(step, self.call(step, "kv-get", "--siblings", key))

    def scan(self, step):
        lines = records(step, self.call(step, "kv-scan", "--jsonl", "--prefix", step.prefix))
        return [(line["key"], line["value"]) for line in lines]

    def expiry(self, step, key):
        return seconds(json.loads(self.call(step, "kv-get", "--meta", key))["expiry"])

    def add(self, step, key, amount):
        return self.call(step, "kv-update", key, "--add", amount, "--print")

    def move(self, step, source, target):
        move_with_lines(lambda lines: self.call(step, "kv-txn", "--jsonl", stdin=lines), source, target)

    def merge(self, step, key):
        self.call(step, "kv-merge", key, "--with", "sort | tr -d '\\n'; printf +")


class Http:
    READ_FAILURES = {300: "conflict", 400: "invalid", 404: "missing"}
    WRITE_FAILURES = {400: "invalid", 412: "conflict", 413: "invalid"}

    def __init__(self, port):
        self.port = int(port)

    def call(self, step, method, key, *parameters, body=None):
        """Returns the body and the headers. `key` is None for a route that has no key."""
        options, headers = step.options, {}
        parameters = [*parameters, *(name for name in options if "sibling" in name)]
        if key == "":
            parameters.append("key=")
        if "ttl" in options:
            parameters.append("no-expiry" if options["ttl"] == "never" else "ttl=" + options["ttl"])
        if options.get("if") in ("absent", "present"):
            headers["If-None-Match" if options["if"] == "absent" else "If-Match"] = "*"
        elif "if" in options:
            headers["If-Match"] = step.version("if").tag
        elif "context" in options and key is not None:
            headers["Kv-Context"] = step.version("context").context
        path = f"/v1/{step.keyspace}/{quote(key or '', safe='', encoding='latin-1')}?{'&'.join(parameters)}"
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        connection.request(method, path.rstrip("?"), body, headers)
        response = connection.getresponse()
        text = response.read().decode("latin-1")
        connection.close()
        step.save(response.headers["Kv-Context"], response.headers["ETag"])
        if response.status == 422:
            is_conflict = json.loads(text)["reason"].startswith("conflict")
            raise Failure("conflict" if is_conflict else "invalid", text)
        if response.status == 412 and method == "POST" and key:
            raise Failure("missing", text)  # The only condition of ?add is that the key exists.
        if response.status != (200 if text or method == "GET" or "get" in parameters else 204):
            failures = self.READ_FAILURES if method == "GET" else self.WRITE_FAILURES
            raise Failure(failures.get(response.status, f"status {response.status}"), text)
        return text, response.headers

    def put(self, step, key, value):
        if step.is_batch():
            self.call(step, "POST", None, body=step.line(key, value=value))
        else:
            self.call(step, "PUT", key, body=value)

    def delete(self, step, key):
        if step.is_batch():
            self.call(step, "POST", None, "delete", body=step.line(key))
        else:
            self.call(step, "DELETE", key)

    def get(self, step, key):
        if step.is_batch():
            return values(step, self.call(step, "POST", None, "get", body=step.line(key))[0])[0]
        return self.call(step, "GET", key)[0]

    def all(self, step, key):
        return values(step, self.call(step, "GET", key, "siblings")[0])

    def scan(self, step):
        lines = records(step, self.call(step, "GET", None, "prefix=" + step.prefix)[0])
        return [(line["key"], line["value"]) for line in lines]

    def expiry(self, step, key):
        return seconds(self.call(step, "GET", key)[1]["Kv-Expiry"])

    def add(self, step, key, amount):
        return self.call(step, "POST", key, "add=" + amount)[0]

    def move(self, step, source, target):
        move_with_lines(lambda lines: self.call(step, "POST", None, "txn", body=lines)[0], source, target)


class Db:
    FAILURES = {"not found": "missing", "invalid": "invalid", "conflict": "conflict"}
    MILLISECONDS = {"ms": 1, "s": 1000, "h": 3600_000, "d": 86400_000}

    def __init__(self, program):
        self.program = program

    def call(self, step, *arguments, stdin=""):
        options = ["in=" + step.keyspace] + ["siblings=1"] * ("siblings" in step.options)
        if ttl := step.options.get("ttl"):
            if duration := re.fullmatch(r"(\d+)(\D+)", ttl):
                ttl = int(duration[1]) * self.MILLISECONDS[duration[2]]
            options.append(f"ttl={ttl}")
        code, out, err = run([self.program, *arguments, *options], stdin)
        if code != 0:
            raise Failure(self.FAILURES.get(err.partition(":")[0], f"exit {code}"), err)
        return out

    def call_many(self, step, name, line):
        outcome = self.call(step, name, "/dev/stdin", stdin=line + "\n").removesuffix("\n").split("\t")[1]
        if outcome in self.FAILURES or (name != "get_many" and outcome != "ok"):
            raise Failure(self.FAILURES.get(outcome, outcome), "")
        return outcome

    def put(self, step, key, value):
        if step.is_batch():
            self.call_many(step, "put_many", f"{key}\t{value}")
        elif len(value) > 1024:
            self.call(step, "put_stdin", key, stdin=value)
        else:
            self.call(step, "put", key, value)

    def delete(self, step, key):
        if step.is_batch():
            self.call_many(step, "remove_many", key)
        else:
            self.call(step, "remove", key)

    def get(self, step, key):
        return self.call_many(step, "get_many", key) if step.is_batch() else self.call(step, "get", key)

    def all(self, step, key):
        if siblings := self.call(step, "get_all", key).splitlines():
            return siblings
        raise Failure("missing", "")

    def scan(self, step):
        return [line.split("\t") for line in self.call(step, "scan", "prefix=" + step.prefix).splitlines()]

    def expiry(self, step, key):
        printed = self.call(step, "get_expiry", key).strip()
        return None if printed == "(none)" else int(printed)

    def add(self, step, key, amount):
        return self.call(step, "add", key, amount).strip()

    def move(self, step, source, target):
        self.call(step, "transfer", source, target)

    def merge(self, step, key):
        self.call(step, "join", key)


def expiry_as_shown(expiry):
    if expiry is None:
        return "never"
    return "2051" if expiry == seconds(IN_2051) else f"{round((expiry - time.time()) / 3600)}h"


def perform(driver, step, operation, words):
    """Returns the step's result as the table writes it. Raises Failure."""
    def key(word):
        return UNUSUAL.get(word, step.prefix + word)

    match operation, *words:
        case "put", name, value:
            driver.put(step, key(name), UNUSUAL.get(value, value))
        case "del", name:
            driver.delete(step, key(name))
        case "move", source, target:
            driver.move(step, key(source), key(target))
        case "merge", name:
            driver.merge(step, key(name))
        case "get", name:
            return driver.get(step, key(name))
        case "all", name:
            return ",".join(sorted(driver.all(step, key(name))))
        case ["scan"]:
            return ",".join(sorted(f"{k.removeprefix(step.prefix)}={v}" for k, v in driver.scan(step)))
        case "expiry", name:
            return expiry_as_shown(driver.expiry(step, key(name)))
        case "add", name, amount:
            return driver.add(step, key(name), amount)
        case "await", name:
            deadline = time.monotonic() + 60
            while time.monotonic() < deadline:
                driver.get(step, key(name))
            return "still there"
        case _:
            raise ValueError(f"no such step: {operation} {words}")
    return "ok"


def parse_step(text):
    """Returns the operation, its arguments and its options."""
    operation, *words = text.split()
    count = {"scan": 0, "put": 2, "add": 2, "move": 2}.get(operation, 1)
    options = dict(word.partition("=")[::2] for word in words[count:])
    if unknown := options.keys() - set("save context if sibling siblings ttl expiry batch in".split()):
        raise ValueError(f"no such option: {unknown}")
    return operation, words[:count], options


def read_table(path):
    """Returns what each interface lacks, and the cases as (title, [(line number, step, outcomes)])."""
    lacks, cases = {}, []
    with open(path) as table:
        for number, line in enumerate(table, 1):
            if line.startswith("  "):
                text, *outcomes = re.split(r"  +", line.strip())
                outcomes *= len(KINDS) if len(outcomes) == 1 else 1
                cases[-1][1].append((number, text, dict(zip(KINDS, outcomes, strict=True))))
            elif " lacks: " in line:
                interface, _, *words = line.split()
                lacks[interface] = set(words)
            elif line.strip() and not line.startswith("#"):
                cases.append((line.strip(), []))
    return lacks, cases


def run_case(driver, lacks, kind, title, rows):
    """Returns a report on the first step that has another outcome, or None."""
    versions = {"<malformed>": Version("nonsense")}
    for number, text, outcomes in rows:
        if outcomes[kind] == "-":
            continue
        operation, words, options = parse_step(text)
        keyspace = f"{os.environ['KV_KEYSPACE']}-{kind}" + ("-" + options["in"] if "in" in options else "")
        step = Step(keyspace, f"case{rows[0][0]}:", options, versions)
        needs = {operation, *(name + "=" * bool(value) for name, value in options.items())}
        try:
            outcome, message = perform(Commands() if needs & lacks else driver, step, operation, words), ""
        except Failure as failure:
            outcome, message = failure.args
        expected, _, word = outcomes[kind].partition(":")
        if outcome != UNUSUAL.get(expected, expected) or word not in message:
            return (f"line {number}, {kind}: {title}\n"
                    f"  {text}: expected {outcomes[kind]}, but got {outcome[:200]!r} {message[:300].strip()}")
    return None


def main(table, interface, *arguments):
    driver = {"commands": Commands, "kv-http": Http, "kv::Db": Db}[interface](*arguments)
    lacks, cases = read_table(table)
    with ThreadPoolExecutor(4) as pool:
        runs = [pool.submit(run_case, driver, lacks.get(interface, set()), kind, *case)
                for case in cases for kind in KINDS]
    reports = [run.result() for run in runs if run.result()]
    print(*reports, f"{len(runs) - len(reports)} passed, {len(reports)} failed", sep="\n")
    return 1 if reports or not runs else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
