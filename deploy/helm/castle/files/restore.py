#!/usr/bin/env python3
"""Restores a backup to the first voter's volume, and admits the other two pods to the restored cluster.

The arguments are those of `exctl snapshot restore`. Nothing is restored unless all three pods report an empty volume:
two pods with old data could form a second exchange.
"""

import os
import shutil
import subprocess
import sys
import time

import identity
import join
import pod
from pod import GUIDE, VOLUME, Failure, log

# The time for the three pods to be scheduled and started.
START_SECONDS = 600


def require_empty_volumes() -> None:
    deadline = time.monotonic() + START_SECONDS
    while True:
        statuses = {voter.name: voter.status() for voter in pod.voters()}
        for name, status in statuses.items():
            if pod.member_ids(status) or status.get("waiting") == "paused":
                raise Failure(f"nothing was restored, because the volume of {name} is not empty; see 'Restore a backup'"
                              f" in {GUIDE}")
        silent = [f"{name} ({status.get('error') or status.get('reason')})"
                  for name, status in statuses.items() if "waiting" not in status]
        if not silent:
            return
        if time.monotonic() > deadline:
            raise Failure(f"nothing was restored, because these pods have not reported an empty volume: {silent}")
        time.sleep(1)


def main() -> None:
    log("checking that all volumes are empty")
    require_empty_volumes()
    number = identity.next_id(pod.voters()[0], 0)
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
    # Loading a large state takes longer than an ordinary start.
    while pod.voters()[0].status().get("role") != "leader":
        time.sleep(1)
    join.admit_all()


if __name__ == "__main__":
    pod.run(main)
