"""large_row: a stopped cluster of release 0.5, in which the events of 40,000 trades are one row.

Running this file with CASTLE_BUILD set to the binaries of that release writes large_row.tar.xz. Its secrets exist
only for this data.
"""

import json
import pathlib
import signal
import tarfile
import time

from castle import Cluster, extract
from people import Clock

ARCHIVE = pathlib.Path(__file__).with_suffix(".tar.xz")
# The row takes most of this file.
FILE = "node3/state/segment-0000000000000005.seg"


def unpack():
    """Returns the cluster, not yet started, and a request for events of the large row with its recorded response."""
    cluster = Cluster()
    extract(ARCHIVE, cluster.folder)
    recorded = json.loads((cluster.folder / "recorded.json").read_text())
    # At today's time, the events would have expired.
    clock = Clock(cluster)
    clock.file.write_text(str(recorded["time"] - int(time.time())))
    cluster.variables = clock.variables
    return cluster, recorded["path"], recorded["response"].encode()


def record():
    cluster = Cluster()
    with cluster.environment(lambda _: {"EXNODE_DRILL_SEGMENT_KIB": "4096"}), cluster:
        for name in ("anna", "ben"):
            seller = cluster.customer(name, BTC=100)
            for _ in range(200):
                seller.order("BTCUSDT", "SELL", quantity="0.1", icebergQty="0.001", price="20000")
        buyer = cluster.customer("cleo", USDT=1_000_000)
        before = cluster.wait_level()[0]["appliedIndex"]
        assert buyer.order("BTCUSDT", "BUY", quantity="40", price="20000")["status"] == "FILLED"
        # A node reads the events of its last 64 entries when it starts.
        for _ in range(70):
            buyer.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
        cluster.wait_shown()
        first = cluster.admin("GET", f"/admin/v1/events?from={before + 1}&limit=1")["sequence"].split("-")[0]
        path = f"/admin/v1/events?from={first}-39990&limit=20"
        recorded = {"path": path, "response": cluster.admin("GET", path).decode(), "time": int(time.time()) + 60}
        for node in range(3):
            assert cluster.kill(node, signal.SIGTERM) == 0
    (cluster.folder / "recorded.json").write_text(json.dumps(recorded))
    files = [file for file in cluster.folder.glob("node?/**/*") if file.is_file() and file.name != "reserve"]
    files += [cluster.folder / "cluster.secret", cluster.folder / "recorded.json"]
    with tarfile.open(ARCHIVE, "w:xz", preset=9) as archive:
        for file in sorted(files, key=lambda file: file.name):
            archive.add(file, file.relative_to(cluster.folder))


if __name__ == "__main__":
    record()
