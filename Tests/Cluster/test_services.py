"""The OpenAPI description for services holds for real responses, for every event type, and under schemathesis."""

import json

import jsonschema
import pytest
import requests
import schemathesis
from browser import PASSWORD, Browser
from castle import Cluster
from hypothesis import HealthCheck, given, seed, settings
from model_bank import OWN
from money import COLD, Owner, open_money
from restorable import Restorable
from test_exctl import ok
from test_identity import Service, link_of
from test_markets import rejection
from test_openapi import CHECKS, REQUESTS


def strict(schema):
    """Returns a JSON Schema that also rejects the fields that an OpenAPI schema omits."""
    found = {**schema}
    for part in map(strict, found.pop("allOf", [])):
        found["properties"] = {**found.get("properties", {}), **part["properties"]}
        found["required"] = found.get("required", []) + part.get("required", [])
    if found.get("properties"):
        found["properties"] = {name: strict(field) for name, field in found["properties"].items()}
        found["additionalProperties"] = False
    if "items" in found:
        found["items"] = strict(found["items"])
    return {"anyOf": [{"type": "null"}, found]} if found.pop("nullable", False) else found


class Described:
    """Sends each request as a service whose role the description names."""

    def __init__(self, cluster):
        self.cluster, self.url, self.succeeded = cluster, f"http://127.0.0.1:{cluster.admin_ports[0]}", set()
        self.services = {role: Service(cluster, role, role) for role in ("custody", "identity", "reporting")}
        self.document = self.services["reporting"].ask("openapi.json")[1]
        self.operations = {
            f"{method.upper()} {path.removeprefix('/admin/v1/')}": operation
            for path, methods in self.document["paths"].items() for method, operation in methods.items()}

    def send(self, label, role, number, fields):
        method, path = label.format(user=number, account=number).split()
        return requests.request(
            method, f"{self.url}/admin/v1/{path}", headers=self.services[role].headers, timeout=30,
            **{"params" if method == "GET" else "json": fields})

    def ask(self, label, number=None, **fields):
        operation = self.operations[label]
        if "requestBody" in operation:
            jsonschema.validate(fields, strict(operation["requestBody"]["content"]["application/json"]["schema"]))
        response = self.send(label, operation["tags"][0], number, fields)
        assert response.status_code == 200, (label, response.text)
        self.succeeded.add(label)
        kind = response.headers["Content-Type"].split(";")[0]
        schema = operation["responses"]["200"]["content"][kind]["schema"]
        if kind != "application/json":
            return response.text
        jsonschema.validate(response.json(), strict(schema))
        return response.json()


@pytest.fixture(scope="module")
def described():
    with Cluster(nodes=1) as cluster:
        open_money(cluster)
        ok(cluster, "people", "policy", "signup=approval", "verificationUrl=https://kyc.example")
        made = Described(cluster)
        made.ada = Owner(cluster, "ada", BTC=10, USDT=1_000_000)
        verify(cluster, made.ask)
        connect(cluster, made.ask, made.ada)
        trade(cluster, made.ada.program("trade"))
        yield made


def verify(cluster, ask):
    ben, name = Browser(cluster), "ben@example.com"
    ben.send("POST", "signup", {"name": name, "password": PASSWORD})
    ben.login(name)
    person = ask("POST verification", token=link_of(ben).split("=")[1])["person"]
    ask("POST people/{user}/unlock", person)
    ask("POST people/{user}/level", person, level=2, days=30, note="passport")
    ask("POST people/{user}/lock", person, note="passport")
    ask("GET people/{user}", person)
    for action in ("unlock", "close", "erase"):
        cluster.admin("POST", f"/admin/v1/people/{person}/{action}", {})


def connect(cluster, ask, ada):
    btc, addresses = {"network": "BTC", "asset": "BTC"}, [f"bc1q{letter * 38}" for letter in "acd"]
    ask("POST custody/addresses", network="BTC", addresses=addresses)
    ask("POST custody/addresses/retire", network="BTC", addresses=addresses[2:])
    address = ada.send("GET", "deposits/address?asset=BTC")["address"]
    for count in (1, 2):
        ask("POST custody/deposits", **btc, txId=f"in{count}", address=address, amount="1", confirmations=count)
    for name in "abc":
        cluster.admin("POST", "/admin/v1/withdrawals/request", {
            **btc, "account": ada.account, "amount": "0.1", "fee": "0.01", "address": COLD, "id": name})
        cluster.admin("POST", "/admin/v1/withdrawals/approve", {"id": name})
        ask("POST withdrawals/claim", id=name)
    ask("POST withdrawals/sent", id="a", txId="slow", output=0)
    ask("POST withdrawals/sent", id="a", txId="fast", output=0, replaces="slow")
    ask("POST withdrawals/confirm", id="a", txId="fast", output=0)
    ask("POST withdrawals/fail", id="b", note="dust")
    ask("POST custody/fees", **btc, txId="fast", amount="0.0001")
    ask("POST custody/holdings", **btc, wallet="hot", amount="5", inFlight="0", height=7)
    for name in "ab":
        ask("POST custody/findings", network="BTC", id=name, text="an unknown payment", dismissible=True)
    ask("POST custody/findings/remove", network="BTC", id="a")
    ask("POST custody/unassigned", **btc, txId="stray", address=addresses[2], amount="1", confirmations=2)
    ask("POST custody/lease", network="BTC", holder="host", process=1, seconds=2)
    cluster.admin("POST", "/admin/v1/networks", {
        "asset": "ETH", "network": "SEPA", "addressFormat": "iban", "sharedAddress": OWN})


