"""venue: what every client library is tested against, and the story that each of them lives through.

A library's test file names its calls (`Orders`) and hands them to `live`.
Not here: starting nodes and talking to them without a library (Tests/Cluster/castle.py).
"""

import asyncio
import ctypes
import fcntl
import itertools
import socket
import struct
import threading
import time
from decimal import Decimal

from castle import Cluster

SYMBOL = "BTCUSDT"
# At least so many orders around an outage.
ORDERS = 60
CCXT_DERIVATIVES = [
    "dapiPublic", "dapiPrivate", "dapiPrivateV2", "dapiData", "eapiPublic", "eapiPrivate", "fapiPublic", "fapiPublicV2",
    "fapiPublicV3", "fapiPrivate", "fapiPrivateV2", "fapiPrivateV3", "fapiData", "papi", "papiV2"]
CCXT_STREAMS = ["spot", "margin", "linear", "inverse", "stock", "option", "optionMarket", "optionPrivate", "papi"]


def stay_on_loopback():
    """Moves this process into a network that has only loopback, if it may: no library can reach its maker then."""
    if ctypes.CDLL(None).unshare(0x4000_0000) == 0:  # CLONE_NEWNET
        with socket.socket() as any_socket:
            fcntl.ioctl(any_socket, 0x8914, struct.pack("16sH14x", b"lo", 1))  # SIOCSIFFLAGS, IFF_UP


class Venue(Cluster):
    """Three nodes, a quoted market (0.5 BTC every 10 USDT on both sides of 60000), and its two accounts."""

    spared = None

    def __enter__(self):
        super().__enter__()
        self.maker = self.customer("maker", USDT=10_000_000, BTC=1000, ETH=1000)
        self.alice = self.customer("alice", USDT=1_000_000, BTC=10, ETH=10)
        for step in range(1, 11):
            for side, price in (("BUY", 60000 - 10 * step), ("SELL", 60000 + 10 * step)):
                self.maker.order(SYMBOL, side, quantity="0.5", price=str(price))
        self.wait_shown()
        return self

    def http(self, node):
        return f"http://127.0.0.1:{self.client_ports[node]}"

    def ws(self, node):
        return f"ws://127.0.0.1:{self.client_ports[node]}"

    def ccxt_urls(self, node):
        """Every URL of ccxt's Binance client, including those of products that Castle does not offer."""
        rest = {"public": "/api/v3", "private": "/api/v3", "v1": "/api/v1", "sapi": "/sapi/v1"}
        rest |= {f"sapiV{version}": f"/sapi/v{version}" for version in (2, 3, 4)}
        rest |= {name: f"/{name[:4]}/v1" for name in CCXT_DERIVATIVES}
        sockets = {name: self.ws(node) + "/ws" for name in CCXT_STREAMS}
        sockets["ws-api"] = {name: self.ws(node) + "/ws-api/v3" for name in ("spot", "linear", "inverse")}
        return {"api": {name: self.http(node) + path for name, path in rest.items()} | {"ws": sockets}}

    def follower(self):
        """A node that stays when `leader_to_kill` is killed."""
        self.spared = (self.leader() + 1) % self.count
        return self.spared

    def leader_to_kill(self):
        """Returns the leader. If a stall has made the last `follower` the leader, that node first steps down."""
        if self.leader() == self.spared:
            self.admin("POST", "/admin/v1/leader/transfer", {}, node=self.spared)
            until(lambda: self.leader() != self.spared, "the client's node remains the leader")
        return self.leader()

    def wait_subscribed(self, node, count):
        """Until a node has so many subscriptions: some libraries do not tell when theirs are answered."""
        until(lambda: self.metrics(node)["castle_stream_subscriptions"] == count, f"not {count} subscriptions")

    def book(self, node):
        """Bids and asks of a node, as pairs of numbers."""
        book = self.public(f"/api/v3/depth?symbol={SYMBOL}&limit=1000", node)
        return tuple([[float(p), float(q)] for p, q in book[side]] for side in ("bids", "asks"))


class Loop:
    """An event loop in a thread of its own, so that a library's connections live on between its calls."""

    def __enter__(self):
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        return self

    def __call__(self, coroutine, seconds=30):
        return asyncio.run_coroutine_threadsafe(coroutine, self.loop).result(seconds)

    def __exit__(self, *_):
        async def end():
            rest = asyncio.all_tasks() - {asyncio.current_task()}
            for task in rest:
                task.cancel()
            await asyncio.wait(rest, timeout=5) if rest else None
        self(end())
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()


