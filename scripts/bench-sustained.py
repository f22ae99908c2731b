#!/usr/bin/env python3
"""Measures new three-node clusters with default settings, except for the limits per client. Prints JSON lines.

With several directories of binaries, the rounds alternate between them. CASTLE_BUILD names the directory of exbench.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import shutil
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from sustained import (
    LIFTED_LIMITS, Load, QuietCustomer, Record, SyncLoop, disk_bytes, enable_fix, exctl, processes, running, summarise,
    url, written_mib)

# isort: split
from castle import BUILD, ROOT, Cluster, Customer, Unanswered, connection_to, exchange

ONE_IN_FLIGHT = ("--connections", 64, "--window", 1)
LIGHT = (*ONE_IN_FLIGHT, "--rate", 500)


class Bench:
    """The benchmarks for one directory of binaries."""

    def __init__(self, nodes: pathlib.Path, seconds: int, settings: argparse.Namespace) -> None:
        self.nodes, self.seconds, self.settings = nodes, seconds, settings

    @contextlib.contextmanager
    def load(self, *options: object, fix: bool = False, seconds: int = 0) -> Iterator[tuple[Load, QuietCustomer]]:
        """Starts a cluster, a quiet customer and a load. The files are kept if the body fails."""
        folder = pathlib.Path(tempfile.mkdtemp(prefix="sustained-", dir=self.settings.data_dir))
        cluster = Cluster(folder=folder, extra=LIFTED_LIMITS, own_session=False)
        cluster.build = lambda node: self.nodes
        if fix:
            options += ("--fix", enable_fix(cluster))
        try:
            with running(cluster):
                quiet = QuietCustomer(cluster)
                with Load(cluster, ["--seconds", seconds or self.seconds, *options]) as load:
                    load.wait_started()
                    yield load, quiet
        except Exception:
            print(f"The benchmark failed; its files are in {folder}", file=sys.stderr)
            raise
        shutil.rmtree(folder)

    def measure(self, *options: object, fix: bool = False) -> Record:
        with self.load(*options, fix=fix) as (load, _):
            return figures(load)

    def pipelined(self) -> Record:
        """Six WebSocket API connections with 256 requests in flight on each, beside a quiet customer."""
        interval = 60 if self.seconds >= 120 else max(1, self.seconds // 5)
        with self.load("--interval", interval, "--accounts", self.settings.accounts) as (load, quiet):
            with quiet, SyncLoop(load.cluster.folder) as syncs:
                result = figures(load)
            longest = sorted(quiet.calls, key=lambda call: -call.seconds)[:5]
            rows = [summarise(load.samples[at:at + interval]) for at in range(1, self.seconds + 1, interval)]
            first, last = summarise(load.samples[1:interval + 1]), summarise(load.samples[-interval:])
            cluster, placed = load.cluster, max(1, load.wait()["placed"])
            result |= {
                "intervalSeconds": interval, "firstPerSecond": first["perSecond"], "lastPerSecond": last["perSecond"],
                "lastToFirst": ratio(last["perSecond"], first["perSecond"]),
                "perSecondByInterval": [row["perSecond"] for row in rows],
                "memoryMiBByInterval": [row["memoryMiB"] for row in rows], "quiet": quiet.report(),
                "longestWaits": [{"ms": round(1000 * one.seconds), "syncMs": syncs.longest_ms(one)} for one in longest],
                "syncLoop": syncs.report(),
                "newest500Ms": newest_orders_ms(load), "orders": placed,
                "stateBytesPerOrder": disk_bytes(*(cluster.folder / "node1").glob("state*")) // placed,
                "bytesPerOrderWithLogAndSnapshots": disk_bytes(cluster.folder / "node1") // placed}
            if self.settings.check_orders:
                result["checked"] = [load.check_orders(url(cluster, port))["orders"] for port in cluster.client_ports]
            return result

    def rest(self) -> Record:
        """64 REST connections with one request in flight on each."""
        return self.measure("--rest", *ONE_IN_FLIGHT)

    def light(self) -> Record:
        """500 REST requests per second."""
        return self.measure("--rest", *LIGHT)

    def background(self) -> Record:
        """500 REST requests per second after the pipelined load, beside commits, merges, snapshots and backups."""
        with self.load(seconds=self.seconds // 2 + 1) as (fill, _):
            fill.wait()
            cluster = fill.cluster

            def written() -> list[float]:
                return [sum(written_mib(node.pid, name) for node in processes(cluster)) for name in ("commit", "merge")]

            options = "--seconds", self.seconds, "--rest", *LIGHT
            with Load(cluster, options) as load, concurrent.futures.ThreadPoolExecutor() as pool:
                load.wait_started()
                before = written()
                with SyncLoop(cluster.folder) as syncs:
                    snapshots, backup = pool.submit(take_snapshots, load, self.seconds / 12), pool.submit(back_up, load)
                    result = figures(load)
                commits, merges = (round(end - start, 1) for start, end in zip(before, written(), strict=True))
                if not merges:
                    raise RuntimeError("no merge ran during the load; raise DURATION")
                return result | {
                    "commitMiB": commits, "mergeMiB": merges, "snapshots": snapshots.result(), **backup.result(),
                    "syncLoop": syncs.report()}

    def fix(self) -> Record:
        """FIX against the WebSocket API at full load, and against REST at 500 requests per second.

        A FIX session belongs to one account, so every load has one account per connection. By default FIX also
        reports each fill to both sides; with acknowledgements only, it sends one response per request.
        """
        light = ("--pin-accounts", *LIGHT)
        loads = {
            "webSocket": self.measure("--pin-accounts"), "fix": self.measure(fix=True),
            "fixAcks": self.measure("--fix-acks", fix=True), "restAt500": self.measure("--rest", *light),
            "fixAt500": self.measure(*light, fix=True), "fixAcksAt500": self.measure("--fix-acks", *light, fix=True)}
        for name, load in loads.items():
            if load["failed"] or load["unanswered"]:
                raise RuntimeError(f"the {name} load had errors, so its figures are not comparable: {load}")
        cpu = {f"{name}ServerMicros": loads[name]["serverMicros"] for name in ("webSocket", "fix", "fixAcks")}
        p99 = {f"{name}OrderP99ms": loads[f"{name}At500"]["place"]["p99ms"] for name in ("rest", "fix", "fixAcks")}
        return {
            **cpu, "cpuRatio": ratio(cpu["fixServerMicros"], cpu["webSocketServerMicros"]),
            "acksCpuRatio": ratio(cpu["fixAcksServerMicros"], cpu["webSocketServerMicros"]),
            **p99, "p99Ratio": ratio(p99["fixOrderP99ms"], p99["restOrderP99ms"]), **loads}

    def wide(self) -> Record:
        """The pipelined load on ten times the accounts and symbols."""
        usual, wide = self.measure(), self.measure("--accounts", 320, "--symbols", 20)
        return {"cpuRatio": ratio(wide["serverMicros"], usual["serverMicros"]), "usual": usual, "wide": wide}

    def mixed(self) -> Record:
        """The pipelined load alone, then with readers, then with readers at half of the first rate."""
        alone = self.measure()
        full, half = self.with_readers(), self.with_readers("--rate", max(1, alone["perSecond"] // 2))
        return {
            "throughputRatio": ratio(full["perSecond"] + full["readsPerSecond"], alone["perSecond"]),
            "writeRatio": ratio(full["perSecond"], alone["perSecond"]),
            "depthP99msAtHalfLoad": half["depth"]["p99ms"], "alone": alone, "full": full, "half": half}

    def depth(self) -> Record:
        """Depth subscribers beside 20,000 requests per second."""
        result = self.measure("--rate", 20_000, "--subscribers", self.settings.subscribers)
        return {"depthP99ms": result["depth"]["p99ms"], **result}

    def with_readers(self, *options: object) -> Record:
        with self.load("--read-percent", 10, "--subscribers", self.settings.subscribers, *options) as (load, _):
            statements = {"lines": 0, "errors": 0}
            reader = threading.Thread(
                target=read_statements, args=(load, load.traders()[1][0][0], statements), daemon=True)
            reader.start()
            result = figures(load)
            reader.join()
            return result | {"statements": statements}

    def queries(self) -> Record:
        """Short reads and depth updates at 500 requests per second, without and with long queries on their node."""
        with self.load() as (fill, quiet):
            fill.wait()
            symbols, ((name, key, secret), *_) = fill.traders()
            busy, result = Customer(fill.cluster, name, key, secret, None), {}
            for label in "alone", "beside":
                with Load(fill.cluster, ["--seconds", self.seconds, "--rate", 500, "--subscribers", 100]) as load:
                    load.wait_started()
                    counts = {"lines": 0, "errors": 0, "pages": 0}
                    with concurrent.futures.ThreadPoolExecutor() as pool:
                        readers = [
                            pool.submit(read_statements, load, name, counts),
                            pool.submit(read_history, load, busy, symbols[0], counts)] if label == "beside" else []
                        reads = short_reads_ms(load, quiet.customer)
                        for reader in readers:
                            reader.result()
                    result[label] = reads | {"depth": figures(load)["depth"], "longQueries": counts}
            return result


PARTS: dict[str, tuple[Callable[[Bench], Record], int]] = {
    "pipelined": (Bench.pipelined, 600), "rest": (Bench.rest, 10), "light": (Bench.light, 20),
    "wide": (Bench.wide, 10), "mixed": (Bench.mixed, 20), "queries": (Bench.queries, 10), "fix": (Bench.fix, 8),
    "depth": (Bench.depth, 20), "background": (Bench.background, 120)}


def ratio(value: float, base: float) -> float | None:
    return round(value / base, 2) if base else None


def figures(load: Load) -> Record:
    """Waits for the load, and returns its rates, its latency and its CPU time per executed request."""
    totals = load.wait()
    first, *seconds = load.samples
    executed, reads = (sum(one[name] for one in seconds) for name in ("executed", "reads"))

    def micros(name: str) -> float:
        return float(round((seconds[-1][name] - first[name]) / max(1, executed) * 1e6, 1))

    kept = (
        "emptySeconds", "shed", "failed", "unanswered", "firstError", "p50ms", "p99ms", "p999ms", "maxms", "place",
        "depth")
    return {
        "perSecond": round(executed / len(seconds)), "readsPerSecond": round(reads / len(seconds)),
        "serverMicros": micros("serverCpuSeconds"), "clientMicros": micros("clientCpuSeconds"),
        "peakMemoryMiB": max(one["memoryMiB"] for one in seconds),
        **{name: totals[name] for name in kept if name in totals}}


def take_snapshots(load: Load, interval: float) -> int:
    """Takes a snapshot on each node once per interval until the load ends, and returns their number.

    A snapshot commits the node's row buffer, and every eighth commit starts a merge.
    """
    count = 0
    while load.reader.is_alive():
        load.cluster.admin("POST", "/admin/v1/snapshots", node=count % load.cluster.count, timeout=120)
        count += 1
        load.reader.join(interval / load.cluster.count)
    return count


def back_up(load: Load) -> Record:
    """Copies a snapshot and the log to the nodes' disk."""
    folder, began = load.cluster.folder / "backup", time.monotonic()
    exctl(load.cluster, "backup", "once", "--to", folder)
    return {"backupMiB": disk_bytes(folder) >> 20, "backupSeconds": round(time.monotonic() - began, 1)}


