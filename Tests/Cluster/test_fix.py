"""FIX order entry, drop copy and market data on real nodes.

Not here: the session rules that need no cluster (Tests/GatewayTests/FIX), real client libraries (Tests/Compat).
"""

import contextlib
import itertools
import signal
import socket
import subprocess
import time

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from castle import BUILD, until
from fix import FIXCluster, Key, Message, Session, frame
from raw_socket import RawSocket, signed
from test_exctl import ok
from test_tls import Issuer

SYMBOL = "BTCUSDT"
GENEROUS = [
    "--request-weight-per-minute", "1000000", "--fix-messages-per-10-seconds", "1000000",
    "--websocket-attempts-per-5-minutes", "10000"]
# Lets an order trade with its own account.
SELF_TRADE = "|25001=1"
names = (f"trader{number}" for number in itertools.count())


def limit(name, side=1, price=50_000, quantity="0.01"):
    return f"11={name}|55={SYMBOL}|54={side}|40=2|59=1|38={quantity}|44={price}"


def trader(cluster, **terms):
    """A funded account with an HMAC key for REST, and an Ed25519 key as `fix`."""
    customer = cluster.customer(next(names), node=cluster.alive()[0], BTC=1000, USDT=100_000_000)
    customer.fix = Key(cluster, customer.name, **terms)
    return customer


def open_orders(customer, node=0):
    return [order["clientOrderId"] for order in customer.get("/api/v3/openOrders", node, symbol=SYMBOL)]


def refused_logon(session, *fields, **options):
    """The Reject of a Logon, after checking that a Logout with the same reason ends the connection."""
    with session:
        session.send_logon(*fields, **options)
        reject, logout = session.rest()
    logout.has(f"35=5|58={reject[58]} ({reject[25016]})")
    return reject.has("35=3|372=A")


@pytest.fixture(scope="module")
def node():
    with FIXCluster(nodes=1, extra=GENEROUS) as cluster:
        yield cluster


@pytest.fixture
def pair(node):
    """Two traders. The book is empty again afterwards."""
    both = trader(node), trader(node)
    yield both
    for customer in both:
        if open_orders(customer):
            customer.send("DELETE", "/api/v3/openOrders", {"symbol": SYMBOL})


# -- orders


def test_a_rebate_is_a_negative_commission_in_every_report():
    with FIXCluster(nodes=1) as cluster:
        anna, bert = trader(cluster), trader(cluster)
        ok(cluster, "settings", "fee-tiers", "--asset", "USDT", "--tier", "0:-0.01%:0.08%")
        with Session(anna.fix).log_on() as orders, RawSocket(cluster.client_ports[0]) as stream:
            orders.ask("D", limit("a1", side=2, quantity="0.5")).has("150=0")
            stream.ask("userDataStream.subscribe.signature", **signed(anna))
            assert stream.answer()["status"] == 200
            bert.order(SYMBOL, "BUY", price="50000", quantity="0.5")
            orders.read().has("150=F|137=-0.00005000|138=BTC")
            report, position = stream.answer()["event"], stream.answer()["event"]
        assert (report["x"], report["n"], report["N"]) == ("TRADE", "-0.00005000", "BTC")
        assert {"a": "BTC", "f": "999.50005000", "l": "0.00000000"} in position["B"]


