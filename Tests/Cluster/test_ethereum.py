"""excustody on the Ethereum test chain: deposits, withdrawals and collections, whatever is killed.

The tests share one exchange. Not here: the endpoint's faults (test_ethereum_endpoint), misbehaving tokens and
emergencies (test_ethereum_incidents), restores (test_ethereum_restore, test_ethereum_model).
"""

import itertools
import re
import subprocess
from decimal import Decimal

import pytest
from castle import BUILD, ROOT, SCENARIO_SECONDS, Cluster, Refused
from chain import IS_FULL, full_only
from ethereum import Ethereum
from ethereum_chain import FINALITY, GWEI, new_address
from guides import commands
from market import rejection

STEPS = [
    ("after", "withdrawals/claim"), ("before", "withdrawals/sent"), ("after", "withdrawals/sent"),
    ("after", "eth_sendRawTransaction"), ("after", "custody/deposits"), ("after", "custody/fees"),
    ("after", "withdrawals/confirm"), ("after", "eth_getBlockReceipts"), ("after", "custody/holdings")]
KILLS = list(itertools.product(("connector", "leader"), STEPS)) if IS_FULL else [
    ("connector", STEPS[1]), ("connector", STEPS[4]), ("leader", STEPS[2])]


@pytest.fixture(scope="module")
def custody():
    with Cluster() as cluster, Ethereum(cluster, tapped=True) as running:
        running.fund("anna")
        running.account("bert")
        yield running


def test_only_final_deposits_are_credited_and_collected(custody):
    assert custody.addresses["anna"] in [custody.key(0, index).address for index in range(2)]
    custody.pay("USDT", 99, custody.addresses["bert"])
    custody.mine_blocks(FINALITY)
    assert custody.balance("bert", "USDT") == 0
    custody.node.rewind(FINALITY)
    custody.node.pool.clear()
    custody.deposit("bert", "7.000001")
    custody.deposit("bert", "1.000000019999999999", "ETH")
    custody.check()
    assert custody.balance("bert", "ETH") == Decimal("1.00000001")
    assert custody.on_chain("USDT", custody.hot) == Decimal("1007.000001")
    assert custody.on_chain("ETH", custody.addresses["bert"]) < Decimal("0.001")


def test_contracts_make_deposits_but_false_failed_and_zero_transfers_do_not(custody):
    node, address = custody.node, custody.addresses["bert"]
    node.world.pay(node.false_token, address, 10**9)
    node.world.pay(node.token, address, 0)
    node.world.pay(node.token, address, 10**30)
    node.world.pay(None, address, 1)
    node.pay_by_contract(address, 10**18, 10**6, fails=True)
    for number in range(2):
        node.pay_by_contract(address, 10**16, 3 * 10**6)
        custody.expect("bert", "ETH", "0.01")
        custody.expect("bert", "USDT", 6)
        custody.check()
        custody.wait_deposit(f"{address}-{number}", amount="0.01000000")


def test_withdrawals_reach_strangers_and_other_customers(custody):
    address = new_address()
    for asset in custody.tokens:
        for recipient in (address, address.lower(), custody.addresses["bert"].lower()):
            custody.withdraw("anna", "0.123456", asset, recipient)
    custody.check()


def test_an_impossible_withdrawal_is_rejected_or_refunded(custody):
    with pytest.raises(Refused, match="multiples of the network's step"):
        custody.withdraw("anna", "1.0000001")
    with pytest.raises(Refused, match="multiple of step"):
        custody.set_terms("USDT", fee="0.0000001")
    with pytest.raises(Refused, match="zero address"):
        custody.withdraw("anna", 1, address="0x" + "0" * 40)
    for asset, address in [
        ("ETH", custody.node.contract), ("USDT", custody.node.token), ("USDT", custody.hot), ("ETH", custody.gas),
        ("ETH", custody.cold),
    ]:
        name = custody.withdraw("anna", 1, asset, address)
        custody.wait_state(name, "failed")
        del custody.withdrawals[name]
    custody.set_terms("USDT", exactStep=False)
    custody.connector.wait_health("exctl network set USDT ETH exactStep=on")
    name = custody.withdraw("anna", "1.0000001")
    custody.set_terms("USDT", exactStep=True)
    custody.wait_state(name, "failed")
    del custody.withdrawals[name]
    custody.check()


@pytest.mark.parametrize(("victim", "step"), KILLS)
def test_a_kill_after_a_step_loses_and_repeats_nothing(custody, victim, step):
    leader, connector = custody.cluster.leader(), custody.connector
    killed = connector.interrupt(
        *step, connector.restart if victim == "connector" else lambda: custody.cluster.kill(leader))
    custody.deposit("anna", "0.01", "ETH")
    custody.withdraw("anna", 1)
    custody.mine_until(killed.is_set)
    connector.wait_health()
    custody.check()
    if victim == "leader":
        custody.cluster.serve(leader)


