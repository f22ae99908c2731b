"""Bank statements are booked once and whole, payouts leave once, and what has no owner or no cover is listed."""

import csv
import datetime
import json
import socket
import threading
import time
from decimal import Decimal

import pytest
from bank import Bank
from castle import Cluster, Refused, Unanswered, until
from model_bank import ModelBank, cents, iban
from people import Clock, Operator
from pycamt.parser import Camt053Parser
from sepaxml.validation import try_valid_xml
from test_exctl import exctl, ok, refused
from test_markets import rejection

HOSTILE = '=HYPERLINK("x") <b>&amp;</Nm>\u202e'


@pytest.fixture
def venue():
    cluster = Cluster(nodes=1)
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        made = Bank(cluster)
        made.clock, made.bank = clock, ModelBank(clock=clock)
        yield made


def effects(result):
    return {one["effect"]: (one["count"], cents(one["amount"])) for one in result["effects"]}


def holding(venue):
    (found,) = (one for one in venue.get("custody/holdings")["holdings"] if one["asset"] == "EUR")
    del found["asset"]
    return {name: Decimal(value) if isinstance(value, str) else value for name, value in found.items()}


def operator(venue, name, *roles):
    link = venue.post("people", name=name, roles=list(roles))["link"]
    made = Operator(venue.cluster, name, link, clock=venue.clock).login()
    made.file = venue.cluster.folder / f"{name}.login"
    made.file.write_text(made.token)
    return made


def funded(venue, count=1, amount=100_000):
    customers = venue.accounts(count)
    for one in customers:
        venue.bank.add(amount, one.tag)
    assert venue.upload(venue.bank.camt())["reconciled"]
    return customers


def saved(venue, content, name="statement"):
    (path := venue.cluster.folder / name).write_bytes(content)
    return str(path)


def test_a_line_is_booked_once_in_any_format_and_overlap(venue):
    (ada, bob), bank = venue.accounts(2), venue.bank
    for days_ago, one in ((3, ada), (2, bob), (2, bob), (0, ada)):
        # This bank repeats its references.
        bank.add(10_000, one.tag, days_ago, id="1")
    assert effects(venue.upload(bank.camt(), dryRun="true")) == {"credit": (4, 40_000)} and venue.balance(ada) == 0
    assert venue.upload(bank.camt(version=2))["reconciled"]
    for file in (bank.camt(version=2), bank.csv(), bank.csv(german=True)):
        assert venue.upload(file)["lines"] == 0
    bank.add(10_000, ada.tag, id="1")
    assert effects(venue.upload(bank.csv(bank.today(), german=True))) == {"credit": (1, 10_000)}
    assert (venue.balance(ada), venue.balance(bob), holding(venue)["held"]) == (300, 200, 500)
    bank.add(700, ada.tag)
    venue.clock.move(86_400)
    bank.add(900, ada.tag)
    assert "starts" in (gap := rejection(venue.upload, bank.camt(bank.today())).msg) and "507.00 EUR" in gap
    assert "add up to" in rejection(venue.upload, bank.camt().replace(b">7.00<", b">8.00<")).msg
    assert venue.balance(ada) == 300


