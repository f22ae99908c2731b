"""Logins on several nodes at once, under a change of leader, and what is left of a secret on disk."""

import collections
import concurrent.futures
import json
import re
import socket
import threading
import time

import pytest
from browser import PASSWORD, Browser, customer, invite, totp
from castle import Cluster, Refused, Unanswered, stored
from people import Clock
from raw_socket import RawSocket

ORDER = "/api/v3/order?symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.01&price=20000"


@pytest.fixture(scope="module")
def cluster():
    # Passwords are hashed at a low priority, and these tests count the hashes that finish in time.
    with Cluster() as running:
        running.trader = running.customer("trader", USDT=1_000_000)
        running.wait_level()
        yield running


def hashed(cluster):
    """How many passwords all nodes have compared."""
    return sum(cluster.metrics(n)["castle_passwords_hashed_total"] for n in range(cluster.count))


def at_once(calls):
    """Runs all calls side by side, and returns the codes of their refusals."""
    gate = threading.Barrier(len(calls))

    def run(call):
        gate.wait()
        return call()

    with concurrent.futures.ThreadPoolExecutor(len(calls)) as threads:
        return [f.result() for f in [threads.submit(run, call) for call in calls]]


def test_a_login_counts_on_every_node_until_it_ends(cluster):
    browser = customer(cluster, "ada@example.com", "trader")
    for node in range(3):
        assert browser.send("GET", "me", node=node)["login"] == "ada@example.com"
        assert browser.send("POST", ORDER, node=node)["status"] == "NEW"
    assert len(browser.send("GET", "/api/v3/openOrders", node=1)) == 3
    # What a repeated request means says the page.
    named = {"Idempotency-Key": "0123456789abcdef"}
    assert len({browser.send("POST", ORDER, node=n, headers=named)["orderId"] for n in (0, 1, 2, 0)}) == 1
    thief = browser.copy()
    browser.send("POST", "logout", node=2)
    for node in range(3):
        assert thief.refusal("GET", "me", node=node) == "login"
        for method, path in [("GET", "/api/v3/openOrders"), ("POST", ORDER)]:
            with pytest.raises(Refused):
                thief.send(method, path, node=node)


def test_a_secret_that_does_not_work_is_never_shown(cluster):
    browser = customer(cluster, "lost@example.com")
    named = {"Idempotency-Key": "made once, whoever repeats it"}
    made = browser.send("POST", "keys", {"password": PASSWORD}, headers=named)
    assert browser.refusal("POST", "keys", {"password": PASSWORD}, node=1, headers=named) == "shown"
    assert [k["apiKey"] for k in browser.send("GET", "keys", node=2)["keys"]] == [made["apiKey"]]


def test_a_stream_of_user_data_closes_with_its_login(cluster):
    browser = customer(cluster, "stream@example.com")
    port = cluster.client_ports[1]
    cookie = "; ".join(f"{k}={v}" for k, v in browser.cookies.items())
    with RawSocket(port, Cookie=cookie, Origin="https://evil.example") as foreign:
        assert foreign.status == 403
    with RawSocket(port, Cookie=cookie, Origin="http://x") as s:
        assert s.status == 101
        s.ask("userDataStream.subscribe")
        assert s.answer()["result"] == {"subscriptionId": 0}
        browser.send("POST", "logout", node=0)
        assert s.answer()["event"]["e"] == "eventStreamTerminated"


def test_a_cookie_with_another_secret_opens_no_stream(cluster):
    browser = customer(cluster, "listened@example.com")
    assert browser.send("GET", "me", node=1)
    forged = f"castle={browser.cookies['castle'][:-4]}AAAA"
    with RawSocket(cluster.client_ports[1], Cookie=forged, Origin="http://x") as s:
        for method in ["userDataStream.subscribe", "userDataStream.subscribe.signature", "account.status"]:
            s.ask(method)
            assert s.answer()["status"] in (400, 401), method


def test_guesses_at_three_nodes_at_once_are_not_more_than_at_one(cluster):
    known = customer(cluster, "target@example.com")
    known.send("POST", "logout")
    before = hashed(cluster)

    def guess(number):
        return lambda: Browser(cluster).refusal(
            "POST", "login", {"name": "target@example.com", "password": f"guess {number}"}, node=number % 3)

    answers = at_once([guess(n) for n in range(60)])
    # Those that found no place are told so, and not counted.
    assert set(answers) <= {"wrong", "wait", "busy"} and answers.count("wrong") == 5, answers
    assert hashed(cluster) - before == 5
    assert Browser(cluster).refusal(
        "POST", "login", {"name": "target@example.com", "password": PASSWORD}, node=1) == "wait"
    assert known.login("target@example.com", node=2)["person"]


