"""Sends the GET routes of the tables, about the objects that a scenario has created."""

import re

from . import tables
from .clients import Admin
from .values import ANY, INT32, INT64, INTEGERS, LAST_TIME, UNITS_MAX, Amount

# The admin and customer APIs have no table of their query parameters, and ignore unknown ones.
QUERY = {
    "limit": [1, 100, 500, 1000], "offset": [0, 1, INT32], "days": [1, 366, 36_500], "last": [1, 1000],
    **dict.fromkeys(("from", "to", "until", "after", "before"), [1, LAST_TIME, INT64, "f" * 40, "f" * 42, "0" * 40]),
    "format": ["koinly"], "sort": ["status"], "stage": ["payment"], "review": ["held"], "or": ["level"],
    "state": ["pending", "credited", "confirmed", "assigned"], "dismissed": ["true"], "roles": ["yes"],
    "operators": ["yes"], "action": ["person,deposit", "," * 1000], "orAction": ["person.add"]}
SUBJECTS = ("account", "asset", "network", "quote", "symbol", "user", "txId", "id")
# Values for the Binance API's parameters whose schema is a pattern.
PATTERNS = {
    "windowSize": ["1m", "59m", "23h", "7d"], "timeZone": ["-12:00", "+14:00", "5:45"],
    "before": ["0" * 40, "f" * 40, "f" * 42], "amount": [Amount(UNITS_MAX)]}


def value(s, name, schema):
    if name in s.known:
        return s.known[name]
    by_type = {"boolean": [False, True], "integer": [s.one(1, 1000), s.choice(INTEGERS)]}
    return s.choice(schema.get("enum") or PATTERNS.get(name) or by_type.get(schema["type"]) or [s.text(128, ANY)])


def requests(s):
    """Yields each read's client, route, path arguments, required parameters and optional parameters."""
    clients = {"admin": Admin(s), **s.clients}
    for api, routes in (("admin", tables.ADMIN), ("customer", tables.CUSTOMER)):
        for route in routes:
            names = re.findall(r"{(\w+)}", route)
            if api in clients and route.startswith("GET") and all(name in s.known for name in names):
                subjects = {name: s.known[name] for name in SUBJECTS if name in s.known}
                optional = s.some({name: s.choice(choices) for name, choices in QUERY.items()}, 0.25)
                optional |= s.some(subjects | {"q": s.one(s.text(254, ANY), *subjects.values())})
                yield clients[api], route, [s.known[name] for name in names], {}, optional
    for api, routes in (("rest", s.venue.rest_routes), ("ws", tables.EQUIVALENTS)):
        for route in routes:
            if api in clients and route.startswith("GET"):
                required, optional = {}, {}
                for one in s.venue.rest_routes[route]:
                    (required if "required" in one else optional)[one["name"]] = value(s, one["name"], one["schema"])
                yield clients[api], route, [], required, s.some(optional)


def read(s, share):
    """Sends that share of the reads. A route that succeeds only with certain parameters also needs a scenario."""
    reads = [one for one in requests(s) if s.random() < share]
    earlier = set(s.venue.succeeded)
    for client, route, arguments, required, _ in reads:
        with s.optional():
            client(route, *arguments, **required)
    # A success that depends on the seed does not count, because the test would then fail with other seeds.
    certain = set(s.venue.succeeded) if share == 1 else earlier
    for client, route, arguments, required, optional in reads:
        if optional:
            with s.optional():
                client(route, *arguments, **required, **optional)
    s.venue.succeeded = certain
