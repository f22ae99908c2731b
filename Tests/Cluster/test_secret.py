"""The cluster's secret is changed node by node, under orders and logins, and the old one is taken away."""

import re
import secrets
import shutil
import signal

import pytest
from browser import PASSWORD, Browser, customer
from castle import Cluster, Refused, exchange, until
from test_exctl import exctl, ok, refused
from test_handover import Crowd


@pytest.fixture
def cluster():
    with Cluster(extra=["--request-weight-per-minute", "10000000"]) as running:
        running.wait_level()
        yield running


def restart(cluster, node, **flags):
    assert cluster.kill(node, signal.SIGTERM) == 0, cluster.log(node)[-2000:]
    cluster.serve(node, **flags)


def reseal(cluster):
    return ok(cluster, "key", "reseal")


def new_secret(cluster):
    file = cluster.folder / "new.secret"
    file.write_text(secrets.token_hex(32))
    file.chmod(0o600)
    return file


def log_in(cluster, name, node):
    """Again while the node has others to serve."""
    entry = {"name": name, "password": PASSWORD}
    until(30, f"{name} cannot log in at node {node + 1}",
          lambda: Browser(cluster).refusal("POST", "login", entry, node=node) is None)


def test_another_secret_takes_the_place_of_the_first(cluster):
    new = new_secret(cluster)
    browser = customer(cluster, "ada@example.com")
    made = cluster.customer("trader", USDT=1_000_000)
    with Crowd(cluster) as crowd:
        restart(cluster, 0, **{"--next-secret-file": new})
        first = f"http://127.0.0.1:{cluster.admin_ports[0]}"
        until(20, "it moves before all members know the new secret",
              lambda: "does not have the new secret" in refused(cluster, "key", "reseal", urls=first))
        for node in (1, 2):
            restart(cluster, node, **{"--next-secret-file": new})
        moved = reseal(cluster)
        assert moved["moved"] >= 8
        assert moved["lostKeys"] == moved["lostPersons"] == []
        between = customer(cluster, "between@example.com")
        assert reseal(cluster)["moved"] == 0
        for node in range(3):
            restart(cluster, node, **{"--cluster-secret-file": new})
            log_in(cluster, "ada@example.com", node)
    assert crowd.troubles() == []
    for node in range(3):
        assert made.order("BTCUSDT", "BUY", node=node, quantity="0.01", price="20000")["status"] == "NEW"
        assert browser.send("GET", "me", node=node)["login"] == "ada@example.com"
        assert between.send("GET", "me", node=node)["login"] == "between@example.com"
    with pytest.raises(Refused) as taken:
        cluster.admin("POST", "/admin/v1/people", {"name": "Ada@example.com", "account": "new"})
    assert taken.value.status == 409
    # The old one opens nothing any more, and says so.
    assert cluster.kill(2, signal.SIGTERM) == 0
    cluster.start(2)
    assert cluster.processes[2].wait(timeout=30) != 0
    assert "moved to another cluster secret" in cluster.log(2)
    assert moved["secret"] in cluster.log(2)


def test_a_restore_with_the_wrong_secret_is_not_ready_and_names_the_right_one():
    def start_with_wrong_secret(words):
        cluster.start(0, **{"--cluster-secret-file": wrong})
        until(30, lambda: cluster.status(0), lambda: words in (cluster.status(0) or {}).get("reason", ""))
        assert cluster.metrics(0)["castle_faults"] == 1

    def readiness():
        return exchange(cluster.admin_ports[0], "GET", "/health/ready")[0]

    with Cluster(nodes=1) as cluster:
        wrong = new_secret(cluster)
        trader = cluster.customer("trader", USDT=1000)
        ok(cluster, "snapshot", "save", "--to", str(cluster.folder / "backups"))
        cluster.kill(0)
        shutil.rmtree(cluster.folder / "node1")
        code, _, err = exctl(cluster, "snapshot", "restore", str(cluster.folder / "backups"),
                             "--data-dir", str(cluster.folder / "node1"), "--id", "1")
        assert code == 0, err
        start_with_wrong_secret("wrong cluster secret")
        needed = re.search(r"node 1 is not ready: .* need secret ([0-9a-f]{8})", exctl(cluster, "status")[1])[1]
        assert readiness() == 503

        # An exchange that went on without its secret stays in service, and still reports the fault.
        cluster.customer("newcomer")
        cluster.kill(0, signal.SIGTERM)
        start_with_wrong_secret("missing cluster secret")
        # A node reports the fault just before it becomes ready.
        cluster.wait_ready()
        assert readiness() == 200

        restart(cluster, 0, **{"--next-secret-file": wrong})
        assert cluster.told(0)["reason"] == ""
        assert trader.balances()["USDT"][0] == "1000.00000000"
        restart(cluster, 0)
        assert reseal(cluster)["secret"] == needed


