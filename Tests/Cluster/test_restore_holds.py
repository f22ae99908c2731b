"""A restored cluster moves no money until its books are compared, and can keep its customers out.

Not here: all parts of a venue together (test_venue_model), ids (test_restore_ids), the old copy (test_successor).
"""

import re
import shlex
import time
from decimal import Decimal

import pytest
from browser import PASSWORD, Browser, customer
from castle import OPEN, Cluster, exchange, until
from chain import ASSET, CONFIRMATIONS, Custody, full_only
from ethereum import Ethereum
from ethereum_chain import new_address
from fix import FIXCluster, Key, Session
from model_bank import ModelBank
from restorable import Restorable
from test_bank import IBAN
from test_chain_faults import reconciled
from test_chain_restores import findings
from test_ethereum_restore import reconcile
from test_exctl import DONE, exctl, ok, refused
from test_markets import rejection
from test_recover import FUNDS, begin_anew, offline, place
from version_9 import unpack

BANK = {"asset": "EUR", "network": "SEPA"}
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
           "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}


class Venue(FIXCluster, Restorable):
    pass


@pytest.fixture
def venue():
    with Venue() as running:
        yield running


def steps(cluster):
    return [f"{one['step']} {one['network']}".strip() for one in ok(cluster, "restore", "status")["steps"]]


@pytest.mark.parametrize("how", ["restore", "force"])
def test_a_paid_bank_withdrawal_cannot_be_cancelled(venue, how):
    def free():
        return [Decimal(one["free"]) for one in ada.send("GET", "wallet")["balances"]]

    venue.post("assets", name="EUR")
    venue.post("networks", **BANK, addressFormat="iban", deposits=True, withdrawals=True, sharedAddress=IBAN, **OPEN)
    ada = customer(venue, "ada@example.com")
    account = str(ada.send("GET", "me")["account"])
    venue.post("deposits/bank", **BANK, amount="5000", txId="in-1", account=account)
    for name, amount in (("paid", "3000"), ("unpaid", "100")):
        venue.post("withdrawals/request", **BANK, account=account, amount=amount, fee="0", address=IBAN, id=name)
        venue.post("withdrawals/approve", id=name)
    venue.save()
    selection = venue.admin("GET", "/admin/v1/bank/payouts?stage=export")["selection"]
    batch = venue.post("bank/payouts/export", selection=selection, **{"except": ["unpaid"]})["number"]
    bank = ModelBank()
    bank.add(500_000, id="in-1")
    bank.execute(venue.admin("GET", f"/admin/v1/bank/batches/{batch}/file"))
    venue.lose_everything_later(how)

    for name in ("paid", "unpaid"):
        assert rejection(ada.send, "DELETE", f"withdrawals/{name}").status == 409
        for route in ("reject", "claim"):
            assert rejection(venue.post, f"withdrawals/{route}", id=name).code == "restored"
    assert venue.admin("GET", "/admin/v1/custody/withdrawals")["withdrawals"] == []
    assert "restore" in refused(venue, "bank", "export", "--yes", "--file", venue.folder / "batch.xml")
    assert steps(venue) == ["access", "network SEPA", "manual"]
    items = venue.admin("GET", "/admin/v1/checklist")["items"]
    assert [one["severity"] for one in items if one["topic"] == "recovery"] == ["danger"] * 3
    # A connector's report waits, and an operator's booking does not.
    tag = ada.send("GET", "deposits/address?asset=EUR&network=SEPA")["tag"]
    venue.post("custody/deposits", **BANK, amount="7", txId="in-2", address=IBAN, tag=tag, confirmations=1)
    venue.post("deposits/bank", **BANK, amount="50", txId="in-3", reference=tag)
    assert free() == [1950] and "HELD AFTER RESTORE" in exctl(venue, "deposit", "list")[1]

    for amount, name in ((700, "in-2"), (5_000, "in-3")):
        bank.add(amount, tag, id=name)
    # The statement must end after the second in which the cluster has resumed.
    time.sleep(3)
    (statement := venue.folder / "statement.xml").write_bytes(bank.camt())
    assert ok(venue, "bank", "import", statement, "--yes")["reconciled"]
    ok(venue, "restore", "confirm", "Network", "sepa")
    assert [rejection(ada.send, "DELETE", f"withdrawals/{name}").status for name in ("paid", "unpaid")] == [404, 409]
    ok(venue, "withdrawal", "cancel", "unpaid")
    assert free() == [2057] and steps(venue) == ["access", "manual"]


