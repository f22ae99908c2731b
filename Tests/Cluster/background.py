"""background: the other customers of a benchmark, and the memory that a node needs meanwhile."""

import contextlib
import json
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from castle import BUILD, Cluster


@contextlib.contextmanager
def trading(cluster: Cluster, seconds: int, result: dict[str, Any]) -> Iterator[None]:
    """Sends 500 orders and cancels per second, and records their p99 in `result`. A failed request ends the program."""
    urls, admin = (
        ",".join(f"http://127.0.0.1:{port}" for port in ports) for ports in (cluster.client_ports, cluster.admin_ports))
    command: list[str | pathlib.Path] = [
        BUILD / "exbench", "load", "--rate=500", f"--seconds={seconds}", "--urls", urls, "--admin-urls", admin,
        "--admin-token-file", cluster.folder / "admin.token"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as load:
        # Covers the generator's set-up and warm-up.
        time.sleep(4)
        yield
        output = load.communicate()[0]
    if load.returncode:
        sys.exit("the background load failed; see above")
    result["p99ms"] = json.loads(output)["rounds"][0]["p99ms"]


class MemoryWatch:
    """Measures how far a node's memory rises above its present size."""

    def __init__(self, cluster: Cluster, node: int = 0) -> None:
        self.process = pathlib.Path(f"/proc/{cluster.processes[node].pid}")
        # Resets the peak to the current size.
        (self.process / "clear_refs").write_text("5")
        self.start = self.peak()

    def peak(self) -> int:
        return int((self.process / "status").read_text().split("VmHWM:")[1].split()[0]) >> 10

    def further_mib(self) -> int:
        return self.peak() - self.start
