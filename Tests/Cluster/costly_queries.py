"""costly_queries: a customer whose queries cost far more than their weight, for the tests and the benchmark."""

import collections
import contextlib
import socket
import threading
import time
from collections.abc import Iterable
from typing import Any

import crowd
from castle import Cluster

ADDRESS = "127.0.3.1"
# The default limit of 6,000 per minute pays for this many pages of trades.
QUERIES_PER_MINUTE = 300
# A node reads this many requests of a connection at a time.
PIPELINE = 64


class Burst(contextlib.AbstractContextManager["Burst"]):
    """Sends GET requests at once, and counts the statuses of their responses until the `with` ends."""

    def __init__(self, port: int, requests: Iterable[tuple[str, str]], header: str = "Accept: */*") -> None:
        """Each request is a source address and a target."""
        self.statuses: list[int] = []
        by_address = collections.defaultdict(list)
        for address, target in requests:
            by_address[address].append(f"GET {target} HTTP/1.1\r\nHost: castle\r\n{header}\r\n\r\n")
        self.readers = []
        for address, texts in by_address.items():
            for start in range(0, len(texts), PIPELINE):
                group = texts[start : start + PIPELINE]
                link = socket.create_connection(("127.0.0.1", port), timeout=60, source_address=(address, 0))
                link.sendall("".join(group).encode())
                self.readers.append(threading.Thread(target=self.read, args=(link, len(group)), daemon=True))
                self.readers[-1].start()

    def read(self, link: socket.socket, count: int) -> None:
        with link, link.makefile("rb") as responses:
            for _ in range(count):
                status = int(responses.readline().split()[1])
                headers = dict(line.split(b": ", 1) for line in iter(responses.readline, b"\r\n"))
                responses.read(int(headers[b"Content-Length"]))
                self.statuses.append(status)

    def __exit__(self, *_: Any) -> None:
        for reader in self.readers:
            reader.join()


class HistoryReader:
    """Has traded on 30 markets per tenth, and asks for ten trades before a time, which searches every market.

    It spends each minute's default weight at once, from its own address. The cluster needs no flags.
    """

    def __init__(self, cluster: Cluster, tenths: int) -> None:
        self.cluster = cluster
        bases = [f"Q{number}" for number in range(30 * tenths)]
        self.symbols = [f"{base}USDT" for base in bases]
        crowd.post_all(cluster, "assets", [{"name": base} for base in bases])
        crowd.post_all(cluster, "symbols", [
            {"base": base, "quote": "USDT", "tickSize": "0.01", "stepSize": "0.01"} for base in bases])
        self.customer = cluster.customer("history-reader", USDT=10**8, **dict.fromkeys(bases, 10**6))
        cluster.wait_shown()
        self.before = self.trade("old")
        self.trade("new")

    def trade(self, name: str) -> int:
        """Makes ten trades on each market, and returns the time of the last."""
        orders = [
            crowd.limit(side, 10, quantity="1", newClientOrderId=f"{name}-{number}", selfTradePreventionMode="NONE")
            for number, side in enumerate(["BUY", "SELL"] * 10)]
        return int([self.customer.batch(symbol, orders) for symbol in self.symbols][-1][-1]["transactTime"])

    def burst(self, count: int = QUERIES_PER_MINUTE, addresses: tuple[str, ...] = (ADDRESS,)) -> Burst:
        target = "/castle/v1/trades?" + self.customer.sign({"limit": 10, "endTime": self.before}, recv_window=60_000)
        requests = [(addresses[number % len(addresses)], target) for number in range(count)]
        return Burst(self.cluster.client_ports[0], requests, f"X-MBX-APIKEY: {self.customer.key}")

    def run(self, seconds: float) -> dict[str, int]:
        def delayed() -> int:
            return int(self.cluster.metrics(0).get("castle_queries_delayed_total", 0))

        statuses: list[int] = []
        end, before = time.monotonic() + seconds, delayed()
        while time.monotonic() < end:
            with self.burst() as burst:
                # The weight is counted per calendar minute, and the burst may reach into the next.
                now = self.cluster.public("/api/v3/time")["serverTime"] / 1000
                refill = time.monotonic() + 60 * ((now + 1) // 60 + 1) - now
            statuses += burst.statuses
            time.sleep(max(0, min(end, refill) - time.monotonic()))
        return {
            "queries": len(statuses), "answered": statuses.count(200),
            "rateLimited": statuses.count(429) + statuses.count(418), "delayed": delayed() - before}
