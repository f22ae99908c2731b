"""A retry gets the first response from any node, which reads it from its state store."""

import pytest

from browser import PASSWORD, Browser, customer, invite
from castle import Cluster, Refused, until
from money import COLD, Owner, open_money

ORDER = {"symbol": "BTCUSDT", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.001", "price": "20000",
         "newOrderRespType": "FULL"}


def test_a_retry_gets_the_first_response_on_another_node_and_after_a_snapshot_is_installed():
    with Cluster() as cluster:
        maker = cluster.customer("maker", BTC=10)
        taker = cluster.customer("taker", USDT=1000)
        leader = cluster.leader()
        other, restored = (leader + 1) % 3, (leader + 2) % 3
        cluster.wait_level()
        cluster.kill(restored)
        maker.send("POST", "/api/v3/order", {**ORDER, "side": "SELL", "quantity": "0.005"}, leader)
        query = taker.sign({**ORDER, "side": "BUY", "newClientOrderId": "once"}, recv_window=60_000)
        first = taker.send_signed("POST", "/api/v3/order", query, leader)
        assert first["status"] == "FILLED" and len(first["fills"]) == 1

        def retry(node):
            return taker.send_signed("POST", "/api/v3/order", query, node)

        cluster.wait_level()
        assert retry(leader) == retry(other) == first

        # Without a readable state store, the node must fetch a peer's snapshot.
        (cluster.folder / f"node{restored + 1}" / "state" / "CURRENT").write_text("corrupt")
        cluster.start(restored)
        cluster.wait_log(restored, "restarting", seconds=60)
        cluster.wait_ready(60)
        cluster.wait_level()
        assert retry(restored) == first
        assert len(taker.trades("BTCUSDT", restored)) == 1
        cluster.check_hashes()


def test_a_node_under_repair_does_not_report_an_executed_request_as_failed():
    with Cluster() as cluster:
        anna = cluster.customer("anna", USDT=1000)
        query = anna.sign({**ORDER, "side": "BUY", "newClientOrderId": "once"}, recv_window=60_000)
        anna.send_signed("POST", "/api/v3/order", query)
        cluster.wait_level()
        # Without its peers, the node stays under repair.
        for node in range(3):
            cluster.kill(node)
        (cluster.folder / "node1" / "state" / "CURRENT").write_text("corrupt")
        cluster.start(0)
        until(30, "the client port is closed", lambda: cluster.log(0).count("serves clients") == 2)

        def code(method, path, signed):
            with pytest.raises(Refused) as refused:
                anna.send_signed(method, path, signed)
            return refused.value.code

        assert code("POST", "/api/v3/order", query) == -1007
        assert code("POST", "/api/v3/order", anna.sign({**ORDER, "side": "BUY"})) == -1001
        assert code("GET", "/api/v3/account", anna.sign({})) == -1001


def test_a_retry_succeeds_although_its_first_copy_used_up_its_link_password_or_code():
    key = {"Idempotency-Key": "0123456789abcdef"}
    with Cluster() as cluster:
        open_money(cluster)

        def twice(browser, path, body, copy=None):
            first = browser.send("POST", path, body, headers=key)
            return first, (copy or browser).send("POST", path, body, node=1, headers=key)

        ada, link = Browser(cluster), {"token": invite(cluster, "ada@example.com"), "password": PASSWORD}
        first, second = twice(ada, "signup/confirm", link, Browser(cluster))
        assert "csrf" in first and second == {}, "the copy reports the success, but opens no session"
        assert Browser(cluster).refusal("POST", "signup/confirm", link, headers={"Idempotency-Key": "new"}) == "link"
        change = {"current": PASSWORD, "new": "another horse, 9 batteries"}
        assert twice(ada, "password", change) == ({}, {})
        assert ada.refusal("POST", "password", change, headers={"Idempotency-Key": "new"}) == "wrong"
        assert customer(cluster, "bob@example.com").refusal("POST", "password", {**change, "current": "x"},
                                                            headers=key) == "wrong"

        owner = Owner(cluster, "eve")
        first, second = twice(owner, "payees", {"asset": "BTC", "address": COLD + "q", "code": owner.app.code()})
        assert first == second and len(owner.send("GET", "payees")["payees"]) == 2
        assert not any(cluster.metrics(node)['castle_write_outcomes_total{outcome="unknown"}'] for node in range(3))
