"""The proof of liabilities and the ledger reports, from a running cluster and from a release's stored data."""

import collections
import copy
import csv
import json
import subprocess
import sys
from decimal import Decimal

import pytest
from browser import customer as log_in
from castle import ROOT, Cluster, Customer, Refused, exchange, extract, flip
from money import COLD, open_money
from test_exctl import FAILED, exctl, ok
from test_recover import offline

PROOF = "/castle/v1/reserves/proof"
FORMULA = '=HYPERLINK("x"),1'


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """Ada, her sub-account and Bob, after every kind of balance change. The nodes share one proof file."""
    published = tmp_path_factory.mktemp("reserves") / "proof"
    with Cluster(extra=["--reserves-file", str(published)]) as running:
        def post(path, **body):
            return running.admin("POST", f"/admin/v1/{path}", body)

        open_money(running)
        ada, bob = running.customer("ada", BTC=10), running.customer("bob", USDT=100_000)
        made = post("accounts", name="desk", parent="ada")
        desk = Customer(running, "desk", made["apiKey"], made["secretKey"], made["accountId"])
        ada.order("BTCUSDT", "SELL", price="60000", quantity="2")
        bob.order("BTCUSDT", "BUY", price="60000", quantity="0.5")
        post("transfers", **{"from": "ada"}, to="desk", asset="BTC", amount="1", id=FORMULA)
        post("withdrawals/request", account="ada", asset="BTC", amount="1", fee="0.01", address=COLD, id="out")
        for step in ("approve", "sent", "confirm"):
            post(f"withdrawals/{step}", id="out")
        post("custody/addresses", network="BTC", addresses=[f"bc1q{'a' * 38}"])
        log_in(running, "bob@example.com", account="bob")
        address = bob.get("/sapi/v1/capital/deposit/address", coin="BTC")["address"]
        deposit = {"network": "BTC", "txId": "ab", "address": address, "asset": "BTC", "amount": "3"}
        credited = post("custody/deposits", **deposit, confirmations=2)["id"]
        post("custody/deposits", **deposit, confirmations=0)
        post("withdrawals", account="bob", asset="BTC", amount="3", id=credited)
        post("custody/holdings", asset="BTC", amount="9")
        running.wait_level()
        running.published, running.accounts = published, (ada, bob, desk)
        yield running


