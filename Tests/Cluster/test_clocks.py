"""Wrong clocks: what they have stamped stays, and time goes on from there."""

import concurrent.futures
import re
import time

import pytest

from castle import Cluster, until
from test_exctl import exctl


@pytest.fixture
def cluster():
    """Three nodes whose clocks are an hour ahead."""
    cluster = Cluster()
    clock = cluster.folder / "clock"
    clock.write_text("3600")
    with cluster.environment(lambda _: {"EXNODE_DRILL_CLOCK": str(clock)}), cluster:
        yield cluster, clock


def told(cluster, node):
    return cluster.public("/api/v3/time", node)["serverTime"]


def trade(cluster, someone, seconds=4):
    """A client asks each node for the time once, and goes by its own clock from there."""
    def at(node):
        start, first = time.monotonic(), told(cluster, node)
        while (passed := time.monotonic() - start) < seconds:
            query = someone.sign(
                {"symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "IOC",
                 "price": 10, "quantity": 1},
                timestamp=first + int(passed * 1000), recv_window=60000)
            someone.send_signed("POST", "/api/v3/order", query, node)
            time.sleep(0.1)

    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(at, range(3)))


def wait_ahead(cluster, wanted):
    until(60, lambda: [cluster.status(n) for n in range(3)], lambda: all(
        (s or {}).get("timeAhead", -1) // 1_000_000 in wanted for s in map(cluster.status, range(3))))


def test_time_goes_on_after_all_clocks_were_ahead_and_are_put_right(cluster):
    cluster, clock = cluster
    someone = cluster.customer("someone", USDT=1000)
    trade(cluster, someone, seconds=1)
    assert told(cluster, 0) > (time.time() + 3500) * 1000
    assert all(cluster.told(n)["timeAhead"] == 0 for n in range(3))
    clock.unlink()
    wait_ahead(cluster, range(3500, 3601))
    assert "ahead of the nodes' clocks" in exctl(cluster, "status")[1]
    trade(cluster, someone)
    before = told(cluster, cluster.leader())
    for node in range(3):
        cluster.kill(node)
    cluster.serve(0, 1, 2)
    wait_ahead(cluster, range(3500, 3601))
    # What nobody stamped may be lost: half a second.
    assert told(cluster, cluster.leader()) > before - 1000
    trade(cluster, someone)
    assert all(cluster.metrics(n)["castle_time_ahead_seconds"] > 3500 for n in range(3))
    clock.write_text("3600")
    wait_ahead(cluster, [0])
    trade(cluster, someone, seconds=1)
    for node in range(3):
        assert cluster.log(node).count("ahead of the nodes' clocks") == 2, "once in each life"
        assert cluster.log(node).count("have caught up with the exchange's time") == 1
    cluster.check_hashes()


def test_status_tells_the_fault_of_a_node_that_is_still_ready():
    cluster = Cluster()
    clock = cluster.folder / "clock"
    with cluster.environment(lambda node: {"EXNODE_DRILL_CLOCK": str(clock)} if node == 2 else {}), cluster:
        until(30, "a fault is told", lambda: "is ready, but" not in exctl(cluster, "status")[1])
        clock.write_text("30")
        told = re.compile(r"^node 3 is ready, but: .*clock", re.M)
        until(60, lambda: exctl(cluster, "status")[1], lambda: told.search(exctl(cluster, "status")[1]))
