"""Markets that open with an auction, change their rules and are delisted, on three nodes.

Not here: the auction's arithmetic (Tests/EngineTests), the site and the console (Tests/Web/test_markets_page.py).
"""

import time
from decimal import Decimal

import pytest
from browser import customer
from castle import BUILD, until
from fix import FIXCluster, Key, Session
from mail_server import Mailbox
from market import Market, progress, rejection
from people import Clock, type_in
from raw_socket import RawSocket
from test_exctl import USAGE, ok, refused
from test_fee_tiers import follow
from test_mail import flags


@pytest.fixture(scope="module")
def mailbox():
    with Mailbox() as running:
        yield running


@pytest.fixture(scope="module")
def cluster(mailbox):
    cluster = FIXCluster(extra=flags(mailbox.port))
    cluster.clock = Clock(cluster)
    with cluster.environment(cluster.clock.variables), cluster:
        yield cluster
        cluster.check_hashes()


def later(cluster, seconds):
    return time.strftime("%Y-%m-%d %H:%M", time.gmtime(cluster.clock.time() + seconds))


class Listing(Market):
    """A market that exctl has listed, whose customers follow the moved clock."""

    def __init__(self, cluster, coin, *options):
        self.options = options
        super().__init__(cluster, coin)
        follow(cluster.clock, self.buyer, self.seller)

    def list(self, _):
        ok(self.cluster, "asset", "add", self.coin)
        return ok(
            self.cluster, "symbol", "add", self.name, "--base", self.coin, "--quote", "USDT", "--tick-size", "1",
            "--step-size", "1", "--maker-fee", "0", "--taker-fee", "0", *self.options)

    def ctl(self, verb, *arguments):
        result = ok(self.cluster, "symbol", verb, self.name, *arguments)
        self.cluster.wait_shown()
        return result


def last_message(stream):
    """Reads an auction stream until the call is over."""
    return until(30, "the call does not end", lambda: not (event := stream.answer())["running"] and event, pause=0)


def test_an_opening_auction_survives_the_leader(cluster):
    market = Listing(cluster, "AAA", "--auction", "10m", "--at", later(cluster, 3600))
    assert (market.listed["status"], market.info()["auction"]["running"]) == ("HALT", False)
    assert rejection(market.buy, 1, 100).code == -1013
    leader = cluster.leader()
    node = (leader + 1) % 3
    with (Session(Key(cluster, market.buyer.name), node=node, market=True).log_on() as fix,
          RawSocket(cluster.client_ports[node], "/ws/aaausdt@auction") as stream):
        fix.ask("V", f"262=t|263=1|146=1|55={market.name}|267=1|269=2").has("35=f|326=2")
        cluster.clock.move(3600)
        fix.read().has("35=f|326=21|58=AUCTION")
        assert stream.answer()["price"] is None
        for (bid, ask) in (((3, 102), (2, 98)), ((4, 101), (4, 100)), ((5, 99), (6, 102))):
            assert market.buy(*bid)["status"] == market.sell(*ask)["status"] == "NEW"
        assert rejection(market.buy, 1, 100, timeInForce="IOC").code == -2010
        assert (market.info()["status"], market.public("depth")["bids"]) == ("BREAK", [])
        assert "symbol auction" in refused(cluster, "symbol", "resume", market.name)
        cluster.kill(leader)
        shown = until(30, "no indication", lambda: float((event := stream.answer())["volume"]) == 6 and event)
        assert (float(shown["price"]), float(shown["surplus"]), shown["reason"]) == (101, 1, "OPENING")
        assert 500_000 < shown["remainingTime"] <= 600_000
    cluster.serve(leader)
    # The jump counts as an outage, after which traders get 30 seconds to cancel.
    ends = market.info()["auction"]["endTime"]
    cluster.clock.move(610)
    until(30, market.info, lambda: market.info()["auction"]["endTime"] > ends + 30_000)
    assert market.trades() == []
    market.cluster.clock.finish_call(market.name, 200)
    assert market.trades() == [(2, 101), (1, 101), (3, 101)] and "auction" not in market.info()
    assert [float(one) for one in market.buyer.balances()["USDT"]] == [10**7 - 606 - 596, 596]
    assert float(market.public("referencePrice")["referencePrice"]) == 101


