"""The promise about full disks: the node waits for space or ends, nothing false is acknowledged, and the others go on.

Each node gets a small file system of its own (tmpfs, which takes root). One of them is filled to the last byte while
customers trade.
"""

import collections
import contextlib
import os
import signal
import subprocess
import time
import uuid

import pytest

from castle import Cluster, Refused, Unanswered, Worker, at_work, flip, until
from test_handover import Regular

SIZE = 96 << 20
THREADS = 8
ROUNDS = 20
FUNDS = {"BTC": 1000, "USDT": 50_000_000}
STILL = "this node is paused until disk space is freed"


class Disks:
    """A small file system under the data directory of each node."""

    def __init__(self, cluster, size=SIZE):
        self.size = size
        self.paths = [cluster.folder / f"node{i + 1}" for i in range(cluster.count)]
        self.mounted = []

    def __enter__(self):
        try:
            for path in self.paths:
                path.mkdir(mode=0o700)
                done = subprocess.run(
                    ["mount", "-t", "tmpfs", "-o", f"size={self.size},mode=0700", "castle", path],
                    capture_output=True, text=True)
                if done.returncode:
                    pytest.skip(f"mounting a tmpfs is not permitted here: {done.stderr.strip()}")
                self.mounted.append(path)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for path in self.mounted:
            if subprocess.run(["umount", path], capture_output=True).returncode:
                subprocess.run(["umount", "--lazy", path], check=True)
        self.mounted = []

    def filler(self, node):
        return self.paths[node] / "filler"

    def free(self, node):
        status = os.statvfs(self.paths[node])
        return status.f_bavail * status.f_frsize

    def allow_files(self, node, count):
        """So many more files and directories can be made, though there is space."""
        status = os.statvfs(self.paths[node])
        limit = status.f_files - status.f_ffree + count
        subprocess.run(
            ["mount", "-o", f"remount,nr_inodes={limit}", self.paths[node]], check=True)

    def fill(self, node, leaving=0):
        """To the last byte, or to `leaving` bytes."""
        def is_full():
            with contextlib.suppress(OSError):
                while self.free(node) > leaving and file.write(bytes(1 << 20)):
                    pass
            return self.free(node) <= leaving

        # The node may give a file back at this moment.
        with open(self.filler(node), "wb", buffering=0) as file:
            until(30, "the disk does not get full", is_full)


class Trader(Worker):
    """Sends orders that trade or expire at once, to all nodes that answer in turn."""

    def __init__(self, customer, number, batch=1):
        super().__init__()
        self.customer, self.number, self.batch = customer, number, batch
        self.node = number % customer.cluster.count
        self.acknowledged, self.unknown = {}, set()

    def one(self):
        orders = [self.terms(len(self.acknowledged) + offset) for offset in range(self.batch)]
        names = [order["newClientOrderId"] for order in orders]
        deadline = int(time.time() * 1000) + 5000
        try:
            if self.batch > 1:
                results = self.customer.batch("BTCUSDT", orders, self.node)
            else:
                results = [self.customer.order("BTCUSDT", node=self.node, **orders[0])]
        except (Unanswered, Refused) as failure:
            if isinstance(failure, Refused) and failure.code == -1021:
                # The order expired while it waited for a leader. `prove` checks that it was never executed.
                assert time.time() * 1000 >= deadline, "an order expired within its recvWindow"
                return
            assert isinstance(failure, Unanswered) or failure.status >= 500, failure
            self.unknown.update(names)
            self.node = (self.node + 1) % self.customer.cluster.count
            time.sleep(0.01)
            return
        self.acknowledged.update(zip(names, (result["orderId"] for result in results), strict=True))

    def terms(self, count):
        return {
            "side": "BUY" if (self.number + count) % 2 else "SELL", "type": "LIMIT", "timeInForce": "IOC",
            "quantity": "0.001", "price": "60000.00", "newClientOrderId": uuid.uuid4().hex, "newOrderRespType": "ACK"}


def prove(cluster, traders, node):
    """Every acknowledged order is there exactly once, and nothing is there that nobody sent."""
    for trader in traders:
        orders = trader.customer.orders("BTCUSDT", node)
        names = collections.Counter(o["clientOrderId"] for o in orders)
        assert all(count == 1 for count in names.values()), "an order exists twice"
        found = {o["clientOrderId"]: o["orderId"] for o in orders}
        for name, number in trader.acknowledged.items():
            assert found.get(name) == number, f"node {node + 1} lost the acknowledged order {name}"
        assert found.keys() <= trader.acknowledged.keys() | trader.unknown


