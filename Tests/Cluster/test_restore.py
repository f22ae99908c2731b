"""An exchange that is begun anew, beside the one that it was begun from: never do two serve."""

import contextlib
import json
import shutil
import signal

import pytest

from castle import Cluster, Refused, Unanswered, until
from test_events import Listener, listen_key
from test_exctl import DONE, FAILED, exctl, ok
from test_recover import FUNDS, alone, begin_anew, offline, place

WAITS = "to the original cluster, so this node will not serve"


@pytest.fixture
def saved():
    """Three nodes, a customer with orders, and a snapshot from before the last of them."""
    cluster = Cluster()
    with cluster:
        customer = cluster.customer("anna", **FUNDS)
        place(customer, 5)
        cluster.wait_level()
        snapshot = cluster.folder / "backup"
        shutil.copytree(ok(cluster, "snapshot", "save")["directory"], snapshot)
        yield cluster, customer, snapshot


def lose(cluster, node):
    cluster.kill(node)
    shutil.rmtree(cluster.folder / f"node{node + 1}", ignore_errors=True)


def restore(cluster, snapshot, node):
    code, out, err = offline(
        "snapshot", "restore", snapshot, "--data-dir", cluster.folder / f"node{node + 1}",
        "--id", node + 1)
    assert code == DONE, err
    return out


def reason(cluster, node):
    """Why the node is not ready; it must not be."""
    state = cluster.status(node)
    if state is None:
        return ""
    assert not state["ready"], state
    return state["reason"]


def gives_way(cluster, node):
    until(30, "it does not say why it waits", lambda: WAITS in reason(cluster, node))
    assert "exctl member replace" in reason(cluster, node)


def test_a_restored_node_opens_no_second_exchange(saved):
    cluster, customer, snapshot = saved
    lose(cluster, 2)
    said = restore(cluster, snapshot, 2)
    cluster.start(2)
    gives_way(cluster, 2)
    assert "creates a new exchange" in said and "exctl member replace" in said
    cluster.wait_log(2, WAITS)
    assert cluster.told(2)["role"] != "leader"

    # It takes and shows nothing, and says why; the others go on.
    with pytest.raises((Refused, Unanswered)):
        place(customer, 1, node=2)
    with pytest.raises(Refused):
        cluster.public("/api/v3/depth?symbol=BTCUSDT", node=2)
    alien = f"http://127.0.0.1:{cluster.admin_ports[2]}"
    code, _, err = exctl(cluster, "deposit", "anna", "USDT", "1", "--id", "phantom", urls=alien)
    assert code == FAILED and WAITS in err, err
    orders = place(customer, 3) + place(customer, 3, node=1)
    assert len(set(orders)) == 6

    # Nor does anybody else write there by accident.
    code, _, err = exctl(cluster, "deposit", "anna", "USDT", "1", "--id", "where")
    assert code == FAILED and "different exchanges" in err and alien in err, err
    assert len(err.strip().splitlines()) == 1
    code, table, _ = exctl(cluster, "status")
    assert code == DONE and "different exchanges" in table
    states = ok(cluster, "status")
    assert len({s["exchangeId"] for s in states}) == 2 and states[0]["exchangeId"] in table
    assert ok(cluster, "account", "show", "anna")["name"] == "anna"

    # The others are away for a while, and it is started again: it remembers them.
    for node in range(3):
        cluster.kill(node)
    cluster.start(2)
    until(30, "it has forgotten them", lambda: cluster.status(2) and WAITS in reason(cluster, 2))
    for node in (0, 1):
        cluster.start(node)
    until(30, "the others do not serve", lambda: all(
        (cluster.status(n) or {}).get("ready") for n in (0, 1)))
    gives_way(cluster, 2)

    # The way that it names.
    cluster.kill(2)
    new = cluster.grow()
    cluster.start(new)
    urls = ",".join(f"127.0.0.1:{cluster.admin_ports[n]}" for n in (0, 1, new))
    code, _, err = exctl(cluster, "member", "replace", "3", "--with", str(new + 1), urls=urls)
    assert code == DONE, err
    cluster.wait_ready()
    cluster.check_hashes()
    assert set(orders) < {o["orderId"] for o in customer.orders("BTCUSDT", node=new)}

    # And the other one: nobody else is in its --peers.
    cluster.start(2, **{"--peers": f"3=127.0.0.1:{cluster.peer_ports[2]}"})
    until(30, "it does not serve alone", lambda: (cluster.status(2) or {}).get("ready"))
    assert len(customer.orders("BTCUSDT", node=2)) == 5


def test_a_restored_node_under_a_new_id_finds_the_others_by_itself(saved):
    cluster, _, snapshot = saved
    lose(cluster, 2)
    new = cluster.grow()
    restore(cluster, snapshot, new)
    cluster.start(new)
    gives_way(cluster, new)


def test_a_restored_node_serves_where_all_others_are_gone(saved):
    cluster, customer, snapshot = saved
    before = cluster.told(0)["exchangeId"]
    for node in range(3):
        lose(cluster, node)
    restore(cluster, snapshot, 0)
    alone(cluster)
    assert cluster.told(0)["exchangeId"] != before
    assert len(customer.orders("BTCUSDT")) == 5
    place(customer, 1)
    # Lost nodes come back empty, under their old configuration.
    cluster.start(1)
    code, _, err = exctl(cluster, "member", "add", "2", "--wait", "30")
    assert code == DONE, err
    cluster.wait_ready()
    cluster.check_hashes()


def test_nobody_goes_on_unawares_after_events_that_the_restored_exchange_gave_up(saved, tmp_path):
    cluster, customer, snapshot = saved
    file = tmp_path / "events"
    assert exctl(cluster, "events", "export", "--to", str(file))[0] == DONE
    kept = json.loads(file.read_text().splitlines()[-1])["sequence"]
    place(customer, 20)
    assert exctl(cluster, "events", "export", "--to", str(file))[0] == DONE
    gone = json.loads(file.read_text().splitlines()[-1])["sequence"]
    for node in range(3):
        lose(cluster, node)
    restore(cluster, snapshot, 0)
    alone(cluster)
    place(customer, 40)
    assert cluster.told(0)["appliedIndex"] > int(gone.split("-")[0])

    key = listen_key(customer, 0)
    listener = Listener(cluster.client_ports[0], f"/ws/{key}?after={gone}")
    with contextlib.closing(listener.socket):
        refusal = listener.next()
        assert refusal["code"] == -1130 and "rolled back" in refusal["msg"]
    # What both exchanges have in common is still the same event.
    listener = Listener(cluster.client_ports[0], f"/ws/{key}?after={kept}")
    with contextlib.closing(listener.socket):
        assert listener.next()["e"] == "executionReport"
    code, _, err = exctl(cluster, "events", "export", "--to", str(file))
    assert code == FAILED and "has been replaced" in err, err


def test_an_exchange_of_one_node_gives_way_while_the_old_cluster_is_back():
    with Cluster() as cluster:
        customer = cluster.customer("anna", **FUNDS)
        place(customer, 5)
        cluster.wait_level()
        for node in range(3):
            assert cluster.kill(node, signal.SIGTERM) == 0
        assert begin_anew(cluster)[0] == DONE
        alone(cluster)
        # One of them is no majority, and changes nothing.
        cluster.start(1)
        until(30, "it is not refused", lambda: "restored or recovered from the other" in cluster.log(1))
        place(customer, 1)
        cluster.start(2)
        until(30, "two exchanges serve", lambda: not cluster.told(0)["ready"])
        gives_way(cluster, 0)
