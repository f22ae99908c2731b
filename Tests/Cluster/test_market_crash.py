"""A cascade of stops and very large orders, on real nodes. `make bench PARTS=crash` has the timings."""

import re

import crowd
from castle import ROOT, Cluster, until


def test_stops_of_every_kind_run_once_although_the_leader_is_killed():
    with Cluster(extra=crowd.FLAGS) as cluster:
        trader = crowd.list_markets(cluster, ["FALL"])
        crowd.place_stops(cluster, "FALL", 300, each=20)
        leader = cluster.leader()
        survivor = (leader + 1) % 3
        trader.order("FALLUSDT", "SELL", "MARKET", quantity="1", node=leader)
        cluster.kill(leader)
        late = trader.order("FALLUSDT", "SELL", "MARKET", quantity="1", node=survivor)
        assert [fill["tradeId"] for fill in late["fills"]] == [6_003]
        cluster.serve(leader)
        until(20, "the restarted node has every trade", lambda: crowd.trade_count(cluster, "FALL", leader) == 6_003)
        cluster.check_hashes()


def test_a_subscriber_catches_up_after_a_burst_and_one_that_never_reads_is_cut():
    with Cluster(nodes=1, extra=crowd.FLAGS) as cluster:
        trader = crowd.list_markets(cluster, ["ICE"])
        crowd.place_icebergs(cluster, "ICE", 4)
        port = cluster.client_ports[0]
        with crowd.Subscriber(port, "ICE") as reader, crowd.Subscriber(port, "ICE"):
            for _ in range(3):
                order = trader.order("ICEUSDT", "SELL", "MARKET", quantity="800", newOrderRespType="RESULT")
                assert (order["expiryReason"], float(order["executedQty"])) == ("MATCH_LIMIT_REACHED", 200)
            ids = [int(text) for text in re.findall(rb'"t":(\d+),', reader.read_until(60_001))]
            assert ids == list(range(2, 60_002))
            until(20, "the idle subscriber is cut", lambda: cluster.metrics(0)["castle_streams_cut_slow_total"] == 1)
        metrics = cluster.metrics(0)
        assert metrics['castle_limit_used{limit="open orders"}'] == 800
        assert metrics['castle_longest_step_seconds{thread="core"}'] > 0


def test_the_manual_lists_each_exported_limit_with_its_value():
    page = (ROOT / "docs/reference/limits.md").read_text()
    listed = {name: int(value.replace(",", "")) for name, value in re.findall(r"^\| `(.+?)` \| ([\d,]+)", page, re.M)}
    with Cluster(nodes=1) as cluster:
        metrics = cluster.metrics(0)
    assert listed == {name.split('"')[1]: value for name, value in metrics.items() if "castle_limit_max" in name}
