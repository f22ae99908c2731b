"""Batches, consolidation, the fee cap, the emergency stop and the journal's compaction, on a real chain node.

Each test has its own exchange with one node. CI runs a selection, and make test-chain runs all.
"""

import json
import threading
from decimal import Decimal

import pytest
from castle import Cluster, until
from chain import ASSET, CONFIRMATIONS, Custody, full_only
from test_exctl import exctl
from test_reserves import report


@pytest.fixture
def custody():
    with Cluster(nodes=1) as cluster, Custody(cluster, tapped=True, poll_milliseconds=100) as running:
        yield running


def fees(custody):
    return {one["txId"]: Decimal(one["amount"]) for one in custody.listed("custody/fees")}


def hot_coins(custody):
    return custody.node.call("listunspent", 0, wallet="hot")


def test_forty_withdrawals_from_two_coins_are_mined_within_two_blocks(custody):
    node, anna = custody.node, custody.fund("anna", 30, 30)
    # The worst case: two early withdrawals have taken both coins.
    names = [custody.withdraw(anna, "0.1")]
    custody.in_mempool(names[0])
    names.append(custody.withdraw(anna, "0.1"))
    custody.in_mempool(names[1])
    names += [custody.withdraw(anna, "0.1", address) for address in [node.address() for _ in range(19)] * 2]
    node.mine()
    transactions = {custody.in_mempool(name) for name in names[2:]}
    node.mine()
    received = node.mined_outputs()
    assert sum(len(received[address]) for address in {own for own, _ in custody.withdrawals.values()}) == 40
    custody.check()
    assert len(transactions) == 1 and len(fees(custody)) == 3
    assert len({custody.withdrawal(name)["output"] for name in names[2:]}) == 38


@pytest.mark.parametrize("winner", ["replacement", pytest.param("original", marks=full_only)])
def test_a_bumped_batch_pays_once_and_books_one_fee(custody, tmp_path, winner):
    node, anna = custody.node, custody.fund("anna", 30)
    node.allow_replacements()
    custody.post("deposits", account="2", asset=ASSET, amount="1", id="fee-funds")
    custody.own_funds -= 1
    custody.connector.kill()
    names = [custody.withdraw(anna, "0.1") for _ in range(40)]
    custody.connector.start()
    original = custody.in_mempool(names[0])
    # A recipient spends its output, so the replacement must outbid that transaction too.
    coin = next(one for one in node.call("listunspent", 0, 0, wallet="world") if one["txid"] == original)
    raw = node.call("createrawtransaction", [coin], [{node.address(): Decimal("0.0995")}])
    node.call("sendrawtransaction", node.call("signrawtransactionwithwallet", raw, wallet="world")["hex"])
    node.mine(3, only=[])
    replacement, = {custody.in_mempool(name, other_than=original) for name in names}
    mined = node.call("gettransaction", original if winner == "original" else replacement, wallet="hot")
    node.mine(only=[mined["hex"]])
    custody.check()
    assert {custody.withdrawal(name)["txId"] for name in names} == {mined["txid"]}
    assert fees(custody) == {mined["txid"]: -mined["fee"]}
    lines = report(lambda *words: exctl(custody.cluster, *words), tmp_path, "journal", "--from", "2020-01-01")
    assert {(line["network"], line["tx"]) for line in lines if line["kind"] == "networkFee"} == {(ASSET, mined["txid"])}


def test_a_batch_is_signed_again_without_a_withdrawal_that_castle_has_failed(custody):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 10)
    connector.kill()
    names = [custody.withdraw(anna, amount) for amount in (1, 2, 3)]
    connector.interrupt("after", "withdrawals/sent", lambda: custody.post("withdrawals/fail", id=names[2]))
    connector.start()
    custody.wait_state(names[2], "failed")
    address, _ = custody.withdrawals.pop((anna, names[2]))
    custody.check()
    assert not node.mined_outputs()[address] and not node.call("listlockunspent", wallet="hot")


@full_only
@pytest.mark.parametrize("step", ["withdrawals/claim", "withdrawals/sent", "withdrawals/confirm"])
def test_a_kill_in_the_middle_of_a_batch_repeats_nothing(custody, step):
    connector, anna = custody.connector, custody.fund("anna", 10)
    connector.kill()
    for amount in (1, 2, 3):
        custody.withdraw(anna, amount)
    killed = connector.interrupt("after", step, connector.kill)
    connector.start()
    custody.mine_until("the connector is not killed", killed.is_set)
    connector.start()
    custody.check()
    assert len(fees(custody)) == 1


@full_only
def test_small_coins_are_consolidated_only_while_fees_are_low(custody):
    connector = custody.connector
    connector.restart(coins_max=6, fee_rate_min=5, consolidate_fee_rate=4)
    custody.fund("anna", 5, 4, 3, *["0.01"] * 12)
    custody.node.mine()
    connector.wait_rounds()
    assert len(hot_coins(custody)) == 15
    connector.restart(consolidate_fee_rate=5)
    until(60, connector.log, lambda: len(hot_coins(custody)) == 4)
    custody.check()
    assert sorted(one["amount"] for one in hot_coins(custody))[1:] == [3, 4, 5] and len(fees(custody)) == 1
    connector.kill()
    connector.journal.unlink()
    code, text = connector.run("reconcile")
    assert code == 0, text


