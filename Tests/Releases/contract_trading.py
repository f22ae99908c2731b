"""Probes the FIX API, the payloads of the streams, and the response keys of the Binance API.

Not here: the routes, methods, parameters and stream names (Tests/GatewayTests/Binance/ContractTests.swift).
"""

import time
from xml.etree import ElementTree

from castle import ROOT
from contract_lines import with_keys
from fix import FIXCluster, Key, Session
from raw_socket import RawSocket
from test_events import listen_key
from test_fix import GENEROUS, SYMBOL, limit

STREAMS = ["!miniTicker@arr", *(f"btcusdt@{name}" for name in (
    "aggTrade", "avgPrice", "bookTicker", "depth", "depth5", "kline_1m", "miniTicker", "referencePrice", "ticker",
    "trade"))]
USER_EVENTS = {"executionReport", "listStatus", "outboundAccountPosition", "balanceUpdate"}
OCO = (
    f"1385=1|73=2|11=below|55={SYMBOL}|54=2|40=3|1102=45000|1109=D|38=0.01|25010=1|25011=2|25012=1|25013=2|"
    f"11=above|55={SYMBOL}|54=2|40=2|18=6|44=55000|38=0.01|25010=1|25011=1|25012=0|25013=2")
STOP = "40=4|59=1|44=49000|38=0.01|1100=4|1101=1|1107=2|1109=D|1102=49000|25009=100"
# Requests that lead to every kind of response, in this order. The book has a bid at 49,900 and an ask at 50,000.
ORDER_ENTRY = [
    ("D", limit("iceberg", price=49_000) + "|111=0.005|847=1000000|7940=7|25001=3"),
    ("D", f"11=total|55={SYMBOL}|54=1|40=1|152=500"),
    ("D", f"11=pegged|55={SYMBOL}|54=1|40=P|59=1|38=0.01|1094=5|835=1|836=3|211=0"),
    ("D", f"11=stop|55={SYMBOL}|54=2|{STOP}"),
    ("D", limit("expires", price=48_000).replace("59=1", "59=3")),
    ("D", limit("own", price=49_950, quantity="0.02")),
    ("D", limit("prevented", side=2, price=49_950) + "|25001=4"),
    ("D", limit("amended", price=49_000, quantity="0.02")),
    ("D", limit("amended", price=49_000)),
    ("XAK", f"11=smaller|41=amended|55={SYMBOL}|38=0.01"),
    ("XAK", f"11=larger|41=smaller|55={SYMBOL}|38=5"),
    ("XCN", "25033=1|41=smaller|25034=out|" + limit("replaced", price=49_000)),
    ("F", f"11=cancel|41=replaced|55={SYMBOL}"),
    ("F", f"11=again|41=replaced|55={SYMBOL}|25002=1"),
    ("E", f"25014=list|{OCO}"),
    ("F", f"11=unlist|25015=list|55={SYMBOL}"),
    ("E", "25014=unfunded|" + OCO.replace("38=0.01", "38=8000")),
    *[("q", f"11=all|55={SYMBOL}|530=1")] * 2,
    ("D", limit("nowhere").replace(SYMBOL, "NOPE")),
    ("1", "112=ping")]
BOOK = f"263=1|146=1|55={SYMBOL}|267=2|269=0|269=1"
MARKET_DATA = [
    ("x", f"320=one|559=0|55={SYMBOL}"), ("V", f"262=depth|264=5|266=Y|{BOOK}"), ("V", f"262=best|264=1|{BOOK}"),
    ("V", f"262=best|264=1|{BOOK}"), ("V", f"262=trades|263=1|146=1|55={SYMBOL}|267=1|269=2")]


def dictionary_lines():
    """Yields the fields, values and messages of the data dictionaries, from which clients generate code.

    Tests/Compat checks that the server has exactly these tags and message types.
    """
    for path in (ROOT / "deploy" / "fix").glob("*.xml"):
        root, item = ElementTree.parse(path).getroot(), f"fix {path.name}"

        def members(element):
            for member in element:
                if member.tag == "component":
                    yield from members(root.find(f"components/component[@name='{member.get('name')}']"))
                else:
                    yield member.get("name")
                    yield from members(member)

        for field in root.find("fields"):
            yield f"{item} tag {field.get('number')} {field.get('name')}"
            yield from (f"{item} tag {field.get('number')}={value.get('enum')}" for value in field)
        for message in root.find("messages"):
            named = f"{item} message {message.get('msgtype')} {message.get('name')}"
            yield named
            yield from (f"{named}: {name}" for name in members(message))


