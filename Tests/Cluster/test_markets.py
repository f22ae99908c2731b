"""Markets that open with an auction, change their rules, halt on volatility and are delisted, on three nodes.

Not here: the auction's arithmetic (Tests/EngineTests), the site and the console (Tests/Web/test_markets_page.py).
"""

import time
from decimal import Decimal

import pytest
from browser import customer
from castle import BUILD, Refused, until
from fix import FIXCluster, Key, Session
from mail_server import Mailbox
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


def rejection(call, *arguments, **options):
    with pytest.raises(Refused) as error:
        call(*arguments, **options)
    return error.value


class Market:
    """A new coin against USDT without commission, and two traders."""

    def __init__(self, cluster, coin, *options):
        self.cluster, self.name = cluster, f"{coin}USDT"
        ok(cluster, "asset", "add", coin)
        self.listed = ok(
            cluster, "symbol", "add", self.name, "--base", coin, "--quote", "USDT", "--tick-size", "1",
            "--step-size", "1", "--maker-fee", "0", "--taker-fee", "0", *options)
        self.buyer = cluster.customer(f"{coin.lower()}-buyer", USDT=1_000_000)
        self.seller = cluster.customer(f"{coin.lower()}-seller", **{coin: 100})
        follow(cluster.clock, self.buyer, self.seller)
        cluster.wait_shown()

    def buy(self, quantity, price, **more):
        return self.buyer.order(self.name, "BUY", quantity=quantity, price=price, **more)

    def sell(self, quantity, price, **more):
        return self.seller.order(self.name, "SELL", quantity=quantity, price=price, **more)

    def trade(self, price):
        self.buy(1, price)
        self.sell(1, price)

    def ctl(self, verb, *arguments):
        result = ok(self.cluster, "symbol", verb, self.name, *arguments)
        self.cluster.wait_shown()
        return result

    def public(self, path):
        return self.cluster.public(f"/api/v3/{path}?symbol={self.name}", self.cluster.alive()[0])

    def info(self):
        return self.public("exchangeInfo")["symbols"][0]

    def wait_status(self, status):
        until(30, self.info, lambda: self.info()["status"] == status, pause=0.2)

    def trades(self):
        return [(float(one["qty"]), float(one["price"])) for one in self.public("trades")]


def test_an_opening_auction_survives_the_leader(cluster):
    market = Market(cluster, "AAA", "--auction", "10m", "--at", later(cluster, 3600))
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
    assert [float(one) for one in market.buyer.balances()["USDT"]] == [1_000_000 - 606 - 596, 596]
    assert float(market.public("referencePrice")["referencePrice"]) == 101


def test_a_volatility_halt_keeps_the_price_and_survives_a_restart(cluster):
    market = Market(cluster, "BBB")
    assert "below 1" in refused(cluster, "symbol", "filters", market.name, "volatilityBand=5")
    market.ctl("filters", "volatilityBand=5%")
    market.trade(100)
    for price in (104, 105, 108):
        market.sell(1, price)
    assert float(market.buy(3, 110)["executedQty"]) == 2
    market.sell(1, 106)
    for node in range(3):
        cluster.kill(node)
    cluster.serve(0, 1, 2)
    assert market.info()["auction"]["reason"] == "VOLATILITY" and float(market.public("ticker/price")["price"]) == 105
    cluster.clock.move(130)
    market.cluster.clock.finish_call(market.name, 200)
    assert market.trades()[-1] == (1, 106)


def test_stops_join_a_halt_survive_the_leader_and_rest_at_their_limit(cluster):
    market = Market(cluster, "STP")
    market.ctl("protect", "--price", "100")
    assert market.public("referencePrice/calculation")["calculationType"] == "ANCHOR"
    for price in (96, 94, 60, 1):
        market.buy(1, price)
    for _ in range(3):
        market.seller.order(market.name, "SELL", "STOP_LOSS", quantity=1, stopPrice=97)
    market.seller.order(market.name, "SELL", "MARKET", quantity=1)
    leader = cluster.leader()
    cluster.kill(leader)
    cluster.serve(leader)
    assert (market.info()["status"], market.info()["auction"]["reason"]) == ("TRADING", "VOLATILITY")
    late = market.seller.order(market.name, "SELL", "STOP_LOSS", quantity=1, stopPrice=50)
    cluster.clock.move(130)
    market.cluster.clock.finish_call(market.name, 200)
    assert market.trades() == [(1, 96), (1, 94)] and float(market.public("referencePrice")["referencePrice"]) == 94
    orders = market.seller.send("GET", "/api/v3/openOrders", {"symbol": market.name})
    assert [(one["type"], float(one["price"]), one["isWorking"]) for one in orders] == [
        ("STOP_LOSS", 88, True), ("STOP_LOSS", 88, True), ("STOP_LOSS", 0, False)]
    cluster.admin("POST", "/admin/v1/orders/cancel", {"account": market.seller.name, "symbol": market.name})
    ended = market.seller.send("GET", "/api/v3/order", {"symbol": market.name, "orderId": late["orderId"]})
    assert (ended["status"], ended["expiryReason"]) == ("CANCELED", "OPERATOR_CANCELED")


def test_open_orders_execute_after_the_rules_change(cluster):
    market = Market(cluster, "CCC")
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
    assert market.trades()[1:] == [(6.5, 90.25), (0.5, 90), (1, 90)]
    assert market.seller.get("/api/v3/order", symbol=market.name, orderId=stop["orderId"])["status"] == "FILLED"


def test_orders_that_outlast_a_break_keep_their_price_protection(cluster):
    market = Market(cluster, "GGG")
    market.ctl("filters", "percentPrice=1.2:0.8")
    market.trade(100)
    market.seller.order(market.name, "SELL", "STOP_LOSS", quantity=50, stopPrice=90)
    for status in ("BREAK", "TRADING"):
        market.ctl("status", status)
    assert rejection(market.buy, 50, 1).msg == "Filter failure: PERCENT_PRICE"


def test_a_delisting_is_announced_and_happens_on_time(cluster, mailbox):
    market = Market(cluster, "DDD")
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
    market = Market(cluster, "EEE", "--max-open-orders", "0")
    order = {"side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "5"}
    for number in range(60):
        market.buyer.batch(market.name, [{**order, "newClientOrderId": f"{number}-{item}"} for item in range(20)])
    assert market.ctl("delist", "--now")["cancelled"] == 1200
    assert float(market.buyer.balances()["USDT"][1]) == 0
    assert float(market.ctl("filters", "tickSize=7")["tickSize"]) == 7


def test_volumes_beyond_64_bits_are_exact(cluster):
    market = Market(cluster, "FFF", "--max-price", "0")
    whale = cluster.customer("whale", USDT=10**10, FFF=1)
    follow(cluster.clock, whale)
    for side in ("BUY", "SELL") * 10:
        whale.order(market.name, side, quantity=1, price=10**10, selfTradePreventionMode="NONE")
    ticker = market.public("ticker/24hr")
    assert (Decimal(ticker["quoteVolume"]), Decimal(ticker["weightedAvgPrice"])) == (10**11, 10**10)
    candles = cluster.public(f"/api/v3/klines?symbol={market.name}&interval=1M")
    assert sum(Decimal(candle[7]) for candle in candles) == 10**11
    assert "92233720" not in str(market.info())
