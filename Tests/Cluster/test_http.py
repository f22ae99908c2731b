"""HTTP as its RFCs say: half-closed clients, absolute targets, offers of HTTP/2, gzip, and who is one too many."""

import gzip
import json
import re
import socket

import pytest

from castle import Cluster


@pytest.fixture(scope="module")
def cluster():
    with Cluster(nodes=1, extra=["--connections-per-address", "5"]) as running:
        yield running


@pytest.fixture
def port(cluster):
    return cluster.client_ports[0]


def connect(port):
    return socket.create_connection(("127.0.0.1", port), timeout=10)


def get(target, *headers):
    return "\r\n".join([f"GET {target} HTTP/1.1", "Host: x", *headers, "", ""]).encode()


class Answers:
    """Reads one answer after another."""

    def __init__(self, link):
        self.file = link.makefile("rb")

    def next(self):
        status = self.file.readline().split()
        headers = {}
        while line := self.file.readline().strip():
            name, _, value = line.decode().partition(":")
            headers[name.lower()] = value.strip()
        return int(status[1]), headers, self.file.read(int(headers["content-length"]))


def test_a_client_that_ends_its_side_gets_all_answers(port):
    with connect(port) as link:
        # The end travels with the requests: the node knows of it when it gives the last answer.
        link.sendall(get("/api/v3/time") + get("/api/v3/exchangeInfo") + get("/api/v3/ping"), socket.MSG_MORE)
        link.shutdown(socket.SHUT_WR)
        answers = Answers(link)
        assert b"serverTime" in answers.next()[2]
        assert b"symbols" in answers.next()[2]
        status, headers, body = answers.next()
        assert (status, headers["connection"], body) == (200, "close", b"{}")
        assert answers.file.read() == b""
    with connect(port) as link:  # nothing is due
        link.shutdown(socket.SHUT_WR)
        assert link.recv(1) == b""
    with connect(port) as link:  # half a request
        link.sendall(get("/api/v3/time")[:-2])
        link.shutdown(socket.SHUT_WR)
        assert Answers(link).next()[0] == 400


def test_every_answer_has_its_date(port):
    with connect(port) as link:
        answers = Answers(link)
        for target in ("/api/v3/time", "/nothing", "/api/v3/account"):
            link.sendall(get(target))
            assert re.fullmatch(r"\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT", answers.next()[1]["date"])


def test_a_target_in_absolute_form_is_its_path(port):
    with connect(port) as link:
        answers = Answers(link)
        for target in ("http://castle:1/api/v3/depth?symbol=BTCUSDT", "HTTPS://castle/api/v3/ping"):
            link.sendall(get(target))
            assert answers.next()[0] == 200
        link.sendall(get("http://castle"))
        assert answers.next()[0] == 200  # the page
        link.sendall(get("ftp://castle/api/v3/ping"))
        assert answers.next()[0] == 400


def test_an_offer_of_another_protocol_is_answered_and_the_connection_goes_on(port):
    offer = ("Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAMAAABkAARAAAAAAAIAAAAA")
    with connect(port) as link:
        answers = Answers(link)
        for _ in range(3):
            link.sendall(get("/api/v3/time", *offer))
            status, headers, _ = answers.next()
            assert (status, headers["connection"]) == (200, "keep-alive")
        others = [("Connection: keep-alive, upgrade", "Upgrade: h2c"), ("Upgrade: a, b", "Connection:Upgrade ")]
        for one in [offer, *others]:
            link.sendall((get("/api/v3/time", *one) + get("/api/v3/ping")) * 5)
            for _ in range(5):
                assert b"serverTime" in answers.next()[2]
                assert answers.next()[2] == b"{}"
        post = get("/api/v3/time", *offer, "Content-Length: 3").replace(b"GET", b"POST") + b"a=1"
        link.sendall((post + get("/api/v3/ping")) * 2)
        for _ in range(2):
            assert answers.next()[0] == 405
            assert answers.next()[2] == b"{}"


def test_large_answers_are_compressed_for_who_takes_it(cluster, port):
    customer = cluster.customer("reader", USDT=1_000_000)
    for i in range(30):
        customer.order("BTCUSDT", "BUY", quantity="0.001", price=str(20_000 + i), timeInForce="GTC")
    key = f"X-MBX-APIKEY: {customer.key}"

    def ask(*headers):
        return get("/api/v3/allOrders?" + customer.sign({"symbol": "BTCUSDT"}), key, *headers)

    with connect(port) as link:
        answers = Answers(link)
        link.sendall(ask())
        plain = answers.next()
        assert "content-encoding" not in plain[1] and len(json.loads(plain[2])) == 30
        for accepted in ("gzip, deflate", "br;q=1.0, GZIP;q=0.8, *;q=0.1"):
            # The small one, which is not compressed, keeps its place behind the large one.
            link.sendall(ask(f"Accept-Encoding: {accepted}") + get("/api/v3/ping", f"Accept-Encoding: {accepted}"))
            status, headers, body = answers.next()
            assert (status, headers["content-encoding"], headers["vary"]) == (200, "gzip", "Accept-Encoding")
            assert gzip.decompress(body) == plain[2] and len(body) < len(plain[2]) / 3
            assert answers.next()[2] == b"{}"
        for refused in ("identity", "gzip;q=0", "gzip; q=0.000, br"):
            link.sendall(ask(f"Accept-Encoding: {refused}"))
            assert answers.next()[2] == plain[2]


def test_one_connection_too_many_reads_429(port):
    links, status = [], 200
    try:
        while status == 200 and len(links) < 6:  # those of the tests before may still be closing
            links.append(connect(port))
            links[-1].sendall(get("/api/v3/ping"))
            status, headers, body = Answers(links[-1]).next()
        assert (status, headers["connection"], json.loads(body)["code"]) == (429, "close", -1003)
        assert int(headers["retry-after"]) > 0
        assert links[-1].recv(1) == b""
    finally:
        for link in links:
            link.close()


def test_a_long_run_of_combining_marks_does_not_hang_the_node(port):
    name = "a" + "\u0301" * 15_000 + "\u0316" * 15_000
    body = json.dumps({name: 1, **{f"k{n}": 1 for n in range(250)}}, ensure_ascii=False).encode()
    head = f"POST /castle/v1/login HTTP/1.1\r\nHost: x\r\nX-Castle-CSRF: none\r\nContent-Length: {len(body)}\r\n\r\n"
    # Connections of earlier tests may still count towards the limit of 127.0.0.1.
    with socket.create_connection(("127.0.0.1", port), 10, ("127.0.0.9", 0)) as link:
        link.sendall(head.encode() + body)
        assert json.loads(Answers(link).next()[2])["key"] == "error.fieldMissing"
