"""A cluster of the last release becomes one of today's program node by node, and goes back, while customers trade and
an operator works: nobody sees an error or an unknown outcome, and all replicas stay equal.

CASTLE_RELEASE names the folder with the last release's programs (scripts/upgrade.sh builds them).
"""

import contextlib
import itertools
import json
import os
import pathlib
import signal
import threading
import time

import pytest

from browser import PASSWORD, Browser, customer, invite
from castle import BUILD, Cluster, Unanswered, Worker, exchange, until
from money import COLD, open_money
from passkey import FLAG, Passkey
from test_exctl import ok, refused
from test_handover import Crowd
from test_passkeys import challenge

RELEASE = pathlib.Path(os.environ["CASTLE_RELEASE"])
# The behaviour versions that introduced passkeys, revoked links and user verification, auctions, bank transfers,
# protected markets and the holders of bank accounts.
PASSKEYS, REVOKED_ACCESS, AUCTIONS, BANKS, PROTECTION, HOLDERS = 14, 15, 17, 18, 20, 22
REQUIRE_LEVEL = ["people", "policy", "depositLevel=2", "tradeLevel=2"]
# Commands with the behaviour version that each needs. None affects the customers of the test.
GATED = [
    (AUCTIONS, ["symbol", "auction", "IDLEUSDT", "--duration", "1h"]),
    (AUCTIONS, ["symbol", "filters", "IDLEUSDT", "volatilityBand=5%"]),
    (PROTECTION, ["symbol", "protect", "IDLEUSDT", "--price", "100"]),
    (BANKS, ["people", "policy", "tradeLevel=2"]),
    (BANKS, ["service", "create", "books", "--role", "reporting"]),
    (BANKS, ["network", "set", "USDT", "SEPA", "addressFormat=iban"]),
    (HOLDERS, ["network", "set", "USDT", "SEPA", "addressFormat=iban", "holder=Castle"])]
# How each withdrawal of the operator's day goes on after the request.
ENDS = [["approve", "sent", "confirm"], ["approve", "fail"], ["reject"], ["cancel"]]


def post(cluster, token, path, body):
    """Sends an admin request as exctl does: to the next node if one is down or shutting down. Any other error fails."""
    headers = {"Authorization": f"Bearer {token}"}
    for port in itertools.cycle(cluster.admin_ports):
        with contextlib.suppress(Unanswered):
            status, _, answer = exchange(port, "POST", f"/admin/v1/{path}", json.dumps(body).encode(), headers)
            if (status, answer) != (503, {"error": "not executed: this node is shutting down"}):
                assert status == 200, answer
                return answer
        time.sleep(0.05)


class Fleet:
    """A cluster whose nodes run the last release's program or today's."""

    def __init__(self):
        self.cluster = Cluster(extra=["--request-weight-per-minute", "10000000"])
        self.cluster.build = self.program
        self.today = set()

    def program(self, node):
        return BUILD if node in self.today else RELEASE

    def move(self, forward, crowd):
        """All nodes change their program, one after another, the leader last."""
        leader = self.cluster.leader()
        for node in sorted(range(3), key=lambda node: node == leader):
            assert self.cluster.kill(node, signal.SIGTERM) == 0, self.cluster.log(node)[-2000:]
            self.today ^= {node}
            self.cluster.start(node)
            self.cluster.wait_ready()
            crowd.goes_on(300)
        assert self.today == ({0, 1, 2} if forward else set())
        # Under load the nodes are hardly ever seen at one index by chance; this has all of them tell their hash of one.
        ok(self.cluster, "verify", "--history")


