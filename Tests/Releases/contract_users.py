"""Calls the routes for users, funds and the web page, and lists each route with the JSON keys of its response.

Not here: custody (contract_custody), the rest of the contract (contract.py), or whether the responses are correct
(Tests/Cluster).
"""

import itertools
import json
import re

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from browser import PASSWORD, Browser
from castle import Cluster, exchange, until
from contract_custody import custody, screening_endpoint
from contract_lines import fields, only_fields, with_keys
from contract_trading import schema_keys
from mail_server import Mailbox
from passkey import Passkey
from people import App, Clock
from providers import Scripted, flags
from test_exctl import ok
from test_identity import link_of
from test_openid import visit

ADDRESS = "bc1qar0srrr7xfkvy5l643lydnw9re59gtzzwf5mdq"
DAY = 86_400


class Recorder:
    """Sends requests and collects contract lines. A `{name}` in a path is filled from the keyword arguments."""

    def __init__(self, cluster, clock, mailbox, provider, endpoint):
        self.cluster, self.clock, self.mailbox = cluster, clock, mailbox
        self.provider, self.endpoint = provider, endpoint
        self.lines = set()

    def record(self, kind, method, path, answer, body=None):
        route = f"{kind} {method} {path.partition('?')[0]}"
        self.lines |= with_keys(route, answer) | fields(route, body)
        return answer

    def send(self, method, path, body=None, token=None, code=None):
        headers = {"Authorization": f"Bearer {token or self.cluster.token}"}
        if code:
            headers["X-Castle-Code"] = code
        raw = json.dumps(body or {}).encode() if method == "POST" else b""
        status, _, answer = exchange(self.cluster.admin_ports[0], method, f"/admin/v1/{path}", raw, headers)
        return status, answer

    def admin(self, method, path, body=None, token=None, code=None, **names):
        status, answer = self.send(method, path.format(**names), body, token, code)
        assert status < 300, f"{method} {path}: {status} {answer}"
        return self.record("admin", method, path, answer, body)

    def page(self, browser, method, path, body=None, **names):
        return self.record("page", method, path, browser.send(method, path.format(**names), body), body)

    def customer(self, name):
        browser = Browser(self.cluster)
        link = self.admin("POST", "people", {"name": name, "account": "new", "level": 0})["link"]
        self.page(browser, "POST", "signup/confirm", {"token": link, "password": PASSWORD})
        return browser

    def operator(self, name, *roles):
        """Returns the session token and the unused recovery codes of a new operator."""
        sent = {"token": self.admin("POST", "people", {"name": name, "roles": roles})["link"], "password": PASSWORD}
        setup = self.admin("POST", "accept", sent)
        code = App(setup["secret"], self.clock).code()
        codes = self.admin("POST", "accept", {**sent, "setup": setup["setup"], "code": code})["recoveryCodes"]
        return self.admin("POST", "login", {"name": name, "password": PASSWORD, "code": codes.pop()})["token"], codes


def configuration(r):
    r.admin("POST", "behaviour", {"level": r.admin("GET", "settings")["newestLevel"]})
    r.admin("POST", "policy", {
        "signUp": "open", "newAddressHours": 0, "requiresFactor": False, "requiresPeople": False, "auditDays": 0,
        "movementsMax": 1_000_000})
    r.admin("POST", "networks", {
        "asset": "BTC", "network": "BTC", "deposits": True, "withdrawals": True, "default": True, "fee": "0.0001",
        "min": "0.001", "aloneMax": "1", "oneMax": "5", "confirmations": 2, "addressPattern": "bc1[a-z0-9]+",
        "creditMax": "1000", "networkFeeMax": "1"})
    r.admin("POST", "allowances", {"asset": "BTC", "levels": [{"level": 0, "amount": "3"}]})
    r.admin("POST", "notice", {"text": "Maintenance on Sunday.", "until": "2098-06-01T06:30"})
    r.admin("POST", "notice", {
        "text": "Upgrade on Sunday.", "from": "2098-06-01T06:00", "until": "2098-06-01T06:30", "stops": True})
    r.admin("POST", "mail/test", {"address": "test@example.com"})
    for path in ("policy", "networks", "allowances", "notice", "node/settings", "node/log"):
        r.admin("GET", path)


