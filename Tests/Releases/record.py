"""record: makes the folder of a release: `python3 Tests/Releases/record.py FOLDER`, with the programs in CASTLE_BUILD.

Nodes 1, 2 and 3 get some of everything, and node 4 takes the place of node 3. What they answer then is written down,
and their data directories are packed. Only keys, times and what follows from them differ between two runs.
"""

import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from fill import Filler  # noqa: E402
from stored import StoredCluster  # noqa: E402

FOUNDERS, LAST = [1, 2, 3], [1, 2, 4]
DAY = 86_400_000
SYMBOLS = {"BTC": ("0.00001", "0.001", "0.001"), "ETH": ("0.0001", "0.0005", "0.001"), "BNB": ("0.001", "0", "0.001")}
GENESIS = {
    "clusterId": "stored-data",
    "assets": [{"name": name, "scale": 6 if name == "USDT" else 8} for name in (*SYMBOLS, "USDT")],
    "discount": {"asset": "BNB", "factor": "0.75"},
    "symbols": [
        {"name": f"{base}USDT", "base": base, "quote": "USDT", "tickSize": "0.01", "stepSize": step,
         "minNotional": "5", "makerFee": maker, "takerFee": taker, "discount": True}
        for base, (step, maker, taker) in SYMBOLS.items()]}
OPERATOR = (
    ("asset", "list"), ("symbol", "list"), ("symbol", "show", "BTCUSDT"), ("symbol", "show", "ETHUSDT"),
    ("symbol", "show", "BNBUSDT"), ("symbol", "show", "BTCEUR"), ("account", "list"), ("account", "show", "maker"),
    ("account", "show", "taker"), ("account", "show", "desk"), ("account", "show", "idle"),
    ("account", "movements", "taker"), ("withdrawal", "list"), ("settings",))


def lay(folder: pathlib.Path) -> None:
    """The genesis and the secrets."""
    (folder / "genesis.json").write_text(json.dumps(GENESIS, indent=1))
    for name in ("admin.token", "cluster.secret"):
        path = folder / name
        path.write_text(hashlib.sha256(f"castle {name}".encode()).hexdigest() + "\n")
        path.chmod(0o600)


def configure(cluster: StoredCluster, nodes: list[int]) -> None:
    """The configuration file of each node; paths in them are relative to the folder."""
    for node in nodes:
        settings = {
            "id": node, "data-dir": f"node{node}", **cluster.addresses(node, nodes), "admin-token-file": "admin.token",
            "cluster-secret-file": "cluster.secret", "genesis": "genesis.json", "low-space-mib": 0}
        lines = [f"{name} = {value}\n" for name, value in settings.items()]
        (cluster.folder / f"node{node}.conf").write_text("".join(lines))


