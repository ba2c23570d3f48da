"""A client of several gateways for tests that inject faults. The program's arguments are the addresses.

It appends a line to the file `progress` for each success. An error that no fault explains goes into
`faults`, and so does any error while the file `calm` exists from a command's beginning to its end.
"""

import itertools
import os
import sys

from resp import Connection

faults = []
progress = open("progress", "ab", buffering=0)


def calm_since():
    """Returns when the present calm period began, or None if there is none."""
    try:
        return os.stat("calm").st_mtime_ns
    except FileNotFoundError:
        return None


class FailoverClient:
    def __init__(self, number):
        self.addresses = itertools.islice(itertools.cycle(sys.argv[1:]), number, None)
        self.connection = None

    def call(self, *command):
        """Returns None if the outcome is unknown, and ("-", text) if it had no effect."""
        calm = calm_since()
        while self.connection is None:
            try:
                self.connection = Connection(next(self.addresses))
            except OSError:
                continue
        try:
            reply = self.connection.call(*command)
        except (OSError, EOFError):
            self.connection = None
            return None
        # EXEC repeats the error of a whole transaction for each of its commands.
        if command == ("EXEC",) and isinstance(reply[1], list) and any(kind == "-" for kind, _ in reply[1]):
            if len(set(reply[1])) > 1:
                faults.append(f"EXEC has failed in part: {reply[1]}")
            reply = reply[1][0]
        if reply[0] != "-":
            progress.write(b"\n")
        elif (not reply[1].startswith((b"UNKNOWN", b"TRYAGAIN", b"UNAVAILABLE"))
              or (calm and calm == calm_since())):
            faults.append(f"{command}: {reply[1]}")
        return None if reply[0] == "-" and reply[1].startswith(b"UNKNOWN") else reply
