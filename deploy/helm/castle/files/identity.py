"""A voter's node id. It is that of the data directory on the pod's volume, so no manifest can change it."""

import re
import shutil
import time
from pathlib import Path

import pod
from pod import VOLUME, Voter, log

FOUNDER_IDS = [voter.ordinal + 1 for voter in pod.voters()]
# Exists from the moment that this pod may found a cluster until it has been ready once.
FOUNDER = VOLUME / "founder"
# Exists from a new node's first start until the cluster has admitted it.
JOINING = VOLUME / "joining"
# Contains the id of a new node that can no longer be admitted.
ABANDONED = VOLUME / "abandoned"
ABANDON_SECONDS = 10


def directories() -> dict[int, Path]:
    """Returns the data directories on this pod's volume by node id."""
    return {int(path.name[4:]): path for path in VOLUME.iterdir() if re.fullmatch(r"node\d+", path.name)}


def stored_id() -> int | None:
    """Returns the id of this pod's node. Ids only grow, so any lower ones on the volume are obsolete."""
    return max((number for number, path in directories().items() if (path / "identity").exists()), default=None)


def next_id(voter: Voter, highest: int) -> int:
    """Returns an unused id. Of n voters, each takes every nth number, so they need not agree on their choices."""
    highest = max([highest, *directories()])
    return highest + 1 + (voter.ordinal - highest) % len(FOUNDER_IDS)


def remove_abandoned_node() -> None:
    if ABANDONED.exists():
        shutil.rmtree(VOLUME / f"node{ABANDONED.read_text()}", ignore_errors=True)
        ABANDONED.unlink()


class Probation:
    """Follows a running node until it belongs to a cluster."""

    def __init__(self, voter: Voter, number: int) -> None:
        self.voter, self.number = voter, number
        self.deadline = time.monotonic() + ABANDON_SECONDS

    def must_stop(self) -> bool:
        """Returns whether the node must stop, so that the pod starts again as if its volume were empty."""
        if FOUNDER.exists() and self.voter.get("/health/ready")[0] == 200:
            FOUNDER.unlink()
        # A node that restarts itself at that moment can miss a signal.
        if ABANDONED.exists():
            return True
        if not JOINING.exists():
            return False
        statuses = pod.statuses()
        own = statuses.pop(self.voter.ordinal)
        if own.get("id") == self.number and (own["members"] or own["lastIndex"]):
            JOINING.unlink()
            return False
        members = [status for status in statuses if pod.member_ids(status)]
        is_usable = any(self.number in pod.member_ids(status) for status in members) or (
            bool(members) and self.number > max(map(pod.highest_id, members)))
        if is_usable or own.get("id") != self.number:
            self.deadline = time.monotonic() + ABANDON_SECONDS
        if time.monotonic() < self.deadline:
            return False
        cause = "the cluster has admitted a higher id" if members else "no member responds any more"
        log(f"abandoning node {self.number}, which has no data, because {cause}")
        ABANDONED.write_text(str(self.number))
        JOINING.unlink()
        return True
