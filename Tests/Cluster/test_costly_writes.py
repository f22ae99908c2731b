"""One account cannot write history for nothing, and no command credits many deposits in one step."""

import collections

import pytest
from castle import Cluster, Refused, until
from costly_writes import PolicyChange, Writer
from crowd import FLAGS
from test_exctl import exctl


@pytest.fixture(scope="module")
def cluster():
    with Cluster(extra=FLAGS) as running:
        yield running


def test_an_account_writes_no_more_than_its_order_limit_allows(cluster):
    counts = Writer(cluster, tenths=0.04).run(60)
    # A batch's last order takes the count far above the limit of 100, so a window has one batch of 16 orders with 903
    # matches. If prevented matches did not count, it would have six.
    assert 903 <= counts["matches"] <= 903 * counts["windows"], counts
    assert counts["orders"] <= 16 * counts["windows"] and counts["rejected"] > 0, counts


def test_operators_see_the_accounts_that_write_the_most(cluster):
    for name, orders in [("calm", 40), ("busy", 100)]:
        customer = cluster.customer(name, USDT=10**6)
        order = {"side": "BUY", "type": "LIMIT", "timeInForce": "IOC", "price": "100", "quantity": "1"}
        for first in range(0, orders, 20):
            customer.batch("BTCUSDT", [{**order, "newClientOrderId": f"o{first + n}"} for n in range(20)])
    for node in cluster.alive():
        writers = cluster.admin("GET", "/admin/v1/reports/writers", node=node)["writers"]
        # Each order is accepted and expires. The account, its key and its deposit add four events.
        found = [(one["name"], one["events"]) for one in writers if one["name"] != "writer"]
        assert found == [("busy", 204), ("calm", 84)]
    assert [line.split()[1:3] for line in exctl(cluster, "account", "writers", "--limit", "1")[1].splitlines()] == [
        ["NAME", "EVENTS"], [writers[0]["name"], str(writers[0]["events"])]]
    with pytest.raises(Refused) as error:
        cluster.admin("GET", "/admin/v1/reports/writers?limit=101")
    assert error.value.status == 400


def test_a_policy_change_credits_each_deposit_once_in_bounded_entries_across_a_failover(cluster):
    policy, leader = PolicyChange(cluster, tenths=0.6), cluster.leader()
    assert policy.credited() == 0
    policy.change(leader)
    cluster.kill(leader)
    node = cluster.leader()
    until(120, "deposits are left", lambda: policy.credited(node) >= policy.count)
    cluster.serve(leader)
    cluster.check_hashes()

    credits, cursor = [], ""
    while cursor is not None:
        page = cluster.admin("GET", f"/admin/v1/accounts/{policy.account}/transfers{cursor}", node=leader)
        credits += page["transfers"]
        cursor = page.get("next") and f"?before={page['next']}"
    assert len({one["txId"] for one in credits}) == len(credits) == policy.credited(leader) == policy.count
    assert max(collections.Counter(one["index"] for one in credits).values()) == 32
