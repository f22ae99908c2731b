"""Ordinary events of a main chain stop no other work, lose nothing silently, and show in the connector's health.

Each test has its own exchange with one node. CI runs a selection, and make test-chain runs all.
Not here: kills (test_chain), batches and fees (test_chain_payments), random mixtures (test_chain_model).
"""

import os
import re
import shlex
from decimal import Decimal

import pytest
from castle import Cluster, Refused, until
from chain import ASSET, CONFIRMATIONS, WITHDRAWAL_FEE, Custody, full_only, litecoin_only
from test_exctl import exctl, ok


@pytest.fixture
def custody():
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100) as running:
        yield running


def witness_address(prefix, version):
    """Returns a random address of a witness version above 0, as BIP 350 specifies."""
    values = [version, *(byte % 32 for byte in os.urandom(51)), 0]
    check = 1
    for value in [*(c >> 5 for c in prefix.encode()), 0, *(c & 31 for c in prefix.encode()), *values, *bytes(6)]:
        top, check = check >> 25, (check & 0x1FFFFFF) << 5 ^ value
        for bit, term in enumerate((0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)):
            check ^= term * (top >> bit & 1)
    values += [(check ^ 0x2BC830A3) >> 5 * place & 31 for place in reversed(range(6))]
    return f"{prefix}1" + "".join("qpzry9x8gf2tvdw0s3jn54khce6mua7l"[value] for value in values)


def reconciled(custody, *words):
    code, text = custody.connector.run("reconcile", *words)
    assert code == 0, text


# -- One entry never stops the others.


@litecoin_only
def test_peg_outs_are_credited_once_they_can_be_spent(custody):
    node, anna = custody.node, custody.fund("anna", 5)
    node.call("sendtoaddress", custody.addresses[anna], 3, wallet="private")
    custody.deposit(anna, 2)
    node.mine(5)
    until(60, custody.connector.log, lambda: custody.balance(anna) == 7)
    # The wallet sees these two only in a block.
    node.call("unloadwallet", "hot")
    node.call("sendmany", "", {custody.addresses[anna]: 4}, wallet="private")
    node.mine()
    node.call("sendtoaddress", node.cold_address, 1, wallet="private")
    node.mine(6)
    node.call("loadwallet", "hot")
    until(60, custody.connector.log, lambda: custody.balance(anna) == 14)
    custody.deposits = {(anna, one["txId"]): Decimal(one["amount"]) for one in custody.listed("custody/deposits")}
    custody.own_funds += 1
    custody.withdraw(anna, "13.9")
    custody.check()
    custody.connector.kill()
    reconciled(custody)


@full_only
@litecoin_only
def test_an_unreadable_entry_becomes_a_finding(custody):
    node, anna = custody.node, custody.fund("anna", 5)
    txid = node.call("sendtoaddress", node.call("getnewaddress", "", "mweb", wallet="hot"), 3, wallet="private")
    custody.deposit(anna, 2)
    custody.withdraw(anna, 4)
    custody.settle()
    assert "cannot be read" in custody.wait_finding(f"unreadable:{txid}:hot")


@full_only
def test_a_coinbase_output_is_credited_when_it_matures(custody):
    anna, node = custody.account("anna"), custody.node
    node.mine(to=custody.addresses[anna])
    txid = node.call("getblock", node.call("getbestblockhash"))["tx"][0]
    node.mine(99)
    custody.connector.wait_rounds()
    custody.deposits[anna, txid] = Decimal(custody.wait_deposit(txid, state="pending")["amount"])
    custody.check()