def test_a_stuck_payment_is_replaced_up_to_the_cap_and_any_version_settles_it(custody):
    node, name = custody.node, custody.withdraw("anna", 1)
    first = custody.in_pool(name)
    node.evict()
    assert custody.in_pool(name).hash == first.hash
    node.base_fee = 1000 * GWEI
    custody.mine_blocks(7)
    capped, later = custody.in_pool(name), custody.withdraw("anna", 2)
    assert (capped.nonce, capped.max_fee_per_gas) == (first.nonce, 10**16 // capped.gas)
    custody.connector.wait_health("would exceed fee-max")
    assert custody.withdrawal(later)["state"] == "approved"
    node.mine(64)
    custody.connector.wait_health("is not mined after 64 blocks")
    assert custody.connector.metrics()["payment_overdue_blocks"] > 64
    node.base_fee = GWEI
    node.mine(only=[first])
    custody.check()
    assert custody.withdrawal(name)["txId"][2:] == first.hash.hex()


@full_only
def test_a_payment_survives_more_replacements_than_castle_records(custody):
    # A new account can cost so much gas that fee-max allows too few replacements.
    name = custody.withdraw("anna", "0.1", "ETH", custody.node.world.key.address)
    nonce = custody.in_pool(name).nonce
    for _ in range(40):
        custody.node.mine(2, only=[])
        custody.mine_blocks(1, only=[])
    assert sum(tx.nonce == nonce for tx in custody.provider.sent.values()) > 35
    custody.check()


@full_only
def test_at_most_64_payments_wait_for_finality(custody):
    names = [custody.withdraw("anna", "0.01", "ETH") for _ in range(66)]
    custody.in_pool(names[63])
    custody.mine_blocks(FINALITY)
    assert [custody.withdrawal(name)["state"] for name in names[63:]] == ["sent", "approved", "approved"]
    custody.check()


def test_an_operator_cannot_fail_a_sent_withdrawal(custody):
    name = custody.withdraw("anna", 1)
    custody.in_pool(name)
    assert rejection(custody.post, "withdrawals/fail", id=name).code == "connector"
    custody.check()


def test_a_withdrawal_that_an_operator_fails_before_the_upgrade_is_cancelled_and_blocks_no_other():
    cluster = Cluster(nodes=1)
    with cluster.environment(lambda node: {"EXNODE_DRILL_NEWEST_LEVEL": "23"}), cluster, Ethereum(cluster) as custody:
        custody.fund("anna")
        names = [custody.withdraw("anna", amount) for amount in (1, 2)]
        custody.in_pool(names[1])
        custody.post("withdrawals/fail", id=names[0])
        del custody.withdrawals[names[0]]
        custody.wait_round()
        custody.check()


def test_a_held_deposit_stays_on_its_address_until_it_is_returned(custody):
    # The limit is for a day, and counts the earlier tests' deposits.
    credited = sum(amount for _, asset, amount in custody.deposits if asset == "USDT")
    custody.set_terms("USDT", creditMax=str(credited + 10))
    before, sender = custody.on_chain("USDT", custody.addresses["bert"]), new_address()
    name = custody.node.pay_batch(
        sender, 0, {custody.addresses["bert"]: 50 * 10**6, custody.addresses["anna"]: 6 * 10**6})
    custody.expect("anna", "USDT", 6)
    custody.check()
    deposit = custody.wait_deposit(name, review="held")
    assert custody.on_chain("USDT", custody.addresses["bert"]) == before + 50
    assert custody.on_chain("USDT", custody.addresses["anna"]) == 0
    custody.open("USDT")
    custody.return_deposit(deposit, sender)
    custody.check()
    assert (custody.on_chain("USDT", sender), custody.on_chain("USDT", custody.addresses["bert"])) == (50, 0)


def test_the_excess_is_swept_and_an_unfunded_withdrawal_waits_for_a_refill(custody):
    custody.connector.restart(hot_min="USDT:100", hot_max="USDT:300, ETH:4")
    custody.check()
    metrics = custody.connector.metrics()
    assert (metrics['wallet_balance{asset="USDT",wallet="hot"}'], metrics['hot_minimum{asset="USDT"}']) == (200, 100)
    assert custody.on_chain("ETH", custody.hot) < 3 < custody.on_chain("ETH", custody.cold)
    large, small = custody.withdraw("anna", 500), custody.withdraw("anna", 1)
    custody.mine_until(lambda: custody.withdrawal(small)["state"] == "confirmed")
    assert (custody.withdrawal(large)["state"], custody.connector.metrics()["withdrawals_unfunded"]) == ("approved", 1)
    custody.add_own("USDT", 400, custody.hot)
    custody.check()


def test_no_key_leaves_the_mnemonic_file(custody):
    connector = custody.connector
    again = subprocess.run(
        [BUILD / "excustody", "mnemonic", "generate", connector.folder / "words"], capture_output=True, text=True)
    assert again.returncode == 1 and (connector.folder / "words").read_text().strip() == connector.words
    code, shown = connector.run("config", "check")
    assert code == 0, shown
    shown += connector.log() + connector.journal.read_text() + connector.get("/metrics")
    secrets = [" ".join(connector.words.split()[:3]), *(custody.key(account).key.hex() for account in range(3))]
    assert not any(secret in shown for secret in secrets)


@full_only
def test_the_guide_connects_ethereum(tmp_path):
    pages = ("tutorial", "ethereum", "connector-runbook#Restore an Ethereum connector")
    script = "trap 'kill $(jobs -p); wait' EXIT\n" + commands(tmp_path, pages)
    done = subprocess.run(
        ["timeout", str(SCENARIO_SECONDS), "bash", "-eu", "-o", "pipefail", "-c", script], cwd=ROOT,
        capture_output=True, text=True)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    assert "\n25.5\n" in done.stdout, done.stdout
    assert len(re.findall(r"^(ETH|USDT): held .* missing 0.00000000$", done.stdout, re.M)) == 2
