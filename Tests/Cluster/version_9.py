"""Stored data at behaviour version 9, at which no new cluster can start.

version_9.tar.xz has the data directories `first` and `second` of two single-node clusters, and a `snapshot` of the
first. Release 0.6 founded them from the standard genesis with EXNODE_DRILL_NEWEST_LEVEL=9, so both have the start of
the genesis hash as their exchange id.
"""

import pathlib
import tempfile

from castle import Cluster, extract


def unpack(name: str, target: pathlib.Path) -> pathlib.Path:
    with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
        extract(pathlib.Path(__file__).with_name("version_9.tar.xz"), scratch, name)
        return pathlib.Path(scratch, name).rename(target)


def without_random_id(name: str) -> Cluster:
    """Returns the cluster `first` or `second`, which raises its version when it starts."""
    cluster = Cluster(nodes=1)
    unpack(name, cluster.folder / "node1")
    return cluster
