"""Differential fuzzing: the last release and today's program give the same response to every trading request, also when
several errors compete.

Both start from copies of one data directory, and receive the same requests over REST, the WebSocket API and FIX.
CASTLE_FUZZ_REQUESTS sets the number of requests per protocol, and CASTLE_FUZZ_SEED the seed.
"""

import contextlib
import copy
import hmac
import json
import os
import random
import re
import shutil
import signal
import time
import urllib.parse

import pytest

from castle import connection_to
from fix import FIXCluster, Key, Session
from last_release import RELEASE
from raw_socket import RawSocket, frame

REQUESTS = int(os.environ.get("CASTLE_FUZZ_REQUESTS", 6000))
SEED = int(os.environ.get("CASTLE_FUZZ_SEED", 1))
LIMITS = [
    "--request-weight-per-minute", "1000000000", "--raw-requests-per-5-minutes", "1000000000",
    "--fix-messages-per-10-seconds", "1000000000"]

# Valid values, by the end of a parameter's name in lower case. The first match counts.
VALUES = {
    "symbol": ["BTCUSDT", "ETHUSDT"], "side": ["BUY", "SELL", "sell"],
    "pegpricetype": ["PRIMARY_PEG", "MARKET_PEG"], "pegoffsettype": ["PRICE_LEVEL"], "pegoffsetvalue": ["1", "101"],
    "resptype": ["ACK", "RESULT", "FULL", "full"], "strategytype": ["1000000", "5"], "strategyid": ["7"],
    "type": ["LIMIT", "MARKET", "LIMIT_MAKER", "STOP_LOSS", "STOP_LOSS_LIMIT", "TAKE_PROFIT_LIMIT", "limit"],
    "timeinforce": ["GTC", "IOC", "FOK", "gtc"], "stopprice": ["49000", "51000"], "trailingdelta": ["100", "0"],
    "price": ["49999.99", "50000", "50000.01", "50000.001"], "quoteorderqty": ["100"],
    "quantity": ["0.01", "0.002", "0.0100"], "qty": ["0.001", "0"], "clientorderid": [f"c{n}" for n in range(300)],
    "orderid": [str(n) for n in range(1, 200)], "restrictions": ["ONLY_NEW", "ONLY_PARTIALLY_FILLED"],
    "preventionmode": ["NONE", "EXPIRE_TAKER", "EXPIRE_MAKER", "EXPIRE_BOTH", "DECREMENT"],
    "replacemode": ["STOP_ON_FAILURE", "ALLOW_FAILURE"], "recvwindow": ["5000", "60000", "60001", "4999.5"],
    "timeunit": ["MICROSECOND", "millisecond"], "returnratelimits": ["true", "FALSE"], "": ["1", "true"]}
ODD_VALUES = [
    "", " ", "0", "-1", "1.", ".1", "1e3", "0.000000001", "9" * 19, "9" * 21, "x", "é", 'a"b\\', "a&b=c", "x" * 37,
    "btcusdt", "NOTHING", "LIMIT", "BUY", "null", "\0"]
ORDER = ["symbol", "side", "type", "timeInForce", "quantity", "price", "newClientOrderId"]
OPTIONAL = [
    "quoteOrderQty", "stopPrice", "trailingDelta", "icebergQty", "strategyId", "strategyType", "newOrderRespType",
    "selfTradePreventionMode", "pegPriceType", "pegOffsetType", "pegOffsetValue", "recvWindow", "orderId",
    "cancelRestrictions", "timeUnit", "returnRateLimits", "computeCommissionRates", "a", "zz", "symbols", "Symbol"]
# The HTTP method and path, the WebSocket method and the usual parameters. Repetitions make an operation more likely.
OPERATIONS = [
    *6 * [("POST", "/api/v3/order", "order.place", ORDER)],
    *2 * [("DELETE", "/api/v3/order", "order.cancel", ["symbol", "origClientOrderId"])],
    ("POST", "/api/v3/order/test", "order.test", ORDER),
    ("GET", "/api/v3/order", "order.status", ["symbol", "orderId"]),
    ("DELETE", "/api/v3/openOrders", "openOrders.cancelAll", ["symbol"]),
    ("PUT", "/api/v3/order/amend/keepPriority", "order.amend.keepPriority", ["symbol", "origClientOrderId", "newQty"]),
    ("POST", "/api/v3/order/cancelReplace", "order.cancelReplace",
     [*ORDER, "cancelReplaceMode", "cancelOrigClientOrderId"]),
    ("POST", "/api/v3/orderList/oto", "orderList.place.oto",
     ["symbol", *(leg + name for leg in ("working", "pending")
                  for name in ("Type", "Side", "Price", "Quantity", "TimeInForce"))]),
    ("POST", "/castle/v1/batchOrders", "batchOrders.place", ["symbol", "batchOrders"])]
