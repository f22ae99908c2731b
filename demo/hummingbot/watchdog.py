"""Reads the outside price, and renews the dead man's switch only while the bot's orders follow that price.

Hummingbot keeps its last price when the source stops, and its orders stay when it dies. The watchdog runs in the bot's
event loop, so a dead or frozen bot renews nothing, and the exchange cancels its orders.
Not here: starting Hummingbot (run.py).
"""

import asyncio
import hmac
import json
import logging
import math
import re
import time
import urllib.parse
from decimal import Decimal
from typing import Any

import aiohttp

# All in seconds. A problem is tolerated for GRACE, so that a failover does not restart the bot.
GRACE = 5
COUNTDOWN = 10
UNCHANGED_MAX = 30
IDLE_MAX = 90
# Only exchangeInfo tells a call from a closed market, and its request weight is high.
CALL_POLL = 15
TIMEOUT = aiohttp.ClientTimeout(total=2)
SPREAD_MAX = Decimal("0.02")
PAUSE_MAX = 3600
RESPONSE_BYTES_MAX = 1 << 20
UNKNOWN_ORDER, OTHER_STATUS = -2011, -1220

log = logging.getLogger("watchdog")


class Problem(Exception):
    """A reason not to quote now, with an exchange's error code, and the seconds that its rate limit asks to wait."""

    def __init__(self, text: str, code: object = None, pause: int = 0) -> None:
        super().__init__(text)
        self.code, self.pause = code, pause


async def fetch(session: aiohttp.ClientSession, method: str, url: str, headers: dict[str, str]) -> Any:
    """Returns the JSON of a successful response."""
    # The log must not show a password or a token that the URL contains.
    name, body = re.sub(r"(?<=//)[^/]*@", "", url.partition("?")[0]), b""
    try:
        async with session.request(method, url, headers=headers, timeout=TIMEOUT, allow_redirects=False) as response:
            while len(body) <= RESPONSE_BYTES_MAX and (part := await response.content.readany()):
                body += part
        if response.status in (418, 429):
            wait = response.headers.get("Retry-After", "")
            pause = min(int(wait), PAUSE_MAX) if re.fullmatch(r"[0-9]{1,9}", wait) else 60
            raise Problem(f"{name} returned HTTP {response.status}, its rate limit; waiting {pause} s", pause=pause)
        parsed = json.loads(body, parse_float=Decimal)
    except (aiohttp.ClientError, TimeoutError) as error:
        # The text of the other errors repeats the URL.
        cause = error if isinstance(error, aiohttp.ClientOSError) else type(error).__name__
        raise Problem(f"{name} did not respond: {cause}") from error
    except (ValueError, RecursionError) as error:
        raise Problem(f"{name} returned {body[:200]!r} instead of JSON") from error
    if response.status != 200:
        code = parsed.get("code") if isinstance(parsed, dict) else None
        raise Problem(f"{name} returned HTTP {response.status}: {body[:200]!r}", code)
    return parsed


class Source:
    """The book ticker of an outside market."""

    def __init__(self, session: aiohttp.ClientSession, url: str) -> None:
        self.session, self.url = session, url
        self.symbol: object = None
        self.ticker: object = None
        self.changed = -math.inf

    async def price(self) -> Decimal:
        """Returns the midpoint. The first response does not count, because it may be that of a frozen source."""
        ticker = await fetch(self.session, "GET", self.url, {})
        try:
            bid, ask = Decimal(ticker["bidPrice"]), Decimal(ticker["askPrice"])
            is_usable = bid.is_finite() and 0 < bid <= ask <= bid * (1 + SPREAD_MAX)
        except (ArithmeticError, KeyError, TypeError, ValueError):
            is_usable = False
        if not is_usable:
            raise Problem(f"the source has no bidPrice and askPrice within {SPREAD_MAX:.0%}: {ticker!s:.200}")
        self.symbol = ticker.get("symbol")
        # Other fields, such as a timestamp, can advance while the book is frozen.
        quotes = (bid, ask, ticker.get("bidQty"), ticker.get("askQty"))
        if self.ticker not in (None, quotes):
            self.changed = time.monotonic()
        self.ticker = quotes
        if time.monotonic() - self.changed > UNCHANGED_MAX:
            period = "yet" if self.changed == -math.inf else f"for {UNCHANGED_MAX} seconds"
            raise Problem(f"the source's bid {bid} and ask {ask} have not changed {period}")
        return (bid + ask) / 2


