#!/usr/bin/env python3
"""Restores a backup to the volume of this release's first voter, and admits the other pods to the restored cluster.

The arguments are those of `exctl snapshot restore`. Nothing is restored unless all pods report an empty volume:
two pods with old data could form a second exchange.
"""

import os
import shutil
import subprocess
import sys

import identity
import join
import pod
from pod import GUIDE, VOLUME, Failure, log

# The time for the pods to be scheduled and started.
START_SECONDS = 600
# The time for the restored node to load a large state. Its startup probe has the same limit.
LOAD_SECONDS = 3600


def unconfirmed_volumes() -> str | None:
    """Describes the pods that have not reported an empty volume. Fails if a volume has data."""
    statuses = {str(voter): voter.status() for voter in pod.voters()}
    for name, status in statuses.items():
        if pod.member_ids(status) or status.get("waiting") == "paused":
            raise Failure(f"the volume of {name} is not empty; see 'Restore a backup' in {GUIDE}")
    return "; ".join(f"{name} has not reported an empty volume ({status.get('error') or status.get('reason')})"
                     for name, status in statuses.items() if "waiting" not in status)


def require_empty_volumes() -> None:
    try:
        pod.wait(START_SECONDS, unconfirmed_volumes)
    except Failure as failure:
        raise Failure(f"nothing was restored: {failure}") from None


def main() -> None:
    log("checking that all volumes are empty")
    require_empty_volumes()
    number = identity.next_id(pod.local_voters()[0], 0)
    # The waiting pod starts its node as soon as the directory has its final name.
    partial = VOLUME / "restoring"
    shutil.rmtree(partial, ignore_errors=True)
    command = ["exctl", "snapshot", "restore", *sys.argv[1:], "--data-dir", str(partial), "--id", str(number)]
    if subprocess.run(command).returncode != 0:
        shutil.rmtree(partial, ignore_errors=True)
        raise Failure("nothing was restored; correct the problem above, and request the restore again")
    require_empty_volumes()
    identity.JOINING.unlink(missing_ok=True)
    partial.rename(VOLUME / f"node{number}")
    os.fsync(os.open(VOLUME, os.O_RDONLY))
    log("restored; if the next steps fail, run /etc/castle/join.py in a voter's pod")
    join.wait_for_nodes(LOAD_SECONDS)
    join.admit_all()


if __name__ == "__main__":
    pod.run(main)