def test_unpayable_withdrawals_are_refunded_and_the_rest_of_their_batch_is_paid(custody):
    anna, prefix = custody.fund("anna", 10), custody.node.address().partition("1")[0]
    custody.connector.kill()
    failing = [custody.withdraw(anna, 1, witness_address(prefix, version)) for version in (2, 8, 9)]
    failing += [custody.withdraw(anna, "0.00000001"), custody.withdraw(anna, 1, "not-an-address")]
    paid = [custody.withdraw(anna, 1, custody.node.call("getnewaddress", "", kind, wallet="world"))
            for kind in ("legacy", "p2sh-segwit", "bech32")]
    custody.connector.start()
    for name in failing:
        custody.wait_state(name, "failed")
        del custody.withdrawals[anna, name]
    assert len({custody.in_mempool(name) for name in paid}) == 1
    custody.check()


@full_only
@litecoin_only
def test_an_address_of_mweb_and_an_unknown_network_are_rejected(custody):
    anna = custody.fund("anna", 5)
    custody.post("networks", asset=ASSET, network=ASSET, addressFormat="segwit:rltc")
    for version in (8, 9):
        with pytest.raises(Refused, match="not a valid address"):
            custody.withdraw(anna, 1, witness_address("rltc", version))
    request = ("withdrawal", "request", anna, ASSET, "1", "--address", custody.node.address())
    code, _, error = exctl(custody.cluster, *request, "--id", "w", "--network", "LCT")
    assert code != 0 and "must be a network of LTC" in error, error
    # The first has no network, so the connector must leave it to an operator.
    for name, flags in (("by-hand", ()), ("w", ("--network", "ltc"))):
        ok(custody.cluster, *request, "--id", name, *flags)
        custody.approve(name)
    custody.in_mempool("w")
    waiting = ok(custody.cluster, "withdrawal", "list", "--state", "approved")["withdrawals"]
    assert [one["id"] for one in waiting] == ["by-hand"]


# -- Nothing is paid twice, and nothing is lost silently.


def test_a_batch_is_matched_by_its_scripts_after_castle_and_the_journal_are_lost(custody, tmp_path):
    anna, connector, address = custody.fund("anna", 10), custody.connector, custody.node.address()
    connector.kill()
    names = [custody.withdraw(anna, 1, spelling) for spelling in (address, address.upper(), None)]
    custody.back_up(tmp_path / "before")
    connector.start()
    custody.settle()
    connector.kill()
    custody.restore(tmp_path / "before")
    connector.journal.unlink()
    code, text = connector.run("reconcile")
    pairs = re.findall(r"--assign (\S+)", text)
    assert code == 1 and sorted(pair.partition("=")[0] for pair in pairs) == names, text
    # One known output does not explain the others.
    code, text = connector.run("reconcile", "--assign", pairs[0])
    assert code == 1 and "is not in the journal" in text, text
    reconciled(custody, *shlex.split(re.search(r"pass (--assign .*)", text)[1]))
    connector.start()
    custody.check()


@pytest.mark.parametrize("reconciles", [False, pytest.param(True, marks=full_only)])
def test_a_restored_wallet_credits_a_withdrawal_to_another_customer(custody, tmp_path, reconciles):
    node = custody.node
    node.call("backupwallet", str(tmp_path / "wallet"), wallet="hot")
    custody.post("custody/addresses/retire", network=ASSET, all=True)
    anna, ben = custody.fund("anna", 10), custody.account("ben")
    custody.connector.kill()
    node.restore_wallet(tmp_path / "wallet")
    if reconciles:
        custody.connector.journal.unlink()
        reconciled(custody)
    custody.connector.start()
    custody.deposits[ben, custody.in_mempool(custody.withdraw(anna, 2, custody.addresses[ben]))] = 2
    custody.check()
    assert len(custody.listed("custody/fees")) == 1


