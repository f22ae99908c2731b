"""excustody between a real chain node and three nodes: every payment is made once, whatever is killed or restored.

The tests share one exchange and build on each other. CASTLE_CHAIN_MATRIX=full kills every process at every step
and adds the slower restores (make test-chain); the default is a selection.
"""

import base64
import re
import shlex
import shutil
import threading
from decimal import Decimal

import pytest

from castle import ROOT, Cluster, until
from chain import ASSET, CONFIRMATIONS, IS_FULL, Custody, full_only
from test_exctl import ok

# Each step is named after the work that is complete, and maps to the request at which the test strikes.
STEPS = {
    "addresses-added": ("after", "custody/addresses"),
    "deposit-seen": ("before", "custody/deposits"),
    "deposit-pending": ("after", "custody/deposits"),
    "deposit-credited": ("after", "custody/deposits"),
    "opened": ("before", "withdrawals/claim"),
    "claimed": ("after", "withdrawals/claim"),
    "signed": ("after", "signrawtransactionwithwallet"),
    "journalled": ("before", "withdrawals/sent"),
    "reported": ("after", "withdrawals/sent"),
    "broadcast": ("after", "sendrawtransaction"),
    "fee-booked": ("after", "custody/fees"),
    "confirmed": ("after", "withdrawals/confirm"),
}
VICTIMS = ("connector", "chain-node", "leader")
SELECTION = [
    *(("connector", step) for step in ("deposit-credited", "claimed", "journalled", "reported", "broadcast")),
    ("chain-node", "reported"), ("leader", "broadcast")]
MATRIX = [(victim, step) for victim in VICTIMS for step in STEPS] if IS_FULL else SELECTION


@pytest.fixture(scope="module")
def custody():
    with Cluster() as cluster, Custody(cluster, tapped=True, bump_after_blocks=1000) as running:
        running.account("anna")
        for _ in range(3):
            running.deposit("anna", "10")
        running.check()
        yield running


def reconfigure(custody, **settings):
    custody.connector.restart(**settings)
    custody.connector.wait_health()


def wait_round(custody):
    """Waits until the connector has completed a round at the latest block."""
    height = len(custody.node.blocks)
    until(60, f"block {height} is not seen", lambda: custody.connector.metrics().get("chain_height") == height)


def reversals(custody):
    return custody.admin("GET", "custody/reversals")["reversals"]


def accept_restore(custody):
    """Returns the option that dismisses the list of an earlier test's dismissals."""
    return "--accept", f"restore:{custody.admin('GET', 'status')['exchangeId']}"


def prepare(custody, step):
    """Brings a deposit or withdrawal to the moment before the step. Returns the function that lets it happen."""
    if step == "addresses-added":
        return lambda: custody.post("custody/addresses/retire", network=ASSET, all=True)
    if step in ("deposit-seen", "deposit-pending"):
        return lambda: custody.deposit("anna", "1.00000001")
    if step == "deposit-credited":
        txid = custody.deposit("anna", "1.00000001")
        custody.node.mine(CONFIRMATIONS - 1)
        custody.wait_deposit(txid, confirmations=CONFIRMATIONS - 1)
        wait_round(custody)
        return custody.node.mine
    if step in ("fee-booked", "confirmed"):
        custody.in_mempool(custody.withdraw("anna", "0.12345678"))
        return lambda: custody.node.mine(CONFIRMATIONS)
    return lambda: custody.withdraw("anna", "0.12345678")


@pytest.mark.parametrize(("victim", "step"), MATRIX)
def test_a_kill_after_a_step_loses_and_repeats_nothing(custody, victim, step):
    leader, triggered = custody.cluster.leader(), threading.Event()
    kill, restart = {
        "connector": (custody.connector.kill, custody.connector.start),
        "chain-node": (custody.node.kill, custody.node.start),
        "leader": (lambda: custody.cluster.kill(leader), lambda: None)}[victim]
    trigger = prepare(custody, step)
    killed = custody.connector.interrupt(*STEPS[step], lambda: triggered.wait(60) and kill())
    trigger()
    triggered.set()
    assert killed.wait(60), custody.connector.log()[-3000:]
    restart()
    # The old leader stays down, so the connector has to finish with the other nodes.
    custody.check()
    assert not reversals(custody)
    if victim == "leader":
        custody.cluster.serve(leader)


