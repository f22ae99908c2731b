"""TLS: of the ports for clients and administration, and among the nodes. Certificates are made by `openssl` here."""

import contextlib
import hmac
import itertools
import json
import os
import select
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import threading
import time

import pytest

from castle import Cluster, KeptConnection, connection_to, exchange, free_ports, until
from object_store import ObjectStore, stand_in
from raw_socket import HANDSHAKE, frame
from test_exctl import DONE, exctl
from test_handover import Crowd
from test_refusals import one_line, run

HEAVY = ["--request-weight-per-minute", "10000000"]


def openssl(*arguments):
    done = subprocess.run(["openssl", *map(str, arguments)], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


class Issuer:
    """Whoever signs the nodes' certificates, and whom clients trust."""

    def __init__(self, folder):
        self.folder = folder
        self.certificate, self.key = folder / "ca.pem", folder / "ca.key"
        self.numbers = itertools.count()
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 30,
                "-subj", "/CN=issuer", "-keyout", self.key, "-out", self.certificate)

    def issue(self, certificate, key, kind=("ec", "-pkeyopt", "ec_paramgen_curve:P-256"), days=30,
              names="IP:127.0.0.1,DNS:localhost"):
        """Writes a pair for 127.0.0.1 over these files, one after the other, as tools that renew do."""
        new = certificate.parent / f"new{next(self.numbers)}"
        request, signed, secret = (new.with_suffix(end) for end in (".csr", ".pem", ".key"))
        openssl("req", "-newkey", *kind, "-nodes", "-subj", "/CN=node", "-addext",
                f"subjectAltName={names}", "-keyout", secret, "-out", request)
        openssl("x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self.key, "-CAcreateserial",
                "-days", days, "-copy_extensions", "copy", "-out", signed)
        secret.chmod(0o600)
        signed.replace(certificate)
        time.sleep(0.01)
        secret.replace(key)

    def trust(self, lowest=ssl.TLSVersion.TLSv1_2, highest=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile=self.certificate)
        context.minimum_version, context.maximum_version = lowest, highest
        return context


def secure(issuer, **options):
    """A cluster whose ports speak TLS, not started yet. Its files have the suffixes of their flags."""
    cluster = Cluster(**options)
    cluster.certificate, cluster.key = cluster.folder / "tls.pem", cluster.folder / "tls.key"
    issuer.issue(cluster.certificate, cluster.key)
    cluster.extra += ["--tls-certificate", str(cluster.certificate), "--tls-key", str(cluster.key)]
    cluster.tls = issuer.trust()
    return cluster


@pytest.fixture(scope="module")
def issuer(tmp_path_factory):
    return Issuer(tmp_path_factory.mktemp("issuer"))


@pytest.fixture(scope="module")
def single(issuer):
    with secure(issuer, nodes=1, extra=["--trusted-proxies", "127.0.0.9"]) as cluster:
        yield cluster


def serial(port, context):
    """The number of the certificate that a new connection is shown."""
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port)), server_hostname="127.0.0.1") as s:
        return s.getpeercert()["serialNumber"]


# -- clients


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_clients_come_by_tls_1_2_and_1_3(single, issuer, version):
    context = issuer.trust(version, version)
    context.set_alpn_protocols(["h2", "http/1.1"])
    for port, path in [(single.client_ports[0], "/api/v3/ping"), (single.admin_ports[0], "/health/ready")]:
        connection = connection_to(port, tls=context)
        connection.request("GET", path)
        assert connection.getresponse().status == 200
        assert connection.sock.version() == version.name.replace("v1_", "v1.")
        assert connection.sock.selected_alpn_protocol() == "http/1.1"
        connection.close()


