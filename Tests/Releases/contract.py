"""contract: what the programs offer, one item a line, as scripts and dashboards of other people depend on it.

Run as a program, it rewrites contract.txt, and prints the lines that it removes.
This file probes the programs' flags and the basic admin routes; the contract_ files have the other probes.
Not here: routes and streams for customers (Tests/GatewayTests/Binance/ContractTests.swift), comparing (test_contract).
"""

import functools
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from castle import BUILD, Cluster, Unanswered, ended, exchange, free_ports, until  # noqa: E402
from contract_deploy import deployment_files, installation  # noqa: E402
from contract_library import library  # noqa: E402
from contract_lines import LIST, fields, keys, metrics, with_keys  # noqa: E402
from contract_settings import (  # noqa: E402
    NAMES, PATHS, connector_settings, environment_variables, error_keys, spellings)
from contract_stored import stored_auctions_and_transfers, stored_cluster  # noqa: E402
from contract_trading import trading_interfaces  # noqa: E402
from contract_users import user_routes  # noqa: E402
from restorable import Restorable  # noqa: E402

PROGRAMS = ("exnode", "exctl", "exbench", "excustody")

# Where each verb of a withdrawal leads to: after these others.
WITHDRAWALS = {
    "reject": (), "cancel": (), "approve": (), "sent": ("approve",), "fail": ("approve", "sent"),
    "confirm": ("approve", "sent")}

# Requests of the admin port that lead to every form of answer, in this order.
ADMIN = [
    ("POST", "assets", {"name": "QUOT", "scale": 6}),
    ("POST", "symbols", {
        "name": "BTCQUOT", "base": "BTC", "quote": "QUOT", "tickSize": "0.01", "stepSize": "0.0001"}),
    ("POST", "accounts", {"name": "anna", "permissions": ["trade", "withdraw"]}),
    ("POST", "accounts", {"name": "below", "parent": "anna", "limits": {"per10Seconds": 5, "perDay": 50}}),
    ("POST", "accounts/below/limits", {"per10Seconds": 7, "perDay": 70}),
    ("POST", "accounts/below/discount", {"used": True}),
    ("POST", "accounts/below/trade-group", {"group": 7}),
    ("POST", "keys", {"account": "below", "permissions": []}),
    ("POST", "deposits", {"account": "anna", "asset": "BTC", "amount": "9", "id": "in-1"}),
    ("POST", "deposits", {"account": "below", "asset": "BTC", "amount": "9", "id": "in-2"}),
    ("POST", "transfers", {"from": "anna", "to": "below", "asset": "BTC", "amount": "1", "id": "move-1"}),
    ("POST", "withdrawals", {"account": "anna", "asset": "BTC", "amount": "1", "id": "out-1"}),
    *(("POST", "withdrawals/request", {
        "account": "anna", "asset": "BTC", "amount": "1", "fee": "0.1", "network": "BTC", "address": "there",
        "id": verb}) for verb in WITHDRAWALS),
    *(("POST", f"withdrawals/{step}", {"id": verb, "note": "seen"})
      for verb, before in WITHDRAWALS.items() for step in (*before, verb)),
    ("POST", "assets/QUOT/limit", {"orderMax": "12.5"}),
    ("POST", "symbols/BTCQUOT/status", {"status": "BREAK"}),
    ("POST", "symbols/BTCQUOT/filters", {"minNotional": "7"}),
    ("POST", "symbols/BTCQUOT/self-trade", {"allowed": ["NONE", "EXPIRE_TAKER"], "standard": "NONE"}),
    ("POST", "symbols/BTCQUOT/commission", {"account": "anna", "standard": {"maker": "0.001", "taker": "0.001"}}),
    ("POST", "symbols/BTCQUOT/discount", {"offered": True}),
    ("POST", "discount", {"asset": "QUOT", "factor": "0.75"}),
    ("POST", "fee-tiers", {"asset": "QUOT", "tiers": [{"volume": "0", "maker": "-0.0001", "taker": "0.001"}]}),
    *(("POST", "fee-tiers", body) for body in (
        {"none": True},
        {"asset": "QUOT", "tiers": [{"volume": "0", "maker": "0", "taker": "0.001"}], "exceptSymbols": ["BTCUSDT"]},
        {"asset": "QUOT", "tiers": [{"volume": "0", "maker": "0", "taker": "0.001"}], "symbols": ["BTCQUOT"]})),
    ("GET", "fee-tiers", None), ("GET", "accounts/below/fee-tier", None),
    ("POST", "features", {"refused": ["icebergs"]}),
    ("POST", "limits", {"maxOrders": 50, "maxAlgoOrders": 5, "maxIcebergOrders": 5, "maxOrderLists": 5}),
    ("GET", "settings", None), ("GET", "assets", None), ("GET", "symbols", None), ("GET", "symbols/BTCQUOT", None),
    ("GET", "accounts", None), ("GET", "accounts/below", None), ("GET", "accounts/below/transfers", None),
    ("GET", "withdrawals", None), ("POST", "verify", {}), ("GET", "members", None), ("GET", "status", None),
    ("POST", "snapshots", {}), ("POST", "members/add", {"id": 9}), ("POST", "members/promote", {"id": 9}),
    ("POST", "members/replace", {"id": 1, "with": 9}), ("POST", "members/remove", {"id": 9}),
    ("POST", "leader/transfer", {}),
]


