"""excustody when a token misbehaves, gas runs out or the Ethereum keys are stolen. Each test has its own exchange."""

import contextlib
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pytest
from browser import Browser
from castle import Cluster, until
from chain import full_only
from ethereum import Ethereum, EthereumConnector
from ethereum_chain import FINALITY, GWEI, derive, error, new_address
from test_exctl import exctl, ok


@pytest.fixture
def custody():
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as running:
        running.fund("anna")
        yield running


def change_token_before(custody, name, **changes):
    """Changes the token between the signing and the mining of a withdrawal. Returns its transaction's hash."""
    signed, node = custody.in_pool(name), custody.node
    node.configure_token(**changes)
    node.mine(only=[tx for tx in list(node.pool.values()) if tx.sender != signed.sender])
    custody.mine_blocks()
    return "0x" + signed.hash.hex()


def test_a_frozen_or_destroyed_balance_is_not_held(custody):
    node, address = custody.node, custody.addresses["anna"]
    custody.deposit("anna", 4)
    for step, finding, held in [
        (lambda: node.freeze(address), f"frozen:{address}", 1000),
        (lambda: node.freeze(custody.hot), f"frozen:{custody.hot}", 0),
        (lambda: node.world.call(node.token, "destroy(address)", address), f"shortfall:{address}", 0),
        (lambda: node.freeze(custody.hot, False), f"shortfall:{address}", 1000),
    ]:
        step()
        custody.mine_blocks()
        custody.wait_finding(finding)
        assert (custody.reserve("USDT")["held"], custody.reserve("USDT")["missing"]) == (held, 1004 - held)
    assert len(custody.findings()) == 1


def test_tokens_are_not_collected_into_a_frozen_hot_address_that_is_empty(custody):
    node, address = custody.node, custody.addresses["anna"]
    node.freeze(custody.hot)
    node.world.call(node.token, "destroy(address)", custody.hot)
    custody.deposit("anna", 5000)
    custody.mine_blocks(10)
    assert custody.on_chain("USDT", address) == custody.reserve("USDT")["held"] == 5000
    assert "the recipient is frozen" in custody.wait_finding(f"payment:{address}")


@full_only
def test_tokens_are_neither_swept_nor_evacuated_into_a_frozen_cold_address(custody):
    custody.node.freeze(custody.cold)
    custody.node.mine()
    custody.connector.restart(hot_max="USDT:300")
    custody.connector.wait_health("the recipient is frozen")
    with custody.mining():
        code, text = custody.connector.run("evacuate")
    assert code == 1 and f"1000.00000000 USDT on {custody.hot}" in text, text
    assert custody.on_chain("USDT", custody.cold) == 0


@full_only
def test_a_paused_token_is_not_held_even_on_addresses_that_the_audit_skips(custody):
    names = [custody.pay("USDT", 1, custody.key(0, 300 * number).address) for number in range(1, 31)]
    custody.mine_blocks()
    for name in names:
        custody.assign(name[2:], "--account", "fees")
    for paused, held in ((True, 0), (False, 1030)):
        custody.node.configure_token(paused=paused)
        custody.mine_blocks()
        assert custody.reserve("USDT")["held"] == held


@full_only
def test_a_dismissed_freeze_hides_neither_a_later_one_nor_waiting_withdrawals(custody):
    for frozen in (True, False, True):
        custody.node.freeze(custody.hot, frozen)
        custody.mine_blocks()
        if frozen:
            custody.dismiss(f"frozen:{custody.hot}")
    custody.withdraw("anna", 1)
    custody.connector.wait_health("withdrawals wait because")


@full_only
def test_a_dead_token_is_not_held_and_stops_neither_eth_nor_its_evacuation(custody):
    custody.provider.fault = lambda method, _: method == "eth_call" and error(3, "execution reverted")
    custody.connector.restart()
    custody.withdraw("anna", 1, "ETH")
    custody.settle()
    assert custody.reserve("USDT")["held"] == 0 and custody.balance("anna", "ETH") == custody.expected("anna", "ETH")
    with custody.mining():
        code, text = custody.connector.run("evacuate")
    assert code == 1 and "the unreadable USDT" in text and custody.on_chain("ETH", custody.cold) > 11, text


