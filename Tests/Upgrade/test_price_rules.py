"""Markets keep the last release's price rules until the behaviour version is raised, and are then converted."""

from last_release import old_cluster, old_exctl
from market import Market, progress, rejection
from rolling import MINIMUM, NEWEST
from test_exctl import ok, refused
from test_fee_tiers import follow

BEYOND_LIMIT = "EXECUTION_RULE_PRICE_RANGE_EXCEEDED"
BANDS = {"RESTING": "5%", "HALTED": "5%", "LATE": "5%", "NARROW": "2%", "WIDE": "40%", "PLAIN": None, "OWN": None}


def listed(cluster, coin, band=None):
    """Returns a market that has traded at 100. With a band, the last release protects it."""
    market = Market(cluster, coin)
    if band:
        for words in ("filters", market.name, f"volatilityBand={band}"), ("protect", market.name, "--price", "100"):
            code, said = old_exctl(cluster, "symbol", *words)
            assert code == 0, said
    market.trade(100)
    return market


def crash(market):
    """Three stops at 97 trigger, and start a halt because the next bid lies outside a band of 5 %."""
    for price in (96, 94, 60):
        market.buy(1, price)
    stops = [market.stop(1, 97) for _ in range(3)]
    market.sell(1, None, kind="MARKET")
    assert market.info()["auction"]["reason"] == "VOLATILITY"
    return stops


def open_orders(markets):
    return [owner.get("/api/v3/openOrders") for market in markets for owner in (market.buyer, market.seller)]


def check_old_rules(cluster, narrow, plain):
    narrow.buy(1, 97)
    assert narrow.sell(1, None, kind="MARKET")["expiryReason"] == BEYOND_LIMIT
    plain.buy(1, 50)
    sale = plain.sell(1, None, kind="MARKET")
    assert (sale["status"], sale["selfTradePreventionMode"]) == ("FILLED", "NONE")
    plain.trade(100)
    for market in (narrow, plain):
        assert "slippageLimit" not in market.info()
        assert "exctl settings behaviour" in refused(cluster, "symbol", "filters", market.name, "slippageLimit=10%")
    # A change of another filter must keep the band, which this release does not show.
    ok(cluster, "symbol", "filters", narrow.name, "minNotional=1")
    assert narrow.sell(1, None, kind="MARKET")["expiryReason"] == BEYOND_LIMIT


def check_new_rules(narrow, plain):
    assert progress(narrow.sell(1, None, kind="MARKET")) == ("FILLED", 0, 1)
    assert progress(narrow.sell(1, 80)) == ("FILLED", 80, 1) and "auction" not in narrow.info()
    plain.buy(1, 50)
    assert plain.sell(1, None, kind="MARKET")["expiryReason"] == BEYOND_LIMIT
    assert rejection(narrow.admin, "protect", price="100").status == 404


def test_markets_change_their_rules_with_the_behaviour_version():
    with old_cluster(MINIMUM) as fleet:
        cluster, clock = fleet.cluster, fleet.clock
        resting, halted, late, narrow, _, plain, own = markets = [listed(cluster, *pair) for pair in BANDS.items()]
        follow(clock, *(owner for market in markets for owner in (market.buyer, market.seller)))
        own.admin("self-trade", allowed=["NONE", "EXPIRE_TAKER"], standard="NONE")
        rested = crash(resting)[1:]
        clock.move(130)
        clock.finish_call(resting.name, 200)
        assert resting.depth("asks") == [(2, 87.3)]
        narrow.buy(1, 80)
        waiting = plain.stop(1, 40)
        joined = crash(halted)

        fleet.upgrade()
        assert fleet.versions() == [MINIMUM] * 3
        check_old_rules(cluster, narrow, plain)
        crash(late)
        before, calls = open_orders(markets), [market.info()["auction"] for market in (halted, late)]

        ok(cluster, "settings", "behaviour", str(NEWEST))
        fleet.wait_version(NEWEST)
        for node in range(3):
            fleet.restart(node)
        assert open_orders(markets) == before
        assert [market.info()["auction"]["startTime"] for market in (halted, late)] == [
            call["startTime"] for call in calls]
        assert [float(market.info()["slippageLimit"]) for market in markets] == [0.1, 0.1, 0.1, 0.04, 0.5, 0.1, 0.1]
        modes = [market.info()["defaultSelfTradePreventionMode"] for market in markets]
        assert modes == ["EXPIRE_MAKER"] * 6 + ["NONE"]
        check_new_rules(narrow, plain)
        assert progress(plain.sale(waiting)) == ("NEW", 0, 0)

        clock.move(130)
        for market in (halted, late):
            clock.finish_call(market.name, 200)
            assert market.trades()[1:] == [(1, 96), (1, 94)] and market.info()["status"] == "TRADING"
        for market, stops in ((resting, rested), (halted, joined[1:])):
            assert [progress(market.sale(stop)) for stop in stops] == [("NEW", 87.3, 0)] * 2
            market.buy(2, 90)
            assert [market.sale(stop)["status"] for stop in stops] == ["FILLED"] * 2
        cluster.check_hashes()
