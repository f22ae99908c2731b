"""Market and stop orders keep within the slippage limit through every API, and an operator sets that limit.

Not here: the guarantees under random trading (Tests/EngineTests), cancels during a cascade (test_early_cancels).
"""

import json
import time
from decimal import Decimal

import pytest

import crowd
from browser import customer
from castle import Cluster, until
from fix import FIXCluster, Key, Session
from mail_server import Mailbox, flags
from market import Market, holding, progress, rejection
from people import Clock
from raw_socket import RawSocket, signed
from test_exctl import exctl, ok, refused
from test_fee_tiers import follow

BEYOND_LIMIT, FIX_BEYOND_LIMIT = "EXECUTION_RULE_PRICE_RANGE_EXCEEDED", 8
SALE = {"side": "SELL", "type": "MARKET", "quantity": "1"}


@pytest.fixture(scope="module")
def cluster():
    with FIXCluster(extra=crowd.FLAGS) as running:
        yield running
        running.check_hashes()


def market_sales(market):
    """Sends a market order to sell through each JSON API, and returns the responses by API."""
    seller, on = market.seller, {"symbol": market.name, "newOrderRespType": "FULL"}
    found = {
        "REST": seller.send("POST", "/api/v3/order", on | SALE),
        "quoteOrderQty": seller.send("POST", "/api/v3/order", on | SALE | {"quantity": None, "quoteOrderQty": "0.01"}),
        "batch": seller.send("POST", "/castle/v1/batchOrders", market.mass_quote(SALE))["orders"][0]}
    with RawSocket(market.cluster.client_ports[1]) as socket:
        socket.ask("order.place", **signed(seller, **on, **SALE))
        found["WebSocket"] = socket.answer()["result"]
    replacement = market.replacement(market.sell(1, 200), "SELL", "MARKET")
    found["cancel-replace"] = seller.send("POST", "/api/v3/order/cancelReplace", replacement)["newOrderResponse"]
    return found


@pytest.mark.parametrize("coin", ["TRADED", "UNTRADED", "TWOSIDED"])
def test_a_market_order_into_a_lone_low_bid_expires_through_each_api(cluster, coin):
    market = Market(cluster, coin)
    if coin == "TRADED":
        market.trade(100)
    if coin == "TWOSIDED":
        market.customer("maker", **{coin: 1}).order(market.name, "SELL", quantity=1, price=100)
    market.buy(50, "0.01")
    for api, order in market_sales(market).items():
        assert (progress(order), order["expiryReason"]) == (("EXPIRED", 0, 0), BEYOND_LIMIT), api
    with Session(Key(cluster, market.seller.name), node=2).log_on() as fix:
        for name, size in (("quantity", "38=1"), ("amount", "152=0.01")):
            fix.send("D", f"11={name}|55={market.name}|54=2|40=1|{size}")
            assert float(fix.settle()[-1].has(f"11={name}|150=C|25056={FIX_BEYOND_LIMIT}")[14]) == 0
    assert market.depth("bids") == [(50, 0.01)]
    assert progress(market.sell(1, "0.01")) == ("FILLED", 0.01, 1), "a limit order trades at any price"


@pytest.mark.parametrize(("side", "prices"), [("SELL", (95, 90, "89.99")), ("BUY", (105, 110, "110.01"))])
def test_a_market_order_fills_up_to_the_limit(cluster, side, prices):
    market = Market(cluster, f"EDGE{side}")
    market.trade(100)
    rest, take = (market.buy, market.sell) if side == "SELL" else (market.sell, market.buy)
    for price in prices:
        rest(1, price)
    order = take(3, None, kind="MARKET")
    assert [float(fill["price"]) for fill in order["fills"]] == list(prices[:2])
    assert (order["status"], order["expiryReason"]) == ("EXPIRED", BEYOND_LIMIT)