@litecoin_only
def test_a_rejected_fee_bump_uses_up_no_change_key(custody, tmp_path):
    node, anna = custody.node, custody.fund("anna", 10)
    node.call("backupwallet", str(tmp_path / "wallet"), wallet="hot")
    name = custody.withdraw(anna, 1)
    custody.in_mempool(name)
    node.mine(3, only=[])
    assert "txn-mempool-conflict" in custody.wait_finding(f"payment:{name}")
    custody.connector.wait_rounds()
    custody.settle()
    custody.withdraw(anna, 1)
    custody.settle()
    path = node.call("getaddressinfo", node.call("getrawchangeaddress", wallet="hot"), wallet="hot")["hdkeypath"]
    assert path.endswith("/1'/2'")
    custody.connector.kill()
    node.restore_wallet(tmp_path / "wallet")
    reconciled(custody)
    custody.connector.start()
    custody.check()


@full_only
def test_reconcile_fails_while_a_restored_wallet_lacks_coins(custody, tmp_path):
    node, connector = custody.node, custody.connector
    node.call("backupwallet", str(tmp_path / "wallet"), wallet="hot")
    far = [node.call("getrawchangeaddress", wallet="hot") for _ in range(200)][-1]
    custody.post("deposits", account=custody.account("anna"), asset=ASSET, amount="8", id="booked")
    connector.kill()
    node.pay(far, 8)
    node.mine(CONFIRMATIONS)
    node.restore_wallet(tmp_path / "wallet")
    code, text = connector.run("reconcile")
    assert code == 1 and "the wallets hold 8.00000000 LTC less than Castle owes" in text, text
    node.call("keypoolrefill", 300, wallet="hot")
    node.call("rescanblockchain", wallet="hot")
    reconciled(custody)


def test_a_confirmed_withdrawal_that_a_reorganisation_removes_is_sent_again_or_reported(custody):
    node, anna, ben = custody.node, custody.fund("anna", 20), custody.account("ben")
    again = custody.withdraw(anna, 1)
    txid = custody.in_mempool(again)
    node.mine(CONFIRMATIONS)
    custody.wait_state(again, "confirmed")
    node.reorganise(CONFIRMATIONS)
    node.evict()
    assert custody.in_mempool(again) == txid
    custody.check()

    fork, deposit = len(node.blocks), custody.deposit(ben, 5)
    conflict = node.double_spend(deposit)
    custody.settle()
    unpaid = custody.withdraw(anna, 4)
    txid = custody.in_mempool(unpaid)
    custody.settle()
    node.reorganise(len(node.blocks) - fork, [conflict])
    assert f"withdrawal {unpaid} is confirmed in Castle" in custody.wait_finding(f"unpaid:{unpaid}")
    node.mine(130)
    custody.connector.restart()
    custody.connector.wait_health(f"credit {4 + WITHDRAWAL_FEE:.8f} to account")
    custody.dismiss(f"unpaid:{unpaid}")
    custody.dismiss(f"stale-fee:{txid}")
    custody.connector.wait_health()


def removable_coin(custody, account, amount):
    """Credits a deposit, and returns a function that double-spends it in a reorganisation."""
    node = custody.node
    fork, conflict = len(node.blocks), node.double_spend(custody.deposit(account, amount))
    custody.settle()
    return lambda: node.reorganise(len(node.blocks) - fork, [conflict])


@full_only
def test_a_dismissed_unpaid_withdrawal_is_not_paid_even_with_an_old_journal(custody):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 4)
    remove = removable_coin(custody, anna, 2)
    name = custody.withdraw(anna, 5)
    custody.settle()
    remove()
    custody.wait_finding(f"unpaid:{name}")
    connector.kill()
    journal = connector.journal.read_bytes()
    custody.dismiss(f"unpaid:{name}")
    node.pay(node.call("getrawchangeaddress", wallet="hot"), 10)
    node.mine(CONFIRMATIONS)
    for _ in range(2):
        connector.journal.write_bytes(journal)
        connector.start()
        custody.mine_blocks(3)
        connector.kill()
    assert not node.mined_outputs()[custody.withdrawals[anna, name][0]]


