"""The site around the order form: addresses, markets and fees, special orders, banners, API keys and the operator's
links. Each view is also checked with axe and saved as a picture, in both themes and at three widths."""

import json
import shutil
from collections.abc import Iterator

import pytest
from browser import PASSWORD, Browser, customer
from castle import ROOT, Cluster, Customer, Refused, ended, until
from desk import Desk, Venue, log_in, review
from money import open_money
from people import Clock
from playwright.sync_api import BrowserContext, Locator, WebSocket, expect

NETWORK = "Bitcoin <b>(SegWit)</b>"
LINKS = {"Support": "mailto:help@castle.example", "Terms": "https://castle.example/terms",
         "Privacy": "https://castle.example/privacy?lang=en"}


@pytest.fixture(scope="module")
def venue() -> Iterator[Venue]:
    """One node with links, a network name, and sign-ups that need approval."""
    links = [part for name, url in LINKS.items() for part in (f"--web-{name.lower()}-url", url)]
    cluster = Cluster(1, extra=[*links, "--network-names", f"btc={NETWORK}", "--request-weight-per-minute", "600000",
                                "--web-vendor-dir", str(ROOT / ".build" / "web-vendor")])
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        made = Venue(cluster, cluster.client_ports[0], clock)
        open_money(cluster)
        made.change("custody/addresses", {"network": "BTC", "addresses": [f"bc1q{one * 38}" for one in "acde"]})
        made.change("policy", {"signUp": "approval"})
        yield made
    while ended:
        shutil.rmtree(ended.pop())


def row(desk: Desk, order: dict) -> Locator:
    return desk.page.locator(f".orders tr[data-key='{order['orderId']}']")


def test_each_market_has_an_address(desk: Desk) -> None:
    page, name = desk.page, desk.page.locator(".market-name")
    page.locator(".market-choose").click()
    page.locator(".markets-pick", has_text="ETH/USDT").click()
    expect(page).to_have_url(f"{desk.url}#trade/ETHUSDT")
    for step, market in ((page.go_back, "BTC/USDT"), (page.go_forward, "ETH/USDT"), (page.reload, "ETH/USDT")):
        step()
        expect(name).to_have_text(market)
    for typed, market in (("trade/btcusdt", "BTC/USDT"), ("Trade/eth-usdt/", "ETH/USDT"),
                          ("trade/BTC%2Fusdt%20", "BTC/USDT")):
        page.goto(f"{desk.url}#{typed}")
        expect(name).to_have_text(market)
        expect(page).to_have_url(f"{desk.url}#trade/{market.replace('/', '')}")
    # In a new page the address wins over the remembered market.
    for typed in ("ethusdt", "<i>NOPE%"):
        page.goto("about:blank")
        page.goto(f"{desk.url}#trade/{typed}")
        expect(name).to_have_text("ETH/USDT")
        expect(page).to_have_url(f"{desk.url}#trade/ETHUSDT")
    expect(page.locator(".note.bad")).to_contain_text("There is no market <i>NOPE%")


def test_a_visitor_sees_markets_fees_and_links(desk: Desk, venue: Venue) -> None:
    page = desk.page
    venue.change("symbols/ETHUSDT/commission", {"standard": {"maker": "0.0002", "taker": "0.0035"}})
    expect(page.locator(".ticket-facts")).to_contain_text("0.1 % / 0.1 %")
    for name, url in LINKS.items():
        expect(page.locator("footer").get_by_role("link", name=name)).to_have_attribute("href", url)
    expect(page.locator("footer a[target]")).to_have_text(list(LINKS))
    page.get_by_role("link", name="Fees").click()
    expect(page.locator(".fees tr", has_text="ETH/USDT")).to_have_text("ETH/USDT0.02 %0.35 %")
    expect(page.locator(".fees tr", has_text=NETWORK)).to_have_text(f"BTC{NETWORK}0.00010.001")
    review(page, "fees")

    page.get_by_role("link", name="Markets").click()
    rows = page.locator(".overview tbody tr")
    expect(rows.first).to_contain_text("BTC/USDT Bitcoin 60,010.00 +0.03 % 60,010.00 59,990.00", use_inner_text=True)
    review(page, "markets")
    page.get_by_role("button", name="24h turnover").click()
    expect(rows.last).to_contain_text("BTC/USDT")
    page.locator(".overview").get_by_label("Search markets").fill(" eth / usdt")
    expect(rows).to_have_count(1)
    rows.get_by_role("link").click()
    expect(page.locator(".ticket-facts")).to_contain_text("0.02 % / 0.35 %")

    trader = venue.customer()
    own = {"account": trader.account, "standard": {"maker": "0", "taker": "0.0005"}}
    venue.change("symbols/ETHUSDT/commission", own)
    desk.log_in(trader)
    expect(page.locator(".ticket-facts")).to_contain_text("0 % / 0.05 %")
    desk.field("Price", "2000")
    desk.field("Amount", "1")
    expect(page.locator(".ticket-form .facts")).to_contain_text("Max fee0.00050000 ETH")
    page.get_by_label("Post only").check()
    expect(page.locator(".ticket-form .facts")).to_contain_text("Max fee0.00000000 ETH")


