"""A bank transfer is credited once, however its id is typed and whichever route books it."""

import pytest
from bank import IBAN, Bank
from castle import Cluster, until
from test_exctl import exctl, ok
from test_markets import rejection


@pytest.fixture
def bank():
    with Cluster(nodes=1) as cluster:
        yield Bank(cluster)


def test_a_booking_is_checked_and_an_equal_id_is_a_repeat(bank):
    ada = bank.customer("ada")
    for wrong in ("", IBAN[:-1] + "1"):
        assert rejection(bank.post, "networks", **bank.network, sharedAddress=wrong).status == 400
    assert "depositMin" in str(rejection(bank.book, ada, "TX-1", 1).body)
    assert "decimals" in str(rejection(bank.book, ada, "TX-1", "10.0051").body)
    mistyped = f"{ada.tag[:-1]}{(int(ada.tag[-1]) + 1) % 10}"
    assert "typo" in str(rejection(bank.book, ada, "TX-1", reference=mistyped).body)
    assert [bank.book(ada, typed)["repeated"] for typed in ("TX-1", " TX-1\t")] == [False, True]
    assert rejection(bank.book, ada, "TX-1", 101).status == 409
    assert rejection(bank.assign, ada, "TX-1").status == 409
    assert bank.report(ada, "TX-1")["state"] == "credited"
    bank.assign(ada, "TX-2")
    assert bank.book(ada, "TX-2")["repeated"]
    bank.post("policy", depositLevel=2)
    assert [(one["state"], one["repeated"]) for one in (bank.book(ada, "4"), bank.book(ada, "4"))] == [
        ("pending", False), ("pending", True)]
    bank.post("policy", depositLevel=0)
    assert bank.balance(ada) == 300


def test_a_manual_deposit_and_a_transfer_are_not_both_credited(bank):
    ada = bank.customer("ada")
    manual = {"account": ada.account, "asset": "EUR", "amount": "100"}
    bank.post("deposits", **manual, id="TX-3")
    assert "booked by hand" in str(rejection(bank.book, ada, "TX-3").body)
    assert "manual deposit" in bank.book(ada, "tx 3")["warning"]
    assert [bank.report(ada, "tx-3")["state"], bank.assign(ada, "tx/3")["state"]] == ["pending"] * 2
    bank.book(ada, "TX-1")
    assert rejection(bank.post, "deposits", **manual, id="tx/1").status == 409
    assert bank.balance(ada) == 200


@pytest.mark.parametrize("route", ["report", "book"])
def test_similar_ids_wait_for_a_decision_and_lock_nobody(bank, route):
    ada, bob, send = bank.customer("ada"), bank.customer("bob"), getattr(bank, route)
    assert send(ada, "1/71")["state"] == "credited"
    other, same = send(bob, "17/1", 30), send(ada, "001-71")
    assert bank.get("custody/reversals")["reversals"] == [] and bank.get("networks")["networks"][0]["withdrawals"]
    held = bank.get("deposits/queue?review=held")["deposits"]
    assert [(one["txId"], one["similarTo"]["txId"]) for one in held] == [("17/1", "1/71"), ("001-71", "1/71")]
    assert "id resembles 1/71" in exctl(bank.cluster, "deposit", "list")[1]
    ok(bank.cluster, "deposit", "release", other["id"])
    ok(bank.cluster, "deposit", "merge", same["id"])
    for arguments in ((ada, "1/71"), (bob, "17/1", 30), (ada, "001-71")):
        assert send(*arguments)["state"] == "credited"
    assert (bank.balance(ada), bank.balance(bob), len(ada.send("GET", "deposits")["deposits"])) == (100, 30, 1)
    assert rejection(bank.correct, f"deposit-{same['id']}", 100, recall=True).status == 404
    # The warning's remedy for a wrong merge.
    assert "with '-' after the id" in bank.book(ada, "001-71")["warning"]
    ok(bank.cluster, "deposit", "release", bank.book(ada, "001-71-")["id"])
    assert bank.balance(ada) == 200


def test_another_output_does_not_credit_a_transfer_again(bank):
    ada = bank.customer("ada")
    bank.book(ada, "TX-1")
    assert rejection(bank.assign, ada, "TX-1", output=1).status == 400
    # A connector can tell the entries of one statement apart by their outputs.
    for output, amount, state in ((1, 100, "pending"), (2, 40, "credited")):
        assert rejection(bank.report, ada, "TX-1", amount, output=output, tag="").status == 404
        until(30, "not queued", lambda: bank.get("deposits/untagged")["deposits"])
        assert bank.assign(ada, "TX-1", amount, output=output)["state"] == state
    assert bank.balance(ada) == 140