def test_a_node_that_is_down_or_behind_pauses_the_connector(custody):
    custody.deposit("anna", "1")
    custody.settle()
    address = custody.node.address()
    wait_round(custody)
    custody.node.kill()
    custody.connector.wait_health("paused: the chain node is unreachable")
    assert custody.connector.metrics()['paused{reason="chain_down"}'] == 1
    code, text = custody.connector.run("config", "check")
    assert code == 1 and "chain node: failed" in text and "Castle: ok" in text, text
    name = custody.withdraw("anna", "0.5", address)
    custody.node.start(catch_up=False)
    assert custody.node.call("getblockcount") < len(custody.node.blocks)
    # One block short, the node no longer says that it is syncing, but its confirmations are too low.
    for block in custody.node.blocks[:-1]:
        custody.node.call("submitblock", block)
    custody.connector.wait_health("paused: the chain node is behind block")
    assert custody.withdrawal(name)["state"] == "approved"
    custody.node.catch_up()
    custody.check()
    assert not reversals(custody)


def test_a_wrong_setup_is_named(custody):
    connector = custody.connector
    assert "another excustody process" in connector.run("run")[1]
    settings = dict(connector.settings)
    for change, words in [
        ({"chain": "main"}, "on the chain 'regtest'"), ({"genesis_block": "0" * 64}, "genesis block is"),
        ({"hot_wallet": "other"}, "has not loaded the wallet 'other'"), ({"network": "DOGE"}, "has no network DOGE"),
        ({"cold_address": custody.node.address()}, "must be in the wallet 'cold'"),
    ]:
        connector.configure(**change)
        code, text = connector.run("config", "check")
        assert code == 1 and words in text, text
        connector.settings = dict(settings)
    connector.kill()
    connector.configure(hot_wallet="world")
    connector.start()
    connector.wait_health("lacks the deposit address")
    reconfigure(custody, hot_wallet="hot")


def test_a_withdrawal_that_the_chain_cannot_carry_is_refunded(custody):
    for name in (custody.withdraw("anna", "1", "not-an-address"), custody.withdraw("anna", "0.00000001")):
        until(60, custody.connector.log, lambda name=name: custody.withdrawal(name)["state"] == "failed")
        custody.withdrawals.pop(("anna", name))
    custody.check()


def test_nothing_is_broadcast_if_castle_rejects_the_report(custody):
    address, created = custody.node.address(), threading.Event()
    failed = custody.connector.interrupt(
        "before", "withdrawals/sent", lambda: created.wait(60) and custody.post("withdrawals/fail", id=name))
    name = custody.withdraw("anna", "1", address)
    created.set()
    assert failed.wait(60)
    custody.withdrawals.pop(("anna", name))
    until(60, custody.connector.log, lambda: f"withdrawal {name}: not paid" in custody.connector.log())
    custody.check()
    assert not custody.node.mined_outputs()[address] and not custody.node.call("listlockunspent", wallet="hot")


def test_a_reorganisation_and_a_double_spend_credit_nothing_twice(custody):
    node = custody.node
    lost, kept = custody.deposit("anna", "3"), custody.deposit("anna", "2")
    conflict = node.double_spend(lost)
    node.mine()
    name = custody.withdraw("anna", "1")
    custody.wait_deposit(lost, confirmations=1)
    node.reorganise(1, [conflict])
    del custody.deposits["anna", lost]
    custody.wait_deposit(lost)
    custody.in_mempool(name)
    node.mine()
    # The payment leaves the chain, too, before it is final.
    node.reorganise(1)
    assert custody.withdrawal(name)["state"] == "sent"
    custody.check()
    custody.wait_deposit(kept, state="credited")
    assert not reversals(custody)


@pytest.mark.parametrize("winner", ["replacement", "original"])
def test_a_fee_bump_pays_once_whichever_version_is_mined(custody, winner):
    node = custody.node
    node.allow_replacements()
    reconfigure(custody, bump_after_blocks=2)
    name = custody.withdraw("anna", "0.7")
    original = custody.in_mempool(name)
    until(60, "the payment is not in flight", lambda: custody.reserve()["inFlight"] == Decimal("0.7"))
    custody.check_books()
    first = node.call("gettransaction", original, wallet="hot")
    killed = custody.connector.interrupt("after", "withdrawals/sent", custody.connector.kill)
    node.mine(2, only=[])
    assert killed.wait(60), custody.connector.log()[-3000:]
    custody.connector.configure(bump_after_blocks=1000)
    custody.connector.start()
    replacement = custody.in_mempool(name, other_than=original)
    second = node.call("gettransaction", replacement, wallet="hot")
    assert second["fee"] < first["fee"] < 0
    mined = first if winner == "original" else second
    node.mine(only=[mined["hex"]])
    custody.check()
    assert custody.withdrawal(name)["txId"] == mined["txid"]
    fees = {one["txId"]: Decimal(one["amount"]) for one in custody.listed("custody/fees")}
    assert [fees[txid] for txid in (original, replacement) if txid in fees] == [-mined["fee"]]


