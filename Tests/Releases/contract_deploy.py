"""Probes the files with which operators deploy Castle: alerts, Terraform, kustomize and installed paths."""

import os
import pathlib
import re
import subprocess
import tempfile

import yaml

from castle import BUILD, ROOT
from contract_lines import recorded

DEPLOY = ROOT / "deploy"


def alerts():
    """Yields the names of the Prometheus alerts and of the CloudWatch alarms."""
    for group in yaml.safe_load((DEPLOY / "monitoring" / "castle.rules.yaml").read_text())["groups"]:
        yield from (f"alert prometheus {rule['alert']}" for rule in group["rules"] if "alert" in rule)
    alarms = without_comments(DEPLOY / "aws" / "cluster" / "alarms.tf")
    for key, named in re.findall(r"^ +(Castle\w+) += \{|alarm_name += .*?(Castle\w+)", alarms, re.M):
        yield f"alert cloudwatch {key or named}"


def without_comments(path):
    return re.sub(r"^\s*#.*", "", path.read_text(), flags=re.M)


def terraform():
    """Yields the outputs and variables of each module, and the attributes of variables that are objects.

    A default is part of the contract, because another one changes every deployment that does not set the variable.
    """
    for path in (DEPLOY / "aws").rglob("*.tf"):
        if ".terraform" in path.parts:
            continue
        for block, name, body in re.findall(r'^(variable|output) "(\w+)" \{(.*?)^\}', path.read_text(), re.M | re.S):
            item = f"terraform {path.parent.relative_to(ROOT)} {block} {name}"
            yield item
            yield from (f"{item} = {value}" for value in re.findall(r"^  default += (.*)$", body, re.M))
            for attributes in re.findall(r"^  type += object\(\{(.*?)\}\)", body, re.M | re.S):
                yield from (f"{item}.{attribute}" for attribute in re.findall(r"(\w+) +=", attributes))


def paths():
    """Yields the files of the repository that the manual tells operators to use, and the paths of the services."""
    pages = [ROOT / "README.md", *ROOT.glob("docs/operating/*.md"), *ROOT.glob("docs/reference/*.md")]
    mentioned = {
        path.rstrip("./") for page in pages
        for path in re.findall(r"(?<![\w-])(?:deploy|demo|scripts|web)/[\w@./-]+", page.read_text())}
    # A path stays valid if the manual no longer mentions it.
    for path in {*mentioned, *recorded("path repository")}:
        if (ROOT / path).exists():
            yield f"path repository {path}"
    for file in (*(DEPLOY / "deb").glob("*.service"), DEPLOY / "deb" / "postinst", DEPLOY / "docker" / "Dockerfile"):
        for path in re.findall(r"/(?:etc|var/lib)/castle[\w%./-]*", without_comments(file)):
            yield f"path {file.name} {path.rstrip('./')}"


def demo_variables():
    """Yields the variables that the demo's scripts expand."""
    for script in (ROOT / "demo").glob("*.sh"):
        yield from (f"variable demo {name}" for name in re.findall(r"\$\{(CASTLE_\w+)", without_comments(script)))


def chart_values():
    """Yields the keys of the Helm chart's values."""
    def keys(values, prefix):
        for key, value in values.items():
            yield f"variable helm {prefix}{key}"
            if isinstance(value, dict) and key != "resources":
                yield from keys(value, f"{prefix}{key}.")

    return keys(yaml.safe_load((DEPLOY / "helm" / "castle" / "values.yaml").read_text()), "")


def kustomize():
    """Yields the parts of the manifests that an overlay patches or refers to by name.

    A patch of a volume names its type of source, and is invalid beside another one.
    """
    for path in (DEPLOY / "kubernetes").glob("*/*.yaml"):
        for item in yaml.safe_load_all(path.read_text()):
            if not item or "metadata" not in item:
                continue
            name = f"kustomize {path.parent.name} {item['kind']} {item['metadata']['name']}"
            pod = item.get("spec", {}).get("template", {}).get("spec", {})
            yield name
            for volume in pod.get("volumes", []):
                yield from (f"{name} volume {volume['name']} {source}" for source in volume if source != "name")
            for container in pod.get("containers", []) + pod.get("initContainers", []):
                yield f"{name} container {container['name']}"
                for mount in container["volumeMounts"]:
                    yield f"{name} container {container['name']} mounts {mount['name']} {mount['mountPath']}"


def deployment_files():
    for probe in (alerts, terraform, kustomize, paths, demo_variables, chart_values):
        yield from probe()


def installation():
    """Yields the files that `make install` creates, except the Swift toolchain's libraries and the manual's pages."""
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            ["make", "install", f"DESTDIR={folder}", "PREFIX=/usr/local"], cwd=ROOT, capture_output=True, text=True,
            env=os.environ | {"CASTLE_BUILD": str(BUILD.resolve())}, timeout=300)
        assert done.returncode == 0, done.stdout + done.stderr
        prefix = pathlib.Path(folder, "usr", "local")
        return [
            f"installed {path.relative_to(prefix)}" for path in prefix.rglob("*")
            if path.is_file() and ".so" not in path.suffixes and "manual" not in path.relative_to(prefix).parts]
