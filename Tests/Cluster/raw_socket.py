"""A WebSocket client that may break every rule: frames as bytes, and what came back."""

import contextlib
import hashlib
import hmac
import json
import os
import socket
import struct
import time

KEY = "dGhlIHNhbXBsZSBub25jZQ=="
HANDSHAKE = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": KEY}


def frame(first, payload=b"", masked=True):
    """One frame; `first` is its first byte: 0x81 a whole text, 0x88 a close."""
    bit = 0x80 if masked else 0
    if len(payload) < 126:
        length = bytes([bit | len(payload)])
    elif len(payload) < 65536:
        length = bytes([bit | 126]) + struct.pack(">H", len(payload))
    else:
        length = bytes([bit | 127]) + struct.pack(">Q", len(payload))
    if not masked:
        return bytes([first]) + length + payload
    mask = os.urandom(4)
    return bytes([first]) + length + mask + bytes(b ^ mask[i % 4] for i, b in enumerate(payload))


class RawSocket(contextlib.AbstractContextManager):
    """One connection."""

    def __init__(self, port, path="/ws-api/v3", method="GET", then=b"", link=None, **headers):
        """`link` is a connected socket to use instead of a new one."""
        self.socket = link or socket.create_connection(("127.0.0.1", port), timeout=15)
        lines = {"Host": "x", **HANDSHAKE, **{name.replace("_", "-"): value for name, value in headers.items()}}
        head = "".join(f"{name}: {value}\r\n" for name, value in lines.items())
        self.socket.sendall(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + then)
        self.buffer = b""
        while b"\r\n\r\n" not in self.buffer:
            self.fill()
        head, self.buffer = self.buffer.split(b"\r\n\r\n", 1)
        self.head = head.decode()
        self.status = int(self.head.split()[1])

    def __exit__(self, *_):
        self.socket.close()

    def fill(self):
        more = self.socket.recv(65536)
        if not more:
            raise EOFError
        self.buffer += more

    def take(self, count):
        while len(self.buffer) < count:
            self.fill()
        taken, self.buffer = self.buffer[:count], self.buffer[count:]
        return taken

    def send(self, data):
        self.socket.sendall(data)

    def ask(self, method, number=1, **params):
        self.send(frame(0x81, json.dumps({"id": number, "method": method, "params": params}).encode()))

    def market(self, method, *names):
        """A message of the market streams, and the answer to it, which is the next message."""
        self.send(frame(0x81, json.dumps({"id": 1, "method": method, "params": names}).encode()))
        return self.answer()

    def read(self):
        """The next frame: its first byte and its payload."""
        first, length = self.take(2)
        if length == 126:
            length, = struct.unpack(">H", self.take(2))
        elif length == 127:
            length, = struct.unpack(">Q", self.take(8))
        return first, self.take(length)

    def answer(self):
        """The next text message; pings are passed over."""
        while True:
            first, payload = self.read()
            if first == 0x81:
                return json.loads(payload)
            assert first == 0x89, (first, payload)

    def end(self):
        """Returns the code of the server's close frame. Raises TimeoutError unless the server also closes TCP."""
        while True:
            first, payload = self.read()
            if first == 0x88:
                break
        with contextlib.suppress(EOFError, ConnectionError):
            while True:
                self.fill()
        return int.from_bytes(payload[:2], "big")


def signed(customer, **params):
    """The parameters of a request of the WebSocket API, signed by a customer."""
    params = {"apiKey": customer.key, "timestamp": int(time.time() * 1000), **params}
    text = "&".join(f"{name}={params[name]}" for name in sorted(params))
    return {**params, "signature": hmac.new(customer.secret.encode(), text.encode(), hashlib.sha256).hexdigest()}
