"""Runs Hummingbot's pure market making strategy on one market of a Castle exchange, with a watchdog.

It waits for an outside price and an open market. If either stops, it cancels the account's orders on that market, and
starts again. Ctrl-C or SIGTERM cancels them, and exits. It contacts only the exchange and the price source.
"""

import argparse
import asyncio
import contextlib
import json
import logging
import os
import re
import signal
import sys
from collections.abc import Awaitable, Callable, Iterator
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NoReturn

import aiohttp
from hummingbot.client.config.client_config_map import ClientConfigMap
from hummingbot.client.config.config_helpers import ClientConfigAdapter, load_strategy_config_map_from_file
from hummingbot.client.hummingbot_application import HummingbotApplication
from hummingbot.connector.exchange.binance import binance_constants, binance_utils
from hummingbot.core.gateway.gateway_http_client import GatewayHttpClient
from hummingbot.core.network_iterator import NetworkStatus
from hummingbot.core.rate_oracle.rate_oracle import RateOracle
from hummingbot.strategy import api_asset_price_delegate
from ruamel.yaml import YAML, YAMLError
from watchdog import Account, Problem, Source, Watchdog, log

FIXED = {"template_version": 24, "strategy": "pure_market_making", "exchange": "binance", "price_source": "custom_api"}
REQUIRED = ("market", "order_amount", "bid_spread", "ask_spread", "order_refresh_time", "price_source_custom_api")
# The errors of a wrong key, secret or symbol, which waiting cannot fix.
PERMANENT = (-1022, -1100, -1121, -2014, -2015)
SCHEMES = ("http://", "https://")


def fail(problem: str) -> NoReturn:
    """Like every exit here, skips Python's cleanup, in which Hummingbot's remaining tasks would only log errors."""
    print(f"run.py: {problem}", file=sys.stderr, flush=True)
    os._exit(64)


def read_key(path: Path) -> dict[str, str]:
    try:
        made = json.loads(path.read_bytes())
        return {name: made[name].strip() for name in ("apiKey", "secretKey")}
    except OSError as error:
        fail(f"cannot read the key file {path}: {error.strerror}")
    except (ValueError, KeyError, TypeError, AttributeError):
        fail(f"{path} has no apiKey and secretKey; it must hold the output of 'exctl account create -o json'")


def checks(settings: dict[str, Any]) -> Iterator[tuple[str, bool, str]]:
    """Yields a setting's name, whether the bot can quote with its value, and the remedy."""
    market, ceiling, least = settings["market"], settings["price_ceiling"], settings["minimum_spread"]
    yield "market", market.count("-") == 1 and market == market.upper(), "write it as in ETH-USDT"
    source = "price_source_custom_api"
    yield source, settings[source].startswith(SCHEMES), "it must start with http:// or https://"
    yield "order_amount", settings["order_amount"] > 0, "it must be above 0"
    yield "order_levels", settings["order_levels"] >= 1, "it must be at least 1"
    for name in ("bid_spread", "ask_spread"):
        yield name, settings[name] > max(least, 0), f"it must be above 0 and above minimum_spread, which is {least}"
    yield "price_ceiling", ceiling == -1 or ceiling >= settings["price_floor"], "it must not be below price_floor"


async def read_strategy(path: Path) -> dict[str, Any]:
    """Loads the file into Hummingbot, which would ignore an unknown or invalid setting, and returns the values."""
    try:
        given = dict(YAML(typ="safe").load(path.read_text(encoding="utf-8")))
    except (OSError, ValueError, TypeError, YAMLError) as error:
        fail(f"cannot read the strategy {path}, which must be YAML in UTF-8: {' '.join(str(error).split())}")
    for name, value in FIXED.items():
        if given.pop(name, None) != value:
            fail(f"{path} must have the line '{name}: {value}'")
    loaded = {name: one.value for name, one in (await load_strategy_config_map_from_file(path)).items()}
    for name in (*(name for name in given if given[name] is not None), *REQUIRED):
        if name not in loaded:
            fail(f"{path} has the unknown setting '{name}'; correct or remove it")
        if given.get(name) is None:
            fail(f"{path} has no value for {name}; add one")
        if loaded[name] is None:
            fail(f"{path} has no valid value for {name}: {given[name]!r}")
    for name, is_valid, expected in checks(loaded):
        if not is_valid:
            fail(f"{path} has '{name}: {loaded[name]}'; {expected}")
    return loaded


def create_bot(url: str) -> Any:
    """Returns Hummingbot's trading core, with its Binance connector pointed at the exchange."""
    binance_constants.REST_URL = f"{url}/api/"
    binance_constants.WSS_URL = f"ws{url.removeprefix('http')}/ws"
    binance_constants.WSS_API_URL = f"ws{url.removeprefix('http')}/ws-api/v3"
    # These would poll a local port for decentralised exchanges, and a third exchange for profit reports.
    GatewayHttpClient.start_monitor = RateOracle.start = lambda _: None
    # The book is empty for about two ticks whenever the bot replaces its orders.
    client = ClientConfigMap(tick_size=0.1, anonymized_metrics_mode="anonymized_metrics_disabled")
    core = HummingbotApplication.main_application(ClientConfigAdapter(client), headless_mode=True).trading_core
    # Its database of orders would grow without a bound, and the exchange has the same history.
    core.initialize_markets_recorder = lambda: None
    return core


