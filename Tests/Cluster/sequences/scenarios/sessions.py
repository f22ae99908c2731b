"""Clients hold sessions while orders trade: market streams, user data streams and FIX."""

from ..clients import Admin
from ..fixtures import Market, traders
from ..sockets import FIX, SigningKey, Streams, WebSocketAPI
from ..values import ID, INT32, INT64, LOGIN, WORD
from .trading import ORDER, limit


def stream_names(s, symbol):
    """Returns a name for each kind of stream."""
    pace, window = s.one("", "@100ms"), s.one("1h", "4h", "1d")
    suffixes = {
        "trade": "trade", "aggregateTrade": "aggTrade", "bookTicker": "bookTicker", "depth": f"depth{pace}",
        "partialDepth": f"depth20{pace}", "candle": "kline_" + s.one("1s", "1m", "1w", "1M@+08:00"),
        "miniTicker": "miniTicker", "ticker": "ticker", "windowTicker": f"ticker_{window}", "averagePrice": "avgPrice",
        "referencePrice": "referencePrice", "auction": "auction"}
    return {kind: f"{symbol.lower()}@{suffix}" for kind, suffix in suffixes.items()} | {
        "allMiniTickers": "!miniTicker@arr", "allWindowTickers": f"!ticker_{window}@arr"}


def market_streams(s):
    m = Market(s)
    buyer, seller = traders(s, m)
    streams, names = Streams(s, "/stream" + s.one("", "?timeUnit=MICROSECOND")), stream_names(s, m.name)
    streams("SET_PROPERTY", params=["combined", True])
    streams("SUBSCRIBE", params=list(names.values()))
    unknown = [s.name(128, LOGIN) for _ in range(150)]
    streams("SUBSCRIBE", params=unknown)
    streams("LIST_SUBSCRIPTIONS")
    streams("UNSUBSCRIBE", params=unknown)

    def have_sent(kinds):
        streams("GET_PROPERTY", params=["combined"])
        return streams.heard >= {names[kind] for kind in kinds}

    for client, side, ticks in ((seller, "SELL", 100), (buyer, "BUY", 100), (seller, "SELL", 101)):
        client(ORDER, symbol=m.name, **limit(s, m, side, ticks))
    Admin(s)("POST symbols/{symbol}/auction", m.name, seconds=86_400)
    buyer(ORDER, symbol=m.name, **limit(s, m, "BUY", 110))
    s.wait(lambda: f"silent streams: {set(names.values()) - streams.heard}", lambda: have_sent(names))
    s.venue.succeeded.update(f"stream {kind}" for kind in names)


def user_streams(s):
    m = Market(s)
    rest, _ = traders(s, m)
    session = WebSocketAPI(s, SigningKey(s, rest.name))
    session("session.logon")
    subscription = session("userDataStream.subscribe")["subscriptionId"]
    for path, side in (("/api/v1/userDataStream", "BUY"), ("/api/v3/userDataStream", "SELL")):
        key = rest(f"POST {path}")["listenKey"]
        stream = Streams(s, f"/stream?streams={key}")
        session(ORDER, symbol=m.name, **limit(s, m, side, 100, icebergQty=m.quantity(10)))
        stream("LIST_SUBSCRIPTIONS")
        rest(f"PUT {path}", listenKey=key)
        rest(f"DELETE {path}", listenKey=key)
    session("session.status")
    session("session.subscriptions")
    session("userDataStream.unsubscribe", subscriptionId=subscription)
    session("session.logout")


def fix_sessions(s):
    m = Market(s)
    key = SigningKey(s, traders(s, m)[0].name)
    entry = FIX(s, key, s.one({26001: "now"}, {25036: 2}, {8013: "Y"}))
    copy, market = FIX(s, key, {9406: "Y"}), FIX(s, key, {}, market=True)

    def request():
        return {11: s.name(36, ID), 55: m.name}

    def order(side, ticks):
        return request() | {
            54: side, 40: 2, 59: 1, 44: m.price(ticks), 38: m.quantity(100), 111: m.quantity(10),
            847: INT32, 7940: INT64}

    market("x", {320: s.text(7000, WORD), 559: 4})
    book = [{269: 0}, {269: 1}]
    for stream in ({264: 5000, 267: book}, {264: 1, 267: book}, {267: [{269: 2}]}):
        market("V", {262: (subscription := s.name(36, ID)), 263: 1, 146: [{55: m.name}, {55: "BTCUSDT"}], **stream})
    for fields in (order(2, 100), order(1, 100), first := order(1, 90)):
        entry("D", fields | {50: s.text(3000, WORD), 57: s.text(3000, WORD)})
    entry("XAK", amended := request() | {41: first[11], 38: m.quantity(50)})
    entry("XCN", replaced := order(1, 91) | {25033: s.one(1, 2), 41: amended[11], 25034: s.name(36, ID)})
    entry("F", request() | {41: replaced[11]})
    pending = order(2, 80) | {40: 4, 1102: m.price(80), 1109: "D", 25009: 9999, 25010: [{25011: 3, 25012: 0, 25013: 1}]}
    entry("E", {25014: s.name(36, ID), 1385: 2, 73: [order(1, 90), pending]})
    entry("q", request() | {530: 1})
    market("V", {262: subscription, 263: 2})
    for session in (market, copy, entry):
        for kind, tag in {"0": 112, "1": 112, "3": 58, "XLQ": 6136}.items():
            session(kind, {tag: s.text(7000, WORD)})
        with s.unmutated():
            session("5", {58: s.text(7000, WORD)})
