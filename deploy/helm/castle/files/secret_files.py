"""Private copies of a pod's secrets.

Kubernetes changes the files of a Secret at any time, but a running node must keep its cluster secret. The copies are in
the pod's shared memory: they reach no disk, and unlike an emptyDir they do not stop `kubectl drain`.
"""

import os
import signal
import time
from collections.abc import Container
from pathlib import Path

from pod import log

MOUNTED = Path("/etc/castle-secrets")
COPIES = Path("/dev/shm/castle")
# exnode also reads these when it restarts itself. They must stay as they were, or a rotation would skip a step.
FIXED_AT_START = ("cluster.secret", "next.secret")


def write(name: str, content: bytes) -> Path:
    """Replaces a copy atomically."""
    COPIES.mkdir(mode=0o700, exist_ok=True)
    partial = COPIES / ".partial"
    with open(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
        file.write(content)
    return partial.replace(COPIES / name)


def copy(source: Path = MOUNTED, skipping: Container[str] = ()) -> list[str]:
    """Copies the files that are new or have changed, and returns their names."""
    changed = []
    for file in sorted(source.iterdir()):
        if file.name.startswith(".") or file.name in skipping or not file.is_file():
            continue
        content, target = file.read_bytes(), COPIES / file.name
        if file.name == "tls.crt" and (source / "ca.crt").is_file():
            # A node can verify a private issuer's chain only with its root.
            content += b"\n" + (source / "ca.crt").read_bytes()
        if not target.exists() or target.read_bytes() != content:
            changed.append(write(file.name, content).name)
    return changed


def refresh(server: int) -> None:
    """Updates the copies after a pause. Makes the process `server` reload a changed admin token."""
    time.sleep(1)
    try:
        changed = copy(skipping=FIXED_AT_START)
    except OSError as error:
        # The kubelet may be replacing the files at this moment.
        log(f"cannot update the secrets, and will retry: {error}")
        return
    if changed:
        log(f"updated the secrets {', '.join(changed)}")
    if "admin.token" in changed:
        os.kill(server, signal.SIGHUP)
