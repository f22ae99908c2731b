"""Orders at a fixed rate, whatever the responses do. Latency counts from the time at which an order was due."""

import asyncio
import collections
import contextlib
import itertools
import json
import os
import re
import threading
import time

RATE = int(os.environ.get("RATE") or 500)
Result = collections.namedtuple("Result", "due seconds name outcome")
Summary = collections.namedtuple("Summary", "count p50 p99 failures")


class Load(contextlib.AbstractContextManager):
    """Consecutive orders trade with each other. `port` may be changed while the load runs."""

    IN_FLIGHT_MAX = 1500

    def __init__(self, cluster, port, rate=RATE):
        self.customers = [cluster.customer(f"load{number}", BTC=10**6, USDT=10**9) for number in range(4)]
        self.port, self.rate, self.results, self.is_over = port, rate, [], False
        self.idle = collections.defaultdict(list)
        self.thread = threading.Thread(target=lambda: asyncio.run(self.run()), daemon=True)
        self.thread.start()

    def __exit__(self, *_):
        self.is_over = True
        self.thread.join()

    async def run(self):
        start, tasks = time.monotonic(), set()
        for number in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
            due = start + number / self.rate
            await asyncio.sleep(due - time.monotonic())
            if len(tasks) >= self.IN_FLIGHT_MAX:
                self.results.append(Result(due, 15, "", "not sent"))
                continue
            tasks.add(task := asyncio.create_task(self.send(number, due)))
            task.add_done_callback(tasks.discard)
        await asyncio.gather(*tasks)
        for _, writer in itertools.chain(*self.idle.values()):
            writer.close()

    async def send(self, number, due):
        customer, name, idle, writer = self.customers[number % 4], f"o{number}", self.idle[self.port], None
        query = customer.sign({
            "symbol": "BTCUSDT", "side": ("BUY", "SELL")[number % 2], "type": "LIMIT", "timeInForce": "GTC",
            "price": "20000", "quantity": "0.001", "newClientOrderId": name, "newOrderRespType": "ACK"})
        while idle and idle[-1][0].at_eof():
            idle.pop()[1].close()
        try:
            async with asyncio.timeout(15):
                reader, writer = idle.pop() if idle else await asyncio.open_connection("127.0.0.1", self.port)
                writer.write(f"POST /api/v3/order?{query} HTTP/1.1\r\nHost: castle.test\r\n"
                             f"X-MBX-APIKEY: {customer.key}\r\nContent-Length: 0\r\n\r\n".encode())
                head = (await reader.readuntil(b"\r\n\r\n")).lower()
                body = await reader.readexactly(int(re.search(rb"content-length: (\d+)", head)[1]))
            outcome = "ok" if head[9:12] == b"200" else json.loads(body)["code"] if body[:1] == b"{" else "HTTP error"
            if outcome == "ok":
                idle.append((reader, writer))
        except (OSError, EOFError):
            outcome = "no response"
        if writer and outcome != "ok":
            writer.close()
        self.results.append(Result(due, time.monotonic() - due, name, outcome))

    def between(self, start, end):
        return [result for result in self.results if start <= result.due < end]

    def summary(self, start=0, end=float("inf")):
        """Summarises the orders that were due in a period, in milliseconds. Call it once they have ended."""
        results = self.between(start, end)
        times = sorted(round(1000 * result.seconds, 1) for result in results)
        failures = collections.Counter(result.outcome for result in results if result.outcome != "ok")
        return Summary(len(times), times[len(times) // 2], times[len(times) * 99 // 100], dict(failures))

    def longest_pause(self, start, end):
        """Returns the longest time in a period without an acknowledgement, in seconds."""
        ends = (result.due + result.seconds for result in self.results if result.outcome == "ok")
        times = [start, *sorted(time for time in ends if start < time < end), end]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def audit(self, node):
        """Checks that each acknowledged order exists once, and that no rejected one exists."""
        stored = collections.Counter(
            order["clientOrderId"] for customer in self.customers for order in customer.orders("BTCUSDT", node))
        for result in self.results:
            allowed = {"ok": [1], -1007: [0, 1], "no response": [0, 1], "HTTP error": [0, 1]}.get(result.outcome, [0])
            assert stored[result.name] in allowed, result
