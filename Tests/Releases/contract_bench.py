"""Runs each benchmark at a tiny size, and lists the JSON keys of its result.

Not here: `match`, which needs a workload from another project, and `witness` and `seed-demo`, which serve the demo.
"""

import concurrent.futures
import json
import os
import subprocess

from castle import BUILD, SCENARIO_SECONDS, Cluster, until
from contract_lines import with_keys
from contract_settings import LIFTED_LIMITS

# These start their own nodes and have fixed warm-up times, so they run side by side. The longest come first.
SPAWNING = [
    "tls --seconds 0.2 --rounds 1 --connections 3 --rate 100",
    "repair --state-mib 1 --fill-seconds 0.2 --seconds 0.2 --rate 50",
    "streams --seconds 1 --subscribers 1 --fast-subscribers 1 --rate 10",
    "sockets --seconds 0.3 --rounds 1 --connections 2 --rate 100",
    "failover --kills 1"]
# These run in order, and share one node if they need any.
OTHERS = [
    "load --seconds 1 --warm-up 0 --rate 200 --connections 3",
    "load --seconds 0.5 --warm-up 0 --rate 800 --connections 1 --batch 20",
    "sustain --seconds 1 --rate 100 --samples --watchers 1 --subscribers 1 --read-percent 10 --journal journal",
    "check-orders --journal journal --url {url}",
    "replay --generate 10",
    "engine --commands 1000 --rounds 1",
    "size --dir size --accounts 10 --symbols 2 --orders 10 --persons 1",
    "size --dir size --start",
    "steady --commands 1000 --open 10",
    "raft --entries 100",
    "history --dir history --orders 1000 --accounts 10 --days 2"]


class Bench:
    """Runs exbench in the folder of a cluster, which is also its default target."""

    def __init__(self, cluster):
        self.folder, self.url = cluster.folder, f"http://127.0.0.1:{cluster.client_ports[0]}"
        self.variables = os.environ | {
            "CASTLE_URLS": self.url, "CASTLE_ADMIN_URLS": f"http://127.0.0.1:{cluster.admin_ports[0]}",
            "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}

    def run(self, command):
        name, *options = command.format(url=self.url).split()
        done = subprocess.run(
            [BUILD.resolve() / "exbench", name, *options], cwd=self.folder, env=self.variables,
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=SCENARIO_SECONDS)
        assert done.returncode == 0, f"exbench {command}: {done.stderr}"
        *samples, result = map(json.loads, done.stdout.splitlines())
        lines = with_keys(f"bench {name}", result)
        return lines | with_keys(f"bench {name} --samples", samples) if samples else lines

    def spawn(self, pool, command):
        """Returns once the benchmark's nodes run, so that the next benchmark cannot choose their ports."""
        name = command.split()[0]
        future = pool.submit(self.run, f"{command} --spawn --data-dir {name}")
        until(400, f"exbench {name} starts no nodes", lambda: future.done() or 3 <= sum(
            log.stat().st_size > 0 for log in self.folder.glob(f"{name}/*/node*.log")))
        return future


def benchmark_results():
    with Cluster(nodes=1, extra=LIFTED_LIMITS) as cluster, concurrent.futures.ThreadPoolExecutor(4) as pool:
        bench = Bench(cluster)
        futures = [pool.submit(lambda: set().union(*map(bench.run, OTHERS)))]
        futures += [bench.spawn(pool, command) for command in SPAWNING]
        return set().union(*(future.result() for future in futures))
