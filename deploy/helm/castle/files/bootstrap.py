#!/usr/bin/env python3
"""The init container of a voter: decides whether the pod may help to found a new exchange.

Each pod may do so once. The ConfigMap NAME-bootstrap records that. It is no part of any release or kustomization, so it
outlives the volumes, an upgrade and an uninstallation. Only this container has a token for the Kubernetes API.
"""

import os
import secrets

import identity
import kube
import pod
from identity import FOUNDER
from pod import Failure, log

MEMBER = "member"


def record_member(record: str, name: str) -> None:
    """Records that the exchange exists. A node with data must start even if this fails."""
    try:
        if name not in (kube.read("ConfigMap", record) or {}):
            kube.apply("ConfigMap", record, {name: MEMBER}, name)
    except Failure as failure:
        log(f"warning: {failure}")


def claim(record: str, name: str) -> bool:
    """Returns whether this volume has the pod's one permission to found the exchange."""
    if not FOUNDER.exists() or not FOUNDER.read_text():
        # The ticket is durable before it is recorded, so that an interrupted claim can be repeated.
        FOUNDER.write_text(f"founder-{secrets.token_hex(8)}")
        for path in (FOUNDER, pod.VOLUME):
            os.fsync(os.open(path, os.O_RDONLY))
    ticket, recorded = FOUNDER.read_text(), kube.read("ConfigMap", record) or {}
    if name in recorded or MEMBER in recorded.values():
        return recorded.get(name) == ticket
    kube.apply("ConfigMap", record, {name: ticket}, name)
    return True


def is_known_to_exist() -> bool:
    """Returns whether anything other than the record shows that the exchange was created earlier."""
    if (pod.CONFIG / "restoring").exists():
        return True
    if identity.directories() and not FOUNDER.exists():
        return True
    return pod.has_cluster()


def main() -> None:
    name, record = pod.own_voter().name, f"{pod.release()}-bootstrap"
    if identity.stored_id() is not None:
        return record_member(record, name)
    exists = is_known_to_exist()
    if exists:
        record_member(record, name)
    if exists or not claim(record, name):
        FOUNDER.unlink(missing_ok=True)
        log("the exchange was created earlier, so this pod will not found a new one")
    else:
        log("this pod may found a new exchange")


if __name__ == "__main__":
    pod.run(main)
