"""Nodes that lost something are repaired from the others while customers trade, and end with equal states.

Small log segments and a short memory for absent nodes make the logs too short for a node that was away: it needs a
snapshot. While one is under way the logs are kept for that long: long enough for a transfer on a busy machine, or the
node would need another one each time.
"""

import pathlib
import random
import re
import secrets
import shutil
import signal
import threading
import time

import pytest

from castle import Cluster, flip, until
from test_exctl import exctl, ok
from test_handover import Crowd

SMALL = {
    "EXNODE_DRILL_SEGMENT_KIB": "256", "EXNODE_DRILL_FLUSH_KIB": "256",
    "EXNODE_DRILL_KEPT_KIB": "64", "EXNODE_DRILL_ABSENCE_MS": "5000",
    "EXNODE_DRILL_HASH_INTERVAL": "256"}


@pytest.fixture
def cluster():
    cluster = Cluster(extra=["--request-weight-per-minute", "10000000"])

    def drills(node):
        return {
            **SMALL, "EXNODE_DRILL_WRONG_STATE": str(cluster.folder / f"flaw{node + 1}"),
            "EXNODE_DRILL_WRONG_ROW": str(cluster.folder / f"row{node + 1}")}

    with cluster.environment(drills), cluster:
        cluster.wait_level()
        yield cluster


def segments(cluster, node):
    return sorted((cluster.folder / f"node{node + 1}" / "log").glob("*.segment"))


def wait_cut(cluster, node, first):
    """Until the node's log no longer begins with `first`."""
    def is_cut():
        present = segments(cluster, node)
        return present and first not in {p.name for p in present}

    until(60, f"the log of node {node + 1} is never cut", is_cut)


def follower(cluster):
    return (cluster.leader() + 1) % 3


