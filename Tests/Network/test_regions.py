"""Follows docs/operating/regions.md, with a delay between the regions."""

import re
import secrets
import signal
import time

import pytest

import guides
from castle import until
from exchange import PEER, Exchange
from hosts import inside, run
from load import Load
from raw_socket import RawSocket


def distances(regions, near, far):
    """Regions a and b are near each other."""
    a, b, c = (tuple(node for node, own in enumerate(regions) if own == region) for region in "abc")
    return {(a, b): near, (a + b, c): far}


def lose(exchange, nodes):
    """Cuts the power of some machines, which then close no connection."""
    exchange.hosts.drop(nodes)
    for node in nodes:
        exchange.processes[node].send_signal(signal.SIGSTOP)


def restore(exchange, nodes):
    for node in nodes:
        exchange.kill(node)
    exchange.hosts.heal()
    exchange.serve(*nodes)


@pytest.mark.parametrize("regions, near, far", [("abc", 20, 20), ("abc", 70, 70), ("aabbc", 20, 70)])
def test_orders_take_one_round_trip_and_survive_the_leaders_region(hosts, regions, near, far):
    in_a, in_b = ([node for node, own in enumerate(regions) if own == region] for region in "ab")
    with Exchange(hosts, nodes=len(regions), regions=regions) as exchange:
        until(30, "region a does not lead", lambda: exchange.leader() in in_a)
        first, second = exchange.balancer(in_a), exchange.balancer(in_b)
        with Load(exchange, first.plain) as load:
            time.sleep(8)
            start = time.monotonic()
            hosts.separate(distances(regions, near, far))
            time.sleep(6)
            received = sum(map(hosts.received, set(range(len(regions))) - set(in_a)))
            time.sleep(20)
            received = sum(map(hosts.received, set(range(len(regions))) - set(in_a))) - received
            end, term = time.monotonic(), exchange.term()
            assert exchange.shell("exctl health")[0] == 0 and exchange.leader() in in_a
            time.sleep(1)
            base, distant = load.summary(start - 6, start - 1), load.summary(end - 20, end)
            print(f"{regions} at {near} and {far} ms: {base}; {distant}; {received // distant.count} bytes per order")
            assert not distant.failures and distant.p50 <= 1.3 * near + base.p50
            measured = exchange.metrics(0)[f'castle_peer_round_trip_seconds{{peer="{in_b[0] + 1}"}}']
            assert near <= 1000 * measured < near + 5

            with (RawSocket(first.plain, "/ws/btcusdt@aggTrade?requireLeader=false") as stream,
                  exchange.fix_session("load0", first.fix) as session):
                load.port = second.plain
                time.sleep(2)
                lost = time.monotonic()
                lose(exchange, in_a)
                with pytest.raises((EOFError, ConnectionError)):
                    stream.end()
                session.rest()
                assert time.monotonic() - lost < 15
            exchange.leader(among=in_b)
            terms = exchange.told(in_b[0])["term"] - term
            # The balancer of the lost region may have survived it.
            load.port = first.plain
            time.sleep(3)
            pause = load.longest_pause(lost, time.monotonic() - 1)
            print(f"the loss of region a paused trading for {pause:.2f} s, and took {terms} terms")
            assert pause < 1 and terms == 1
            restore(exchange, in_a)
            until(30, "region a does not lead again", lambda: exchange.leader() in in_a)
        assert not load.summary().failures
        exchange.check_hashes()
        load.audit(0)


def test_consensus_avoids_the_pauses_of_bbr(hosts):
    def on_host(command):
        return run(" ".join(inside(0) + [command]))

    key = "net.ipv4.tcp_congestion_control"
    if "bbr" not in on_host("sysctl -n net.ipv4.tcp_allowed_congestion_control"):
        pytest.skip("this kernel does not allow BBR")
    before = on_host(f"sysctl -n {key}").strip()
    on_host(f"sysctl {key}=bbr")
    try:
        with Exchange(hosts):
            algorithms = re.findall(r"\b(bbr|cubic|reno) ", on_host(f"ss -tinH state established dport {PEER}"))
        assert len(algorithms) == 2 and "bbr" not in algorithms
    finally:
        on_host(f"sysctl {key}={before}")


def test_the_distant_voter_serves_but_does_not_keep_leading(hosts):
    hosts.separate(distances("aabbc", 20, 70))
    with Exchange(hosts, nodes=5) as exchange, Load(exchange, exchange.client_ports[4], rate=60):
        # With the others drained, it takes over without a manual transfer.
        assert exchange.shell("for node in 1 2 3 4; do exctl node drain $node; done")[0] == 0
        assert exchange.leader() == 4
        time.sleep(12)
        assert exchange.shell("for node in 1 2 3 4; do exctl node undrain $node; done")[0] == 0
        until(15, "the distant voter still leads", lambda: exchange.leader() != 4)
        time.sleep(10)
        assert exchange.shell("exctl health")[0] == 0


def test_a_cluster_moves_to_three_regions_without_a_failed_order(hosts):
    hosts.separate(distances("aaabc", 20, 70))
    with Exchange(hosts, regions="aaabc") as exchange:
        with Load(exchange, exchange.balancer([0, 1, 2]).plain, rate=100) as load:
            new = [exchange.grow(), exchange.grow()]
            for node in new:
                exchange.start(node)
            exchange.wait_introduced(*new)
            code, said = exchange.shell(re.search(r"```sh\n(.*?)```", guides.read("regions"), re.S)[1])
            assert code == 0, said
            for node in (1, 2):
                exchange.kill(node, signal.SIGTERM)
            assert exchange.shell("exctl health --wait 30", [0, 3, 4])[0] == 0
            assert [(member["id"], member["standing"]) for member in exchange.told(0)["members"]] == [
                (1, "voter"), (4, "voter"), (5, "voter")]
        assert not load.summary().failures
        load.audit(4)


def test_a_snapshot_crosses_a_narrow_link_once(hosts):
    with Exchange(hosts) as exchange:
        anna = exchange.customer("anna", BTC=10**6)
        order = {"side": "SELL", "type": "LIMIT", "timeInForce": "IOC", "quantity": "0.001", "price": "20000"}
        for _ in range(2500):
            anna.batch("BTCUSDT", [{**order, "newClientOrderId": secrets.token_hex(16)} for _ in range(20)])
        node = (exchange.leader() + 1) % 3
        exchange.check_hashes()
        exchange.kill(node)
        (exchange.folder / f"node{node + 1}" / "CURRENT").write_bytes(b"damaged")
        hosts.narrow(node, 2000)
        before, sizes = hosts.received(node), [0]

        def has_returned():
            if exchange.status(node):
                sizes.append(exchange.metrics(node)["castle_snapshot_bytes_received_total"])
            return exchange.is_ready(node)

        exchange.start(node)
        until(120, lambda: f"only {max(sizes)} bytes have arrived", has_returned, pause=0.1)
        received = hosts.received(node) - before
        print(f"a snapshot of at least {max(sizes):.0f} bytes took {received} bytes")
        assert max(sizes) > 2 << 20 and received < 1.3 * max(sizes) + (1 << 20)
