"""The parts that the soak test and the sustained benchmarks share: the load, the quiet customer and the measurements.

`exbench sustain` generates the load. This module only starts it and samples the nodes beside it.
"""

import collections
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Tests" / "Cluster"))
from castle import BUILD, Cluster, connection_to, free_ports

Record = dict[str, Any]

# All clients share one address, so the limits per address must not apply.
LIFTED_LIMITS = [
    "--request-weight-per-minute", "1000000000", "--raw-requests-per-5-minutes", "1000000000",
    "--websocket-connections-per-address", "100000", "--websocket-attempts-per-5-minutes", "1000000000"]
SHED, UNKNOWN_ORDER = -1008, -2011


@contextlib.contextmanager
def running(cluster: Cluster) -> Iterator[Cluster]:
    """Starts the nodes, and stops them even if they never become ready."""
    with contextlib.ExitStack() as stack:
        stack.push(cluster)
        cluster.serve(*range(cluster.count), seconds=120)
        yield cluster


def enable_fix(cluster: Cluster) -> str:
    """Gives each node a FIX port without a message limit, from its next start. Returns the value for `--fix`."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(cluster.count)]
    cluster.variables = lambda node: {"EXNODE_FIX_LISTEN": addresses[node]}
    cluster.extra += ["--fix-messages-per-10-seconds", "1000000000"]
    return ",".join(addresses)


def processes(cluster: Any) -> list[subprocess.Popen[bytes]]:
    """Returns the latest process of each node. All nodes must have been started."""
    return list(cluster.processes)


def url(cluster: Cluster, port: int) -> str:
    return f"{'https' if cluster.tls else 'http'}://127.0.0.1:{port}"


def environment(cluster: Cluster) -> dict[str, str]:
    """Returns the environment in which exctl and exbench find the cluster."""
    return {
        **os.environ,
        "CASTLE_URLS": ",".join(url(cluster, port) for port in cluster.client_ports),
        "CASTLE_ADMIN_URLS": ",".join(url(cluster, port) for port in cluster.admin_ports),
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}


def stop(process: subprocess.Popen[Any]) -> None:
    process.kill()
    process.wait()


def disk_bytes(*paths: pathlib.Path) -> int:
    """Returns the space that the paths use. Hard links count once, and files that vanish meanwhile not at all."""
    if not paths:
        return 0
    done = subprocess.run(["du", "-scB1", *paths], capture_output=True, text=True)
    return int(done.stdout.split()[-2])


def usage(pid: int) -> tuple[float, int]:
    """Returns the CPU seconds and the resident MiB of a process, or zeros if it has exited."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return 0, 0
    ticks, pages = int(fields[11]) + int(fields[12]), int(fields[21])
    return ticks / os.sysconf("SC_CLK_TCK"), pages * os.sysconf("SC_PAGESIZE") >> 20


def written_mib(pid: int, thread: str) -> float:
    """Returns how much the threads of a process with the given name have written."""
    total = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # The thread may have ended.
            if (task / "comm").read_text().strip() == thread:
                total += int(dict(line.split(": ") for line in (task / "io").read_text().splitlines())["wchar"])
    return total / (1 << 20)


def exctl(cluster: Cluster, *arguments: object) -> str:
    done = subprocess.run(
        list(map(str, [BUILD / "exctl", *arguments])), env=environment(cluster), stdin=subprocess.DEVNULL,
        capture_output=True, text=True, timeout=1200)
    if done.returncode != 0:
        raise RuntimeError(f"exctl {arguments[0]} failed: {done.stderr.strip()[-500:]}")
    return done.stdout


class Load:
    """A run of `exbench sustain`. Adds the nodes' CPU time and memory to each sample and saves it in samples.jsonl."""

    def __init__(self, cluster: Cluster, options: Sequence[object]) -> None:
        self.cluster, self.journal, self.log = cluster, cluster.folder / "journal", cluster.folder / "load.log"
        # Sample N describes second N. Sample 0 marks the start.
        self.samples: list[Record] = []
        self.result: Record | None = None
        command = [BUILD / "exbench", "sustain", "--samples", "--allow-failures", "--journal", self.journal, *options]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                list(map(str, command)), env=environment(cluster), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                stderr=log, text=True)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, *_: object) -> None:
        stop(self.process)
        self.reader.join()

    def _read(self) -> None:
        assert self.process.stdout
        with open(self.cluster.folder / "samples.jsonl", "a", buffering=1) as file:
            for line in self.process.stdout:
                record = json.loads(line)
                if "second" in record:
                    nodes = [usage(process.pid) for process in processes(self.cluster)]
                    record |= {
                        "serverCpuSeconds": sum(cpu for cpu, _ in nodes), "memoryMiB": max(mib for _, mib in nodes),
                        "clientCpuSeconds": usage(self.process.pid)[0]}
                    self.samples.append(record)
                else:
                    self.result = record
                print(json.dumps(record), file=file)

    def wait_started(self) -> None:
        while not self.samples and self.reader.is_alive():
            time.sleep(0.05)
        if not self.samples:
            self.wait()

    def wait(self) -> Record:
        """Waits for the end of the run and returns its totals."""
        self.reader.join()
        if self.process.wait() != 0 or self.result is None:
            raise RuntimeError(f"exbench sustain ended with {self.process.returncode}: {self.log.read_text()[-500:]}")
        return self.result

    def traders(self) -> tuple[list[str], list[list[str]]]:
        """Returns the symbols, and the name, API key and secret of each account."""
        symbols, *accounts = (line.split() for line in (self.journal / "traders").read_text().splitlines())
        return symbols, accounts

    def check_orders(self, node_url: str) -> Record:
        """Raises an error unless the node has every acknowledged order and cancel, and no shed order."""
        done = subprocess.run(
            [str(BUILD / "exbench"), "check-orders", "--journal", str(self.journal), "--url", node_url],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1200)
        if done.returncode != 0:
            raise RuntimeError(done.stderr.strip())
        found: Record = json.loads(done.stdout)
        totals = self.wait()
        if found["orders"] != totals["placed"]:
            raise RuntimeError(f"checked {found['orders']} orders, but {totals['placed']} were acknowledged")
        if found["unacknowledged"] > (unknown := totals["failed"] + totals["unanswered"]):
            raise RuntimeError(
                f"{node_url} has {found['unacknowledged']} unacknowledged orders, but only {unknown} requests had an "
                "unknown outcome")
        return found


