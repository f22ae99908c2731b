"""One node is half broken while customers trade through the balancer."""

import contextlib
import threading
import time

import pytest

import name_server
from castle import Refused, Unanswered, until
from exchange import PEER, Exchange
from load import RATE, Load
from raw_socket import RawSocket

# The seconds before a fault that serve as its control, the seconds allowed to react, and those measured afterwards.
CONTROL, REACTION, MEASURED = 12, 20, 15


def others(node):
    return [other for other in range(3) if other != node]


def lose_names(exchange, node):
    exchange.hosts.names.faults.update(dict.fromkeys(range(3), name_server.SILENT))
    exchange.kill(node)
    exchange.start(node)


def drop_large_packets(exchange, node):
    """Single orders fit into a packet, so the fault has no effect until the node gets a batch."""
    customer = exchange.customer("large", BTC=1)
    order = {"side": "SELL", "type": "LIMIT", "timeInForce": "IOC", "quantity": "0.001", "price": "30000"}

    def send():
        with contextlib.suppress(Refused, Unanswered):
            customer.batch("BTCUSDT", [{**order, "newClientOrderId": f"{n:036}"} for n in range(20)], node)

    exchange.hosts.drop([node], "ip length > 1000")
    threading.Thread(target=send, daemon=True).start()
    until(2, "no packet is too large", exchange.hosts.dropped)


# Each fault, and the causes that its node may name. A node without a cause must keep serving.
FAULTS = {
    "loss": (lambda e, node: e.hosts.drop([node], "numgen random mod 100 < 5"), {"loss"}),
    "delay": (lambda e, node: e.hosts.separate({((node,), tuple(others(node))): 150}), {"delay"}),
    "outbound": (lambda e, node: e.hosts.drop([node], f"tcp dport {PEER}", received=False), {"blocked"}),
    "inbound": (lambda e, node: e.hosts.drop([node], f"tcp dport {PEER}", sent=False), {"blocked"}),
    "mtu": (drop_large_packets, {"blocked"}),
    "bandwidth": (lambda e, node: e.hosts.narrow(node, RATE), {"delay", "loss", "blocked"}),
    "disk": (Exchange.hang_disk, {"disk"}),
    "cpu": (Exchange.starve, {"cpu"}),
    "dns": (lose_names, set()),
}


def causes(exchange, node):
    return {name.split('"')[1] for name, value in exchange.metrics(node).items()
            if value and name.startswith(("castle_stale{", "castle_slow{"))}


@pytest.mark.parametrize("role", ["leader", "follower"])
@pytest.mark.parametrize("fault", FAULTS)
def test_customers_do_not_notice_a_fault_for_long(hosts, fault, role):
    inject, expected = FAULTS[fault]
    with Exchange(hosts, names=True) as exchange:
        with Load(exchange, exchange.balancer().plain) as load:
            time.sleep(CONTROL)
            node = exchange.leader() if role == "leader" else others(exchange.leader())[0]
            start = time.monotonic()
            inject(exchange, node)
            until(15, "the faulty node still leads", lambda: any(
                (exchange.status(other) or {}).get("role") == "leader" for other in others(node)), pause=0.2)
            moved = time.monotonic() - start
            time.sleep(start + REACTION - time.monotonic())
            # Once the node has left the balancer, it must not come back, and the others must stay.
            while time.monotonic() < start + REACTION + MEASURED:
                assert list(map(exchange.is_ready, range(3))) == [n != node or not expected for n in range(3)]
                time.sleep(0.5)
            end = time.monotonic()
            assert causes(exchange, node) <= expected and bool(causes(exchange, node)) == bool(expected)
            code, said = exchange.shell("exctl health")
            assert (code, f"node {node + 1}: " in said) == (1 if expected else 0, True), said
        control, faulty = load.summary(start - CONTROL + 2, start - 1), load.summary(start + REACTION, end)
        print(f"{fault} on the {role}: a healthy node leads after {moved:.1f} s; {control}; {faulty}")
        assert not control.failures and not faulty.failures
        assert faulty.p99 < max(100, 2 * control.p99)
        exchange.recover()
        hosts.separate({})
        until(90, "the node does not return", lambda: exchange.is_ready(node), pause=0.2)
        exchange.check_hashes()
        load.audit(node)