def unnamed(path: str) -> str | None:
    """The verb that is meant where none is named, as the help has it."""
    program, *words = path.split()
    told = subprocess.run([str(BUILD / program), *words, "--help"], capture_output=True, text=True, check=True).stdout
    found = re.search(r"^  (\S+) \(default\)", told, re.M)
    return found[1] if found else None


def verbs(command: dict, path: str) -> Iterator[str]:
    """A command, its names, and the same of those below it."""
    yield path
    for argument in command.get("arguments", []):
        for name in argument.get("names", []):
            dashes = "--" if name["kind"] == "long" else "-"
            yield f"{path} {dashes}{name['name']}"
    default = unnamed(path) if command.get("subcommands") else None
    for below in command.get("subcommands") or []:
        for name in (below["commandName"], *(below.get("aliases") or [])):
            yield from verbs(below, f"{path} {name}")
        if below["commandName"] == default:
            yield from verbs(below, path)


def is_ready(admin_port: int) -> bool:
    try:
        return exchange(admin_port, "GET", "/health/ready")[0] == 200
    except Unanswered:
        return False


def variables(flags: list[str]) -> Iterator[str]:
    """The environment variables that exnode reads: it complains of what stands in them."""
    nonsense = "/dev/null/?"
    with tempfile.TemporaryDirectory() as folder:
        token = pathlib.Path(folder) / "token"
        token.write_text("x" * 32)
        token.chmod(0o600)
        ports = free_ports(3)
        client, peer, admin = (f"127.0.0.1:{port}" for port in ports)
        enough = {
            "--id": "1", "--peers": f"1={peer}", "--admin-token-file": str(token),
            "--client-listen": client, "--peer-listen": peer, "--admin-listen": admin}
        for flag in flags:
            name = "EXNODE_" + flag.removeprefix("--").replace("-", "_").upper()
            # A node that has started ignores its genesis afterwards.
            enough["--data-dir"] = f"{folder}/{name}"
            given = [word for pair in enough.items() if pair[0] != flag for word in pair]
            with subprocess.Popen(
                    [str(BUILD / "exnode"), *given], env={name: nonsense}, stdout=subprocess.DEVNULL,
                    stderr=subprocess.PIPE, text=True) as node:
                try:
                    until(60, f"with {name}, exnode neither exits nor gets ready",
                          lambda: node.poll() is not None or is_ready(ports[2]))
                    has_failed = bool(node.returncode)
                finally:
                    node.kill()
                # An error about a URL does not quote the value, which may hold a password.
                complaint = node.communicate()[1]
                has_objected = has_failed or "part of the branding is ignored" in complaint
                if has_objected and any(text in complaint for text in (nonsense, f"{name}: ", f"{name} needs ")):
                    yield f"exnode {flag} {name}"


def programs() -> Iterator[str]:
    """Verbs, flags and variables."""
    for program in PROGRAMS:
        dump = subprocess.run(
            [str(BUILD / program), "--experimental-dump-help"], capture_output=True, text=True, check=True).stdout
        yield from verbs(json.loads(dump)["command"], program)
        if program == "exnode":
            names = re.findall(r'"kind" : "long",\s+"name" : "([^"]+)"', dump)
            yield from variables([f"--{name}" for name in sorted(set(names) - {"help", "version", *NAMES, *PATHS})])


def ask(cluster: Cluster, method: str, path: str, body: object) -> tuple[int, object]:
    """The answer of the node that can give one: some questions only the leader answers."""
    raw = b"" if body is None else json.dumps(body).encode()
    end = time.time() + 30
    while True:
        for port in cluster.admin_ports:
            headers = {"Authorization": f"Bearer {cluster.token}"}
            status, _, answer = exchange(port, method, f"/admin/v1/{path}", raw, headers)
            if status != 503 or time.time() > end:
                return status, answer


