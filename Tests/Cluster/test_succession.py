"""Machines are replaced one after another until none of the first ones is left, on slow disks too."""

import time

import pytest

from castle import Cluster
from test_exctl import ok

SLOW = ["--added-sync-delay-us", "15000"]


def stop(cluster, number):
    cluster.kill(number - 1)
    cluster.processes[number - 1] = None


def newcomer(cluster, members):
    """Starts one more node that knows the nodes with these numbers; returns its number."""
    number = cluster.grow() + 1
    peers = ",".join(f"{n}=127.0.0.1:{cluster.peer_ports[n - 1]}" for n in [*members, number])
    cluster.start(number - 1, **{"--peers": peers})
    return number


def test_no_founder_is_left():
    with Cluster(extra=["--request-weight-per-minute", "10000000"]) as cluster:
        someone = cluster.customer("someone", USDT=1000)
        # More entries than a newcomer gets in one message: it stores those that name only the founders first.
        while cluster.told(cluster.leader())["lastIndex"] < 1100:
            for _ in range(100):
                someone.order("BTCUSDT", "BUY", price=10, quantity=1, timeInForce="IOC")
        for node in range(3):
            cluster.kill(node)
        cluster.extra += SLOW
        cluster.serve(0, 1, 2)
        members = [1, 2, 3]
        while members[0] <= 3:
            old = members.pop(0)
            stop(cluster, old)
            new = newcomer(cluster, members)
            ok(cluster, "member", "replace", str(old), "--with", str(new), "--wait", "60")
            members.append(new)
        cluster.wait_ready()
        assert [(m["id"], m["standing"]) for m in ok(cluster, "member", "list")] == [
            (n, "voter") for n in (4, 5, 6)]
        # Each of them counts, and finds the others after a start.
        for node in (3, 4, 5):
            cluster.kill(node)
            someone.order("BTCUSDT", "BUY", price=10, quantity=1, node=3 if node != 3 else 4)
            cluster.serve(node)
        cluster.check_hashes()


@pytest.fixture
def cluster():
    with Cluster() as running:
        running.wait_level()
        yield running


def test_a_newcomer_finds_a_leader_that_it_was_not_told_of(cluster):
    ok(cluster, "member", "add", str(newcomer(cluster, [1, 2, 3])), "--wait", "60")
    assert ok(cluster, "leader", "transfer", "--to", "4")["id"] == 4
    # It is refused by the two that it knows, and hears from them whom to ask.
    new = newcomer(cluster, [1, 2])
    ok(cluster, "member", "replace", "3", "--with", str(new), "--wait", "60")
    assert [m["id"] for m in ok(cluster, "member", "list")] == [1, 2, 4, 5]


def test_a_node_that_missed_its_removal_is_told_so():
    cluster = Cluster()
    deaf = cluster.folder / "deaf"
    with cluster.environment(lambda node: {"EXNODE_DRILL_DEAF": str(deaf)} if node == 2 else {}), cluster:
        if cluster.leader() == 2:
            ok(cluster, "leader", "transfer", "--to", "1")
        deaf.write_text("1 2")
        ok(cluster, "member", "remove", "3", "--wait", "60")
        cluster.wait_log(2, "it rejected this node: node 3")
        deaf.unlink()
        term = cluster.told(cluster.leader())["term"]
        time.sleep(2)
        assert not cluster.told(2)["ready"]
        assert cluster.told(cluster.leader())["term"] == term, "it disturbs nobody"
