"""The first promise: an acknowledged order survives the leader, exactly once, on every node.

Customers on all nodes place, cancel and repeat orders while the leader is killed again and again. Everything is proved
from the outside, from what the nodes answer.
"""

import collections
import concurrent.futures
import contextlib
import decimal
import itertools
import random
import threading
import time
import uuid

from castle import Cluster, Refused, Unanswered, Worker, at_work, exchange, until

D = decimal.Decimal
KILLS = 6
FUNDS = {"BTC": 1000, "USDT": 50_000_000}


class Trader(Worker):
    """Sends one order at a time to its node, and to the next one when that is gone."""

    def __init__(self, customer, node, seed):
        super().__init__()
        self.customer, self.node = customer, node
        self.random = random.Random(seed)
        self.acknowledged, self.unknown, self.sent = {}, {}, set()
        self.fills = 0

    def one(self):
        name = uuid.uuid4().hex
        self.sent.add(name)
        params = {
            "symbol": "BTCUSDT", "side": self.random.choice(["BUY", "SELL"]), "type": "LIMIT",
            "timeInForce": self.random.choice(["GTC", "IOC"]),
            "quantity": f"{self.random.randint(10, 90) / 10000:.5f}",
            "price": f"{60000 + self.random.randint(-20, 20)}.00",
            "newClientOrderId": name, "newOrderRespType": "FULL"}
        signed = self.customer.sign(params, recv_window=10_000)
        attempts = 2 if self.random.random() < 0.1 else 1
        for _ in range(attempts):
            try:
                order = self.customer.send_signed("POST", "/api/v3/order", signed, self.node)
            except (Unanswered, Refused) as failure:
                assert isinstance(failure, Unanswered) or failure.status >= 500, failure
                self.unknown[name] = params
                self.node = (self.node + 1) % 3
                return
            known = self.acknowledged.get(name)
            if known is not None:
                assert known == order["orderId"], "a repeated request made a second order"
            else:
                self.acknowledged[name] = order["orderId"]
                self.fills += len(order["fills"])
            if order["status"] == "NEW" and self.random.random() < 0.5:
                self.cancel(order["orderId"])

    def cancel(self, order_id):
        try:
            self.customer.cancel("BTCUSDT", self.node, orderId=order_id)
        except (Unanswered, Refused):
            pass  # filled meanwhile, or unknown: the order's end is checked below


def wait_for_orders(traders, count=30):
    """Waits until every trader has had this many more orders acknowledged."""
    goals = [len(trader.acknowledged) + count for trader in traders]
    until(30, lambda: f"trading stalled: {[trader.error for trader in traders]}", lambda: all(
        len(trader.acknowledged) >= goal for trader, goal in zip(traders, goals, strict=True)))


def test_no_acknowledged_order_is_lost_when_leaders_die():
    with Cluster() as cluster:
        customers = [cluster.customer(f"trader{i}", **FUNDS) for i in range(3)]
        cluster.wait_level()
        traders = [Trader(c, i, seed=i) for i, c in enumerate(customers)]
        with at_work(traders):
            for _ in range(KILLS):
                wait_for_orders(traders)
                leader = cluster.leader()
                cluster.kill(leader)
                wait_for_orders(traders)
                cluster.serve(leader)
            wait_for_orders(traders)
        prove(cluster, traders)


def test_an_order_without_an_id_is_placed_once_while_leaders_die():
    """A node sends again what its leader took with it; the price names the order here."""
    with Cluster() as cluster:
        customer = cluster.customer("nameless", **FUNDS)
        cluster.wait_level()
        prices, acknowledged, stop = itertools.count(20_000), [], threading.Event()

        def trade(node):
            while not stop.is_set():
                price = next(prices)
                try:
                    customer.order("BTCUSDT", "BUY", node=node, quantity="0.001", price=price, timeInForce="IOC")
                except (Refused, Unanswered):
                    time.sleep(0.01)
                    continue
                acknowledged.append(price)

        def wait_for_more(count):
            goal = len(acknowledged) + count
            until(30, "trading stalled", lambda: len(acknowledged) > goal)

        with concurrent.futures.ThreadPoolExecutor(6) as threads:
            trading = [threads.submit(trade, n % 3) for n in range(6)]
            try:
                for _ in range(3):
                    wait_for_more(50)
                    leader = cluster.leader()
                    cluster.kill(leader)
                    cluster.leader()
                    cluster.serve(leader)
            finally:
                stop.set()
            for trader in trading:
                trader.result()
        placed = collections.Counter(int(D(o["price"])) for o in customer.orders("BTCUSDT"))
        assert len(acknowledged) > 50, "nobody traded"
        assert set(acknowledged) <= set(placed)
        assert max(placed.values()) == 1, "an order was placed twice"


