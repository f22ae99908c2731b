"""Calls the admin routes that change deposits, payments and wallets. `r` is the `Recorder` of contract_users.

Not here: the routes that list them (contract_stored).
"""

import contextlib
import threading

from castle import until
from contract_lines import metrics, with_keys
from test_screening import Endpoint

NETWORK = {"network": "ETH", "asset": "ETH"}


def hexadecimal(number, digits=40):
    return f"0x{number:0{digits}x}"


class Wallet:
    """A connector with a network of its own, and one customer's deposit address."""

    def __init__(self, r):
        self.r, self.count = r, 0
        r.admin("POST", "networks", {
            **NETWORK, "deposits": True, "withdrawals": True, "confirmations": 2, "addressFormat": "eip55",
            "depositMin": "0.001", "creditMax": "1000", "networkFeeMax": "1", "screening": False})
        service = {"name": "eth", "role": "custody", "addresses": ["127.0.0.1"]}
        self.token = r.admin("POST", "services", service)["token"]
        r.admin("POST", "custody/connectors", {"service": "eth", "networks": ["ETH"]})
        self.post("custody/addresses", network="ETH", addresses=[hexadecimal(number) for number in range(1, 6)])
        self.customer = r.customer("dan@example.com")
        self.account = self.customer.send("GET", "me")["account"]
        self.address = r.page(self.customer, "GET", "deposits/address?asset=ETH&network=ETH")["address"]

    def post(self, path, **body):
        return self.r.admin("POST", path, body, self.token)

    def new_deposit(self, confirmations=2):
        self.count += 1
        return {
            **NETWORK, "txId": hexadecimal(self.count, 64), "output": 0, "address": self.address, "amount": "5",
            "confirmations": confirmations}


def review_deposits(r, wallet):
    for action, more in (("release", {}), ("merge", {}), ("discard", {}), ("return", {"address": hexadecimal(9)})):
        report = wallet.new_deposit(confirmations=1)
        body = {"id": wallet.post("custody/deposits", **report)["id"], "note": "seen"}
        r.admin("POST", "deposits/hold", body)
        wallet.post("custody/deposits", **report | {"confirmations": 2})
        r.admin("POST", f"deposits/{action}", body | more)
    wallet.post("custody/deposits", **wallet.new_deposit(confirmations=1), gone=True)


def pay_with_fee_bump(r, wallet):
    first, second = hexadecimal(101, 64), hexadecimal(102, 64)
    r.admin("POST", "withdrawals/request", {
        **NETWORK, "account": wallet.account, "amount": "1", "address": hexadecimal(9), "id": "bumped"})
    r.admin("POST", "withdrawals/approve", {"id": "bumped"})
    wallet.post("withdrawals/claim", id="bumped")
    wallet.post("withdrawals/sent", id="bumped", txId=first, output=0)
    wallet.post("withdrawals/sent", id="bumped", txId=second, output=0, replaces=first)
    wallet.post("withdrawals/confirm", id="bumped", txId=second, output=0)
    wallet.post("custody/fees", **NETWORK, txId=second, amount="0.001")


def manage_wallets(r, wallet):
    wallet.post("custody/holdings", **NETWORK, wallet="hot", amount="9", inFlight="1", height=7)
    r.admin("POST", "custody/holdings/remove", {**NETWORK, "wallet": "hot"})
    r.admin("POST", "custody/fees/address", {"network": "ETH"})
    r.admin("POST", "custody/addresses/retire", {"network": "ETH", "addresses": [hexadecimal(5)]})
    r.admin("POST", "custody/addresses/retire", {"network": "ETH", "all": True})
    finding = {"network": "ETH", "id": "theft"}
    wallet.post("custody/findings", **finding, text="an unknown payment", dismissible=True)
    r.admin("GET", "custody/findings?network=ETH&dismissed=true")
    r.admin("POST", "custody/findings/dismiss", {**finding, "note": "a test"})
    wallet.post("custody/findings/remove", **finding)
    wallet.post("custody/lease", network="ETH", holder="host", process=1, seconds=2, starting=True, reconciling=False,
                caughtUp=False)


def reverse_deposit(r, wallet):
    report = wallet.new_deposit()
    credited = wallet.post("custody/deposits", **report)["id"]
    wallet.post("custody/deposits", **report | {"confirmations": 1})
    r.admin("POST", "custody/reversals/clear", {"id": credited, "note": "mined again"})


def assign_untagged_deposit(r, wallet):
    shared = {"network": "SHARED", "asset": "ETH"}
    r.admin("POST", "networks", {
        **shared, "deposits": True, "needsTag": True, "sharedAddress": "shared", "tagPattern": "[0-9]+",
        "confirmations": 1, "addressPattern": ".+", "creditMax": "1000", "networkFeeMax": "1"})
    report = {**shared, "txId": "untagged", "output": 0, "amount": "1"}
    assert r.send("POST", "custody/deposits", {**report, "address": "shared", "confirmations": 1})[0] == 404
    tag = wallet.customer.send("GET", "deposits/address?asset=ETH&network=SHARED")["tag"]
    r.admin("POST", "custody/deposits", {
        **report, "txId": "tagged", "address": "shared", "tag": tag, "confirmations": 1})
    listed = until(30, "the deposit is not queued", lambda: r.admin("GET", "deposits/untagged")["deposits"])
    r.admin("POST", "deposits/dismiss", {"id": listed[0]["id"], "note": "sent by mistake"})
    r.admin("POST", "deposits/assign", {**report, "account": wallet.account, "evenIfDismissed": True})


def screen(r, wallet):
    """Records the requests that the leader sends to the operator's screening endpoint."""
    r.admin("POST", "networks", {**NETWORK, "screening": True})
    wallet.post("custody/deposits", **wallet.new_deposit())
    r.admin("POST", "withdrawals/request", {
        **NETWORK, "account": wallet.account, "amount": "1", "address": hexadecimal(9), "id": "screened"})
    until(30, "the endpoint is not asked about both", lambda: len({one["type"] for one in r.endpoint.questions}) == 2)
    for question in r.endpoint.questions:
        r.lines |= with_keys(f"screening {question['type']}", question)
    r.admin("POST", "networks", {**NETWORK, "screening": False})


def add_bank(r):
    r.admin("POST", "networks", {"network": "SEPA", "asset": "USDT", "addressFormat": "iban"})
    r.lines |= metrics(until(30, "no metric marks the bank", lambda: [
        name for name in r.cluster.metrics(0) if 'network="SEPA"' in name]))


def custody(r):
    add_bank(r)
    wallet = Wallet(r)
    # A reversal can lock the customer, so it comes last.
    for scenario in (
            assign_untagged_deposit, review_deposits, pay_with_fee_bump, screen, manage_wallets, reverse_deposit):
        scenario(r, wallet)


@contextlib.contextmanager
def screening_endpoint():
    with Endpoint() as endpoint:
        threading.Thread(target=endpoint.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield endpoint
        finally:
            endpoint.shutdown()
