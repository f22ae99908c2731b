#!/usr/bin/env python3
"""Counts the instructions and system calls per request, summed over three real nodes. Prints a JSON line per load.

The counts do not depend on the machine's speed or load. They omit the kernel, segment merges, expiry and the scrubber.
CASTLE_BUILD names the directory of exnode.
"""

import argparse
import collections
import dataclasses
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from stepped_cluster import NODES, Bursts, SteppedCluster

# isort: split
from castle import BUILD, ROOT

LOADS = {
    "pipelined": Bursts(is_rest=False, requests=128, microseconds=4000, count=15),
    "rest": Bursts(is_rest=True, requests=8, microseconds=1000, count=30),
    "light": Bursts(is_rest=True, requests=1, microseconds=2000, count=60)}
# The bursts before a count, which let callgrind translate the code.
WARM_UP = 3
# The threads that are counted, by the start of their names.
THREADS = {
    "NIO": "eventLoops", "core": "core", "disk": "log", "publisher": "publisher", "commit": "commits",
    "rocksdb": "commits"}
# A stage is the inclusive cost of some functions of a thread.
STAGES = {
    "request": ("eventLoops", r"(WebSocketConnection|BackpressureGate)\.channelRead\("),
    "response": ("eventLoops", r"LoopState\.complete\("),
    "admission": ("core", r"Coordinator\.(submit|enqueue)\("),
    "engine": ("core", r"StateMachine\.(apply|collectRows)\("),
    "peerSockets": ("core", r"(PeerNetwork\.send|BaseSocketChannel\.readable0)\(")}
# The instructions per pipelined request on x86-64, from which --check allows 5 % of growth.
RECORDED = {"request": 26_750, "response": 10_800, "admission": 2_470}


@dataclasses.dataclass
class Profile:
    """The counts of one load. A function is named with its thread."""

    own: collections.Counter[tuple[str, str]] = dataclasses.field(default_factory=collections.Counter)
    # The inclusive instructions by thread, caller and callee.
    calls: collections.Counter[tuple[str, str, str]] = dataclasses.field(default_factory=collections.Counter)
    system_calls: float = 0
    hashing: int = 0

    def add(self, text: str, thread: str) -> None:
        """Adds a file in callgrind's format."""
        names: dict[str, dict[str, str]] = {"ob": {}, "fn": {}}
        current, events, is_call = {"ob": ""}, [], False
        for line in text.splitlines():
            if line.startswith("events:"):
                events = line.split()[1:]
            elif name := re.match(r"(c?(ob|fn))=\((\d+)\) ?(.*)", line):
                current[name[1]] = names[name[2]].setdefault(name[3], name[4])
            elif line.startswith("calls="):
                is_call = True
            elif re.match(r"[\d+*-]", line):
                # A line omits its trailing zeros.
                costs = collections.Counter(dict(zip(events, map(int, line.split()[1:]), strict=False)))
                if is_call:
                    self.calls[thread, current["fn"], current["cfn"]] += costs["Ir"]
                else:
                    self.own[thread, current["fn"]] += costs["Ir"]
                    self.system_calls += costs["sysCount"]
                    self.hashing += costs["Ir"] if thread == "eventLoops" and "libcrypto" in current["ob"] else 0
                is_call = False


def measure(nodes: pathlib.Path, loads: list[str], folder: pathlib.Path) -> dict[str, Profile]:
    cluster = SteppedCluster(nodes, folder)
    try:
        cluster.start()
        cluster.run(dataclasses.replace(LOADS["pipelined"], count=6))
        cluster.commit()
        cluster.command("valgrind instrumentation on")
        for name in loads:
            cluster.run(dataclasses.replace(LOADS[name], count=WARM_UP * (2 if LOADS[name].is_rest else 1)))
            cluster.command("valgrind zero")
            cluster.run(LOADS[name])
            # A commit of the other loads' few rows would show only its fixed cost.
            if name == "pipelined":
                cluster.commit()
            cluster.command(f"valgrind dump {name}")
        cluster.command("valgrind v.info scheduler")
        names = {task.name: name for task, name in cluster.thread_names().items()}
    finally:
        cluster.stop()
    profiles = {name: Profile() for name in loads}
    for node in NODES:
        tasks = dict(re.findall(r"Thread (\d+): status.*lwpid (\d+)", (folder / f"valgrind{node}").read_text()))
        for path in folder.glob(f"profile{node}.*-*"):
            name = names.get(tasks.get(path.name.rpartition("-")[2].lstrip("0"), ""), "")
            thread = next((thread for start, thread in THREADS.items() if name.startswith(start)), None)
            text = path.read_text()
            if thread and (load := re.search(r"Trigger: dump (\w+)", text)):
                profiles[load[1]].add(text, thread)
    return profiles