def prove(cluster, traders):
    cluster.check_hashes()
    assert sum(len(t.acknowledged) for t in traders) > 100, "the traders did not trade"
    reference = None
    for node in range(3):
        seen = {t.customer.name: (t.customer.orders("BTCUSDT", node),
                                  t.customer.trades("BTCUSDT", node),
                                  t.customer.balances(node)) for t in traders}
        if reference is None:
            reference = seen
        assert seen == reference, f"node {node + 1} shows something else than node 1"
    totals = collections.defaultdict(D)
    sides = collections.defaultdict(list)
    executed_unknown = 0
    for trader in traders:
        orders, trades, balances = reference[trader.customer.name]
        names = collections.Counter(o["clientOrderId"] for o in orders)
        assert all(count == 1 for count in names.values()), "an order exists twice"
        missing = set(trader.acknowledged) - set(names)
        assert not missing, f"{len(missing)} acknowledged orders are lost"
        assert set(names) <= trader.sent, "an order that nobody sent"
        for order in orders:
            acknowledged = trader.acknowledged.get(order["clientOrderId"])
            assert acknowledged in (None, order["orderId"])
        executed_unknown += len(set(names) - set(trader.acknowledged))
        check_fills(orders, trades)
        check_account(trader, orders, trades, balances)
        for trade in trades:
            sides[trade["id"]].append(trade)
        for asset, (free, locked) in balances.items():
            totals[asset] += D(free) + D(locked)
    for trade_id, pair in sides.items():
        assert len(pair) == 2, f"trade {trade_id} has {len(pair)} sides"
        assert {p["isBuyer"] for p in pair} == {True, False}
        assert pair[0]["qty"] == pair[1]["qty"] and pair[0]["price"] == pair[1]["price"]
    assert sorted(sides) == list(range(1, len(sides) + 1)), "trade ids have gaps"
    assert sum(t.fills for t in traders) <= len(sides)
    fees = collections.defaultdict(D)
    for trader in traders:
        for trade in reference[trader.customer.name][1]:
            fees[trade["commissionAsset"]] += D(trade["commission"])
    for asset, amount in FUNDS.items():
        assert totals[asset] + fees[asset] == 3 * D(amount), f"{asset} is not conserved"


def check_fills(orders, trades):
    by_order = collections.defaultdict(list)
    for trade in trades:
        by_order[trade["orderId"]].append(trade)
    for order in orders:
        fills = by_order.pop(order["orderId"], [])
        assert sum(D(f["qty"]) for f in fills) == D(order["executedQty"]), order
        assert sum(D(f["quoteQty"]) for f in fills) == D(order["cummulativeQuoteQty"]), order
        assert D(order["executedQty"]) <= D(order["origQty"])
    assert not by_order, "trades without an order"


def check_account(trader, orders, trades, balances):
    """The balance is what deposits, trades, fees and open orders make of it, to the last unit."""
    base, quote = D(FUNDS["BTC"]), D(FUNDS["USDT"])
    for trade in trades:
        sign = 1 if trade["isBuyer"] else -1
        base += sign * D(trade["qty"])
        quote -= sign * D(trade["quoteQty"])
        if trade["commissionAsset"] == "BTC":
            base -= D(trade["commission"])
        else:
            quote -= D(trade["commission"])
    locked_base = locked_quote = D(0)
    for order in orders:
        if order["status"] in ("NEW", "PARTIALLY_FILLED"):
            left = D(order["origQty"]) - D(order["executedQty"])
            if order["side"] == "SELL":
                locked_base += left
            else:
                locked_quote += left * D(order["price"])
    assert D(balances["BTC"][0]) + D(balances["BTC"][1]) == base, trader.customer.name
    assert D(balances["USDT"][0]) + D(balances["USDT"][1]) == quote, trader.customer.name
    assert D(balances["BTC"][1]) == locked_base
    assert D(balances["USDT"][1]) == locked_quote


