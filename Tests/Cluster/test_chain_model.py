"""A seeded mixture of chain events, kills and restores, after which an operator follows the manual.

Each case first restores one combination of Castle, the wallet and the journal, to independent moments, while a batch,
its fee bump and a consolidation are unmined. In the end, nothing was paid, debited or credited twice, no paid
withdrawal was refunded, every difference between the blocks and Castle has an open finding or a reversal, and the
reserves agree with the blocks.

The seed fixes the events, but not their timing against the connector. CASTLE_CHAIN_SEEDS=4,5 selects seeds.
Not here: the remedies (chain_operator).
"""

import collections
import contextlib
import itertools
import os
import random
import time
from decimal import Decimal

import pytest
from castle import Cluster, Refused, until
from chain import ASSET, CONFIRMATIONS, IS_FULL, Custody
from chain_node import IS_LITECOIN, NodeError, address_of
from chain_operator import Operator
from test_chain_faults import witness_address

# The seed also chooses the first combination, so eleven consecutive seeds have all of them.
COMBINATIONS = [
    [part for part in parts if part]
    for parts in itertools.product(["castle", ""], ["wallet", ""], ["journal", "no journal", ""]) if any(parts)]
CHOSEN = os.environ.get("CASTLE_CHAIN_SEEDS")
SEEDS = [int(seed) for seed in CHOSEN.split(",")] if CHOSEN else range(len(COMBINATIONS)) if IS_FULL else [0, 4]
STEPS = 50
PASSPHRASE = "passphrase"