@full_only
def test_dismissing_one_failure_of_a_payment_hides_no_other(custody):
    remove = removable_coin(custody, custody.account("ben"), 5)
    name = custody.withdraw("ben", 1)
    custody.in_mempool(name)
    custody.node.restart("-persistmempool=0", "-walletbroadcast=0", "-minrelaytxfee=0.01")
    custody.dismiss(f"payment:{name}")
    custody.connector.wait_health()
    remove()
    custody.connector.wait_health("spent or gone")


@full_only
@pytest.mark.parametrize("loses_wallet", [False, True])
def test_the_booked_fee_of_a_removed_theft_is_reported(custody, tmp_path, loses_wallet):
    node, remove = custody.node, removable_coin(custody, custody.account("ben"), 5)
    node.call("backupwallet", str(tmp_path / "wallet"), wallet="hot")
    txid = node.call("sendtoaddress", node.address(), 1, wallet="hot")
    custody.mine_until("no fee is booked", lambda: custody.listed("custody/fees"))
    if loses_wallet:
        custody.connector.kill()
    remove()
    if loses_wallet:
        node.restore_wallet(tmp_path / "wallet")
        assert f"id: stale-fee:{txid}" in custody.connector.run("reconcile")[1]
    else:
        custody.wait_finding(f"stale-fee:{txid}")


@full_only
def test_reconcile_finds_the_replacement_of_a_confirmed_withdrawal(custody):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 10)
    node.allow_replacements()
    first = custody.withdraw(anna, 1)
    original = custody.in_mempool(first)
    node.mine(3, only=[])
    custody.in_mempool(first, other_than=original)
    fork = len(node.blocks)
    node.mine(CONFIRMATIONS)
    second = custody.withdraw(anna, 2)
    custody.settle()
    journal, address = connector.journal.read_bytes(), custody.withdrawals[anna, second][0]
    node.reorganise(len(node.blocks) - fork, [node.bytes_of(original, "hot")])
    custody.mine_until("it is not paid again", lambda: node.mined_outputs()[address])
    connector.kill()
    connector.journal.write_bytes(journal)
    assert set(re.findall(r"id: ([a-z-]+):", connector.run("reconcile")[1])) == {"stale-fee"}
    connector.start()
    custody.mine_blocks(3)
    assert node.mined_outputs()[address] == [2]


@full_only
def test_a_withdrawal_that_is_debited_by_hand_and_then_dropped_from_its_batch_is_reported(custody, tmp_path):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 10)
    node.allow_replacements()
    connector.kill()
    paid, dropped = custody.withdraw(anna, 1), custody.withdraw(anna, 2)
    custody.back_up(tmp_path / "backup")
    connector.start()
    txid = custody.in_mempool(paid)
    connector.kill()
    custody.restore(tmp_path / "backup")
    # Only an operator who ends the hold too early can reject it.
    custody.post("restore/confirm", step="network", network=ASSET)
    custody.post("withdrawals/reject", id=dropped)
    reconciled(custody, "--accept", dropped)
    connector.start()
    connector.wait_rounds()
    node.mine(3, only=[])
    custody.in_mempool(paid, other_than=txid)
    node.mine(CONFIRMATIONS)
    custody.wait_finding(f"never-paid:{dropped}")


@full_only
def test_reconcile_fails_while_an_old_deposit_cannot_be_credited(custody, tmp_path):
    connector, anna = custody.connector, custody.fund("anna", 1)
    custody.back_up(tmp_path / "backup")
    txid = custody.deposit(anna, 5)
    custody.settle()
    custody.node.mine(130)
    custody.mine_blocks(2)
    connector.kill()
    custody.restore(tmp_path / "backup")
    custody.post("networks", asset=ASSET, network=ASSET, deposits=False)
    assert f"id: deposit:{txid}:pending" in connector.run("reconcile")[1]
    custody.post("networks", asset=ASSET, network=ASSET, deposits=True)
    reconciled(custody)
    connector.start()
    custody.check()


