"""Fee tiers and rebates on three nodes: set with exctl, through a failover and a restart, and in the reports."""

import functools
import json

from castle import Cluster, Customer
from people import Clock
from test_exctl import DONE, USAGE, exctl, ok, refused
from test_reserves import reconcile

TIERS = ["--tier", "0:0.1%:0.1%", "--tier", "100k : -0,01 % : 0,08 %"]


def follow(clock: Clock, *customers: Customer) -> None:
    """Makes the customers sign with the exchange's time, which is ahead of this machine's."""
    def sign(customer: Customer, params: dict, **_) -> str:
        return Customer.sign(customer, params, int(clock.time() * 1000) - 5000, 60_000)

    for customer in customers:
        customer.sign = functools.partial(sign, customer)


def set_tiers(cluster: Cluster) -> None:
    assert exctl(cluster, "settings", "fee-tiers")[1] == "No fee tiers.\n"
    assert "pass --asset" in refused(cluster, "settings", "fee-tiers", *TIERS)
    assert "lowest taker rate" in refused(cluster, "settings", "fee-tiers", "--asset", "USDT", "--tier", "0:-0.2%:0.1%")
    assert "--yes" in refused(cluster, "settings", "fee-tiers", "--asset", "USDT", "--tier", "0:0.1:0.1")
    refused(cluster, "settings", "fee-tiers", "--none", *TIERS, code=USAGE)
    ok(cluster, "settings", "fee-tiers", "--asset", "USDT", "--tier", "0:0.03%:0.07%")
    cluster.wait_shown()
    assert {"symbol": "BTCUSDT", "makerCommission": "0.00030000", "takerCommission": "0.00070000"} in cluster.public(
        "/castle/v1/rates")["markets"]
    first = ok(cluster, "settings", "fee-tiers", "--asset", "usdt", *TIERS)
    assert first["allSymbols"] and first["tiers"][1] == {
        "tier": 2, "volume": "100000.00000000", "maker": "-0.00010000", "taker": "0.00080000"}
    narrowed = ok(cluster, "settings", "fee-tiers", "--symbols", "btc/usdt")
    assert narrowed["tiers"] == first["tiers"] and narrowed["symbols"] == ["BTCUSDT"]
    assert ok(cluster, "settings", "fee-tiers", *TIERS)["symbols"] == ["BTCUSDT"]
    assert "resets all 30-day volumes" in refused(cluster, "settings", "fee-tiers", "--asset", "BTC", *TIERS)
    assert "pass --tier" in refused(cluster, "settings", "fee-tiers", "--asset", "BTC", "--yes")
    code, table, _ = exctl(cluster, "settings", "fee-tiers")
    assert code == DONE and table.split()[-6:] == ["2", "100000.00000000", "-0.01%", "0.08%", "Symbols:", "BTCUSDT"]


def test_tiers_and_rebates_survive_a_failover_and_a_restart(tmp_path):
    cluster = Cluster()
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        anna, bruno = cluster.customer("anna", BTC=10), cluster.customer("bruno", USDT=500_000)
        set_tiers(cluster)
        anna.order("BTCUSDT", "SELL", price="60000", quantity="2")
        bruno.order("BTCUSDT", "BUY", price="60000", quantity="2")
        today = ok(cluster, "account", "fee-tier", "anna")
        assert float(today["volume"]) + float(today["volumeToday"]) == 120_000 and today["tierTomorrow"] == 2

        clock.move(86_400)
        follow(clock, anna, bruno)
        for node in cluster.alive():
            rates = anna.get("/api/v3/account/commission", node, symbol="BTCUSDT")["standardCommission"]
            assert (rates["maker"], rates["taker"]) == ("-0.00010000", "0.00080000")
        anna.order("BTCUSDT", "SELL", price="60000", quantity="1")

        def take(node: int) -> None:
            fill = bruno.order("BTCUSDT", "BUY", node=node, price="60000", quantity="0.5")["fills"][0]
            made = anna.trades("BTCUSDT", node)[-1]
            assert (fill["tradeId"], fill["commission"]) == (made["id"], "0.00040000")
            assert (made["commission"], made["commissionAsset"]) == ("-0.00005000", "BTC")

        old = cluster.leader()
        cluster.kill(old)
        take(cluster.leader())
        for node in cluster.alive():
            cluster.kill(node)
        cluster.serve(0, 1, 2)
        take(old)
        cluster.check_hashes()
        assert cluster.public("/castle/v1/feeTiers", old)["symbols"] == ["BTCUSDT"]
        code, table, _ = exctl(cluster, "account", "fee-tier", "bruno")
        assert code == DONE and table.splitlines()[1].split()[:2] == ["2", "120000.00000000"]

        _, journal, closing = reconcile(functools.partial(exctl, cluster), tmp_path, "2001-01-01")
        rebates = [line for line in journal if line["kind"] == "commission" and line["account"] == str(anna.account)]
        assert [line["credit"] for line in rebates if line["asset"] == "BTC"] == ["0.00005000"] * 2
        held = {line["name"]: line["balance"] for line in closing if line["asset"] == "BTC"}
        assert (held["anna"], held["fees"]) == ("7.00010000", "0.00270000")
        ok(cluster, "reserves", "build", "--file", str(tmp_path / "proof"))

        cluster.wait_shown()
        tail = exctl(cluster, "events", "tail", "--from", "oldest", "--once")[1]
        events = [json.loads(line) for line in tail.splitlines()]
        assert [event["symbols"] for event in events if event["type"] == "feeTiersChanged"][-1] == ["BTCUSDT"]
        assert [event["maker"]["commission"] for event in events if event["type"] == "trade"][-1] == "-0.00005000"

        assert ok(cluster, "settings", "fee-tiers", "--none")["tiers"] == []
        assert anna.get("/api/v3/account")["commissionRates"]["maker"] == "0.00100000"