def test_market_makers_take_part_in_a_call_and_the_stream_reports_its_end(cluster):
    market = Listing(cluster, "BBB")
    market.trade(100)
    with RawSocket(cluster.client_ports[(cluster.leader() + 1) % 3], "/ws/bbbusdt@auction") as stream:
        market.ctl("auction", "--duration", "20s")
        market.sell(2, 100)
        crossing = market.buy(1, 101, kind="LIMIT_MAKER")
        replacement = market.replacement(crossing, "BUY", "LIMIT_MAKER", quantity=3, price=100)
        result = market.buyer.send("POST", "/api/v3/order/cancelReplace", replacement)
        assert (result["cancelResponse"]["status"], result["newOrderResponse"]["status"]) == ("CANCELED", "NEW")
        replacement = market.replacement(result["newOrderResponse"], "BUY", "MARKET")
        assert rejection(market.buyer.send, "POST", "/api/v3/order/cancelReplace", replacement).code == -2010
        running = until(30, "no indication", lambda: float((event := stream.answer())["volume"]) == 2 and event)
        assert (running["running"], running["status"]) == (True, "BREAK")
        cluster.clock.finish_call(market.name, 200)
        last = last_message(stream)
    assert (last["status"], last["price"], float(last["volume"]), last["remainingTime"]) == ("TRADING", None, 0, 0)
    assert last["startTime"] == running["startTime"] and running["endTime"] <= last["endTime"] <= last["E"]
    # The post-only order is the later one, and still the maker.
    assert market.trades()[1:] == [(2, 100)] and market.buyer.trades(market.name)[-1]["isMaker"]
    assert market.depth("bids") == [(1, 100)]


@pytest.mark.parametrize(("coin", "command", "status"), [
    ("HHH", ["halt"], "HALT"), ("III", ["delist", "--now"], "BREAK")])
def test_the_stream_reports_a_cancelled_call(cluster, coin, command, status):
    market = Listing(cluster, coin, "--auction", "1h")
    with RawSocket(cluster.client_ports[0], f"/ws/{market.name.lower()}@auction") as stream:
        market.trade(100)
        running = stream.answer()
        market.ctl(*command)
        last = last_message(stream)
    assert (last["status"], last["price"], float(last["volume"])) == (status, None, 0)
    assert last["endTime"] < running["endTime"] and market.trades() == []


def test_triggered_stops_join_a_call_and_survive_the_leader(cluster):
    market = Listing(cluster, "STP")
    market.trade(98)
    stops = [market.stop(1, 97) for _ in range(3)]
    market.trade(97)
    market.ctl("auction", "--duration", "10s")
    for price in (94, 60):
        market.buy(1, price)
    late, leader = market.stop(1, 50), cluster.leader()
    cluster.kill(leader)
    cluster.serve(leader)
    cluster.clock.finish_call(market.name, 200)
    assert market.trades()[2:] == [(1, 94)] and float(market.public("referencePrice")["referencePrice"]) == 94
    assert [progress(market.sale(stop)) for stop in (*stops, late)] == [
        ("FILLED", 88, 1), ("NEW", 88, 0), ("NEW", 88, 0), ("NEW", 0, 0)]
    assert market.depth("asks") == []
    cluster.admin("POST", "/admin/v1/orders/cancel", {"account": market.seller.name, "symbol": market.name})
    for ended in map(market.sale, (*stops[1:], late)):
        assert (ended["status"], ended["expiryReason"]) == ("CANCELED", "OPERATOR_CANCELED")


def test_open_orders_execute_after_the_rules_change(cluster):
    market = Listing(cluster, "CCC")
    market.trade(100)
    stop = market.sell(1, 90, kind="STOP_LOSS_LIMIT", stopPrice=90, timeInForce="GTC")
    market.buy(20, 90)
    change = ["minNotional=500", "tickSize=0.25", "stepSize=0.5"]
    assert market.ctl("filters", *change, "--dry-run") == {"name": market.name, "openOrders": 2, "outside": 1}
    environment = {
        "CASTLE_ADMIN_URLS": f"http://127.0.0.1:{cluster.admin_ports[0]}",
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}
    command = f"{BUILD / 'exctl'} symbol filters {market.name} minNotional=500"
    code, shown = type_in(command, environment, cluster.folder, {"to continue": lambda _: "no"})
    assert code == 1 and "1 of 2 open orders" in shown and float(market.ctl("show")["minNotional"]) == 0
    for options in ([], ["--dry-run"]):
        assert "must divide 1" in refused(cluster, "symbol", "filters", market.name, "tickSize=0.3", *options)
    market.ctl("filters", *change)
    assert rejection(market.sell, 1, 90).msg == "Filter failure: NOTIONAL"
    market.buy("6.5", "90.25")
    market.sell(7, 90)
    market.wait_triggered(stop)
    assert market.trades()[1:] == [(6.5, 90.25), (0.5, 90), (1, 90)]
    assert market.sale(stop)["status"] == "FILLED"


