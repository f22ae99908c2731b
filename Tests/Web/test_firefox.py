"""A customer and an operator in Firefox ESR, driven through WebDriver BiDi with real clicks and keys."""

import itertools
import json
import shutil
import subprocess

import pytest
from browser import PASSWORD, customer
from castle import free_ports, until
from desk import IS_FULL
from websockets.sync.client import connect

pytestmark = pytest.mark.skipif(not IS_FULL, reason="only make test-web installs Firefox")
# Firefox contacts its makers when it starts. The proxy is a closed port, and loopback addresses bypass it.
PREFERENCES = {
    "network.proxy.type": 1, "network.proxy.http": "127.0.0.1", "network.proxy.ssl": "127.0.0.1",
    "network.proxy.failover_direct": False, "network.proxy.allow_bypass": False, "network.dns.disabled": True,
    "network.trr.mode": 5, "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False, "app.update.disabledForTesting": True}


class Firefox:
    def __init__(self, socket):
        self.socket, self.ids, self.errors = socket, itertools.count(1), []
        self.ask("session.new", capabilities={})
        self.ask("session.subscribe", events=["log.entryAdded"])
        self.context = self.ask("browsingContext.getTree")["contexts"][0]["context"]
        self.ask("browsingContext.setViewport", context=self.context, viewport={"width": 1440, "height": 900})

    def ask(self, method, **params):
        self.socket.send(json.dumps({"id": next(self.ids), "method": method, "params": params}))
        while "id" not in (message := json.loads(self.socket.recv(60))):
            if message["params"]["level"] == "error":
                self.errors.append(message["params"]["text"])
        assert message["type"] == "success", message
        return message["result"]

    def open(self, url):
        self.ask("browsingContext.navigate", context=self.context, url=url, wait="complete")

    def find(self, selector, text=""):
        """Waits for a visible element that contains the text."""
        script = f"""[...document.querySelectorAll({json.dumps(selector)})]
          .find((one) => one.checkVisibility() && !one.disabled && one.textContent.includes({json.dumps(text)}))"""
        return until(60, f"no {selector} with '{text}'", lambda: self.ask(
            "script.evaluate", expression=script, target={"context": self.context}, awaitPromise=False,
        )["result"].get("sharedId"), pause=0.1)

    def perform(self, kind, actions):
        self.ask("input.performActions", context=self.context, actions=[{"type": kind, "id": kind, "actions": actions}])

    def click(self, selector, text=""):
        origin = {"type": "element", "element": {"sharedId": self.find(selector, text)}}
        self.perform("pointer", [{"type": "pointerMove", "x": 0, "y": 0, "origin": origin},
                                 {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0}])

    def type(self, text):
        """A tab moves the focus, and a newline is Enter."""
        keys = text.replace("\t", "\ue004").replace("\n", "\ue007")
        self.perform("key", [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")])


@pytest.fixture
def firefox(tmp_path):
    program = shutil.which("firefox-esr")
    assert program, "Firefox is missing; run apt-get install firefox-esr"
    port, closed = free_ports(2)
    preferences = {**PREFERENCES, "network.proxy.http_port": closed, "network.proxy.ssl_port": closed}
    (tmp_path / "user.js").write_text(
        "".join(f"user_pref({json.dumps(name)}, {json.dumps(value)});\n" for name, value in preferences.items()))
    log = tmp_path / "firefox.log"
    with log.open("w") as output, subprocess.Popen(
            [program, "--headless", "--no-remote", "--profile", tmp_path, "--remote-debugging-port", str(port)],
            stdout=output, stderr=output) as process:
        try:
            until(120, log.read_text, lambda: "WebDriver BiDi listening" in log.read_text())
            with connect(f"ws://127.0.0.1:{port}/session", proxy=None) as socket:
                driven = Firefox(socket)
                yield driven
                assert not driven.errors, driven.errors
        finally:
            process.terminate()


def test_a_customer_trades_and_an_operator_sees_it(firefox, venue):
    name = "fox@example.com"
    reader = customer(venue.cluster, name)
    account = reader.send("GET", "me")["accountName"]
    venue.change("deposits", {"account": account, "asset": "USDT", "amount": "5000", "id": name})
    firefox.open(f"{venue.url}#trade")
    firefox.find(".header-link", "Live")
    firefox.find(".ladder-row", "60,010.00")
    firefox.find(".chart-place canvas")
    firefox.click(".header-account")
    firefox.click("dialog [name=name]")
    firefox.type(f"{name}\t{PASSWORD}\n")
    firefox.find(".ticket-facts", "5,000.00")
    firefox.click(".ticket-side.BUY")
    firefox.type("p40 000\t0,01\n")
    firefox.find(".note", "Order placed")
    [order] = reader.send("GET", "/api/v3/openOrders")
    assert (order["price"], order["origQty"]) == ("40000.00000000", "0.01000000")
    firefox.click(".orders tbody button", "Cancel")
    firefox.find(".orders-none", "No open orders.")
    firefox.click("nav a", "Wallet")
    firefox.find(".movements", "+5,000 USDT")

    firefox.open(f"http://localhost:{venue.cluster.admin_ports[0]}/#customers/{account}")
    firefox.click("input[type=password]")
    firefox.type(f"{venue.cluster.token}\n")
    firefox.find(".movements", "Booked by hand")
    firefox.click("button", "Lock")
    firefox.click("dialog button", "Lock")
    firefox.find(".toast", "Locked")
    assert reader.refusal("GET", "me") == "login"
