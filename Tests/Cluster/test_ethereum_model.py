"""The restore model of test_chain_model on Ethereum: seeded events, faults and restores, and an operator who follows
the manual.

Each case first restores one combination of Castle and the journal, to independent moments, while payments and their
replacements are unmined. The mnemonic never changes, so there is no wallet to restore. In the end, no withdrawal was
paid twice, and every balance and reserve equals what the blocks show.

The seed fixes the events, but not their timing against the connector. CASTLE_CHAIN_SEEDS=4,5 selects seeds.
"""

import contextlib
import itertools
import os
import random
import re
import shlex
import time
from decimal import Decimal

import pytest
from castle import Cluster
from chain import IS_FULL
from ethereum import FEE, Ethereum
from ethereum_chain import FINALITY, GWEI, error, new_address
from test_exctl import exctl, ok

# isort: split
from evm_wallet import Rejected

COMBINATIONS = [["castle", "no journal"], ["castle", "journal"], ["castle"], ["journal"], ["no journal"]]
CHOSEN = os.environ.get("CASTLE_CHAIN_SEEDS")
SEEDS = [int(one) for one in CHOSEN.split(",")] if CHOSEN else range(10) if IS_FULL else [1]
STEPS = 120 if IS_FULL or CHOSEN else 40
EVENTS = {
    "deposit": 12, "pay_by_contract": 4, "withdraw": 12, "mine": 25, "mine_lost": 8, "reorganise": 6, "evict": 4,
    "change_fees": 5, "stall": 3, "lag": 3, "sign_up": 2, "steal": 1, "kill_connector": 3, "kill_castle": 1,
    "halt": 2, "attend": 4, "back_up": 3, "restore": 1}
FAULTS = [
    (429, b""), (502, b"<html>"), (200, b'{"result": null}'), (200, b'{"result": ['), error(-32005, "limit exceeded"),
    "drop"]


class Operator:
    """Settles findings. It knows the owner of each address, and the customer behind each payment."""

    def __init__(self, custody):
        # The debits by hand, and the payer of each listed payment that the operator has explained.
        self.custody, self.bookings, self.payers = custody, [], {}

    def attend(self):
        self.assign_items()
        for deposit in self.custody.held_while_closed():
            exctl(self.custody.cluster, "deposit", "release", deposit["id"])
        for name, text in self.custody.findings().items():
            if self.settle(name, text):
                exctl(self.custody.cluster, "connector", "dismiss", self.custody.network, name)

    def reconcile(self):
        words = []
        for _ in range(15):
            code, output = self.custody.connector.run("reconcile", *words)
            self.assign_items()
            if code == 0:
                return
            found = re.findall(r"^finding: (.*)\n  id: (.*)$", output, re.M)
            print(*found or [output[-500:]], sep="\n")
            words = " ".join(re.findall(r"pass (--assign .*)", output)).split() or [
                word for text, name in found if self.settle(name, text) for word in ("--accept", name)]
        raise AssertionError(f"the manual's remedies do not end:\n{output}")

    def settle(self, name, text):
        """Follows the tables of findings. Returns whether to dismiss the finding."""
        custody, (kind, subject, *_) = self.custody, name.split(":")
        if command := re.search(r"run: exctl (.*)", text):
            exctl(custody.cluster, *shlex.split(command[1]))
        elif kind == "restore":
            for booking in list(self.bookings):
                self.debit(*booking)
        elif kind == "unknown-payment":
            paid = custody.payments().get(subject)
            for request in [one for one in custody.withdrawals.values() if one[1:] == paid]:
                if request.address in custody.addresses.values():
                    self.debit(request.account, request.asset, str(request.amount), subject[2:])
                self.payers[subject] = request
            self.assign_items()
        # No deposit is returned here, so a payment that has a deposit's amount is a withdrawal to that customer.
        return kind in ("restore", "unknown-payment") or "has the amount of deposit" in text

    def assign_items(self):
        custody = self.custody
        owners = {address: account for account, address in custody.addresses.items()}
        known = {Decimal(one["amount"]) for one in custody.listed("withdrawals") if one["state"] != "failed"}
        for item in custody.items():
            amount, request = Decimal(item["amount"]), self.payers.get(item["txId"])
            account = owners[item["address"]] if amount > 0 else request and -amount not in known and request.account
            if account:
                # A restore may have lost the account.
                exctl(custody.cluster, "account", "create", account)
                exctl(custody.cluster, "unassigned", "assign", item["id"], "--account", account)

    def debit(self, *booking):
        account, asset, amount, key = booking
        ok(self.custody.cluster, "withdrawal", "create", account, asset, amount, "--id", key)
        if booking not in self.bookings:
            self.bookings.append(booking)


