"""Two traits of current Bitcoin Core, which a proxy adds to the answers of litecoind. They follow Core's source."""

import pytest
from castle import Cluster, until
from chain import Custody, full_only, litecoin_only

pytestmark = [full_only, litecoin_only]


@pytest.fixture
def custody():
    with Cluster(nodes=1) as cluster, Custody(cluster, tapped=True) as running:
        running.fund("anna", 50)
        running.connector.kill()
        yield running


def test_a_restore_skips_the_key_pool_of_one_address_type(custody, tmp_path):
    custody.back_up(tmp_path / "backup")
    custody.restore(tmp_path / "backup")
    custody.node.call("keypoolrefill", wallet="hot")
    kinds = [{"active": True, "internal": False}, {"active": True, "internal": True}, {"active": False}]
    custody.connector.lies = {
        "getwalletinfo": lambda info: info | {"descriptors": True, "keypoolsize": 4 * info["keypoolsize"]},
        "listdescriptors": lambda _: {"descriptors": 4 * kinds}}
    code, text = custody.connector.run("reconcile")
    assert code == 0 and "skipped the 50 addresses" in text, text


def test_the_inputs_of_a_payment_that_conflicts_with_the_mempool_count_once(custody):
    node = custody.node
    theft = node.call("sendtoaddress", node.address(), 1, wallet="hot")
    node.evict()
    custody.connector.lies = {
        "gettransaction": lambda found: found | {"mempoolconflicts": ["00" * 32] if found["txid"] == theft else []},
        # The wallet counts the input again.
        "getbalance": lambda _: 50}
    custody.connector.start()
    balance = until(60, custody.connector.log, lambda: custody.connector.metrics().get('wallet_balance{wallet="hot"}'))
    assert balance == 50
