"""The WebSocket and FIX clients of a sequence."""

import base64
import hmac

import fix
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from raw_socket import RawSocket, frame

from .clients import BODY_BYTES, TOO_LARGE, Staff, window
from .sequence import Unavailable, parse
from .tables import EQUIVALENTS
from .values import ID, INT64, plain
from .venue import HANG_SECONDS


class SigningKey:
    """An account's new Ed25519 API key."""

    def __init__(self, s, account):
        self.cluster, self.private = s.venue, Ed25519PrivateKey.from_private_bytes(s.randbytes(32))
        public = self.private.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
        self.api_key = Staff(s)(
            "POST keys", account=account, publicKey=public, label=s.text(64), addresses=s.allowlist(),
            until=INT64)["apiKey"]


class Streams:
    """A WebSocket connection. It parses every message, and notes which streams have sent one."""

    api = "control"

    def __init__(self, s, path):
        self.s, self.heard = s, set()
        self.socket = s.cleanup.enter_context(RawSocket(s.venue.client_ports[s.node], path, **s.headers()))
        if self.socket.status != 101:
            raise Unavailable(self.socket.head)
        self.socket.socket.settimeout(HANG_SECONDS)

    def __call__(self, method, /, **fields):
        return self.s.request(f"{self.api} {method}", fields, lambda *arguments: self.send(method, *arguments))

    def send(self, method, fields, values):
        text = values.json({"id": values.one(INT64, values.text(36, ID)), "method": method, **fields}).encode()
        if len(text) > BODY_BYTES:
            return TOO_LARGE
        self.socket.send(frame(0x81, text))
        while "id" not in (message := self.read()):
            if "stream" in message:
                self.heard.add(message["stream"])
        if "error" in message:
            return message.get("status", 400), message["error"]
        return 200, message["result"]

    def read(self):
        while (received := self.socket.read())[0] == 0x89:
            self.socket.send(frame(0x8A, received[1]))
        if received[0] != 0x81:
            raise Unavailable(f"the node closed the WebSocket: {received}")
        return parse(received[1])


class WebSocketAPI(Streams):
    """Accepts a method, or the REST route with the same parameters."""

    api = "ws"

    def __init__(self, s, key):
        super().__init__(s, "/ws-api/v3" + s.one("", "?timeUnit=MICROSECOND&returnRateLimits=false"))
        self.key = key
        self.signed = {"session.logon", "userDataStream.subscribe.signature"}
        self.signed.update(map(EQUIVALENTS.get, s.venue.signed_routes))

    def __call__(self, row, /, **fields):
        return super().__call__(EQUIVALENTS.get(row, row), **fields)

    def send(self, method, fields, values):
        params = self.sign(fields) if method in self.signed else fields
        return super().send(method, {"id": values.one(INT64, values.text(40)), "params": params}, values)

    def sign(self, fields):
        is_hmac = isinstance(self.key, dict)
        fields = {name: plain(value) if isinstance(value, list) else value for name, value in fields.items()}
        fields |= {**window(), "apiKey": self.key["apiKey"] if is_hmac else self.key.api_key}
        text = "&".join(f"{name}={plain(fields[name])}" for name in sorted(fields)).encode()
        if is_hmac:
            return fields | {"signature": hmac.digest(self.key["secretKey"].encode(), text, "sha256").hex()}
        return fields | {"signature": base64.b64encode(self.key.private.sign(text)).decode()}


class FIX:
    """A session. `fields` maps tags to values, and the count tag of a repeating group to a list of entries."""

    api = "fix"
    BYTES = 8000
    # The HTTP status of the error codes that are not plain rejections.
    STATUS = {-1000: 500, -1001: 503, -1007: 503, -1008: 503, -1180: 503}

    def __init__(self, s, key, logon, market=False):
        self.s, self.session = s, s.cleanup.enter_context(fix.Session(key, s.node, market, s.text(8, ID)))
        self.session.socket.settimeout(HANG_SECONDS)
        # A rejected Logon ends the connection.
        with s.unmutated():
            self("A", {25000: 60_000, **logon})

    def __call__(self, kind, fields=None):
        return self.s.request(f"fix {kind}", fields or {}, lambda fields, _: self.send(kind, self.encode(fields)))

    def encode(self, fields):
        return "|".join(
            "|".join([f"{tag}={len(value)}", *map(self.encode, value)]) if isinstance(value, list)
            else f"{tag}={str(value).replace('|', '!')}" for tag, value in fields.items())

    def send(self, kind, text):
        if len(text.encode()) > self.BYTES:
            return TOO_LARGE
        if kind == "A":
            self.session.send_logon(text, interval=60)
        else:
            self.session.send(kind, text)
        if kind in ("A", "5"):
            return self.read_until(lambda message: message[35] in (kind, "3"))
        # Some requests have no response. That of a LimitQuery follows all responses to earlier requests.
        self.session.send("XLQ", "6136=last")
        return self.read_until(lambda message: message[6136] == "last")

    def read_until(self, is_last):
        """Returns the status and the first error of the next messages."""
        result = 200, {}
        while message := self.session.read():
            if message[25016]:
                code = int(message[25016])
                error = self.STATUS.get(code, 400), {"code": code, "msg": message.text}
                if error[0] >= 500:
                    return error
                result = error if result[0] == 200 else result
            if is_last(message):
                return result
            if message[35] == "5":
                break
        raise Unavailable(f"the node ended the FIX session: {message}")