@pytest.mark.parametrize("how", ["restore", "force"])
def test_a_closed_exchange_keeps_customers_out_until_it_is_opened(venue, how):
    bot, ada = venue.customer("bot", **FUNDS), customer(venue, "ada@example.com")
    key = Key(venue, "bot")
    assert "No restore" in exctl(venue, "restore", "status")[1]
    assert "nothing to confirm" in refused(venue, "restore", "open")
    venue.save()
    venue.lose_everything_later(how, "--closed")
    for is_restarted in (False, True):
        error = rejection(place, bot, 1)
        assert (error.status, error.code) == (503, -1001)
        assert rejection(ada.send, "GET", "wallet").status == 503
        assert rejection(Browser(venue).login, "ada@example.com", PASSWORD).status == 503
        assert exchange(venue.client_ports[0], "GET", "/ws/btcusdt@trade", headers=UPGRADE)[0] == 503
        with Session(key) as session:
            session.send_logon()
            assert "maintenance" in session.read()[58]
        assert venue.public("/sapi/v1/system/status")["status"] == 1
        code, text, error = exctl(venue, "health")
        assert code == DONE and "closed to customers" in text + error
        if not is_restarted:
            venue.kill(0)
            venue.serve(0)
    assert re.search(r"The last kept entry is \d+, from 20\d\d-.* UTC", exctl(venue, "restore", "status")[1])
    assert "restore confirm access" in refused(venue, "restore", "open")
    ok(venue, "restore", "confirm", "access")
    ok(venue, "restore", "open")
    until(10, "the exchange stays closed", lambda: venue.public("/sapi/v1/system/status")["status"] == 0)
    assert place(bot, 1) and ada.send("GET", "me")["state"] == "active"
    assert steps(venue) == ["manual"]


def test_the_preview_of_a_forced_recovery_shows_the_time_of_the_last_entry(venue):
    venue.customer("anna")
    last = venue.events()[-1]["time"]
    venue.kill(0)
    preview = ["recover", "force-new-cluster", "--data-dir", venue.folder / "node1", "--despite-quorum", "--confirm"]
    text = offline(*preview, "no")[1]
    assert re.search(r"The last kept entry is from 20\d\d-.* UTC", text), text
    done = offline(*preview, re.search(r"up to index (\d+)", text).expand(r"lose everything after \1"), "-o", "json")
    assert 0 <= int(re.search(r'"time": ?(\d+)', done[1])[1]) - last < 30_000_000


# -- Connectors


def follow(cluster, text):
    """Runs the exctl commands that a finding quotes."""
    commands = re.findall(r"'exctl (.*?)'", text)
    assert commands, text
    for command in commands:
        ok(cluster, *shlex.split(command))


def test_reconcile_ends_the_hold_only_once_paid_withdrawals_are_claimed(tmp_path):
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100, address_stock=2) as custody:
        anna = custody.fund("anna", 10)
        custody.connector.kill()
        paid = custody.withdraw(anna, 2)
        backup = custody.back_up_all(tmp_path / "backup")
        custody.connector.start()
        custody.in_mempool(paid)
        custody.restore_parts(castle=backup)
        assert "after a restore" in refused(cluster, "withdrawal", "cancel", paid)
        reconciled(custody)
        assert steps(cluster) == ["access", "manual"] and custody.withdrawal(paid)["state"] == "sent"
        assert "a connector has sent" in refused(cluster, "withdrawal", "fail", paid)
        custody.connector.start()
        custody.check()


@full_only
def test_reconcile_does_not_claim_a_signed_withdrawal_that_has_failed(tmp_path):
    with Cluster(nodes=1) as cluster, Custody(cluster, tapped=True, poll_milliseconds=100, address_stock=2) as custody:
        anna, connector = custody.fund("anna", 10), custody.connector
        connector.kill()
        paid, failed = custody.withdraw(anna, 1), custody.withdraw(anna, 2)
        custody.back_up(tmp_path / "backup")
        connector.interrupt("after", "withdrawals/sent", lambda: custody.post("withdrawals/fail", id=failed))
        connector.start()
        custody.wait_state(failed, "failed")
        del custody.withdrawals[anna, failed]
        custody.settle()
        connector.kill()
        custody.restore(tmp_path / "backup")
        reconciled(custody)
        assert custody.withdrawal(paid)["state"] != "approved"
        ok(cluster, "withdrawal", "cancel", failed)
        connector.start()
        custody.check()


@full_only
def test_a_network_stays_held_while_it_has_an_asset_that_the_connector_does_not_serve(tmp_path):
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100, address_stock=2) as custody:
        custody.post("networks", asset="USDT", network=ASSET, withdrawals=True, confirmations=1, **OPEN)
        custody.back_up(tmp_path / "backup")
        custody.connector.kill()
        custody.restore(tmp_path / "backup")
        code, text = custody.connector.run("reconcile")
        assert code == 0 and "does not serve its asset USDT" in text, text
        assert f"network {ASSET}" in steps(cluster)
        follow(cluster, text)
        assert steps(cluster) == ["access", "manual"]


