"""Somebody trades: what they do shows in the table, the book, the chart and the balances, and agrees with the API."""

from castle import until
from desk import MODULES, PAINTED, Desk, Venue
from playwright.sync_api import expect


def test_an_order_is_seen_filled_bit_by_bit_and_cancelled(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.chart("1d")
    chart = desk.page.locator(".chart-place")
    still = until(30, "the chart does not stand still", lambda: (a := chart.screenshot()) == chart.screenshot() and a)

    desk.place("BUY", "59995", "0,5")
    until(30, desk.rows, lambda: any("59,995.00 0.50000 0 %" in row for row in desk.rows()))
    assert desk.text(".ladder-row.own") == "59,995.00\n0.50000\n0.50000", "the book marks it"
    until(30, "the chart does not show it", lambda: chart.screenshot() != still)

    venue.maker.order("BTCUSDT", "SELL", price="59995", quantity="0.2")
    until(30, desk.rows, lambda: any("0.50000 40 %" in row for row in desk.rows()))
    # The market's trades come over another socket than the account's.
    until(30, "the trade is not shown", lambda: "59,995.00\n0.20000" in desk.text(".tape-row"))
    assert desk.text(".market-price") == desk.text(".ladder-last") == "59,995.00"
    desk.told("Filled 40 %")

    desk.page.get_by_role("button", name="Cancel", exact=True).click()
    until(30, desk.rows, lambda: not desk.rows())
    until(30, "the balance is old", lambda: "988,001.00" in desk.text(".ticket-facts"))
    assert customer.balances()["USDT"] == ("988001.00000000", "0.00000000")
    assert customer.balances()["BTC"][0] == "10.19980000" and "10.1998" in desk.text(".ticket-facts")

    desk.page.get_by_role("tab", name="Order history").click()
    until(30, desk.rows, lambda: any("0.20000 / 0.50000" in row and "Cancelled" in row for row in desk.rows()))
    desk.page.get_by_role("button", name="Log out").click()
    until(30, "who comes next sees what was done here", lambda: not desk.rows())


def test_every_kind_of_order_is_placed(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.page.locator(".ticket-side.SELL").click()
    for kind, fields in {
        "stopLimit": {"Trigger price": "58000", "Price": "57990"}, "stopMarket": {"Trigger price": "57000"},
        "takeLimit": {"Trigger price": "70000", "Price": "69990"}, "takeMarket": {"Trigger price": "71000"},
        "trail": {"Trailing distance": "1.5"},
        "pair": {"Limit order: price": "72000", "Stop order: trigger price": "56000", "Stop order: price": "55990"},
        "iceberg": {"Price": "73000", "Visible amount": "0.01"},
    }.items():
        desk.page.locator(".ticket-more").select_option(kind)
        for name, value in {**fields, "Amount": "0.05"}.items():
            desk.field(name, value)
        desk.page.locator(".ticket-go").click()
    desk.placed(8)
    desk.told("Sell 0.05 BTC/USDT · Trail 1.5 %")
    desk.told("Sell 0.05 BTC/USDT at 72,000.00, or at 55,990.00 when the price reaches 56,000.00")
    types = sorted(order["type"] for order in customer.get("/api/v3/openOrders"))
    assert types == ["LIMIT", "LIMIT_MAKER", *["STOP_LOSS"] * 2, *["STOP_LOSS_LIMIT"] * 2, "TAKE_PROFIT",
                     "TAKE_PROFIT_LIMIT"]
    trailing = [order for order in customer.get("/api/v3/openOrders") if order.get("trailingDelta")]
    assert [order["trailingDelta"] for order in trailing] == [150]

    desk.page.get_by_role("button", name="Cancel all").click()
    assert "8 open orders" in desk.text("dialog")
    desk.answer(".selling")
    until(30, desk.rows, lambda: not desk.rows())


def test_an_order_is_changed_in_its_place_or_anew(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.place("BUY", "50000", "0.4")
    desk.placed(1)
    first = customer.get("/api/v3/openOrders")[0]["orderId"]
    for price, amount in (("50000", "0.3"), ("50001", "0.3")):
        desk.page.get_by_role("button", name="Change", exact=True).click()
        desk.page.locator("dialog").get_by_label("Price").fill(price)
        desk.page.locator("dialog").get_by_label("Amount").fill(amount)
        desk.answer()
        shown = f"{float(price):,.2f} 0.30000"
        until(30, desk.rows, lambda shown=shown: any(shown in row for row in desk.rows()))
        order = customer.get("/api/v3/openOrders")[0]
        assert (order["orderId"] == first) == (price == "50000"), "only a smaller amount keeps the place"


def change(desk: Desk, price: str, amount: str) -> None:
    if not desk.page.locator("dialog").count():
        desk.page.get_by_role("button", name="Change", exact=True).click()
    desk.page.locator("dialog").get_by_label("Price", exact=True).fill(price)
    desk.page.locator("dialog").get_by_label("Amount").fill(amount)
    desk.page.locator("dialog").get_by_role("button", name="Change").click()


def test_a_rejected_change_keeps_the_order_or_says_that_it_is_gone(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    note = desk.page.locator(".note")
    stop = customer.order("BTCUSDT", "SELL", "STOP_LOSS_LIMIT", timeInForce="GTC", price="50000", stopPrice="50010",
                          quantity="6")
    change(desk, "50000", "11")
    expect(desk.page.locator("dialog .field", has_text="Amount")).to_contain_text("Insufficient balance.")
    assert [order["orderId"] for order in customer.get("/api/v3/openOrders")] == [stop["orderId"]]
    change(desk, "50000", "10")
    expect(note).to_have_text("Order changedSell 10 BTC/USDT at 50,000.00 when the price reaches 50,010.00×")
    until(30, desk.rows, lambda: "10.00000" in desk.rows()[0])

    # The order ends while the dialog is open.
    desk.page.get_by_role("button", name="Change", exact=True).click()
    customer.send("DELETE", "/api/v3/openOrders", {"symbol": "BTCUSDT"})
    desk.page.locator("dialog").get_by_label("Price", exact=True).fill("50001")
    desk.answer()
    expect(note).to_contain_text("Order no longer open")


def test_a_double_click_places_one_order_and_its_confirmation_replaces_an_error(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.page.get_by_label("Post only").check()
    desk.place("BUY", "60015", "0.1")
    desk.told("Order not placed")
    desk.field("Price", "50000")
    desk.page.locator(".ticket-go").dblclick()
    desk.told("Order placedBuy 0.1 BTC/USDT at 50,000.00")
    assert desk.page.locator(".note.bad").count() == 0
    desk.place("BUY", "50001", "0.1")
    desk.told("at 50,001.00")
    assert [order["price"] for order in customer.orders("BTCUSDT")] == ["50000.00000000", "50001.00000000"]
    # The same order can be placed again on purpose.
    until(30, desk.rows, lambda: desk.page.locator(".ticket-go").click() or len(desk.rows()) > 2)
    customer.send("DELETE", "/api/v3/openOrders", {"symbol": "BTCUSDT"})


def test_an_open_page_shows_a_halt_and_its_end(desk: Desk, venue: Venue) -> None:
    desk.log_in(venue.customer())
    button = desk.page.locator(".ticket-go")
    venue.change("symbols/BTCUSDT/status", {"status": "HALT"})
    try:
        expect(desk.page.locator(".header-link")).to_have_text("Halted")
        expect(button).to_have_text("Trading halted")
        assert button.is_disabled() and "buying" not in button.get_attribute("class")
        for page, status in (("Wallet", "Live"), ("Trade", "Halted")):
            desk.page.get_by_role("link", name=page, exact=True).click()
            expect(desk.page.locator(".header-link")).to_have_text(status)
    finally:
        venue.change("symbols/BTCUSDT/status", {"status": "TRADING"})
    expect(button).to_have_text("Buy BTC")
    desk.live()


def test_the_estimate_of_a_market_buy_by_total_is_what_arrives(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.page.get_by_role("tab", name="Market", exact=True).click()
    desk.field("Total", "10")
    expect(desk.page.locator(".ticket-form .facts")).to_contain_text("You receive0.00015984 BTC")
    desk.page.locator(".ticket-go").click()
    desk.answer(".buying")
    desk.told("Filled")
    assert customer.balances()["BTC"][0] == "10.00015984"


# The height at which the chart offers to take an order's line.
GRIP = """() => {
  const place = document.querySelector('.chart-place');
  const { left, top, height } = place.getBoundingClientRect();
  for (let y = top + 4; y < top + height - 40; y += 4) {
    place.dispatchEvent(new PointerEvent('pointermove', { clientX: left + 200, clientY: y }));
    if (place.classList.contains('chart-grab')) return { x: left + 200, y };
  }
}"""


def test_an_order_is_dragged_in_the_chart_and_a_price_is_told(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.chart("1d")
    desk.page.get_by_label("Moving averages").click()
    desk.place("BUY", "59996", "0.1")
    desk.placed(1)
    desk.chart()
    grip = until(30, "no line to take", lambda: desk.page.evaluate(GRIP))
    desk.page.mouse.move(grip["x"], grip["y"])
    desk.page.mouse.down()
    desk.page.mouse.move(grip["x"], grip["y"] + 30, steps=3)
    desk.page.mouse.up()
    dialog = desk.page.locator("dialog")
    price = dialog.get_by_label("Price").input_value()
    assert float(price) < 59996
    desk.answer()
    until(30, desk.rows, lambda: any(f"{float(price):,.2f} 0.10000" in row for row in desk.rows()))
    assert [float(order["price"]) for order in customer.get("/api/v3/openOrders")] == [float(price)]
    assert "MA 7" in desk.text(".chart-averages")

    desk.page.get_by_label("Price alerts").click()
    dialog.get_by_label("Price").fill("59997")
    desk.answer()
    # Whichever page is open.
    desk.page.evaluate("location.hash = 'wallet'")
    expect(desk.page.locator(".wallet")).to_be_visible()
    customer.order("BTCUSDT", "BUY", price="59997", quantity="0.1")
    venue.maker.order("BTCUSDT", "SELL", price="59997", quantity="0.1")
    expect(desk.page.locator(".note", has_text="BTC/USDT has reached 59,997.00")).to_be_visible()


def test_parts_of_the_page_can_be_left_out(desk: Desk) -> None:
    desk.page.evaluate("location.hash = 'settings'")
    desk.page.get_by_label("Show trades below the order book").uncheck()
    desk.page.get_by_label("Show the order form on the left").check()
    desk.page.evaluate("location.hash = 'trade'")
    expect(desk.page.locator(".trade.mirrored")).to_be_visible()
    expect(desk.page.locator(".tape")).to_be_hidden()
    assert desk.page.locator(".ticket").bounding_box()["x"] == 0


def test_a_market_order_is_confirmed_and_a_strange_one_always(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.page.get_by_role("tab", name="Market", exact=True).click()
    desk.field("Amount", "0.05")
    assert "60,010.00" in desk.text(".ticket-form .facts"), "the price is that of the book"
    desk.page.locator(".ticket-go").click()
    desk.page.get_by_label("Do not ask again").check()
    desk.answer(".buying")
    until(30, "no fill", lambda: customer.trades("BTCUSDT"))
    desk.field("Amount", "9")
    desk.page.locator(".ticket-go").click()
    assert "will not fill completely" in desk.text("dialog")
    desk.answer(".quiet")
    desk.page.get_by_role("tab", name="Limit", exact=True).click()
    desk.place("BUY", "66000", "0.1")
    assert "above the market" in desk.text("dialog")
    desk.answer(".quiet")
    assert len(customer.orders("BTCUSDT")) == 1


def test_what_is_wrong_stands_beside_the_field_and_nothing_typed_is_lost(desk: Desk, venue: Venue) -> None:
    desk.log_in(venue.customer())
    desk.page.locator(".ticket-side.BUY").click()
    for price, amount, words in [
        ("59000.005", "0.1", "The price must be a multiple of 0.01."),
        ("59000", "0.000015", "The amount must be a multiple of 0.00001."),
        ("59000", "0.00001", "The minimum order is 5 USDT."), ("59000", "1,234", "Did you mean 1234 or 1.234?"),
        ("59000", "lots", "Enter an amount such as 1234.5."), ("59000", "100", "Insufficient balance"),
        ("", "0.1", "Enter a price."), ("59000", "$1", "Enter the value in BTC, without another unit."),
        ("59000", "0 5", "Enter an amount such as 1234.5."),
    ]:
        desk.field("Price", price)
        desk.field("Amount", amount)
        desk.page.locator(".ticket-go").click()
        assert words in desk.text(".ticket-form"), words
        assert desk.page.locator(".ticket").get_by_label("Amount", exact=True).input_value() == amount
    assert not desk.rows()

    # What only the exchange can say.
    desk.page.get_by_label("Post only").check()
    desk.place("BUY", "60015", "0.1")
    desk.told("post-only order would fill immediately")
    assert desk.page.locator(".ticket").get_by_label("Price", exact=True).input_value() == "60015"


def test_every_implausible_price_is_questioned(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.page.locator(".ticket-side.SELL").click()
    pair = {"Limit order: price": "70000", "Stop order: trigger price": "50000", "Stop order: price": "5000"}
    for kind, fields, words in (
        ("stopMarket", {"Trigger price": "55"}, "This trigger price is 99.9 % below the market."),
        ("iceberg", {"Price": "30000", "Visible amount": "0.1"}, "% below the market."),
        ("stopLimit", {"Trigger price": "59000", "Price": "5900"}, "This price is 90.0 % below the trigger price."),
        ("pair", pair, "Stop order: price – This price is 90.0 % below the trigger price."),
    ):
        desk.page.locator(".ticket-more").select_option(kind)
        assert desk.page.locator(".ticket-form .field label:visible").all_inner_texts()[0] == next(iter(fields))
        for name, value in {**fields, "Amount": "1"}.items():
            desk.field(name, value)
        desk.page.locator(".ticket-go").click()
        expect(desk.page.get_by_role("dialog")).to_contain_text(words)
        asked = desk.page.locator("dialog dt:visible").all_inner_texts()
        desk.answer(".button.quiet")
    assert asked[2:] == desk.page.locator(".ticket-form .field label:visible").all_inner_texts()[:3] == list(pair)
    expect(desk.page.locator(".ticket-form .facts")).to_contain_text("Max fee70.00 USDTYou receive4,995.00 USDT")
    assert customer.get("/api/v3/openOrders") == []


def test_keys_alone_place_an_order_and_typed_thousands_are_no_decimals(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    keys = desk.log_in(customer).page.keyboard
    keys.type("s0,25")
    keys.press("Escape")
    keys.type("p61,000")
    expect(desk.page.locator(".ticket-form")).to_contain_text("Did you mean 61000 or 61?")
    keys.type(".5\n")
    desk.placed(1)
    assert [(one["side"], one["price"], one["origQty"]) for one in customer.orders("BTCUSDT")] == [
        ("SELL", "61000.50000000", "0.25000000")]
    customer.send("DELETE", "/api/v3/openOrders", {"symbol": "BTCUSDT"})


def test_a_group_of_the_book_lasts_and_marks_an_own_order(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    desk.page.locator(".ladder-group select").select_option(label="10")
    # As each minute, when the markets are read anew.
    desk.page.evaluate(f"async () => (await {MODULES}).store.mark('markets', 'market')")
    desk.page.evaluate(PAINTED)
    for side, price, group in (("BUY", "59985.5", "59,980.00"), ("SELL", "60025.5", "60,030.00")):
        customer.order("BTCUSDT", side, price=price, quantity="0.1")
        expect(desk.page.locator(f".{side.lower()}-side .own")).to_contain_text(group)
    customer.send("DELETE", "/api/v3/openOrders", {"symbol": "BTCUSDT"})


def test_the_book_fills_the_form_and_the_side_stays(desk: Desk) -> None:
    row = desk.page.locator(".buy-side .ladder-row").nth(2)
    price, _, total = row.inner_text().split("\n")
    desk.page.locator(".ticket-side.SELL").click()
    row.locator("span").nth(2).click()
    form = desk.page.locator(".ticket")
    assert form.get_by_label("Price", exact=True).input_value() == price.replace(",", "")
    assert float(form.get_by_label("Amount", exact=True).input_value()) == float(total)
    assert desk.page.locator(".ticket-side.SELL").get_attribute("aria-pressed") == "true"


def test_the_past_of_all_markets_stands_on_one_page(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    customer.order("BTCUSDT", "BUY", price="60029", quantity="0.1", timeInForce="IOC")
    for symbol, side, price in (("BTCUSDT", "SELL", "70000"), ("ETHUSDT", "BUY", "100")):
        customer.cancel(symbol, orderId=customer.order(symbol, side, price=price, quantity="0.1")["orderId"])
    desk.log_in(customer, money="USDT")
    desk.page.evaluate("location.hash = 'orders'")
    page = desk.page.locator(".history")
    page.get_by_role("tab", name="Order history").click()
    rows = page.locator("tbody tr:visible")
    expect(rows).to_have_count(3)
    expect(rows.first).to_contain_text("ETH/USDT")
    for name, choice, count in (("Status", "Cancelled", 2), ("Side", "Buy", 1), ("Market", "BTC/USDT", 0)):
        page.get_by_label(name, exact=True).select_option(label=choice)
        expect(rows).to_have_count(count)
    expect(page).to_contain_text("No results match these filters.")
    page.get_by_role("tab", name="Trade history").click()
    # As many trades as the order met others.
    expect(rows.first).to_contain_text("BTC/USDT")
