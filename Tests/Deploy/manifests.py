"""Renders the kustomize manifests. No cluster is needed, because kustomize is part of kubectl."""

import subprocess
from pathlib import Path
from typing import Any

import yaml

from castle import ROOT

FOLDER = ROOT / "deploy" / "kubernetes"
# The versions of Kubernetes against whose schemas the objects are validated.
VERSIONS = ["1.31", "1.37"]


def manifests(folder: str | Path) -> list[dict[str, Any]]:
    done = subprocess.run(["kubectl", "kustomize", str(FOLDER / folder)], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return list(yaml.safe_load_all(done.stdout))


def one(found: list[dict[str, Any]], kind: str, name: str = "castle") -> dict[str, Any]:
    return next(item for item in found if item["kind"] == kind and item["metadata"]["name"] == name)