def test_coins_go_to_the_cold_wallet_and_come_back_through_a_psbt(custody, tmp_path):
    node, connector = custody.node, custody.connector
    reconfigure(custody, hot_min=1, hot_target=2, hot_max=3)
    custody.mine_until("nothing is swept", lambda: connector.metrics().get('wallet_balance{wallet="cold"}'))
    custody.check()
    assert Decimal("1.99") < connector.metrics()['wallet_balance{wallet="hot"}'] <= 2
    reconfigure(custody, hot_min=5, hot_target=500, hot_max=1000)
    assert "below hot-min" in connector.log()
    name = custody.withdraw("anna", "4")
    until(60, "no withdrawal waits", lambda: connector.metrics()["withdrawals_unfunded"] == 1)
    assert custody.withdrawal(name)["state"] == "approved"

    def send(psbt):
        (tmp_path / "psbt").write_bytes(psbt if isinstance(psbt, bytes) else psbt.encode())
        return connector.run("refill", "send", tmp_path / "psbt")

    unsigned = re.search(r"^cHNidP\S+", connector.run("refill", "prepare", "20", "--coins", 4)[1], re.M)[0]
    assert "not fully signed" in send(unsigned)[1]
    foreign = node.call("walletcreatefundedpsbt", [], [{node.address(): 1}], wallet="vault")["psbt"]
    assert "neither the hot nor the cold" in send(node.call("walletprocesspsbt", foreign, wallet="vault")["psbt"])[1]
    credited = node.call("walletcreatefundedpsbt", [], [{custody.addresses["anna"]: 1}], 0,
                         {"changeAddress": node.cold_address}, wallet="vault")["psbt"]
    code, text = send(node.call("walletprocesspsbt", credited, wallet="vault")["psbt"])
    assert code == 1 and "may be a customer's deposit address" in text, text
    signed = node.call("walletprocesspsbt", unsigned, wallet="vault")["psbt"]
    binary = base64.b64decode(signed)
    code, text = send(binary[:-9])
    assert code == 1 and "not a complete PSBT" in text, text
    code, txid = send(binary)
    assert code == 0 and txid.strip() in node.call("getrawmempool"), txid
    assert send(signed) == (0, txid)
    custody.check()
    assert txid.strip() in {one["txId"] for one in custody.listed("custody/fees")}


def test_an_old_wallet_and_an_old_or_lost_journal_are_reconciled(custody, tmp_path):
    node, connector = custody.node, custody.connector
    node.call("backupwallet", str(tmp_path / "wallet.dat"), wallet="hot")
    shutil.copy(connector.journal, tmp_path / "journal")
    custody.post("custody/addresses/retire", network=ASSET, all=True)
    custody.deposit(custody.account("ben"), "2")
    custody.withdraw("anna", "0.3")
    custody.settle()
    name = custody.withdraw("ben", "0.4")
    custody.in_mempool(name)
    connector.kill()

    node.restore_wallet(tmp_path / "wallet.dat")
    shutil.copy(tmp_path / "journal", connector.journal)
    connector.start()
    connector.wait_health(f"withdrawal {name}: its transaction is not in the journal")
    connector.kill()
    code, text = connector.run("reconcile")
    assert code == 0 and f"withdrawal {name}: added" in text, text

    connector.journal.unlink()
    connector.start()
    connector.wait_health("is new, but payments were made")
    connector.kill()
    code, text = connector.run("reconcile")
    assert code == 0, text
    connector.start()
    custody.check()


def test_a_restored_exchange_pays_nothing_twice(custody):
    cluster, connector = custody.cluster, custody.connector
    # Less than half of the stock is used below, so the next address is already in the backup.
    custody.post("custody/addresses/retire", network=ASSET, all=True)
    custody.wait_stock()
    connector.kill()
    custody.withdraw("anna", "0.21")
    custody.back_up(cluster.folder / "backup")
    connector.start()
    forgotten = custody.withdraw("anna", "0.22")
    custody.deposit("anna", "1.5")
    stray = custody.deposit(custody.account("carl"), "0.9")
    custody.check()

    custody.restore(cluster.folder / "backup")
    connector.wait_health("Castle was restored")
    connector.kill()
    code, text = connector.run("reconcile")
    assert code == 0 and f"{forgotten}: repeated in Castle" in text, text
    lost_address = custody.addresses.pop("carl")
    assert [Decimal(one["amount"]) for one in custody.items(stray)] == [custody.deposits.pop(("carl", stray))]
    connector.start()
    custody.check()
    assert custody.withdrawal(forgotten)["state"] == "confirmed"
    assert custody.addresses[custody.account("dora")] != lost_address


