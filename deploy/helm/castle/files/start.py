#!/usr/bin/env python3
"""Starts the node of a voter or a read replica, or with the argument `connector NAME` a chain connector.

A voter with an empty volume waits until another pod belongs to a cluster. It then starts under a new id, and join.py
admits it.
"""

import contextlib
import hashlib
import json
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NoReturn

import admin_tls
import backup_guard
import identity
import pod
import secret_files
from identity import FOUNDER, JOINING
from pod import CONFIG, GUIDE, VOLUME, Status, Voter, log
from secret_files import COPIES, MOUNTED

PAUSE = VOLUME / "pause"


@contextlib.contextmanager
def waiting(cause: str, reason: str) -> Iterator[Status]:
    """Logs why no node runs, and meanwhile gives that reason to every request on the admin port.

    Yields the response, which the caller may change.
    """
    log(reason)
    tls, local = None, pod.local_voters()
    if local and local[0].url.scheme == "https":
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(*admin_tls.own_files() or (MOUNTED / "tls.crt", MOUNTED / "tls.key"))
    body = {"pod": os.environ.get("POD"), "region": local[0].region if local else "", "waiting": cause, "error": reason}
    with pod.serving(7081, 503, lambda: body, tls):
        yield body


def wait_while_paused() -> None:
    if PAUSE.exists():
        with waiting("paused", f"this pod is paused for maintenance; delete {PAUSE} to continue"):
            while PAUSE.exists():
                time.sleep(1)


def wait_for_cluster(reason: str) -> list[Status]:
    """Returns the voters' statuses, once one of them belongs to a cluster or a restore has filled this volume."""
    statuses = pod.statuses()
    if not any(map(pod.member_ids, statuses)):
        with waiting("empty", reason):
            while identity.stored_id() is None and not any(map(pod.member_ids, statuses)):
                time.sleep(1)
                statuses = pod.statuses()
    return statuses


def founding_obstacle(own: Voter) -> tuple[str, str] | None:
    """Returns the cause and the reason for which this pod must not found an exchange now.

    A rebuilt region has lost its record of the exchange, and another region's backup may hold one. With several
    regions, every voter must therefore be about to found the same exchange.
    """
    if reason := backup_guard.obstacle():
        return "empty", reason
    if not own.region:
        return None
    hosts = " ".join(voter.host for voter in pod.voters())
    cause = "founding " + hashlib.sha256(hosts.encode() + Path(genesis()).read_bytes()).hexdigest()
    for voter, status in zip(pod.voters(), pod.statuses(), strict=True):
        has_started = status.get("id") == identity.FOUNDER_IDS[voter.ordinal] and not pod.member_ids(status)
        if voter == own or has_started or status.get("waiting") == cause:
            continue
        problem = status.get("error", "it already runs a node")
        if status.get("waiting", "").startswith("founding"):
            problem = "its genesis or its regions.voters differ; give all regions the same values"
        return cause, f"waiting for {voter} at {voter.url.hostname}: {problem}"
    return None


def wait_to_found(own: Voter) -> bool:
    """Waits until the backups and the other regions allow a new exchange. Returns `False` if one appears meanwhile."""
    if obstacle := founding_obstacle(own):
        # The port stays open when the reason changes, or the regions could keep missing each other.
        with waiting(*obstacle) as response:
            while obstacle := founding_obstacle(own):
                if identity.stored_id() is not None or pod.has_cluster():
                    return False
                cause, reason = obstacle
                if reason != response["error"]:
                    log(reason)
                response.update(waiting=cause, error=reason)
                time.sleep(2)
    return True


def peers(statuses: list[Status], own: tuple[Voter, int] | None = None) -> str:
    """Returns the value of --peers.

    A pod that does not respond is listed under its first id. If that id has been replaced, the cluster's configuration
    has the address of the new one.
    """
    addresses = {own[1]: own[0].peer_address} if own else {}
    others = [voter for voter in pod.voters() if not own or voter != own[0]]
    for voter in sorted(others, key=lambda voter: "id" not in statuses[voter.ordinal]):
        number = statuses[voter.ordinal].get("id", identity.FOUNDER_IDS[voter.ordinal])
        addresses.setdefault(number, voter.peer_address)
    return ",".join(f"{number}={address}" for number, address in sorted(addresses.items()))


