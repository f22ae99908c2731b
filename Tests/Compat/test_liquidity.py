"""The market maker of demo/hummingbot quotes around the price of a second exchange.

The bot is a process with its own Python environment, and uses the real clock.
Not here: the guide's commands (Tests/Web/test_go_live.py).
"""

import contextlib
import http.server
import itertools
import json
import re
import signal
import threading
import time
import urllib.request
from decimal import Decimal

import pytest
import shipped_maker
from castle import Cluster, Refused, Unanswered, Worker, at_work, free_ports
from venue import until

SYMBOL = "ETHUSDT"


class Outside(Worker):
    """The other exchange. Its book changes twice a second, unless `price` is None."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.price, self.rounds = cluster, 2600, itertools.count()
        self.trader = cluster.customer("trader", ETH=1000, USDT=10_000_000)
        self.url = f"http://127.0.0.1:{cluster.client_ports[0]}"

    def one(self):
        time.sleep(0.5)
        if price := self.price:
            number = next(self.rounds)
            orders = [
                {"side": side, "type": "LIMIT", "timeInForce": "GTC", "quantity": str(1 + number % 3), "price": str(at),
                 "newClientOrderId": f"{side}-{number}"} for side, at in (("BUY", price - 1), ("SELL", price + 1))]
            with contextlib.suppress(Refused, Unanswered):
                self.trader.send("POST", "/castle/v1/batchOrders", {
                    "symbol": SYMBOL, "cancelAll": "true", "batchOrders": json.dumps(orders)}, timeout=2)


class Maker:
    """The bot, and what it has on the exchange."""

    def __init__(self, cluster, url, outside, folder):
        self.cluster, self.url, self.outside, self.folder, self.process = cluster, url, outside, folder, None
        self.account = cluster.customer("maker", ETH=10, USDT=30_000)
        self.strategy = shipped_maker.prepare(folder, self.account, outside.url)

    def start(self, strategy=None, key="key.json", options=()):
        # The orders of a killed bot stay for a while, and would pass for those of this one.
        self.account.send("POST", "/castle/v1/batchOrders", {"symbol": SYMBOL, "cancelAll": "true"})
        self.process = shipped_maker.start(self.folder, self.url, strategy or self.strategy, key, options)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def log(self):
        return (self.folder / "log").read_text()

    def orders(self):
        return self.account.get("/api/v3/openOrders", self.cluster.alive()[0], symbol=SYMBOL)

    def wait(self, condition, problem, seconds):
        return until(condition, lambda: f"{problem}: {self.orders()}\n{self.log()[-4000:]}", seconds, pause=0.25)

    def follows(self, price, seconds=60):
        """Moves the outside price, and waits for exactly the strategy's six orders around it."""
        self.outside.price = price
        wanted = [("BUY" if step < 0 else "SELL", price * (1 + Decimal(step) / 200)) for step in (-3, -2, -1, 1, 2, 3)]
        self.wait(
            lambda: sorted((one["side"], Decimal(one["price"])) for one in self.orders()) == wanted,
            f"no quotes around {price}", seconds)

    def withdraws(self, seconds=15):
        """Waits until the quotes are gone, and checks that no order follows for longer than a restart takes."""
        def is_gone():
            placed = len(self.account.orders(SYMBOL))
            return not self.orders() and (time.sleep(1) or len(self.account.orders(SYMBOL)) == placed) and placed
        placed = self.wait(is_gone, "the quotes stay", seconds)
        time.sleep(15)
        assert len(self.account.orders(SYMBOL)) == placed, self.log()[-4000:]


@pytest.fixture(scope="module")
def idle(tmp_path_factory):
    """The port that the nodes share stands in for a load balancer."""
    address = f"127.0.0.1:{free_ports(1)[0]}"
    with Cluster(extra=["--shared-listen", address]) as cluster, Cluster(nodes=1) as other:
        outside = Outside(other)
        with at_work([outside]):
            yield Maker(cluster, f"http://{address}", outside, tmp_path_factory.mktemp("maker"))


@pytest.fixture
def maker(idle):
    idle.start()
    try:
        idle.follows(2600, seconds=120)
        yield idle
    finally:
        idle.stop()
    assert shipped_maker.contacts(idle.folder) == {idle.url, idle.outside.url}


def set_status(cluster, status):
    cluster.admin("POST", f"/admin/v1/symbols/{SYMBOL}/status", {"status": status})


