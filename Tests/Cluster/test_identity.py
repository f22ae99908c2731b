"""Verification levels, the link to the verification page, and the example identity service."""

import contextlib
import json
import os
import re
import subprocess
import sys

import pytest
import requests
from browser import PASSWORD, Browser, customer, invite
from castle import ROOT, Cluster, exchange, free_ports, until
from money import Owner, open_money
from people import Clock
from test_exctl import exctl, ok, refused
from test_markets import rejection
from test_people import invited


class Service:
    """A service's token, which is also in `file`."""

    def __init__(self, cluster, name, role):
        self.cluster, self.file = cluster, cluster.folder / f"{name}.token"
        self.token = ok(cluster, "service", "create", name, "--role", role)["token"]
        self.file.write_text(self.token)
        self.headers = {"Authorization": f"Bearer {self.token}"}

    def ask(self, path, body=None):
        """Returns the status and the response. A body makes the request a POST."""
        method, sent = ("GET", b"") if body is None else ("POST", json.dumps(body).encode())
        port = self.cluster.admin_ports[self.cluster.alive()[0]]
        return exchange(port, method, f"/admin/v1/{path}", sent, self.headers)[::2]

    def environment(self):
        urls = ",".join(f"http://127.0.0.1:{port}" for port in self.cluster.admin_ports)
        return {**os.environ, "CASTLE_ADMIN_URLS": urls, "CASTLE_ADMIN_TOKEN_FILE": str(self.file)}


@contextlib.contextmanager
def example_service(service, program=(ROOT / "demo/kyc.py", "--simulate")):
    """Runs demo/kyc.py or a copy, and yields its address."""
    port = free_ports(1)[0]

    def is_listening():
        with contextlib.suppress(requests.ConnectionError):
            return requests.get(f"http://127.0.0.1:{port}/", timeout=30).status_code == 404

    command = [sys.executable, *program, "--port", str(port)]
    with subprocess.Popen(command, env=service.environment()) as process:
        try:
            until(30, "the identity service does not start", is_listening)
            yield f"http://127.0.0.1:{port}"
        finally:
            process.kill()


@pytest.fixture(scope="module")
def cluster():
    running = Cluster()
    running.clock = Clock(running)
    with running.environment(running.clock.variables), running:
        open_money(running, sharedAddress="bc1qshared")
        running.kyc = Service(running, "kyc", "identity")
        with example_service(running.kyc) as running.page:
            ok(running, "people", "policy", "signup=approval", f"verificationUrl={running.page}/verify?Site=1")
            yield running


def link_of(browser):
    status, headers, _ = browser.raw("GET", "/castle/v1/verification", node=browser.cluster.alive()[0])
    assert status == 303
    return headers["Location"]


def start_check(browser):
    return re.search(r'name="check" value="(.*?)"', requests.get(link_of(browser), timeout=60).text)[1]


def call_back(cluster, check, verdict="approved"):
    return requests.post(f"{cluster.page}/callback", {"check": check, "verdict": verdict}, timeout=60).status_code


def test_an_unverified_customer_can_only_cancel_and_a_deposit_waits_across_a_failover(cluster):
    ada = Owner(cluster, "ada", BTC=1)
    key, sale = ada.program("trade"), {"price": "70000", "quantity": "0.1"}
    order, tag = key.order("BTCUSDT", "SELL", **sale), ada.send("GET", "deposits/address?asset=BTC")["tag"]
    ok(cluster, "people", "policy", "depositLevel=2", "tradeLevel=2")
    cluster.wait_shown()

    error = rejection(key.order, "BTCUSDT", "SELL", **sale)
    assert error.code == -2010 and "verification level" in error.body["msg"]
    assert rejection(key.get, "/sapi/v1/capital/deposit/address", coin="BTC").code == -4042
    error = rejection(ada.send, "GET", "deposits/address?asset=BTC")
    assert (error.status, error.code) == (409, "level")
    assert [key.get("/api/v3/account")[name] for name in ("canTrade", "canDeposit")] == [False, False]
    assert key.cancel("BTCUSDT", orderId=order["orderId"])["status"] == "CANCELED"

    sent = {"asset": "BTC", "network": "BTC", "txId": "t", "amount": "2"}
    cluster.admin("POST", "/admin/v1/custody/deposits", {
        **sent, "address": "bc1qshared", "tag": tag, "confirmations": 2})
    assert ada.send("GET", "deposits")["deposits"][0].items() >= {"state": "held", "levelNeeded": 2}.items()
    assert "NEEDS LEVEL 2" in exctl(cluster, "deposit", "list")[1]
    untagged = {**sent, "txId": "u", "account": ada.account}
    assert cluster.admin("POST", "/admin/v1/deposits/assign", untagged)["state"] == "pending"

    check, leader = start_check(ada), cluster.leader()
    cluster.kill(leader)
    until(60, "the callback keeps failing", lambda: call_back(cluster, check) == 200)
    cluster.serve(leader)
    assert [one["state"] for one in ada.send("GET", "deposits")["deposits"]] == ["credited"] * 3
    assert key.order("BTCUSDT", "SELL", price="70000", quantity="3")["status"] == "NEW"
    cluster.check_hashes()


