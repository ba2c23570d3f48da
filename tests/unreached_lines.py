#!/usr/bin/env python3
"""Lists the lines of the data path that no program of a coverage build has run.

usage: tests/unreached_lines.py BUILD REPORT

It writes each such line to REPORT as FILE:LINE: TEXT, and prints a summary for each folder.
`scripts/test --only coverage` builds BUILD, runs the randomised stages, and then calls this.
Unit tests do not count, because a scripted test finds only the faults that its author has thought of.

Most unreached lines are reports, refusals of invalid requests, and parts that the simulator does not run.
To look for those that need a rare coincidence, run BUILD/tests/sim/kv_sim with more seeds or with --only
FAULT,…, and then this.
"""
import json
import subprocess
import sys
from collections import Counter, defaultdict
from pathlib import Path

PROJECT = Path(__file__).resolve().parent.parent
DATA_PATH = ("client", "gateway/redis/execution", "coordinator", "node", "repair", "storage")


def folder_of(source: Path) -> str | None:
    return next((name for name in DATA_PATH if source.is_relative_to(PROJECT / "libkv" / name)), None)


def count_runs(build: Path) -> dict[Path, Counter[int]]:
    """Adds up all objects, because each has its own copy of a header's functions."""
    runs: dict[Path, Counter[int]] = defaultdict(Counter)
    # The notes also exist for an object that no program has linked or run.
    for notes in sorted(build.rglob("*.gcno")):
        counted = subprocess.check_output(["gcov", "--json-format", "--stdout", notes],
                                          stderr=subprocess.DEVNULL)
        for file in json.loads(counted)["files"]:
            source = (build / file["file"]).resolve()
            if folder_of(source):
                for line in file["lines"]:
                    runs[source][line["line_number"]] += line["count"]
    return runs


def main(build: Path, report: Path) -> None:
    if not any(build.rglob("*.gcda")):
        sys.exit(f"unreached_lines: no program of {build} has run: use scripts/test --only coverage")
    lines: Counter[str | None] = Counter()
    unreached: Counter[str | None] = Counter()
    with report.open("w") as output:
        for source, counts in sorted(count_runs(build).items()):
            texts = source.read_text().splitlines()
            for number, count in sorted(counts.items()):
                text = texts[number - 1].strip()
                # gcov gives a closing brace the code that cleans up after an exception.
                if not text.strip("});"):
                    continue
                lines[folder_of(source)] += 1
                if count == 0:
                    unreached[folder_of(source)] += 1
                    print(f"{source.relative_to(PROJECT)}:{number}: {text}", file=output)
    for folder in DATA_PATH:
        print(f"{folder:24} {unreached[folder]:5} of {lines[folder]:5} lines not reached")
    print(f"They are listed in {report}.")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]))