@pytest.mark.parametrize("change", ["silent", pytest.param("paused", marks=full_only)])
def test_a_transfer_that_moves_nothing_is_neither_confirmed_nor_repeated(custody, change):
    name = custody.withdraw("anna", 10)
    mined = change_token_before(custody, name, **{change: True})
    later, other = custody.withdraw("anna", 20), custody.withdraw("anna", 1, "ETH")
    custody.mine_until(lambda: custody.withdrawal(other)["state"] == "confirmed")
    assert [custody.withdrawal(one)["state"] for one in (name, later)] == ["sent", "approved"]
    custody.node.configure_token()
    custody.mine_blocks()
    if change == "silent":
        custody.dismiss(f"short-payment:{mined}")
    custody.fail_reverted(name)
    custody.check()


@full_only
def test_a_transfer_fee_suspends_the_token(custody):
    name = custody.withdraw("anna", 100)
    mined = change_token_before(custody, name, fee_points=10)
    assert "99.90000000 USDT arrived" in custody.wait_finding(f"short-payment:{mined}")
    assert "settle the difference" in custody.wait_finding(f"payment:{name}")
    later = custody.withdraw("anna", 1)
    custody.post("withdrawals/confirm", id=name)
    custody.mine_blocks(2)
    assert custody.withdrawal(later)["state"] == "approved" and len(custody.findings()) == 1
    assert (custody.reserve("USDT")["held"], custody.reserve("USDT")["missing"]) == (900, 0)


@full_only
def test_an_empty_gas_address_delays_collections_but_no_withdrawal(custody):
    custody.node.wallet(custody.key(2)).send(custody.hot, 10**18 - 42_000 * GWEI, gas=21_000, maxFeePerGas=2 * GWEI)
    custody.deposit(custody.account("bert"), 50)
    name = custody.withdraw("anna", 1)
    custody.mine_until(lambda: custody.withdrawal(name)["state"] == "confirmed")
    custody.connector.wait_health(f"send ETH to {custody.gas}")
    custody.add_own("ETH", 1, custody.gas)
    custody.check()
    assert custody.on_chain("USDT", custody.addresses["bert"]) == 0


@full_only
def test_a_deposit_without_an_owner_is_listed_and_its_address_is_never_issued(custody):
    unused = custody.admin("GET", "custody/addresses/list?state=unused")["addresses"]
    addresses = [*(one["address"] for one in unused), custody.key(0, 9_000).address]
    names = [custody.pay("USDT", 10, address) for address in addresses]
    custody.mine_blocks(8)
    assert [custody.reserve("USDT")[name] - 10 * len(names) for name in ("held", "unassigned")] == [1000, 0]
    assert custody.addresses[custody.account("bert")] in [custody.key(0, index).address for index in (9_001, 9_002)]
    custody.assign(names[0][2:], "--account", "anna")
    custody.expect("anna", "USDT", 10)
    custody.unlisted = addresses
    # With this many addresses, the audit's rotation would need hours to find the payment.
    custody.node.pay_batch(custody.addresses["bert"], 10**18, {})
    custody.expect("bert", "ETH", 1)
    custody.check()