def summarise(samples: Sequence[Record]) -> Record:
    """Returns the figures of one interval from its samples."""
    return {
        "second": samples[-1]["second"],
        "perSecond": round(sum(one["executed"] for one in samples) / len(samples)),
        "peakPerSecond": max(one["executed"] for one in samples),
        "shed": sum(one["shed"] for one in samples),
        "errors": sum(one["failed"] + one["unanswered"] for one in samples),
        "p50ms": samples[-1]["p50ms"], "p99ms": samples[-1]["p99ms"],
        "memoryMiB": max(one["memoryMiB"] for one in samples)}


@dataclasses.dataclass
class Call:
    """A sync, or a request of the quiet customer. `outcome` is "ok", "unanswered" or the error code."""

    kind: str
    time: float
    seconds: float
    outcome: str


class SyncLoop:
    """Overwrites and syncs one block every 10 ms, to show when the disk stalls for any process."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.calls: list[Call] = []
        self._path = folder / "sync-loop"
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> "SyncLoop":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join()

    def _run(self) -> None:
        with open(self._path, "wb", buffering=0) as file:
            while not self._stop.wait(0.01):
                began = time.time()
                os.pwrite(file.fileno(), bytes(4096), 0)
                os.fdatasync(file.fileno())
                self.calls.append(Call("sync", began, time.time() - began, "ok"))

    def longest_ms(self, during: Call) -> int:
        """Returns the longest sync that overlaps a call."""
        end = during.time + during.seconds
        overlapping = (one.seconds for one in self.calls if one.time < end and one.time + one.seconds > during.time)
        return round(1000 * max(overlapping, default=0))

    def report(self) -> Record:
        times = sorted(1000 * call.seconds for call in self.calls)
        shares = {"p50ms": 0.5, "p99ms": 0.99, "p999ms": 0.999, "maxms": 1}
        return {name: round(times[int(share * (len(times) - 1))], 1) for name, share in shares.items()}


class QuietCustomer:
    """Places an order and cancels it, five times a second. Moves to the next node when a node fails."""

    SYMBOL = "BTCUSDT"

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.customer = cluster, cluster.customer("quiet", USDT=1_000_000)
        self.calls: list[Call] = []
        # The acknowledged orders, and whether each is known to be cancelled.
        self.orders: dict[int, bool] = {}
        self._node = 0
        self._connection = self._connect()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> "QuietCustomer":
        self.cluster.wait_shown()
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join()
        self._connection.close()

    def _connect(self) -> Any:
        return connection_to(self.cluster.client_ports[self._node], tls=self.cluster.tls)

    def _run(self) -> None:
        order, may_be_cancelled = None, False
        while not self._stop.wait(0.2):
            if order is not None:
                call, _ = self._call("cancel", "DELETE", orderId=order)
                # An earlier attempt without a definite response has cancelled the order.
                if may_be_cancelled and call.outcome == str(UNKNOWN_ORDER):
                    call.outcome = "ok"
                if call.outcome not in ("ok", str(UNKNOWN_ORDER)):
                    may_be_cancelled |= call.outcome != str(SHED)
                    continue
                self.orders[order] = True
            _, body = self._call(
                "order", "POST", side="BUY", type="LIMIT", timeInForce="GTC", quantity="0.001", price="20000")
            order, may_be_cancelled = body.get("orderId"), False
            if order is not None:
                self.orders[order] = False

    def _call(self, kind: str, method: str, **parameters: object) -> tuple[Call, Record]:
        target = f"/api/v3/order?{self.customer.sign({'symbol': self.SYMBOL, **parameters})}"
        began = time.time()
        try:
            self._connection.request(method, target, headers={"X-MBX-APIKEY": self.customer.key})
            body = json.loads(self._connection.getresponse().read())
        except (OSError, http.client.HTTPException, ValueError):
            body = {"code": "unanswered"}
        call = Call(kind, began, time.time() - began, str(body.get("code", "ok")))
        self.calls.append(call)
        if body.get("code") in ("unanswered", -1001, -1007):
            self._connection.close()
            self._node = (self._node + 1) % self.cluster.count
            self._connection = self._connect()
        return call, body

    def report(self) -> Record:
        cancels = [call for call in self.calls if call.kind == "cancel"]
        return {
            "cancels": len(cancels),
            "rejectedCancels": sum(bool(re.fullmatch(r"-\d+", call.outcome)) for call in cancels),
            "longestWaitMs": round(1000 * max((call.seconds for call in self.calls), default=0)),
            "outcomes": collections.Counter(f"{call.kind} {call.outcome}" for call in self.calls)}