def test_the_depth_chart_has_an_amount_axis(desk: Desk) -> None:
    desk.page.evaluate("""() => {
      const pen = CanvasRenderingContext2D.prototype, { fillText } = pen;
      window.heights = {};
      pen.fillText = function (text, x, y) {
        if (this.canvas.closest('.chart-depth')) heights[text] = y;
        fillText.call(this, text, x, y);
      };
    }""")
    desk.page.get_by_role("button", name="Depth").click()
    heights = until(30, "nothing is drawn", lambda: desk.page.evaluate("heights"))
    # Each side of the book holds 4.09 BTC.
    assert heights["BTC"] < heights["4.0"] < heights["2.0"] < heights["0.5"] and "4.5" not in heights, heights
    review(desk.page, "depth", ".chart")


def test_special_orders_show_their_type_and_linked_ones_end_together(desk: Desk, venue: Venue) -> None:
    trader, page = venue.customer(), desk.page
    iceberg = trader.order("BTCUSDT", "SELL", price="73000", quantity="0.5", icebergQty="0.1")
    trailing = trader.order("BTCUSDT", "SELL", "STOP_LOSS", quantity="0.1", trailingDelta=150)
    pair = trader.send("POST", "/api/v3/orderList/oco", {
        "symbol": "BTCUSDT", "side": "SELL", "quantity": "0.2", "aboveType": "LIMIT_MAKER", "abovePrice": "72000",
        "belowType": "STOP_LOSS_LIMIT", "belowStopPrice": "56000", "belowPrice": "55990", "belowTimeInForce": "GTC"})
    chain = trader.send("POST", "/api/v3/orderList/oto", {
        "symbol": "BTCUSDT", "workingType": "LIMIT", "workingSide": "BUY", "workingPrice": "50000",
        "workingQuantity": "0.1", "workingTimeInForce": "GTC", "pendingType": "LIMIT", "pendingSide": "SELL",
        "pendingPrice": "74000", "pendingQuantity": "0.1", "pendingTimeInForce": "GTC"})
    desk.log_in(trader, money="995,000.00").placed(6)
    for order, parts in [(iceberg, ["Iceberg", "Visible 0.1"]), (trailing, ["Trailing stop", "Trail 1.5 %"]),
                         *[(leg, [f"Linked ({pair['orderListId']})"]) for leg in pair["orders"]],
                         (chain["orders"][1], [f"Linked ({chain['orderListId']}) · Pending"])]:
        shown = " ".join(row(desk, order).inner_text().split())
        assert all(part in shown for part in parts) and str(order["orderId"]) in shown.split(), shown
    review(page, "open-orders", ".orders-body")
    page.get_by_role("link", name="Orders", exact=True).click()
    expect(page.locator(".history tbody tr:visible")).to_have_count(6)
    review(page, "orders-page", ".history-rows")
    page.go_back()

    # Replacing a leg would cancel the other one, so only the amount is offered.
    leg, dialog = row(desk, pair["orders"][0]), page.get_by_role("dialog")
    leg.get_by_role("button", name="Change").click()
    expect(dialog.locator("input")).to_have_count(1)
    dialog.get_by_label("Amount").fill("0.3")
    dialog.get_by_role("button", name="Change").click()
    expect(dialog).to_contain_text("Enter less than 0.2.")
    dialog.get_by_label("Amount").fill("0,15 btc")
    desk.answer()
    for one in pair["orders"]:
        expect(row(desk, one)).to_contain_text("0.15000")

    leg.get_by_role("button", name="Cancel").click()
    expect(dialog).to_contain_text("Cancelling one cancels them all")
    expect(dialog).to_contain_text("Sell 0.15 BTC/USDT at 72,000")
    review(page, "cancel-leg")
    desk.answer(".quiet")
    assert len(trader.get("/api/v3/openOrders")) == 6
    leg.get_by_role("button", name="Cancel").click()
    dialog.get_by_role("button", name="Cancel both orders").click()
    desk.placed(4)
    assert pair["orderListId"] not in [one["orderListId"] for one in trader.get("/api/v3/openOrders")]