@full_only
def test_a_token_that_is_added_later_is_counted_and_paid(custody):
    node, address = custody.node, custody.addresses["anna"]
    node.world.pay(node.false_token, address, 2 * 10**6)
    custody.mine_blocks()
    custody.post("assets", name="USDC", scale=8)
    custody.set_terms(
        "USDC", deposits=True, withdrawals=True, addressFormat="eip55", step="0.000001", exactStep=True,
        confirmations=1, creditMax="1000000", networkFeeMax="1")
    custody.connector.restart(
        tokens=f"USDT:{node.token}:6, USDC:{node.false_token}:6", collect_min="ETH:1 USDT:5 USDC:5")
    custody.tokens["USDC"] = node.false_token
    custody.deposit("anna", 10, "USDC")
    custody.deposit("anna", 10)
    custody.settle()
    assert "2.00000000 USDC more" in custody.wait_finding(f"surplus:{address}")
    name = custody.withdraw("anna", 3, "USDC")
    custody.settle()
    assert custody.on_chain("USDC", custody.withdrawals[name].address) == 3
    assert (custody.reserve("USDC")["held"], custody.on_chain("USDT", custody.hot)) == (9, 1010)


def test_a_theft_stops_all_payments_and_confirms_no_withdrawal(custody):
    name = custody.withdraw("anna", 1, "ETH")
    nonce = custody.in_pool(name).nonce
    theft = custody.node.wallet(custody.key(1)).send(new_address(), 10**18, nonce=nonce)
    custody.own_funds["ETH"] -= 1
    custody.mine_blocks()
    assert "paid 1.00000000 ETH from" in custody.wait_finding(f"unknown-payment:{theft}")
    later = custody.withdraw("anna", 5)
    custody.connector.restart()
    custody.mine_blocks(2)
    assert [custody.withdrawal(one)["state"] for one in (name, later)] == ["sent", "approved"]
    custody.dismiss(f"unknown-payment:{theft}")
    custody.fail_reverted(name)
    custody.check(stolen=[theft])


@full_only
def test_a_delegation_of_the_hot_address_stops_collections(custody):
    signed = custody.key(1).sign_authorization({"chainId": 1337, "address": custody.node.contract, "nonce": 0})
    custody.node.world.send(new_address(), authorizationList=[signed])
    custody.mine_blocks()
    assert "has code" in custody.wait_finding(f"delegated:{custody.hot}")
    custody.deposit("anna", 50)
    custody.settle()
    assert custody.on_chain("USDT", custody.addresses["anna"]) == 50


@pytest.mark.parametrize("is_running", [True, pytest.param(False, marks=full_only)])
def test_an_evacuation_needs_no_castle_and_cancels_unmined_withdrawals(custody, is_running):
    custody.deposit(custody.account("bert"), 2)
    custody.deposit(custody.account("cleo"), "0.01")
    custody.settle()
    names = [custody.withdraw("anna", 1, asset) for asset in custody.tokens]
    unwanted = {custody.in_pool(name).hash for name in names}
    custody.cluster.kill(0)
    if not is_running:
        custody.connector.kill()
    node = custody.node
    node.pay_by_contract(custody.addresses["anna"], 5 * 10**16)
    custody.expect("anna", "ETH", "0.05")
    node.mine(FINALITY + 1, only=[tx for tx in list(node.pool.values()) if tx.hash not in unwanted])
    with custody.mining(lambda: any(tx.hash in unwanted for tx in list(node.pool.values())) or node.mine()):
        code, text = custody.connector.run("evacuate")
    assert code == 0, text
    assert custody.on_chain("USDT", custody.cold) == 1002 and custody.on_chain("ETH", custody.cold) > Decimal("13.04")
    custody.cluster.serve(0)
    custody.connector.restart()
    custody.connector.wait_health("payments are stopped")
    for name in names:
        custody.fail_reverted(name)
    assert custody.connector.run("resume")[0] == 0
    custody.wait_round()
    custody.add_own("ETH", 2, custody.hot)
    custody.withdraw("anna", 1, "ETH")
    custody.check()


@full_only
@pytest.mark.parametrize("change", ["paused", "silent"])
def test_an_evacuation_names_the_tokens_that_cannot_move(custody, change):
    custody.node.configure_token(**{change: True})
    custody.node.mine()
    with custody.mining():
        code, text = custody.connector.run("evacuate")
    assert code == 1 and f"1000.00000000 USDT on {custody.hot}" in text, text
    assert custody.on_chain("ETH", custody.cold) > Decimal("12.99")