@full_only
def test_an_evicted_payment_is_not_repeated_after_a_restore(custody, tmp_path):
    node, connector = custody.node, custody.connector
    connector.kill()
    name = custody.withdraw("anna", "0.23")
    custody.back_up(tmp_path / "backup")
    shutil.copy(connector.journal, tmp_path / "journal")
    connector.start()
    txid = custody.in_mempool(name)
    connector.kill()
    node.evict()
    assert txid not in node.call("getrawmempool")
    custody.restore(tmp_path / "backup")
    shutil.copy(tmp_path / "journal", connector.journal)

    code, text = connector.run("reconcile")
    assert code == 1 and "can still be mined" in text and f"--assign {name}={txid}" in text, text
    for pair, words in [(name, "must have the form ID=TXID"), (f"{name}={'0' * 64}", "has no transaction")]:
        code, text = connector.run("reconcile", "--assign", pair)
        assert code != 0 and words in text, text
    code, text = connector.run("reconcile", "--assign", f"{name}={txid.upper()}", *accept_restore(custody))
    assert code == 0, text
    connector.start()
    assert custody.in_mempool(name) == txid
    node.restart()
    custody.check()


@full_only
def test_reconcile_reads_only_the_history_after_a_block(custody):
    node, connector = custody.node, custody.connector
    connector.kill()
    before = node.call("getbestblockhash")
    txid = custody.deposit("anna", "0.6")
    node.mine(CONFIRMATIONS)
    for block, words in [("12", "must be a block hash"), ("1" * 64, "does not know block")]:
        code, text = connector.run("reconcile", "--since-block", block)
        assert code != 0 and words in text, text
    for block, states in [(node.call("getbestblockhash"), []), (before, ["credited"])]:
        code, text = connector.run("reconcile", "--since-block", block)
        assert code == 0, text
        assert [one["state"] for one in custody.listed("custody/deposits") if one["txId"] == txid] == states
    connector.start()
    custody.check()


@full_only
def test_a_returned_deposit_is_not_credited_after_a_restore(custody, tmp_path):
    cluster, node, connector = custody.cluster, custody.node, custody.connector
    custody.back_up(tmp_path / "backup")
    txid, address = node.pay(custody.addresses["anna"], 3), node.address()
    custody.wait_deposit(txid, state="pending")
    deposit = next(one["id"] for one in custody.listed("custody/deposits") if one["txId"] == txid)
    custody.post("deposits/hold", id=deposit)
    node.mine(CONFIRMATIONS)
    custody.wait_deposit(txid, confirmations=CONFIRMATIONS)
    # The first attempt fails, so the paid return has a number that the restored cluster does not start with.
    custody.post("deposits/return", id=deposit, address="not-an-address")
    custody.wait_deposit(txid, reason="return-failed")
    paid = custody.post("deposits/return", id=deposit, address=address)["withdrawal"]
    custody.mine_until("the return is not paid", lambda: custody.withdrawal(paid)["state"] == "confirmed")
    custody.check()
    connector.kill()
    custody.restore(tmp_path / "backup")

    def follow(verb):
        code, text = connector.run("reconcile")
        assert custody.balance("anna") == custody.expected("anna"), text
        assert code == 1, text
        ok(cluster, *shlex.split(re.search(rf"run 'exctl (deposit {verb} .*?)'", text)[1]))

    follow("hold")
    custody.wait_deposit(txid, review="held", confirmations=0)
    follow("return")
    code, text = connector.run("reconcile")
    assert code == 1 and f"return-{deposit}-1 would pay it again" in text, text
    ok(cluster, "withdrawal", "reject", f"return-{deposit}-1")
    follow("return")
    code, text = connector.run("reconcile", *accept_restore(custody))
    assert code == 0, text
    connector.start()
    custody.wait_deposit(txid, state="returned")
    # A new process reports every recent deposit again.
    reconfigure(custody)
    custody.check()
    assert node.mined_outputs()[address] == [3] and not reversals(custody)


def test_a_double_spend_of_a_credited_deposit_stops_withdrawals(custody):
    node = custody.node
    txid = custody.deposit("anna", "5")
    conflict = node.double_spend(txid)
    node.mine(CONFIRMATIONS)
    custody.wait_deposit(txid, state="credited")
    # The wallet does not list a double-spent deposit, so only the journal remembers it.
    custody.connector.kill()
    node.reorganise(CONFIRMATIONS, [conflict])
    custody.connector.start()
    until(60, "no reversal", lambda: [one["status"] for one in reversals(custody)] == ["gone"])
    custody.own_funds -= 5
    custody.check_books()
    assert custody.reserve()["missing"] == -custody.own_funds
    assert not custody.admin("GET", "networks")["networks"][0]["withdrawals"]


def test_the_alert_rules_name_existing_metrics(custody, tmp_path):
    custody.back_up_all(tmp_path / "backup")
    until(60, "no round is complete", lambda: "payments_open" in custody.connector.metrics())
    named = set(re.findall(r"excustody_(\w+)", (ROOT / "deploy/monitoring/castle.rules.yaml").read_text()))
    assert named and named <= {name.partition("{")[0] for name in custody.connector.metrics()}
