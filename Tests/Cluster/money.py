"""money: a venue that takes deposits and withdrawals of BTC, and customers who move theirs.

Not here: wallets (test_custody), what has to hold (the test_ files).
"""

from browser import PASSWORD, Browser, invite
from castle import LIMITS, Customer
from people import App

COLD = "bc1qar0srrr7xfkvy5l643lydnw9re59gtzzwf5mdq"


def open_money(cluster, **terms):
    """Over one network, 3 BTC a day, to addresses that can be used at once."""
    def post(path, **body):
        return cluster.admin("POST", f"/admin/v1/{path}", body)

    post("policy", newAddressHours=0)
    post(
        "networks", asset="BTC", network="BTC", deposits=True, withdrawals=True, default=True, fee="0.0001",
        min="0.001", aloneMax="1", oneMax="5", confirmations=2, addressPattern="bc1[a-z0-9]{20,60}", **LIMITS | terms)
    post("allowances", asset="BTC", level=0, amount="3")
    cluster.wait_shown()


class Owner(Browser):
    """A customer with money, an address in the book, and an app that gives out each code once."""

    def __init__(self, cluster, name, clock=None, **funds):
        super().__init__(cluster)
        self.name = f"{name}@example.com"
        self.accept(invite(cluster, self.name))
        self.account = cluster.admin("GET", f"/admin/v1/people/{self.name}")["account"]
        for asset, amount in (funds or {"BTC": 10}).items():
            cluster.admin("POST", "/admin/v1/deposits", {
                "account": self.account, "asset": asset, "amount": str(amount), "id": f"{name}-{asset}"})
        self.payee = self.send(
            "POST", "payees", {"asset": "BTC", "address": COLD, "label": "cold", "password": PASSWORD})["number"]
        setup = self.send("POST", "factor", {"password": PASSWORD})
        self.app = App(setup["secret"], clock)
        self.send("POST", "factor/confirm", {"setup": setup["setup"], "code": self.app.code()})

    def withdraw(self, amount, node=0, code=None, **more):
        body = {"payee": self.payee, "amount": amount, "code": code or self.app.code()}
        return self.send("POST", "withdrawals", body, node, **more)

    def program(self, *permissions):
        """A key that may withdraw, and whatever else is named."""
        made = self.send("POST", "keys", {
            "permissions": ["withdraw", *permissions], "addresses": ["127.0.0.0/8"], "code": self.app.code()})
        return Customer(self.cluster, self.name, made["apiKey"], made["secretKey"], self.account)
