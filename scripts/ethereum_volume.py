"""Measures the Ethereum connector's CPU time and requests at main-chain volume, with 100,000 deposit addresses.

Run it with .venv/bin/python3 after make build. docs/internals/benchmarks.md describes the method.
"""
# mypy: allow-untyped-calls

import json
import os
import pathlib
import sys
import threading
import time
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Tests" / "Cluster"))

from castle import Cluster  # noqa: E402
from ethereum import Ethereum  # noqa: E402
from test_tls import crc32c  # noqa: E402

ADDRESSES, EPOCH, BLOCKS, BLOCK_SECONDS = 100_000, 32, 256, 12
BLOCKS_PER_DAY = 86_400 // BLOCK_SECONDS
CORE_SHARE_MAX = 0.2
# The wei that a collection has left on each address.
DUST = 1_000


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def issue_addresses(custody: Any) -> set[str]:
    """Lets the connector issue the addresses, stops it, and gives each a balance in the journal."""
    custody.connector.restart(address_stock=1_000)
    for _ in range(ADDRESSES // 1_000):
        custody.wait_round()
        custody.post("custody/addresses/retire", network="ETH", all=True)
    custody.connector.kill()
    issued = {one["address"].lower() for one in custody.listed("custody/addresses/list", "addresses")}
    issued -= {address.lower() for address in custody.addresses.values()}
    with custody.connector.journal.open("ab") as journal:
        for address in issued:
            balances = [{"asset": "ETH", "amount": str(DUST), "missing": "0"}]
            account = {"address": address, "nonce": 0, "contractDeposits": 0, "balances": balances}
            record = json.dumps({"type": "ethereum", "accounts": [account]}).encode()
            journal.write(b"%08x %s\n" % (crc32c(record), record))
    return issued


def measure(custody: Any) -> float:
    """Prints the figures, and returns the share of a core."""
    node, provider, connector = custody.node, custody.provider, custody.connector
    custody.fund("payer")
    accounts = [custody.account(f"holder{number}") for number in range(BLOCKS // 8)]
    issued = issue_addresses(custody)
    provider.lie = lambda method, params, result: (
        hex(DUST) if method == "eth_getBalance" and params[0] in issued else node.padded(method, params, result))
    started = time.monotonic()
    connector.start()
    connector.wait_health()
    print(f"start with {len(issued)} addresses: {time.monotonic() - started:.0f} s")
    node.finality, done = sys.maxsize, threading.Event()

    def add_block(_: str, params: list[object]) -> None:
        """Runs before each round, so that there is one round per block, as with the default settings."""
        if params != ["latest", False] or done.is_set():
            return
        number = node.head - first
        if number == BLOCKS:
            return done.set()
        if number % 8 == 0:
            custody.deposit(accounts[number // 8], 10)
            custody.withdraw("payer", 1)
        node.mine()
        if (number + 1) % EPOCH == 0:
            node.final = node.head - 2 * EPOCH

    node.mine(2 * EPOCH)
    first, before = node.head, cpu_seconds(connector.process.pid)
    provider.calls.clear()
    provider.fault = add_block
    if not done.wait(1_800):
        sys.exit(f"the connector has not read the blocks: {connector.log()[-2_000:]}")
    seconds, calls = (cpu_seconds(connector.process.pid) - before) / BLOCKS, provider.calls.copy()
    status = pathlib.Path(f"/proc/{connector.process.pid}/status").read_text()
    print(f"peak memory: {int(status.partition('VmHWM:')[2].split()[0]) // 1024} MiB")
    print(f"CPU time per block: {1_000 * seconds:.0f} ms, or {seconds / BLOCK_SECONDS:.1%} of a core")
    for method, count in [*calls.most_common(), ("requests per day", calls.total())]:
        print(f"{count * BLOCKS_PER_DAY // BLOCKS:8} {method}")
    node.finality = 3
    custody.settle()
    connector.wait_health()
    if any(custody.balance(name, "USDT") != custody.expected(name, "USDT") for name in custody.addresses):
        sys.exit("a balance differs from its deposits and withdrawals")
    return seconds / BLOCK_SECONDS


if __name__ == "__main__":
    with Cluster(nodes=1) as cluster, Ethereum(cluster) as running:
        if measure(running) > CORE_SHARE_MAX:
            sys.exit(f"the connector needs more than {CORE_SHARE_MAX:.0%} of a core")
