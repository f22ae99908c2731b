"""Customers who trade through the Service, and the checks that follow each step."""

import collections
import contextlib
import http.client
import json
import secrets
import time

from castle import Customer, Refused, Worker, at_work

SYMBOL = "BTCUSDT"


class Trader(Customer):
    """Places orders without retries. Its connection is kept if `keeps_connection`, as most client libraries do."""

    def __init__(self, castle, side, keeps_connection):
        name = f"trader-{secrets.token_hex(4)}"
        keys = castle.exctl("account", "create", name)
        castle.exctl("deposit", name, *(("USDT", 10_000_000) if side == "BUY" else ("BTC", 1000)), "--id", name)
        super().__init__(None, name, keys["apiKey"], keys["secretKey"], keys["accountId"])
        self.side, self.keeps_connection, self.connection = side, keeps_connection, None
        # The client order id of each acknowledged order, with the time of the response.
        self.acknowledged = {}

    def connect(self, address):
        self.connection = http.client.HTTPConnection(address, timeout=12)

    def send(self, method, path, params, node=0):
        try:
            self.connection.request(method, f"{path}?{self.sign(params, recv_window=20_000)}",
                                    headers={"X-MBX-APIKEY": self.key})
            response = self.connection.getresponse()
            body = json.loads(response.read())
        # An ingress controller's own errors are not JSON.
        except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
            self.connection.close()
            raise Refused(0, {"code": 0, "msg": repr(error)}) from error
        if response.status != 200 or not self.keeps_connection:
            self.connection.close()
        if response.status != 200:
            raise Refused(response.status, body)
        return body

    def place(self):
        label = secrets.token_hex(8)
        self.send("POST", "/api/v3/order", {
            "symbol": SYMBOL, "side": self.side, "type": "LIMIT", "price": "50000", "newClientOrderId": label,
            # Sellers take what rests, so the open orders stay few.
            **({"timeInForce": "GTC", "quantity": "0.001"} if self.side == "BUY"
               else {"timeInForce": "IOC", "quantity": "0.01"})})
        self.acknowledged[label] = time.time()

    def stored(self):
        return collections.Counter(order["clientOrderId"] for order in self.orders(SYMBOL))


class Trading(Worker):
    def __init__(self, trader):
        super().__init__()
        self.trader, self.failures, self.longest = trader, [], 0

    def one(self):
        start = time.time()
        try:
            self.trader.place()
        except Refused as failure:
            self.failures.append(f"{time.strftime('%T', time.gmtime(start))} {failure}")
        self.longest = max(self.longest, time.time() - start)
        time.sleep(max(0, start + 0.2 - time.time()))


class Market:
    """Four traders, who place 20 orders a second between them."""

    def __init__(self, castle, address=None):
        """`address` replaces that of the Service."""
        self.castle, self.address = castle, address
        self.traders = [Trader(castle, side, keeps) for side in ("BUY", "SELL") for keeps in (True, False)]

    def connect(self):
        address = self.address or self.castle.get("service", "castle")["spec"]["clusterIP"]
        for trader in self.traders:
            trader.connect(address)

    def count(self):
        return [len(trader.acknowledged) for trader in self.traders]

    def wait_for_orders(self):
        before, end = self.count(), time.time() + 60
        while not all(now >= earlier + 5 for now, earlier in zip(self.count(), before, strict=True)):
            assert time.time() < end, "a trader's orders are not accepted"
            time.sleep(0.2)

    @contextlib.contextmanager
    def trading(self, may_fail=False):
        """Trades before, during and after the body, and then checks the orders and the state hashes."""
        self.connect()
        workers, before = [Trading(trader) for trader in self.traders], sum(self.count())
        with at_work(workers):
            self.wait_for_orders()
            yield
            self.wait_for_orders()
        failures = sorted(failure for worker in workers for failure in worker.failures)
        print(f"{sum(self.count()) - before} orders acknowledged, {len(failures)} failed,"
              f" longest wait {max(worker.longest for worker in workers):.2f} s")
        assert may_fail or not failures, failures
        self.check()

    def check(self):
        self.connect()
        for trader in self.traders:
            stored = trader.stored()
            assert [label for label in trader.acknowledged if stored[label] != 1] == []
            assert set(stored.values()) == {1}
        self.castle.exec("exctl", "verify")
