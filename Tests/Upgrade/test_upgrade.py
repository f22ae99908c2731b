"""A cluster of the last release becomes one of today's program node by node, and goes back, while customers trade and
an operator works: nobody sees an error or an unknown outcome, and all replicas stay equal.

CASTLE_RELEASE names the folder with the last release's programs (scripts/upgrade.sh builds them).
"""

import contextlib
import itertools
import json
import signal
import threading
import time

import pytest

from browser import PASSWORD, Browser, customer, invite
from castle import Unanswered, Worker, exchange, until
from last_release import OLD_VERSION, old_cluster, old_exctl, support_minimum
from money import COLD, open_money
from passkey import FLAG, Passkey
from rolling import DAY, MINIMUM, NEWEST
from test_exctl import ok
from test_handover import Crowd
from test_passkeys import challenge

REQUIRE_LEVEL = ["people", "policy", "depositLevel=2", "tradeLevel=2"]
# Commands of the last release's behaviour versions. None affects the customers of the test.
RECENT = [
    ["symbol", "auction", "IDLEUSDT", "--duration", "1h"], ["service", "create", "books", "--role", "reporting"],
    ["network", "set", "USDT", "SEPA", "addressFormat=iban", "holder=Castle"]]
# How each withdrawal of the operator's day goes on after the request.
ENDS = [["approve", "sent", "confirm"], ["approve", "fail"], ["reject"], ["cancel"]]


def post(cluster, token, path, body):
    """Sends an admin request as exctl does: to the next node if one is down or not ready. Any other error fails."""
    headers = {"Authorization": f"Bearer {token}"}
    for port in itertools.cycle(cluster.admin_ports):
        with contextlib.suppress(Unanswered):
            status, _, answer = exchange(port, "POST", f"/admin/v1/{path}", json.dumps(body).encode(), headers)
            if status != 503 or not answer["error"].startswith("not executed: "):
                assert status == 200, answer
                return answer
        time.sleep(0.05)


def move(fleet, forward, crowd):
    """All nodes change their program, one after another, the leader last."""
    leader = fleet.cluster.leader()
    for node in sorted(range(3), key=lambda node: node == leader):
        fleet.restart(node, is_old=not forward)
        # The first upgraded node has had the version raised, and nothing raises it further.
        assert fleet.versions() == [MINIMUM] * 3
        crowd.goes_on(300)
    # Under load the nodes are hardly ever seen at one index by chance; this has all of them tell their hash of one.
    ok(fleet.cluster, "verify", "--history")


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
                 address=f"address-{day}", id=f"out-{day}")
        for verb in ENDS[day % len(ENDS)]:
            self.ask(f"withdrawals/{verb}", id=f"out-{day}", note=f"{verb}-{day}")


class Connector(Worker):
    """Reports each deposit to a customer's address, with an id that Castle normalises."""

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


@pytest.fixture(params=[MINIMUM, OLD_VERSION])
def fleet(request):
    """Three nodes of the last release, at its newest behaviour version or at that of the release before."""
    with old_cluster(request.param) as fleet:
        support_minimum(fleet)
        assert fleet.versions() == [request.param] * 3
        yield fleet


def test_a_cluster_changes_its_program_node_by_node_and_nobody_notices(fleet):
    cluster = fleet.cluster
    cluster.customer("vault", USDT=1_000_000)
    cluster.customer("petty")
    operator = Operator(cluster)
    listing = Listing(cluster)
    cluster.admin("POST", "/admin/v1/assets", {"name": "IDLE"})
    ok(cluster, "symbol", "add", "IDLEUSDT", "--base", "IDLE", "--quote", "USDT", "--tick-size=1", "--step-size=1")
    with Crowd(cluster) as crowd, Connector(cluster) as connector:
        operator.start()
        links = {name: invite(cluster, f"{name}@example.com") for name in ("early", "kept", "replaced")}
        passkey = add_passkey(connector.owner)
        move(fleet, True, crowd)
        # The old binary must be able to read whatever these requests store.
        reissue(cluster, "early@example.com")
        listing.trade()
        for words in RECENT:
            ok(cluster, *words)
        ok(cluster, "person", "level", "ada@example.com", "1")
        ok(cluster, "backup", "once", "--to", cluster.folder / "backup")
        code, said = old_exctl(cluster, "snapshot", "verify", cluster.folder / "backup", "--record")
        assert code == 0, said
        assert not is_accepted(cluster, links["early"])
        fleet.add_run_time(DAY - 3600)
        for forward in (False, True):
            move(fleet, forward, crowd)
        assert not any("in plain" in cluster.log(node) for node in range(3))
        assert all("by TLS" in cluster.log(node) for node in range(3))
        # The rollback has discarded the run time.
        fleet.add_run_time(DAY - 3600)
        fleet.wait_for(seconds_left=range(3000, 3600))
        fleet.add_run_time(3600)
        fleet.wait_version(NEWEST)
        assert not takes_a_touch(connector.owner, passkey)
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
    # More than 25 waiting deposits are credited by the following entries.
    until(30, "deposits still wait", lambda: connector.credited() >= len(connector.reported))
    assert connector.credited() == len(connector.reported)
    assert connector.owner.send("GET", "me")["passkeys"] == 1
    assert [is_accepted(cluster, links[name]) for name in ("kept", "replaced", "new")] == [True, False, True]
    cluster.check_hashes()
