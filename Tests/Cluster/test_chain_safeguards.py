"""The safeguards of every connector, on a Bitcoin-family chain and on Ethereum. Each test has its own exchange."""

import contextlib
from decimal import Decimal

import pytest
from castle import Cluster
from chain import CONFIRMATIONS, Custody, full_only
from ethereum import Ethereum
from ethereum_chain import new_address


class BitcoinVenue(Custody):
    wrong_chain = {"chain": "main"}

    def prepare(self):
        self.fund("anna", 10)

    def pay_out(self):
        return self.withdraw("anna", 1)

    def advance(self):
        self.mine_blocks(CONFIRMATIONS)

    def mining(self):
        return contextlib.nullcontext()

    def hot_address(self):
        return self.node.address("hot")

    def new_cold_address(self):
        return self.node.new_cold_address()

    def received(self, address):
        self.node.mine()
        return sum(self.node.mined_outputs()[address])

    def steal(self):
        """Takes half of the coins with the hot wallet's keys."""
        return self.node.call("sendtoaddress", self.node.address(), 5, wallet="hot")


class EthereumVenue(Ethereum):
    wrong_chain = {"chain_id": 1}
    new_cold_address = staticmethod(new_address)

    def prepare(self):
        self.fund("anna")

    def pay_out(self):
        return self.withdraw("anna", 1, "ETH")

    def advance(self):
        self.mine_blocks()

    def hot_address(self):
        return self.gas

    def received(self, address):
        return self.on_chain("ETH", address)

    def steal(self):
        return self.node.wallet(self.key(1)).send(new_address(), 5 * 10**18)


@pytest.fixture(params=[BitcoinVenue, EthereumVenue])
def venue(request):
    with Cluster(nodes=1) as cluster, request.param(cluster) as running:
        running.prepare()
        yield running


def evacuate(venue):
    with venue.mining():
        return venue.connector.run("evacuate")


def check_unpaid(venue, name):
    venue.advance()
    assert venue.withdrawal(name)["state"] == "approved"


def test_an_evacuation_pays_only_the_address_that_it_names_and_reports_what_it_moved(venue):
    connector, old, new = venue.connector, venue.connector.settings["cold_address"], venue.new_cold_address()
    connector.configure(cold_address=new)
    code, text = evacuate(venue)
    assert code == 1 and "cold-address is not" in text, text
    connector.kill()
    code, text = evacuate(venue)
    moved = venue.received(new)
    assert code == 0 and moved > 9 and venue.received(old) == 0, text
    amount = f"{moved:.18f}"[:-10]
    assert any(new in line and amount in line for line in text.splitlines()), text
    # Nothing is left, so another run must not claim a transfer.
    code, text = evacuate(venue)
    assert code == 0 and ("no coins to send" in text or "0.00000000 ETH has just arrived" in text), text


def test_a_cold_address_counts_once_if_another_network_reports_it(venue):
    assert evacuate(venue)[0] == 0
    venue.advance()
    venue.connector.kill()
    before = venue.reserve()["held"]
    holdings = next(one for one in venue.admin("GET", "custody/holdings")["holdings"] if one["asset"] == venue.network)
    cold = next(one for one in holdings["wallets"] if one["wallet"] == "cold")
    assert Decimal(cold["amount"]) > 9 and venue.connector.settings["cold_address"] in cold["address"]
    other = {"asset": venue.network, "network": "OTHER"}
    venue.post("networks", **other)
    venue.post("custody/holdings", **other, wallet="cold", amount=cold["amount"], address=cold["address"])
    assert venue.reserve()["held"] == before
    # The report of an older block does not count, however recent it is.
    venue.post("custody/holdings", **other, wallet="cold", amount="1000", address=cold["address"], height=1)
    assert venue.reserve()["held"] == before


@full_only
def test_a_stop_outlasts_a_restart(venue):
    assert evacuate(venue)[0] == 0
    venue.connector.restart()
    venue.connector.wait_health("payments are stopped")
    check_unpaid(venue, venue.pay_out())


@full_only
def test_an_unknown_payment_stops_all_payments(venue):
    theft = venue.steal()
    venue.advance()
    venue.wait_finding(f"unknown-payment:{theft}")
    check_unpaid(venue, venue.pay_out())


@full_only
def test_nothing_is_paid_while_withdrawals_are_off(venue):
    venue.connector.kill()
    name = venue.pay_out()
    venue.post("networks", asset=venue.network, network=venue.network, withdrawals=False)
    venue.connector.start()
    venue.connector.wait_rounds()
    check_unpaid(venue, name)


@full_only
def test_a_lost_journal_and_another_chain_pause_the_connector(venue):
    venue.pay_out()
    venue.settle()
    venue.connector.restart(journal="other")
    venue.connector.wait_health("excustody reconcile")
    venue.connector.restart(journal="journal", **venue.wrong_chain)
    venue.connector.wait_health("chain")
    venue.connector.wait_rounds()
    assert venue.connector.metrics()['paused{reason="wrong_chain"}'] == 1


@full_only
def test_a_second_process_and_a_cold_address_with_a_hot_key_are_rejected(venue):
    code, text = venue.connector.run("reconcile")
    assert code == 1 and "journal" in text, text
    venue.connector.configure(cold_address=venue.hot_address())
    code, text = venue.connector.run("config", "check")
    assert code == 1 and "cold-address" in text, text
