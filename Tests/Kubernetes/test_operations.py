"""The life of an installation under load, from the last release to a restore."""

import contextlib
import datetime
import re
import secrets
import time

import pytest

from castle import Worker
from installation import OLD_CHART, OLD_VERSION, VOTERS, attempt, eventually, reachable, run
from object_store import REGION, shipped_policy
from servers import Prometheus
from traders import Market

# Each worker offers only this machine's CPUs, and a voter requests one of them.
SMALL = {"requests": {"cpu": "100m", "memory": "256Mi"}}


def readers(count):
    return {"enabled": True, "autoscaling": {"enabled": False}, "replicas": count, "resources": SMALL}


def metric(castle, name, pod="castle-0", scheme="http"):
    text = castle.exec("curl", "-s", "--insecure", f"{scheme}://127.0.0.1:7081/metrics", pod=pod)
    found = re.search(rf"^{name} (\S+)$", text, re.M)
    return found and float(found[1])


def wait_for_backup(castle, scheme="http"):
    committed = max(status["commitIndex"] for status in castle.statuses())
    eventually(120, "the backup is behind", lambda: (
        metric(castle, "castle_archived_index", scheme=scheme) or 0) >= committed)


class Availability(Worker):
    """Records the smallest number of ready voters."""

    def __init__(self, castle):
        super().__init__()
        self.castle, self.fewest = castle, 3

    def one(self):
        self.fewest = min(self.fewest, len(self.castle.ready_pods()))
        time.sleep(2)


@pytest.fixture(scope="module")
def market(castle):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(castle, "chart", OLD_CHART)
        castle.upgrade(readers=readers(1))
    return Market(castle)


@pytest.fixture(scope="module")
def prometheus(castle, market):
    with Prometheus(castle) as running:
        yield running


@contextlib.contextmanager
def paging_nobody(prometheus):
    start = time.time()
    yield
    assert prometheus.pages(since=start) == set()


def test_install_the_last_release(castle, market, prometheus):
    with market.trading():
        assert {status["version"] for status in castle.statuses()} == {OLD_VERSION}


