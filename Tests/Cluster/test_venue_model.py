"""A whole venue is restored or forced at random moments, in a world that forgets nothing.

The venue has customers with mailboxes, a bank, both chains, the example identity service and the manual's webhook
receiver. An operator follows the printed remedies, while customers follow old links and cancel withdrawals. Sometimes
the old copy returns with its connectors. In the end, all books agree, and no customer has another's money, level or
login.

The seed fixes the events, but not their timing. CASTLE_VENUE_SEEDS=4,5 or 0-49 selects seeds.
"""

import collections
import contextlib
import itertools
import os
import random
import time
from decimal import Decimal

import chain_operator
import pytest
import test_ethereum_model
from browser import Browser
from castle import Refused, until
from chain import ASSET, CONFIRMATIONS, IS_FULL, WITHDRAWAL_FEE, Custody
from ethereum import Ethereum
from mail_server import Mailbox
from test_exctl import DONE, FAILED, exctl, ok
from test_identity import Service, example_service
from test_mail import flags
from test_markets import rejection
from test_recover import FUNDS
from test_restore_events import OPTION, books
from test_restore_ids import trade
from test_successor import wait_stopped
from test_webhooks import Receiver
from venue_cluster import Venue, left_behind
from venue_operator import finish_restore
from venue_world import Bank, Person, Provider

ETHER, TOKEN = "GAS", "TOK"
CHOSEN = os.environ.get("CASTLE_VENUE_SEEDS", "0-9" if IS_FULL else "0-1")
SEEDS = [seed for part in CHOSEN.split(",") for seed in range(int(part.split("-")[0]), int(part.split("-")[-1]) + 1)]
DISASTERS = 2


