"""Probes the interfaces that need varied data: lists, events, the JSON output of exctl and the connector's metrics.

The clusters run on the stored data of releases 0.4 and 0.5, which together have rows of every kind.
"""

import json
import urllib.parse

from castle import exchange, until
from contract_lines import metrics, with_keys
from release import ARCHIVE, unpacked
from stored_chain import stored_chain, stored_ethereum
from test_webhooks import Receiver

# Admin routes that list rows, each with a query that finds some, and with the query parameters to probe.
# A parameter without a value is sent with an invalid one.
ADMIN = {
    "accounts/{account}/fee-tier": "",
    "accounts/{account}/statement": "days from to format",
    "accounts/{account}/transfers": "limit before",
    "accounts/{account}?limit=10": "offset limit",
    "allowances?limit=10": "offset limit",
    "assets?limit=10": "offset limit",
    "audit?last=1": "after limit last",
    "audit/search": "q action user from until before limit",
    "audit/search?q=nothing": "orAction=asset.add",
    "audit/search?limit=500": "operators=yes",
    "custody/addresses": "",
    "custody/addresses/list": "network state after limit",
    "custody/connectors": "",
    "custody/deposits": "network state after limit",
    "custody/fees": "network after limit",
    "custody/findings?network=LTC": "network offset limit dismissed=true",
    "custody/holdings": "",
    "custody/reversals?limit=10": "offset limit",
    "custody/withdrawals?limit=100": "network after limit",
    "customers": "state after limit",
    "customers/{account}": "",
    "customers/{account}/deposits": "before limit",
    "customers/{account}/orders?symbol=BTCUSDT": "symbol before limit",
    "customers/{account}/trades?symbol=BTCUSDT": "symbol before limit",
    "customers/{account}/withdrawals": "before limit",
    "deposits": "account state review limit or",
    "deposits/queue?review=held": "review offset limit",
    "deposits/untagged": "offset limit",
    "events?limit=1": "from after limit",
    "fee-tiers": "",
    "networks?limit=10": "offset limit",
    "orders?symbol=BTCUSDT": "account symbol after",
    "orders/page?symbol=BTCUSDT": "account symbol from limit",
    "people": "after limit roles=yes",
    "proposals": "",
    "reports/fees?days=10": "days",
    "reports/finance?days=10": "days asset",
    "reports/market-fees?days=10": "days before limit",
    "reports/writers": "limit",
    "search?q=secure@example.com": "q",
    "symbols?limit=10": "offset limit q sort=status",
    "withdrawals": "state account network id after limit",
    "withdrawals/queue?stage=review": "stage offset limit",
    "withdrawals/queue?stage=payment": ""}
PAGE = {
    "activity": "before limit", "deposits": "before limit", "deposits/address?asset=BTC": "asset network",
    "networks": "", "rates": "", "statement": "from to format", "wallet": "quote",
    "withdrawals": "before limit"}
# Signed routes whose responses have more keys than their OpenAPI description, with their parameters.
SIGNED = {
    **{f"/sapi/v1/{path}": {} for path in (
        "account/apiRestrictions", "sub-account/list", "sub-account/universalTransfer", "convert/tradeFlow",
        "asset/dribblet", "asset/assetDividend")},
    "/sapi/v1/fiat/orders": {"transactionType": 0},
    "/sapi/v3/sub-account/assets": {"email": "branch"}}

# Subcommands whose JSON is not simply a response of the admin API.
EXCTL = {
    "leader show": (), "verify": (), "verify --history": (),
    "snapshot status": ("node1",), "snapshot verify": ("backups",), "log verify": ("node9",),
    "snapshot save": (), "backup once": ("--to", "new-backups"), "audit verify": ("audit.jsonl",),
    "reserves build": ("--file", "new.proof", "--block-height", "BTC=1", "--wallet-address", "BTC=bc1cold"),
    "report balances": ("--file", "balances.csv"),
    "report journal": ("--file", "journal.csv", "--from", "2020-01-01", *ARCHIVE)}


def routes(kind, table, get):
    """Yields each route with its keys, and the query parameters that change its response.

    The nodes ignore an unknown query parameter. A known one rejects the value, or filters by it.
    """
    for target, parameters in table.items():
        path, _, query = target.partition("?")
        route, (status, usual) = f"{kind} GET {path}", get(target)
        assert status == 200, (target, usual)
        yield from with_keys(route, usual)
        for name, _, value in (parameter.partition("=") for parameter in parameters.split()):
            changed = dict(urllib.parse.parse_qsl(query)) | {name: value or "zz-invalid"}
            status, response = get(f"{path}?{urllib.parse.urlencode(changed)}")
            # A statement is not JSON, and differs each time because it ends at the current time.
            if status != 200 or (isinstance(usual, dict) and response != usual):
                yield f"{route} ?{name}"


