"""A market's life in the console and on the site, from its opening auction to its delisting, under load and faults."""

import contextlib
import random
import time

from castle import Refused, Unanswered, Worker, at_work, until
from console import Console
from desk import IS_FULL, Desk, review
from playwright.sync_api import expect
from test_fee_tiers import follow

SYMBOL = "SOLUSDT"


class Bot(Worker):
    """Sends small orders at 100 to any node, and remembers those that were acknowledged."""

    def __init__(self, customer, side):
        super().__init__()
        self.customer, self.side, self.placed = customer, side, set()

    def one(self):
        time.sleep(0.3)
        node = random.choice(self.customer.cluster.alive())
        with contextlib.suppress(Refused, Unanswered):
            self.placed.add(self.customer.order(SYMBOL, self.side, node=node, price=100, quantity="0.01")["orderId"])


def look(console, desk, name):
    if IS_FULL:
        review(console.page, f"console-{name}")
        review(desk.page, name)


@contextlib.contextmanager
def without_the_leader(cluster):
    leader = cluster.leader()
    cluster.kill(leader)
    yield
    cluster.serve(leader)


def finish_call(venue, seconds):
    """Moves the clock past a call's end. The jump counts as an outage, whose extension passes in short steps."""
    venue.clock.move(seconds)
    venue.clock.finish_call(SYMBOL, 120)


def test_a_coin_is_listed_refined_and_delisted(browser, context, venue):
    cluster, clock = venue.cluster, venue.clock
    console = Console(browser, cluster).with_token(cluster.token)
    row = console.row("markets", "SOL/USDT")
    console.go("Markets")
    console.press("List asset", console.page)
    console.fill(Ticker="SOL")
    console.press("Review")
    console.confirm("List asset")
    console.press("List market", console.page)
    console.fill(Tick_size="1", Step_size="0.01", Auction_length="600")
    console.press("Review")
    console.confirm("List market")
    expect(row).to_contain_text("No orders cross")
    expect(row).to_contain_text("10 %")

    buyer, seller, ada = (cluster.customer(name, SOL=1000, USDT=1_000_000) for name in ("buyer", "seller", "ada"))
    follow(clock, buyer, seller, ada)
    desk = Desk(context.new_page(), venue.url).open()
    desk.log_in(ada)
    desk.page.goto(f"{venue.url}#trade/{SYMBOL}")
    site, bots = desk.page.locator("body"), [Bot(buyer, "BUY"), Bot(seller, "SELL")]
    with at_work(bots):
        expect(site).to_contain_text("Indicative price 100 USDT")
        expect(row).to_contain_text("SOL at 100 USDT")
        for view in (row, desk.page.get_by_role("timer")):
            expect(view).to_contain_text("left")
        desk.page.get_by_label("Post only").check()
        desk.place("BUY", "97", "1")
        desk.placed(1)
        desk.page.locator(".orders").get_by_role("button", name="Change").click()
        desk.page.get_by_role("dialog").get_by_label("Price", exact=True).fill("98")
        desk.answer()
        desk.told("Order changed")
        look(console, desk, "auction")
        with without_the_leader(cluster):
            finish_call(venue, 610)
            expect(site).not_to_contain_text("Auction:")
        expect(row).to_contain_text("Trading")
        desk.chart()

        console.press("Filters", row)
        console.fill(Tick_size="0.25", Slippage_limit="6 %", Minimum_price="99")
        console.press("Review")
        expect(console.dialog).to_contain_text("Outside the new filters: 1 of")
        console.confirm("Save")
        cluster.wait_shown()
        seller.order(SYMBOL, "SELL", price="106.25", quantity=50)
        buyer.order(SYMBOL, "BUY", price="106.25", quantity=50)
        expect(row).to_contain_text("Trading6 %")
        assert "106.25000000" in [trade["price"] for trade in buyer.trades(SYMBOL)]

        # The clock's steps can make the page's subscription fail repeatedly, and its next pause would be long.
        desk.live()
        console.press("Delist", row)
        console.fill(Time=time.strftime("%Y-%m-%dT%H:%M", time.gmtime(clock.time() + 300)))
        console.press("Review")
        console.confirm("Delist")
        expect(row).to_contain_text("Delisting at")
        # A page that is already open would take up to a minute.
        visitor = Desk(context.new_page(), venue.url)
        visitor.page.goto(f"{venue.url}#trade/{SYMBOL}")
        expect(visitor.page.get_by_text("Open orders expire then")).to_be_visible()
        look(console, visitor, "delisting")
        visitor.page.close()
        with without_the_leader(cluster):
            clock.move(310)
            expect(site).to_contain_text("This market is delisted")
        expect(row).to_contain_text("Delisted")
        until(30, desk.rows, lambda: not desk.rows())
        look(console, desk, "delisted")
    for bot in bots:
        ended = {one["orderId"] for one in bot.customer.orders(SYMBOL) if one["status"] in ("FILLED", "EXPIRED")}
        assert len(bot.placed) > 5 and bot.placed <= ended
    assert [(one["type"], one.get("expiryReason")) for one in ada.orders(SYMBOL)] == [
        ("LIMIT_MAKER", None), ("LIMIT_MAKER", "EXCHANGE_CANCELED")]
    cluster.check_hashes()
    console.close()
    assert not desk.complaints, desk.complaints
