"""An archived log replays to the state hashes of its release, and a restored cluster continues from any such point.

Not here: restoring snapshots, and the users of a restored backup (test_stored).
"""

from decimal import Decimal

import pytest

from comparison import api_differences, assert_none, differences, prefix_differences, restored_differences, wait_for
from release import SECOND_CLUSTER, each_release_with
from stored_holds import check_holds


@each_release_with("replay points")
def test_a_stored_backup_replays_to_every_recorded_hash(release):
    expected = release.expected
    *earlier, last = expected["stateHashes"]
    points = [*(("backups", point) for point in earlier), ("restored-backups", expected["restored"]["stateHash"])]
    # The first point that differs names the rules that have changed.
    for source, point in points:
        assert point["value"] in release.write_restored(source, "--to-index", str(point["index"])), point["name"]
    assert last["value"] in release.restore("backups", "--to-index", str(last["index"]))
    assert_none(restored_differences(release, expected["answers"]))
    check_holds(release)


@pytest.mark.parametrize("base", ["STOPS", "CALL"])
@each_release_with("unfinished work")
def test_work_that_spans_log_entries_finishes_with_the_recorded_balances(release, base):
    """The point is in the middle of 2,600 triggered stops with a waiting taker, or of a large auction."""
    work = release.expected["unfinished"][base]
    seconds_later = work["time"] // 10**6 + 1 - release.expected["ended"] // 1000
    # The hash proves that the rows of the unfinished work are those that the release wrote.
    assert work["value"] in release.restore("backups", "--to-index", str(work["index"]), seconds_later=seconds_later)
    wait_for(
        lambda: [release.free(who, base) for who in ("bidder", "seller", "trader-1")],
        [Decimal(str(amount)) for amount in work["holdings"]])


@each_release_with("successor")
def test_a_restored_cluster_keeps_its_ids_and_its_holds(release):
    cluster, recorded = release.cluster, release.expected["restored"]
    cluster.join(SECOND_CLUSTER)
    release.start(SECOND_CLUSTER, members=[SECOND_CLUSTER, *release.nodes])
    facts = dict(recorded["facts"])
    assert_none(api_differences(release, facts.pop("answers")))
    found = {
        "restore": release.admin("token", "GET", "restore"),
        "exchangeId": release.admin("token", "GET", "status")["exchangeId"],
        "deposits": release.admin("hot-1", "GET", "custody/deposits?network=BTC"),
        "account": cluster.ctl("account", "show", "newcomer")}
    assert_none(differences(found, facts, "restored cluster"))
    events = cluster.run("events", "tail", "--from", recorded["events"][0]["sequence"], "--once")
    assert_none(prefix_differences(events, recorded["events"], "events"))

    def held_deposit():
        listed = release.admin("token", "GET", f"deposits?account={release.users['secure']['account']}")["deposits"]
        return [one["state"] for one in listed if one["txId"] == "tx-held"]

    cluster.ctl("restore", "confirm", "network", "BTC")
    wait_for(held_deposit, ["credited"])

    # The exporter has met the restore, and waits for an operator.
    done, delivered = release.export_webhooks(SECOND_CLUSTER)
    assert (done.returncode, delivered) == (1, [])
    assert "--continue-after-restore" in done.stderr
