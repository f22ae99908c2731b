"""fix: a small FIX client and a cluster with FIX ports, for the tests. Shares no code with the product."""

import base64
import datetime
import itertools
import socket
import time

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from castle import Cluster, free_ports

SOH = "\x01"


class FIXCluster(Cluster):
    """A cluster whose nodes listen on `fix_ports` and `market_ports`."""

    def __init__(self, **options):
        super().__init__(**options)
        self.fix_ports, self.market_ports = free_ports(self.count), free_ports(self.count)

    def arguments(self, node, **changes):
        ports = {
            "--fix-listen": f"127.0.0.1:{self.fix_ports[node]}",
            "--fix-market-listen": f"127.0.0.1:{self.market_ports[node]}"}
        return super().arguments(node, **{**ports, **changes})


class Key:
    """A new Ed25519 API key of an account. `terms` are further fields of the admin request."""

    def __init__(self, cluster, account, **terms):
        self.cluster = cluster
        self.private = Ed25519PrivateKey.generate()
        public = self.private.public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        body = {"account": account, "publicKey": public.decode(), "permissions": ["trade"], **terms}
        self.api_key = cluster.admin("POST", "/admin/v1/keys", body, cluster.alive()[0])["apiKey"]


def timestamp(seconds_ago=0):
    moment = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=seconds_ago)
    return moment.strftime("%Y%m%d-%H:%M:%S.%f")


def frame(body):
    """Adds BeginString, BodyLength and CheckSum to fields that each end with '|'."""
    raw = body.replace("|", SOH).encode()
    raw = f"8=FIX.4.4{SOH}9={len(raw)}{SOH}".encode() + raw
    return raw + f"10={sum(raw) % 256:03}{SOH}".encode()


class Message:
    """A received message. `message[tag]` is the first value of a tag, or None."""

    def __init__(self, raw):
        self.text = raw.decode().replace(SOH, "|")
        self.pairs = [(int(tag), value) for tag, _, value in (f.partition("=") for f in raw.decode().split(SOH)[:-1])]
        self.first = dict(reversed(self.pairs))

    def __getitem__(self, tag):
        return self.first.get(tag)

    def __repr__(self):
        return self.text

    def all(self, tag):
        return [value for own, value in self.pairs if own == tag]

    def entries(self, first):
        """The entries of the repeating group whose entries start with the tag `first`."""
        found = []
        for tag, value in self.pairs:
            if tag == first:
                found.append({})
            if found:
                found[-1][tag] = value
        return found

    def body(self):
        """The fields that do not depend on the session."""
        return [pair for pair in self.pairs if pair[0] not in (9, 10, 34, 52, 56)]

    def has(self, fields):
        """Checks fields that are written as '35=8|150=0'. An empty value means that the tag is absent."""
        for tag, _, value in (field.partition("=") for field in fields.split("|")):
            assert self[int(tag)] == (value or None), f"{tag} is not {value or 'absent'} in {self}"
        return self


class Session:
    """A connection. Checks the framing and the sequence number of everything that it receives."""

    def __init__(self, key, node=0, market=False, name="TEST", receive_buffer=None):
        cluster = key.cluster
        self.key, self.name = key, name
        self.socket = socket.socket()
        if receive_buffer:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.settimeout(30)
        self.socket.connect(("127.0.0.1", (cluster.market_ports if market else cluster.fix_ports)[node]))
        if cluster.tls:
            self.socket = cluster.tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.sent, self.received = itertools.count(1), itertools.count(1)
        self.buffer = b""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def message(self, kind, fields="", seconds_ago=0):
        """The next message's bytes. `fields` are written as '11=a|38=1'."""
        header = f"35={kind}|49={self.name}|56=SPOT|34={next(self.sent)}|52={timestamp(seconds_ago)}|"
        return frame(header + (fields + "|" if fields else ""))

    def send(self, kind, fields=""):
        self.socket.sendall(self.message(kind, fields))

    def ask(self, kind, fields=""):
        self.send(kind, fields)
        return self.read()

    def send_logon(self, fields="", interval=30, seconds_ago=0):
        number, sent = next(self.sent), timestamp(seconds_ago)
        signed = self.key.private.sign(SOH.join(["A", self.name, "SPOT", str(number), sent]).encode())
        self.socket.sendall(frame(
            f"35=A|49={self.name}|56=SPOT|34={number}|52={sent}|98=0|108={interval}|141=Y|25035=2|"
            f"553={self.key.api_key}|95=88|96={base64.b64encode(signed).decode()}|" + (fields + "|" if fields else "")))

    def log_on(self, fields="", **options):
        self.send_logon(fields, **options)
        self.logon = self.read().has("35=A")
        return self

    def read_any(self):
        """The next message, or None once the connection has closed."""
        while (end := self.buffer.find(b"\x0110=")) < 0 or len(self.buffer) < end + 8:
            try:
                more = self.socket.recv(65536)
            except ConnectionResetError:
                more = b""
            if not more:
                return None
            self.buffer += more
        raw, self.buffer = self.buffer[:end + 8], self.buffer[end + 8:]
        message = Message(raw)
        assert raw == frame(message.text.split("|", 2)[2][:-7]), message
        return message.has(f"49=SPOT|34={next(self.received)}")

    def read(self):
        """The next message other than a periodic heartbeat. Answers a TestRequest."""
        deadline = time.monotonic() + 60
        while message := self.read_any():
            assert time.monotonic() < deadline, "only heartbeats arrived for a minute"
            if message[35] == "1":
                self.send("0", f"112={message[112]}")
            elif message[35] != "0" or message[112]:
                break
        return message

    def take(self, count):
        return [self.read() for _ in range(count)]

    def rest(self):
        """All messages until the connection closes."""
        return list(iter(self.read_any, None))

    def settle(self):
        """The messages before the answer to a new LimitQuery, which follows the reports of earlier requests."""
        self.send("XLQ", "6136=settle")
        return list(itertools.takewhile(lambda message: message[35] != "XLR", iter(self.read, None)))
