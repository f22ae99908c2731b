"""The benchmarks that test_bench.py does not check still run to their end, at a tiny size."""

import json
import subprocess

import pytest

from castle import BUILD, SCENARIO_SECONDS

RUNS = [
    ["tls --seconds 0.2 --rounds 1 --connections 3 --rate 100 --spawn --data-dir nodes"],
    ["streams --seconds 1 --subscribers 1 --fast-subscribers 1 --rate 10 --spawn --data-dir nodes"],
    ["sockets --seconds 0.3 --rounds 1 --connections 2 --rate 100 --spawn --data-dir nodes"],
    ["engine --commands 1000 --rounds 1"],
    ["size --dir size --accounts 10 --symbols 2 --orders 10 --persons 1", "size --dir size --start"],
    ["steady --commands 1000 --open 10"],
    ["raft --entries 100"],
    ["history --dir history --orders 1000 --accounts 10 --days 2"]]


@pytest.mark.parametrize("commands", RUNS, ids=lambda commands: commands[0].split()[0])
def test_a_benchmark_prints_its_result(commands, tmp_path):
    for command in commands:
        done = subprocess.run(
            [BUILD.resolve() / "exbench", *command.split()], cwd=tmp_path, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, timeout=SCENARIO_SECONDS)
        assert done.returncode == 0, done.stderr
        assert json.loads(done.stdout)
