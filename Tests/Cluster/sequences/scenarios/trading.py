"""Accounts trade over REST and the WebSocket API. Prices are in ticks, around 100."""

from ..clients import Admin
from ..fixtures import SELF_TRADE_MODES, Market, account, traders
from ..reads import read
from ..sockets import FIX, SigningKey, WebSocketAPI
from ..values import ID, INT32, INT64, UNITS_MAX

ORDER = "POST /api/v3/order"


def limit(s, m, side, ticks, **more):
    return {
        "side": side, "type": "LIMIT", "timeInForce": "GTC", "price": m.price(ticks), "quantity": m.quantity(100),
        "newClientOrderId": s.name(36, ID), "strategyId": INT64, "strategyType": INT32, **more}


def leg(s, m, prefix, kind, ticks):
    """Returns the parameters of one order of a list."""
    fields = {
        "Type": kind, "Price": m.price(ticks), "ClientOrderId": s.name(36, ID), "StrategyId": INT64,
        "StrategyType": INT32, "IcebergQty": m.quantity(1)}
    if kind == "STOP_LOSS_LIMIT":
        fields |= {"TimeInForce": "GTC", "StopPrice": m.price(ticks), "TrailingDelta": s.one(1, 9999)}
    return {prefix + name: value for name, value in fields.items()}


def order_lists(s, m):
    """Returns each route for order lists, with parameters."""
    def pair(above, below):
        return leg(s, m, above, "LIMIT_MAKER", 120) | leg(s, m, below, "STOP_LOSS_LIMIT", 80)

    def working():
        return {**leg(s, m, "working", "LIMIT_MAKER", 90), "workingSide": "BUY", "workingQuantity": size,
                "pendingSide": "SELL"}

    size = m.quantity(100)
    return {
        "order/oco": {
            "side": "SELL", "quantity": size, "price": m.price(120), "stopPrice": m.price(80),
            "limitClientOrderId": s.name(36, ID), "stopClientOrderId": s.name(36, ID)},
        "orderList/oco": {"side": "SELL", "quantity": size, **pair("above", "below")},
        "orderList/opo": working() | leg(s, m, "pending", "LIMIT_MAKER", 120),
        "orderList/opoco": working() | pair("pendingAbove", "pendingBelow"),
        "orderList/oto": working() | leg(s, m, "pending", "STOP_LOSS_LIMIT", 80) | {"pendingQuantity": size},
        "orderList/otoco": working() | pair("pendingAbove", "pendingBelow") | {"pendingQuantity": size}}


def orders(s):
    m = Market(s)
    _, other = traders(s, m)
    on = {"symbol": m.name}
    for client in (s.clients["rest"], s.clients["ws"]):
        other(ORDER, **on, **limit(s, m, "SELL", 100, icebergQty=m.quantity(1)))
        client(ORDER, **on, **limit(s, m, "BUY", 100), newOrderRespType="FULL")
        client(ORDER + "/test", **on, **limit(s, m, "BUY", 95), computeCommissionRates=True)
        number = s.known["orderId"] = client(ORDER, **on, **limit(s, m, "BUY", 95))["orderId"]
        client("PUT /api/v3/order/amend/keepPriority", **on, orderId=number, newQty=m.quantity(50),
               newClientOrderId=s.name(36, ID))
        client(ORDER, **on, **limit(s, m, "SELL", 95), selfTradePreventionMode="EXPIRE_TAKER")
        client("GET /api/v3/myPreventedMatches", **on, orderId=number)
        client("GET /api/v3/order", **on, orderId=number)
        new = limit(s, m, "BUY", 95)
        client(ORDER + "/cancelReplace", **on, **new, cancelOrderId=number, cancelNewClientOrderId=s.name(36, ID),
               cancelReplaceMode=s.one("STOP_ON_FAILURE", "ALLOW_FAILURE", "ALL_OR_NOTHING"))
        client("DELETE /api/v3/order", **on, origClientOrderId=new["newClientOrderId"], newClientOrderId=s.name(36, ID))
        for path, fields in order_lists(s, m).items():
            placed = client(f"POST /api/v3/{path}", **on, **fields, listClientOrderId=s.name(36, ID))
        client("GET /api/v3/orderList", orderListId=placed["orderListId"])
        client("DELETE /api/v3/orderList", **on, orderListId=placed["orderListId"], newClientOrderId=s.name(36, ID))
        batch = []
        for _ in range(2):
            cancels = [
                {"origClientOrderId": one["newClientOrderId"], "newClientOrderId": s.name(36, ID)} for one in batch]
            batch = [limit(s, m, "BUY", 70 + n, icebergQty=m.quantity(10)) for n in range(20)]
            client("POST /castle/v1/batchOrders", **on, batchOrders=batch, cancels=cancels, newOrderRespType="FULL")
        other(ORDER, **on, side="SELL", type="MARKET", quantity=m.quantity(1500))
        client("DELETE /api/v3/openOrders", **on)
        client("POST /castle/v1/countdownCancelAll", **on, countdownTime=30 * 86_400_000)
        for route in ("GET /api/v3/ticker", "GET /api/v3/ticker/tradingDay"):
            client(route, **on)
    for history in ("orders", "trades"):
        Admin(s)("GET customers/{account}/" + history, other.name, **on, limit=500)
    read(s, 1)


