"""An operator protects a market, and learns of its volatility halts and of an empty book.

Not here: the rules of a protected market (Tests/EngineTests), the admin API's errors (AdminProtectionTests).
"""

import json

import pytest
from castle import Cluster, until
from people import Clock
from test_exctl import exctl, ok, refused
from test_fee_tiers import follow


@pytest.fixture(scope="module")
def cluster():
    running = Cluster(nodes=1)
    running.clock = Clock(running)
    with running.environment(running.clock.variables), running:
        yield running


def wait_metrics(cluster, wanted):
    def found():
        return {name: cluster.metrics(0).get(f"castle_{name}") for name in wanted}

    until(30, found, lambda: found() == wanted, pause=0.3)


def test_a_new_market_is_warned_of_until_it_is_protected(cluster):
    def unprotected():
        items = json.loads(exctl(cluster, "checklist", "-o", "json")[1])["items"]
        return str([item["problem"] for item in items if item["topic"] == "protection"])

    sizes = "--tick-size", "0.01", "--step-size", "1"
    code, out, err = exctl(cluster, "symbol", "add", "ETHBTC", "--base", "ETH", "--quote", "BTC", *sizes, "-o", "json")
    assert (code, json.loads(out)["anchorPrice"]) == (0, None) and "'exctl symbol protect ETHBTC --price" in err
    assert exctl(cluster, "symbol", "add", "BTCETH", "--base", "BTC", "--quote", "ETH", *sizes, "--halted")[2] == ""
    assert "ETHBTC" in unprotected() and "BTCETH" not in unprotected()
    assert "price is missing" in refused(cluster, "symbol", "protect", "ETHBTC")
    ok(cluster, "symbol", "protect", "ETHBTC", "--price", "0.4")
    assert "ETHBTC" not in unprotected()
    row = next(line.split() for line in exctl(cluster, "symbol", "list")[1].splitlines() if "ETHBTC" in line)
    assert [float(cell) for cell in row[-2:]] == [0.05, 0.4]


def test_a_halt_and_an_empty_side_are_reported(cluster, tmp_path):
    def order(owner, side, price):
        return owner.order("BTCUSDT", side, quantity=1, price=price)

    def changes():
        file = tmp_path / "events"
        assert exctl(cluster, "events", "export", "--to", file)[0] == 0
        events = map(json.loads, file.read_text().splitlines())
        return [one for one in events if one["type"] == "symbolChanged" and one["name"] == "BTCUSDT"]

    bid, ask = (f'market_side_empty{{symbol="BTCUSDT",side="{side}"}}' for side in ("bid", "ask"))
    buyer, seller = cluster.customer("buyer", USDT=1000), cluster.customer("seller", BTC=10)
    follow(cluster.clock, buyer, seller)
    ok(cluster, "symbol", "protect", "BTCUSDT", "--price", "100")
    order(buyer, "BUY", 85)
    wait_metrics(cluster, {bid: None, ask: 1, "volatility_halts_total": 0})

    sale = order(seller, "SELL", 85)
    cluster.wait_log(0, "volatility halt on BTCUSDT has started")
    wait_metrics(cluster, {ask: None, "volatility_halts_running": 1})
    # The jump counts as an outage, which extends the call. The call ends early once nothing crosses.
    cluster.clock.move(110)
    cluster.wait_log(0, "volatility halt on BTCUSDT is extended")
    seller.cancel("BTCUSDT", orderId=sale["orderId"])
    cluster.wait_log(0, "volatility halt on BTCUSDT has ended; the status is TRADING")
    wait_metrics(cluster, {ask: 1, "volatility_halts_running": 0, "volatility_halts_total": 1})
    *_, start, extension, end = changes()
    assert (start["status"], start["auction"]["reason"]) == ("AUCTION", "VOLATILITY")
    assert extension["auction"]["endTime"] > start["auction"]["endTime"]
    assert (end["status"], end["auction"]) == ("TRADING", None)

    cluster.kill(0)
    cluster.serve(0)
    assert cluster.log(0).count("BTCUSDT has started") == 1, "a replay is not a new halt"
