"""Extracts the examples from the manual, for man_examples.bash.

usage: man_examples.py DIRECTORY

An example is a literal block that has a shell prompt, or that is in the section EXAMPLES of a command or
daemon. Its name is its page and a checksum of its text, such as kv-get:0123ab. It gets a directory of that
name, with the files `text`, and N.command and N.shown for each command, from 1.
"""
import hashlib
import re
import subprocess
import sys
from pathlib import Path

MANUAL = Path(__file__).resolve().parents[2] / "man"
PROMPT = re.compile(r"\w*[$#] ")


def blocks(page):
    """Yields the section and the lines of each literal block."""
    source = subprocess.check_output([MANUAL / "render", "--source", page], text=True)
    section, lines = "", None
    for line in source.splitlines():
        if line.strip() == "```" and lines is None:
            indentation, lines = line.index("`"), []
        elif line.strip() == "```":
            yield section, lines
            lines = None
        elif lines is not None:
            lines.append(re.sub(r"\\(.)", r"\1", line[indentation:]))
        elif line.startswith("# "):
            section = line[2:]


def commands(lines):
    """Returns the lines of each command and of its output. Indented lines continue a command."""
    found, terminator = [], None
    for line in lines:
        if terminator:
            found[-1][0].append(line)
            terminator = None if line == terminator else terminator
        elif prompt := PROMPT.match(line):
            found.append(([line[prompt.end():]], []))
            if here_document := re.search(r"(?<!<)<<'?(\w+)", line):
                terminator = here_document[1]
        elif not found:
            return [(lines, [])]
        else:
            command, shown = found[-1]
            (command if line.startswith(" ") and not shown else shown).append(line)
    return found


def text_of(lines):
    return "".join(line + "\n" for line in lines)


def main(directory):
    for page in MANUAL.glob("*.scd"):
        name, number, _ = page.name.rsplit(".", 2)
        for section, lines in blocks(page):
            if not any(map(PROMPT.match, lines)) and (section != "EXAMPLES" or number not in "18"):
                continue
            example = Path(directory, f"{name}:{hashlib.sha256(text_of(lines).encode()).hexdigest()[:6]}")
            example.mkdir(parents=True)
            (example / "text").write_text(text_of(lines))
            for position, (command, shown) in enumerate(commands(lines), 1):
                (example / f"{position}.command").write_text(text_of(command))
                (example / f"{position}.shown").write_text(text_of(shown))


if __name__ == "__main__":
    main(*sys.argv[1:])