def test_earlier_versions_are_refused(single, issuer):
    context = issuer.trust(ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    with pytest.raises(ssl.SSLError, match="(?i)protocol.version"):
        serial(single.client_ports[0], context)


def test_orders_and_queries_go_over_one_connection(single):
    buyer = single.customer("orders", USDT=1_000_000)
    kept = KeptConnection(buyer, 0)
    for i in range(20):
        kept.order(symbol="BTCUSDT", side="BUY", type="LIMIT", timeInForce="GTC", quantity="0.001",
                   price="20000.00", newClientOrderId=f"kept-{i}")
    kept.close()
    assert len(buyer.orders("BTCUSDT")) == 20
    # Larger than one record of TLS.
    assert len(json.dumps(single.public("/api/v3/exchangeInfo"))) > 1000


def test_who_speaks_plain_http_there_is_told(single):
    for port in (single.client_ports[0], single.admin_ports[0]):
        status, _, body = exchange(port, "GET", "/api/v3/ping")
        assert status == 400 and "https://" in body["msg"]
    with socket.create_connection(("127.0.0.1", single.client_ports[0]), timeout=5) as s:
        s.sendall(b"\x16\x03\x01\x00\x05hello")
        while s.recv(4096):
            pass
    assert single.public("/api/v3/ping") == {}


def test_a_websocket_over_tls(single, issuer):
    head = "".join(f"{name}: {value}\r\n" for name, value in {"Host": "x", **HANDSHAKE}.items())
    context = issuer.trust()
    with context.wrap_socket(
            socket.create_connection(("127.0.0.1", single.client_ports[0]), timeout=10),
            server_hostname="127.0.0.1") as s:
        # The first message comes in one record with the request.
        question = json.dumps({"id": 7, "method": "time"}).encode()
        s.sendall(f"GET /ws-api/v3 HTTP/1.1\r\n{head}\r\n".encode() + frame(0x81, question))
        received = b""
        while b"serverTime" not in received:
            more = s.recv(65536)
            assert more, received
            received += more
        assert received.startswith(b"HTTP/1.1 101")


def test_a_proxy_header_stands_before_tls(single, issuer):
    plain = socket.create_connection(
        ("127.0.0.1", single.client_ports[0]), timeout=10, source_address=("127.0.0.9", 0))
    plain.sendall(f"PROXY TCP4 10.1.2.3 127.0.0.1 4000 {single.client_ports[0]}\r\n".encode())
    with issuer.trust().wrap_socket(plain, server_hostname="127.0.0.1") as s:
        s.sendall(b"GET /api/v3/ping HTTP/1.1\r\nHost: x\r\n\r\n")
        assert s.recv(4096).startswith(b"HTTP/1.1 200")


PROXY_2 = b"\r\n\r\n\0\r\nQUIT\n"


@pytest.mark.parametrize("header", [
    b"", b"PROXY TCP4 10.1.2.3 127.0.0.1 4000 7081\r\n", PROXY_2 + b"\x20\0\0\0",
    PROXY_2 + b"\x21\x11\0\x0c" + bytes([10, 1, 2, 3, 127, 0, 0, 1, 15, 160, 27, 169])])
def test_the_admin_port_takes_a_proxy_header_from_a_trusted_balancer(single, issuer, header):
    plain = socket.create_connection(("127.0.0.1", single.admin_ports[0]), timeout=10, source_address=("127.0.0.9", 0))
    plain.sendall(header)
    with issuer.trust().wrap_socket(plain, server_hostname="127.0.0.1") as s:
        s.sendall(b"GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n")
        assert s.recv(4096).startswith(b"HTTP/1.1 200")
    if header:
        with socket.create_connection(("127.0.0.1", single.admin_ports[0]), timeout=10) as stranger:
            stranger.sendall(header)
            assert stranger.recv(4096).startswith(b"HTTP/1.1 400")


def test_connections_that_never_finish_their_handshake_keep_nobody_out(single):
    silent = [socket.create_connection(("127.0.0.1", single.client_ports[0])) for _ in range(300)]
    for s in silent[::2]:
        s.sendall(b"\x16\x03\x01\x02\x00\x01")
    assert single.public("/api/v3/ping") == {}
    for s in silent:
        s.close()


def test_exctl_over_https(single, issuer, tmp_path):
    urls = f"https://127.0.0.1:{single.admin_ports[0]}"
    code, out, err = exctl(single, "status", "--ca", str(issuer.certificate), "-o", "json", urls=urls)
    assert code == DONE, err
    assert json.loads(out)[0]["ready"]
    code, _, err = exctl(single, "account", "list", urls=urls)
    assert code == 2 and "certificate" in err and "--ca" in err, err
    code, _, err = exctl(single, "account", "list", urls=urls.replace("https", "http"))
    assert code != DONE and "https://" in err, err
    (tmp_path / "empty.pem").write_text("")
    code, _, err = exctl(single, "account", "list", "--ca", str(tmp_path / "empty.pem"), urls=urls)
    assert code != DONE and "empty.pem" in err, err


def test_exctl_explains_a_certificate_for_another_name(single, issuer, tmp_path):
    pair = (tmp_path / "other.pem", tmp_path / "other.key")
    issuer.issue(*pair, names="DNS:node.example")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*pair)
    with stand_in(lambda request: (200, b"[]"), context) as url:
        code, _, err = exctl(single, "account", "list", "--ca", str(issuer.certificate), urls=url)
    assert code == 2 and "does not match the name '127.0.0.1'" in err and "reissue" in err, err
    assert "--ca" not in err


