"""wallets: the pretended wallet of demo/wallet.py beside the clusters of the tests.

Not here: what has to hold (test_custody, test_opening).
"""

import importlib.util
import pathlib

from castle import ROOT, until

spec = importlib.util.spec_from_file_location("wallet", ROOT / "demo" / "wallet.py")
wallet = importlib.util.module_from_spec(spec)
spec.loader.exec_module(wallet)

Chain, Desk, Refused, Away = wallet.Chain, wallet.Desk, wallet.Refused, wallet.Away


class Wallet(wallet.Wallet):
    """Also serves the tests' networks, whose addresses look real."""

    def is_simulated(self, terms):
        return True


# Seconds between two blocks.
BLOCK = 0.05
OVER = ("confirmed", "rejected", "failed", "cancelled")


def connector(cluster, token, chain=None):
    """One that has this token; all of a cluster share a chain."""
    urls = [f"http://127.0.0.1:{port}" for port in cluster.admin_ports]
    return Wallet(Desk(urls, token), Chain(pathlib.Path(chain or cluster.folder / "chain"), pause=BLOCK))


def settle(cluster, one):
    """Lets a wallet work until nothing is on its way any more."""
    def is_done():
        one.turn()
        waiting = one.desk.ask("deposits")["deposits"]
        left = [item for item in one.desk.ask("withdrawals?limit=1000")["withdrawals"] if item["state"] not in OVER]
        return not waiting and not left

    until(60, lambda: f"something stays open: {one.desk.ask('withdrawals')}", is_done)
