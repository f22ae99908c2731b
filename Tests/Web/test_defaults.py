"""An exchange that has replaced its first markets offers the ones that trade, on the site and in the console."""

from browser import customer
from console import Console
from desk import Desk, Venue, log_in
from playwright.sync_api import Browser, expect

NAME = "ada@example.com"


def test_no_default_comes_from_a_closed_market(browser: Browser, desk: Desk, venue: Venue) -> None:
    cluster, page = venue.cluster, desk.page
    shown = page.locator(".market-name")
    expect(shown).to_have_text("BTC/USDT")
    for asset in ("ADA", "LTC", "EUR"):
        venue.change("assets", {"name": asset})
    for base, quote, halted in (("ADA", "USDT", True), ("ADA", "EUR", True), ("LTC", "EUR", False)):
        venue.change("symbols", {"name": base + quote, "base": base, "quote": quote, "tickSize": "0.01",
                                 "stepSize": "0.01", "halted": halted})
    for market in cluster.admin("GET", "/admin/v1/symbols")["symbols"]:
        if market["base"] not in ("ADA", "LTC"):
            while venue.change(f"symbols/{market['name']}/delist", {})["next"] is not None:
                pass
    customer(cluster, NAME)
    account = cluster.admin("GET", f"/admin/v1/people/{NAME}")["account"]
    venue.change("deposits", {"account": account, "asset": "EUR", "amount": "2000", "id": "first"})

    def go(name: str) -> None:
        page.get_by_role("link", name=name, exact=True).click()

    def visit(address: str, market: str) -> None:
        page.goto("about:blank")
        page.goto(venue.url + address)
        expect(shown).to_have_text(market)

    # The open page stays on its market, until the customer asks for the trade page again.
    expect(page.locator(".header-link")).to_have_text("Delisted")
    go("Trade")
    expect(shown).to_have_text("LTC/EUR")
    # A link opens any market. A halted one is remembered, and a delisted one is not.
    for symbol, linked, remembered in (("ADAEUR", "ADA/EUR", "ADA/EUR"), ("BTCUSDT", "BTC/USDT", "LTC/EUR")):
        visit(f"#trade/{symbol}", linked)
        visit("#trade", remembered)
    page.evaluate("localStorage.clear()")
    visit("#trade", "LTC/EUR")

    page.locator(".header-account").click()
    log_in(page, NAME)
    go("Wallet")
    expect(page.locator(".wallet-value")).to_have_text("2,000.00 EUR")
    go("Convert")
    for label, asset in (("From", "EUR"), ("To", "LTC")):
        expect(page.locator(".convert").get_by_label(label, exact=True)).to_have_value(asset)

    console = Console(browser, cluster).with_token(cluster.token)
    console.go("Finance")
    expect(console.page.locator(".totals-figures")).to_contain_text("2,000.00 EUR")
    console.go("Markets")
    console.press("List market", console.page)
    for label, asset in (("Base asset", "LTC"), ("Quote asset", "EUR")):
        expect(console.dialog.get_by_label(label, exact=True)).to_have_value(asset)
    console.press("Back")
    console.press("Edit tiers", console.page)
    expect(console.dialog.locator("select").first).to_have_value("EUR")
    console.close()

    venue.change("fee-tiers", {"asset": "EUR", "tiers": [{"volume": "0", "maker": "0.001", "taker": "0.001"}]})
    visit("#fees", "LTC/EUR")
    expect(page.locator(".fee-tiers")).to_contain_text("on ADAUSDT, ADAEUR, LTCEUR.")