def lists(release, admin_routes, page_routes):
    account, browser = release.users["secure"]["account"], release.browsers["secure"]

    def admin(target):
        return release.send(release.names.admin, "GET", target.replace("{account}", account))

    def page(target):
        status, headers, text = browser.raw("GET", f"/castle/v1/{target}")
        return status, json.loads(text) if "json" in headers["Content-Type"] else text

    until(30, "the search index stays incomplete", lambda: admin("search?q=secure@example.com")[1]["complete"])
    yield from routes("admin", admin_routes, admin)
    yield from routes("page", page_routes, page)


def events(cluster):
    for line in cluster.run("events", "tail", "--from", "oldest", "--once", node=1).splitlines():
        event = json.loads(line)
        yield from with_keys(f"event {event['type']}", event)


def webhooks(cluster):
    with Receiver(cluster.folder) as receiver:
        cluster.run(*map(str, receiver.arguments), "--type", "customerErased", node=1)
    body, headers = receiver.accepted[0]
    yield from with_keys("output webhook", json.loads(body))
    yield from (f"output webhook header {name}" for name in headers if name.startswith("webhook-"))


def exctl_output(release):
    cluster = release.cluster
    release.use_exctl_as(release.names.auditor)
    audit = cluster.run("audit", "export")
    (release.folder / "audit.jsonl").write_text(audit, encoding="utf-8")
    yield from with_keys("output exctl audit export", [json.loads(line) for line in audit.splitlines()])
    yield from events(cluster)
    restored = cluster.ctl("snapshot", "restore", "backups", "--data-dir", "node9", "--id", "9")
    yield from with_keys("output exctl snapshot restore", restored)
    for command, options in EXCTL.items():
        yield from with_keys(f"output exctl {command}", cluster.ctl(*command.split(), *options))


def sample_names(port):
    text = exchange(port, "GET", "/metrics")[2].decode()
    return [line.rpartition(" ")[0] for line in text.splitlines() if not line.startswith("#")]


def funds_metrics(cluster):
    """Returns the samples that exist only with networks and wallets. The node computes them together."""
    prefixes = ("castle_holdings_", "castle_fee_", "castle_deposit_")
    return [name for name in sample_names(cluster.admin_ports[0]) if name.startswith(prefixes)]


def stored_cluster():
    with unpacked("f5d4145") as release:
        release.start()
        for who in (release.names.admin, release.names.auditor, "secure"):
            release.log_in(who)
        yield from lists(release, ADMIN, PAGE)
        yield from exctl_output(release)
        yield from metrics(until(60, "the node has not counted the holdings", lambda: funds_metrics(release.cluster)))
        with stored_chain(release) as (_, connector):
            yield from metrics(sample_names(connector.port))


def stored_auctions_and_transfers():
    """Probes the keys that only auctions, bank transfers, sub-accounts, identity checks and Ethereum have."""
    with unpacked("b500a80") as release:
        cluster = release.cluster
        release.start()
        for who in (release.names.admin, "secure"):
            release.log_in(who)
        yield from lists(
            release, dict.fromkeys([*ADMIN, "customers/{account}/payees", "symbols", "symbols/CALLUSDT", "policy"], ""),
            dict.fromkeys(
                ("deposits", "deposits/address?asset=CHF", "me", "networks", "payees", "remainders", "venue", "wallet",
                 "withdrawals"), ""))
        for path, parameters in SIGNED.items():
            response = cluster.call("GET", path, "main", **parameters)
            assert "msg" not in response, response
            yield from with_keys(f"response GET {path}", response)
        release.use_exctl_as("reports")
        yield from events(cluster)
        yield from webhooks(cluster)
        for verb, file, direction in (("journal", "eth.journal", "--to"), ("restore-journal", "copy", "--from")):
            output = cluster.ctl("backup", verb, file, "--name", "eth", direction, "backups")
            yield from with_keys(f"output exctl backup {verb}", output)
        with stored_ethereum(release) as (_, connector):
            until(60, connector.log, lambda: connector.metrics().get("chain_height"))
            yield from metrics(sample_names(connector.port))
