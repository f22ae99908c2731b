"""Sub-accounts, closing an account that holds dust, and the routes that tax tools and portfolio trackers use."""

import collections
import csv
import io
import urllib.parse
from decimal import Decimal

import pytest
from browser import PASSWORD, customer
from castle import Cluster, Customer, exchange
from money import open_money
from raw_socket import RawSocket
from test_exctl import exctl, ok
from test_markets import rejection

SUB = "/sapi/v1/sub-account"
TERMS = {"fromAccountType": "SPOT", "toAccountType": "SPOT", "asset": "USDT"}


@pytest.fixture(scope="module")
def cluster():
    with Cluster(extra=["--request-weight-per-minute", "1000000"]) as running:
        open_money(running)
        yield running
        running.check_hashes()


def post(cluster, path, **body):
    return cluster.admin("POST", f"/admin/v1/{path}", body)


def account(cluster, name, permissions=("trade", "transfer"), **more):
    made = post(cluster, "accounts", name=name, permissions=permissions, **more)
    cluster.wait_shown()
    return Customer(cluster, name, made["apiKey"], made["secretKey"], made["accountId"])


def family(cluster, name):
    """Returns a main account with 100 USDT, and its two sub-accounts."""
    main = account(cluster, name)
    post(cluster, "deposits", account=name, asset="USDT", amount="100", id=name)
    return main, *(account(cluster, f"{name}-{number}", parent=name) for number in (1, 2))


def transfer(sender, amount, node=0, **params):
    return sender.send("POST", f"{SUB}/universalTransfer", TERMS | {"amount": amount} | params, node)


def free(*accounts):
    return [float(one.balances().get("USDT", [0])[0]) for one in accounts]


def test_funds_move_within_a_family_once_and_are_listed(cluster):
    main, first, second = family(cluster, "fund")
    assert [one["email"] for one in main.get(f"{SUB}/list")["subAccounts"]] == ["fund-1", "fund-2"]
    assert [one["email"] for one in main.get(f"{SUB}/list", page=2, limit=1)["subAccounts"]] == ["fund-2"]
    (number,) = {transfer(main, 30, node, toEmail="fund-1", clientTranId="a")["tranId"] for node in range(3)}
    assert "different transfer" in rejection(transfer, main, 31, toEmail="fund-1", clientTranId="a").msg
    query = main.sign(TERMS | {"amount": 5, "fromEmail": "fund-1", "toEmail": "fund-2"})
    assert len({main.send_signed("POST", f"{SUB}/universalTransfer", query)["tranId"] for _ in range(2)}) == 1
    query = second.sign({"asset": "usdt", "amount": 4, "clientTranId": "a"})
    (returned,) = {second.send_signed("POST", f"{SUB}/transfer/subToMaster", query, node)["txnId"] for node in range(3)}
    assert free(main, first, second) == [74, 25, 1]
    assert main.get("/sapi/v3/sub-account/assets", email="fund-2")["balances"][0]["free"] == 1
    (sent,) = main.get(f"{SUB}/universalTransfer")["result"]
    assert (sent["tranId"], sent["clientTranId"], sent["toEmail"], float(sent["amount"])) == (number, "a", "fund-1", 30)
    assert [one["from"] for one in main.get(f"{SUB}/sub/transfer/history", toEmail="fund-2")] == ["fund-1"]
    (own,) = second.get(f"{SUB}/transfer/subUserHistory")
    assert (own["counterParty"], str(own["tranId"])) == ("master", returned)


def test_no_key_reaches_beyond_its_family_or_permissions(cluster):
    (main, first, _), (other, *_) = family(cluster, "own"), family(cluster, "other")
    for field in ("fromEmail", "toEmail"):
        errors = {rejection(transfer, main, 1, **{field: name}).msg for name in ("other", "other-1", "fees", "none")}
        assert len(errors) == 1
        assert rejection(main.get, f"{SUB}/universalTransfer", **{field: "other-1"}).code == -1130
    assert rejection(main.get, "/sapi/v4/sub-account/assets", email="other-1").code == -1130
    assert rejection(transfer, first, 1, fromEmail="own").code == rejection(first.get, f"{SUB}/list").code == -12022
    assert rejection(transfer, main, 101, toEmail="own-1").code == -2010
    assert rejection(transfer, main, 1, toEmail="own-1", toAccountType="MARGIN").code == -1130
    trader = account(cluster, "own-3", ["trade"], parent="own")
    transfer(main, 1, toEmail="own-3")
    assert rejection(trader.send, "POST", f"{SUB}/transfer/subToMaster", {"asset": "USDT", "amount": 1}).code == -2015
    assert [one.get("/sapi/v1/account/apiRestrictions")["enableInternalTransfer"] for one in (main, trader)] == [
        True, False]
    assert free(main, other, trader) == [99, 100, 1]


def test_transfers_leave_room_for_deposits():
    with Cluster(nodes=1, extra=["--request-weight-per-minute", "1000000"]) as cluster:
        post(cluster, "policy", movementsMax=1000)
        main, *_ = family(cluster, "busy")
        for _ in range(899):
            transfer(main, "0.01", toEmail="busy-1")
        assert "limit of funds movements" in rejection(transfer, main, "0.01", toEmail="busy-1").msg
        post(cluster, "deposits", account="busy", asset="USDT", amount="1", id="more")


