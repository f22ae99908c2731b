#!/usr/bin/env python3
"""Runs three nodes under load with every feature on, kills one regularly, and checks that nothing was lost.

A failed check does not end the run: all problems are listed at the end. docs/internals/testing.md describes the checks.
"""
# mypy: allow-untyped-calls

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time
import traceback
from collections.abc import Callable, Iterator, Sequence

from soak_chain import ChainTraffic, EthereumTraffic
from soak_chart import chart
from soak_checks import Kill, election_problems, load_problems, quiet_problems, stalled_seconds
from sustained import (
    LIFTED_LIMITS, Load, QuietCustomer, Record, disk_bytes, environment, exctl, processes, running, stop, summarise,
    url)

# isort: split
from castle import BUILD, ROOT, Cluster, Customer
from object_store import HAS_MINIO, REGION, ObjectStore
from test_tls import Issuer, secure

GB = 1_000_000_000
DISK_MAX = 40 * GB
# The space that a request takes in the nodes, the bucket and the restored node. Most of it is exported events.
BYTES_PER_REQUEST = 5000
# The space that does not grow with the requests, mainly the nodes' logs.
FIXED_BYTES = 5 * GB
BACKUPS, EVENTS, HISTORY = (f"s3://venue/{name}" for name in ("backups", "events", "history"))
COLUMNS = {
    "perSecond": "requests/s", "peakPerSecond": "peak/s", "shed": "shed", "errors": "errors", "p50ms": "p50 ms",
    "p99ms": "p99 ms", "memoryMiB": "memory MiB", "nodeGB": "node GB", "bucketGB": "bucket GB"}


