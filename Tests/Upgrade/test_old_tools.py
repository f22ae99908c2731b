"""The last release's exctl and excustody work until the behaviour version is raised, and are then told to upgrade."""

import pytest

import chain
from castle import BUILD
from last_release import RELEASE, old_cluster, old_exctl
from rolling import DAY, MINIMUM, NEWEST
from test_exctl import ok


@pytest.fixture
def fleet():
    with old_cluster(MINIMUM) as fleet:
        yield fleet


def test_a_connector_delays_the_raise_and_pays_once(fleet, monkeypatch):
    cluster = fleet.cluster
    monkeypatch.setattr(chain, "BUILD", RELEASE)
    with chain.Custody(cluster) as custody:
        fleet.upgrade()
        custody.fund("anna", "5")
        custody.in_mempool(custody.withdraw("anna", "1"))
        fleet.add_run_time(DAY)
        fleet.wait_for("a connector")
        custody.check()

        custody.in_mempool(custody.withdraw("anna", "1"))
        ok(cluster, "settings", "behaviour", str(NEWEST))
        custody.connector.wait_health(f"this excustody is too old for behaviour version {NEWEST}")
        custody.deposit("anna", "2")
        custody.withdraw("anna", "0.5")
        custody.node.mine(chain.CONFIRMATIONS)
        custody.connector.kill()
        monkeypatch.setattr(chain, "BUILD", BUILD)
        custody.connector.start()
        custody.check()


def test_a_backup_delays_the_raise_and_is_continued(fleet):
    cluster, backup = fleet.cluster, fleet.cluster.folder / "backup"
    fleet.upgrade()
    cluster.customer("anna", USDT=100)
    for words in ("status",), ("health",), ("backup", "once", "--to", backup), ("snapshot", "verify", backup):
        code, said = old_exctl(cluster, *words)
        assert code == 0, said
    fleet.add_run_time(DAY)
    fleet.wait_for("a backup")

    code, said = old_exctl(cluster, "settings", "behaviour", str(NEWEST))
    assert code == 0, said
    fleet.wait_version(NEWEST)
    code, said = old_exctl(cluster, "backup", "once", "--to", backup)
    assert code == 1 and f"this exctl is too old for behaviour version {NEWEST}" in said
    ok(cluster, "backup", "once", "--to", backup)
    ok(cluster, "snapshot", "verify", backup)
