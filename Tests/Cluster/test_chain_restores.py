"""After a restore or a theft, the connector's books agree with the chain, and no remedy loses money.

Each test has its own exchange with one node. CI runs a selection, and make test-chain runs all.
Not here: every combination of restores (test_chain_model).
"""

import re
import shlex
import time
from decimal import Decimal

import pytest
from castle import Cluster, until
from chain import ASSET, CONFIRMATIONS, WITHDRAWAL_FEE, Custody, full_only
from test_chain_faults import reconciled
from test_exctl import exctl, ok, refused


@pytest.fixture
def custody(request):
    options = getattr(request, "param", {})
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100, address_stock=2, **options) as running:
        yield running


def findings(custody, *words):
    """Runs reconcile, and returns the texts of its findings by id."""
    output = custody.connector.run("reconcile", *words)[1]
    return {name: text for text, name in re.findall(r"^finding: (.*)\n  id: (.*)$", output, re.M)}


def bump(custody, name):
    """Lets the connector replace a withdrawal's transaction. Returns the bytes of both versions."""
    first = custody.in_mempool(name)
    custody.node.mine(3, only=[])
    return [custody.node.bytes_of(txid, "hot") for txid in (first, custody.in_mempool(name, other_than=first))]


def new_customer(custody, backup):
    """Returns an account whose address the connector has created after the backup."""
    while True:
        name = custody.account(f"customer{next(custody.numbers)}")
        if custody.addresses[name] not in (backup / "journal").read_text():
            return name


def wait_missing(custody, amount):
    until(30, lambda: f"{amount} should be missing: {custody.reserve()}", lambda: (
        custody.connector.metrics().get("chain_height") == len(custody.node.blocks)
        and custody.reserve()["missing"] == amount))


def test_the_connector_reports_when_its_journal_was_last_saved(custody, tmp_path):
    assert "journal_backup_time_seconds" not in custody.connector.metrics()
    start = time.time()
    custody.back_up_all(tmp_path / "backup")
    assert start - 1 <= custody.connector.metrics()["journal_backup_time_seconds"] <= time.time()


# -- Any mined version settles a withdrawal.


def test_an_earlier_version_settles_a_batch_after_the_machine_is_lost(custody, tmp_path):
    custody.node.allow_replacements()
    anna, backup = custody.fund("anna", 10), custody.back_up_all(tmp_path / "backup")
    custody.connector.kill()
    names = [custody.withdraw(anna, 1) for _ in range(3)]
    custody.connector.start()
    first, _ = bump(custody, names[0])
    custody.restore_parts(wallet=backup, journal=backup)
    custody.node.mine(CONFIRMATIONS, only=[first])
    reconciled(custody)
    custody.connector.start()
    custody.check()


@full_only
def test_no_refund_is_advised_while_an_unreported_version_matches(custody, tmp_path):
    custody.node.allow_replacements()
    anna, before = custody.fund("anna", 10), custody.back_up_all(tmp_path / "before")
    name = custody.withdraw(anna, 1)
    custody.in_mempool(name)
    sent = custody.back_up_all(tmp_path / "sent")
    _, second = bump(custody, name)
    custody.restore_parts(castle=sent, wallet=before, journal=before)
    custody.node.mine(CONFIRMATIONS, only=[second])
    found = findings(custody)
    assert {one.partition(":")[0] for one in found} == {"unknown-payment", "match"}, found
    reconciled(custody, *shlex.split(re.search(r"pass (--assign .*)", "\n".join(found.values()))[1]))
    custody.connector.start()
    custody.check()


@full_only
def test_a_lost_version_that_is_mined_after_reconciling_settles_its_withdrawal(custody, tmp_path):
    custody.node.allow_replacements()
    name = custody.withdraw(custody.fund("anna", 10), 1)
    custody.in_mempool(name)
    backup = custody.back_up_all(tmp_path / "backup")
    _, second = bump(custody, name)
    custody.restore_parts(castle=backup, wallet=backup, journal=backup)
    reconciled(custody)
    custody.node.mine(CONFIRMATIONS, only=[second])
    custody.connector.start()
    custody.check(30)