def funds(r):
    """One customer adds a second factor, deposits, trades and withdraws."""
    ada = r.customer("ada@example.com")
    r.page(ada, "PUT", "profile", {"name": "Ada", "phishingWord": "heron", "quote": "USDT", "language": "en"})
    setup = r.page(ada, "POST", "factor", {"password": PASSWORD})
    app = App(setup["secret"], r.clock)
    codes = r.page(ada, "POST", "factor/confirm", {"setup": setup["setup"], "code": app.code()})["recoveryCodes"]
    payee = r.page(ada, "POST", "payees", {"asset": "BTC", "address": ADDRESS, "label": "cold", "code": app.code()})
    # A new second factor holds withdrawals for a while.
    r.clock.move(4 * DAY)
    login = r.page(ada, "POST", "login", {"name": "ada@example.com", "password": PASSWORD, "code": app.code()})

    wallet = r.admin("POST", "services", {"name": "wallet", "role": "custody"})["token"]
    r.admin("POST", "custody/addresses", {"network": "BTC", "addresses": ["bc1first", "bc1second"]}, wallet)
    address = r.page(ada, "GET", "deposits/address?asset=BTC")["address"]
    r.admin("POST", "custody/deposits", {
        "network": "BTC", "txId": "in", "address": address, "asset": "BTC", "amount": "5", "confirmations": 2}, wallet)
    r.admin("POST", "custody/holdings", {"asset": "BTC", "amount": "5"}, wallet)
    r.admin("POST", "custody/holdings", {"asset": "BTC", "amount": "5", "network": "BTC", "wallet": "hot"}, wallet)
    by_hand = {"account": login["account"], "asset": "BTC", "amount": "0.1", "address": "there", "id": "by-hand"}
    r.admin("POST", "withdrawals/request", by_hand)
    r.lines.add(only_fields("admin POST withdrawals/request", by_hand))
    r.admin("POST", "withdrawals/cancel", {"id": "by-hand"})
    made = r.page(ada, "POST", "withdrawals", {"payee": payee["number"], "amount": "0.1", "code": app.code()})
    r.admin("POST", "withdrawals/approve", {"id": made["id"]})
    r.admin("GET", "custody/withdrawals", token=wallet)
    r.admin("POST", "withdrawals/claim", {"id": made["id"]}, wallet)
    r.admin("POST", "withdrawals/release", {"id": made["id"]})
    r.page(ada, "DELETE", "withdrawals/{id}", id=made["id"])

    sell = "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&quantity=0.02&price=60000"
    ada.send("POST", f"/api/v3/order?{sell}&timestamp={int(r.clock.time() * 1000)}&recvWindow=60000")
    buyer = r.cluster.customer("buyer", USDT=1000)
    buy = {"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": "0.01"}
    buyer.send_signed("POST", "/api/v3/order", buyer.sign(buy, int(r.clock.time() * 1000), 60_000))
    number = r.admin("GET", "orders?symbol=BTCUSDT")["orders"][0]["order"]["orderId"]
    r.admin("POST", "orders/cancel", {"account": login["account"], "symbol": "BTCUSDT", "orderId": number})
    r.admin("POST", "orders/cancel", {"account": login["account"]})

    key = r.page(ada, "POST", "keys", {"label": "bot", "addresses": ["127.0.0.0/8"], "code": codes.pop()})["apiKey"]
    for path in ("venue", "web", "me", "keys", "activity", "wallet", "networks", "payees", "deposits", "withdrawals",
                 "rates"):
        r.page(ada, "GET", path)
    assert ada.raw("GET", "/castle/v1/statement")[0] == 200
    r.record("page", "GET", "statement", None)
    for path in ("custody/addresses", "custody/holdings", "deposits?account={account}", "reports/fees",
                 "accounts/{account}/statement", "people/{name}", "reports/finance?days=2&asset=USDT",
                 "customers/{account}/payees", "customers/{account}/trades?symbol=BTCUSDT"):
        r.admin("GET", path, account=login["account"], name="ada@example.com")
    r.page(ada, "DELETE", "keys/{key}", key=key)
    r.page(ada, "DELETE", "payees/{number}", number=payee["number"])
    codes = r.page(ada, "POST", "factor/codes", {"password": PASSWORD, "code": codes.pop()})["recoveryCodes"]
    options = r.page(ada, "POST", "passkeys/start", {"password": PASSWORD, "code": codes.pop()})
    passkey = Passkey(origin=f"http://localhost:{r.cluster.client_ports[0]}")
    number = r.page(ada, "POST", "passkeys", passkey.create(options))["number"]
    r.page(ada, "GET", "passkeys")
    r.page(ada, "DELETE", "passkeys/{number}", {"password": PASSWORD, "code": codes.pop()}, number=number)
    r.page(ada, "DELETE", "factor", {"password": PASSWORD, "code": codes.pop()})
    r.admin("POST", "keys/revoke", {"apiKey": buyer.key})
    # Resealing needs a report from every node, and those from before the clocks moved have expired.
    until(30, "the nodes do not report their secrets", lambda: r.send("POST", "keys/reseal")[0] != 409)
    r.admin("POST", "keys/reseal")


