"""During a cascade of stops, a mass quote and a cancel-replace cancel at once, and only their orders wait."""

import contextlib
import json
import time

import pytest

import crowd
from castle import Cluster, until
from market import Market, progress
from raw_socket import RawSocket, frame, signed

# These need dozens of log entries.
STOPS = 6_000
TAKER = crowd.limit("BUY", 1001, quantity="1")


@pytest.fixture(scope="module")
def cluster():
    running = Cluster(extra=crowd.FLAGS)
    with running.environment(lambda node: {"EXNODE_DRILL_DISK_HANG": str(running.folder / f"hang{node}")}), running:
        yield running


class Cascade(Market):
    """The last 100 stops sell at 997, so they would take the two makers' stale bids at 998 first."""

    def __init__(self, cluster, coin):
        super().__init__(cluster, coin, maxOpenOrders=0, **crowd.NO_COUNT_LIMITS)
        self.trade(1000)
        self.sell(2, 1001)
        self.buy(1 + STOPS - 100, 999)
        self.buy(100, 997)
        self.makers = [self.customer(role, USDT=10_000) for role in ("quoter", "replacer")]
        self.stale = [maker.order(self.name, "BUY", quantity=1, price=998) for maker in self.makers]
        owner = self.customer("owner", **{coin: STOPS})
        stop = {"side": "SELL", "type": "STOP_LOSS", "quantity": "1", "stopPrice": "999"}
        for first in range(0, STOPS, 20):
            owner.batch(self.name, [{**stop, "newClientOrderId": f"s{first + item}"} for item in range(20)])
        cluster.wait_shown()

    def begin(self, socket, window):
        """Triggers the stops and replaces both bids with takers, in one write. Returns the end of the window."""
        requests = {
            "order.place": signed(
                self.seller, symbol=self.name, side="SELL", type="MARKET", quantity="1", recvWindow=60_000),
            "batchOrders.place": signed(self.makers[0], **self.mass_quote(TAKER), recvWindow=window),
            "order.cancelReplace": signed(
                self.makers[1], **self.replacement(self.stale[1], "BUY", "LIMIT") | TAKER, recvWindow=window)}
        socket.send(b"".join(
            frame(0x81, json.dumps({"id": method, "method": method, "params": params}).encode())
            for method, params in requests.items()))
        return time.time() + window / 1000

    def check_end(self, trades):
        def counts():
            return {crowd.trade_count(self.cluster, self.coin, node) for node in range(3)}

        until(30, counts, lambda: counts() == {trades})
        for maker in self.makers:
            assert progress(maker.orders(self.name)[0]) == ("CANCELED", 998, 0)
        self.cluster.check_hashes()


def responses(socket):
    """Returns the responses to the mass quote and to the cancel-replace."""
    socket.socket.settimeout(60)
    found = {response["id"]: response for response in (socket.answer() for _ in range(3))}
    return found["batchOrders.place"], found["order.cancelReplace"]


@contextlib.contextmanager
def without_commits(cluster, leader):
    """Hangs the followers' disks, so that new entries get their time but are not applied yet."""
    files = [cluster.folder / f"hang{node}" for node in range(3) if node != leader]
    for file in files:
        file.touch()
    try:
        yield
    finally:
        for file in files:
            file.unlink()


def test_the_cancels_precede_the_stops_and_the_orders_follow_them_across_a_failover(cluster):
    market, leader = Cascade(cluster, "WAIT"), cluster.leader()
    port = cluster.client_ports[(leader + 1) % 3]
    with RawSocket(port) as socket, RawSocket(port) as events:
        events.ask("userDataStream.subscribe.signature", **signed(market.makers[1]))
        assert events.answer()["status"] == 200
        market.begin(socket, 60_000)
        assert events.answer()["event"]["x"] == "CANCELED"
        cluster.kill(leader)
        quote, replace = (response["result"] for response in responses(socket))
    cluster.serve(leader)
    assert [progress(one) for one in (*quote["cancels"], replace["cancelResponse"])] == [("CANCELED", 998, 0)] * 2
    orders = *quote["orders"], replace["newOrderResponse"]
    assert [fill["tradeId"] for order in orders for fill in order["fills"]] == [STOPS + 3, STOPS + 4]
    market.check_end(STOPS + 4)


@pytest.mark.parametrize("coin", ["LATE", "KILLED"])
def test_the_response_reports_the_cancels_if_the_window_ends_while_the_orders_wait(cluster, coin):
    market, leader = Cascade(cluster, coin), cluster.leader()
    with RawSocket(cluster.client_ports[(leader + 1) % 3]) as socket:
        with without_commits(cluster, leader):
            end = market.begin(socket, 1500)
            until(30, "time stands still", lambda: time.time() > end + 0.1)
            if coin == "KILLED":
                cluster.kill(leader)
        quote, replace = responses(socket)
    cluster.serve(*{0, 1, 2} - set(cluster.alive()))
    assert [progress(one) for one in quote["result"]["cancels"]] == [("CANCELED", 998, 0)], quote
    assert [one["code"] for one in quote["result"]["orders"]] == [-1021]
    assert (replace["status"], replace["error"]["code"]) == (409, -2021), replace
    parts = replace["error"]["data"]
    assert (progress(parts["cancelResponse"]), parts["newOrderResponse"]["code"]) == (("CANCELED", 998, 0), -1021)
    market.check_end(STOPS + 2)