PUBLIC = [
    "/api/v3/depth?symbol=BTCUSDT", "/api/v3/trades?symbol=BTCUSDT", "/api/v3/aggTrades?symbol=BTCUSDT",
    "/api/v3/klines?symbol=BTCUSDT&interval=1m", "/api/v3/ticker/price", "/api/v3/ticker/24hr?symbol=BTCUSDT",
    "/api/v3/ticker/bookTicker", "/api/v3/avgPrice?symbol=BTCUSDT", "/api/v3/exchangeInfo", "/api/v3/time",
    "/api/v3/ping"]
UPGRADE = {
    "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}


def check_it_shows_nothing(cluster, node):
    port = cluster.client_ports[node]
    # Whoever is told that there is no such symbol does not ask again.
    for target in [*PUBLIC, "/api/v3/depth?symbol=NEWUSDT"]:
        status, headers, body = exchange(port, "GET", target)
        assert status == 503, (target, body)
        assert (body["code"], headers["Retry-After"]) == (-1001, "1")
    status, _, _ = exchange(port, "GET", "/ws/btcusdt@trade", headers=UPGRADE)
    assert status == 503
    assert not cluster.told(node)["ready"] and cluster.metrics(node)["castle_ready"] == 0
    status, _, _ = exchange(cluster.admin_ports[node], "GET", "/health/ready")
    assert status == 503


def test_a_node_shows_no_market_from_its_start_until_a_leader_tells_how_old_it_is():
    with Cluster() as cluster:
        customer = cluster.customer("customer", **FUNDS)
        customer.order("BTCUSDT", "BUY", quantity="0.1", price="59000.00")
        cluster.wait_level()
        for node in range(3):
            cluster.kill(node)
        cluster.start(0)
        wait_port(cluster, 0)
        check_it_shows_nothing(cluster, 0)
        cluster.start(1)
        cluster.serve(2)
        for node in range(3):
            for target in PUBLIC:
                cluster.public(target, node)
        # What was the present once may be shown for as long as nobody knows better.
        cluster.kill(1)
        cluster.kill(2)
        until(30, "it is ready without a majority", lambda: not cluster.told(0)["ready"])
        assert cluster.public("/api/v3/depth?symbol=BTCUSDT")["bids"] == [
            ["59000.00000000", "0.10000000"]]


def test_a_node_that_was_away_shows_no_book_of_before_its_start():
    with Cluster(extra=["--request-weight-per-minute", "10000000"]) as cluster:
        customer = cluster.customer("customer", **FUNDS)
        cluster.wait_level()
        away = (cluster.leader() + 1) % 3
        other = (away + 1) % 3
        # Writes its state out: it starts from that.
        cluster.admin("POST", "/admin/v1/snapshots", {}, node=away)
        for number in range(1000):
            customer.order(
                "BTCUSDT", "BUY", node=other, quantity="0.001", price="59000.00", timeInForce="IOC",
                newOrderRespType="ACK")
            if number == 100:
                cluster.kill(away)
        known = cluster.told(other)["commitIndex"]
        cluster.start(away)
        wait_port(cluster, away)
        seen = []
        while len(seen) < 20:
            status, headers, body = exchange(
                cluster.client_ports[away], "GET", "/api/v3/depth?symbol=BTCUSDT&limit=5")
            assert status in (200, 503), body
            if status == 200:
                seen.append(int(headers["X-Castle-Index"]))
        assert min(seen) >= known, f"a book that is {known - min(seen)} entries old"
        cluster.wait_ready()


def wait_port(cluster, node):
    """Until the node answers whatever it answers."""
    def answers():
        with contextlib.suppress(Unanswered):
            return exchange(cluster.client_ports[node], "GET", "/api/v3/ping")

    until(30, lambda: f"node {node + 1} does not listen: {cluster.log(node)[-2000:]}", answers)
