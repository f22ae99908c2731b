"""Corrections refer to their original, stay within it, and have their own name for customers and accountants."""

import csv
import json
from decimal import Decimal

import pytest
from bank import Bank
from castle import Cluster, Customer, Refused, Unanswered, until
from mail_server import Mailbox
from people import Clock
from test_exctl import exctl, ok, refused
from test_mail import flags
from test_markets import rejection
from test_people import invited


@pytest.fixture(scope="module")
def bank():
    with Mailbox() as mailbox:
        cluster = Cluster(extra=flags(mailbox.port))
        cluster.clock = Clock(cluster)
        with cluster.environment(cluster.clock.variables), cluster:
            running = Bank(cluster)
            running.mailbox = mailbox
            running.post("deposits", account="2", asset="EUR", amount="10000", id="capital")
            yield running
            cluster.check_hashes()


def journal(cluster, token=None):
    file = cluster.folder / "journal.csv"
    code, _, error = exctl(cluster, "report", "journal", "--from", "2020-01-01", "--file", file, token=token)
    assert code == 0, error
    return list(csv.DictReader(file.read_text().splitlines()))


def test_a_misbooked_transfer_moves_to_the_right_customer(bank):
    cluster, wrong, right = bank.cluster, bank.customer("wrong"), bank.customer("right")
    bank.book(wrong, "TX-1", 700)
    original = ok(cluster, "account", "movements", wrong.account)["transfers"][0]["reference"]
    assert original in str(rejection(bank.book, right, "TX-1", 700).body)
    command = "correct", original, "EUR", "700", "--to", right.account, "--id", "case-a"
    assert [ok(cluster, *command)["repeated"] for _ in range(2)] == [False, True]
    assert "left to correct" in refused(cluster, *command[:3], "1", "--from", "2", *command[4:7], "case-b")
    assert (bank.balance(wrong), bank.balance(right)) == (0, 700)

    sides = (wrong, "wrong", "withdrawals", "debited"), (right, "right", "deposits", "credited")
    for owner, name, kind, verb in sides:
        assert owner.send("GET", kind)[kind][0]["corrects"] == original
        text = bank.mailbox.to(f"{name}@example.com", f"A correction of 700 EUR was {verb}")[0]
        assert original in text and "lock your account" not in text
    lines = [(one["kind"], one["debit"], one["credit"]) for one in journal(cluster) if one["corrects"] == original]
    assert sorted(lines) == [("transfer", "", "700.00000000"), ("transfer", "700.00000000", "")]
    assert exctl(cluster, "events", "export", "--to", cluster.folder / "events")[0] == 0
    events = [json.loads(line) for line in (cluster.folder / "events").read_text().splitlines()]
    assert [one["type"] for one in events if one.get("corrects") == original] == ["fundsMoved"] * 2

    assert [one["account"] for one in bank.get(f"search?q={original}")["customers"]] == [wrong.account]
    bank.correct("correction-case-a", 700, to=wrong.account)
    assert (bank.balance(wrong), bank.balance(right)) == (700, 0)


def test_the_spent_part_of_a_recalled_transfer_is_a_debt_that_the_fee_account_bears(bank):
    ada, other, capital = bank.customer("ada"), bank.customer("other"), bank.balance("2")
    original = "deposit-" + bank.book(ada, "TX-2", 700)["id"]
    bank.book(other, "TX-3", 700)
    bank.post("withdrawals", account=ada.account, asset="EUR", amount="400", id="spent")
    assert "from must be" in rejection(bank.correct, original, 400, other.account, recall=True).msg
    assert "becomes a debt" in rejection(bank.correct, original, 400, "2", recall=True).msg
    bank.correct(original, 700, recall=True)
    assert rejection(bank.correct, original, 1, recall=True).code == "exceeds"
    assert [Decimal(one["amount"]) for one in bank.get("debts")["debts"]] == [400]
    assert (bank.balance(ada), bank.balance("2")) == (0, capital - 400)
    assert "cannot trade or withdraw" in bank.mailbox.to("ada@example.com", "You owe 400 EUR")[0]
    bank.book(ada, "TX-4", 500)
    assert (bank.balance(ada), bank.balance("2"), bank.get("debts")["debts"]) == (100, capital, [])
    kinds = [one["kind"] for one in journal(bank.cluster) if one["corrects"] == original and one["debit"]]
    assert kinds == ["reversal"]


