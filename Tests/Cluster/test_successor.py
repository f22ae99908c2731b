"""Only one copy of an exchange acts, and only one excustody serves a network.

Not here: a restored cluster that yields to the original (test_restore).
"""

import contextlib
import shutil
import signal

import pytest
from castle import Cluster, Refused, until
from chain import CONFIRMATIONS, Connector, Custody, full_only
from ethereum import Ethereum, EthereumConnector
from test_exctl import DONE, FAILED, exctl, ok
from test_markets import rejection
from test_recover import FUNDS, begin_anew, offline, place
from venue_cluster import Venue, left_behind


def urls(cluster, *nodes):
    return ",".join(f"http://127.0.0.1:{cluster.admin_ports[node]}" for node in nodes)


def wait_stopped(cluster, *nodes):
    until(30, lambda: f"{[cluster.status(node) for node in nodes]}", lambda: all(
        "stopped serving for good" in (cluster.status(node) or {}).get("reason", "") for node in nodes))


def pages(cluster, node):
    code = exctl(cluster, "health", urls=urls(cluster, node))[0]
    return cluster.metrics(node)["castle_faults"] > 0 and code == FAILED


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["with a stored state", "with only a log"])
def test_a_returning_majority_stops_for_good_when_it_meets_its_successor(how):
    with Cluster() as cluster:
        anna = cluster.customer("anna", **FUNDS)
        cluster.wait_level()
        cluster.kill(0, how)
        lost = place(anna, 3, node=cluster.leader())
        for node in (1, 2):
            cluster.kill(node)
        assert begin_anew(cluster, "--successor")[0] == DONE
        # The old nodes are no longer in its peers, but they connect to it.
        cluster.serve(0, **{"--peers": f"1=127.0.0.1:{cluster.peer_ports[0]}"})
        for node in (1, 2):
            cluster.start(node)
        wait_stopped(cluster, 1, 2)
        assert place(anna, 1) and all(pages(cluster, node) for node in range(3))

        # The old nodes remember it without the successor.
        for node in range(3):
            cluster.kill(node)
        for node in (1, 2):
            cluster.start(node)
        wait_stopped(cluster, 1, 2)
        assert rejection(place, anna, 1, node=1).status == 503
        with pytest.raises(Refused):
            cluster.admin("POST", "/admin/v1/accounts", {"name": "late"}, node=1)
        for node in (1, 2):
            cluster.kill(node)
        assert offline("log", "inspect", cluster.folder / "node2")[1].count("placeOrder") == len(lost)
        cluster.serve(0)
        assert exctl(cluster, "health", urls=urls(cluster, 0))[0] == DONE


@pytest.mark.parametrize("is_successor", [False, True])
def test_only_a_declared_successor_that_has_served_stops_the_original(is_successor):
    with Cluster(nodes=1) as cluster:
        anna = cluster.customer("anna", **FUNDS)
        snapshot = shutil.copytree(ok(cluster, "snapshot", "save")["directory"], cluster.folder / "snapshot")
        new = cluster.grow()
        code, _, error = offline(
            "snapshot", "restore", snapshot, "--data-dir", cluster.folder / "node2", "--id", 2,
            *["--successor"] * is_successor)
        assert code == DONE, error
        cluster.kill(0)
        cluster.serve(new)
        place(anna, 1, node=new)
        cluster.start(0)
        if is_successor:
            wait_stopped(cluster, 0)
        else:
            until(30, "two exchanges serve", lambda: not cluster.told(new)["ready"])
        assert place(anna, 1, node=new if is_successor else 0)
        assert pages(cluster, 0) and pages(cluster, new)
        cluster.kill(0 if is_successor else new)
        until(30, "the conflict does not end", lambda: not pages(cluster, cluster.alive()[0]), pause=0.5)


def test_a_successor_stops_an_abandoned_recovery_for_good():
    with Cluster(nodes=1) as cluster:
        anna = cluster.customer("anna", **FUNDS)
        cluster.kill(0)
        # This copy has no stored state, so its recovery replays the genesis, and derives another id.
        early = shutil.copytree(cluster.folder / "node1", cluster.folder / "early")
        cluster.serve(0)
        snapshot = shutil.copytree(ok(cluster, "snapshot", "save")["directory"], cluster.folder / "snapshot")
        cluster.kill(0)
        shutil.rmtree(cluster.folder / "node1")
        early.rename(cluster.folder / "node1")
        assert begin_anew(cluster, "--successor", "--despite-quorum")[0] == DONE
        cluster.serve(0)
        place(anna, 1)
        cluster.kill(0)
        offline("snapshot", "restore", snapshot, "--data-dir", cluster.folder / "node2", "--id", 2, "--successor")
        new = cluster.grow()
        cluster.serve(new)
        place(anna, 1, node=new)
        cluster.start(0)
        wait_stopped(cluster, 0)
        cluster.kill(new)
        cluster.kill(0, signal.SIGTERM)
        cluster.start(0)
        wait_stopped(cluster, 0)


