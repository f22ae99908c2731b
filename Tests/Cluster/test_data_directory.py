"""Whatever file of its data directory is deleted, truncated or swapped, a node serves all history or none.

A seeded sample of the cases runs by default. CASTLE_FILE_MATRIX=full runs all of them.
"""

import itertools
import json
import os
import random
import shutil
import signal

import pytest

from castle import Cluster, Refused, Unanswered, until
from test_exctl import DONE, FAILED, exctl, ok
from test_history import MOVING, indexes
from test_history_repair import UNLIMITED, fill
from test_recover import place
from test_repair import follower, used

KINDS = [
    "identity", "log-created", "genesis", "lives", "reserve", "archived", "log/*.segment", "state/CURRENT",
    "state/MANIFEST-*", "state/OPTIONS-*", "state/[0-9]*.sst", "state/*.seg", "state/history-*.idx",
    "snapshots/*/manifest"]
CASES = list(itertools.product(KINDS, ["delete", "truncate", "swap"], ["stopped", "running"]))
if os.environ.get("CASTLE_FILE_MATRIX") != "full":
    CASES = random.Random(1).sample(CASES, 8)


def fullest(cluster, node, kind):
    return max((cluster.folder / f"node{node + 1}").glob(kind), key=used)


def damage(file, fault, peers_file):
    if fault == "truncate":
        os.truncate(file, used(file) // 2)
        return
    file.unlink()
    if fault == "swap":
        shutil.copy(peers_file, file)


@pytest.mark.parametrize(("kind", "fault", "state"), CASES)
def test_a_node_with_a_damaged_file_is_repaired_or_names_the_problem(kind, fault, state, bucket):
    cluster = Cluster(extra=[*UNLIMITED, *MOVING])
    drills = {"EXNODE_DRILL_HISTORY_MS": "300", "EXNODE_DRILL_CHECK_MS": "100", **bucket}
    with cluster.environment(lambda _: drills), cluster:
        customer = fill(cluster, 100)
        until(60, "no history is moved", lambda: all(indexes(cluster, node) for node in range(3)))
        ok(cluster, "backup", "once", "--to", str(cluster.folder / "backup"))
        node = follower(cluster)
        peer = (node + 1) % 3
        # The peer's files differ from the node's, and stay as they are once it has no history to move.
        for each in (peer, node):
            place(customer, 1)
            cluster.admin("POST", "/admin/v1/snapshots", {}, node=each)
        if state == "stopped":
            assert cluster.kill(node, signal.SIGTERM) == 0
        damage(fullest(cluster, node, kind), fault, fullest(cluster, peer, kind))
        place(customer, 1, peer)
        orders = customer.orders("BTCUSDT", peer)

        def serves():
            try:
                listed = customer.orders("BTCUSDT", node)
            except (Refused, Unanswered):
                return False
            assert listed == orders
            return True

        if state == "running":
            serves()
            cluster.kill(node, signal.SIGTERM)
        start = len(cluster.log(node))
        cluster.start(node)
        process = cluster.processes[node]

        def said():
            return cluster.log(node)[start:]

        until(60, said, lambda: process.poll() is not None or serves() or "was rolled back" in said())
        if process.poll() is not None:
            assert process.returncode == 1 and f"node{node + 1}" in said().splitlines()[-1], said()
        elif "was rolled back" in said():
            assert kind == "lives" and exctl(cluster, "health")[0] == FAILED
        else:
            until(60, "the node stays unhealthy", lambda: exctl(cluster, "health")[0] == DONE)
            # The node is healthy until a check finds the damage, so the repair may start only now.
            code, result, error = exctl(cluster, "verify", "--history", "-o", "json")
            if code != DONE:
                assert "the state store is damaged" in said(), error
                until(60, said, lambda: exctl(cluster, "health")[0] == exctl(cluster, "verify")[0] == DONE)
            assert (json.loads(result) if code == DONE else ok(cluster, "verify", "--history"))["equal"] is True


def test_the_root_of_a_new_volume_holds_a_node_a_backup_or_a_restore():
    cluster = Cluster(nodes=1)
    for name in ("node1", "backups", "restored"):
        (cluster.folder / name / "lost+found").mkdir(parents=True, mode=0)
    with cluster:
        anna = cluster.customer("anna", BTC=1)
        ok(cluster, "backup", "once", "--to", str(cluster.folder / "backups"))
        cluster.kill(0)
        restored = cluster.folder / "restored"
        ok(cluster, "snapshot", "restore", str(cluster.folder / "backups"), "--data-dir", str(restored), "--id", "1")
        cluster.serve(0, **{"--data-dir": restored})
        assert float(anna.balances()["BTC"][0]) == 1
