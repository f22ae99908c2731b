"""desk: the page as somebody uses it, and the exchange behind it.

Not here: starting them (conftest), nodes by themselves (Tests/Cluster/castle.py).
"""

import os
import re

from axe_playwright_python.base import AXE_SCRIPT
from browser import PASSWORD
from castle import ROOT, Cluster, Customer, until
from people import Clock
from playwright.sync_api import Locator, Page, expect

PICTURES = ROOT / ".build" / "web-pictures"
# Whether this is `make test-web`. Only it takes the time to picture every view in both themes at three widths.
IS_FULL = ALL_PICTURES = "CASTLE_WEB_ROUNDS" in os.environ
WIDTHS = (1440, 768, 390) if ALL_PICTURES else (1440, 390)
MODULES = "import(`/web/${document.documentElement.dataset.build}/js/market/state.js`)"
# Notes go away by themselves, perhaps before a test looks: each is written down as it comes.
NOTES = """() => {
  window.told = [];
  new MutationObserver((changes) => {
    for (const note of changes.flatMap((one) => [...one.addedNodes])) told.push([note.className, note.textContent]);
  }).observe(document.querySelector('.notes'), { childList: true });
}"""
# A new size is noticed in one frame, and painted in the next.
PAINTED = """async () => {
  for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
  await Promise.allSettled(document.getAnimations().map((one) => one.finished));
}"""
FINDINGS = """async () => (await axe.run({ resultTypes: ['violations'] })).violations
  .flatMap((one) => one.nodes.map((node) => `${one.id}: ${node.html.slice(0, 150)}`))"""


def resize(page: Page, width: int, height: int = 900) -> None:
    """Returns when the page stands in its new size."""
    page.set_viewport_size({"width": width, "height": height})
    until(30, "the window keeps its size", lambda: page.evaluate("[innerWidth, innerHeight]") == [width, height])
    page.evaluate(PAINTED)


def picture(view: Page | Locator, name: str, **options: object) -> None:
    """Saves a screenshot for people to look at. No test reads it, so only `make test-web` takes the time."""
    if ALL_PICTURES:
        view.screenshot(path=PICTURES / f"{name}.png", **options)


def review(page: Page, name: str, part: str = "") -> None:
    """Saves pictures of the view and checks it. `part` is scrolled into view, and must not scroll sideways either."""
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE_SCRIPT)
    findings = []
    for theme in ("light", "dark"):
        page.emulate_media(color_scheme=theme)
        for width in (390, 768, 1440):
            resize(page, width)
            for selector in filter(None, ("html", part)):
                if page.locator(selector).evaluate("(one) => one.scrollWidth > one.clientWidth"):
                    findings.append(f"{width} {theme}: {selector} scrolls sideways")
            if part:
                page.locator(part).evaluate("(one) => one.scrollIntoView({ block: 'center' })")
            picture(page, f"site-{name}-{width}-{theme}")
            findings += [f"{width} {theme}: {one}" for one in page.evaluate(FINDINGS)]
    assert not findings, "\n".join([name, *findings])


def log_in(page: Page, name: str) -> None:
    """Fills the login dialog, which is open."""
    dialog = page.get_by_role("dialog", name="Log in", exact=True)
    dialog.get_by_label("Username or email").fill(name)
    dialog.get_by_label("Password", exact=True).fill(PASSWORD)
    dialog.locator(".button:not(.quiet)").click()
    expect(dialog).to_have_count(0)
    expect(page.locator(".header-account")).to_have_text("Log out")


def plug_in_authenticator(page: Page) -> None:
    tools = page.context.new_cdp_session(page)
    tools.send("WebAuthn.enable")
    tools.send("WebAuthn.addVirtualAuthenticator", {"options": {
        "protocol": "ctap2", "transport": "internal", "hasResidentKey": True, "hasUserVerification": True,
        "isUserVerified": True}})


class Venue:
    """Three nodes that share a port, and a maker who quotes 20 levels a side and does nothing else."""

    def __init__(self, cluster: Cluster, port: int, clock: Clock | None = None) -> None:
        self.cluster, self.url, self.clock = cluster, f"http://127.0.0.1:{port}/", clock
        self.maker = cluster.customer("maker", BTC=1000, USDT=50_000_000)
        self.count = 0
        for level in range(20):
            self.maker.order("BTCUSDT", "BUY", price=f"{59_990 - level:.2f}", quantity=f"0.{level + 11}")
            self.maker.order("BTCUSDT", "SELL", price=f"{60_010 + level:.2f}", quantity=f"0.{level + 11}")
        # Without a trade there is no last price, and without two a candle has no height.
        for side, price in (("SELL", "59990"), ("BUY", "60010")):
            self.maker.order("BTCUSDT", side, price=price, quantity="0.01", timeInForce="IOC",
                             selfTradePreventionMode="NONE")
        cluster.wait_level()

    def change(self, path: str, body: dict) -> dict:
        """What an operator does; returns when every node knows of it, as a page may ask any of them."""
        answer = self.cluster.admin("POST", f"/admin/v1/{path}", body)
        self.cluster.wait_level()
        return answer

    def customer(self) -> Customer:
        """Another account with money."""
        self.count += 1
        made = self.cluster.customer(f"customer-{self.count}", node=self.cluster.alive()[0], BTC=10, USDT=1_000_000)
        self.cluster.wait_level()
        return made

    def holder(self) -> int:
        """The node with a page's five market streams; that of its account counts too, and may be elsewhere."""
        def found() -> list[int]:
            return [node for node in self.cluster.alive()
                    if self.cluster.metrics(node)["castle_stream_subscriptions"] >= 5]

        # A node may not have noticed yet that a page has left it.
        return until(30, "not one node has a stream", lambda: len(nodes := found()) == 1 and nodes)[0]