FIX_FIELDS = {
    "11": VALUES["clientorderid"], "41": VALUES["clientorderid"], "55": VALUES["symbol"], "54": ["1", "2"],
    "40": ["2", "2", "2", "1", "4"], "59": ["1", "1", "3", "4"], "38": VALUES["quantity"], "44": VALUES["price"],
    "152": ["100"], "111": ["0.001"], "847": VALUES["strategytype"], "25001": ["1", "2", "3"], "25033": ["1", "2"],
    "25000": VALUES["recvwindow"], "37": VALUES["orderid"], "530": ["1"]}
FIX_ORDER = ["11", "55", "54", "40", "59", "38", "44"]
FIX_MESSAGES = [
    *5 * [("D", FIX_ORDER)], ("F", ["11", "41", "55"]), ("XAK", ["11", "41", "55", "38"]),
    ("XCN", ["25033", "41", *FIX_ORDER]), ("q", ["11", "55", "530"])]


class Generator(random.Random):
    """Makes requests that are valid or have a few faults."""

    def value(self, name):
        if name == "batchOrders":
            items = [self.pairs(ORDER, self.value, OPTIONAL) for _ in range(self.randrange(4))]
            return "[" + ",".join(members(item) for item in items) + "]"
        values = next(values for ending, values in VALUES.items() if name.lower().endswith(ending))
        # Most orders must be valid limit orders, or the books stay empty.
        is_usual = name.lower().endswith(("type", "timeinforce", "symbol")) and self.random() < 0.7
        return values[0] if is_usual else self.choice(values)

    def pairs(self, names, value, optional):
        pairs = [(name, value(name)) for name in names]
        for _ in range(self.choice([0, 0, 1, 1, 2, 3])):
            at, fault = self.randrange(len(pairs)) if pairs else 0, self.randrange(8) if pairs else 7
            if fault == 0:
                del pairs[at]
            elif fault == 1:
                pairs.append(pairs[at])
            elif fault in (2, 3):
                pairs[at] = pairs[at][0], self.choice(ODD_VALUES)
            else:
                name = self.choice(optional)
                pairs.append((name, value(name)))
        if self.random() < 0.005:
            pairs += [(f"p{n}", "1") for n in range(self.randrange(50, 62))]
        return pairs

    def request(self, customers):
        """Returns an operation, an API key, a secret and the parameters without the signature."""
        *operation, names = self.choice(OPERATIONS)
        customer = self.choice(customers)
        key = self.rarely(customer.key, customer.key[:-1], customer.key[::-1], customer.key[:-1] + "-")
        now = int(time.time() * 1000)
        stamp = self.rarely(now, now * 1000, now + 30_000, now - 30_000, now - 600_000, "", "x", None)
        pairs = self.pairs(names, self.value, OPTIONAL) + ([] if stamp is None else [("timestamp", str(stamp))])
        self.shuffle(pairs)
        return operation, key, self.rarely(customer.secret, "another secret"), pairs

    def signature(self, secret, text):
        digest = hmac.new(secret.encode(), text.encode(), "sha256").hexdigest()
        return self.rarely(digest, digest.upper(), digest[:-1], "", None)

    def rarely(self, usual, *others):
        return self.choice(others) if self.random() < 0.05 else usual


def members(pairs):
    return "{" + ",".join(f"{json.dumps(name)}:{json.dumps(value)}" for name, value in pairs) + "}"


def comparable(text):
    """Masks times, generated ids and log indexes. A mask keeps the length of its text."""
    for pattern in r"\b1[6-9]\d{11}(\d{3})?\b", r"\bx[A-Za-z0-9]{21}\b", r"\b20\d{6}-[\d:.]+":
        text = re.sub(pattern, lambda found: "#" * len(found[0]), text)
    if '"code":-1021' in text:
        # An expired write has an index only if it reached the log before the next tick.
        text = re.sub(r"X-Castle-Index: .*\n", "", text)
    return re.sub(r"(Date: |X-Castle-Index: ).*|(\|(?:9|10|17|26002)=)[^|]*", r"\1\2", text)


def compare(send, request):
    """Sends a request to both programs, within one interval of the rate limits, and returns today's response."""
    if (left := -time.time() % 10) < 0.5 or left > 9.9:
        time.sleep((left + 0.1) % 10)
    old, new = (comparable(send(side, request)) for side in range(2))
    assert new == old, f"seed {SEED}: {request}"
    return new


def check_variety(responses, pattern, errors):
    """Fails if the generator no longer reaches the engine or the checks."""
    codes = {code for response in responses for code in re.findall(pattern, response)}
    assert len(codes) >= errors, codes
    assert sum(bool(re.search(r'"tradeId"|\|150=F\|', response)) for response in responses) > REQUESTS / 200


