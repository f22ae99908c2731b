"""Wrong clocks: one has no effect. What a majority has stamped stays, and time goes on from there."""

import concurrent.futures
import re
import time

import pytest

from castle import Cluster, Refused, until
from test_exctl import DONE, FAILED, exctl, ok
from test_recover import offline

HOUR = 3600
DAY = 24 * HOUR
ORDER = {"timeInForce": "GTC", "price": 10, "quantity": 1}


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
    code, _, error = exctl(cluster, "health")
    assert code == FAILED and "60 min ahead" in error and "wait 10 h" in error, error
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
    assert exctl(cluster, "health")[0] == DONE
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
        code, out, _ = exctl(cluster, "health", "--wait", "60")
        assert code == DONE and "warning: node 3 is ready, but: the wall clock is off by" in out, out
        cluster.kill(0)
        words = "agrees (the clock of node 3 is 30 s ahead of that of node 2)"
        until(60, lambda: exctl(cluster, "health", "--nodes", "2"),
              lambda: words in exctl(cluster, "health", "--nodes", "2")[1])


def own_clocks(cluster):
    return cluster.environment(lambda node: {"EXNODE_DRILL_CLOCK": str(cluster.folder / f"clock{node}")})


def set_clocks(cluster, seconds, *nodes):
    for node in nodes:
        new = cluster.folder / "clock.new"
        new.write_text(str(seconds))
        new.replace(cluster.folder / f"clock{node}")


@pytest.mark.parametrize("error", [8 * HOUR, -8 * HOUR])
def test_a_leader_that_starts_with_a_wrong_clock_beside_one_other_node_leaves_no_trace(error):
    cluster = Cluster()
    with own_clocks(cluster), cluster:
        someone = cluster.customer("someone", USDT=1000)
        cluster.wait_level()
        for node in range(3):
            cluster.kill(node)
        set_clocks(cluster, error, 0)
        cluster.start(0)
        cluster.serve(1, **{"--leader-timeout-ms": 3000})
        if cluster.leader() != 0:
            cluster.admin("POST", "/admin/v1/leader/transfer", {"to": 1}, node=1)
        until(30, "the wrong clock does not lead", lambda: cluster.leader() == 0)
        cluster.customer("other", USDT=1)
        assert max(told(cluster, node) for node in (0, 1)) < (time.time() + 1) * 1000
        if error > 0:
            assert all(someone.order("BTCUSDT", "BUY", node=node, **ORDER)["orderId"] for node in (0, 1))
        code, _, text = exctl(cluster, "health", "--nodes", "2")
        assert code == FAILED and "uses the lowest clock" in text, text
        assert f"node 1 is 8 h {'ahead of' if error > 0 else 'behind'} that of node 2" in text, text

        cluster.start(2)
        ok(cluster, "health", "--wait", "60")
        assert all(someone.order("BTCUSDT", "BUY", node=node, **ORDER)["orderId"] for node in range(3))
        assert all(cluster.told(node)["timeAhead"] == 0 for node in range(3))
        cluster.check_hashes()


def test_a_single_node_keeps_serving_when_its_clock_steps_forward():
    cluster = Cluster(nodes=1)
    with own_clocks(cluster), cluster:
        term = cluster.told(0)["term"]
        set_clocks(cluster, 30, 0)
        until(60, "the time stays behind", lambda: cluster.told(0)["clusterTime"] > (time.time() + 29) * 1e6)
        assert cluster.told(0)["term"] == term and cluster.told(0)["ready"]


def test_a_restore_leads_out_of_a_large_error(tmp_path):
    """Follows "Clock errors" in docs/operating/recovery.md."""
    cluster = Cluster()
    with own_clocks(cluster), cluster:
        someone = cluster.customer("someone", USDT=1000)
        ok(cluster, "backup", "once", "--to", str(tmp_path))
        kept = someone.order("BTCUSDT", "BUY", **ORDER)["orderId"]
        set_clocks(cluster, 400 * DAY, 0, 1)
        until(60, "two clocks do not count", lambda: all(
            cluster.told(node)["clusterTime"] > (time.time() + DAY) * 1e6 for node in range(3)))
        cluster.wait_ready()
        cluster.customer("lost", USDT=1)
        set_clocks(cluster, 0, 0, 1)
        until(60, lambda: exctl(cluster, "health"), lambda: "wait 4000 days" in exctl(cluster, "health")[2])
        with pytest.raises(Refused, match="-1021"):
            someone.order("BTCUSDT", "BUY", **ORDER)

        ok(cluster, "backup", "once", "--to", str(tmp_path), "--keep", "3650d")
        for node in range(3):
            cluster.kill(node)
        new = cluster.grow()
        code, _, error = offline(
            "snapshot", "restore", tmp_path, "--data-dir", cluster.folder / "node4", "--id", 4, "--closed",
            "--successor", "--to-time", time.strftime("%FT%TZ", time.gmtime(time.time() + 1)))
        assert code == DONE, error
        cluster.serve(new)
        urls = f"http://127.0.0.1:{cluster.admin_ports[new]}"
        for command in ("restore confirm access", "restore open", "health"):
            assert exctl(cluster, *command.split(), urls=urls)[0] == DONE, command
        added = someone.order("BTCUSDT", "BUY", node=new, **ORDER)["orderId"]
        assert [order["orderId"] for order in someone.orders("BTCUSDT", new)] == [kept, added]


def test_a_fast_clock_on_the_machine_of_the_backup_expires_no_snapshot(tmp_path):
    cluster = Cluster(nodes=1)
    set_clocks(cluster, -400 * DAY, 0)
    with own_clocks(cluster), cluster:
        ok(cluster, "backup", "once", "--to", str(tmp_path))
        first, = tmp_path.glob("*/snapshot-*")
        _, index, _, node = first.name.split("-")
        saved = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - 401 * DAY))
        first = first.rename(first.with_name(f"snapshot-{index}-{saved}-{node}"))
        ok(cluster, "backup", "once", "--to", str(tmp_path), "--keep", "30d")
        assert len(list(tmp_path.glob("*/snapshot-*"))) == 2 and (first / "manifest").exists()


def test_a_snapshot_dated_by_a_fast_clock_does_not_stop_the_next_ones(tmp_path):
    with Cluster(nodes=1) as cluster:
        ok(cluster, "backup", "once", "--to", str(tmp_path))
        first, = tmp_path.glob("*/snapshot-*")
        _, index, _, node = first.name.split("-")
        first.rename(first.with_name(f"snapshot-{index}-20990101T000000Z-{node}"))
        for _ in range(2):
            ok(cluster, "backup", "once", "--to", str(tmp_path))
            assert len(list(tmp_path.glob("*/snapshot-*"))) == 2