def test_reports_equal_the_rest_api_and_the_drop_copy(pair):
    anna, bert = pair
    with Session(anna.fix).log_on() as orders, Session(anna.fix).log_on("9406=Y") as copy:
        assert len(orders.logon[25037]) == 36
        new = orders.ask("D", limit("a1", quantity="0.03") + "|847=1000000|7940=7").has(
            "35=8|150=0|39=0|11=a1|38=0.03000000|44=50000.00000000|151=0.03000000|636=Y|847=1000000|7940=7|26002=")
        bert.order(SYMBOL, "SELL", price="50000", quantity="0.01")
        [trade] = anna.trades(SYMBOL)
        fill = orders.read().has(
            f"150=F|39=1|37={new[37]}|1003={trade['id']}|31={trade['price']}|32={trade['qty']}|1057=N|"
            f"137={trade['commission']}|138={trade['commissionAsset']}|14=0.01000000|151=0.02000000")
        amended = orders.ask("XAK", f"11=a2|41=a1|55={SYMBOL}|38=0.02").has("150=5|11=a2|41=a1|151=0.01000000")
        orders.send("XCN", f"25033=1|37={new[37]}|25034=c1|" + limit("a3", price=49_000))
        gone, replaced = orders.take(2)
        gone.has("150=4|39=4|11=c1|41=a2|151=0.00000000")
        replaced.has("150=0|11=a3")
        anna.order(SYMBOL, "BUY", price="48000", quantity="0.01", newClientOrderId="rest")
        other = orders.read().has("150=0|11=rest")
        cancelled = orders.ask("F", f"11=c2|41=a3|55={SYMBOL}").has("150=4|11=c2|41=a3")
        last = orders.ask("q", f"11=c3|55={SYMBOL}|530=1").has("35=8|150=4|11=c3|41=rest")
        orders.read().has("35=r|11=c3|531=1|533=1")
        reports = [new, fill, amended, gone, replaced, other, cancelled, last]
        assert [report.body() for report in copy.take(8)] == [report.body() for report in reports]
        copy.ask("D", limit("d1")).has("35=3|25016=-1183")
        limits = orders.ask("XLQ", "6136=q").has("35=XLR|6136=q").entries(25004)
        assert [(entry[25004], entry[25006]) for entry in limits] == [
            ("2", "1000000"), ("1", "1000000"), ("1", "100000000")]
        assert limits[0][25005] == "7"
        assert int(limits[2][25005]) == anna.get("/api/v3/rateLimit/order")[1]["count"]
        orders.ask("5").has("35=5")
        assert orders.rest() == []


def test_every_order_type_reaches_the_engine_as_its_rest_form(pair):
    anna, bert = pair
    bert.order(SYMBOL, "SELL", price="50000", quantity="1")
    bert.order(SYMBOL, "BUY", price="49900", quantity="1")
    stop = "38=0.01|1100=4|1101=1|1107=2"
    forms = [
        ("MARKET", "54=1|40=1|38=0.01"), ("MARKET", "54=1|40=1|152=500.00000000"),
        ("LIMIT_MAKER", "54=1|40=2|18=6|38=0.01|44=49000.00000000"),
        ("LIMIT", "54=1|40=2|59=3|38=0.01|44=49000.00000000|25001=3"),
        ("LIMIT", "54=1|40=2|59=1|38=0.01|44=49000.00000000|111=0.00500000"),
        ("LIMIT", "54=1|40=P|59=1|38=0.01|1094=5|835=1|836=3|211=0"),
        ("STOP_LOSS", f"54=1|40=3|{stop}|1109=U|1102=51000.00000000"),
        ("STOP_LOSS_LIMIT", f"54=2|40=4|59=1|44=49000.00000000|{stop}|1109=D|1102=49000.00000000|25009=100"),
        ("TAKE_PROFIT", f"54=2|40=3|{stop}|25009=100"),
        ("TAKE_PROFIT_LIMIT", f"54=1|40=4|59=1|44=49000.00000000|{stop}|1109=D|1102=49000.00000000")]
    with Session(anna.fix).log_on() as session:
        for number, (kind, fields) in enumerate(forms):
            session.send("D", f"11=t{number}|55={SYMBOL}|{fields}")
            session.settle()[0].has("150=0|" + fields.replace("38=0.01", "38=0.01000000"))
            assert anna.get("/api/v3/order", symbol=SYMBOL, origClientOrderId=f"t{number}")["type"] == kind
        session.send("D", limit("stp", side=2, price=49_900, quantity="1.01") + "|25001=2")
        session.settle()[-1].has("11=stp|150=C|39=C|25026=0.01000000|25031=0.01000000")


