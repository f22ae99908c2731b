"""A node notices lost files and unbalanced funds in its store, and never serves incomplete history."""

import os
import signal

import pytest

from castle import Cluster, until
from test_exctl import DONE, FAILED, exctl, ok
from test_history import MOVING, answers, indexes, past
from test_recover import place, strike
from test_repair import wait_anew


def segment_files(cluster, node=0):
    return sorted((cluster.folder / f"node{node + 1}").glob("state*/segment-*.seg"))


def test_a_node_without_its_newest_archive_index_fetches_a_peers_state(bucket):
    cluster = Cluster(extra=MOVING)
    drills = {"EXNODE_DRILL_HISTORY_MS": "500", "EXNODE_DRILL_CHECK_MS": "200", **bucket}
    with cluster.environment(lambda _: drills), cluster:
        traders = past(cluster)
        node = (cluster.leader() + 1) % 3
        before = answers(cluster, traders, node)
        until(60, "no history is moved", lambda: indexes(cluster, node))
        assert cluster.kill(node, signal.SIGTERM) == 0
        indexes(cluster, node)[-1].unlink()
        cluster.start(node)
        wait_anew(cluster, node, ".idx: is missing")
        cluster.wait_ready(60)
        assert answers(cluster, traders, node) == before
        assert exctl(cluster, "verify")[0] == DONE


def test_a_file_that_is_deleted_under_a_running_node_is_restored():
    with Cluster(nodes=1) as cluster:
        customer = cluster.customer("anna", USDT=1000)
        orders = place(customer, 5)
        ok(cluster, "snapshot", "save")
        deleted = segment_files(cluster)
        assert deleted
        for file in deleted:
            file.unlink()
        assert exctl(cluster, "snapshot", "verify", ok(cluster, "snapshot", "save")["directory"])[0] == DONE
        assert "was deleted or replaced, and has been restored" in cluster.log(0)
        assert cluster.metrics(0)["castle_store_repairs_total"] == len(deleted)
        # These replace the snapshot that shares the deleted files.
        for _ in range(3):
            orders += place(customer, 1)
            ok(cluster, "snapshot", "save")
        assert exctl(cluster, "verify", "--history")[0] == DONE
        assert cluster.kill(0, signal.SIGTERM) == 0
        cluster.serve(0)
        assert [order["orderId"] for order in customer.orders("BTCUSDT")] == orders


def test_nodes_that_all_lack_a_file_recover_once_one_has_it_back():
    with Cluster() as cluster:
        customer = cluster.customer("anna", USDT=1000)
        orders = place(customer, 5)
        cluster.wait_level()
        for node in range(3):
            assert cluster.kill(node, signal.SIGTERM) == 0
        lost = [segment_files(cluster, node)[0] for node in range(3)]
        saved = lost[0].read_bytes()
        for node in range(3):
            lost[node].unlink()
            cluster.start(node)
        cluster.wait_answers(0, 1, 2)
        until(10, "no alert", lambda: all(cluster.metrics(node)["castle_store_damaged"] for node in range(3)))
        cluster.kill(0)
        lost[0].write_bytes(saved)
        cluster.serve(0, seconds=90)
        assert [order["orderId"] for order in customer.orders("BTCUSDT", 2)] == orders


@pytest.fixture
def checked():
    """One node that checks its store every 50 ms and no longer has the start of its log, and a customer."""
    cluster = Cluster(nodes=1)
    drills = {
        "EXNODE_DRILL_CHECK_MS": "50", "EXNODE_DRILL_WRONG_ROW": str(cluster.folder / "row1"),
        "EXNODE_DRILL_SEGMENT_KIB": "16", "EXNODE_DRILL_FLUSH_KIB": "16", "EXNODE_DRILL_KEPT_KIB": "1"}
    with cluster.environment(lambda _: drills), cluster:
        customer = cluster.customer("anna", USDT=1_000_000)
        log = cluster.folder / "node1" / "log"
        first = min(log.glob("*.segment"))
        terms = {"type": "LIMIT", "side": "BUY", "timeInForce": "IOC", "quantity": "0.001", "price": "20000"}
        for number in range(40):
            customer.batch("BTCUSDT", [{**terms, "newClientOrderId": f"{number}-{item}"} for item in range(20)])
        until(30, "the log is not compacted", lambda: not first.exists())
        yield cluster, customer


def test_health_and_verify_fail_when_a_file_cannot_be_restored(checked):
    cluster, _ = checked
    assert exctl(cluster, "health")[0] == DONE
    for file in segment_files(cluster):
        os.truncate(file, 10)
    until(30, "health does not fail", lambda: exctl(cluster, "health")[0] == FAILED)
    for command in ("health", "verify"):
        code, _, err = exctl(cluster, command)
        assert code == FAILED and "node 1: the state store is damaged" in err and ".seg" in err, err
    assert cluster.metrics(0)["castle_faults"] == 1
    assert exctl(cluster, "snapshot", "save")[0] == FAILED


def test_the_funds_audit_finds_a_changed_balance(checked):
    cluster, customer = checked
    until(30, "there is no audit", lambda: cluster.metrics(0)["castle_funds_audit_time_seconds"] > 0)
    assert cluster.metrics(0)["castle_funds_audit_problems"] == 0
    strike(cluster, customer=customer)
    until(30, "the audit finds nothing", lambda: cluster.metrics(0)["castle_funds_audit_problems"] == 1)
    code, _, err = exctl(cluster, "health")
    assert code == FAILED and "the balances of USDT sum to 1 units instead of 0" in err, err
