"""Every kind of change, with every kind of login and every fault: the change takes effect at most once, and the page's
message agrees with the exchange.

`make test-web` runs all combinations. Otherwise CASTLE_WEB_SEED selects one for each fault.
"""

import collections
import contextlib
import itertools
import os
import random
import re
import shutil
import time

import pytest
from browser import PASSWORD, customer, invite
from castle import Cluster, Customer, Refused, Unanswered, Worker, ended, until
from console import Console
from desk import IS_FULL, NOTES, Desk, Venue, plug_in_authenticator
from line import BOTH, ELECTION, FAULTS, Line
from mail_server import Mailbox
from money import COLD, Owner, open_money
from people import Operator
from playwright.sync_api import expect
from providers import Independent

SESSIONS = ("API key", "password", "authenticator", "passkey", "provider")
# An API key cannot withdraw in the page, and a withdrawal needs a second factor.
LOGINS = {
    "order": SESSIONS, "cancel": SESSIONS, "change": SESSIONS, "withdrawal": ("authenticator", "passkey", "provider"),
    "sign-up": ("email", "invitation", "provider", "no email"), "booking": ("token", "authenticator", "passkey")}
SEED = int(os.environ.get("CASTLE_WEB_SEED", "114"))
# The requests that a page may send from the click until the fault has ended, including those for its data.
REQUESTS_MAX = 100
CALL = """async ([method, path, body]) =>
  (await import(`/web/${document.documentElement.dataset.build}/js/net/person.js`)).call(method, path, body)"""
numbers = itertools.count(1)


def cases():
    if IS_FULL:
        single = [(change, login, fault) for change, logins in LOGINS.items() for login in logins for fault in FAULTS]
        return single + [(change, logins[1], fault) for change, logins in LOGINS.items() for fault in (BOTH, ELECTION)]
    choice = random.Random(SEED)
    changes = choice.sample(list(LOGINS), len(FAULTS))
    return [(change, choice.choice(LOGINS[change]), fault) for change, fault in zip(changes, FAULTS, strict=True)]


class Trading(Worker):
    """Keeps the market trading, through every fault."""

    def __init__(self, cluster):
        super().__init__()
        self.trader, self.nodes = cluster.customer("trader", BTC=1000, USDT=50_000_000), itertools.cycle(range(3))

    def one(self):
        for side in ("BUY", "SELL"):
            with contextlib.suppress(Refused, Unanswered):
                self.trader.order("BTCUSDT", side, node=next(self.nodes), timeout=2, price="60000", quantity="0.001",
                                  selfTradePreventionMode="NONE")
        time.sleep(0.5)


@contextlib.contextmanager
def exchange(has_mail):
    """Three nodes behind a line, with a mail server and an identity provider."""
    line = Line()
    url = f"http://localhost:{line.port}"
    with contextlib.closing(line), Mailbox() as mailbox, Independent(url) as provider:
        cluster = Cluster()
        cluster.extra += provider.flags(cluster.folder)
        if has_mail:
            cluster.extra += ["--mail-url", f"smtp://127.0.0.1:{mailbox.port}", "--mail-from", "venue@castle.example"]
        with cluster:
            venue = Venue(cluster, line.port)
            venue.url, venue.line, venue.mailbox, venue.provider = url + "/", line, mailbox, provider
            open_money(cluster)
            venue.change("allowances", {"asset": "BTC", "level": 1, "amount": "3"})
            venue.change("policy", {"signUp": "open"})
            with Trading(cluster):
                yield venue
    while ended:
        shutil.rmtree(ended.pop())


@pytest.fixture(scope="module")
def with_mail():
    with exchange(has_mail=True) as venue:
        yield venue


@pytest.fixture(scope="module")
def without_mail():
    with exchange(has_mail=False) as venue:
        yield venue


