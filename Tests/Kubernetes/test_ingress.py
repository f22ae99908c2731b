"""Customers behind Traefik, from wrong settings to a dead worker."""

import contextlib
import http.client
import time

import pytest

from installation import VOTERS, attempt, eventually, run
from servers import Prometheus, Traefik
from test_tls import Issuer
from traders import Market

INGRESS = {"enabled": True, "host": "localhost"}
# It lacks the controller's address.
STALE = ["10.244.9.0/28"]


@pytest.fixture(scope="module")
def traefik(castle):
    with Traefik(castle) as running:
        yield running


@pytest.fixture(scope="module")
def market(castle, traefik):
    castle.kubectl("create", "configmap", "brand", "--from-literal=branding.conf=name = Harbour")
    castle.upgrade(ingress=INGRESS, trustedProxies=STALE, branding={"existingConfigMap": "brand"})
    return Market(castle, f"localhost:{traefik.port}")


def status(traefik, client, path="/api/v3/ping"):
    connection = http.client.HTTPConnection("127.0.0.1", traefik.port, timeout=10, source_address=(client, 0))
    with contextlib.closing(connection):
        connection.request("GET", path, headers={"Host": "localhost"})
        return connection.getresponse().status


def get_banned(traefik, client):
    """Exceeds the rate limit on all three nodes."""
    eventually(60, "there is no ban", lambda: {
        status(traefik, client, "/api/v3/depth?symbol=BTCUSDT&limit=5000") for _ in range(150)} == {418})


def helm_test(castle):
    done = attempt("helm", "-n", castle.namespace, "test", "castle", "--logs")
    return done.returncode, done.stdout + done.stderr


def test_a_ban_of_an_untrusted_controller_pages(castle, traefik, market):
    with Prometheus(castle) as prometheus:
        eventually(60, "Traefik has no route", lambda: status(traefik, "127.0.0.2") == 200)
        assert "10.77.0.1 sends X-Forwarded-For" in castle.exec("exctl", "health")
        get_banned(traefik, "127.0.0.2")
        assert status(traefik, "127.0.0.3") == 418
        assert "all customers behind the proxy 10.77.0.1 are banned" in castle.try_exec("exctl", "health").stderr
        prometheus.wait_alert("CastleFault")


def test_one_value_makes_the_ingress_safe_and_fix_does_not_break_it(castle, traefik, market):
    pair = (castle.folder / "tls.crt", castle.folder / "tls.key")
    Issuer(castle.folder).issue(*pair, names="DNS:fix.example")
    castle.set_secret("tls", {file.name: file.read_text() for file in pair})
    # The quota rejects pods without a CPU limit, and `patches` gives one to all containers.
    limited = [{"name": "*", "resources": {"limits": {"cpu": "2"}}}]
    castle.kubectl("create", "quota", "cpu", "--hard=limits.cpu=100")
    castle.upgrade(
        ingress=INGRESS | {"controllerNamespace": castle.namespace}, trustedProxies=[], fix={"enabled": True},
        tls={"existingSecret": "tls"},
        patches={"pods": {"all": {"spec": {"containers": limited, "initContainers": limited}}}})
    with market.trading():
        get_banned(traefik, "127.0.0.2")
        assert status(traefik, "127.0.0.3") == 200
        code, output = helm_test(castle)
        assert code == 0 and "all checks have passed" in output, output


def test_the_chart_test_fails_where_the_network_policy_is_not_enforced(castle, market):
    castle.upgrade(ingress=INGRESS | {"controllerNamespace": "traefik"})
    code, output = helm_test(castle)
    assert code != 0 and "does not enforce the NetworkPolicy" in output + castle.log("castle-test"), output


def test_a_typo_in_the_branding_stops_no_voter(castle, market):
    def brand(text):
        castle.kubectl("patch", "configmap", "brand", "--patch", f'{{"data": {{"branding.conf": "{text}"}}}}')

    with market.trading():
        brand("accent = green")
        castle.restart("castle-1")
        assert "'green' is not a colour" in castle.exec("exctl", "health")
        assert "'green' is not a colour" in castle.rejected("upgrade")
        assert "the ConfigMap 'bran' is missing" in castle.rejected("upgrade", branding={"existingConfigMap": "bran"})
        brand("name = Harbour")


def test_the_volume_of_a_dead_worker_is_replaced_and_helm_works_meanwhile(castle, market):
    worker, taint = castle.worker("castle-0"), "node.kubernetes.io/out-of-service"
    with market.trading(may_fail=True):
        run("ip", "link", "set", worker, "down")
        try:
            eventually(120, "the pod stays ready", lambda: castle.ready_pods() == VOTERS[1:])
            for note in ("harmless", "also harmless"):
                castle.helm("upgrade", service={"annotations": {"note": note}})
            run("helm", "-n", castle.namespace, "rollback", "castle")
            assert "castle-0 is not ready" in castle.rejected("upgrade", settings={"log-format": "json"})
            start = time.time()
            run("kubectl", "taint", "node", worker, f"{taint}=nodeshutdown:NoExecute")
            castle.kubectl("delete", "pvc/data-castle-0", "pod/castle-0", "--timeout=90s")
            print(f"the claim and the pod were deleted in {time.time() - start:.0f} s")
        finally:
            # The worker returns in the place of a new one.
            run("ip", "link", "set", worker, "up")
            attempt("kubectl", "taint", "node", worker, f"{taint}-")
        castle.wait_log("castle-0", "starts as the new node", seconds=300)
        castle.exec("/etc/castle/join.py", pod="castle-1")
        castle.wait_ready()
    assert castle.ids() == [4, 2, 3]
