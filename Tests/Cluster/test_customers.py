"""The admin routes behind the operator console: search, paged lists, tickets and their permissions."""

import http.client
import json
import os
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest
from browser import customer
from castle import OPEN, Cluster, Refused, exchange
from people import Clock, Operator


@pytest.fixture(scope="module")
def venue():
    cluster = Cluster(nodes=1)
    cluster.clock = Clock(cluster)
    with cluster.environment(cluster.clock.variables), cluster:
        yield cluster


def get(venue, path):
    return venue.admin("GET", f"/admin/v1/{path}")


def post(venue, path, **body):
    return venue.admin("POST", f"/admin/v1/{path}", body)


def refusal(request, *arguments, **body):
    with pytest.raises(Refused) as caught:
        request(*arguments, **body)
    return caught.value.status


def search(venue, text):
    while not (found := get(venue, f"search?q={quote(text)}"))["complete"]:
        pass
    return [(one["account"], one["matched"]) for one in found["customers"]]


def pages(venue, path, name, cursor):
    """Returns all items of a list that is read two at a time."""
    items, rest = [], ""
    while True:
        page = get(venue, f"{path}{'&' if '?' in path else '?'}limit=2{rest}")
        assert len(page[name]) <= 2
        items += page[name]
        if page["next"] is None:
            return items
        rest = f"&{cursor}={page['next']}"


def operator(venue, name, role):
    return Operator(venue, name, post(venue, "people", name=name, roles=[role])["link"]).login()


def test_a_customer_is_found_by_each_identifier_before_and_after_a_restart(venue):
    assert search(venue, "") == []
    ada = customer(venue, "ada@example.com")
    account = get(venue, "people/ada@example.com")["account"]
    ada.send("PUT", "profile", {"name": "Ada Byron"})
    assert search(venue, "byron") == [(account, "name")]
    ada.send("PUT", "profile", {"name": "Ada Lovelace"})
    post(venue, "networks", asset="BTC", network="BTC", deposits=True, confirmations=1, **OPEN)
    post(venue, "custody/addresses", network="BTC", addresses=["bc1qada"])
    ada.send("GET", "deposits/address?asset=BTC")
    post(venue, "custody/deposits", network="BTC", txId="ab" * 32, address="bc1qada", asset="BTC", amount="2",
         confirmations=1)
    post(venue, "withdrawals/request", account=account, asset="BTC", amount="1", address="bc1qcold", id="wd-1")
    trader = venue.customer("trader", USDT=1_000_000)
    order = [trader.order("BTCUSDT", "BUY", price="100", quantity="1", timeInForce="IOC") for _ in range(70)][-1]
    for _ in range(2):
        for text, matched in (
            (" Ada <ADA@example.com>\n", "email"), (account.upper(), "account"), ("lovelace, ADA", "name"),
            ("BC1QADA", "address"), ("bc1qcold", "address"), ("0x" + "AB" * 32, "transaction"), ("wd-1", "withdrawal"),
        ):
            assert search(venue, text) == [(account, matched)], text
        assert search(venue, f"#{order['orderId']}") == search(venue, "3") == [("trader", "order BTCUSDT")]
        assert [search(venue, text) for text in ("byron", "ada@exam", "love", "71", "9" * 30)] == [[]] * 5
        venue.kill(0)
        venue.serve(0)
    assert trader.order("BTCUSDT", "BUY", price="100", quantity="1", timeInForce="IOC")["orderId"] == 71
    assert search(venue, "70") == search(venue, "71") == [("trader", "order BTCUSDT")]
    assert refusal(get, venue, "search?q=" + "a" * 255) == 400

    auditor = operator(venue, "ann", "auditor")
    assert auditor.ask("GET", "search?q=lovelace")[1]["customers"] == [], "an auditor may not see names"
    assert auditor.ask("GET", "search?q=bc1qada")[1]["customers"][0]["email"] == "a***@example.com"
    assert operator(venue, "sam", "support").ask("GET", "audit/search")[0] == 403