def answers_reads(customer):
    try:
        return customer.balances()
    except Refused as refused:
        assert (refused.status, refused.code) == (503, -1008), refused
        return None


def end_of(cluster, node, seconds):
    try:
        code = cluster.processes[node].wait(timeout=seconds)
        cluster.processes[node] = None
        return code
    except subprocess.TimeoutExpired:
        raise AssertionError(f"node {node + 1} still runs: {cluster.log(node)[-2000:]}") from None


def check_last_words(cluster, node):
    lines = cluster.log(node).splitlines()
    ends = [line for line in lines if " critical " in line]
    assert len(ends) == 1 and lines[-1] == ends[0], lines[-5:]
    assert "No space left on device" in ends[0] and ends[0].endswith("; this node stops")


@pytest.mark.parametrize("role", ["follower", "leader"])
def test_a_node_with_a_full_disk_stands_still_until_there_is_space_and_loses_nothing(role):
    cluster = Cluster(
        extra=["--request-weight-per-minute", "1000000", "--low-space-mib", "0"])
    with Disks(cluster) as disks, cluster.environment(
            lambda _: {"EXNODE_DRILL_SEGMENT_KIB": "4096"}), cluster:
        traders = [Trader(cluster.customer(f"trader{i}", **FUNDS), i) for i in range(THREADS)]
        cluster.wait_level()
        leader = cluster.leader()
        full = leader if role == "leader" else (leader + 1) % 3
        others = [node for node in range(3) if node != full]
        disks.fill(full)
        with at_work(traders):
            until(120, "its log is never full", lambda: STILL in cluster.log(full))
            until(30, "it calls itself ready", lambda: not cluster.told(full)["ready"])
            until(30, "the others are not ready", lambda: all(
                (cluster.status(node) or {}).get("ready") for node in others))
            before = [len(t.acknowledged) for t in traders]
            # The node serves signed reads only for as long as the entries in its memory suffice.
            with pytest.raises(Refused) as refused:
                until(60, "it serves signed reads", lambda: not traders[0].customer.balances(full))
            assert (refused.value.status, refused.value.code) == (503, -1008)
            assert cluster.public("/api/v3/ticker/price?symbol=BTCUSDT", full)["price"]
            until(30, "the others do not go on", lambda: sum(len(t.acknowledged) for t in traders) > sum(before) + 200)

        warnings = [line for line in cluster.log(full).splitlines() if "free some space" in line]
        assert len(warnings) == 1, "it goes on while its present segment has room, and says so once"
        assert cluster.log(full).count(STILL) == 1

        for node in others:
            prove(cluster, traders, node)

        disks.filler(full).unlink()
        cluster.wait_ready()
        cluster.check_hashes()
        prove(cluster, traders, full)
        assert cluster.log(full).count("serves clients") == 1, "it began anew"


def test_a_state_store_that_cannot_be_written_ends_the_node_and_loses_nothing():
    cluster = Cluster(extra=["--low-space-mib", "0"])
    with Disks(cluster) as disks, cluster:
        trader = Trader(cluster.customer("trader", **FUNDS), 0)
        cluster.wait_level()
        full = (cluster.leader() + 1) % 3
        for _ in range(50):
            trader.one()
        disks.fill(full)
        # A stop writes the state out.
        cluster.processes[full].send_signal(signal.SIGTERM)
        assert end_of(cluster, full, seconds=20) == 74, cluster.log(full)[-2000:]
        check_last_words(cluster, full)
        cluster.start(full)
        assert end_of(cluster, full, seconds=20) == 1
        assert "No space left on device" in cluster.log(full).splitlines()[-1]
        for _ in range(50):
            trader.one()
        disks.filler(full).unlink()
        cluster.serve(full)
        cluster.check_hashes()
        assert len(trader.acknowledged) > 80
        for node in range(3):
            prove(cluster, [trader], node)