class Operator(threading.Thread):
    """Opens accounts and moves money at changing nodes. Every step is asked for by an id, and so may be repeated
    at another node while one is away."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.done, self.stop, self.error = cluster, 0, False, None

    def run(self):
        try:
            for day in itertools.count():
                if self.stop:
                    return
                self.work(day)
                self.done += 1
        except Exception as error:  # reported by the test
            self.error = error

    def ask(self, path, **body):
        return post(self.cluster, self.cluster.token, path, body)

    def work(self, day):
        self.ask("deposits", account="vault", asset="USDT", amount="10", id=f"in-{day}")
        self.ask("transfers", **{"from": "vault"}, to="petty", asset="USDT", amount="1", id=f"over-{day}")
        self.ask("withdrawals/request", account="vault", asset="USDT", amount="5", fee="0.5",
                 address=f"address-{day}", network="test", id=f"out-{day}")
        for verb in ENDS[day % len(ENDS)]:
            self.ask(f"withdrawals/{verb}", id=f"out-{day}", note=f"{verb}-{day}")


class Connector(Worker):
    """Reports each deposit to a customer's address, with an id that behaviour version 7 normalises."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.reported = cluster, []
        open_money(cluster)
        self.token = cluster.admin("POST", "/admin/v1/services", {"name": "wallet", "role": "custody"})["token"]
        self.ask("custody/addresses", network="BTC", addresses=[COLD])
        self.owner = customer(cluster, "ada@example.com")
        self.owner.send("GET", "deposits/address?asset=BTC")

    def ask(self, path, **body):
        return post(self.cluster, self.token, path, body)

    def report(self, transaction):
        self.ask("custody/deposits", network="BTC", txId=transaction, address=COLD, asset="BTC", amount="1",
                 confirmations=2)

    def one(self):
        self.reported.append(f"0xAbC{len(self.reported):061X}")
        self.report(self.reported[-1])
        time.sleep(0.1)

    def credited(self):
        balances = self.owner.send("GET", "wallet")["balances"]
        return next(float(one["free"]) for one in balances if one["asset"] == "BTC")


def reissue(cluster, name):
    return cluster.admin("POST", f"/admin/v1/people/{name}/link", {})["link"]


def is_accepted(cluster, link):
    refusal = Browser(cluster).refusal("POST", "signup/confirm", {"token": link, "password": PASSWORD})
    assert refusal in (None, "link")
    return refusal is None


def add_passkey(owner):
    passkey = Passkey()
    owner.send("POST", "passkeys", passkey.create(owner.send("POST", "passkeys/start", {"password": PASSWORD})))
    owner.cluster.wait_shown()
    return passkey


def takes_a_touch(owner, passkey):
    """Has the passkey verify its user, and returns whether a touch then suffices for a key that can withdraw."""
    body, refusals = {"permissions": ["withdraw"], "addresses": ["127.0.0.0/8"]}, []
    for flags in (FLAG.UP, FLAG.UP | FLAG.UV, FLAG.UP):
        browser = owner.copy()
        headers, _ = passkey.sign(challenge(browser, "keys", body), flags=flags)
        refusals.append(browser.refusal("POST", "keys", body, headers=headers))
    assert refusals in ([None, None, None], [None, None, "passkey"])
    return refusals[-1] is None


class Listing:
    """A market with a stop order, a bid and a volume beyond 64 bits, all from before the upgrade."""

    def __init__(self, cluster):
        self.cluster = cluster
        cluster.admin("POST", "/admin/v1/assets", {"name": "OLD"})
        cluster.admin("POST", "/admin/v1/symbols", {
            "name": "OLDUSDT", "base": "OLD", "quote": "USDT", "tickSize": "0.0001", "stepSize": "1",
            "maxQuantity": "0", "makerFee": "0", "takerFee": "0"})
        self.holder, self.volume = cluster.customer("holder", OLD=2 * 10**10, USDT=10**8), 0
        cluster.wait_shown()
        self.trade()
        self.stop = self.order("SELL", 1, "0.0005", kind="STOP_LOSS_LIMIT", stopPrice="0.0005", timeInForce="GTC")
        self.order("BUY", 1000, "0.0005")

    def order(self, side, quantity, price, **more):
        return self.holder.order(
            "OLDUSDT", side, quantity=quantity, price=price, selfTradePreventionMode="NONE", **more)["orderId"]

    def trade(self):
        for side in ("BUY", "SELL") * 10:
            self.order(side, 10**10, "0.001")
        self.volume += 10**11

    def use_auctions(self):
        self.trade()
        ok(self.cluster, "symbol", "filters", "OLDUSDT", "tickSize=0.00005", "minQuantity=100")
        ok(self.cluster, "symbol", "auction", "OLDUSDT", "--duration", "2s")
        self.order("SELL", 100, "0.00045")
        until(30, "the stop order did not execute", lambda: self.holder.get(
            "/api/v3/order", symbol="OLDUSDT", orderId=self.stop)["status"] == "FILLED", pause=0.2)
        self.volume += 101
        assert ok(self.cluster, "symbol", "delist", "OLDUSDT", "--now")["cancelled"] == 1

    def check_volume(self):
        for node in range(3):
            candles = self.cluster.public("/api/v3/klines?symbol=OLDUSDT&interval=1d", node)
            assert sum(float(candle[5]) for candle in candles) == self.volume