@full_only
def test_a_lost_withdrawal_is_refunded_only_once_no_version_can_be_mined(custody, tmp_path):
    node, connector = custody.node, custody.connector
    node.allow_replacements()
    anna, before = custody.fund("anna", 10), custody.back_up_all(tmp_path / "before")
    name = custody.withdraw(anna, 1)
    custody.in_mempool(name)
    sent = custody.back_up_all(tmp_path / "sent")
    versions = bump(custody, name)
    custody.restore_parts(wallet=before, journal=sent)
    text, = findings(custody).values()
    assert "an earlier version can still be mined, so do not refund it" in text
    assert connector.run("evacuate")[0] == 0
    node.mine(CONFIRMATIONS)
    text, = findings(custody).values()
    assert "reported as sent" in text and "see 'Refund a withdrawal'" in text
    assert not any(node.call("testmempoolaccept", [one])[0]["allowed"] for one in versions)
    ok(custody.cluster, "withdrawal", "fail", name)
    del custody.withdrawals[anna, name]
    reconciled(custody)
    assert connector.run("resume")[0] == 0
    connector.start()
    custody.check()


@full_only
@pytest.mark.parametrize("custody", [{"tapped": True}], indirect=True)
def test_an_evacuation_takes_the_coins_of_a_payment_that_the_journal_has_lost(custody, tmp_path):
    anna, backup = custody.fund("anna", 5, 5), custody.back_up_all(tmp_path / "backup")
    killed = custody.connector.interrupt("before", "sendrawtransaction", custody.connector.kill)
    custody.withdraw(anna, 2)
    assert killed.wait(30)
    custody.restore_parts(journal=backup)
    assert custody.node.call("listlockunspent", wallet="hot")
    code, output = custody.connector.run("evacuate")
    assert code == 0, output
    assert custody.node.call("getbalance", wallet="hot") == 0


@full_only
def test_no_refund_is_advised_for_a_payment_from_the_cold_wallet(custody):
    node, anna = custody.node, custody.fund("anna", 10)
    custody.connector.restart(hot_min=1, hot_target=2, hot_max=3)
    custody.mine_until("no sweep", lambda: re.search("sweep .*: paid", custody.connector.log()))
    custody.connector.kill()
    address = node.address()
    name = custody.withdraw(anna, 5, address)
    draft = node.call(
        "walletcreatefundedpsbt", [], [{address: Decimal(5)}], 0, {"changeAddress": node.cold_address}, wallet="vault")
    signed = node.call("walletprocesspsbt", draft["psbt"], wallet="vault")["psbt"]
    txid = node.call("sendrawtransaction", node.call("finalizepsbt", signed)["hex"])
    node.mine(CONFIRMATIONS)
    ok(custody.cluster, "withdrawal", "sent", name, "--note", txid)
    ok(custody.cluster, "withdrawal", "confirm", name)
    ok(custody.cluster, "connector", "book-fee", ASSET, ASSET, txid, f"{draft['fee']:f}")
    reconciled(custody)


def cancel_a_lost_payment(custody, folder):
    """Cancels a withdrawal whose payment Castle and the wallet have lost. Returns its id and that transaction."""
    anna = custody.fund("anna", 10)
    custody.connector.kill()
    name = custody.withdraw(anna, 2)
    backup = custody.back_up_all(folder)
    custody.connector.start()
    lost = custody.node.bytes_of(custody.in_mempool(name), "hot")
    custody.restore_parts(castle=backup, wallet=backup)
    custody.node.call("keypoolrefill", 100, wallet="hot")
    assert "after a restore" in refused(custody.cluster, "withdrawal", "cancel", name)
    # An operator ends the hold too early.
    ok(custody.cluster, "restore", "confirm", "network", ASSET)
    ok(custody.cluster, "withdrawal", "cancel", name)
    return name, lost


