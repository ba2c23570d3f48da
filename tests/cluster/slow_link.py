#!/usr/bin/env python3
"""A slow link with a delay, between two TAP devices that it creates. It needs no netem.

usage: slow_link.py NEAR FAR SETTINGS COUNTER

SETTINGS is a file with the bits per second and the milliseconds of each direction; it is read again
every tenth of a second. COUNTER gets the bytes that were carried to FAR and from it, and then the
settings in force.
"""

import collections
import errno
import fcntl
import os
import select
import struct
import sys
import time
from pathlib import Path

TUNSETIFF = 0x400454CA
TAP_WITHOUT_HEADER = 0x1002
# As in a router, a packet that would wait longer is dropped.
QUEUE_SECONDS = 0.3


def open_tap(name: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH", name.encode(), TAP_WITHOUT_HEADER))
    return tap


class Direction:
    def __init__(self, source: int, target: int) -> None:
        self.source = source
        self.target = target
        self.free_at = 0.0
        self.carried = 0
        self.packets: collections.deque[tuple[float, bytes]] = collections.deque()

    def take(self, bits_per_second: float, delay: float) -> None:
        packet = os.read(self.source, 65536)
        now = time.monotonic()
        if self.free_at - now > QUEUE_SECONDS:
            return
        self.free_at = max(self.free_at, now) + 8 * len(packet) / bits_per_second
        self.packets.append((self.free_at + delay, packet))

    def deliver(self) -> float:
        """Returns the seconds until the next packet is due."""
        while self.packets and self.packets[0][0] <= time.monotonic():
            packet = self.packets.popleft()[1]
            self.carried += len(packet)
            try:
                os.write(self.target, packet)
            except OSError:
                pass  # The device is down.
        return max(self.packets[0][0] - time.monotonic(), 0) if self.packets else 0.1


def main(near_name: str, far_name: str, settings: str, counter: str) -> None:
    near, far = open_tap(near_name), open_tap(far_name)
    directions = [Direction(near, far), Direction(far, near)]
    read_at = 0.0
    while True:
        if time.monotonic() >= read_at:
            read_at = time.monotonic() + 0.1
            in_force = Path(settings).read_text()
            rate, milliseconds = map(float, in_force.split())
            Path(counter + ".new").write_text(f"{directions[0].carried} {directions[1].carried} {in_force}")
            os.rename(counter + ".new", counter)
        wait = min(direction.deliver() for direction in directions)
        ready = select.select([near, far], [], [], wait)[0]
        for direction in directions:
            if direction.source in ready:
                direction.take(rate, milliseconds / 1000)


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except OSError as error:
        if error.errno != errno.EBADFD:  # A device has gone with its namespace.
            raise