def test_an_approver_needs_the_same_statement_from_the_bank(venue):
    (ada, eve), bank = venue.accounts(2), venue.bank
    ann, ben, _ = (operator(venue, *one) for one in (("ann", "treasury"), ("ben", "risk"), ("al", "admin")))
    sue = operator(venue, "sue", "support")
    venue.post("policy", others=1, requiresPeople=True)
    bank.add(50_000, ada.tag, name="Ada", iban=iban(1))
    edited = bank.camt().replace(ada.tag.encode(), eve.tag.encode())
    assert rejection(venue.upload, edited, sue, dryRun="true").status == 403
    assert rejection(venue.upload, edited, ann).code == "code"
    number = venue.upload(edited, ann, ann.app.code())["proposal"]
    assert venue.upload(edited, ann, ann.app.code())["proposal"] == number
    assert ben.ask("POST", f"proposals/{number}/approve", code=ben.app.code())[1]["code"] == "statement"
    assert rejection(venue.upload, bank.camt(), ben, ben.app.code(), proposal=number).code == "differs"
    ben.proven(f"proposals/{number}/refuse")

    file = saved(venue, bank.camt())
    code, out, error = exctl(venue.cluster, "bank", "import", file, token=ann.file)
    assert code != 0 and "--yes" in error and ada.account in out and "Ada" in out
    out = exctl(venue.cluster, "bank", "import", file, "--yes", "--code", ann.app.code(), token=ann.file)[1]
    assert "Approval required" in out and ann.ask("GET", "bank/accounts")[1]["accounts"][0]["lastDay"] is None
    file = saved(venue, bank.camt())
    out = exctl(venue.cluster, "bank", "import", file, "--yes", "--code", ben.app.code(), token=ben.file)[1]
    assert "the books equal the bank's" in out
    balances = [ann.ask("GET", f"accounts/{one.account}")[1]["balances"] for one in (ada, eve)]
    assert [[Decimal(it["free"]) for it in one] for one in balances] == [[500], []]


def test_a_payout_leaves_once_in_a_valid_file(venue):
    (ada, bob), bank, cluster = funded(venue, 2), venue.bank, venue.cluster
    first, second, kept = (venue.request(one, 100, iban(1)) for one in (ada, ada, bob))
    stale = venue.get("bank/payouts")["selection"]
    venue.post("withdrawals/cancel", id=venue.request(bob, 5, iban(2)))
    venue.post("withdrawals/reject", id=kept)
    assert rejection(venue.post, "bank/payouts/approve", selection=stale).code == "changed"
    kept = venue.request(bob, 7, iban(2))
    assert ok(cluster, "bank", "review", "--yes", "--except", kept)["approved"] == 2
    assert rejection(venue.post, "withdrawals/sent", id=first).code == "batch"
    selection = venue.get("bank/payouts?stage=export")["selection"]
    batch = ok(cluster, "bank", "export", "--yes", "--file", path := str(cluster.folder / "batch.xml"))
    again = venue.post("bank/payouts/export", selection=selection)
    assert (again["number"], again["repeated"], batch["count"]) == (batch["number"], True, 2)
    document = open(path, "rb").read()
    try_valid_xml(document, "pain.001.001.09")
    for step in ("cancel", "reject", "claim", "confirm"):
        assert rejection(venue.post, f"withdrawals/{step}", id=first).status == 409
    assert [amount for _, _, amount, _ in bank.execute(document)] == [10_000, 10_000]
    assert bank.execute(venue.get(f"bank/batches/{batch['number']}/file")) == []
    venue.clock.move(5 * 86_400)
    assert len(ok(cluster, "bank", "late")["withdrawals"]) == venue.state()["latePayouts"] == 2
    # The operators have refunded one by mistake.
    venue.post("withdrawals/fail", id=second)
    statement = bank.camt(version=2)
    assert [one["Amount"] for one in Camt053Parser(statement).get_transactions()][-2:] == ["100.00"] * 2
    assert effects(venue.upload(statement)) == {"payout": (1, -10_000), "debit": (1, -10_000)}
    assert venue.balance(ada) == 799 and rejection(venue.get, f"bank/batches/{batch['number']}/file").code == "closed"
    # The bank pays one twice, and then returns less than it has paid.
    paid = bank.lines[-2]
    bank.add(paid.amount, paid.text, iban=paid.iban)
    bank.add(9_500, f"Return {paid.text}", code="RRTN")
    assert effects(venue.upload(bank.camt())) == {"unassigned": (1, -10_000), "returned": (1, 9_500)}
    assert venue.balance(ada) == 894
    debit = {"account": ada.account, "asset": "EUR", "amount": "1", "id": "by-hand"}
    assert rejection(venue.post, "withdrawals", **debit).code == "statement"


