"""Binance's `binance-fix-connector` trades through failures. Every session is given a loopback endpoint."""

import logging

import pytest
from binance_fix_connector import fix_connector
from binance_fix_connector.utils import get_private_key
from fix_venue import DROP_COPY, ENTRY, MARKET, FIXVenue, Message, Session, trade_through_failures

FACTORIES = {
    ENTRY: fix_connector.create_order_entry_session, DROP_COPY: fix_connector.create_drop_copy_session,
    MARKET: fix_connector.create_market_data_session}


class ResumingConnector(fix_connector.BinanceFixConnector):
    """Adds Castle's ResumeAfter to the Logon, as docs/reference/fix-clients.md shows."""

    resume_after = "now"

    def send_message(self, message, *, raw=False):
        if message.message_type == b"A":
            message.append_pair(26001, self.resume_after)
        super().send_message(message, raw=raw)


class Connector(Session):
    def __init__(self, venue, key, kind, nodes, resume=None):
        self.endpoints = [f"tcp+tls://127.0.0.1:{venue.fix_port(kind, node)}" for node in nodes]
        self.credentials = {"api_key": key[0], "private_key": get_private_key(str(key[1]))}
        self.kind, self.resume, self.messages = kind, resume, []
        self.log_on(self.endpoints[0])

    def log_on(self, endpoint):
        if self.resume:
            self.inner = ResumingConnector(
                endpoint=endpoint, sender_comp_id="RESUMES", reset_seq_num_flag="Y",
                drop_copy_flag="Y" if self.kind == DROP_COPY else "N", **self.credentials)
            self.inner.resume_after = self.resume
            self.inner.connect()
            self.inner.logon()
        else:
            self.inner = FACTORIES[self.kind](endpoint=endpoint, **self.credentials)
        self.wait("35=A", self.endpoints.index(endpoint) + 1)

    def received(self):
        for message in self.inner.get_all_new_messages_received():
            self.messages.append(Message((tag, value.decode()) for tag, value in message.pairs))
        return self.messages

    def send(self, text):
        (_, kind), *fields = Message.parse(text).pairs
        message = self.inner.create_fix_message_with_basic_header(kind)
        for tag, value in fields:
            message.append_pair(tag, value, header=tag == 25000)
        self.inner.send_message(message)

    def fail_over(self):
        self.inner.receive_thread.join(30)
        assert not self.inner.receive_thread.is_alive(), "the connector did not notice the closed connection"
        self.inner.disconnect()
        if self.resume:
            self.resume = [message[26002] for message in self.received() if 26002 in message][-1]
        self.received()
        self.log_on(self.endpoints[1])

    def __exit__(self, failure, *_):
        try:
            if not failure:
                self.inner.logout()
                self.wait("35=5")
                assert not self.matching("35=3")
        finally:
            self.inner.disconnect()


@pytest.fixture
def fix_venue(monkeypatch, caplog):
    # The connector logs every message, and trusts the system's default certificate file.
    caplog.set_level(logging.WARNING, "BinanceFixConnector")
    with FIXVenue() as venue:
        monkeypatch.setenv("SSL_CERT_FILE", str(venue.issuer.certificate))
        yield venue


def test_the_connector_trades_while_the_leader_and_its_own_node_are_killed(fix_venue):
    trade_through_failures(fix_venue, Connector, resume_entry=None)
