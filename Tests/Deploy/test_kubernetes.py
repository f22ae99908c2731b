"""The manifests against Kubernetes' schemas, and the pods' start script on three hosts of their own.

No cluster is needed: kustomize is part of kubectl, and the hosts are network namespaces, which only root can make.
"""

import json
import os
import re
import secrets
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest
import yaml

from castle import BUILD, ROOT, until

FOLDER = ROOT / "deploy" / "kubernetes"
VERSIONS = ["1.31", "1.37"]
USER = 65532


def manifests(folder: str | Path) -> list[dict[str, Any]]:
    done = subprocess.run(["kubectl", "kustomize", str(FOLDER / folder)], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return list(yaml.safe_load_all(done.stdout))


def one(found: list[dict[str, Any]], kind: str, name: str = "castle") -> dict[str, Any]:
    return next(item for item in found if item["kind"] == kind and item["metadata"]["name"] == name)


@pytest.mark.parametrize("name, count", [("base", 6), ("aws", 6), ("backup", 1)])
@pytest.mark.parametrize("version", VERSIONS)
def test_manifests_are_what_kubernetes_knows(name: str, count: int, version: str) -> None:
    found = manifests(name)
    assert len(found) >= count
    for item in found:
        kubernetes_validate.validate(item, version, strict=True)


def test_readers_are_a_component_that_scales_with_the_load(tmp_path: Path) -> None:
    base, readers = (os.path.relpath(FOLDER / name, tmp_path) for name in ("base", "readers"))
    (tmp_path / "kustomization.yaml").write_text(f"resources: [{base}]\ncomponents: [{readers}]\n")
    found = manifests(tmp_path)
    for version in VERSIONS:
        for item in found:
            kubernetes_validate.validate(item, version, strict=True)
    pods = [one(found, kind, name)["spec"]["template"]["metadata"]["labels"]
            for kind, name in (("StatefulSet", "castle"), ("Deployment", "castle-readers"))]
    # Customers come to both, and the three nodes' own service names them alone.
    assert all(one(found, "Service")["spec"]["selector"].items() <= labels.items() for labels in pods)
    own = one(found, "Service", "castle-nodes")["spec"]["selector"].items()
    assert [own <= labels.items() for labels in pods] == [True, False]


def test_the_eks_balancer_has_the_tls_policy_of_the_terraform_module_and_spans_zones() -> None:
    annotations = one(manifests("aws"), "Service")["metadata"]["annotations"]
    prefix = "service.beta.kubernetes.io/aws-load-balancer-"
    module = (ROOT / "deploy" / "aws" / "cluster" / "balancer.tf").read_text()
    assert [annotations[prefix + "ssl-negotiation-policy"]] == re.findall(r"ELBSecurityPolicy[\w-]+", module)
    assert "load_balancing.cross_zone.enabled=true" in annotations[prefix + "attributes"].split(",")


def test_a_pod_names_only_settings_that_exist() -> None:
    """Flags of the start script, and keys of the file beside it."""
    known = subprocess.run([BUILD / "exnode", "--help"], capture_output=True, text=True).stdout
    script = (FOLDER / "base" / "start.sh").read_text()
    settings = re.findall(r"^#? ?([a-z-]+) = ", (FOLDER / "base" / "castle.conf").read_text(), re.M)
    used = set(re.findall(r"(--[a-z-]+)", script)) | {f"--{key}" for key in settings}
    assert len(used) > 10 and all(f"{flag} <" in known for flag in used)


def test_on_aws_each_pod_has_a_zone_and_waits_for_its_disk_there() -> None:
    found = manifests("aws")
    nodes = one(found, "StatefulSet")["spec"]
    spread = nodes["template"]["spec"]["topologySpreadConstraints"]
    assert [(s["topologyKey"], s["whenUnsatisfiable"], s["minDomains"]) for s in spread] == [
        ("topology.kubernetes.io/zone", "DoNotSchedule", 3)]
    assert nodes["volumeClaimTemplates"][0]["spec"]["storageClassName"] == "castle"
    assert one(found, "StorageClass")["volumeBindingMode"] == "WaitForFirstConsumer"
    assert [port["port"] for port in one(found, "Service")["spec"]["ports"]] == [443]


def run(*words: str) -> None:
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode == 0, f"{' '.join(words)}: {done.stderr}"


class Pod:
    """A host of its own, with the folders that the manifests mount, and the user and the rights that they give."""

    def __init__(self, switch: str, folder: Path, place: int, token: str, secret: str) -> None:
        self.name, self.host, self.folder = f"castle-{place}", f"{switch}-{place}", folder
        self.address = f"10.9.0.{place + 1}"
        # The fourth is none of the three, and comes and goes.
        self.role = self.name if place < 3 else "reader"
        self.process: subprocess.Popen[bytes] | None = None
        run("ip", "netns", "add", self.host)
        run("ip", "-n", switch, "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.host)
        run("ip", "-n", switch, "link", "set", self.name, "master", "switch", "up")
        run("ip", "-n", self.host, "addr", "add", f"{self.address}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            run("ip", "-n", self.host, "link", "set", device, "up")
        for part in ("etc/castle", "etc/castle-secrets", "var/castle", "run/castle"):
            (folder / part).mkdir(parents=True)
        names = [f"10.9.0.{n + 1} castle-{n}.castle-nodes" for n in range(3)]
        (folder / "etc" / "hosts").write_text("\n".join(["127.0.0.1 localhost", *names, ""]))
        for file in ("nsswitch.conf", "ld.so.cache"):
            shutil.copy(Path("/etc") / file, folder / "etc")
        for name, text in one(manifests("base"), "ConfigMap")["data"].items():
            (folder / "etc" / "castle" / name).write_text(text)
        genesis = subprocess.run([BUILD / "exctl", "genesis"], capture_output=True, text=True, check=True).stdout
        for name, text in (("admin.token", token), ("cluster.secret", secret), ("genesis.json", genesis)):
            file = folder / "etc" / "castle-secrets" / name
            file.write_text(text)
            # As Kubernetes shows a Secret to a pod with an fsGroup.
            os.chown(file, 0, USER)
            file.chmod(0o440)
        for part in ("var/castle", "run/castle"):
            os.chown(folder / part, USER, USER)

    def command(self, *words: str) -> list[str]:
        mounts = [f"mount --bind '{self.folder}/{part}' {to}" for part, to in
                  (("var", "/var/lib"), ("run", "/run"), ("etc", "/etc"))]
        urls = ",".join(f"http://castle-{n}.castle-nodes:7081" for n in range(3))
        variables = [f"PATH={BUILD}:{os.environ['PATH']}", f"POD={self.role}", f"ADDRESS={self.address}",
                     f"CASTLE_ADMIN_URLS={urls}", "CASTLE_ADMIN_TOKEN_FILE=/run/castle/admin.token"]
        user = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "--no-new-privs"]
        script = " && ".join([*mounts, 'exec "$@"'])
        return ["ip", "netns", "exec", self.host, "sh", "-c", script, "sh", *user, "env", *variables, *words]

    def start(self) -> None:
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(self.command("sh", "/etc/castle/start.sh"), stdout=log, stderr=log)

    def stop(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            assert self.process.wait(timeout=30) == 0, (self.folder / "log").read_text()[-2000:]
        self.process = None

    def exctl(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command("exctl", *words), capture_output=True, text=True)


@pytest.fixture
def pods(tmp_path: Path) -> Iterator[list[Pod]]:
    if os.geteuid() != 0:
        pytest.skip("only root can make hosts of their own")
    switch = f"castle{os.getpid()}"
    # Unprivileged users have to reach what is mounted. No right is taken away, as one of these is /tmp.
    for folder in (tmp_path, *tmp_path.parents[:3]):
        folder.chmod(folder.stat().st_mode | 0o055)
    run("ip", "netns", "add", switch)
    made: list[Pod] = []
    try:
        run("ip", "-n", switch, "link", "add", "switch", "type", "bridge")
        run("ip", "-n", switch, "link", "set", "switch", "up")
        token, secret = secrets.token_hex(16), secrets.token_hex(32)
        for place in range(4):
            made.append(Pod(switch, tmp_path / str(place), place, token, secret))
        yield made
    finally:
        for pod in made:
            if pod.process:
                pod.process.kill()
                pod.process.wait()
        for host in (*(f"{switch}-{place}" for place in range(4)), switch):
            subprocess.run(["ip", "netns", "delete", host], capture_output=True)


def test_pods_found_an_exchange_replace_a_lost_volume_and_get_a_reader(pods: list[Pod]) -> None:
    *pods, reader = pods
    for pod in pods:
        pod.start()
    until(30, lambda: (pods[0].folder / "log").read_text()[-2000:],
          lambda: pods[0].exctl("health", "--wait", "1").returncode == 0)
    made = pods[0].exctl("account", "create", "anna")
    assert made.returncode == 0, made.stderr

    # As the manual says: a new id for the pod, in the map; the others read it at their next start.
    pods[1].stop()
    shutil.rmtree(pods[1].folder / "var" / "castle")
    (pods[1].folder / "var" / "castle").mkdir()
    os.chown(pods[1].folder / "var" / "castle", USER, USER)
    for pod in pods:
        (pod.folder / "etc" / "castle" / "ids").write_text("1 4 3")
    pods[1].start()
    replaced = until(30, "the node is not heard", lambda: (
        done := pods[0].exctl("member", "replace", "2", "--with", "4")).returncode == 0 and done)
    assert replaced.returncode == 0
    members = json.loads(pods[1].exctl("member", "list", "-o", "json").stdout)
    assert sorted(member["id"] for member in members) == [1, 3, 4]
    assert "anna" in pods[1].exctl("account", "list").stdout

    reader.start()
    until(30, lambda: (reader.folder / "log").read_text()[-2000:],
          lambda: f"{reader.address}:9081" in pods[0].exctl("member", "list").stdout)
    for pod in (reader, *pods):
        pod.stop()
