"""While the exchange is out of reach, the pages say so, state no facts that they do not have, and stay quiet."""

import contextlib
import re
import time

import pytest
from browser import PASSWORD, customer
from castle import Cluster, until
from console import Console
from desk import Desk, Venue
from line import Line, frozen
from money import open_money
from playwright.sync_api import expect

# Seconds. Longer than the page repeats an order.
OUTAGE = 45
# An idle page may open its two sockets about 17 times each in that time, and poll a few things.
REQUESTS_MAX = 70


@pytest.fixture(scope="module")
def venue():
    with contextlib.closing(Line()) as line, Cluster() as cluster:
        made = Venue(cluster, line.port)
        made.line = line
        open_money(cluster)
        yield made


@pytest.fixture
def follower(venue):
    """The node behind the line."""
    venue.cluster.wait_ready()
    node = (venue.cluster.leader() + 1) % 3
    venue.line.route(venue.cluster, venue.cluster.client_ports, [node])
    return node


@pytest.fixture
def desk(context, venue, follower, request):
    """The trade page of a customer who has logged in with a password."""
    name = f"{request.node.name[5:25]}@example.com"
    reader = customer(venue.cluster, name)
    account = reader.send("GET", "me")["accountName"]
    venue.change("deposits", {"account": account, "asset": "USDT", "amount": "1000", "id": name})
    one = Desk(context.new_page(), venue.url).open()
    one.reader = reader
    one.page.locator(".header-account").click()
    one.page.get_by_label("Username or email").fill(name)
    one.page.get_by_label("Password", exact=True).fill(PASSWORD)
    one.answer()
    expect(one.page.locator(".orders-none")).to_have_text("No open orders.")
    one.live()
    yield one
    assert not one.complaints, one.complaints


def without_quorum(venue, follower):
    return frozen(venue.cluster, [node for node in range(3) if node != follower])


def test_an_idle_page_is_not_live_and_stays_quiet(desk, venue, follower):
    page = desk.page
    with without_quorum(venue, follower):
        end = time.monotonic() + OUTAGE
        venue.line.requests.clear()
        expect(page.locator(".ticket-go")).to_be_disabled(timeout=15_000)
        expect(page.locator(".ladder.old")).to_be_visible()
        expect(page.locator(".orders-none")).to_have_text("Reconnecting")
        while time.monotonic() < end:
            assert desk.text(".header-link") != "Live"
            page.wait_for_timeout(500)
        sent = list(venue.line.requests)
    assert len(sent) <= REQUESTS_MAX and not {418, 429} & set(venue.line.statuses), sent
    desk.live()
    expect(page.locator(".orders-none")).to_have_text("No open orders.")
    expect(page.locator(".ticket-go")).to_be_enabled()


def test_an_unknown_order_is_followed_up_and_a_failed_logout_is_reported(desk, venue, follower):
    desk.field("Price", "40000")
    desk.field("Amount", "0.001")
    other = Desk(desk.page.context.new_page(), venue.url).open()
    expect(other.page.locator(".header-account")).to_have_text("Log out")
    venue.line.spoil("POST /api/v3/order?", "lost quorum", seconds=OUTAGE)
    desk.page.locator(".ticket-go").click()
    until(30, "no order", lambda: (desk.rows(), venue.line.hits)[1])
    # The request never arrives, so the session survives.
    other.page.route("**/logout", lambda route: route.abort())
    other.page.locator(".header-account").click()
    until(60, desk.notes, lambda: any("Order status unknown" in one for one in desk.notes()))
    other.told("Logout not confirmed")
    venue.line.heal()
    [verdict] = until(60, desk.notes, lambda: [one for one in desk.notes() if "Your order was" in one])
    assert len(desk.reader.send("GET", "/api/v3/openOrders")) == ("was placed" in verdict), verdict
    expect(desk.page.locator(".orders .sent")).to_have_count(0)


def test_what_has_not_loaded_is_not_shown_as_empty_and_loads_later(desk):
    page, blocked = desk.page, re.compile(r"/(openOrders|networks|transfers|keys)\b(?!\.js)")
    page.route(blocked, lambda route: route.fulfill(status=404, json={}))
    page.reload()
    expect(page.locator(".header-account")).to_have_text("Log out")
    expect(page.locator(".orders-none")).to_have_text("Loading")
    assert desk.text(".header-link") != "Live"
    for address, place in (("settings/keys", ".settings"), ("orders", ".history"), ("wallet", ".wallet")):
        page.evaluate(f"location.hash = '{address}'")
        expect(page.locator(place)).to_contain_text("Loading")
        assert not re.search(r"\bNo |no funds|Max", page.locator(place).inner_text())
    page.unroute(blocked)
    expect(page.locator(".transfer").get_by_label("Amount")).to_be_visible(timeout=60_000)
    expect(page.locator(".movements")).to_contain_text("+1,000 USDT", timeout=60_000)


def test_a_page_that_cannot_read_its_session_does_not_call_it_ended(desk):
    page, seen = desk.page, []
    page.route("**/castle/v1/me", lambda route: (seen.append(1), route.fulfill(status=429, json={"code": "wait"})))
    page.reload()
    until(30, "nobody asks again", lambda: (desk.rows(), len(seen) > 1)[1])
    page.unroute_all(behavior="wait")
    expect(page.locator(".header-account")).to_have_text("Log out")
    expect(page.locator(".banner")).to_be_hidden()


def test_the_console_is_not_live_without_a_leader(browser, venue, follower):
    console = Console(browser, venue.cluster, follower).with_token(venue.cluster.token)
    status = console.page.locator(".top [role=status]")
    expect(status).to_have_text("Live")
    with without_quorum(venue, follower):
        expect(status).to_have_text("No leader")
    expect(status).to_have_text("Live")
    console.close()