def test_a_senders_text_stays_text_until_the_item_is_returned(venue):
    bank, cluster = venue.bank, venue.cluster
    bank.add(4_200, f"{HOSTILE} C1", name=HOSTILE, iban=iban(7))
    venue.upload(bank.camt())
    (item,), sue = venue.items(), operator(venue, "sue", "support")
    assert item["name"] == HOSTILE[:-1] and holding(venue)["unassigned"] == 42 and not holding(venue)["short"]
    assert "HYPERLINK" not in str([sue.ask("GET", "unassigned"), venue.get("audit"), venue.get("events")])
    ok(cluster, "unassigned", "return", item["id"])
    document = venue.get(f"bank/batches/{venue.select('export')['number']}/file")
    try_valid_xml(document, "pain.001.001.09")
    assert [one[:3] for one in bank.execute(document)] == [(HOSTILE[:-1], iban(7), 4_200)]
    assert venue.upload(bank.csv(), layout="order=oldest")["reconciled"]
    assert not venue.items() and holding(venue)["held"] == 0


def test_a_booking_by_hand_waits_for_its_line(venue):
    (ada, bob), bank, cluster = funded(venue, 2), venue.bank, venue.cluster
    venue.book(ada, bank.add(2_000, ada.tag).id, 20)
    typo = venue.book(ada, bank.add(204_840, ada.tag).id, "20.48")
    venue.book(bob, "no-such-transfer", 3000)
    assert cents(venue.state()["inTransit"]) == 304_048 and not holding(venue)["short"]
    result = venue.upload(bank.camt())
    assert effects(result) == {"booked": (1, 2_000), "unassigned": (1, 204_840)} and not result["reconciled"]
    ok(cluster, "unassigned", "assign", venue.items()[0]["id"], "--booking", f"deposit-{typo['id']}")
    assert venue.balance(ada) == Decimal("3068.40") and venue.state()["reconciled"]
    venue.clock.move(4 * 86_400)
    assert venue.upload(bank.camt())["difference"] == "-3000.00000000"
    assert "LESS THAN OWED" in exctl(cluster, "report", "totals")[1]
    assert "DIFFERS" in exctl(cluster, "bank", "status")[1]
    until(30, "no warning", lambda: "differ from the bank's" in "".join(exctl(cluster, "health")[1:]))
    labels = '{asset="EUR",network="SEPA"}'
    until(30, "no metric", lambda: cluster.metrics(0).get(f"castle_bank_reconciled{labels}") == 0)
    assert f"castle_bank_statement_age_seconds{labels}" in cluster.metrics(0)
    (booking,) = ok(cluster, "bank", "transit")["bookings"]
    ok(cluster, "bank", "undo", booking["id"])
    assert venue.balance(bob) == 1000 and venue.state()["reconciled"]


def test_a_booking_in_transit_follows_its_correction_and_takes_a_small_difference(venue):
    (ada, eve), bank = funded(venue, 2), venue.bank
    venue.correct("deposit-" + venue.book(eve, "typed", 500)["id"], 500, to=ada.account)
    bank.add(50_000, ada.tag)
    typo = venue.book(ada, bank.add(10_050, ada.tag).id, 100)
    assert effects(venue.upload(bank.camt())) == {"booked": (1, 50_000), "unassigned": (1, 10_050)}
    venue.post("unassigned/assign", id=venue.items()[0]["id"], booking=f"deposit-{typo['id']}")
    assert (venue.balance(ada), venue.balance(eve), venue.state()["reconciled"]) == (Decimal("1600.5"), 1000, True)