def questions(span: dict[str, int], ids: dict[str, int]) -> Iterator[tuple[str | None, str, dict]]:
    """What is asked before the stop and after every later start: who, path, parameters."""
    every = {"limit": 1000}
    yield None, "/api/v3/exchangeInfo", {}
    for symbol in ("BTCUSDT", "ETHUSDT", "BNBUSDT", "BTCEUR"):
        of = {"symbol": symbol}
        yield None, "/api/v3/depth", {**of, "limit": 100}
        yield None, "/api/v3/historicalTrades", {**of, "fromId": 1, **every}
        yield None, "/api/v3/aggTrades", {**of, "fromId": 1, **every}
        yield None, "/api/v3/ticker/price", of
        yield None, "/api/v3/klines", {**of, "interval": "1m", **span}
        yield None, "/api/v3/klines", {**of, "interval": "1d", **span, "startTime": span["startTime"] // DAY * DAY}
        for who in ("maker", "taker"):
            yield who, "/api/v3/allOrders", {**of, "orderId": 1, **every}
            yield who, "/api/v3/myTrades", {**of, "fromId": 1, **every}
        yield "taker", "/api/v3/account/commission", of
    for who in ("maker", "taker", "desk", "reader"):
        yield who, "/api/v3/account", {}
        yield who, "/api/v3/openOrders", {}
    yield "taker", "/api/v3/allOrderList", {"fromId": 1, **every}
    yield "taker", "/api/v3/openOrderList", {}
    yield "maker", "/api/v3/order/amendments", {"symbol": "BNBUSDT", "orderId": ids["maker-60"]}
    yield "taker", "/api/v3/myPreventedMatches", {"symbol": "BTCUSDT", "orderId": ids["prevented"]}
    for path in ("deposit/hisrec", "withdraw/history"):
        yield "taker", f"/sapi/v1/capital/{path}", span


def fill(cluster: StoredCluster) -> Filler:
    """Everything that is stored, with a snapshot on each founder before one is replaced."""
    filler = Filler(cluster)
    for step in (filler.accounts, filler.books, filler.waiting, filler.lists, filler.changes):
        step()
    for node in FOUNDERS:
        cluster.ctl("snapshot", "save", node=node)
    cluster.stop(3)
    cluster.join(4)
    configure(cluster, LAST)
    cluster.start(4, members=LAST)
    filler.replace(3, 4)
    filler.rest()
    return filler


def answers(cluster: StoredCluster, filler: Filler, began: int) -> dict:
    """What the cluster says of itself before it stops."""
    ids = {}
    for name, who, symbol in (("maker-60", "maker", "BNBUSDT"), ("prevented", "taker", "BTCUSDT")):
        ids[name] = filler.call("GET", "/api/v3/order", who, symbol=symbol, origClientOrderId=name)["orderId"]
    asked = questions({"startTime": began, "endTime": int(time.time() * 1000)}, ids)
    verified, status = cluster.ctl("verify"), cluster.ctl("status")
    return {
        "version": status[0]["version"], "level": status[0]["newestLevel"],
        "stateHash": {"index": verified["index"], "value": verified["hashes"][0]["stateHash"]},
        "keys": filler.keys,
        "operator": [{"exctl": list(words), "answer": cluster.ctl(*words)} for words in OPERATOR],
        "answers": [
            {"as": who, "path": path, "parameters": parameters, "answer": cluster.call("GET", path, who, **parameters)}
            for who, path, parameters in asked]}


def compact(value: object, indent: str = "") -> str:
    """Returns JSON with one line for each element of a long list, so that a recording is short but searchable."""
    def is_table(one: object) -> bool:
        if isinstance(one, dict):
            return any(map(is_table, one.values()))
        return isinstance(one, list) and len(one) > 1 and len(json.dumps(one)) > 2000

    inner = indent + " "
    if isinstance(value, list) and is_table(value):
        return "[\n" + ",\n".join(inner + compact(element, inner) for element in value) + f"\n{indent}]"
    if isinstance(value, dict) and (not indent or is_table(value)):
        lines = (f"{inner}{json.dumps(key, ensure_ascii=False)}: {compact(one, inner)}" for key, one in value.items())
        return "{\n" + ",\n".join(lines) + f"\n{indent}}}"
    return json.dumps(value, ensure_ascii=False)


def pack(folder: pathlib.Path, expected: dict, target: pathlib.Path) -> None:
    """Writes both files of a data set, and removes the directory that contains `folder`."""
    target.mkdir(parents=True, exist_ok=True)
    (target / "expected.json").write_text(compact(expected) + "\n", encoding="utf-8")
    # Diagnostic logs name the machine, and are not data.
    for path in (*folder.glob("*.log"), *folder.glob("node*/state*/LOG*")):
        path.unlink()
    subprocess.run(
        ["tar", "--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "-C", folder.parent, "-cJf",
         target.resolve() / "data.tar.xz", "data"], check=True, env={**os.environ, "XZ_OPT": "-9e"})
    shutil.rmtree(folder.parent)


def record(target: pathlib.Path) -> None:
    """Fills a cluster, writes down its answers, and packs it."""
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="castle-"))
    folder = scratch / "data"
    folder.mkdir()
    lay(folder)
    began = int(time.time() * 1000) // 60_000 * 60_000
    with StoredCluster(folder, FOUNDERS) as cluster:
        configure(cluster, FOUNDERS)
        cluster.start(*FOUNDERS)
        cluster.wait()
        expected = answers(cluster, fill(cluster), began)
        cluster.stop()
        expected["snapshot"] = cluster.ctl("snapshot", "status", "node1")[0]
    (folder / "node3.conf").unlink()
    shutil.rmtree(folder / "node3")
    pack(folder, expected, target)


if __name__ == "__main__":
    record(pathlib.Path(sys.argv[1]))
