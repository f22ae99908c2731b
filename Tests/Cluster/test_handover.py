"""Leadership moves on purpose: nobody notices. A node that is asked to stop, or to hand over, does so under load
without an error or an unknown outcome at any client; a leader whose disk hangs is replaced.
"""

import os
import shutil
import signal
import time
import uuid

import pytest

from castle import Cluster, KeptConnection, Refused, Unanswered, Worker, at_work, exchange, until
from raw_socket import RawSocket

FUNDS = {"BTC": 1000, "USDT": 50_000_000}


class Regular(Worker):
    """A customer with a kept connection who moves to another node when his closes between two requests, and counts
    every answer but an order."""

    def __init__(self, customer, node):
        super().__init__()
        self.customer, self.node = customer, node
        self.acknowledged, self.troubles = {}, []
        self.connection = None

    def one(self):
        if self.connection is None or self.connection.closed:
            try:
                self.connection = KeptConnection(self.customer, self.node)
            except OSError:
                self.node = (self.node + 1) % self.customer.cluster.count
                return
        name = uuid.uuid4().hex
        side = "BUY" if len(self.acknowledged) % 2 else "SELL"
        try:
            order = self.connection.order(
                symbol="BTCUSDT", side=side, type="LIMIT", timeInForce="IOC", quantity="0.001",
                price="60000.00", newClientOrderId=name)
            self.acknowledged[name] = order["orderId"]
        except (Refused, Unanswered) as trouble:
            self.troubles.append(f"node {self.node + 1}: {trouble}")
            self.connection = None


class Crowd:
    """Regulars on all nodes while the body runs; then each running node has what was acknowledged, and equal states."""

    def __init__(self, cluster, count=6):
        self.cluster = cluster
        self.threads = [
            Regular(cluster.customer(f"regular{i}", **FUNDS), i % cluster.count)
            for i in range(count)]

    def __enter__(self):
        self.work = at_work(self.threads)
        self.work.__enter__()
        self.goes_on(100)
        return self

    def __exit__(self, kind, value, trace):
        self.work.__exit__(kind, value, trace)
        if kind is None:
            self.check()

    def acknowledged(self):
        return sum(len(t.acknowledged) for t in self.threads)

    def goes_on(self, count=20):
        """Until more than so many further orders are acknowledged."""
        before = self.acknowledged()
        until(30, lambda: f"nothing goes on: {self.troubles()[-3:]}", lambda: self.acknowledged() > before + count)

    def troubles(self):
        return [line for t in self.threads for line in t.troubles]

    def check(self):
        self.cluster.check_hashes()
        for node in self.cluster.alive():
            for thread in self.threads:
                found = {o["clientOrderId"]: o["orderId"]
                         for o in thread.customer.orders("BTCUSDT", node)}
                for name, number in thread.acknowledged.items():
                    assert found.get(name) == number, f"node {node + 1} lost order {name}"


@pytest.fixture
def cluster():
    with Cluster(extra=["--request-weight-per-minute", "10000000"]) as running:
        yield running


def test_a_node_that_is_asked_to_stop_leaves_without_a_trace(cluster):
    crowd = Crowd(cluster)
    cluster.wait_level()
    with crowd:
        for turn in range(4):
            leader = cluster.leader()
            node = leader if turn % 2 == 0 else (leader + 1) % 3
            assert cluster.kill(node, signal.SIGTERM) == 0, cluster.log(node)[-2000:]
            crowd.goes_on(50)
            cluster.serve(node)
    assert crowd.troubles() == []


def test_a_node_stops_though_a_snapshot_takes_for_ever():
    with Cluster(nodes=1) as single:
        # What is opened here never answers.
        hang = single.folder / "node1" / "snapshots" / "00000000000000ff"
        hang.mkdir(parents=True)
        os.mkfifo(hang / "manifest")
        with pytest.raises(Unanswered):
            single.admin("POST", "/admin/v1/snapshots", {}, timeout=2)
        assert single.kill(0, signal.SIGTERM) == 0
        assert "an unfinished snapshot was abandoned" in single.log(0)
        shutil.rmtree(hang)
        single.serve(0)


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGUSR2])
def test_a_node_ends_or_begins_anew_though_its_disk_hangs(how):
    single = Cluster(nodes=1)
    hang = single.folder / "hang"
    with single.environment(lambda _: {"EXNODE_DRILL_DISK_HANG": str(hang)}), single:
        customer = single.customer("anna", USDT=1000)
        hang.touch()
        with pytest.raises(Unanswered):
            customer.order("BTCUSDT", "BUY", quantity="0.01", price="20000.00", timeout=1)
        if how == signal.SIGTERM:
            assert single.kill(0, how) == 0
            hang.unlink()
            single.start(0)
        else:
            single.processes[0].send_signal(how)
            wait_lives(single, 2)
            hang.unlink()
        single.wait_ready()
        # Nobody was told that it exists.
        assert customer.orders("BTCUSDT") == []


def lives(cluster):
    return cluster.log(0).count("serves clients")


def wait_lives(cluster, count):
    until(30, lambda: cluster.log(0)[-2000:], lambda: lives(cluster) >= count)


@pytest.fixture
def leaving():
    """A node alone, told to begin anew. It stops for seconds: its disk takes nothing while the switch is there."""
    single = Cluster(nodes=1)
    hang = single.folder / "hang"
    with single.environment(lambda _: {"EXNODE_DRILL_DISK_HANG": str(hang)}), single:
        customer = single.customer("anna", USDT=1000)
        hang.touch()
        with pytest.raises(Unanswered):
            customer.order("BTCUSDT", "BUY", quantity="0.01", price="20000.00", timeout=1)
        single.processes[0].send_signal(signal.SIGUSR2)
        single.wait_log(0, "stopping")
        yield single, hang


