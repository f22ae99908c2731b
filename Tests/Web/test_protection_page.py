"""A customer sees the worst price before an order is sent, and learns why an order ended or stayed open."""

import itertools
import re

import pytest
from castle import until
from console import Console
from desk import IS_FULL, NOTES, Desk, resize, review
from playwright.sync_api import expect

numbers = itertools.count()


class Market:
    """A new market with a last price of 80, its maker, and a customer who has its page open."""

    def __init__(self, context, venue, **terms):
        self.base = f"COIN{next(numbers)}"
        self.name, cluster = f"{self.base}USDT", venue.cluster
        venue.change("assets", {"name": self.base, "scale": 8})
        venue.change("symbols", {"base": self.base, "quote": "USDT", "tickSize": "0.01", "stepSize": "0.001",
                                 "makerFee": "0", "takerFee": "0", **terms})
        self.maker, self.taker, self.ada = (
            cluster.customer(f"{role}-{self.base}", USDT=1_000_000, **{self.base: 100}) for role in ("m", "t", "ada"))
        self.quote("SELL", 80, 10)
        self.quote("BUY", 79, 1)
        self.taker.order(self.name, "BUY", price=80, quantity=1)
        cluster.wait_level()
        self.desk = Desk(context.new_page(), venue.url)
        self.page = self.desk.page
        self.page.goto(f"{venue.url}#trade/{self.name}")
        self.desk.ready().log_in(self.ada)
        self.ticket = self.page.locator(".ticket-form")

    def quote(self, side, price, quantity):
        return self.maker.order(self.name, side, price=price, quantity=quantity)

    def history(self):
        self.page.get_by_role("tab", name="Order history").click()
        return self.page.locator(".orders-body")

    def look(self, name):
        if IS_FULL:
            review(self.page, name)


@pytest.fixture
def open_market(context, venue):
    markets = []

    def opened(**terms):
        markets.append(Market(context, venue, **terms))
        return markets[-1]

    yield opened
    assert not [one for market in markets for one in market.desk.complaints]


def test_a_stop_loss_waits_instead_of_selling_at_any_price(open_market, venue, browser):
    market = open_market()
    desk, page = market.desk, market.page
    page.get_by_label("Take profit / stop loss").check()
    desk.field("Take profit at", "90")
    desk.field("Stop loss at", "75")
    expect(market.ticket).to_contain_text("The worst price of the stop loss is 67.50 USDT. If the price jumps past")
    desk.place("BUY", "80", "2")
    desk.placed(2)
    rows = " ".join(desk.rows())
    assert "Take profit" in rows and "Post only" not in rows and "OCO" not in rows, rows
    market.look("bracket")

    market.quote("BUY", "0.01", 100)
    market.taker.order(market.name, "SELL", price="0.01", quantity=2)
    desk.told("could not fill completely at 67.50 USDT or better")
    expect(page.locator(".open")).to_contain_text("Triggered, waits for this price")
    assert len(desk.notes("bad")) == 1, "the other leg's expiry needs no note"
    assert [one["price"] for one in market.ada.trades(market.name)] == ["80.00000000"]
    assert not desk.state("state.book.asks.prices.some((price) => price < 8e9)"), "it waits outside the book"
    market.look("resting")
    console = Console(browser, venue.cluster).with_token(venue.cluster.token)
    console.page.evaluate(f"location.hash = 'customers/ada-{market.base}/trading'")
    expect(console.page.locator("main")).to_contain_text("Triggered, waits for its price")

    venue.change(f"symbols/{market.name}/delist", {})
    desk.told("It expired because the market was delisted.")
    expect(page.locator(".note", has_text="still open")).to_have_count(0)
    history = market.history()
    for text in ("Take profit", "its linked order traded or triggered", "the market was delisted"):
        expect(history).to_contain_text(text)
    market.look("reasons")
    console.page.locator(".history").get_by_label("Market").select_option(market.name)
    expect(console.row("history", "Stop loss")).to_contain_text("The market was delisted")
    if IS_FULL:
        review(console.page, "console-reasons")
    console.close()


def test_a_market_order_stops_at_the_price_that_was_shown(open_market):
    market = open_market()
    desk, page = market.desk, market.page
    page.get_by_role("tab", name="Market", exact=True).click()
    page.locator(".ticket-side.SELL").click()
    desk.field("Amount", "1")
    expect(market.ticket).to_contain_text("Worst price78.61 USDT")
    page.locator(".ticket-go").click()
    expect(page.get_by_role("dialog")).to_contain_text("Worst price78.61 USDT")
    market.quote("BUY", "0.01", 100)
    market.taker.order(market.name, "SELL", price=79, quantity="0.6")
    desk.answer(".selling")
    desk.told("Only 40 % was traded")
    assert [one["price"] for one in market.ada.trades(market.name)] == ["79.00000000"]

    expect(market.ticket).to_contain_text("Wide spread: buyers offer 0.01, and sellers ask 80.00.")
    market.look("spread")
    resize(page, 390)
    expect(market.ticket.get_by_text("Worst price")).to_be_visible()
    refuses_to_sell(page, market.base)
    assert len(market.ada.orders(market.name)) == 1


