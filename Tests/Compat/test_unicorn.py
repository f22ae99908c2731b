"""unicorn-binance-websocket-api and its local depth cache."""

import itertools
import json
import os
import re
import time

import pytest
import unicorn_binance_websocket_api.manager as sockets
from unicorn_binance_local_depth_cache import BinanceLocalDepthCacheManager
from unicorn_binance_rest_api import BinanceRestApiManager
from unicorn_binance_websocket_api import BinanceWebSocketApiManager

from venue import SYMBOL, Orders, live, until


@pytest.fixture
def node(venue, monkeypatch):
    """A node at which all of the library's addresses point: the depth cache takes them from its sockets' table."""
    node = venue.follower()
    monkeypatch.setitem(
        sockets.CONNECTION_SETTINGS, "binance.com", (1024, venue.ws(node) + "/", venue.ws(node) + "/ws-api/v3"))
    return node


def rest(venue, node):
    """The REST client sets its address when it is constructed, and asks there at once: a fixed one stays."""
    def fixed(path):
        return property(lambda self: venue.http(node) + path, lambda self, _: None)
    there = type("Rest", (BinanceRestApiManager,), {"API_URL": fixed("/api"), "MARGIN_API_URL": fixed("/sapi")})
    return there(exchange="binance.com", warn_on_update=False)


def test_streams(venue, node):
    seen = []
    with BinanceWebSocketApiManager(
        process_stream_data=lambda text, **_: seen.append(json.loads(text)), warn_on_update=False) as manager:
        manager.create_stream(["trade", "depth"], [SYMBOL.lower()])
        until(lambda: any("result" in message for message in seen), "the subscription was not answered")
        venue.alice.order(SYMBOL, "BUY", "MARKET", quantity="0.01")
        until(lambda: {"trade", "depthUpdate"} <= {m.get("data", {}).get("e") for m in seen}, f"only {seen}")


@pytest.mark.skipif(not os.environ.get("ALL"), reason="the library sends ten requests a second: make compat ALL=1")
def test_orders_of_the_websocket_api(venue, node):
    customer = venue.customer("unicorn", USDT=100_000, BTC=1)
    # The library registers a request's own callback after sending it, and so can miss a quick response.
    responses, ids = [], map(str, itertools.count())
    with BinanceWebSocketApiManager(
        process_stream_data=lambda text, **_: responses.append(json.loads(text)), warn_on_update=False) as manager:
        stream = manager.create_stream(api=True, api_key=customer.key, api_secret=customer.secret)
        assert manager.wait_till_stream_has_started(stream, timeout=30)

        def asked(call):
            def ask(**parameters):
                named = {re.sub("([A-Z])", r"_\1", name).lower(): value for name, value in parameters.items()}
                if "type" in named:
                    named["order_type"] = named.pop("type")
                named |= {name: float(named[name]) for name in ("price", "quantity") if name in named}
                request = next(ids)
                call(stream_id=stream, request_id=request, **named)
                answer, = until(
                    lambda: [one for one in responses if one["id"] == request], f"no answer to {parameters}",
                    pause=0.001)
                assert answer["status"] == 200, answer
                return answer["result"]
            return ask

        # Its cancelReplace is refused: it always sends `NewClientOrderId`, which is no parameter.
        spot = manager.api.spot
        live(venue, customer, Orders(
            place=asked(spot.create_order), cancel=asked(spot.cancel_order), get=asked(spot.get_order)))


def test_the_depth_cache_is_right_across_an_outage(venue, node):
    with BinanceLocalDepthCacheManager(
        ubra_manager=rest(venue, node), depth_cache_update_interval=100, init_interval=0.1,
        warn_on_update=False) as manager:
        manager.create_depthcache(SYMBOL)
        prices = itertools.count(50000)

        def is_right():
            # Only a change of the book makes the library ask for a snapshot, and see whether it fits.
            venue.maker.order(SYMBOL, "BUY", node=node, quantity="0.01", price=str(next(prices)))
            time.sleep(0.2)
            return manager.is_depth_cache_synchronized(SYMBOL) and (
                manager.get_bids(SYMBOL), manager.get_asks(SYMBOL)) == venue.book(node)

        until(is_right, "the cache never had the node's book")
        leader = venue.leader_to_kill()
        venue.kill(leader)
        until(is_right, "the cache never had the node's book after the outage")
        assert manager.get_restart_count(SYMBOL) == 0
    venue.serve(leader)