def guesses(cluster, address, name, count):
    """The codes with which so many wrong passwords are refused; they are sent in a row, over one connection."""
    body = json.dumps({"name": name, "password": "a guess of many"})
    head = f"POST /castle/v1/login HTTP/1.1\r\nHost: x\r\nX-Castle-CSRF: none\r\nContent-Length: {len(body)}\r\n\r\n"
    with socket.create_connection(("127.0.0.1", cluster.client_ports[0]), 60, (address, 0)) as link:
        link.sendall((head + body).encode() * count)
        link.shutdown(socket.SHUT_WR)
        return re.findall(r'"code":"(\w+)"', link.makefile().read())


def test_of_ten_thousand_tries_at_one_name_as_many_are_compared_as_the_waits_allow():
    single, name = Cluster(nodes=1), "target@example.com"
    clock = Clock(single)
    with single.environment(clock.variables), single:
        known, addresses = customer(single, name), [Browser(single).address for _ in range(100)]
        # After a pause of so many seconds, so many are compared: the waits are a minute, 15, an hour, and a day.
        for pause, compared in [(0, 5), (65, 5), (905, 5), (3_000, 0), (605, 5)]:
            clock.move(pause)
            before = hashed(single)
            with concurrent.futures.ThreadPoolExecutor(8) as threads:
                answers = threads.map(lambda address: guesses(single, address, name, 20), addresses)
            codes = collections.Counter(code for some in answers for code in some)
            assert (codes["wrong"], codes["wait"] + codes["busy"]) == (compared, 2_000 - compared), (pause, codes)
            assert hashed(single) - before == compared
            assert known.login(name)["person"]


def test_a_code_that_is_sent_to_two_nodes_at_once_counts_at_one(cluster):
    browser = customer(cluster, "codes@example.com")
    secret, _ = browser.add_factor()
    # The code that confirmed the factor is used.
    code = totp(secret, step=1)
    body = {"name": "codes@example.com", "password": PASSWORD, "code": code}
    answers = at_once([lambda n=n: Browser(cluster).refusal("POST", "login", body, node=n) for n in range(3)])
    assert sorted(answers, key=str) == [None, "used", "used"], answers


def test_a_leader_that_dies_during_logins_costs_nobody_his(cluster):
    names = [f"crowd{n}@example.com" for n in range(6)]
    for name in names:
        customer(cluster, name)
    leader = cluster.leader()
    others = [n for n in range(3) if n != leader]
    browsers = [Browser(cluster) for _ in names]

    def login(number):
        for _ in range(40):
            try:
                return browsers[number].login(names[number], node=others[number % 2])["account"]
            except (Refused, Unanswered) as error:
                if isinstance(error, Refused) and error.code not in ("busy", "unclear"):
                    raise
                time.sleep(0.2)
        raise AssertionError("no login")

    with concurrent.futures.ThreadPoolExecutor(len(names)) as threads:
        waiting = [threads.submit(login, n) for n in range(len(names))]
        time.sleep(0.05)
        cluster.kill(leader)
        accounts = [w.result() for w in waiting]
    assert len(set(accounts)) == len(names)
    cluster.serve(leader)
    for browser, name in zip(browsers, names, strict=True):
        assert browser.send("GET", "me", node=leader)["login"] == name
    cluster.check_hashes()


def test_nothing_on_disk_tells_who_somebody_is(cluster):
    browser = customer(cluster, "planted-name@example.com")
    secret, codes = browser.add_factor()
    browser.send("PUT", "profile", {"name": "Planted Person", "phishingWord": "planted word"})
    planted = ["planted-name", "Planted Person", "planted word", PASSWORD, secret, *codes, browser.address,
               *browser.cookies.values()]
    planted += [code.replace("-", "") for code in codes]
    cluster.wait_level()
    for node in range(3):
        cluster.admin("POST", "/admin/v1/snapshots", node=node, timeout=60)
    plain, size = set(), 0
    for path, raw in stored(cluster.folder):
        size += len(raw)
        # What is no secret is found, so the search would find one.
        if cluster.trader.key.encode() in raw:
            plain.add(path.relative_to(cluster.folder).parts[:2])
        found = [text for text in planted if text.encode() in raw]
        assert not found, f"{path}: {found}"
    assert size > 1 << 20 and len(plain) >= 6, plain


@pytest.mark.parametrize("name", [" ADA2@Example.COM ", "ada2@example.com\n", "\u00a0ada2@example.com"])
def test_a_name_is_taken_as_it_is_typed(cluster, name):
    if "ada2" not in cluster.customers:
        cluster.customers["ada2"] = invite(cluster, "Ada2@example.com")
        Browser(cluster).accept(f"  {cluster.customers['ada2']}\n")
    assert Browser(cluster).login(name)["account"]


def test_an_api_key_opens_nothing_of_a_person(cluster):
    key = {"X-MBX-APIKEY": cluster.trader.key}
    for method, path in [("GET", "me"), ("GET", "keys"), ("POST", "keys"), ("GET", "statement"), ("DELETE", "me")]:
        assert Browser(cluster).refusal(method, path, headers=key) == "login"