class Visit:
    """One person in one browser. Each change is prepared by the method of its name, which returns the start of its
    request, the button that sends it, the patterns of its messages and a function that counts its effects."""

    def __init__(self, browser, context, venue, login, fault):
        self.browser, self.venue, self.cluster, self.login = browser, venue, venue.cluster, login
        self.number = next(numbers)
        self.name = f"visitor{self.number}@example.com"
        # The provider's login form refers to a style sheet on the internet.
        context.route(re.compile("^https:"), lambda route: route.abort())
        self.desk = Desk(context.new_page(), venue.url)
        self.page, self.dialog = self.desk.page, self.desk.page.get_by_role("dialog")
        # All copies of a request wait in a frozen node, whereas a follower soon finds a new leader.
        leader = self.cluster.leader()
        self.nodes = {"frozen leader": [leader], ELECTION: [(leader + 1) % 3]}.get(fault, [0, 1, 2])
        venue.line.route(self.cluster, self.cluster.client_ports, self.nodes)

    def admin(self, path):
        return self.cluster.admin("GET", f"/admin/v1/{path}")

    def button(self, name):
        return self.dialog.get_by_role("button", name=name, exact=True)

    def messages(self):
        shown = self.page.locator("dialog[open] :is([role=alert], .wrong, h2), .toast").all_inner_texts()
        return " | ".join(filter(None, shown + self.page.evaluate("(window.told ?? []).map((one) => one[1])")))

    # MARK: Logins

    def visit_provider(self):
        self.venue.provider.add_user(self.name, self.name)
        self.page.goto(f"{self.venue.url}#signup")
        self.button("Continue with Acme <ID>").click()
        self.page.get_by_placeholder("sub").fill(self.name)
        self.page.get_by_role("button", name="Authorize").click()
        expect(self.button("Create account")).to_be_visible()

    def log_in(self, code=None):
        self.page.locator(".header-account").click()
        self.dialog.get_by_label("Username or email").fill(self.name)
        self.dialog.get_by_label("Password", exact=True).fill(PASSWORD)
        if code:
            self.button("Log in").click()
            self.dialog.get_by_label("Authenticator code").fill(code)
        self.desk.answer()

    def add_passkey(self):
        """Also saves an address while that needs no second factor."""
        self.page.evaluate(CALL, ["POST", "payees", {"asset": "BTC", "address": COLD, "password": PASSWORD}])
        plug_in_authenticator(self.page)
        self.page.evaluate("location.hash = 'settings'")
        self.page.get_by_role("button", name="Add passkey").click()
        if self.login != "provider":
            self.dialog.get_by_label("Password").fill(PASSWORD)
        self.button("Add passkey").click()
        self.button("I have saved this").click()
        self.page.evaluate("location.hash = 'trade'")

    def enter(self, needs_factor=False):
        """Logs in to a new account with funds, and creates a key with which the test reads it."""
        if self.login == "provider":
            self.visit_provider()
            self.button("Create account").click()
            expect(self.page.locator(".header-account")).to_have_text("Log out")
        elif self.login == "authenticator":
            self.app = Owner(self.cluster, self.name.partition("@")[0], ETH=1).app
        else:
            customer(self.cluster, self.name)
        self.account = self.admin(f"people/{self.name}")["account"]
        for asset, amount in (("BTC", "10"), ("USDT", "1000000")):
            self.venue.change("deposits", {"account": self.account, "asset": asset, "amount": amount,
                                           "id": f"{self.number}-{asset}"})
        made = self.venue.change("keys", {"account": self.account, "permissions": ["trade"]})
        self.key = Customer(self.cluster, self.name, made["apiKey"], made["secretKey"], self.account)
        self.desk.open()
        if self.login == "API key":
            self.desk.log_in(self.key)
        elif self.login != "provider":
            self.log_in(self.app.code() if self.login == "authenticator" else None)
        expect(self.page.locator(".ticket-facts")).to_contain_text("1,000,000.00")
        if self.login == "passkey" or (self.login == "provider" and needs_factor):
            self.add_passkey()
        if self.login == "passkey":
            with self.page.expect_response("**/logout"):
                self.page.locator(".header-account").click()
            self.log_in()
        self.desk.live()

    # MARK: Changes

    def orders(self, status, price):
        return sum((one["status"], float(one["price"])) == (status, price) for one in self.key.orders("BTCUSDT"))

    def order(self):
        self.enter()
        self.desk.field("Price", "40000")
        self.desk.field("Amount", "0.001")
        return ("POST /api/v3/order?", self.page.locator(".ticket-go"), "Order placed", "Order not placed",
                lambda: self.orders("NEW", 40_000))

    def resting(self):
        self.enter()
        self.key.order("BTCUSDT", "BUY", price="40000", quantity="0.001")
        self.desk.placed(1)
        return self.page.locator(".orders tbody tr")

    def cancel(self):
        return ("DELETE /api/v3/order?", self.resting().get_by_role("button", name="Cancel"), "Order cancelled",
                "Order not cancelled", lambda: self.orders("CANCELED", 40_000))

    def change(self):
        self.resting().get_by_role("button", name="Change").click()
        self.dialog.get_by_label("Price").fill("41000")
        return ("POST /api/v3/order/cancelReplace?", self.button("Change"), "Order changed",
                "no longer open|expired|busy", lambda: self.orders("NEW", 41_000))

    def withdrawal(self):
        self.enter(needs_factor=True)
        self.page.evaluate("location.hash = 'wallet'")
        form = self.page.locator(".transfer-form:visible")
        form.get_by_label("Asset").select_option("BTC")
        form.get_by_label("Amount").fill("0.25")
        form.get_by_role("button", name="Continue").click()
        if self.login == "authenticator":
            self.dialog.get_by_label("Authenticator code").fill(self.app.code())
        return ("POST /castle/v1/withdrawals", self.button("Withdraw"), "Withdrawal requested", "busy|used|incorrect",
                lambda: len(self.admin(f"withdrawals?account={self.account}")["withdrawals"]))

    def sign_up(self):
        target, button = "POST /castle/v1/signup/confirm", self.button("Log in")
        if self.login == "provider":
            self.visit_provider()
            target, button = "POST /castle/v1/openid/signup", self.button("Create account")
        elif self.login == "invitation":
            self.page.goto(f"{self.venue.url}#invitation={invite(self.cluster, self.name)}")
        else:
            self.page.goto(f"{self.venue.url}#signup")
            self.dialog.get_by_label("Email address").fill(self.name)
        if self.login == "email":
            self.button("Send link").click()
            self.button("Close").click()
            self.page.goto(f"{self.venue.url}#signup={self.venue.mailbox.token(self.name, 'signup')}")
        elif self.login == "no email":
            target, button = "POST /castle/v1/signup", self.button("Sign up")
        if self.login != "provider":
            self.dialog.get_by_role("textbox", name="New password").fill(PASSWORD)
        self.page.evaluate(NOTES)

        def count():
            try:
                return int(self.admin(f"people/{self.name}")["state"] != "invited")
            except Refused as refused:
                assert refused.status == 404
                return 0

        return target, button, "Log out|password is set|was created|was received", "busy|used|expired", count

    def booking(self):
        account = self.venue.customer().name
        node = self.nodes[self.number % len(self.nodes)]
        self.venue.line.route(self.cluster, self.cluster.admin_ports, [node])
        console = Console(self.browser, self.cluster, port=self.venue.line.port)
        self.page, self.dialog = console.page, console.dialog
        if self.login == "token":
            console.with_token(self.cluster.token)
        else:
            name = f"treasurer{self.number}"
            link = self.venue.change("people", {"name": name, "roles": ["treasury"]})["link"]
            console.as_operator(Operator(self.cluster, name, link))
        if self.login == "passkey":
            console.add_passkey()
        self.page.evaluate(f"location.hash = 'customers/{account}'")
        console.press("Book funds", self.page)
        self.dialog.get_by_label("Asset").select_option("ETH")
        console.fill(Amount="5", Reference=f"wire-{self.number}")
        console.press("Review")
        button = self.button("Book funds")
        if self.login == "authenticator":
            button.click()
            prompt = self.page.get_by_role("dialog", name="Verification")
            prompt.get_by_label("Code").fill(console.codes.pop())
            button = prompt.get_by_role("button", name="Continue")

        def count():
            return sum(one["asset"] == "ETH" for one in self.admin(f"accounts/{account}/transfers")["transfers"])

        return "POST /admin/v1/deposits", button, "Booked funds|Done", "Not executed|already", count