def test_a_connector_that_starts_during_an_evacuation_waits_for_the_journal(custody):
    connector = custody.connector
    connector.kill()
    with ThreadPoolExecutor() as pool:
        evacuation = pool.submit(connector.run, "evacuate")
        until(60, "the evacuation has sent nothing", lambda: custody.node.pool)
        connector.start()
        waiting = f"waiting for the journal {connector.journal}, which an evacuation or another connector holds"
        until(60, connector.log, lambda: waiting in connector.log())
        with custody.mining():
            code, text = evacuation.result()
    assert code == 0 and custody.on_chain("USDT", custody.cold) == 1000, text
    connector.wait_health("payments are stopped")


class SecondConnector(EthereumConnector):
    folder_name = "second"

    def chain_settings(self, node):
        return super().chain_settings(node) | {"asset": "ETH", "collect_min": "ETH:0.1, USDT:5"}


def test_the_runbook_replaces_a_stolen_mnemonic_and_shows_the_loss(custody):
    cluster, node, vault = custody.cluster, custody.node, custody.node.wallet(custody.key(9))
    custody.cold = vault.key.address
    custody.connector.restart(cold_address=custody.cold)
    custody.connector.wait_health()
    theft = node.wallet(custody.key(1)).pay(node.token, new_address(), 400 * 10**6)
    node.mine()
    with custody.mining():
        assert custody.connector.run("evacuate")[0] == 0
    for asset, step in (("ETH", []), ("USDT", ["step=0.000001", "exactStep=on"])):
        ok(cluster, "network", "set", asset, "ETH", "deposits=off", "withdrawals=off")
        terms = "deposits=on", "withdrawals=on", "default=on", "addressFormat=eip55", *step
        ok(cluster, "network", "set", asset, "ETH2", *terms, "confirmations=1", "creditMax=1000000", "networkFeeMax=1")
    custody.mine_blocks()
    custody.assign(theft[2:], "--charge")
    custody.dismiss(f"unknown-payment:{theft}")

    second = SecondConnector(
        "ETH2", "USDT", cluster, node, custody.new_token("second"), cold_address=custody.cold,
        start_block=len(node.blocks) - 1)
    with contextlib.closing(second), custody.mining():
        second.start()
        second.wait_health()
        for account, token, amount in ((1, None, 10**18), (2, None, 10**18), (1, node.token, 100 * 10**6)):
            vault.pay(token, derive(second.words, account).address, amount)
        anna = Browser(cluster)
        anna.login("anna@example.com")
        address = anna.send("GET", "deposits/address?asset=USDT")["address"]
        assert address != custody.addresses["anna"]
        custody.pay("USDT", 50, address)
        paid = {"account": "anna", "asset": "USDT", "amount": "20", "address": new_address(), "id": "new"}
        custody.post("withdrawals/request", **paid, network="ETH2")
        custody.approve("new")
        custody.wait_state("new", "confirmed")

        late = custody.wait_deposit(custody.pay("USDT", 7, custody.addresses["anna"]), state="pending")["id"]
        ok(cluster, "deposit", "hold", late)
        custody.connector.wait_health(f"send ETH to {custody.gas}")
        custody.pay("ETH", "0.1", custody.gas)
        until(60, custody.connector.log, lambda: custody.on_chain("USDT", custody.cold) == 507)
        ok(cluster, "deposit", "anna", "USDT", "7", "--id", f"late-{late}")
        ok(cluster, "deposit", "merge", late)

        def figures():
            return [custody.reserve("USDT")[name] for name in ("held", "owed", "missing")]

        until(60, figures, lambda: figures() == [637, 1037, 400])
        assert "LESS THAN OWED" in exctl(cluster, "report", "totals")[1]
        custody.connector.kill()
        for wallet in ("hot", "cold"):
            ok(cluster, "connector", "forget-wallet", "USDT", "ETH", wallet)
        custody.pay("USDT", 400, custody.cold)
        until(60, figures, lambda: figures() == [1037, 1037, 0])
