#!/usr/bin/env python3
"""Keeps the voters from founding an exchange while the backup destination holds one, as after a lost namespace.

Only the backup pod has the destination's credentials. Its init container runs this script, which lists the destination
until the exchange exists. The voters ask it through `obstacle`. The argument identifies the destination.
"""

import http.client
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pod
from pod import CONFIG, GUIDE, Failure, log

# The voters' mount of the ConfigMap NAME-backup, which exists only if the exchange is backed up.
SETTINGS = Path("/etc/castle-backup")
PORT = 7082
LISTING_SECONDS = 5
RESTART_SECONDS = 60


def listing() -> dict[str, Any]:
    """Returns the ids of the exchanges that have a snapshot in the destination, or an error."""
    if not (address := os.environ.get("BACKUP_TO")):
        return {"error": "BACKUP_TO is not set"}
    # Unlike the JSON, the table also names the snapshots whose manifest cannot be read.
    done = subprocess.run(["exctl", "snapshot", "status", address], capture_output=True, text=True)
    if done.returncode != 0 and "holds no snapshot" not in done.stderr:
        return {"error": done.stderr.strip()}
    return {"exchanges": sorted(set(re.findall(r"\b([0-9a-f]{16})/snapshot-", done.stdout)))}


def ask(host: str) -> dict[str, Any]:
    """Returns the backup pod's latest listing, or an error."""
    connection = http.client.HTTPConnection(host, PORT, timeout=5)
    try:
        connection.request("GET", "/")
        answer = dict(json.load(connection.getresponse()))
        # DNS caches an address that another pod may have taken over.
        if answer.get("destination") == (SETTINGS / "destination").read_text():
            return answer
    except (OSError, TypeError, ValueError, http.client.HTTPException):
        pass
    finally:
        connection.close()
    return {"error": f"the pod of deployment/{host} does not respond; restart it if it is already running"}


def obstacle() -> str | None:
    """Returns the reason why a voter must not found an exchange now."""
    if not (SETTINGS / "destination").exists():
        return None
    if (CONFIG / "restoring").exists():
        return f"waiting for the restore; see 'Restore a backup' in {GUIDE}"
    answer = ask(f"{pod.release()}-backup")
    if "error" in answer:
        return f"waiting to learn whether the backup destination holds an exchange: {answer['error']}"
    named = re.findall(r"\w+", (SETTINGS / "exchanges").read_text().lower())
    if all(exchange in named for exchange in answer["exchanges"]):
        return None
    return (
        "refusing to start: the volumes are empty, but the backup destination holds an exchange. To continue it, follow"
        f" 'Restore a backup' in {GUIDE}. For a new and empty exchange, set backup.existingExchanges to"
        f" {json.dumps(answer['exchanges'])}")


def main() -> None:
    latest: dict[str, Any] = {"error": "the backup pod is listing it"}
    end = time.monotonic() + RESTART_SECONDS
    with pod.serving(PORT, 200, lambda: {"destination": sys.argv[1], **latest}):
        while not pod.has_cluster():
            if (found := listing()) != latest:
                log(f"waiting for the exchange; the destination: {json.dumps(found)}")
            latest = found
            # The variables of a Secret that was created after this container arrive only with a restart.
            if time.monotonic() > end and re.search("BACKUP_TO is not set|no AWS credentials|no region", str(found)):
                raise Failure(f"{found['error']}; restarting to read the backup's Secret again")
            time.sleep(LISTING_SECONDS)


if __name__ == "__main__":
    pod.run(main)