def test_the_service_approves_a_sign_up_and_locks_but_never_unlocks(cluster):
    ben = Browser(cluster)
    ben.send("POST", "signup", {"name": "ben@example.com", "password": PASSWORD})
    ben.login("ben@example.com")
    path, check = f"people/{ben.send('GET', 'me')['person']}", start_check(ben)

    def state():
        found = cluster.kyc.ask(path)[1]
        assert "example" not in json.dumps(found)
        return found["state"], found["level"]

    assert (call_back(cluster, "guessed"), call_back(cluster, check, "blurred"), state()) == (403, 200, ("pending", 0))
    assert (call_back(cluster, check), call_back(cluster, check), state()) == (200, 200, ("active", 2))
    assert (call_back(cluster, check, "fraud"), call_back(cluster, check), state()) == (200, 200, ("locked", 2))
    assert (cluster.kyc.ask(f"{path}/unlock", {})[0], state()) == (403, ("locked", 2))


def test_the_service_does_not_start_without_a_provider(cluster):
    command = [sys.executable, ROOT / "demo/kyc.py", "--port", str(free_ports(1)[0])]
    done = subprocess.run(command, env=cluster.kyc.environment(), capture_output=True, text=True, timeout=30)
    assert done.returncode == 2 and "set PROVIDER" in done.stderr and "pass --simulate" in done.stderr


def test_the_service_does_not_start_with_a_remote_url_without_tls(cluster):
    command = [sys.executable, ROOT / "demo/kyc.py", "--simulate", "--port", str(free_ports(1)[0])]
    variables = cluster.kyc.environment() | {"CASTLE_ADMIN_URLS": "http://node.invalid:7081"}
    done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=30)
    assert done.returncode == 2 and "http://node.invalid:7081 would carry the token in clear" in done.stderr


def test_an_adapted_copy_obeys_only_its_provider(cluster, tmp_path):
    eve = customer(cluster, "eve@example.com")
    person = eve.send("GET", "me")["person"]
    (tmp_path / "kyc.py").write_text((ROOT / "demo/kyc.py").read_text().replace("PROVIDER: Provider | None = None", """
class Own:
    def start(self, person):
        return f"Own check of {person}"

    def verdict(self, headers, body):
        if headers.get("Signature") != "valid":
            raise Failure(403, "The signature is invalid.")
        return int(body), "approved"

PROVIDER = Own()"""))
    with example_service(cluster.kyc, [tmp_path / "kyc.py"]) as page:
        assert f"Own check of {person}" in requests.get(link_of(eve).replace(cluster.page, page), timeout=60).text
        for signature, status in (("forged", 403), ("valid", 200)):
            response = requests.post(f"{page}/callback", str(person), headers={"Signature": signature}, timeout=60)
            assert response.status_code == status
            assert (cluster.kyc.ask(f"people/{person}")[1]["level"] == 2) == (signature == "valid")


def test_the_service_sees_neither_operators_nor_email_addresses(cluster):
    invited(cluster, "ann", "support")
    path = f"people/{ok(cluster, 'person', 'show', 'ann')['person']}"
    assert [cluster.kyc.ask(path)[0], cluster.kyc.ask(f"{path}/lock", {})[0]] == [404, 404]
    for path in ("people", "people/ann", "people/unknown@example.com", "customers", "events"):
        assert cluster.kyc.ask(path)[0] == 403, path


@pytest.mark.parametrize("url", [
    "javascript:x", "http://kyc.example", "https://a@kyc.example", "https://k/" + "x" * 200])
def test_an_unsafe_verification_page_is_rejected(cluster, url):
    assert "verificationUrl" in refused(cluster, "people", "policy", f"verificationUrl={url}")


def test_the_token_cannot_be_forged_authorises_nothing_and_expires(cluster):
    cleo = customer(cluster, "cleo@example.com")
    token = link_of(cleo).removeprefix(f"{cluster.page}/verify?Site=1&token=")
    assert cluster.kyc.ask("verification", {"token": token})[1]["person"] == cleo.send("GET", "me")["person"]
    altered = [token[:at] + "AQ"[token[at] < "Q"] + token[at + 1:] for at in range(len(token) - 1)]
    for other in ["", invite(cluster, "dan@example.com"), *altered]:
        assert cluster.kyc.ask("verification", {"token": other})[0] == 404, other
    for route in ("signup/confirm", "recover/confirm"):
        assert Browser(cluster).refusal("POST", route, {"token": token, "password": PASSWORD + "!"}) == "link"
    assert Browser(cluster).refusal("POST", "freeze", {"token": token}) == "link"
    assert Browser(cluster).raw("GET", "/castle/v1/verification")[0] == 401
    cluster.clock.move(1810)
    assert requests.get(f"{cluster.page}/verify?token={token}", timeout=60).status_code == 403
