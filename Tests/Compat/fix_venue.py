"""A venue with FIX ports, and the failover scenario that each FIX client runs.

A client's test file subclasses `Session` and passes the class to `trade_through_failures`.
Not here: the session rules and malformed input (Tests/Cluster/test_fix.py).
"""

import contextlib
import itertools
import signal
from decimal import Decimal

from cryptography.hazmat.primitives import serialization
from fix import FIXCluster, Key
from test_tls import Issuer
from venue import SYMBOL, Venue, compare, until

ENTRY, DROP_COPY, MARKET = "order entry", "drop copy", "market data"
# The longest RecvWindow, so that an election on a slow machine does not expire a request.
RECV_WINDOW = 60_000
STATUS = {"0": "NEW", "1": "PARTIALLY_FILLED", "2": "FILLED", "4": "CANCELED", "A": "PENDING_NEW", "C": "EXPIRED"}


class FIXVenue(Venue, FIXCluster):
    """The quoted market, with TLS on every port."""

    def __init__(self, nodes=3):
        super().__init__(nodes=nodes)
        self.issuer = Issuer(self.folder)
        certificate, key = self.folder / "tls.pem", self.folder / "tls.key"
        self.issuer.issue(certificate, key)
        self.extra += ["--tls-certificate", str(certificate), "--tls-key", str(key)]
        self.tls = self.issuer.trust()

    def fix_port(self, kind, node):
        return (self.market_ports if kind == MARKET else self.fix_ports)[node]

    def fix_key(self, customer):
        """Registers an Ed25519 key. Returns the API key and the file with the private key."""
        key, file = Key(self, customer.name), self.folder / f"{customer.name}.pem"
        file.write_bytes(key.private.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
        return key.api_key, file


class Message(dict):
    """The first value of each tag. `pairs` has all fields in order."""

    def __init__(self, pairs):
        self.pairs = [(int(tag), value) for tag, value in pairs]
        super().__init__(reversed(self.pairs))

    @classmethod
    def parse(cls, text):
        return cls(field.split("=", 1) for field in text.split("|") if field)

    def __repr__(self):
        return "|".join(f"{tag}={value}" for tag, value in self.pairs)

    def has(self, text):
        """Whether the message contains all fields of a text such as "35=8|150=F"."""
        return set(Message.parse(text).pairs) <= set(self.pairs)

    def group(self, first_tag):
        """Splits the message at each occurrence of a repeating group's first tag."""
        starts = [at for at, (tag, _) in enumerate(self.pairs) if tag == first_tag]
        return [Message(self.pairs[start:end]) for start, end in itertools.pairwise([*starts, None])]

    def body(self):
        """The fields that are the same in every session."""
        return sorted(pair for pair in self.pairs if pair[0] not in (8, 9, 10, 34, 49, 52, 56, 26002))


class Session(contextlib.AbstractContextManager):
    """A client's session, over one connection after another.

    A subclass is constructed with (venue, key, kind, nodes, resume=None) and logs on to the first of the nodes. It
    provides `received()`, all messages so far; `send(text)`; and `fail_over()`, which returns after the logon to the
    second node.
    """

    def wait_sent(self):
        """Waits until the client has written all requests to its connection."""

    def matching(self, text):
        return [message for message in self.received() if message.has(text)]

    def wait(self, text, count=1):
        """Returns the `count`th message that has these fields."""
        found = until(
            lambda: self.matching(text)[count - 1:], lambda: f"no {text} in {self.received()[-10:]}", seconds=30)
        return found[0]

    def reports(self):
        """The execution reports and list states, without rejections."""
        return [one for one in self.received() if one[35] in ("8", "N") and 25016 not in one]

    def subscribe(self, name, depth):
        self.send(f"35=V|262={name}|263=1|264={depth}|266=Y|146=1|55={SYMBOL}|267=2|269=0|269=1|")
        return self.wait(f"35=W|262={name}")

    def book(self, name):
        """Builds a subscription's book. Returns its update ID, bids and asks."""
        snapshot, *updates = self.matching(f"262={name}")
        last = int(snapshot[25044])
        levels = {(entry[269], Decimal(entry[270])): Decimal(entry[271]) for entry in snapshot.group(269)}
        for update in updates:
            assert int(update[25043]) == last + 1, f"a gap after update {last}: {update}"
            last = int(update[25044])
            for entry in update.group(279):
                level = entry[269], Decimal(entry[270])
                if entry[279] == "2":
                    levels.pop(level, None)
                else:
                    levels[level] = Decimal(entry[271])
        bids, asks = (sorted((price, size) for (of, price), size in levels.items() if of == side) for side in "01")
        return last, bids[::-1], asks


def check_book(venue, market, name, node):
    venue.wait_shown()
    depth = venue.public(f"/api/v3/depth?symbol={SYMBOL}&limit=5000", node)
    bids, asks = ([(Decimal(price), Decimal(size)) for price, size in depth[side]] for side in ("bids", "asks"))
    until(lambda: market.book(name)[0] >= depth["lastUpdateId"], "the market data stays behind the book")
    assert market.book(name) == (depth["lastUpdateId"], bids, asks)


def check_fills(reports, customer, node=0):
    """The trade reports equal `myTrades`, in order."""
    reported = [
        (int(one[1003]), int(one[37]), Decimal(one[31]), Decimal(one[32]), Decimal(one[137]), one[138],
         one[54] == "1", one[1057] == "N") for one in reports if one.get(150) == "F"]
    stored = [
        (one["id"], one["orderId"], Decimal(one["price"]), Decimal(one["qty"]), Decimal(one["commission"]),
         one["commissionAsset"], one["isBuyer"], one["isMaker"]) for one in customer.trades(SYMBOL, node)]
    assert stored and reported == stored


def limit(name, side, quantity, price):
    """The fields of a good-till-cancelled limit order."""
    return f"11={name}|55={SYMBOL}|54={1 if side == 'BUY' else 2}|38={quantity}|40=2|44={price}|59=1|"


class Trader:
    """Sends orders without waiting, and records the state that each must reach."""

    def __init__(self, session):
        self.session, self.requests, self.expected = session, {}, {}
        self.numbers = itertools.count()

    def send(self, kind, fields):
        text = f"35={kind}|25000={RECV_WINDOW}|{fields}"
        self.requests[Message.parse(text)[11]] = text
        self.session.send(text)

    def place(self, name, quantity, price, status, executed=0):
        self.send("D", limit(name, "BUY", quantity, price))
        self.expected[name] = (status, Decimal(executed))

    def burst(self):
        """Sends orders that rest at new prices, orders that fill, and orders that are cancelled."""
        for number in itertools.islice(self.numbers, 25):
            self.place(f"rests-{number}", "0.001", 59000 + number, "NEW")
            self.place(f"fills-{number}", "0.001", 60100, "FILLED", "0.001")
            self.place(f"goes-{number}", "0.001", 59500, "CANCELED")
            self.send("F", f"11=cancel-{number}|41=goes-{number}|55={SYMBOL}|")

    def unanswered(self):
        answered = {message.get(11) for message in self.session.received()}
        return [name for name in self.requests if name not in answered]

    def wait_answers(self):
        # The response to a LimitQuery follows the responses to all earlier requests.
        name = f"limits-{next(self.numbers)}"
        self.session.send(f"35=XLQ|25000={RECV_WINDOW}|6136={name}|")
        self.session.wait(f"35=XLR|6136={name}")
        until(lambda: not self.unanswered(), lambda: f"no response to {self.unanswered()}")

    def errors(self):
        return {(one.get(11), one[25016]) for one in self.session.received() if 25016 in one}


def trade_through_failures(venue, client, resume_entry):
    """Trades while the leader, and then the client's own node, is killed. Compares the results with REST."""
    key, leader = venue.fix_key(venue.alice), venue.leader()
    own, other = (leader + 1) % 3, (leader + 2) % 3
    with (
        client(venue, key, ENTRY, [own, other], resume=resume_entry) as entry,
        client(venue, key, DROP_COPY, [own, other], resume="now") as resumed,
        client(venue, key, DROP_COPY, [other]) as unbroken,
        client(venue, key, MARKET, [own, other]) as market,
    ):
        market.subscribe("first", 5000)
        trader = Trader(entry)
        trader.place("best-bid", "0.003", 59995, "PARTIALLY_FILLED", "0.001")
        entry.wait("11=best-bid")
        trader.burst()
        venue.kill(leader)
        trader.burst()
        trader.wait_answers()
        assert not trader.errors()
        venue.serve(leader)
        check_book(venue, market, "first", own)

        # Freezing the node first guarantees that requests are lost and that a report is missed.
        trader.burst()
        venue.processes[own].send_signal(signal.SIGSTOP)
        trader.burst()
        entry.wait_sent()
        venue.maker.order(SYMBOL, "SELL", quantity="0.001", price="59995", recvWindow=RECV_WINDOW, node=other)
        venue.kill(own)
        for session in (entry, resumed, market):
            session.fail_over()
        resent = trader.unanswered()
        assert resent
        for name in resent:
            entry.send(trader.requests[name])
        market.subscribe("second", 5000)
        trader.burst()
        trader.place("last", "0.001", 58000, "NEW")
        trader.wait_answers()
        # These errors mean that the first copy of a request was executed.
        assert trader.errors() <= {(name, "-2011" if name.startswith("cancel") else "-2010") for name in resent}
        check_book(venue, market, "second", other)

        for session in (resumed, unbroken):
            session.wait("11=last")
        reports = unbroken.reports()
        check_fills(reports, venue.alice, other)
        assert {one.get(41, one[11]): (STATUS[one[39]], Decimal(one[14])) for one in reports} == trader.expected
        assert len({one[17] for one in reports}) == len(reports), "an ExecID was repeated"
        check_same_reports(resumed, reports)
        # A session that does not resume misses the reports from the time between its connections.
        heard = {one[17] for one in (reports if resume_entry else entry.reports())}
        check_same_reports(entry, [one for one in reports if one[17] in heard])
    venue.serve(own)
    compare(venue, venue.alice, trader.expected)


def check_same_reports(session, reports):
    assert [one.body() for one in session.reports()] == [one.body() for one in reports]
