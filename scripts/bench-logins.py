#!/usr/bin/env python3
"""What logins cost those who trade: 500 orders a second, in turns without logins and beside 20 logins a second.

Starts three nodes of its own. CASTLE_BUILD names the folder with exnode and exbench (.build/release).
"""

import collections
import json
import pathlib
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Tests" / "Cluster"))
from browser import PASSWORD, Browser, customer
from castle import BUILD, Cluster

ROUNDS, SECONDS, LOGINS = 5, 10, 20


def measure(cluster: Cluster) -> object:
    """What `exbench load` says of one round."""
    urls = ",".join(f"http://127.0.0.1:{port}" for port in cluster.client_ports)
    admin = ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports)
    done = subprocess.run(
        [BUILD / "exbench", "load", "--rate", "500", "--seconds", str(SECONDS), "--urls", urls,
         "--admin-urls", admin, "--admin-token-file", cluster.folder / "admin.token"],
        capture_output=True, text=True, check=True)
    return json.loads(done.stdout)


def logins(cluster: Cluster, names: list[str], stop: threading.Event, done: list[str | None]) -> None:
    """Logs in at a steady rate, each time in another browser."""
    number, start = 0, time.monotonic()
    threads: list[threading.Thread] = []
    while not stop.is_set():
        browser, name, node = Browser(cluster), names[number % len(names)], number % 3

        def one(browser: Browser = browser, name: str = name, node: int = node) -> None:
            done.append(browser.refusal("POST", "login", {"name": name, "password": PASSWORD}, node=node))

        threads.append(threading.Thread(target=one))
        threads[-1].start()
        number += 1
        time.sleep(max(0, start + number / LOGINS - time.monotonic()))
    # Logins that are still queued would disturb the next round, or fail when the cluster stops.
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    with Cluster(extra=["--request-weight-per-minute", "1000000000"], own_session=False) as cluster:
        names = [f"customer{n}@example.com" for n in range(200)]
        for name in names:
            customer(cluster, name)
        measure(cluster)
        for _ in range(ROUNDS):
            alone = measure(cluster)
            stop = threading.Event()
            done: list[str | None] = []
            thread = threading.Thread(target=logins, args=(cluster, names, stop, done))
            thread.start()
            beside = measure(cluster)
            stop.set()
            thread.join()
            line = {"alone": alone, "beside": beside, "logins": collections.Counter(map(str, done))}
            print(json.dumps(line), flush=True)
