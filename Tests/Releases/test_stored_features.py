"""Stored passkeys, transfers, corrections, countdowns, branding, backups and exchange ids stay usable.

Not here: the recorded responses, including those from history in a bucket (test_stored).
"""

import json
import re
from decimal import Decimal

from browser import Browser
from castle import exchange, flip, until
from comparison import assert_none, differences
from release import DAY, SECOND_CLUSTER, TREASURER, each_release_with
from stored_markets import check_resting_stop
from test_passkeys import challenge

# The options with which the stored backups were made. Others would take a new snapshot, or delete the old ones.
SCHEDULE = ("--every", "3650d", "--keep", "7300d")


@each_release_with("passkeys")
def test_stored_passkeys_log_in_and_approve(release):
    release.start(seconds_later=1)
    assert release.log_in_with("Schlüssel", uses=-1) == "passkey", "a copy whose counter is behind logged in"
    # A login between the two failures prevents a lockout.
    assert release.log_in_with("Schlüssel") is None
    assert release.log_in_with("removed", node=1) == "wrong"
    for name in ("phone", "laptop"):
        assert release.log_in_with(name, node=2) is None, name

    if release.has("verified passkeys"):
        check_user_verification(release)
    if release.has("proposed key"):
        key = release.expected["keys"]["proposed"]
        release.approve_with_passkey(key["proposal"])
        assert release.cluster.call("GET", "/api/v3/account", "proposed").get("uid") == key["accountId"]


def check_user_verification(release):
    """A touch suffices only for a passkey that has never verified its user."""
    browser, body = release.browsers["keyed"], {"password": release.users["keyed"]["password"]}
    browser.send("GET", "me")
    for name, key in (("phone", "error.passkeyUnverified"), ("token", "error.passkeyUnverified"), ("laptop", None)):
        options = challenge(browser, "passkeys/start", body)
        headers = release.signed(name, options, release.expected["ports"][0], may_verify=False)
        status, _, text = browser.raw("POST", "/castle/v1/passkeys/start", body, headers=headers)
        assert (status == 200, json.loads(text).get("key")) == (key is None, key), name


@each_release_with("bank transfers")
def test_stored_transfers_are_credited_once(release):
    release.start(seconds_later=1)
    before = release.free("secure", "CHF")
    release.approve_with_passkey(release.expected["proposal"])

    def book(transaction):
        return release.admin(TREASURER, "POST", "deposits/bank", {
            "asset": "CHF", "network": "SEPA", "amount": "5000.55", "txId": transaction,
            "reference": release.users["secure"]["reference"]}, with_code=True)

    # Behaviour version 18 stored the id 2027/tx-0001 in a shortened form, so the full one is held as similar.
    assert book("2027TX0001")["repeated"] is True
    release.approve_with_passkey(book("2027/tx-0001")["proposal"], uses=2)
    held = release.admin(TREASURER, "GET", "deposits?review=held")["deposits"]
    assert [one["state"] for one in held if one["txId"] == "2027/tx-0001"] == ["pending"]
    assert release.free("secure", "CHF") == before + Decimal("77.07")

    release.set_level("waiting", 2)
    assert release.free("waiting", "CHF") == Decimal("250.05")

    repeated = release.cluster.call(
        "POST", "/sapi/v1/sub-account/universalTransfer", "main", toEmail="branch", fromAccountType="SPOT",
        toAccountType="SPOT", asset="USDT", amount="12.5", clientTranId="once")
    assert_none(differences(repeated, release.expected["transfer"], "transfer"))
    assert release.free("main", "USDT") == Decimal("87.5")
    assert release.cluster.ctl("verify")["equal"] is True


def check_corrections(release):
    """Of the corrected deposit of 500, the correction `moved` took 300 and a recall took 150."""
    recorded = release.expected["correction"]

    def correct(name, amount):
        return release.send("token", "POST", "corrections", {
            "id": name, "corrects": recorded["original"], "asset": "CHF", "amount": amount, "to": recorded["to"]})[1]

    assert correct("moved", "300").get("repeated") is True
    assert correct("more", "50.01").get("code") == "exceeds"


def check_bank_ids(release):
    def book(transaction, amount):
        return release.admin("token", "POST", "deposits/bank", {
            "asset": "CHF", "network": "SEPA", "amount": amount, "txId": transaction,
            "account": release.users["payer"]["account"]})

    assert book("1/71", "100").get("repeated") is True
    # Behaviour version 19 stored this id in a shortened form, so the full one is held as similar.
    assert book("2027/tx-19", "19")["state"] == "pending"


def check_recovered_account(release):
    cluster, user = release.cluster, release.users["stolen"]
    assert cluster.ctl("person", "show", user["name"])["account"] == user["account"]
    assert Browser(cluster).refusal("POST", "login", release.credentials("stolen")) == "wrong"
    assert "code" in cluster.call("GET", "/api/v3/account", "stolen"), "the thief's API key works"


def check_repeated_replacement(release):
    """The new order has kept the client order ID of the old one, and must survive a second copy of the request."""
    repeated = release.cluster.call(
        "POST", "/api/v3/order/cancelReplace", "bidder", symbol="OPENUSDT", side="BUY", type="LIMIT_MAKER", quantity=1,
        price=50, cancelOrderId=release.expected["replaced"], cancelReplaceMode="STOP_ON_FAILURE",
        newClientOrderId="kept")
    assert repeated.get("code") == -2022, repeated


@each_release_with("support")
def test_stored_corrections_recoveries_and_replacements_take_effect_once(release):
    release.start()
    for check in (
            check_corrections, check_bank_ids, check_recovered_account, check_repeated_replacement, check_resting_stop):
        check(release)
    assert release.cluster.ctl("verify")["equal"] is True


@each_release_with("countdowns")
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


@each_release_with("branding and proof")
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


@each_release_with("continuous backup")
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


@each_release_with("random id")
def test_a_cluster_with_a_random_id_keeps_it_and_restores(release):
    cluster, fresh = release.cluster, release.expected["fresh"]

    def check_answers():
        questions = (
            ("account", {}), ("allOrders", {"symbol": "BTCUSDT", "orderId": 1}),
            ("myTrades", {"symbol": "BTCUSDT", "fromId": 1}))
        found = [cluster.call("GET", f"/api/v3/{path}", "fresh", **parameters) for path, parameters in questions]
        assert_none(differences(found, fresh["answers"], "second cluster"))

    assert_none(differences(cluster.ctl("snapshot", "verify", "fresh-backups"), fresh["backup"], "backup"))
    cluster.join(SECOND_CLUSTER)
    release.start(SECOND_CLUSTER)
    assert cluster.ctl("status")[0]["exchangeId"] == fresh["exchangeId"]
    check_answers()
    cluster.run("backup", "once", "--to", "fresh-backups", *SCHEDULE)
    assert last_index(cluster.ctl("snapshot", "verify", "fresh-backups")) > last_index(fresh["backup"])
    cluster.stop()
    restored = release.restore("fresh-backups", "--to-index", str(fresh["stateHash"]["index"]))
    assert fresh["stateHash"]["value"] in restored
    check_answers()
    assert cluster.ctl("restore", "status")["restored"] is True
