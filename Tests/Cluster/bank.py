"""bank: a venue that takes EUR by bank transfer.

Not here: what has to hold (test_bank, test_corrections).
"""

import itertools
import urllib.parse
from decimal import Decimal

from browser import customer
from castle import LIMITS, Refused, exchange
from model_bank import OWN as IBAN


class Bank:
    network = {"asset": "EUR", "network": "SEPA"}

    def __init__(self, cluster):
        self.cluster, self.numbers, self.node = cluster, itertools.count(), 0
        self.post("assets", name="EUR")
        self.post(
            "networks", **self.network, addressFormat="iban", sharedAddress=IBAN, deposits=True, withdrawals=True,
            default=True, depositMin="5", step="0.01", exactStep=True, **LIMITS)
        cluster.wait_shown()

    def get(self, path):
        return self.cluster.admin("GET", f"/admin/v1/{path}", node=self.node)

    def post(self, path, **body):
        return self.cluster.admin("POST", f"/admin/v1/{path}", body, self.node)

    def upload(self, file, operator=None, code=None, **query):
        """Imports a statement, with the admin token or as an operator."""
        headers = {"Authorization": f"Bearer {(operator or self.cluster).token}"}
        headers |= {"X-Castle-Code": code} if code else {}
        target = f"/admin/v1/bank/statements?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}"
        status, _, answer = exchange(self.cluster.admin_ports[self.node], "POST", target, file, headers, timeout=120)
        if status >= 300:
            raise Refused(status, answer)
        return answer

    def select(self, stage, **more):
        """Approves or exports all withdrawals of a stage."""
        selection = self.get(f"bank/payouts?stage={stage}")["selection"]
        return self.post(f"bank/payouts/{'approve' if stage == 'review' else stage}", selection=selection, **more)

    def items(self):
        return self.get("unassigned?limit=500")["items"]

    def state(self):
        return self.get("bank/accounts")["accounts"][0]

    def request(self, owner, amount, address, fee="1"):
        name = f"payout-{next(self.numbers)}"
        self.post(
            "withdrawals/request", **self.network, account=owner.account, amount=str(amount), fee=fee, address=address,
            id=name)
        return name

    def accounts(self, count):
        """Returns customers without a login, each with `account` and `tag`."""
        made = [self.cluster.customer(f"holder{next(self.numbers)}", self.node) for _ in range(count)]
        tags = {row["accountName"]: row["reference"] for row in self.post("reports/customers")["rows"]}
        for one in made:
            one.account, one.tag = one.name, tags[one.name]
        return made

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
