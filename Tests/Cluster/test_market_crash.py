"""A cascade of stops and very large orders, on real nodes. `make bench PARTS=crash` has the timings."""

import json
import re
import signal
import socket
import struct
import time

import pytest

import crowd
from castle import ROOT, Cluster, until
from fix import FIXCluster, Key, Session
from raw_socket import RawSocket, frame, signed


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


def test_a_fix_subscriber_catches_up_after_a_burst_and_then_learns_of_a_halt():
    with FIXCluster(nodes=1, extra=crowd.FLAGS) as cluster:
        trader = crowd.list_markets(cluster, ["ICE"])
        crowd.place_icebergs(cluster, "ICE", 3)
        with Session(Key(cluster, trader.name), market=True, receive_buffer=65536).log_on() as session:
            session.send("V", "262=trades|263=1|146=1|55=ICEUSDT|267=1|269=2")
            session.settle()
            for _ in range(3):
                trader.order("ICEUSDT", "SELL", "MARKET", quantity="200", newOrderRespType="ACK")
            crowd.post_all(cluster, "symbols/ICEUSDT/status", [{"status": "HALT"}])
            received = bytearray()
            while b"\x0135=f\x01" not in received[-70_000:] and (chunk := session.socket.recv(65_536)):
                received += chunk
        assert [int(text) for text in re.findall(rb"\x011003=(\d+)", received)] == list(range(2, 60_002))


@pytest.fixture(scope="module")
def maker():
    """An account with 5,000 open orders."""
    with Cluster(nodes=1, extra=crowd.FLAGS) as cluster:
        trader = crowd.list_markets(cluster, ["DEEP"])
        crowd.post_all(cluster, "symbols/DEEPUSDT/filters", [{"maxOpenOrders": 5_000}])
        crowd.place_all(cluster, [(trader, "DEEP", crowd.limit("BUY", 100 + level / 100)) for level in range(5_000)])
        yield trader


def test_a_long_list_of_open_orders_is_complete_also_after_a_restart(maker):
    before = maker.get("/api/v3/openOrders")
    assert [order["orderId"] for order in before] == list(range(3, 5_003))
    maker.cluster.kill(0, signal.SIGTERM)
    maker.cluster.serve(0)
    assert maker.get("/api/v3/openOrders") == before


@pytest.mark.parametrize("is_websocket", [False, True])
def test_queries_end_with_their_connection(maker, is_websocket):
    def reads():
        return maker.cluster.metrics(0)["castle_reads_total"]

    port, query = maker.cluster.client_ports[0], {"symbol": "DEEPUSDT", "limit": 1000}
    if is_websocket:
        links = [RawSocket(port).socket for _ in range(40)]
        request = frame(0x81, json.dumps({"id": 1, "method": "allOrders", "params": signed(maker, **query)}).encode())
    else:
        links = [socket.create_connection(("127.0.0.1", port)) for _ in range(40)]
        target = f"/api/v3/allOrders?{maker.sign(query)}"
        request = f"GET {target} HTTP/1.1\r\nHost: castle\r\nX-MBX-APIKEY: {maker.key}\r\n\r\n".encode()
    before = reads()
    for link in links:
        link.sendall(request * 25)
    time.sleep(0.2)
    for link in links:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.close()
    # This query follows the 1,000 others in their queue.
    maker.get("/api/v3/account")
    assert 1 < reads() - before < 800


def test_the_manual_lists_each_exported_limit_with_its_value():
    page = (ROOT / "docs/reference/limits.md").read_text()
    listed = {name: int(value.replace(",", "")) for name, value in re.findall(r"^\| `(.+?)` \| ([\d,]+)", page, re.M)}
    with Cluster(nodes=1) as cluster:
        metrics = cluster.metrics(0)
    assert listed == {name.split('"')[1]: value for name, value in metrics.items() if "castle_limit_max" in name}
