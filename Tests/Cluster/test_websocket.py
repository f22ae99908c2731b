"""WebSockets as their RFC says, and orders over the WebSocket API, also while the leader is killed."""

import base64
import collections
import signal
import subprocess
import time

import pytest
from castle import Cluster, until
from raw_socket import RawSocket, frame, signed
from test_events import listen_key
from test_keys import KINDS, pair

FUNDS = {"BTC": 1000, "USDT": 50_000_000}
FREE = ["--request-weight-per-minute", "10000000"]


@pytest.fixture(scope="module")
def cluster():
    with Cluster(nodes=1, extra=FREE) as cluster:
        yield cluster


@pytest.mark.parametrize("path", ["/ws", "/ws-api/v3"])
@pytest.mark.parametrize("sent, code", [
    (frame(0x88, b"\x03\xe8bye"), 1000), (frame(0x88), 0), (frame(0x88, b"\x03"), 1002),
    (frame(0x88, b"\x03\xed"), 1002), (frame(0x80, b"a"), 1002), (frame(0x81, b"a", masked=False), 1002),
    (frame(0x81, b"\xff"), 1007), (frame(0x01, b"\xc3") + frame(0x80, b"a"), 1007), (frame(0x82, b"a"), 1003),
], ids=["close", "bare close", "half a code", "no code", "continuation", "no mask", "no text", "cut text", "binary"])
def test_the_closing_handshake_has_its_code_and_ends_tcp(cluster, path, sent, code):
    with RawSocket(cluster.client_ports[0], path) as s:
        s.send(sent)
        assert s.end() == code


def test_a_request_that_cannot_become_a_websocket_hears_why(cluster):
    port = cluster.client_ports[0]
    for path in ["/ws", "/stream?streams=btcusdt@trade", "/ws-api/v3/"]:
        with RawSocket(port, path) as s:
            assert s.status == 101 and "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" in s.head
        with RawSocket(port, path, Sec_WebSocket_Version="8") as s:
            assert s.status == 426 and "Sec-WebSocket-Version: 13" in s.head
        with RawSocket(port, path, method="POST", Content_Length="0") as s:
            assert s.status == 405
        with RawSocket(port, path, Sec_WebSocket_Key="short") as s:
            assert s.status == 400
    with RawSocket(port, "/ws?timeUnit=SECOND") as s:
        assert s.status == 400
    with RawSocket(port, "/elsewhere") as s:
        assert s.status == 404


@pytest.mark.parametrize("options", ["keep-alive", "upgrade\t"], ids=["none", "a tab"])
def test_a_handshake_that_the_decoder_takes_for_a_plain_request_harms_nobody(cluster, options):
    port = cluster.client_ports[0]
    with RawSocket(port, "/ws", then=b"GET / HTTP/1.1\r\nHost: x\r\n\r\n", Connection=options) as s:
        assert s.status in (101, 400)
        with pytest.raises((EOFError, ConnectionError)):
            while True:
                s.fill()
    with RawSocket(port, "/ws") as s:
        assert s.status == 101


def test_pipelined_requests_are_all_answered_by_id(cluster):
    customer = cluster.customer("pipelined", **FUNDS)
    with RawSocket(cluster.client_ports[0]) as s:
        for number in range(150):
            s.ask("order.place", number, **signed(
                customer, symbol="BTCUSDT", side="BUY", type="LIMIT", timeInForce="GTC", quantity="0.001",
                price=str(20_000 + number)))
        placed = {answer["id"]: answer for answer in (s.answer() for _ in range(150))}
        assert sorted(placed) == list(range(150))
        assert {answer["status"] for answer in placed.values()} == {200}
        limits = placed[149]["rateLimits"]
        assert [limit["rateLimitType"] for limit in limits] == ["ORDERS", "ORDERS", "REQUEST_WEIGHT"]
        for number, answer in placed.items():
            s.ask("order.cancel", number, **signed(customer, symbol="BTCUSDT", orderId=answer["result"]["orderId"]))
        assert {s.answer()["result"]["status"] for _ in range(150)} == {"CANCELED"}
        s.ask("depth", "last", symbol="BTCUSDT", limit=5, returnRateLimits=False)
        answer = s.answer()
        assert answer["id"] == "last" and "rateLimits" not in answer and answer["result"]["bids"] == []


BID = {"symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.001"}


def bid(customer, price):
    """An order, and the id of it."""
    return customer.order("BTCUSDT", "BUY", quantity="0.001", price=str(price))["orderId"]


