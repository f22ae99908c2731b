#!/usr/bin/env python3
"""Takes each rule of Tests/Abuse/rules.txt out in turn; its test has to fail without it (make rules).

All rules are taken out of one copy of the sources, each behind a switch, so that one build is enough. The copy and its
build stay in .build/rules. Arguments: numbers of cases; without any, all of them.
"""

import functools
import os
import pathlib
import re
import subprocess
import sys
from dataclasses import dataclass, field

ROOT = pathlib.Path(__file__).resolve().parents[1]
COPY = ROOT / ".build" / "rules"
SWITCH = """// RuleSwitch: which rule is taken out (scripts/rules.py). Not here: the product, which has no such file.

import Glibc

private let rule: Int32 = getenv("CASTLE_RULE_OUT").map { atoi($0) } ?? 0

/// Whether the rule with this number does not hold.
public func isOut(_ number: Int32) -> Bool { number == rule }
"""


@dataclass
class Case:
    number: int
    name: str
    # The file, the rule as it stands there, and what takes its place.
    edits: list[tuple[str, list[str], list[str]]] = field(default_factory=list)
    suite: str = ""
    test: str = ""


def read() -> list[Case]:
    cases: list[Case] = []
    for line in (ROOT / "Tests/Abuse/rules.txt").read_text().splitlines():
        word, _, rest = line.partition(" ")
        if word.isdigit():
            cases.append(Case(int(word), rest))
        elif word == "in":
            cases[-1].edits.append((rest, [], []))
        elif word in ("-", "+"):
            _, rule, instead = cases[-1].edits[-1]
            (rule if word == "-" else instead).append(rest)
        elif word == "test":
            cases[-1].suite, _, cases[-1].test = rest.partition(" ")
    return cases


def take_out(cases: list[Case]) -> None:
    """Writes the copy. What has not changed keeps its time, so that little is built again."""
    texts: dict[str, str] = {"Sources/Wire/RuleSwitch.swift": SWITCH}
    for case in cases:
        for file, rule, instead in case.edits:
            text = texts.get(file) or (ROOT / file).read_text()
            if text.count("\n".join(rule)) != 1:
                sys.exit(f"castle: case {case.number}: {file} must contain this rule exactly once: {rule[0]}")
            if not re.search(r"^import Wire$", text, re.MULTILINE):
                text = re.sub(r"\n\n", "\n\nimport Wire\n\n", text, count=1)
            texts[file] = text.replace("\n".join(rule), "\n".join(instead))
    tracked = subprocess.run(
        ["git", "ls-files", "-co", "--exclude-standard", "Sources", "Tests", "web", "scripts",
         "Package.swift", "Package.resolved"],
        cwd=ROOT, check=True, capture_output=True, text=True).stdout.split("\n")
    files = {name for name in tracked if name and (ROOT / name).is_file()} | set(texts)
    for name in files:
        new = texts[name].encode() if name in texts else (ROOT / name).read_bytes()
        target = COPY / name
        if not target.is_file() or target.read_bytes() != new:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(new)
    for folder in ("Sources", "Tests", "web"):
        for path in (COPY / folder).rglob("*"):
            if path.is_file() and str(path.relative_to(COPY)) not in files:
                path.unlink()


@functools.cache
def run(suite: str, rule: int) -> tuple[int, str]:
    """What a suite ends with and says while a rule is taken out; 0: none is."""
    binary = next((COPY / ".build/unit/debug").glob("*PackageTests.xctest"))
    done = subprocess.run(
        [binary, "--testing-library", "swift-testing", "--filter", f"^{re.escape(suite)}/"], cwd=COPY,
        env={**os.environ, "CASTLE_RULE_OUT": str(rule)}, capture_output=True, text=True, errors="replace", check=False)
    return done.returncode, done.stdout + done.stderr


def fails(case: Case, rule: int) -> bool:
    """Whether the case's test fails while a rule is taken out; 0: none is."""
    code, said = run(case.suite, rule)
    if code < 0:  # it has found its state broken
        return True
    if "Test run with" not in said or "with 0 tests" in said:
        sys.exit(f"castle: case {case.number}: {case.suite} did not run:\n{said[-2000:]}")
    return any(case.test in line and re.search(r"recorded an issue|failed after", line) for line in said.splitlines())


def main() -> None:
    cases = read()
    wanted = [int(word) for word in sys.argv[1:]] or [case.number for case in cases]
    take_out(cases)
    if "CASTLE_RULES_BUILT" not in os.environ:
        targets = sorted({case.suite.partition(".")[0] for case in cases})
        if subprocess.run(["bash", COPY / "scripts/build.sh", "--debug", *targets], check=False).returncode != 0:
            sys.exit(1)
    missed = 0
    for case in (one for one in cases if one.number in wanted):
        outcome = "ALWAYS FAILS" if fails(case, 0) else "detected" if fails(case, case.number) else "NOT DETECTED"
        missed += outcome != "detected"
        print(f"{case.number:2} {outcome:14} {case.name}", flush=True)
    if missed:
        sys.exit(f"castle: the tests of {missed} rules do not detect their removal")
    print(f"The tests detected the removal of all {len(wanted)} rules")


if __name__ == "__main__":
    main()
