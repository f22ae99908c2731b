"""binance-sdk-spot, Binance's present library: REST client and streams."""

import re

from binance_common.configuration import (
    ConfigurationRestAPI, ConfigurationWebSocketAPI, ConfigurationWebSocketStreams)
from binance_sdk_spot import Spot
from binance_sdk_spot.websocket_api.models import ExecutionReport

from venue import SYMBOL, Loop, Orders, live, until

# Milliseconds. By itself the library waits one second for an answer, and an election may take longer.
TIMEOUT = 15_000


def by_binance_names(call):
    """The library's call with Binance's parameter names, and its model as a dictionary."""
    def called(**parameters):
        answer = call(**{re.sub("([A-Z])", r"_\1", name).lower(): value for name, value in parameters.items()})
        return answer.data().to_dict()
    return called


def test_orders(venue):
    customer = venue.customer("sdk", USDT=100_000, BTC=1)
    client = Spot(config_rest_api=ConfigurationRestAPI(
        customer.key, customer.secret, base_path=venue.http(venue.follower()), timeout=TIMEOUT)).rest_api
    live(venue, customer, Orders(
        place=by_binance_names(client.new_order), cancel=by_binance_names(client.delete_order),
        get=by_binance_names(client.get_order), amend=by_binance_names(client.order_amend_keep_priority),
        replace=by_binance_names(client.order_cancel_replace)))


def test_orders_and_user_data_of_the_websocket_api(venue):
    customer = venue.customer("socket", USDT=100_000, BTC=1)
    client = Spot(config_ws_api=ConfigurationWebSocketAPI(
        customer.key, customer.secret, stream_url=venue.ws(venue.follower()) + "/ws-api/v3",
        timeout=TIMEOUT)).websocket_api
    reports = []

    def hear(event):
        if isinstance(event.actual_instance, ExecutionReport):
            reports.append(event.to_dict())

    async def subscribe():
        await client.create_connection()
        subscription = await client.user_data_stream_subscribe_signature()
        subscription.stream.on("message", hear)

    with Loop() as loop:
        loop(subscribe())

        def asked(call):
            return by_binance_names(lambda **parameters: Result(loop(call(**parameters))))

        live(venue, customer, Orders(
            place=asked(client.order_place), cancel=asked(client.order_cancel), get=asked(client.order_status),
            amend=asked(client.order_amend_keep_priority), replace=asked(client.order_cancel_replace)), lambda: reports)
        loop(client.close_connection())


class Result:
    """What stands in an answer's envelope."""

    def __init__(self, answer):
        self.data = lambda: answer.data().result


def test_streams(venue):
    streams = Spot(config_ws_streams=ConfigurationWebSocketStreams(stream_url=venue.ws(1))).websocket_streams
    seen = {}

    async def subscribe():
        await streams.create_connection()
        for name in ("trade", "agg_trade", "book_ticker", "diff_book_depth"):
            stream = await getattr(streams, name)(symbol=SYMBOL.lower())
            stream.on("message", lambda message, name=name: seen.setdefault(name, message))

    with Loop() as loop:
        venue.wait_subscribed(1, 0)
        loop(subscribe())
        venue.wait_subscribed(1, 4)
        venue.alice.order(SYMBOL, "BUY", "MARKET", quantity="0.01")
        until(lambda: len(seen) == 4, f"only {list(seen)}")
        assert seen["trade"].q == "0.01000000"
        loop(streams.close_connection())


def test_execution_rules_and_the_reference_price(venue):
    node, symbol = venue.follower(), "ETHUSDT"
    client = Spot(
        config_rest_api=ConfigurationRestAPI(base_path=venue.http(node), timeout=TIMEOUT),
        config_ws_api=ConfigurationWebSocketAPI(stream_url=venue.ws(node) + "/ws-api/v3", timeout=TIMEOUT),
        config_ws_streams=ConfigurationWebSocketStreams(stream_url=venue.ws(node)))
    rest, api, streams, prices = client.rest_api, client.websocket_api, client.websocket_streams, []
    venue.admin("POST", f"/admin/v1/symbols/{symbol}/filters", {"executionBid": {"up": "1.1", "down": "0"}})

    def buy(quantity, price):
        venue.maker.order(symbol, "SELL", quantity=quantity, price=price)
        return venue.alice.order(symbol, "BUY", quantity=quantity, price=price)["status"]

    with Loop() as loop:
        loop(api.create_connection())
        loop(streams.create_connection())
        loop(streams.reference_price(symbol=symbol.lower())).on("message", lambda message: prices.append(message.r))
        assert until(lambda: prices, "an idle market sent no reference price")[0] is None
        assert [buy("3", "2000"), buy("1", "2200"), buy("1", "2255.01")] == ["FILLED", "FILLED", "EXPIRED"]
        until(lambda: prices[-1] == "2050.00000000", lambda: f"the stream sent {prices}")
        for name, expected in {
            "execution_rules": {"symbolRules": [
                {"symbol": symbol, "rules": [{"ruleType": "PRICE_RANGE", "bidLimitMultUp": "1.1000"}]}]},
            "reference_price": {"symbol": symbol, "referencePrice": "2050.00000000"},
            "reference_price_calculation": {"calculationType": "VOLUME_WEIGHTED_MEAN", "bucketCount": 5},
        }.items():
            over_rest = getattr(rest, name)(symbol=symbol).data()
            over_socket = loop(getattr(api, name)(symbol=symbol)).data().result
            assert over_rest.to_dict().items() >= expected.items(), name
            assert over_socket.to_dict().items() >= expected.items(), name
        loop(api.close_connection())
        loop(streams.close_connection())