def test_order_lists(pair):
    anna, bert = pair
    bert.order(SYMBOL, "SELL", price="50000", quantity="0.01")
    anna.order(SYMBOL, "BUY", price="50000", quantity="0.01")
    release, cancel = "25011=3|25012=0|25013=1", "25011={}|25012={}|25013=2"
    below = f"55={SYMBOL}|54=2|40=3|1102=45000|1109=D"
    above = f"55={SYMBOL}|54=2|40=2|18=6|44=55000"
    both = f"25010=2|{release}|{cancel}"
    lists = {
        "oco": f"1385=1|73=2|11=oco0|{below}|38=0.01|25010=1|{cancel.format(2, 1)}|"
               f"11=oco1|{above}|38=0.010|25010=1|{cancel.format(1, 0)}",
        "oto": f"1385=2|73=2|{limit('oto0', price=49_000)}|11=oto1|{above}|38=0.01|25010=1|{release}",
        "opo": f"1385=2|25046=Y|73=2|{limit('opo0', price=49_000)}|11=opo1|{above}|25010=1|{release}",
        "otoco": f"1385=2|73=3|{limit('otoco0', price=49_000)}|11=otoco1|{below}|38=0.01|{both.format(2, 2)}|"
                 f"11=otoco2|{above}|38=0.01|{both.format(1, 1)}",
        "opoco": f"1385=2|25046=Y|73=3|{limit('opoco0', price=49_000)}|11=opoco1|{below}|{both.format(2, 2)}|"
                 f"11=opoco2|{above}|{both.format(1, 1)}"}
    with Session(anna.fix).log_on() as session:
        for name, fields in lists.items():
            session.send("E", f"25014={name}|{fields}")
            status, *orders = session.settle()
            status.has(f"35=N|25014={name}|429=4|431=3|1385={fields[5]}")
            legs = [f"{name}{number}" for number in range(fields.count("|55="))]
            assert status.all(11) == legs == sorted(order.has(f"150=0|66={status[66]}")[11] for order in orders)
            session.send("F", f"11=x{name}|55={SYMBOL}|" + (f"66={status[66]}" if name == "oco" else f"25015={name}"))
            *orders, status = session.settle()
            assert sorted(order.has("150=4")[41] for order in orders) == legs
            status.has("35=N|429=5|431=6")
        large = lists["oto"].replace("11=oto", "11=poor").replace("38=0.01", "38=8000")
        refused = session.ask("E", f"25014=poor|{large}")
        assert refused.has("35=N|25014=poor|429=2|431=7").all(11) == ["poor0", "poor1"]
        session.ask("E", "25014=odd|" + lists["oto"].replace("25011=3", "25011=2")).has("35=3|371=25010")
        session.ask("E", "25014=odd|" + lists["oco"].replace("38=0.010", "38=0.02")).has("35=3|371=38")
    assert open_orders(anna) == []


def test_refusals_have_the_codes_of_rest_and_follow_earlier_reports(pair):
    anna, _ = pair
    with Session(anna.fix).log_on() as session:
        for number in range(20):
            session.socket.sendall(session.message("D", limit(f"o{number}")) + session.message("D", "11=incomplete"))
            assert [message[35] for message in session.take(2)] == ["8", "3"]
        session.ask("D", limit("o1")).has("35=8|150=8|39=8|11=o1|25016=-2010|58=Duplicate order sent.")
        session.ask("D", limit("tick", price="50000.001")).has("150=8|25016=-1013|58=Filter failure: PRICE_FILTER")
        session.ask("D", limit("fine", quantity="0.0000000001")).has("35=3|371=38|25016=-1111")
        session.ask("D", limit("x").replace("|59=1", "")).has("35=3|371=59|373=1|25016=-1102")
        session.ask("D", limit("x").replace(SYMBOL, "NOPE")).has("35=3|371=55|25016=-1121")
        session.ask("D", limit("x") + "|25032=Y").has("35=3|371=25032")
        session.socket.sendall(session.message("D", limit("late") + "|25000=1000", seconds_ago=5))
        session.read().has("150=8|11=late|25016=-1021")
        session.ask("F", f"11=c|41=none|55={SYMBOL}").has("35=9|11=c|41=none|434=1|25016=-2011")
        session.ask("F", f"11=c|41=o1|55={SYMBOL}|25002=2").has("35=9|25002=2|25016=-2011")
        session.ask("XAK", f"11=c|41=o1|55={SYMBOL}|38=5").has("35=XAR|38=5|25016=-2038")
        session.ask("XCN", "25033=1|41=none|" + limit("n1")).has("35=9|41=none|25016=-2011")
        session.read().has("150=8|11=n1|25016=-2022")
        session.send("XCN", "25033=1|41=o1|" + limit("n2", side=2).replace("59=1", "18=6"))
        assert [(message[150], message[25016]) for message in session.settle()] == [("4", None), ("8", "-2010")]
        session.send("q", f"11=all|55={SYMBOL}|530=1")
        *cancels, report = session.settle()
        report.has(f"35=r|533={len(cancels)}")
        session.ask("q", f"11=all|55={SYMBOL}|530=1").has("35=r|531=0|25016=-2011")


