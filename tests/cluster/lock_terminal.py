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
from pathlib import Path

PROMPT = "ready> "
# The echo of a typed line must not match what its command prints.
ASKS = """sh -c 'echo $$ >asker; echo na""me? >&2; read -r name </dev/tty; echo "hello $name"'"""
COUNTS_SIGNALS = """
import signal
awaited = {signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, awaited)
print("begun")
while signal.sigwait(awaited) == signal.SIGUSR1:
    print("got SIGUSR1")
print("got SIGUSR2")
"""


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
    # The shell waits only for its own child. Until the command has stopped, it can still take a typed byte.
    while "(stopped)" not in Path(f"/proc/{int(Path('asker').read_text())}/status").read_text():
        time.sleep(0.01)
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
    with open("child", "w") as script:
        script.write("while kill -0 $1 2>/dev/null; do sleep .05; done\n"
                     f"{lock.replace(' ', ' -n -E 77 ', 1)} true; echo code $?\n")
    Terminal().type(f"{lock} sh -c 'sh child $$ &'\n", "code 77")


def group_signal(lock):
    with open("counts.py", "w") as script:
        script.write(COUNTS_SIGNALS)
    terminal = Terminal()
    terminal.type(f"{lock} {sys.executable} counts.py &\n", "begun")
    terminal.type("kill -USR1 %1\n", "got SIGUSR1")
    # kv-lock forwards signals in order, so a duplicate would come before this one. flock has died by now.
    target = "-$!" if lock.startswith("flock") else "$!"
    assert "got" not in terminal.type(f"kill -USR2 -- {target}\n", "got SIGUSR2")


if __name__ == "__main__":
    globals()[sys.argv[1]](sys.argv[2])