def test_a_connectors_item_is_not_credited_beside_its_line(venue):
    (ada,) = venue.accounts(1)
    assert rejection(venue.report, ada, venue.bank.add(5_000, "rent").id, 50, tag="").status == 404
    venue.upload(venue.bank.camt())
    reported, listed = (one["id"] for one in venue.items())
    assert "dismiss" in rejection(venue.post, "unassigned/assign", id=reported, account=ada.account).msg
    venue.post("deposits/dismiss", id=reported)
    venue.post("unassigned/assign", id=listed, account=ada.account)
    assert (venue.balance(ada), holding(venue)["held"], venue.state()["reconciled"]) == (50, 50, True)


def test_neither_a_sender_nor_a_wrong_import_blocks_the_later_ones(venue):
    (ada,), bank = funded(venue), venue.bank
    # The reference of the next account.
    assert ada.tag == "C10014"
    bank.add(900, "C10022")
    venue.upload(bank.camt())
    assert venue.accounts(1)[0].tag == "C10022"
    bank.add(1_000, ada.tag)
    assert effects(venue.upload(old := bank.csv())) == {"credit": (1, 1_000)}
    assert "until" in rejection(venue.upload, old, until=bank.today() + datetime.timedelta(1)).msg
    # These lines leave the balance unchanged, so only they show that the day was not complete.
    for amount in (5_000, -5_000):
        bank.add(amount, ada.tag)
    venue.clock.move(86_400)
    assert venue.upload(old := bank.camt(), **{"from": bank.today()})["lines"] == 2
    bank.add(700, ada.tag)
    venue.clock.move(3 * 86_400)
    venue.upload(old, until=bank.today() - datetime.timedelta(1))
    bank.add(600, ada.tag)
    assert rejection(venue.upload, bank.camt()).code == "statement"
    result = venue.upload(bank.camt(), **{"from": bank.today()})
    assert effects(result) == {"credit": (1, 600), "unassigned": (1, 700)} and result["reconciled"]
    assert venue.upload(bank.camt(bank.today()))["lines"] == 0


def test_a_line_is_not_booked_again_by_hand(venue):
    (ada,) = funded(venue)
    unknown = venue.bank.add(5_000, "no reference")
    venue.upload(venue.bank.camt())
    assert rejection(venue.book, ada, unknown.id, 50).code == "unassigned"
    assert venue.book(ada, venue.bank.lines[0].id, 1000)["state"] == "pending" and venue.balance(ada) == 1000


def test_the_first_statement_finds_the_earlier_bookings(venue):
    (ada, bob), bank = venue.accounts(2), venue.bank
    bank.opening = 12_345
    venue.book(ada, bank.add(30_000, ada.tag, days_ago=2).id, 300)
    venue.book(bob, f"typed {bank.add(20_000, bob.tag).id}", 200)
    venue.post("deposits", account=ada.account, asset="EUR", amount="40", id=bank.add(4_000, "cash").id)
    paid = venue.request(ada, 50, iban(1))
    venue.post("withdrawals/approve", id=paid)
    venue.post("withdrawals/claim", id=paid)
    venue.post("withdrawals/sent", id=paid, txId=bank.add(-5_000, "payout", iban=iban(1)).id)
    bank.add(1_100, bob.tag)
    result = venue.upload(bank.camt(), **{"from": bank.today() - datetime.timedelta(1)})
    assert effects(result) == {"booked": (2, 24_000), "payout": (1, -5_000), "credit": (1, 1_100)}
    assert [(one["reason"], cents(one["amount"])) for one in venue.items()] == [("openingBalance", 12_345)]
    assert (venue.balance(ada), venue.balance(bob), result["reconciled"]) == (289, 211, True)


