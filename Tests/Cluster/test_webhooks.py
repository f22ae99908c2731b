"""exctl events export to a URL, verified with the Standard Webhooks library."""

import base64
import contextlib
import functools
import json
import os
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from castle import BUILD, Cluster, until
from standardwebhooks import Webhook, WebhookVerificationError
from test_exctl import USAGE, exctl, refused
from test_identity import Service
from test_tls import Issuer


def new_secret():
    return "whsec_" + base64.b64encode(os.urandom(32)).decode()


@functools.cache
def verified(secret, body, *headers):
    return Webhook(secret).verify(body, dict(headers))


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        request = self.rfile.read(int(self.headers["Content-Length"])), dict(self.headers)
        # A signature expires after five minutes, so a long test needs the result from now. events() reports a failure.
        with contextlib.suppress(WebhookVerificationError):
            verified(self.server.secret, request[0], *request[1].items())
        status = self.server.status() if self.path == "/hook?key=hidden" else 404
        (self.server.accepted if status == 204 else self.server.rejected).append(request)
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(HTTPServer):
    """An HTTPS server, and the `arguments` of an export to it."""

    def __init__(self, folder, host="127.0.0.1"):
        super().__init__(("127.0.0.1", 0), Handler)
        self.accepted, self.rejected, self.status, self.secret = [], [], lambda: 204, new_secret()
        issuer, context = Issuer(folder), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        issuer.issue(folder / "tls.pem", folder / "tls.key", names=f"IP:{host}")
        context.load_cert_chain(folder / "tls.pem", folder / "tls.key")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        (folder / "secret").write_text(self.secret)
        self.url, self.authority = f"https://{host}:{self.server_port}/hook?key=hidden", issuer.certificate
        self.arguments = [
            "events", "export", "--to", self.url, "--secret-file", folder / "secret", "--position-file",
            folder / "position", "--receiver-ca", self.authority]
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def events(self, secret=None):
        found = []
        for body, headers in list(self.accepted):
            message = verified(secret or self.secret, body, *headers.items())
            found.append(message["data"])
            assert (headers["webhook-id"], message["type"]) == (found[-1]["sequence"], found[-1]["type"])
        return found


@pytest.fixture
def receiver(tmp_path):
    with Receiver(tmp_path) as server:
        yield server


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as running:
        running.trader = running.customer("trader", USDT=1_000_000)
        running.books = Service(running, "books", "reporting")
        yield running


def run(cluster, *arguments):
    code, _, error = exctl(cluster, *arguments)
    assert code == 0, error


def all_events(cluster):
    file = cluster.folder / "events.jsonl"
    run(cluster, "events", "export", "--to", file)
    return [json.loads(line) for line in file.read_text().splitlines()]


def test_a_filter_selects_types_and_each_secret_signs(cluster, receiver, tmp_path):
    second = new_secret()
    (tmp_path / "secret").write_text(f"{receiver.secret} \r\n\r\n{second}\r\n", encoding="utf-8-sig")
    for _ in range(2):
        run(cluster, *receiver.arguments, "--type", "ASSET*, fundsmoved")
    wanted = [one for one in all_events(cluster) if one["type"] in ("assetAdded", "fundsMoved")]
    assert receiver.events() == receiver.events(second) == wanted != []
    with pytest.raises(WebhookVerificationError):
        receiver.events(new_secret())


@pytest.mark.parametrize("status, options", [(302, []), (401, []), (410, ["--follow"])])
def test_a_rejected_event_ends_the_export_and_comes_first_in_the_next(cluster, receiver, status, options):
    receiver.status = lambda: status if len(receiver.accepted) == 2 else 204
    error = refused(cluster, *receiver.arguments, *options)
    assert f"status {status}" in error and "hidden" not in error
    receiver.status = lambda: 204
    run(cluster, *receiver.arguments)
    assert receiver.events() == all_events(cluster)


def test_a_mistake_is_named_before_anything_is_sent(cluster, receiver, tmp_path):
    assert "certificate" in refused(cluster, *receiver.arguments[:-2])
    assert "--position-file" in refused(cluster, *receiver.arguments[:-4])
    assert "'trades' is not an event type" in refused(cluster, *receiver.arguments, "--type", "trades")
    assert exctl(cluster, "events", "export", "--to", tmp_path / "file", "--type", "trade")[0] == USAGE
    (tmp_path / "position").write_text("")
    assert "sequence number" in refused(cluster, *receiver.arguments)
    (tmp_path / "secret").write_text("whsec_c2hvcnQ=")
    assert "24 to 64 bytes" in refused(cluster, *receiver.arguments)
    assert not receiver.accepted


def test_events_arrive_in_order_although_receiver_exporter_and_leader_fail(cluster, receiver):
    def start():
        command = [BUILD / "exctl", *receiver.arguments, "--follow"]
        exports.append(subprocess.Popen(command, env=cluster.books.environment()))

    def trade():
        for price in range(100, 120):
            cluster.trader.order("BTCUSDT", "BUY", node=cluster.leader(), price=price, quantity=1)

    def status():
        if len(receiver.accepted) == 30:
            exports[0].kill()
        return 503 if len(receiver.accepted) == 20 and not receiver.rejected else 204

    exports, receiver.status = [], status
    try:
        start()
        until(30, "no event arrives", lambda: receiver.accepted)
        assert "another export" in refused(cluster, *receiver.arguments)
        trade()
        assert exports[0].wait(60) == -9
        start()
        cluster.kill(cluster.leader())
        trade()
        wanted = all_events(cluster)
        until(60, "the last event does not arrive", lambda: receiver.events()[-1] == wanted[-1], pause=0.2)
    finally:
        for export in exports:
            export.kill()
            export.wait()
    events = receiver.events()
    resumed = wanted.index(events[31])
    assert 20 <= resumed <= 30 and events == wanted[:31] + wanted[resumed:]
    assert receiver.rejected[0][0] == receiver.accepted[20][0]
