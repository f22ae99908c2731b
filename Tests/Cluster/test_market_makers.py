"""A cancel-replace can keep its client order id, and disabled limits fit into the number types of clients."""

import concurrent.futures
from decimal import Decimal

import pytest

from castle import LIMITS, Cluster, Refused
from money import Owner, open_money

SYMBOL = "BTCUSDT"


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as running:
        yield running


def replace(maker, node, old, price, **changes):
    """Returns the new order, or the error code. Each call has its own signature, as a client's retry does."""
    try:
        return maker.send("POST", "/api/v3/order/cancelReplace", {
            "symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.01", "price": price,
            "cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrderId": old["orderId"], "newClientOrderId": "quote",
            "recvWindow": 20_000 + node, **changes}, node)["newOrderResponse"]
    except Refused as refused:
        return refused.code


def test_racing_copies_of_a_replacement_place_one_order(cluster):
    maker = cluster.customer("racer", USDT=10_000)
    order = maker.order(SYMBOL, "BUY", quantity="0.01", price="50000", newClientOrderId="quote")
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        for price in range(50_001, 50_021):
            results = list(pool.map(replace, [maker] * 3, range(3), [order] * 3, [price] * 3))
            assert results.count(-2022) == 2, results
            order, = (result for result in results if result != -2022)
    assert replace(maker, 0, order, 50_100, cancelOrderId=None, cancelOrigClientOrderId="quote") == -2010
    assert replace(maker, 0, order, 50_100, cancelReplaceMode="ALLOW_FAILURE") == -2010
    assert [one["status"] for one in maker.orders(SYMBOL)] == ["CANCELED"] * 20 + ["NEW"]
    assert maker.cancel(SYMBOL, origClientOrderId="quote")["orderId"] == order["orderId"]


def test_a_kept_id_names_the_newest_order_and_stays_reserved(cluster):
    maker = cluster.customer("keeper", USDT=10_000)
    cluster.customer("seller", BTC=1).order(SYMBOL, "SELL", quantity="1", price="60000")
    first = maker.order(SYMBOL, "BUY", quantity="0.01", price="50000", newClientOrderId="quote")
    filled = replace(maker, 0, replace(maker, 1, first, 50_001), 60_000)
    for node in range(3):
        cluster.kill(node)
        cluster.serve(node)
        found = maker.get("/api/v3/order", node, symbol=SYMBOL, origClientOrderId="quote")
        assert (found["orderId"], found["status"]) == (filled["orderId"], "FILLED")
        assert replace(maker, node, first, 60_000) == -2022
        with pytest.raises(Refused, match="Duplicate order sent"):
            maker.order(SYMBOL, "BUY", node=node, quantity="0.01", price="50000", newClientOrderId="quote")
    assert len(maker.trades(SYMBOL)) == 1
    cluster.check_hashes()


def test_disabled_limits_of_assets_with_few_decimals(cluster):
    for name, scale in (("EUR", 2), ("SHARE", 0)):
        cluster.admin("POST", "/admin/v1/assets", {"name": name, "scale": scale})
    cluster.admin("POST", "/admin/v1/symbols", {
        "name": "SHAREEUR", "base": "SHARE", "quote": "EUR", "tickSize": "0.01", "stepSize": "1",
        "maxPrice": "0", "maxQuantity": "0"})
    cluster.admin("POST", "/admin/v1/networks", {
        "asset": "EUR", "network": "SEPA", "withdrawals": True, "addressFormat": "iban", **LIMITS})
    open_money(cluster)
    reader = Owner(cluster, "ada").program()
    cluster.wait_shown()
    symbol, = cluster.public("/api/v3/exchangeInfo?symbol=SHAREEUR")["symbols"]
    coins = reader.get("/sapi/v1/capital/config/getall")
    limits = [*symbol["filters"], *next(coin for coin in coins if coin["coin"] == "EUR")["networkList"]]
    names = ("maxPrice", "maxQty", "maxNotional", "withdrawMax")
    assert {name: Decimal(one[name]) for one in limits for name in names if name in one} == dict.fromkeys(names, 10**13)