@pytest.mark.parametrize("how", ["restore", "force"])
def test_an_older_state_holds_funds_without_options(how):
    cluster = Restorable()
    if how == "restore":
        snapshot = unpack("snapshot", cluster.folder / "snapshot")
        code, out, err = offline("snapshot", "restore", snapshot, "--data-dir", cluster.folder / "node1", "--id", 1)
    else:
        unpack("first", cluster.folder / "node1")
        code, out, err = begin_anew(cluster, "--despite-quorum")
    assert code == DONE and "Trading resumes at once, but funds are held" in out, out + err
    with cluster:
        assert steps(cluster) == ["access", "manual"]
        cluster.customer("anna", USDT=100)
        cluster.post("withdrawals/request", account="anna", asset="USDT", amount="1", address="home", id="out")
        cluster.post("withdrawals/approve", id="out")
        assert rejection(cluster.post, "withdrawals/reject", id="out").code == "restored"
        # The old cluster's last entry has the index 3.
        assert ok(cluster, "restore", "status")["lastIndex"] == 3
        ok(cluster, "verify")


@full_only
def test_a_deposit_whose_return_castle_and_the_journal_have_lost_is_not_credited(tmp_path):
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100, address_stock=2) as custody:
        anna = custody.fund("anna", 10)
        backup = custody.back_up_all(tmp_path / "backup")
        txid = custody.node.pay(custody.addresses[anna], 3)
        deposit = custody.wait_deposit(txid, state="pending")["id"]
        custody.post("deposits/hold", id=deposit)
        custody.node.mine(CONFIRMATIONS)
        custody.wait_deposit(txid, confirmations=CONFIRMATIONS)
        name = custody.post("deposits/return", id=deposit, address=custody.node.address())["withdrawal"]
        custody.mine_until("the return is not paid", lambda: custody.withdrawal(name)["state"] == "confirmed")
        custody.restore_parts(castle=backup, journal=backup)
        follow(cluster, next(text for key, text in findings(custody).items() if key.startswith(f"match:{deposit}")))
        reconciled(custody, *shlex.split(re.search(r"pass (--assign .*)", "\n".join(findings(custody).values()))[1]))
        custody.connector.start()
        custody.wait_deposit(txid, state="returned")
        custody.check()


@pytest.fixture
def ethereum():
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as running:
        running.fund("anna")
        yield running


def test_a_returned_token_deposit_is_not_credited_after_the_journal_is_lost_too(ethereum, tmp_path):
    ethereum.back_up(tmp_path)
    ethereum.set_terms("USDT", creditMax="5")
    txid = ethereum.pay("USDT", 70, ethereum.addresses["anna"])
    deposit = ethereum.mine_until(lambda: next(
        (one for one in ethereum.listed("custody/deposits") if one["review"] == "held"), None))
    ethereum.return_deposit(deposit, new_address())
    ethereum.settle()
    ethereum.connector.kill()
    ethereum.restore(tmp_path)
    ethereum.connector.journal.unlink()
    text = reconcile(ethereum)[1]
    assert ethereum.balance("anna", "USDT") == 1000, txid
    follow(ethereum.cluster, re.search(r"finding: .*has the amount of deposit.*", text)[0])
    code, text = reconcile(ethereum, *shlex.split(re.search(r"pass (--assign .*)", reconcile(ethereum)[1])[1]))
    assert code == 0, text
    ethereum.connector.start()
    ethereum.check()


def test_ether_from_a_contract_is_credited_once_however_two_journals_divide_it(ethereum, tmp_path):
    def pay(amount):
        ethereum.node.pay_by_contract(ethereum.addresses["anna"], amount * 10**18, 10**6)
        ethereum.expect("anna", "ETH", amount)
        ethereum.expect("anna", "USDT", 2)

    def wait_credited():
        ethereum.mine_until(lambda: ethereum.balance("anna", "ETH") == ethereum.expected("anna", "ETH"))

    connector = ethereum.connector
    # Without collections, the address keeps the ETH of both payments.
    connector.restart(collect_min="ETH:1000, USDT:5000")
    before = connector.journal.read_bytes()
    ethereum.back_up(tmp_path)
    for amount in (1, 2):
        pay(amount)
        wait_credited()
    connector.kill()
    after = connector.journal.read_bytes()
    ethereum.restore(tmp_path)
    # The first journal finds one deposit of 3 ETH, and the second has it as two.
    for journal in (before, after):
        connector.kill()
        connector.journal.write_bytes(journal)
        code, text = reconcile(ethereum)
        assert code == 0, text
        connector.start()
        ethereum.mine_blocks()
        assert ethereum.balance("anna", "ETH") == 13
    ethereum.check()
