"""Clients that do not read: the budget of unsent output, and the limit on an account's subscriptions."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import signal
import socket
import ssl
import time

import pytest

import crowd
from background import MemoryWatch
from castle import Cluster, Customer, Worker, exchange, until
from certificates import Certificate, install
from costly_streams import REPORTS, Hoarder, narrow_link, subscribe
from fix import FIXCluster, Key, Session
from raw_socket import RawSocket, frame, signed

SEATS = 100
SELF_TRADE = {"selfTradePreventionMode": "NONE", "newOrderRespType": "ACK"}


def listen_key(customer):
    headers = {"X-MBX-APIKEY": customer.key}
    return exchange(customer.cluster.client_ports[0], "POST", "/api/v3/userDataStream", headers=headers)[2]["listenKey"]


def socket_bytes(port):
    """The bytes in the kernel's send buffers of the node's connections on a port."""
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(int(row[4].split(":")[0], 16) for row in rows if int(row[1].split(":")[1], 16) == port)


def read_reports(link, count):
    """Returns the sequence numbers of the next execution reports."""
    events = (link.answer()["event"] for _ in iter(int, 1))
    reports = (event for event in events if event["e"] == "executionReport")
    return [tuple(map(int, next(reports)["sequence"].split("-"))) for _ in range(count)]


def test_an_accounts_subscriptions_are_limited_over_all_transports():
    with Cluster(nodes=1) as cluster, contextlib.ExitStack() as stack:
        def connect(path="/ws-api/v3"):
            return stack.enter_context(RawSocket(cluster.client_ports[0], path))

        main = cluster.customer("main")
        made = cluster.admin("POST", "/admin/v1/accounts", {"name": "desk", "parent": "main"})
        desk = Customer(cluster, "desk", made["apiKey"], made["secretKey"], made["accountId"])
        cluster.wait_shown()
        key = listen_key(main)
        listeners = [connect(f"/ws/{key}") for _ in range(SEATS // 2)]
        assert all(link.market("LIST_SUBSCRIPTIONS")["result"] == [key] for link in listeners)
        sessions = [connect() for _ in range(SEATS // 2)]
        assert {subscribe(link, main)["status"] for link in sessions} == {200}

        late = connect()
        refusal = subscribe(late, main)
        assert (refusal["status"], refusal.get("error", {}).get("code")) == (429, -1034)
        assert f"the limit is {SEATS} per account" in refusal["error"]["msg"]
        listener = connect(f"/ws/{key}")
        assert (listener.answer()["code"], listener.end()) == (-1034, 1013)
        assert cluster.metrics(0)["castle_user_data_refused_total"] == 2
        assert subscribe(late, desk)["status"] == 200

        sessions[0].ask("userDataStream.unsubscribe")
        while "id" not in sessions[0].answer():
            pass
        assert subscribe(late, main)["status"] == 200
        listeners[0].socket.close()
        until(10, "a closed connection keeps its seat", lambda: subscribe(sessions[0], main)["status"] == 200)
        assert subscribe(connect(), main)["status"] == 429


def test_a_client_whose_old_connections_are_dead_replaces_them():
    with Cluster(nodes=1, extra=crowd.FLAGS) as cluster, contextlib.ExitStack() as stack:
        customer = cluster.customer("roaming")
        cluster.wait_shown()
        alive, *dead, new = (stack.enter_context(RawSocket(cluster.client_ports[0])) for _ in range(SEATS + 1))
        assert {subscribe(link, customer)["status"] for link in [alive, *dead]} == {200}
        assert subscribe(new, customer)["status"] == 429
        alive.socket.settimeout(60)
        first, ping = alive.read()
        assert first == 0x89
        alive.send(frame(0x8A, ping))
        until(30, "the dead connections keep their seats", lambda: subscribe(new, customer)["status"] == 200, pause=0.5)
        until(10, "none is closed", lambda: cluster.metrics(0)["castle_streams_cut_policy_total"] == 1)
        alive.ask("session.subscriptions")
        assert alive.answer()["result"] == [{"subscriptionId": 0}]


def test_unread_user_data_costs_little_and_a_reader_of_the_account_misses_nothing():
    with Cluster(nodes=1) as cluster, RawSocket(cluster.client_ports[0]) as reader:
        hoarder = Hoarder(cluster, tenths=1)
        assert subscribe(reader, hoarder.accounts[0])["status"] == 200
        memory = MemoryWatch(cluster)
        with hoarder.subscribed() as codes, concurrent.futures.ThreadPoolExecutor() as pool:
            reading = pool.submit(read_reports, reader, REPORTS)
            assert hoarder.place_orders() == 90
            numbers = reading.result()
            assert numbers == sorted(set(numbers))
            assert memory.further_mib() <= 256
            assert socket_bytes(cluster.client_ports[0]) <= SEATS * 128 << 10
        assert codes == {None: SEATS - 1, -1034: hoarder.connections - SEATS + 1}
        until(20, "output is still counted", lambda: cluster.metrics(0)["castle_output_bytes"] == 0)
        assert cluster.metrics(0)['castle_longest_step_seconds{thread="event loops"}'] > 0


def test_a_subscriber_gets_a_whole_burst_beside_many_that_do_not_read():
    with Cluster(nodes=1, extra=crowd.FLAGS) as cluster, contextlib.ExitStack() as stack:
        trader, port = crowd.list_markets(cluster, ["ICE"]), cluster.client_ports[0]
        crowd.place_icebergs(cluster, "ICE", 1)
        cluster.wait_shown()
        for number in range(500):
            stack.enter_context(RawSocket(port, "/ws/iceusdt@trade", link=narrow_link(port, number)))
        reader, memory = stack.enter_context(crowd.Subscriber(port, "ICE")), MemoryWatch(cluster)
        trader.order("ICEUSDT", "SELL", "MARKET", quantity="200", newOrderRespType="ACK")
        assert [int(text) for text in re.findall(rb'"t":(\d+),', reader.read_until(20_001))] == list(range(2, 20_002))
        assert memory.further_mib() + (socket_bytes(port) >> 20) <= 256
        until(30, "hoarders remain", lambda: cluster.metrics(0)["castle_streams_cut_slow_total"] == 500)


def list_many_markets(cluster):
    for base in (f"M{number}" for number in range(300)):
        cluster.admin("POST", "/admin/v1/assets", {"name": base})
        market = {"base": base, "quote": "USDT", "tickSize": "1", "stepSize": "1"}
        cluster.admin("POST", "/admin/v1/symbols", market)
    cluster.wait_shown()


def use_tls(cluster, folder):
    install(folder, [Certificate("node")])
    certificate, key = folder / "tls.pem", folder / "tls.key"
    cluster.extra += [f"--tls-certificate={certificate}", f"--tls-key={key}"]
    cluster.tls = ssl.create_default_context(cafile=certificate)


@pytest.mark.parametrize(("is_websocket", "is_secure"), [(False, False), (True, False), (True, True)])
def test_unread_responses_keep_the_budget_and_the_fullest_connections_go_first(is_websocket, is_secure, tmp_path):
    cluster = Cluster(nodes=1, extra=crowd.FLAGS)
    if is_secure:
        use_tls(cluster, tmp_path)
    port, tls = cluster.client_ports[0], cluster.tls

    def request(link, count):
        if is_websocket:
            link = RawSocket(port, link=link)
            link.send(frame(0x81, json.dumps({"id": 1, "method": "exchangeInfo"}).encode()) * count)
        else:
            link.sendall(b"GET /api/v3/exchangeInfo HTTP/1.1\r\nHost: castle\r\n\r\n" * count)

    def hoard():
        reads = cluster.metrics(0)["castle_reads_total"]
        request(stack.enter_context(narrow_link(port, tls=tls)), 60)
        until(30, "the requests wait", lambda: cluster.metrics(0)["castle_reads_total"] > reads)
        # This query follows the others in their queue.
        cluster.public("/api/v3/depth?symbol=M0USDT")

    def is_within_budget():
        metrics = cluster.metrics(0)
        return metrics["castle_output_bytes"] <= metrics["castle_output_budget_bytes"]

    def read_response(link):
        received = bytearray()
        while b'"M299USDT"' not in received:
            assert (chunk := link.recv(1 << 20))
            received += chunk

    with cluster, contextlib.ExitStack() as stack:
        list_many_markets(cluster)
        memory = MemoryWatch(cluster)
        for _ in range(40):
            hoard()
        assert memory.further_mib() <= 256
        until(30, "the budget is exceeded", is_within_budget)
        stack.close()
        until(30, "output is still counted", lambda: cluster.metrics(0)["castle_output_bytes"] == 0)
        cut = cluster.metrics(0)["castle_output_cut_total"]
        # This client is as slow as the others and has waited longer, but holds one response instead of 60.
        modest = stack.enter_context(narrow_link(port, tls=tls))
        request(modest, 1)
        for _ in range(8):
            hoard()
            until(30, "the budget is exceeded", is_within_budget)
        assert 0 < cluster.metrics(0)["castle_output_cut_total"] - cut < 8
        read_response(modest)


class SlowReader(Worker):
    """Reads about 200 KiB a second from each of its sockets, so that none has stalled."""

    def __init__(self):
        super().__init__()
        self.links = []

    def one(self):
        for link in self.links:
            with contextlib.suppress(OSError):
                link.recv(4096, socket.MSG_DONTWAIT)
        time.sleep(0.02)


def test_clients_that_read_slowly_cannot_hold_up_a_replay():
    with Cluster(nodes=1, extra=crowd.FLAGS) as cluster, contextlib.ExitStack() as stack:
        trader, port = crowd.list_markets(cluster, ["ICE"]), cluster.client_ports[0]
        list_many_markets(cluster)
        live, resumed = (stack.enter_context(RawSocket(port)) for _ in range(2))
        subscribe(live, trader)
        crowd.place_all(cluster, [(trader, "ICE", crowd.limit("BUY", 10))] * 2)
        first, second = (live.answer()["event"]["sequence"] for _ in range(2))
        reader = stack.enter_context(SlowReader())

        def hoard():
            """Adds about 10 MiB, and returns whether the output is now between scarcity and the ceiling."""
            reads, link = cluster.metrics(0)["castle_reads_total"], stack.enter_context(narrow_link(port))
            link.sendall(b"GET /api/v3/exchangeInfo HTTP/1.1\r\nHost: castle\r\n\r\n" * 25)
            link.setblocking(False)
            reader.links.append(link)
            until(30, "the requests wait", lambda: cluster.metrics(0)["castle_reads_total"] > reads)
            cluster.public("/api/v3/depth?symbol=M0USDT")
            return cluster.metrics(0)["castle_output_bytes"] > 114 << 20

        def cut():
            return cluster.metrics(0)["castle_output_cut_total"]

        until(60, "output is not scarce", lambda: hoard() or cut())
        resumed.ask("userDataStream.subscribe.signature", **signed(trader, recvWindow=60_000, after=first))
        assert resumed.answer()["status"] == 200
        assert resumed.answer()["event"]["sequence"] == second
        # The replay resumes when connections are chosen. Their event loops close and count them later.
        until(10, "no connection is closed", cut)
        assert cut() < len(reader.links)


def bid_slices(cluster, count):
    """Lists a market in which a sale of `count` / 100 makes `count` trades, and returns the bidder."""
    trader = crowd.list_markets(cluster, ["ICE"])
    crowd.place_all(cluster, [(trader, "ICE", crowd.limit("BUY", 1000, icebergQty="0.01"))] * (count // 100))
    cluster.wait_shown()
    return trader


@pytest.mark.parametrize("ending", ["response", "unsubscribe", "revocation", "shutdown"])
def test_nothing_overtakes_or_discards_earlier_user_data(ending):
    with Cluster(nodes=1, extra=crowd.FLAGS) as cluster:
        trader, port = bid_slices(cluster, 500), cluster.client_ports[0]
        key = listen_key(trader)
        path = f"/ws/{key}" if ending == "revocation" else "/ws-api/v3"
        with RawSocket(port, path, link=narrow_link(port)) as link:
            link.market("LIST_SUBSCRIPTIONS") if ending == "revocation" else subscribe(link, trader)
            trader.order("ICEUSDT", "SELL", "MARKET", quantity="5", **SELF_TRADE)
            # This query follows the order's events.
            trader.balances()
            if ending == "response":
                link.ask("account.status", **signed(trader, recvWindow=60_000))
            elif ending == "unsubscribe":
                link.ask("userDataStream.unsubscribe")
            elif ending == "revocation":
                headers = {"X-MBX-APIKEY": trader.key}
                exchange(port, "DELETE", f"/api/v3/userDataStream?listenKey={key}", headers=headers)
                # The node looks for ended permits once a second.
                time.sleep(1.1)
            else:
                cluster.processes[0].send_signal(signal.SIGTERM)
            kinds = (message.get("event", message).get("e") for message in iter(link.answer, None))
            assert [next(kinds) for _ in range(1002)] == ["executionReport"] * 1001 + ["outboundAccountPosition"]
            if ending == "shutdown":
                assert link.end() == 1001


@pytest.mark.parametrize("request_", [("V", "262=trades|263=2"), ("5", "")])
def test_a_fix_request_does_not_discard_earlier_market_data(request_):
    with FIXCluster(nodes=1, extra=crowd.FLAGS) as cluster:
        trader = bid_slices(cluster, 2000)
        with Session(Key(cluster, trader.name), market=True, receive_buffer=4096).log_on() as session:
            session.send("V", "262=trades|263=1|146=1|55=ICEUSDT|267=1|269=2")
            session.settle()
            trader.order("ICEUSDT", "SELL", "MARKET", quantity="20", **SELF_TRADE)
            until(30, "the trades are not published", lambda: crowd.trade_count(cluster, "ICE") == 2001)
            session.send(*request_)
            messages = session.rest() if request_[0] == "5" else session.settle()
            assert sum(message[35] == "X" for message in messages) == 2000


def test_a_slow_client_that_ends_its_side_gets_its_whole_response():
    with Cluster(nodes=1) as cluster, narrow_link(cluster.client_ports[0]) as link:
        responses = cluster.metrics(0)['castle_http_responses_total{class="2xx"}']
        link.sendall(b"GET /api/v3/exchangeInfo HTTP/1.1\r\nHost: castle\r\n\r\n" * 60)
        until(10, "nothing waits for the client", lambda: cluster.metrics(0)["castle_output_bytes"] > 0)
        assert cluster.metrics(0)['castle_http_responses_total{class="2xx"}'] > responses
        link.shutdown(socket.SHUT_WR)
        assert link.makefile("rb").read().count(b"HTTP/1.1 200") == 60


def test_the_unread_output_of_a_fix_session_counts():
    with FIXCluster(nodes=1) as cluster:
        with Session(Key(cluster, cluster.customer("idle").name), receive_buffer=4096).log_on() as session:
            for _ in range(100):
                session.send("1", "112=" + "r" * 8000)
            until(20, "the output is not counted", lambda: cluster.metrics(0)["castle_output_bytes"] >= 700_000)
        until(20, "the output is still counted", lambda: cluster.metrics(0)["castle_output_bytes"] == 0)
