"""nautilus_trader 2: a live node, configured as for Binance US, the only mode in which it does not require SBE."""

import asyncio
import gc
import threading
from decimal import Decimal

import pytest
from nautilus_trader.adapters.binance import (
    BinanceDataClientConfig, BinanceDataClientFactory, BinanceExecutionClientConfig, BinanceExecutionClientFactory,
    BinanceSpotMarketDataMode)
from nautilus_trader.common import Environment, LoggerConfig, LogLevel
from nautilus_trader.live import LiveExecutionEngineConfig, LiveNode
from nautilus_trader.model import (
    AccountId, BookType, ClientOrderId, InstrumentId, OrderSide, OrderStatus, Price, Quantity, TraderId)
from nautilus_trader.trading import Strategy

from venue import SYMBOL, Orders, live, until

INSTRUMENT = InstrumentId.from_str(f"{SYMBOL}.BINANCE")
# The adapter adds its broker ID to each client order ID.
PREFIX = "x-TD67BGP9-R"
STATES = {
    OrderStatus.ACCEPTED: "NEW", OrderStatus.PARTIALLY_FILLED: "PARTIALLY_FILLED", OrderStatus.FILLED: "FILLED",
    OrderStatus.CANCELED: "CANCELED"}


def live_node(venue, customer, node, **engine):
    """With `us=True` the adapter uses only these two URLs; it does not connect to the WebSocket API."""
    both = {
        "us": True, "api_key": customer.key, "api_secret": customer.secret, "base_url_http": venue.http(node),
        "base_url_ws": venue.ws(node) + "/ws"}
    return (
        LiveNode.builder("castle", TraderId("TRADER-001"), Environment.LIVE)
        .with_logging(LoggerConfig(stdout_level=LogLevel.ERROR))
        .with_exec_engine_config(LiveExecutionEngineConfig(reconciliation_startup_delay_secs=0.1, **engine))
        .with_delay_post_stop_secs(0)
        .add_data_client(None, BinanceDataClientFactory(), BinanceDataClientConfig(
            spot_market_data_mode=BinanceSpotMarketDataMode.Json, **both))
        .add_exec_client(None, BinanceExecutionClientFactory(), BinanceExecutionClientConfig(
            AccountId("BINANCE-001"), base_url_ws_trading=venue.ws(node) + "/ws-api/v3", **both))
        .build())


class Remote(Strategy):
    """Sends the test's orders. The node's objects belong to the thread of its event loop, so all calls go there."""

    def __init__(self):
        super().__init__()
        self.loop, self.has_started = asyncio.get_running_loop(), False
        self.fills, self.trades, self.rejections, self.instrument = [], [], [], INSTRUMENT

    def on_start(self):
        self.subscribe_trades(INSTRUMENT)
        self.subscribe_book_deltas(INSTRUMENT, BookType.L2_MBP, managed=True)
        self.has_started = True

    def on_trade(self, trade):
        self.trades.append(int(str(trade.trade_id)))

    def on_order_filled(self, fill):
        self.fills.append((int(str(fill.trade_id)), fill.last_qty.as_decimal(), fill.commission.as_decimal()))

    def on_order_modify_rejected(self, event):
        self.rejections.append(event.reason)

    def in_loop(self, function):
        async def call():
            return function()
        return asyncio.run_coroutine_threadsafe(call(), self.loop).result(30)

    def place(self, **p):
        self.in_loop(lambda: self.submit_order(self.order_factory.limit(
            self.instrument, OrderSide.from_str(p["side"]), Quantity.from_str(p["quantity"]),
            Price.from_str(p["price"]), client_order_id=ClientOrderId(p["newClientOrderId"]))))
        crosses = p["side"] == "BUY" and float(p["price"]) > 60000
        self.wait(p["newClientOrderId"], "FILLED" if crosses else "NEW")

    def modify(self, name, quantity, price):
        def state():
            order = self.cache.order(ClientOrderId(name))
            return str(order.price), order.status
        self.in_loop(lambda: self.modify_order(
            ClientOrderId(name), quantity=Quantity.from_str(quantity), price=Price.from_str(price)))
        until(
            lambda: self.in_loop(state) == (price, OrderStatus.ACCEPTED),
            lambda: f"{name} is {self.in_loop(state)}, not at {price}: {self.rejections}")

    def cancel(self, **p):
        self.in_loop(lambda: self.cancel_order(ClientOrderId(p["origClientOrderId"])))
        self.wait(p["origClientOrderId"], "CANCELED")

    def get(self, **p):
        def read():
            order = self.cache.order(ClientOrderId(p["origClientOrderId"]))
            return {"status": STATES.get(order.status, str(order.status)), "executedQty": str(order.filled_qty)}
        return self.in_loop(read)

    def wait(self, name, status):
        until(
            lambda: self.get(origClientOrderId=name)["status"] == status,
            lambda: f"{name} is not {status}: {self.get(origClientOrderId=name)}")

    def book(self):
        def read():
            book = self.cache.order_book(INSTRUMENT)
            return book and tuple(
                [[float(price), float(size)] for price, size in side.items()]
                for side in (book.bids_to_dict(), book.asks_to_dict()))
        return self.in_loop(read)