def test_the_terms_of_deposits_apply_to_each_line(venue):
    (ada, bob), bank = venue.accounts(2), venue.bank
    venue.post("networks", **venue.network, creditMax="150")
    for amount, text in ((10_000, ada.tag), (10_000, bob.tag), (100, ada.tag), (900, f"{ada.tag} {bob.tag}")):
        bank.add(amount, text)
    assert venue.upload(bank.camt())["reconciled"]
    assert [one["reason"] for one in sorted(venue.items(), key=lambda one: one["txId"])] == [
        "belowMinimum", "severalReferences"]
    assert [one["account"] for one in venue.get("deposits/queue?review=held")["deposits"]] == [bob.account]
    bank.add(-10_000, bob.tag, code="RRTN")
    assert effects(venue.upload(bank.camt())) == {"recall": (1, -10_000)} and venue.state()["reconciled"]
    assert (venue.balance(ada), venue.balance(bob), venue.get("deposits/queue?review=held")["total"]) == (100, 0, 0)


def test_a_spent_recall_is_a_debt_that_every_report_shows(venue):
    (ada, bob), bank, cluster = funded(venue, 2), venue.bank, venue.cluster
    venue.post("deposits", account=ada.account, asset="USDT", amount="900", id="coins")
    venue.post("transfers", **{"from": ada.account}, to=bob.account, asset="EUR", amount="700", id="spent")
    ada.order("BTCUSDT", "BUY", quantity="0.01", price="1000")
    venue.post("withdrawals/approve", id=(payout := venue.request(ada, 99, iban(1))))
    bank.add(-100_000, ada.tag, code="RRTN")
    bank.add(2_500, "who?")
    assert venue.upload(bank.camt())["reconciled"]
    assert [cents(one["amount"]) for one in ok(cluster, "debt", "list")["debts"]] == [70_000]
    assert venue.get(f"withdrawals?id={payout}")["withdrawals"][0]["state"] == "cancelled"
    until(30, "the order stays", lambda: not ada.get("/api/v3/openOrders"))
    assert rejection(ada.order, "BTCUSDT", "BUY", quantity="0.01", price="1000").status == 400
    assert not ada.get("/api/v3/account")["canTrade"]
    found = holding(venue)
    assert [found[name] for name in ("owed", "held", "unassigned", "debts", "missing")] == [1700, 1025, 25, 700, 700]

    proof = ok(cluster, "reserves", "build", "--file", str(cluster.folder / "proof"))
    (eur,) = (one for one in proof["assets"] if one["asset"] == "EUR")
    assert [cents(eur[name]) for name in ("liabilities", "unassigned", "debts")] == [170_000, 2_500, 70_000]
    auditor, at = operator(venue, "aud", "auditor"), venue.bank.now().isoformat()
    venue.clock.move(60)
    bank.add(20_000, ada.tag)
    venue.upload(bank.camt())
    reports = {}
    for name, arguments in (("balances", ["--at", at]), ("journal", ["--from", "2020-01-01", "--to", at])):
        for token in (None, auditor.file):
            path = cluster.folder / f"{name}.csv"
            code, _, error = exctl(cluster, "report", name, *arguments, "--file", str(path), token=token)
            assert code == 0 and reports.setdefault(name, path.read_text()) == path.read_text(), error
    rows = [row for row in csv.DictReader(reports["balances"].splitlines()) if row["asset"] == "EUR"]
    assert {row["name"]: cents(row["balance"]) for row in rows} == {
        "custody": -102_500, "unassigned": 2_500, "debts": -70_000, bob.account: 170_000}

    assert cents(venue.get("debts")["debts"][0]["amount"]) == 50_000
    assert "free balance" in refused(cluster, "debt", "settle", ada.account, "EUR", "--pay", "901", "--in", "USDT")
    ok(cluster, "debt", "settle", ada.account, "EUR", "--pay", "550", "--in", "USDT")
    assert not venue.get("debts")["debts"] and holding(venue)["missing"] == 500 and venue.state()["reconciled"]
    bank.add(60_000, "capital")
    venue.upload(bank.camt())
    ok(cluster, "unassigned", "assign", venue.items()[-1]["id"], "--account", "fees")
    assert (holding(venue)["missing"], venue.balance("2"), venue.state()["reconciled"]) == (0, 100, True)