def test_listen_keys_of_one_account_carry_one_stream_until_the_last_is_left(cluster):
    customer = cluster.customer("listener", **FUNDS)
    first, second = listen_key(customer, 0), listen_key(customer, 0)
    done = {"result": None, "id": 1}

    def hears(s, price):
        order = bid(customer, price)
        assert s.answer()["i"] == order and s.answer()["e"] == "outboundAccountPosition"

    with RawSocket(cluster.client_ports[0], f"/ws/{first}") as s:
        hears(s, 20_000)
        assert s.market("SUBSCRIBE", second) == done
        hears(s, 20_001)
        assert s.market("UNSUBSCRIBE", first) == done
        hears(s, 20_002)
        assert s.market("UNSUBSCRIBE", second) == done
        bid(customer, 20_003)
        # Answered behind the events of that order.
        customer.balances()
        assert s.market("SUBSCRIBE", "0" * 92, first) == done
        told = s.answer()
        assert told["e"] == "listenKeyExpired" and told["listenKey"] == "0" * 92
        hears(s, 20_004)


def test_money_that_a_withdrawal_holds_and_gives_back_is_told(cluster):
    customer = cluster.customer("withdrawer", USDT=100)
    with RawSocket(cluster.client_ports[0], f"/ws/{listen_key(customer, 0)}") as s:
        assert s.market("LIST_SUBSCRIPTIONS")["result"]
        cluster.admin("POST", "/admin/v1/withdrawals/request", {
            "account": customer.name, "asset": "USDT", "amount": "20", "fee": "1", "address": "far", "id": "held"})
        cluster.admin("POST", "/admin/v1/withdrawals/reject", {"id": "held"})
        told = [s.answer() for _ in range(6)]
    assert [event["e"] for event in told] == ["externalLockUpdate", "balanceUpdate", "outboundAccountPosition"] * 2
    assert [(event["a"], event["d"]) for event in told[::3]] == [("USDT", "21.00000000"), ("USDT", "-21.00000000")]
    assert [event["d"] for event in told[1::3]] == ["-21.00000000", "21.00000000"]
    # A client can resume between the two messages of one event.
    with RawSocket(cluster.client_ports[0], f"/ws/{listen_key(customer, 0)}?after={told[0]['sequence']}") as s:
        assert [s.answer() for _ in range(5)] == told[1:]


def test_what_was_missed_is_told_once_and_not_at_every_subscription(cluster):
    customer = cluster.customer("returner", **FUNDS)
    key = listen_key(customer, 0)
    with RawSocket(cluster.client_ports[0], f"/ws/{key}") as s:
        bid(customer, 20_000)
        place = [s.answer() for _ in range(2)][1]["sequence"]
    missed = bid(customer, 20_001)
    with RawSocket(cluster.client_ports[0], f"/ws/{key}?after={place}") as s:
        assert [s.answer().get("i") for _ in range(2)] == [missed, None]
        s.market("UNSUBSCRIBE", key)
        s.market("SUBSCRIBE", key)
        new = bid(customer, 20_002)
        assert s.answer()["i"] == new


def test_user_data_waits_for_a_client_that_is_busy_with_its_answers(cluster):
    customer = cluster.customer("busy", **FUNDS)
    with RawSocket(cluster.client_ports[0]) as s:
        for number in range(150):
            s.ask("order.place", number, **signed(customer, **BID, price="20000"))
        assert {s.answer()["status"] for _ in range(150)} == {200}
        s.ask("userDataStream.subscribe.signature", **signed(customer))
        assert s.answer()["status"] == 200
        # Some 15 MB, of which nothing is taken while orders go on.
        for number in range(150):
            s.ask("allOrders", number, **signed(customer, symbol="BTCUSDT"))
        orders = []
        for number in range(15):
            orders.append(bid(customer, 20_001 + number))
            time.sleep(0.2)
        answers, told = set(), []
        while len(answers) < 150 or orders[-1] not in told:
            message = s.answer()
            if "id" in message:
                answers.add(message["id"])
            elif message["event"]["e"] == "executionReport":
                told.append(message["event"]["i"])
        # The last of the first orders may have been on their way when the subscription began.
        assert [order for order in told if order >= orders[0]] == orders


