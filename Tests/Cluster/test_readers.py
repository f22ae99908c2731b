"""Readers: learners that join by themselves when there is much to read, and are forgotten when they are gone."""

import signal

from castle import Cluster, until
from test_exctl import DONE, exctl, ok, refused
from test_secret import new_secret

SILENCE = {"EXNODE_DRILL_READER_MS": "3000"}


def add_reader(cluster, **flags):
    """Starts a read replica, and returns its number and its flags."""
    node, flags = cluster.grow(), {"--id": None, "--cluster-state": "reader", "--peers": cluster.founders(), **flags}
    cluster.serve(node, **flags)
    return node, flags


def test_readers_join_by_themselves_and_are_forgotten_when_they_fall_silent():
    cluster = Cluster()
    with cluster.environment(lambda _: SILENCE), cluster:
        cluster.wait_level()
        customer = cluster.customer("customer", USDT=1_000)
        (first, reader), (second, _) = add_reader(cluster), add_reader(cluster)

        def learners():
            return [m["id"] for m in ok(cluster, "member", "list") if m["standing"] == "learner"]

        known = [cluster.told(node)["id"] for node in (first, second)]
        until(30, learners, lambda: learners() == sorted(known))
        assert min(known) >= 1 << 40
        # They must not hide a missing voter from the alerts.
        until(30, "a replica counts as a peer", lambda: [
            (metrics["castle_peers_connected"], metrics["castle_is_learner"])
            for metrics in map(cluster.metrics, (0, first))] == [(2, 0), (3, 1)])
        # They serve customers as any node does, and cannot vote.
        order = customer.order("BTCUSDT", "BUY", node=first, quantity="0.001", price="50000")
        assert customer.get("/api/v3/order", second, symbol="BTCUSDT", orderId=order["orderId"])["status"] == "NEW"
        assert "start a node with an explicit id" in refused(cluster, "member", "promote", str(known[0]))

        cluster.kill(first)
        until(30, "the silent one is remembered", lambda: learners() == known[1:])
        # It keeps its id, and comes back as it was.
        cluster.serve(first, **reader)
        assert cluster.told(first)["id"] == known[0]
        until(30, learners, lambda: len(learners()) == 2)
        # Operators' ids go on where they were.
        fourth = cluster.grow()
        peers = f"{cluster.founders()},4=127.0.0.1:{cluster.peer_ports[fourth]}"
        cluster.start(fourth, **{"--id": 4, "--peers": peers})
        ok(cluster, "member", "add", "4", "--learner")
        for node in (first, second, fourth):
            cluster.kill(node, signal.SIGTERM)


def voter_urls(cluster):
    return ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports[:3])


def test_a_replica_that_has_left_does_not_block_the_behaviour_version():
    cluster, old = Cluster(), {0, 1, 2, 3, 4}
    with cluster.environment(lambda node: {"EXNODE_DRILL_NEWEST_LEVEL": "23"} if node in old else {}), cluster:
        (gone, _), (staying, flags) = add_reader(cluster), add_reader(cluster)
        ids = [cluster.told(node)["id"] for node in (gone, staying)]
        cluster.kill(gone)
        for node in range(3):
            old.remove(node)
            cluster.kill(node, signal.SIGTERM)
            cluster.serve(node)
        upgrade = ("settings", "behaviour", "24")

        def learners():
            return [member["id"] for member in cluster.told(cluster.leader())["members"]][3:]

        until(30, learners, lambda: learners() == ids[1:])
        # A replica that is running must still be upgraded first.
        assert f"node {ids[1]} supports versions 1 to 23" in refused(cluster, *upgrade, urls=voter_urls(cluster))
        cluster.kill(staying)
        until(30, "the version stays blocked", lambda: exctl(cluster, *upgrade, urls=voter_urls(cluster))[0] == DONE)

        # It rejoins only with a binary that can apply the log.
        cluster.start(staying, **flags)
        cluster.wait_log(staying, "was removed or never added")
        assert learners() == []
        cluster.kill(staying)
        old.remove(staying)
        cluster.serve(staying, **flags)
        assert learners() == ids[1:]


def test_a_replica_that_has_left_does_not_block_a_new_secret():
    with Cluster() as cluster:
        cluster.customer("customer")
        new = new_secret(cluster)
        reader, _ = add_reader(cluster)
        for node in range(3):
            cluster.kill(node, signal.SIGTERM)
            cluster.serve(node, **{"--next-secret-file": new})
        expected = f"node {cluster.told(reader)['id']} does not have the new secret"
        until(30, "a running replica is ignored",
              lambda: expected in refused(cluster, "key", "reseal", urls=voter_urls(cluster)))
        cluster.kill(reader)
        until(10, "the rotation stays blocked",
              lambda: exctl(cluster, "key", "reseal", urls=voter_urls(cluster))[0] == DONE)