def test_a_state_store_without_space_for_its_rows_waits_for_some():
    cluster = Cluster(nodes=1, extra=["--low-space-mib", "0", "--request-weight-per-minute", "1000000"])
    with Disks(cluster) as disks, cluster:
        # With batches, the log has room for many more orders than the store.
        traders = [Trader(cluster.customer(f"trader{i}", **FUNDS), i, batch=20) for i in range(THREADS)]
        disks.fill(0)
        with at_work(traders):
            until(120, "its store never waits", lambda: "no space for the state store" in cluster.log(0))
            until(30, "it calls itself ready", lambda: not cluster.told(0)["ready"])
            disks.filler(0).unlink()
        cluster.wait_ready()
        prove(cluster, traders, 0)
        assert cluster.log(0).count("serves clients") == 1, "it began anew"


def let_the_store_refuse(cluster, disks, customer, node=0):
    """One order is stored, and one waits to be."""
    cluster.admin("POST", "/admin/v1/snapshots", {}, node=node)
    assert refusal(customer, node) is None
    disks.allow_files(node, 1)
    # A copy makes a directory, and flushes: into a file that there cannot be. Until then the store takes nothing.
    with pytest.raises(Refused, match="No space left on device"):
        cluster.admin("POST", "/admin/v1/snapshots", {}, node=node)
    # The copy's directory is gone again.
    disks.allow_files(node, 0)
    assert refusal(customer, node) is None
    with pytest.raises(Refused) as refused:
        customer.balances(node)
    assert (refused.value.status, refused.value.code) == (503, -1008)
    assert cluster.public("/api/v3/depth?symbol=BTCUSDT", node)
    assert "no space for the state store" in cluster.log(node)
    assert not cluster.told(node)["ready"]


def test_a_state_store_that_refuses_rows_for_want_of_space_is_waited_for():
    cluster = Cluster(nodes=1, extra=["--low-space-mib", "0"])
    with Disks(cluster) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        let_the_store_refuse(cluster, disks, customer)
        disks.allow_files(0, 1000)
        cluster.wait_ready()
        assert customer.balances()["BTC"]
        assert len(customer.orders("BTCUSDT", 0)) == 2
        assert cluster.log(0).count("serves clients") == 1, "it began anew"


def test_no_full_disk_ends_a_node_while_its_store_flushes_and_compacts():
    """Full again and again, at any moment: while rows are flushed, while files are merged, and between."""
    cluster = Cluster(nodes=1, extra=["--low-space-mib", "0", "--request-weight-per-minute", "10000000"])
    with Disks(cluster) as disks, cluster.environment(
            lambda _: {"EXNODE_DRILL_SEGMENT_KIB": "1024", "EXNODE_DRILL_FLUSH_KIB": "64"}), cluster:
        traders = [Trader(cluster.customer(f"trader{i}", **FUNDS), i) for i in range(THREADS)]
        with at_work(traders):
            for turn in range(ROUNDS):
                # Between nothing and enough for a few rows.
                disks.fill(0, leaving=(turn % 4) << 18)
                with contextlib.suppress(Refused, Unanswered):
                    # The node has not looked at its disk yet: a copy begins with a flush. If the store is paused, the
                    # request lasts until its timeout. One long outage lets the log and the store stall, too.
                    cluster.admin("POST", "/admin/v1/snapshots", {}, timeout=10 if turn == 1 else 1)
                time.sleep(turn % 3 / 2)
                disks.filler(0).unlink()
                seen = sum(len(t.acknowledged) for t in traders)
                until(60, "it does not go on", lambda: cluster.alive() != [0] or sum(
                    len(t.acknowledged) for t in traders) > seen + 50)
                assert cluster.alive() == [0], cluster.log(0)[-2000:]
        cluster.wait_ready()
        # Orders are acknowledged while the store still waits for the last round's space; signed reads are not.
        until(30, "the state store does not resume", lambda: answers_reads(traders[0].customer))
        prove(cluster, traders, 0)
        assert cluster.log(0).count("serves clients") == 1, "it began anew"
        assert cluster.metrics(0)["castle_flushes_total"] > ROUNDS
        assert not list(disks.paths[0].rglob("LOG*")), "RocksDB writes notes beside the data"