def test_lists_are_paged_without_gaps(venue):
    seller, buyer = venue.customer("seller", ETH=10, BTC=1), venue.customer("buyer", USDT=10_000)
    ids = [seller.order("ETHUSDT", "SELL", price=str(3000 + step), quantity="1")["orderId"] for step in range(5)]
    seller.order("BTCUSDT", "SELL", price="70000", quantity="1")
    buyer.order("ETHUSDT", "BUY", price="3000", quantity="1")

    def numbers(path, cursor):
        return [one["order"]["orderId"] for one in pages(venue, path, "orders", cursor)]

    assert numbers("orders/page?symbol=ETHUSDT", "from") == ids[1:]
    assert len(numbers("orders/page?account=seller", "from")) == 5
    assert numbers("customers/seller/orders?symbol=ETHUSDT", "before") == ids[::-1]
    names = [one["account"] for one in pages(venue, "customers", "customers", "after")]
    assert names == [one["name"] for one in get(venue, "accounts")["accounts"]]
    fees = pages(venue, "reports/market-fees", "fees", "before")
    assert {(one["symbol"], one["asset"], one["amount"]) for one in fees} == {
        ("ETHUSDT", "ETH", "0.00100000"), ("ETHUSDT", "USDT", "3.00000000")}
    for number in range(5):
        post(venue, "withdrawals/request", account="buyer", asset="USDT", amount="1", address="x", id=f"w{9 - number}")
    queue = [one["id"] for one in pages(venue, "withdrawals/queue", "withdrawals", "offset") if one["address"] == "x"]
    assert queue == ["w9", "w8", "w7", "w6", "w5"]
    assert [one["id"] for one in pages(venue, "customers/buyer/withdrawals", "withdrawals", "before")] == queue[::-1]

    assert refusal(post, venue, "orders/cancel", account="buyer", symbol="ETHUSDT", orderId=ids[1]) == 404
    assert refusal(post, venue, "orders/cancel", account="seller", orderId=ids[1]) == 400
    assert post(venue, "symbols/ETHUSDT/delist") == {"name": "ETHUSDT", "cancelled": 4, "next": None}
    assert [one["symbol"] for one in seller.get("/api/v3/openOrders")] == ["BTCUSDT"]

    records = pages(venue, "audit/search", "records", "before")
    assert [one["number"] for one in records] == list(range(records[0]["number"], 0, -1))
    asked = pages(venue, "audit/search?user=buyer&action=withdrawal.", "records", "before")
    assert len(asked) == 5 and all("account=buyer" in one["details"] for one in asked)
    assert get(venue, "audit/search?q=W7%20buyer")["records"] == [asked[2]]
    assert get(venue, f"audit/search?from={asked[3]['time']}&until={asked[1]['time']}")["records"] == asked[2:4]


def test_a_deposit_without_a_tag_is_credited_once(venue):
    owner = venue.customer("untagged")
    venue.customer("other")
    post(venue, "networks", asset="USDT", network="TON", deposits=True, sharedAddress="shared", confirmations=1, **OPEN)
    deposit = {"asset": "USDT", "network": "TON", "txId": "cd" * 32, "amount": "5"}
    assert not post(venue, "deposits/assign", **deposit, account="untagged")["repeated"]
    assert post(venue, "deposits/assign", **{**deposit, "txId": "0x" + "CD" * 32}, account="untagged")["repeated"]
    assert refusal(post, venue, "deposits/assign", **deposit, account="other") == 409
    tag = next(one["tag"] for one in get(venue, "customers/untagged")["addresses"] if one["network"] == "TON")
    post(venue, "custody/deposits", **deposit, address="shared", tag=tag, confirmations=1)
    assert get(venue, "accounts/untagged")["balances"][0]["free"] == "5.00000000"
    post(venue, "custody/deposits", **{**deposit, "txId": "0xef"}, address="shared", tag=tag, confirmations=1)
    assert refusal(post, venue, "deposits/assign", **{**deposit, "txId": "EF"}, account="untagged") == 409
    assert get(venue, f"accounts/{owner.name}")["balances"][0]["free"] == "10.00000000"


def test_catalogue_lists_are_paged_only_on_request(venue):
    venue.customer("keyed")
    made = [post(venue, "keys", account="keyed")["apiKey"] for _ in range(3)]
    post(venue, "keys/revoke", apiKey=made[0])
    for name in ("P1", "P2", "P3"):
        post(venue, "assets", name=name)
        post(venue, "symbols", base=name, quote="USDT", tickSize="0.01", stepSize="0.01", halted=name == "P3")
        post(venue, "networks", asset=name, network=name)
        post(venue, "allowances", asset=name, level=1, amount="1")
    for name in ("assets", "symbols", "networks", "allowances"):
        whole = get(venue, name)
        assert list(whole) == [name] and pages(venue, name, name, "offset") == whole[name]
    post(venue, "symbols/P1USDT/delist")
    assert [one["base"] for one in pages(venue, "symbols?q=p&sort=status", "symbols", "offset")] == ["P3", "P2", "P1"]
    assert [one["name"] for one in get(venue, "symbols?q=p2%2Fusdt")["symbols"]] == ["P2USDT"]
    whole = get(venue, "accounts/keyed")
    assert "next" not in whole and whole["keys"][1]["revoked"]
    assert pages(venue, "accounts/keyed", "keys", "offset") == [whole["keys"][at] for at in (0, 2, 3, 1)]
    assert refusal(get, venue, "assets?limit=0") == refusal(get, venue, "symbols?offset=-1") == 400


