"""Types into an interactive bash on a pseudo-terminal, and checks how a locking command behaves there.

usage: lock_terminal.py SCENARIO LOCK

LOCK is the text in front of the locked command, such as `flock file` or `kv-lock job --`.
"""
import os
import pty
import select
import signal
import sys
import time

PROMPT = "ready> "
# The echo of a typed line must not match what its command prints.
ASKS = """sh -c 'echo na""me? >&2; read -r name </dev/tty; echo "hello $name"'"""


class Terminal:
    def __init__(self):
        self.seen = ""
        self.process, self.descriptor = pty.fork()
        if self.process == 0:
            for name in "INT QUIT HUP PIPE TSTP TTIN TTOU".split():
                signal.signal(signal.Signals["SIG" + name], signal.SIG_DFL)
            os.environ.update(PS1=PROMPT, HISTFILE="/dev/null", LC_ALL="C", TERM="dumb")
            os.execvp("bash", ["bash", "--norc", "--noediting", "-i", "-b"])
        self.type("", PROMPT)

    def type(self, keys, *expected):
        """Returns what appeared before the last expected text."""
        os.write(self.descriptor, keys.encode())
        deadline, before = time.monotonic() + 90, ""
        for text in expected:
            while text not in self.seen:
                left = max(deadline - time.monotonic(), 0)
                assert select.select([self.descriptor], [], [], left)[0], f"no {text!r} in {self.seen!r}"
                self.seen += os.read(self.descriptor, 4096).decode()
            before, self.seen = self.seen.split(text, 1)
        return before


def interrupt(lock):
    terminal = Terminal()
    for trap in ["", 'trap "exit 9" INT;']:
        with open("deploy", "w") as script:
            script.write(f"for host in 1 2; do {lock} bash -c '{trap} echo on $0; [ $0 = 2 ] ||"
                         " while :; do :; done' $host; done\n")
        terminal.type("bash deploy\n", "on 1")
        assert "on 2" not in terminal.type("\x03", PROMPT)
        terminal.type("echo code $?\n", "code 130", PROMPT)
    terminal.type(f"ulimit -c 0; {lock} {ASKS}\n", "name?")
    terminal.type("\x1c", "Quit", PROMPT)


def prompts(lock):
    terminal = Terminal()
    for line in [f"{lock} {ASKS}", f"{lock} {ASKS} | cat", f"true | {lock} {ASKS}", f"{lock} yes | {ASKS}"]:
        terminal.type(line + "\n", "name?")
        terminal.type("ann\n", "hello ann", PROMPT)


def job_control(lock):
    terminal = Terminal()
    terminal.type(f"{lock} {ASKS}\n", "name?")
    terminal.type("\x1a", "Stopped", PROMPT)
    terminal.type("sh while_suspended; echo code $?\n", "code 0", PROMPT)
    terminal.type("fg\nann\n", "hello ann", PROMPT)
    terminal.type("echo code $?\n", "code 0", PROMPT)
    # A job that reads the terminal in the background is stopped.
    terminal.type(f"{lock} {ASKS} &\n", "Stopped")
    terminal.type("fg\nbob\n", "hello bob", PROMPT)


def hangup(lock):
    terminal = Terminal()
    terminal.type(f"{lock} {ASKS}\n", "name?")
    os.close(terminal.descriptor)
    Terminal().type(f"{lock} echo fr''ee\n", "free", PROMPT)


def background_child(lock):
    terminal = Terminal()
    terminal.type(f"{lock} sh -c '(until [ -e go ]; do sleep .05; done; rm go) & echo be''gun' &\n", "begun")
    terminal.type(f"touch go; {lock} [ -e go ]; echo code $?\n", "code 1", PROMPT)


if __name__ == "__main__":
    globals()[sys.argv[1]](sys.argv[2])
