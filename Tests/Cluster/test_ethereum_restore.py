"""excustody on Ethereum after particular restores. Not here: their random combinations (test_ethereum_model)."""

import pytest
from castle import Cluster
from chain import full_only
from ethereum import Ethereum
from ethereum_chain import new_address


@pytest.fixture
def custody():
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as running:
        running.fund("anna")
        yield running


def reconcile(custody, *words, mine=None):
    with custody.mining(mine):
        return custody.connector.run("reconcile", *words)


@pytest.mark.parametrize("is_mined", [False, pytest.param(True, marks=full_only)])
def test_a_forgotten_transaction_cannot_pay_a_withdrawal_again(custody, tmp_path, is_mined):
    connector, node = custody.connector, custody.node
    custody.set_terms("USDT", withdrawals=False)
    name = custody.withdraw("anna", 10)
    custody.back_up(tmp_path)
    # This one takes the first nonce, which the restored cluster would give to the other.
    lost = custody.withdraw("anna", 1, "ETH")
    custody.in_pool(lost)
    del custody.withdrawals[lost]
    custody.set_terms("USDT", withdrawals=True)
    forgotten = custody.in_pool(name)
    connector.kill()
    node.evict()
    custody.restore(tmp_path)
    connector.journal.unlink()
    custody.set_terms("USDT", withdrawals=True)
    connector.start()
    connector.wait_health("excustody reconcile")
    connector.kill()

    def mine_forgotten():
        node.mine(only=[forgotten, *list(node.pool.values())])

    code, text = reconcile(custody, mine=is_mined and mine_forgotten)
    if is_mined:
        pair = f"{name}=0x{forgotten.hash.hex()}"
        assert code == 1 and f"--assign {pair}" in text, text
        code, text = reconcile(custody, "--assign", pair)
    assert code == 0, text
    connector.start()
    custody.wait_round()
    mine_forgotten()
    custody.check()


def test_an_outdated_journal_and_a_lagging_endpoint_reuse_no_nonce_and_credit_nothing_twice(custody):
    connector, height, address = custody.connector, custody.node.head, new_address()
    old = connector.journal.read_bytes()
    custody.node.pay_by_contract(custody.addresses["anna"], 10**18)
    custody.expect("anna", "ETH", 1)
    custody.withdraw("anna", 10, address=address)
    custody.check()
    connector.kill()
    custody.node.pay_by_contract(custody.addresses["anna"], 2 * 10**18)
    custody.expect("anna", "ETH", 2)
    custody.node.finalize()
    connector.journal.write_bytes(old)
    custody.provider.behind = custody.node.head - height
    name = custody.withdraw("anna", 10, address=address)
    connector.start()
    custody.wait_state(name, "sent")
    assert custody.withdrawal(name)["output"] == 1
    custody.provider.behind = 0
    custody.check()


@full_only
def test_a_late_start_block_does_not_credit_old_deposits_again(custody):
    custody.deposit(custody.account("bert"), "0.05", "ETH")
    custody.settle()
    custody.connector.kill()
    custody.connector.journal.unlink()
    custody.connector.configure(start_block=custody.node.final)
    code, text = reconcile(custody)
    assert code == 1 and "lower start-block" in text, text
    assert custody.balance("bert", "ETH") == custody.expected("bert", "ETH")


@full_only
def test_a_returned_deposit_is_not_credited_by_a_restored_cluster(custody, tmp_path):
    custody.back_up(tmp_path)
    custody.set_terms("USDT", creditMax="0.1")
    name, sender = custody.pay("USDT", 50, custody.addresses["anna"]), new_address()
    custody.mine_blocks()
    deposit = custody.wait_deposit(name, review="held")
    custody.return_deposit(deposit, sender)
    custody.check()
    custody.connector.kill()
    custody.restore(tmp_path)
    assert f"exctl deposit hold {deposit['id']}" in reconcile(custody)[1]
    custody.post("deposits/hold", id=deposit["id"])
    assert f"exctl deposit return {deposit['id']}" in reconcile(custody)[1]
    custody.return_deposit(deposit, sender)
    code, text = reconcile(custody)
    assert code == 0, text
    custody.connector.start()
    custody.check()


@full_only
def test_a_new_token_does_not_pay_the_old_ones_withdrawal_again(custody):
    name = custody.withdraw("anna", 10)
    custody.in_pool(name)
    custody.node.mine()
    custody.connector.restart(admin_token_file=custody.connector.secret("new", custody.new_token("successor")))
    custody.mine_blocks()
    assert f"exctl withdrawal confirm {name}" in custody.wait_finding(f"payment:{name}")
    custody.post("withdrawals/confirm", id=name)
    custody.check()
