"""Revocations reach open streams in log order, and private data reaches no cache and controls no terminal."""

import base64
import json
import subprocess
import time

import pytest
from browser import PASSWORD, customer
from castle import BUILD, Cluster, Customer, Refused, exchange
from raw_socket import RawSocket, signed
from test_events import listen_key
from test_keys import KINDS, pair

HOSTILE = "Eve\x9b2J\u202e!"
EVENTS = ["events", "tail", "--from", "oldest", "--once"]


@pytest.fixture(scope="module")
def cluster():
    with Cluster(nodes=1) as running:
        yield running


def exctl(cluster, *words):
    return subprocess.run(
        [BUILD / "exctl", *words, "--admin-urls", f"http://127.0.0.1:{cluster.admin_ports[0]}",
         "--admin-token-file", cluster.folder / "admin.token"],
        check=True, capture_output=True, text=True, timeout=60).stdout


def deposit(cluster, account, amount):
    cluster.admin("POST", "/admin/v1/deposits", {
        "account": account, "asset": "USDT", "amount": amount, "id": f"{account}-{amount}"})


def deposits_heard(cluster, stream, account, revoke):
    """Deposits 1 before a revocation and 2 after it; returns the amounts that the stream reports before it ends."""
    deposit(cluster, account, "1")
    revoke()
    deposit(cluster, account, "2")
    amounts = []
    while True:
        message = stream.answer()
        event = message.get("event", message)
        if event["e"] in ("eventStreamTerminated", "listenKeyExpired"):
            return amounts
        if event["e"] == "balanceUpdate":
            amounts.append(float(event["d"]))


def revoke_key(cluster, key):
    cluster.admin("POST", "/admin/v1/keys/revoke", {"apiKey": key})


def test_a_signed_subscription_ends_at_the_revocation(cluster):
    bot = cluster.customer("signed")
    with RawSocket(cluster.client_ports[0]) as stream:
        stream.ask("userDataStream.subscribe.signature", **signed(bot))
        assert stream.answer()["status"] == 200
        assert deposits_heard(cluster, stream, bot.name, lambda: revoke_key(cluster, bot.key)) == [1]


@pytest.mark.parametrize("how", ["revoked", "deleted"])
def test_a_listen_key_ends_at_the_revocation(cluster, how):
    bot = cluster.customer(how)
    name = listen_key(bot, 0)

    def revoke():
        if how == "revoked":
            return revoke_key(cluster, bot.key)
        target = f"/api/v3/userDataStream?listenKey={name}"
        assert exchange(cluster.client_ports[0], "DELETE", target, headers={"X-MBX-APIKEY": bot.key})[0] == 200

    with RawSocket(cluster.client_ports[0], f"/ws/{name}") as stream:
        stream.market("LIST_SUBSCRIPTIONS")
        assert deposits_heard(cluster, stream, bot.name, revoke) == [1]


@pytest.mark.parametrize("how", ["logout", "lock"])
def test_a_browsers_stream_ends_with_its_session(cluster, how):
    browser = customer(cluster, f"{how}@example.com")
    me = browser.send("GET", "me")
    cookie = "; ".join(f"{name}={value}" for name, value in browser.cookies.items())
    revoke = {
        "logout": lambda: browser.send("POST", "logout"),
        "lock": lambda: cluster.admin("POST", f"/admin/v1/people/{me['person']}/lock", {})}[how]
    with RawSocket(cluster.client_ports[0], Cookie=cookie, Origin="http://x") as stream:
        stream.ask("userDataStream.subscribe")
        assert stream.answer()["status"] == 200
        assert deposits_heard(cluster, stream, me["accountName"], revoke) == [1]