def test_a_stop_cancels_the_quotes(maker):
    maker.follows(2080, seconds=15)
    maker.process.terminate()
    assert maker.process.wait(10) == 0 and not maker.orders()
    assert "ERROR" not in maker.log(), maker.log()


def test_the_quotes_survive_the_loss_of_each_node(maker):
    for node, price in enumerate((2610, 2620, 2630)):
        if maker.cluster.leader() != node:
            maker.cluster.admin("POST", "/admin/v1/leader/transfer", {"to": node + 1})
        # The leader dies while the bot is cancelling or placing its orders.
        seen, maker.outside.price = len(maker.log()), price
        until(lambda: ("Creating", "Canceling")[node % 2] in maker.log()[seen:], "no order is replaced", pause=0.001)  # noqa: B023
        maker.cluster.kill(node)
        maker.follows(price, seconds=120)
        maker.cluster.serve(node)
    maker.cluster.check_hashes()


def test_no_old_quote_outlasts_an_operators_halt(maker):
    set_status(maker.cluster, "HALT")
    maker.withdraws()
    maker.outside.price = 2650
    assert "ETHUSDT is not trading" in maker.log()
    set_status(maker.cluster, "TRADING")
    maker.follows(2650)


def test_the_quotes_disappear_when_the_bot_is_killed(maker):
    maker.stop()
    assert maker.orders()
    maker.withdraws()


def test_a_frozen_bot_loses_its_quotes_and_places_none_at_its_old_price(maker):
    maker.process.send_signal(signal.SIGSTOP)
    maker.outside.price = 2700
    maker.withdraws()
    placed = len(maker.account.orders(SYMBOL))
    maker.process.send_signal(signal.SIGCONT)
    maker.follows(2700)
    assert min(Decimal(one["price"]) for one in maker.account.orders(SYMBOL)[placed:]) > 2650


@pytest.mark.parametrize("fault", ["killed", "frozen", "halted", "unchanged", "one-sided"])
def test_the_quotes_disappear_while_the_source_is(maker, fault):
    outside, other = maker.outside, maker.outside.cluster
    outside.price = None
    time.sleep(1)
    match fault:
        case "killed":
            other.kill(0)
        case "frozen":
            other.processes[0].send_signal(signal.SIGSTOP)
        case "halted":
            set_status(other, "HALT")
        case "one-sided":
            outside.trader.order(SYMBOL, "SELL", quantity="3", price="2599", timeInForce="IOC")
    maker.withdraws(45 if fault == "unchanged" else 15)
    assert "clock tick" not in maker.log()
    other.processes[0].send_signal(signal.SIGCONT)
    if fault == "killed":
        other.serve(0)
    set_status(other, "TRADING")
    maker.follows(2580)


@pytest.mark.parametrize(("price", "reason", "seconds"), [("2605", "past the price", 15), ("2000", "not replaced", 90)])
def test_an_order_that_the_bot_has_lost_is_cancelled(maker, price, reason, seconds):
    lost = maker.account.order(SYMBOL, "BUY", quantity="0.01", price=price)["orderId"]
    maker.wait(lambda: lost not in [one["orderId"] for one in maker.orders()], "the lost order stays", seconds)
    assert reason in maker.log()
    maker.follows(2600)


def test_customers_trade_after_a_rise_of_a_fifth(maker):
    buyer = maker.cluster.customer("buyer", USDT=10_000)

    def buys(kind, **terms):
        return buyer.order(SYMBOL, "BUY", kind, quantity="0.01", **terms)["status"] == "FILLED"

    # The book is empty for a moment whenever the bot replaces its orders.
    maker.wait(lambda: buys("MARKET"), "no order fills before the rise", 10)
    maker.follows(3120, seconds=15)
    maker.wait(lambda: buys("LIMIT", price="3140", timeInForce="IOC"), "no limit order fills", 5)
    maker.wait(lambda: buys("MARKET"), "no market order fills", 15)


@pytest.mark.parametrize(("side", "price"), [("SELL", "2000"), ("BUY", "3200")])
def test_a_tiny_order_that_crosses_the_quotes_is_taken(idle, side, price):
    customer = idle.cluster.customer(f"tiny-{side.lower()}", ETH=1, USDT=100)
    idle.account.send("POST", "/castle/v1/batchOrders", {"symbol": SYMBOL, "cancelAll": "true"})
    assert customer.order(SYMBOL, side, quantity="0.003", price=price)["status"] == "NEW"
    idle.start()
    try:
        idle.follows(2600, seconds=120)
    finally:
        idle.stop()
    assert [order["status"] for order in customer.orders(SYMBOL)] == ["FILLED"]


