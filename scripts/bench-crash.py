#!/usr/bin/env python3
"""Measures a market crash on three nodes, alone at two sizes, and then beside other trading.

The stops first trade with a market maker's quotes, and then, in a second series, in an operator's auction.

docs/internals/benchmarks.md describes the phases. CASTLE_BUILD names the folder with exnode and exbench.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import json
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Tests" / "Cluster"))
import background
import crowd
from castle import Cluster, Customer, Refused, exchange, until

THREADS = "core", "publisher"
PAGE = [
    "/castle/v1/web", "/castle/v1/venue", "/castle/v1/rates", "/api/v3/time", "/api/v3/ticker/24hr",
    "/api/v3/exchangeInfo?showPermissionSets=false", "/api/v3/depth?symbol=M0USDT&limit=1000",
    "/api/v3/aggTrades?symbol=M0USDT&limit=60", "/api/v3/klines?symbol=M0USDT&interval=15m&limit=500",
]


class Run:
    """One cluster and its results. A failed order, cancel or statement ends the run."""

    variant = "continuous"
    # The seconds for which a subscriber waits for the next trade.
    silence = 15

    def __init__(self, cluster: Cluster, tenths: int, is_loaded: bool) -> None:
        self.is_loaded = is_loaded
        self.cluster, self.tenths, self.stops = cluster, tenths, 10_000 * tenths
        first: Any = cluster.processes[0]
        self.process = pathlib.Path(f"/proc/{first.pid}")
        self.result: dict[str, Any] = collections.defaultdict(
            dict, part="crash", variant=self.variant, stops=self.stops, loaded=is_loaded)
        # The trades that the market and its maker have after the crash, if no stop is lost.
        self.trades, self.maker_trades = self.stops + 2, self.stops + 1
        self.trader = crowd.list_markets(cluster, [f"M{number}" for number in range(300)])
        self.place_stops()
        self.late = cluster.customer("late", M0=10**6)
        crowd.place_icebergs(cluster, "M1", 25 * tenths // 10)
        self.bids = crowd.place_all(cluster, [(self.trader, "M0", crowd.limit("BUY", 500))] * 10 * tenths)

    def place_stops(self) -> None:
        """Every stop lies within 1 % of the last price, so the mark reaches them all at once."""
        crowd.place_stops(self.cluster, "M0", self.stops)

    def cpu(self, thread: str) -> float:
        """Returns the CPU seconds of a thread of the first node."""
        tasks = [task for task in self.process.glob("task/*") if (task / "comm").read_text().strip() == thread]
        return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9

    @contextlib.contextmanager
    def phase(self, name: str) -> Iterator[None]:
        """Records a phase's CPU time, which includes any background load, and the longest steps of any node."""
        start, used = time.monotonic(), {thread: self.cpu(thread) for thread in THREADS}
        yield
        self.result[name]["seconds"] = round(time.monotonic() - start, 2)
        self.result[name]["cpuSeconds"] = {thread: round(self.cpu(thread) - used[thread], 3) for thread in THREADS}
        metrics = [self.cluster.metrics(node) for node in range(3)]
        for thread in THREADS:
            longest = max(one[f'castle_longest_step_seconds{{thread="{thread}"}}'] for one in metrics)
            self.result[name][f"{thread}StepMs"] = round(longest * 1000)

    def trading(self, name: str, seconds: int) -> contextlib.AbstractContextManager[None]:
        """Runs the background load on other markets, if this run has one."""
        if not self.is_loaded:
            return contextlib.nullcontext()
        return background.trading(self.cluster, seconds, self.result[name])

    def late_order(self) -> str:
        """Sends a taker that waits behind the stops but cannot fill, and returns its status or error code."""
        try:
            return str(self.late.order("M0USDT", "SELL", price="900", quantity="500000", timeInForce="FOK")["status"])
        except Refused as error:
            return str(error.code)

    def cancel_until(self, what: str, is_done: Callable[[], bool], cancels: int) -> None:
        """Waits for a condition, and meanwhile cancels up to this many bids."""
        for _ in range(cancels):
            if is_done():
                break
            self.trader.cancel("M0USDT", orderId=self.bids.pop()["orderId"])
        until(60, what, is_done)

    def wait_traded(self) -> None:
        self.cancel_until(
            "every stop has traded", lambda: crowd.trade_count(self.cluster, "M0") == self.trades, len(self.bids))

    def cascade(self) -> None:
        port, last = self.cluster.client_ports[0], self.trades
        with (crowd.Subscriber(port, "M0") as reader, crowd.Subscriber(port, "M0"),
              concurrent.futures.ThreadPoolExecutor() as pool):
            reader.socket.settimeout(self.silence)
            received = pool.submit(reader.read_until, last)
            with self.phase("cascade"):
                self.trader.order("M0USDT", "SELL", "MARKET", quantity="1")
                late = pool.submit(self.late_order)
                self.wait_traded()
            self.result["cascade"]["lateOrder"] = late.result()
            self.result["cascade"]["tradesNotStreamed"] = last - 1 - received.result().count(b'"e":"trade"')

    def statement(self) -> None:
        query, lines = "days=1", 0
        with self.phase("statement"):
            while query:
                status, headers, body = exchange(
                    self.cluster.admin_ports[0], "GET", f"/admin/v1/accounts/maker/statement?{query}",
                    headers={"Authorization": f"Bearer {self.cluster.token}"})
                if status != 200:
                    sys.exit(f"the statement failed with status {status}: {body}")
                query, lines = headers.get("X-Castle-Next"), lines + body.count(b",trade,M0,")
        if lines != self.maker_trades:
            sys.exit(f"the statement has {lines} trades instead of {self.maker_trades}")
        result = self.result["statement"]
        result["microsPerTrade"] = round(result["cpuSeconds"]["publisher"] * 1e6 / lines)

    def pages(self) -> None:
        start, requests = time.monotonic(), [("GET", path, "Accept-Encoding: gzip", "") for path in PAGE]

        def load_page(number: int) -> int:
            time.sleep(max(0, start + number * 30 / 5_000 - time.monotonic()))
            return sum(status != 200 for status, _ in crowd.pipelined(self.cluster.client_ports[number % 3], requests))

        with self.phase("pages"), concurrent.futures.ThreadPoolExecutor(64) as pool:
            self.result["pages"]["failures"] = sum(pool.map(load_page, range(500 * self.tenths)))

    def sweep(self) -> None:
        memory = background.MemoryWatch(self.cluster)
        with self.phase("sweep"):
            self.trader.order("M1USDT", "SELL", "MARKET", quantity="5000")
            time.sleep(1)
        self.result["sweep"]["furtherMiB"] = memory.further_mib()

    def server_errors(self) -> int:
        return sum(int(self.cluster.metrics(node)['castle_http_responses_total{class="5xx"}']) for node in range(3))

    def crash(self) -> None:
        with self.trading("cascade", 60):
            self.cascade()
            self.statement()

    def run_phases(self) -> None:
        if self.is_loaded:
            with self.trading("calm", 60), self.phase("calm"):
                time.sleep(57)
        self.crash()
        with self.trading("pages", 33):
            self.pages()
        self.sweep()

    def measure(self) -> dict[str, Any]:
        term, errors = self.cluster.metrics(0)["castle_term"], self.server_errors()
        self.run_phases()
        self.result["elections"] = int(self.cluster.metrics(0)["castle_term"] - term)
        self.result["serverErrors"] = self.server_errors() - errors
        self.cluster.check_hashes()
        return self.result


