#!/usr/bin/env python3
"""A simulated wallet and custody connector for the demo (make run) and the tests. No real money moves.

CHAIN is a file that simulates a blockchain, with one transaction per line. A transaction counts once it is on disk.
The connector keeps the payments that it has signed in CHAIN.journal.

    wallet.py CHAIN run                        send withdrawals and report deposits until stopped
    wallet.py CHAIN deposit BTC 0.5 ADDRESS    send 0.5 BTC to a deposit address of the exchange
    wallet.py CHAIN address BTC                print an address on a network of the demo, to withdraw to
    wallet.py CHAIN drop TX                    remove a transaction from the chain

`run` connects to the nodes in CASTLE_ADMIN_URLS. CASTLE_ADMIN_TOKEN_FILE must name a file with the token of a service
that has the custody role. Only the Python standard library is required.
"""

from __future__ import annotations

import argparse
import http.client
import json
import os
import pathlib
import secrets
import sys
import time
import urllib.parse
from decimal import Decimal
from typing import Any

Transaction = dict[str, Any]


def new_address(network: str) -> str:
    """Returns a random address with a bech32 checksum (BIP 173), whose prefix no real chain uses."""
    prefix = f"{network.lower()}-demo"
    values = [0] + [secrets.randbelow(32) for _ in range(32)]
    check = 1
    for value in [ord(c) >> 5 for c in prefix] + [0] + [ord(c) & 31 for c in prefix] + values + [0] * 6:
        top, check = check >> 25, (check & 0x1FFFFFF) << 5 ^ value
        for bit, generator in enumerate((0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)):
            check ^= generator * (top >> bit & 1)
    values += [(check ^ 1) >> shift & 31 for shift in range(25, -1, -5)]
    return prefix + "1" + "".join("qpzry9x8gf2tvdw0s3jn54khce6mua7l"[value] for value in values)


class Refused(Exception):
    """The exchange says no: asking again changes nothing."""

    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


class Away(Exception):
    """No node answers, or none knows what became of the request."""