def logins(r):
    """A customer signs up, changes the login details and freezes the account; another closes theirs."""
    name, passwords = "bob@example.com", (f"{PASSWORD}, {count}" for count in itertools.count())
    bob, other = Browser(r.cluster), Browser(r.cluster)
    r.page(bob, "POST", "signup", {"name": name})
    bob.accept(r.mailbox.token(name, "signup"))
    other.login(name)
    session = next(one for one in r.page(bob, "GET", "sessions")["sessions"] if not one["isThis"])
    r.page(bob, "DELETE", "sessions/{number}", number=session["number"])
    r.page(bob, "DELETE", "sessions")
    r.page(bob, "POST", "password", {"current": PASSWORD, "new": next(passwords)})
    r.page(bob, "POST", "logout")
    r.page(bob, "POST", "recover", {"name": name})
    password = next(passwords)
    r.page(bob, "POST", "recover/confirm", {"token": r.mailbox.token(name, "password"), "password": password})
    r.page(bob, "POST", "email", {"name": "robert@example.com", "password": password})
    r.page(bob, "POST", "email/confirm", {"token": r.mailbox.token("robert@example.com", "email")})
    link = re.search(r"/#freeze=(\S+)", r.mailbox.to(name, "/#freeze=")[-1])[1]
    r.page(Browser(r.cluster), "POST", "freeze", {"token": link})
    eve = r.customer("eve@example.com")
    dust = {"account": eve.send("GET", "me")["account"], "asset": "BTC", "amount": "0.00000001", "id": "dust"}
    r.admin("POST", "deposits", dust)
    r.page(eve, "DELETE", "me", {"password": PASSWORD, "forfeit": r.page(eve, "GET", "remainders")["forfeit"]})