def test_a_debt_locks_the_sub_accounts_and_takes_their_funds(bank):
    cluster, main = bank.cluster, bank.cluster.customer("debtor")
    made = bank.post("accounts", name="desk", parent=main.name, permissions=["trade"])
    desk = Customer(cluster, "desk", made["apiKey"], made["secretKey"], made["accountId"])
    original = "deposit-" + bank.transfer("deposits/bank", "TX-8", 100, {"account": main.name})["id"]
    bank.post("deposits", account="desk", asset="USDT", amount="100", id="desk")
    bank.post("transfers", **{"from": main.name}, to="desk", asset="EUR", amount="30", id="moved")
    bank.post("withdrawals", account=main.name, asset="EUR", amount="70", id="gone")
    desk.order("BTCUSDT", "BUY", price="100", quantity="0.1")
    bank.correct(original, 100, recall=True)
    assert [Decimal(one["amount"]) for one in bank.get("debts")["debts"]] == [70] and bank.balance("desk") == 0
    until(30, "the order stays", lambda: not desk.get("/api/v3/openOrders"))
    assert rejection(desk.order, "BTCUSDT", "BUY", price="100", quantity="0.1").status == 400
    ok(cluster, "debt", "write-off", main.name, "EUR", "--note", "case 41")
    desk.order("BTCUSDT", "BUY", price="100", quantity="0.1")


def test_a_deposit_is_not_paid_twice_or_moved_once_it_is_taken_back(bank):
    ada, other = bank.customer("taken"), bank.customer("next")
    first, second = (bank.report(ada, name)["id"] for name in ("TX-6", "TX-7"))
    assert rejection(bank.correct, f"deposit-{first}", 100, "2", to=ada.account).status == 400
    bank.post("withdrawals", account=ada.account, asset="EUR", amount="60", id=first)
    assert rejection(bank.correct, f"deposit-{first}", 41, recall=True).code == "exceeds"
    bank.post("people/taken@example.com/lock")
    rejection(bank.report, ada, "TX-7", gone=True)
    assert rejection(bank.correct, f"deposit-{second}", 100, to=other.account).code == "reversed"
    assert [one["source"] for one in bank.get("people/taken@example.com")["locks"]] == ["exchange", "token"]
    bank.correct(f"deposit-{second}", 100, recall=True)
    assert bank.balance(ada) == 40


def test_a_trade_names_both_parties_and_is_compensated_within_its_amount(bank):
    cluster = bank.cluster
    seller, buyer = cluster.customer("seller", BTC=1), cluster.customer("buyer", USDT=1000)
    cluster.customer("third")
    seller.order("BTCUSDT", "SELL", price="600", quantity="1")
    buyer.order("BTCUSDT", "BUY", price="600", quantity="1")
    trade = bank.get("customers/seller/trades?symbol=BTCUSDT")["trades"][0]
    assert (trade["counterparty"], trade["reference"]) == ("buyer", f"trade-BTCUSDT-{trade['id']}")
    found = bank.get(f"search?q={trade['id']}")["customers"]
    assert {one["account"] for one in found} >= {"buyer", "seller"}

    def compensate(amount, asset="BTC", to="seller"):
        return bank.correct(trade["reference"], amount, "buyer", asset=asset, to=to)

    assert rejection(compensate, "0.9", to="third").status == rejection(compensate, 1, "EUR").status == 400
    compensate("0.9")
    assert rejection(compensate, "0.11").code == "exceeds"
    assert Decimal(seller.balances()["BTC"][0]) == Decimal("0.9") and len(seller.trades("BTCUSDT")) == 1


def test_a_correction_is_booked_once_through_a_failover(bank):
    cluster, ada = bank.cluster, bank.customer("failover")
    body = {"corrects": "deposit-" + bank.book(ada, "TX-5")["id"], "asset": "EUR", "amount": "10", "recall": True}
    leader = cluster.leader()

    def send(number):
        try:
            return cluster.admin("POST", "/admin/v1/corrections", body | {"id": f"part-{number}"}, (leader + 1) % 3)
        except (Refused, Unanswered):
            return None

    for number in (0, 1, 2, 0, 1, 2):
        until(30, "not booked", lambda number=number: send(number))
        if number == 1 and leader in cluster.alive():
            cluster.kill(leader)
    cluster.serve(leader)
    assert bank.balance(ada) == 70


def test_accountants_get_the_journal_but_no_snapshot(bank):
    cluster = bank.cluster
    tokens = {"reporting": bank.post("services", name="books", role="reporting")["token"]}
    tokens |= {role: invited(cluster, f"the-{role}", role).token for role in ("treasury", "auditor", "support")}
    cluster.wait_shown()
    expected, file = journal(cluster), cluster.folder / "role.token"
    assert len(expected) >= 2
    file.touch(0o600)
    for role, token in tokens.items():
        file.write_text(token)
        assert "admin" in refused(cluster, "snapshot", "save", token=file)
        if role == "support":
            assert "treasury" in refused(
                cluster, "report", "journal", "--from", "2020-01-01", "--file", cluster.folder / "none", token=file)
        else:
            assert journal(cluster, file) == expected
