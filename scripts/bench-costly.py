#!/usr/bin/env python3
"""Measures what each costly customer does to the other customers of three nodes.

docs/internals/benchmarks.md describes the customers. CASTLE_BUILD names the folder with exnode and exbench.
"""

import argparse
import concurrent.futures
import contextlib
import json
import multiprocessing
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from multiprocessing.connection import Connection
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Tests" / "Cluster"))
import background
import crowd
from castle import Cluster, Customer
from costly_queries import HistoryReader
from costly_streams import Hoarder, Hoarders
from costly_writes import PolicyChange, Writer

SECONDS = 30
QUERIES_PER_SECOND = 50
CUSTOMERS: dict[str, Callable[[Cluster], Any]] = {
    "hoarder": lambda cluster: Hoarder(cluster, 10),
    "hoarders": lambda cluster: Hoarders(cluster, 10),
    "writer": lambda cluster: Writer(cluster, 10),
    "reader": lambda cluster: HistoryReader(cluster, 10),
    "policy": lambda cluster: PolicyChange(cluster, 10),
}


def query(customer: Customer, result: Connection) -> None:
    """Asks the first node for a balance at a fixed rate, and sends the p99 from each query's scheduled time."""
    start = time.monotonic()

    def delay(number: int) -> float:
        due = start + number / QUERIES_PER_SECOND
        time.sleep(max(0, due - time.monotonic()))
        customer.get("/api/v3/account", omitZeroBalances="true")
        return time.monotonic() - due

    with concurrent.futures.ThreadPoolExecutor(QUERIES_PER_SECOND) as pool:
        delays = list(pool.map(delay, range(SECONDS * QUERIES_PER_SECOND)))
    result.send(round(statistics.quantiles(delays, n=100)[-1] * 1000, 1))


@contextlib.contextmanager
def querying(customer: Customer, result: dict[str, Any]) -> Iterator[None]:
    """Runs `query` in its own process, so that it does not wait for the costly customer's interpreter lock."""
    receiver, sender = multiprocessing.Pipe(duplex=False)
    process = multiprocessing.get_context("fork").Process(target=query, args=(customer, sender), daemon=True)
    with sender:
        process.start()
    yield
    result["queryP99ms"] = receiver.recv()
    process.join()


def phase(cluster: Cluster, other: Customer, harm: Callable[[int], dict[str, int]]) -> dict[str, Any]:
    result: dict[str, Any] = {}
    with background.trading(cluster, SECONDS + 3, result), querying(other, result):
        watches, end = [background.MemoryWatch(cluster, node) for node in range(3)], time.monotonic() + SECONDS
        result.update(harm(SECONDS))
        time.sleep(max(0, end - time.monotonic()))
    result["furtherMiB"] = [watch.further_mib() for watch in watches]
    metrics = [cluster.metrics(node) for node in range(3)]
    result["stepMs"] = {
        name.split('"')[1]: round(max(one[name] for one in metrics) * 1000)
        for name in metrics[0] if name.startswith("castle_longest_step_seconds{")}
    return result


def measure(cluster: Cluster, name: str) -> dict[str, Any]:
    costly, other = CUSTOMERS[name](cluster), cluster.customer("other", USDT=1)
    term = cluster.metrics(0)["castle_term"]
    calm, beside = phase(cluster, other, lambda _: {}), phase(cluster, other, costly.run)
    cluster.check_hashes()
    return {
        "part": "crash", "customer": name, "calm": calm, "beside": beside,
        "elections": int(cluster.metrics(0)["castle_term"] - term)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--data-dir", required=True)
    parser.add_argument("--customer", choices=CUSTOMERS, help="measure only this customer")
    options = parser.parse_args()
    for name in [options.customer] if options.customer else CUSTOMERS:
        with Cluster(folder=tempfile.mkdtemp(dir=options.data_dir), extra=crowd.FLAGS, own_session=False) as cluster:
            print(json.dumps(measure(cluster, name)), flush=True)


if __name__ == "__main__":
    main()