class Model:
    def __init__(self, venue, mailbox, seed, folder, stack):
        self.venue, self.mailbox, self.folder = venue, mailbox, folder
        self.random, self.count = random.Random(seed), itertools.count(1)
        self.coins = stack.enter_context(Custody(venue, poll_milliseconds=100, address_stock=4))
        self.ether = stack.enter_context(Ethereum(venue, (ETHER, TOKEN), poll_milliseconds=60, address_stock=4))
        self.receiver, self.bank = stack.enter_context(Receiver(folder)), Bank(venue)
        self.provider = Provider(stack.enter_context(example_service(Service(venue, "kyc", "identity"))))
        venue.post("policy", verificationUrl=f"{self.provider.page}/verify")
        # The records of chain_operator.
        self.owners, self.payers, self.broadcast = {}, {}, {}
        self.coin_operator = chain_operator.Operator(self.coins, self, self.coins.node.mine)
        self.ether_operator = test_ethereum_model.Operator(self.ether)
        self.people, self.admins, self.numbers = {}, [], collections.Counter()
        self.bots = [venue.customer(name, **FUNDS) for name in ("buyer", "seller")]
        self.founders = [self.sign_up() for _ in range(2)]
        for person in self.founders:
            self.bank.receive(person, 5000 + next(self.count))
            for _ in range(3):
                self.coins.deposit(person.name, 10)
            self.ether.deposit(person.name, 10, ETHER)
            self.ether.deposit(person.name, 1000, TOKEN)
        self.coins.settle()
        self.ether.settle()

    def run(self, count, with_each=False):
        """Runs this many random events, and optionally one more of each kind."""
        events = [
            self.sign_up, self.invite_admin, self.send_link, self.verify, self.trade, self.deposit, self.transfer,
            self.withdraw, self.pay, self.mine, self.export]
        events = events * with_each + self.random.choices(events, k=count)
        for event in self.random.sample(events, len(events)):
            print(event.__name__, flush=True)
            event()

    def amount(self, whole):
        """Returns an amount that identifies its transfer."""
        return Decimal(whole) + Decimal(next(self.count)) / 10**6

    def anyone(self):
        return self.random.choice(list(self.people.values()))

    # -- customers

    def sign_up(self):
        person = Person(self.venue, f"person{next(self.count)}")
        self.people[person.name] = person
        person.invite()
        self.numbers["person", person.exists()["person"]] += 1
        if len(self.people) > 2 and self.random.random() < 0.3:
            return person
        browser = person.use(*person.links[0])
        person.reference = browser.send("GET", "deposits/address?asset=EUR")["tag"]
        self.ether.mine_until(lambda: any(
            one["network"] == ETHER for one in self.venue.get("custody/addresses")["stock"]))
        self.coins.wait_stock()
        for custody in (self.coins, self.ether):
            custody.addresses[person.name] = browser.send("GET", f"deposits/address?asset={custody.network}")["address"]
            self.numbers["address", custody.addresses[person.name]] += 1
        self.owners[self.coins.addresses[person.name]] = person.name
        return person

    def invite_admin(self):
        self.admins.append(f"admin{next(self.count)}")
        self.numbers["person", self.venue.post("people", name=self.admins[-1], roles=["admin"])["person"]] += 1

    def send_link(self):
        """A customer asks for a password reset, and keeps the email."""
        person = self.anyone()
        if person.exists()["state"] != "active" or any(route == "recover/confirm" for route, _ in person.links):
            return
        Browser(self.venue).send("POST", "recover", {"name": person.login})
        person.links.append(("recover/confirm", self.mailbox.token(person.login, "password")))

    def verify(self):
        person = self.anyone()
        if person.browser() and not self.provider.verdicts(person):
            self.provider.start(person, "approved" if person in self.founders else self.random.choice(
                ["approved", "fraud"]))
        self.provider.call_back()

    def trade(self):
        order = trade(*self.bots)
        self.numbers.update([("order", order["orderId"]), ("trade", order["fills"][0]["tradeId"])])

    def deposit(self):
        self.coins.deposit(self.random.choice(list(self.coins.addresses)), self.amount(3))
        self.ether.deposit(
            self.random.choice(list(self.ether.addresses)), self.amount(6), self.random.choice([ETHER, TOKEN]))

    def transfer(self):
        """A customer pays by bank, with the first reference that the exchange has shown."""
        person = self.random.choice([one for one in self.people.values() if one.reference])
        self.bank.receive(person, 100 + next(self.count))

    def withdraw(self):
        name, amount, key = self.random.choice(self.founders).name, self.amount("0.1"), f"out{next(self.count)}"
        self.payers[amount] = (name, key)
        self.coins.withdraw(name, amount, name=key)
        self.ether.withdraw(name, self.amount("0.1"), self.random.choice([ETHER, TOKEN]))
        self.bank.request(self.people[name], next(self.count), f"sepa{next(self.count)}")

    # -- the other systems

    def pay(self):
        self.bank.pay()

    def mine(self):
        for _ in range(CONFIRMATIONS + 1):
            self.coins.node.mine()
            self.ether.node.mine(2)
            time.sleep(0.15)

    def export(self):
        code, _, error = exctl(
            self.venue, *self.receiver.arguments, "--type", "fundsMoved", OPTION, self.folder / "restores")
        assert code == DONE, error

    # -- disasters

    def lose_everything(self, number):
        venue, connectors = self.venue, [self.coins.connector, self.ether.connector]
        is_forced, is_closed, loses_journals, returns = (self.random.random() < share for share in (0.5, 0.6, 0.5, 0.5))
        print(f"{is_forced=} {is_closed=} {loses_journals=} {returns=}")
        self.run(self.random.randint(0, 4))
        # The kept state has approved withdrawals, which are paid in the lost part.
        for connector in connectors:
            connector.kill()
        self.withdraw()
        journals, backup = [one.journal.read_bytes() for one in connectors], self.folder / f"backup{number}"
        self.coins.back_up(backup)
        if is_forced:
            venue.kill(2)
            venue.leader()
        for connector in connectors:
            connector.start()
        self.run(self.random.randint(1, 4), with_each=True)

        for connector in connectors:
            connector.kill()
        old, old_connectors = venue.lose(), [left_behind(one, number) for one in connectors]
        for connector, journal in zip(connectors, journals, strict=True):
            if loses_journals:
                connector.journal.write_bytes(journal)
        options = ["--successor", *["--closed"] * is_closed]
        venue.force(*options) if is_forced else venue.restore(backup, *options)
        # Newcomers would take the numbers of the lost users.
        self.invite_admin()
        finish_restore(self, self.pester)
        self.pester()
        if returns:
            self.bring_back(old, old_connectors)

    def pester(self):
        if self.venue.get("restore")["closed"]:
            assert rejection(trade, *self.bots).status == 503
        else:
            self.anyone().try_everything()
        self.provider.call_back()

    def bring_back(self, old, connectors):
        # Two copies can each pay a withdrawal that is still open, until they see each other.
        self.settle()
        with old.returning(connectors):
            wait_stopped(old, 0, 1)
            until(30, "health reports no conflict", lambda: exctl(self.venue, "health")[0] == FAILED)
            self.trade()
            self.mine()

    # -- the outcome

    def settle(self):
        def remaining():
            self.mine()
            self.coin_operator.attend()
            self.ether_operator.attend()
            unfinished = [one for custody in (self.coins, self.ether) for one in custody.listed("withdrawals")
                          if one["state"] in ("approved", "sending", "sent")]
            return unfinished + list(self.coins.findings().values()) + list(self.ether.findings().values())

        self.pay()
        until(90, remaining, lambda: not remaining(), pause=0)

    def check(self):
        for person in self.people.values():
            person.try_everything()
        self.settle()
        self.check_people()
        self.check_coins()
        test_ethereum_model.check_books(self.ether, self.ether_operator)
        self.bank.import_statement()
        assert self.venue.get("bank/accounts")["accounts"][0]["reconciled"]
        paid = self.bank.payouts()
        assert len(set(paid)) == len(paid), paid
        self.export()
        received = books(self.receiver.events())
        for person in self.people.values():
            assert self.coins.balance(person.name, "EUR") == self.bank.balance(person), person.name
            for asset in ("EUR", ASSET, ETHER, TOKEN):
                assert received[person.account(), asset] == self.coins.balance(person.name, asset)
        assert max(self.numbers.values()) == 1, self.numbers.most_common(3)
        ok(self.venue, "verify")

    def check_people(self):
        for person in self.people.values():
            found, verdicts = person.exists(), self.provider.verdicts(person)
            assert (found["level"] >= 2) == ("approved" in verdicts), person.name
            assert found["state"] in ("invited", "locked" if "fraud" in verdicts else "active"), person.name
            if found["state"] == "active":
                assert Browser(self.venue).login(person.login, person.password)["account"] == person.account()
        for name in self.admins:
            with contextlib.suppress(Refused):
                assert self.venue.get(f"people/{name}")["state"] == "invited", f"a customer has become {name}"

    def check_coins(self):
        coins = self.coins
        outputs = collections.Counter(amount for amounts in coins.node.mined_outputs().values() for amount in amounts)
        assert all(outputs[amount] <= 1 for amount in self.payers), "a withdrawal was paid twice"
        confirmed = collections.Counter(
            one["account"] for one in coins.listed("withdrawals") if one["state"] == "confirmed")
        expected = {
            name: sum(amount for (owner, _), amount in coins.deposits.items() if owner == name)
            - sum(amount * outputs[amount] for amount, (payer, _) in self.payers.items() if payer == name)
            - confirmed[name] * WITHDRAWAL_FEE for name in self.people}

        def balances():
            self.mine()
            self.coin_operator.attend()
            return {name: coins.balance(name) for name in self.people}

        until(30, lambda: f"{balances()} differ from {expected}", lambda: balances() == expected, pause=0)
        coins.check_books()


@pytest.mark.parametrize("seed", SEEDS)
def test_all_books_agree_and_nobody_has_anothers_money_level_or_login(seed, tmp_path):
    with contextlib.ExitStack() as stack:
        mailbox = stack.enter_context(Mailbox())
        model = Model(stack.enter_context(Venue(flags(mailbox.port))), mailbox, seed, tmp_path, stack)
        for number in range(DISASTERS):
            model.lose_everything(number)
        model.run(4)
        model.check()
