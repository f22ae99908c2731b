"""The behaviour version rises on real nodes, by itself or on request, and never beyond what a member supports."""

import contextlib
import http.client
import json
import os
import signal
import subprocess

import pytest

from castle import until
from rolling import DAY, MINIMUM, NEWEST, Fleet
from test_exctl import DONE, exctl, ok, refused
from test_handover import Crowd

RAISE = "settings", "behaviour", str(NEWEST)
# A fresh run time, allowing for a slow test.
A_DAY = range(DAY - 600, DAY + 1)


@pytest.fixture
def fleet():
    fleet = Fleet()
    with fleet.cluster:
        yield fleet


def raised(fleet):
    fleet.upgrade()
    assert ok(fleet.cluster, *RAISE)["level"] == NEWEST
    fleet.wait_version(NEWEST)


def call(cluster, agent, method, path, body=None, token=None, source="127.0.0.1"):
    link = http.client.HTTPConnection("127.0.0.1", cluster.admin_ports[0], timeout=30, source_address=(source, 0))
    with contextlib.closing(link):
        headers = {"Authorization": f"Bearer {token or cluster.token}", "User-Agent": agent}
        link.request(method, f"/admin/v1/{path}", body, headers)
        response = link.getresponse()
        return response.status, json.load(response)


def test_the_version_rises_when_every_voter_has_run_for_a_day(fleet):
    cluster = fleet.cluster
    with Crowd(cluster) as crowd:
        for node in 0, 1:
            fleet.restart(node)
        fleet.add_run_time(7 * DAY, 0, 1)
        fleet.wait_for("node 3, which runs an earlier release")
        shown = exctl(cluster, "status")[1]
        assert f"a rollback is still possible: behaviour version {NEWEST} waits for node 3" in shown
        assert "have run for 24 hours" in shown
        code, out, _ = exctl(cluster, "health")
        assert code == DONE
        assert f"warning: nodes 1, 2: behaviour version {NEWEST} has been pending for over a week" in out
        assert cluster.metrics(0)["castle_raise_pending_seconds"] >= 7 * DAY

        fleet.restart(2)
        fleet.wait_for(seconds_left=A_DAY)
        fleet.add_run_time(DAY - 3600, 2)
        # A restart keeps the run time, and a rollback discards it.
        fleet.restart(2)
        fleet.wait_for(seconds_left=range(3000, 3600))
        assert "the rollback ends in " in exctl(cluster, "status")[1]
        fleet.restart(2, is_old=True)
        fleet.restart(2)
        fleet.wait_for(seconds_left=A_DAY)

        fleet.stop(0)
        fleet.add_run_time(DAY, 2)
        fleet.wait_for("node 1, which is absent")
        cluster.serve(0)
        fleet.wait_version(NEWEST)
        crowd.goes_on(100)
    assert crowd.troubles() == []
    for node in range(3):
        assert cluster.told(node)["raise"] is None
        metrics = cluster.metrics(node)
        assert (metrics["castle_behaviour_version"], metrics["castle_raise_pending_seconds"]) == (NEWEST, 0)
    assert "warning" not in exctl(cluster, "health")[1]


