"""freqtrade: the whole bot, live, pointed here by its configuration alone, trades through a failover and an auction."""

import sqlite3

from bots import configuration, freqtrade
from venue import SYMBOL, until

# Buys at the first candle, then more and less in turn at each look.
STRATEGY = """
    stoploss = -0.9
    position_adjustment_enable = True

    def adjust_trade_position(self, trade, **_):
        return -50 if len(trade.orders) % 2 else 100
"""


def test_a_live_bot_trades_across_an_outage_and_an_auction(venue, tmp_path):
    # One node for all: after the kill "the follower" may be the one that is dead.
    customer, node = venue.customer("freqtrade", USDT=100_000), venue.follower()
    log = tmp_path / "log"
    venue.admin("POST", "/admin/v1/symbols/ETHUSDT/delist", {"at": "2999-01-01"}, node)

    def said():
        return f"the bot did not trade: {log.read_text()[-3000:]}"

    def market():
        return venue.admin("GET", f"/admin/v1/symbols/{SYMBOL}", node=node)

    def trade_and_count():
        # The bot looks for a candle of the last minute.
        venue.alice.order(SYMBOL, "BUY", "MARKET", node, quantity="0.0001")
        assert bot.poll() is None, log.read_text()[-3000:]
        return len(customer.orders(SYMBOL, node))

    with freqtrade(tmp_path, STRATEGY, configuration(venue, customer, node)) as bot:
        until(lambda: trade_and_count() >= 6, said, 300, pause=1)
        leader = venue.leader_to_kill()
        venue.kill(leader)
        count = trade_and_count()
        until(lambda: trade_and_count() >= count + 6, said, 200, pause=1)
        venue.admin("POST", f"/admin/v1/symbols/{SYMBOL}/auction", {"seconds": 600}, node)
        until(lambda: market()["auction"]["price"], said, 60, pause=1)
        venue.admin("POST", f"/admin/v1/symbols/{SYMBOL}/auction", {"seconds": 5}, node)
        until(lambda: market()["status"] == "TRADING", "the auction did not end", pause=1)
        count = trade_and_count()
        until(lambda: trade_and_count() >= count + 4, said, 200, pause=1)
    venue.serve(leader)
    venue.check_hashes()
    assert "Removed ETH/USDT from whitelist" in log.read_text()
    with sqlite3.connect(tmp_path / "trades.sqlite") as database:
        rows = database.execute("SELECT order_id, filled FROM orders")
        told = {int(number): float(filled) for number, filled in rows}
    assert told == {o["orderId"]: float(o["executedQty"]) for o in customer.orders(SYMBOL)}
