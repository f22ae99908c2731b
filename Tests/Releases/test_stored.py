"""The current binaries must open the data of every release, return the recorded responses, and continue from there.

Each folder beside this file holds the data directories of one release and the responses that the release gave.
Not here: continuing to use a particular feature (the other test_stored files).
"""

import csv
import re

import pytest

from browser import Browser
from castle import exchange, until
from comparison import (
    JUMPED_ID, assert_none, differences, event_differences, prefix_differences, response_differences,
    restored_differences)
from contract import is_ready
from release import ARCHIVE, DAY, FEATURES, HOUR, MINIMUM_VERSION, RELEASES, each_release_with
from stored_holds import check_holds
from stored_markets import wait_for_end_of_halt

# The symbol, price and quantity of buy orders that rest in the stored books.
BIDS = [("BTCUSDT", "50000", "0.001"), ("SOLUSDT", "140", "1")]


def stores(release):
    """Lists the state stores of each node, and the directories that it has set aside as damaged."""
    return {
        node: sorted(
            path.name for path in (release.folder / f"node{node}").iterdir()
            if path.name.startswith("state") or "damaged" in path.name)
        for node in release.nodes}


def start_with_an_absent_member(release, seconds_later):
    """Two nodes raise the behaviour version without an operator, and serve. The third then joins them."""
    cluster, (*present, absent) = release.cluster, release.nodes
    release.prepare(seconds_later)
    cluster.start(*present, members=release.nodes)
    for node, port in zip(present, cluster.admin_ports, strict=True):
        until(60, (release.folder / f"node{node}.log").read_text, lambda: is_ready(port))
        assert exchange(cluster.ports[node][0], "GET", "/api/v3/depth?symbol=BTCUSDT")[0] == 200
    assert release.admin("token", "GET", "status")["level"] == MINIMUM_VERSION
    cluster.start(absent, members=release.nodes)
    cluster.wait()
    assert [status["level"] for status in cluster.ctl("status")] == [MINIMUM_VERSION] * 3


def check_logins(release):
    """Logs in the users who must be able to, and checks that the others cannot."""
    cluster, names = release.cluster, release.names
    operators = [who for who, user in release.users.items() if "roles" in user]
    for who in (*operators, names.with_factor, names.without_factor):
        release.log_in(who)
    if release.has("passkeys"):
        assert release.log_in_with("phone", node=1) is None
    for who in sorted({page["as"] for page in release.expected["pages"]} - release.browsers.keys()):
        release.log_in(who)
    if release.has("required logins"):
        assert cluster.exctl("account", "list").returncode == 1, "the admin token has regained its rights"
    wrong_password = {**release.credentials(names.without_factor), "password": "not the password at all"}
    for body in (wrong_password, *map(release.credentials, (names.erased, *names.locked))):
        assert Browser(cluster).refusal("POST", "login", body), body["name"]


def log_differences(release):
    """Compares the audit log and the events, and verifies that the audit log continues its hash chain."""
    cluster, expected = release.cluster, release.expected
    release.use_exctl_as(release.names.auditor)
    audit = cluster.run("audit", "export")
    (cluster.folder / "audit.jsonl").write_text(audit, encoding="utf-8")
    cluster.run("audit", "verify", "audit.jsonl")
    wrong = prefix_differences(audit, expected["trail"], "audit log")
    # In the data since release 0.3, node 4 keeps events for only one day.
    for node in (1, 2):
        events = cluster.run("events", "tail", "--from", "oldest", "--once", node=node)
        wrong += event_differences(events, expected, f"node {node}: events")
    return wrong


def check_webhooks_resume(release):
    done, delivered = release.export_webhooks(node=1)
    assert done.returncode == 0, done.stderr
    events = [event for event in release.expected["events"] if event["type"].startswith("customer")]
    assert_none(differences(delivered, events[release.expected["delivered"]:], "webhooks"))


def check_order_ids_continue(release):
    recorded = [
        order for question in release.expected["answers"]
        if question["path"] in ("/api/v3/allOrders", "/api/v3/openOrders") for order in question["answer"]]
    # Both keys belong to one account. The signer's is an Ed25519 key.
    who = "signer" if "signer" in release.expected["keys"] else "maker"
    for symbol, price, quantity in BIDS if release.has("batches") else BIDS[:1]:
        order = release.cluster.call(
            "POST", "/api/v3/order", who, symbol=symbol, side="BUY", type="LIMIT", timeInForce="GTC", price=price,
            quantity=quantity)
        assert order.get("orderId") == max(one["orderId"] for one in recorded if one["symbol"] == symbol) + 1, order


