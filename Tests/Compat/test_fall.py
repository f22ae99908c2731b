"""freqtrade and a post-only Hummingbot trade on a default market while its price falls by half in ten minutes.

Hummingbot is the only market maker, and follows an outside price. The bots use the real clock.
"""

import contextlib
import http.server
import itertools
import json
import re
import sqlite3
import threading
import time
from decimal import Decimal

import shipped_maker
from bots import configuration, freqtrade
from castle import Worker
from venue import SYMBOL, until

START, END, SECONDS = 60_000, 30_000, 600
# Always wants a position, and leaves it only through a stop with the default limit.
STRATEGY = """
    stoploss = -0.03
    order_types = {"entry": "limit", "exit": "limit", "stoploss": "limit", "stoploss_on_exchange": True}
"""
MAKER = {
    "market": "BTC-USDT", "order_amount": 1, "order_levels": 1, "bid_spread": 0.2, "ask_spread": 0.2,
    "order_refresh_time": 1, "filled_order_delay": 1, "take_if_crossed": "false"}
# The quantity at each stop price. The first exceeds the maker's bid, so its remainder must wait for the next ones.
STOPS = {59_400: "2.5"} | dict.fromkeys(range(57_000, END, -3_000), "0.01")


class Fall(Worker):
    """The outside price, and a customer who sells a little twice a second."""

    def __init__(self, venue, node):
        super().__init__()
        self.seller, self.node = venue.customer("seller", BTC=100), node
        self.price, self.began, self.sold_at = START, None, None

    def one(self):
        time.sleep(0.5)
        for fill in self.seller.order(SYMBOL, "SELL", "MARKET", self.node, quantity="0.005")["fills"]:
            self.sold_at = float(fill["price"])
        if self.began:
            planned = START * (END / START) ** min(1, (time.monotonic() - self.began) / SECONDS)
            # The next bid stays within 0.5 % of the last sale, so a stall of the machine opens no gap beyond a limit.
            self.price = min(self.price, max(planned, self.sold_at * 0.997))


@contextlib.contextmanager
def source(fall):
    """Serves the outside price as a book ticker, and yields its URL."""
    quantities = itertools.count()

    class Ticker(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            price = f"{fall.price:.2f}"
            ticker = {"symbol": SYMBOL, "bidPrice": price, "askPrice": price, "bidQty": next(quantities)}
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(ticker).encode())

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Ticker) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@contextlib.contextmanager
def hummingbot(folder, account, url, source_url):
    folder.mkdir()
    strategy = shipped_maker.prepare(folder, account, source_url)
    for name, value in MAKER.items():
        strategy = re.sub(rf"(?m)^{name}:.*", f"{name}: {value}", strategy)
    process = shipped_maker.start(folder, url, strategy)
    try:
        yield
    finally:
        process.kill()
        process.wait()
    assert shipped_maker.contacts(folder) == {url, source_url}


def stops(customer, node):
    return [order for order in customer.orders(SYMBOL, node) if order["type"].startswith("STOP_LOSS")]


def sold(order):
    """Returns whether a stop has sold everything within 1 % of its stop price."""
    least = Decimal("0.99") * Decimal(order["stopPrice"]) * Decimal(order["origQty"])
    return order["status"] == "FILLED" and Decimal(order["cummulativeQuoteQty"]) >= least


def exits(folder):
    with contextlib.closing(sqlite3.connect(folder / "trades.sqlite")) as database:
        return [reason for reason, in database.execute("SELECT exit_reason FROM trades WHERE NOT is_open")]


def test_every_stop_sells_in_a_fall_by_half(venue, tmp_path):
    node = venue.follower()
    venue.maker.send("DELETE", "/api/v3/openOrders", {"symbol": SYMBOL})
    trader, maker = venue.customer("freqtrade", USDT=100_000), venue.customer("hummingbot", USDT=10_000_000, BTC=10)
    settings = configuration(venue, trader, node) | {"stake_amount": 100}
    settings["exchange"]["pair_whitelist"] = ["BTC/USDT"]
    fall = Fall(venue, node)

    def wait(condition, problem, seconds):
        logs = (tmp_path / "log", tmp_path / "maker/log")
        until(
            lambda: fall.error or condition(),
            lambda: "\n\n".join([problem, *(log.read_text()[-3000:] for log in logs)]), seconds, pause=1)
        assert not fall.error

    with (source(fall) as source_url, hummingbot(tmp_path / "maker", maker, venue.http(node), source_url),
          freqtrade(tmp_path, STRATEGY, settings), fall):
        wait(lambda: fall.sold_at and stops(trader, node), "freqtrade has placed no stop", 300)
        for price, quantity in STOPS.items():
            venue.alice.order(SYMBOL, "SELL", "STOP_LOSS", node, quantity=quantity, stopPrice=str(price))
        fall.began = time.monotonic()
        # Each kill comes just before a stop triggers.
        for price in (54_000, 45_000, 36_000):
            wait(lambda: fall.price <= price * 1.004, f"the fall has not reached {price}", SECONDS)  # noqa: B023
            venue.kill(leader := venue.leader_to_kill())
            wait(lambda: fall.sold_at < price * 0.99, "nothing trades without the leader", 60)  # noqa: B023
            venue.serve(leader)
        wait(lambda: fall.sold_at < END, "the fall has not ended", SECONDS)
        print(f"the fall took {time.monotonic() - fall.began:.0f} seconds")
        reached = [order for order in stops(trader, node) if float(order["stopPrice"]) >= fall.sold_at]
        assert [order for order in reached if not sold(order)] == []
        wait(lambda: len(exits(tmp_path)) >= len(reached), "freqtrade has missed a sale", 60)

    venue.check_hashes()
    # freqtrade enters again with the next one-minute candle.
    assert len(reached) >= 5
    assert {round(Decimal(order["price"]) / Decimal(order["stopPrice"]), 4) for order in reached} == {Decimal("0.99")}
    assert set(exits(tmp_path)) == {"stoploss_on_exchange"}
    assert [sold(order) for order in stops(venue.alice, node)] == [True] * len(STOPS)
    assert {order["type"] for order in maker.orders(SYMBOL, node)} == {"LIMIT_MAKER"}
