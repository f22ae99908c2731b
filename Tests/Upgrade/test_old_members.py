"""A cluster of the last release at an old behaviour version, with a member that is absent or too old."""

import pytest

from castle import until
from last_release import OLD_VERSION, old_cluster, support_minimum
from rolling import MINIMUM
from test_exctl import refused


@pytest.fixture
def fleet():
    with old_cluster(OLD_VERSION) as fleet:
        yield fleet


def test_a_cluster_that_skips_the_last_release_is_told_what_to_do(fleet):
    cluster = fleet.cluster
    anna = cluster.customer("anna", USDT=100)
    fleet.stop(0)
    fleet.old.remove(0)
    cluster.start(0)
    remedy = "must pass through 0.6, or stop all nodes first"
    for node in range(3):
        cluster.wait_log(node, remedy)
    assert remedy in refused(cluster, "health")
    assert cluster.admin("GET", "/admin/v1/settings", node=cluster.leader([1, 2]))["level"] == OLD_VERSION
    for node in 1, 2:
        fleet.stop(node)
    fleet.old.clear()
    cluster.serve(1)
    assert fleet.versions() == [MINIMUM] * 2
    # The member that was down returns with its old release.
    fleet.old.add(2)
    cluster.start(2)
    until(30, "no remedy", lambda: "node 3 supports behaviour versions up to 18" in refused(cluster, "health"))
    fleet.restart(2)
    assert anna.balances(2) == anna.balances(0)
    cluster.check_hashes()


def test_an_old_leader_that_waits_for_an_absent_member_hands_over(fleet):
    cluster = fleet.cluster
    support_minimum(fleet)
    for node in range(3):
        fleet.stop(node)
    # Node 1 has not heard from node 3 since its start, and leads because of its priority.
    cluster.start(0, **{"--priority": 200})
    cluster.serve(1, **{"--priority": 0})
    until(30, "node 1 does not lead", lambda: cluster.leader() == 0)
    fleet.stop(1)
    fleet.old.remove(1)
    cluster.serve(1, **{"--priority": 0})
    assert fleet.versions() == [MINIMUM] * 2
    cluster.serve(2)
    cluster.check_hashes()
