"""Deposits, withdrawals and the connector continue from the stored data, and nothing is credited or paid twice."""

import hashlib
from decimal import Decimal

from castle import free_ports, until
from comparison import assert_none, differences, wait_for
from contract import is_ready
from release import HOUR, SECOND_CLUSTER, TREASURER, each_release_with
from stored_chain import lasting_findings, payee, stored_chain, stored_ethereum


@each_release_with("deposit reviews")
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
    if release.has("discarded deposits"):
        again = report_again("discarded")
        listed = cluster.ctl("deposit", "list", "--review", "held")["deposits"]
        assert [one["reason"] for one in listed if one["id"] == again] == ["discarded"]

    held = deposits["above creditMax"]
    number = release.admin(TREASURER, "POST", "deposits/release", {"id": held["id"]}, with_code=True)["proposal"]
    release.admin(admin, "POST", f"proposals/{number}/approve", {}, with_code=True)
    assert balance() == before + Decimal(held["report"]["amount"])
    assert cluster.ctl("verify")["equal"] is True


@each_release_with("open payment")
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


@each_release_with("archived batch")
def test_the_archive_of_the_journal_knows_a_batch_that_a_restored_exchange_does_not(release):
    archived = release.expected["payment"]["archived"]
    release.restore("backups", "--to-index", str(archived["index"]))
    with stored_chain(release, is_running=False) as (_, connector):
        findings = [line for line in connector.run("reconcile")[1].splitlines() if line.startswith("finding: ")]
    assert any("chain-paid" in line for line in findings), findings
    assert not any(archived["txId"] in line for line in findings), findings


@each_release_with("evacuation")
def test_an_evacuated_connector_stays_stopped_and_keeps_its_findings(release):
    # They are older than the blocks that the connector still reads, so only its journal has them.
    findings = release.expected["litecoin"]["findings"]
    release.start()
    with stored_chain(release, is_running=False) as (_, connector):
        connector.start()
        # The stop is a finding too.
        wait_for(connector.metrics, {"findings": Decimal(len(findings) + 1)})
        code, output = connector.run("resume")
        assert code == 0, output
        wait_for(connector.metrics, {"findings": Decimal(len(findings))})
    assert lasting_findings(release, "chain-1", "LTC") == findings
    assert release.cluster.ctl("verify")["equal"] is True


def finish_ethereum_payments(release, node):
    payments = release.expected["ethereum"]["open"]
    # The pool has lost this payment, which must be signed to the same bytes again.
    wait_for(lambda: [f"0x{tx.hash.hex()}" for tx in [*node.pool.values()]], [payments["eth-open"]["txId"]])
    node.finalize()
    for name, payment in payments.items():
        wait_for(lambda name=name: release.admin("eth-1", "GET", f"withdrawals?id={name}")["withdrawals"],
                 [{"state": "confirmed", "txId": payment["txId"]}])


def check_nothing_is_paid_again(release, node, connector):
    recorded = release.expected["ethereum"]
    node.finalize()
    wait_for(connector.metrics, {"chain_height": Decimal(node.final)})
    for name, payment in recorded["open"].items():
        assert node.world.balance(node.token if payment["isToken"] else None, payee(name)) == payment["units"]
    assert lasting_findings(release, "eth-1", "EVM") == recorded["findings"]


