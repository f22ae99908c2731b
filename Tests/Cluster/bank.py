"""bank: a venue that takes EUR by bank transfer.

Not here: what has to hold (test_bank, test_corrections).
"""

import itertools
from decimal import Decimal

from browser import customer
from castle import LIMITS

IBAN = "DE89370400440532013000"


class Bank:
    network = {"asset": "EUR", "network": "SEPA"}

    def __init__(self, cluster):
        self.cluster, self.numbers = cluster, itertools.count()
        self.post("assets", name="EUR")
        self.post(
            "networks", **self.network, addressFormat="iban", sharedAddress=IBAN, deposits=True, withdrawals=True,
            default=True, depositMin="5", step="0.01", exactStep=True, **LIMITS)
        cluster.wait_shown()

    def get(self, path):
        return self.cluster.admin("GET", f"/admin/v1/{path}")

    def post(self, path, **body):
        return self.cluster.admin("POST", f"/admin/v1/{path}", body)

    def customer(self, name):
        """Returns a browser, with the customer's `account` and payment reference (`tag`)."""
        made = customer(self.cluster, f"{name}@example.com")
        made.account = self.get(f"customers/{made.send('GET', 'me')['account']}")["account"]
        made.tag = made.send("GET", "deposits/address?asset=EUR")["tag"]
        return made

    def balance(self, owner):
        balances = self.get(f"accounts/{getattr(owner, 'account', owner)}")["balances"]
        return sum(Decimal(one["free"]) for one in balances if one["asset"] == "EUR")

    def transfer(self, path, transaction, amount, fields):
        return self.post(path, **self.network, txId=transaction, amount=str(amount), **fields)

    def book(self, owner, transaction, amount=100, **changes):
        return self.transfer("deposits/bank", transaction, amount, {"reference": f" {owner.tag.lower()}"} | changes)

    def assign(self, owner, transaction, amount=100, **changes):
        return self.transfer("deposits/assign", transaction, amount, {"account": owner.account} | changes)

    def report(self, owner, transaction, amount=100, **changes):
        fields = {"address": IBAN, "tag": owner.tag, "confirmations": 1} | changes
        return self.transfer("custody/deposits", transaction, amount, fields)

    def correct(self, original, amount, payer=None, **fields):
        body = {"corrects": original, "asset": "EUR", "amount": str(amount), "id": f"case-{next(self.numbers)}"}
        return self.post("corrections", **body | ({"from": payer} if payer else {}) | fields)