@full_only
@pytest.mark.parametrize(("is_ruled_out", "is_forgotten"), [(False, False), (True, False), (True, True)])
def test_a_debit_by_hand_is_undone_only_while_its_payment_is_impossible(custody, tmp_path, is_ruled_out, is_forgotten):
    node, connector = custody.node, custody.connector
    name, lost = cancel_a_lost_payment(custody, tmp_path / "backup")
    ok(custody.cluster, "withdrawal", "create", "anna", ASSET, "2", "--id", "by-hand")
    reconciled(custody, "--accept", name)
    connector.start()
    connector.wait_rounds()
    assert not custody.findings()
    if is_ruled_out:
        debited = custody.back_up_all(tmp_path / "debited")
        assert connector.run("evacuate")[0] == 0
        node.mine()
        custody.wait_finding(f"never-paid:{name}")
        if is_forgotten:
            custody.dismiss(f"never-paid:{name}")
            connector.wait_rounds()
            custody.restore_parts(journal=debited)
        node.reorganise(1, [lost])
        connector.restart()
    node.mine(CONFIRMATIONS, only=[] if is_ruled_out else [lost])
    until(30, connector.log, lambda: f"{name}: paid by" in connector.log())
    connector.wait_rounds()
    assert [one for one in custody.findings() if name in one] == [f"late-payment:{name}"] * is_ruled_out


@full_only
def test_a_cancelled_withdrawal_has_a_finding_while_it_can_be_mined(custody, tmp_path):
    name, _ = cancel_a_lost_payment(custody, tmp_path / "backup")
    assert "Rule out lost transactions" in findings(custody)[f"undebited:{name}"]
    assert custody.connector.run("evacuate")[0] == 0
    custody.node.mine(CONFIRMATIONS)
    reconciled(custody)


@full_only
def test_accepting_a_withdrawal_dismisses_no_finding_that_was_not_printed(custody, tmp_path):
    anna, backup = custody.fund("anna", 10), custody.back_up_all(tmp_path / "backup")
    name = custody.withdraw(anna, 1)
    custody.in_mempool(name)
    custody.restore_parts(wallet=backup)
    custody.node.call("keypoolrefill", 100, wallet="hot")
    assert custody.connector.run("evacuate")[0] == 0
    custody.node.mine(CONFIRMATIONS)
    token = custody.post("services", name="hot-2", role="custody", addresses=["127.0.0.1"])["token"]
    (custody.connector.folder / "token").write_text(token)
    text, = findings(custody).values()
    assert "claimed by another token" in text
    text, = findings(custody, "--accept", name).values()
    assert "see 'Refund a withdrawal'" in text


@full_only
def test_each_shortfall_is_accepted_by_the_assets_name(custody):
    custody.fund("anna", 1)
    custody.connector.kill()
    for number in range(2):
        ok(custody.cluster, "deposit", "anna", ASSET, "1", "--id", f"unbacked{number}")
        assert [name.partition(":")[0] for name in findings(custody)] == ["shortfall"]
        reconciled(custody, "--accept", ASSET)


# -- Every receipt is credited to its owner, belongs to a payment, or is listed.


def test_each_deposit_to_a_forgotten_address_is_an_item_that_is_owed(custody, tmp_path):
    node = custody.node
    custody.fund("anna", 1)
    backup = custody.back_up_all(tmp_path / "backup")
    address, other = (custody.addresses[name] for name in (new_customer(custody, backup), custody.account("carl")))
    before = node.call("sendmany", "", {address: 5, other: 2}, wallet="world")
    node.mine(CONFIRMATIONS)
    custody.restore_parts(castle=backup, journal=backup)
    reconciled(custody)
    assert sorted(Decimal(one["amount"]) for one in custody.items(before)) == [2, 5]
    assert [custody.reserve()[name] for name in ("held", "owed", "unassigned", "missing")] == [8, 1, 7, 0]
    custody.assign(before, "--account", "anna")
    custody.connector.start()
    later = node.pay(address, 9)
    # The item outlasts the wallet's listing.
    for blocks in (130, 1):
        node.mine(blocks)
        custody.connector.wait_rounds()
    custody.connector.restart()
    custody.connector.wait_rounds()
    assert [one["txId"] for one in custody.items()] == [later] and custody.balance("anna") == 8
    assert [custody.reserve()[name] for name in ("held", "owed", "unassigned", "missing")] == [17, 8, 9, 0]


