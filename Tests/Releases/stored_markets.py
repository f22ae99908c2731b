"""Checks the stored auctions, volatility halts and delistings. Each base asset is named after its market's state."""

from decimal import Decimal

from castle import until
from comparison import assert_none, differences, wait_for
from release import DAY

HALT_SECONDS = 126


def market(cluster, base):
    return cluster.call("GET", "/api/v3/exchangeInfo", symbol=f"{base}USDT")["symbols"][0]


def place(cluster, side, base, quantity, price):
    return cluster.call(
        "POST", "/api/v3/order", {"BUY": "bidder", "SELL": "seller"}[side], symbol=f"{base}USDT", side=side,
        type="LIMIT", timeInForce="GTC", quantity=quantity, price=price)


def wait_for_order(cluster, who, base, name, **wanted):
    wait_for(lambda: cluster.call("GET", "/api/v3/order", who, symbol=f"{base}USDT", origClientOrderId=name), wanted)


def wait_for_trading(cluster, base, price, quantity):
    """Waits until the market is open, and this quantity has traded at its last price."""
    def outcome():
        trades = cluster.call("GET", "/api/v3/historicalTrades", symbol=f"{base}USDT", fromId=1)
        last = trades[-1]["price"] if trades else 0
        volume = sum(Decimal(trade["qty"]) for trade in trades if trade["price"] == last)
        return market(cluster, base)["status"], Decimal(last), volume

    wait_for(outcome, ("TRADING", price, quantity))


def finish_call(cluster, base, seconds=HALT_SECONDS):
    """Moves the clocks to the end of a call. The jump is an outage, which extends the call by 30 seconds."""
    def is_over():
        cluster.clock.move(3)
        # A write puts each step into the log.
        assert "code" not in cluster.call("POST", "/castle/v1/countdownCancelAll", "bidder", countdownTime=0)
        return "auction" not in market(cluster, base)

    cluster.clock.move(seconds)
    until(90, f"the call of {base} does not end", is_over)


def wait_for_end_of_halt(cluster):
    """Waits in real time, because a single node follows a moved clock so slowly that each step is an outage."""
    until(90, "the halt does not end", lambda: "auction" not in market(cluster, "HALT"), pause=1)
    wait_for_trading(cluster, "HALT", 106, 1)


def check_protected_halt(release):
    """Four stops at 97 have joined a halt, with bids at 94, 60 and 0.10. One sells at 94, and three stay open."""
    cluster = release.cluster
    assert_none(differences(market(cluster, "HALT"), release.expected["halt"], "halt"))
    finish_call(cluster, "HALT")
    wait_for_trading(cluster, "HALT", 94, 1)
    resting = cluster.call("GET", "/api/v3/openOrders", "seller", symbol="HALTUSDT")
    assert [(order["type"], order["price"]) for order in resting] == [("STOP_LOSS", "87.30000000")] * 3


def check_resting_stop(release):
    """A stop that has rested since an earlier halt trades at the edge of the band around the stored anchor of 94."""
    assert place(release.cluster, "BUY", "RESTING", 1, 94)["fills"][0]["price"] == "89.30000000"


def check_halts(release):
    """The halts began below behaviour version 20, and follow the rules for protected markets after the raise."""
    cluster = release.cluster
    wait_for(lambda: market(cluster, "HALT"), {"status": "TRADING", "auction": {"reason": "VOLATILITY"}})
    # The pause after a halt no longer switches the band off.
    for side in ("SELL", "BUY"):
        place(cluster, side, "PAUSE", 1, 130)
    wait_for(lambda: market(cluster, "PAUSE"), {"auction": {"running": True}})
    finish_call(cluster, "HALT")
    wait_for_trading(cluster, "HALT", 106, 1)
    # The extended halt ends within its second collar.
    wait_for_trading(cluster, "LONG", 120, 1)


def check_schedules(release):
    """The running call ends after one day, the planned one begins after five, and the delisting follows after ten."""
    cluster = release.cluster
    # The call has the orders of the example in docs/reference/auctions.md.
    indicated = release.admin(release.names.admin, "GET", "symbols/CALLUSDT")["auction"]
    assert_none(differences(indicated, {"price": "101.00000000", "volume": "6.00000000"}, "auction"))
    # The operator's session expires on the way.
    release.use_exctl_as("token")
    finish_call(cluster, "CALL", 11 * DAY // 2)
    wait_for_trading(cluster, "CALL", 101, 6)
    wait_for(lambda: market(cluster, "PLANNED"), {"auction": {"running": True}})
    assert market(cluster, "ENDING")["status"] == "TRADING"
    cluster.clock.move(5 * DAY)
    wait_for_order(cluster, "bidder", "ENDING", "ending", status="EXPIRED", expiryReason="EXCHANGE_CANCELED")


def check_changed_markets(release):
    cluster = release.cluster
    # The finer price has priority, and the stop order executes although it is below the new minNotional.
    fills = place(cluster, "SELL", "FINE", "1.51", 90)["fills"]
    assert [(float(fill["price"]), float(fill["qty"])) for fill in fills] == [(90.25, 1.01), (90, 0.5)]
    wait_for_order(cluster, "seller", "FINE", "stop-FINE", status="FILLED")
    # The orders of a cancelled call take part in the next one.
    release.admin(release.names.admin, "POST", "symbols/PARKEDUSDT/auction", {"seconds": 1})
    wait_for_trading(cluster, "PARKED", 101, 6)
