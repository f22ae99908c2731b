"""The sequence of events as other systems and customers follow it: each once, on any node, across a failover."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import json
import os
import socket
import struct
import time
from decimal import Decimal

import pytest

from castle import Cluster, Refused, Unanswered, Worker, exchange, until
from test_exctl import exctl


def events(cluster, node, place=""):
    """One page: the status, and its lines."""
    connection = http.client.HTTPConnection("127.0.0.1", cluster.admin_ports[node], timeout=10)
    with contextlib.closing(connection):
        connection.request(
            "GET", f"/admin/v1/events?limit=100{place}", headers={"Authorization": f"Bearer {cluster.token}"})
        answer = connection.getresponse()
        return answer.status, [json.loads(line) for line in answer.read().splitlines()]


def every_event(cluster, node):
    cluster.wait_shown()
    found, place = [], ""
    while True:
        status, page = events(cluster, node, place)
        assert status == 200, page
        if not page:
            return found
        found += page
        place = f"&after={page[-1]['sequence']}"


class Trading(Worker):
    """Two customers trade on every node."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.taken = cluster, 0
        self.buyer = cluster.customer("buyer", USDT=10_000_000)
        self.seller = cluster.customer("seller", BTC=100)

    def one(self):
        for node in self.cluster.alive():
            with contextlib.suppress(Refused, Unanswered):
                self.seller.order("BTCUSDT", "SELL", node=node, quantity="0.01", price="20000")
                self.buyer.order("BTCUSDT", "BUY", node=node, quantity="0.01", price="20000")
                self.taken += 1


class Listener:
    """A WebSocket client, as small as it can be."""

    def __init__(self, port, path, buffer=None):
        self.socket = socket.socket()
        if buffer:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        self.socket.settimeout(10)
        self.socket.connect(("127.0.0.1", port))
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall(
            f"GET {path} HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n\r\n".encode())
        head = b""
        while b"\r\n\r\n" not in head:
            head += self.read(1)
        assert head.startswith(b"HTTP/1.1 101"), head

    def read(self, count):
        data = b""
        while len(data) < count:
            more = self.socket.recv(count - len(data))
            if not more:
                raise ConnectionError("closed")
            data += more
        return data

    def send(self, **message):
        data, mask = json.dumps(message).encode(), os.urandom(4)
        # A length of two bytes, also where one would do, is as good to this server.
        head = bytes([0x81, 0x80 | 126]) + struct.pack(">H", len(data))
        self.socket.sendall(head + mask + bytes(b ^ mask[i % 4] for i, b in enumerate(data)))

    def ask(self, method, **params):
        """The answer, which is the next message."""
        self.send(id=1, method=method, params=params)
        answer = self.next()
        return answer.get("result", answer.get("error"))

    def next(self):
        """The next text message; None for other frames."""
        kind, length = self.read(2)
        if length == 126:
            length, = struct.unpack(">H", self.read(2))
        elif length == 127:
            length, = struct.unpack(">Q", self.read(8))
        data = self.read(length)
        return json.loads(data) if kind & 15 == 1 else None


def listen_key(customer, node):
    # What happened before is not told to who listens from now on.
    customer.cluster.wait_shown()
    status, _, made = exchange(
        customer.cluster.client_ports[node], "POST", "/api/v3/userDataStream", headers={"X-MBX-APIKEY": customer.key})
    assert status == 200, made
    return made["listenKey"]


class Following(Worker):
    """Hears what happens to an account, on a node for a while and then on another, from where it was cut off."""

    def __init__(self, customer):
        super().__init__()
        self.customer, self.heard, self.moves = customer, [], 0
        self.key = listen_key(customer, 0)
        self.first = events(customer.cluster, 0, "&from=0-0")[1][0]["oldest"]

    def one(self):
        self.moves += 1
        node = self.moves % self.customer.cluster.count
        place = self.heard[-1]["sequence"] if self.heard else self.first
        with contextlib.suppress(OSError, AssertionError):
            listener = Listener(self.customer.cluster.client_ports[node], f"/ws/{self.key}?after={place}")
            with contextlib.closing(listener.socket):
                listener.socket.settimeout(1)
                end = time.time() + 0.4
                while time.time() < end:
                    if event := listener.next():
                        self.heard.append(event)


@pytest.fixture(scope="module")
def cluster():
    """Three nodes, of which the leader was killed while two customers traded."""
    with Cluster() as running:
        running.trading = Trading(running)
        running.following = Following(running.trading.buyer)
        with running.following:
            with running.trading:
                time.sleep(1)
                lost = running.leader()
                running.kill(lost)
                before = running.trading.taken
                until(30, "nobody trades any more", lambda: running.trading.taken >= before + 20)
            running.serve(lost)
            running.wait_level()
            last = running.trading.buyer.orders("BTCUSDT")[-1]["orderId"]
            until(60, "the follower stays behind", lambda: any(e.get("i") == last for e in running.following.heard))
            # Each node is heard once more.
            heard = running.following.moves
            until(30, "the follower stands still", lambda: running.following.moves > heard + 3)
        yield running


