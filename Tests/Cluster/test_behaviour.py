"""The behaviour version rises on real nodes whose programs are not all as new, and never beyond what one applies."""

import os
import signal
import subprocess
import time

import pytest

from castle import Cluster, until
from test_exctl import ok, refused
from test_handover import Crowd

OLD = {"EXNODE_DRILL_NEWEST_LEVEL": "3"}


class Fleet:
    """A cluster, and which of its nodes are started as an older program."""

    def __init__(self):
        self.cluster = Cluster(extra=["--request-weight-per-minute", "10000000"])
        self.old = {0, 1, 2}

    def variables(self, node):
        return OLD if node in self.old else {}

    def renew(self, node, how=signal.SIGTERM):
        """The node ends, and begins again with the newer program."""
        self.cluster.kill(node, how)
        self.old.discard(node)
        self.cluster.serve(node)

    def levels(self):
        """As each node shows it."""
        return [
            self.cluster.admin("GET", "/admin/v1/settings", node=node)["level"]
            for node in self.cluster.alive()]


@pytest.fixture
def fleet():
    """Founded by three nodes of the older program."""
    fleet = Fleet()
    with fleet.cluster.environment(fleet.variables), fleet.cluster:
        yield fleet


def raised(fleet):
    """All with the newer program, and at its level."""
    for node in range(3):
        fleet.renew(node)
    assert ok(fleet.cluster, "settings", "level", "4")["level"] == 4


def test_a_level_waits_for_the_last_old_program_and_outlives_the_leader(fleet):
    cluster = fleet.cluster
    assert fleet.levels() == [3, 3, 3]
    assert [node["newestLevel"] for node in ok(cluster, "status")] == [3, 3, 3]
    with Crowd(cluster):
        last = cluster.leader()
        for node in {0, 1, 2} - {last}:
            fleet.renew(node)
        known = sorted(node["newestLevel"] for node in ok(cluster, "status"))
        assert known[0] == 3 and known[1] == known[2] > 4
        # exctl asks first; the leader knows by itself, whoever leads.
        said = refused(cluster, "settings", "level", "4")
        assert f"node {last + 1} does not support behaviour version 4" in said
        said = refused(cluster, "settings", "level", "4", "--force")
        assert f"behaviour version 4 is refused: node {last + 1}" in said and "supports versions 1 to 3" in said
        ok(cluster, "leader", "transfer", "--to", str((last + 1) % 3 + 1))
        while cluster.leader() == last:
            time.sleep(0.05)
        said = refused(cluster, "settings", "level", "4", "--force")
        assert f"behaviour version 4 is refused: node {last + 1} supports versions 1 to 3" in said
        assert fleet.levels() == [3, 3, 3]

        fleet.renew(last, signal.SIGKILL)
        assert ok(cluster, "settings", "level", "4")["level"] == 4
        assert fleet.levels() == [4, 4, 4]
        leader = cluster.leader()
        cluster.kill(leader)
        cluster.leader()
        cluster.wait_ready()
        assert fleet.levels() == [4, 4]
        cluster.serve(leader)
        assert fleet.levels() == [4, 4, 4]
        assert "only be raised" in refused(cluster, "settings", "level", "3")


def test_an_older_program_refuses_a_state_of_a_newer_level(fleet):
    cluster = fleet.cluster
    raised(fleet)
    node = (cluster.leader() + 1) % 3
    # It writes its state out as it stops.
    cluster.kill(node, signal.SIGTERM)
    done = subprocess.run(
        cluster.arguments(node), env={**os.environ, **OLD}, stdin=subprocess.DEVNULL,
        capture_output=True, text=True, timeout=20)
    lines = (done.stderr + done.stdout).strip().splitlines()
    assert done.returncode == 1 and len(lines) == 1, lines
    assert "the state of this node is at behaviour version 4, but this binary supports only up to 3" in lines[0]
    # Nothing of it was thrown away.
    cluster.serve(node)
    assert "at behaviour version 4" not in cluster.log(node)
    assert fleet.levels() == [4, 4, 4]
    cluster.check_hashes()


def test_an_older_program_halts_at_a_newer_level_in_its_log(fleet):
    cluster = fleet.cluster
    raised(fleet)
    node = (cluster.leader() + 1) % 3
    # What it has in memory is lost: the level is in its log alone.
    cluster.kill(node)
    fleet.old.add(node)
    cluster.start(node)
    until(30, "it does not halt", lambda: "apply halted" in (cluster.status(node) or {"reason": ""})["reason"])
    state = cluster.told(node)
    assert "raises the behaviour version to 4, but this binary supports only up to 3" in state["reason"]
    assert not state["ready"]
    # The others go on, and nobody takes its state for wrong.
    cluster.admin("POST", "/admin/v1/accounts", {"name": "later", "permissions": []}, node=cluster.leader())
    assert cluster.metrics(node)["castle_ready"] == 0
    fleet.renew(node)
    assert fleet.levels() == [4, 4, 4]
    cluster.check_hashes()


def test_a_key_that_older_programs_cannot_read_waits_for_its_level(fleet):
    raised(fleet)
    cluster = fleet.cluster
    cluster.customer("anna")
    for node in range(3):
        url = f"http://127.0.0.1:{cluster.admin_ports[node]}"
        said = refused(cluster, "key", "create", "anna", "--label", "bot", urls=url)
        assert "this request needs behaviour version 5; run 'exctl settings behaviour 5'" in said, node
    assert len(ok(cluster, "key", "create", "anna")["secretKey"]) == 64
    assert ok(cluster, "settings", "behaviour", "5")["level"] == 5
    assert ok(cluster, "key", "create", "anna", "--label", "bot")["label"] == "bot"
    cluster.check_hashes()