def test_a_booking_does_not_contradict_a_report_without_a_reference(bank):
    ada = bank.customer("ada")
    assert rejection(bank.report, ada, "TX-1", tag="").status == 404
    assert rejection(bank.book, ada, "TX-1", 1000).body["code"] == "mismatch"
    assert rejection(bank.report, ada, "TX-1", tag="", gone=True).status == 404
    assert rejection(bank.book, ada, "TX-1").body["code"] == "gone" and bank.balance(ada) == 0


def test_a_second_withdrawal_or_a_debit_with_one_bank_id_is_questioned(bank):
    ada, warnings = bank.customer("ada"), []
    bank.book(ada, "TX-1")
    for name in ("first", "second"):
        bank.post("withdrawals/request", **bank.network, account=ada.account, amount="10", address=IBAN, id=name)
        for step in ("approve", "claim"):
            bank.post(f"withdrawals/{step}", id=name)
        bank.post("withdrawals/sent", id=name, txId="OUT-1")
        warnings.append(bank.post("withdrawals/confirm", id=name, txId="OUT-1").get("warning", ""))
    assert warnings[0] == "" and "withdrawal first has the transaction id OUT-1 too" in warnings[1]
    code, _, error = exctl(bank.cluster, "withdrawal", "create", ada.account, "EUR", "10", "--id", "out-1")
    assert code != 0 and "has paid withdrawal" in error and bank.balance(ada) == 80
    bob = bank.customer("bob")
    bank.book(bob, "TX-2")
    code, _, error = exctl(bank.cluster, "withdrawal", "create", bob.account, "EUR", "10", "--id", "OUT-1")
    assert code == 0 and "has the transaction id OUT-1 too" in error
    name = bank.request(bob, 10, IBAN)
    for step in ("approve", "claim"):
        bank.post(f"withdrawals/{step}", id=name)
    assert rejection(bank.post, "withdrawals/sent", id=name, txId="OUT-1").code == "debited"


def test_the_holder_is_a_term_of_the_network(bank):
    ok(bank.cluster, "network", "set", "EUR", "SEPA", "holder=Burg & Söhne  GmbH")
    bank.cluster.wait_shown()
    assert bank.customer("ada").send("GET", "deposits/address?asset=EUR")["holder"] == "Burg & Söhne GmbH"
    assert rejection(bank.post, "networks", asset="BTC", network="BTC", holder="Burg").status == 400


def test_a_mark_before_three_digits_is_rejected_for_cents(bank):
    ada, cluster = bank.customer("ada"), bank.cluster
    for typed in ("25.000", "25,000"):
        assert "write 25000 or 25.00" in str(rejection(bank.book, ada, "TX-1", typed).body)
    for command in (
            f"deposit {ada.account} EUR 25.000 --id typed", "allowance EUR --level 1 25.000",
            "network set EUR SEPA creditMax=25.000", "network set USDT ACH step=0.01 oneMax=25.000",
            "symbol add BTCEUR --base BTC --quote EUR --tick-size 0.01 --step-size 0.001 --max-price 25.000"):
        code, _, error = exctl(cluster, *command.split())
        assert code != 0 and "write 25000 or 25.00" in error, (command, error)
    # The bank's id was not used up.
    bank.book(ada, "TX-1", "25.00")
    ok(cluster, "deposit", ada.account, "BTC", "25.000", "--id", "coins")
    assert bank.balance(ada) == 25


def test_only_a_bank_network_is_marked_for_the_alert_rules():
    with Cluster(nodes=1) as cluster:
        def marked():
            return {name: value for name, value in cluster.metrics(0).items() if "network_is_bank" in name}

        cluster.admin("POST", "/admin/v1/networks", {"asset": "USDT", "network": "ETH"})
        cluster.admin(
            "POST", "/admin/v1/networks",
            {"asset": "USDT", "network": "SEPA", "addressFormat": "iban", "sharedAddress": IBAN})
        until(30, marked, lambda: marked() == {'castle_network_is_bank{asset="USDT",network="SEPA"}': 1})
