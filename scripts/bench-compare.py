#!/usr/bin/env python3
"""Measures this build and another one in alternating rounds, and prints a table of the medians and their ratios.

The measurements themselves go to standard error as JSON lines. CASTLE_BUILD names the directory of this build.
"""

import argparse
import functools
import json
import pathlib
import statistics
import subprocess
import sys
from typing import Any

from sustained import Record

# isort: split
from castle import BUILD, ROOT

# The title, the run and the path of each figure.
ROWS = [
    ("Sustained: requests per second", "long", "perSecond"),
    ("Sustained: seconds without an executed request", "long", "emptySeconds"),
    ("Sustained: the quiet customer's rejected cancels", "long", "quiet.rejectedCancels"),
    ("Sustained: the quiet customer's longest wait (ms)", "long", "quiet.longestWaitMs"),
    ("Sustained: peak memory of a node (MiB)", "long", "peakMemoryMiB"),
    ("Sustained: state per order (bytes)", "long", "stateBytesPerOrder"),
    ("Sustained: query for an account's newest 500 orders (ms)", "long", "newest500Ms"),
    ("CPU time per pipelined request (µs)", "wide", "usual.serverMicros"),
    ("CPU time per REST request (µs)", "rest", "serverMicros"),
    ("CPU time with ten times the accounts and symbols, relative to the usual load", "wide", "cpuRatio"),
    ("FIX p99 at 500 requests per second, relative to REST", "fix", "p99Ratio"),
    ("Depth p99 with 1,000 subscribers, offering 20,000 requests per second (ms)", "depth", "depthP99ms"),
    ("Requests per second executed in that run", "depth", "perSecond"),
    ("Median write pause when the leader freezes (ms)", "freeze", "gapMs.median")]


def measure(run: str, nodes: pathlib.Path, settings: argparse.Namespace) -> Record:
    command: list[object] = [sys.executable, "-B", ROOT / "scripts" / "bench-sustained.py"]
    if run == "freeze":
        command = [BUILD / "exbench", "failover", "--spawn", "--exnode", nodes / "exnode", "--signal", "stop"]
        command += ["--kills", 5]
    elif run == "long":
        command += ["pipelined", "--nodes", nodes, "--accounts", 150, "--seconds", settings.long_seconds]
    else:
        command += [run, "--nodes", nodes]
    command += ["--data-dir", settings.data_dir]
    line = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, check=True).stdout
    print(line, end="", file=sys.stderr, flush=True)
    result: Record = json.loads(line)
    return result


def median(results: list[Record], path: str) -> float:
    figures: list[Any] = [functools.reduce(dict.__getitem__, path.split("."), result) for result in results]
    return float(statistics.median(figures))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", type=pathlib.Path, help="the directory with the other exnode")
    parser.add_argument("--rounds", type=int, default=3, help="the rounds of each run but the sustained one")
    parser.add_argument("--long-seconds", type=int, default=600, help="the duration of the sustained run")
    parser.add_argument("--data-dir", type=pathlib.Path, default=ROOT / "data" / "bench")
    settings = parser.parse_args()
    results: dict[str, tuple[list[Record], list[Record]]] = {}
    # The sustained run is the last, because deleting its files stalls the disk.
    for run in sorted({run for _, run, _ in ROWS}, key=lambda run: (run == "long", run)):
        results[run] = [], []
        for _ in range(1 if run == "long" else settings.rounds):
            for nodes, rounds in zip((settings.other, BUILD), results[run], strict=True):
                rounds.append(measure(run, nodes, settings))
    print("| Measurement | Last release | This build | Ratio |\n| --- | --- | --- | --- |")
    for title, run, path in ROWS:
        old, new = (median(rounds, path) for rounds in results[run])
        print(f"| {title} | {round(old, 2):,g} | {round(new, 2):,g} | {f'{new / old:.2f}' if old else ''} |")


if __name__ == "__main__":
    main()
