"""Convert, take profit and stop loss, the chart's labels, and the banner of an unverified customer."""

from decimal import Decimal

import pytest
from castle import until
from desk import IS_FULL, review
from money import Owner, open_money
from playwright.sync_api import expect
from test_identity import Service, example_service
from test_money import line, log_in

# The chart is a canvas, so its texts are collected as they are drawn.
LABELS = """() => {
  const { fillText } = CanvasRenderingContext2D.prototype;
  window.labels = new Set();
  CanvasRenderingContext2D.prototype.fillText = function (text, ...rest) {
    labels.add(text);
    fillText.call(this, text, ...rest);
  };
}"""


def look(page, name):
    if IS_FULL:
        review(page, name)


def free(customer, asset):
    return next(Decimal(one["free"]) for one in customer.get("/api/v3/account")["balances"] if one["asset"] == asset)


def test_a_conversion_fills_as_shown_or_not_at_all(desk, venue):
    maker, ada = venue.cluster.customer("eth-maker", ETH=100, USDT=100_000), venue.customer()
    best = maker.order("ETHUSDT", "SELL", price=2000, quantity=1)
    for side, price, quantity in (("SELL", 2001, 1), ("SELL", 2020, 5), ("BUY", 1990, 5)):
        maker.order("ETHUSDT", side, price=price, quantity=quantity)
    page = desk.log_in(ada).page
    form, dialog = page.locator(".convert"), page.get_by_role("dialog")

    def quote(amount, *texts):
        form.get_by_label("Amount").fill(amount)
        form.get_by_role("button", name="Review").click()
        for text in texts:
            expect(dialog).to_contain_text(text)

    page.get_by_role("link", name="Convert").click()
    form.get_by_label("To", exact=True).select_option("ETH")
    for amount, text in (("50000", "cannot fill this amount"), ("2000000", "1,000,000 USDT"), ("1", "is 5 USDT")):
        form.get_by_label("Amount").fill(amount)
        expect(form.locator(".doubt")).to_contain_text(text)
    form.get_by_label("Amount").fill("3007.5")
    expect(form).to_contain_text("1.4985 ETH")
    review(page, "convert")

    quote("3007.5", "3,007.5 USDT", "1.4985 ETH")
    look(page, "convert-review")
    maker.cancel("ETHUSDT", orderId=best["orderId"])
    desk.answer()
    desk.told("Nothing was converted")
    assert (free(ada, "USDT"), free(ada, "ETH")) == (1_000_000, 0)

    quote("3036.06", "3,036.06 USDT", "1.4985 ETH")
    desk.answer()
    expect(form).to_contain_text("You converted 3,011 USDT to 1.4985 ETH.")
    form.get_by_role("button", name="Reverse").click()
    quote("1", "1,984.03398 USDT")
    desk.answer()
    expect(form).to_contain_text("You converted 1 ETH to 1,988.01 USDT.")
    assert (free(ada, "USDT"), free(ada, "ETH")) == (Decimal("998977.01"), Decimal("0.4985"))


@pytest.mark.parametrize("side, profit, loss", [
    ("BUY", "60005", "59995"), ("SELL", "59995", "60005"), ("BUY", "", "59995"), ("SELL", "59995", "")])
def test_exits_follow_their_entry_and_are_labelled(desk, venue, side, profit, loss):
    # Without BTC of its own, the exit of a purchase can sell only what is left after the commission.
    ada = venue.cluster.customer(f"{side}-{profit}-{loss}", USDT=1_000_000, **{"BTC": 1} if side == "SELL" else {})
    other, page, closing = venue.customer(), desk.page, "SELL" if side == "BUY" else "BUY"
    desk.log_in(ada).chart()
    page.evaluate(LABELS)
    page.get_by_label("Take profit / stop loss").check()
    desk.field("Stop loss at", "60000")
    desk.place(side, "60000", "0.01")
    expect(page.locator(".ticket")).to_contain_text(f"must be {'below' if side == 'BUY' else 'above'} 60,000.00")
    desk.field("Take profit at", profit)
    desk.field("Stop loss at", loss)
    page.locator(".ticket-go").click()
    count = bool(profit) + bool(loss)
    desk.placed(1 + count)
    wanted = [f"{side.title()} 0.01 · Limit", f"{'Stop trigger' if loss else 'Take profit'} · after entry"]
    until(30, lambda: page.evaluate("[...labels]"), lambda: all(
        text in page.evaluate("[...labels].join()") for text in wanted))
    if side == "BUY" and profit:
        look(page, "exits")

    other.order("BTCUSDT", closing, price="60000", quantity="0.01")
    desk.placed(count)
    other.order("BTCUSDT", side, price=loss or profit, quantity="0.02" if loss else "0.01")
    if loss:
        venue.maker.order("BTCUSDT", closing, price=loss, quantity="0.02")
    desk.placed(0)
    assert [one["type"] for one in ada.orders("BTCUSDT") if one["status"] == "FILLED"] == [
        "LIMIT", "STOP_LOSS" if loss else "LIMIT_MAKER"]


def test_an_unverified_customer_is_told_what_is_missing(desk, venue):
    open_money(venue.cluster, sharedAddress="bc1qshared")
    ada, page = Owner(venue.cluster, "ada", venue.clock), desk.page
    tag, banner = ada.send("GET", "deposits/address?asset=BTC")["tag"], page.get_by_label("Account status")
    log_in(page, ada)
    desk.place("SELL", "61000", "0.1")
    desk.placed(1)
    with example_service(Service(venue.cluster, "kyc", "identity")) as url:
        venue.change("policy", {"depositLevel": 2, "tradeLevel": 2, "verificationUrl": f"{url}/verify"})
        venue.change("custody/deposits", {
            "asset": "BTC", "network": "BTC", "txId": "t", "amount": "2", "address": "bc1qshared", "tag": tag,
            "confirmations": 2})
        desk.place("SELL", "61001", "0.1")
        desk.told("Verify your identity to trade.")
        expect(banner).to_contain_text("Deposits and trading need an identity check.")
        page.locator(".orders tbody").get_by_role("button", name="Cancel").click()
        desk.placed(0)
        page.get_by_role("link", name="Wallet").click()
        page.get_by_role("button", name="Deposit BTC").click()
        panel = page.locator(".transfer-form:visible")
        expect(panel).to_contain_text("Verify your identity to deposit.")
        expect(line(page, "+2")).to_contain_text("Needs verification")
        look(page, "unverified")
        with page.context.expect_page() as opened:
            banner.get_by_role("link", name="Verify your identity").click()
        opened.value.get_by_role("button", name="Pass").click()
        expect(line(page, "+2")).to_contain_text("Credited")
    page.keyboard.press("Shift")
    expect(banner).to_be_hidden()
    expect(panel).to_contain_text("bc1qshared")