def test_triggers_are_edited_and_a_triggered_order_does_not_wait_again(desk: Desk, venue: Venue) -> None:
    trader, dialog = venue.customer(), desk.page.get_by_role("dialog")
    desk.log_in(trader)

    def edit(order: dict, **fields: str) -> None:
        if not dialog.count():
            row(desk, order).get_by_role("button", name="Change").click()
        for name, value in fields.items():
            dialog.get_by_label(name.replace("_", " "), exact=True).fill(value)
        dialog.get_by_role("button", name="Change").click()

    def replacement() -> dict:
        expect(dialog).to_have_count(0)
        [order] = trader.get("/api/v3/openOrders")
        return order

    stop = trader.order("BTCUSDT", "SELL", "STOP_LOSS", quantity="0.1", stopPrice="57000")
    for typed, problem in (("58,000", "Did you mean 58000 or 58?"), ("55.000", "Did you mean 55000 or 55?"),
                           ("58000.001", "multiple of 0.01"), ("61000", "would trigger immediately")):
        edit(stop, Trigger_price=typed)
        expect(dialog.locator(".field", has_text="Trigger price")).to_contain_text(problem)
        expect(dialog.get_by_label("Trigger price")).to_have_value(typed)
    review(desk.page, "trigger")
    dialog.get_by_label("Trigger price").fill("55")
    expect(dialog).to_contain_text("This trigger price is 99.9 % below the market.")
    assert [one["orderId"] for one in trader.get("/api/v3/openOrders")] == [stop["orderId"]]
    edit(stop, Trigger_price=" 58 000,5 USDT")
    order = replacement()
    assert (order["type"], order["stopPrice"], order["price"]) == ("STOP_LOSS", "58000.50000000", "0.00000000")
    trader.cancel("BTCUSDT", orderId=order["orderId"])

    trailing = trader.order("BTCUSDT", "SELL", "STOP_LOSS", quantity="0.1", trailingDelta=150)
    edit(trailing, Trailing_distance="2.255")
    expect(dialog).to_contain_text("steps of 0.01 %")
    edit(trailing, Trailing_distance="2,25 %")
    order = replacement()
    assert (order["trailingDelta"], order["stopPrice"]) == (225, "0.00000000")
    assert (order["type"], order["price"]) == ("STOP_LOSS", "0.00000000")
    trader.cancel("BTCUSDT", orderId=order["orderId"])

    limit = trader.order("BTCUSDT", "SELL", "STOP_LOSS_LIMIT", timeInForce="GTC", quantity="0.1", stopPrice="60000",
                         price="65000")
    row(desk, limit).get_by_role("button", name="Change").click()
    expect(dialog.get_by_label("Trigger price")).to_be_visible()
    venue.customer().order("BTCUSDT", "SELL", price="59990", quantity="0.01", timeInForce="IOC")
    expect(row(desk, limit)).to_contain_text("Triggered")
    edit(limit, Trigger_price="59000")
    desk.told("The order has triggered in the meantime")
    assert replacement()["orderId"] == limit["orderId"]
    edit(limit, Price="66000")
    order = replacement()
    assert (order["type"], order["price"], order["isWorking"]) == ("LIMIT", "66000.00000000", True)