async def patiently(step: Callable[[], Awaitable[Any]]) -> Any:
    """Repeats a step until it succeeds, and logs each new reason for the wait."""
    logged = ""
    while True:
        try:
            return await step()
        except Problem as problem:
            if problem.code in PERMANENT:
                fail(f"{problem}; check the key, and the strategy's market and price_source_custom_api")
            if str(problem) != logged:
                log.warning("waiting: %s", logged := str(problem))
            await asyncio.sleep(problem.pause or 1)


async def check_fit(source: Source, symbol: str | None, account: Account, amount: Decimal) -> None:
    """Exits if the source prices another market than `symbol` or the account's, or if no order would be accepted."""
    price = await patiently(source.price)
    named, expected = (re.sub(r"[\W_]", "", str(one)).upper() for one in (source.symbol, symbol or account.symbol))
    if source.symbol is not None and named != expected:
        fail(f"the source has the price of {named}, not of {expected}; correct price_source_custom_api, "
             f"or pass --source-symbol {named}")
    filters = {one["filterType"]: one for one in (await patiently(account.market))["filters"]}
    least = max(Decimal(filters["NOTIONAL"]["minNotional"]) / price, Decimal(filters["LOT_SIZE"]["minQty"]))
    if amount < least:
        fail(f"order_amount is {amount}, but the smallest order on {account.symbol} is about {least:.3g}; raise it")


async def quote(arguments: argparse.Namespace) -> None:
    """Runs the bot until the watchdog stops it, and waits until it may start again."""
    url, key, path = arguments.url.rstrip("/"), read_key(arguments.key_file), arguments.strategy
    core = create_bot(url)
    settings = await read_strategy(path)
    symbol = settings["market"].replace("-", "")
    # Hummingbot would forget a market that is in a call, whose status is BREAK. The watchdog checks the status.
    binance_utils.is_exchange_information_valid = lambda market: market["symbol"] == symbol
    keys = {"binance_api_key": key["apiKey"], "binance_api_secret": key["secretKey"]}
    core.connector_manager.create_connector("binance", [settings["market"]], api_keys=keys)
    async with aiohttp.ClientSession() as session:
        account = Account(session, url, key, symbol)
        rights = await patiently(lambda: account.call("GET", "/sapi/v1/account/apiRestrictions"))
        if rights["enableWithdrawals"] or rights["enableInternalTransfer"] or not rights["enableSpotAndMarginTrading"]:
            fail("the key must have only the permission 'trade'; run 'exctl key create ACCOUNT --permission trade'")
        source = Source(session, settings["price_source_custom_api"])
        await check_fit(source, arguments.source_symbol, account, settings["order_amount"])
        watchdog = Watchdog(source, account, settings["max_order_age"])
        # Hummingbot's own feed reads only a bare number, and never notices that it is old.
        api_asset_price_delegate.CustomAPIDataFeed = lambda **_: SimpleNamespace(
            start=lambda: None, get_price=watchdog.price, network_status=NetworkStatus.CONNECTED)
        await patiently(account.cancel_all)
        await patiently(watchdog.check)
        try:
            # Hummingbot reports success even if it could not set up the strategy.
            if not await core.start_strategy(FIXED["strategy"]) or not (core.strategy and core.strategy.market_info):
                fail(f"Hummingbot could not start with {path}; see its messages above")
            log.info("quoting %s around %s", account.symbol, watchdog.latest)
            pause = await watchdog.run()
        finally:
            await core.stop_strategy()
            # The countdown stays on, and cancels any order that this request misses.
            with contextlib.suppress(Problem):
                await account.cancel_all()
    await asyncio.sleep(pause)


async def run(arguments: argparse.Namespace) -> None:
    quoting = asyncio.create_task(quote(arguments))
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, quoting.cancel)
    try:
        await quoting
    except asyncio.CancelledError:
        log.info("stopped")
        os._exit(0)
    log.warning("the bot is stopped, and starts again")
    os.execv(sys.executable, sys.orig_argv)


def is_news(record: logging.LogRecord) -> bool:
    """Drops Hummingbot's tracebacks for problems that this program reports, and its warning about our connector."""
    error = record.exc_info[1] if record.exc_info else None
    return not isinstance(error, Problem) and record.funcName not in ("parse_cvar_value", "create_connector")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("strategy", type=Path, help="your copy of strategy.yml")
    parser.add_argument("--url", required=True, help="the exchange's API, such as https://castle.example")
    parser.add_argument("--key-file", type=Path, required=True, help="a JSON file with apiKey and secretKey")
    parser.add_argument("--source-symbol", help="the source's market, if it has another name, such as ETHUSDC")
    arguments = parser.parse_args()
    if not arguments.url.startswith(SCHEMES):
        fail(f"--url must start with http:// or https://, got '{arguments.url}'")
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s", force=True)
    logging.root.handlers[0].addFilter(is_news)
    asyncio.run(run(arguments))


if __name__ == "__main__":
    main()