def test_a_node_that_waits_for_space_ends_soon_when_it_is_to():
    cluster = Cluster(nodes=1, extra=["--low-space-mib", "0"])
    with Disks(cluster) as disks, cluster:
        let_the_store_refuse(cluster, disks, cluster.customer("trader", **FUNDS))
        cluster.processes[0].send_signal(signal.SIGTERM)
        assert end_of(cluster, 0, seconds=7) == 74, cluster.log(0)[-2000:]
        check_last_words(cluster, 0)


def test_a_node_that_waits_for_space_leaves_nobody_without_an_answer():
    cluster = Cluster(extra=["--low-space-mib", "0"])
    with Disks(cluster) as disks, cluster:
        cluster.wait_level()
        node = cluster.leader()
        regular = Regular(cluster.customer("regular", **FUNDS), node)
        let_the_store_refuse(cluster, disks, cluster.customer("trader", **FUNDS), node)
        with regular:
            until(30, "nothing is answered", lambda: len(regular.acknowledged) > 5)
            cluster.processes[node].send_signal(signal.SIGTERM)
            assert end_of(cluster, node, seconds=8) == 74, cluster.log(node)[-2000:]
            before = len(regular.acknowledged)
            until(30, "nothing is answered by the others", lambda: len(regular.acknowledged) > before + 5)
        assert regular.troubles == []


def test_a_state_that_the_voters_call_wrong_is_not_copied():
    """Its node stays so here: a snapshot is fetched only where it leaves 64 MiB."""
    cluster = Cluster(extra=["--low-space-mib", "0"])
    flaws = [cluster.folder / f"flaw{node + 1}" for node in range(3)]
    with Disks(cluster) as disks, cluster.environment(
            lambda node: {"EXNODE_DRILL_WRONG_STATE": str(flaws[node])}), cluster:
        cluster.wait_level()
        wrong = (cluster.leader() + 1) % 3
        disks.fill(wrong, leaving=32 << 20)
        flaws[wrong].touch()
        until(30, "no state is changed", lambda: not flaws[wrong].exists())
        cluster.admin("POST", "/admin/v1/verify", {}, node=cluster.leader())
        until(30, "it is not found", lambda: cluster.told(wrong)["fenced"])
        with pytest.raises(Refused, match="must not be used"):
            cluster.admin("POST", "/admin/v1/snapshots", {}, node=wrong)
        assert list((disks.paths[wrong] / "snapshots").glob("*")) == []
        with pytest.raises(Refused, match="still catching up"):
            cluster.public("/api/v3/depth?symbol=BTCUSDT", wrong)


def test_no_snapshot_is_tried_on_a_full_disk():
    """A state store whose flush finds the disk full takes nothing for seconds."""
    cluster = Cluster(nodes=1, extra=["--low-space-mib", "0"])
    with Disks(cluster) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        disks.fill(0)
        until(30, "it sees space", lambda: cluster.metrics(0)["castle_free_bytes"] == 0)
        with pytest.raises(Refused, match="the disk is full"):
            cluster.admin("POST", "/admin/v1/snapshots", {})
        assert refusal(customer, 0) is None
        assert customer.balances()["BTC"]


def refusal(customer, node):
    try:
        customer.order(
            "BTCUSDT", "BUY", node=node, timeInForce="IOC", quantity="0.001", price="60000.00")
    except Refused as refused:
        return refused
    return None


def test_a_leader_with_little_space_hands_over():
    cluster = Cluster(extra=["--low-space-mib", "24"])
    with Disks(cluster) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        cluster.wait_level()
        leader = cluster.leader()
        disks.fill(leader, leaving=20 << 20)
        until(30, "it goes on leading", lambda: cluster.leader() != leader)
        for node in range(3):
            if node != leader:
                assert refusal(customer, node) is None
        assert cluster.metrics(leader)["castle_low_space"] == 1
        assert "low disk space" in cluster.log(leader)


def test_little_space_everywhere_refuses_writes_and_serves_reads_until_there_is_more():
    cluster = Cluster(extra=["--low-space-mib", "24"])
    with Disks(cluster) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        assert refusal(customer, 0) is None
        cluster.wait_level()
        for node in range(3):
            disks.fill(node, leaving=20 << 20)
        for node in range(3):
            until(30, f"node {node + 1} takes writes", lambda: refusal(customer, node))
            refused = refusal(customer, node)
            assert refused.status == 503 and refused.code == -1008 and "disk space" in refused.msg
            assert customer.balances(node)["BTC"]
            assert cluster.public("/api/v3/depth?symbol=BTCUSDT", node)
        for node in range(3):
            disks.filler(node).unlink()
        for node in range(3):
            until(30, f"node {node + 1} still refuses", lambda: refusal(customer, node) is None)
        cluster.check_hashes()