def test_a_file_past_a_limit_is_rejected_before_it_is_read(venue):
    def answer(token, size):
        with socket.create_connection(("127.0.0.1", venue.cluster.admin_ports[0]), 10) as connection:
            connection.sendall(
                f"POST /admin/v1/bank/statements HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n"
                f"Content-Length: {size}\r\n\r\n".encode())
            return connection.recv(4096).decode()

    assert "64 MiB" in answer(venue.cluster.token, (64 << 20) + 1)
    assert answer("x" * 32, 1 << 20).startswith("HTTP/1.1 401")
    rows = f"{venue.bank.today()},1.00\n" * 100_001
    assert "more than 100000 lines" in rejection(venue.upload, f"Date,Amount\n{rows}".encode(), closing="0").msg
    entity = b'<!DOCTYPE d [<!ENTITY e "x">]><Document>&e;</Document>'
    assert "DOCTYPE" in rejection(venue.upload, entity).msg and venue.state()["lastDay"] is None


def test_ten_thousand_lines_are_imported_whole_through_a_failover():
    with Cluster() as cluster:
        venue, bank = Bank(cluster), ModelBank()
        customers = venue.accounts(10)
        for number in range(10_000):
            bank.add(1_000 + number, customers[number % 10].tag if number % 100 else "unknown")
        file, venue.node = bank.camt(), cluster.leader()
        follower = (venue.node + 1) % 3

        def kill_once_started():
            until(120, "not started", lambda: cluster.admin(
                "GET", "/admin/v1/bank/accounts", node=follower)["accounts"][0]["lastDay"], 0)
            cluster.kill(venue.node)

        killer = threading.Thread(target=kill_once_started)
        killer.start()
        try:
            venue.upload(file)
        except (Unanswered, Refused) as error:
            assert getattr(error, "status", 504) == 504
        killer.join()
        cluster.serve(venue.node, seconds=60)
        until(120, venue.state, lambda: venue.state()["reconciled"])
        found = holding(venue)
        assert cents(found["owed"] + found["unassigned"]) == bank.balance() and venue.get("unassigned")["total"] == 100
        assert venue.upload(file)["repeated"]
        cluster.check_hashes()


def test_the_exports_need_a_privilege_and_are_audited(venue):
    cluster, path = venue.cluster, venue.cluster.folder / "export.csv"
    venue.customer("=ada")
    traders = [cluster.customer(name, USDT=10**6) for name in ("one", "two")]
    order = {"side": "BUY", "type": "LIMIT", "timeInForce": "IOC", "quantity": "0.01", "price": "1000"}
    traders[0].batch("BTCUSDT", [order | {"newClientOrderId": "early"}])
    time.sleep(0.1)
    start = venue.bank.now().isoformat()
    time.sleep(0.1)
    for number in range(60):
        traders[number % 2].batch("BTCUSDT", [order | {"newClientOrderId": f"o{number}-{at}"} for at in range(20)])
    support, auditor = operator(venue, "sue", "support"), operator(venue, "aud", "auditor")
    period = ["BTCUSDT", "--from", start, "--to", "2099-01-01", "--file", str(path)]
    assert "auditor" in refused(cluster, "report", "orders", *period, token=support.file)
    assert "admin" in refused(cluster, "report", "customers", "--file", str(path), token=auditor.file)
    assert exctl(cluster, "report", "orders", *period, token=auditor.file)[0] == 0
    rows = list(csv.DictReader(path.open()))
    assert [int(row["order"]) for row in rows] == list(range(2, 1202)) and rows[-1]["accountName"] == "two"
    ok(cluster, "report", "customers", "--file", str(path))
    assert [row["email"] for row in csv.DictReader(path.open())] == ["'=ada@example.com", "", ""]
    audit = json.dumps(venue.get("audit?limit=1000"), default=bytes.decode)
    assert "report.orders" in audit and "report.customers" in audit
