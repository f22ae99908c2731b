"""State that Castle keeps for only a minute, a day or a month must survive an upgrade, too.

The nodes start with their clocks set back to the moment at which the data was recorded.
"""

import json

from browser import PASSWORD, Browser
from castle import exchange
from comparison import assert_none, differences, response_differences
from release import TREASURER, each_release_with
from rolling import NEWEST
from stored_markets import check_changed_markets, check_halts, check_protected_halt, check_schedules, place

DUPLICATE_ORDER = -2010


def check_retries(release):
    """A request that is repeated byte for byte gets its stored response, on every node."""
    cluster, wrong = release.cluster, []
    for request in release.expected["outcomes"]:
        method, target = request.get("method", "POST"), f"{request['path']}?{request['query']}"
        headers = {"X-MBX-APIKEY": cluster.customers[request["as"]].key}
        for node, port in zip(release.nodes, cluster.client_ports, strict=True):
            found = exchange(port, method, target, headers=headers)[2]
            wrong += differences(found, request["answer"], f"node {node}: retry of {request['path']}")
    assert_none(wrong)


def check_sessions_and_fee_tiers(release):
    """Nobody logs in, so the requests use the stored cookies and tokens."""
    for who, cookies in release.expected.get("cookies", {}).items():
        release.browsers[who] = Browser(release.cluster)
        release.browsers[who].cookies = dict(cookies)
    assert_none(response_differences(release, release.expected["recent"]))


def check_lease(release):
    """The stored lease keeps a second process off its network."""
    second = {"network": "BTC", "holder": "first", "process": 2, "seconds": 60}
    assert release.send("hot-1", "POST", "custody/lease", second)[1].get("code") == "lease"


def check_closed_order_ids(release):
    def place(name):
        return release.cluster.call(
            "POST", "/api/v3/order", "maker", symbol="SOLUSDT", side="BUY", type="LIMIT_MAKER", price="140",
            quantity="1", newClientOrderId=name)

    # These orders closed on the last day. Their ids are stored in a full block or in the chunks that follow it.
    for name in (*(f"late{batch}-7" for batch in range(15)), "late14-19"):
        assert place(name).get("code") == DUPLICATE_ORDER, name
    # These closed two days earlier.
    for name in ("replaced-1", "early0-0"):
        assert place(name).get("clientOrderId") == name


def check_rebate(release):
    """A stored resting order earns the rebate that applied when it was placed."""
    cluster = release.cluster
    order = cluster.call("POST", "/api/v3/order", "taker", symbol="SOLUSDT", side="BUY", type="MARKET", quantity="1")
    trade, = cluster.call("GET", "/api/v3/myTrades", "maker", symbol="SOLUSDT", limit=1)
    assert trade["id"] == order["fills"][-1]["tradeId"]
    assert (trade["commission"], trade["commissionAsset"]) == ("-0.00010000", "SOL")


def check_open_proposal(release):
    """The API key in the stored proposal works once a second operator has approved it."""
    key = release.expected["keys"]["proposed"]
    release.admin(release.names.auditor, "POST", f"proposals/{key['proposal']}/approve", {}, with_code=True)
    assert release.cluster.call("GET", "/api/v3/account", "proposed").get("uid") == key["accountId"]


def check_links(release):
    links = release.expected["links"]
    found = release.admin("identity", "POST", "verification", {"token": links["verification"]})
    assert (found["person"], found["level"]) == (release.users["waiting"]["person"], 1)
    release.admin(release.names.admin, "POST", f"people/{TREASURER}/lock", {}, with_code=True)
    for name, key in (("revoked", "error.linkRevoked"), ("valid", None), ("issuerLeaves", "error.linkRevoked")):
        body = {"token": links[name], "password": PASSWORD}
        status, _, text = Browser(release.cluster).raw("POST", "/castle/v1/signup/confirm", body)
        assert (status == 200, json.loads(text).get("key")) == (key is None, key), name


@each_release_with("short-lived state")
def test_short_lived_state_continues_at_the_time_of_the_stop(release):
    release.start(seconds_later=1)
    # The retries come first, because their signatures are valid for one minute.
    check_retries(release)
    check_sessions_and_fee_tiers(release)
    # The schedules come last, because they move the clocks by days.
    for feature, check in (
            ("lease", check_lease), ("protected markets", check_protected_halt),
            ("batches", check_closed_order_ids), ("rebates", check_rebate), ("proposed key", check_open_proposal),
            ("auctions", check_halts), ("auctions", check_changed_markets), ("links", check_links),
            ("auctions", check_schedules)):
        if release.has(feature):
            check(release)
    assert release.cluster.ctl("verify", "--history")["equal"] is True


@each_release_with("protected markets")
def test_stored_markets_get_slippage_limits_and_keep_their_orders_and_their_halt(release):
    def open_orders():
        return [cluster.call("GET", "/api/v3/openOrders", who) for who in ("bidder", "seller")]

    cluster = release.cluster
    release.start(seconds_later=1)
    before = open_orders()
    assert all(before) and cluster.ctl("settings", "behaviour", str(NEWEST))["level"] == NEWEST
    assert open_orders() == before
    symbols = release.admin("token", "GET", "symbols")["symbols"]
    assert {(one["slippageLimit"], one["selfTrade"]["standard"]) for one in symbols} == {("0.10000000", "EXPIRE_MAKER")}
    check_protected_halt(release)
    # Without a band, the stop that has rested since an earlier halt trades at its own price.
    assert place(cluster, "BUY", "RESTING", 1, 94)["fills"][0]["price"] == "87.30000000"
    assert cluster.ctl("verify", "--history")["equal"] is True
