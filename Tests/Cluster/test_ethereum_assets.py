"""excustody with a token of another scale, and with more of it than Castle can store."""

from decimal import Decimal

from castle import Cluster, until
from ethereum import Ethereum
from test_exctl import exctl, ok


def test_a_token_at_scale_2_is_credited_rounded_down_and_paid():
    with Cluster(nodes=1) as cluster:
        assert ok(cluster, "asset", "add", "PEPE", "--scale", "2")["capacity"].startswith("23058430092136939.")
        with Ethereum(cluster, assets=("ETH", "PEPE")) as custody:
            custody.account("anna")
            for amount in ("500000000000.129999", "0.009"):
                custody.pay("PEPE", amount, custody.addresses["anna"])
            custody.settle()
            assert custody.balance("anna", "PEPE") == Decimal("500000000000.12")
            recipient = custody.key(9).address
            custody.post(
                "withdrawals/request", account="anna", asset="PEPE", amount="400000000000.01", network="ETH",
                address=recipient, id="large")
            custody.approve("large")
            custody.connector.restart(hot_max="PEPE:99999999999")
            custody.settle()
            custody.settle()
            assert custody.on_chain("PEPE", recipient) == Decimal("400000000000.01")
            assert custody.on_chain("PEPE", custody.cold) > 4 * 10**10
            reserve = custody.reserve("PEPE")
            assert reserve["owed"] == Decimal("100000000000.11") and 0 <= reserve["held"] - reserve["owed"] < 1
            custody.connector.kill()
            code, text = custody.connector.run("reconcile")
            assert code == 0, text


def test_a_deposit_beyond_the_capacity_is_announced_held_and_returned():
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as custody:
        # A released deposit does not count towards creditMax, which leaves room for the second.
        custody.set_terms("USDT", creditMax=str(10**10))
        first = custody.deposit(custody.account("anna"), 20 * 10**9)
        custody.mine_blocks()
        custody.post("deposits/release", id=custody.wait_deposit(first, review="held", reason="creditMax")["id"])
        custody.settle()
        until(30, "no warning", lambda: "86 % of the capacity of USDT" in "".join(exctl(cluster, "health")[1:]))
        assert cluster.metrics(0)['castle_asset_capacity_used_ratio{asset="USDT"}'] == 0.86
        paid = custody.pay("USDT", 4 * 10**9, custody.addresses["anna"])
        custody.mine_blocks()
        held = custody.wait_deposit(paid, review="held", reason="capacity", confirmations=1)
        custody.mine_blocks(1)
        assert (custody.reserve("USDT")["held"], custody.reserve("USDT")["missing"]) == (24 * 10**9, 0)
        custody.return_deposit(held, custody.key(9).address)
        custody.settle()
        custody.check()