@dataclasses.dataclass
class Plan:
    """The shape of a run. There are two bursts and two rows of measurements between kills."""

    seconds: int
    kill_every: int
    rate: int
    burst_requests: int

    @property
    def interval(self) -> int:
        return self.kill_every // 2

    @property
    def requests(self) -> int:
        return self.rate * self.seconds + self.burst_requests * -(-self.seconds // self.interval)

    @property
    def disk(self) -> int:
        return FIXED_BYTES + self.requests * BYTES_PER_REQUEST

    def capped(self) -> "Plan":
        """Returns the plan with its rate and bursts reduced to fit DISK_MAX."""
        share = min(1, (DISK_MAX - FIXED_BYTES) / BYTES_PER_REQUEST / self.requests)
        return dataclasses.replace(
            self, rate=max(1, int(self.rate * share)), burst_requests=max(1, int(self.burst_requests * share)))


class Service:
    """A long-running process that is restarted when it exits, as by a service manager."""

    def __init__(self, name: str, command: Sequence[object], cluster: Cluster) -> None:
        self.name, self.command, self.cluster = name, list(map(str, command)), cluster
        self.exits: list[int] = []
        self.start()

    def start(self) -> None:
        self.started = time.time()
        with open(self.cluster.folder / f"{self.name}.log", "ab") as log:
            self.process = subprocess.Popen(
                self.command, env=environment(self.cluster), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def supervise(self) -> None:
        if self.process.poll() is not None and time.time() > self.started + 2:
            self.exits.append(self.process.returncode)
            self.start()

    def stop(self) -> None:
        stop(self.process)


class Soak:
    """One run, with its measurements and problems."""

    def __init__(self, plan: Plan, folder: pathlib.Path, has_chain: bool) -> None:
        self.plan, self.folder, self.has_chain = plan, folder, has_chain
        self.rows: list[Record] = []
        self.kills: list[Kill] = []
        self.term = 0
        self.elections: list[float] = []
        self.problems: list[str] = []
        self.results: Record = {}
        self.archived: set[int] = set()
        self.began = time.time()
        self.next_kill = plan.kill_every

    def say(self, text: str) -> None:
        with open(self.folder / "soak.log", "a") as log:
            print(text, file=log)
        print(text, flush=True)

    def fail(self, *problems: str) -> None:
        new = [problem for problem in problems if problem not in self.problems]
        self.problems += new
        for problem in new[:10]:
            self.say(f"PROBLEM: {problem}")

    @contextlib.contextmanager
    def attempt(self, name: str) -> Iterator[None]:
        """Records an exception as a problem, so that the rest of the run still takes place."""
        try:
            yield
        except Exception as error:
            with open(self.folder / "errors.log", "a") as log:
                traceback.print_exc(file=log)
            self.fail(f"{name}: {str(error)[:600] or repr(error)}")

    def check(self, name: str, body: Callable[[], object]) -> None:
        began = time.time()
        with self.attempt(name):
            self.results[name] = body()
            self.say(f"{name} ({time.time() - began:.0f} s): {json.dumps(self.results[name])}")

    # -- the run

    def run(self) -> None:
        with contextlib.ExitStack() as self.stack:
            self.start()
            with self.quiet:
                self.watch()
            for service in self.services:
                service.stop()
            self.check_all()

    def make_cluster(self, name: str, nodes: int) -> Cluster:
        (self.folder / name).mkdir()
        flags = [*LIFTED_LIMITS, "--history-days", "1", "--history-archive", HISTORY, "--history-archive-mib", "0"]
        cluster: Cluster = secure(self.issuer, nodes=nodes, folder=self.folder / name, extra=flags, own_session=False)
        return cluster

    def start(self) -> None:
        plan, enter = self.plan, self.stack.enter_context
        self.issuer, pair = Issuer(self.folder), (self.folder / "store.pem", self.folder / "store.key")
        self.issuer.issue(*pair)
        os.environ.update(AWS_CA_BUNDLE=str(self.issuer.certificate), CASTLE_CA=str(self.issuer.certificate))
        self.store = enter(ObjectStore(*pair))
        os.environ.update(self.store.variables(), AWS_DEFAULT_REGION=REGION)
        self.cluster = self.make_cluster("cluster", 3)
        # A day of history passes in each interval.
        self.cluster.variables = lambda node: {"EXNODE_DRILL_HISTORY_MS": str(1000 * plan.interval)}
        enter(running(self.cluster))
        self.quiet = QuietCustomer(self.cluster)
        if self.has_chain:
            self.chain, self.ethereum = (
                enter(traffic(self.cluster, str(self.issuer.certificate), max(1, plan.interval / 12), self.attempt))
                for traffic in (ChainTraffic, EthereumTraffic))
        every = 5 * plan.interval
        self.services: list[Service] = []
        for name, command in [
            ("backup", ["backup", "run", "--to", BACKUPS, "--every", f"{every}s", "--keep", f"{2 * every}s"]),
            ("export", ["events", "export", "--follow", "--to", EVENTS]),
        ]:
            self.services.append(Service(name, [BUILD / "exctl", *command], self.cluster))
            self.stack.callback(self.services[-1].stop)
        self.start_event_check()
        self.load = enter(Load(self.cluster, [
            "--seconds", plan.seconds, "--rate", plan.rate, "--window", min(1024, plan.burst_requests // 20 + 1),
            "--interval", plan.interval, "--burst-every", plan.interval, "--burst-seconds", min(5, plan.interval / 4),
            "--burst-requests", plan.burst_requests, "--read-percent", 2, "--watchers", 30]))
        self.load.wait_started()
        self.began = self.load.samples[0]["time"] / 1000

    def start_event_check(self) -> None:
        with open(self.folder / "event-check.log", "ab") as log:
            self.event_check: subprocess.Popen[bytes] = subprocess.Popen(
                [sys.executable, "-B", str(ROOT / "scripts" / "soak_events.py"), "venue", "events"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        self.stack.callback(stop, self.event_check)

    def watch(self) -> None:
        self.say("  time" + "".join(f"{title:>11}" for title in COLUMNS.values()))
        while self.load.reader.is_alive():
            for step in (self.restart_processes, self.note_elections, self.kill_if_due, self.measure):
                with self.attempt(step.__name__):
                    step()
            if time.time() > self.began + self.plan.seconds + 120:
                self.fail("the load generator did not finish")
                stop(self.load.process)
            time.sleep(0.25)
        with self.attempt("measure"):
            self.measure()

    def restart_processes(self) -> None:
        for service in self.services:
            service.supervise()
        kill = self.kills[-1] if self.kills and self.kills[-1].ready is None else None
        for node, process in enumerate(processes(self.cluster)):
            if process.poll() is None:
                continue
            if not (kill and kill.node == node and process.returncode == -signal.SIGKILL):
                self.fail(f"node {node + 1} exited with {process.returncode}; see cluster/node{node + 1}.log")
            elif time.time() < kill.time + self.plan.kill_every / 12:
                continue
            self.cluster.start(node)
        if kill and (self.cluster.status(kill.node) or {}).get("ready"):
            kill.ready = time.time()
            self.say(f"        killed node {kill.node + 1} ({kill.role}); ready after {kill.ready - kill.time:.1f} s")

    def note_elections(self) -> None:
        term = max((self.cluster.status(node) or {}).get("term", 0) for node in range(3))
        if term > self.term > 0:
            self.elections.append(time.time())
        self.term = max(self.term, term)

    def kill_if_due(self) -> None:
        """Kills the leader and a follower in turn. Every third time, also kills the exporter."""
        if time.time() < self.began + self.next_kill or self.next_kill >= self.plan.seconds:
            return
        self.next_kill += self.plan.kill_every
        if self.kills and self.kills[-1].ready is None:
            return self.fail(f"node {self.kills[-1].node + 1} was not ready in time for the next kill")
        count, leader = len(self.kills), self.cluster.leader()
        last_killed = {kill.node: kill.time for kill in self.kills}
        follower = min({0, 1, 2} - {leader}, key=lambda node: last_killed.get(node, 0))
        node = leader if count % 2 == 0 else follower
        self.kills.append(Kill(node, "leader" if node == leader else "follower", time.time()))
        self.cluster.kill(node)
        if count % 3 == 2:
            self.services[1].stop()

    def measure(self) -> None:
        """Adds a row when an interval is complete."""
        first = self.rows[-1]["second"] + 1 if self.rows else 1
        last = min(first + self.plan.interval - 1, self.plan.seconds)
        if first > last or len(self.load.samples) <= last:
            return
        nodes = [disk_bytes(self.cluster.folder / f"node{node + 1}") for node in range(3)]
        bucket = disk_bytes(self.store.folder)
        row = summarise(self.load.samples[first:last + 1])
        self.rows.append(row := row | {"nodeGB": round(max(nodes) / GB, 3), "bucketGB": round(bucket / GB, 3)})
        self.say(f"{last // 60:3}:{last % 60:02}" + "".join(f"{row[name]:11,}" for name in COLUMNS))
        self.save()
        self.note_archiving()
        # The restored node will need as much space as one of the others.
        if sum(nodes) + max(nodes) + bucket > DISK_MAX:
            self.fail(f"stopped the load early, because the run would use more than {DISK_MAX // GB} GB")
            stop(self.load.process)

    def note_archiving(self) -> None:
        for node in self.cluster.alive():
            # The node may be starting.
            with contextlib.suppress(Exception):
                if self.cluster.metrics(node)["castle_history_archived_bytes_total"] > 0:
                    self.archived.add(node)

    def save(self) -> None:
        kills = [kill.time - self.began for kill in self.kills]
        report = {
            "plan": vars(self.plan), "intervals": self.rows, "kills": [vars(kill) for kill in self.kills],
            "began": self.began, "results": self.results, "problems": self.problems}
        (self.folder / "report.json").write_text(json.dumps(report, indent=1))
        if self.rows:
            (self.folder / "soak.svg").write_text(chart(self.rows, kills))

    # -- the checks

    def check_all(self) -> None:
        self.check("load", self.check_load)
        self.check("elections", self.check_elections)
        self.check("quiet customer", self.check_quiet_customer)
        self.check("services", self.check_services)
        with self.attempt("restart"):
            down = set(range(3)) - set(self.cluster.alive())
            self.cluster.serve(*down, seconds=300)
        if self.has_chain:
            self.check("chain", self.chain.check)
            self.check("ethereum", self.ethereum.check)
        self.check("state hashes", self.check_hashes)
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            pool.submit(self.check, "restored backup", self.check_restore)
            pool.submit(self.check, "exported events", self.check_export)
            for node in range(3):
                pool.submit(self.check, f"orders on node {node + 1}", self.order_check(self.cluster, node))
        self.check("history archive", self.check_archive)
        self.check("disk", self.check_disk)

    def check_load(self) -> Record:
        self.fail(*load_problems(self.load.samples, self.kills))
        return self.load.wait() | {"generatorStalledInSeconds": sorted(stalled_seconds(self.load.samples))}

    def check_elections(self) -> Record:
        self.fail(*election_problems(self.elections, self.kills, self.began))
        return {"elections": len(self.elections), "leadersKilled": sum(kill.role == "leader" for kill in self.kills)}

    def check_quiet_customer(self) -> Record:
        self.fail(*quiet_problems(self.quiet.calls, self.kills, self.began))
        undisturbed = [
            call.seconds for call in self.quiet.calls
            if not any(kill.explains_freeze(call.time, call.time + call.seconds) for kill in self.kills)]
        return self.quiet.report() | {"longestWaitWithoutKillMs": round(1000 * max(undisturbed, default=0))}

    def check_services(self) -> Record:
        for service in self.services:
            if crashes := [code for code in service.exits if code < 0 and code != -signal.SIGKILL]:
                self.fail(f"the {service.name} process crashed with signal {-crashes[0]}")
        if not any("/snapshot-" in name for name in self.store.keys("venue", "backups/")):
            raise RuntimeError("no snapshot was saved during the load; see cluster/backup.log")
        return {f"{service.name}Exits": service.exits for service in self.services}

    def check_hashes(self) -> Record:
        found = json.loads(exctl(self.cluster, "verify", "--wait", 300, "-o", "json"))
        hashes = {node["stateHash"] for node in found["hashes"]}
        if len(hashes) != 1 or len(found["hashes"]) != 3:
            raise RuntimeError(f"the nodes differ: {found}")
        return {"index": found["index"], "stateHash": hashes.pop()}

    def order_check(self, cluster: Cluster, node: int) -> Callable[[], Record]:
        def check() -> Record:
            found = self.load.check_orders(url(cluster, cluster.client_ports[node]))
            quiet = self.quiet.customer
            customer = Customer(cluster, quiet.name, quiet.key, quiet.secret, quiet.account)
            stored = {order["orderId"]: order["status"] for order in customer.orders(self.quiet.SYMBOL, node)}
            for order, is_cancelled in self.quiet.orders.items():
                if order not in stored or (is_cancelled and stored[order] != "CANCELED"):
                    raise RuntimeError(f"order {order} of the quiet customer is {stored.get(order, 'missing')}")
            return found | {"quietOrders": len(self.quiet.orders)}

        return check

    def check_restore(self) -> Record:
        """Restores the backup to the index of the compared hashes, starts it, and checks the orders there too."""
        expected = self.results["state hashes"]
        # Archives the last seconds of the log. No snapshot is due, so the restore uses one taken under load.
        exctl(self.cluster, "backup", "once", "--to", BACKUPS, "--every", "1d")
        restored = self.make_cluster("restored", 1)
        shutil.copy(self.cluster.folder / "cluster.secret", restored.folder)
        found = json.loads(exctl(
            self.cluster, "snapshot", "restore", BACKUPS, "--data-dir", restored.folder / "node1", "--id", 1,
            "--to-index", expected["index"], "-o", "json"))
        if found["stateHash"] != expected["stateHash"]:
            raise RuntimeError(f"the restored state hash is {found['stateHash']}; expected {expected['stateHash']}")
        with running(restored):
            return {"stateHash": found["stateHash"], **self.order_check(restored, 0)()}

    def check_export(self) -> Record:
        exctl(self.cluster, "events", "export", "--to", EVENTS)
        if self.event_check.poll() is not None:
            # A gap fails the second check as well, but a failed request to the bucket does not.
            self.start_event_check()
        output, _ = self.event_check.communicate(timeout=1200)
        if self.event_check.returncode != 0:
            raise RuntimeError((self.folder / "event-check.log").read_text().strip().rpartition("\n")[2])
        found: Record = json.loads(output)
        if found["pages"] != (pages := len(self.store.keys("venue", "events/after-"))):
            raise RuntimeError(f"only {found['pages']} of the {pages} exported pages follow each other")
        if self.cluster.admin("GET", f"/admin/v1/events?limit=1&after={found['last']}", timeout=60):
            raise RuntimeError(f"the export ends at {found['last']}, but the nodes have later events")
        if found["orders"] < (placed := self.load.wait()["placed"] + len(self.quiet.orders)):
            raise RuntimeError(f"the export has {found['orders']} orders, but {placed} were acknowledged")
        return found

    def check_archive(self) -> Record:
        """Checks that every node uploaded history, and that the order checks read some of it from the bucket."""
        self.note_archiving()
        objects = len(self.store.keys("venue", "history/"))
        fetches = [int(self.cluster.metrics(node)["castle_history_fetches_total"]) for node in range(3)]
        if not objects or len(self.archived) < 3 or not any(fetches):
            raise RuntimeError(
                f"{len(self.archived)} of 3 nodes archived history, in {objects} objects; their fetches: {fetches}")
        return {"objects": objects, "fetches": fetches}

    def check_disk(self) -> Record:
        used = disk_bytes(self.folder, self.store.folder)
        if used > DISK_MAX:
            raise RuntimeError(f"the run used {used / GB:.1f} GB; the limit is {DISK_MAX // GB} GB")
        return {"usedGB": round(used / GB, 2), "bytesPerRequest": used // max(1, self.load.wait()["executed"])}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--kill-every", type=int, metavar="SECONDS", help="default: 120, or a quarter of a short run")
    parser.add_argument("--rate", type=int, default=1000, help="requests per second between bursts")
    parser.add_argument("--burst-requests", type=int, default=100_000, help="the maximum size of a burst")
    parser.add_argument("--without-chain", action="store_true", help="leave out excustody and its chains")
    parser.add_argument("--data-dir", type=pathlib.Path, default=ROOT / "data" / "soak")
    settings = parser.parse_args()
    if not 1 <= settings.minutes <= 1440:
        parser.error("--minutes must be 1 to 1440")
    seconds = round(60 * settings.minutes)
    plan = Plan(seconds, settings.kill_every or min(120, seconds // 4), settings.rate, settings.burst_requests)
    if plan.kill_every < 10 or plan.rate < 1 or plan.burst_requests < 1:
        parser.error("--kill-every must be at least 10, and --rate and --burst-requests at least 1")
    if not HAS_MINIO:
        sys.exit("castle: MinIO is not installed in .build/tools; install micromamba and run 'make soak'")
    for name in ("exnode", "exctl", "exbench", *([] if settings.without_chain else ["excustody"])):
        if not (BUILD / name).exists():
            sys.exit(f"castle: {BUILD} contains no {name}; run 'make build' or correct CASTLE_BUILD")
    plan = plan.capped()
    settings.data_dir.mkdir(parents=True, exist_ok=True)
    # The bucket is in .build.
    for path in (settings.data_dir, ROOT / ".build"):
        if (free := shutil.disk_usage(path).free) < plan.disk:
            sys.exit(f"castle: {path} has {free / GB:.1f} GB free, but this run needs {plan.disk / GB:.1f} GB; "
                     "free some space, or lower MINUTES")
    folder = settings.data_dir.resolve() / time.strftime("%Y%m%d-%H%M%S")
    folder.mkdir(mode=0o700)
    soak = Soak(plan, folder, has_chain=not settings.without_chain)
    soak.say(f"{seconds} s at {plan.rate} requests/s, with bursts of up to {plan.burst_requests} and a kill every "
             f"{plan.kill_every} s, in {folder}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with soak.attempt("the run ended early"):
            soak.run()
    except KeyboardInterrupt:
        soak.fail("interrupted")
    soak.save()
    if soak.problems:
        soak.say("\n  ".join([f"The soak test FAILED with {len(soak.problems)} problems:", *soak.problems[:30]]))
        soak.say(f"The logs, the measurements and the nodes' data are in {folder}")
        return 1
    for data in [*folder.glob("*/node?"), folder / "cluster" / "journal"]:
        shutil.rmtree(data)
    soak.say(f"The soak test passed. The chart is {folder / 'soak.svg'}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
