#!/usr/bin/env python3
"""Fails if three nodes together exceed the bounds on allocations, retains and releases per pipelined request.

allocations.sh runs this with the path of the counting library.
"""

import array
import pathlib
import shutil
import sys

from sustained import LIFTED_LIMITS, Load, running

# isort: split
from castle import Cluster

ALLOCATIONS_MAX, REFERENCES_MAX = 8, 270
# The counters of one thread in heapcounter.c.
COUNTERS = 8


def read_counts(files: list[pathlib.Path]) -> tuple[int, int]:
    """Returns the allocations, and the retains and releases, of all threads."""
    counters = array.array("Q", b"".join(file.read_bytes() for file in files))
    return sum(counters[0::COUNTERS]), sum(counters[1::COUNTERS])


def main() -> int:
    cluster = Cluster(extra=LIFTED_LIMITS)
    files = [cluster.folder / f"counts{node + 1}" for node in range(3)]
    cluster.variables = lambda node: {"LD_PRELOAD": sys.argv[1], "CASTLE_HEAP_COUNTS": str(files[node])}
    with running(cluster), Load(cluster, ["--seconds", 10]) as load:
        load.wait_started()
        before = read_counts(files)
        executed = load.wait()["executed"]
        after = read_counts(files)
    shutil.rmtree(cluster.folder)
    allocations, references = ((end - start) / executed for start, end in zip(before, after, strict=True))
    print(f"per request on three nodes: {allocations:.1f} allocations, {references:.0f} retains or releases")
    return 0 if 0 < allocations <= ALLOCATIONS_MAX and 0 < references <= REFERENCES_MAX else 1


if __name__ == "__main__":
    sys.exit(main())
