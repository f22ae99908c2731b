"""Batch orders on three nodes: both transports, retries on other nodes, user data and history."""

import json

import pytest

from castle import Cluster, Refused
from raw_socket import RawSocket, signed

PATH = "/castle/v1/batchOrders"


def bid(name, price, quantity="0.01"):
    return {
        "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": quantity, "price": str(price),
        "newClientOrderId": name}


def reports(socket, count):
    """The execution type and order ID of the next execution reports."""
    seen = []
    while len(seen) < count:
        event = socket.answer()["event"]
        if event["e"] == "executionReport":
            seen.append((event["x"], event["i"]))
    return seen


def test_a_batch_runs_once_and_its_items_are_ordinary_orders():
    with Cluster() as cluster:
        alice = cluster.customer("alice", USDT=1600)
        alice.order("BTCUSDT", "BUY", quantity="0.01", price="60000", newClientOrderId="old")
        leader = cluster.leader()
        follower, other = (leader + 1) % 3, (leader + 2) % 3
        cluster.wait_shown()
        with RawSocket(cluster.client_ports[other]) as events:
            events.ask("userDataStream.subscribe.signature", **signed(alice))
            assert events.answer()["status"] == 200
            request = alice.sign({
                "symbol": "BTCUSDT", "cancels": json.dumps([{"origClientOrderId": "old"}]),
                "batchOrders": json.dumps([bid("a", 60010), bid("b", 60000), bid("c", 59990)])}, recv_window=60000)
            first = alice.send_signed("POST", PATH, request, follower)
            assert [item["status"] for item in first["cancels"]] == ["CANCELED"]
            assert [item.get("status", item.get("code")) for item in first["orders"]] == ["NEW", "NEW", -2010]
            assert reports(events, 3) == [("CANCELED", 1), ("NEW", 2), ("NEW", 3)]
        for node in (leader, other):
            assert alice.send_signed("POST", PATH, request, node) == first
            assert alice.balances(node)["USDT"] == ("399.90000000", "1200.10000000")
            assert [order["status"] for order in alice.orders("BTCUSDT", node)] == ["CANCELED", "NEW", "NEW"]

        with pytest.raises(Refused) as refused:
            alice.send("POST", PATH, {
                "symbol": "BTCUSDT", "cancelAll": "true", "batchOrders": json.dumps([bid("d", 1000), bid("e", "x")])})
        assert refused.value.body["msg"].startswith("batchOrders[1]: Illegal characters found in parameter 'price'")

        # A full mass quote, forwarded to the leader. Then a full batch in the body of a request.
        names = [f"{number:036}" for number in range(40)]
        quotes = [bid(name, 50000, "0.001") for name in names]
        with RawSocket(cluster.client_ports[follower]) as socket:
            params = signed(alice, symbol="BTCUSDT", cancelAll="true", batchOrders=json.dumps(quotes[:20]))
            socket.ask("batchOrders.place", **{**params, "batchOrders": quotes[:20]})
            result = socket.answer()["result"]
        assert [item["origClientOrderId"] for item in result["cancels"]] == ["a", "b"]
        assert [item["clientOrderId"] for item in result["orders"]] == names[:20]
        request = alice.sign({
            "symbol": "BTCUSDT", "cancels": json.dumps([{"origClientOrderId": name} for name in names[:20]]),
            "batchOrders": json.dumps(quotes[20:])}, recv_window=60000)
        full = alice.send_signed("POST", PATH, request, other, in_body=True)
        assert [item["status"] for item in full["cancels"] + full["orders"]] == ["CANCELED"] * 20 + ["NEW"] * 20

        cluster.kill(leader)
        cluster.serve(leader)
        assert alice.send_signed("POST", PATH, request, leader, in_body=True) == full
        cluster.check_hashes()