class Model:
    """Applies the events. Each amount is unique, so that an output shows which deposit or withdrawal it pays."""

    def __init__(self, custody, seed, folder):
        self.custody, self.node, self.connector = custody, custody.node, custody.connector
        self.random, self.folder = random.Random(seed), folder
        self.count, self.recent, self.stolen = 0, [], []
        # Each deposit address with its account, and each withdrawal's amount with its account and id.
        self.owners, self.payers = {}, {}
        # The bytes of the hot wallet's transactions, which other nodes keep through a restore.
        self.broadcast = {}
        self.operator = Operator(custody, self, self.mine_lost)
        self.node.allow_replacements()
        self.node.call("encryptwallet", PASSPHRASE, wallet="hot")
        self.unlock()
        self.connector.restart(bump_after_blocks=1, hot_min=1, hot_target=90, hot_max=110, coins_max=8)
        self.accounts = [self.sign_up() for _ in range(3)]
        for account in self.accounts * 2:
            custody.deposit(account, 15)
        custody.settle()
        self.unused = until(60, "no address is unused", lambda: custody.admin(
            "GET", "custody/addresses/list?state=unused")["addresses"])[0]["address"]
        custody.post("custody/addresses/retire", network=ASSET, addresses=[self.unused])
        # No reorganisation reaches the first deposits, or a block on which the operator has relied.
        self.backups, self.fixed_height = [], len(self.node.blocks)
        self.back_up()

    def leave_unmined(self):
        """Leaves a consolidation and a bumped batch in the mempool, with a backup after each step."""
        custody, node = self.custody, self.node
        for _ in range(3):
            self.sign_up()
        for address in list(self.owners)[-3:]:
            node.pay(address, self.amount("0.1"))
        node.mine(CONFIRMATIONS)
        until(60, self.connector.log, lambda: self.connector.metrics().get("payments_open"))
        # Nothing on the chain shows that this customer's address is taken.
        self.sign_up()
        self.connector.kill()
        names = [self.request(address) for address in (node.address(), node.address(), self.customer_address())]
        self.back_up()
        self.connector.start()
        first = custody.in_mempool(names[0])
        self.back_up()
        node.mine(only=[])
        custody.in_mempool(names[0], other_than=first)
        self.back_up()

    def run(self, steps):
        events = {
            self.deposit: 12, self.withdraw: 14, self.mine: 14, self.mine_empty: 8, self.mine_lost: 4,
            self.reorganise: 6, self.hold_and_bump: 2, self.pay_from_mweb: 2 * IS_LITECOIN, self.steal: 1,
            self.pay_nobody: 1, self.sign_up: 3, self.kill_connector: 6, self.kill_node: 2, self.evict: 2, self.lock: 2,
            self.unlock: 6, self.halt: 1, self.reopen: 6, self.back_up: 6, self.attend: 2, self.restore: 3}
        for step in range(steps):
            event, = self.random.choices(list(events), list(events.values()))
            print(step, event.__name__, flush=True)
            # The wallets reject a payment whose coins are gone, and Castle rejects the requests of locked customers.
            with contextlib.suppress(*[] if event in (self.attend, self.restore) else [NodeError, Refused]):
                event()
            time.sleep(self.random.choice([0, 0.05, 0.3]))

    def amount(self, whole):
        self.count += 1
        return Decimal(whole) + Decimal(self.count) / 10**6

    def customer_address(self):
        return self.random.choice(list(self.owners))

    def sign_up(self):
        self.unlock()
        self.count += 1
        name = self.custody.account(f"holder{self.count}")
        owner = self.owners.setdefault(self.custody.addresses[name], name)
        assert owner == name, f"{name} got the address of {owner}"
        return name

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
        txid = self.node.call("sendtoaddress", self.node.address(), self.stolen[-1], wallet="hot")
        self.node.call("sendrawtransaction", self.node.bytes_of(txid, "hot"))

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
            self.request(self.random.choice([
                own, own, own, own.upper(), self.customer_address(), witness_address(own.partition("1")[0], 9)]))

    def request(self, address):
        account, amount = self.random.choice(self.accounts), self.amount(self.random.choice(["0.01", "0.4"]))
        self.payers[amount] = (account, f"withdrawal{self.count}")
        return self.custody.withdraw(account, amount, address, name=self.payers[amount][1])

    def mine(self):
        self.node.mine(self.random.choice([1, 1, 2]))

    def mine_empty(self):
        self.node.mine(only=[])

    def mine_lost(self):
        """Mines a block, which may have a transaction that only other nodes know."""
        waiting = self.node.call("getrawmempool")
        lost = [one for txid, one in self.broadcast.items() if txid not in waiting and self.can_be_mined(one)]
        self.node.mine(only=[self.random.choice(lost)] if lost and self.random.random() < 0.6 else None)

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

    def attend(self):
        self.unlock()
        self.operator.attend()
        self.fixed_height = len(self.node.blocks)

    def back_up(self):
        self.count += 1
        self.backups.append((self.custody.back_up_all(self.folder / str(self.count)), set(self.operator.booked)))

    def restore(self, parts=None):
        """Restores each part to a moment of its own, and then follows the manual."""
        parts = parts or self.random.choice(COMBINATIONS)
        self.connector.kill()
        for entry in self.node.call("listsinceblock", wallet="hot")["transactions"]:
            if entry["category"] == "send":
                self.broadcast[entry["txid"]] = self.node.bytes_of(entry["txid"], "hot")
        # The oldest backup is chosen more often, because it loses the most.
        moments = {part: self.random.choice([0, self.random.randrange(len(self.backups))]) for part in parts}
        print("   ", moments, "of", len(self.backups))
        self.custody.restore_parts(**{part: self.backups[moment][0] for part, moment in moments.items()})
        if "castle" in parts:
            self.operator.booked = set(self.backups[moments["castle"]][1])
        if "no journal" in parts:
            self.connector.journal.unlink()
        for _ in range(self.random.randint(0, 2)):
            self.mine_lost()
        self.unlock()
        self.reopen()
        self.operator.recover(parts)
        self.connector.start()
        self.backups, self.fixed_height = [], len(self.node.blocks)
        self.back_up()

    # -- the outcome

    def settle(self):
        # Without new sweeps, consolidations and fee bumps, every transaction becomes final.
        self.connector.restart(bump_after_blocks=1000, hot_max=10_000, coins_max=0)
        for blocks in (1, 1, 2, 2, 8):
            self.reopen()
            self.attend()
            self.connector.wait_rounds(1)
            self.mine_lost()
            self.node.mine(blocks - 1)

    def hide_theft(self):
        """Adds the coins and the fee that could cover a theft."""
        self.halt()
        self.custody.post("networks", asset=ASSET, network=ASSET, deposits=False, networkFeeMax="0.00000001")
        with contextlib.suppress(NodeError):
            self.steal()
        self.pay_nobody()
        for blocks in (CONFIRMATIONS, 1):
            self.deposit()
            self.node.mine(blocks)

    def check(self):
        def differences():
            # A payment that has waited for coins may follow the last block.
            if self.node.call("getrawmempool") or any(
                    0 < one["confirmations"] < CONFIRMATIONS and one["category"] == "send"
                    for one in self.node.call("listtransactions", "*", 50, wallet="hot")):
                self.node.mine()
            return Outcome(self).problems

        until(30, lambda: f"{differences()}\n{self.custody.findings()}\n{self.connector.log()[-9000:]}",
              lambda: not differences(), pause=0.5)


