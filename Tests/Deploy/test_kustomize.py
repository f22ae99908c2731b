"""The kustomize manifests match the chart and Kubernetes' schemas, and suit installed clusters."""

import filecmp
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import kubernetes_validate
import pytest

from castle import BUILD, ROOT
from manifests import FOLDER, VERSIONS, manifests, one


def overlay(folder: Path, *lines: str) -> list[dict[str, Any]]:
    """Returns the objects of a user's kustomization with the base and the read replicas."""
    base, readers = (os.path.relpath(FOLDER / name, folder) for name in ("base", "readers"))
    (folder / "kustomization.yaml").write_text("\n".join([f"resources: [{base}]", f"components: [{readers}]", *lines]))
    return manifests(folder)


def test_the_generated_files_are_current(tmp_path: Path) -> None:
    subprocess.run([ROOT / "scripts" / "manifests.sh", tmp_path], check=True)
    files = [file.relative_to(tmp_path) for file in tmp_path.rglob("*.yaml")]
    assert len(files) == 10
    assert filecmp.cmpfiles(tmp_path, ROOT / "deploy", files, shallow=False)[0] == files, "run make manifests"


def test_a_copy_of_the_directory_builds_without_the_chart(tmp_path: Path) -> None:
    shutil.copytree(FOLDER, tmp_path / "copy")
    assert manifests(tmp_path / "copy" / "base") == manifests("base")
    # The comments and empty lines of a script must survive being generated.
    scripts = one(manifests("base"), "ConfigMap")["data"]
    for script in (ROOT / "deploy" / "helm" / "castle" / "files").glob("*.py"):
        assert scripts[script.name] == script.read_text(), script.name


def test_the_documented_patches_give_every_pod_another_secret(tmp_path: Path) -> None:
    guide = (ROOT / "docs" / "operating" / "kubernetes.md").read_text()
    patches = re.search(r"```yaml\n(patches:.*?)```", guide, re.S)[1]
    shutil.copytree(FOLDER, tmp_path / "castle")
    (tmp_path / "kustomization.yaml").write_text(
        f"resources: [castle/base, castle/backup, castle/restore]\ncomponents: [castle/readers]\n{patches}")
    pods = [item["spec"]["template"]["spec"] for item in manifests(tmp_path) if "template" in item.get("spec", {})]
    assert len(pods) == 4
    for pod in pods:
        # The schemas allow a volume with two sources, but Kubernetes does not.
        assert all(len(volume) == 2 for volume in pod["volumes"]), pod["volumes"]
        source, = next(volume for volume in pod["volumes"] if volume["name"] == "secrets")["projected"]["sources"]
        assert source["secret"]["name"] == "castle-prod"
    only_token = [pod for pod in pods if "{'key': 'admin.token', 'path': 'admin.token'}" in str(pod["volumes"])]
    assert len(only_token) == 2, "the backup and the restore must not get the cluster secret"


@pytest.mark.parametrize("name, storage_class", [("base", {}), ("aws", {"storageClassName": "castle"})])
def test_the_immutable_fields_are_those_of_installed_clusters(name: str, storage_class: dict[str, str]) -> None:
    nodes = one(manifests(name), "StatefulSet")["spec"]
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "50Gi"}}, **storage_class}
    assert nodes["volumeClaimTemplates"] == [{"metadata": {"name": "data"}, "spec": claim}]
    assert (nodes["selector"], nodes["serviceName"], nodes["podManagementPolicy"], nodes["updateStrategy"]) == (
        {"matchLabels": {"app": "castle"}}, "castle-nodes", "Parallel", {"type": "OnDelete"})


@pytest.mark.parametrize("lines, image", [
    ([], "castle:{}"), (["images: [{name: castle, newName: own/castle}]"], "own/castle:{}")])
def test_every_container_has_the_image_of_the_base(lines: list[str], image: str, tmp_path: Path) -> None:
    version = subprocess.run([BUILD / "exctl", "--version"], capture_output=True, text=True).stdout.strip()
    found = overlay(tmp_path, *lines)
    pods = [item["spec"]["template"]["spec"] for item in found if "template" in item.get("spec", {})]
    images = [container["image"] for pod in pods for container in pod["containers"] + pod.get("initContainers", [])]
    assert images == [image.format(version)] * 3


@pytest.mark.parametrize("name, count", [("base", 6), ("aws", 6), ("backup", 1), ("restore", 1),
                                         ("restore-closed", 1)])
@pytest.mark.parametrize("version", VERSIONS)
def test_manifests_are_what_kubernetes_knows(name: str, count: int, version: str) -> None:
    found = manifests(name)
    assert len(found) >= count
    for item in found:
        kubernetes_validate.validate(item, version, strict=True)


def test_readers_are_a_component_that_scales_with_the_load(tmp_path: Path) -> None:
    found = overlay(tmp_path)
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
    """Flags of the start script, and keys of the configuration file."""
    known = subprocess.run([BUILD / "exnode", "--help"], capture_output=True, text=True).stdout
    script = one(manifests("base"), "ConfigMap")["data"]["start.py"].partition("def exnode(")[2]
    settings = re.findall(r"^#? ?([a-z-]+) = ", (FOLDER / "base" / "castle.conf").read_text(), re.M)
    used = set(re.findall(r'"(--[a-z-]+)"', script)) | {f"--{key}" for key in settings}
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
