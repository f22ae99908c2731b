"""The stored data that exists since release 0.4: passkeys, countdowns, branding, continuous backups and exchange ids.

Not here: the recorded responses, including those from history in a bucket (test_stored).
"""

import re

import pytest

from castle import exchange, flip, until
from comparison import assert_none, differences
from release import DAY, FRESH_NODE, RELEASES_SINCE_0_4

pytestmark = pytest.mark.parametrize("release", RELEASES_SINCE_0_4, indirect=True)

# The options with which the stored backups were made. Others would take a new snapshot, or delete the old ones.
SCHEDULE = ("--every", "3650d", "--keep", "7300d")


def test_stored_passkeys_log_in_and_approve(release):
    release.start(seconds_later=1)
    assert release.log_in_with("Schlüssel", uses=-1) == "passkey", "a copy whose counter is behind logged in"
    # A login between the two failures prevents a lockout.
    assert release.log_in_with("Schlüssel") is None
    assert release.log_in_with("removed", node=1) == "wrong"
    for name in ("phone", "laptop"):
        assert release.log_in_with(name, node=2) is None, name

    key, port = release.expected["keys"]["proposed"], release.cluster.admin_ports[0]
    path, auditor = f"proposals/{key['proposal']}/approve", release.names.auditor
    headers = release.signed("console", release.send(auditor, "POST", path, {})[1]["passkey"], port)
    headers["Authorization"] = f"Bearer {release.tokens[auditor]}"
    status, _, answer = exchange(port, "POST", f"/admin/v1/{path}", b"{}", headers)
    assert status == 200, answer
    assert release.cluster.call("GET", "/api/v3/account", "proposed").get("uid") == key["accountId"]


def test_stored_countdowns_run_on_and_cancel_their_orders(release):
    cluster = release.cluster

    def states():
        return [cluster.call("GET", "/api/v3/order", who, symbol="SOLEUR", origClientOrderId="watched").get("status")
                for who in ("guarded", "timed")]

    release.start(seconds_later=1)
    assert states() == ["NEW", "NEW"]
    # The first countdown is a FIX session's, and the second an account's.
    for seconds, wanted in ((200, ["CANCELED", "NEW"]), (10 * DAY, ["CANCELED", "CANCELED"])):
        cluster.clock.move(seconds)
        until(30, lambda: str(states()), lambda wanted=wanted: states() == wanted)


def test_the_branding_is_shown_and_a_damaged_proof_is_not(release):
    release.start(1, 2)
    cluster = release.cluster

    def get(path):
        return exchange(cluster.client_ports[0], "GET", path, headers={"Accept-Language": "fr"})[2]

    assert_none(differences(get("/castle/v1/web"), release.expected["site"], "site"))
    assert get("/web/logo.png") == (release.folder / "branding" / "logo.png").read_bytes()
    page = get("/").decode()
    files = page + "".join(str(get(path)) for path in re.findall(r'(?:href|src)="(/web/[^"]+)"', page))
    for text in ("<title>Börse am Fluss", "#0b5e6e", "#7fd6e6", 'r="4"', "Entrer ici", "Prendre {asset}"):
        assert text in files, text

    assert "code" not in cluster.call("GET", "/castle/v1/reserves/proof", "taker")
    flip(release.folder / "reserves.proof", 0, 1)
    assert cluster.call("GET", "/castle/v1/reserves/proof", "taker").get("code") == -1001


def test_the_stored_backup_continues_without_a_gap(release):
    cluster = release.cluster
    release.start()
    assert cluster.ctl("status")[0]["exchangeId"] == release.expected["exchangeId"]
    for port in cluster.admin_ports:
        assert re.search(rb"^castle_archived_index [1-9]", exchange(port, "GET", "/metrics")[2], re.M)
    release.log_in(release.names.admin)
    cluster.run("backup", "once", "--to", "backups", *SCHEDULE)
    verified = cluster.ctl("snapshot", "verify", "backups")
    assert last_index(verified) > release.expected["stateHash"]["index"]


def last_index(verified):
    point, = verified["restorable"]
    return point["index"]


def test_a_cluster_with_a_random_id_keeps_it_and_restores(release):
    cluster, fresh = release.cluster, release.expected["fresh"]

    def check_answers():
        questions = (
            ("account", {}), ("allOrders", {"symbol": "BTCUSDT", "orderId": 1}),
            ("myTrades", {"symbol": "BTCUSDT", "fromId": 1}))
        found = [cluster.call("GET", f"/api/v3/{path}", "fresh", **parameters) for path, parameters in questions]
        assert_none(differences(found, fresh["answers"], "second cluster"))

    assert_none(differences(cluster.ctl("snapshot", "verify", "fresh-backups"), fresh["backup"], "backup"))
    cluster.join(FRESH_NODE)
    release.start(FRESH_NODE)
    assert cluster.ctl("status")[0]["exchangeId"] == fresh["exchangeId"]
    check_answers()
    cluster.run("backup", "once", "--to", "fresh-backups", *SCHEDULE)
    assert last_index(cluster.ctl("snapshot", "verify", "fresh-backups")) > last_index(fresh["backup"])
    cluster.stop()
    restored = release.restore("fresh-backups", "--to-index", str(fresh["stateHash"]["index"]))
    assert fresh["stateHash"]["value"] in restored
    check_answers()