def test_acknowledgements_only(pair):
    anna, _ = pair
    with Session(anna.fix).log_on("25036=2") as session:
        anna.order(SYMBOL, "BUY", price="48000", quantity="0.01")
        session.ask("D", limit("k1", quantity="0.02")).has("150=0|11=k1|17=")
        session.ask("XAK", f"11=k2|41=k1|55={SYMBOL}|38=0.01").has("150=5|11=k2")
        session.ask("XCN", "25033=2|41=k2|" + limit("k3")).has("150=4|41=k2")
        session.read().has("150=0|11=k3")
        session.send("q", f"11=all|55={SYMBOL}|530=1")
        assert [message[35] for message in session.settle()] == ["8", "8", "r"]


# -- market data


def apply(book, message):
    """Applies a snapshot or an incremental refresh to {(side, price): quantity}, and checks its actions."""
    for entry in message.entries(269 if message[35] == "W" else 279):
        level = (entry[269], entry[270])
        if entry.get(279) == "2":
            book.pop(level, None)
        else:
            assert (level in book) == (entry.get(279) == "1"), message
            book[level] = entry[271]


def test_market_data_builds_the_book_of_rest(node, pair):
    anna, bert = pair
    book_request = f"263=1|146=1|55={SYMBOL}|267=2|269=0|269=1"
    with Session(anna.fix).log_on("25036=2") as orders, Session(bert.fix, market=True).log_on() as market:
        listed = market.ask("x", "320=all|559=4").has("35=y|320=all")
        assert listed.all(55) == [symbol["symbol"] for symbol in node.public("/api/v3/exchangeInfo")["symbols"]]
        market.ask("x", f"320=one|559=0|55={SYMBOL}").has("146=1|15=USDT|969=0.01000000")
        for number in range(60):
            orders.send("D", limit(f"m{number}", 1 + number % 2, 49_990 + number % 2 * 20 + number % 7))
            # Subscribe while the book is changing.
            if number == 20:
                market.send("V", f"262=depth|264=5000|{book_request}")
                market.send("V", f"262=best|264=1|{book_request}")
                market.send("V", f"262=trades|263=1|146=1|55={SYMBOL}|267=1|269=2")
        orders.settle()
        messages = market.settle()
        bert.order(SYMBOL, "BUY", price="50012", quantity="0.125")
        node.wait_shown()
        depth = node.public(f"/api/v3/depth?symbol={SYMBOL}&limit=5000")
        while {m[262] for m in messages if int(m[25044] or 0) >= depth["lastUpdateId"]} != {"depth", "best"}:
            messages.append(market.read())
        book, updates = {}, [message for message in messages if message[262] == "depth"]
        for message in updates:
            apply(book, message)
        assert all(int(later[25043]) == int(earlier[25044]) + 1 for earlier, later in itertools.pairwise(updates))
        assert book == {(side, price): quantity for side, name in ["0b", "1a"]
                        for price, quantity in depth["bids" if name == "b" else "asks"]}
        best = {entry[269]: [entry[270], entry.get(271)] for message in messages if message[262] == "best"
                for entry in message.entries(269 if message[35] == "W" else 279)}
        assert best == {"0": depth["bids"][0], "1": depth["asks"][0]}
        assert [(m[1003], m[270], m[271], m[2446]) for m in messages if m[262] == "trades"] == [
            (str(trade["id"]), trade["price"], trade["qty"], "1") for trade in bert.trades(SYMBOL)] != []

        market.ask("V", f"262=depth|264=5|{book_request}").has("35=Y|262=depth|281=1")
        market.ask("V", f"262=again|264=5|{book_request}").has("35=Y|281=2|25016=-1191")
        market.ask("V", f"262=deep|264=5001|{book_request}").has("35=Y|25016=-1130")
        market.ask("V", f"262=x|264=5|{book_request}".replace(SYMBOL, "NOPE")).has("35=3|371=55|25016=-1121")
        market.ask("D", limit("x")).has("35=3|25016=-1187")
        for name in ["depth", "best", "trades"]:
            market.send("V", f"262={name}|263=2")
        market.ask("V", "262=depth|263=2").has("35=Y|25016=-1190")
        bert.order(SYMBOL, "BUY", price="50016", quantity="0.01")
        node.wait_shown()
        assert market.ask("XLQ", "6136=q").has("35=XLR").entries(25004)[1][25005] == "0"