def test_events_go_into_a_bucket_over_tls(single, issuer, monkeypatch, tmp_path):
    pair = (tmp_path / "store.pem", tmp_path / "store.key")
    issuer.issue(*pair)
    monkeypatch.setenv("AWS_CA_BUNDLE", str(issuer.certificate))
    with ObjectStore(*pair) as store:
        for name, value in store.variables().items():
            monkeypatch.setenv(name, value)
        urls = f"https://127.0.0.1:{single.admin_ports[0]}"
        code, _, err = exctl(single, "events", "export", "--to", "s3://venue/castle", "--ca",
                             str(issuer.certificate), urls=urls)
        assert code == DONE, err
        assert len(store.keys("venue")) >= 2


# -- certificates


def test_what_cannot_be_served_with_is_refused_at_start(issuer, tmp_path):
    cluster = secure(issuer, nodes=1)
    certificate, key = cluster.certificate, cluster.key
    other = tmp_path / "other.key"
    issuer.issue(tmp_path / "other.pem", other)
    readable = tmp_path / "readable.key"
    shutil.copy(key, readable)
    readable.chmod(0o644)
    for changes, words in [
        ({"--tls-key": other}, "does not belong"),
        ({"--tls-key": readable}, "0600"),
        ({"--tls-key": tmp_path / "none.key"}, "none.key"),
        ({"--tls-certificate": key, "--tls-key": key}, "no certificate"),
        ({"--tls-key": certificate}, "0600" if certificate.stat().st_mode & 0o77 else "no private key"),
    ]:
        flags = {"--tls-certificate": certificate, "--tls-key": key, **changes}
        kept, cluster.extra = cluster.extra, []
        code, text = run(cluster.arguments(0, **flags))
        cluster.extra = kept
        assert code == 1 and one_line(text) and words in text, text
    cluster.extra = []
    code, text = run(cluster.arguments(0, **{"--tls-certificate": certificate}))
    assert code == 1 and one_line(text) and "--tls-key" in text, text
    code, text = run(cluster.arguments(0, **{"--public-url": "castle.example/shop"}))
    assert code == 1 and one_line(text) and "--public-url" in text, text
    # The node has made nothing.
    assert not (cluster.folder / "node1").exists()


def test_a_new_certificate_is_taken_under_load_and_nobody_notices(issuer):
    with secure(issuer, extra=HEAVY) as cluster:
        port, context = cluster.client_ports[0], issuer.trust()
        first = serial(port, context)
        crowd = Crowd(cluster)
        with crowd:
            for kind in [("rsa:2048",), ("ec", "-pkeyopt", "ec_paramgen_curve:P-384")]:
                before = serial(port, context)
                issuer.issue(cluster.certificate, cluster.key, kind)
                until(30, "the new certificate is not used", lambda: serial(port, context) != before)
            cluster.processes[1].send_signal(signal.SIGHUP)
            time.sleep(0.5)
            second = serial(port, context)
        assert crowd.troubles() == []
        assert first != second and cluster.alive() == [0, 1, 2]
        end = cluster.metrics(0)["castle_tls_certificate_end_seconds"]
        assert 29 * 86400 < end - time.time() < 31 * 86400

        # One that cannot be used changes nothing, and says so once.
        for write, words in [
            (lambda: issuer.issue(cluster.certificate, cluster.folder / "elsewhere.key"), "does not belong"),
            (lambda: cluster.key.write_text("nonsense"), "no private key"),
            (lambda: issuer.issue(cluster.certificate, cluster.key, days=-1), "expired on"),
        ]:
            write()
            until(30, "nobody complains", lambda words=words: words in cluster.log(0))
            assert cluster.metrics(0)["castle_tls_certificate_refused"] == 1
            assert serial(port, context) == second
        time.sleep(2.5)
        assert cluster.log(0).count("stays in use") == 3
        issuer.issue(cluster.certificate, cluster.key)
        until(30, "the repaired pair is not used", lambda: serial(port, context) != second)
        until(30, "it stays refused", lambda: cluster.metrics(0)["castle_tls_certificate_refused"] == 0)


# -- peers


def test_the_nodes_speak_tls_1_3_and_go_on_when_the_leader_dies():
    with Cluster(extra=HEAVY) as cluster:
        for node, other in itertools.permutations(range(3), 2):
            cluster.wait_log(node, f"connected to node {other + 1} by TLS")
        with caller(cluster.peer_ports[0], ssl.TLSVersion.TLSv1_3) as s:
            assert s.version() == "TLSv1.3"
        with pytest.raises(ssl.SSLError):
            caller(cluster.peer_ports[0], ssl.TLSVersion.TLSv1_2)
        buyer = cluster.customer("buyer", USDT=10_000_000)
        for turn in range(3):
            leader = cluster.leader()
            buyer.order("BTCUSDT", "BUY", quantity="0.001", price="20000", node=leader, newClientOrderId=f"n{turn}")
            cluster.kill(leader)
            other = cluster.leader()
            names = {order["clientOrderId"] for order in buyer.orders("BTCUSDT", other)}
            assert f"n{turn}" in names
            cluster.serve(leader)
        cluster.check_hashes()


