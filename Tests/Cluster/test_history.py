"""Closed orders and trades move to the archive, and every query returns the same results, on every node."""

import re
import shutil

import pytest

from castle import Cluster, flip, until
from test_exctl import DONE, exctl, ok
from test_recover import alone, offline

SYMBOLS = ["BTCUSDT", "ETHUSDT"]
ARCHIVE = ["--history-archive", "s3://venue/history/", "--history-archive-mib", "0"]
MOVING = ["--history-days", "1", *ARCHIVE]


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as cluster:
        yield cluster


@pytest.fixture(scope="module")
def traders(cluster):
    return past(cluster)


def past(cluster, trades=10):
    """Two customers with a past on two markets."""
    maker = cluster.customer("maker", USDT=100_000_000, BTC=1000, ETH=1000)
    taker = cluster.customer("taker", USDT=100_000_000, BTC=1000, ETH=1000)
    for symbol in SYMBOLS:
        for number in range(trades):
            maker.order(symbol, "SELL", quantity="1", price=60_000, newClientOrderId=f"m{number}")
            taker.order(symbol, "BUY", quantity="1", price=60_000, newClientOrderId=f"t{number}")
        maker.order(symbol, "BUY", quantity="1", price=40_000, newClientOrderId="gone")
        maker.send("PUT", "/api/v3/order/amend/keepPriority", {
            "symbol": symbol, "origClientOrderId": "gone", "newQty": "0.5", "newClientOrderId": "less"})
        maker.cancel(symbol, origClientOrderId="less")
        taker.send("POST", "/api/v3/orderList/oco", {
            "symbol": symbol, "side": "SELL", "quantity": "1", "listClientOrderId": "pair",
            "aboveType": "LIMIT_MAKER", "abovePrice": "70000", "belowType": "STOP_LOSS", "belowStopPrice": "30000"})
        taker.send("DELETE", "/api/v3/orderList", {"symbol": symbol, "listClientOrderId": "pair"})
        maker.order(symbol, "BUY", quantity="1", price=40_000, newClientOrderId="open")
    return maker, taker


def answers(cluster, traders, node):
    """What every query of the past says."""
    maker, taker = traders
    found = []
    for trader in traders:
        for name in ("orders", "trades"):
            found.append(trader.get(f"/castle/v1/{name}", node))
            found.append(trader.get(f"/castle/v1/{name}", node, limit=7, side="SELL"))
        found.append(trader.get("/api/v3/allOrderList", node))
        for symbol in SYMBOLS:
            found += [trader.orders(symbol, node), trader.trades(symbol, node)]
            found.append(trader.get("/api/v3/myTrades", node, symbol=symbol, startTime=1_500_000_000_000))
            found.append(trader.get("/api/v3/allOrders", node, symbol=symbol, startTime=1_500_000_000_000, limit=5))
    for symbol in SYMBOLS:
        order = maker.get("/api/v3/order", node, symbol=symbol, origClientOrderId="less")
        found += [order, maker.get("/api/v3/order/amendments", node, symbol=symbol, orderId=order["orderId"])]
        found.append(maker.get("/api/v3/myTrades", node, symbol=symbol, orderId=found[0]["orders"][-1]["orderId"]))
        for path in ("trades", "aggTrades", "historicalTrades"):
            found.append(cluster.public(f"/api/v3/{path}?symbol={symbol}", node))
    found.append(taker.get("/api/v3/orderList", node, origClientOrderId="pair"))
    return found


def indexes(cluster, node):
    return sorted((cluster.folder / f"node{node + 1}").glob("state*/history-*.idx"))


@pytest.fixture(scope="module")
def before(cluster, traders, bucket):
    """The answers while all is in the stores, and then all nodes move what is old."""
    cluster.wait_level()
    found = answers(cluster, traders, 0)
    cluster.extra += MOVING
    cluster.variables = lambda node: {"EXNODE_DRILL_HISTORY_MS": "1000", **bucket}
    for node in range(3):
        cluster.kill(node)
    cluster.serve(0, 1, 2, seconds=60)
    for node in range(3):
        until(60, f"node {node + 1} moves nothing", lambda node=node: indexes(cluster, node))
        if node == 0:
            # Its store has hardly begun to delete what has moved.
            cluster.kill(node)
            cluster.serve(node, seconds=60)
    return found


def test_answers_stay_the_same_when_old_rows_move_to_the_archive(cluster, traders, before):
    assert len(before[0]["orders"]) == 22
    for node in range(3):
        assert answers(cluster, traders, node) == before
    assert int(cluster.metrics(0)["castle_history_bytes"]) > 1000


def test_a_damaged_index_is_repaired_from_another_node(cluster, traders, before):
    node = (cluster.leader() + 1) % 3
    cluster.kill(node)
    flip(indexes(cluster, node)[0], 40)
    cluster.start(node)
    # A block that the start needs takes a peer's snapshot, and any other only its rows.
    until(60, "no repair", lambda: re.search("rows from peers|installed the snapshot[^$]*serves", cluster.log(node)))
    cluster.wait_ready(60)
    assert answers(cluster, traders, node) == before


def test_snapshots_have_the_indexes(cluster, traders, before):
    snapshot = cluster.folder / "backup"
    shutil.copytree(ok(cluster, "snapshot", "save")["directory"], snapshot)
    assert list(snapshot.glob("history-*.idx"))
    code, _, err = exctl(cluster, "snapshot", "verify", str(snapshot))
    assert code == DONE, err
    for node in range(3):
        cluster.kill(node)
    shutil.rmtree(cluster.folder / "node1")
    code, _, err = offline("snapshot", "restore", snapshot, "--data-dir", cluster.folder / "node1", "--id", 1)
    assert code == DONE, err
    alone(cluster)
    assert answers(cluster, traders, 0) == before
