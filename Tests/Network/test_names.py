"""No state of the name service separates nodes that can resolve each other, or that know a working address."""

import threading

import pytest

from castle import until
from exchange import ADMIN, Exchange
from hosts import front_address, peer_address
from name_server import SILENT, UNKNOWN, name


def test_an_unanswered_name_does_not_keep_the_other_nodes_apart(hosts):
    with Exchange(hosts, names=True) as exchange:
        anna = exchange.customer("anna", USDT=1000)
        hosts.names.faults[2] = SILENT
        exchange.kill(2)
        for restarted in ([1], [0, 1]):
            for node in restarted:
                exchange.kill(node)
            exchange.serve(*restarted, seconds=5)
            anna.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
        until(10, "nobody warns of the name", lambda: any(
            name(2) in warning for warning in exchange.told(0)["warnings"]), pause=0.2)


# The wrong addresses lead to no host, and to another node.
@pytest.mark.parametrize("fault", [SILENT, UNKNOWN, "10.88.9.2", peer_address(0)])
def test_a_rolling_restart_needs_no_name_server(hosts, fault):
    with Exchange(hosts, names=True) as exchange:
        hosts.names.faults.update(dict.fromkeys(range(3), fault))
        for node in range(3):
            exchange.kill(node)
            exchange.serve(node, seconds=10)
            until(10, "some nodes are not connected", lambda: all(
                peer["connected"] for other in range(3) for peer in exchange.told(other)["peers"]))


def test_the_warning_ends_when_the_name_resolves_again(hosts):
    with Exchange(hosts, names=True) as exchange:
        hosts.names.faults[1] = UNKNOWN
        exchange.kill(0)
        exchange.serve(0)
        code, said = exchange.shell("exctl health")
        assert code == 0 and f"node 1: the name {name(1)} of node 2 does not resolve" in said, said
        assert exchange.metrics(0)['castle_peer_name_unresolved{peer="2"}'] == 1
        hosts.heal()
        until(15, "the warning stays", lambda: not exchange.told(0)["warnings"], pause=0.2)


def test_exctl_follows_a_name_to_its_new_address(hosts):
    with Exchange(hosts) as exchange:
        hosts.names.faults[0] = "10.88.9.2"
        threading.Timer(2, hosts.names.faults.update, [{0: front_address(0)}]).start()
        code, said = exchange.shell(f"exctl health --wait 15 --admin-urls https://{name(0)}:{ADMIN}")
        assert code == 0, said