def all_orders(connection: http.client.HTTPConnection, customer: Customer, **parameters: object) -> float:
    """Fetches a page of a customer's orders, and returns the seconds that it took."""
    query = customer.sign(parameters)
    began = time.perf_counter()
    connection.request("GET", f"/api/v3/allOrders?{query}", headers={"X-MBX-APIKEY": customer.key})
    response = connection.getresponse()
    body = response.read()
    if response.status != 200:
        raise RuntimeError(f"allOrders failed: {body!r}")
    return time.perf_counter() - began


def newest_orders_ms(load: Load) -> float:
    """Returns the median time to fetch an account's newest 500 orders, over all accounts and symbols."""
    symbols, accounts = load.traders()
    times = []
    with contextlib.closing(connection_to(load.cluster.client_ports[0], timeout=60)) as connection:
        for name, key, secret in accounts:
            for symbol in symbols:
                customer = Customer(load.cluster, name, key, secret, None)
                times.append(all_orders(connection, customer, symbol=symbol, limit=500))
    return round(1000 * statistics.median(times), 2)


def short_reads_ms(load: Load, customer: Customer) -> Record:
    """Reads a customer's balances from the subscribers' node until the load ends. Returns the latencies."""
    times = []
    while load.reader.is_alive():
        began = time.perf_counter()
        customer.balances()
        times.append(1000 * (time.perf_counter() - began))
        time.sleep(0.01)
    percentiles = statistics.quantiles(times, n=100)
    return {"readP50ms": round(percentiles[49], 2), "readP99ms": round(percentiles[98], 2)}


