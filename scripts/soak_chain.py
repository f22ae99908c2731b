"""Deposits and withdraws through excustody, on litecoind and the Ethereum test chain, during the soak test."""
# mypy: allow-untyped-calls

import contextlib
import itertools
import threading
from collections.abc import Callable
from typing import Any

from sustained import Record, url

# isort: split
from castle import Cluster, Refused
from chain import Custody
from ethereum import Ethereum

# The connector is killed once in this many blocks.
KILL_BLOCKS = 40


class ChainTraffic:
    """Makes one deposit and one withdrawal for each block. `attempt` records the failure of a block's work."""

    prefix = "holder"

    def __init__(
        self, cluster: Cluster, ca_file: str, block_seconds: float,
        attempt: Callable[[str], contextlib.AbstractContextManager[None]],
    ) -> None:
        urls = ",".join(url(cluster, port) for port in cluster.admin_ports)
        self.custody = self._connect(cluster, poll_milliseconds=1000, admin_urls=urls, admin_ca_file=ca_file)
        self.block_seconds, self.attempt = block_seconds, attempt
        self.kills = 0
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def _connect(self, cluster: Cluster, **settings: object) -> Any:
        return Custody(cluster, **settings)

    def __enter__(self) -> "ChainTraffic":
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.custody)
            self.accounts = [self.custody.account(f"{self.prefix}{number}") for number in range(3)]
            stack.pop_all()
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join()
        self.custody.__exit__()

    def _run(self) -> None:
        for block in itertools.count():
            if self._stop.wait(self.block_seconds):
                return
            with self.attempt("chain traffic"):
                self._transfer(self.accounts[block % len(self.accounts)])
            with self.attempt("chain connector"):
                self._supervise(must_kill=block % KILL_BLOCKS == KILL_BLOCKS // 2)

    def _transfer(self, account: str) -> None:
        self.custody.deposit(account, "0.1")
        self.custody.node.mine()
        try:
            self.custody.withdraw(account, "0.02")
        except Refused as refusal:
            # The account's first deposit may not be credited yet.
            if refusal.status != 409 or any(owner == account for owner, _ in self.custody.withdrawals):
                raise

    def _supervise(self, must_kill: bool) -> None:
        connector = self.custody.connector
        assert connector
        if (code := connector.process.poll()) is not None:
            connector.start()
            raise RuntimeError(f"excustody exited with {code}; see cluster/{connector.folder_name}/log")
        if must_kill:
            self.kills += 1
            connector.kill()
            connector.start()

    def check(self) -> Record:
        """Ends the traffic, checks that every deposit was credited once and every destination paid once, and stops."""
        self._stop.set()
        self._thread.join()
        custody = self.custody
        try:
            if len(custody.withdrawals) < max(1, len(custody.deposits) // 2):
                raise RuntimeError(
                    f"only {len(custody.withdrawals)} withdrawals were accepted for {len(custody.deposits)} deposits")
            custody.check(seconds=300)
        finally:
            # The connector's reports would change the state that the later checks compare.
            custody.__exit__()
        return {"deposits": len(custody.deposits), "withdrawals": len(custody.withdrawals), "kills": self.kills}


class EthereumTraffic(ChainTraffic):
    """Alternates between the coin and the token. They are new assets, because the load's funds are unbacked."""

    prefix = "etherholder"

    def _connect(self, cluster: Cluster, **settings: object) -> Any:
        return Ethereum(cluster, ("TETH", "TUSD"), **settings)

    def _transfer(self, account: str) -> None:
        asset = ("TETH", "TUSD")[self.custody.node.head % 2]
        self.custody.deposit(account, 6, asset)
        self.custody.node.mine()
        if self.custody.balance(account, asset):
            self.custody.withdraw(account, "0.02", asset)