def random_orders(s):
    """Orders of all types meet, at prices and sizes up to the whole supply."""
    m = Market(s)
    accounts = traders(s, m)
    s.clients["ws"]("userDataStream.subscribe.signature")
    for one in accounts:
        Admin(s)("POST accounts/{account}/trade-group", one.name, group=s.one(1, INT64))
    for _ in range(80):
        ticks = s.one(1, 99, 100, 101, s.randint(75, 125), UNITS_MAX // m.tick)
        affordable = min(UNITS_MAX // 2, UNITS_MAX // 2 * 10**m.base.scale // (ticks * m.tick)) // m.step
        steps = s.one(1, 100, affordable // 10, affordable // 2, affordable)
        size, gtc = {"quantity": m.quantity(steps)}, {"price": m.price(ticks), "timeInForce": "GTC"}
        stop = s.some({"stopPrice": m.price(ticks), "trailingDelta": s.one(1, 9999)}, 0.7)
        peg = {"pegPriceType": s.one("PRIMARY_PEG", "MARKET_PEG"), "pegOffsetType": "PRICE_LEVEL",
               "pegOffsetValue": s.one(0, 1, 100), "timeInForce": "GTC"}
        kind, fields = s.one(
            ("LIMIT", size | gtc), ("LIMIT", size | gtc | {"timeInForce": s.one("GTC", "IOC", "FOK")}),
            ("LIMIT", size | gtc | {"icebergQty": m.quantity(steps // 20 + 1)}), ("LIMIT", size | peg),
            ("MARKET", s.one(size, {"quoteOrderQty": m.quote(UNITS_MAX >> s.randint(1, 61))})),
            (s.one("STOP_LOSS", "TAKE_PROFIT"), size | stop),
            (s.one("STOP_LOSS_LIMIT", "TAKE_PROFIT_LIMIT"), size | gtc | stop))
        client = s.one(*accounts, accounts[1], s.clients["ws"])
        with s.optional():
            if s.random() < 0.1:
                client("DELETE /api/v3/openOrders", symbol=m.name)
            client(ORDER, symbol=m.name, side=s.one("BUY", "SELL"), type=kind, **fields,
                   selfTradePreventionMode=s.one("NONE", s.choice(SELF_TRADE_MODES)))
    read(s, 0.4)


def unsupported(s):
    """These rows of the tables exist only to reject a request with the error that Binance's clients expect."""
    rest = account(s)
    for client, rows in {
            rest: [
                "POST /api/v3/sor/order", "POST /api/v3/sor/order/test", "POST /sapi/v1/sub-account/transfer/subToSub",
                "GET /api/v3/historicalBlockTrades", "GET /api/v3/myAllocations", "GET /sapi/v1/accountSnapshot"],
            WebSocketAPI(s, rest.key): ["blockTrades.historical", "sor.order.place", "sor.order.test", "myAllocations"],
            FIX(s, SigningKey(s, rest.name), {}): ["2", "4"]}.items():
        for row in rows:
            s.expect_rejection(400, -1020, client, row)
    s.expect_rejection(410, -1016, rest, "PATCH /api/v3/userDataStream")
