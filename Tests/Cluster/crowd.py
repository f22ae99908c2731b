"""crowd: fills a cluster with many customers and stop orders, for the tests and the benchmark of a market crash."""

import itertools
import json
import socket
import time
from collections.abc import Iterable, Iterator
from typing import Any

from castle import Cluster, Customer
from raw_socket import RawSocket

# All clients share one address.
FLAGS = [
    "--request-weight-per-minute=1000000000", "--raw-requests-per-5-minutes=1000000000",
    "--connections-per-address=100000"]
# A few accounts stand in for many.
NO_COUNT_LIMITS = dict.fromkeys(("maxAlgoOrders", "maxIcebergOrders", "maxOrderLists"), 0)
# A trade at 990 after one at 1000 triggers each of these.
STOPS = [
    {"side": "SELL", "type": "STOP_LOSS", "stopPrice": 995},
    {"side": "SELL", "type": "STOP_LOSS_LIMIT", "stopPrice": 994, "price": 900, "timeInForce": "GTC"},
    {"side": "SELL", "type": "STOP_LOSS", "trailingDelta": 50},
    {"side": "BUY", "type": "TAKE_PROFIT", "stopPrice": 993},
    {"side": "BUY", "type": "TAKE_PROFIT_LIMIT", "stopPrice": 992, "price": 1100, "timeInForce": "GTC"},
    {"side": "SELL", "aboveType": "LIMIT_MAKER", "abovePrice": 2000, "belowType": "STOP_LOSS", "belowStopPrice": 995},
]


def pipelined(port: int, requests: Iterable[tuple[str, str, str, str]]) -> Iterator[tuple[int, bytes]]:
    """Sends (method, target, header, body) tuples on one connection, 32 at a time. Yields each status and body."""
    requests = iter(requests)
    with socket.create_connection(("127.0.0.1", port), timeout=30) as link, link.makefile("rb") as responses:
        while group := list(itertools.islice(requests, 32)):
            link.sendall("".join(
                f"{method} {target} HTTP/1.1\r\nHost: castle\r\n{header}\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                for method, target, header, body in group).encode())
            for _ in group:
                status = int(responses.readline().split()[1])
                headers = dict(line.split(b": ", 1) for line in iter(responses.readline, b"\r\n"))
                yield status, responses.read(int(headers[b"Content-Length"]))


def accepted(port, requests):
    results = list(pipelined(port, requests))
    failures = [result for result in results if result[0] >= 300]
    assert not failures, failures[0]
    return [json.loads(body) for _, body in results]


def post_all(cluster: Cluster, path: str, bodies: Iterable[dict[str, Any]]) -> list[Any]:
    header = f"Authorization: Bearer {cluster.token}"
    return accepted(cluster.admin_ports[0], (("POST", f"/admin/v1/{path}", header, json.dumps(one)) for one in bodies))


def place_all(cluster: Cluster, orders: Iterable[tuple[Customer, str, dict[str, Any]]]) -> list[Any]:
    """Places the orders of (customer, base asset, parameters) tuples."""
    def request(customer, base, order):
        path = "orderList/oco" if "aboveType" in order else "order"
        query = customer.sign({"symbol": f"{base}USDT", "quantity": 1, "newOrderRespType": "ACK", **order})
        return "POST", f"/api/v3/{path}?{query}", f"X-MBX-APIKEY: {customer.key}", ""
    return accepted(cluster.client_ports[0], itertools.starmap(request, orders))


def limit(side: str, price: float, **more: Any) -> dict[str, Any]:
    return {"side": side, "type": "LIMIT", "timeInForce": "GTC", "price": f"{price:.2f}", **more}


def list_markets(cluster: Cluster, bases: list[str]) -> Customer:
    """Lists each asset against USDT with one trade at 1000, and returns the customer who has made the trades."""
    post_all(cluster, "assets", [{"name": base} for base in bases])
    filters = {"quote": "USDT", "tickSize": "0.01", "stepSize": "0.01", "icebergParts": 100, **NO_COUNT_LIMITS}
    post_all(cluster, "symbols", [{"base": base, **filters} for base in bases])
    trader = cluster.customer("trader", USDT=10**8, **dict.fromkeys(bases, 10**6))
    orders = [limit(side, 1000, selfTradePreventionMode="NONE") for side in ("BUY", "SELL")]
    place_all(cluster, [(trader, base, order) for base in bases for order in orders])
    return trader


def place_stops(cluster: Cluster, base: str, customers: int, each: int = 1) -> None:
    """Gives new customers stops of every kind, and the account "maker" the quotes to fill each in one trade."""
    maker = cluster.customer("maker", USDT=10**9, **{base: 10**6})
    quantity = customers * each // 100 + 1
    place_all(cluster, [
        (maker, base, limit(side, 1000 + sign * (10 + level / 10), quantity=quantity))
        for side, sign in [("BUY", -1), ("SELL", 1)] for level in range(100)])
    accounts = post_all(cluster, "accounts", ({"name": f"customer{number}"} for number in range(customers)))
    owners = [
        (Customer(cluster, one["name"], one["apiKey"], one["secretKey"], one["accountId"]), stop)
        for one, stop in zip(accounts, itertools.cycle(STOPS))]
    post_all(cluster, "deposits", (
        {"account": owner.name, "id": owner.name, "amount": str(2000 * each),
         "asset": base if stop["side"] == "SELL" else "USDT"} for owner, stop in owners))
    place_all(cluster, ((owner, base, stop) for owner, stop in owners for _ in range(each)))


def place_icebergs(cluster: Cluster, base: str, accounts: int) -> None:
    """Bids for 200 units per account, in 20,000 slices."""
    owners = [cluster.customer(f"iceberg{number}", USDT=10**6) for number in range(accounts)]
    place_all(cluster, [(owner, base, limit("BUY", 1000, icebergQty="0.01")) for owner in owners for _ in range(200)])


def trade_count(cluster: Cluster, base: str, node: int = 0) -> int:
    return cluster.public(f"/api/v3/ticker/24hr?symbol={base}USDT", node)["count"]


class Subscriber(RawSocket):
    """Follows the trades and aggregate trades of a market."""

    def __init__(self, port: int, base: str) -> None:
        super().__init__(port, f"/stream?streams={base.lower()}usdt@trade/{base.lower()}usdt@aggTrade")

    def read_until(self, trade_id: int) -> bytearray:
        """Reads at 100 Mbit/s until a trade or the end of the connection, and returns the bytes."""
        received = bytearray()
        while b'"t":%d,' % trade_id not in received[-70_000:] and (chunk := self.socket.recv(65_536)):
            received += chunk
            time.sleep(len(chunk) * 8 / 100e6)
        return received