def test_orders_that_outlast_a_break_keep_their_price_protection(cluster):
    market = Listing(cluster, "GGG")
    market.ctl("filters", "percentPrice=1.2:0.8")
    market.trade(100)
    market.seller.order(market.name, "SELL", "STOP_LOSS", quantity=50, stopPrice=90)
    for status in ("BREAK", "TRADING"):
        market.ctl("status", status)
    assert rejection(market.buy, 50, 1).msg == "Filter failure: PERCENT_PRICE"


def test_a_delisting_is_announced_and_happens_on_time(cluster, mailbox):
    market = Listing(cluster, "DDD")
    holder = customer(cluster, "holder@example.com", market.seller.name)
    market.trade(100)
    market.sell(1, 120)
    market.sell(1, 90, kind="STOP_LOSS_LIMIT", stopPrice=90, timeInForce="GTC")
    assert "in the past" in refused(cluster, "symbol", "delist", market.name, "--at", later(cluster, -120))
    refused(cluster, "symbol", "delist", market.name, code=USAGE)
    market.ctl("delist", "--at", later(cluster, 86_400))
    assert len(mailbox.to("holder@example.com", "DDDUSDT will be delisted")) == 1
    for field in ("at", "cancel"):
        error = rejection(cluster.admin, "POST", f"/admin/v1/symbols/{market.name}/delist", {field: None})
        assert "must not be null" in error.msg and market.info()["status"] == "TRADING"
    assert market.ctl("delist", "--cancel")["delistsAt"] is None
    mailbox.to("holder@example.com", "delisting of DDDUSDT is cancelled")
    assert cluster.public("/sapi/v1/spot/delist-schedule") == []
    at = market.ctl("delist", "--at", later(cluster, 600))["delistsAt"] // 1000
    assert cluster.public("/sapi/v1/spot/delist-schedule") == [{"delistTime": at, "symbols": [market.name]}]
    assert float(holder.send("GET", "wallet")["total"]) == 10_000

    leader = cluster.leader()
    cluster.kill(leader)
    cluster.clock.move(610)
    market.wait_status("BREAK")
    cluster.serve(leader)
    cluster.wait_shown()
    ended = [(one["status"], one["expiryReason"]) for one in market.seller.orders(market.name)[1:]]
    assert ended == [("EXPIRED", "EXCHANGE_CANCELED")] * 2
    assert float(market.seller.balances()["DDD"][0]) == 99 and float(holder.send("GET", "wallet")["total"]) == 100
    assert float(market.public("ticker/price")["price"]) == float(market.public("avgPrice")["price"]) == 0
    assert market.name not in str(cluster.public("/castle/v1/rates"))
    assert cluster.public("/sapi/v1/spot/delist-schedule") == []


def test_an_immediate_delisting_returns_when_all_orders_have_expired(cluster):
    market = Listing(cluster, "EEE", "--max-open-orders", "0")
    order = {"side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "5"}
    for number in range(60):
        market.buyer.batch(market.name, [{**order, "newClientOrderId": f"{number}-{item}"} for item in range(20)])
    assert market.ctl("delist", "--now")["cancelled"] == 1200
    assert float(market.buyer.balances()["USDT"][1]) == 0
    assert float(market.ctl("filters", "tickSize=7")["tickSize"]) == 7


def test_volumes_beyond_64_bits_are_exact(cluster):
    market = Listing(cluster, "FFF", "--max-price", "0")
    whale = cluster.customer("whale", USDT=10**10, FFF=1)
    follow(cluster.clock, whale)
    for side in ("BUY", "SELL") * 10:
        whale.order(market.name, side, quantity=1, price=10**10, selfTradePreventionMode="NONE")
    ticker = market.public("ticker/24hr")
    assert (Decimal(ticker["quoteVolume"]), Decimal(ticker["weightedAvgPrice"])) == (10**11, 10**10)
    candles = cluster.public(f"/api/v3/klines?symbol={market.name}&interval=1M")
    assert sum(Decimal(candle[7]) for candle in candles) == 10**11
    assert "92233720" not in str(market.info())
