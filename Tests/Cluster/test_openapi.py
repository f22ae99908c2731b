"""What the OpenAPI description says holds, for requests that succeed and for whatever schemathesis draws from it."""

import hashlib
import hmac
import json
import time

import pytest
import requests
import schemathesis
from hypothesis import HealthCheck, given, seed, settings
from schemathesis import GenerationMode
from schemathesis.checks import not_a_server_error
from schemathesis.specs.openapi.checks import (
    content_type_conformance,
    response_schema_conformance,
    status_code_conformance,
)

from castle import Cluster, Customer
from money import COLD, Owner, open_money

CHECKS = [not_a_server_error, status_code_conformance, content_type_conformance, response_schema_conformance]
# Requests an operation: such as the description allows, and others.
REQUESTS = {GenerationMode.POSITIVE: 8, GenerationMode.NEGATIVE: 4}
# What this venue knows: with other names and amounts hardly any request would get further than the first check.
KNOWN = {
    "symbol": {"enum": ["BTCUSDT", "ETHUSDT"]}, "symbols": {"enum": ['["BTCUSDT"]', '["ETHUSDT","BTCUSDT"]']},
    "orderId": {"maximum": 200}, "orderListId": {"maximum": 50}, "trailingDelta": {"maximum": 500},
    "timeZone": {"enum": ["8", "-3:30"]}, "permissions": {"enum": ["SPOT"]}, "coin": {"enum": ["BTC", "USDT"]},
    "network": {"enum": ["BTC"]}}
# With those of these that it takes, each query succeeds.
PLAIN = {"symbol": "BTCUSDT", "interval": "1m", "spotBNBBurn": "false", "email": "desk", "transactionType": 0}
AMOUNTS = {"price": ["20000", "60000", "61000.5"], "qty": ["0.001", "0.5"], "quantity": ["0.001", "0.02"]}


def narrowed(document):
    """The description with parameters that mean something here."""
    for operations in document["paths"].values():
        for operation in operations.values():
            for parameter in operation["parameters"]:
                name = parameter.get("name", "")
                parameter.get("schema", {}).update(KNOWN.get(name, {}))
                for ending, amounts in AMOUNTS.items():
                    if name.lower().endswith(ending):
                        parameter["schema"]["enum"] = amounts
    return document


class Signed(requests.auth.AuthBase):
    """Puts a customer's key, the time and a signature where they belong."""

    def __init__(self, customer):
        self.customer = customer

    def __call__(self, request):
        address, _, query = request.url.partition("?")
        own = [pair for pair in query.split("&") if pair.split("=")[0] not in ("timestamp", "recvWindow", "signature")]
        query = "&".join([*filter(None, own), f"timestamp={int(time.time() * 1000)}"])
        signature = hmac.new(self.customer.secret.encode(), query.encode(), hashlib.sha256).hexdigest()
        request.url = f"{address}?{query}&signature={signature}"
        request.headers["X-MBX-APIKEY"] = self.customer.key
        return request


class Described:
    """The operations of the description. Every answer is compared with it."""

    def __init__(self, cluster):
        schema = schemathesis.openapi.from_dict(narrowed(cluster.public("/castle/v1/openapi.json")))
        self.operations = {found.ok().label: found.ok() for found in schema.get_all_operations()}
        self.address, self.session = f"http://127.0.0.1:{cluster.client_ports[0]}", requests.Session()
        self.signer, self.desk = Signed(cluster.trader), Signed(cluster.desk)
        self.succeeded = set()

    def is_served(self, label):
        return "200" in self.operations[label].definition.raw["responses"]

    def send(self, operation, case):
        signer = self.signer if operation.definition.raw["security"] else None
        if "/sub-account/transfer/" in operation.label:
            signer = self.desk
        response = case.call(base_url=self.address, session=self.session, auth=signer)
        case.validate_response(response, checks=CHECKS)
        if response.status_code == 200:
            self.succeeded.add(operation.label)
        return response

    def draw(self, operation, mode):
        """Sends requests that the description allows, or others."""
        @seed(1)
        @settings(
            max_examples=REQUESTS[mode], deadline=None, database=None, suppress_health_check=list(HealthCheck))
        @given(case=operation.as_strategy(mode))
        def run(case):
            self.send(operation, case)

        run()

    def ask(self, label, **parameters):
        """Sends a request that has to succeed."""
        operation = self.operations[label]
        response = self.send(operation, operation.Case(query=parameters))
        assert response.status_code == 200, (label, response.text)
        return response.text if "csv" in response.headers["content-type"][0] else response.json()


@pytest.fixture(scope="module")
def described():
    """One node with a customer's program, and a market that another customer quotes."""
    with Cluster(nodes=1, extra=["--request-weight-per-minute", "100000000"]) as running:
        open_money(running, sharedAddress="bc1qshared", tagPattern="[0-9]+")
        running.trader = Owner(running, "trader", USDT=100_000_000, BTC=1000).program("trade", "transfer")
        running.admin("POST", f"/admin/v1/accounts/{running.trader.account}/limits", {
            "per10Seconds": 1_000_000, "perDay": 100_000_000})
        sub = running.admin("POST", "/admin/v1/accounts", {
            "name": "desk", "parent": running.trader.account, "permissions": ["transfer"]})
        running.desk = Customer(running, "desk", sub["apiKey"], sub["secretKey"], sub["accountId"])
        maker = running.customer("maker", USDT=100_000_000, BTC=1000)
        for price, side in [("59990", "BUY"), ("60010", "SELL")]:
            maker.order("BTCUSDT", side, quantity="100", price=price)
        yield Described(running)