@full_only
def test_no_transaction_pays_more_than_the_fee_cap(custody):
    node, connector, cap = custody.node, custody.connector, Decimal("0.00006")
    node.allow_replacements()
    connector.restart(fee_max=cap, fee_rate_min=10, bump_after_blocks=1)
    anna = custody.fund("anna", *[1] * 8)
    large, small = custody.withdraw(anna, "4.5"), custody.withdraw(anna, "2.5")
    txid = custody.in_mempool(small)
    assert (custody.withdrawal(large)["state"], connector.metrics()["withdrawals_unfunded"]) == ("approved", 1)
    while -node.call("gettransaction", txid, wallet="hot")["fee"] < cap - Decimal("0.00000150"):
        node.mine(only=[])
        txid = custody.in_mempool(small, other_than=txid)
    node.mine(only=[])
    assert "would exceed fee-max" in custody.wait_finding(f"payment:{small}")
    custody.mine_until("the payment stays open", lambda: fees(custody))
    assert fees(custody)[txid] <= cap
    connector.restart(fee_max="0.001")
    custody.check()


@pytest.mark.parametrize("is_running", [True, pytest.param(False, marks=full_only)])
def test_an_evacuation_stops_payments_and_needs_no_castle(custody, is_running):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 10, 20, 30)
    custody.in_mempool(custody.withdraw(anna, 1))
    if not is_running:
        connector.kill()
    custody.cluster.kill(0)
    code, text = connector.run("evacuate")
    assert code == 0 and node.cold_address in text, text
    node.mine()
    assert node.call("getbalance", wallet="hot") == 0 and Decimal("58.99") < node.call("getbalance", wallet="vault")
    custody.cluster.serve(0)
    connector.restart()
    name = custody.withdraw(anna, 2)
    custody.deposit(anna, 5)
    custody.mine_until("a new coin stays", lambda: node.call("getbalance", wallet="vault") > 63)
    assert "payments are stopped" in custody.wait_finding("failure:stopped")
    assert custody.withdrawal(name)["state"] == "approved"
    assert connector.run("resume")[0] == 0
    custody.deposit(anna, 3)
    custody.check()


@full_only
def test_an_evacuation_takes_the_coins_of_an_evicted_theft_and_admits_a_failure(custody):
    node, connector = custody.node, custody.connector
    custody.fund("anna", 50)
    connector.kill()
    node.call("sendtoaddress", node.address(), 1, wallet="hot")
    node.restart("-persistmempool=0", "-walletbroadcast=0", "-minrelaytxfee=0.01")
    code, text = connector.run("evacuate")
    assert code == 1 and "still has 50.00000000" in text, text
    node.evict()
    assert connector.run("evacuate")[0] == 0
    node.mine()
    assert node.call("getbalance", wallet="vault") > Decimal("49.99")


@full_only
def test_an_evacuation_names_the_coins_and_the_connectors_that_it_leaves(custody):
    connector, anna = custody.connector, custody.fund("anna", 5)
    connector.kill()
    custody.node.pay(custody.addresses[anna], 2)
    connector.configure(journal="other")
    code, text = connector.run("evacuate")
    assert code == 1 and "2.00000000 more is unconfirmed" in text and "another journal is not stopped" in text, text
    connector.configure(journal="token")
    code, text = connector.run("config", "check")
    assert code == 1 and "journal: failed" in text, text


@full_only
def test_an_evacuation_is_not_stopped_by_many_unconfirmed_payments(custody):
    node, anna = custody.node, custody.account("anna")
    for number in range(26):
        custody.deposit(anna, 1)
        node.mine(number % 2)
    custody.settle()
    for _ in range(25):
        custody.in_mempool(custody.withdraw(anna, "0.95"))
    assert custody.connector.run("evacuate")[0] == 0
    node.mine()
    assert node.call("getbalance", wallet="hot") == 0


@full_only
def test_a_withdrawal_that_needs_too_many_coins_is_paid_after_a_consolidation(custody):
    anna = custody.fund("anna", *[1] * 12)
    custody.connector.restart(fee_max="0.00006", fee_rate_min=10, coins_max=4)
    custody.withdraw(anna, "4.5")
    custody.check()


@full_only
def test_an_evacuation_does_not_broadcast_a_signed_withdrawal(custody):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 10)
    stopped = threading.Event()
    connector.interrupt("before", "sendrawtransaction", lambda: (connector.kill(), stopped.set()))
    name = custody.withdraw(anna, 1)
    assert stopped.wait(60) and connector.run("evacuate")[0] == 0
    connector.start()
    node.mine(CONFIRMATIONS)
    assert "spent or gone" in custody.wait_finding(f"payment:{name}")
    assert connector.run("resume")[0] == 0
    custody.post("withdrawals/fail", id=name)
    address, _ = custody.withdrawals.pop((anna, name))
    custody.check()
    assert not node.mined_outputs()[address]


@full_only
def test_a_compacted_journal_still_prevents_a_second_payment_after_a_restore(custody, tmp_path):
    connector, anna = custody.connector, custody.fund("anna", 10)
    connector.kill()
    name = custody.withdraw(anna, 1)
    custody.back_up(tmp_path / "backup")
    connector.start()
    custody.settle()
    connector.kill()
    custody.node.mine(250)
    connector.compact()
    records = [json.loads(line[9:]) for line in connector.journal.read_text().splitlines()]
    assert [one["type"] for one in records[1:5]] == ["archive", "opened", "batch", "closed"]
    connector.restart()
    custody.check()
    connector.kill()
    custody.restore(tmp_path / "backup")
    assert custody.withdrawal(name)["state"] == "approved"
    code, text = connector.run("reconcile")
    assert code == 0, text
    connector.start()
    custody.check()
