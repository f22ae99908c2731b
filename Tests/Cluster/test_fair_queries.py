"""A client with costly queries gets a share of the publisher, and no more."""

import json
import signal

import pytest

from castle import Cluster, until
from costly_queries import QUERIES_PER_MINUTE, Burst, HistoryReader
from raw_socket import RawSocket

DELAYED = "castle_queries_delayed_total"


@pytest.fixture(scope="module")
def reader():
    with Cluster(nodes=1) as cluster:
        yield HistoryReader(cluster, 2)


@pytest.fixture(scope="module")
def other(reader):
    return reader.cluster.customer("other", USDT=100)


def at_once(cluster, burst, *arguments):
    """Sends a burst while the node stands still, because it could answer the queries as fast as they are sent."""
    process = cluster.processes[0]
    process.send_signal(signal.SIGSTOP)
    try:
        return burst(*arguments)
    finally:
        process.send_signal(signal.SIGCONT)


def wait_queued(cluster, count):
    until(30, "the queries do not wait", lambda: cluster.metrics(0)["castle_http_waiting"] >= count, pause=0)


def overtaken(cluster, ask):
    """Returns the number of requests that still wait when another client has its answer."""
    ask()
    return cluster.metrics(0)["castle_http_waiting"]


def test_other_clients_go_ahead_of_a_burst_within_the_weight_limit(reader, other):
    cluster = reader.cluster
    with at_once(cluster, reader.burst) as burst:
        wait_queued(cluster, QUERIES_PER_MINUTE // 2)
        assert overtaken(cluster, other.balances) > QUERIES_PER_MINUTE // 10
    assert burst.statuses == [200] * QUERIES_PER_MINUTE
    assert cluster.metrics(0)[DELAYED] > QUERIES_PER_MINUTE // 10


def test_an_account_gains_nothing_from_many_addresses(reader, other):
    cluster, count = reader.cluster, 250
    addresses = tuple(f"127.0.4.{number}" for number in range(1, count + 1))
    with at_once(cluster, reader.burst, count, addresses) as burst:
        wait_queued(cluster, count // 2)
        # With a share for each address, every one of these would wait for a whole round.
        assert overtaken(cluster, lambda: [other.balances() for _ in range(4)]) > count // 10
    assert burst.statuses == [200] * count


@pytest.mark.parametrize("interface", ["REST", "WebSocket"])
def test_anonymous_queries_delay_only_their_own_address(interface):
    with Cluster(nodes=1, extra=["--request-weight-per-minute=1000000"]) as cluster:
        # A query that waits for ten seconds times out, so the burst must end well before that on a busy machine.
        symbols, count, port = HistoryReader(cluster, 1).symbols, 500, cluster.client_ports[0]

        def check():
            wait_queued(cluster, count // 2)
            with Burst(port, [("127.0.5.1", "/api/v3/depth?symbol=BTCUSDT")]) as visitor:
                pass
            assert cluster.metrics(0)["castle_http_waiting"] > count // 10
            assert visitor.statuses == [200]

        if interface == "REST":
            target = "/api/v3/ticker?symbols=" + json.dumps(symbols, separators=(",", ":")).replace('"', "%22")
            with at_once(cluster, Burst, port, [("127.0.0.1", target)] * count) as burst:
                check()
            statuses = burst.statuses
        else:
            with RawSocket(port) as link:
                for number in range(count):
                    link.ask("ticker", number, symbols=symbols)
                check()
                statuses = [link.answer()["status"] for _ in range(count)]
        assert statuses == [200] * count
