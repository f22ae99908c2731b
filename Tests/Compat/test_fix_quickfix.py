"""QuickFIX, with Castle's dictionaries and all validation on, trades through failures and receives every message type.

The client is quickfix_client.cpp. Every session fails at its end if QuickFIX rejected a message.
"""

import collections
import functools
import itertools
import pathlib
import subprocess
import threading
import time
from decimal import Decimal

import pytest
from fix_dictionary import DICTIONARIES, Dictionary
from fix_venue import (
    DROP_COPY, ENTRY, MARKET, FIXVenue, Message, Session, check_book, check_fills, check_same_reports, limit,
    trade_through_failures)
from venue import SYMBOL, until

SETTINGS = """
[DEFAULT]
ConnectionType=initiator
BeginString=FIX.4.4
TargetCompID=SPOT
HeartBtInt=30
ResetOnLogon=Y
ReconnectInterval=1
LogonTimeout=30
SocketNodelay=Y
UseDataDictionary=Y
ValidateUserDefinedFields=Y
ValidateFieldsOutOfOrder=Y
ValidateFieldsHaveValues=Y
"""
TRIGGER = "1100=4|1101=1|1107=2|"
numbers = itertools.count()


class QuickFIX(Session):
    def __init__(self, program, venue, key, kind, nodes, resume=None, **settings):
        name = f"QF{next(numbers)}"
        self.dictionary = DICTIONARIES / ("market-data.xml" if kind == MARKET else "order-entry.xml")
        # QuickFIX ends a session once a day, so keep that time away from the test.
        start, end = (time.strftime("%H:%M:%S", time.gmtime(time.time() + hours * 3600)) for hours in (-1, 1))
        settings |= {
            "StartTime": start, "EndTime": end, "DataDictionary": self.dictionary, "FileLogPath": venue.folder / name,
            "CertificationAuthoritiesFile": venue.issuer.certificate, "APIKey": key[0], "PrivateKeyFile": key[1],
            "DropCopyFlag": "Y" if kind == DROP_COPY else None, "ResumeAfter": resume}
        for number, node in enumerate(nodes):
            settings[f"SocketConnectHost{number or ''}"] = "127.0.0.1"
            settings[f"SocketConnectPort{number or ''}"] = venue.fix_port(kind, node)
        file = venue.folder / f"{name}.cfg"
        lines = "".join(f"{setting}={value}\n" for setting, value in settings.items() if value)
        file.write_text(f"{SETTINGS}{lines}[SESSION]\nSenderCompID={name}\n")
        self.messages, self.rejected, self.events, self.lines = [], [], collections.Counter(), 0
        self.process = subprocess.Popen(
            [program, file], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        try:
            self.wait_logon(1)
        except AssertionError:
            self.close()
            raise

    def read(self):
        for line in self.process.stdout:
            event, _, text = line.rstrip("\n").partition(" ")
            if event == "in":
                self.messages.append(Message.parse(text))
            elif event == "rejected":
                self.rejected.append(text)
            self.events[event] += 1

    def wait_logon(self, count):
        self.wait("35=A", count)
        until(lambda: self.events["logon"] == count, "QuickFIX did not accept the Logon response")

    def received(self):
        assert not self.rejected
        return list(self.messages)

    def send(self, text):
        self.process.stdin.write(text + "\n")
        self.lines += 1

    def wait_sent(self):
        until(lambda: self.events["sent"] == self.lines, "the client does not read its input")

    def ask(self, text, *expected):
        """Sends a request, and waits for messages with the expected fields. Returns the first of them."""
        self.send(text)
        return [self.wait(fields) for fields in expected][0]

    def fail_over(self):
        self.wait_logon(2)

    def close(self):
        self.process.kill()
        self.process.wait()
        self.reader.join()

    def __exit__(self, failure, *_):
        try:
            # Quicker than closing the input, after which QuickFIX takes up to two seconds to stop.
            if not failure and self.process.poll() is None:
                self.ask("35=5|", "35=5")
        finally:
            self.close()
        if not failure:
            # QuickFIX 1.15 does not check the values inside repeating groups.
            dictionary = Dictionary(self.dictionary)
            assert not [problem for message in self.received() for problem in dictionary.problems(message)]


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    program = tmp_path_factory.mktemp("quickfix") / "quickfix_client"
    source = pathlib.Path(__file__).with_name("quickfix_client.cpp")
    subprocess.run(
        ["g++", "-std=c++14", "-Wno-deprecated", "-DHAVE_SSL=1", source, "-o", program, "-lquickfix", "-lssl",
         "-lcrypto", "-pthread"], check=True)
    return functools.partial(QuickFIX, program)


@pytest.fixture(scope="module")
def single():
    with FIXVenue(nodes=1) as venue:
        yield venue


def new_customer(venue):
    customer = venue.customer(f"trader{next(numbers)}", USDT=1_000_000, BTC=10)
    return customer, venue.fix_key(customer)


def test_quickfix_trades_while_the_leader_and_its_own_node_are_killed(client):
    with FIXVenue() as venue:
        trade_through_failures(venue, client, resume_entry="now")


def place_every_order_type(entry):
    order = f"55={SYMBOL}|54=1|38=0.01|"
    entry.ask(f"35=D|11=market|{order}40=1|", "11=market|150=F|39=2|40=1|1057=Y|139=4")
    entry.ask(f"35=D|11=cash|55={SYMBOL}|54=2|152=600|40=1|", "11=cash|150=F|54=2")
    entry.ask(f"35=D|11=ioc|{order}40=2|44=59000|59=3|", "11=ioc|150=C|39=C|59=3|25056=5")
    entry.ask(f"35=D|11=fok|{order}40=2|44=59000|59=4|", "11=fok|150=C|39=C|59=4|25056=6")
    entry.ask(f"35=D|11=post|{order}40=2|18=6|44=59000|847=1000000|7940=7|", "11=post|150=0|18=6|847=1000000|7940=7")
    assert Decimal(entry.ask(f"35=D|11=ice|{order}40=2|44=59000|59=1|111=0.002|", "11=ice")[111]) == Decimal("0.002")
    pegged = entry.ask(f"35=D|11=peg|{order}40=P|59=1|1094=5|835=1|836=3|211=1|", "11=peg|150=0|1094=5")
    assert Decimal(pegged[839]) == 59980
    entry.ask(f"35=D|11=stop|{order}40=3|{TRIGGER}1109=U|1102=61000|", "11=stop|150=0|40=3|1109=U")
    entry.ask(f"35=D|11=profit|{order}40=4|44=59000|59=1|{TRIGGER}1109=D|1102=59000|", "11=profit|150=0|40=4|1109=D")
    entry.ask(f"35=D|11=trails|{order}40=3|{TRIGGER}25009=500|", "11=trails|150=0|25009=500")
    entry.ask(f"35=D|{limit('poor', 'BUY', 100, 59000)}", "35=8|11=poor|150=8|39=8|25016=-2010")
    entry.ask("35=D|11=unknown|55=NOSUCH|54=1|38=1|40=1|", "35=3|372=D|371=55|25016=-1121")


def prevent_self_trades(entry):
    entry.ask(f"35=D|{limit('own-bid', 'BUY', '0.02', 60000)}", "11=own-bid|150=0")
    entry.ask(f"35=D|{limit('taker', 'SELL', '0.01', 60000)}25001=2|", "11=taker|150=C|39=C|25001=2")
    entry.ask(f"35=D|{limit('less', 'SELL', '0.01', 60000)}25001=5|", "11=less|150=C", "11=own-bid|150=5")
    assert 25024 in entry.ask(f"35=D|{limit('both', 'SELL', '0.01', 60000)}25001=4|", "11=own-bid|150=C")


def change_orders(entry):
    symbol = f"55={SYMBOL}|"
    order_id = entry.ask(f"35=D|{limit('old', 'BUY', '0.02', 59000)}", "11=old|150=0")[37]
    amended = entry.ask(f"35=XAK|11=smaller|41=old|{symbol}38=0.01|", f"35=8|150=5|11=smaller|41=old|37={order_id}")
    assert Decimal(amended[38]) == Decimal("0.01")
    entry.ask(f"35=XAK|11=larger|37={order_id}|{symbol}38=1|", "35=XAR|11=larger|25016=-2038")
    entry.ask(
        f"35=XCN|25033=1|25034=out|37={order_id}|{limit('new', 'BUY', '0.01', 59001)}",
        "150=4|11=out|41=smaller", "150=0|11=new")
    entry.ask(
        f"35=XCN|25033=1|25034=again|37={order_id}|{limit('never', 'BUY', '0.01', 59001)}",
        "35=9|11=again|25016=-2011", "150=8|11=never")
    entry.ask(
        f"35=XCN|25033=2|25038=1|25034=gone|41=nothing|{limit('anyway', 'BUY', '0.01', 59001)}",
        "35=9|11=gone", "150=0|11=anyway")
    entry.ask(f"35=F|11=restricted|41=new|{symbol}25002=2|", "35=9|11=restricted|41=new|25002=2|434=1")
    entry.ask(f"35=F|11=cancel|41=new|{symbol}", "35=8|150=4|39=4|11=cancel|41=new")


def triggers(*instructions):
    fields = "".join(f"25011={kind}|25012={index}|25013={action}|" for kind, index, action in instructions)
    return f"25010={len(instructions)}|{fields}"


def place_lists(entry):
    def stop(name, quantity="38=0.01|"):
        return f"11={name}|55={SYMBOL}|54=2|{quantity}40=3|{TRIGGER}1109=D|1102=58000|"

    def maker(name, quantity="38=0.01|"):
        return f"11={name}|55={SYMBOL}|54=2|{quantity}40=2|18=6|44=62000|"

    def pair(name):
        return f"73=2|{stop(name + '-1')}{triggers((2, 1, 2))}{maker(name + '-2')}{triggers((1, 0, 2))}"

    started = entry.ask(f"35=E|25014=oco|1385=1|{pair('oco')}", "35=N|25014=oco|429=4|431=3|1385=1", "35=8|11=oco-2")
    assert [order[11] for order in started.group(11)] == ["oco-1", "oco-2"]
    entry.ask(f"35=XAK|11=oco-3|41=oco-2|55={SYMBOL}|38=0.005|", "35=N|25014=oco|429=100")
    entry.ask(f"35=F|11=no-oco|25015=oco|55={SYMBOL}|", f"35=N|66={started[66]}|429=5|431=6", "150=4|41=oco-1")
    entry.ask(f"35=F|11=no-list|66={started[66]}|55={SYMBOL}|", f"35=9|11=no-list|66={started[66]}")
    entry.ask(f"35=E|25014=reuses|1385=1|{pair('oco')}", "35=N|25014=reuses|429=2|431=7|25016=-2010")
    entry.ask(
        f"35=E|25014=oto|1385=2|73=2|{limit('oto-1', 'BUY', '0.01', 60100)}{maker('oto-2')}{triggers((3, 0, 1))}",
        "35=N|25014=oto|1385=2", "11=oto-1|150=F", "11=oto-2|39=A", "11=oto-2|39=0|636=Y")
    for name, opo, quantity in (("otoco", "", "38=0.01|"), ("opoco", "25046=Y|", "")):
        below = stop(f"{name}-2", quantity) + triggers((3, 0, 2), (2, 2, 2))
        above = maker(f"{name}-3", quantity) + triggers((3, 0, 2), (1, 1, 2))
        entry.ask(
            f"35=E|25014={name}|1385=2|{opo}73=3|{limit(name + '-1', 'BUY', '0.01', 59000)}{below}{above}",
            f"35=N|25014={name}|429=4|73=3", f"11={name}-3|39=A")


def check_session_messages(session):
    session.ask("35=1|112=ping|", "35=0|112=ping")
    limits = session.ask("35=XLQ|6136=limits|", "35=XLR|6136=limits").group(25004)
    assert [int(one[25005]) > 0 for one in limits if one[25004] == "2"] == [True]


def check_all_types_were_received(session):
    requests = {"D", "E", "F", "XCN", "XAK", "q", "XLQ", "x", "V"}
    # A TestRequest needs an idle interval, and News has its own test.
    expected = Dictionary(session.dictionary).messages.keys() - requests - {"1", "B"}
    assert {message[35] for message in session.received()} >= expected


def test_every_order_entry_message_passes_validation(single, client):
    customer, key = new_customer(single)
    with client(single, key, ENTRY, [0]) as entry, client(single, key, DROP_COPY, [0]) as copy:
        for step in (place_every_order_type, prevent_self_trades, change_orders, place_lists, check_session_messages):
            step(entry)
        open_orders = len(customer.get("/api/v3/openOrders", symbol=SYMBOL))
        entry.ask(f"35=q|11=all|55={SYMBOL}|530=1|", f"35=r|11=all|531=1|533={open_orders}")
        entry.ask(f"35=q|11=none|55={SYMBOL}|530=1|", "35=r|11=none|531=0|532=99")
        assert customer.get("/api/v3/openOrders", symbol=SYMBOL) == []
        customer.order(SYMBOL, "BUY", quantity="0.01", price="50000", newClientOrderId="by-rest")
        entry.wait("11=by-rest")
        copy.wait("11=by-rest")
        check_same_reports(copy, entry.reports())
        check_fills(entry.reports(), customer)
        copy.ask(f"35=D|{limit('copy', 'BUY', '0.01', 59000)}", "35=3|372=D")
    check_all_types_were_received(entry)
    assert not [message for message in entry.received() if 26002 in message], "an extension tag was not requested"


def test_acknowledgements_alone_pass_validation(single, client):
    _, key = new_customer(single)
    with client(single, key, ENTRY, [0], ResponseMode=2) as entry:
        entry.ask(f"35=D|{limit('fills', 'BUY', '0.01', 60100)}", "35=8|11=fills|150=0")
        change_orders(entry)
        legs = limit("oto-1", "BUY", "0.01", 59000) + limit("oto-2", "SELL", "0.01", 62000) + triggers((3, 0, 1))
        entry.ask(f"35=E|25014=oto|1385=2|73=2|{legs}", "35=N|25014=oto|429=4")
        entry.ask(f"35=F|11=no-oto|25015=oto|55={SYMBOL}|", "35=N|429=5")
        entry.ask(f"35=q|11=all|55={SYMBOL}|530=1|", "35=r|531=1|533=1")
        assert not entry.matching("150=F")
        entry.process.stdin.close()
        assert entry.process.wait(30) == 0
        entry.wait("35=5")


def test_every_market_data_message_passes_validation(single, client):
    customer, key = new_customer(single)
    symbols = single.public("/api/v3/exchangeInfo")["symbols"]
    with client(single, key, MARKET, [0]) as market:
        listed = market.ask("35=x|320=all|559=4|", "35=y|320=all").group(55)
        assert {one[55]: one[15] for one in listed} == {one["symbol"]: one["quoteAsset"] for one in symbols}
        market.ask(f"35=x|320=one|559=0|55={SYMBOL}|", f"35=y|320=one|146=1|55={SYMBOL}")
        market.ask("35=x|320=none|559=0|55=NOSUCH|", "35=3|372=x|25016=-1121")
        trades = f"35=V|262=trades|263=1|146=1|55={SYMBOL}|267=1|269=2|"
        market.send(trades)
        market.ask(trades, "35=Y|262=trades|281=1")
        market.subscribe("depth", 5000)
        assert market.subscribe("best", 1)[268] == "2"
        customer.order(SYMBOL, "BUY", quantity="0.01", price="60001")
        best = market.wait("35=X|262=best|269=0")
        assert (Decimal(best[270]), Decimal(best[271])) == (60001, Decimal("0.01"))
        check_book(single, market, "depth", 0)
        single.maker.order(SYMBOL, "SELL", quantity="0.01", price="60001")
        trade = market.wait(f"35=X|262=trades|269=2|2446=2|1003={customer.trades(SYMBOL)[0]['id']}")
        assert (Decimal(trade[270]), Decimal(trade[271])) == (60001, Decimal("0.01"))
        check_book(single, market, "depth", 0)
        for status, code in [("HALT", 2), ("CANCEL_ONLY", 18), ("TRADING", 17)]:
            single.admin("POST", f"/admin/v1/symbols/{SYMBOL}/status", {"status": status})
            market.wait(f"35=f|55={SYMBOL}|326={code}|58={status}")
        market.send("35=V|262=trades|263=2|264=1|")
        check_session_messages(market)
    check_all_types_were_received(market)


def test_a_session_resumes_after_any_report(single, client):
    customer, key = new_customer(single)
    with client(single, key, ENTRY, [0], resume="now") as entry:
        place_lists(entry)
        customer.order(SYMBOL, "BUY", quantity="0.01", price="50000", newClientOrderId="last")
        entry.wait("11=last")
    reports = entry.reports()
    positions = [message[26002] for message in [entry.wait("35=A"), *reports]]
    for count in (0, 1, len(reports) - 1):
        with client(single, key, DROP_COPY, [0], resume=positions[count]) as copy:
            copy.wait("11=last")
        check_same_reports(copy, reports[count:])
        assert [report[26002] for report in copy.reports()] == positions[count + 1:]


def test_a_lost_connection_cancels_orders_and_a_planned_stop_sends_news(client):
    with FIXVenue(nodes=1) as venue:
        key = venue.fix_key(venue.alice)
        with client(venue, key, DROP_COPY, [0]) as copy:
            with client(venue, key, ENTRY, [0], CancelOnDisconnect="Y") as entry:
                order_id = entry.ask(f"35=D|{limit('rests', 'BUY', '0.01', 59000)}", "11=rests|150=0")[37]
                entry.close()
            copy.wait(f"35=8|37={order_id}|39=4")
            venue.processes[0].terminate()
            copy.wait("35=B")
            copy.wait("35=5")
            copy.close()