class Outcome:
    """Compares Castle with the blocks. `problems` has the differences that no open finding names."""

    def __init__(self, model):
        self.model, self.custody, self.problems = model, model.custody, []
        self.named, self.losses = "\n".join(model.custody.findings().values()), model.operator.losses
        self.mined = list(model.node.mined_transactions())
        self.outputs = {
            (one["txid"], out["n"]): (address_of(out), out["value"])
            for one in self.mined if "coinbase" not in one["vin"][0] for out in one["vout"]}
        self.bookings = collections.defaultdict(list)
        for one in model.operator.booked:
            self.bookings[one.subject].append(one)
        self.in_flight = self.waiting = 0
        own = {key: amount for key, (address, amount) in self.outputs.items() if self.is_own(address)}
        surplus = self.check_withdrawals() + self.check_deposits() + self.check_spends(own)
        surplus -= sum(one.amount for one in model.operator.booked)

        spent = {(coin.get("txid"), coin.get("vout")) for one in self.mined for coin in one["vin"]}
        coins, reserve = sum(amount for key, amount in own.items() if key not in spent), self.custody.reserve()
        if coins - reserve["owed"] + reserve["arrears"] + reserve["debtsUncovered"] != surplus:
            self.problems.append(f"the wallets have {coins}, but {reserve} and {surplus} are explained")
        margin = coins + self.in_flight - reserve["owed"] - self.waiting
        due = reserve["owed"] + reserve["uncredited"] + reserve["unassigned"]
        if (reserve["held"] + reserve["inFlight"] - due, reserve["missing"]) != (margin, max(0, -margin)):
            self.problems.append(f"the wallets have {coins}, of which {self.waiting} wait, but Castle says {reserve}")

    def is_named(self, txid):
        return txid in self.named or txid in self.losses

    def is_own(self, address):
        node = self.model.node
        return address == node.cold_address or address and node.call("getaddressinfo", address, wallet="hot")["ismine"]

    def check_withdrawals(self):
        """Returns the amount that Castle has confirmed but that is not paid."""
        known = {Decimal(one["amount"]): one["state"] for one in self.custody.listed("withdrawals")}
        surplus, lacks_coins = 0, self.custody.connector.metrics().get("withdrawals_unfunded")
        for amount, (_, name) in self.model.payers.items():
            state, bookings = known.get(amount, "lost"), self.bookings[amount]
            paid = [txid for (txid, _), (_, value) in self.outputs.items() if value == amount]
            debits = (state == "confirmed") + sum(1 if one.amount < 0 else -1 for one in bookings)
            facts = f"{name} of {amount} is {state} with {bookings}, and paid by {paid}"
            is_refunded = state == "failed" or any(one.amount > 0 for one in bookings)
            assert len(paid) <= 1 and debits <= 1 and not (paid and is_refunded and not debits), facts
            surplus += amount * ((state == "confirmed") - len(paid))
            self.in_flight += amount * (state == "sent" and bool(paid))
            is_named = amount in self.losses or any(one in self.named for one in (f"{name}:", f"{name} ", *paid))
            is_stuck = state in ("sending", "sent") or (state == "approved" and not lacks_coins)
            if not is_named and (debits != len(paid) or is_stuck):
                self.problems.append(facts)
        return surplus

    def check_deposits(self):
        """Returns the amount that is on the chain but that Castle has not credited."""
        known = {(one["txId"], one["output"]): one for one in self.custody.listed("custody/deposits")}
        items = self.custody.admin("GET", "unassigned?limit=500")["items"]
        listed = {(one["txId"], one["output"]) for one in items if Decimal(one["amount"]) > 0}
        reversed_ids = {one["id"] for one in self.custody.admin("GET", "custody/reversals")["reversals"]}
        surplus, takes_deposits = 0, self.custody.admin("GET", "networks")["networks"][0]["deposits"]
        for key, (address, amount) in self.outputs.items():
            if address not in (*self.model.owners, self.model.unused):
                continue
            deposit = known.pop(key, {"state": "unknown"})
            credited = [one.account for one in self.bookings[key]]
            credited += [deposit["account"]] if deposit["state"] == "credited" else []
            assert credited in ([], [self.model.owners.get(address)]), f"{key} to {address} is credited to {credited}"
            surplus += amount * (deposit["state"] != "credited")
            if credited or key[0] in self.losses:
                continue
            # The coins of an own-payment finding are still in their payer's balance.
            self.waiting += amount * (f"output {key[0]}:{key[1]} " not in self.named)
            is_due = deposit["state"] != "pending" or (deposit["review"] != "held" and takes_deposits)
            if is_due and key not in listed and f"{key[0]}:{key[1]} " not in self.named:
                self.problems.append(f"the deposit {key} of {amount} is {deposit}")
        for key, deposit in known.items():
            assert key not in self.outputs, f"{deposit} is no deposit"
            surplus -= Decimal(deposit["amount"]) * (deposit["state"] == "credited")
            if deposit["state"] == "credited" and deposit["id"] not in reversed_ids and not self.is_named(key[0]):
                self.problems.append(f"the deposit {key} is credited, but not on the chain")
        return surplus

    def check_spends(self, own):
        """Returns the booked fees that were not paid, less the thefts and the fees that are not booked."""
        booked, surplus = {one["txId"]: Decimal(one["amount"]) for one in self.custody.listed("custody/fees")}, 0
        for one in self.mined:
            txid, inputs = one["txid"], [(coin.get("txid"), coin.get("vout")) for coin in one["vin"]]
            if inputs[0] not in own:
                continue
            amounts = [out["value"] for out in one["vout"]]
            if unbooked := sum(own[coin] for coin in inputs) - sum(amounts) - booked.pop(txid, 0):
                self.problems += [] if f"the fee of {txid}" in self.named else [f"the fee of {txid} is not booked"]
            if stolen := sum(amount for amount in amounts if amount in self.model.stolen):
                self.problems += [] if self.is_named(txid) else [f"the theft {txid} is unnamed"]
            surplus -= unbooked + stolen
        self.problems += [
            f"the fee of the unmined {txid} is booked" for txid in booked
            if txid not in self.named and not self.bookings[txid]]
        return surplus + sum(booked.values())


@pytest.mark.parametrize("seed", SEEDS)
def test_the_books_agree_with_the_chain_after_any_restore(seed, tmp_path):
    with Cluster(nodes=1) as cluster, Custody(cluster, poll_milliseconds=50, address_stock=2) as custody:
        model = Model(custody, seed, tmp_path)
        model.leave_unmined()
        model.restore(COMBINATIONS[seed % len(COMBINATIONS)])
        model.run(STEPS)
        model.settle()
        model.check()
        # Castle may have lost every withdrawal, so the blocks show whether the events have paid any.
        paid = {amount for amounts in custody.node.mined_outputs().values() for amount in amounts}
        assert len(paid & model.payers.keys()) > STEPS // 25
        model.hide_theft()
        model.check()