@pytest.fixture(params=[{}, {"EXNODE_DRILL_NEWEST_LEVEL": "6"}], ids=["newest behaviour version", "never raised"])
def fleet(request):
    """Three nodes of the last release, at its newest behaviour version or at that of release 0.2."""
    fleet = Fleet()
    with contextlib.ExitStack() as running:
        with fleet.cluster.environment(lambda node: request.param):
            running.enter_context(fleet.cluster)
        yield fleet


def test_a_cluster_changes_its_program_node_by_node_and_nobody_notices(fleet):
    cluster = fleet.cluster
    cluster.customer("vault", USDT=1_000_000)
    cluster.customer("petty")
    operator = Operator(cluster)
    level = ok(cluster, "settings")["level"]
    listing = Listing(cluster)
    cluster.admin("POST", "/admin/v1/assets", {"name": "IDLE"})
    ok(cluster, "symbol", "add", "IDLEUSDT", "--base", "IDLE", "--quote", "USDT", "--tick-size=1", "--step-size=1")
    with Crowd(cluster) as crowd, Connector(cluster) as connector:
        operator.start()
        links = {name: invite(cluster, f"{name}@example.com") for name in ("early", "kept", "replaced")}
        passkey = add_passkey(connector.owner) if level >= PASSKEYS else None
        fleet.move(True, crowd)
        # The old binary must be able to read whatever these requests store.
        reissue(cluster, "early@example.com")
        listing.trade()
        for needed, words in GATED:
            if level < needed:
                assert "behaviour" in refused(cluster, *words)
            else:
                ok(cluster, *words)
        ok(cluster, "person", "level", "ada@example.com", "1")
        ok(cluster, "backup", "once", "--to", cluster.folder / "backup")
        ok(cluster, "snapshot", "verify", cluster.folder / "backup", "--record")
        assert is_accepted(cluster, links["early"]) == (level < REVOKED_ACCESS)
        if passkey and level < REVOKED_ACCESS:
            assert takes_a_touch(connector.owner, passkey)
        for forward in (False, True):
            fleet.move(forward, crowd)
        assert not any("in plain" in cluster.log(node) for node in range(3))
        assert all("by TLS" in cluster.log(node) for node in range(3))
        newest = {node["newestLevel"] for node in ok(cluster, "status")}
        assert len(newest) == 1 and ok(cluster, "settings")["level"] == level
        if level < max(newest):
            ok(cluster, "settings", "level", str(max(newest)))
        assert ok(cluster, "settings")["level"] == max(newest)
        cluster.wait_shown()
        assert not takes_a_touch(connector.owner, passkey or add_passkey(connector.owner))
        links["new"] = reissue(cluster, "replaced@example.com")
        ok(cluster, *REQUIRE_LEVEL)
        listing.use_auctions()
        crowd.goes_on(1000)
        operator.stop = True
        operator.join(timeout=20)
    assert operator.error is None, operator.error
    assert operator.done > len(ENDS)
    assert crowd.troubles() == []
    for node in range(3):
        assert cluster.kill(node, signal.SIGTERM) == 0
        cluster.start(node)
    cluster.wait_ready()
    for transaction in connector.reported:
        connector.report(transaction.lower().removeprefix("0x"))
    listing.check_volume()
    assert connector.credited() < len(connector.reported)
    ok(cluster, "person", "level", "ada@example.com", "2")
    assert connector.credited() == len(connector.reported)
    assert connector.owner.send("GET", "me")["passkeys"] == 1
    assert [is_accepted(cluster, links[name]) for name in ("kept", "replaced", "new")] == [True, False, True]
    cluster.check_hashes()
