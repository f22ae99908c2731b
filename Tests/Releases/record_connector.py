"""Records an Ethereum connector's journal with its chain and a cluster of one node.

Run `python3 Tests/Releases/record_connector.py FOLDER`, with the programs in CASTLE_BUILD. The journal has the finding
`failed-transfer`, amounts beyond 64 bits, and two open payments. The cluster has the connector's lease.
"""

import contextlib
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from browser import Browser  # noqa: E402
from castle import BUILD, until  # noqa: E402
from ethereum_chain import derive, new_address  # noqa: E402
from record import configure, lay, pack  # noqa: E402
from release import HOUR, Release  # noqa: E402
from stored_chain import StoredConnector, StoredEthereum, lasting_findings, payee  # noqa: E402

# The smallest units in one token.
TOKEN = 10**6


def set_up(release: Release, node: StoredEthereum) -> StoredConnector:
    """Adds the network and the token, funds the connector's addresses, and configures it."""
    cluster, folder = release.cluster, release.folder
    cluster.ctl("asset", "add", "XUSD", "--scale", "2")
    for asset in ("ETH", "XUSD"):
        cluster.run(
            "connector", "setup", asset, "EVM", "--service", "eth-1", "--token-file", "eth.token", "confirmations=1",
            "addressFormat=eip55", "creditMax=1000000", "networkFeeMax=1")
    release.tokens["eth-1"] = (folder / "eth.token").read_text().strip()
    subprocess.run([BUILD / "excustody", "mnemonic", "generate", folder / "eth.words"], check=True, capture_output=True)
    hot, gas = (derive((folder / "eth.words").read_text().strip(), account).address for account in (1, 2))
    node.world.deploy("Token.vy")
    for address in (hot, gas):
        node.world.pay(None, address, 10**18)
    node.finalize()
    settings = {
        "chain": "ethereum", "asset": "ETH", "network": "EVM", "admin-token-file": "eth.token",
        "journal": "eth.journal", "chain-id": 1337, "start-block": 1, "mnemonic-file": "eth.words", "hot-address": hot,
        "cold-address": new_address(), "tokens": f"XUSD:{node.token}:6", "collect-min": "ETH:0.1, XUSD:5",
        "address-stock": 2, "poll-milliseconds": 100, "lease-seconds": HOUR}
    (folder / "eth.conf").write_text("".join(f"{name} = {value}\n" for name, value in settings.items()))
    return StoredConnector(release, node, "eth.conf")


def fill(release: Release, node: StoredEthereum, connector: StoredConnector) -> dict:
    """Runs the connector until its journal has everything, and returns what a later release must find."""
    def mine_until(check: Callable[[], object]) -> None:
        until(120, connector.log, lambda: check() or node.mine(), pause=0.5)

    def pay(name: str, amount: str, units: int) -> dict:
        release.admin("token", "POST", "withdrawals/request", {
            "id": name, "account": account, "asset": "XUSD", "amount": amount, "network": "EVM",
            "address": payee(name)})
        release.admin("token", "POST", "withdrawals/approve", {"id": name})
        sent = until(60, connector.log, lambda: [f"0x{tx.hash.hex()}" for tx in [*node.pool.values()]])
        until(60, connector.log, lambda: sent == [
            release.admin("token", "GET", f"withdrawals?id={name}")["withdrawals"][0]["txId"]])
        return {"isToken": True, "units": units, "txId": sent[0]}

    connector.start()
    until(60, connector.log, lambda: connector.metrics().get("addresses_unused"))
    invited = release.admin("token", "POST", "people", {"name": "anna@example.com", "account": "new"})
    account, browser = invited["account"], Browser(release.cluster)
    browser.accept(invited["link"])
    address = browser.send("GET", "deposits/address?asset=XUSD")["address"]

    node.world.pay(node.token, address, 300 * 10**9 * TOKEN)
    mine_until(lambda: node.world.balance(node.token, connector.settings["hot-address"]))
    # The endpoint underestimates the next collection, which therefore runs out of gas.
    node.provider.lie = lambda method, params, result: (
        hex(25_000) if method == "eth_estimateGas" and params[0]["from"] == address.lower() else result)
    node.world.pay(node.token, address, 1000 * TOKEN)
    mine_until(lambda: lasting_findings(release, "eth-1", "EVM"))
    node.provider.lie = None

    # The block with this deposit and the first payment is not final at the stop. The second is only in the pool.
    payments = {"eth-mined": pay("eth-mined", "100000000000.25", 100 * 10**9 * TOKEN + TOKEN // 4)}
    node.world.pay(node.token, address, 7 * TOKEN)
    node.mine()
    payments["eth-open"] = pay("eth-open", "12.5", 25 * TOKEN // 2)
    return {
        "account": account, "address": address, "head": node.blocks[-1].hash.hex(), "open": payments,
        "findings": lasting_findings(release, "eth-1", "EVM")}


def record(target: pathlib.Path) -> None:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="castle-")) / "data"
    folder.mkdir()
    lay(folder)
    for name in ("node1.conf", "eth.blocks"):
        (folder / name).touch()
    release = Release(target.name, {"keys": {}}, folder)
    node = StoredEthereum(folder / "eth.blocks")
    with release.cluster as cluster, node.provider:
        configure(cluster, release.nodes)
        cluster.variables = {"EXNODE_DRILL_SEGMENT_KIB": "128"}
        release.start()
        with contextlib.closing(set_up(release, node)) as connector:
            expected = {"version": cluster.ctl("status")[0]["version"], "ethereum": fill(release, node, connector)}
        cluster.stop()
    node.save(folder / "eth.blocks")
    shutil.rmtree(connector.folder)
    pack(folder, {**expected, "keys": {}, "tokens": release.tokens, "ended": int(time.time() * 1000)}, target)


if __name__ == "__main__":
    record(pathlib.Path(sys.argv[1]))