def test_a_successor_yields_to_an_original_that_never_stopped():
    with Cluster(nodes=1) as cluster:
        anna = cluster.customer("anna", **FUNDS)
        snapshot = shutil.copytree(ok(cluster, "snapshot", "save")["directory"], cluster.folder / "snapshot")
        offline("snapshot", "restore", snapshot, "--data-dir", cluster.folder / "node2", "--id", 2, "--successor")
        cluster.start(cluster.grow())
        cluster.wait_log(1, "so this node will not serve")
        assert place(anna, 1)


@pytest.mark.parametrize("kind", [Custody, pytest.param(Ethereum, marks=full_only)])
def test_after_the_manuals_steps_an_old_copy_that_meets_nobody_pays_nothing(kind, tmp_path):
    def run(*words):
        with contextlib.nullcontext() if kind is Custody else custody.mining():
            code, output = connector.run(*words)
        assert code == 0, output

    with Cluster(nodes=1) as cluster, kind(cluster) as custody:
        connector, node = custody.connector, custody.node
        anna = custody.fund("anna", *[10] * (kind is Custody))
        connector.kill()
        name = custody.withdraw(anna, 1)
        custody.back_up(tmp_path)
        cluster.kill(0)
        shutil.copytree(cluster.folder / "node1", cluster.folder / "old")
        cluster.serve(0)
        old = left_behind(connector, "old")
        custody.restore(tmp_path)
        run("reconcile")
        if kind is Custody:
            run("evacuate")
            node.mine(CONFIRMATIONS)
            run("reconcile")
            node.call("sendtoaddress", node.call("getrawchangeaddress", wallet="hot"), 5, wallet="vault")
            node.mine(CONFIRMATIONS)

        cluster.kill(0)
        cluster.serve(0, **{"--data-dir": cluster.folder / "old"})
        try:
            old.configure()
            old.start()
            until(60, old.log, lambda: any(one.startswith("unknown-payment") for one in custody.findings()))
            old.wait_rounds()
            assert custody.withdrawal(name)["state"] == "approved"
        finally:
            old.kill()


def start_standby(custody, kind, *arguments):
    """Starts a second connector with the same token and keys, and a copy of the journal."""
    first = custody.connector
    standby = type("Standby", (kind,), {"folder_name": "standby"})(
        *arguments, custody.cluster, custody.node, (first.folder / "token").read_text())
    for name in ("journal", "words"):
        if (first.folder / name).exists():
            shutil.copy(first.folder / name, standby.folder / name)
    standby.configure(**{**first.settings, "metrics_listen": standby.settings["metrics_listen"]})
    standby.start()
    until(30, standby.log, lambda: standby.metrics().get('paused{reason="standby"}'))
    assert standby.get("/health") == "ok\n"
    return standby


def hand_over(custody, standby, withdraw):
    """Freezes the active connector with work in flight, and wakes it after the standby has taken over."""
    first = custody.connector
    try:
        withdraw()
        first.process.send_signal(signal.SIGSTOP)
        custody.connector = standby
        for _ in range(2):
            withdraw()
        first.process.send_signal(signal.SIGCONT)
        until(30, first.log, lambda: first.metrics().get('paused{reason="standby"}'))
        first.kill()
        custody.check()
        # The first one takes the network back.
        standby.kill()
        first.start()
        custody.connector = first
        withdraw()
        custody.check()
    finally:
        first.kill()
        standby.kill()


def test_a_standby_takes_over_from_a_frozen_connector():
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100, lease_seconds=3) as custody:
        standby = start_standby(custody, Connector)
        anna = custody.fund("anna", 10, 10, 10)
        hand_over(custody, standby, lambda: custody.in_mempool(custody.withdraw(anna, 1)))


@full_only
def test_a_standby_takes_over_on_ethereum():
    with Cluster(nodes=1) as cluster, Ethereum(cluster, lease_seconds=3) as custody:
        anna = custody.fund("anna")
        standby = start_standby(custody, EthereumConnector, "ETH", "USDT")
        hand_over(custody, standby, lambda: custody.in_pool(custody.withdraw(anna, 1)))


@pytest.mark.parametrize("is_running", [True, pytest.param(False, marks=full_only)])
def test_a_standby_pays_nothing_after_an_evacuation(is_running):
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=100, lease_seconds=3) as custody:
        standby, first = start_standby(custody, Connector), custody.connector
        try:
            anna = custody.fund("anna", 10)
            if not is_running:
                first.kill()
            assert first.run("evacuate")[0] == 0
            if is_running:
                custody.wait_finding("failure:stopped")
            first.kill()
            custody.deposit(anna, 5)
            custody.node.mine(CONFIRMATIONS)
            standby.wait_health("excustody resume" if is_running else "not in the journal")
            name = custody.withdraw(anna, 1)
            standby.wait_rounds(3)
            assert custody.withdrawal(name)["state"] == "approved"
        finally:
            standby.kill()


def test_a_restored_cluster_that_has_grown_still_yields_to_the_original():
    with Venue([]) as venue:
        venue.wait_level()
        ok(venue, "backup", "once", "--to", str(venue.folder / "backup"))
        old = venue.lose()
        venue.restore(venue.folder / "backup")
        with old.returning([]):
            until(30, "two exchanges serve", lambda: all(
                "will not serve" in venue.told(node)["reason"] for node in range(3)))
