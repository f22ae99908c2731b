"""nautilus_trader 1: a live node with its data and execution clients, pointed here by its configuration alone."""

import asyncio
import subprocess

from nautilus_trader.adapters.binance import (
    BINANCE, BinanceDataClientConfig, BinanceExecClientConfig, BinanceLiveDataClientFactory,
    BinanceLiveExecClientFactory)
from nautilus_trader.config import InstrumentProviderConfig, LiveExecEngineConfig, LoggingConfig, TradingNodeConfig
from nautilus_trader.live.node import TradingNode
from nautilus_trader.model.enums import OrderSide, OrderStatus
from nautilus_trader.model.identifiers import ClientOrderId, InstrumentId
from nautilus_trader.model.objects import Price, Quantity
from nautilus_trader.trading.strategy import Strategy

from venue import SYMBOL, Orders, live, until

INSTRUMENT = InstrumentId.from_str(f"{SYMBOL}.{BINANCE}")
# Binance's names of the states that an order of this test comes to.
STATES = {OrderStatus.ACCEPTED: "NEW", OrderStatus.FILLED: "FILLED", OrderStatus.CANCELED: "CANCELED"}


def ed25519_key(venue, customer):
    """Returns a new API key and its private key. The adapter calls `session.logon`, which accepts no HMAC key."""
    private = subprocess.check_output(["openssl", "genpkey", "-algorithm", "ed25519"], text=True)
    public = subprocess.check_output(["openssl", "pkey", "-pubout"], input=private, text=True)
    key = venue.admin("POST", "/admin/v1/keys", {"account": customer.name, "publicKey": public})["apiKey"]
    venue.wait_shown()
    return key, private


def trading_node(venue, customer, node):
    key, private = ed25519_key(venue, customer)
    place = {
        "api_key": key, "api_secret": private, "base_url_http": venue.http(node),
        "instrument_provider": InstrumentProviderConfig(load_all=True)}
    trader = TradingNode(TradingNodeConfig(
        logging=LoggingConfig(log_level="WARNING"), timeout_post_stop=0.1,
        exec_engine=LiveExecEngineConfig(reconciliation_startup_delay_secs=0.1),
        data_clients={BINANCE: BinanceDataClientConfig(base_url_ws=venue.ws(node), **place)},
        exec_clients={BINANCE: BinanceExecClientConfig(
            base_url_ws=venue.ws(node) + "/ws-api/v3", base_url_ws_stream=venue.ws(node), **place)}),
        asyncio.get_running_loop())
    trader.add_data_client_factory(BINANCE, BinanceLiveDataClientFactory)
    trader.add_exec_client_factory(BINANCE, BinanceLiveExecClientFactory)
    trader.build()
    return trader


class Hand(Strategy):
    """Sends what the test wants, and waits until the node has heard of it in its user data."""

    def place(self, **p):
        order = self.order_factory.limit(
            INSTRUMENT, OrderSide[p["side"]], Quantity.from_str(p["quantity"]), Price.from_str(p["price"]),
            client_order_id=ClientOrderId(p["newClientOrderId"]))
        self.do(self.submit_order, order, STATES)

    def cancel(self, **p):
        self.do(self.cancel_order, self.cache.order(ClientOrderId(p["origClientOrderId"])), {OrderStatus.CANCELED})

    def do(self, action, order, wanted):
        self.loop.call_soon_threadsafe(action, order)
        until(lambda: order.status in wanted, lambda: f"{order}: {order.events}")


def test_orders_across_an_outage(venue):
    customer, node = venue.customer("nautilus", USDT=100_000, BTC=1), venue.follower()

    async def run():
        trader, hand = trading_node(venue, customer, node), Hand()
        hand.loop = asyncio.get_running_loop()
        trader.trader.add_strategy(hand)
        running = asyncio.create_task(trader.run_async())

        def reports():
            return [
                {"I": o.venue_order_id, "C": "", "c": o.client_order_id.value, "X": STATES.get(o.status, o.status),
                 "z": str(o.filled_qty)} for o in trader.cache.orders()]

        def story():
            until(lambda: hand.is_running, "the trading node never ran", seconds=60)
            # The library has no call that asks for one order: what it knows are its reports.
            live(venue, customer, Orders(
                place=hand.place, cancel=hand.cancel,
                get=lambda **p: customer.get("/api/v3/order", node, **p)), reports)

        try:
            await asyncio.to_thread(story)
        finally:
            await trader.stop_async()
            running.cancel()
    asyncio.run(run())