@pytest.mark.parametrize("coin", ["ALONE", "PAIR"])
def test_a_staged_trade_does_not_sell_a_stop_at_any_price(cluster, coin):
    market = Market(cluster, coin)
    market.trade(76)
    stop = market.stop(99, 75)
    stager = market.buyer if coin == "ALONE" else market.customer("accomplice", **{coin: 1})
    staged = {"symbol": market.name, "side": "SELL", "quantity": "0.001", "price": "0.01"}
    if coin == "ALONE":
        market.buy(100, "0.01")
        prevented = stager.order(**staged, timeInForce="IOC")
        assert (prevented["selfTradePreventionMode"], prevented["fills"]) == ("EXPIRE_MAKER", [])
        assert not market.sale(stop)["isWorking"]
    market.buy(100, "0.01")
    assert stager.order(**staged, selfTradePreventionMode="NONE")["status"] == "FILLED"
    assert progress(market.wait_triggered(stop)) == ("NEW", 67.5, 0)
    market.buy(99, "67.49")
    assert holding(market.seller, coin) == 99


def test_a_sweep_that_the_maker_answers_triggers_no_distant_stop(cluster):
    answered, abandoned = markets = Market(cluster, "ANSWERED"), Market(cluster, "ABANDONED")
    stops, orders = {}, []
    for market in markets:
        market.trade(100)
        for price in (99, 1):
            market.buy(1, price)
        stops[market] = [market.stop(1, price) for price in (99, 95, 80, 2)]
        orders.append((market.customer("sweeper", **{market.coin: 2}), market.coin, crowd.limit("SELL", 1, quantity=2)))
    # One write carries the sweeps and the answer, so that a slow client cannot make the answer late.
    quote = {"side": "BUY", "type": "LIMIT_MAKER", "price": "99.95", "quantity": 10}
    crowd.place_all(cluster, [*orders, (answered.buyer, answered.coin, quote)])
    # The same stop on the other market shows when the mark would have arrived.
    abandoned.wait_triggered(stops[abandoned][1])
    assert [answered.sale(stop)["isWorking"] for stop in stops[answered]] == [True, False, False, False]
    assert answered.trades() == [(1, 100), (1, 99), (1, 1), (1, 99.95)]


def test_a_lasting_gap_triggers_a_stop_across_a_failover_and_the_stop_waits_outside_the_book():
    with Mailbox() as mailbox:
        cluster = Cluster(extra=flags(mailbox.port) + crowd.FLAGS)
        clock = Clock(cluster)
        with cluster.environment(clock.variables), cluster:
            market = Market(cluster, "GAP")
            customer(cluster, "owner@example.com", market.seller.name)
            market.trade(100)
            stop, leader = market.stop(2, 90), cluster.leader()
            market.buy(1, 50)
            gap = market.sell(1, 50)["transactTime"]
            cluster.kill(leader)
            killed = time.time() * 1000
            cluster.leader()
            triggered = market.wait_triggered(stop)
            # The mark takes six steps of 2 % to reach 90, and the first one at once.
            assert triggered["workingTime"] >= max(gap + 5000, killed)
            assert (triggered["type"], progress(triggered)) == ("STOP_LOSS", ("NEW", 81, 0))
            assert market.depth("asks") == [] and float(market.public("ticker/bookTicker")["askQty"]) == 0

            cluster.serve(leader)
            clock.move(10)
            follow(clock, market.buyer, market.seller)
            [text] = mailbox.to("owner@example.com", "not filled as placed", seconds=30)
            assert "could not fill completely at 81 USDT" in text, text
            for price in ("80.99", 85, 82):
                market.buy(1, price, kind="LIMIT_MAKER")
            assert market.trades()[2:] == [(1, 85), (1, 82)] and market.depth("bids") == [(1, 80.99)]
            assert [trade["isMaker"] for trade in market.buyer.trades(market.name)[2:]] == [True, True]
            assert market.sale(stop)["status"] == "FILLED"
            cluster.check_hashes()


def test_small_fills_neither_avoid_commission_nor_gain_from_rounding(cluster):
    def amounts(owner):
        return [(float(one["quoteQty"]), float(one["commission"])) for one in owner.trades(market.name)]

    cluster.admin("POST", "/admin/v1/assets", {"name": "EUR", "scale": 2})
    market = Market(cluster, "CENT", quote="EUR", makerFee="0.001", takerFee="0.001")
    # Each fill is worth 4.005 EUR.
    market.sell("0.3", "40.05")
    for _ in range(3):
        market.buy("0.1", "40.05")
    assert amounts(market.seller) == [(4.01, 0.01), (4.01, 0), (4.01, 0.01)]
    for _ in range(3):
        market.buy("0.1", "40.05")
    market.sell("0.3", "40.05")
    assert amounts(market.seller)[3:] == [(4, 0.01), (4, 0), (4, 0.01)]
    assert holding(market.seller, "EUR") == Decimal("23.99")
    assert market.buyer.balances()["EUR"] == (f"{10**7 - Decimal('24.03'):.8f}", "0.00000000")


