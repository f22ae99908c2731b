"""chain_operator: an operator who follows "Connector runbook" in the manual literally.

Not here: the events and the checks (test_chain_model).
"""

import collections
import json
import re
import shlex
from decimal import Decimal

from chain import ASSET, CONFIRMATIONS
from chain_node import NodeError, address_of
from test_exctl import exctl, ok

REFUND = "see 'Refund a withdrawal'"
# A booking by hand, or without an id the assignment of a listed payment. A debit has a negative amount.
# `subject` is a withdrawal's amount, an output or a transaction.
Booking = collections.namedtuple("Booking", "id account amount subject")


class Operator:
    """Settles findings. `wait` mines one block.

    `records` has what an operator can find out elsewhere: `owners` by address, `payers` by amount, and the `broadcast`
    transactions.
    """

    def __init__(self, custody, records, wait):
        self.custody, self.node, self.connector = custody, custody.node, custody.connector
        self.records, self.wait = records, wait
        # The bookings for each dismissed finding, and those that Castle has at present.
        self.notes, self.booked = {}, set()
        # The booking for each listed payment that the operator has explained, by its amount.
        self.debits = {}
        # The subjects of the findings for which no booking was possible.
        self.losses = set()
        self.is_emptied = False

    def recover(self, parts):
        """Follows "Back up and restore", once the backups of these parts are in place."""
        self.is_emptied = False
        if "wallet" in parts:
            self.node.call("keypoolrefill", 100, wallet="hot")
            self.node.call("rescanblockchain", wallet="hot")
            if "journal" in parts or "no journal" in parts:
                self.empty_hot_wallet()
        self.reconcile()

    def attend(self):
        """Settles the findings of the running connector, and the unassigned items."""
        self.assign_items()
        for name, text in self.custody.findings().items():
            if any(words in text for words in ("excustody reconcile", REFUND, "left the mempool")):
                self.connector.kill()
                self.is_emptied = False
                self.reconcile()
                if "exctl withdrawal release" in text:
                    exctl(self.custody.cluster, "withdrawal", "release", name.split(":")[1])
                return self.connector.start()
            if self.settle(name, text):
                exctl(self.custody.cluster, "connector", "dismiss", ASSET, name)

    def reconcile(self):
        words, tried = [], set()
        for _ in range(40):
            code, output = self.connector.run("reconcile", *words)
            self.assign_items()
            if code == 0:
                return self.resume()
            print(*re.findall(r"^(?:finding|LTC): .*", output, re.M), sep="\n")
            # A finding can end between two runs.
            if words and "there is no finding about" in output:
                words = []
                continue
            found = {name: text for text, name in re.findall(r"^finding: (.*)\n  id: (.*)$", output, re.M)}
            assert found, output
            if assignment := re.search(r"pass (--assign .*)", output):
                words = shlex.split(assignment[1])
                continue
            words = [word for name, text in found.items() if self.repair(name, text, tried)
                     for word in ("--accept", name)]
            if not words:
                self.wait()
        raise AssertionError(f"the manual's remedies do not end:\n{output}")

    def repair(self, name, text, tried):
        """Acts on a finding of reconcile. Returns whether to dismiss it."""
        kind, subject = name.split(":")[:2]
        if kind == "restore":
            listed = text.partition("dismissed findings ")[2].split(", ")
            for dismissed in [one for one in self.notes if one in listed]:
                self.repeat(dismissed)
            return True
        if name in self.notes:
            return self.repeat(name)
        if command := re.search(r"run: exctl (.*)", text):
            if not exctl(self.custody.cluster, *shlex.split(command[1]))[0]:
                return False
        elif "rescanblockchain" in text and name not in tried:
            tried.add(name)
            self.node.call("rescanblockchain", wallet="hot")
            return False
        elif REFUND in text:
            return self.refund(name, text)
        elif "an earlier version can still be mined" in text:
            if not set(self.custody.withdrawal(subject)["replaced"]) & set(self.node.call("getrawmempool")):
                self.empty_hot_wallet()
            return False
        # The outcome is checked against the blocks, so a shortfall with an unknown cause does not go unnoticed.
        return kind == "shortfall" or "dismiss this finding" in text or self.settle(name, text)

    def refund(self, name, text):
        """Follows "Refund a withdrawal", while the connector is stopped."""
        withdrawal = self.custody.withdrawal(name.split(":")[1])
        is_unknown = "has its current transaction" in text
        if not (self.is_emptied if is_unknown else all(map(self.is_displaced, self.versions(withdrawal["id"])))):
            if not self.is_emptied:
                self.empty_hot_wallet()
            return False
        if withdrawal["state"] != "confirmed":
            ok(self.custody.cluster, "withdrawal", "fail", withdrawal["id"])
            return False
        amount, account = re.search(r"credit (\S+) to account (\d+)", text).groups()
        return self.book(name, [
            Booking(f"refund-{withdrawal['id']}", account, Decimal(amount), Decimal(withdrawal["amount"]))])

    def settle(self, name, text):
        """Follows the table of findings. Returns whether to dismiss the finding."""
        kind, subject, *part = name.split(":")
        if name in self.notes:
            return self.repeat(name)
        if kind == "own-payment":
            if self.depth(subject) < CONFIRMATIONS:
                return False
            output = self.decoded(subject)["vout"][int(part[0])]
            owner = self.records.owners.get(address_of(output))
            if not owner or output["value"] not in self.records.payers:
                return self.book(name, [], loss=subject)
            # A restore may have lost the account.
            exctl(self.custody.cluster, "account", "create", owner)
            is_first = all(one.id != subject for bookings in self.notes.values() for one in bookings)
            key = subject if is_first else f"{subject[:32]}:{part[0]}"
            return self.book(name, [Booking(key, owner, output["value"], (subject, output["n"]))])
        if "no longer has the transaction" in text:
            return self.book(name, [], loss=subject)
        if kind == "unknown-payment":
            return self.debit_unknown(name, subject)
        if kind == "stale-fee":
            amount = Decimal(re.search(r"credit (\S+) to account 2", text)[1])
            booking = Booking(f"fee-{subject[:32]}", "2", amount, subject)
            return self.is_displaced(subject) and self.book(name, [booking])
        if kind in ("undebited", "late-payment", "never-paid"):
            payer, amount = next((one[0], key) for key, one in self.records.payers.items() if one[1] == subject)
            sign = 1 if kind == "never-paid" else -1
            booking = Booking(f"{kind}-{subject}", payer, sign * amount, amount)
            if kind == "undebited":
                is_listed = self.is_paid(subject) and "unassigned list" in text
                return is_listed and self.book(name, [booking._replace(id=None)])
            return self.book(name, [booking] if self.has_reversed_booking(booking) else [])
        return False

    def is_paid(self, name):
        """Returns whether a version of a withdrawal is confirmed. Rules them out if they are all lost."""
        versions = self.versions(name)
        depth = max(map(self.depth, versions))
        if depth <= 0 and not set(versions) & set(self.node.call("getrawmempool")):
            self.empty_hot_wallet()
        return depth >= CONFIRMATIONS

    def has_reversed_booking(self, reversal):
        """Returns whether Castle has the booking that one for late-payment or never-paid reverses."""
        others = [one.amount for one in self.booked if one.subject == reversal.subject and one.id != reversal.id]
        return sum(others) * reversal.amount < 0

    def debit_unknown(self, name, txid):
        if self.is_displaced(txid):
            return self.book(name, [], loss=txid)
        if self.depth(txid) < CONFIRMATIONS:
            if self.connector.process.poll() and self.depth(txid) <= 0 and txid not in self.node.call("getrawmempool"):
                self.empty_hot_wallet()
            return False
        known = {one["output"] for one in self.journal_payments(txid)}
        paid = [one for one in self.decoded(txid)["vout"] if one["n"] not in known]
        bookings = [
            Booking(f"{txid[:32]}:{one['n']}" if address_of(one) in self.records.owners else None,
                    self.records.payers[one["value"]][0], -one["value"], one["value"])
            for one in paid if one["value"] in self.records.payers]
        return self.book(name, bookings, loss=None if bookings else txid)

    def repeat(self, name):
        """Follows "Repeat bookings"."""
        states = {Decimal(one["amount"]): one["state"] for one in self.custody.listed("withdrawals")}
        fees = {one["txId"] for one in self.custody.listed("custody/fees")}

        def is_needed(booking):
            if name.startswith(("late-payment", "never-paid")):
                return self.has_reversed_booking(booking)
            state = states.get(booking.subject, "lost")
            if booking.amount < 0:
                return state in ("lost", "failed")
            return isinstance(booking.subject, tuple) or state == "confirmed" or booking.subject in fees

        return self.book(name, list(filter(is_needed, self.notes.get(name, []))))

    def book(self, name, bookings, loss=None):
        """Makes the bookings for a finding. Their ids make a repetition harmless."""
        self.notes[name] = bookings
        self.losses.add(loss)
        self.debits |= {one.amount: one for one in bookings if not one.id}
        self.assign_items()
        for one in [one for one in bookings if one.id]:
            code, _, error = exctl(
                self.custody.cluster, "deposit" if one.amount > 0 else "withdrawal", "create", one.account, ASSET,
                f"{abs(one.amount):f}", "--id", one.id)
            print("   ", one, error)
            if code == 0:
                self.booked.add(one)
            else:
                # Only a debit can fail, if the account lacks the funds.
                assert one.amount < 0, error
                self.losses.add(one.subject)
        return True

    def assign_items(self):
        """Assigns the deposits of known owners, and the explained payments for which Castle has no withdrawal."""
        items = self.custody.items()
        known = {-Decimal(one["amount"]) for one in self.custody.listed("withdrawals") if one["state"] != "failed"}
        for item in items:
            amount = Decimal(item["amount"])
            debit = None if amount in known else self.debits.get(amount)
            if account := self.records.owners.get(item["address"]) if amount > 0 else debit and debit.account:
                exctl(self.custody.cluster, "account", "create", account)
                code, _, error = exctl(self.custody.cluster, "unassigned", "assign", item["id"], "--account", account)
                print("   ", item, error)
                if debit and code == 0:
                    self.booked.add(debit)

    # -- the wallets

    def empty_hot_wallet(self):
        """Follows "Rule out lost transactions"."""
        for _ in range(10):
            output = self.connector.run("evacuate")[1]
            print(output)
            sweeps = re.findall(r"sweep \w+: signed (\w+)", output)
            for _ in range(12):
                if all(abs(self.depth(txid)) >= CONFIRMATIONS for txid in sweeps):
                    break
                self.wait()
            if "are sent to" in output and all(self.depth(txid) >= CONFIRMATIONS for txid in sweeps):
                self.is_emptied = True
                return
        raise AssertionError(f"the hot wallet cannot be emptied:\n{output}")

    def resume(self):
        """Lets the connector pay again, and refills the hot wallet."""
        if "Payments continue" not in self.connector.run("resume")[1]:
            return
        amount = min(60, int(self.node.call("getbalance", wallet="vault")) - 1)
        if unsigned := re.search(r"^cHNidP\S+", self.connector.run("refill", "prepare", amount, "--coins", 3)[1], re.M):
            signed = self.connector.folder / "psbt"
            signed.write_text(self.node.call("walletprocesspsbt", unsigned[0], wallet="vault")["psbt"])
            code, output = self.connector.run("refill", "send", signed)
            assert code == 0, output

    # -- looking transactions up

    def journal_records(self):
        records = (json.loads(line[9:]) for line in self.connector.journal.read_text().splitlines(True) if "\n" in line)
        return [one for one in records if one["type"] == "batch"]

    def journal_payments(self, txid):
        return [payment for one in self.journal_records() if one["txId"] == txid for payment in one["payments"]]

    def versions(self, name):
        return [one["txId"] for one in self.journal_records() if name in (paid["id"] for paid in one["payments"])]

    def entry(self, txid):
        for wallet in ("hot", "world", "vault"):
            try:
                return self.node.call("gettransaction", txid, wallet=wallet)
            except NodeError:
                continue
        known = self.records.broadcast | {one["txId"]: one["bytes"] for one in self.journal_records()}
        return {"confirmations": 0, "hex": known.get(txid)}

    def depth(self, txid):
        return self.entry(txid)["confirmations"]

    def decoded(self, txid):
        return self.node.call("decoderawtransaction", self.entry(txid)["hex"])

    def is_displaced(self, txid):
        """Returns whether a final transaction has spent a coin of this one, or of an unmined ancestor."""
        final = self.node.call("getblockcount") - CONFIRMATIONS + 1
        mined = list(self.node.mined_transactions(final))
        spenders = {(coin.get("txid"), coin.get("vout")): one["txid"] for one in mined for coin in one["vin"]}

        def check(own):
            if self.depth(own) > 0 or not self.entry(own)["hex"]:
                return False
            return any(spenders.get((coin["txid"], coin["vout"]), own) != own or check(coin["txid"])
                       for coin in self.decoded(own)["vin"] if "txid" in coin)

        return check(txid)