def repeat_lost_withdrawal():
    """Returns the routes that have succeeded."""
    with Restorable() as cluster:
        open_money(cluster)
        made, account = Described(cluster), cluster.customer("ada").account
        cluster.save()
        cluster.lose_everything_later()
        made.ask("POST custody/lease", network="BTC", holder="host", process=1, seconds=60, reconciling=True)
        made.ask("POST withdrawals/repeat", id="lost", accountId=account, asset="BTC", amount="1", fee="0",
                 network="BTC", address=COLD)
        return made.succeeded


def trade(cluster, ada):
    maker, market = cluster.customer("maker", BTC=10), {"symbol": "BTCUSDT"}
    sale = maker.order("BTCUSDT", "SELL", price=60_000, quantity=2)["orderId"]
    maker.order("BTCUSDT", "SELL", price=59_000, quantity=0.1)
    ada.order("BTCUSDT", "BUY", price=59_000, quantity=0.1)
    ada.send("POST", "/api/v3/order/oco", {
        **market, "side": "BUY", "quantity": 0.1, "price": 50_000, "stopPrice": 60_000})
    ada.order("BTCUSDT", "SELL", price=59_500, quantity=0.1)
    ada.order("BTCUSDT", "BUY", price=60_000, quantity=0.1, selfTradePreventionMode="EXPIRE_MAKER")
    maker.send("PUT", "/api/v3/order/amend/keepPriority", {**market, "orderId": sale, "newQty": 1})
    rejection(maker.send, "POST", "/api/v3/order/cancelReplace", {
        **market, "cancelOrderId": sale, "cancelReplaceMode": "STOP_ON_FAILURE", "side": "SELL", "type": "LIMIT_MAKER",
        "price": 60_000, "quantity": 50})
    for path, body in {
        "symbols/BTCUSDT/commission": {"standard": {"maker": "0.001", "taker": "0.002"}},
        "discount": {"asset": "ETH", "factor": "0.5"}, "limits": {"maxOrders": 100}, "symbols/ETHUSDT/auction": {},
        "fee-tiers": {"asset": "USDT", "tiers": [{"volume": "0", "maker": "-0.0001", "taker": "0.001"}]},
        "accounts": {"name": "desk", "parent": "maker"}, "accounts/desk/trade-group": {"group": 1},
    }.items():
        cluster.admin("POST", f"/admin/v1/{path}", body)


def test_every_route_responds_as_described(described):
    end = described.cluster.admin("POST", "/admin/v1/reports/journal", {})["end"]
    assert described.ask("GET reports/journal", **{"from": 0, "to": end})["lines"]
    for label in sorted(described.operations.keys() - described.succeeded - repeat_lost_withdrawal()):
        response = described.ask(label, described.ada.account)
        assert response and (isinstance(response, str) or next(iter(response.values()))), f"{label} is empty"


def test_every_event_type_occurs_as_described_and_without_personal_data(described):
    text, schemas = described.ask("GET events", limit=5000), described.document["components"]["schemas"]
    events = [json.loads(line) for line in text.splitlines()]
    with Restorable() as restored:
        restored.save()
        restored.lose_everything_later()
        events += restored.events()
    for event in events:
        jsonschema.Draft7Validator(strict(schemas[event["type"]])).validate(event)
    assert {event["type"] for event in events} == schemas.keys() - {"Error", "Event"}
    assert [event["type"].removeprefix("customer") for event in events if "person" in event] == [
        "Invited", "SignedUp", "SignedUp", "Approved", "LevelChanged", "Locked", "Unlocked", "Closed", "Erased"]
    assert "example.com" not in text and "passport" not in text


def test_a_role_that_is_not_named_is_rejected(described):
    for label, operation in described.operations.items():
        assert label.startswith("GET") or "reporting" not in operation["tags"]
        for role in described.services.keys() - operation["tags"]:
            assert described.send(label, role, 4, {}).status_code == 403, (label, role)
    for path in ("people", "customers", "audit", "log?from=1", "checklist"):
        assert described.services["reporting"].ask(path)[0] == 403, path


def test_responses_are_as_described_whatever_is_sent(described):
    def draw(operation, mode):
        @seed(1)
        @settings(max_examples=REQUESTS[mode], deadline=None, database=None, suppress_health_check=list(HealthCheck))
        @given(case=operation.as_strategy(mode))
        def run(case):
            headers = described.services[operation.definition.raw["tags"][0]].headers
            case.call_and_validate(base_url=described.url, headers=headers, checks=CHECKS)

        run()

    # With other names, hardly any request would pass the first check.
    for body in filter(None, (operation.get("requestBody") for operation in described.operations.values())):
        for name in ("network", "asset"):
            body["content"]["application/json"]["schema"]["properties"].get(name, {}).update(enum=["BTC"])
    schema = schemathesis.openapi.from_dict(described.document)
    schema.validate()
    for operation in (found.ok() for found in schema.get_all_operations()):
        for mode in REQUESTS:
            if mode == schemathesis.GenerationMode.POSITIVE or operation.query or operation.body:
                draw(operation, mode)
