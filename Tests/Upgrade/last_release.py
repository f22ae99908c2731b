"""Starts clusters of the last release. CASTLE_RELEASE names the folder with its programs."""

import contextlib
import os
import pathlib
import subprocess

from rolling import MINIMUM, Fleet

RELEASE = pathlib.Path(os.environ["CASTLE_RELEASE"])
# The newest behaviour version of the release before the last.
OLD_VERSION = 18


@contextlib.contextmanager
def old_cluster(version):
    """Three nodes of the last release that support no behaviour version above `version`."""
    fleet = Fleet(RELEASE)
    fleet.old_version = version
    with fleet.cluster:
        yield fleet


def support_minimum(fleet):
    """Restarts the nodes as the last release really is. The cluster keeps its behaviour version."""
    fleet.old_version = MINIMUM
    for node in range(3):
        fleet.restart(node, is_old=True)


def old_exctl(cluster, *arguments):
    """Runs the last release's exctl, and returns its exit code and output."""
    urls = ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports)
    variables = {"CASTLE_ADMIN_URLS": urls, "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}
    done = subprocess.run(
        [RELEASE / "exctl", *arguments], env=os.environ | variables, stdin=subprocess.DEVNULL, capture_output=True,
        text=True, timeout=120)
    return done.returncode, done.stdout + done.stderr