def caller(port, version):
    """Begins TLS with a node as another one does: behind its challenge."""
    plain = socket.create_connection(("127.0.0.1", port), timeout=5)
    assert len(plain.recv(4096)) == CHALLENGE
    return anybody(version).wrap_socket(plain)


# Length, checksum, magic, version, nonce.
CHALLENGE = 4 + 4 + 4 + 2 + 32


def anybody(version=ssl.TLSVersion.TLSv1_3):
    """Takes any certificate, as the nodes do, which know each other by the proof that follows."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = version
    return context


class Relay(threading.Thread):
    """Stands between a node that calls and the one that it means: passes all bytes on, or reads along by ending TLS
    with a certificate of its own, on both sides."""

    def __init__(self, to, pair=None):
        super().__init__(daemon=True)
        self.to, self.pair = to, pair
        self.listener = socket.create_server(("127.0.0.1", free_ports(1)[0]))
        self.port = self.listener.getsockname()[1]
        self.calls = 0

    def run(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, near):
        with contextlib.suppress(OSError, ssl.SSLError):
            far = socket.create_connection(("127.0.0.1", self.to))
            if self.pair:
                near.sendall(far.recv(CHALLENGE, socket.MSG_WAITALL))
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(*self.pair)
                near = context.wrap_socket(near, server_side=True)
                far = anybody().wrap_socket(far)
                self.calls += 1
            with near, far:
                self.copy(near, far)

    @staticmethod
    def copy(near, far):
        """Until one side ends. Where TLS has only news of its own, there is nothing to pass on."""
        near.setblocking(False)
        far.setblocking(False)
        while True:
            for source in select.select([near, far], [], [])[0]:
                with contextlib.suppress(ssl.SSLWantReadError):
                    while data := source.recv(65536):
                        (far if source is near else near).sendall(data)
                        if not isinstance(source, ssl.SSLSocket):
                            break
                    else:
                        return


@pytest.mark.parametrize("reads", [False, True])
def test_who_stands_between_two_nodes_cannot_read_along(issuer, reads, tmp_path):
    cluster = Cluster(nodes=2)
    pair = (tmp_path / "relay.pem", tmp_path / "relay.key")
    issuer.issue(*pair)
    relay = Relay(cluster.peer_ports[1], pair if reads else None)
    relay.start()
    nowhere = free_ports(1)[0]
    first, second = cluster.peer_ports
    with contextlib.ExitStack() as stack:
        stack.callback(lambda: [cluster.kill(node) for node in cluster.alive()])
        stack.callback(relay.listener.close)
        cluster.start(0, **{"--peers": f"1=127.0.0.1:{first},2=127.0.0.1:{relay.port}"})
        cluster.start(1, **{"--peers": f"1=127.0.0.1:{nowhere},2=127.0.0.1:{second}"})
        if not reads:
            return cluster.wait_log(0, "connected to node 2 by TLS")
        cluster.wait_log(1, "it does not know the cluster secret")
        until(30, "the node calls only once", lambda: relay.calls > 3)
        assert "connected to node 2" not in cluster.log(0)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def test_a_program_without_tls_is_no_member_of_a_new_cluster(single):
    """It knows the cluster secret, as the last release does, and goes on in plain behind the challenge."""
    secret = (single.folder / "cluster.secret").read_bytes()
    with socket.create_connection(("127.0.0.1", single.peer_ports[0]), timeout=5) as s:
        nonces = s.recv(4096)[-32:] + os.urandom(32)
        fields = struct.pack(">QQI", 2, 1, 0)
        code = hmac.digest(secret, b"dial\0" + nonces + fields, "sha256")
        call = struct.pack(">IH", 0x4353544C, 2) + nonces[32:] + fields + code
        s.sendall(struct.pack(">II", len(call), crc32c(call)) + call)
        assert b"it connected without TLS" in s.recv(4096)


def test_without_a_cluster_secret_the_nodes_speak_plain():
    cluster = Cluster()
    arguments = cluster.arguments
    cluster.arguments = lambda node, **changes: arguments(node, **{"--cluster-secret-file": None, **changes})
    with cluster:
        cluster.wait_log(0, "connected to node 2 in plain")
        cluster.check_hashes()
