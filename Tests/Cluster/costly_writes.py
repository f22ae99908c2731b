"""costly_writes: an account that writes history for next to nothing, and a policy change that credits many deposits.

The cluster needs `crowd.FLAGS`, because all clients share one address.
"""

import itertools
import json
import pathlib
import time
from decimal import Decimal
from typing import Any

from browser import customer
from castle import OPEN, Cluster, Customer
from crowd import limit, post_all


def bytes_written(cluster: Cluster) -> int:
    """Returns the bytes that the first node has written to its disk, for all customers."""
    lines = pathlib.Path(f"/proc/{cluster.processes[0].pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)["write_bytes"])


class Writer:
    """Has the default limits. Each batch tries three tiny trades for their credit, and 900 prevented matches.

    The slices are worth 3 USDT, which is too much to count as small.
    """

    SYMBOL = "JUNKUSDT"
    ORDERS = [
        *(order for price in (999, 998, 997) for order in (
            limit("SELL", price, quantity="0.006"),
            limit("BUY", 500_000, quantity="0.00001", timeInForce="IOC", selfTradePreventionMode="NONE"))),
        *[limit("SELL", 500, quantity="0.6", icebergQty="0.006")] * 9,
        limit("BUY", 500, quantity="5.4", selfTradePreventionMode="DECREMENT")]

    def __init__(self, cluster: Cluster, tenths: float) -> None:
        self.cluster, self.batches, self.ids = cluster, int(300 * tenths), itertools.count()
        post_all(cluster, "assets", [{"name": "JUNK"}])
        post_all(cluster, "symbols", [{
            "base": "JUNK", "quote": "USDT", "tickSize": "0.01", "stepSize": "0.00001", "minNotional": "5",
            "makerFee": "0.001", "takerFee": "0.001"}])
        made = cluster.admin("POST", "/admin/v1/accounts", {"name": "writer"})
        post_all(cluster, "deposits", [
            {"account": "writer", "id": f"writer-{asset}", "asset": asset, "amount": amount}
            for asset, amount in [("USDT", "3000"), ("JUNK", "6")]])
        self.customer = Customer(cluster, "writer", made["apiKey"], made["secretKey"], made["accountId"])
        cluster.wait_shown()

    def run(self, seconds: float) -> dict[str, int]:
        """`windows` is the number of the order limit's 10-second windows in which an order was accepted."""
        end, before = time.time() + seconds, bytes_written(self.cluster)
        orders = matches = rejected = 0
        windows = set()
        for _ in range(self.batches):
            if time.time() > end:
                break
            items = [{**order, "newClientOrderId": f"w{next(self.ids)}"} for order in self.ORDERS]
            batch = {
                "symbol": self.SYMBOL, "cancelAll": "true", "batchOrders": json.dumps(items),
                "newOrderRespType": "FULL"}
            results = self.customer.send("POST", "/castle/v1/batchOrders", batch, in_body=True)["orders"]
            placed = [result for result in results if "orderId" in result]
            assert all(result["code"] == -1015 for result in results if "code" in result), results
            orders, rejected = orders + len(placed), rejected + len(results) - len(placed)
            matches += sum(len(order["fills"]) + len(order.get("preventedMatches", [])) for order in placed)
            windows.update(order["transactTime"] // 10_000 for order in placed)
            if not placed:
                # A default address has the request weight for six rejected batches a second.
                time.sleep(1 / 6)
        return {
            "orders": orders, "matches": matches, "rejected": rejected, "windows": len(windows),
            "bytes": bytes_written(self.cluster) - before}


class PolicyChange:
    """Lowers the verification level for which 5,000 deposits per tenth have waited."""

    def __init__(self, cluster: Cluster, tenths: float) -> None:
        self.cluster, self.count = cluster, int(5000 * tenths)
        post_all(cluster, "assets", [{"name": "WAIT"}])
        network = {"asset": "WAIT", "network": "WAIT"}
        post_all(cluster, "networks", [
            {**network, **OPEN, "deposits": True, "confirmations": 1, "sharedAddress": "shared"}])
        cluster.wait_shown()
        tag = customer(cluster, "waiting@example.com").send("GET", "deposits/address?asset=WAIT&network=WAIT")["tag"]
        self.account = cluster.admin("GET", "/admin/v1/people/waiting@example.com")["account"]
        post_all(cluster, "policy", [{"depositLevel": 2}])
        report = {**network, "address": "shared", "tag": tag, "amount": "1", "confirmations": 1}
        post_all(cluster, "custody/deposits", ({**report, "txId": f"t{number}"} for number in range(self.count)))

    def change(self, node: int = 0) -> None:
        self.cluster.admin("POST", "/admin/v1/policy", {"depositLevel": 0}, node, timeout=60)

    def credited(self, node: int = 0) -> int:
        account: dict[str, Any] = self.cluster.admin("GET", f"/admin/v1/accounts/{self.account}", node=node)
        return sum(int(Decimal(one["free"])) for one in account["balances"] if one["asset"] == "WAIT")

    def run(self, seconds: float) -> dict[str, int]:
        end = time.time() + seconds
        self.change()
        while self.credited() < self.count and time.time() < end:
            time.sleep(0.05)
        return {"deposits": self.count, "credited": self.credited()}