class Account:
    """The market maker's account on one market of the Castle exchange."""

    def __init__(self, session: aiohttp.ClientSession, url: str, key: dict[str, str], symbol: str) -> None:
        self.session, self.url, self.key, self.symbol = session, url, key, symbol
        self.is_in_call, self.polled = False, -math.inf

    async def call(self, method: str, path: str, **parameters: object) -> Any:
        query = urllib.parse.urlencode({**parameters, "timestamp": int(time.time() * 1000)})
        signature = hmac.new(self.key["secretKey"].encode(), query.encode(), "sha256").hexdigest()
        url = f"{self.url}{path}?{query}&signature={signature}"
        return await fetch(self.session, method, url, {"X-MBX-APIKEY": self.key["apiKey"]})

    async def market(self) -> Any:
        info = await fetch(self.session, "GET", f"{self.url}/api/v3/exchangeInfo?symbol={self.symbol}", {})
        return info["symbols"][0]

    async def check_market(self) -> None:
        """Raises a problem unless the market is trading, or collects orders for an auction."""
        query = urllib.parse.urlencode({"symbol": self.symbol, "symbolStatus": "TRADING"})
        try:
            await fetch(self.session, "GET", f"{self.url}/api/v3/ticker/price?{query}", {})
            self.polled = -math.inf
        except Problem as problem:
            if problem.code != OTHER_STATUS:
                raise
            if time.monotonic() - self.polled > CALL_POLL:
                self.is_in_call = (await self.market()).get("auction", {}).get("running", False)
                self.polled = time.monotonic()
            if not self.is_in_call:
                raise Problem(f"{self.symbol} is not trading") from None

    async def cancel_all(self) -> None:
        try:
            await self.call("DELETE", "/api/v3/openOrders", symbol=self.symbol)
        except Problem as problem:
            if problem.code != UNKNOWN_ORDER:
                raise


class Watchdog:
    def __init__(self, source: Source, account: Account, order_age_max: float) -> None:
        self.source, self.account, self.order_age_max = source, account, order_age_max
        self.latest = Decimal(0)
        self.passed, self.quoted = -math.inf, math.inf
        self.first_seen: dict[int, float] = {}

    def price(self) -> Decimal:
        """Returns the price to quote around. A bot that wakes from a freeze gets none, and so places no order."""
        if time.monotonic() - self.passed > GRACE:
            raise Problem("the outside price is out of date")
        return self.latest

    async def check(self) -> None:
        """Renews the countdown if the price, the market and the open orders are right."""
        start, account = time.monotonic(), self.account
        self.latest = await self.source.price()
        await account.check_market()
        orders = await account.call("GET", "/api/v3/openOrders", symbol=account.symbol)
        self.first_seen = {order["orderId"]: self.first_seen.get(order["orderId"], start) for order in orders}
        for order in orders:
            if (Decimal(order["price"]) - self.latest) * (1 if order["side"] == "BUY" else -1) > 0:
                raise Problem(f"the {order['side']} order at {order['price']} is past the price {self.latest}")
            # Hummingbot forgets an order whose response was lost.
            if start - self.first_seen[order["orderId"]] > self.order_age_max + GRACE:
                raise Problem(f"the bot has not replaced order {order['orderId']}")
        if orders:
            self.quoted = start
        if start - self.quoted > IDLE_MAX:
            raise Problem(f"the bot has had no open order for {IDLE_MAX} seconds; check its funds and its log")
        await account.call(
            "POST", "/castle/v1/countdownCancelAll", symbol=account.symbol, countdownTime=COUNTDOWN * 1000)
        self.passed = start

    async def run(self) -> int:
        """Returns when the checks have failed for too long, with the seconds to wait before the next request."""
        self.quoted = time.monotonic()
        while time.monotonic() - self.passed <= GRACE:
            try:
                await self.check()
            except Problem as problem:
                log.warning("%s", problem)
                # Further requests would turn the rate limit into a ban.
                if problem.pause:
                    return problem.pause
            await asyncio.sleep(1)
        return 0
