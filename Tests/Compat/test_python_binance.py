"""python-binance: its synchronous and asynchronous clients, market sockets and depth cache."""

import asyncio

from binance.async_client import AsyncClient
from binance.client import Client
from binance.ws.depthcache import DepthCacheManager
from binance.ws.streams import BinanceSocketManager

from venue import SYMBOL, Loop, Orders, live, until


def all_urls(base, venue, node):
    """Points every URL of a class at the node, including those of products that Castle does not offer."""
    return {
        name: venue.ws(node) if url.startswith("ws") else venue.http(node)
        for name in dir(base) if name.endswith("_URL") and isinstance(url := getattr(base, name), str)}


def pointed(base, venue, node):
    """The client class with this venue's addresses: the library reads them from the class."""
    return type(base.__name__, (base,), all_urls(base, venue, node) | {
        "API_URL": venue.http(node) + "/api", "MARGIN_API_URL": venue.http(node) + "/sapi",
        "WS_API_URL": venue.ws(node) + "/ws-api/v3"})


def sockets(venue, node, client):
    urls = all_urls(BinanceSocketManager, venue, node) | {"STREAM_URL": venue.ws(node) + "/"}
    return type("Sockets", (BinanceSocketManager,), urls)(client)


def test_orders_of_the_synchronous_client(venue):
    customer = venue.customer("sync", USDT=100_000, BTC=1)
    client = pointed(Client, venue, venue.follower())(customer.key, customer.secret)
    live(venue, customer, Orders(
        place=client.create_order, cancel=client.cancel_order, get=client.get_order,
        replace=client.cancel_replace_order))


def test_orders_of_the_asynchronous_client(venue):
    customer = venue.customer("async", USDT=100_000, BTC=1)
    with Loop() as loop:
        client = loop(pointed(AsyncClient, venue, venue.follower()).create(customer.key, customer.secret))
        live(venue, customer, Orders(
            place=lambda **p: loop(client.create_order(**p)), cancel=lambda **p: loop(client.cancel_order(**p)),
            get=lambda **p: loop(client.get_order(**p)), replace=lambda **p: loop(client.cancel_replace_order(**p))))
        loop(client.close_connection())


def test_orders_and_user_data_of_the_websocket_api(venue):
    customer = venue.customer("socket", USDT=100_000, BTC=1)
    node = venue.follower()
    reports = []

    async def listen(stream):
        while True:
            event = await stream.recv()
            if event["e"] == "executionReport":
                reports.append(event)

    with Loop() as loop:
        client = loop(pointed(AsyncClient, venue, node).create(customer.key, customer.secret))
        stream = loop(sockets(venue, node, client).user_socket().__aenter__())
        listening = asyncio.run_coroutine_threadsafe(listen(stream), loop.loop)
        live(venue, customer, Orders(
            place=lambda **p: loop(client.ws_create_order(**p)), cancel=lambda **p: loop(client.ws_cancel_order(**p)),
            get=lambda **p: loop(client.ws_get_order(**p)),
            replace=lambda **p: loop(client.ws_cancel_and_replace_order(**p))), lambda: reports)
        listening.cancel()
        loop(stream.close())
        # The client's own end waits 10 s for its socket's next message.
        loop(client.session.close())


def test_sockets_and_depth_cache_across_an_outage(venue):
    node = venue.follower()

    async def watch(client, seen):
        manager = sockets(venue, node, client)
        async with manager.trade_socket(SYMBOL) as trades, DepthCacheManager(
            client, SYMBOL, bm=manager, ws_interval=100) as book:
            venue.alice.order(SYMBOL, "BUY", "MARKET", node, quantity="0.01")
            seen["trade"] = (await trades.recv())["q"]
            while True:
                cache = await book.recv()
                seen["book"] = tuple([list(level) for level in side] for side in (cache.get_bids(), cache.get_asks()))

    with Loop() as loop:
        client = loop(pointed(AsyncClient, venue, node).create())
        seen = {}
        watching = asyncio.run_coroutine_threadsafe(watch(client, seen), loop.loop)
        until(lambda: seen.get("book"), "the depth cache has no book")
        assert seen["trade"] == "0.01000000"
        leader = venue.leader_to_kill()
        venue.kill(leader)
        for step in range(5):
            venue.maker.order(SYMBOL, "BUY", node=node, quantity="0.01", price=str(58000 + step))
        until(lambda: seen["book"] == venue.book(node), "the depth cache never equalled the node's book")
        watching.cancel()
        loop(client.close_connection())
    venue.serve(leader)


def test_sub_accounts(venue):
    def client(name, **more):
        made = venue.admin("POST", "/admin/v1/accounts", {"name": name, "permissions": ["transfer"], **more})
        return pointed(Client, venue, 0)(made["apiKey"], made["secretKey"])

    main, sub = client("firm"), client("desk", parent="firm")
    venue.admin("POST", "/admin/v1/deposits", {"account": "firm", "asset": "USDT", "amount": "10", "id": "firm"})
    (name,) = [one["email"] for one in main.get_sub_account_list()["subAccounts"]]
    main.make_subaccount_universal_transfer(
        toEmail=name, fromAccountType="SPOT", toAccountType="SPOT", asset="USDT", amount=7)
    sub.make_subaccount_to_master_transfer(asset="USDT", amount=2)
    assert float(main.get_sub_account_assets(email=name)["balances"][0]["free"]) == 5
    assert [float(one["qty"]) for one in main.get_sub_account_transfer_history()] == [7]
    assert [float(one["qty"]) for one in sub.get_subaccount_transfer_history()] == [2]
