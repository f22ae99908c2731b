"""A market of a test's own, with a buyer and a seller. It works on the last release too."""

import json
from decimal import Decimal

import pytest

from castle import Refused, until


def rejection(call, *arguments, **options):
    with pytest.raises(Refused) as error:
        call(*arguments, **options)
    return error.value


class Market:
    """A new coin against USDT without commission. `fields` change its definition."""

    def __init__(self, cluster, coin, **fields):
        self.cluster, self.coin, self.quote = cluster, coin, fields.get("quote", "USDT")
        self.name = coin + self.quote
        self.listed = self.list(fields)
        self.buyer = self.customer("buyer", **{self.quote: 10**7})
        self.seller = self.customer("seller", **{coin: 100})
        cluster.wait_shown()

    def list(self, fields):
        self.cluster.admin("POST", "/admin/v1/assets", {"name": self.coin})
        return self.cluster.admin("POST", "/admin/v1/symbols", {
            "name": self.name, "base": self.coin, "quote": self.quote, "tickSize": "0.01", "stepSize": "0.001",
            "makerFee": "0", "takerFee": "0", **fields})

    def customer(self, role, **funds):
        return self.cluster.customer(f"{self.coin.lower()}-{role}", **funds)

    def buy(self, quantity, price, **more):
        return self.buyer.order(self.name, "BUY", quantity=quantity, price=price, **more)

    def sell(self, quantity, price, **more):
        return self.seller.order(self.name, "SELL", quantity=quantity, price=price, **more)

    def trade(self, price):
        self.buy(1, price)
        self.sell(1, price)

    def stop(self, quantity, price):
        """Places a stop loss of the seller."""
        return self.sell(quantity, None, kind="STOP_LOSS", stopPrice=price)

    def sale(self, order):
        """Returns the present state of an order of the seller."""
        return self.seller.get("/api/v3/order", self.cluster.alive()[0], symbol=self.name, orderId=order["orderId"])

    def wait_triggered(self, stop):
        return until(60, lambda: self.sale(stop), lambda: (found := self.sale(stop))["isWorking"] and found, pause=0.1)

    def replacement(self, old, side, kind, **more):
        """Returns the parameters of a cancel-replace."""
        return {
            "symbol": self.name, "cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrderId": old["orderId"], "side": side,
            "type": kind, "quantity": "1", "newOrderRespType": "FULL", **more}

    def mass_quote(self, order):
        """Returns the parameters of a batch that cancels all open orders, and places this one."""
        orders = json.dumps([{**order, "newClientOrderId": "quote"}])
        return {"symbol": self.name, "cancelAll": "true", "batchOrders": orders, "newOrderRespType": "FULL"}

    def admin(self, verb, **body):
        return self.cluster.admin("POST", f"/admin/v1/symbols/{self.name}/{verb}", body, self.cluster.alive()[0])

    def public(self, path):
        self.cluster.wait_shown()
        return self.cluster.public(f"/api/v3/{path}?symbol={self.name}", self.cluster.alive()[0])

    def info(self):
        return self.public("exchangeInfo")["symbols"][0]

    def wait_status(self, status):
        until(30, self.info, lambda: self.info()["status"] == status, pause=0.2)

    def trades(self):
        return [(float(one["qty"]), float(one["price"])) for one in self.public("trades")]

    def depth(self, side):
        """Returns the quantity and price of each level of "bids" or "asks"."""
        return [(float(quantity), float(price)) for price, quantity in self.public("depth")[side]]


def progress(order):
    """Returns an order's status, limit and executed quantity."""
    return order["status"], float(order["price"]), float(order["executedQty"])


def holding(customer, asset):
    """Returns the sum of the free and the locked balance."""
    return sum(map(Decimal, customer.balances(customer.cluster.alive()[0]).get(asset, ())))