def demangle(names: set[str]) -> dict[str, str]:
    mangled = sorted(names)
    plain = subprocess.run(
        ["swift", "demangle", "--simplified"], input="\n".join(mangled), text=True, capture_output=True, check=True)
    return dict(zip(mangled, plain.stdout.replace("specialized ", "").splitlines(), strict=True))


def figures(profile: Profile, load: Bursts, top: int) -> dict[str, object]:
    """Returns the counts per request. Each stage is part of its thread, and `request` excludes `sha256`."""
    plain = demangle({name for _, *names in [*profile.own, *profile.calls] for name in names})

    def per_request(thread: str, count: int) -> float:
        # A commit also holds the rows of the warm-up.
        return count / load.requests / (load.count + (WARM_UP if thread == "commits" else 0))

    counts = dict.fromkeys([*THREADS.values(), *STAGES], 0.0)
    for (thread, _), count in profile.own.items():
        counts[thread] += per_request(thread, count)
    total = sum(counts.values())
    for stage, (owner, pattern) in STAGES.items():
        counts[stage] = sum(
            per_request(thread, count) for (thread, caller, callee), count in profile.calls.items()
            if thread == owner and re.match(pattern, plain[callee]) and not re.match(pattern, plain[caller]))
    counts["sha256"] = per_request("eventLoops", profile.hashing)
    counts["request"] -= counts["sha256"]
    if load.is_rest:
        del counts["commits"]
    result: dict[str, object] = {
        "instructions": round(total), "systemCalls": round(profile.system_calls / load.requests / load.count, 1),
        **{name: round(count) for name, count in counts.items()}}
    if top:
        result["functions"] = [
            [thread, plain[name], round(per_request(thread, count))]
            for (thread, name), count in profile.own.most_common(top)]
    return result


def check(result: dict[str, object]) -> list[str]:
    """Returns a message for each stage that has left its bounds."""
    problems = []
    for stage, recorded in RECORDED.items():
        count = result[stage]
        assert isinstance(count, int)
        if count > 1.05 * recorded:
            problems.append(
                f"the {stage} stage takes {count} instructions, over 5 % more than {recorded}; find the cause with "
                "scripts/instructions.py --top 40")
        elif count < 0.8 * recorded:
            problems.append(
                f"the {stage} stage takes only {count} instructions instead of {recorded}; lower its figure in "
                "scripts/instructions.py, or update its pattern if a function was renamed or inlined")
    return problems


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=pathlib.Path, nargs="+", default=[BUILD], help="directories with exnode")
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=[*LOADS])
    parser.add_argument("--top", type=int, default=0, metavar="COUNT", help="list the most expensive functions")
    parser.add_argument("--check", action="store_true", help="count the pipelined load, and fail if a stage has grown")
    parser.add_argument("--data-dir", type=pathlib.Path, default=ROOT / "data" / "bench")
    settings = parser.parse_args()
    for nodes in settings.nodes:
        if not (nodes / "exnode").exists():
            parser.error(f"{nodes} contains no exnode; name a directory of built programs")
    if not shutil.which("valgrind"):
        parser.error("valgrind is not installed; install it, or run make bench PARTS=instructions")
    settings.data_dir.mkdir(parents=True, exist_ok=True)
    loads, problems = ["pipelined"] if settings.check else [name for name in LOADS if name in settings.loads], []
    for nodes in settings.nodes:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="instructions-", dir=settings.data_dir)).resolve()
        for name, profile in measure(nodes.resolve(), loads, folder).items():
            result = figures(profile, LOADS[name], settings.top)
            print(json.dumps({"part": "instructions", "nodes": str(nodes), "load": name} | result), flush=True)
            problems += check(result) if settings.check else []
        shutil.rmtree(folder)
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
