"""freqtrade, with its stops on the exchange, and hummingbot trade on a protected market while its price falls by half.

The bots use the real clock, so the two halts take their full 2 and 8 minutes. The leader is killed in each.
"""

import sqlite3
from decimal import Decimal

from bots import Bot, configuration, freqtrade
from venue import SYMBOL, Loop, until

# Always wants a position, and leaves it only through the stop.
STRATEGY = """
    stoploss = -0.03
    order_types = {
        "entry": "limit", "exit": "limit", "stoploss": "limit", "stoploss_on_exchange": True,
        "stoploss_on_exchange_limit_ratio": 0.5}
"""


class Fall:
    """Moves the market, through a node that is never killed."""

    def __init__(self, venue, log):
        self.venue, self.log, self.node = venue, log, venue.follower()
        self.trader = venue.customer("freqtrade", USDT=100_000)
        venue.admin("POST", f"/admin/v1/symbols/{SYMBOL}/protect", {"price": "60000"}, self.node)

    def wait(self, condition, problem, seconds=200):
        return until(condition, lambda: f"{problem}: {self.log.read_text()[-3000:]}", seconds, pause=1)

    def is_halted(self):
        return self.venue.admin("GET", f"/admin/v1/symbols/{SYMBOL}", node=self.node)["status"] == "AUCTION"

    def stops(self, status):
        orders = self.trader.orders(SYMBOL, self.node)
        return [order for order in orders if order["type"] == "STOP_LOSS_LIMIT" and order["status"] == status]

    def wait_for_stop(self):
        def trade_and_look():
            # The bot enters only after a candle with a trade.
            self.venue.alice.order(SYMBOL, "BUY", "MARKET", self.node, quantity="0.0002")
            return self.stops("NEW")
        return self.wait(trade_and_look, "freqtrade has placed no stop", 300)[0]

    def quote(self, bid, ask):
        self.venue.maker.send("DELETE", "/api/v3/openOrders", {"symbol": SYMBOL}, self.node)
        for side, price in (("BUY", bid), ("SELL", ask)):
            self.venue.maker.order(SYMBOL, side, node=self.node, quantity="1", price=str(price))

    def kill_leader(self):
        leader = self.venue.leader_to_kill()
        self.venue.kill(leader)
        self.venue.serve(leader)


def test_both_bots_trade_through_a_fall_by_half(venue, tmp_path):
    fall, holder = Fall(venue, tmp_path / "log"), venue.customer("hummingbot", USDT=100_000)
    settings = configuration(venue, fall.trader, fall.node)
    settings["exchange"]["pair_whitelist"] = ["BTC/USDT"]
    with Loop() as loop, freqtrade(tmp_path, STRATEGY, settings):
        bot = Bot(loop, venue, holder, fall.node)
        try:
            bot.place(newClientOrderId="deep", side="BUY", quantity="0.01", price="20000")
            fall.wait_for_stop()

            # A small sale triggers the stop, whose next fill would be beyond the band.
            fall.quote(55_000, 58_010)
            venue.maker.order(SYMBOL, "BUY", node=fall.node, quantity="0.001", price="58000")
            venue.alice.order(SYMBOL, "SELL", "MARKET", fall.node, quantity="0.001")
            assert fall.is_halted()
            fall.kill_leader()
            loop(bot.connector._update_trading_rules())
            fall.wait(lambda: not fall.is_halted(), "the first halt has not ended")
            bot.cancel(origClientOrderId="deep")
            fall.quote(54_990, 55_010)
            stop = fall.wait_for_stop()

            # The quotes jump. freqtrade replaces a cancelled stop during the call, and hummingbot bids in it.
            fall.quote(30_000, 30_020)
            venue.alice.order(SYMBOL, "SELL", node=fall.node, quantity="0.01", price="30000")
            assert fall.is_halted()
            fall.trader.send("DELETE", "/api/v3/order", {"symbol": SYMBOL, "orderId": stop["orderId"]}, fall.node)
            fall.wait(lambda: fall.stops("NEW"), "freqtrade has not replaced its stop", 60)
            fall.kill_leader()
            bot.place(newClientOrderId="dip", side="BUY", quantity="0.01", price="30010")
            assert fall.is_halted()
            fall.wait(lambda: not fall.is_halted(), "the second halt has not ended", 540)
            bot.hear("dip", "FILLED")
            fall.wait_for_stop()
            told = [(int(fill.exchange_trade_id), fill.amount) for fill in bot.fills.event_log]
        finally:
            loop(bot.stop())
    venue.check_hashes()
    assert told == [(trade["id"], Decimal(trade["qty"])) for trade in holder.trades(SYMBOL)]
    with sqlite3.connect(tmp_path / "trades.sqlite") as database:
        exits = database.execute("SELECT exit_reason, close_rate FROM trades WHERE NOT is_open ORDER BY id").fetchall()
    assert [(reason, round(rate)) for reason, rate in exits] == [
        ("stoploss_on_exchange", 55_000), ("stoploss_on_exchange", 30_000)]
    assert not fall.stops("EXPIRED")
