"""Damage to history fails only the queries that need it, is repaired from peers, and shows in a comparison."""

import contextlib
import json
import signal

import pytest

import large_row
from castle import Cluster, Refused, flip, until
from test_disk import Disks
from test_exctl import DONE, FAILED, exctl, ok
from test_handover import Crowd
from test_history import MOVING, indexes, past
from test_repair import SMALL, follower, wait_anew

UNLIMITED = ["--request-weight-per-minute", "10000000"]


def fill(cluster, count=3000):
    """Returns a customer with this many closed orders."""
    customer = cluster.customer("anna", USDT=50_000_000)
    terms = {"type": "LIMIT", "side": "BUY", "timeInForce": "IOC", "quantity": "0.001", "price": "20000"}
    for number in range(count // 20):
        customer.batch("BTCUSDT", [{**terms, "newClientOrderId": f"{number}-{item}"} for item in range(20)])
    cluster.wait_level()
    return customer


def history_file(cluster, node):
    """Returns the largest segment file that starts with an order, whose key has 23 bytes."""
    files = (cluster.folder / f"node{node + 1}").glob("state*/*.seg")
    return max((file for file in files if b"\x17\x00" in file.read_bytes()[:4]), key=lambda file: file.stat().st_size)


def damage_orders(cluster, node, percent):
    file = history_file(cluster, node)
    flip(file, file.stat().st_size * percent // 100)


def orders_or_none(customer, node):
    try:
        return customer.orders("BTCUSDT", node)
    except Refused as refused:
        assert refused.status >= 500, refused
        return None


def test_every_node_has_a_flipped_bit_and_trading_continues():
    with Cluster(extra=UNLIMITED) as cluster:
        customer = fill(cluster)
        orders = customer.orders("BTCUSDT")
        for node in range(3):
            assert cluster.kill(node, signal.SIGTERM) == 0
        for node in range(3):
            damage_orders(cluster, node, 10 + 15 * node)
        cluster.serve(0, 1, 2)
        with Crowd(cluster) as crowd:
            for node in range(3):
                assert orders_or_none(customer, node) in (None, orders)
                until(60, "no repair", lambda node=node: cluster.metrics(node)["castle_store_repairs_total"] == 1)
                assert customer.orders("BTCUSDT", node) == orders
            crowd.goes_on()
            assert ok(cluster, "verify", "--history")["equal"] is True
        assert crowd.troubles() == []
        for node in range(3):
            assert cluster.metrics(node)["castle_snapshot_bytes_received_total"] == 0
            assert cluster.log(node).count("serves clients") == 2


def test_a_row_that_exceeds_a_peer_message_is_repaired():
    cluster, path, events = large_row.unpack()
    file = cluster.folder / large_row.FILE
    flip(file, file.stat().st_size // 2)

    def is_repaired():
        assert cluster.alive() == [0, 1, 2]
        return cluster.metrics(2)["castle_store_repairs_total"] == 1

    with cluster:
        # The read finds the damage, unless the scrub was first.
        with contextlib.suppress(Refused):
            assert cluster.admin("GET", path, node=2) == events
        until(60, "no repair", is_repaired)
        assert cluster.admin("GET", path, node=2) == events
        assert cluster.metrics(2)["castle_snapshot_bytes_received_total"] == 0
        assert ok(cluster, "verify", "--history")["equal"] is True
        assert [cluster.log(node).count("serves clients") for node in cluster.alive()] == [1, 1, 1]


def test_damage_that_no_peer_can_repair_fails_only_its_queries():
    with Cluster(extra=UNLIMITED) as cluster:
        customer = fill(cluster)
        for node in range(3):
            assert cluster.kill(node, signal.SIGTERM) == 0
        saved = history_file(cluster, 2).read_bytes()
        for node in range(3):
            damage_orders(cluster, node, 30)
        cluster.serve(0, 1, 2)
        for node in range(3):
            assert orders_or_none(customer, node) is None
            # The failed query itself raises the alert, without waiting for a background check.
            metrics = cluster.metrics(node)
            assert (metrics["castle_store_damaged"], metrics["castle_faults"]) == (1, 1)
        for command in (["health"], ["verify", "--history"], ["snapshot", "save"]):
            assert exctl(cluster, *command)[0] == FAILED
        customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
        assert len(customer.get("/api/v3/allOrders", symbol="BTCUSDT", limit=5)) == 5
        # As soon as one node has the rows again, all are repaired.
        assert cluster.kill(2, signal.SIGTERM) == 0
        history_file(cluster, 2).write_bytes(saved)
        cluster.serve(2)
        until(90, "no repair", lambda: exctl(cluster, "health")[0] == DONE)
        assert [len(customer.orders("BTCUSDT", node)) for node in range(3)] == [3001] * 3


def test_a_node_with_a_damaged_table_serves_until_a_peers_store_has_arrived():
    cluster = Cluster(extra=UNLIMITED)
    with cluster.environment(lambda _: {"EXNODE_DRILL_CHECK_MS": "200"}), cluster:
        customer = fill(cluster, 100)
        node = follower(cluster)
        cluster.admin("POST", "/admin/v1/snapshots", {}, node=node)
        for table in (cluster.folder / f"node{node + 1}" / "state").glob("*.sst"):
            table.unlink()
        wait_anew(cluster, node, "installed the snapshot")
        cluster.wait_ready(60)
        assert "must be replaced by a peer's" not in cluster.log(node), "the node stopped serving"
        assert len(customer.orders("BTCUSDT", node)) == 100
        assert ok(cluster, "verify", "--history")["equal"] is True


def test_a_node_whose_disk_cannot_hold_two_stores_is_repaired():
    cluster = Cluster(extra=[*UNLIMITED, "--low-space-mib", "0"])
    with Disks(cluster, 256 << 20) as disks, cluster.environment(lambda _: SMALL), cluster:
        customer = fill(cluster, 12_000)
        node = follower(cluster)
        size = cluster.admin("POST", "/admin/v1/snapshots", {}, node=node)["bytes"]
        assert cluster.kill(node, signal.SIGTERM) == 0
        # Without its catalog the store cannot be opened, and no file equals one of a peer.
        state = disks.paths[node] / "state"
        (state / "CURRENT").write_text("corrupt")
        for file in state.glob("*.seg"):
            flip(file, 0)
        peers = [other for other in range(3) if other != node]
        for peer in peers:
            assert cluster.kill(peer, signal.SIGTERM) == 0
        cluster.start(node)
        cluster.wait_answers(node)
        # A download must leave 64 MiB free.
        disks.filler(node).write_bytes(bytes(disks.free(node) - (64 << 20) - size * 3 // 4))
        for peer in peers:
            cluster.start(peer)
        wait_anew(cluster, node, "installed the snapshot")
        cluster.wait_ready(60)
        assert "removing this node's state store" in cluster.log(node)
        assert len(customer.orders("BTCUSDT", node)) == 12_000


@pytest.mark.parametrize("days", ["7", "0"])
def test_history_is_compared_whatever_the_files_and_the_retention_of_events(days, bucket):
    with Cluster(extra=UNLIMITED) as cluster:
        assert cluster.kill(2, signal.SIGTERM) == 0
        cluster.extra += [*MOVING, "--events-days", days]
        cluster.variables = lambda _: {"EXNODE_DRILL_HISTORY_MS": "300", "EXNODE_DRILL_CHECK_MS": "100", **bucket}
        cluster.serve(2)
        with Crowd(cluster):
            until(60, "no history is moved", lambda: indexes(cluster, 2))
            past(cluster)
            report = ok(cluster, "verify", "--history")
        assert report["equal"] is True and len(report["history"]) == 3
        rows = {part["name"]: part["rows"] for part in report["history"][0]["parts"]}
        assert rows["orders"] > 0 and rows["trades"] > 0 and (rows["events"] > 0) == (days != "0")


def test_a_comparison_finds_the_node_whose_history_differs():
    cluster = Cluster(extra=UNLIMITED)
    with cluster.environment(lambda node: {"EXNODE_DRILL_WRONG_ROW": str(cluster.folder / f"row{node}")}), cluster:
        customer = fill(cluster, 20)
        # The keys of orders start with 45.
        (cluster.folder / "kind").write_text("45")
        (cluster.folder / "kind").rename(cluster.folder / "row1")
        customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
        until(30, "nothing is changed", lambda: not (cluster.folder / "row1").exists())
        assert ok(cluster, "verify")["equal"] is True
        code, out, err = exctl(cluster, "verify", "--history", "-o", "json")
        assert code == FAILED and "different history" in err and "(orders)" in err, err
        hashes = [node["parts"][0]["hash"] for node in json.loads(out)["history"]]
        assert hashes[0] == hashes[2] != hashes[1]