def test_a_pending_customer_is_told_and_gets_no_deposit_address(desk: Desk, venue: Venue) -> None:
    page, name, dialog = desk.page, "neo@example.com", desk.page.get_by_role("dialog")
    page.goto(f"{desk.url}#signup")
    for link in ("Terms", "Privacy"):
        expect(dialog.get_by_role("link", name=link)).to_have_attribute("href", LINKS[link])
    expect(dialog.get_by_label("Email address")).to_be_focused()
    review(page, "signup")
    dialog.get_by_label("Email address").fill(name)
    dialog.get_by_label("New password").fill(PASSWORD)
    dialog.get_by_role("button", name="Sign up").click()
    banner = page.locator(".banner")
    expect(banner).to_contain_text("awaiting approval")
    expect(banner.get_by_role("link")).to_have_attribute("href", LINKS["Support"])
    expect(page.get_by_role("button", name="Awaiting approval")).to_be_disabled()
    until(30, "the banner pushes the page out of sight",
          lambda: page.evaluate("document.documentElement.scrollHeight") <= 900)
    page.get_by_role("link", name="Wallet").click()
    page.get_by_role("tab", name="Deposit").click()
    expect(page.locator(".transfer-address")).to_contain_text("You can deposit once the exchange has approved")
    review(page, "pending")

    own = Browser(venue.cluster)
    account = own.login(name)["account"]
    key = venue.change("keys", {"account": account})
    program = Customer(venue.cluster, name, key["apiKey"], key["secretKey"], account)
    path = "/sapi/v1/capital/deposit/address"
    assert own.refusal("GET", "deposits/address?asset=BTC") == "pending"
    assert own.refusal("GET", f"{path}?coin=BTC") == -4042
    with pytest.raises(Refused, match="approved"):
        program.get(path, coin="BTC")

    venue.change(f"people/{name}/unlock", {})
    expect(banner).to_be_hidden()
    desk.told("Your account is approved")
    expect(page.locator(".transfer-address code")).to_have_text(program.get(path, coin="BTC")["address"])
    expect(page.locator(".transfer-address")).to_contain_text(f"on the {NETWORK} network")
    [coin] = [one for one in program.get("/sapi/v1/capital/config/getall") if one["coin"] == "BTC"]
    assert [(one["network"], one["name"]) for one in coin["networkList"]] == [("BTC", NETWORK)]
    with pytest.raises(Refused, match="address on Bitcoin"):
        own.send("POST", "payees", {"asset": "BTC", "address": "none", "password": PASSWORD})


def test_a_key_is_read_only_unless_more_is_selected(desk: Desk, venue: Venue, context: BrowserContext) -> None:
    page, name, dialog = desk.page, "kim@example.com", desk.page.get_by_role("dialog")
    own = customer(venue.cluster, name)
    page.locator(".header-account").click()
    log_in(page, name)
    page.get_by_role("link", name="Settings").click()
    expect(page.locator(".settings")).to_contain_text(name)
    page.get_by_role("link", name="API keys").click()

    def submit() -> None:
        dialog.get_by_label("Password").fill(PASSWORD)
        dialog.get_by_role("button", name="Create API key").click()

    page.get_by_role("button", name="Create API key").click()
    submit()
    expect(dialog.locator("code")).to_have_count(2)
    reader = Customer(venue.cluster, name, *dialog.locator("code").all_inner_texts(), 0)
    desk.answer()
    expect(page.locator(".settings-line", has_text=reader.key[:8])).to_contain_text("Read only")
    assert reader.get("/api/v3/openOrders") == []
    with pytest.raises(Refused, match="-2015"):
        reader.order("BTCUSDT", "BUY", price="50000", quantity="0.1")

    page.get_by_role("button", name="Create API key").click()
    dialog.get_by_label("Label").fill("<i>bot</i>")
    for right in ("Trade", "Withdraw"):
        dialog.get_by_role("checkbox", name=right).check()
    submit()
    expect(dialog.locator(".field", has_text="Allowed IP")).to_contain_text("must be restricted to IP addresses")
    review(page, "key")
    context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.evaluate("navigator.clipboard.writeText('\"127.0.0.1\",\\r\\n203.0.113.0/24\\n')")
    dialog.get_by_label("Allowed IP addresses").press("Control+v")
    submit()
    expect(dialog.locator("code")).to_have_count(2)
    desk.answer()
    expect(page.locator(".settings-line", has_text="<i>bot</i>")).to_contain_text("Read, Trade, Withdraw · 127.0.0.1")
    own.send("POST", "keys", {"password": PASSWORD})
    assert sorted((one["permissions"], len(one["addresses"])) for one in own.send("GET", "keys")["keys"]) == [
        ([], 0), (["trade"], 0), (["trade", "withdraw"], 2)]