# -- keys, bad input and limits


def test_subscribers_learn_of_a_halt_and_a_resumption(node, pair):
    def set_status(status):
        node.admin("POST", f"/admin/v1/symbols/{SYMBOL}/status", {"status": status})

    subscription = f"262=t|263=1|146=1|55={SYMBOL}|267=1|269=2"
    with Session(pair[0].fix, market=True).log_on() as early, Session(pair[0].fix, market=True).log_on() as late:
        early.send("V", subscription)
        early.ask("1", "112=subscribed").has("35=0")
        set_status("HALT")
        early.read().has(f"35=f|55={SYMBOL}|326=2|58=HALT")
        late.ask("V", subscription).has("35=f|326=2")
        set_status("TRADING")
        for session in early, late:
            session.read().has("35=f|326=17|58=TRADING")


def test_exec_ids_do_not_repeat_across_symbols():
    with FIXCluster(nodes=1) as cluster, Session(trader(cluster).fix).log_on("25045=1") as session:
        reports = []
        for symbol in [SYMBOL, "ETHUSDT"]:
            reports.append(session.ask("D", f"11={symbol}1|55={symbol}|54=1|40=2|59=1|38=2.|44=1000"))
            reports.append(session.ask("XAK", f"11={symbol}2|41={symbol}1|55={symbol}|38=.5").has("150=5"))
        assert len({report[17] for report in reports}) == 4


def test_a_drained_node_sends_news_to_a_new_session():
    with FIXCluster() as cluster:
        anna = trader(cluster)
        cluster.admin("POST", "/admin/v1/nodes/1/drain", {})
        with Session(anna.fix).log_on() as session:
            session.read().has("35=B")


def test_logon_checks_the_key(node, pair):
    anna, _ = pair
    refused_logon(Session(anna.fix), seconds_ago=6).has("371=52|373=10|25016=-1021")
    refused_logon(Session(anna.fix), interval=4).has("371=108")
    refused_logon(Session(anna.fix), "26001=999999999-0").has("371=26001|25016=-1130")
    refused_logon(Session(Key(node, anna.name, addresses=["203.0.113.0/24"]))).has("371=553|25016=-2015")
    reader = Key(node, anna.name, permissions=[])
    refused_logon(Session(reader)).has("25016=-2015")
    Session(reader).log_on("9406=Y").socket.close()
    reader.private = Ed25519PrivateKey.generate()
    refused_logon(Session(reader), "9406=Y").has("371=96|373=8|25016=-1022")
    reader.api_key = anna.key
    assert "Ed25519" in refused_logon(Session(reader))[58]
    reader.api_key = "A" * 64
    refused_logon(Session(reader)).has("371=553|25016=-2015")