def until(condition, what, seconds=20, pause=0.02):
    """Waits for something that a client learns by itself; returns it."""
    end = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < end, what() if callable(what) else what
        time.sleep(pause)
    return found


class Orders:
    """A library's calls under one set of names, with Binance's own parameters.

    `calls` has `place`, `cancel` and `get`, and where the library can, `amend` (keepPriority) and `replace`
    (cancelReplace). Each takes parameters by Binance's names and returns Binance's answer as a dictionary.
    """

    def __init__(self, **calls):
        self.calls = calls

    def place(self, name, side, quantity, price):
        return self.calls["place"](
            symbol=SYMBOL, side=side, type="LIMIT", timeInForce="GTC", quantity=quantity, price=price,
            newClientOrderId=name)

    def cancel(self, name):
        return self.calls["cancel"](symbol=SYMBOL, origClientOrderId=name)

    def state(self, name):
        """Status and executed quantity as the library tells them."""
        order = self.calls["get"](symbol=SYMBOL, origClientOrderId=name)
        return order["status"], Decimal(str(order["executedQty"]))

    def amend(self, name, quantity):
        return self.calls["amend"](symbol=SYMBOL, origClientOrderId=name, newClientOrderId=name, newQty=quantity)

    def replace(self, name, new_name, quantity, price):
        return self.calls["replace"](
            symbol=SYMBOL, side="BUY", type="LIMIT", timeInForce="GTC", quantity=quantity, price=price,
            newClientOrderId=new_name, cancelOrigClientOrderId=name, cancelReplaceMode="STOP_ON_FAILURE")


def live(venue, customer, client, reports=None, prefix=""):
    """Places, fills, changes and cancels orders by `client`, kills the leader in mid-run, and compares at the end.

    `reports` gives the execution reports that the library's user data stream has heard so far.
    `prefix` is the text that the library puts before each client order ID.
    """
    # nautilus_trader knows its own orders by the O at the beginning.
    expected = {"O-rests": ("NEW", 0), "O-fills": ("FILLED", Decimal("0.01")), "O-goes": ("CANCELED", 0)}
    client.place("O-rests", "BUY", "0.02", "50000")
    client.place("O-fills", "BUY", "0.01", "60100")
    client.place("O-goes", "SELL", "0.01", "70000")
    client.cancel("O-goes")
    if "amend" in client.calls:
        client.amend("O-rests", "0.01")
    if "replace" in client.calls:
        client.replace("O-rests", "O-came", "0.01", "50001")
        expected |= {"O-rests": ("CANCELED", 0), "O-came": ("NEW", 0)}
    leader = venue.leader_to_kill()
    # The kill comes while an order is on its way.
    killer = threading.Timer(0.1, venue.kill, [leader])
    killer.start()
    for number in itertools.count():
        if not killer.is_alive() and number >= ORDERS:
            break
        name = f"O-{number}"
        match number % 3:
            case 0:
                client.place(name, "BUY", "0.001", "50000")
                expected[name] = ("NEW", 0)
            case 1:
                client.place(name, "BUY", "0.001", "60100")
                expected[name] = ("FILLED", Decimal("0.001"))
            case 2:
                client.place(name, "BUY", "0.001", "50000")
                client.cancel(name)
                expected[name] = ("CANCELED", 0)
    assert {name: client.state(name) for name in expected} == expected
    if reports is not None:
        until(lambda: told(reports()) == expected, lambda: f"the stream told {told(reports())}, and not {expected}")
        executions = [report["I"] for report in reports()]
        assert len(set(executions)) == len(executions), "a report came twice"
    venue.serve(leader)
    compare(venue, customer, {prefix + name: state for name, state in expected.items()})


def told(reports):
    """The last state of each order; a cancel calls it by `C`, and everything else by `c`."""
    return {report["C"] or report["c"]: (report["X"], Decimal(report["z"])) for report in reports}


def compare(venue, customer, expected):
    """Every node knows exactly the orders that the client knows, once each, and money and trades explain each other."""
    venue.check_hashes()
    for node in range(venue.count):
        orders = customer.orders(SYMBOL, node)
        found = {o["clientOrderId"]: (o["status"], Decimal(o["executedQty"])) for o in orders}
        assert found == expected, f"node {node + 1}"
        assert len(orders) == len(expected), f"node {node + 1} has orders twice"
    bought = sum(Decimal(t["qty"]) for t in customer.trades(SYMBOL))
    assert bought == sum(executed for _, executed in expected.values())