def orders(ask):
    """Every call that makes, changes or ends an order."""
    buy = {"symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "price": "20000"}
    for name in "abcd":
        ask("POST /api/v3/order", **buy, quantity="0.01", newClientOrderId=name)
    ask("POST /api/v3/order", symbol="BTCUSDT", side="SELL", type="MARKET", quantity="0.01")
    ask("POST /api/v3/order/test", **buy, quantity="0.01")
    number = ask("GET /api/v3/order", symbol="BTCUSDT", origClientOrderId="b")["orderId"]
    ask("DELETE /api/v3/order", symbol="BTCUSDT", origClientOrderId="a")
    ask("PUT /api/v3/order/amend/keepPriority", symbol="BTCUSDT", origClientOrderId="b", newQty="0.005")
    for label in ("GET /api/v3/order/amendments", "GET /api/v3/myPreventedMatches"):
        ask(label, symbol="BTCUSDT", orderId=number)
    ask(
        "POST /api/v3/order/cancelReplace", **buy, quantity="0.01", cancelOrigClientOrderId="c",
        cancelReplaceMode="STOP_ON_FAILURE")
    items = [{**buy, "quantity": "0.01", "newClientOrderId": "e"}] * 2
    ask(
        "POST /castle/v1/batchOrders", symbol="BTCUSDT", batchOrders=json.dumps(items),
        cancels=json.dumps([{"origClientOrderId": "d"}] * 2))
    pair = {
        "symbol": "BTCUSDT", "aboveType": "LIMIT_MAKER", "abovePrice": "90000", "belowType": "STOP_LOSS",
        "belowStopPrice": "10000"}
    made = ask("POST /api/v3/orderList/oco", **pair, side="SELL", quantity="0.01")
    ask("GET /api/v3/orderList", orderListId=made["orderListId"])
    ask("DELETE /api/v3/orderList", symbol="BTCUSDT", orderListId=made["orderListId"])
    ask(
        "POST /api/v3/order/oco", symbol="BTCUSDT", side="SELL", quantity="0.01", price="90000", stopPrice="10000")
    first = {
        "symbol": "BTCUSDT", "workingType": "LIMIT", "workingSide": "BUY", "workingQuantity": "0.01",
        "workingPrice": "20000", "workingTimeInForce": "GTC", "pendingSide": "SELL"}
    then = {"pendingType": "LIMIT", "pendingPrice": "90000", "pendingTimeInForce": "GTC"}
    both = {f"pending{name[0].upper()}{name[1:]}": value for name, value in pair.items() if name != "symbol"}
    ask("POST /api/v3/orderList/oto", **first, **then, pendingQuantity="0.01")
    ask("POST /api/v3/orderList/otoco", **first, **both, pendingQuantity="0.01")
    ask("POST /api/v3/orderList/opo", **first, **then)
    ask("POST /api/v3/orderList/opoco", **first, **both)
    ask("DELETE /api/v3/openOrders", symbol="BTCUSDT")
    for label, name in [("GET /castle/v1/orders", "orders"), ("GET /castle/v1/trades", "trades")]:
        page = ask(label, limit=1)
        assert len(page[name]) == 1
        ask(label, **({"before": page["next"]} if page["next"] else {}))


def test_answers_are_as_described_whatever_is_sent(described):
    for operation in described.operations.values():
        for mode in REQUESTS:
            # Without parameters there is nothing to do wrong.
            if mode == GenerationMode.POSITIVE or operation.query:
                described.draw(operation, mode)
    # What succeeds among the draws is luck, and changes with each new parameter.
    described.succeeded.clear()
    # A countdown that was drawn would cancel the orders that follow, at a moment of its own.
    for market in [{}, *({"symbol": symbol} for symbol in KNOWN["symbol"]["enum"])]:
        described.ask("POST /castle/v1/countdownCancelAll", countdownTime=0, **market)
    orders(described.ask)
    described.ask("POST /sapi/v1/capital/withdraw/apply", coin="BTC", address=COLD, amount="0.5")
    described.ask("GET /sapi/v1/capital/deposit/address", coin="BTC")
    described.ask(
        "POST /sapi/v1/sub-account/universalTransfer", toEmail="desk", fromAccountType="SPOT", toAccountType="SPOT",
        asset="USDT", amount="2")
    described.ask("POST /sapi/v1/sub-account/transfer/subToMaster", asset="USDT", amount="1")
    for version in ("v1", "v3"):
        key = described.ask(f"POST /api/{version}/userDataStream")
        for method in ("PUT", "DELETE"):
            described.ask(f"{method} /api/{version}/userDataStream", **key)
    served = {label for label in described.operations if described.is_served(label)}
    for label in sorted(served - described.succeeded):
        names = {parameter.name for parameter in described.operations[label].query}
        described.ask(label, **{name: value for name, value in PLAIN.items() if name in names})
    assert described.succeeded == served
