"""Readers: learners that join by themselves when there is much to read, and are forgotten when they are gone."""

import signal

from castle import Cluster, until
from test_exctl import ok, refused

SILENCE = {"EXNODE_DRILL_READER_MS": "3000"}


def test_readers_join_by_themselves_and_are_forgotten_when_they_fall_silent():
    cluster = Cluster()
    with cluster.environment(lambda _: SILENCE), cluster:
        cluster.wait_level()
        customer = cluster.customer("customer", USDT=1_000)
        founders = ",".join(f"{n + 1}=127.0.0.1:{port}" for n, port in enumerate(cluster.first_peers))
        reader = {"--id": None, "--cluster-state": "reader", "--peers": founders}
        first, second = cluster.grow(), cluster.grow()
        cluster.serve(first, second, **reader)

        def learners():
            return [m["id"] for m in ok(cluster, "member", "list") if m["standing"] == "learner"]

        known = [cluster.told(node)["id"] for node in (first, second)]
        until(30, learners, lambda: learners() == sorted(known))
        assert min(known) >= 1 << 40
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
        cluster.start(fourth, **{"--id": 4, "--peers": f"{founders},4=127.0.0.1:{cluster.peer_ports[fourth]}"})
        ok(cluster, "member", "add", "4", "--learner")
        for node in (first, second, fourth):
            cluster.kill(node, signal.SIGTERM)