@pytest.mark.parametrize(("change", "login", "fault"), cases())
def test_the_message_agrees_with_the_exchange(request, browser, context, change, login, fault):
    venue = request.getfixturevalue("without_mail" if login == "no email" else "with_mail")
    visit, line = Visit(browser, context, venue, login, fault), venue.line
    target, button, done, not_done, count = getattr(visit, change.replace("-", "_"))()
    request.addfinalizer(visit.page.context.close)
    verdicts = {"unknown": "unknown|may or may not", "done": done, "not done": not_done}

    def told():
        # A sign-up through the provider reloads the page.
        with contextlib.suppress(Exception):
            text = visit.messages() + (visit.desk.text(".header-account") if change == "sign-up" else "")
            return next(((verdict, text) for verdict, words in verdicts.items() if re.search(words, text)), None)

    # A passkey's first request only fetches the challenge.
    is_signed = change in ("withdrawal", "booking") and login in ("passkey", "provider")
    line.spoil(target, fault, header=b"X-Castle-Passkey" if is_signed else b"")
    button.click()
    verdict, text = until(90, visit.messages, told, pause=0.1)
    line.heal()
    sent = list(line.requests)
    venue.cluster.wait_ready()
    # A copy that waited in a frozen node arrives now.
    venue.cluster.wait_shown()
    assert count() == {"done": 1, "not done": 0}.get(verdict), f"seed {SEED}: {text}"
    assert verdict == "done" or fault == "lost quorum", text
    assert len(sent) <= REQUESTS_MAX and not {418, 429} & set(line.statuses), collections.Counter(
        one.partition("?")[0] for one in sent)
    assert not visit.desk.complaints