def going_live(r):
    """A customer is verified and uses a bank account."""
    una, iban, bank = r.customer("una@example.com"), "DE89370400440532013000", {"asset": "USDT", "network": "SEPA"}
    kyc = r.admin("POST", "services", {"name": "verifier", "role": "identity"})["token"]
    r.admin("POST", "policy", {"depositLevel": 0, "tradeLevel": 0, "verificationUrl": "https://kyc.example"})
    r.record("page", "GET", "verification", None)
    r.admin("POST", "verification", {"token": link_of(una).split("=")[1]}, kyc)
    r.admin("POST", "networks", {
        **bank, "addressFormat": "iban", "sharedAddress": iban, "deposits": True, "withdrawals": True, "dryRun": False,
        "step": "0.01", "exactStep": True, "creditMax": "100000"})
    tag = una.send("GET", "deposits/address?asset=USDT&network=SEPA")["tag"]
    account = r.admin("POST", "deposits/bank", {**bank, "amount": "5", "txId": "1", "reference": tag})["account"]
    r.admin("POST", "deposits/bank", {**bank, "amount": "5", "txId": "2", "account": account})
    r.page(una, "POST", "payees", {**bank, "address": iban, "holder": "Una", "password": PASSWORD})
    r.admin("POST", "backups/verified", {"exchangeId": r.send("GET", "status")[1]["exchangeId"], "index": 1})
    r.admin("GET", "checklist")
    r.lines.update(service_lines(r.send("GET", "openapi.json")[1]))
    r.record("admin", "GET", "openapi.json", None)
    r.lines |= with_keys("output exctl connector setup", ok(
        r.cluster, "connector", "setup", "USDT", "EVM", "--token-file", r.cluster.folder / "evm.token", "fee=1",
        "min=10", "confirmations=1", "addressFormat=eip55", "creditMax=1000", "networkFeeMax=1", "--service", "evm"))


def service_lines(document):
    """Yields the names in the OpenAPI description for services, from which they generate clients."""
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            route = f"service {method.upper()} {path}"
            yield f"{route} {operation['operationId']}"
            yield from (f"{route} ?{one['name']}" for one in operation.get("parameters", []) if one["in"] == "query")
            for content in operation.get("requestBody", {}).get("content", {}).values():
                yield from (f"{route} <- {key}" for key in schema_keys(document, content["schema"]))
    for name, schema in document["components"]["schemas"].items():
        yield from (f"service schema {name}: {key}" for key in schema_keys(document, schema))


def errors(r):
    """The keys of the customer API's errors, and the header of the Binance API's."""
    status, _, text = Browser(r.cluster).raw("POST", "/castle/v1/signup", {"name": "no address"})
    assert status == 400, text
    r.lines |= with_keys("page error", json.loads(text))
    headers = exchange(r.cluster.client_ports[0], "GET", "/api/v3/depth?symbol=NONE")[1]
    r.lines |= {f"page error header {name}" for name in headers if name.startswith("X-Castle-")}


def openid(r):
    """One customer signs up through the provider and logs in again. Another links and unlinks an identity."""
    def verify(browser, subject, start="openid/start"):
        r.page(browser, "POST", start)
        now = int(r.clock.time())
        r.page(browser, "POST", "openid/callback", visit(browser, r.provider, subject, start, iat=now, exp=now + 600))
        # `visit` has checked the redirect.
        r.record("page", "GET", "openid/return", None)
        return browser

    r.page(verify(Browser(r.cluster), "ida"), "POST", "openid/signup")
    ida = verify(Browser(r.cluster), "ida")
    r.page(ida, "POST", "openid/login")
    r.page(ida, "POST", "password/link")
    joe = verify(r.customer("joe@example.com"), "joe", "openid/link/start")
    r.page(joe, "POST", "openid/link", {"password": PASSWORD})
    r.page(joe, "GET", "me")
    r.page(joe, "GET", "remainders")
    r.admin("GET", "people/{name}", name="joe@example.com")
    r.admin("POST", "people/{name}/profile", name="joe@example.com")
    r.admin("GET", "customers/{account}", account=joe.send("GET", "me")["account"])
    r.page(joe, "DELETE", "openid/link", {"password": PASSWORD})