def test_a_customer_gives_up_dust_and_nothing_more(cluster):
    def close(**more):
        return owner.send("DELETE", "me", {"password": PASSWORD, **more})

    def fees():
        return {one["asset"]: Decimal(one["free"]) for one in ok(cluster, "account", "show", "fees")["balances"]}

    leaver = cluster.customer("leaver", BTC="0.00000917", ETH=1)
    owner = customer(cluster, "leaver@example.com", "leaver")
    ok(cluster, "symbol", "delist", "ETHUSDT", "--now")
    ok(cluster, "symbol", "filters", "ETHUSDT", "minNotional=0")
    assert "startTime=2999-01-01 00:00:00 UTC" in exctl(cluster, "symbol", "auction", "ETHUSDT", "--at=2999-01-01")[1]
    assert {one["asset"]: one["dust"] for one in owner.send("GET", "remainders")["balances"]} == {
        "BTC": True, "ETH": False}
    assert rejection(close, forfeit="0").body["key"] == "error.closeBalance"
    post(cluster, "withdrawals", account="leaver", asset="ETH", amount="1", id="out")
    # More than the number of wrong passwords that end a session.
    assert [rejection(close).body["key"] for _ in range(7)] == ["error.closeDust"] * 7
    before, seen = fees().get("BTC", 0), owner.send("GET", "remainders")["forfeit"]
    post(cluster, "deposits", account="leaver", asset="USDT", amount="0.33", id="late")
    assert rejection(close, forfeit=seen).body["key"] == "error.closeChanged"
    close(forfeit=owner.send("GET", "remainders")["forfeit"])
    assert fees()["BTC"] - before == Decimal("0.00000917")
    assert not leaver.get("/api/v3/account")["canTrade"]
    assert leaver.get("/sapi/v1/account/apiTradingStatus")["data"]["isLocked"]
    assert cluster.admin("GET", "/admin/v1/people/leaver@example.com")["state"] == "closed"


def export(trader):
    """Returns the pages of the export, each as a list of rows."""
    pages, params = [], {}
    while True:
        status, headers, text = exchange(
            trader.cluster.client_ports[0], "GET", f"/castle/v1/export?{trader.sign(params)}",
            headers={"X-MBX-APIKEY": trader.key})
        assert status == 200, text
        pages.append(list(csv.DictReader(io.StringIO(text.decode()))))
        following = {name.lower(): value for name, value in dict(headers).items()}.get("x-castle-next")
        if not following:
            return pages
        params = dict(urllib.parse.parse_qsl(following))


def test_the_export_has_one_row_per_trade_and_adds_up_to_the_balances(cluster):
    maker, taker = cluster.customer("maker", BTC=10), cluster.customer("taker", USDT=500_000)
    ok(cluster, "settings", "fee-tiers", "--asset", "USDT", "--tier", "0:-0.01%:0.1%")
    maker.order("BTCUSDT", "SELL", price="60000", quantity="5")
    # Until the first trade, a market order needs both sides.
    cluster.customer("bidder", USDT=100).order("BTCUSDT", "BUY", price="59000", quantity="0.001")
    for number in range(90):
        order = {"side": "BUY", "type": "MARKET", "quantity": f"0.001{number:02}"}
        taker.batch("BTCUSDT", [{**order, "newClientOrderId": f"{number}-{item}"} for item in range(20)])
    post(cluster, "withdrawals/request", account="taker", asset="BTC", amount="1", fee="0.01", address="x", id="=w")
    for step in ("approve", "sent", "confirm"):
        post(cluster, f"withdrawals/{step}", id="=w")
    for trader in (maker, taker):
        pages, totals = export(trader), collections.Counter()
        rows = [row for page in pages for row in page]
        assert len(pages) == 2 and sum(bool(row["Sent Amount"] and row["Received Amount"]) for row in rows) == 1800
        for row in rows:
            # An importer may drop the fee of a row with only one side.
            assert not row["Fee Amount"] or row["Sent Amount"] and row["Received Amount"], row
            for kind, sign in (("Sent", -1), ("Received", 1), ("Fee", -1)):
                totals[row[f"{kind} Currency"]] += sign * Decimal(row[f"{kind} Amount"] or 0)
        balances = {name: sum(map(Decimal, both)) for name, both in trader.balances().items()}
        assert totals == collections.Counter(balances)
        printed = exctl(cluster, "report", "statement", trader.name, "--koinly")[1]
        assert list(csv.DictReader(io.StringIO(printed))) == rows


def test_absent_products_have_empty_histories(cluster):
    tracker = cluster.customer("tracker")
    assert tracker.get("/sapi/v1/fiat/payments", transactionType=0, beginTime=1, rows=500)["data"] == []
    assert tracker.get("/sapi/v1/convert/tradeFlow", startTime=1, endTime=2)["list"] == []
    assert rejection(cluster.public, "/sapi/v1/fiat/payments").status == 401


@pytest.mark.parametrize("accept, status", [
    ("application/sbe", 406), ("Application/SBE; q=1", 406), ("application/sbe, application/json", 200)])
def test_a_request_for_only_sbe_is_rejected(cluster, accept, status):
    found, _, body = exchange(cluster.client_ports[0], "GET", "/api/v3/ping", headers={"Accept": accept})
    assert (found, body.get("code")) == (status, -1155 if status == 406 else None)


def test_a_websocket_for_sbe_is_rejected(cluster):
    with RawSocket(cluster.client_ports[0], "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=1") as socket:
        assert socket.status == 400