def served(cluster: Cluster) -> Iterator[str]:
    """The metrics, and what the admin port answers."""
    for path in ("/metrics", "/health/live", "/health/ready"):
        if exchange(cluster.admin_ports[0], "GET", path)[0] != 404:
            yield f"admin GET {path}"
    cluster.leader()
    until(60, "no node has counted the withdrawals", lambda: any(
        name.startswith("castle_withdrawals_open") for node in range(3) for name in cluster.metrics(node)))
    yield from metrics(name for node in range(3) for name in cluster.metrics(node))
    newest = cluster.told(0)["newestLevel"]
    for method, path, body in [("POST", "behaviour", {"level": newest}), *ADMIN]:
        status, answer = ask(cluster, method, path, body)
        # The nodes compare their states after they were told to, and their status tells it then.
        end = time.time() + 30
        while path == "status" and not answer["agreement"] and time.time() < end:
            status, answer = ask(cluster, method, path, body)
        if status == 405 or "no such path" in str(answer):
            continue
        yield f"admin {method} {path}"
        if status < 300:
            yield from fields(f"admin {method} {path}", body)
        for key in keys(answer):
            yield f"admin {method} {path}: {key}" if status < 300 else f"admin refusal: {key}"


def new_cluster() -> set[str]:
    with Cluster() as cluster:
        return set(served(cluster))


def restored_cluster() -> Iterator[str]:
    with Restorable() as cluster:
        cluster.post("networks", asset="BTC", network="BTC")
        cluster.save()
        cluster.lose_everything_later("restore", "--closed")
        for method, path, body in (
                ("GET", "restore", None), ("POST", "restore/confirm", {"step": "network", "network": "BTC"}),
                ("POST", "restore/confirm", {"step": "access", "note": "x"}), ("POST", "restore/open", {"note": "x"})):
            route = f"admin {method} {path}"
            yield from with_keys(route, cluster.admin(method, f"/admin/v1/{path}", body)) | fields(route, body)


# Each probe with the kinds of lines that it yields. The kind of a line is its first word.
PROBES = {
    programs: PROGRAMS,
    environment_variables: ("exnode", "variable", "metric"),
    connector_settings: ("setting",),
    spellings: ("setting",),
    error_keys: ("error",),
    library: ("library",),
    new_cluster: ("admin", "metric"),
    restored_cluster: ("admin",),
    user_routes: ("admin", "page", "screening", "output", "service", "metric"),
    stored_cluster: ("admin", "page", "metric", "event", "output"),
    stored_auctions_and_transfers: ("admin", "page", "metric", "event", "output", "response"),
    trading_interfaces: ("fix", "message", "response"),
    deployment_files: ("alert", "terraform", "kustomize", "path", "variable"),
    installation: ("installed",)}
KINDS = sorted({kind for kinds in PROBES.values() for kind in kinds})


def kind_of(line: str) -> str:
    return line.partition(" ")[0]


@functools.cache
def probed(probe: Callable[[], Iterable[str]]) -> set[str]:
    """Runs a probe once, and removes the folders of its clusters."""
    lines = set(probe())
    while ended:
        shutil.rmtree(ended.pop())
    return lines


def offered(kind: str) -> set[str]:
    """Returns the lines of one kind that today's programs offer."""
    return {line for probe, kinds in PROBES.items() if kind in kinds for line in probed(probe) if kind_of(line) == kind}


def assert_still_offered(kind: str) -> None:
    listed = {line for line in LIST.read_text().splitlines() if kind_of(line) == kind}
    gone = sorted(listed - offered(kind))
    assert listed and not gone, (
        f"{LIST.name} lists names that are missing. A name may go only if CHANGELOG.md gives the upgrade step."
        " Restore these names, or write that step and run scripts/contract.sh:\n" + "\n".join(gone))


def rewrite() -> None:
    """Replaces the lines of the kinds that the probes cover."""
    old = set(LIST.read_text().splitlines())
    new = {line for line in old if kind_of(line) not in KINDS}.union(*map(offered, KINDS))
    LIST.write_text("".join(f"{line}\n" for line in sorted(new)))
    print(f"{LIST.name}: added {len(new - old)} lines, and removed {len(old - new)}")
    if old - new:
        print("Give the upgrade step for these names in CHANGELOG.md:", *sorted(old - new), sep="\n")


if __name__ == "__main__":
    rewrite()
