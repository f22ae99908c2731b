"""ccxt pro, unchanged: a watched book stays right on any node, and across a failover."""

import asyncio
import itertools
import re

import ccxt.pro
import pytest

from test_ccxt import orders_of
from venue import Loop, live, until


def connect(venue, customer, node):
    return ccxt.pro.binance({
        "apiKey": customer.key, "secret": customer.secret, "enableRateLimit": False,
        "urls": venue.ccxt_urls(node),
        "options": {"fetchMarkets": {"types": ["spot"]}}})


def test_every_url_is_on_loopback(venue):
    """Fails when a new version of ccxt adds a URL."""
    hosts = re.findall(r"://([^/:]+)", str(connect(venue, venue.alice, 0).urls["api"]))
    assert set(hosts) == {"127.0.0.1"}


async def watch_until(client, venue, node, writes, seconds=20):
    """Watches during `writes`, and until the local book equals the node's after them; fails if it never does."""
    book, _ = await asyncio.wait_for(asyncio.gather(client.watch_order_book("BTC/USDT"), writes), seconds)
    await asyncio.to_thread(venue.wait_shown)
    shown = await asyncio.to_thread(venue.book, node)
    end = asyncio.get_running_loop().time() + seconds
    # The library keeps the book up to date. Who waits for another update may have had the last one.
    while tuple([list(level)[:2] for level in book[side]] for side in ("bids", "asks")) != shown:
        assert asyncio.get_running_loop().time() < end, "the watched book never equalled the node's"
        await asyncio.sleep(0.02)


async def place(venue, node, count):
    for i in range(count):
        await asyncio.to_thread(
            venue.maker.order, "BTCUSDT", "BUY", "LIMIT", node, quantity="0.01",
            price=str(58000 + i))


def test_a_watched_book_is_right_on_every_node_and_across_a_failover(venue):
    async def run():
        leader = venue.leader()
        watched = [(leader + 1) % 3, (leader + 2) % 3]
        clients = [connect(venue, venue.alice, node) for node in watched]
        try:
            for client, node in zip(clients, watched, strict=True):
                await client.load_markets()
                await watch_until(client, venue, node, place(venue, node, 5))
            await asyncio.to_thread(venue.kill, leader)
            for client, node in zip(clients, watched, strict=True):
                await watch_until(client, venue, node, place(venue, watched[0], 8))
        finally:
            for client in clients:
                await client.close()
        await asyncio.to_thread(venue.serve, leader)
    asyncio.run(run())


def test_watched_trades_and_best_prices(venue):
    venue.wait_subscribed(1, 0)

    async def run():
        client = connect(venue, venue.alice, 1)
        try:
            await client.load_markets()
            trades = asyncio.create_task(client.watch_trades("BTC/USDT"))
            tops = asyncio.create_task(client.watch_bids_asks(["BTC/USDT"]))
            await asyncio.to_thread(venue.wait_subscribed, 1, 2)
            await asyncio.to_thread(
                venue.alice.order, "BTCUSDT", "BUY", "MARKET", 2, quantity="0.02")
            seen = await asyncio.wait_for(trades, 10)
            assert seen[-1]["amount"] == 0.02
            top = await asyncio.wait_for(tops, 10)
            assert top["BTC/USDT"]["bid"] > 0
        finally:
            await client.close()
    asyncio.run(run())


def test_orders_and_user_data_of_the_websocket_api(venue):
    customer = venue.customer("socket", USDT=100_000, BTC=1)
    reports = []

    async def listen():
        while True:
            reports.extend(order["info"] for order in await client.watch_orders("BTC/USDT"))

    with Loop() as loop:
        client = connect(venue, customer, venue.follower())
        loop(client.load_markets())
        # What happens before the subscription is there is not told.
        loop(client.authenticate())
        asyncio.run_coroutine_threadsafe(listen(), loop.loop)
        live(venue, customer, orders_of(lambda name, *a: loop(getattr(client, name + "_ws")(*a))), lambda: reports)
        loop(client.close())


def test_watched_balance_and_own_trades(venue):
    async def run():
        client = connect(venue, venue.alice, 1)
        try:
            await client.load_markets()
            await client.authenticate()
            balance = asyncio.create_task(client.watch_balance())
            trades = asyncio.create_task(client.watch_my_trades("BTC/USDT"))
            await asyncio.sleep(0)
            order = await client.create_order_ws("BTC/USDT", "limit", "buy", 0.03, 60100)
            assert (await asyncio.wait_for(trades, 10))[-1]["order"] == order["id"]
            free = venue.alice.balances()["BTC"][0]
            assert (await asyncio.wait_for(balance, 10))["BTC"]["free"] == float(free)
        finally:
            await client.close()
    asyncio.run(run())


