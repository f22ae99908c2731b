"""bots: runs freqtrade as a process, and hummingbot's Binance connector in this one."""

import asyncio
import contextlib
import json
import subprocess
import sys
from decimal import Decimal

import hummingbot.connector.exchange.binance.binance_constants as constants
from hummingbot.connector import exchange_py_base
from hummingbot.connector.exchange.binance.binance_exchange import BinanceExchange
from hummingbot.core.clock import Clock
from hummingbot.core.clock_mode import ClockMode
from hummingbot.core.data_type.common import OrderType
from hummingbot.core.data_type.in_flight_order import OrderState
from hummingbot.core.event.event_logger import EventLogger
from hummingbot.core.event.events import MarketEvent

from venue import until

PAIR = "BTC-USDT"
EAGER = """
from freqtrade.strategy import IStrategy

class Eager(IStrategy):
    timeframe = "1m"
    startup_candle_count = 0
    minimal_roi = {}

    def populate_indicators(self, frame, metadata):
        return frame

    def populate_entry_trend(self, frame, metadata):
        frame["enter_long"] = 1
        return frame

    def populate_exit_trend(self, frame, metadata):
        return frame
"""


def status(order):
    """Binance's name of the state that the connector sees; `None` on the way to it.

    It goes by what is executed: where the report of a fill overtakes the answer to the order, its own state says open.
    """
    if order is None or order.is_filled:
        return order and "FILLED"
    return {OrderState.OPEN: "NEW", OrderState.CANCELED: "CANCELED"}.get(order.current_state)


class Bot:
    """The connector as hummingbot runs it: on a clock, in an event loop."""

    def __init__(self, loop, venue, customer, node):
        constants.REST_URL = venue.http(node) + "/api/"
        constants.WSS_URL = venue.ws(node) + "/ws"
        constants.WSS_API_URL = venue.ws(node) + "/ws-api/v3"
        self.loop, self.fills, self.orders = loop, EventLogger(), {}
        loop(self.start(customer))
        until(lambda: self.connector.ready, lambda: f"the connector is not ready: {self.connector.status_dict}", 60)

    async def start(self, customer):
        self.connector = BinanceExchange(customer.key, customer.secret, trading_pairs=[PAIR])
        self.connector.add_listener(MarketEvent.OrderFilled, self.fills)
        self.clock = Clock(ClockMode.REALTIME, tick_size=0.1)
        self.clock.add_iterator(self.connector)
        self.running = asyncio.create_task(self.run())

    async def run(self):
        with self.clock:
            await self.clock.run()

    async def stop(self):
        self.running.cancel()
        await self.connector.stop_network()

    def order(self, name):
        """The connector's own record; it forgets those of closed orders after 30 seconds."""
        if found := self.connector._order_tracker.fetch_order(client_order_id=name):
            self.orders[name] = found
        return self.orders.get(name)

    def place(self, **p):
        async def send():
            # The connector draws its ids; the test has to know them.
            exchange_py_base.get_new_client_order_id = lambda **_: p["newClientOrderId"]
            order = self.connector.buy if p["side"] == "BUY" else self.connector.sell
            order(PAIR, Decimal(p["quantity"]), OrderType.LIMIT, Decimal(p["price"]))
        self.loop(send())
        crosses = p["side"] == "BUY" and Decimal(p["price"]) > 60000
        self.hear(p["newClientOrderId"], "FILLED" if crosses else "NEW")

    def cancel(self, **p):
        async def send():
            self.connector.cancel(PAIR, p["origClientOrderId"])
        self.loop(send())
        self.hear(p["origClientOrderId"], "CANCELED")

    def hear(self, name, wanted):
        until(
            lambda: status(self.order(name)) == wanted,
            lambda: f"{name} is not {wanted}: {self.order(name).to_json()}")

    def get(self, **p):
        order = self.order(p["origClientOrderId"])
        return {"status": status(order), "executedQty": order.executed_amount_base}


def configuration(venue, customer, node):
    return {
        "dry_run": False, "stake_currency": "USDT", "stake_amount": 1000, "max_open_trades": 1,
        "initial_state": "running", "internals": {"process_throttle_secs": 1},
        "entry_pricing": {"price_side": "other", "use_order_book": True, "order_book_top": 1},
        "exit_pricing": {"price_side": "other", "use_order_book": True, "order_book_top": 1},
        "unfilledtimeout": {"entry": 10, "exit": 10, "unit": "minutes"},
        "pairlists": [{"method": "StaticPairList"}, {"method": "DelistFilter"}],
        "exchange": {
            "name": "binance", "key": customer.key, "secret": customer.secret,
            "pair_whitelist": ["BTC/USDT", "ETH/USDT"], "enable_ws": False, "only_from_ccxt": True,
            "ccxt_config": {"options": {"fetchMarkets": {"types": ["spot"]}}, "urls": venue.ccxt_urls(node)}}}


@contextlib.contextmanager
def freqtrade(folder, strategy, settings):
    """Runs `Eager` with the further members in `strategy`. The bot writes `log` and `trades.sqlite` into the folder."""
    (folder / "eager.py").write_text(EAGER + strategy)
    (folder / "config.json").write_text(json.dumps(settings))
    with (folder / "log").open("w") as output:
        bot = subprocess.Popen(
            [sys.executable, "-m", "freqtrade", "trade", "--config", "config.json", "--strategy", "Eager",
             "--strategy-path", ".", "--userdir", ".", "--db-url", "sqlite:///trades.sqlite"],
            cwd=folder, stdout=output, stderr=subprocess.STDOUT)
    try:
        yield bot
    finally:
        bot.terminate()
        bot.wait(30)