def test_a_fill_that_brings_nothing_leaves_the_reference_price_alone(cluster):
    cluster.admin("POST", "/admin/v1/assets", {"name": "CHF", "scale": 2})
    market = Market(cluster, "DUST", quote="CHF", stepSize="0.00001", minNotional="5")
    market.buy(1, 100)
    market.sell(1, "100.1")
    assert float(market.sell("0.00009", None, kind="MARKET")["cummulativeQuoteQty"]) == 0
    assert market.stop(1, 95)["orderId"]
    cluster.wait_shown()
    for path, field in ("avgPrice", "price"), ("ticker/24hr", "weightedAvgPrice"):
        assert float(cluster.public(f"/api/v3/{path}?symbol={market.name}")[field]) == 100


def test_an_operator_sets_the_slippage_limit(cluster):
    def shown():
        row = next(line for line in exctl(cluster, "symbol", "list")[1].splitlines() if market.name in line)
        limits = row.split()[-1], ok(cluster, "symbol", "show", market.name)["slippageLimit"]
        return {float(limit) for limit in (*limits, market.info()["slippageLimit"])}

    assert float(Market(cluster, "USUAL").listed["slippageLimit"]) == 0.1
    market = Market(cluster, "STABLE", slippageLimit="0.2")
    assert shown() == {0.2}
    for text, limit in (("50%", 0.5), ("0.001", 0.001)):
        ok(cluster, "symbol", "filters", market.name, f"slippageLimit={text}")
        assert shown() == {limit}
    market.admin("filters", slippageLimit="0.005")
    market.admin("filters", minNotional="1")
    for text in ("0", "0.09%", "50.01%", "10"):
        assert "from 0.001 to 0.5" in refused(cluster, "symbol", "filters", market.name, f"slippageLimit={text}")
    for value in ("0", "0.5001", "0.00105", "-0.1", "ten"):
        error = rejection(market.admin, "filters", slippageLimit=value)
        assert error.status == 400 and "slippageLimit" in error.msg, value
    assert shown() == {0.005}

    market.trade(100)
    for price in ("99.5", "99.49"):
        market.buy(1, price)
    assert progress(market.sell(2, None, kind="MARKET")) == ("EXPIRED", 0, 1)


def test_a_genesis_sets_the_slippage_limit(tmp_path):
    def write(limit):
        pair = {"quote": "USDT", "tickSize": "0.0001", "stepSize": "0.01"}
        genesis.write_text(json.dumps({
            "clusterId": "limits", "assets": [{"name": name} for name in ("BTC", "USDC", "USDT")],
            "symbols": [{"base": "BTC", **pair}, {"base": "USDC", "slippageLimit": limit, **pair}]}))

    genesis = tmp_path / "genesis.json"
    write("0.005")
    with Cluster(genesis=genesis) as cluster:
        cluster.wait_shown()
        assert [
            (one["symbol"], float(one["slippageLimit"]), one["defaultSelfTradePreventionMode"])
            for one in cluster.public("/api/v3/exchangeInfo")["symbols"]
        ] == [("BTCUSDT", 0.1, "EXPIRE_MAKER"), ("USDCUSDT", 0.005, "EXPIRE_MAKER")]
        write("5")
        assert "symbols[1].slippageLimit must be a fraction from 0.001" in refused(cluster, "genesis", str(genesis))


def test_an_empty_side_is_reported(cluster):
    def wait_empty(*wanted):
        def found():
            metrics, name = cluster.metrics(0), f'castle_market_side_empty{{symbol="{market.name}",side="%s"}}'
            return tuple(side for side in ("bid", "ask") if metrics.get(name % side) == 1)

        until(30, found, lambda: found() == wanted, pause=0.3)

    market = Market(cluster, "EMPTY")
    market.buy(1, 85)
    wait_empty("ask")
    market.sell(2, 85)
    wait_empty("bid")
