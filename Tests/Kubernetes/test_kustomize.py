"""A cluster that was installed from the kustomize manifests of the last release keeps its ids, and can move to Helm."""

import json
import os
import re
import secrets

import pytest

import guides
from castle import ROOT
from installation import CHART, OLD_DEPLOY, OLD_VERSION, VOTERS, eventually, reachable, run
from traders import Market

MANIFESTS = ROOT / "deploy" / "kubernetes"


def restart_all(castle):
    """Until the last pod is replaced, only a pod of the last release reaches all admin ports."""
    leader = castle.leader()
    for pod in sorted(VOTERS, key=lambda pod: pod == leader):
        castle.kubectl("delete", "pod", pod)
        castle.wait_ready(pod=leader)
    castle.kubectl("rollout", "status", "--timeout=5m", "deployment/castle-readers")
    castle.wait_ready()


@pytest.fixture(scope="module")
def market(castle):
    genesis = {"clusterId": "old", "assets": [{"name": name, "scale": 8} for name in ("BTC", "USDT")], "symbols": [
        {"name": "BTCUSDT", "base": "BTC", "quote": "USDT", "tickSize": "0.01", "stepSize": "0.00001"}]}
    castle.set_secret("castle", {
        "cluster.secret": secrets.token_hex(32), "admin.token": secrets.token_hex(32),
        "genesis.json": json.dumps(genesis)})
    castle.kubectl("apply", "-k", OLD_DEPLOY / "kubernetes" / "base")
    castle.wait_ready()
    return Market(castle)


def test_replace_a_volume_in_the_last_release(castle, market):
    assert {status["version"] for status in castle.statuses()} == {OLD_VERSION}
    with market.trading():
        castle.lose_volumes("castle-1")
        castle.wait_log("castle-1", "starts as the new node 5")
        castle.exec("/etc/castle/join.py")
        castle.wait_ready()


def test_upgrade_from_the_last_release_keeps_every_identity(castle, market):
    overlay = castle.folder / "overlay"
    overlay.mkdir()
    base, readers = (os.path.relpath(MANIFESTS / name, overlay) for name in ("base", "readers"))
    (overlay / "kustomization.yaml").write_text(f"resources: [{base}]\ncomponents: [{readers}]\n")
    commands = re.search(r"openssl req .*\n.*\nkubectl create secret tls .*", guides.read("kubernetes#Kustomize"))[0]
    run("bash", "-ec", f"cd {overlay}; {commands} -n {castle.namespace}")
    with market.trading():
        castle.kubectl("apply", "-k", overlay)
    # A container of an old pod restarts with the new scripts.
    scripts = sorted((CHART / "files").glob("*.py"))
    wanted = "".join(script.read_text() for script in scripts)
    eventually(120, "the new scripts do not arrive", lambda: wanted == castle.try_exec(
        "cat", *(f"/etc/castle/{script.name}" for script in scripts), pod="castle-1").stdout)
    castle.try_exec("sh", "-c", "kill 1", pod="castle-1")
    eventually(60, "the container does not restart", lambda: castle.get(
        "pod", "castle-1")["status"]["containerStatuses"][0]["restartCount"] == 1)
    castle.wait_ready()
    with market.trading():
        restart_all(castle)
    assert castle.ids() == [1, 5, 3]
    assert OLD_VERSION not in {status["version"] for status in castle.statuses()}


def test_back_up_lose_all_volumes_and_restore(castle, market, store):
    castle.set_secret("castle-backup", {
        **store.variables(), "AWS_ENDPOINT_URL": reachable(store.url), "BACKUP_TO": "s3://venue/castle"})
    castle.kubectl("apply", "-k", MANIFESTS / "backup")
    castle.kubectl("rollout", "status", "--timeout=5m", "deployment/castle-backup")
    # As in a new Kubernetes cluster, which has no record of the exchange until the operator writes one.
    castle.kubectl("delete", "configmap", "castle-bootstrap")
    castle.kubectl("create", "configmap", "castle-bootstrap", "--from-literal=restore=member")
    castle.lose_volumes(*VOTERS)
    castle.expect_refusal()
    castle.kubectl("apply", "-k", MANIFESTS / "restore-closed")
    castle.kubectl("wait", "--for=condition=Complete", "--timeout=5m", "job/castle-restore")
    castle.kubectl("delete", "-k", MANIFESTS / "restore-closed")
    castle.open_restored()
    castle.kubectl("rollout", "restart", "deployment/castle-readers")
    castle.kubectl("rollout", "status", "--timeout=5m", "deployment/castle-readers")
    with market.trading():
        pass


def test_helm_takes_over(castle, market):
    ids = castle.ids()
    with market.trading():
        castle.kubectl("delete", "--ignore-not-found", "deployment/castle-readers", "hpa/castle-readers")
        castle.upgrade("--take-ownership", "--force-conflicts", existingSecret="castle",
                       nodes={"volume": {"size": "50Gi"}})
    assert castle.ids() == ids
    assert {castle.get("pod", pod)["spec"]["serviceAccountName"] for pod in VOTERS} == {"castle"}
