"""costly_streams: a customer who opens many user data streams, does not read them, and causes many events.

The cluster needs no flags.
"""

import collections
import contextlib
import resource
import socket
import time
import uuid

import crowd
from castle import Cluster
from raw_socket import RawSocket, signed

BASE = "HOARD"
CONNECTIONS, PER_ADDRESS = 4_060, 290
BATCHES, ICEBERGS, SLICES = 9, 9, 100
# Each order has one report when it is accepted, and each prevented match has one for either order.
REPORTS = BATCHES * (ICEBERGS + 1 + 2 * ICEBERGS * SLICES)


def narrow_link(port, number=0, tls=None):
    """Connects with a small receive buffer, so that unread output stays on the node. Many numbers share an address."""
    link = socket.socket()
    link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    link.settimeout(60)
    link.bind((f"127.0.1.{1 + number // PER_ADDRESS}", 0))
    link.connect(("127.0.0.1", port))
    return tls.wrap_socket(link, server_hostname="127.0.0.1") if tls else link


def subscribe(link, customer):
    """Subscribes on the WebSocket API, and returns the response."""
    link.ask("userDataStream.subscribe.signature", **signed(customer, recvWindow=60_000))
    return link.answer()


class Hoarder:
    """Connects to the first node. Its order limits are raised, because prevented matches count against those."""

    def __init__(self, cluster: Cluster, tenths: float, accounts: int = 1) -> None:
        self.cluster, self.connections = cluster, int(CONNECTIONS * tenths / 10)
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        crowd.post_all(cluster, "assets", [{"name": BASE}])
        crowd.post_all(cluster, "symbols", [
            {"base": BASE, "quote": "USDT", "tickSize": "0.01", "stepSize": "0.01", "icebergParts": SLICES}])
        self.accounts = [cluster.customer(f"hoarder{n}", USDT=10**4, **{BASE: 100}) for n in range(accounts)]
        cluster.wait_shown()

    @contextlib.contextmanager
    def subscribed(self):
        """Opens the connections, and yields the number of responses with each error code, or with `None`."""
        codes = collections.Counter()
        with contextlib.ExitStack() as links:
            for number in range(self.connections):
                port = self.cluster.client_ports[0]
                link = links.enter_context(RawSocket(port, link=narrow_link(port, number)))
                codes[subscribe(link, self.accounts[number % len(self.accounts)]).get("error", {}).get("code")] += 1
            yield codes

    def place_orders(self, batches=BATCHES):
        """Sends batches of ten orders from each account, of which none trades. Returns the number accepted."""
        bid = crowd.limit("BUY", 1000, quantity="1", icebergQty="0.01")
        ask = crowd.limit("SELL", 1000, quantity=str(ICEBERGS), selfTradePreventionMode="DECREMENT")

        def batch(account):
            return account.batch(f"{BASE}USDT", [
                {**order, "newClientOrderId": uuid.uuid4().hex, "newOrderRespType": "ACK"}
                for order in [bid] * ICEBERGS + [ask]])

        return sum("orderId" in order for account in self.accounts for _ in range(batches) for order in batch(account))

    def keep_ordering(self, end):
        return self.place_orders()

    def run(self, seconds):
        end, before = time.monotonic() + seconds, self.cluster.metrics(0)["castle_output_cut_total"]
        with self.subscribed() as codes:
            orders = self.keep_ordering(end)
            time.sleep(max(0, end - time.monotonic()))
            cut = int(self.cluster.metrics(0)["castle_output_cut_total"] - before)
        return {
            "connections": self.connections, "subscriptions": codes[None], "refused": codes[-1034], "orders": orders,
            "cut": cut}


class Hoarders(Hoarder):
    """Has the default order limits, and enough accounts to keep all its subscriptions."""

    def __init__(self, cluster: Cluster, tenths: float) -> None:
        super().__init__(cluster, tenths, accounts=41)
        for account in self.accounts:
            cluster.admin("POST", f"/admin/v1/accounts/{account.name}/limits", {"per10Seconds": 100, "perDay": 200_000})

    def keep_ordering(self, end):
        """Sends the one batch that an account's limit allows, in each of its windows."""
        orders = 0
        while time.monotonic() < end:
            orders += self.place_orders(1)
            time.sleep(max(0, min(end - time.monotonic(), 10 - time.time() % 10)))
        return orders
