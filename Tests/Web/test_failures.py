"""Nodes die and freeze under a page: each order is placed once, and nobody reads of an error."""

import os
import signal

from castle import until
from desk import Customer, Desk, Venue
from playwright.sync_api import BrowserContext, Request, Route

# Ten of each with `make test-web`.
ROUNDS = int(os.environ.get("CASTLE_WEB_ROUNDS", "2"))


def placed_once(desk: Desk, customer: Customer, prices: list[int], node: int) -> None:
    """Each of these orders is in the table and on the exchange once; the page said nothing bad."""
    def is_shown() -> bool:
        rows = desk.page.locator(".orders tbody tr:visible:not(.sent)").all_inner_texts()
        return all(sum(f"{price:,}.00" in row for row in rows) == 1 for price in prices)

    until(60, lambda: (desk.rows(), desk.notes()), is_shown)
    desk.placed(len(prices))
    orders = customer.orders("BTCUSDT", node)
    assert sorted(float(order["price"]) for order in orders) == sorted(prices)
    assert not desk.notes("bad")


def test_the_node_of_the_page_is_killed_with_an_order_in_the_middle(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    prices = []
    for turn in range(ROUNDS):
        desk.live()
        node = venue.holder()
        prices.append(40_000 + turn)
        desk.field("Price", str(prices[-1]))
        desk.field("Amount", "0.001")
        # In turn the node is dead when the order leaves, and dies with whatever has reached it.
        venue.cluster.processes[node].send_signal(signal.SIGSTOP if turn % 2 else signal.SIGKILL)
        desk.page.locator(".ticket-go").click()
        venue.cluster.processes[node].kill()
        other = (node + 1) % 3
        placed_once(desk, customer, prices, other)
        desk.live()
        # The market goes on, and the page with it.
        venue.maker.order("BTCUSDT", "BUY", price=f"{59_991 + turn}", quantity="0.07", node=other)
        shown = f"{59_991 + turn:,}.00"
        until(30, "the book stands still", lambda shown=shown: shown in desk.text(".buy-side .ladder-row"))
        venue.cluster.processes[node].wait()
        venue.cluster.serve(node)
        venue.cluster.wait_level()
    depth = venue.cluster.public("/api/v3/depth?symbol=BTCUSDT&limit=100")
    assert desk.state("[state.book.id, state.book.bids.prices.length, state.book.asks.prices.length]") == [
        depth["lastUpdateId"], len(depth["bids"]), len(depth["asks"])]


def test_the_node_of_the_page_freezes_with_an_order_in_the_middle(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    prices = []
    for turn in range(ROUNDS):
        desk.live()
        node = venue.holder()
        prices.append(41_000 + turn)
        desk.field("Price", str(prices[-1]))
        desk.field("Amount", "0.001")
        venue.cluster.processes[node].send_signal(signal.SIGSTOP)
        try:
            desk.page.locator(".ticket-go").click()
            placed_once(desk, customer, prices, (node + 1) % 3)
        finally:
            venue.cluster.processes[node].send_signal(signal.SIGCONT)
        venue.cluster.wait_level()


def test_nobody_answers_and_then_all_do_again(desk: Desk, venue: Venue) -> None:
    for process in venue.cluster.processes:
        process.send_signal(signal.SIGSTOP)
    try:
        until(30, "it looks alive", lambda: desk.text(".header-link") == "No connection")
        until(30, "old prices look new", lambda: desk.page.locator(".ladder.old").count())
        until(30, "nothing is said", lambda: "Reconnecting." in desk.text(".lost"))
        assert desk.page.locator(".chart-body.old").count()
        assert desk.page.locator(".lost a").count() == 0 and desk.page.locator(".ladder-row:not(.none)").count() >= 10
    finally:
        for process in venue.cluster.processes:
            process.send_signal(signal.SIGCONT)
    desk.live()
    # Streams go on before a leader is chosen.
    venue.cluster.wait_level()


# The first request for an account's events gets the answer of a node that is not ready.
REFUSE = """() => {
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (text) {
    if (!text.includes('userDataStream')) return send.call(this, text);
    WebSocket.prototype.send = send;
    this.onmessage({ data: JSON.stringify({ id: JSON.parse(text).id, status: 503, error: { code: -1001 } }) });
  };
}"""


def test_balances_come_although_a_node_refused_the_events(desk: Desk, venue: Venue) -> None:
    desk.page.evaluate(REFUSE)
    desk.log_in(venue.customer(), "1,000,000.00")


def test_a_late_question_for_the_time_does_not_set_the_clock_ahead(context: BrowserContext, venue: Venue) -> None:
    context.add_init_script("""{
      const ask = fetch;
      let late;
      window.fetch = async (url, request) => {
        if (url === '/api/v3/time') await (late ??= new Promise((resolve) => setTimeout(resolve, 4000)));
        return ask(url, request);
      };
    }""")
    Desk(context.new_page(), venue.url).open().log_in(venue.customer())


def test_a_page_that_is_loaded_anew_finishes_the_search(desk: Desk, venue: Venue) -> None:
    customer = venue.customer()
    desk.log_in(customer)
    orders = []

    def hold(route: Route, request: Request) -> None:
        """On its way for longer than the page lives."""
        orders.append(request.url)
        route.abort()

    desk.page.route("**/api/v3/order?*", hold)
    desk.place("BUY", "43000", "0.001")
    until(30, desk.rows, lambda: any("Checking" in row for row in desk.rows()))
    # The signature is good for ten seconds, which loading a page may take.
    desk.page.reload(wait_until="commit")
    customer.send_signed("POST", "/api/v3/order", orders[0].split("?")[1])
    desk.ready().page.unroute("**/api/v3/order?*")
    desk.log_in(customer, "999,957.00")
    desk.told("Your order was placed")
    placed_once(desk, customer, [43_000], 0)
