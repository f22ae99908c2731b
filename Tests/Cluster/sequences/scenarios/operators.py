"""Operators log in, and configure the exchange, its markets and its accounts."""

from ..clients import Admin, Staff
from ..fixtures import PERMISSIONS, ROLES, Market, operator, traders
from ..values import ID, INT64, LAST_TIME, UINT32, UNITS_MAX, Amount
from .trading import limit

ORDER_COUNTS = ("maxAlgoOrders", "maxIcebergOrders", "maxOrderLists")
BANDS = ("percentPrice", "percentPriceBid", "percentPriceAsk", "executionBid", "executionAsk")


def hire(s):
    """Adds the two operators who propose and approve changes in all scenarios."""
    s.venue.operators = [(one.token, one.passkey) for one in (operator(s), operator(s))]


def verification_url(s):
    return "https://kyc.example/" + s.text(180, ID + "%&=+?")


def reset(s):
    """Restores the settings that all scenarios depend on."""
    admin = Admin(s)
    admin("POST features", refused=[])
    admin("POST limits")
    admin("POST policy", signUp="open", others=1, newAddressHours=0, keepDays=0, movementsMax=10**9, depositLevel=0,
          tradeLevel=0, requiresFactor=False, verificationUrl=verification_url(s))


def console(s):
    own = operator(s)
    s.known["user"] = own.name
    own("GET passkeys")
    proposal = own("POST policy", keepDays=36_500)["proposal"]
    Admin(s, *s.venue.operators[0])("POST proposals/{n}/refuse", proposal)
    own("POST passkeys/{n}/remove", own.number, password=own.password)
    browser = Admin(s, s.one(None, own.token))
    browser.headers["Authorization"] = "Ticket " + browser("POST tickets")["key"]
    browser("GET whoami")
    browser("POST tickets/end")
    own("POST logout")
    Staff(s)("POST people/{user}/roles", own.name, roles=ROLES[1:], note=s.note())
    Staff(s)("POST people/{user}/close", own.name, note=s.note())


def settings(s):
    admin, staff = Admin(s), Staff(s)
    current = admin("GET settings")
    admin("POST behaviour", level=current["newestLevel"])
    staff("POST features", refused=current["served"])
    staff("POST limits", **dict.fromkeys(("maxOrders", *ORDER_COUNTS), UINT32))
    staff("POST notice", text=s.text(400), until=INT64, stops=s.flag(), **{"from": s.one(0, INT64 - 1)})
    staff("POST policy", signUp="approval", newAddressHours=168, keepDays=36_500, auditDays=36_500,
          movementsMax=10**9, depositLevel=3, tradeLevel=3, requiresFactor=True, verificationUrl=verification_url(s))
    name, limits = s.name(64, ID), {"per10Seconds": UINT32, "perDay": UINT32}
    staff("POST accounts", name=name, permissions=PERMISSIONS, limits=limits)
    s.known["account"] = name
    staff("POST accounts/{account}/limits", name, **limits)
    key = staff("POST keys", account=name, label=s.text(64), addresses=s.allowlist(), days=36_500)
    staff("POST keys/revoke", apiKey=key["apiKey"])


def market_life(s):
    staff, m = Staff(s), Market(s)
    buyer, seller = traders(s, m)

    def trade():
        seller("POST /api/v3/order", symbol=m.name, **limit(s, m, "SELL", 100))
        buyer("POST /api/v3/order", symbol=m.name, **limit(s, m, "BUY", 100))
        return buyer("POST /api/v3/order", symbol=m.name, **limit(s, m, "BUY", 90))

    rates = dict.fromkeys(("maker", "taker", "buyer", "seller"), Amount(1_666_666))
    staff("POST symbols/{symbol}/commission", m.name, account=buyer.name, standard=rates, tax=rates, special=rates)
    staff("POST discount", asset=s.one(m.base, m.quote).name, factor=Amount(s.one(1, 10**8 - 1)))
    staff("POST symbols/{symbol}/discount", m.name, offered=True)
    staff("POST accounts/{account}/discount", buyer.name, used=True)
    seller("POST /sapi/v1/bnbBurn", spotBNBBurn=True)
    staff("POST accounts/{account}/trade-group", buyer.name, group=INT64)
    rebate = {"maker": Amount(-9_999_999), "taker": Amount(10**7)}
    tiers = [{"volume": m.quote(UNITS_MAX // 15 * n), **rebate} for n in range(16)]
    names = [symbol["name"] for symbol in Admin(s)("GET symbols")["symbols"]]
    staff("POST fee-tiers", asset=m.quote.name, tiers=tiers, symbols=names[-32:])
    staff("POST assets/{asset}/limit", m.base.name, orderMax=m.base(UNITS_MAX))
    staff("POST orders/cancel", account=buyer.name, symbol=m.name, orderId=trade()["orderId"])
    trade()
    for is_dry_run in (True, False):
        staff(
            "POST symbols/{symbol}/filters", m.name, dryRun=is_dry_run, tickSize=m.quote(1), stepSize=m.base(1),
            minNotional=m.quote(1), maxNotional=m.quote(UNITS_MAX), applyMaxToMarket=True, maxOpenOrders=40_000,
            maxPosition=m.base(UNITS_MAX), marketMaxQuantity=m.base(UNITS_MAX), slippageLimit=Amount(5000, 4),
            **dict.fromkeys(BANDS, {"up": Amount(10**7, 4), "down": Amount(1, 4)}),
            **dict.fromkeys(("maxOrderAmends", *ORDER_COUNTS), UINT32))
    trade()
    staff("POST orders/cancel", account=buyer.name)
    staff("POST symbols/{symbol}/status", m.name, status=s.one("CANCEL_ONLY", "END_OF_DAY"))
    staff("POST symbols/{symbol}/auction", m.name, seconds=s.one(1, 86_400))
    trade()
    for fields in ({"at": LAST_TIME}, s.one({"cancel": True}, {})):
        staff("POST symbols/{symbol}/delist", m.name, **fields)
