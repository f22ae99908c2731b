#!/usr/bin/env python3
"""The Helm hook that runs before an installation, upgrade or rollback changes anything.

It checks the values with the programs of the new image, and generates the cluster's Secret and the admin port's
certificate once. Helm never sees those Secrets, so no upgrade, rollback or uninstallation can change them. The chart
describes the checks in preflight.json.
"""

import base64
import json
import secrets
import subprocess
from pathlib import Path
from typing import Any

import admin_tls
import kube
import pod
import secret_files
import start
from pod import CONFIG, GUIDE, Failure, log

REFERENCES = Path("/etc/castle-references")
BRANDING = Path("/etc/castle-branding")
# The ConfigMap of the running release, if there is one.
LIVE = Path("/etc/castle-live")


def check(subject: str, command: list[str]) -> None:
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{subject}: {done.stderr.strip() or done.stdout.strip()}")


def keys(volume: Path) -> list[str]:
    return [file.name for file in volume.iterdir() if not file.name.startswith(".")]


def check_references(references: list[dict[str, Any]]) -> None:
    for number, reference in enumerate(references):
        present = keys(REFERENCES / str(number))
        subject = f"{reference['value']}: the Secret '{reference['secret']}'"
        if not present:
            raise Failure(f"{subject} is missing or empty; create it in the release's namespace")
        if missing := [key for key in reference["keys"] if key not in present]:
            raise Failure(f"{subject} has no key {' or '.join(missing)}; its keys are {', '.join(sorted(present))}")


def new_secret(is_restoring: bool) -> dict[str, bytes]:
    """Returns the content for the cluster's Secret, or nothing if it exists."""
    name = pod.release()
    if kube.read("Secret", name) is not None:
        return {}
    if is_restoring or kube.read("ConfigMap", f"{name}-bootstrap") is not None:
        raise Failure(
            f"existingSecret: the Secret '{name}' is missing, and a new cluster secret could not decrypt the existing"
            f" exchange's API keys and logins. Create the Secret from your copy, or follow 'Start again' in {GUIDE}")
    return {key: secrets.token_hex(32).encode() + b"\n" for key in ("cluster.secret", "admin.token")}


def create_secret(name: str, files: dict[str, bytes]) -> None:
    """Does nothing without files."""
    if files:
        encoded = {key: base64.b64encode(content).decode() for key, content in files.items()}
        kube.apply("Secret", name, encoded, "castle-preflight")
        log(f"generated the Secret {name}")


def is_ready(voter: pod.Voter) -> bool:
    """The running pod may have other TLS settings than the new values. The request carries no token."""
    return any(
        subprocess.run(["curl", "--fail", "--insecure", "--noproxy", "*", "--max-time", "3",
                        f"{scheme}://{voter.url.netloc}/health/ready"], capture_output=True).returncode == 0
        for scheme in ("http", "https"))


def replaces_voters() -> bool:
    live = LIVE / "voters"
    return not live.exists() or live.read_text() != (CONFIG / "voters").read_text()


def check_quorum(ready: dict[pod.Voter, bool]) -> None:
    """Rejects a rolling update that would stop trading. Kubernetes replaces the last pod whatever the others' state."""
    local = pod.local_voters()
    down = [voter for voter in ready if voter != local[-1] and not ready[voter]]
    if 2 * (len(down) + 1) > len(ready) and any(ready[voter] for voter in local):
        raise Failure(
            f"{down[0]} is not ready, and this change restarts the other voters, which would stop trading. Repair it"
            " first, or run `helm upgrade` with the wanted values and nodes.updateStrategy=OnDelete, and delete the"
            " pods yourself")


def main() -> None:
    plan = json.loads((CONFIG / "preflight.json").read_text())
    check_references(plan["references"])
    if plan["branding"] and not keys(BRANDING):
        raise Failure(f"branding.existingConfigMap: the ConfigMap '{plan['branding']}' is missing or empty; create it"
                      " in the release's namespace")
    generated = new_secret((CONFIG / "restoring").exists()) if plan["generatesSecret"] else {}
    secret_files.copy()
    for name, content in generated.items():
        secret_files.write(name, content)
    certificate = admin_tls.generate()
    admin_tls.check()
    ready = {voter: is_ready(voter) for voter in pod.voters()}
    # A running exchange no longer reads its genesis, which may predate stricter rules.
    state = ["existing"]
    if not any(ready.values()):
        genesis = start.genesis()
        check("genesis", ["exctl", "genesis", genesis])
        state = ["new", "--genesis", genesis]
    _, _, config, *flags = start.exnode("--id", "1", "--data-dir", "/dev/shm/node1", "--cluster-state", *state)
    check("the nodes' settings", ["exnode", "config", "check", config, *flags])
    for number, reference in enumerate(plan["references"]):
        if name := reference.get("connector"):
            secret_files.copy(REFERENCES / str(number))
            config = f"{CONFIG}/connector-{name}.conf"
            check(f"connectors.{name}", ["excustody", "config", "check", "--offline", "--config", config])
    if plan["isRolling"] and replaces_voters():
        check_quorum(ready)
    create_secret(pod.release(), generated)
    create_secret(f"{pod.release()}-admin-tls", certificate)


if __name__ == "__main__":
    pod.run(main)
