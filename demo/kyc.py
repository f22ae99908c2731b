#!/usr/bin/env python3
"""An example identity service. It connects Castle's verification link to a provider of identity checks (KYC).

    GET  /verify?token=...   Castle sends a customer here; set this address as the policy's verificationUrl
    POST /callback           the provider reports its verdict here

Set PROVIDER in a copy of this file to connect your provider. CASTLE_ADMIN_URLS, CASTLE_ADMIN_TOKEN_FILE and CASTLE_CA
work as for exctl; the token needs the identity role. Only the Python standard library is required.
"""

import argparse
import contextlib
import http.client
import json
import os
import re
import secrets
import ssl
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Protocol

BODY_BYTES_MAX = 65_536


class Failure(Exception):
    """Ends a request with an HTTP status and a fixed text."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(text)
        self.status = status


class Provider(Protocol):
    """The part to write. A provider collects the documents, and stores the customer's id with the check."""

    def start(self, person: int) -> str:
        """Opens a check, and returns the HTML that leads the customer to it, such as a link to the provider."""

    def verdict(self, headers: dict[str, str], body: bytes) -> tuple[int, str]:
        """Verifies the provider's signature of a callback, and returns its customer and verdict."""


class Simulation:
    """The provider of --simulate. Customers choose their own verdict."""

    def __init__(self) -> None:
        self.checks: dict[str, int] = {}

    def start(self, person: int) -> str:
        check = secrets.token_urlsafe()
        self.checks[check] = person
        return (
            f'Simulated check of customer {person}.<form method="post" action="callback">'
            f'<input type="hidden" name="check" value="{check}"><button name="verdict" value="approved">Pass</button> '
            '<button name="verdict" value="fraud">Report fraud</button></form>')

    def verdict(self, headers: dict[str, str], body: bytes) -> tuple[int, str]:
        fields = dict(urllib.parse.parse_qsl(body.decode(errors="replace")))
        if fields.get("check") not in self.checks:
            raise Failure(403, "This check is unknown.")
        return self.checks[fields["check"]], fields.get("verdict", "")


# An instance of your class, which has the methods of Provider.
PROVIDER: Provider | None = None


def admin_urls() -> list[urllib.parse.SplitResult]:
    return [urllib.parse.urlsplit(url) for url in os.environ["CASTLE_ADMIN_URLS"].replace(",", " ").split()]


def castle(path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
    """Calls the admin API on the first node that serves the request. Every call here is safe to repeat."""
    token = Path(os.environ["CASTLE_ADMIN_TOKEN_FILE"]).read_text().strip()
    for url in admin_urls():
        connection = http.client.HTTPConnection(url.netloc, timeout=15)
        if url.scheme == "https":
            context = ssl.create_default_context(cafile=os.environ.get("CASTLE_CA"))
            connection = http.client.HTTPSConnection(url.netloc, timeout=15, context=context)
        try:
            with contextlib.closing(connection):
                method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
                connection.request(method, f"/admin/v1/{path}", data, {"Authorization": f"Bearer {token}"})
                response = connection.getresponse()
                result: dict[str, Any] = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(f"{url.netloc}: {error}", flush=True)
            continue
        if response.status == 200:
            return result
        if result.get("code") == "link":
            raise Failure(403, "This link is invalid or has expired. Open it again from the exchange.")
        print(f"{url.netloc}: {path}: {result.get('error')}", flush=True)
    # Providers repeat a callback after this status.
    raise Failure(503, "The exchange is not available. Try again later.")


def apply(person: int, verdict: str, level: int) -> str:
    """Passes a verdict on to Castle, and returns the text for the customer."""
    customer = castle(f"people/{person}")
    if customer["state"] not in ("pending", "active"):
        return "This account cannot be verified. Contact the exchange."
    if verdict == "fraud":
        castle(f"people/{person}/lock", {"note": "identity check"})
    if verdict != "approved":
        return "The check was not passed. Contact the exchange."
    # An operator may have granted a higher level.
    if customer["level"] < level:
        castle(f"people/{person}/level", {"level": level, "note": "identity check"})
    if customer["state"] == "pending":
        castle(f"people/{person}/unlock", {})
    return "You are verified. You can return to the exchange."


class Handler(BaseHTTPRequestHandler):
    timeout = 30
    provider: Provider
    level: int

    def route(self) -> str:
        path, _, query = self.path.partition("?")
        if (self.command, path) == ("GET", "/verify"):
            token = dict(urllib.parse.parse_qsl(query)).get("token", "")
            return self.provider.start(castle("verification", {"token": token[:200]})["person"])
        if (self.command, path) != ("POST", "/callback"):
            raise Failure(404, "There is no such page.")
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal() or len(length) > 9 or int(length) > BODY_BYTES_MAX:
            raise Failure(400, f"Content-Length must be at most {BODY_BYTES_MAX}.")
        return apply(*self.provider.verdict(dict(self.headers), self.rfile.read(int(length))), self.level)

    def do_GET(self) -> None:
        try:
            status, html = 200, self.route()
        except Failure as failure:
            status, html = failure.status, str(failure)
        self.send_response(status)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Cache-Control", "no-store")
        self.send_header("Referrer-Policy", "no-referrer")
        self.end_headers()
        self.wfile.write(f'<!doctype html><html lang="en"><title>Identity check</title><p>{html}'.encode())

    def do_POST(self) -> None:
        self.do_GET()

    def log_message(self, format: str, *args: Any) -> None:
        """Logs no requests, because their URLs hold tokens."""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--port", type=int, required=True, help="the port on 127.0.0.1")
    parser.add_argument("--level", type=int, choices=(1, 2, 3), default=2, help="the level of a passed check (2)")
    parser.add_argument("--simulate", action="store_true", help="for a rehearsal: let customers approve themselves")
    arguments = parser.parse_args()
    provider = Simulation() if arguments.simulate else PROVIDER
    if provider is None:
        parser.error(
            "no identity provider is connected; set PROVIDER in a copy of this file (see 'Adapt the example service' "
            "in the manual's operating/identity.md), or pass --simulate for a rehearsal")
    if not os.environ.get("CASTLE_ADMIN_URLS") or not os.access(os.environ.get("CASTLE_ADMIN_TOKEN_FILE", ""), os.R_OK):
        parser.error("set CASTLE_ADMIN_URLS, and set CASTLE_ADMIN_TOKEN_FILE to a readable file")
    for url in admin_urls():
        if url.scheme != "https" and not re.fullmatch(r"localhost|::1|127\.[0-9.]+", url.hostname or ""):
            parser.error(f"{url.geturl()} would carry the token in clear; use https in CASTLE_ADMIN_URLS")
    Handler.provider, Handler.level = provider, arguments.level
    ThreadingHTTPServer(("127.0.0.1", arguments.port), Handler).serve_forever()


if __name__ == "__main__":
    main()
