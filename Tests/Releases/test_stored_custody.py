"""Deposits, withdrawals and the connector continue from the stored data, and nothing is credited or paid twice."""

import hashlib
from decimal import Decimal

import pytest

from castle import until
from release import RELEASES_SINCE_0_3
from stored_chain import stored_chain

pytestmark = pytest.mark.parametrize("release", RELEASES_SINCE_0_3, indirect=True)

TREASURER = "treasury-1"


def test_stored_deposits_and_withdrawals_continue(release):
    cluster, deposits, admin = release.cluster, release.expected["deposits"], release.names.admin
    release.start()
    for who in (admin, TREASURER):
        release.log_in(who)
    release.use_exctl_as(admin)

    def balance():
        account = cluster.ctl("account", "show", release.users["plain"]["account"])
        return next(Decimal(entry["free"]) for entry in account["balances"] if entry["asset"] == "ETH")

    # A fee bump has replaced this transaction, but it can still be mined.
    replaced = {"id": "bump-open", "txId": "0x" + hashlib.sha256(b"bump-open 1").hexdigest().upper(), "output": 0}
    assert release.admin("hot-2", "POST", "withdrawals/confirm", replaced)["state"] == "confirmed"

    # The network is bound to the connector hot-2.
    assert release.send("hot-1", "POST", "custody/deposits", deposits["credited"]["report"])[0] == 403

    before = balance()
    for name in ("credited", "merged", "returned", "above creditMax"):
        report = deposits[name]["report"]
        respelled = {**report, "txId": report["txId"].removeprefix("0x").lower(), "confirmations": 9}
        assert release.admin("hot-2", "POST", "custody/deposits", respelled)["id"] == deposits[name]["id"]
        assert balance() == before, f"the deposit '{name}' was credited when it was reported again"

    held = deposits["above creditMax"]
    number = release.admin(TREASURER, "POST", "deposits/release", {"id": held["id"]}, with_code=True)["proposal"]
    release.admin(admin, "POST", f"proposals/{number}/approve", {}, with_code=True)
    assert balance() == before + Decimal(held["report"]["amount"])
    assert cluster.ctl("verify")["equal"] is True


def test_the_connector_finishes_its_open_payment_without_paying_again(release):
    payment = release.expected["payment"]
    release.start()
    with stored_chain(release) as (node, connector):
        assert connector.metrics()["payments_open"] == 1

        def is_paid():
            metrics = connector.metrics()
            if metrics.get("chain_height") == node.call("getblockcount"):
                node.mine()
            return metrics.get("payments_open") == 0

        until(90, lambda: f"the payment stays open\n{connector.log()[-3000:]}", is_paid)
        assert connector.metrics()["findings"] == 0
        withdrawal, = release.admin("chain-1", "GET", "withdrawals?id=chain-open")["withdrawals"]
        assert withdrawal["state"] == "confirmed"
        received, = node.call("listreceivedbyaddress", 0, False, False, payment["address"], wallet="outside")
        assert (received["amount"], received["txids"]) == (Decimal(str(payment["amount"])), [payment["txId"]])
        connector.kill()
        code, output = connector.run("reconcile")
        assert code == 0, output
    release.log_in(release.names.admin)
    release.use_exctl_as(release.names.admin)
    assert release.cluster.ctl("verify")["equal"] is True