def refuses_to_sell(page, base):
    """Tries a market order and a conversion."""
    page.get_by_role("tab", name="Market", exact=True).click()
    page.locator(".ticket-side.SELL").click()
    page.locator(".ticket").get_by_label("Amount", exact=True).fill("50")
    page.locator(".ticket-go").click()
    expect(page.locator(".ticket")).to_contain_text("The market has no price for this order.")
    page.get_by_role("link", name="Convert").click()
    form = page.locator(".convert")
    form.get_by_label("From", exact=True).select_option(base)
    form.get_by_label("Amount").fill("50")
    expect(form).to_contain_text("The market cannot fill this amount now.")


@pytest.mark.parametrize("has_traded", [False, True])
def test_a_lone_bid_buys_nothing_from_the_site(desk, venue, has_traded):
    base = f"COIN{next(numbers)}"
    name = f"{base}USDT"
    venue.change("assets", {"name": base, "scale": 8})
    venue.change("symbols", {"base": base, "quote": "USDT", "tickSize": "0.01", "stepSize": "0.001"})
    bidder, other, ada = (
        venue.cluster.customer(f"{role}-{base}", USDT=1_000_000, **{base: 100}) for role in ("b", "o", "ada"))
    bidder.order(name, "BUY", price="0.01", quantity=1000)
    desk.log_in(ada)
    if has_traded:
        # The last price is then 0.01 too, but the mark needs minutes to follow it.
        bidder.order(name, "BUY", price=80, quantity=1)
        other.order(name, "SELL", price="0.01", quantity=2)
    venue.cluster.wait_level()
    desk.page.goto("about:blank")
    desk.page.goto(f"{venue.url}#trade/{name}")
    expect(desk.page.locator(".buy-side")).to_contain_text("0.01")
    desk.live()
    desk.log_in(ada)
    refuses_to_sell(desk.page, base)
    assert not ada.orders(name)


def test_a_market_order_follows_quotes_that_have_moved_without_a_trade(open_market):
    market = open_market(slippageLimit="0.02")
    desk, page = market.desk, market.page
    market.maker.send("POST", "/castle/v1/batchOrders", {"symbol": market.name, "cancelAll": "true"})
    market.quote("BUY", 72, 5)
    market.quote("SELL", 73, 5)
    page.get_by_role("tab", name="Market", exact=True).click()
    page.locator(".ticket-side.SELL").click()
    desk.field("Amount", "1")
    expect(market.ticket).to_contain_text("Worst price71.64 USDT")
    page.locator(".ticket-go").click()
    desk.answer(".selling")
    desk.told("Filled")


def test_a_whole_balance_buys_although_each_fill_rounds_up(context, venue):
    for asset, scale in (("GEM", 3), ("EUR", 2)):
        venue.change("assets", {"name": asset, "scale": scale})
    venue.change("symbols", {"base": "GEM", "quote": "EUR", "tickSize": "0.01", "stepSize": "0.001",
                             "makerFee": "0.001", "takerFee": "0.001"})
    maker, ada = venue.cluster.customer("gems", GEM=100, EUR=1000), venue.cluster.customer("gem-ada", EUR=100)
    maker.order("GEMEUR", "BUY", price=80, quantity=1)
    for quantity in ("0.101", "0.203", "0.307", "5"):
        maker.order("GEMEUR", "SELL", price="80.01", quantity=quantity)
    venue.cluster.wait_level()
    desk = Desk(context.new_page(), venue.url).open()
    desk.page.goto(f"{venue.url}#trade/GEMEUR")
    desk.log_in(ada, "100.00").field("Price", "80.01")
    desk.page.get_by_label("Percentage of balance").press("End")
    expect(desk.page.locator(".ticket-form")).to_contain_text("Max fee0.002 GEMYou receive1.247 GEM")
    desk.page.locator(".ticket-go").click()
    desk.told("Filled")
    assert [one["free"] for one in ada.get("/api/v3/account")["balances"] if one["asset"] == "GEM"] == ["1.24700000"]
    assert not desk.complaints, desk.complaints


