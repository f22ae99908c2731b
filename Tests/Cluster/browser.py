"""A browser in which a customer logs in, and an authenticator app. Shares no code with the product."""

import base64
import hashlib
import hmac
import http.client
import itertools
import json
import struct
import time

from castle import Refused, Unanswered, connection_to
from people import LAG

PASSWORD = "correct horse, 7 batteries"
# Each address may try ten times a minute: every browser has one of its own.
addresses = (f"127.{a}.{b}.{c}" for a, b, c in itertools.product(range(1, 200), range(1, 250), range(1, 250)))


def totp(secret, at=None, step=0):
    """The code of RFC 6238."""
    now = at or time.time()
    count = int(now // 30) + step
    if step > 0 and not at:
        # The exchange may be in the step before for a moment, and takes no code two steps early.
        time.sleep(max(0, LAG - now % 30))
    key = base64.b32decode(secret + "=" * (-len(secret) % 8))
    digest = hmac.new(key, struct.pack(">Q", count), hashlib.sha1).digest()
    offset = digest[-1] & 15
    return f"{(struct.unpack('>I', digest[offset:offset + 4])[0] & 0x7FFFFFFF) % 1_000_000:06}"


class Browser:
    """Keeps its cookies and sends them to every node, as one does behind a shared address."""

    def __init__(self, cluster, address=None):
        self.cluster, self.address = cluster, address or next(addresses)
        self.cookies, self.csrf = {}, "none"

    def copy(self):
        """What a thief has who copied the disk."""
        other = Browser(self.cluster)
        other.cookies, other.csrf = dict(self.cookies), self.csrf
        return other

    def raw(self, method, path, body=None, node=0, headers=None, timeout=20):
        """One request: (status, headers, text)."""
        sent = {"X-Castle-CSRF": self.csrf, "User-Agent": "Test/1", **(headers or {})}
        if self.cookies:
            sent["Cookie"] = "; ".join(f"{k}={v}" for k, v in self.cookies.items())
        connection = connection_to(self.cluster.client_ports[node], timeout, self.cluster.tls)
        connection.source_address = (self.address, 0)
        try:
            raw = json.dumps(body).encode() if body is not None else None
            connection.request(method, path, raw, {k: v for k, v in sent.items() if v is not None})
            response = connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Unanswered(str(error)) from error
        finally:
            connection.close()
        for value in response.headers.get_all("Set-Cookie", []):
            name, _, value = value.partition(";")[0].partition("=")
            self.cookies[name] = value
            if not value:
                del self.cookies[name]
        return response.status, dict(response.getheaders()), text

    def send(self, method, path, body=None, node=0, **more):
        """Sends to `/castle/v1/`, or to another path in full, and returns the parsed answer."""
        full = path if path.startswith("/") else f"/castle/v1/{path}"
        status, _, text = self.raw(method, full, body, node, **more)
        parsed = json.loads(text) if text else None
        if status >= 300:
            raise Refused(status, parsed)
        if isinstance(parsed, dict) and "csrf" in parsed:
            self.csrf = parsed["csrf"]
        return parsed

    def refusal(self, *arguments, **more):
        """The code with which a request is refused; `None` if it is not."""
        try:
            self.send(*arguments, **more)
        except Refused as refused:
            return refused.code
        return None

    def login(self, name, password=PASSWORD, node=0, **more):
        return self.send("POST", "login", {"name": name, "password": password, **more}, node)

    def accept(self, link, password=PASSWORD, node=0):
        """Chooses the first password, again while the nodes hash those of others."""
        body, end = {"token": link, "password": password}, time.time() + 30
        while True:
            try:
                return self.send("POST", "signup/confirm", body, node)
            except Refused as refused:
                if refused.code != "busy" or time.time() > end:
                    raise
                time.sleep(0.2)

    def add_factor(self):
        """Switches the second factor on; returns its secret and the recovery codes."""
        setup = self.send("POST", "factor", {"password": PASSWORD})
        done = self.send("POST", "factor/confirm", {"setup": setup["setup"], "code": totp(setup["secret"])})
        return setup["secret"], done["recoveryCodes"]


def invite(cluster, name, account="new", node=0):
    """The link for a new customer, by the operator."""
    return cluster.admin("POST", "/admin/v1/people", {"name": name, "account": account}, node)["link"]


def customer(cluster, name, account="new"):
    """A customer who has logged in."""
    browser = Browser(cluster)
    browser.accept(invite(cluster, name, account))
    return browser