def test_all_nodes_tell_the_same_events_and_they_add_up_to_the_balances(cluster):
    told = [every_event(cluster, node) for node in range(3)]
    assert told[0] == told[1] == told[2]
    numbers = [tuple(map(int, event["sequence"].split("-"))) for event in told[0]]
    assert numbers == sorted(set(numbers))
    buyer = cluster.trading.buyer
    moved = Decimal(0)
    last = {}
    for event in told[0]:
        if event["type"] == "balanceChanged" and event["accountId"] == buyer.account:
            last[event["balance"]["asset"]] = (event["balance"]["free"], event["balance"]["locked"])
        if event["type"] == "trade" and event["taker"]["accountId"] == buyer.account:
            moved += Decimal(event["qty"]) - Decimal(event["taker"]["commission"])
    balances = buyer.balances()
    assert {asset: balances[asset] for asset in last} == last
    assert Decimal(balances["BTC"][0]) == moved
    assert len(buyer.trades("BTCUSDT")) == sum(event["type"] == "trade" for event in told[0])


def test_what_is_no_longer_kept_is_refused_with_the_oldest_that_is(cluster):
    status, lines = events(cluster, 0, "&from=0-0")
    assert status == 410 and events(cluster, 0, f"&from={lines[0]['oldest']}")[0] == 200


def test_exctl_prints_events_and_carries_them_into_a_file_where_it_left_off(cluster, tmp_path):
    code, out, error = exctl(cluster, "events", "tail", "--from", "oldest", "--once")
    assert code == 0, error
    file = tmp_path / "events"
    lines = out.splitlines(keepends=True)
    file.write_text("".join(lines[:5]) + lines[5][:30])
    code, _, error = exctl(cluster, "events", "export", "--to", str(file))
    assert code == 0, error
    assert file.read_text() == out
    other = tmp_path / "notes"
    other.write_text("mine\n")
    assert exctl(cluster, "events", "export", "--to", str(other))[0] == 1
    assert other.read_text() == "mine\n"
    # An exchange that was put back to an older state gives the number to another event.
    last = json.loads(lines[-1])
    number, _, moment = last["sequence"].rpartition("-")
    earlier = "".join(lines[:-1]) + json.dumps({**last, "sequence": f"{number}-{int(moment) - 1}"}) + "\n"
    file.write_text(earlier)
    code, _, error = exctl(cluster, "events", "export", "--to", str(file))
    assert code == 1 and f"event {number} has been replaced" in error
    assert file.read_text() == earlier


def test_a_subscriber_that_is_cut_off_goes_on_elsewhere_and_hears_everything_once(cluster):
    buyer, heard = cluster.trading.buyer, cluster.following.heard
    # All of it again, from the beginning, on one node.
    listener = Listener(cluster.client_ports[0], f"/ws/{cluster.following.key}?after={cluster.following.first}")
    with contextlib.closing(listener.socket):
        assert [listener.next() for _ in heard] == heard
        listener.socket.settimeout(0.5)
        with pytest.raises(TimeoutError):
            listener.next()
    reports = [event for event in heard if event["e"] == "executionReport"]
    assert [r["t"] for r in reports if r["x"] == "TRADE"] == [t["id"] for t in buyer.trades("BTCUSDT")]
    assert {r["i"] for r in reports} == {order["orderId"] for order in buyer.orders("BTCUSDT")}
    last = {b["a"]: (b["f"], b["l"]) for event in heard for b in event.get("B", [])}
    balances = buyer.balances()
    assert last == {asset: balances[asset] for asset in last}


def test_a_revoked_key_ends_its_streams_on_every_node(cluster):
    customer = cluster.customer("leaver", USDT=5)
    key = listen_key(customer, 0)
    listeners = [Listener(port, f"/ws/{key}") for port in cluster.client_ports]
    cluster.admin("POST", "/admin/v1/keys/revoke", {"apiKey": customer.key})
    for listener in listeners:
        with contextlib.closing(listener.socket):
            while (event := listener.next()) is None or event["e"] != "listenKeyExpired":
                pass


