"""Three real nodes under callgrind, on a clock that advances only on command (steppedclock.c), and a load for them.

The load sends one burst of requests at a time, and waits until every thread sleeps. Batching therefore does not depend
on the machine's speed. Sockets, TLS and syncs are real.
"""

import collections
import dataclasses
import hmac
import http.client
import io
import json
import os
import pathlib
import random
import socket
import struct
import subprocess
import time
from typing import Any, cast

from sustained import LIFTED_LIMITS

# isort: split
from castle import ROOT, Cluster, Refused, Unanswered

NODES = range(3)
ACCOUNTS = 32
ASSETS = "BTC", "L1"
# The wall clock of steppedclock.c at the start, in milliseconds.
START_MS = 1_800_000_010_000
# The threads that serve orders, and the clock's own. All others stay asleep.
THREADS = "NIO", "core", "disk", "publisher", "commit", "rocksdb", "helper", "snapshot", "clock"
EVENT_LOOPS = max(2, os.cpu_count() or 2)
SECONDS_MAX = 600


@dataclasses.dataclass(frozen=True)
class Bursts:
    """A load. Each burst goes to one event loop, and becomes one log entry."""

    is_rest: bool
    requests: int
    microseconds: int
    count: int


class SteppedCluster:
    """The nodes of one directory of binaries. Callgrind writes its profiles into `folder`."""

    def __init__(self, nodes: pathlib.Path, folder: pathlib.Path) -> None:
        symbols = [
            {"name": f"L{number}USDT", "base": base, "quote": "USDT", "tickSize": "0.01", "stepSize": "0.00001",
             "minNotional": "0.01", "makerFee": "0.001", "takerFee": "0.001"} for number, base in enumerate(ASSETS)]
        assets = [{"name": name, "scale": 8} for name in ("USDT", *ASSETS)]
        (folder / "genesis").write_text(json.dumps({"clusterId": "count", "assets": assets, "symbols": symbols}))
        self.folder = folder
        self.cluster = Cluster(folder=folder, extra=LIFTED_LIMITS, genesis=folder / "genesis")
        self.cluster.build = lambda node: nodes
        self.processes: list[subprocess.Popen[bytes]] = []
        self.microseconds = 0
        # An open `stat` file for each thread to wait for.
        self.thread_files: dict[pathlib.Path, int] = {}
        self.accounts: list[dict[str, Any]] = []
        self.sockets: list[io.BufferedRWPair] = []
        self.rest_links: list[list[io.BufferedRWPair]] = []
        self.random, self.sent = random.Random(1), 0
        # The account, symbol and client order id of the orders to cancel.
        self.resting: collections.deque[tuple[int, int, str]] = collections.deque()

    def start(self) -> None:
        """Starts the nodes without counting, funds the accounts and connects."""
        library = self.folder / "steppedclock.so"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, ROOT / "scripts/steppedclock.c"], check=True)
        # valgrind would count each byte of `rep movsb` as an instruction.
        tunables = ":".join(f"glibc.cpu.x86_rep_{name}_threshold=0x7fffffff" for name in ("movsb", "stosb"))
        variables = {"LD_PRELOAD": str(library), "SWIFT_DETERMINISTIC_HASHING": "1", "GLIBC_TUNABLES": tunables}
        for node in NODES:
            valgrind = [
                "valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--separate-recs=1",
                "--collect-systime=yes", "--vgdb=no", f"--callgrind-out-file={self.folder}/profile{node}",
                f"--log-file={self.folder}/valgrind{node}"]
            with open(self.folder / f"node{node + 1}.log", "wb") as log:
                self.processes.append(subprocess.Popen(
                    valgrind + self.cluster.arguments(node), env=os.environ | variables, stdin=subprocess.PIPE,
                    stdout=log, stderr=log, bufsize=0, start_new_session=True))
        self._wait_ready()
        for name in (f"a{number}" for number in range(ACCOUNTS)):
            limits = {"per10Seconds": 10_000_000, "perDay": 1_000_000_000}
            self.accounts.append(self._post("accounts", {"name": name, "permissions": ["trade"], "limits": limits}))
            for asset in "USDT", *ASSETS:
                self._post("deposits", {"account": name, "asset": asset, "id": name + asset, "amount": "312500000"})
        self.sockets = [self._connect(node, upgrades=True) for node in NODES]
        self.rest_links = [[self._connect(node) for _ in range(11 * EVENT_LOOPS)] for node in NODES]

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        for descriptor in self.thread_files.values():
            os.close(descriptor)

    def thread_names(self) -> dict[pathlib.Path, str]:
        """Returns the name of each thread, by its directory in /proc."""
        tasks = (task for process in self.processes for task in pathlib.Path(f"/proc/{process.pid}/task").iterdir())
        return {task: (task / "comm").read_text().strip() for task in tasks}

    def command(self, line: str, *nodes: int) -> None:
        """Sends a command of steppedclock.c to some nodes or to all, and waits until it has had its effects."""
        for node in nodes or NODES:
            stdin = self.processes[node].stdin
            assert stdin
            stdin.write(line.encode() + b"\n")
        self._settle()

    def commit(self) -> None:
        """Commits the row buffers and flushes RocksDB, by taking a snapshot."""
        for node in NODES:
            self._post("snapshots", {}, node)
        self._settle()

    def run(self, load: Bursts) -> None:
        for burst in range(load.count):
            node = burst % len(NODES)
            # A node assigns its connections to the event loops in turn.
            rest_links = self.rest_links[node][burst % 2::EVENT_LOOPS][:load.requests]
            links = rest_links if load.is_rest else [self.sockets[node]] * load.requests
            if load.requests > 1:
                self.command("hold", node)
            for link in links:
                link.write(self._request(load.is_rest))
            for link in links:
                link.flush()
            if load.requests > 1:
                self.command("release", node)
            for link in links:
                response = read_http(link) if load.is_rest else read_frame(link)
                if b'"orderId"' not in response and b"-2011" not in response:
                    raise RuntimeError(f"a request failed: {response!r}")
            self._settle()
            self._advance(load.microseconds)

    def _advance(self, microseconds: int) -> None:
        self.microseconds += microseconds
        for node in NODES:
            self.command(f"time {self.microseconds}", node)

    def _settle(self) -> None:
        """Waits until all threads sleep in two consecutive passes."""
        pause, files = 0.001, 2 * [*self.thread_files.values()]
        while any(os.pread(file, 128, 0).rpartition(b") ")[2][:1] in b"RD" for file in files):
            time.sleep(pause := min(2 * pause, 0.1))

    def _wait_ready(self) -> None:
        end = time.monotonic() + SECONDS_MAX
        while time.monotonic() < end and all(process.poll() is None for process in self.processes):
            try:
                states = [self.cluster.admin("GET", "/admin/v1/status", None, node, SECONDS_MAX) for node in NODES]
                for task, name in self.thread_names().items():
                    if name.startswith(THREADS) and task not in self.thread_files:
                        self.thread_files[task] = os.open(task / "stat", os.O_RDONLY)
            except (OSError, Refused, Unanswered):
                time.sleep(0.5)
                continue
            if all(state["ready"] for state in states):
                return
            for _ in range(5):
                self._advance(10_000)
        raise RuntimeError(f"the nodes did not become ready; their logs are in {self.folder}")

    def _post(self, path: str, body: dict[str, Any], node: int = 0) -> dict[str, Any]:
        response: dict[str, Any] = self.cluster.admin("POST", f"/admin/v1/{path}", body, node, SECONDS_MAX)
        return response

    def _connect(self, node: int, upgrades: bool = False) -> io.BufferedRWPair:
        address = "127.0.0.1", self.cluster.client_ports[node]
        link = cast(io.BufferedRWPair, socket.create_connection(address, SECONDS_MAX).makefile("rwb", 1 << 20))
        if upgrades:
            link.write(
                b"GET /ws-api/v3?returnRateLimits=false HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\n"
                b"Connection: Upgrade\r\nSec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n"
                b"Sec-WebSocket-Version: 13\r\n\r\n")
            link.flush()
            read_http(link)
        return link

    def _parameters(self) -> tuple[dict[str, Any], dict[str, object]]:
        """Returns the account and the parameters of the next order or cancel. Most orders trade."""
        self.sent += 1
        if len(self.resting) == 96:
            account, symbol, name = self.resting.popleft()
            return self.accounts[account], {"origClientOrderId": name, "symbol": f"L{symbol}USDT"}
        account, symbol = self.random.randrange(ACCOUNTS), self.random.randrange(len(ASSETS))
        name, is_buy = f"o12345-{1_000_000 + self.sent}", (account + symbol) % 2 == 0
        # How far the price reaches into the other side, in ticks.
        reach = self.random.randrange(101) - 50
        if reach < -24:
            self.resting.append((account, symbol, name))
        return self.accounts[account], {
            "newClientOrderId": name, "price": f"{60000 + (reach if is_buy else -reach) / 100:.2f}",
            "quantity": f"0.{1 + self.random.randrange(100):05}", "side": "BUY" if is_buy else "SELL",
            "symbol": f"L{symbol}USDT", "timeInForce": "GTC", "type": "LIMIT"}

    def _request(self, is_rest: bool) -> bytes:
        account, parameters = self._parameters()
        is_cancel = "origClientOrderId" in parameters
        parameters["timestamp"] = START_MS + self.microseconds // 1000
        if not is_rest:
            parameters["apiKey"] = account["apiKey"]
        parameters = dict(sorted(parameters.items()))
        query = "&".join(f"{name}={value}" for name, value in parameters.items())
        signature = hmac.new(account["secretKey"].encode(), query.encode(), "sha256").hexdigest()
        if is_rest:
            return (
                f"{'DELETE' if is_cancel else 'POST'} /api/v3/order?{query}&signature={signature} HTTP/1.1\r\n"
                f"Host: x\r\nX-MBX-APIKEY: {account['apiKey']}\r\n\r\n").encode()
        method = "order.cancel" if is_cancel else "order.place"
        message = {"id": self.sent, "method": method, "params": parameters | {"signature": signature}}
        text = json.dumps(message, separators=(",", ":")).encode()
        # A text frame with a 16-bit length and a mask of zeros.
        return struct.pack(">BBH4x", 0x81, 0xFE, len(text)) + text


def read_http(link: io.BufferedRWPair) -> bytes:
    link.readline()
    return link.read(int(http.client.parse_headers(link)["Content-Length"] or 0))


def read_frame(link: io.BufferedRWPair) -> bytes:
    length = link.read(2)[1]
    return link.read(int.from_bytes(link.read(2)) if length == 126 else length)