class Desk:
    """A page as somebody uses it, and what a browser complained of meanwhile."""

    def __init__(self, page: Page, url: str) -> None:
        self.page, self.url, self.complaints, self.elsewhere = page, url, [], []
        page.on("pageerror", lambda error: self.complaints.append(str(error)))
        page.on("console", lambda line: re.search("Content Security|Missing message", line.text)
                and self.complaints.append(line.text))
        page.on("request", lambda one: one.url.startswith(("http", "ws")) and one.url.split("/")[2] != url.split("/")[2]
                and self.elsewhere.append(one.url))

    def open(self) -> "Desk":
        self.page.goto("about:blank")
        self.page.goto(f"{self.url}#trade")
        return self.ready()

    def ready(self) -> "Desk":
        """Book and trades come by answers of their own."""
        until(30, "no book", lambda: "\n" in self.text(".buy-side .ladder-row"))
        until(30, "no trades", lambda: self.state("state.tape.length"))
        self.live()
        self.page.evaluate(NOTES)
        return self

    def live(self) -> None:
        until(60, "not live", lambda: self.page.locator(".header-live").count()
              and not self.page.locator(".old").count())

    def chart(self, interval: str | None = None) -> None:
        """Returns when candles are drawn: of this interval, or of the one that the page chooses."""
        if interval:
            self.page.locator(f"[data-interval='{interval}']").click()
        expect(self.page.locator(".chart-place canvas").first).to_be_visible()
        until(30, "no candles", lambda: self.state("state.candles.length"))
        self.page.evaluate(PAINTED)

    def log_in(self, customer: Customer, money: str = "1,000,000.00") -> "Desk":
        """With an API key."""
        self.page.locator(".header-account").click()
        expect(self.page.get_by_role("dialog")).to_be_visible()
        other = self.page.get_by_role("button", name="Use an API key instead")
        if other.count():
            other.click()
        self.page.get_by_label("API key", exact=True).fill(f"  {customer.key}\n")
        self.page.get_by_label("Secret key").fill(customer.secret)
        self.answer()
        until(30, "no balance", lambda: money in self.text(".ticket-facts"))
        return self

    def text(self, selector: str) -> str:
        return self.page.locator(selector).first.inner_text()

    def field(self, name: str, value: str) -> None:
        self.page.locator(".ticket").get_by_label(name, exact=True).fill(value)

    def place(self, side: str, price: str, amount: str) -> None:
        self.page.locator(f".ticket-side.{side}").click()
        self.field("Price", price)
        self.field("Amount", amount)
        self.page.locator(".ticket-go").click()

    def rows(self) -> list[str]:
        """The open orders, one text each."""
        return [" ".join(text.split()) for text in self.page.locator(".orders tbody tr:visible").all_inner_texts()]

    def placed(self, count: int) -> None:
        """Waits for so many open orders; one that is still on its way has a row, too."""
        expect(self.page.locator(".orders tbody tr:visible:not(.sent)")).to_have_count(count)
        expect(self.page.locator(".orders .sent")).to_have_count(0)

    def answer(self, button: str = ".button:not(.quiet)") -> None:
        """Presses a button of the dialog, and waits until that is gone."""
        # A dialog that has just closed stays in the document until its close event.
        self.page.locator(f"dialog[open] {button}").click()
        dialog = self.page.locator("dialog")
        until(30, dialog.all_inner_texts, lambda: not dialog.count())

    def notes(self, tone: str = "") -> list[str]:
        """All that were shown since the page was opened."""
        return [text for classes, text in self.page.evaluate("told") if tone in classes]

    def told(self, words: str) -> None:
        until(30, lambda: f"'{words}' is not among {self.notes()}", lambda: any(words in one for one in self.notes()))

    def state(self, expression: str) -> object:
        """Something of what the page knows, as JSON."""
        return self.page.evaluate(f"async () => {{ const {{ state }} = (await {MODULES}).store; return {expression} }}")