def test_a_damaged_log_on_a_full_disk_is_repaired_in_the_room_of_the_reserve():
    cluster = Cluster()
    # The reserve is 64 MiB, and taken where four times as much is free.
    with Disks(cluster, 384 << 20) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        for _ in range(20):
            assert refusal(customer, 0) is None
        cluster.wait_level()
        node = (cluster.leader() + 1) % 3
        reserve = disks.paths[node] / "reserve"
        assert reserve.exists()
        cluster.kill(node)
        log = min((disks.paths[node] / "log").glob("*.segment"))
        flip(log, 3 * 4096 + 300)
        disks.fill(node, leaving=8 << 20)
        cluster.start(node)
        until(30, f"it does not start: {cluster.log(node)[-500:]}", lambda: cluster.status(node))
        assert "the log is damaged" in cluster.log(node)
        assert not reserve.exists()
        disks.filler(node).unlink()
        cluster.check_hashes()


def test_a_node_whose_disk_is_full_starts_again_in_the_room_of_the_reserve():
    cluster = Cluster()
    with Disks(cluster, 384 << 20) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        assert refusal(customer, 0) is None
        cluster.wait_level()
        node = (cluster.leader() + 1) % 3
        reserve = disks.paths[node] / "reserve"
        assert reserve.exists()
        disks.fill(node)
        cluster.kill(node)
        cluster.start(node)
        until(30, f"it does not start: {cluster.log(node)[-500:]}", lambda: cluster.status(node))
        assert not reserve.exists()
        until(30, "it does not serve", lambda: cluster.told(node)["ready"])
        assert customer.balances(node)["BTC"]
        disks.filler(node).unlink()
        cluster.check_hashes()


def test_a_node_with_a_full_disk_begins_anew_when_it_is_to():
    """The last flush of its state finds no room: the log has what that lacks."""
    cluster = Cluster()
    with Disks(cluster, 384 << 20) as disks, cluster:
        customer = cluster.customer("trader", **FUNDS)
        assert refusal(customer, 0) is None
        cluster.wait_level()
        node = (cluster.leader() + 1) % 3
        disks.fill(node)
        # As it asks itself when it has to repair something.
        cluster.processes[node].send_signal(signal.SIGUSR2)
        until(30, "it does not begin anew", lambda: cluster.log(node).count("serves clients") == 2)
        assert "No space left on device" in cluster.log(node)
        disks.filler(node).unlink()
        cluster.wait_ready()
        cluster.check_hashes()


def test_a_damaged_log_that_has_no_room_to_be_written_anew_gets_its_end_from_the_peers():
    cluster = Cluster(extra=["--low-space-mib", "0", "--request-weight-per-minute", "1000000"])
    with Disks(cluster) as disks, cluster.environment(
            lambda _: {"EXNODE_DRILL_SEGMENT_KIB": "512"}), cluster:
        trader = Trader(cluster.customer("trader", **FUNDS), 0)
        for _ in range(20):
            trader.one()
        cluster.wait_level()
        node = (cluster.leader() + 1) % 3
        # A stop writes the state out: it covers the damage that comes.
        assert cluster.kill(node, signal.SIGTERM) == 0
        cluster.serve(node)
        trader.node = next(other for other in range(3) if other != node)
        # A group of the log takes 4 KiB at least: these are 12 MiB.
        for _ in range(3000):
            trader.one()
        cluster.wait_level()
        cluster.kill(node)
        log = min((disks.paths[node] / "log").glob("*.segment"))
        flip(log, 4 * 4096 + 300)
        # RocksDB takes 4 MiB ahead, and gives back as much.
        disks.fill(node, leaving=5 << 20)
        cluster.start(node)
        until(30, f"it does not start: {cluster.log(node)[-500:]}", lambda: cluster.status(node))
        assert "fetching the entries after the damage from peers" in cluster.log(node)
        disks.filler(node).unlink()
        cluster.wait_ready()
        cluster.check_hashes()
        prove(cluster, [trader], node)
