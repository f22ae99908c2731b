"""Creates the assets, markets, accounts and users of a scenario. Scenarios share none, so mutants cannot spoil them."""

import re

from passkey import Passkey
from people import App

from .clients import REST, Admin, Browser, Staff
from .sockets import WebSocketAPI
from .values import ID, LOGIN, SYMBOL, UINT32, UNITS_MAX, Amount

PERMISSIONS = ["trade", "withdraw", "transfer"]
ROLES = ["support", "risk", "treasury", "admin", "auditor"]
SELF_TRADE_MODES = ["NONE", "EXPIRE_TAKER", "EXPIRE_MAKER", "EXPIRE_BOTH", "DECREMENT", "TRANSFER"]


class Asset:
    def __init__(self, s):
        self.name = s.name(20, SYMBOL)
        self.scale = Admin(s)("POST assets", name=self.name, scale=s.one(0, 2, 8, 8))["scale"]
        s.known.update(dict.fromkeys(("asset", "coin", "quote", "quoteAsset"), self.name))

    def __call__(self, units):
        return Amount(units, self.scale)


class Market:
    """A market in which an order of 100 steps at 100 ticks is worth between 10^4 and 10^15 units."""

    def __init__(self, s):
        self.base, self.quote, self.name = Asset(s), Asset(s), s.name(20, SYMBOL)
        digits = self.base.scale + s.one(0, 5, 11)
        tick_digits = s.one(max(0, digits - 13), digits // 2, min(digits, 14))
        self.tick, self.step = 10**tick_digits, 10 ** (digits - tick_digits)
        Admin(s)(
            "POST symbols", name=self.name, base=self.base.name, quote=self.quote.name, tickSize=self.price(1),
            stepSize=self.quantity(1), maxPrice=self.price(UNITS_MAX // self.tick),
            maxQuantity=self.quantity(UNITS_MAX // self.step), makerFee=Amount(s.one(0, 1, 10**7)),
            takerFee=Amount(s.one(1, 10**7)), averagePriceMinutes=s.one(0, 60), icebergParts=100, maxAlgoOrders=200,
            maxIcebergOrders=0, maxOrderLists=0,
            trailingDelta={"minAbove": 1, "maxAbove": 9999, "minBelow": 1, "maxBelow": 9999})
        Admin(s)("POST symbols/{symbol}/self-trade", self.name, allowed=SELF_TRADE_MODES, standard="NONE")
        s.known.update(symbol=self.name, symbols=[self.name, "BTCUSDT"])

    def price(self, ticks):
        return self.quote(ticks * self.tick)

    def quantity(self, steps):
        return self.base(steps * self.step)


def account(s, *assets, **fields):
    """Returns the REST client of a new account that holds half of the largest supply of these assets."""
    name = s.name(64, ID)
    limits = {"per10Seconds": UINT32, "perDay": UINT32}
    with s.unmutated():
        client = REST(s, Staff(s)("POST accounts", name=name, permissions=PERMISSIONS, limits=limits, **fields))
        for asset in assets:
            Admin(s)("POST deposits", account=name, asset=asset.name, amount=asset(UNITS_MAX // 2), id=s.name(64))
    client.name = name
    return client


def traders(s, market):
    """Returns two funded accounts. Later reads are about the first."""
    first, second = (account(s, market.base, market.quote) for _ in range(2))
    s.known["account"] = first.name
    s.clients.update(rest=first, ws=WebSocketAPI(s, first.key))
    return first, second


def customer(s, account="new"):
    """Returns the browser of a customer who has accepted an invitation."""
    browser = Browser(s)
    browser.name, browser.password = s.email(), s.password()
    with s.unmutated():
        invited = Admin(s)("POST people", name=browser.name, account=account, level=3)
        browser("POST signup/confirm", token=invited["link"], password=browser.password)
    browser.account = invited["account"]
    s.known.update(user=browser.name, account=browser.account)
    s.clients["customer"] = browser
    return browser


def add_passkey(s, client, **proof):
    """Returns the response that added a passkey, with which the client then answers challenges."""
    # WebAuthn allows ids of 1,023 bytes, but those do not fit into a command.
    id_bytes = s.one(256, 256, s.randint(256, 1023)) if s.is_mutated else 256
    passkey = Passkey(s.one("ES256", "EdDSA", "RS256"), credential_id=s.randbytes(id_bytes))
    with s.unmutated():
        options = client("POST passkeys/start", **proof)
    added = client("POST passkeys", **passkey.create(options) | {"name": s.text(60)})
    client.passkey = passkey
    return added


def operator(s):
    """Returns the client of a new operator with all roles and a passkey."""
    admin, name, password = Admin(s), s.name(254, LOGIN), s.password()
    sent = {"token": admin("POST people", name=name, roles=ROLES)["link"], "password": password}
    setup = admin("POST accept", **sent)
    codes = admin("POST accept", **sent, setup=setup["setup"], code=App(setup["secret"]).code())["recoveryCodes"]
    token = admin("POST login", name=name, password=password, code=codes[0])["token"]
    client = Admin(s, token)
    client.name, client.password, client.token = name, password, token
    client.headers["X-Castle-Code"] = codes[1]
    client.number = add_passkey(s, client, password=password)["number"]
    del client.headers["X-Castle-Code"]
    return client


def service(s, role):
    name = s.name(254, LOGIN)
    client = Admin(s, Staff(s)("POST services", name=name, role=role, addresses=s.allowlist())["token"])
    client.name = name
    return client


def mailed_token(s, address, purpose):
    def tokens():
        mails = [mail for recipients, mail in list(s.venue.mailbox.mails) if recipients == [address]]
        return re.findall(rf"/#{purpose}=(\S+)", "".join(mail.get_body(("plain",)).get_content() for mail in mails))

    return s.wait(f"no {purpose} link was sent to {address}", tokens)[-1]