def trade_on(crowd, count=4000):
    """Adds that many orders beside the crowd's. The default is more than the nodes keep of their logs."""
    cluster, node = crowd.cluster, crowd.cluster.leader()
    customer = cluster.customer(f"bulk-{secrets.token_hex(4)}", node, BTC=1000, USDT=50_000_000)
    terms = {"type": "LIMIT", "timeInForce": "IOC", "quantity": "0.001", "price": "60000", "newOrderRespType": "ACK"}
    for _ in range(count // 20):
        orders = [{"side": side, "newClientOrderId": secrets.token_hex(16), **terms} for side in ("BUY", "SELL") * 10]
        customer.batch("BTCUSDT", orders, node)
    crowd.goes_on()


def stop_and_leave_behind(cluster, crowd, node):
    """Kills the node, and waits until the others have cut what it lacks."""
    names = {n: segments(cluster, n)[-1].name for n in range(3) if n != node}
    cluster.kill(node)
    trade_on(crowd)
    for other, name in names.items():
        wait_cut(cluster, other, name)


def wait_anew(cluster, node, text="restarting", seconds=60):
    """Until the node has begun anew by itself."""
    until(seconds, lambda: f"node {node + 1} does not begin anew: {cluster.log(node)[-3000:]}",
          lambda: "serves clients" in cluster.log(node).partition(text)[2])


def plant(cluster, name):
    """Has a node change a row of its state, or only of its store."""
    flaw = cluster.folder / name
    flaw.touch()
    until(30, "nothing is changed", lambda: not flaw.exists())


def finish(cluster, crowd):
    crowd.check()
    code, out, err = exctl(cluster, "verify")
    assert code == 0, out + err


def cut_all_logs(cluster, crowd):
    """Trades until no node has the beginning of its log any more."""
    names = {n: segments(cluster, n)[0].name for n in range(3)}
    trade_on(crowd)
    for node, name in names.items():
        wait_cut(cluster, node, name)


def join_by_snapshot(cluster):
    """Adds a new node, which needs a snapshot."""
    node = cluster.grow()
    cluster.start(node)
    ok(cluster, "member", "add", str(node + 1), "--wait", "60")
    wait_anew(cluster, node)
    cluster.wait_ready(60)


def test_a_node_that_was_away_for_too_long_gets_a_snapshot(cluster):
    with Crowd(cluster) as crowd:
        away = follower(cluster)
        stop_and_leave_behind(cluster, crowd, away)
        cluster.start(away)
        wait_anew(cluster, away)
        cluster.wait_ready(60)
    finish(cluster, crowd)


def test_a_new_node_gets_a_snapshot_when_the_log_was_cut(cluster):
    with Crowd(cluster) as crowd:
        cut_all_logs(cluster, crowd)
        join_by_snapshot(cluster)
    finish(cluster, crowd)


def test_a_snapshot_that_was_damaged_after_it_was_made_is_replaced_by_another(cluster):
    with Crowd(cluster) as crowd:
        cut_all_logs(cluster, crowd)
    cluster.wait_level()
    join_by_snapshot(cluster)
    damaged = set()
    # Nothing was traded since: who is asked again would send the same. A new node may ask another one, which makes its
    # first, and is damaged for the next.
    for _ in range(4):
        made = set(cluster.folder.glob("node*/snapshots/*/OPTIONS-*"))
        for path in made - damaged:
            # The file is a hard link into the state store, whose damage would restart the node at any later time.
            copy = pathlib.Path(shutil.copy(path, cluster.folder / "copy"))
            flip(copy, 100)
            copy.replace(path)
        damaged |= made
        join_by_snapshot(cluster)
        if any("is damaged (checksum)" in cluster.log(n) for n in range(cluster.count)):
            break
    else:
        pytest.fail("no damaged snapshot was met")
    assert not any("the state store is damaged" in cluster.log(n) for n in range(cluster.count))
    finish(cluster, crowd)


@pytest.mark.parametrize("place", ["middle", "tail"])
def test_a_damaged_log_is_repaired_from_the_others(cluster, place):
    with Crowd(cluster) as crowd:
        node = follower(cluster)
        crowd.goes_on(500)
        cluster.kill(node)
        last = max(
            (p for p in segments(cluster, node) if p.read_bytes().rstrip(b"\0")),
            key=lambda p: p.name)
        used = len(last.read_bytes().rstrip(b"\0"))
        flip(last, used // 2 if place == "middle" else used - 100)
        cluster.start(node)
        cluster.wait_log(node, "the log is damaged", seconds=60)
        cluster.wait_ready(60)
    finish(cluster, crowd)


@pytest.mark.parametrize("damages", [1, 20])
def test_a_damaged_state_store_is_replaced(cluster, damages):
    with Crowd(cluster) as crowd:
        node = follower(cluster)
        store = cluster.folder / f"node{node + 1}" / "state"
        # A table file is no part of the store before its flush has ended.
        until(60, "nothing is ever flushed", lambda: cluster.metrics(node)["castle_flushed_index"] > 0)
        cluster.kill(node)
        chance = random.Random(1)
        tables = [t for t in store.glob("*.sst") if t.stat().st_size > 0]
        assert tables
        for table in tables:
            # One: in the first block of rows, which opens and cannot be read.
            flip(table, 100)
            for _ in range(damages - 1):
                flip(table, chance.randrange(table.stat().st_size))
        cluster.start(node)
        wait_anew(cluster, node)
        cluster.wait_ready(60)
    finish(cluster, crowd)


def test_a_state_store_with_a_wrong_row_is_replaced(cluster):
    """The store opens and reads well: one row is not what it was."""
    with Crowd(cluster) as crowd:
        node = follower(cluster)
        plant(cluster, f"row{node + 1}")
        assert cluster.kill(node, signal.SIGTERM) == 0
        before = len(cluster.log(node))
        cluster.start(node)
        wait_anew(cluster, node)
        said = [line for line in cluster.log(node)[before:].splitlines()
                if "must be replaced by a peer's" in line]
        assert len(said) == 1 and "do not match the state hash" in said[0], said
        cluster.wait_ready(60)
    finish(cluster, crowd)


def flip_history(cluster, node):
    """Damages a block in the largest segment file of history."""
    files = (cluster.folder / f"node{node + 1}" / "state").glob("*.seg")
    # LZ4's token is followed by the length of the first key, which is 15 for a trade and 23 for an order.
    tables = [file for file in files if file.read_bytes()[1:3] in (b"\x0f\x00", b"\x17\x00")]
    table = max(tables, key=lambda t: t.stat().st_size)
    flip(table, table.stat().st_size * 7 // 10)


def test_damage_in_history_that_nobody_reads_is_found_and_repaired(cluster):
    with Crowd(cluster) as crowd:
        node = follower(cluster)
        trade_on(crowd, 2000)
        assert cluster.kill(node, signal.SIGTERM) == 0
        flip_history(cluster, node)
        cluster.start(node)
        cluster.wait_log(node, "rows from peers", seconds=60)
        cluster.wait_ready(60)
    finish(cluster, crowd)


def test_a_node_with_a_damaged_pointer_to_its_state_store_gets_a_peers(cluster):
    with Crowd(cluster) as crowd:
        node = follower(cluster)
        crowd.goes_on(500)
        cluster.kill(node)
        (cluster.folder / f"node{node + 1}" / "CURRENT").write_bytes(b"state")
        cluster.start(node)
        wait_anew(cluster, node)
        cluster.wait_ready(60)
        assert "the pointer to the state store is damaged" in cluster.log(node)
    finish(cluster, crowd)


def test_damage_in_an_old_part_of_the_log_is_found_while_the_node_runs(cluster):
    with Crowd(cluster) as crowd:
        node = follower(cluster)
        until(60, "the log does not grow", lambda: len(segments(cluster, node)) >= 4)
        crowd.goes_on(200)
    # Nobody trades: the log is cut no further.
    time.sleep(1)
    old = segments(cluster, node)[0]
    flip(old, len(old.read_bytes().rstrip(b"\0")) // 2)
    wait_anew(cluster, node, "restarting to repair")
    cluster.wait_ready(60)
    finish(cluster, crowd)


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_node_whose_state_is_wrong_is_found_fenced_and_rebuilt(cluster, role):
    with Crowd(cluster) as crowd:
        leader = cluster.leader()
        wrong = leader if role == "leader" else (leader + 1) % 3
        (cluster.folder / f"flaw{wrong + 1}").touch()
        cluster.wait_log(wrong, "must be replaced by a peer's", seconds=60)
        wait_anew(cluster, wrong)
        cluster.wait_ready(60)
    finish(cluster, crowd)


def test_snapshots_of_a_wrong_state_go_when_it_is_replaced(cluster):
    """They were made before the voters found it, and verify as whole."""
    wrong = follower(cluster)
    plant(cluster, f"flaw{wrong + 1}")
    saved = cluster.admin("POST", "/admin/v1/snapshots", {}, node=wrong)
    directory = pathlib.Path(saved["directory"])
    assert (directory / "manifest").exists()
    with Crowd(cluster) as crowd:
        wait_anew(cluster, wrong)
        cluster.wait_ready(60)
    assert not directory.exists()
    finish(cluster, crowd)


def test_a_snapshot_that_a_node_is_fetching_stays_while_others_are_saved():
    cluster = Cluster(
        extra=["--request-weight-per-minute", "10000000", "--snapshot-mib-per-second", "1"])
    with cluster.environment(lambda _: SMALL), cluster:
        with Crowd(cluster) as crowd:
            cut_all_logs(cluster, crowd)
            trade_on(crowd, 12_000)
        node = cluster.grow()
        cluster.start(node)
        joining = threading.Thread(target=ok, args=(cluster, "member", "add", str(node + 1)))
        joining.start()
        cluster.wait_log(node, "bytes are missing", seconds=60)
        cluster.processes[node].send_signal(signal.SIGSTOP)
        source = int(re.search(r"of index \d+ from node (\d+): ", cluster.log(node))[1]) - 1
        fetched = max((cluster.folder / f"node{source + 1}" / "snapshots").iterdir())
        for _ in range(3):
            cluster.admin("POST", "/admin/v1/snapshots", {}, node=source)
        assert (fetched / "manifest").exists()
        cluster.processes[node].send_signal(signal.SIGCONT)
        joining.join()
        cluster.wait_ready(60)
        assert cluster.log(node).count("bytes are missing") == 1
        finish(cluster, crowd)


def test_snapshots_are_made_while_customers_trade(cluster):
    with Crowd(cluster) as crowd:
        for _ in range(3):
            saved = ok(cluster, "snapshot", "save")
            assert saved["index"] > 0 and saved["directory"].startswith(str(cluster.folder / "node1"))
        made = list((cluster.folder / "node1" / "snapshots").iterdir())
        assert len(made) == 2
    assert crowd.troubles() == []
    finish(cluster, crowd)


def used(path):
    return len(path.read_bytes().rstrip(b"\0"))


def test_a_leader_that_cannot_read_its_log_for_a_follower_repairs_it():
    with Cluster() as cluster:
        customer = cluster.customer("anna", USDT=50_000_000)
        cluster.wait_level()
        away = follower(cluster)
        cluster.kill(away)
        rest = [n for n in range(3) if n != away]
        before = {n: (segments(cluster, n)[0], used(segments(cluster, n)[0])) for n in rest}
        orders = {
            customer.order(
                "BTCUSDT", "BUY", node=rest[0], quantity="0.001", price="20000.00")["orderId"]
            for _ in range(200)}
        # Begun anew, they have nothing of it in memory.
        for node in rest:
            assert cluster.kill(node, signal.SIGTERM) == 0
        for node in rest:
            cluster.start(node)
        cluster.wait_ready()
        leader = cluster.leader()
        path, start = before[leader]
        middle = (start + used(path)) // 2
        assert middle - start > 8192
        flip(path, middle // 4096 * 4096 + 300)
        cluster.start(away)
        wait_anew(cluster, leader, seconds=30)
        cluster.wait_level(30)
        cluster.check_hashes()
        assert {o["orderId"] for o in customer.orders("BTCUSDT", away)} == orders