def converse(session, requests):
    """Yields the tags of the requests that get no Reject, and the tags of the responses."""
    for kind, fields in requests:
        session.send(kind, fields)
        responses = session.settle()
        if not any(message[35] == "3" for message in responses):
            yield from (f"fix accepts {kind}: {field.partition('=')[0]}" for field in fields.split("|"))
        yield from sent_tags(*responses)


def sent_tags(*messages):
    return {f"fix sends {message[35]}: {tag}" for message in messages for tag, _ in message.pairs}


def fix_lines(cluster, trader):
    key = Key(cluster, trader.name)
    for fields in ("9406=Y", "25036=2|25000=5000", "8013=Y"):
        with Session(key).log_on(fields) as session:
            yield from (f"fix accepts A: {field.partition('=')[0]}" for field in fields.split("|"))
            yield from sent_tags(session.ask("5"))
    with Session(key, market=True).log_on() as market, Session(key).log_on("26001=now") as orders:
        yield from sent_tags(orders.logon, orders.ask("XLQ", "6136=limits"))
        yield from converse(market, MARKET_DATA)
        yield from converse(orders, ORDER_ENTRY)
        # The orders have changed all three subscriptions.
        waiting = {"depth", "best", "trades"}
        while waiting:
            update = market.read()
            if update[35] == "X":
                waiting.discard(update[262])
            yield from sent_tags(update)


def messages(socket, names, name_of):
    """Reads until every name has had a message, and yields the keys of all messages."""
    waiting, end = set(names), time.monotonic() + 60
    while waiting:
        assert time.monotonic() < end, f"no message of {waiting}"
        name, payload = name_of(socket.answer())
        waiting.discard(name)
        yield from with_keys(f"message {name}", payload)


def schema_keys(document, schema, place=""):
    """Yields the keys that a JSON schema describes, in the notation of `keys`."""
    if "$ref" in schema:
        *_, group, name = schema["$ref"].split("/")
        schema = document["components"][group][name]
    for name, member in schema.get("properties", {}).items():
        yield f"{place}{name}"
        yield from schema_keys(document, member, f"{place}{name}.")
    for part in (*schema.get("oneOf", []), *schema.get("anyOf", []), *schema.get("allOf", []), schema.get("items")):
        if part:
            yield from schema_keys(document, part, place)


def response_lines(document):
    """Yields the keys in the node's OpenAPI description. Tests/Cluster/test_openapi.py holds the responses to it."""
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            for content in operation["responses"].get("200", {}).get("content", {}).values():
                yield from (
                    f"response {method.upper()} {path}: {key}" for key in schema_keys(document, content["schema"]))


def trading_interfaces():
    yield from dictionary_lines()
    with FIXCluster(nodes=1, extra=GENEROUS) as cluster:
        yield from response_lines(cluster.public("/castle/v1/openapi.json"))
        maker, trader = (cluster.customer(name, BTC=1000, USDT=100_000_000) for name in ("maker", "trader"))
        for side, price in (("BUY", "49900"), ("SELL", "50000")):
            maker.order(SYMBOL, side, price=price, quantity="1")
        port, combined = cluster.client_ports[0], "/stream?streams=" + "/".join(STREAMS)
        with RawSocket(port, combined) as market, RawSocket(port, f"/ws/{listen_key(trader, 0)}") as account:
            yield from fix_lines(cluster, trader)
            # The deposit causes the last user data event, so all earlier ones are read.
            deposit = {"account": "trader", "asset": "BTC", "amount": "1", "id": "last"}
            cluster.admin("POST", "/admin/v1/deposits", deposit)
            yield from messages(market, STREAMS, lambda message: (message["stream"], message["data"]))
            yield from messages(account, USER_EVENTS, lambda message: (message["e"], message))