def test_revoking_a_key_ends_its_logon(cluster):
    bot = cluster.customer("logon")
    private, public = pair(cluster, "logon", *KINDS["ed25519"])
    key = cluster.admin("POST", "/admin/v1/keys", {"account": bot.name, "publicKey": public.read_text()})["apiKey"]
    params = {"apiKey": key, "timestamp": int(time.time() * 1000), "recvWindow": 60_000}
    text = cluster.folder / "logon.text"
    text.write_text("&".join(f"{name}={params[name]}" for name in sorted(params)))
    signature = subprocess.run(
        ["openssl", "pkeyutl", "-sign", "-rawin", "-inkey", private, "-in", text], check=True, capture_output=True)
    with RawSocket(cluster.client_ports[0]) as stream:
        stream.ask("session.logon", **params, signature=base64.b64encode(signature.stdout).decode())
        assert stream.answer()["status"] == 200
        stream.ask("userDataStream.subscribe")
        assert stream.answer()["status"] == 200
        assert deposits_heard(cluster, stream, bot.name, lambda: revoke_key(cluster, key)) == [1]
        stream.ask("account.status", "next", timestamp=int(time.time() * 1000))
        assert stream.answer() == {
            "id": None, "status": 401,
            "error": {"code": -2015, "msg": "Invalid API-key, IP, or permissions for action."}}
        answer = stream.answer()
        assert (answer["id"], answer["error"]["code"]) == ("next", -2015)
        stream.ask("session.status")
        assert stream.answer()["result"]["apiKey"] is None


def test_an_erased_persons_key_stops_working_and_its_label_is_gone(cluster):
    browser = customer(cluster, "erased@example.com")
    me = browser.send("GET", "me")
    made = browser.send("POST", "keys", {"label": "my-laptop", "addresses": ["127.0.0.0/9"], "password": PASSWORD})
    bot = Customer(cluster, me["accountName"], made["apiKey"], made["secretKey"], me["account"])

    def visible():
        cluster.wait_shown()
        texts = [exctl(cluster, "account", "show", bot.name, "-o", "json"), exctl(cluster, *EVENTS)]
        return [word in text for text in texts for word in ("my-laptop", "127.0.0.0/9")]

    assert bot.get("/api/v3/openOrders") == [] and all(visible())
    browser.send("DELETE", "me", {"password": PASSWORD})
    cluster.admin("POST", f"/admin/v1/people/{me['person']}/erase", {})
    with pytest.raises(Refused, match="-2015"):
        bot.get("/api/v3/openOrders")
    assert not any(visible())


def test_private_responses_are_neither_cached_nor_sniffed(cluster):
    browser, bot = customer(cluster, "headers@example.com"), cluster.customer("headers")
    token = {"Authorization": "Bearer " + (cluster.folder / "admin.token").read_text().strip()}
    paths = ["/api/v3/account", "/sapi/v1/capital/config/getall", "/castle/v1/me", "/castle/v1/statement"]
    responses = [browser.raw("GET", path) for path in paths] + [
        exchange(cluster.client_ports[0], "POST", "/api/v3/userDataStream", headers={"X-MBX-APIKEY": bot.key}),
        exchange(cluster.admin_ports[0], "GET", "/admin/v1/accounts/headers", headers=token),
        exchange(cluster.admin_ports[0], "GET", "/admin/v1/audit?last=1", headers=token)]
    for status, headers, _ in responses:
        headers = {name.lower(): value for name, value in headers.items()}
        assert (status, headers.get("cache-control"), headers.get("x-content-type-options")) == (
            200, "no-store", "nosniff")


def test_a_customers_text_cannot_control_the_operators_terminal(cluster):
    browser = customer(cluster, "eve@example.com")
    browser.send("PUT", "profile", {"name": HOSTILE})
    browser.send("POST", "keys", {"label": HOSTILE, "password": PASSWORD})
    account = browser.send("GET", "me")["accountName"]
    profile = ["person", "show", "eve@example.com", "--profile"]
    for words in [profile, [*profile, "-o", "json"], ["account", "show", account], EVENTS]:
        text = exctl(cluster, *words)
        assert r"Eve\u009b2J\u202e" in text and "\x9b" not in text and "\u202e" not in text, words
    assert HOSTILE in json.loads(exctl(cluster, *profile, "-o", "json")).values()
