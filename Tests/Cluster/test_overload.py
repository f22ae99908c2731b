"""A flood beyond the outcome table's capacity is paced, and other customers and operators keep working."""

import http.client
import itertools
import json
import socket

from castle import Cluster, Worker, at_work, until

FUNDS = {"BTC": 1000, "USDT": 1_000_000}
ORDER = {"symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "quantity": "0.001", "price": "20000"}


class Flood(Worker):
    """Sends pipelined batches of orders, or of cancels of unknown orders, and ignores rejections."""

    numbers = itertools.count(1_000_000)

    def __init__(self, customer, node, method):
        super().__init__()
        self.customer, self.method = customer, method
        self.socket = socket.create_connection(("127.0.0.1", customer.cluster.client_ports[node]), timeout=30)
        self.responses = self.socket.makefile("rb")
        self.executed = self.shed = 0

    def one(self):
        self.socket.sendall(b"".join(self.request() for _ in range(64)))
        for _ in range(64):
            self.read_response()

    def request(self):
        if self.method == "POST":
            params = {**ORDER, "timeInForce": "IOC", "newOrderRespType": "ACK"}
        else:
            params = {"symbol": "BTCUSDT", "orderId": next(self.numbers)}
        # The longest receive window keeps every outcome in the table for two minutes.
        query = self.customer.sign(params, recv_window=60_000)
        return (f"{self.method} /api/v3/order?{query} HTTP/1.1\r\n"
                f"Host: localhost\r\nX-MBX-APIKEY: {self.customer.key}\r\n\r\n").encode()

    def read_response(self):
        status = int(self.responses.readline().split()[1])
        headers = http.client.parse_headers(self.responses)
        body = json.loads(self.responses.read(int(headers["Content-Length"])))
        if body.get("code") == -1008:
            assert (status, headers["Retry-After"]) == (503, "1")
            self.shed += 1
        else:
            assert body.get("code") in (None, -2011), body
            self.executed += 1


def test_a_flood_is_paced_and_a_quiet_customer_can_still_trade_and_cancel():
    with Cluster(extra=["--outcomes-max", "10000", "--request-weight-per-minute", "100000000",
                        "--raw-requests-per-5-minutes", "100000000"]) as cluster:
        quiet = cluster.customer("quiet", **FUNDS)
        heavy = [cluster.customer(f"heavy{number}", **FUNDS) for number in range(2)]
        node = (cluster.leader() + 1) % 3

        def place():
            return quiet.send("POST", "/api/v3/order", {**ORDER, "timeInForce": "GTC"}, node)["orderId"]

        resting = [place() for _ in range(10)]
        assert cluster.metrics(node)["castle_admission_rate"] == 0
        floods = [Flood(customer, node, method) for customer in heavy for method in ("POST", "DELETE")]
        with at_work(floods):
            until(100, "the flood is not shed", lambda: all(flood.shed for flood in floods))
            place()
            for order in resting:
                assert quiet.cancel("BTCUSDT", node, orderId=order)["status"] == "CANCELED"
            assert len(quiet.send("DELETE", "/api/v3/openOrders", {"symbol": "BTCUSDT"}, node)) == 1
            cluster.admin("POST", "/admin/v1/deposits", {
                "account": "quiet", "asset": "BTC", "amount": "1", "id": "during-flood"}, node)

            def orders():
                return sum(flood.executed for flood in floods if flood.method == "POST")

            before = orders()
            until(30, "the flood's orders have stopped", lambda: orders() > before + 20)
            metrics = cluster.metrics(node)
        assert metrics["castle_admission_rate"] > 0
        assert metrics["castle_duplicates"] < 9375, "the reserve for cancels is unused"
        assert metrics['castle_writes_shed_total{class="order"}'] > 0
        assert metrics['castle_writes_shed_total{class="cancel"}'] > 0
        assert metrics['castle_writes_shed_total{class="operator"}'] == 0