@pytest.mark.parametrize(("release", "seconds_later"), [
    *(pytest.param(name, HOUR, id=name) for name in RELEASES),
    # By then, sessions, closed order ids and fee volumes have expired.
    *(pytest.param(name, 400 * DAY, id=f"{name}-after-400-days") for name in FEATURES["expiry"]),
], indirect=["release"])
def test_stored_data_answers_as_its_release_did(release, seconds_later):
    cluster, expected = release.cluster, release.expected
    own_stores = stores(release)
    for node in release.nodes:
        cluster.run("log", "verify", f"node{node}")
        cluster.run("snapshot", "verify", f"node{node}")
    start_with_an_absent_member(release, seconds_later)

    hashes = {entry["index"]: entry["stateHash"] for entry in cluster.ctl("status")[0]["hashes"]}
    recorded = expected["stateHash"]
    assert hashes.get(recorded["index"]) == recorded["value"]
    if release.users:
        check_logins(release)
    assert_none(response_differences(release, expected))
    if release.has("bucket"):
        metrics = exchange(cluster.admin_ports[0], "GET", "/metrics")[2]
        assert re.search(rb"^castle_history_fetches_total [1-9]", metrics, re.M), "no query has read the bucket"
    if release.users:
        assert_none(log_differences(release))
    if release.has("webhooks"):
        check_webhooks_resume(release)

    check_order_ids_continue(release)
    if "connector" in expected:
        sent = next(one for one in expected["connector"]["withdrawals"] if one["state"] == "sent")
        assert release.admin("connector", "POST", "withdrawals/confirm", {"id": sent["id"]})["state"] == "confirmed"
    if release.users:
        user = release.users[release.names.with_factor]
        assert Browser(cluster).login(user["name"], user["password"], code=user["recoveryCodes"][0])["account"]
        release.use_exctl_as(release.names.admin)
    assert cluster.ctl("verify", "--history")["equal"] is True
    # A node that cannot read its store fetches a peer's, which would hide the fault.
    assert stores(release) == own_stores
    cluster.stop()


@pytest.mark.parametrize("release", RELEASES, indirect=True)
def test_a_stored_snapshot_begins_a_cluster_that_trades_and_holds_its_funds(release):
    cluster, expected = release.cluster, release.expected
    snapshot = expected["snapshot"]
    listed = {one["directory"]: one for one in cluster.ctl("snapshot", "status", "node1")}
    assert_none(differences(listed.get(snapshot["directory"]), snapshot, "snapshot"))
    release.restore(snapshot["directory"])
    if release.has("auctions"):
        # This snapshot was taken after the responses were recorded, during a volatility halt.
        assert_none(restored_differences(release, expected["answers"]))
        wait_for_end_of_halt(cluster)

    def trades():
        return cluster.call("GET", "/api/v3/historicalTrades", symbol="ETHUSDT", fromId=1, limit=1000)

    # The trades before the snapshot are there, and the next one skips the ids that may be lost.
    before = trades()
    recorded = next(
        question["answer"] for question in expected["answers"]
        if question["path"] == "/api/v3/historicalTrades" and question["parameters"]["symbol"] == "ETHUSDT")
    shared = before[recorded[0]["id"] - 1:]
    assert shared and differences(shared, recorded[:len(shared)]) == []
    order = cluster.call(
        "POST", "/api/v3/order", "taker", symbol="ETHUSDT", side="SELL", type="MARKET", quantity="0.1")
    assert order["status"] == "FILLED", order
    assert trades()[len(before)]["id"] > JUMPED_ID
    check_holds(release)


@each_release_with("reports")
def test_a_stored_snapshot_yields_the_recorded_accounting_reports(release):
    expected = release.expected
    release.serve_bucket()
    for report, options in (("balances", ()), ("journal", ("--from", "2020-01-01"))):
        file = release.folder / f"{report}.csv"
        release.cluster.run(
            "report", report, *options, *(ARCHIVE if release.has("bucket") else ()),
            "--snapshot", expected["snapshot"]["directory"], "--file", file.name)
        found = file.read_text(encoding="utf-8").splitlines()
        if "reports" in expected:
            assert_none(differences(list(csv.DictReader(found)), expected["reports"][report], report))
            continue
        lines = expected["accounting"][report]
        if report == "journal":
            # Release 0.6 has added the last column.
            lines = [f"{lines[0]},corrects", *(f"{line}," for line in lines[1:])]
        assert found == lines


@pytest.mark.parametrize("release", RELEASES, indirect=True)
def test_a_stored_snapshot_that_is_restored_closed_keeps_customers_out(release):
    cluster = release.cluster
    release.restore(release.expected["snapshot"]["directory"], "--closed")
    assert {"access", "manual", "open"} <= {one["step"] for one in cluster.ctl("restore", "status")["steps"]}
    assert cluster.call("GET", "/api/v3/account", "taker").get("code") == -1001
    assert cluster.ctl("verify")["index"] > cluster.ctl("restore", "status")["lastIndex"]


@pytest.mark.parametrize("point", ["stateHash", "beforeErasure"])
@each_release_with("erasure in the backup")
def test_a_stored_backup_restores_to_the_recorded_state(release, point):
    cluster, expected, names = release.cluster, release.expected, release.names
    assert_none(differences(cluster.ctl("snapshot", "verify", "backups"), expected["backup"], "backup"))
    assert expected[point]["value"] in release.restore("backups", "--to-index", str(expected[point]["index"]))
    if point == "stateHash":
        assert_none(restored_differences(release, expected["answers"]))
        if release.has("auctions"):
            wait_for_end_of_halt(cluster)
    check_holds(release)
    release.log_in(names.with_factor)
    release.log_in(names.admin)
    release.use_exctl_as(names.admin)
    assert cluster.exctl("person", "show", release.users[names.with_factor]["name"]).returncode == 0
    erased = cluster.exctl("person", "show", release.users[names.erased]["name"])
    assert erased.returncode == 1, "an erased user is back"
