"""excustody under another gas schedule, and with estimates or tips that do not work. Each test has its own exchange."""

import contextlib

import pytest
from castle import Cluster
from chain import full_only
from ethereum import Ethereum
from ethereum_chain import GWEI, Provider, error, new_address, text


@pytest.fixture
def custody(monkeypatch):
    monkeypatch.setenv("CASTLE_GAS", "amsterdam")
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as running:
        running.account("anna")
        yield running


def failures(custody):
    node = custody.node
    with node.lock:
        return [
            text(tx.hash) for block in node.blocks
            for tx, receipt in zip(block.transactions, block.get_receipts(node.chain.chaindb), strict=True)
            if receipt.state_root != b"\1"]


@contextlib.contextmanager
def underestimating(custody, applies):
    def lie(method, params, result):
        return hex(25_000) if method == "eth_estimateGas" and applies(params[0]) else result

    custody.provider.lie = lie
    yield
    custody.provider.lie = None


def test_tokens_are_collected_and_new_addresses_are_paid(custody):
    custody.deposit("anna", 1000)
    custody.mine_blocks(12)
    assert custody.on_chain("USDT", custody.hot) == 1000
    custody.deposit("anna", 1, "ETH")
    custody.settle()
    custody.withdraw("anna", "0.5", "ETH")
    custody.withdraw("anna", 10)
    custody.check()
    assert not failures(custody)


@full_only
def test_a_token_is_paid_although_its_recipient_empties_its_balance_meanwhile(custody):
    custody.deposit("anna", 1000)
    recipient = custody.node.wallet(custody.key(9))
    custody.pay("ETH", 1, recipient.key.address)
    custody.pay("USDT", 1, recipient.key.address)
    custody.settle()
    signed = custody.in_pool(custody.withdraw("anna", 10, address=recipient.key.address))
    recipient.pay(custody.node.token, custody.node.contract, 10**6)
    custody.node.mine(only=[tx for tx in list(custody.node.pool.values()) if tx.sender != signed.sender])
    custody.node.mine(only=[signed])
    assert not failures(custody)
    custody.check()


@pytest.mark.parametrize("step", ["gas", pytest.param("collection", marks=full_only)])
def test_a_failed_transfer_is_a_finding_and_waits_for_its_dismissal(custody, step):
    sender = custody.gas if step == "gas" else custody.addresses["anna"]
    custody.node.finality = 8
    with underestimating(custody, lambda call: call["from"] == sender.lower()):
        custody.deposit("anna", 1000)
        custody.mine_blocks(36)
        failed = failures(custody)
        assert len(failed) == (3 if step == "gas" else 1)
    finding = f"failed-transfer:{custody.addresses['anna']}"
    assert failed[0] in custody.wait_finding(finding)
    custody.dismiss(finding)
    custody.mine_until(lambda: custody.on_chain("USDT", custody.hot) == 1000)
    custody.check()


@full_only
def test_a_transfer_that_the_endpoint_keeps_rejecting_fails_the_health_check(custody):
    custody.provider.fault = lambda method, _: method == "eth_sendRawTransaction" and error(-32000, "gas too low")
    custody.deposit("anna", 1, "ETH")
    custody.mine_blocks(6)
    custody.node.mine(65)
    custody.connector.wait_health(f"from {custody.addresses['anna']} is not mined after 64 blocks")
    custody.provider.fault = None
    custody.check()


