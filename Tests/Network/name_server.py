"""The hosts' name server, which can fail for single names."""

import contextlib
import re
import socket
import struct
import threading

SILENT, UNKNOWN = "silent", "unknown"


def name(host):
    return f"host{host}.castle.test"


class NameServer(contextlib.AbstractContextManager):
    """`faults` maps a host to SILENT, UNKNOWN or a wrong address."""

    def __init__(self, address, resolve):
        self.resolve, self.faults = resolve, {}
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def __exit__(self, *_):
        self.socket.close()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                query, sender = self.socket.recvfrom(512)
                if response := self.respond(query):
                    self.socket.sendto(response, sender)

    def respond(self, query):
        question = query[12:query.index(0, 12) + 5]
        found = re.fullmatch(rb".host(\d)\x06castle\x04test\0\0(.)\0\x01", question, re.S)
        address = self.faults.get(int(found[1]), self.resolve(int(found[1]))) if found else UNKNOWN
        if address == SILENT:
            return None
        has_record = address != UNKNOWN and found[2] == b"\x01"
        head = query[:2] + struct.pack("!5H", 0x8183 if address == UNKNOWN else 0x8180, 1, has_record, 0, 0)
        record = struct.pack("!3HIH", 0xC00C, 1, 1, 1, 4) + socket.inet_aton(address) if has_record else b""
        return head + question + record