def test_revocation_and_expiry_end_sessions(node, pair):
    anna, _ = pair
    brief = Key(node, anna.name, until=int((time.time() + 4) * 1e6))
    sessions = [Session(brief).log_on(), Session(anna.fix).log_on("9406=Y"), Session(anna.fix, market=True).log_on()]
    node.admin("POST", "/admin/v1/keys/revoke", {"apiKey": anna.fix.api_key})
    anna.order(SYMBOL, "BUY", price="48000", quantity="0.01")
    kinds = []
    for session in sessions:
        with session:
            messages = session.rest()
        assert messages[-1][58].endswith("(-2015)")
        kinds.append([message[35] for message in messages])
    assert kinds[1:] == [["5"], ["5"]]


def test_bad_input_ends_only_its_own_session(node, pair):
    anna, _ = pair
    cases = [
        (lambda good: good[:-4] + b"999\x01", "CheckSum (10)"),
        (lambda good: good.replace(b"\x0110=", b"x\x0110="), "BodyLength (9)"),
        (lambda good: b"8=FIX.4.4\x019=9000\x01", "at most 8192 bytes"),
        (lambda good: b"GET / HTTP/1.1\r\n\r\n", "BeginString (8)"),
        (lambda good: frame("35=0|49=TEST|56=SPOT|34=9|52=20260101-00:00:00|"), "MsgSeqNum (34) must be 3")]
    before = node.metrics(0)["castle_fix_cut_policy_total"]
    with Session(anna.fix).log_on("9406=Y") as bystander:
        for number, (damage, words) in enumerate(cases):
            with Session(anna.fix).log_on() as session:
                session.socket.sendall(session.message("D", limit(f"b{number}")) + damage(session.message("0")))
                report, logout = session.rest()
            assert words in logout.has("35=5")[58]
            bystander.read().has(f"11=b{number}|17={report[17]}")
    assert node.metrics(0)["castle_fix_cut_policy_total"] == before + len(cases)


def test_limits_apply_and_reload(tmp_path):
    config, log = tmp_path / "node.conf", tmp_path / "access.log"
    config.write_text("fix-connections-per-account = 1\nfix-logons-per-30-seconds = 3\nfix-market-streams = 1\n")
    with FIXCluster(nodes=1, extra=["--config", str(config), "--access-log", str(log)]) as cluster:
        anna = trader(cluster)
        with Session(anna.fix).log_on() as first, Session(anna.fix).log_on("9406=Y") as copy:
            assert "sessions; the limit is 1 " in refused_logon(Session(anna.fix)).has("25016=-1034")[58]
            assert cluster.metrics(0)["castle_fix_connections"] == 2
            copy.socket.sendall(b"".join(copy.message("1", "112=t") for _ in range(60)))
            *heartbeats, logout = copy.rest()
            assert len(heartbeats) == 59 and logout[58].endswith("(-1181)")
            first.ask("D", limit("logged"))
            first.ask("5").has("35=5")
        Session(anna.fix).log_on().ask("5")
        assert "logons; the limit is 3 " in refused_logon(Session(anna.fix))[58]
        with Session(anna.fix, market=True).log_on() as market:
            market.send("V", f"262=a|263=1|146=1|55={SYMBOL}|267=1|269=2")
            market.ask("V", f"262=b|263=1|264=1|146=1|55={SYMBOL}|267=2|269=0|269=1").has("35=Y|281=2")
        config.write_text("")
        cluster.processes[0].send_signal(signal.SIGHUP)
        cluster.wait_log(0, "settings reloaded: fix-connections-per-account")
        with Session(anna.fix).log_on(), Session(anna.fix).log_on():
            words = {"method=D", "path=fix", "status=200", f"account={anna.name}"}
            until(10, log.read_text, lambda: any(words <= set(line.split()) for line in log.read_text().splitlines()))
        assert anna.fix.api_key not in log.read_text() + cluster.log(0)


