"""A market that has quotes but no trade has a price on the site, and Convert starts with such a market."""

import re

from desk import Desk, review
from money import Owner, open_money
from playwright.sync_api import expect
from test_money import log_in


def test_a_new_market_is_priced_by_its_quotes_until_it_trades(context, venue):
    venue.change("assets", {"name": "SOL", "scale": 8})
    venue.change("symbols", {"name": "SOLUSDT", "base": "SOL", "quote": "USDT", "tickSize": "0.01", "stepSize": "0.01"})
    maker = venue.cluster.customer("quoter", SOL=100, USDT=100_000)
    holder = venue.cluster.customer("holder", SOL=3, USDT=1_000_000)
    desk = Desk(context.new_page(), venue.url).open().log_in(holder)
    page = desk.page

    def quote(bid, ask):
        maker.send("POST", "/castle/v1/batchOrders", {"symbol": "SOLUSDT", "cancelAll": "true"})
        for side, price in (("BUY", bid), ("SELL", ask)):
            if price:
                maker.order("SOLUSDT", side, quantity="5", price=price)

    def go(name):
        page.get_by_role("link", name=name, exact=True).first.click()

    go("Markets")
    price = page.get_by_role("row").filter(has_text="SOL/USDT").get_by_role("cell").nth(1)
    expect(price).to_have_text("–")
    for bid, ask, shown in (("149", "151", "≈ 150.00"), (None, "160", "≈ 160.00"), (None, None, "–")):
        quote(bid, ask)
        expect(price).to_have_text(shown)
    quote("179", "181")
    expect(price).to_have_attribute("title", "No trades yet. This price comes from the order book.")
    review(page, "quoted-markets")

    go("Wallet")
    holding = page.get_by_role("row").filter(has_text="SOL").first
    expect(holding).to_contain_text("540.00")
    quote("1", "1079")
    expect(holding).not_to_contain_text("540.00")

    go("Markets")
    go("SOL/USDT")
    quote("119", "121")
    for place in (".market-price", ".ladder-last"):
        expect(page.locator(place)).to_have_text("≈ 120.00")
    review(page, "quoted-market")
    page.locator(".market-choose").click()
    expect(page.locator(".markets-pick", has_text="SOL/USDT")).to_contain_text("≈ 120.00")
    holder.order("SOLUSDT", "BUY", "MARKET", quantity="1")
    for place in (".market-price", ".ladder-last"):
        expect(page.locator(place)).to_have_text("121.00")
    assert not desk.complaints, desk.complaints


def test_the_value_of_an_untraded_asset_is_not_shown_as_todays_gain(context, venue):
    venue.change("assets", {"name": "DOT", "scale": 8})
    venue.change("symbols", {"name": "DOTUSDT", "base": "DOT", "quote": "USDT", "tickSize": "0.01", "stepSize": "1"})
    maker = venue.cluster.customer("dot-quoter", DOT=100, USDT=100_000)
    for side, price in (("BUY", "99"), ("SELL", "101")):
        maker.order("DOTUSDT", side, quantity="5", price=price)
    open_money(venue.cluster)
    owner = Owner(venue.cluster, "ada", venue.clock, DOT=3, USDT=1000)

    def backdate(route):
        """Moves the deposits before midnight."""
        response = route.fetch()
        route.fulfill(response=response, body=re.sub(r"\d{4}-\d\d-\d\dT", "2020-01-01T", response.text()))

    page = Desk(context.new_page(), venue.url).open().page
    page.route("**/castle/v1/statement?*", backdate)
    log_in(page, owner)
    with page.expect_response("**/ticker/bookTicker"):
        page.get_by_role("link", name="Markets", exact=True).first.click()
    page.get_by_role("link", name="Wallet", exact=True).first.click()
    expect(page.get_by_role("row").filter(has_text="DOT").first).to_contain_text("300.00")
    expect(page.locator(".wallet-today")).to_contain_text("+0.00 USDT")


def test_convert_starts_with_a_pair_that_has_quotes_and_keeps_the_customers_choice(context, venue):
    venue.change("assets", {"name": "ADA", "scale": 8})
    venue.change("symbols", {"name": "ADAUSDT", "base": "ADA", "quote": "USDT", "tickSize": "0.01", "stepSize": "1"})
    page = context.new_page()
    page.goto(f"{venue.url}#convert")
    source, target = (page.locator(".convert").get_by_label(name, exact=True) for name in ("From", "To"))
    expect(source).to_have_value("USDT")
    expect(target).to_have_value("BTC")
    target.select_option("ADA")
    with page.expect_response("**/ticker/bookTicker"):
        pass
    page.get_by_label("Amount", exact=True).locator("visible=true").fill("10")
    expect(page.locator(".convert")).to_contain_text("The market cannot fill this amount now.")
    expect(target).to_have_value("ADA")