def test_deposits_without_a_tag_are_queued_until_they_are_resolved(venue):
    def report(tx, **more):
        body = {"asset": "USDT", "network": "XLM", "address": "pool", "amount": "5", "confirmations": 2, **more}
        assert refusal(post, venue, "custody/deposits", txId=tx, **body) == 404

    def queue():
        found = pages(venue, "deposits/untagged", "deposits", "offset")
        return [(one["txId"], one["tag"], one["confirmed"]) for one in found]

    venue.customer("sender")
    post(venue, "networks", asset="USDT", network="XLM", deposits=True, sharedAddress="pool", confirmations=2,
         depositMin="1", **OPEN)
    report("0xA1", confirmations=0)
    report("dust", amount="0.5")
    report("refill", address="elsewhere")
    assert queue() == [("a1", "", False)]
    for _ in range(2):
        report("0xA1")
    assert len(get(venue, "audit/search?action=unassigned.report")["records"]) == 2, "a repeat is not recorded"
    for tx in ("b2", "c3", "d4"):
        report(tx, tag="memo=1")
    report("x" * 128, tag="y" * 128)
    report("x" * 128, gone=True)
    venue.kill(0)
    venue.serve(0)
    assert queue() == [("a1", "", True), *((tx, "memo=1", True) for tx in ("b2", "c3", "d4"))]

    first, second = get(venue, "deposits/untagged")["deposits"][:2]
    terms = {name: first[name] for name in ("asset", "network", "txId", "output", "amount")}
    assert post(venue, "deposits/assign", account="sender", **terms)["id"] == first["id"]
    post(venue, "deposits/dismiss", id=second["id"], note="sent back")
    report("b2", confirmations=0)
    tag = next(one["tag"] for one in get(venue, "customers/sender")["addresses"] if one["network"] == "XLM")
    post(venue, "custody/deposits", **{**terms, "txId": "c3"}, address="pool", tag=tag, confirmations=1)
    assert queue() == [("d4", "memo=1", True)]
    assert refusal(post, venue, "deposits/dismiss", id=first["id"]) == 404
    assert get(venue, "accounts/sender")["balances"][0]["free"] == "5.00000000"


def test_an_assignment_must_agree_with_the_latest_report(venue):
    terms = {"asset": "USDT", "network": "XRP", "txId": "ab" * 32, "amount": "5"}

    def report(**more):
        assert refusal(post, venue, "custody/deposits", **{**terms, **more}, address="pot", confirmations=1) == 404

    def assign(**more):
        body = json.dumps({**terms, "account": "claimant", **more}).encode()
        status, _, answer = exchange(venue.admin_ports[0], "POST", "/admin/v1/deposits/assign", body,
                                     {"Authorization": f"Bearer {venue.token}"})
        return status, answer.get("code", answer.get("repeated"))

    venue.customer("claimant")
    for asset in ("USDT", "ETH"):
        post(venue, "networks", asset=asset, network="XRP", deposits=True, sharedAddress="pot", confirmations=1, **OPEN)
    report(gone=True)
    assert assign() == assign(txId="0x" + "AB" * 32, evenIfDismissed=True) == (409, "gone")
    report(amount="4")
    report()
    assert assign(amount="4") == assign(asset="ETH") == (409, "mismatch")
    post(venue, "deposits/dismiss", id=get(venue, "deposits/untagged")["deposits"][-1]["id"])
    assert assign() == (409, "dismissed")
    assert assign(amount="5.0", evenIfDismissed=True) == (200, False)
    assert assign() == (200, True)
    assert [one["free"] for one in get(venue, "accounts/claimant")["balances"]] == ["5.00000000"]