class Model:
    def __init__(self, custody, seed, folder):
        self.custody, self.node, self.connector = custody, custody.node, custody.connector
        self.random, self.dice, self.folder = random.Random(seed), random.Random(seed), folder
        self.operator, self.count = Operator(custody), itertools.count(1)
        self.accounts = [custody.fund(name) for name in ("anna", "bert")]
        self.backups, self.thefts = [], []
        custody.provider.fault, custody.provider.lie = self.fail, self.pad
        self.back_up()

    def fail(self, *_):
        fault = self.dice.random() < 0.03 and self.dice.choice(FAULTS)
        if fault == "drop":
            time.sleep(0.1)
            raise ConnectionResetError
        return fault

    def pad(self, method, params, result):
        """Gives every eighth block the size of a main chain's."""
        name = result["hash"] if isinstance(result, dict) else str(params[:1] and params[0])
        return self.node.padded(method, params, result) if name[-1] in "08" else result

    def run(self, steps):
        for name in self.random.choices(list(EVENTS), EVENTS.values(), k=steps):
            print(name)
            getattr(self, name)()
            time.sleep(self.random.choice([0, 0.03, 0.15]))

    def amount(self, *choices):
        """Returns an amount that identifies its transfer."""
        return Decimal(self.random.choice(choices)) + Decimal(next(self.count)) / 10**6

    # -- customers

    def sign_up(self):
        custody = self.custody
        custody.mine_until(lambda: custody.admin("GET", "custody/addresses/list?state=unused")["addresses"])
        custody.deposit(custody.account(f"holder{next(self.count)}"), self.amount(6))
        assert len(set(custody.addresses.values())) == len(custody.addresses), "an address was issued twice"

    def deposit(self):
        self.custody.deposit(
            self.random.choice(list(self.custody.addresses)), self.amount("0.01", 7),
            self.random.choice(["ETH", "USDT"]))

    def pay_by_contract(self):
        account, amount = self.random.choice(self.accounts), self.amount("0.01", 1)
        self.node.pay_by_contract(self.custody.addresses[account], int(amount * 10**18), 10**6)
        self.custody.expect(account, "ETH", amount)
        self.custody.expect(account, "USDT", 2)

    def withdraw(self):
        return [self.custody.withdraw(
            self.random.choice(self.accounts), self.amount("0.01", "0.1"), self.random.choice(["ETH", "USDT"]),
            self.random.choice([None, new_address().lower(), self.random.choice([*self.custody.addresses.values()])]),
        ) for _ in range(self.random.randint(1, 3))]

    def steal(self):
        with contextlib.suppress(Rejected):
            self.thefts.append(self.node.wallet(self.custody.key(1)).send(new_address(), 10**15))

    # -- the chain

    def mine(self):
        self.node.mine(self.random.choice([1, 1, 3]))

    def mine_lost(self):
        """Mines a block from all transactions that were ever broadcast, including evicted and replaced ones."""
        with self.node.lock:
            known = [*list(self.custody.provider.sent.values()), *self.node.pool.values()]
            self.node.mine(only=self.dice.sample(known, len(known)))

    def reorganise(self):
        with self.node.lock:
            depth = min(self.random.randint(1, 5), self.node.head - self.node.final)
            self.node.rewind(depth)
            self.node.mine(depth, only=[])
        self.mine_lost()

    def evict(self):
        self.node.evict()

    def change_fees(self):
        self.node.base_fee = self.random.choice([1, 1, 1, 5, 40, 300]) * GWEI + 7

    def stall(self):
        self.node.finality = self.random.choice([FINALITY, FINALITY, 10**6])

    def lag(self):
        self.custody.provider.lag = self.random.choice([0, 1, 4])

    # -- processes and operators

    def kill_connector(self):
        assert self.connector.process.poll() is None, self.connector.log()[-3000:]
        self.connector.restart()

    def kill_castle(self):
        self.custody.cluster.kill(0)
        self.custody.cluster.serve(0)

    def halt(self):
        self.custody.set_terms("USDT", withdrawals=self.random.random() < 0.5, deposits=self.random.random() < 0.5)

    def attend(self):
        self.operator.attend()

    def calm(self):
        self.node.base_fee, self.node.finality = GWEI, FINALITY
        self.custody.set_terms("USDT", withdrawals=True, deposits=True)

    def back_up(self):
        self.backups.append(self.folder / str(next(self.count)))
        self.custody.back_up(self.backups[-1])
        ok(self.custody.cluster, "backup", "journal", str(self.connector.journal), "--name", "eth", "--to",
           str(self.backups[-1]))

    def leave_unmined(self):
        self.connector.kill()
        names = self.withdraw()
        self.back_up()
        self.connector.start()
        self.sign_up()
        self.pay_by_contract()
        self.custody.in_pool(names[-1])
        self.custody.mine_blocks()
        self.custody.in_pool(self.withdraw()[-1])
        self.back_up()
        self.custody.in_pool(self.withdraw()[-1])
        self.custody.mine_blocks(only=[])

    def restore(self, parts=None):
        """Restores each part to a moment of its own, and then follows the manual."""
        moments = {part: self.random.choice(self.backups) for part in parts or self.random.choice(COMBINATIONS)}
        print("   ", moments)
        self.connector.kill()
        self.evict()
        if "castle" in moments:
            self.custody.restore(moments["castle"])
        if moments.keys() & {"journal", "no journal"}:
            self.connector.journal.unlink()
        if "journal" in moments:
            ok(self.custody.cluster, "backup", "restore-journal", str(self.connector.journal), "--name", "eth",
               "--from", str(moments["journal"]))
        self.calm()
        with self.custody.mining(self.mine_lost):
            self.operator.reconcile()
        self.connector.start()
        self.backups = []
        self.back_up()

    # -- the outcome

    def check(self):
        custody = self.custody
        self.calm()
        custody.provider.fault, custody.provider.lag = None, 0
        check_books(custody, self.operator, self.mine_lost, self.thefts)
        assert len(custody.withdrawals) > STEPS // 25


