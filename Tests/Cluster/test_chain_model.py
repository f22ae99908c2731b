"""A seeded mixture of chain events, kills and restores. Afterwards, nothing was paid or credited twice, and every
difference between the blocks and Castle has a finding or a reversal that names it.

The seed fixes the events, but not their timing against the connector. CASTLE_CHAIN_SEEDS=4,5 selects seeds.
"""

import collections
import contextlib
import os
import random
import re
import shlex
import shutil
import time
from decimal import Decimal

import pytest
from castle import Cluster, Refused, until
from chain import ASSET, IS_FULL, Custody
from chain_node import IS_LITECOIN, NodeError, address_of
from test_chain_faults import witness_address
from test_exctl import exctl

SEEDS = [int(seed) for seed in os.environ.get("CASTLE_CHAIN_SEEDS", "1,2,3,4" if IS_FULL else "1").split(",")]
STEPS = 150 if IS_FULL else 50
PASSPHRASE = "passphrase"


class Model:
    """Applies the events. Each amount is unique, so that an output shows which deposit or withdrawal it pays."""

    def __init__(self, custody, seed, folder):
        self.custody, self.node, self.connector = custody, custody.node, custody.connector
        self.random, self.folder = random.Random(seed), folder
        self.count, self.recent, self.requested, self.stolen = 0, [], {}, []
        # The findings that the operator has dismissed during a reconciliation.
        self.dismissed = []
        self.node.allow_replacements()
        self.node.call("encryptwallet", PASSPHRASE, wallet="hot")
        self.unlock()
        self.connector.restart(bump_after_blocks=1, hot_min=1, hot_target=60, hot_max=80, coins_max=6)
        self.accounts = [custody.fund(f"holder{number}", 10, 10) for number in range(4)]
        self.unused = custody.admin("GET", "custody/addresses/list?state=unused")["addresses"][0]["address"]
        custody.post("custody/addresses/retire", network=ASSET, addresses=[self.unused])
        # No reorganisation reaches the first deposits.
        self.backups, self.fixed_height = 0, len(self.node.blocks)
        self.back_up()

    def run(self, steps):
        events = {
            self.deposit: 12, self.withdraw: 16, self.mine: 18, self.mine_empty: 8, self.reorganise: 6,
            self.hold_and_bump: 2, self.pay_from_mweb: 2 * IS_LITECOIN, self.steal: 1, self.pay_nobody: 1,
            self.kill_connector: 6, self.kill_node: 2, self.evict: 2, self.lock: 2, self.unlock: 6, self.halt: 1,
            self.reopen: 6, self.back_up: 3, self.restore: 4}
        for step in range(steps):
            event, = self.random.choices(list(events), list(events.values()))
            print(step, event.__name__, flush=True)
            # The wallets reject a payment whose coins are gone, and Castle rejects the requests of locked customers.
            with contextlib.suppress(NodeError, Refused):
                event()
            time.sleep(self.random.choice([0, 0.05, 0.3]))

    def amount(self, whole):
        self.count += 1
        return Decimal(whole) + Decimal(self.count) / 10**6

    def customer_address(self):
        return self.custody.addresses[self.random.choice(self.accounts)]

    # -- the chain

    def deposit(self):
        txid = self.node.pay(self.customer_address(), self.amount(self.random.choice(["0.1", "3", "15"])))
        self.recent.append(self.node.double_spend(txid))
        return txid

    def pay_from_mweb(self):
        self.node.call("sendtoaddress", self.customer_address(), self.amount(1), wallet="private")

    def pay_nobody(self):
        self.node.pay(self.unused, self.amount(1))

    def steal(self):
        self.stolen.append(self.amount("0.5"))
        self.node.call("sendtoaddress", self.node.address(), self.stolen[-1], wallet="hot")

    def hold_and_bump(self):
        txid = self.deposit()
        time.sleep(0.5)
        for one in self.custody.listed("custody/deposits"):
            if one["txId"] == txid:
                self.custody.post("deposits/hold", id=one["id"])
                self.node.call("bumpfee", txid, wallet="world")

    def withdraw(self):
        for _ in range(self.random.randint(1, 5)):
            own = self.node.address()
            address = self.random.choice([
                own, own, own, own.upper(), self.customer_address(), witness_address(own.partition("1")[0], 9)])
            amount = self.amount(self.random.choice(["0.01", "0.4"]))
            self.requested[amount] = self.custody.withdraw(self.random.choice(self.accounts), amount, address)

    def mine(self):
        self.node.mine(self.random.choice([1, 1, 2]))

    def mine_empty(self):
        self.node.mine(only=[])

    def reorganise(self):
        """The new branch may have a double spend of a deposit, or an earlier version of a payment."""
        depth = min(self.random.randint(1, 4), len(self.node.blocks) - self.fixed_height)
        if depth < 1:
            return
        entries = self.node.call("listtransactions", "*", 30, wallet="hot")
        replaced = sorted({one["txid"] for one in entries if one["category"] == "send" and one["walletconflicts"]})
        choices = self.recent[-3:] + [self.node.bytes_of(txid, "hot") for txid in replaced]
        self.random.shuffle(choices)
        height = len(self.node.blocks) - depth
        self.node.call("invalidateblock", self.node.call("getblockhash", height + 1))
        del self.node.blocks[height:]
        self.node.mine(depth + 1, [one for one in choices if self.can_be_mined(one)][:1])

    def can_be_mined(self, transaction):
        inputs = self.node.call("decoderawtransaction", transaction)["vin"]
        outputs = [self.node.call("gettxout", one["txid"], one["vout"], False) for one in inputs]
        # A peg-out is immature for six blocks.
        return all(output and (output["confirmations"] > 6 or output["value"] // 1 != 1) for output in outputs)

    # -- processes and operators

    def kill_connector(self):
        self.connector.restart()

    def kill_node(self):
        self.node.kill()
        self.node.start()

    def evict(self):
        self.node.restart("-persistmempool=0")

    def lock(self):
        self.node.call("walletlock", wallet="hot")

    def unlock(self):
        self.node.call("walletpassphrase", PASSPHRASE, 100_000, wallet="hot")

    def halt(self):
        self.custody.post("networks", asset=ASSET, network=ASSET, withdrawals=False)

    def reopen(self):
        self.custody.post("networks", asset=ASSET, network=ASSET, withdrawals=True)

    def back_up(self):
        self.backups += 1
        self.node.call("backupwallet", str(self.folder / "wallet"), wallet="hot")
        shutil.copy(self.connector.journal, self.folder / "journal")
        self.custody.back_up(self.folder / f"castle{self.backups}")

    def restore(self):
        """Restores any combination of Castle, the wallet and the journal, and then follows the manual."""
        parts = self.random.sample(["castle", "wallet", "journal", "no journal"], self.random.randint(1, 2))
        print("   ", parts)
        self.connector.kill()
        if "castle" in parts:
            self.custody.restore(self.folder / f"castle{self.backups}")
        if "wallet" in parts:
            self.node.restore_wallet(self.folder / "wallet")
            self.unlock()
            self.node.call("keypoolrefill", 200, wallet="hot")
            self.node.call("rescanblockchain", wallet="hot")
        if "journal" in parts:
            shutil.copy(self.folder / "journal", self.connector.journal)
        if "no journal" in parts:
            self.connector.journal.unlink()
        self.reconcile()
        self.connector.start()
        self.back_up()

    def reconcile(self):
        self.reopen()
        words, tried = [], set()
        while (result := self.connector.run("reconcile", *words))[0]:
            print(result[1])
            found = re.findall(r"^finding: (.*)\n  id: (.*)$", result[1], re.M)
            assert found, result[1]
            commands = set(re.findall(r"run: exctl (.*)", result[1])) - tried
            assignments = set(re.findall(r"pass (--assign .*)", result[1])) - tried
            tried |= commands | set(sorted(assignments)[:1])
            for command in sorted(commands):
                exctl(self.custody.cluster, *shlex.split(command))
            words = shlex.split(min(assignments, default=""))
            if not commands and not assignments:
                self.dismissed += [text for text, _ in found]
                words = [word for _, name in found for word in ("--accept", name)]

    # -- the outcome

    def settle(self):
        self.unlock()
        for _ in range(10):
            self.reopen()
            self.connector.wait_rounds(1)
            self.node.mine()
        # Without new sweeps and consolidations, every transaction becomes final.
        self.connector.restart(bump_after_blocks=1000, hot_max=10_000, coins_max=0)
        self.node.mine(8)
        self.connector.wait_rounds()

    def differences(self):
        """Returns the differences between the blocks and Castle that nothing names."""
        custody, problems = self.custody, []
        named = "\n".join([*custody.findings().values(), *self.dismissed])
        mined = list(self.node.mined_transactions())
        outputs = {(one["txid"], out["n"]): (address_of(out), out["value"]) for one in mined for out in one["vout"]}
        payments = collections.defaultdict(list)
        for (txid, _), (_, amount) in outputs.items():
            payments[amount].append(txid)
        surplus = self.check_withdrawals(payments, named, problems) + self.check_deposits(outputs, named, problems)

        fees = {one["txId"]: Decimal(one["amount"]) for one in custody.listed("custody/fees")}
        ours = {one["txid"]: one for one in self.node.call("listsinceblock", wallet="hot")["transactions"]
                if one["category"] == "send" and one["confirmations"] > 0}
        # A restored wallet takes a consolidation's only output for change, and then does not list the transaction.
        for txid in ({one["txid"] for one in mined} & fees.keys()) - ours.keys():
            ours[txid] = self.node.call("gettransaction", txid, wallet="hot")
        for txid, entry in ours.items():
            if fees.pop(txid, None) != -entry["fee"]:
                problems.append(f"the fee of {txid} is not booked")
            if -entry["amount"] in self.stolen:
                surplus += entry["amount"]
                problems += [] if txid in named else [f"the theft {txid} has no finding"]
        problems += [f"the fee of the unmined {txid} is booked" for txid in fees if txid not in named]
        reserve = custody.reserve()
        coins = sum(self.node.call("getbalance", "*", 1, wallet=wallet) for wallet in ("hot", "vault"))
        if coins - reserve["owed"] + reserve["arrears"] != surplus + sum(fees.values()):
            problems.append(f"the wallets have {coins}, but {reserve} and {surplus} + {fees} are explained")
        return problems

    def check_withdrawals(self, payments, named, problems):
        """Returns the amount that is debited but not paid."""
        known = {Decimal(one["amount"]): one for one in self.custody.listed("withdrawals")}
        surplus = 0
        for amount in {*self.requested, *known}:
            name, state = (known[amount]["id"], known[amount]["state"]) if amount in known else (None, "lost")
            paid = payments[amount]
            assert len(paid) <= 1, f"{name} was paid twice: {paid}"
            surplus += amount * ((state == "confirmed") - len(paid))
            is_named = f"withdrawal {name or self.requested[amount]}" in named or any(txid in named for txid in paid)
            if not is_named and ((state == "confirmed") != bool(paid) or state in ("approved", "sending", "sent")):
                problems.append(f"{name} of {amount} is {state}, and paid by {paid}")
        return surplus

    def check_deposits(self, outputs, named, problems):
        """Returns the amount that is on the chain but not credited."""
        known = {(one["txId"], one["output"]): one for one in self.custody.listed("custody/deposits")}
        reversed_ids = {one["id"] for one in self.custody.admin("GET", "custody/reversals")["reversals"]}
        surplus = 0
        for key, (address, amount) in outputs.items():
            if address in (*self.custody.addresses.values(), self.unused):
                deposit = known.pop(key, {"state": "unknown", "review": ""})
                surplus += amount * (deposit["state"] != "credited")
                if deposit["state"] != "credited" and deposit["review"] != "held" and key[0] not in named:
                    problems.append(f"the deposit {key} of {amount} is {deposit}")
        for key, deposit in known.items():
            surplus -= Decimal(deposit["amount"]) * (deposit["state"] == "credited")
            if deposit["state"] == "credited" and deposit["id"] not in reversed_ids and key[0] not in named:
                problems.append(f"the deposit {key} is credited, but not on the chain")
        return surplus


@pytest.mark.parametrize("seed", SEEDS)
def test_every_difference_between_the_chain_and_castle_is_named(seed, tmp_path):
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=50) as custody:
        model = Model(custody, seed, tmp_path)
        model.run(STEPS)
        model.settle()
        until(20, lambda: f"{model.differences()}\n{custody.findings()}\n{custody.connector.log()[-9000:]}",
              lambda: not model.differences())
        assert [one["state"] for one in custody.listed("withdrawals")].count("confirmed") > STEPS // 25