def test_the_page_subscribes_only_to_the_tickers_that_it_needs(desk: Desk, venue: Venue) -> None:
    page, streams = desk.page, set()

    def sent(frame: str) -> None:
        message = json.loads(frame)
        (streams.update if message["method"] == "SUBSCRIBE" else streams.difference_update)(message.get("params", []))

    def opened(socket: WebSocket) -> None:
        streams.clear()
        streams.update(socket.url.split("streams=")[1].split("&")[0].split("/"))
        socket.on("framesent", sent)

    def follows(*names: str) -> None:
        # Playwright delivers events only during a call.
        until(10, lambda: streams, lambda: page.title() and {one for one in streams if "Ticker" in one} == set(names))

    def trade(price: str) -> None:
        venue.maker.order("ETHUSDT", "BUY", price=price, quantity="0.1")
        seller.order("ETHUSDT", "SELL", price=price, quantity="0.1")

    btc, eth, everything = "btcusdt@miniTicker", "ethusdt@miniTicker", "!miniTicker@arr"
    seller = venue.cluster.customer("ether-seller", ETH=10)
    page.on("websocket", opened)
    desk.open()
    follows(btc)

    trade("3000")
    page.locator(".market-choose").click()
    pick = page.locator(".markets-pick", has_text="ETH/USDT")
    expect(pick).to_contain_text("3,000.00")
    follows(btc, everything)
    trade("3001")
    expect(pick).to_contain_text("3,001.00")
    pick.click()
    follows(eth)

    page.get_by_label("Price alerts").click()
    page.locator("dialog").get_by_label("Price").fill("3002")
    desk.answer()
    for name in ("markets", "wallet", "convert"):
        page.goto(f"{desk.url}#trade/BTCUSDT")
        follows(btc, eth)
        page.goto(f"{desk.url}#{name}")
        follows(btc, eth, everything)
    desk.open()
    follows(btc, eth)
    trade("3002")
    expect(page.locator(".note", has_text="ETH/USDT has reached 3,002.00")).to_be_visible()
    follows(btc)


def test_an_expired_session_is_explained_and_the_input_is_kept(desk: Desk, venue: Venue) -> None:
    """Moves the exchange's clock, so it must be the last test."""
    page, name, banner = desk.page, "eve@example.com", desk.page.locator(".banner")
    other = customer(venue.cluster, name)
    venue.change("deposits", {"account": other.send("GET", "me")["account"], "asset": "USDT", "amount": "100000",
                              "id": "eve"})
    page.locator(".header-account").click()
    log_in(page, name)
    expect(page.locator(".ticket-facts")).to_contain_text("100,000.00")
    desk.place("BUY", "50000", "0.25")
    desk.placed(1)
    page.get_by_role("button", name="Change", exact=True).click()
    change = page.get_by_role("dialog", name="Change")
    change.get_by_label("Price").fill("50123")
    other.send("DELETE", "sessions")
    change.get_by_role("button", name="Log in again").click()
    log_in(page, name)
    expect(banner).to_be_hidden()
    desk.answer()
    until(30, desk.rows, lambda: "50,123.00" in "".join(desk.rows()))

    desk.field("Amount", "0.125")
    venue.clock.move(2 * 3600)
    expect(banner).to_contain_text("Your session has expired")
    review(page, "expired")
    banner.get_by_role("button", name="Log in again").click()
    log_in(page, name)
    expect(page.locator(".ticket").get_by_label("Amount", exact=True)).to_have_value("0.125")

    page.context.clear_cookies()
    page.reload()
    expect(banner).to_contain_text("Your session has expired")
    banner.get_by_role("button", name="Log in again").click()
    log_in(page, name)
    page.get_by_role("button", name="Log out").click()
    expect(page.locator(".header-account")).to_have_text("Log in")
    expect(banner).to_be_hidden()