def test_many_customers_are_indexed_in_slices():
    """Also prints the duration of searches after a restart, and of orders with and without concurrent searches."""
    count = int(os.environ.get("CASTLE_CUSTOMERS", "520"))
    with Cluster(nodes=1) as cluster:
        def invite(first):
            connection = http.client.HTTPConnection("127.0.0.1", cluster.admin_ports[0], timeout=60)
            for number in range(first, count, 16):
                body = json.dumps({"name": f"u{number}@example.com", "account": "new"})
                connection.request("POST", "/admin/v1/people", body, {"Authorization": f"Bearer {cluster.token}"})
                response = connection.getresponse()
                assert response.status == 200, response.read()
                response.read()
            connection.close()

        def timed(request):
            start = time.monotonic()
            return request(), 1000 * (time.monotonic() - start)

        def order():
            return timed(lambda: trader.order("BTCUSDT", "BUY", price="100", quantity="1", timeInForce="IOC"))[1]

        def find(text):
            while not searches or not searches[-1][0]["complete"] or len(searches) < slices + 20:
                searches.append(timed(lambda: get(cluster, f"search?q={text}")))

        with ThreadPoolExecutor(16) as pool:
            list(pool.map(invite, range(16)))
        customer(cluster, "last@example.com").send("PUT", "profile", {"name": "Zuse"})
        trader, searches, slices = cluster.customer("trader", USDT=1_000_000), [], count // 500
        cluster.kill(0)
        cluster.serve(0)
        quiet, busy = [order() for _ in range(50)], []
        searcher = threading.Thread(target=find, args=("zuse",))
        searcher.start()
        while not busy or searcher.is_alive():
            busy.append(order())
        assert [(found["complete"], len(found["customers"])) for found, _ in searches[:slices + 1]] == (
            [(False, 0)] * slices + [(True, 1)])
        # One page reaches an operator, however many customers came before.
        post(cluster, "people", name="late", roles=["auditor"])
        assert [one["name"] for one in get(cluster, "people?roles=yes&limit=1")["people"]] == ["late"]
        for name, times in (
            ("search while indexing", [took for _, took in searches[:slices]]),
            ("search", [took for _, took in searches[slices:]]), ("order", quiet), ("order during searches", busy),
        ):
            print(f"{count} customers, {name}: median {statistics.median(times):.1f} ms, longest {max(times):.1f} ms")
        print(f"the index was complete after {sum(took for _, took in searches[:slices + 1]):.0f} ms")


def test_a_ticket_needs_both_parts_and_ends(venue):
    def send(method, path, **headers):
        return exchange(venue.admin_ports[0], method, f"/admin/v1/{path}", b"", headers)

    def ticket(token, **more):
        _, headers, body = send("POST", "tickets", Authorization=f"Bearer {token}", **more)
        cookie = {name.lower(): value for name, value in headers.items()}["set-cookie"]
        assert token not in cookie and ("Secure" in cookie) == bool(more)
        return {"Authorization": f"Ticket {body['key']}", "Cookie": cookie.split(";")[0]}

    tina = operator(venue, "tina", "support")
    admin, personal = ticket(venue.token), ticket(tina.token, Origin="https://console.example")
    assert send("GET", "whoami", **personal)[2]["name"] == "tina"
    assert send("GET", "audit", **personal)[0] == 403
    swapped = personal["Cookie"].split("=")[0] + "=" + admin["Cookie"].split("=")[1]
    for headers in ({"Cookie": admin["Cookie"]}, {"Authorization": admin["Authorization"]},
                    {**personal, "Cookie": swapped}):
        assert send("GET", "whoami", **headers)[0] == 401
    assert send("POST", "tickets", **admin)[0] == 400
    assert tina.ask("POST", "logout")[0] == 200
    assert (send("GET", "whoami", **personal)[0], send("GET", "whoami", **admin)[0]) == (401, 200)
    ended = ticket(venue.token)
    assert send("POST", "tickets/end", **ended)[2] == {"ended": True, "revoked": True}
    venue.wait_shown()
    assert send("GET", "whoami", **ended)[0] == 401
    venue.kill(0)
    venue.serve(0)
    assert (send("GET", "whoami", **ended)[0], send("GET", "whoami", **admin)[0]) == (401, 200)
    venue.clock.move(12 * 3600 + 10)
    assert send("GET", "whoami", **admin)[0] == 401


def test_a_node_without_a_quorum_shows_a_ticket_only_its_status():
    with Cluster() as cluster:
        def send(node, method, path, headers):
            return exchange(cluster.admin_ports[node], method, f"/admin/v1/{path}", b"", headers, timeout=30)

        def ticket():
            _, headers, body = send(0, "POST", "tickets", bearer)
            cookie = {name.lower(): value for name, value in headers.items()}["set-cookie"]
            return {"Authorization": f"Ticket {body['key']}", "Cookie": cookie.split(";")[0]}

        bearer = {"Authorization": f"Bearer {cluster.token}"}
        revoked, kept = ticket(), ticket()
        cluster.wait_shown()
        late = (cluster.leader() + 1) % 3
        others = [node for node in range(3) if node != late]
        cluster.kill(late)
        assert send(others[0], "POST", "tickets/end", revoked)[2]["revoked"]
        for node in others:
            cluster.kill(node)
        cluster.start(late)
        cluster.wait_answers(late)
        with ThreadPoolExecutor() as pool:
            log = pool.submit(send, late, "GET", "node/log", revoked)
            status, headers, _ = send(late, "POST", "tickets/end", kept)
        assert log.result()[0] == 503
        assert status in (503, 504) and "set-cookie" not in map(str.lower, headers)
        assert [send(late, "GET", path, kept)[0] for path in ("status", "members", "nodes", "figures")] == [200] * 4
        assert send(late, "GET", "node/log", bearer)[0] == 200
        cluster.serve(*others)
        assert send(late, "GET", "node/log", revoked)[0] == 401
