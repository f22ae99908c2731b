"""Who leads, and what nobody may notice: preferred nodes, leaders that stand still, and nodes deaf to each other.

A cut is made by a drill: a node drops every message of the peers whose numbers stand in a file.
"""

import contextlib
import signal
import time

import pytest

from castle import Cluster, Refused, Unanswered, Worker, until
from raw_socket import RawSocket, signed
from test_handover import FUNDS, Crowd

LIMITS = ["--request-weight-per-minute", "10000000"]


@contextlib.contextmanager
def with_priorities(*priorities, running=None):
    cluster = Cluster(extra=LIMITS)
    cluster.start = lambda node, start=cluster.start: start(
        node, **{"--priority": priorities[node]})
    try:
        cluster.serve(0, 1, 2)
        yield cluster
    finally:
        cluster.__exit__(None, None, None)


def test_the_preferred_node_leads_again_when_it_is_back():
    with with_priorities(100, 200, 100) as cluster:
        until(30, "the preferred node does not lead", lambda: cluster.leader() == 1)
        with Crowd(cluster) as crowd:
            cluster.kill(1)
            assert cluster.leader() != 1
            crowd.goes_on()
            cluster.start(1)
            until(30, "the preferred node does not lead again", lambda: cluster.leader() == 1)
            cluster.wait_ready()


def test_two_nodes_of_low_priority_elect_one_of_them():
    with with_priorities(255, 0, 0) as cluster:
        until(30, "the preferred node does not lead", lambda: cluster.leader() == 0)
        with Crowd(cluster) as crowd:
            cluster.kill(0)
            assert cluster.leader() in (1, 2)
            crowd.goes_on()
            cluster.serve(0)


class Witness(Worker):
    """Writes through some nodes and reads through one, one after the other: a read that shows less than was
    acknowledged before it began is stale."""

    def __init__(self, cluster, writers, reader):
        super().__init__()
        self.cluster, self.writers, self.reader = cluster, writers, reader
        self.customer = cluster.customer(f"witness{reader}", **FUNDS)
        self.acknowledged, self.reads, self.stale = 0, 0, []

    def one(self):
        self.write()
        self.read()

    def write(self):
        try:
            order = self.customer.order(
                "BTCUSDT", "BUY", node=self.writers[0], timeout=3, quantity="0.001",
                price="20000.00", newOrderRespType="ACK")
            self.acknowledged = max(self.acknowledged, order["orderId"])
        except (Refused, Unanswered):
            self.writers.append(self.writers.pop(0))

    def read(self):
        known = self.acknowledged
        try:
            query = self.customer.sign({"symbol": "BTCUSDT", "limit": 5})
            found = self.customer.send_signed(
                "GET", "/api/v3/allOrders", query, node=self.reader, timeout=2)
        except (Refused, Unanswered):
            return
        self.reads += 1
        newest = max((o["orderId"] for o in found), default=0)
        if newest < known:
            self.stale.append((known, newest))

    def __exit__(self, *_):
        super().__exit__()
        assert self.stale == [], "a read went back in time"


@contextlib.contextmanager
def standing_still(cluster, node):
    """The node's process does nothing, and counts as none, while the body runs."""
    process, cluster.processes[node] = cluster.processes[node], None
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)
        cluster.processes[node] = process


def test_a_leader_that_stands_still_is_replaced_and_serves_nothing_old_afterwards():
    with Cluster(extra=LIMITS) as cluster:
        cluster.wait_level()
        told = set()
        for _ in range(2):
            leader = cluster.leader()
            # Whoever led before leads no more, so this is another one.
            assert leader not in told
            told.add(leader)
            others = [n for n in range(3) if n != leader]
            with Witness(cluster, list(others), leader) as witness:
                until(30, "nothing is read", lambda: witness.reads > 5)
                with standing_still(cluster, leader):
                    said = len(cluster.log(leader))
                    assert cluster.leader() in others
                    until(30, "the others do not go on", lambda w=witness.acknowledged:
                          witness.acknowledged > w + 3)
                before = witness.reads
                until(30, "the old leader serves no more", lambda: witness.reads > before + 5)
                cluster.wait_ready()
            assert cluster.leader() != leader
            assert "role follower" in cluster.log(leader)[said:]
        cluster.check_hashes()