def run(venue, customer, node, story, **engine):
    """Runs a live node until `story`, which is given its strategy, has returned."""
    async def main():
        trader, remote = live_node(venue, customer, node, **engine), Remote()
        trader.add_strategy(remote)
        handle = trader.handle()
        running = asyncio.ensure_future(trader.run_async())
        try:
            await asyncio.to_thread(until, lambda: remote.has_started or running.done(), "the node did not start", 60)
            assert remote.has_started, "the node stopped before it started the strategy"
            await asyncio.to_thread(story, remote)
        finally:
            handle.stop()
            await running
    # A thread can have only one node, and an earlier one may not have been collected yet.
    gc.collect()
    asyncio.run(main())


def test_orders_and_market_data_across_an_outage(venue):
    customer, node = venue.customer("nautilus", USDT=100_000, BTC=1), venue.follower()

    def story(remote):
        venue.wait_subscribed(node, 3)
        live(venue, customer, Orders(place=remote.place, cancel=remote.cancel, get=remote.get), prefix=PREFIX)
        trades = customer.trades(SYMBOL)
        assert remote.fills == [(t["id"], Decimal(t["qty"]), Decimal(t["commission"])) for t in trades]
        until(lambda: remote.trades == [t["id"] for t in trades], lambda: f"the trade stream sent {remote.trades}")
        until(lambda: remote.book() == venue.book(node), lambda: f"{remote.book()} is not {venue.book(node)}")

    run(venue, customer, node, story)


def test_earlier_orders_are_reconciled(venue):
    customer, node = venue.customer("restarted", USDT=100_000, BTC=1), venue.follower()
    venue.maker.order(SYMBOL, "SELL", quantity="0.01", price="60000")
    customer.order(SYMBOL, "BUY", quantity="0.03", price="60000", newClientOrderId="earlier")

    def story(remote):
        assert Orders(get=remote.get).state("earlier") == ("PARTIALLY_FILLED", Decimal("0.01"))

    run(venue, customer, node, story)


def test_an_order_on_a_euro_market_is_modified_through_a_leader_kill(venue):
    """The adapter sends a cancel-replace that keeps the client order ID. EUR has two decimals, and no limits."""
    venue.admin("POST", "/admin/v1/assets", {"name": "EUR", "scale": 2})
    venue.admin("POST", "/admin/v1/symbols", {
        "name": "BTCEUR", "base": "BTC", "quote": "EUR", "tickSize": "0.01", "stepSize": "0.001"})
    customer, node = venue.customer("modifier", EUR=100_000), venue.follower()
    venue.wait_shown()

    def story(remote):
        remote.instrument = InstrumentId.from_str("BTCEUR.BINANCE")
        assert remote.in_loop(lambda: remote.cache.instrument(remote.instrument) is not None)
        Orders(place=remote.place).place("O-moves", "BUY", "0.01", "50000.00")
        leader = venue.leader_to_kill()
        killer = threading.Timer(0.1, venue.kill, [leader])
        killer.start()
        price = 50_000
        while killer.is_alive() or price < 50_060:
            price += 1
            remote.modify("O-moves", "0.010", f"{price}.00")
        venue.serve(leader)
        venue.maker.order("BTCEUR", "SELL", quantity="0.01", price="50000")
        remote.wait("O-moves", "FILLED")
        assert not remote.rejections and [quantity for _, quantity, _ in remote.fills] == [Decimal("0.01")]
        for other in range(venue.count):
            orders = customer.orders("BTCEUR", other)
            assert {order["clientOrderId"] for order in orders} == {PREFIX + "O-moves"}
            assert [(Decimal(order["price"]), order["status"]) for order in orders] == [
                *((at, "CANCELED") for at in range(50_000, price)), (price, "FILLED")]

    run(venue, customer, node, story)


def test_large_trades_work_only_without_reconciliation(venue):
    """The adapter scales quote amounts of REST responses by 10^16 in 64 bits, which overflows above 922.33."""
    customer, node = venue.customer("large", USDT=100_000), venue.follower()
    customer.order(SYMBOL, "BUY", quantity="0.01", price="50000")
    customer.order(SYMBOL, "BUY", quantity="0.0154", price="60100")
    # If a new version starts here, remove this limit from docs/reference/binance-api.md.
    with pytest.raises(RuntimeError, match="Failed to get mass status"):
        run(venue, customer, node, lambda _: None)

    def story(remote):
        client = Orders(place=remote.place, get=remote.get)
        client.place("O-large", "BUY", "0.2", "60100")
        assert client.state("O-large") == ("FILLED", Decimal("0.2"))

    run(venue, customer, node, story, reconciliation=False)