def check_books(custody, operator, mine=None, thefts=()):
    """Lets the operator settle all findings, and compares Castle with the blocks."""
    def is_settled():
        operator.attend()
        (mine or custody.node.mine)()
        custody.wait_round()
        is_waiting = custody.held_while_closed() or any(Decimal(one["amount"]) > 0 for one in custody.items())
        return custody.is_quiet() and not is_waiting and custody.connector.get("/health") == "ok\n"

    custody.mine_until(is_settled)
    custody.settle()
    paid = custody.payments()
    # A withdrawal that was lost or failed must be unpaid, or else the balances differ.
    custody.withdrawals = {name: one for name, one in custody.withdrawals.items() if one[1:] in paid.values()}
    custody.own_funds[custody.network] -= sum(paid[name][2] for name in thefts if name in paid)
    # The fee of a lost withdrawal is lost with it.
    confirmed = {one["txId"] for one in custody.listed("withdrawals") if one["state"] == "confirmed"}
    for request in [one for name, one in operator.payers.items() if name not in confirmed]:
        custody.expect(request.account, request.asset, FEE)
    custody.check(stolen=thefts)


@pytest.mark.parametrize("seed", SEEDS)
def test_the_books_agree_with_the_chain_after_any_restore(seed, tmp_path):
    with Cluster(nodes=1) as cluster, Ethereum(cluster, hot_max="ETH:25, USDT:2010") as custody:
        model = Model(custody, seed, tmp_path)
        model.leave_unmined()
        model.restore(COMBINATIONS[seed % len(COMBINATIONS)])
        model.run(STEPS)
        model.check()