@pytest.mark.parametrize("fault", ["outbound", "disk"])
def test_a_stale_node_is_unready_in_five_seconds_and_ends_its_sessions_after_fifteen(hosts, fault):
    with Exchange(hosts) as exchange:
        leader = exchange.leader()
        node = others(leader)[0]
        port, stream = exchange.client_ports[node], "/ws/btcusdt@trade"
        with (Load(exchange, exchange.client_ports[leader], rate=20),
              exchange.fix_session("load0", exchange.fix_ports[node]) as session,
              RawSocket(port, stream) as plain, RawSocket(port, f"{stream}?requireLeader=true") as strict,
              RawSocket(port, f"{stream}?requireLeader=false") as patient):
            start = time.monotonic()
            FAULTS[fault][0](exchange, node)
            until(5, "the node stays ready", lambda: not exchange.is_ready(node))
            plain.socket.settimeout(20)
            assert plain.end() == 1013 and 14 < time.monotonic() - start < 18
            assert strict.end() == 1013
            assert "lost contact" in session.rest()[-1].has("35=5")[58]
            assert time.monotonic() - start < 20
            assert exchange.metrics(node)["castle_staleness_seconds"] > 14
            with RawSocket(port, stream) as late:
                assert late.status == 503
            exchange.recover()
            until(10, "the node does not return", lambda: exchange.is_ready(node))
            since = time.time() * 1000
            until(20, "the patient stream has no new trades", lambda: patient.answer()["T"] > since, pause=0)


def test_a_blocked_node_of_an_idle_cluster_is_unready(hosts):
    with Exchange(hosts) as exchange:
        node = others(exchange.leader())[0]
        FAULTS["outbound"][0](exchange, node)
        until(5, "the node stays ready", lambda: not exchange.is_ready(node))
        assert "peer port is open in both directions" in exchange.shell("exctl health")[1]


def test_two_faults_at_once_leave_the_healthy_nodes_in_service(hosts):
    with Exchange(hosts, nodes=5) as exchange:
        with Load(exchange, exchange.balancer().plain, rate=100) as load:
            time.sleep(CONTROL)
            leader = exchange.leader()
            hung = (leader + 1) % 5
            start = time.monotonic()
            hosts.separate({((leader,), tuple(set(range(5)) - {leader})): 150})
            exchange.hang_disk(hung)
            time.sleep(REACTION + MEASURED)
            assert {node for node in range(5) if not exchange.is_ready(node)} == {leader, hung}
        control, faulty = load.summary(start - CONTROL + 2, start - 1), load.summary(start + REACTION)
        assert not faulty.failures and faulty.p99 < max(100, 2 * control.p99), (control, faulty)
        load.audit(exchange.leader())


def test_a_preferred_node_that_keeps_failing_stops_leading(hosts):
    with Exchange(hosts, regions="abb") as exchange, Load(exchange, exchange.client_ports[1], rate=60):
        until(30, "the preferred node does not lead", lambda: exchange.leader() == 0)
        led = []

        def cut():
            led.append(exchange.told(0)["role"] == "leader")
            hosts.drop([0])

        exchange.alternate(cut, 1, hosts.heal, 5)
        until(60, "too few failures", lambda: len(led) >= 8, pause=0.2)
        assert led[0] and not any(led[3:]), led


def test_a_manual_transfer_to_a_slow_node_and_a_drain_are_respected(hosts):
    with Exchange(hosts, regions="abb") as exchange, Load(exchange, exchange.client_ports[0], rate=60):
        hosts.separate({((2,), (0, 1)): 100})
        time.sleep(CONTROL)
        until(30, "the preferred node does not lead", lambda: exchange.leader() == 0)
        assert exchange.shell("exctl leader transfer --to 3")[0] == 0
        term = exchange.term()
        time.sleep(REACTION)
        assert (exchange.leader(), exchange.term()) == (2, term)
        assert exchange.shell("exctl node drain 1; exctl node drain 3")[0] == 0
        time.sleep(CONTROL)
        assert exchange.leader() == 1