def test_the_end_of_a_listen_key_ends_its_streams_on_every_node(cluster):
    customer = cluster.customer("closer", USDT=100)
    key, made = listen_key(customer, 0), cluster.public("/api/v3/time", 0)["serverTime"]
    # Keys are ordered by the times of the nodes that made them.
    until(30, "time stands still", lambda: cluster.public("/api/v3/time", 1)["serverTime"] > made)
    later = listen_key(customer, 1)
    listeners = [Listener(port, f"/ws/{key}") for port in cluster.client_ports]
    other = Listener(cluster.client_ports[2], f"/ws/{later}")

    def end():
        return exchange(
            cluster.client_ports[1], "DELETE", f"/api/v3/userDataStream?listenKey={key}",
            headers={"X-MBX-APIKEY": customer.key})

    assert end()[0] == 200
    for listener in listeners:
        with contextlib.closing(listener.socket):
            while (event := listener.next()) is None or event["e"] != "listenKeyExpired":
                pass
            assert event["listenKey"] == key
    assert end()[2]["code"] == -1125
    again = Listener(cluster.client_ports[2], f"/ws/{key}")
    with contextlib.closing(again.socket):
        assert again.next()["e"] == "listenKeyExpired"
    # The key that the customer got after it goes on.
    with contextlib.closing(other.socket):
        customer.order("BTCUSDT", "BUY", node=0, quantity="0.001", price="20000")
        while (event := other.next()) is None or event["e"] != "executionReport":
            assert event is None or event["e"] != "listenKeyExpired"


def test_a_reader_that_is_too_slow_is_cut_where_events_are_not_kept():
    with Cluster(nodes=1, extra=["--events-days", "0"]) as cluster:
        customer = cluster.customer("sleeper", USDT=10_000_000)
        sleeper = Listener(cluster.client_ports[0], f"/ws/{listen_key(customer, 0)}", buffer=4096)
        trader = Listener(cluster.client_ports[0], "/ws-api/v3")
        order = {
            "symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.001",
            "price": "20000", "newOrderRespType": "ACK"}
        # More than the connection and its buffers hold.
        for _ in range(60):
            requests = [("order.place", order)] * 150 + [("openOrders.cancelAll", {"symbol": "BTCUSDT"})]
            for number, (method, params) in enumerate(requests):
                trader.send(id=number, method=method, params=signed(customer, **params))
            for _ in requests:
                # Between the answers come pings.
                while (answer := trader.next()) is None:
                    pass
                assert answer["status"] == 200, answer
        last = customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000")["orderId"]
        with contextlib.closing(sleeper.socket), pytest.raises(ConnectionError):
            while (event := sleeper.next()) is None or event.get("i") != last:
                pass
        assert cluster.metrics(0)["castle_streams_cut_slow_total"] == 1


def test_events_that_are_no_longer_kept_are_refused_to_a_subscriber(cluster):
    key = listen_key(cluster.trading.seller, 1)
    listener = Listener(cluster.client_ports[1], f"/ws/{key}?after=0-0")
    with contextlib.closing(listener.socket):
        assert listener.next()["code"] == -1130


def signed(customer, **params):
    """Parameters of the WebSocket API: signed in the order of their names."""
    params |= {"apiKey": customer.key, "timestamp": int(time.time() * 1000)}
    text = "&".join(f"{name}={params[name]}" for name in sorted(params))
    return params | {"signature": hmac.new(customer.secret.encode(), text.encode(), hashlib.sha256).hexdigest()}


def test_subscriptions_of_the_websocket_api(cluster):
    seller = cluster.trading.seller
    listener = Listener(cluster.client_ports[2], "/ws-api/v3")
    with contextlib.closing(listener.socket):
        assert listener.ask("userDataStream.subscribe")["code"] == -2015
        assert listener.ask("userDataStream.subscribe.signature", **signed(seller)) == {"subscriptionId": 0}
        assert listener.ask("userDataStream.subscribe.signature", **signed(seller))["code"] == -2035
        assert listener.ask("session.subscriptions") == [{"subscriptionId": 0}]
        order = seller.order("BTCUSDT", "SELL", node=0, quantity="0.01", price="90000")
        told = [listener.next() for _ in range(2)]
        assert [m["subscriptionId"] for m in told] == [0, 0]
        assert told[0]["event"]["i"] == order["orderId"] and told[0]["event"]["x"] == "NEW"
        listener.send(id=1, method="userDataStream.unsubscribe", params={"subscriptionId": 0})
        assert listener.next()["event"]["e"] == "eventStreamTerminated" and listener.next()["result"] == {}
        assert listener.ask("userDataStream.unsubscribe", subscriptionId=0)["code"] == -2036
        again = signed(seller, after=told[0]["event"]["sequence"])
        assert listener.ask("userDataStream.subscribe.signature", **again) == {"subscriptionId": 1}
        assert listener.next() == {"subscriptionId": 1, "event": told[1]["event"]}


def test_a_setting_that_changed_is_told(cluster):
    cluster.admin("POST", "/admin/v1/limits", {"maxOrders": 500})
    told = every_event(cluster, cluster.leader())[-1]
    assert told["type"] == "settingsChanged" and told["limits"]["maxOrders"] == 500
