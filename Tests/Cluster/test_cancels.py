"""A cancel that succeeds leaves nothing open, and a cancel is always possible.

Not here: attempts across failovers (Tests/ReplicaTests), the budgets' sizes (Tests/GatewayTests).
"""

import json
import time

import pytest
from castle import Refused, exchange, until
from fix import FIXCluster, Session
from raw_socket import RawSocket, signed
from test_fix import GENEROUS, SYMBOL, limit, open_orders, trader

BID = {"symbol": SYMBOL, "side": "BUY", "type": "LIMIT_MAKER", "quantity": "0.01", "price": "50000"}


@pytest.fixture(scope="module")
def cluster():
    with FIXCluster(extra=GENEROUS) as running:
        yield running


@pytest.mark.parametrize(("method", "path", "more"), [
    ("DELETE", "/api/v3/openOrders", {}), ("POST", "/castle/v1/batchOrders", {"cancelAll": "true"})])
def test_an_identical_mass_cancel_executes_again_only_after_a_new_order(cluster, method, path, more):
    anna = trader(cluster)
    query = anna.sign({"symbol": SYMBOL, **more}, recv_window=60_000)
    responses = []
    for node, name in enumerate(["old", "new"]):
        anna.send("POST", "/api/v3/order", {**BID, "newClientOrderId": name}, node)
        responses.append(anna.send_signed(method, path, query, node))
        assert f'"origClientOrderId": "{name}"' in json.dumps(responses[-1])
        assert open_orders(anna) == []
    assert anna.send_signed(method, path, query, 2) == responses[0]


def test_pipelined_mass_cancels_in_one_millisecond_leave_nothing_open(cluster):
    anna = trader(cluster)
    cluster.wait_shown()
    with RawSocket(cluster.client_ports[(cluster.leader() + 1) % 3]) as socket:
        for number in range(20):
            cancel = signed(anna, symbol=SYMBOL)
            socket.ask("openOrders.cancelAll", **cancel)
            socket.ask("order.place", **signed(anna, **BID, newClientOrderId=f"o{number}"))
            socket.ask("openOrders.cancelAll", **cancel)
            assert [socket.answer()["status"] for _ in range(3)].count(200) >= 2
            assert open_orders(anna) == []


def test_a_mass_quote_that_is_signed_again_keeps_its_orders(cluster):
    anna = trader(cluster)
    quotes = json.dumps([
        {"side": side, "type": "LIMIT_MAKER", "quantity": "0.01", "price": price, "newClientOrderId": side}
        for side, price in (("BUY", "49000"), ("SELL", "91000"))])
    params = {"symbol": SYMBOL, "cancelAll": "true", "batchOrders": quotes}
    first, second = (
        anna.send_signed("POST", "/castle/v1/batchOrders", anna.sign(params, recv_window=5000 + node), node, True)
        for node in range(2))
    assert [order["orderId"] for order in second["orders"]] == [order["orderId"] for order in first["orders"]]
    assert open_orders(anna) == ["BUY", "SELL"]


def test_the_websocket_api_has_the_dead_mans_switch(cluster):
    def count_down(customer, milliseconds):
        socket.ask("countdownCancelAll", **signed(customer, symbol=SYMBOL, countdownTime=milliseconds))
        return socket.answer()

    silent, returned = trader(cluster), trader(cluster)
    for customer in (silent, returned):
        customer.send("POST", "/api/v3/order", {**BID, "newClientOrderId": "quote"})
    cluster.wait_shown()
    with RawSocket(cluster.client_ports[(cluster.leader() + 1) % 3]) as socket:
        socket.ask("countdownCancelAll", symbol=SYMBOL, countdownTime=1000)
        assert socket.answer()["status"] == 401
        assert count_down(silent, -1)["status"] == 400
        for customer, milliseconds in ((returned, 3000), (returned, 0), (silent, 3000)):
            result = count_down(customer, milliseconds)["result"]
            assert (result["symbol"], int(result["countdownTime"])) == (SYMBOL, milliseconds)
    until(30, "the countdown cancels nothing", lambda: not open_orders(silent), pause=0.2)
    assert open_orders(returned) == ["quote"]


def test_protection_holds_after_a_handover(cluster):
    silent, orphaned, alive = trader(cluster), trader(cluster), trader(cluster)
    cluster.wait_shown()
    doomed, own = (node for node in range(3) if node != cluster.leader())
    successors = []
    for customer, node in [(silent, own), (orphaned, doomed), (alive, own)]:
        with Session(customer.fix, doomed if customer is alive else own).log_on("8013=Y", interval=5) as old:
            old.ask("D", limit("quote")).has("150=0")
            successors.append(Session(customer.fix, node).log_on("8013=Y", interval=5))
            if customer is alive:
                cluster.kill(doomed)
            else:
                old.ask("5").has("35=5")

    def are_cancelled():
        successors[2].send("0")
        time.sleep(0.5)
        return not open_orders(silent, own) + open_orders(orphaned, own)

    until(30, "the orders outlived the only protected session", are_cancelled)
    # The countdown of the session on the dead node has expired too, but its successor is alive.
    for _ in range(4):
        are_cancelled()
    assert open_orders(alive, own) == ["quote"]
    for session in successors:
        session.socket.close()
    cluster.serve(doomed)


def test_cancels_pass_the_limits_of_their_address():
    with FIXCluster(nodes=1) as cluster:
        anna = trader(cluster)
        with Session(anna.fix).log_on() as session:
            for order in range(151):
                session.send("D", limit(f"o{order}", quantity="20", price=10))
                for quantity in range(19, 9, -1):
                    session.send("XAK", f"11=o{order}|41=o{order}|55={SYMBOL}|38={quantity}")
                session.send("F", f"11=c{order}|41=o{order}|55={SYMBOL}")
                assert [report[150] for report in session.take(12)] == ["0", *["5"] * 10, "4"]
            for name in ["rest", "single", "mass"]:
                session.ask("D", limit(name)).has("150=0")

            port, path = cluster.client_ports[0], f"/api/v3/depth?symbol={SYMBOL}&limit=5000"
            until(30, "no ban", lambda: any(exchange(port, "GET", path)[0] == 418 for _ in range(50)))
            session.ask("D", limit("banned")).has("150=8|25016=-1003")
            with pytest.raises(Refused, match="418"):
                anna.send("POST", "/api/v3/order", BID)
            assert anna.cancel(SYMBOL, origClientOrderId="rest")["status"] == "CANCELED"
            session.read().has("150=4|41=rest")
            session.ask("F", f"11=c|41=single|55={SYMBOL}").has("150=4")
            session.ask("q", f"11=all|55={SYMBOL}|530=1").has("150=4|41=mass")
            session.read().has("35=r|531=1|533=1")