def test_the_bot_takes_part_in_an_operators_call(maker):
    cluster, buyer = maker.cluster, maker.cluster.customer("bidder", USDT=10_000)
    set_status(cluster, "HALT")
    maker.withdraws()
    cluster.admin("POST", f"/admin/v1/symbols/{SYMBOL}/auction", {"seconds": 600})
    maker.follows(2700)
    buyer.order(SYMBOL, "BUY", quantity="0.05", price="2720")
    cluster.kill(leader := cluster.leader())
    cluster.serve(leader)
    maker.follows(2690, seconds=120)
    cluster.admin("POST", f"/admin/v1/symbols/{SYMBOL}/auction", {"seconds": 1})
    trade, = maker.wait(lambda: buyer.trades(SYMBOL), "the auction does not trade", 30)
    assert 2690 < Decimal(trade["price"]) <= 2720
    maker.follows(2680)


def test_a_rate_limit_at_the_source_is_respected_and_its_secrets_are_not_logged(idle):
    asked, is_limited = [], threading.Event()

    class Relay(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(time.monotonic())
            if is_limited.is_set():
                is_limited.clear()
                del asked[:-1]
                self.wfile.write(b"HTTP/1.0 429 Too Many Requests\r\nRetry-After: 20\r\n\r\n")
                return
            with urllib.request.urlopen(idle.outside.url + self.path.replace("token=sesame&", "")) as response:
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + response.read())

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        url = f"http://bot:sesame@127.0.0.1:{relay.server_port}"
        idle.start(idle.strategy.replace(idle.outside.url, url).replace("?symbol=", "?token=sesame&symbol="))
        try:
            idle.follows(2600, seconds=120)
            is_limited.set()
            idle.withdraws()
            idle.follows(2610)
        finally:
            idle.stop()
            relay.shutdown()
    assert asked[1] - asked[0] >= 20
    assert "HTTP 429" in idle.log() and "sesame" not in idle.log()


def refusal(idle, **changes):
    placed = len(idle.account.orders(SYMBOL))
    idle.start(**changes)
    try:
        assert idle.process.wait(90) == 64 and len(idle.account.orders(SYMBOL)) == placed
    finally:
        idle.stop()
    assert "Traceback" not in idle.log()
    return idle.log().splitlines()[-1]


@pytest.mark.parametrize("permissions", [["trade", "withdraw"], ["trade", "transfer"]])
def test_a_key_that_can_move_funds_is_rejected(idle, permissions):
    terms = {"permissions": permissions}
    idle.cluster.admin("POST", "/admin/v1/accounts", {"name": permissions[1], **terms})
    made = idle.cluster.admin(
        "POST", "/admin/v1/keys", {"account": permissions[1], "addresses": ["127.0.0.1"], **terms})
    (idle.folder / "other.json").write_text(json.dumps(made))
    assert "only the permission 'trade'" in refusal(idle, key="other.json")


@pytest.mark.parametrize(("line", "problem"), [
    ("bid_spread: 0,5", "no valid value for bid_spread: '0,5'"), ("order_amount:", "no value for order_amount"),
    ("market: ETHUSDT", "write it as in ETH-USDT"), ("market: SOL-USDT", "price of ETHUSDT, not of SOLUSDT"),
    ("order_amount: 0.001", "the smallest order on ETHUSDT is about 0.001"),
    ("price_source: current_market", "'price_source: custom_api'"),
    ("order_level: 2", "unknown setting 'order_level'"), ("order_levels: 0", "at least 1"),
    ("ask_spread: 0.1", "above minimum_spread"), ("price_source_custom_api: 127.0.0.1/price", "http://"),
    ("price_ceiling: 2000\nprice_floor: 3000", "below price_floor"),
    ("order_amount: 1\norder_amount: 10", 'duplicate key "order_amount"')])
def test_a_wrong_setting_is_named(idle, line, problem):
    others = re.sub(rf"(?m)^({'|'.join(re.findall(r'(?m)^[a-z_]+', line))}):.*\n", "", idle.strategy)
    assert problem in refusal(idle, strategy=f"{others}{line}\n")


def test_a_source_for_another_market_needs_its_name(idle):
    idle.outside.price, strategy = 2600, idle.strategy.replace("market: ETH-", "market: SOL-")
    assert "Invalid symbol" in refusal(idle, strategy=strategy, options=["--source-symbol", "eth/usdt"])