def test_upgrade_from_the_last_release(castle, market, store, prometheus):
    secret, minimum = castle.secret(), castle.exctl("settings")["newestLevel"]
    for name in ("backup", "restore"):
        key, password = store.add_user(shipped_policy(name, "venue"))
        castle.set_secret(name, {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": password})
    backup = {"enabled": True, "url": "s3://venue/castle", "endpoint": reachable(store.url), "region": REGION,
              "existingSecret": "backup"}
    with paging_nobody(prometheus), market.trading():
        with Availability(castle) as availability:
            castle.upgrade(backup=backup)
        assert availability.fewest == 2
        assert OLD_VERSION not in {status["version"] for status in castle.statuses()}
        settings = castle.exctl("settings")
        # The cluster raises the version only after a day, so a rollback is still possible.
        assert (castle.secret(), settings["level"]) == (secret, minimum)
        # An operator may raise it sooner. The read replica of the last release has left, and must not be in the way.
        castle.exctl("settings", "behaviour", settings["newestLevel"])
        assert castle.exctl("settings")["level"] == settings["newestLevel"] > minimum


def test_delete_the_leader(castle, market):
    with market.trading():
        castle.restart(castle.leader())


def test_drain_a_worker(castle, market):
    worker = castle.worker(castle.ready_pods("castle-readers")[0])
    with market.trading():
        run("kubectl", "drain", worker, "--timeout=180s")
        assert len(castle.ready_pods()) == 2
        # A second voter must not be evicted now.
        other = castle.worker(castle.ready_pods()[0])
        second = attempt("kubectl", "drain", other, "--pod-selector=app=castle", "--timeout=8s")
        assert second.returncode != 0 and "disruption budget" in second.stderr
        run("kubectl", "uncordon", worker, other)
        castle.wait_ready()


def test_cut_off_the_leaders_worker(castle, market):
    worker = castle.worker(castle.leader())
    # The Service leads to the pod until Kubernetes notices that its worker is gone.
    with market.trading(may_fail=True):
        run("ip", "link", "set", worker, "down")
        try:
            eventually(120, "the pod stays ready", lambda: len(castle.ready_pods()) == 2)
            market.wait_for_orders()
        finally:
            run("ip", "link", "set", worker, "up")
        castle.wait_ready()


def test_replace_a_lost_volume(castle, market):
    with market.trading():
        castle.lose_volumes("castle-1")
        castle.wait_log("castle-1", "starts as the new node 5")
        assert "castle-1 is not ready" in castle.rejected("upgrade", settings={"log-format": "json"})
        assert [member["id"] for member in castle.exctl("member", "list")][:3] == [1, 2, 3]
        assert castle.ready_pods() == ["castle-0", "castle-2"]
        castle.exec("/etc/castle/join.py")
        castle.wait_ready()
        assert castle.ids() == [1, 5, 3]


def test_scale_the_read_replicas(castle, market, prometheus):
    with paging_nobody(prometheus), market.trading():
        for count in (3, 1):
            castle.upgrade(readers=readers(count))
            eventually(60, "wrong number of replicas", lambda: len(castle.ready_pods("castle-readers")) == count)
            assert metric(castle, "castle_peers_connected") == 2
        # A removed replica takes its volume with it.
        eventually(120, "claims are left", lambda: len(castle.get("pvc")["items"]) == 4)


def test_rotate_the_admin_token(castle, market):
    old, new = castle.secret()["admin.token"].strip(), secrets.token_hex(32)

    def statuses(token):
        return {castle.exec("curl", "-so", "/dev/null", "-w", "%{http_code}", "-H", f"Authorization: Bearer {token}",
                            "127.0.0.1:7081/admin/v1/status", pod=pod)
                for pod in VOTERS + castle.ready_pods("castle-readers")}

    with market.trading():
        castle.set_secret("castle", {"admin.token": new})
        eventually(150, "the new token is rejected", lambda: statuses(new) == {"200"})
        assert statuses(old) == {"401"}
        wait_for_backup(castle)


def test_rotate_the_cluster_secret(castle, market):
    def restart_nodes():
        castle.kubectl("rollout", "restart", "statefulset/castle", "deployment/castle-readers")
        castle.kubectl("rollout", "status", "--timeout=10m", "statefulset/castle", "deployment/castle-readers")

    new = secrets.token_hex(32)
    with market.trading():
        castle.set_secret("castle", {"next.secret": new})
        restart_nodes()
        assert castle.exctl("key", "reseal")["moved"] >= len(market.traders)
        castle.set_secret("castle", {"cluster.secret": new, "next.secret": None})
        restart_nodes()
    # The replaced pod has kept its identity through two upgrades and two restarts.
    assert castle.ids() == [1, 5, 3]
    for pod in VOTERS:
        patterns = [part for text in castle.secret().values() for part in ("-e", text.strip())]
        assert castle.try_exec("grep", "-rqF", *patterns, "/var/lib/castle", pod=pod).returncode == 1


def test_uninstall_and_install_again(castle, market):
    secret = castle.secret()
    castle.uninstall()
    castle.upgrade()
    assert (castle.secret(), castle.ids()) == (secret, [1, 5, 3])
    with market.trading():
        pass


def test_a_restore_leaves_a_running_exchange_alone(castle, market):
    def restore(outcome, **values):
        castle.helm("upgrade", restore={"enabled": True, "existingSecret": "restore", **values})
        job, = (job["metadata"]["name"] for job in castle.get("jobs", "-l", "app=castle-restore")["items"])
        castle.kubectl("wait", f"--for=condition={outcome}", "--timeout=120s", f"job/{job}")
        return castle.kubectl("logs", f"job/{job}")

    with market.trading():
        assert "nothing was restored" in restore("Failed")
        assert "State hash" in restore("Complete", dryRun=True)
        assert "before the earliest restorable time" in restore("Failed", dryRun=True, toTime="2020-01-01T00:00")
        castle.upgrade(restore={"enabled": False})


def test_recover_from_two_lost_volumes(castle, market, prometheus):
    # Without load, the survivor has every acknowledged order.
    castle.lose_volumes("castle-0", "castle-2")
    castle.pause("castle-1")
    prometheus.wait_alert("CastleNoLeader")
    castle.force_new_cluster("castle-1", 5)
    castle.kubectl("rollout", "restart", "deployment/castle-readers")
    castle.kubectl("rollout", "status", "--timeout=5m", "deployment/castle-readers")
    castle.wait_ready()
    assert castle.ids() == [7, 5, 6]
    with market.trading():
        pass
    wait_for_backup(castle)


def test_lose_all_volumes_and_restore(castle, market):
    exchange = castle.statuses()[0]["exchangeId"]
    castle.lose_volumes(*VOTERS)
    castle.expect_refusal()
    castle.upgrade("--wait-for-jobs", service={"suspended": True},
                   restore={"enabled": True, "existingSecret": "restore", "closed": True, "successor": True})
    assert not any(found["endpoints"] for found in castle.get(
        "endpointslices", "-l", "kubernetes.io/service-name=castle")["items"])
    castle.open_restored()
    castle.upgrade(restore={"enabled": False, "closed": False, "successor": False}, service={"suspended": False})
    assert castle.statuses()[0]["exchangeId"] != exchange
    assert castle.ids() == [1, 2, 3]
    with market.trading():
        pass


def test_restore_to_a_point_in_time(castle, market):
    moment = time.time()
    with market.trading():
        pass
    wait_for_backup(castle)
    castle.kubectl("delete", "job", "-l", "app=castle-restore")
    castle.kubectl("delete", "pvc,pod", "-l", "app=castle")
    target = datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat()
    castle.upgrade("--wait-for-jobs", restore={"enabled": True, "existingSecret": "restore", "toTime": target})
    market.connect()
    for trader in market.traders:
        later = [label for label, at in trader.acknowledged.items() if at > moment]
        assert later and not set(later) & set(trader.stored())
        trader.acknowledged = {label: at for label, at in trader.acknowledged.items() if at <= moment}
    with market.trading():
        pass