def read_history(load: Load, customer: Customer, symbol: str, counts: dict[str, int]) -> None:
    """Fetches pages of 1,000 orders until the load ends. Parsing them would delay the thread that times the reads."""
    with contextlib.closing(connection_to(load.cluster.client_ports[0])) as connection:
        while load.reader.is_alive():
            all_orders(connection, customer, symbol=symbol, limit=1000, orderId=1 + counts["pages"] * 1000 % 50_000)
            counts["pages"] += 1


def read_statements(load: Load, name: str, counts: dict[str, int]) -> None:
    """Downloads the whole statement of a busy account from the subscribers' node, repeatedly, until the load ends."""
    cluster, query = load.cluster, None
    while load.reader.is_alive():
        target = f"/admin/v1/accounts/{name}/statement?{query or 'days=1'}"
        try:
            status, headers, body = exchange(
                cluster.admin_ports[0], "GET", target, headers={"Authorization": f"Bearer {cluster.token}"})
        except Unanswered:
            status, headers = 0, {}
        if status == 200:
            counts["lines"] += body.count(b"\n")
        else:
            counts["errors"] += 1
        query = {key.lower(): value for key, value in headers.items()}.get("x-castle-next")
        if not query:
            time.sleep(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=PARTS)
    parser.add_argument("--nodes", type=pathlib.Path, nargs="+", default=[BUILD], help="directories with exnode")
    parser.add_argument("--seconds", type=int, help="the duration of each load; the default depends on the part")
    parser.add_argument("--rounds", type=int, default=1, help="with several, a last line gives the medians")
    parser.add_argument("--subscribers", type=int, default=1000, help="the subscribers of the mixed and depth parts")
    parser.add_argument("--accounts", type=int, default=32, help="the accounts of the pipelined part")
    parser.add_argument("--check-orders", action="store_true", help="check the pipelined part's orders on every node")
    parser.add_argument("--data-dir", type=pathlib.Path, default=ROOT / "data" / "bench")
    settings = parser.parse_args()
    for nodes in settings.nodes:
        if not (nodes / "exnode").exists():
            parser.error(f"{nodes} contains no exnode; name a directory of built programs")
    settings.data_dir.mkdir(parents=True, exist_ok=True)
    part, seconds = PARTS[settings.part]
    seconds = settings.seconds or seconds
    # A directory can be named twice, to measure the noise.
    results: list[tuple[pathlib.Path, list[Record]]] = [(nodes, []) for nodes in settings.nodes]
    for _ in range(settings.rounds):
        for nodes, rounds in results:
            rounds.append(part(Bench(nodes, seconds, settings)))
            print(json.dumps({"part": settings.part, "nodes": str(nodes), "seconds": seconds} | rounds[-1]), flush=True)
    if settings.rounds > 1:
        for nodes, rounds in results:
            numbers = [name for name in rounds[0] if all(isinstance(one[name], int | float) for one in rounds)]
            medians = {name: round(statistics.median(one[name] for one in rounds), 3) for name in numbers}
            print(json.dumps({"part": settings.part, "nodes": str(nodes), "medians": medians}))


if __name__ == "__main__":
    main()
