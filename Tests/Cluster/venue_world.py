"""venue_world: customers, a bank and an identity provider, which remember what a restore makes Castle forget.

Not here: the chains (chain, ethereum), the operator's steps after a restore (venue_operator).
"""

import contextlib
import secrets
from decimal import Decimal

import requests
from browser import PASSWORD, Browser
from castle import LIMITS, Refused
from model_bank import OWN, ModelBank, cents, iban
from test_exctl import ok
from test_identity import start_check

BANK = {"asset": "EUR", "network": "SEPA"}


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
        # The customer behind each line, by its amount.
        self.venue, self.bank, self.owners = venue, ModelBank(), {}
        venue.post("assets", name="EUR")
        venue.post("networks", **BANK, addressFormat="iban", deposits=True, withdrawals=True, default=True,
                   sharedAddress=OWN, **LIMITS)

    def receive(self, person, amount):
        self.owners[self.bank.add(amount * 100, person.reference).amount] = person
        self.import_statement()

    def request(self, person, amount, name):
        self.owners[-amount * 100] = person
        self.venue.post(
            "withdrawals/request", **BANK, account=person.name, amount=str(amount), fee="0", address=iban(1), id=name)
        self.venue.post("withdrawals/approve", id=name)

    def pay(self):
        """Pays what Castle shows as approved, trusting it that this is not paid yet."""
        if self.venue.get("bank/payouts?stage=export")["total"]:
            file = self.venue.folder / f"{secrets.token_hex(4)}.xml"
            ok(self.venue, "bank", "export", "--yes", "--file", file)
            self.bank.execute(file.read_bytes())

    def import_statement(self):
        """Also assigns the lines whose customers Castle has lost."""
        (file := self.venue.folder / "statement.xml").write_bytes(self.bank.camt())
        ok(self.venue, "bank", "import", file, "--yes")
        for item in self.venue.get("unassigned?limit=500")["items"]:
            if item["asset"] == "EUR":
                ok(self.venue, "unassigned", "assign", item["id"], "--account", self.owners[cents(item["amount"])].name)

    def payouts(self):
        return [line.amount for line in self.bank.lines if line.amount < 0]

    def balance(self, person):
        return Decimal(sum(line.amount for line in self.bank.lines if self.owners[line.amount] is person)) / 100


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