def test_no_order_is_lost_when_a_leader_stands_still_under_load():
    with Cluster(extra=LIMITS) as cluster:
        cluster.wait_level()
        with Crowd(cluster) as crowd:
            for _ in range(3):
                leader = cluster.leader()
                with standing_still(cluster, leader):
                    assert cluster.leader() != leader
                    before = crowd.acknowledged()
                    until(30, "the others do not go on", lambda b=before: crowd.acknowledged() > b)
                cluster.wait_ready()


class Cuts:
    """Who does not hear whom."""

    def __init__(self, cluster):
        self.files = [cluster.folder / f"deaf{i + 1}" for i in range(3)]

    def variables(self, node):
        return {"EXNODE_DRILL_DEAF": str(self.files[node])}

    def cut(self, node, *others):
        """`node` hears nothing of `others`."""
        ready = self.files[node].with_suffix(".new")
        ready.write_text(" ".join(str(o + 1) for o in others))
        ready.rename(self.files[node])

    def heal(self):
        for file in self.files:
            file.unlink(missing_ok=True)


@pytest.fixture
def cut_cluster():
    cluster = Cluster(extra=LIMITS)
    cuts = Cuts(cluster)
    with cluster.environment(cuts.variables), cluster:
        cluster.wait_level()
        yield cluster, cuts


def test_a_leader_that_is_cut_off_steps_down_and_the_others_go_on(cut_cluster):
    cluster, cuts = cut_cluster
    leader = cluster.leader()
    others = [n for n in range(3) if n != leader]
    with Crowd(cluster, 4), Witness(cluster, list(others), leader) as witness:
        until(30, "nothing is read", lambda: witness.reads > 5)
        cuts.cut(leader, *others)
        for other in others:
            cuts.cut(other, leader)
        cluster.leader(among=others)
        until(30, "the old leader goes on leading",
              lambda: cluster.told(leader)["role"] != "leader")
        # What was read on its way down is old for nobody; now it serves nobody.
        time.sleep(0.2)
        before = witness.reads
        acknowledged = witness.acknowledged
        until(30, "the others do not go on", lambda: witness.acknowledged > acknowledged + 3)
        assert witness.reads == before, "a node without a quorum answers reads"
        assert not cluster.told(leader)["ready"]
        cuts.heal()
        cluster.wait_ready()
        until(30, "it serves no more", lambda: witness.reads > before + 5)


def test_a_node_that_is_cut_off_closes_private_streams_and_keeps_public_ones(cut_cluster):
    cluster, cuts = cut_cluster
    bot, node = cluster.customer("listener"), (cluster.leader() + 1) % 3
    port = cluster.client_ports[node]
    cluster.wait_shown()
    with RawSocket(port) as private, RawSocket(port, "/ws/btcusdt@trade") as public:
        private.ask("userDataStream.subscribe.signature", **signed(bot))
        assert private.answer()["status"] == 200
        cuts.cut(node, *(other for other in range(3) if other != node))
        assert private.end() == 1013
        assert public.market("LIST_SUBSCRIPTIONS")["result"] == ["btcusdt@trade"]


def test_two_followers_that_do_not_hear_each_other_disturb_nobody(cut_cluster):
    cluster, cuts = cut_cluster
    leader = cluster.leader()
    a, b = [n for n in range(3) if n != leader]
    term = cluster.told(leader)["term"]
    with Crowd(cluster) as crowd:
        cuts.cut(a, b)
        cuts.cut(b, a)
        time.sleep(2)
        crowd.goes_on()
        assert cluster.told(leader)["role"] == "leader"
        assert cluster.told(leader)["term"] == term
        cuts.heal()
    assert crowd.troubles() == []


def test_a_leader_that_hears_nobody_gives_up(cut_cluster):
    """One direction only: its heartbeats arrive, the answers do not."""
    cluster, cuts = cut_cluster
    leader = cluster.leader()
    others = [n for n in range(3) if n != leader]
    with Crowd(cluster) as crowd:
        cuts.cut(leader, *others)
        cluster.leader(among=others)
        before = crowd.acknowledged()
        until(30, "nothing goes on", lambda: crowd.acknowledged() > before + 20)
        cuts.heal()
        cluster.wait_ready()