@each_release_with("ethereum")
def test_the_ethereum_connector_continues_from_the_copy_of_its_journal(release):
    recorded, journal = release.expected["ethereum"], release.folder / "eth.journal"
    lost = journal.read_bytes()
    journal.unlink()
    release.cluster.run("backup", "restore-journal", journal.name, "--name", "eth", "--from", "backups")
    assert journal.read_bytes() == lost
    release.start()
    for who in (TREASURER, release.names.auditor, "secure"):
        release.log_in(who)
    release.set_level("waiting", 2)

    def deposits_from_contracts():
        listed = release.browsers["secure"].send("GET", "deposits")["deposits"]
        return sorted(one["txId"][-2:] for one in listed if one["asset"] == "XETH" and "-" in one["txId"])

    with stored_ethereum(release) as (node, connector):
        finish_ethereum_payments(release, node)
        node.pay_by_contract(recorded["addresses"]["secure"], 10**16)
        node.finalize()
        wait_for(deposits_from_contracts, ["-0", "-1"])
        check_nothing_is_paid_again(release, node, connector)
        connector.kill()

        # Only reconcile reads the journal's archive.
        failed = release.admin(TREASURER, "POST", "withdrawals/fail", {"id": "eth-reverted"}, with_code=True)
        release.approve_with_passkey(failed["proposal"])
        accepted = [f"--accept={name}" for name in (*recorded["findings"], "XUSD") if not name.startswith("reverted")]
        code, output = connector.run("reconcile", *accepted)
        assert code == 0, output
    assert release.free("waiting", "XUSD") == 40
    assert release.cluster.ctl("verify")["equal"] is True


@each_release_with("failed transfer")
def test_the_ethereum_connector_keeps_a_failed_transfer_and_finishes_its_payments(release):
    cluster, recorded, journal = release.cluster, release.expected["ethereum"], release.folder / "eth.journal"
    stored, (finding,) = journal.read_bytes(), recorded["findings"]
    assert finding.startswith(f"failed-transfer:{recorded['address']}:XUSD:")
    release.start(seconds_later=1)
    with stored_ethereum(release) as (node, connector):
        # The journal has another path here, so the connector waits for the stored lease, and then takes over.
        wait_for(connector.metrics, {'paused{reason="standby"}': Decimal(1)})
        assert journal.read_bytes().startswith(stored)
        cluster.clock.move(HOUR)
        finish_ethereum_payments(release, node)
        check_nothing_is_paid_again(release, node, connector)

        # The failed collection is repeated only after the dismissal, with the deposit that has arrived since.
        connector.wait_rounds()
        assert (node.pool, node.world.balance(node.token, recorded["address"])) == ({}, 1007 * 10**6)
        cluster.ctl("connector", "dismiss", "EVM", finding)
        until(60, connector.log, lambda: node.mine() or not node.world.balance(node.token, recorded["address"]), 0.3)
        node.finalize()
        connector.kill()
        code, output = connector.run("reconcile")
        assert code == 0, output
    # The account has received 300 billion, 1,000 and 7, and has withdrawn 100,000,000,000.25 and 12.5.
    balance, = cluster.ctl("account", "show", recorded["account"])["balances"]
    assert (Decimal(balance["free"]), Decimal(balance["locked"])) == (Decimal("200000000994.25"), 0)


@each_release_with("restored cluster")
def test_a_restored_cluster_remembers_its_holds_and_its_lost_archive(release):
    cluster = release.cluster
    # No bucket answers, so only the store knows the loss. The node gets ready, but not healthy.
    cluster.variables = {
        "AWS_ENDPOINT_URL": f"http://127.0.0.1:{free_ports(1)[0]}", "AWS_REGION": "us-east-1",
        "AWS_ACCESS_KEY_ID": "unused", "AWS_SECRET_ACCESS_KEY": "unused"}
    cluster.join(SECOND_CLUSTER)
    cluster.set_time(release.expected["ended"] // 1000 + HOUR)
    cluster.start(SECOND_CLUSTER)
    until(60, (release.folder / f"node{SECOND_CLUSTER}.log").read_text, lambda: is_ready(cluster.admin_ports[0]))
    found = {
        "status": release.admin("token", "GET", "status"),
        "deposits": release.admin("eth-1", "GET", "custody/deposits?network=EVM")}
    assert_none(differences(found, release.expected["restored"], "restored cluster"))
    with stored_chain(release, is_running=False, config="restored.conf") as (_, connector):
        assert "restore:" in connector.run("reconcile")[1]