@full_only
@pytest.mark.parametrize("keeps_journal", [True, False])
def test_a_paid_withdrawal_of_funds_that_a_restore_has_lost_is_a_debt(custody, tmp_path, keeps_journal):
    anna, ben = custody.fund("anna", 10), custody.fund("ben", 1)
    backup = custody.back_up_all(tmp_path / "backup")
    custody.post("transfers", **{"from": anna}, to=ben, asset=ASSET, amount="5", id="bought")
    txid = custody.in_mempool(custody.withdraw(ben, 4))
    custody.node.mine(CONFIRMATIONS)
    custody.restore_parts(castle=backup, **{} if keeps_journal else {"journal": backup})
    if not keeps_journal:
        assert f"unknown-payment:{txid}" in findings(custody)
        custody.assign(txid, "--account", ben)
    reconciled(custody, *[] if keeps_journal else ["--accept", txid])
    (debt,) = custody.admin("GET", "debts")["debts"]
    assert (debt["account"], Decimal(debt["amount"])) == (ben, 3 + WITHDRAWAL_FEE * keeps_journal)
    custody.connector.start()
    custody.check_books()


@full_only
def test_a_forgotten_address_is_not_given_to_another_customer(custody, tmp_path):
    backup = custody.back_up_all(tmp_path / "backup")
    forgotten = custody.addresses[new_customer(custody, backup)]
    custody.restore_parts(castle=backup, wallet=backup, journal=backup)
    reconciled(custody)
    custody.connector.restart(address_stock=10)
    custody.wait_stock()
    assert forgotten not in {one["address"] for one in custody.admin("GET", "custody/addresses/list")["addresses"]}


@full_only
def test_a_lost_withdrawal_to_a_forgotten_address_has_findings_for_both_customers(custody, tmp_path):
    anna, backup = custody.fund("anna", 10), custody.back_up_all(tmp_path / "backup")
    txid = custody.in_mempool(custody.withdraw(anna, 2, custody.addresses[new_customer(custody, backup)]))
    custody.node.mine(CONFIRMATIONS)
    custody.restore_parts(castle=backup, wallet=backup, journal=backup)
    found = findings(custody)
    assert sorted(name.split(":")[:2] for name in found) == [["own-payment", txid], ["unknown-payment", txid]]


@full_only
def test_reconcile_names_the_dismissals_whose_bookings_a_restore_may_have_undone(custody, tmp_path):
    custody.fund("anna", 10)
    backup = custody.back_up_all(tmp_path / "backup")
    txid = custody.node.call("sendtoaddress", custody.node.address(), 1, wallet="hot")
    ok(custody.cluster, "withdrawal", "create", "anna", ASSET, "1", "--id", txid)
    custody.dismiss(f"unknown-payment:{txid}")
    custody.connector.wait_health()
    custody.restore_parts(castle=backup)
    for _ in range(2):
        (name, text), = findings(custody).items()
        assert name.startswith("restore:") and text.endswith(f"unknown-payment:{txid}")


