#!/usr/bin/env python3
"""The readiness probe of the backup pod: succeeds if a node confirms that the backup is complete and recent."""

import re
import time
from pathlib import Path

import pod

# The same limit as in the alert CastleBackupBehind.
AGE_SECONDS_MAX = 600


def main() -> None:
    # An earlier report came from the previous container, whose settings may have been different.
    since = max(time.time() - AGE_SECONDS_MAX, Path("/proc/1").stat().st_mtime)
    for voter in pod.voters():
        found = re.search(rb"^castle_restorable_time_seconds (\S+)$", voter.get("/metrics")[1], re.M)
        if found and float(found[1]) >= since:
            return
    raise pod.Failure("no node confirms that the backup has recently been complete; see this pod's log")


if __name__ == "__main__":
    pod.run(main)