class AuctionRun(Run):
    """The stops find no bid and wait outside the book. They then trade in an operator's auction."""

    variant = "auction"
    # Nothing trades during the call.
    silence = 120

    def place_stops(self) -> None:
        """Places 20 stop-market orders for each new customer, and the one bid whose trade triggers them."""
        cluster, each = self.cluster, 20
        self.maker = cluster.customer("maker", USDT=10**9)
        self.maker.order("M0USDT", "BUY", quantity="1", price="990")
        accounts = crowd.post_all(cluster, "accounts", ({"name": f"customer{n}"} for n in range(self.stops // each)))
        owners = [Customer(cluster, one["name"], one["apiKey"], one["secretKey"], one["accountId"]) for one in accounts]
        crowd.post_all(cluster, "deposits", (
            {"account": owner.name, "id": owner.name, "amount": str(each), "asset": "M0"} for owner in owners))
        stop = {"side": "SELL", "type": "STOP_LOSS", "stopPrice": 995}
        crowd.place_all(cluster, ((owner, "M0", stop) for owner in owners for _ in range(each)))
        self.last_owner = owners[-1]

    def have_triggered(self) -> bool:
        return all(order["isWorking"] for order in self.last_owner.get("/api/v3/openOrders", symbol="M0USDT"))

    def has_joined(self) -> bool:
        call = self.cluster.admin("GET", "/admin/v1/symbols/M0USDT")["auction"]
        return float(call.get("volume", 0)) == self.stops

    def wait_traded(self) -> None:
        start = time.monotonic()
        self.cancel_until("every stop has triggered", self.have_triggered, len(self.bids) // 3)
        self.result["cascade"]["triggerSeconds"] = round(time.monotonic() - start, 2)
        start = time.monotonic()
        crowd.post_all(self.cluster, "symbols/M0USDT/auction", [{"seconds": 600}])
        self.maker.order("M0USDT", "BUY", quantity=str(self.stops), price="980")
        self.cancel_until("every stop has joined the call", self.has_joined, len(self.bids) // 2)
        self.result["cascade"]["joinSeconds"] = round(time.monotonic() - start, 2)
        # The rest of the call would measure nothing.
        crowd.post_all(self.cluster, "symbols/M0USDT/auction", [{"seconds": 1}])
        until(60, "the auction has begun to trade", lambda: crowd.trade_count(self.cluster, "M0") > 2)
        start = time.monotonic()
        super().wait_traded()
        self.result["cascade"]["auctionSeconds"] = round(time.monotonic() - start, 2)

    def run_phases(self) -> None:
        """Omits the phases that do not depend on the stops."""
        self.crash()


def main() -> None:
    kinds = {kind.variant: kind for kind in (Run, AuctionRun)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data-dir", required=True)
    parser.add_argument("--variant", choices=kinds, help="measure only this variant")
    options = parser.parse_args()
    for variant in [options.variant] if options.variant else kinds:
        results = []
        for tenths, is_loaded in (1, False), (10, False), (10, True):
            folder = tempfile.mkdtemp(dir=options.data_dir)
            with Cluster(folder=folder, extra=crowd.FLAGS, own_session=False) as cluster:
                results.append(kinds[variant](cluster, tenths, is_loaded).measure())
            print(json.dumps(results[-1]), flush=True)
        small, large, _ = results
        print(json.dumps({"part": "crash", "variant": variant, "cpuRatios": {
            name: round(sum(large[name]["cpuSeconds"].values()) / sum(small[name]["cpuSeconds"].values()), 1)
            for name in ("cascade", "statement", "pages", "sweep") if name in large}}), flush=True)


if __name__ == "__main__":
    main()
