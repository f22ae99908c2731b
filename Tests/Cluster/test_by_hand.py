"""An operator who pays a withdrawal by hand is told the truth, also after a lost response, and never pays twice."""

import contextlib
import http.server
import json
import threading

import pytest
from castle import OPEN, Cluster, exchange
from money import COLD, open_money
from people import Clock
from test_exctl import DONE, exctl, ok, refused
from test_people import invited


@pytest.fixture(scope="module")
def cluster():
    running = Cluster()
    running.clock = Clock(running)
    with running.environment(running.clock.variables), running:
        open_money(running)
        running.customer("vault", BTC=100)
        yield running


@contextlib.contextmanager
def losing_responses(cluster):
    """Yields the URLs of a proxy to the first node, which drops the response to every change, and of the second."""
    dropped = []

    class Proxy(http.server.BaseHTTPRequestHandler):
        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            return exchange(cluster.admin_ports[0], self.command, self.path, body, dict(self.headers))

        def do_GET(self):
            status, _, answer = self.forward()
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

        def do_POST(self):
            dropped.append(self.forward()[0])

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port},http://127.0.0.1:{cluster.admin_ports[1]}"
        finally:
            server.shutdown()
    assert set(dropped) == {200}


def request(cluster, name, *more):
    ok(cluster, "withdrawal", "request", "vault", "BTC", "1", "--address", COLD, "--id", name, *more)


@pytest.mark.parametrize("login", ["token", "operator"])
def test_a_lost_response_is_not_reported_as_a_repeat(cluster, login):
    token = None
    if login == "operator":
        operator, token = invited(cluster, "treasurer", "treasury"), cluster.folder / "treasurer.login"
        token.write_text(operator.token)
    request(cluster, login)
    with losing_responses(cluster) as urls:
        for step, state in [("approve", "approved"), ("sent", "sent")]:
            code = ["--code", operator.app.code()] if token else []
            done = exctl(cluster, "withdrawal", step, login, *code, urls=urls, token=token)
            assert done == (DONE, f"{login} is {state}\n", "")
    assert exctl(cluster, "withdrawal", "sent", login, token=token)[1] == f"{login} was already sent\n"


def test_an_idempotency_key_revives_no_code_and_shows_no_false_secret(cluster):
    admin = invited(cluster, "admin", "admin")

    def post(path, body, key, code):
        headers = {"Authorization": f"Bearer {admin.token}", "Idempotency-Key": key, "X-Castle-Code": code}
        status, _, answer = exchange(cluster.admin_ports[0], "POST", f"/admin/v1/{path}", json.dumps(body), headers)
        return status, answer.get("code")

    code = admin.app.code()
    assert [post("policy", {"keepDays": 1}, "a", given) for given in ("", code, code)] == [
        (401, "code"), (200, None), (200, None)]
    assert post("policy", {"keepDays": 2}, "a", code) == post("policy", {"keepDays": 1}, "b", code) == (409, "used")
    code = admin.app.code()
    assert [post("keys", {"account": "vault"}, "c", code) for _ in range(2)] == [(200, None), (409, "used")]


def test_a_claimed_withdrawal_is_not_paid_by_hand_as_well(cluster):
    token = cluster.admin("POST", "/admin/v1/services", {"name": "wallet", "role": "custody"})["token"]

    def connector(step, **body):
        return exchange(cluster.admin_ports[2], "POST", f"/admin/v1/withdrawals/{step}",
                        json.dumps({"id": "claimed", **body}), {"Authorization": f"Bearer {token}"})[0]

    request(cluster, "claimed", "--network", "BTC")
    ok(cluster, "withdrawal", "approve", "claimed")
    assert connector("claim") == 200
    assert "do not pay it by hand" in refused(cluster, "withdrawal", "sent", "claimed")
    # The connector seems lost, so the operator takes the withdrawal over. The connector then returns.
    ok(cluster, "withdrawal", "release", "claimed")
    assert exctl(cluster, "withdrawal", "sent", "claimed")[1] == "claimed is sent\n"
    assert (connector("claim"), connector("sent", txId="aa")) == (409, 409)
    cluster.check_hashes()


def test_an_operators_request_needs_the_tag_and_the_list_shows_it(cluster):
    terms = {"asset": "BTC", "network": "TAGGED", "needsTag": True, "tagPattern": "[0-9]+", "confirmations": 1}
    cluster.admin("POST", "/admin/v1/networks", terms | OPEN | {"withdrawals": True})
    words = "withdrawal", "request", "vault", "BTC", "1", "--address", COLD, "--id", "tagged", "--network"
    assert "must be a network of BTC" in refused(cluster, *words, "TAGED")
    assert "require a tag. On TAGGED, the tag (--tag)" in refused(cluster, *words, "TAGGED")
    assert "[0-9]+" in refused(cluster, *words, "TAGGED", "--tag", "abc")
    ok(cluster, *words, "TAGGED", "--tag", "12")
    assert "NETWORK TAGGED  TAG 12" in exctl(cluster, "withdrawal", "list", "--network", "TAGGED")[1]