def genesis() -> str:
    """Returns the path of the genesis: the chart's value, the Secret's key, or the standard markets."""
    for file in (CONFIG / "genesis.json", MOUNTED / "genesis.json"):
        if file.exists():
            return str(file)
    standard = json.loads(subprocess.run(["exctl", "genesis"], capture_output=True, check=True).stdout)
    return str(secret_files.write("genesis.json", json.dumps(standard | {"clusterId": pod.release()}).encode()))


def choose_id(voter: Voter) -> tuple[int, list[Status]]:
    """Returns this voter's node id and the statuses of all voters."""
    identity.remove_abandoned_node()
    if (number := identity.stored_id()) is not None:
        return number, pod.statuses()
    if FOUNDER.exists() and wait_to_found(voter):
        return identity.FOUNDER_IDS[voter.ordinal], [{}] * len(identity.FOUNDER_IDS)
    FOUNDER.unlink(missing_ok=True)
    statuses = wait_for_cluster(
        f"refusing to start: the volume of {voter.name} is empty, this exchange was created earlier, and no other pod"
        f" responds as one of its members. If all volumes are lost, follow 'Restore a backup' in {GUIDE}. For a new and"
        " empty exchange, follow 'Start again' there.")
    if (number := identity.stored_id()) is None:
        number = identity.next_id(voter, max(map(pod.highest_id, statuses)))
        JOINING.touch()
        log(f"the volume is empty, so this pod starts as the new node {number}. To admit it, run: kubectl exec"
            f" {voter.name} -- /etc/castle/join.py")
    return number, statuses


def execute(command: list[str], node: int | None = None) -> NoReturn:
    """Replaces this process with the server, beside which watch.py runs. `node` is a voter's id."""
    secret_files.copy()
    # A fork of this process could inherit an OpenSSL lock from a thread that is still ending, and wait forever.
    subprocess.Popen([sys.executable, CONFIG / "watch.py", str(os.getpid()), *([str(node)] if node else [])])
    os.execvp(command[0], command)


def exnode(*flags: str) -> list[str]:
    rotation = ["--next-secret-file", f"{COPIES}/next.secret"] if (MOUNTED / "next.secret").exists() else []
    return [
        "exnode", "--config", f"{CONFIG}/castle.conf", "--client-listen", "0.0.0.0:8081",
        "--admin-listen", "0.0.0.0:7081", "--cluster-secret-file", f"{COPIES}/cluster.secret",
        "--admin-token-file", f"{COPIES}/admin.token", *rotation, *flags]


def start_voter() -> NoReturn:
    voter = pod.own_voter()
    number, statuses = choose_id(voter)
    is_founder = FOUNDER.exists() and number == identity.FOUNDER_IDS[voter.ordinal]
    if voter.priority is not None:
        os.environ["EXNODE_PRIORITY"] = str(voter.priority)
    state = ["new", "--genesis", genesis()] if is_founder else ["existing"]
    command = exnode(
        "--id", str(number), "--data-dir", f"{VOLUME}/node{number}", "--peer-listen", "0.0.0.0:9081",
        "--peers", peers(statuses, (voter, number)), "--cluster-state", *state)
    execute(command, number)


def start_reader() -> NoReturn:
    statuses = wait_for_cluster("waiting for a voter that belongs to a cluster")
    execute(exnode(
        "--cluster-state", "reader", "--data-dir", f"{VOLUME}/reader",
        "--peer-listen", f"{os.environ['ADDRESS']}:9081", "--peers", peers(statuses)))


def main() -> None:
    # Commands that an operator runs in a waiting pod need the copies too.
    secret_files.copy()
    wait_while_paused()
    if sys.argv[1:2] == ["connector"]:
        execute(["excustody", "run", "--config", f"{CONFIG}/connector-{sys.argv[2]}.conf"])
    if os.environ["POD"] == "reader":
        start_reader()
    start_voter()


if __name__ == "__main__":
    pod.run(main)