def test_the_raise_waits_for_the_tools_that_it_cuts_off(fleet):
    cluster = fleet.cluster
    fleet.upgrade()
    backup, connector = ("exctl", "POST", "snapshots", b"{}"), ("excustody", "GET", "status")
    # Neither a stranger nor another command of an old exctl counts.
    assert call(cluster, *connector, token="x" * 32)[0] == 401
    assert call(cluster, "exctl", "GET", "status")[0] == 200
    # The last release's exctl has its own path for the raise, which no other client gets.
    same = json.dumps({"level": MINIMUM})
    assert [call(cluster, agent, "POST", "level", same)[0] for agent in ("exctl", "curl")] == [200, 404]
    fleet.wait_for(seconds_left=A_DAY)
    fleet.add_run_time(DAY - 1800)
    assert [call(cluster, *request)[0] for request in (backup, connector)] == [200, 200]
    # A connector from before the last release takes no lease, and cannot write.
    status, answer = call(cluster, "excustody", "POST", "custody/deposits", b"{}")
    assert status == 426 and f"this excustody is too old for behaviour version {MINIMUM}" in answer["error"]
    assert "the connector at 127.0.0.1 runs an earlier release" in cluster.log(0)
    fleet.restart(0)
    fleet.add_run_time(1800)
    fleet.wait_for("a backup", "a connector")
    # An upgraded backup ends the wait early only if it has the old one's address.
    assert call(cluster, *backup, source="127.0.0.2")[0] == 200
    current = "exctl/" + cluster.told(0)["version"], *backup[1:]
    assert call(cluster, *current)[0] == 200
    fleet.add_run_time(3600)
    fleet.wait_for("a backup")
    assert call(cluster, *current, source="127.0.0.2")[0] == 200
    fleet.add_run_time(300)
    fleet.wait_version(NEWEST)
    for request in backup, connector:
        status, answer = call(cluster, *request)
        assert status == 426 and f"this {request[0]} is too old for behaviour version {NEWEST}" in answer["error"]
    assert call(cluster, "exctl", "GET", "status")[0] == 200


def test_an_operator_raises_the_version_sooner_but_not_past_an_old_node(fleet):
    cluster = fleet.cluster
    assert [node["newestLevel"] for node in ok(cluster, "status")] == [MINIMUM] * 3
    with Crowd(cluster):
        for node in 0, 1:
            fleet.restart(node)
        assert f"node 3 does not support behaviour version {NEWEST}" in refused(cluster, *RAISE)
        for leader in 2, 0:
            if cluster.leader() != leader:
                ok(cluster, "leader", "transfer", "--to", str(leader + 1))
            until(30, "no transfer", lambda leader=leader: cluster.leader() == leader)
            said = refused(cluster, *RAISE, "--force")
            assert f"behaviour version {NEWEST} is refused: node 3" in said and f"versions 1 to {MINIMUM}" in said
        assert fleet.versions() == [MINIMUM] * 3

        fleet.restart(2, how=signal.SIGKILL)
        assert ok(cluster, *RAISE)["level"] == NEWEST
        fleet.restart(cluster.leader(), how=signal.SIGKILL)
        assert fleet.versions() == [NEWEST] * 3
        assert "only be raised" in refused(cluster, "settings", "behaviour", str(MINIMUM))


def test_an_older_program_refuses_a_state_of_a_newer_version(fleet):
    cluster = fleet.cluster
    raised(fleet)
    node = (cluster.leader() + 1) % 3
    # It writes its state out as it stops.
    fleet.stop(node)
    done = subprocess.run(
        cluster.arguments(node), env={**os.environ, "EXNODE_DRILL_NEWEST_LEVEL": str(MINIMUM)},
        stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=20)
    lines = (done.stderr + done.stdout).strip().splitlines()
    assert done.returncode == 1 and len(lines) == 1, lines
    assert f"this node is at behaviour version {NEWEST}, but this binary supports only up to {MINIMUM}" in lines[0]
    # Nothing of it was thrown away.
    cluster.serve(node)
    assert f"at behaviour version {NEWEST}" not in cluster.log(node)
    assert fleet.versions() == [NEWEST] * 3
    cluster.check_hashes()


def test_an_older_program_halts_at_a_newer_version_in_its_log(fleet):
    cluster = fleet.cluster
    raised(fleet)
    node = (cluster.leader() + 1) % 3
    # What it has in memory is lost: the version is in its log alone.
    cluster.kill(node)
    fleet.old.add(node)
    cluster.start(node)
    until(30, "it does not halt", lambda: "apply halted" in (cluster.status(node) or {"reason": ""})["reason"])
    state = cluster.told(node)
    assert f"raises the behaviour version to {NEWEST}, but this binary supports only up to {MINIMUM}" in state["reason"]
    assert not state["ready"]
    # The others go on, and nobody takes its state for wrong.
    cluster.admin("POST", "/admin/v1/accounts", {"name": "later", "permissions": []}, node=cluster.leader())
    assert cluster.metrics(node)["castle_ready"] == 0
    fleet.restart(node)
    assert fleet.versions() == [NEWEST] * 3
    cluster.check_hashes()
