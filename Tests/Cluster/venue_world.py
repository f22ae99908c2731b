"""venue_world: customers, a bank and an identity provider, which remember what a restore makes Castle forget.

Not here: the chains (chain, ethereum), the operator's steps after a restore (venue_operator).
"""

import collections
import contextlib
import secrets
from decimal import Decimal

import requests
from browser import PASSWORD, Browser
from castle import LIMITS, Refused
from test_bank import IBAN
from test_identity import start_check

BANK = {"asset": "EUR", "network": "SEPA"}
# A line of the bank's statement. `note` is the payment reference of a credit, and the withdrawal id of a debit.
Line = collections.namedtuple("Line", "id person amount note")


class Person:
    """A customer. The account has the same name."""

    def __init__(self, venue, name):
        self.venue, self.name, self.login = venue, name, f"{name}@example.com"
        self.password, self.reference = f"{PASSWORD} {secrets.token_hex(4)}", None
        # The links that the customer has received, each with its route, and the browsers with their cookies.
        self.links, self.browsers = [], []

    def exists(self):
        try:
            return self.venue.get(f"people/{self.login}")
        except Refused as refusal:
            assert refusal.status == 404
            return None

    def account(self):
        return self.venue.get(f"accounts/{self.name}")["accountId"]

    def invite(self):
        self.venue.post("accounts", name=self.name)
        self.links.append(("signup/confirm", self.venue.post("people", name=self.login, account=self.name)["link"]))

    def use(self, route, token):
        """Follows a link, which may only lead to this customer's own account."""
        browser = Browser(self.venue)
        with contextlib.suppress(Refused):
            browser.send("POST", route, {"token": token, "password": self.password})
            self.browsers.append(browser)
            assert self.exists(), f"a link of {self.name}, whom Castle has lost, works"
        return self.browser()

    def browser(self):
        """Returns a browser that is logged in, if there is one."""
        found = None
        for browser in self.browsers:
            with contextlib.suppress(Refused):
                account = browser.send("GET", "me")["account"]
                assert self.exists() and account == self.account(), f"{self.name} is logged in to {account}"
                found = browser
        return found

    def try_everything(self):
        """Follows all old links, and cancels every withdrawal."""
        for link in self.links:
            self.use(*link)
        if browser := self.browser():
            for one in browser.send("GET", "withdrawals")["withdrawals"]:
                with contextlib.suppress(Refused):
                    browser.send("DELETE", f"withdrawals/{one['id']}")


class Bank:
    """The exchange's bank account, and the treasurer who follows "Bank transfers" in the manual."""

    def __init__(self, venue):
        self.venue, self.statement = venue, []
        venue.post("assets", name="EUR")
        venue.post("networks", **BANK, addressFormat="iban", deposits=True, withdrawals=True, default=True,
                   sharedAddress=IBAN, **LIMITS)

    def add(self, person, amount, note):
        self.statement.append(Line(f"bank{len(self.statement):04}", person, amount, note))
        return self.statement[-1]

    def withdrawals(self):
        return {one["id"]: one for one in self.venue.get("withdrawals?network=SEPA")["withdrawals"]}

    def book(self, line):
        fields = {**BANK, "amount": str(line.amount), "txId": line.id}
        try:
            self.venue.post("deposits/bank", **fields, reference=line.note)
        except Refused as refusal:
            assert refusal.status in (400, 404), refusal
            self.venue.post("deposits/bank", **fields, account=line.person.name)

    def request(self, person, amount, name):
        self.venue.post(
            "withdrawals/request", **BANK, account=person.name, amount=str(amount), fee="0", address=IBAN, id=name)
        self.venue.post("withdrawals/approve", id=name)

    def pay(self, people):
        """Pays what Castle shows as approved, trusting it that this is not paid yet."""
        for name, one in self.withdrawals().items():
            if one["state"] == "approved":
                self.venue.post("withdrawals/sent", id=name)
                self.confirm(self.add(people[one["account"]], -Decimal(one["amount"]), name))

    def confirm(self, line):
        self.venue.post("withdrawals/sent", id=line.note, txId=line.id)
        self.venue.post("withdrawals/confirm", id=line.note)

    def compare(self):
        """Books each line that Castle lacks, and records each paid withdrawal."""
        known = self.withdrawals()
        for line in self.statement:
            found = known.get(line.note) or known.get(line.id)
            if line.amount > 0:
                self.book(line)
            elif not found:
                self.request(line.person, -line.amount, line.id)
                self.confirm(line._replace(note=line.id))
            elif found["state"] != "confirmed":
                if found["state"] == "requested":
                    self.venue.post("withdrawals/approve", id=found["id"])
                self.confirm(line._replace(note=found["id"]))

    def balance(self, person):
        return sum(line.amount for line in self.statement if line.person is person)


class Provider:
    """The identity provider, which repeats its callbacks to the example service."""

    def __init__(self, page):
        self.page, self.checks = page, []

    def start(self, person, verdict):
        self.checks.append((person, start_check(person.browser()), verdict))

    def call_back(self):
        for _, check, verdict in self.checks:
            requests.post(f"{self.page}/callback", {"check": check, "verdict": verdict}, timeout=60)

    def verdicts(self, person):
        return {verdict for own, _, verdict in self.checks if own is person}