def flood(session):
    """Requests large heartbeats without reading them. Yields whenever the server has not read for half a second."""
    session.socket.settimeout(0.5)
    while True:
        unsent = session.message("1", "112=" + "r" * 8000)
        while unsent:
            try:
                unsent = unsent[session.socket.send(unsent):]
            except TimeoutError:
                yield


def test_a_slow_reader_misses_no_report_or_is_logged_out(node, pair):
    anna, bert = pair
    before = node.metrics(0)["castle_fix_cut_slow_total"]
    with (Session(anna.fix, receive_buffer=65536).log_on("26001=now") as slow,
          Session(anna.fix).log_on("26001=now") as fast,
          Session(bert.fix, market=True, receive_buffer=65536).log_on() as market):
        market.send("V", f"262=trades|263=1|146=1|55={SYMBOL}|267=1|269=2")
        market.settle()
        floods, numbers, expected = [flood(slow), flood(market)], itertools.count(), []

        def is_cut_after_trades():
            for stalled in floods:
                # The server may close the market data connection at any moment.
                with contextlib.suppress(ConnectionError, StopIteration):
                    next(stalled)
            for number in itertools.islice(numbers, 400):
                fast.send("D", limit(f"s{number}", side=1 + number % 2) + SELF_TRADE)
            expected.extend(report.body() for report in fast.settle())
            return node.metrics(0)["castle_fix_cut_slow_total"] == before + 1

        until(40, "the market data session is still open", is_cut_after_trades)
        assert len(expected) == 2 * next(numbers)
        slow.socket.settimeout(30)
        reports = (message.body() for message in iter(slow.read_any, None) if message[35] == "8")
        assert list(itertools.islice(reports, len(expected))) == expected


def test_tls_records_hold_whole_messages(tmp_path):
    issuer = Issuer(tmp_path)
    certificate, key = tmp_path / "tls.pem", tmp_path / "tls.key"
    issuer.issue(certificate, key)
    cluster = FIXCluster(nodes=1, extra=["--tls-certificate", str(certificate), "--tls-key", str(key)])
    cluster.tls = issuer.trust()
    with cluster:
        anna = trader(cluster)
        with Session(anna.fix).log_on() as session:
            session.socket.sendall(b"".join(session.message("D", limit(f"r{number}")) for number in range(100)))
            count = 0
            while count < 100:
                record = session.socket.recv(4096)
                assert record.startswith(b"8=FIX.4.4\x01") and record[-8:-4] == b"\x0110="
                count += record.count(b"\x0135=8\x01")
            first = session.socket.getpeercert()["serialNumber"]
        with socket.create_connection(("127.0.0.1", cluster.fix_ports[0]), timeout=10) as plain:
            plain.sendall(frame("35=A|"))
            Message(plain.recv(4096)).has("35=5|58=This port requires TLS.")
        issuer.issue(certificate, key)
        cluster.processes[0].send_signal(signal.SIGHUP)
        cluster.wait_log(0, "settings reloaded")

        def serial():
            with Session(anna.fix, market=True) as session:
                return session.socket.getpeercert()["serialNumber"]

        until(10, "the old certificate is still served", lambda: time.sleep(0.1) or serial() != first)


@pytest.mark.parametrize(("line", "words"), [
    ("fix-listen = 0.0.0.0:9000", "set --tls-certificate"), ("fix-market-listen = 127.0.0.1:8081", "use the same port"),
    ("fix-market-streams = 0", "is not a number from 1")])
def test_config_check_reports_wrong_settings(tmp_path, line, words):
    (tmp_path / "node.conf").write_text(line + "\n")
    done = subprocess.run([BUILD / "exnode", "config", "check", tmp_path / "node.conf"], capture_output=True, text=True)
    assert done.returncode == 1 and words in done.stdout


# -- extensions and failures


def test_cancel_on_disconnect_spares_only_a_logout(pair):
    anna, _ = pair
    with Session(anna.fix).log_on("8013=Y") as session:
        session.ask("D", limit("kept"))
        session.ask("5").has("35=5")
    with Session(anna.fix).log_on("9406=Y") as copy:
        with Session(anna.fix).log_on("8013=Y", interval=60) as session:
            session.ask("D", limit("lost"))
            assert open_orders(anna) == ["kept", "lost"]
        assert [(report[150], report[41]) for report in copy.take(3)] == [("0", None), ("4", "kept"), ("4", "lost")]