@pytest.fixture
def twins():
    """Two nodes with equal state, which run the last release and today's program; their customers; and a FIX key."""
    old, new = (FIXCluster(nodes=1, extra=LIMITS) for _ in range(2))
    old.build = lambda node: RELEASE
    with old:
        customers = [old.customer(name, USDT=10**8, BTC=1000, ETH=1000) for name in ("anna", "bert")]
        key = Key(old, "anna")
        old.kill(0, signal.SIGTERM)
        shutil.copytree(old.folder, new.folder, dirs_exist_ok=True)
        new.token = old.token
        old.serve(0)
        with new:
            yield [old, new], customers, key


def test_rest(twins):
    nodes, customers, _ = twins
    generator, responses = Generator(SEED), []
    links = [connection_to(node.client_ports[0]) for node in nodes]

    def send(side, request):
        links[side].request(*request)
        response = links[side].getresponse()
        head = "".join(f"{name}: {value}\n" for name, value in response.getheaders())
        return f"{response.status}\n{head}{response.read().decode()}"

    for _ in range(REQUESTS):
        (method, path, _), key, secret, pairs = generator.request(customers)
        split = len(pairs) if method == "GET" else generator.choice([0, len(pairs), len(pairs), len(pairs) // 2])
        forms = [
            urllib.parse.urlencode(part) + generator.rarely("", "&", "&a=%4", "&%73ide=BUY", "&=", "&price")
            for part in (pairs[:split], pairs[split:])]
        if (signature := generator.signature(secret, "".join(forms))) is not None:
            at = generator.randrange(2) if forms[1] else 0
            parts = forms[at].split("&") if forms[at] else []
            parts.insert(generator.choice([len(parts), 0, len(parts) // 2]), f"signature={signature}")
            forms[at] = "&".join(parts)
        headers = {"X-MBX-APIKEY": key, **generator.rarely({}, {"X-MBX-TIME-UNIT": "MICROSECOND"})}
        responses.append(compare(send, (method, f"{path}?{forms[0]}", forms[1], generator.rarely(headers, {}))))
    check_variety(responses, r'"code":(-\d+)', 20)


def test_websocket_api(twins):
    nodes, customers, _ = twins
    generator, responses = Generator(SEED + 1), []
    with RawSocket(nodes[0].client_ports[0]) as old, RawSocket(nodes[1].client_ports[0]) as new:

        def send(side, text):
            link = (old, new)[side]
            link.send(frame(0x81, text.encode()))
            while (received := link.read())[0] == 0x89:
                link.send(frame(0x8A, received[1]))
            return received[1].decode()

        for number in range(REQUESTS):
            (_, _, method), key, secret, pairs = generator.request(customers)
            pairs += generator.rarely([("apiKey", key)], [])
            signed = "&".join(f"{name}={value}" for name, value in sorted(pairs))
            if (signature := generator.signature(secret, signed)) is not None:
                pairs.append(("signature", signature))
            parts = [
                f'"id":{generator.rarely(number, json.dumps("é" * 20), "null", "true", "[]", "1" * 300)}',
                f'"method":{generator.rarely(json.dumps(method), json.dumps("v3/" + method), "1", json.dumps("x"))}',
                f'"params":{generator.rarely(members(pairs), "null", "[]", members(pairs).replace(":", " : "))}']
            generator.shuffle(parts)
            text = "{" + ",".join(generator.rarely(parts, parts[1:], parts + parts[:1])) + "}"
            escaped = text.replace("T", "\\u0054"), text.replace("o", "\\u006f")
            text = generator.rarely(text, text[:generator.randrange(len(text))], *escaped)
            responses.append(compare(send, text))
    check_variety(responses, r'"code":(-\d+)', 20)


def test_fix(twins):
    nodes, _, key = twins
    generator, responses = Generator(SEED + 2), []
    with contextlib.ExitStack() as stack:
        sessions = []
        for node in nodes:
            own = copy.copy(key)
            own.cluster = node
            sessions.append(stack.enter_context(Session(own)).log_on())

        def send(side, message):
            sessions[side].send(*message)
            return "\n".join(report.text for report in sessions[side].settle())

        for _ in range(REQUESTS):
            kind, tags = generator.choice(FIX_MESSAGES)
            pairs = generator.pairs(tags, lambda tag: generator.choice(FIX_FIELDS[tag]), [*FIX_FIELDS])
            # A malformed field ends the session.
            fields = [f"{tag}={value}" for tag, value in pairs if tag in FIX_FIELDS and value]
            responses.append(compare(send, (kind, "|".join([*fields, "25001=1"] if kind == "D" else fields))))
    check_variety(responses, r"\|25016=(-\d+)", 8)