def verify(folder, summary, proof, *options, encoding="utf-8"):
    for name, value in (("reserves.json", summary), ("proof.json", proof)):
        (folder / name).write_text(json.dumps(value), encoding=encoding)
    done = subprocess.run(
        [sys.executable, "-I", ROOT / "web" / "verify_reserves.py", "reserves.json", "proof.json", *options],
        cwd=folder, capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def test_every_node_serves_paths_that_the_script_verifies(cluster, tmp_path):
    ada, bob, desk = cluster.accounts
    assert cluster.public("/castle/v1/reserves") == ada.get(PROOF) == {"published": False}
    build = ["reserves", "build", "--file", str(cluster.published), "--scratch", str(tmp_path)]
    code, _, error = exctl(cluster, *build, "--block-height", "BCT=7")
    assert code == FAILED and "no such network: BCT" in error
    assert not list(cluster.published.parent.iterdir())
    summary = ok(cluster, *build, "--block-height", "btc=7", "--wallet-address", f"BTC={COLD}")
    assert not list(tmp_path.iterdir()) and cluster.published.stat().st_mode & 0o777 == 0o600
    assert summary["networks"] == [{"network": "BTC", "blockHeight": 7, "addresses": [COLD]}]
    bitcoin = next(one for one in summary["assets"] if one["asset"] == "BTC")
    assert (bitcoin["liabilities"], bitcoin["held"]) == ("8.98950000", "9.00000000")
    for node, (customer, line) in enumerate([(ada, "BTC 7.49"), (bob, "BTC 0.4995"), (desk, "BTC 1.0")]):
        assert cluster.public("/castle/v1/reserves", node) == summary
        code, said = verify(tmp_path, summary, customer.get(PROOF, node), "--account", str(customer.account))
        assert code == 0 and f"\n{line}" in said, said
    assert ada.get(PROOF, accountId=desk.account) == desk.get(PROOF)
    for asker, other in ((bob, ada), (bob, desk), (desk, ada)):
        with pytest.raises(Refused, match="-1130"):
            asker.get(PROOF, accountId=other.account)
    assert exchange(cluster.client_ports[0], "GET", PROOF)[0] == 401

    proof = ada.get(PROOF)
    assert verify(tmp_path, summary, proof, encoding="utf-16")[0] == 0
    assert verify(tmp_path, summary, proof, "--account", str(bob.account))[0] == 1
    assert verify(tmp_path, summary, {"published": False})[0] == 2
    forgeries = [
        ("negative", lambda leaves: leaves[0]["path"][0].update(sum="-1.00000000")),
        ("overflows", lambda leaves: [one.update(sum="92233720368.54775807") for one in leaves[0]["path"]]),
        ("published root", lambda leaves: leaves[0].update(amount="11")),
        ("counted twice", lambda leaves: leaves.append(leaves[0])),
        ("wrong length", lambda leaves: leaves[0]["path"].pop())]
    for problem, forge in forgeries:
        forged = copy.deepcopy(proof)
        forge(forged["assets"][0]["leaves"])
        code, said = verify(tmp_path, summary, forged)
        assert code == 1 and problem in said, said
    bitcoin["liabilities"] = "8"
    assert "differ from the published total" in verify(tmp_path, summary, proof)[1]

    flip(cluster.published, cluster.published.stat().st_size - 30)
    assert exchange(cluster.client_ports[0], "GET", "/castle/v1/reserves")[0] == 503
    cluster.wait_log(0, "is corrupt")


def report(run, folder, *arguments):
    file = folder / "report.csv"
    code, _, error = run("report", *arguments, "--file", str(file), "--scratch", str(folder))
    assert code == 0, error
    with file.open(newline="") as lines:
        return list(csv.DictReader(lines))


def reconcile(run, folder, start):
    """Checks that each entry balances, and that opening balances plus the journal equal the closing balances."""
    journal = report(run, folder, "journal", "--from", start)
    opening, closing = report(run, folder, "balances", "--at", start), report(run, folder, "balances")
    assert [line["time"] for line in journal] == sorted(line["time"] for line in journal)
    balances = collections.Counter({(line["account"], line["asset"]): Decimal(line["balance"]) for line in opening})
    unbalanced, entry = collections.Counter(), None
    for line in journal:
        assert line["entry"] == entry or not any(unbalanced.values()), line
        entry, amount = line["entry"], Decimal(line["credit"] or 0) - Decimal(line["debit"] or 0)
        unbalanced[line["asset"]] += amount
        balances[line["account"], line["asset"]] += amount
    assert not any(unbalanced.values())
    assert {key: value for key, value in balances.items() if value} == {
        (line["account"], line["asset"]): Decimal(line["balance"]) for line in closing}
    return opening, journal, closing


def test_the_journal_leads_from_the_opening_to_the_closing_balances(cluster, tmp_path):
    ada, _, desk = cluster.accounts
    archive = str(tmp_path / "backup.tar")
    ok(cluster, "snapshot", "save", "--to", archive)

    def run(*arguments):
        return offline(*arguments, "--snapshot", archive)

    opening, journal, closing = reconcile(run, tmp_path, "2001-01-01")
    assert not opening
    assert {line["kind"] for line in journal} == {
        "deposit", "trade", "commission", "transfer", "withdrawal", "withdrawalFee", "reversal"}
    assert {line["reference"] for line in journal if line["kind"] == "transfer"} == {f"'{FORMULA}"}
    assert [(line["name"], line["parent"], line["balance"]) for line in closing if line["asset"] == "BTC"] == [
        ("custody", "", "-9.00000000"), ("fees", "", "0.01050000"), ("ada", "", "7.49000000"),
        ("bob", "", "0.49950000"), (desk.name, str(ada.account), "1.00000000")]
    paid = next(line["time"] for line in journal if line["kind"] == "withdrawal")
    opening, later, _ = reconcile(run, tmp_path, paid)
    assert ("ada", "BTC", "8.50000000") in [(line["name"], line["asset"], line["balance"]) for line in opening]
    assert report(run, tmp_path, "journal", "--from", "2001-01-01", "--to", paid) + later == journal

    code, _, error = run("report", "balances", "--at", "2999-01-01", "--file", tmp_path / "future.csv")
    assert code == FAILED and "before the cut-off time" in error
    (tmp_path / "wrong.token").write_text("not-the-admin-token-of-this-cluster")
    code, _, error = exctl(
        cluster, "report", "balances", "--file", str(tmp_path / "denied.csv"), token=tmp_path / "wrong.token")
    assert code == FAILED and "token" in error
    assert sorted(file.name for file in tmp_path.iterdir()) == ["backup.tar", "report.csv", "wrong.token"]


def test_the_summary_does_not_show_a_held_deposit_as_surplus(tmp_path):
    with Cluster(nodes=1) as venue:
        def post(path, **body):
            return venue.admin("POST", f"/admin/v1/{path}", body)

        open_money(venue)
        post("custody/addresses", network="BTC", addresses=[COLD])
        owner = log_in(venue, "eve@example.com")
        owner.send("GET", "deposits/address?asset=BTC")
        post("people/eve@example.com/close")
        post("custody/deposits", network="BTC", txId="ab", address=COLD, asset="BTC", amount="40", confirmations=9)
        assert venue.admin("GET", "/admin/v1/deposits?review=held")["deposits"][0]["reason"] == "accountClosed"
        post("custody/holdings", asset="BTC", amount="40")
        summary = ok(venue, "reserves", "build", "--file", str(tmp_path / "proof"), "--scratch", str(tmp_path))
    tree = next(one for one in summary["assets"] if one["asset"] == "BTC")
    assert [Decimal(tree[name]) for name in ("held", "liabilities", "uncredited")] == [40, 0, 40]


@pytest.mark.parametrize(("mode", "moved"), [("TRANSFER", True), ("EXPIRE_MAKER", False)])
def test_a_statement_has_the_funds_that_a_prevented_trade_moved(mode, moved):
    with Cluster(nodes=1) as venue:
        ok(venue, "symbol", "self-trade", "BTCUSDT", "NONE", "EXPIRE_MAKER", "TRANSFER")
        maker, taker = venue.customer("maker", BTC=1), venue.customer("taker", USDT=60_000)
        for one, side, own_mode in [(maker, "SELL", mode), (taker, "BUY", "TRANSFER")]:
            ok(venue, "account", "group", one.name, "7")
            one.order("BTCUSDT", side, price="60000", quantity="1", selfTradePreventionMode=own_mode)
        ok(venue, "account", "group", "maker", "8")
        for name, gains in [("maker", {"BTC": -1, "USDT": 60_000}), ("taker", {"BTC": 1, "USDT": -60_000})]:
            lines = csv.DictReader(exctl(venue, "report", "statement", name)[1].splitlines())
            sums = {(one["kind"], one["asset"]): Decimal(one["in"] or 0) - Decimal(one["out"] or 0) for one in lines}
            assert not any(amount for (kind, _), amount in sums.items() if kind == "opening")
            assert {asset: amount for (kind, asset), amount in sums.items() if kind == "transfer"} == (
                gains if moved else {})


def test_a_releases_history_explains_its_balances_but_its_proof_is_not_served_elsewhere(cluster, tmp_path):
    extract(ROOT / "Tests" / "Releases" / "fe94dda" / "data.tar.xz", tmp_path)
    place = max(tmp_path.rglob("snapshots/*/manifest")).parent

    def run(*arguments):
        return offline(*arguments, "--snapshot", place)

    opening, journal, _ = reconcile(run, tmp_path, "2001-01-01")
    assert not opening and len(journal) > 100
    assert run("reserves", "build", "--file", cluster.published)[0] == 0
    assert cluster.accounts[0].get(PROOF, 1) == {"published": False}
    cluster.wait_log(1, "belongs to exchange")