def optional_fields(r):
    """Sends the optional fields of markets, API keys and users that the other scenarios leave out."""
    band, rates = {"up": "5", "down": "0.2"}, {"maker": "0.001", "taker": "0.001"}
    steps = {"tickSize": "0.0001", "stepSize": "0.001"}
    r.admin("POST", "symbols", {
        "name": "ETHBTC", "base": "ETH", "quote": "BTC", **steps, "halted": True, "makerFee": "0", "takerFee": "0.001",
        "minNotional": "0.001", "averagePriceMinutes": 5})
    r.admin("POST", "symbols/{symbol}/filters", {
        **steps, "applyMinToMarket": True, "applyMaxToMarket": True,
        **dict.fromkeys(("minPrice", "minQuantity", "marketMinQuantity", "marketStepSize", "minNotional"), "0.001"),
        **dict.fromkeys(("maxPrice", "maxQuantity", "marketMaxQuantity", "maxNotional", "maxPosition"), "100"),
        **dict.fromkeys(("maxOpenOrders", "maxAlgoOrders", "maxIcebergOrders", "maxOrderLists"), 5),
        "icebergParts": 5, "maxOrderAmends": 5,
        **dict.fromkeys(("percentPrice", "percentPriceBid", "percentPriceAsk", "executionBid", "executionAsk"), band),
        "trailingDelta": {"minAbove": 10, "maxAbove": 100, "minBelow": 10, "maxBelow": 100}}, symbol="ETHBTC")
    for body in ({"standard": rates, "tax": rates, "special": rates}, {"none": True}):
        r.admin("POST", "symbols/{symbol}/commission", body, symbol="ETHBTC")
    r.admin("POST", "symbols/{symbol}/filters", {"slippageLimit": "0.01", "dryRun": True}, symbol="ETHBTC")
    planned = {"at": "2998-01-01", "seconds": 600}
    r.admin("POST", "symbols", {"name": "BTCETH", "base": "BTC", "quote": "ETH", **steps, "auction": planned})
    r.admin("POST", "symbols", {"name": "USDTETH", "base": "USDT", "quote": "ETH", **steps, "slippageLimit": "0.2"})
    for body in (planned, {"seconds": 600}):
        r.admin("POST", "symbols/{symbol}/auction", body, symbol="ETHBTC")
    for body in ({"at": "2999-01-01"}, {"cancel": True}, {}, {"after": 0}):
        r.admin("POST", "symbols/{symbol}/delist", body, symbol="ETHBTC")

    def public_key():
        key = Ed25519PrivateKey.generate().public_key()
        return key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()

    kim, tomorrow = r.customer("kim@example.com"), int(r.clock.time() + DAY) * 1_000_000
    account, terms = kim.send("GET", "me")["account"], {"label": "bot", "addresses": ["127.0.0.0/8"], "permissions": []}
    r.admin("POST", "keys", {**terms, "account": account, "publicKey": public_key(), "until": tomorrow})
    r.admin("POST", "keys", {"account": account, "days": 1})
    r.page(kim, "POST", "keys", {**terms, "publicKey": public_key(), "days": 1, "password": PASSWORD})
    r.admin("POST", "people/{name}/level", {"level": 1, "until": tomorrow}, name="kim@example.com")
    r.admin("POST", "people/{name}/link", {"mail": True}, name="kim@example.com")
    r.admin("POST", "people/{name}/lock", {"note": "seen"}, name="kim@example.com")
    r.admin("POST", "people", {"name": "max@example.com", "account": "new", "mail": True})


def console(r):
    """The routes that only the console uses."""
    r.admin("GET", "demo")
    # The node only writes this number to a file. The demo's script would kill the node.
    r.admin("POST", "demo/kill", {"id": 2})
    port = r.cluster.admin_ports[0]
    _, headers, ticket = exchange(
        port, "POST", "/admin/v1/tickets", b"{}", {"Authorization": f"Bearer {r.cluster.token}"})
    r.record("admin", "POST", "tickets", ticket)
    status, _, ended = exchange(port, "POST", "/admin/v1/tickets/end", b"{}", {
        "Authorization": f"Ticket {ticket['key']}", "Cookie": headers["Set-Cookie"].partition(";")[0]})
    assert status == 200, ended
    r.record("admin", "POST", "tickets/end", ended)