def test_a_logout_ends_what_the_logon_opened_and_nothing_else(cluster):
    anna, ben = cluster.customer("logs-on", **FUNDS), cluster.customer("signs", **FUNDS)
    private, public = pair(cluster, "logon", *KINDS["ed25519"])
    key = cluster.admin("POST", "/admin/v1/keys", {"account": anna.name, "publicKey": public.read_text()})["apiKey"]
    params = {"apiKey": key, "timestamp": int(time.time() * 1000)}
    text = cluster.folder / "logon.text"
    text.write_text("&".join(f"{name}={value}" for name, value in params.items()))
    raw = subprocess.run(
        ["openssl", "pkeyutl", "-sign", "-rawin", "-inkey", private, "-in", text], check=True, capture_output=True)
    with RawSocket(cluster.client_ports[0]) as s:
        def ask(method, **params):
            s.ask(method, **params)
            return s.answer()["result"]
        assert ask("session.logon", **params, signature=base64.b64encode(raw.stdout).decode())["apiKey"] == key
        assert ask("userDataStream.subscribe") == {"subscriptionId": 0}
        assert ask("userDataStream.subscribe.signature", **signed(ben)) == {"subscriptionId": 1}
        assert ask("session.status")["userDataStream"] is True
        s.ask("session.logout")
        told = s.answer()
        assert told["subscriptionId"] == 0 and told["event"]["e"] == "eventStreamTerminated"
        assert s.answer()["result"]["apiKey"] is None
        assert ask("session.subscriptions") == [{"subscriptionId": 1}]


def test_a_stop_is_announced_and_requests_on_their_way_are_answered():
    with Cluster(nodes=1, extra=FREE) as cluster:
        port = cluster.client_ports[0]
        with RawSocket(port, "/ws") as raw, RawSocket(port, "/stream") as combined, RawSocket(port) as api:
            cluster.kill(0, signal.SIGTERM)
            assert raw.answer()["e"] == "serverShutdown"
            message = combined.answer()
            assert message["stream"] == "!serverShutdown" and message["data"]["e"] == "serverShutdown"
            assert api.answer()["event"]["e"] == "serverShutdown"
            assert [s.end() for s in (raw, combined, api)] == [1001] * 3


def test_orders_over_a_socket_survive_the_leader():
    with Cluster(extra=FREE) as cluster:
        customer = cluster.customer("socket", **FUNDS)
        cluster.wait_level()
        leader = cluster.leader()
        other = (leader + 1) % 3
        answers = collections.Counter()
        placed = {}
        with RawSocket(cluster.client_ports[other]) as s:
            for number in range(180):
                s.ask("order.place", number, **signed(
                    customer, symbol="BTCUSDT", side="BUY", type="LIMIT", timeInForce="GTC", quantity="0.001",
                    price=str(20_000 + number), newClientOrderId=f"socket-{number}", recvWindow=60000))
                if number == 90:
                    cluster.kill(leader)
            for _ in range(180):
                answer = s.answer()
                answers[answer["id"]] += 1
                assert answer["status"] == 200, answer
                placed[answer["id"]] = answer["result"]["orderId"]
            assert set(answers.values()) == {1} and len(answers) == 180
            # Every acknowledged order is there once, on both that are left.
            for node in {0, 1, 2} - {leader}:
                orders = {o["clientOrderId"]: o["orderId"] for o in customer.orders("BTCUSDT", node)}
                assert orders == {f"socket-{number}": order for number, order in placed.items()}
            s.ask("openOrders.cancelAll", "all", **signed(customer, symbol="BTCUSDT"))
            assert len(s.answer()["result"]) == 180
        until(30, "something is still open", lambda: customer.get("/api/v3/openOrders", other) == [])


def test_only_a_connection_that_requires_a_leader_ends_without_one():
    paths = ["/stream?streams=btcusdt@depth&requireLeader=true", "/ws-api/v3?requireLeader=true"]
    with Cluster() as cluster:
        cluster.wait_answers(0)
        port = cluster.client_ports[0]
        with RawSocket(port, "/ws") as plain, RawSocket(port, paths[0]) as market, RawSocket(port, paths[1]) as api:
            assert (market.status, api.status) == (101, 101)
            for node in (1, 2):
                cluster.kill(node)
            assert (market.end(), api.end()) == (1013, 1013)
            assert plain.market("LIST_SUBSCRIPTIONS")["result"] == []
        for path, status in ((paths[0], 503), (paths[1], 503), ("/ws?requireLeader=maybe", 400), ("/ws", 101)):
            with RawSocket(port, path) as late:
                assert late.status == status, path