def test_a_held_withdrawal_never_makes_the_free_balance_negative(venue):
    customer = venue.customer("leaves")
    seen = []

    def post(path, **body):
        venue.admin("POST", f"/admin/v1/{path}", body)

    with Loop() as loop:
        client = connect(venue, customer, 0)
        handle = client.handle_balance

        # watch_balance can skip a value when messages arrive together, so record the balance after each.
        def record(connection, message):
            handle(connection, message)
            seen.append(client.balance["spot"]["USDT"]["free"])

        client.handle_balance = record
        loop(client.load_markets())
        loop(client.authenticate())
        asyncio.run_coroutine_threadsafe(client.watch_balance(), loop.loop)
        until(lambda: "spot" in client.balance, "the balance is not watched")
        funds = {"account": customer.name, "asset": "USDT"}
        post("deposits", **funds, amount="100", id="leaves-in")
        for name, steps in (("back", ["reject"]), ("out", ["approve", "sent", "confirm"])):
            post("withdrawals/request", **funds, amount="79", fee="1", address="far", id=name)
            for step in steps:
                post(f"withdrawals/{step}", id=name)
        post("deposits", **funds, amount="5", id="leaves-last")
        until(lambda: 25 in seen, lambda: f"the last deposit is missing in {seen}")
        loop(client.close())
    assert [free for free, _ in itertools.groupby(seen)] == [100, 20, 100, 20, 25]


def test_every_question_of_the_websocket_api(venue):
    customer = venue.customer("asks", USDT=100_000, BTC=1)
    with Loop() as loop:
        client = connect(venue, customer, venue.follower())
        kept = loop(client.create_order_ws("BTC/USDT", "limit", "buy", 0.02, 50000))
        done = loop(client.create_order_ws("BTC/USDT", "market", "buy", 0.01))
        assert (kept["status"], done["status"]) == ("open", "closed")

        def ids(call, *arguments):
            return [found["id"] for found in loop(call("BTC/USDT", *arguments))]

        assert ids(client.fetch_open_orders_ws) == [kept["id"]]
        assert ids(client.fetch_closed_orders_ws) == [done["id"]]
        assert ids(client.fetch_orders_ws) == [kept["id"], done["id"]]
        assert [trade["order"] for trade in loop(client.fetch_my_trades_ws("BTC/USDT"))] == [done["id"]]
        assert loop(client.fetch_trades_ws("BTC/USDT"))[-1]["amount"] == 0.01
        assert loop(client.fetch_ohlcv_ws("BTC/USDT", "1m"))[-1][4] == done["average"]
        # The library reads no balances out of a spot account's answer.
        balances = {b["asset"]: b["locked"] for b in loop(client.fetch_balance_ws())["info"]["balances"]}
        assert balances["USDT"] == "1000.00000000"
        assert ids(client.cancel_all_orders_ws) == [kept["id"]]
        loop(client.close())


def test_orders_and_a_watched_book_run_through_an_auction(venue):
    customer = venue.customer("bidder", USDT=100_000)
    venue.wait_subscribed(1, 0)

    async def call(seconds):
        await asyncio.to_thread(venue.admin, "POST", "/admin/v1/symbols/BTCUSDT/auction", {"seconds": seconds}, 1)

    async def run():
        client = connect(venue, customer, 1)
        try:
            await watch_until(client, venue, 1, place(venue, 1, 2))
            updates = asyncio.create_task(client.watch_orders("BTC/USDT"))
            await asyncio.to_thread(venue.wait_subscribed, 1, 2)
            await call(600)
            assert (await client.load_markets(reload=True))["BTC/USDT"]["active"] is False
            with pytest.raises(ccxt.ExchangeError, match="auction"):
                await client.create_order("BTC/USDT", "market", "buy", 0.01)
            ask = venue.book(1)[1][0][0]
            order = await client.create_order("BTC/USDT", "limit", "buy", 0.001, ask + 0.5)
            assert order["status"] == (await asyncio.wait_for(updates, 20))[-1]["status"] == "open"
            updates = asyncio.create_task(client.watch_orders("BTC/USDT"))
            await call(1)
            filled = (await asyncio.wait_for(updates, 20))[-1]
            assert (filled["id"], filled["status"], filled["average"]) == (order["id"], "closed", ask)
            assert (await client.load_markets(reload=True))["BTC/USDT"]["active"] is True
            await watch_until(client, venue, 1, place(venue, 1, 2))
        finally:
            await client.close()
    asyncio.run(run())
