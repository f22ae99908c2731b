"""A month of bank work against a model bank ends with books that equal the bank's, customer by customer.

CASTLE_BANK_SEEDS=A..B runs other seeds.
"""

import collections
import datetime
import os
import random
import threading
import time

import pytest
from bank import Bank
from castle import Cluster, Refused, Unanswered
from model_bank import ModelBank, cents, euros, iban
from people import Clock

FIRST, LAST = map(int, os.environ.get("CASTLE_BANK_SEEDS", "1..1").split(".."))
FEE = 100


class Month:
    def __init__(self, cluster, clock, seed):
        self.cluster, self.clock, self.random = cluster, clock, random.Random(seed)
        self.venue, self.bank = Bank(cluster), ModelBank(opening=50_000, clock=clock)
        *self.customers, self.shop = self.venue.accounts(9)
        self.ibans = {one.account: iban(number) for number, one in enumerate(self.customers)}
        # What each account owns, less its debt, by the bank's records alone.
        self.expected = collections.Counter(fees=self.bank.opening)
        # The operators' knowledge about the lines that Castle cannot match.
        self.remedies = {}
        self.amounts = iter(self.random.sample(range(1_000, 200_000), 5_000))
        self.credits, self.payouts, self.imported = [], [], self.bank.today()
        self.seen = collections.Counter()

    def receive(self, one, text=None):
        line = self.bank.add(next(self.amounts), text or one.tag, name=one.account, iban=self.ibans[one.account])
        self.expected[one.account] += line.amount
        return line

    def deposit(self, one):
        tag = one.tag
        text = self.random.choice([tag, tag.lower(), f"Invoice {tag}, thanks", f"{tag[0]} {tag[1:3]} {tag[3:]}"])
        self.credits.append((one, self.receive(one, text)))

    def mangled(self, one):
        self.remedies[self.receive(one, "my deposit").id] = ("assign", {"account": one.account})

    def stranger(self, _):
        line = self.bank.add(next(self.amounts), "rent", name="=A & <B>", iban=iban(1000 + len(self.bank.lines)))
        self.remedies[line.id] = ("return", {})

    def by_hand(self, one):
        line = self.receive(one, self.random.choice([one.tag, "instant"]))
        typed = self.random.choice([line.amount, line.amount, next(self.amounts)])
        booked = self.venue.book(one, line.id, euros(typed))
        self.remedies[line.id] = ("assign", {"booking": f"deposit-{booked['id']}"})

    def phantom(self, one):
        self.venue.book(one, f"never-{len(self.bank.lines)}-{next(self.amounts)}", euros(next(self.amounts)))

    def spend(self, one):
        if amount := cents(self.venue.balance(one)):
            body = {"from": one.account, "to": self.shop.account, "asset": "EUR", "amount": euros(amount)}
            self.venue.post("transfers", **body, id=f"spent-{next(self.amounts)}")
            self.expected.update({one.account: -amount, self.shop.account: amount})

    def withdraw(self, one):
        if (free := cents(self.venue.balance(one))) > 2 * FEE:
            # Equal amounts to one IBAN are the hard case.
            self.venue.request(one, euros(min(free - FEE, self.random.choice([2_000, free]))), self.ibans[one.account])

    def recall(self, _):
        if self.credits:
            one, old = self.credits.pop(self.random.randrange(len(self.credits)))
            line = self.bank.add(-old.amount, old.text, name=old.name, iban=old.iban, code="RRTN")
            self.expected[one.account] -= old.amount
            self.remedies[line.id] = ("assign", {"account": one.account})

    def bounce(self, _):
        if self.payouts:
            owner, (name, account, amount, reference) = self.payouts.pop()
            arrived = max(500, amount - self.random.choice([0, 300]))
            self.bank.add(arrived, f"Return {reference}", name=name, iban=account, end_to_end=reference, code="RRTN")
            self.expected[owner] += arrived

    def charge(self, _):
        line = self.bank.add(-self.random.randrange(1, 900), "Account fee", code="CHRG")
        self.expected["fees"] += line.amount
        self.remedies[line.id] = ("assign", {"charge": True})

    def persist(self, work):
        """Repeats a request on the next node, as an operator would, while the leader may be killed."""
        killer = None
        if self.random.random() < 0.15:
            leader = self.cluster.leader()
            killer = threading.Timer(self.random.uniform(0, 0.03), self.cluster.kill, [leader])
            killer.start()
        end = time.time() + 120
        while True:
            try:
                result = work()
                break
            except (Unanswered, Refused) as error:
                is_passing = isinstance(error, Unanswered) or error.status >= 500 or error.code in ("busy", "changed")
                assert is_passing and time.time() < end, error
                self.venue.node = (self.venue.node + 1) % 3
                time.sleep(0.1)
        if killer:
            killer.join()
            self.cluster.serve(leader, seconds=60)
            self.seen["kill"] += 1
        return result

    def statement(self):
        # A CSV file needs a line.
        earlier = [line.day for line in self.bank.lines if line.day <= self.imported] or [self.bank.lines[0].day]
        first = earlier[-1] - datetime.timedelta(self.random.choice([0, 0, 1, 5]))
        kind = self.random.randrange(4)
        file = self.bank.camt(first, (2, 8)[kind]) if kind < 2 else self.bank.csv(first, german=kind == 3)
        query = {"until": self.bank.today()}
        result = self.persist(lambda: self.venue.upload(file, **query))
        self.seen.update({one["effect"]: one["count"] for one in result["effects"]})
        if self.random.random() < 0.3:
            assert self.venue.upload(file, **query)["repeated"]
        self.imported = self.bank.today()
        for item in self.venue.items():
            is_opening = item["reason"] == "openingBalance"
            assert not is_opening or cents(item["amount"]) == self.bank.opening and not self.seen["opening"], item
            self.seen["opening"] += is_opening
            verb, fields = ("assign", {"account": "fees"}) if is_opening else self.remedies.pop(item["txId"])
            self.venue.post(f"unassigned/{verb}", id=item["id"], **fields)
        for booking in self.venue.get("bank/transit?limit=500")["bookings"]:
            assert booking["txId"].startswith("never-"), booking
            if booking["overdue"]:
                assert not self.venue.state()["reconciled"]
                self.venue.post("bank/transit/undo", id=booking["id"])
                self.seen["undo"] += 1
        self.seen["debt"] += self.venue.get("debts")["total"]
        state = self.venue.state()
        assert state["reconciled"] and cents(state["closing"]) == self.bank.balance(), state

    def pay(self):
        def select(stage):
            return self.venue.get(f"bank/payouts?stage={stage}")["total"] and self.venue.select(stage)

        for stage in ("review", "export"):
            self.persist(lambda stage=stage: select(stage))
        while self.venue.state()["busy"]:
            time.sleep(0.05)
        owners = {account: owner for owner, account in self.ibans.items()}
        for batch in self.venue.get("bank/batches?limit=2")["batches"]:
            try:
                file = self.venue.get(f"bank/batches/{batch['number']}/file")
            except Refused as refused:
                assert refused.code == "closed"
                continue
            for transfer in self.bank.execute(file, as_total=self.random.random() < 0.3):
                if owner := owners.get(transfer[1]):
                    self.expected.update({owner: -transfer[2] - FEE, "fees": FEE})
                    self.payouts.append((owner, transfer))

    def day(self):
        events = {
            self.deposit: 10, self.mangled: 1, self.stranger: 1, self.by_hand: 2, self.phantom: 0.5, self.spend: 2,
            self.withdraw: 6, self.recall: 1.5, self.bounce: 1, self.charge: 1}
        for _ in range(self.random.randrange(3)):
            for event in self.random.choices(list(events), list(events.values()), k=self.random.randrange(12)):
                event(self.random.choice(self.customers))
            for work in (self.statement, self.pay):
                if self.random.random() < 0.7:
                    work()
        self.clock.move(86_400)

    def check(self):
        debts = collections.Counter({one["account"]: cents(one["amount"]) for one in self.venue.get("debts")["debts"]})
        (held,) = (one for one in self.venue.get("custody/holdings")["holdings"] if one["asset"] == "EUR")
        owners = [*self.customers, self.shop]
        found = {one.account: cents(self.venue.balance(one)) - debts[one.account] for one in owners}
        found["fees"] = cents(held["fees"]) + cents(held["debts"]) - cents(held["debtsUncovered"])
        found["fees"] -= cents(held["arrears"])
        assert found == {name: self.expected[name] for name in found}
        assert sum(found.values()) == self.bank.balance() == cents(held["held"])


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_the_books_equal_the_banks_after_a_month(seed):
    cluster = Cluster()
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        # Castle accepts today as a statement's last day only once it has begun in every time zone.
        clock.move((13 * 3_600 - int(clock.time())) % 86_400)
        month = Month(cluster, clock, seed)
        # The first statement must find the booking that precedes it.
        month.deposit(month.customers[0])
        month.by_hand(month.customers[1])
        month.statement()
        for _ in range(31):
            month.day()
        clock.move(5 * 86_400)
        for work in (month.statement, month.pay, month.statement):
            work()
        month.check()
        assert not month.venue.get("withdrawals/queue?stage=payment")["total"]
        assert all(month.seen[name] for name in ("credit", "payout", "returned", "booked", "debt", "kill")), month.seen
        cluster.check_hashes()
