#!/usr/bin/env python3
"""The readiness probe of the backup pod: succeeds if a node confirms that the backup is complete and recent."""

import re
import time
from pathlib import Path

import pod

# The same limit as in the alert CastleBackupBehind.
AGE_SECONDS_MAX = 600


def is_complete(since: float = 0) -> bool:
    """Returns whether a node confirms that the backup was complete recently, and not before `since`."""
    since = max(time.time() - AGE_SECONDS_MAX, since)
    for voter in pod.voters():
        found = re.search(rb"^castle_restorable_time_seconds (\S+)$", voter.get("/metrics")[1], re.M)
        if found and float(found[1]) >= since:
            return True
    return False


def main() -> None:
    # An earlier report came from the previous container, whose settings may have been different.
    if not is_complete(since=Path("/proc/1").stat().st_mtime):
        raise pod.Failure("no node confirms that the backup has recently been complete; see this pod's log")


if __name__ == "__main__":
    pod.run(main)
