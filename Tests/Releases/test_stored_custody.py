"""Deposits, withdrawals and the connector continue from the stored data, and nothing is credited or paid twice."""

import hashlib
from decimal import Decimal

import pytest

from castle import until
from release import RELEASES_SINCE_0_3, RELEASES_SINCE_0_4
from stored_chain import stored_chain

TREASURER = "treasury-1"


@pytest.mark.parametrize("release", RELEASES_SINCE_0_3, indirect=True)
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

    def report_again(name):
        report = deposits[name]["report"]
        respelled = {**report, "txId": report["txId"].removeprefix("0x").lower(), "confirmations": 9}
        deposit = release.admin("hot-2", "POST", "custody/deposits", respelled)
        assert balance() == before, f"the deposit '{name}' was credited when it was reported again"
        return deposit["id"]

    for name in ("credited", "merged", "returned", "above creditMax"):
        assert report_again(name) == deposits[name]["id"]
    if release.name in RELEASES_SINCE_0_4:
        again = report_again("discarded")
        listed = cluster.ctl("deposit", "list", "--review", "held")["deposits"]
        assert [one["reason"] for one in listed if one["id"] == again] == ["discarded"]

    held = deposits["above creditMax"]
    number = release.admin(TREASURER, "POST", "deposits/release", {"id": held["id"]}, with_code=True)["proposal"]
    release.admin(admin, "POST", f"proposals/{number}/approve", {}, with_code=True)
    assert balance() == before + Decimal(held["report"]["amount"])
    assert cluster.ctl("verify")["equal"] is True


@pytest.mark.parametrize("release", RELEASES_SINCE_0_3, indirect=True)
def test_the_connector_finishes_its_open_payment_without_paying_again(release):
    payment = release.expected["payment"]
    # Release 0.3 paid one withdrawal at a time, and stored no findings.
    addresses, finding = payment.get("open") or {"chain-open": payment["address"]}, payment.get("finding")
    release.start()
    with stored_chain(release) as (node, connector):
        assert connector.metrics()["payments_open"] == len(addresses)

        def is_paid():
            metrics = connector.metrics()
            if metrics.get("chain_height") == node.call("getblockcount"):
                node.mine()
            return metrics.get("payments_open") == 0

        until(90, lambda: f"the payment stays open\n{connector.log()[-3000:]}", is_paid)
        for name, address in addresses.items():
            withdrawal, = release.admin("chain-1", "GET", f"withdrawals?id={name}")["withdrawals"]
            assert withdrawal["state"] == "confirmed"
            received, = node.call("listreceivedbyaddress", 0, False, False, address, wallet="outside")
            assert (received["amount"], received["txids"]) == (Decimal(str(payment["amount"])), [payment["txId"]])
        assert connector.metrics()["findings"] == bool(finding)
        if finding:
            listed = release.admin("chain-1", "GET", "custody/findings?network=LTC")["findings"]
            assert [one["id"] for one in listed] == [finding]
        connector.kill()
        code, output = connector.run("reconcile", *(("--accept", finding) if finding else ()))
        assert code == 0, output
    release.log_in(release.names.admin)
    release.use_exctl_as(release.names.admin)
    assert release.cluster.ctl("verify")["equal"] is True


@pytest.mark.parametrize("release", RELEASES_SINCE_0_4, indirect=True)
def test_the_archive_of_the_journal_knows_a_batch_that_a_restored_exchange_does_not(release):
    archived = release.expected["payment"]["archived"]
    release.restore("backups", "--to-index", str(archived["index"]))
    with stored_chain(release, is_running=False) as (_, connector):
        findings = [line for line in connector.run("reconcile")[1].splitlines() if line.startswith("finding: ")]
    assert any("chain-paid" in line for line in findings), findings
    assert not any(archived["txId"] in line for line in findings), findings