def test_an_expired_conversion_and_a_self_trade_are_not_shown_as_success(open_market):
    market = open_market()
    desk, page, ada = market.desk, market.page, market.ada
    ada.order(market.name, "BUY", price="79.5", quantity=1)
    desk.placed(1)
    ada.order(market.name, "SELL", price="79.5", quantity=1, timeInForce="IOC", selfTradePreventionMode="EXPIRE_MAKER")
    desk.told("would have traded with one of your own orders")
    expect(market.history()).to_contain_text("would have traded with one of your own orders")
    assert len(desk.notes()) == 1, "the IOC order never waited"

    # The tab remembers a conversion whose response never came, and asks for it after a reload.
    ada.order(market.name, "BUY", price=70, quantity=1, timeInForce="FOK", newClientOrderId="web-lost")
    page.evaluate("""([symbol, account]) => sessionStorage.setItem('castle.sent', JSON.stringify([{
      id: 'web-lost', symbol, account, side: 'BUY', type: 'LIMIT', price: '70', amount: '1', time: 0, ends: 0 }]))""",
                  [market.name, desk.state("state.session.name")])
    page.reload()
    expect(page.locator(".notes")).to_be_attached()
    page.evaluate(NOTES)
    desk.log_in(ada).told("Nothing was traded")
    assert not desk.notes("good")


@pytest.mark.parametrize("exchange_limits", [True, False])
def test_stops_get_the_slippage_limit(context, open_market, exchange_limits):
    def as_version_23(route):
        response = route.fetch()
        route.fulfill(response=response, body=re.sub(r'"slippageLimit":"[\d.]+"', '"other":0', response.text()))

    if not exchange_limits:
        context.route("**/exchangeInfo?*", as_version_23)
    market = open_market(slippageLimit="0.05")
    desk, page = market.desk, market.page
    page.locator(".ticket-side.SELL").click()
    for count, (kind, field, value, worst) in enumerate((
            ("stopMarket", "Trigger price", "60", "57.00 USDT" if exchange_limits else "54.00 USDT"),
            ("trail", "Trailing distance", "25", "5 % past the trigger" if exchange_limits else "54.00 USDT")), 1):
        page.locator(".ticket-more").select_option(kind)
        desk.field("Amount", "1")
        desk.field(field, value)
        expect(market.ticket).to_contain_text(f"Worst price{worst}")
        expect(market.ticket).to_contain_text("it stays open there and may not fill")
        page.locator(".ticket-go").click()
        desk.placed(count)
    page.get_by_role("tab", name="Limit", exact=True).click()
    page.get_by_label("Take profit / stop loss").check()
    desk.field("Stop loss at", "60")
    desk.place("BUY", "79", "1")
    desk.placed(4)
    stops = [(one["type"], float(one["price"])) for one in market.ada.get("/api/v3/openOrders")
             if one["side"] == "SELL"]
    assert stops == [("STOP_LOSS", 0) if exchange_limits else ("STOP_LOSS_LIMIT", 54)] * 3
    context.unroute_all(behavior="ignoreErrors")


def test_the_last_message_of_a_call_ends_it_on_the_page(open_market, venue):
    market = open_market()
    page = market.page
    venue.change(f"symbols/{market.name}/status", {"status": "HALT"})
    venue.change(f"symbols/{market.name}/auction", {"seconds": 600})
    expect(page.get_by_role("timer")).to_contain_text("No orders match yet.")
    # A hidden page does not poll the status.
    page.evaluate("Object.defineProperty(document, 'hidden', { value: true })")
    venue.change(f"symbols/{market.name}/status", {"status": "HALT"})
    expect(page.locator(".header-link")).to_have_text("Halted", timeout=10_000)
    expect(page.get_by_role("timer")).to_be_hidden()


def test_a_stop_that_funds_do_not_cover_is_reduced_with_a_reason(open_market, venue):
    market = open_market()
    ada, desk = market.ada, market.desk
    ada.order(market.name, "BUY", "STOP_LOSS", stopPrice=81, quantity=10)
    # Another order locks the rest of the balance.
    ada.order(market.name, "BUY", price=10, quantity=99_919)
    market.quote("SELL", 82, 1)
    market.taker.order(market.name, "BUY", price=82, quantity=10)
    desk.told("The amount was reduced to what your balance covered.")
    venue.change("orders/cancel", {"account": ada.name})
    desk.told("An operator of the exchange cancelled it.")
    expect(market.history()).to_contain_text("The amount was reduced to what your balance covered.")


def test_the_console_sets_the_slippage_limit(browser, venue):
    console = Console(browser, venue.cluster).with_token(venue.cluster.token)
    console.go("Markets")
    row = console.row("markets", "BTC/USDT")
    expect(row).to_contain_text("Trading10 %")
    console.press("Filters", row)
    console.fill(Slippage_limit="60")
    console.press("Review")
    expect(console.dialog.locator(".control", has_text="Slippage limit")).to_contain_text("from 0.001 to 0.5")
    console.fill(Slippage_limit="0,5 %")
    console.press("Review")
    console.confirm("Save")
    expect(row).to_contain_text("Trading0.5 %")
    if IS_FULL:
        review(console.page, "console-slippage")
    console.go("Overview")
    until(30, "no audit record", lambda: console.row("audit", "Slippage limit: 0.5 % (was 10 %)").count())
    console.close()