class Desk:
    """The admin ports of the exchange, asked in turn. All that a connector asks may be asked twice."""

    def __init__(self, urls: list[str], token: str, timeout: float = 15) -> None:
        self.urls, self.token, self.timeout = urls, token, timeout

    def ask(self, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        """What the first node answers that can; a body makes it a change."""
        reason = ""
        for url in self.urls:
            try:
                status, answer = self._ask(url, path, body)
            except (OSError, http.client.HTTPException, ValueError) as error:
                reason = f"{url}: {error}"
                continue
            if status < 300:
                return answer
            reason = str(answer.get("error"))
            if status < 500:
                raise Refused(status, reason)
        raise Away(reason)

    def _ask(self, url: str, path: str, body: dict[str, Any] | None) -> tuple[int, dict[str, Any]]:
        place = urllib.parse.urlsplit(url)
        kind = http.client.HTTPSConnection if place.scheme == "https" else http.client.HTTPConnection
        connection = kind(place.netloc, timeout=self.timeout)
        try:
            connection.request(
                "GET" if body is None else "POST", f"/admin/v1/{path}", None if body is None else json.dumps(body),
                {"Authorization": f"Bearer {self.token}"})
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        finally:
            connection.close()


class Chain:
    """The pretended chain. A block comes every `pause` seconds."""

    def __init__(self, file: pathlib.Path, pause: float = 2) -> None:
        self.file, self.pause = file, pause

    def transactions(self) -> list[Transaction]:
        """All that happened. `gone`: the chain forgot it; `told`: there is nothing more to say of it."""
        lines = self.file.read_text().splitlines() if self.file.exists() else []
        found: dict[str, Transaction] = {}
        for line in map(json.loads, lines):
            if "marks" in line:
                found[line["marks"]].update(gone=line["gone"], told=line["told"])
            else:
                found[line["txId"]] = line
        return list(found.values())

    def mark(self, transaction: Transaction, gone: bool, told: bool) -> None:
        self.add(marks=transaction["txId"], gone=gone, told=told)

    def add(self, **line: Any) -> Transaction:
        """On the disk when it returns."""
        line = {"txId": secrets.token_hex(32), "time": time.time(), **line}
        with open(self.file, "a") as file:
            file.write(json.dumps(line) + "\n")
            file.flush()
            os.fsync(file.fileno())
        return line

    def find(self, txid: str) -> Transaction | None:
        return next((one for one in self.transactions() if one["txId"] == txid), None)

    def broadcast(self, signed: Transaction) -> None:
        """Adds a signed transaction. Like a real chain, this one ignores a transaction that it already has."""
        if not self.find(signed["txId"]):
            self.add(**{**signed, "time": time.time()})

    def confirmations(self, transaction: Transaction) -> int:
        """How many blocks came since, its own included."""
        return 1 + int((time.time() - transaction["time"]) / self.pause)


class Wallet:
    """The connector between exchange and chain. It may die at any moment: the next one goes on."""

    CONFIRMATIONS = 2
    STOCK = 20
    # Seconds after which an unchanged balance is reported again, so that the report does not go stale.
    REFRESH = 300

    def __init__(self, desk: Desk, chain: Chain) -> None:
        self.desk, self.chain = desk, chain
        # The journal has the same format as the chain.
        self.journal = Chain(chain.file.with_name(f"{chain.file.name}.journal"))
        self.told: dict[str, str] = {}
        self.confirming: set[str] = set()
        self.refreshed = time.monotonic()

    def turn(self) -> None:
        """Everything that there is to do now."""
        terms = self.desk.ask("networks")["networks"]
        real = {one["network"] for one in terms if not self.is_simulated(one)}
        for payment in self.desk.ask("custody/withdrawals")["withdrawals"]:
            if payment["network"] in real:
                continue
            try:
                self.pay(payment)
            except Refused as refusal:  # another connector was first, or people have decided otherwise
                print(f"skipped withdrawal {payment['id']}: {refusal}", flush=True)
        for transaction in self.chain.transactions():
            if "address" in transaction and "label" not in transaction and not transaction.get("told"):
                if transaction["network"] not in real:
                    self.tell(transaction)
        self.fill_stock([one for one in terms if one["network"] not in real])
        self.tell_holdings({one["asset"] for one in terms if one["network"] in real})

    def is_simulated(self, terms: dict[str, Any]) -> bool:
        """Returns whether the network accepts only this wallet's addresses. On any other, real funds are at stake."""
        return bool(terms["addressFormat"] == f"segwit:{terms['network'].lower()}-demo")

    def pay(self, payment: dict[str, Any]) -> None:
        """Claims, journals, reports, broadcasts and confirms a payment, in that order (connector-api.md)."""
        if payment["state"] == "approved":
            # An asset that this wallet has never held belongs to another connector.
            if not any(one["asset"] == payment["asset"] for one in self.chain.transactions()):
                return
            payment = self.desk.ask("withdrawals/claim", {"id": payment["id"]})
        mined = self.chain.find(payment["txId"]) if payment["state"] == "sent" else None
        if mined:
            if self.chain.confirmations(mined) >= self.CONFIRMATIONS:
                self.desk.ask("withdrawals/confirm", {"id": payment["id"]})
            return
        signed = next((one for one in self.journal.transactions() if one["label"] == payment["id"]), None)
        if not signed and payment["state"] == "sending":
            signed = self.journal.add(
                label=payment["id"], network=payment["network"], address=payment["address"], tag=payment["tag"],
                asset=payment["asset"], amount=payment["send"])
        if signed:
            # This raises if an operator has released or failed the withdrawal, so nothing is broadcast then.
            self.desk.ask("withdrawals/sent", {"id": payment["id"], "txId": signed["txId"]})
            self.chain.broadcast(signed)
            print(f"sent {payment['send']} {payment['asset']} to {payment['address']}", flush=True)

    def tell(self, transaction: Transaction) -> None:
        """Reports a deposit until the exchange has credited it, or wants none of it."""
        txid, is_gone = transaction["txId"], transaction.get("gone", False)
        report = {key: transaction[key] for key in ("network", "txId", "address", "tag", "asset", "amount")}
        seen = {"gone": True} if is_gone else {"confirmations": self.chain.confirmations(transaction)}
        self.confirming.discard(txid)
        try:
            answer = self.desk.ask("custody/deposits", {**report, **seen})
            state = answer["state"]
            if state == "pending" and answer["confirmations"] < answer["needed"]:
                self.confirming.add(txid)
        except Refused as refusal:
            state = "rejected"
            print(f"cannot report deposit {txid}: {refusal}", flush=True)
        if state != self.told.get(txid):
            print(f"{state}: {transaction['amount']} {transaction['asset']} at {transaction['address']}", flush=True)
        self.told[txid] = state
        if state != "pending":
            self.chain.mark(transaction, gone=is_gone, told=True)

    def fill_stock(self, terms: list[dict[str, Any]]) -> None:
        """Makes addresses that customers can deposit to. Nobody takes them for real ones."""
        stock = {one["network"]: one["unused"] for one in self.desk.ask("custody/addresses")["stock"]}
        names = {one["network"] for one in terms if one["deposits"] and not one["sharedAddress"]}
        for name in sorted(names):
            missing = self.STOCK - stock.get(name, 0)
            if missing > self.STOCK / 2:
                addresses = [new_address(name) for _ in range(missing)]
                self.desk.ask("custody/addresses", {"network": name, "addresses": addresses})

    def tell_holdings(self, real_assets: set[str]) -> None:
        """What came in less what went out, by asset. A deposit that still awaits confirmations does not count."""
        held: dict[str, Decimal] = {}
        for one in self.chain.transactions():
            if not one.get("gone") and one["txId"] not in self.confirming and one["asset"] not in real_assets:
                amount = Decimal(one["amount"])
                held[one["asset"]] = held.get(one["asset"], Decimal(0)) + (-amount if "label" in one else amount)
        is_due = time.monotonic() - self.refreshed > self.REFRESH
        for asset, amount in sorted(held.items()):
            # What was booked by hand never came over the chain.
            text = f"{max(amount, Decimal(0)):f}"
            if is_due or self.told.get(asset) != text:
                self.desk.ask("custody/holdings", {"asset": asset, "amount": text})
                self.told[asset] = text
                self.refreshed = time.monotonic() if is_due else self.refreshed


def run(chain: Chain) -> None:
    """Turn after turn; a node that is away, or a busy one, is nothing to die of."""
    token = pathlib.Path(os.environ["CASTLE_ADMIN_TOKEN_FILE"]).read_text().strip()
    wallet = Wallet(Desk(os.environ["CASTLE_ADMIN_URLS"].split(","), token), chain)
    while True:
        try:
            wallet.turn()
        except (Away, Refused) as trouble:
            print(f"will retry: {trouble}", flush=True)
        time.sleep(1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("chain", type=pathlib.Path)
    verbs = parser.add_subparsers(dest="verb", required=True)
    verbs.add_parser("run")
    deposit = verbs.add_parser("deposit")
    deposit.add_argument("asset", type=str.upper)
    deposit.add_argument("amount", type=Decimal)
    deposit.add_argument("address")
    deposit.add_argument("--network", help="default: the address prefix before the first '-'", type=str.upper)
    deposit.add_argument("--tag", default="")
    verbs.add_parser("address").add_argument("network")
    drop = verbs.add_parser("drop")
    drop.add_argument("tx")
    given = parser.parse_args()
    chain = Chain(given.chain)
    if given.verb == "run":
        run(chain)
    elif given.verb == "address":
        print(new_address(given.network))
    elif given.verb == "drop":
        known = next((one for one in chain.transactions() if one["txId"] == given.tx), None)
        if known is None:
            sys.exit(f"transaction {given.tx} is not in {given.chain}")
        chain.mark(known, gone=True, told=False)
    else:
        if not given.amount > 0:
            sys.exit(f"the amount must be greater than 0, got {given.amount}")
        network = given.network or given.address.partition("-")[0].upper()
        sent = chain.add(
            network=network, address=given.address, tag=given.tag, asset=given.asset, amount=str(given.amount))
        print(sent["txId"])


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        pass
