"""hummingbot: its Binance connector, live and unchanged but for the three addresses that its constants hold."""

from decimal import Decimal

from bots import Bot
from venue import SYMBOL, Loop, Orders, live


def test_orders_across_an_outage(venue):
    customer, node = venue.customer("hummingbot", USDT=100_000, BTC=1), venue.follower()
    with Loop() as loop:
        bot = Bot(loop, venue, customer, node)
        try:
            live(venue, customer, Orders(place=bot.place, cancel=bot.cancel, get=bot.get))
            told = sorted((int(fill.exchange_trade_id), fill.amount) for fill in bot.fills.event_log)
            assert told == [(trade["id"], Decimal(trade["qty"])) for trade in customer.trades(SYMBOL)]
        finally:
            loop(bot.stop())