@full_only
@pytest.mark.parametrize("depth", [1, CONFIRMATIONS])
def test_a_withdrawal_survives_the_loss_of_the_change_of_a_bumped_payment(custody, depth):
    node, anna = custody.node, custody.fund("anna", 10)
    node.allow_replacements()
    first = custody.withdraw(anna, 1)
    original = custody.in_mempool(first)
    node.mine(3, only=[])
    replacement = custody.in_mempool(first, other_than=original)
    node.mine(depth)
    second = custody.withdraw(anna, 2)
    if depth == CONFIRMATIONS:
        custody.in_mempool(second)
    else:
        custody.connector.wait_rounds()
        assert custody.withdrawal(second)["state"] == "approved"
    node.reorganise(depth, [node.bytes_of(original, "hot")])
    if depth == CONFIRMATIONS:
        custody.dismiss(f"stale-fee:{replacement}")
        custody.own_funds -= node.call("gettransaction", replacement, wallet="hot")["fee"]
    custody.check()


def test_a_hold_outlasts_a_fee_bump_and_a_discard(custody):
    node, anna = custody.node, custody.account("anna")
    node.allow_replacements()
    original = node.pay(custody.addresses[anna], 7)
    held = custody.wait_deposit(original, state="pending")["id"]
    custody.post("deposits/hold", id=held)
    replacement = node.call("bumpfee", original, wallet="world")["txid"]
    node.mine(CONFIRMATIONS)
    bumped = custody.wait_deposit(replacement, confirmations=CONFIRMATIONS, reason="mayReplaceHeld")["id"]
    for deposit in held, bumped:
        custody.post("deposits/discard", id=deposit)
    node.mine()
    custody.wait_deposit(replacement, review="held", reason="discarded")
    assert custody.balance(anna) == 0
    custody.post("deposits/release", id=bumped)
    custody.deposits[anna, replacement] = 7
    custody.deposit(anna, 1)
    custody.check()


def test_reconcile_reads_a_wallet_with_many_addresses(custody):
    custody.connector.restart(address_stock=600)
    until(60, custody.connector.log, lambda: custody.connector.metrics().get("addresses_unused") == 600)
    custody.connector.kill()
    reconciled(custody)


# -- Health tells the truth.


@full_only
def test_a_payment_that_an_earlier_token_claimed_has_a_finding_with_its_remedy(custody):
    connector, name = custody.connector, custody.withdraw(custody.fund("anna", 5), 1)
    custody.in_mempool(name)
    connector.kill()
    token = custody.post("services", name="hot-2", role="custody", addresses=["127.0.0.1"])["token"]
    (connector.folder / "token").write_text(token)
    code, text = connector.run("reconcile")
    assert code == 1 and "claimed by another token" in text, text
    connector.start()
    connector.wait_health(f"exctl withdrawal confirm {name}")
    custody.node.mine(CONFIRMATIONS)
    ok(custody.cluster, "withdrawal", "confirm", name)
    custody.check()


def test_an_unknown_payment_stops_all_signing_until_it_is_settled(custody):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 10, 10, 10, 10)
    node.allow_replacements()
    slow = custody.in_mempool(custody.withdraw(anna, 1))
    connector.kill()
    # Another copy of the exchange pays a withdrawal that this one still has open.
    address = node.address()
    name = custody.withdraw(anna, 5, address)
    other = node.call("sendtoaddress", address, 5, wallet="hot")
    connector.start()
    assert "all payments stop" in custody.wait_finding(f"unknown-payment:{other}")
    node.mine(CONFIRMATIONS + 1, only=[])
    connector.restart(hot_min=1, hot_target=2, hot_max=3)
    connector.wait_rounds(4)
    assert set(node.call("getrawmempool")) == {slow, other}
    assert custody.withdrawal(name)["state"] == "approved"

    connector.restart(hot_target=500, hot_max=1000)
    custody.deposit(custody.account("ben"), 2)
    custody.mine_until("the deposit is not credited", lambda: custody.balance("ben") == 2)
    ok(custody.cluster, "withdrawal", "sent", name, "--note", other)
    ok(custody.cluster, "withdrawal", "confirm", name)
    custody.dismiss(f"unknown-payment:{other}")
    custody.in_mempool(custody.withdraw(anna, 3))
    assert node.call("getreceivedbyaddress", address, 0, wallet="world") == 5


