"""Delays the packets that are routed to the TUN device `delay`, for kernels without netem.

Each line of standard input replaces all delays, as a JSON list of [source, destination, seconds].
"""

import fcntl
import heapq
import itertools
import json
import os
import select
import socket
import struct
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


def main():
    # Its own session and priority keep it on time while the nodes use both cores.
    os.setsid()
    os.nice(-10)
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"delay", IFF_TUN | IFF_NO_PI))
    delays, held, numbers = {}, [], itertools.count()
    while True:
        readable, _, _ = select.select([0, device], [], [], max(0, held[0][0] - time.monotonic()) if held else None)
        if 0 in readable:
            if not (lines := os.read(0, 65536).splitlines()):
                return
            delays = {socket.inet_aton(a) + socket.inet_aton(b): seconds for a, b, seconds in json.loads(lines[-1])}
        now = time.monotonic()
        while device in readable:
            try:
                packet = os.read(device, 65536)
            except BlockingIOError:
                break
            heapq.heappush(held, (now + delays.get(packet[12:20], 0), next(numbers), packet))
        while held and held[0][0] <= now:
            os.write(device, heapq.heappop(held)[2])


if __name__ == "__main__":
    main()