def test_answers_follow_their_reports_on_a_follower_with_a_slow_disk():
    with FIXCluster(extra=GENEROUS) as cluster:
        anna = trader(cluster)
        for number in range(3):
            anna.order(SYMBOL, "BUY", price="48000", quantity="0.01", newClientOrderId=f"s{number}")
        follower = (cluster.leader() + 1) % 3
        cluster.kill(follower)
        cluster.serve(follower, seconds=60, **{"--added-sync-delay-us": 1_500_000})
        with Session(anna.fix, follower).log_on() as session:
            session.send("q", f"11=all|55={SYMBOL}|530=1")
            assert [message[35] for message in session.take(4)] == ["8", "8", "8", "r"]


def test_sessions_survive_the_leader_and_resume_after_their_node():
    with FIXCluster(extra=GENEROUS) as cluster:
        anna, guarded, departed = trader(cluster), trader(cluster), trader(cluster)
        leader = cluster.leader()
        own, other = (node for node in range(3) if node != leader)
        with Session(departed.fix, leader).log_on("8013=Y", interval=5) as session:
            session.ask("D", limit("departed", price=40_000))
            session.ask("5").has("35=5")
        doomed = Session(guarded.fix, leader).log_on("8013=Y", interval=5)
        doomed.ask("D", limit("guarded", price=40_000)).has("150=0")
        witness = Session(anna.fix, other).log_on("9406=Y|26001=now")
        session = Session(anna.fix, own).log_on("26001=now")
        start = session.logon[26002]

        # Each second order trades with the first, which gives two reports for one event.
        for number in range(40):
            session.send("D", limit(f"f{number}", side=1 + number % 2) + SELF_TRADE + "|25000=60000")
            if number == 20:
                cluster.kill(leader)
        reports = session.settle()
        assert [report[11] for report in reports if report[150] == "0"] == [f"f{number}" for number in range(40)]
        assert sorted((r[1003], r[37], r[32]) for r in reports if r[150] == "F") == sorted(
            (str(trade["id"]), str(trade["orderId"]), trade["qty"]) for trade in anna.trades(SYMBOL, own))
        assert [report.body() for report in witness.take(80)] == [report.body() for report in reports]

        # The client's node dies. The client has kept only the taker's report of the last trade but one.
        cluster.serve(leader)
        cluster.kill(own)
        anna.order(SYMBOL, "BUY", price="48000", quantity="0.01", newClientOrderId="meanwhile", node=other)
        missed = reports[-5:] + [witness.read().has("11=meanwhile")]
        assert reports[-6][1003] == missed[0][1003] is not None
        with Session(anna.fix, leader).log_on(f"26001={reports[-6][26002]}") as resumed:
            resumed.send("D", limit("f39", side=2))
            *replayed, duplicate = resumed.settle()
            assert [report.body() for report in replayed] == [report.body() for report in missed]
            duplicate.has("150=8|25016=-2010|26002=")
            resumed.ask("F", f"11=c|41=meanwhile|55={SYMBOL}").has("150=4")
        with Session(anna.fix, other).log_on(f"9406=Y|26001={start}") as whole:
            assert [report.body() for report in whole.take(80)] == [report.body() for report in reports]

        # The countdown of the first node's session expires without it. A Logout had stopped the other one.
        until(30, "the order survived its session's node", lambda: time.sleep(0.2) or not open_orders(guarded, other))
        assert open_orders(departed, other) == ["departed"]

        witness.read().has("150=4")
        cluster.processes[other].send_signal(signal.SIGTERM)
        news, logout = [message for message in witness.rest() if message[35] in "B5"]
        assert news[148] and logout[58].endswith("(-1001)")
        for connection in [doomed, witness, session]:
            connection.socket.close()