def test_a_wrong_secret_is_found_in_logins_replayed_from_the_log_and_can_be_given_up():
    with Cluster(nodes=1) as cluster:
        cluster.admin("POST", "/admin/v1/people", {"name": "ann", "roles": ["admin"]})
        cluster.kill(0)
        cluster.start(0, **{"--cluster-secret-file": new_secret(cluster)})
        cluster.wait_log(0, "wrong cluster secret")
        assert not cluster.told(0)["ready"]
        assert reseal(cluster)["lostPersons"] == [1]
        cluster.wait_ready()


def write_secret(cluster, text):
    (cluster.folder / "cluster.secret").write_text(text)


def failed_start(cluster, node=0, **flags):
    cluster.start(node, **flags)
    assert cluster.processes[node].wait(30) != 0
    return cluster.log(node).splitlines()[-1]


EXPOSED = {"--cluster-secret-file": None, "--public-url": "https://castle.example"}


def test_a_new_cluster_needs_a_secret_and_a_token_without_a_comment():
    cluster = Cluster(nodes=1)
    try:
        assert "cluster-secret-file is not set; a new cluster needs" in failed_start(cluster, **EXPOSED)
        write_secret(cluster, f"# Castle cluster secret\n{secrets.token_hex(32)}\n")
        assert "starts with a comment" in failed_start(cluster)
        write_secret(cluster, secrets.token_hex(32))
        (cluster.folder / "admin.token").write_text(f"#admin-token-for-production\n{cluster.token}\n")
        assert "it must contain only the token" in failed_start(cluster)
    finally:
        cluster.__exit__(None, None, None)


def test_a_cluster_with_a_doubtful_secret_replaces_a_node_and_is_unhealthy_until_it_has_rotated():
    cluster = Cluster()
    write_secret(cluster, "Castle cluster secret")
    with cluster:
        anna = cluster.customer("anna", BTC=1)
        write_secret(cluster, f"Castle cluster secret\n{secrets.token_hex(32)}\n")
        for node in range(3):
            restart(cluster, node)
        assert "has more than one line" in refused(cluster, "health")
        until(30, "the checklist is silent", lambda: "may be a comment" in exctl(cluster, "checklist")[1], pause=0.3)
        cluster.kill(2)
        cluster.start(cluster.grow(), **{"--cluster-state": "existing"})
        ok(cluster, "member", "replace", "3", "--with", "4")
        new = new_secret(cluster)
        for flag in ("--next-secret-file", "--cluster-secret-file"):
            for node in cluster.alive():
                restart(cluster, node, **{flag: new})
            assert reseal(cluster)["lostKeys"] == []
        assert all(cluster.told(node)["accessFaults"] == [] for node in cluster.alive())
        assert float(anna.balances()["BTC"][0]) == 1


def test_a_cluster_without_a_secret_gets_one_and_keeps_its_keys():
    cluster = Cluster(nodes=1)
    try:
        cluster.serve(0, **{"--cluster-secret-file": None})
        anna = cluster.customer("anna", BTC=1)
        ok(cluster, "health")
        restart(cluster, 0, **EXPOSED)
        assert "cluster-secret-file is not set" in refused(cluster, "health")
        restart(cluster, 0, **EXPOSED, **{"--next-secret-file": cluster.folder / "cluster.secret"})
        assert reseal(cluster)["lostKeys"] == []
        restart(cluster, 0, **{"--public-url": EXPOSED["--public-url"]})
        ok(cluster, "health")
        assert float(anna.balances()["BTC"][0]) == 1
    finally:
        cluster.__exit__(None, None, None)