def administration(r):
    """Operators manage a customer and decide two proposals."""
    r.customer("lou@example.com")
    for action, body in (
            ("level", {"level": 1}), ("watch", {"watched": True}), ("profile", {}), ("link", {}),
            ("end-sessions", {}), ("lift-hold", {}), ("lock", {}), ("unlock", {}), ("close", {}), ("erase", {})):
        r.admin("POST", "people/{name}/" + action, body, name="lou@example.com")
    (ann, ann_codes), (ben, ben_codes) = r.operator("ann", "admin"), r.operator("ben", "admin")
    cleo, cleo_codes = r.operator("cleo", "support")
    options = r.admin("POST", "passkeys/start", {"password": PASSWORD}, cleo, cleo_codes.pop())
    number = r.admin("POST", "passkeys", Passkey().create(options), cleo)["number"]
    r.admin("GET", "passkeys", token=cleo)
    r.admin("POST", "passkeys/{n}/remove", {"password": PASSWORD}, cleo, cleo_codes.pop(), n=number)
    r.admin("POST", "people/{name}/roles", {"roles": ["support", "auditor"]}, name="cleo")
    for action in ("end-factors", "keep-factors"):
        r.admin("POST", "people/{name}/" + action, name="cleo")
    dan, dan_codes = r.operator("dan", "admin")
    r.admin("POST", "accounts", {"name": "dans-desk"}, dan, dan_codes.pop())
    r.admin("POST", "services", {"name": "dans-wallet", "role": "custody"}, dan, dan_codes.pop())
    r.admin("POST", "people/{name}/close", name="dan")
    r.admin("POST", "policy", {"others": 1})
    for action in ("approve", "refuse"):
        number = r.admin("POST", "policy", {"keepDays": len(action)}, ann, ann_codes.pop())["proposal"]
        r.admin("GET", "proposals")
        r.admin("POST", "proposals/{number}/" + action, token=ben, code=ben_codes.pop(), number=number)
    for path in ("whoami", "people", "audit"):
        r.admin("GET", path, token=ann)
    r.admin("POST", "logout", token=ann)


def operations(r):
    for path in ("events?limit=1", "log?from=1"):
        r.admin("GET", path)
    until(30, "the node has no figures", lambda: r.admin("GET", "figures")["figures"])
    r.admin("GET", "nodes")
    status = r.admin("GET", "status")
    r.admin("POST", "log/archived", {"exchangeId": status["exchangeId"], "index": 1, "time": 1})
    r.admin("POST", "log/archived", {"exchangeId": status["exchangeId"], "index": 1, "snapshotDue": 1, "damage": "x"})
    r.admin("POST", "verify/history")
    request = {"index": r.admin("POST", "verify")["index"]}
    for state in ("ready", "done"):
        progress = until(60, f"the history is not {state}", lambda state=state: (
            found := r.admin("POST", "verify/history", request))["state"] == state and found)
        request["eventsFrom"] = progress.get("oldestEvent")
    snapshot = r.admin("POST", "snapshots")["snapshot"]
    for method, path in (("GET", "manifest"), ("GET", "files/0"), ("POST", "copied")):
        r.admin(method, "snapshots/{id}/" + path, id=snapshot)
    for action in ("drain", "undrain"):
        r.admin("POST", "nodes/1/" + action)
    for kind, port in (("page", r.cluster.client_ports[0]), ("admin", r.cluster.admin_ports[0])):
        assert exchange(port, "GET", "/")[0] == 200
        r.record(kind, "GET", "/", None)


def user_routes():
    """Returns the contract lines."""
    with Mailbox() as mailbox, Scripted() as provider, screening_endpoint() as endpoint:
        cluster = Cluster(extra=[
            "--mail-url", f"smtp://127.0.0.1:{mailbox.port}", "--mail-from", "venue@castle.example",
            "--request-weight-per-minute", "1000000", "--screening-url", f"http://127.0.0.1:{endpoint.server_port}/"])
        cluster.extra += flags(provider.issuer, cluster.folder, f"http://localhost:{cluster.client_ports[0]}")
        clock = Clock(cluster)
        demo = {"EXNODE_DRILL_DEMO": str(cluster.folder)}
        with cluster.environment(lambda node: clock.variables(node) | demo), cluster:
            recorder = Recorder(cluster, clock, mailbox, provider, endpoint)
            for scenario in (
                    configuration, funds, custody, logins, errors, openid, optional_fields, console, going_live,
                    administration, operations):
                scenario(recorder)
            return recorder.lines
