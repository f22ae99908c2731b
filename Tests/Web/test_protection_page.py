"""A customer sees the worst price before an order is sent, and learns why an order ended or stayed open."""

import itertools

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


def test_a_stop_loss_rests_instead_of_selling_at_any_price(open_market, venue, browser):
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
    expect(console.row("history", "Stop loss limit")).to_contain_text("The market was delisted")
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

    warning = "Wide spread: buyers offer 0.01, and sellers ask 80.00."
    expect(market.ticket).to_contain_text(warning)
    market.look("spread")
    resize(page, 390)
    expect(market.ticket.get_by_text("Worst price")).to_be_visible()
    page.get_by_role("link", name="Convert").click()
    form = page.locator(".convert")
    form.get_by_label("From", exact=True).select_option(market.base)
    form.get_by_label("Amount").fill("50")
    expect(form).to_contain_text(f"Worst price1 {market.base} = 0.01 USDT")
    form.get_by_role("button", name="Review").click()
    expect(page.get_by_role("dialog")).to_contain_text(warning)
    market.look("convert-spread")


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


def test_a_halt_is_shown_and_takes_stop_orders(open_market):
    market = open_market(protect={"price": "80"}, percentPrice={"up": "1.2", "down": "0.8"})
    desk, page = market.desk, market.page
    market.quote("BUY", 70, 5)
    market.taker.order(market.name, "SELL", price=70, quantity=5)
    expect(page.locator(".header-link")).to_have_text("Paused")
    expect(market.ticket).to_contain_text("Trading is paused after a large price move")
    page.locator(".ticket-side.SELL").click()
    page.locator(".ticket-more").select_option("stopMarket")
    desk.field("Amount", "1")
    # The second limit is outside PERCENT_PRICE, so the exchange has to set it.
    for count, (trigger, worst) in enumerate((("75", "67.50"), ("60", "54.00")), 1):
        desk.field("Trigger price", trigger)
        expect(market.ticket).to_contain_text(f"Worst price{worst} USDT")
        expect(market.ticket).to_contain_text("it stays open there and may not fill")
        page.locator(".ticket-go").click()
        desk.placed(count)
    assert [(one["type"], float(one["price"])) for one in market.ada.get("/api/v3/openOrders")] == [
        ("STOP_LOSS_LIMIT", 67.5), ("STOP_LOSS", 0)]
    market.look("paused")
    page.get_by_role("link", name="Convert").click()
    page.locator(".convert").get_by_label("From", exact=True).select_option(market.base)
    expect(page.locator(".convert")).to_contain_text("This market is not trading at the moment.")


def test_a_stop_that_funds_do_not_cover_is_reduced_with_a_reason(open_market, venue):
    market = open_market(protect={"price": "80"})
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


def test_the_console_protects_a_market(browser, venue):
    console = Console(browser, venue.cluster).with_token(venue.cluster.token)
    warning = console.row("checklist", "symbol protect")
    expect(warning.filter(has_text="BTCUSDT")).to_be_visible()
    console.go("Markets")
    row = console.row("markets", "BTC/USDT")
    expect(row).to_contain_text("Not protected")
    for verb, price, shown in (("Protect", "60000", "60,000"), ("Set anchor", "60100", "60,100")):
        console.press(verb, row)
        console.fill(Anchor_price=price)
        console.press("Review")
        console.confirm(verb)
        expect(row).to_contain_text(f"ProtectedBand 5 %Anchor {shown} USDT")
    if IS_FULL:
        review(console.page, "console-protected")
    console.go("Overview")
    until(30, "no audit record", lambda: console.row("audit", "Protected BTCUSDT around 60,100 USDT").count())
    console.close()