def test_a_lost_consolidation_is_not_credited_to_a_customer(custody, tmp_path):
    node, connector = custody.node, custody.connector
    custody.fund("anna", *[5] * 6)
    backup = custody.back_up_all(tmp_path / "backup")
    connector.restart(coins_max=4)
    txid, = until(60, connector.log, lambda: node.call("getrawmempool"))
    node.call("syncwithvalidationinterfacequeue")
    consolidation = node.bytes_of(txid, "hot")
    custody.restore_parts(wallet=backup, journal=backup)
    reconciled(custody)
    connector.restart(coins_max=0)
    newcomers = [custody.account(f"customer{number}") for number in range(4)]
    node.mine(CONFIRMATIONS, only=[consolidation])
    custody.wait_finding(f"unknown-payment:{txid}")
    connector.wait_rounds()
    assert [custody.balance(name) for name in newcomers] == [0] * 4
    connector.kill()
    reconciled(custody)
    connector.start()
    custody.check()


@full_only
def test_the_hot_wallets_own_payment_to_a_customer_is_not_a_deposit(custody):
    anna = custody.fund("anna", 10)
    txid = custody.node.call("sendtoaddress", custody.addresses[anna], 3, wallet="hot")
    custody.node.mine(CONFIRMATIONS)
    custody.connector.wait_rounds()
    assert custody.balance(anna) == 10
    assert "the exchange's own coins" in custody.wait_finding(f"own-payment:{txid}")


@full_only
def test_an_own_payment_that_an_earlier_release_has_reported_is_credited(custody):
    anna = custody.fund("anna", 10)
    custody.connector.kill()
    txid = custody.node.call("sendtoaddress", custody.addresses[anna], 3, wallet="hot")
    output = custody.node.call("gettransaction", txid, wallet="hot")["details"][0]["vout"]
    custody.post("custody/deposits", network=ASSET, asset=ASSET, txId=txid, output=output, amount="3",
                 address=custody.addresses[anna], confirmations=0)
    custody.node.mine(CONFIRMATIONS)
    custody.connector.start()
    custody.wait_deposit(txid, state="credited")
    custody.connector.wait_rounds()
    assert list(custody.findings()) == [f"unknown-payment:{txid}"]


def test_an_old_deposit_that_waits_for_a_level_is_no_finding(custody):
    anna = custody.account("anna")
    custody.post("policy", depositLevel=2)
    txid = custody.deposit(anna, 5)
    custody.node.mine(130)
    custody.wait_deposit(txid, levelNeeded=2)
    custody.mine_blocks(2)
    assert not custody.findings()
    custody.post("people/anna@example.com/level", level=2)
    assert custody.balance(anna) == 5
    custody.check()


def test_a_level_does_not_credit_a_deposit_that_was_returned_before_a_restore(custody, tmp_path):
    anna = custody.account("anna")
    custody.post("policy", depositLevel=2)
    returned, kept = custody.node.pay(custody.addresses[anna], 3), custody.deposit(anna, 5)
    custody.node.mine(CONFIRMATIONS)
    for txid in (returned, kept):
        custody.wait_deposit(txid, confirmations=CONFIRMATIONS)
    ids = {one["txId"]: one["id"] for one in custody.listed("custody/deposits")}
    custody.back_up(tmp_path / "backup")
    custody.post("deposits/hold", id=ids[returned])
    sender = custody.node.address()
    paid = custody.post("deposits/return", id=ids[returned], address=sender)["withdrawal"]
    custody.mine_until("the return is not paid", lambda: custody.withdrawal(paid)["state"] == "confirmed")
    custody.connector.kill()
    custody.restore(tmp_path / "backup")
    custody.post("people/anna@example.com/level", level=2)
    assert custody.balance(anna) == 0
    custody.wait_deposit(kept, restoreHold=True)
    custody.post("networks", asset=ASSET, network=ASSET, creditMax="4")
    assert f"exctl deposit return {ids[returned]}" in "".join(findings(custody).values())
    custody.post("deposits/hold", id=ids[returned])
    assert findings(custody)
    custody.post("deposits/return", id=ids[returned], address=sender)
    reconciled(custody)
    custody.wait_deposit(kept, reason="creditMax")
    custody.post("deposits/release", id=ids[kept])
    assert custody.balance(anna) == 5