@pytest.mark.parametrize("needed", [GWEI // 1000, pytest.param(GWEI // 2, marks=full_only)])
def test_a_withdrawal_is_mined_although_the_suggested_tip_is_0(custody, needed):
    custody.deposit("anna", 1, "ETH")
    custody.settle()
    custody.provider.lie = lambda method, _, result: "0x0" if method == "eth_maxPriorityFeePerGas" else result
    custody.mine_blocks(1)
    name = custody.withdraw("anna", "0.5", "ETH", custody.node.world.key.address)
    for _ in range(25):
        custody.mine_blocks(1, [tx for tx in list(custody.node.pool.values()) if tx.max_priority_fee_per_gas >= needed])
    assert custody.withdrawal(name)["state"] == "confirmed"


@full_only
def test_a_recipient_that_raises_its_gas_does_not_block_later_withdrawals(custody):
    def lie(method, params, result):
        if method == "eth_estimateGas" and params[0]["to"] == recipient.lower():
            return hex(7_000_000)
        return hex(5 * GWEI) if method == "eth_maxPriorityFeePerGas" else result

    custody.deposit("anna", 1, "ETH")
    custody.settle()
    recipient = new_address()
    custody.in_pool(custody.withdraw("anna", "0.1", "ETH", recipient))
    custody.provider.lie = lie
    later = custody.withdraw("anna", "0.2", "ETH")
    for _ in range(12):
        offered = [tx for tx in list(custody.node.pool.values()) if tx.max_priority_fee_per_gas >= 5 * GWEI]
        custody.mine_blocks(1, offered)
    assert custody.withdrawal(later)["state"] == "confirmed"


@full_only
def test_one_endpoint_cannot_cause_a_refund_by_lowering_gas_max(custody):
    def with_code(method, params, result):
        return "0x00" if method == "eth_getCode" and params[0] == recipient.lower() else result

    def cheap_plain_calls(method, params, result):
        if method == "eth_estimateGas" and params[0]["to"] != recipient.lower():
            return hex(1000)
        return with_code(method, params, result)

    custody.deposit("anna", 1, "ETH")
    custody.settle()
    recipient, connector = new_address(), custody.connector
    with Provider(custody.node) as second:
        connector.restart(second_rpc_url_file=connector.secret("second", second.url))
        custody.provider.lie, second.lie = cheap_plain_calls, with_code
        custody.mine_blocks(1)
        custody.withdraw("anna", "0.1", "ETH", recipient)
        connector.wait_health("disagree about whether the recipient")
        custody.provider.lie = second.lie = None
        custody.check()


@full_only
def test_an_absurd_estimate_neither_refunds_nor_pays_a_withdrawal(custody):
    custody.deposit("anna", 1, "ETH")
    custody.settle()
    custody.provider.lie = lambda method, _, result: hex(20_000_000) if method == "eth_estimateGas" else result
    custody.mine_blocks(1)
    name = custody.withdraw("anna", "0.5", "ETH")
    custody.connector.wait_health("check the endpoint")
    assert custody.withdrawal(name)["state"] == "approved"
    custody.provider.lie = None
    custody.check()


@full_only
def test_a_lagging_nonce_of_the_gas_address_only_delays_a_collection(custody):
    custody.deposit("anna", 1000)
    custody.settle()
    stale = ["eth_getTransactionCount", custody.gas.lower(), "latest"]
    custody.provider.lie = lambda method, params, result: "0x0" if [method, *params] == stale else result
    custody.deposit(custody.account("bert"), 500)
    custody.mine_blocks(8)
    assert custody.on_chain("USDT", custody.hot) == 1000
    custody.provider.lie = None
    custody.mine_until(lambda: custody.on_chain("USDT", custody.hot) == 1500)
    custody.check()


@full_only
@pytest.mark.parametrize("account", [0, 1])
def test_a_delegated_deposit_or_hot_address_does_not_block_an_evacuation(custody, account):
    custody.deposit("anna", 4)
    custody.deposit(custody.account("bert"), 1000)
    custody.settle()
    wanted = custody.hot if account else custody.addresses["anna"]
    key = next(one for one in (custody.key(account), custody.key(0, 1)) if one.address == wanted)
    nonce = custody.node.wallet(key).nonce()
    signed = key.sign_authorization({"chainId": 1337, "address": custody.node.token, "nonce": nonce})
    custody.node.world.send(custody.cold, authorizationList=[signed], gas=500_000)
    custody.mine_blocks()
    with custody.mining():
        custody.connector.run("evacuate")
    assert custody.on_chain("USDT", custody.cold) == 1000 + 4 * account and custody.on_chain("ETH", custody.cold) > 2
