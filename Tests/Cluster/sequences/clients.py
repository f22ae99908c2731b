"""The HTTP clients of a sequence. `client("POST people/{user}/lock", name, note=text)` sends one request."""

import contextlib
import gzip
import hmac
import re
import time
import urllib.parse

from castle import connection_to
from passkey import FLAG

from .sequence import Unavailable, parse
from .values import ANY, INT64, UINT32
from .venue import HANG_SECONDS

# A node closes the connection after a larger request, so clients do not send one.
TARGET_BYTES, BODY_BYTES, TOO_LARGE = 8000, 65_536, (413, "not sent")
JSON_LINES = ("/admin/v1/audit", "/admin/v1/events")


def exchange(s, port, method, target, body, headers):
    """Returns the response and its body, which is parsed if it is JSON."""
    if port not in s.connections:
        s.connections[port] = s.cleanup.enter_context(contextlib.closing(connection_to(port, HANG_SECONDS)))
    s.connections[port].request(method, target, body, {name: text.encode() for name, text in headers.items()})
    response = s.connections[port].getresponse()
    raw = response.read()
    if response.getheader("Content-Encoding") == "gzip":
        raw = gzip.decompress(raw)
    if target.partition("?")[0] in JSON_LINES and response.status == 200:
        return response, [parse(line) for line in raw.splitlines()]
    is_json = "json" in response.getheader("Content-Type", "") and response.status != 303
    return response, parse(raw) if is_json else raw


def wait_shown(s):
    """Waits until the node shows all earlier writes, so that no later response depends on timing."""
    headers = {"Authorization": f"Bearer {s.venue.token}"}
    response, body = exchange(s, s.venue.admin_ports[s.node], "GET", "/admin/v1/notice", None, headers)
    if response.status != 200:
        raise Unavailable(f"the read after a write: {response.status} {body}")


def window():
    return {"timestamp": int(time.time() * 1000), "recvWindow": 60_000}


class Client:
    """Keeps cookies, and answers a passkey's challenges."""

    api = prefix = passkey = location = None

    def __init__(self, s, port, headers):
        self.s, self.port, self.headers, self.cookies = s, port, headers, {}

    def __call__(self, route, /, *arguments, **fields):
        s = self.s
        if arguments and s.is_mutated and s.random() < 0.2:
            with s.unmutated(), s.optional():
                self(route, *arguments[:-1], s.one(-1, 0, UINT32 + 1, INT64, 2**64 - 1, s.text(300, ANY)), **fields)
        method, pattern = route.split()

        def send(fields, values):
            path = re.sub(r"{\w+}", "{}", pattern).format(*(self.argument(one, values) for one in arguments))
            query, body = self.encode(method, fields, values)
            request = method, self.prefix + path + (query and f"?{query}"), body.encode()
            status, answer = self.send(*request, values.headers())
            if status == 401 and self.passkey and self.passkey.id in str(answer.get("passkey")):
                proof, _ = self.passkey.sign(answer["passkey"], flags=FLAG.UP | FLAG.UV)
                return self.send(*request, values.headers() | proof)
            return status, answer

        return s.request(f"{self.api} {route}", fields, send)

    def argument(self, value, values):
        return urllib.parse.quote(str(value), safe="")

    def encode(self, method, fields, values):
        return (values.form(fields), "") if method == "GET" else ("", values.json(fields))

    def send(self, method, target, body, headers):
        if len(target) > TARGET_BYTES or len(body) > BODY_BYTES:
            return TOO_LARGE
        self.s.venue.last_requests[-1][3:] = [target, headers]
        cookies = {"Cookie": "; ".join(self.cookies.values())} if self.cookies else {}
        response, answer = exchange(self.s, self.port, method, target, body, headers | self.headers | cookies)
        for cookie in response.headers.get_all("Set-Cookie", []):
            self.cookies[cookie.partition("=")[0]] = cookie.partition(";")[0]
        if isinstance(answer, dict) and "csrf" in answer:
            self.headers["X-Castle-CSRF"] = answer["csrf"]
        self.location = response.getheader("Location", "")
        if method != "GET" and response.status < 400:
            wait_shown(self.s)
        return response.status, answer


class Admin(Client):
    """Uses the admin token, unless it gets an operator's or a service's."""

    api, prefix = "admin", "/admin/v1/"

    def __init__(self, s, token=None, passkey=None):
        super().__init__(s, s.venue.admin_ports[s.node], {"Authorization": f"Bearer {token or s.venue.token}"})
        self.passkey = passkey

    def argument(self, value, values):
        return values.percent(value)

    def encode(self, method, fields, values):
        """Sends `file` as the body, and the other fields as the query."""
        if "file" not in fields:
            return super().encode(method, fields, values)
        return values.form({name: value for name, value in fields.items() if name != "file"}), fields["file"]


class Staff:
    """Makes a change with the admin token, or as an operator whose proposal another one approves."""

    def __init__(self, s):
        self.s = s

    def __call__(self, route, /, *arguments, **fields):
        s = self.s
        proposer, approver = (Admin(s, *operator) for operator in s.venue.operators)
        result = s.one(Admin(s), proposer)(route, *arguments, **fields)
        if "proposal" in result:
            approver("GET proposals")
            approver("POST proposals/{n}/approve", result["proposal"])
        return result


class Browser(Client):
    api, prefix = "customer", "/castle/v1/"

    def __init__(self, s):
        super().__init__(s, s.venue.client_ports[s.node], {"X-Castle-CSRF": "none"})


class REST(Client):
    """Signs the requests that need it. `key` is the response that created an API key."""

    api, prefix = "rest", ""

    def __init__(self, s, key):
        super().__init__(s, s.venue.client_ports[s.node], {"X-MBX-APIKEY": key["apiKey"]})
        self.key, self.secret, self.is_signed = key, key["secretKey"].encode(), False

    def __call__(self, route, /, **fields):
        self.is_signed = route in self.s.venue.signed_routes
        return super().__call__(route, **fields)

    def encode(self, method, fields, values):
        form = values.form(fields | window() if self.is_signed else fields)
        if self.is_signed:
            form += "&signature=" + hmac.digest(self.secret, form.encode(), "sha256").hex()
        return (form, "") if method == "GET" or (values.flag() and len(form) < 4000) else ("", form)