# -- Nothing covers a theft.


def test_waiting_deposits_do_not_cover_a_theft(custody):
    node, anna = custody.node, custody.fund("anna", 10)
    txid = node.call("sendtoaddress", node.address(), 4, wallet="hot")
    stolen = 4 - node.call("gettransaction", txid, wallet="hot")["fee"]
    node.mine(CONFIRMATIONS)
    wait_missing(custody, stolen)
    custody.post("networks", asset=ASSET, network=ASSET, deposits=False)
    deposit = custody.deposit(anna, 5)
    for confirmations in range(1, CONFIRMATIONS + 1):
        node.mine()
        custody.wait_deposit(deposit, confirmations=confirmations)
        custody.connector.wait_rounds()
        wait_missing(custody, stolen)
    assert custody.reserve()["uncredited"] == 5
    assert "LESS THAN OWED" in exctl(custody.cluster, "report", "totals")[1]


@full_only
def test_a_withdrawal_to_another_customer_is_counted_once(custody):
    anna, ben = custody.fund("anna", 10), custody.account("ben")
    txid = custody.in_mempool(custody.withdraw(anna, 4, custody.addresses[ben]))
    for confirmations in range(CONFIRMATIONS):
        custody.wait_deposit(txid, confirmations=confirmations)
        custody.connector.wait_rounds()
        assert (custody.reserve()["held"], custody.reserve()["inFlight"]) == (6, 4)
        custody.node.mine()


def test_a_rejected_fee_is_not_held(custody):
    node = custody.node
    custody.fund("anna", 10)
    custody.post("networks", asset=ASSET, network=ASSET, networkFeeMax="0.05")
    raw = node.call("createrawtransaction", node.call("listunspent", wallet="hot"), [{node.address(): Decimal(1)}, {
        node.call("getrawchangeaddress", wallet="hot"): Decimal(3)}])
    txid = node.call("sendrawtransaction", node.call("signrawtransactionwithwallet", raw, wallet="hot")["hex"], 0)
    node.mine(CONFIRMATIONS)
    custody.wait_finding(f"fee:{txid}")
    wait_missing(custody, 7)


@full_only
@pytest.mark.parametrize("is_sweep", [False, True])
def test_an_own_transfer_above_the_fee_limit_is_not_adopted(custody, is_sweep):
    node = custody.node
    custody.fund("anna", 10)
    custody.connector.kill()
    output = {node.cold_address: Decimal(1)} if is_sweep else {"data": "00"}
    raw = node.call("createrawtransaction", node.call("listunspent", wallet="hot"), [output, {
        node.call("getrawchangeaddress", wallet="hot"): Decimal(3)}])
    txid = node.call("sendrawtransaction", node.call("signrawtransactionwithwallet", raw, wallet="hot")["hex"], 0)
    node.mine(CONFIRMATIONS)
    assert (node.cold_address if is_sweep else "only its fee") in findings(custody)[f"unknown-payment:{txid}"]


# -- Compaction changes no finding.


@pytest.mark.parametrize("is_closed", [False, pytest.param(True, marks=full_only)])
def test_a_replaced_version_raises_no_finding_after_a_compaction(custody, is_closed):
    node, connector = custody.node, custody.connector
    node.allow_replacements()
    first, second = bump(custody, custody.withdraw(custody.fund("anna", 10), 1))
    fork = len(node.blocks)
    if is_closed:
        custody.settle()
    connector.kill()
    node.mine()
    # The wallet forgets the conflict with a block that is removed.
    node.reorganise(len(node.blocks) - fork, [second])
    node.restart()
    replaced = node.call("decoderawtransaction", first)["txid"]
    assert node.call("gettransaction", replaced, wallet="hot")["confirmations"] == 0
    connector.start()
    custody.settle()
    connector.kill()
    node.mine(250)
    connector.compact()
    connector.wait_rounds()
    assert not custody.findings()
    custody.check()