def test_a_node_that_is_told_twice_to_begin_anew_does_so_once(leaving):
    single, hang = leaving
    single.processes[0].send_signal(signal.SIGUSR2)
    hang.unlink()
    wait_lives(single, 2)
    time.sleep(2)
    assert lives(single) == 2 and "stopping" not in single.log(0).rpartition("serves clients")[2]
    single.wait_ready()


def test_a_node_that_is_asked_to_end_while_it_begins_anew_ends_in_order(leaving):
    single, hang = leaving
    single.processes[0].send_signal(signal.SIGTERM)
    hang.unlink()
    assert single.processes[0].wait(timeout=20) == 0
    assert single.log(0).rstrip().endswith("stopped")


def test_leadership_moves_when_asked_and_nobody_notices(cluster):
    crowd = Crowd(cluster)
    cluster.wait_level()
    with crowd:
        for _ in range(4):
            leader = cluster.leader()
            cluster.admin("POST", "/admin/v1/leader/transfer", node=leader)
            until(30, "nobody took over", lambda: cluster.leader() != leader)
            crowd.goes_on(50)
    assert crowd.troubles() == []


def test_a_drained_node_gets_no_customers_and_goes_on_as_a_voter(cluster):
    def ready(node):
        return exchange(cluster.admin_ports[node], "GET", "/health/ready")[0] == 200

    def role(node):
        return (cluster.status(node) or {}).get("role")

    crowd = Crowd(cluster)
    cluster.wait_level()
    drained = cluster.leader()
    second, third = (drained + 1) % 3, (drained + 2) % 3
    with RawSocket(cluster.client_ports[drained], "/ws") as socket, crowd:
        cluster.admin("POST", f"/admin/v1/nodes/{drained + 1}/drain", {}, node=second)
        assert socket.answer()["e"] == "serverShutdown"
        until(20, "it goes on leading", lambda: role(drained) == "follower")
        until(20, "the others do not serve", lambda: ready(second))
        assert not ready(drained)
        cluster.admin("POST", f"/admin/v1/nodes/{drained + 1}/undrain", {}, node=second)
        until(20, "it gets no customers again", lambda: ready(drained))
    assert crowd.troubles() == []

    cluster.admin("POST", f"/admin/v1/nodes/{drained + 1}/drain", {}, node=second)
    # Without its vote and its log nothing could be traded now; it leads only if nobody else can.
    anna = cluster.customer("anna", **FUNDS)
    cluster.kill(third)
    until(20, "the other one does not lead", lambda: role(second) == "leader")
    anna.order("BTCUSDT", "BUY", quantity="0.001", price="20000.00", node=drained)
    cluster.admin("POST", f"/admin/v1/nodes/{second + 1}/drain", {}, node=drained)
    anna.order("BTCUSDT", "BUY", quantity="0.001", price="20000.00", node=drained)

    # What the node does by itself does not end it; who starts it again does.
    cluster.processes[drained].send_signal(signal.SIGUSR2)
    until(20, "it does not begin anew", lambda: cluster.log(drained).count("serves clients") == 2)
    until(20, "it has forgotten", lambda: (cluster.status(drained) or {}).get("reason") == "drained by an operator")
    cluster.admin("POST", f"/admin/v1/nodes/{second + 1}/undrain", {}, node=second)
    cluster.kill(drained, signal.SIGTERM)
    cluster.serve(drained, third)


def test_a_follower_whose_disk_hangs_publishes_orders_and_recovers_them_after_a_crash():
    cluster = Cluster()
    switches = [cluster.folder / f"hang{i + 1}" for i in range(3)]
    drills = {"EXNODE_DRILL_FLUSH_KIB": "1"}
    with cluster.environment(lambda i: {"EXNODE_DRILL_DISK_HANG": str(switches[i]), **drills}), cluster:
        anna = cluster.customer("anna", USDT=10_000)
        cluster.wait_level()
        leader = cluster.leader()
        follower = (leader + 1) % 3
        with RawSocket(cluster.client_ports[follower], "/ws/btcusdt@bookTicker") as stream:
            switches[follower].touch()
            for price in range(20_000, 20_020):
                anna.order("BTCUSDT", "BUY", node=leader, quantity="0.01", price=price)
                while float(stream.answer()["b"]) != price:
                    pass
        orders = anna.orders("BTCUSDT", leader)
        assert anna.orders("BTCUSDT", follower) == orders
        # The store must not contain entries that the log has lost.
        cluster.kill(follower)
        switches[follower].unlink()
        cluster.serve(follower)
        assert anna.orders("BTCUSDT", follower) == orders
        assert "snapshot" not in cluster.log(follower)
        cluster.check_hashes()


def test_a_leader_whose_disk_hangs_is_replaced():
    cluster = Cluster(extra=["--request-weight-per-minute", "10000000"])
    switches = [cluster.folder / f"hang{i + 1}" for i in range(3)]
    with cluster.environment(lambda i: {"EXNODE_DRILL_DISK_HANG": str(switches[i])}), cluster:
        crowd = Crowd(cluster)
        cluster.wait_level()
        with crowd:
            leader = cluster.leader()
            switches[leader].touch()
            until(30, "a leader with a hanging disk goes on leading", lambda: cluster.leader() != leader)
            time.sleep(2)
            crowd.goes_on(0)
            assert cluster.leader() != leader
            switches[leader].unlink()
            cluster.wait_ready()