def test_findings_last_until_an_operator_dismisses_them(custody):
    node, connector = custody.node, custody.connector
    custody.fund("anna", 10)
    unused = custody.admin("GET", "custody/addresses/list?state=unused")["addresses"][0]["address"]
    custody.post("custody/addresses/retire", network=ASSET, addresses=[unused])
    stolen = node.call("sendtoaddress", node.address(), 3, wallet="hot")
    stray = node.pay(unused, 4)
    node.mine(130)
    connector.wait_rounds()
    node.mine()
    connector.wait_rounds()
    connector.restart()
    connector.wait_rounds()
    (theft,) = custody.findings()
    assert theft == f"unknown-payment:{stolen}" and stolen in connector.get("/health")
    assert {one["txId"]: Decimal(one["amount"]) for one in custody.items()} == {stolen: -3, stray: 4}
    process = connector.process
    custody.dismiss(theft)
    until(60, connector.log, lambda: connector.metrics()["findings"] == 0)
    assert not custody.findings() and process.poll() is None
    record, = custody.admin("GET", "audit/search?action=finding.dismiss")["records"]
    assert theft in record["details"]
    connector.kill()
    code, text = connector.run("reconcile")
    assert code == 1 and "3.00000000 LTC less than Castle owes; assign the payments" in text, text
    assert stolen not in text and len(custody.items()) == 2


@full_only
def test_a_locked_wallet_is_unhealthy_and_claims_nothing(custody):
    node, connector, anna = custody.node, custody.connector, custody.fund("anna", 5)
    node.call("encryptwallet", "passphrase", wallet="hot")
    names = [custody.withdraw(anna, "0.9") for _ in range(5)]
    assert "is locked" in custody.wait_finding("failure:locked")
    custody.deposit(anna, 1)
    custody.mine_until("the deposit is not credited", lambda: custody.balance(anna) == 6)
    assert {custody.withdrawal(name)["state"] for name in names} == {"approved"}
    assert "is locked" in connector.get("/health") and connector.run("config", "check")[0] == 1
    with pytest.raises(Refused, match="cannot be dismissed"):
        custody.post("custody/findings/dismiss", network=ASSET, id="failure:locked")
    node.call("walletpassphrase", "passphrase", 1000, wallet="hot")
    custody.check()


@full_only
@pytest.mark.parametrize("halt", [
    ("features", {"refused": ["withdrawals"]}),
    ("networks", {"asset": ASSET, "network": ASSET, "withdrawals": False})])
def test_sweeps_continue_while_withdrawals_are_halted(custody, halt):
    anna = custody.fund("anna", 50)
    custody.connector.kill()
    names = [custody.withdraw(anna, amount) for amount in (1, 48)]
    custody.post(halt[0], **halt[1])
    custody.connector.restart(hot_min=1, hot_max=9)
    custody.mine_until("nothing is swept", lambda: custody.node.call("getbalance", wallet="vault") > 44)
    custody.connector.wait_health()
    assert {custody.withdrawal(name)["state"] for name in names} == {"approved"}


@full_only
def test_an_evicted_payment_leaves_no_shortfall(custody):
    node, anna = custody.node, custody.fund("anna", 50)
    name = custody.withdraw(anna, "0.1")
    custody.in_mempool(name)
    node.restart("-persistmempool=0", "-walletbroadcast=0", "-minrelaytxfee=0.01")
    assert "fee not met" in custody.wait_finding(f"payment:{name}")
    custody.connector.wait_rounds()
    assert (custody.reserve()["held"], custody.reserve()["missing"]) == (50, 0)
    node.restart()
    custody.check()
