"""After restores and forced recoveries, each number, link and reference names the same thing or is rejected."""

import contextlib

import pytest
from browser import Browser, customer, invite
from castle import LIMITS, Refused
from people import PASSWORD, Operator
from restorable import Restorable
from test_bank import IBAN
from test_events import Listener, listen_key
from test_exctl import DONE, FAILED, exctl, ok
from test_markets import rejection
from test_recover import FUNDS, offline
from test_webhooks import Receiver, all_events

BANK = {"asset": "USDT", "network": "SEPA"}


@pytest.fixture
def venue():
    with Restorable() as running:
        yield running


def trade(buyer, seller):
    seller.order("BTCUSDT", "SELL", quantity="0.001", price="20000.00")
    return buyer.order("BTCUSDT", "BUY", quantity="0.001", price="20000.00")


def trade_and_listen(venue, buyer, seller):
    """Returns the buyer's order and its two reports, which must be the same in the live and the replayed stream."""
    def reports(listener):
        with contextlib.closing(listener.socket):
            return [listener.next() for _ in range(2)]

    venue.wait_shown()
    path = f"/ws/{listen_key(buyer, 0)}?after={venue.events()[-1]['sequence']}"
    live = Listener(venue.client_ports[0], path)
    order = trade(buyer, seller)
    found = reports(live)
    replayed = reports(Listener(venue.client_ports[0], path))
    assert [(one["x"], one["I"]) for one in replayed] == [(one["x"], one["I"]) for one in found]
    return order, found


@pytest.mark.parametrize("how", ["restore", "force"])
def test_a_lost_invitation_and_reference_name_nobody_but_kept_ones_still_work(venue, how):
    def reference(browser):
        return browser.send("GET", "deposits/address?asset=USDT")["tag"]

    def book(tag):
        return venue.post("deposits/bank", **BANK, amount="8000", txId=tag, reference=tag)

    venue.post("networks", **BANK, addressFormat="iban", deposits=True, default=True, sharedAddress=IBAN, **LIMITS)
    kept_link, kept_tag = invite(venue, "kept@example.com"), reference(customer(venue, "ada@example.com"))
    venue.save()
    lost_link, lost_tag = invite(venue, "lost@example.com"), reference(customer(venue, "gone@example.com"))
    venue.lose_everything_later(how)

    admin_link = venue.post("people", name="root", roles=["admin"])["link"]
    newcomers = [customer(venue, f"new{number}@example.com") for number in range(2)]
    assert rejection(venue.post, "accept", token=lost_link, password=PASSWORD).status in range(400, 500)
    with pytest.raises(Refused):
        Browser(venue).accept(lost_link)
    assert rejection(book, lost_tag).status == 404

    Browser(venue).accept(kept_link)
    assert Operator(venue, "root", admin_link).login().ask("GET", "people")[0] == 200
    assert book(kept_tag)["state"] == book(reference(newcomers[1]))["state"] == "credited"
    assert [sum(float(one["free"]) for one in new.send("GET", "wallet")["balances"]) for new in newcomers] == [0, 8000]
    # A second link changes the version of the credentials.
    invite(venue, "twice@example.com")
    Browser(venue).accept(venue.post("people/twice@example.com/link")["link"])


def test_three_copies_of_one_state_issue_no_id_twice(venue):
    seller = venue.customer("seller", **FUNDS)
    trade(venue.customer("buyer", **FUNDS), seller)
    venue.save()
    seen = []
    for how in (None, "restore", "force", "restore"):
        if how:
            venue.lose_everything_later(how)
        buyer = venue.customer("newcomer", **FUNDS)
        order, reports = trade_and_listen(venue, buyer, seller)
        seen += [("execution", report["I"]) for report in reports] + [
            ("account", buyer.account), ("order", order["orderId"]), ("trade", order["fills"][0]["tradeId"]),
            ("person", venue.post("people", name="new@example.com", account="new")["person"]),
            ("aggregate", venue.public("/api/v3/aggTrades?symbol=BTCUSDT")[-1]["a"]),
            ("depth", venue.public("/api/v3/depth?symbol=BTCUSDT")["lastUpdateId"]),
            ("record", venue.told(0)["trail"]["number"])]
        assert venue.public("/api/v3/ticker/24hr?symbol=BTCUSDT")["count"] == 2
        assert sum(candle[8] for candle in venue.public("/api/v3/klines?symbol=BTCUSDT&interval=1d")) == 2
    assert len(set(seen)) == len(seen) and max(number for _, number in seen) < 2**53, seen

    # A restart, a new member and a failover continue without a gap.
    resting = buyer.order("BTCUSDT", "BUY", quantity="0.001", price="19000.00")["orderId"]
    venue.kill(0)
    venue.serve(0)
    other = venue.grow()
    venue.start(other)
    assert exctl(venue, "member", "add", str(other + 1), "--wait", "30")[0] == DONE
    venue.wait_ready()
    ok(venue, "leader", "transfer", "--to", str(other + 1))
    assert buyer.order("BTCUSDT", "BUY", node=other, quantity="0.001", price="19000.00")["orderId"] == resting + 1
    assert [one["orderId"] for one in buyer.get("/api/v3/openOrders", other)] == [resting, resting + 1]
    assert venue.customer("next", node=other).account == buyer.account + 2
    assert exctl(venue, "verify", "--history")[0] == DONE


def test_the_audit_log_verifies_across_a_restore_but_not_with_lost_records(venue, tmp_path):
    def export(name, *more):
        code, text, error = exctl(venue, "audit", "export", *more)
        assert code == DONE, error
        (tmp_path / name).write_text(text)
        return text.splitlines()

    venue.customer("kept", **FUNDS)
    venue.save()
    venue.customer("lost")
    before = export("before")
    venue.lose_everything_later()
    venue.customer("new")
    after = export("after")
    restore = next(at for at, line in enumerate(after) if "cluster.restore" in line)
    assert offline("audit", "verify", tmp_path / "after")[0] == DONE
    (tmp_path / "joined").write_text("\n".join(before + after[restore:]) + "\n")
    code, _, error = offline("audit", "verify", tmp_path / "joined")
    assert code == FAILED and "a restore may have lost" in error
    (tmp_path / "cut").write_text("\n".join(after[:restore - 1] + after[restore:]) + "\n")
    assert offline("audit", "verify", tmp_path / "cut")[0] == FAILED


def test_each_webhook_filter_passes_the_event_that_names_the_last_valid_one(venue, tmp_path):
    venue.customer("kept", USDT=1)
    last_valid = all_events(venue)[-1]
    with Receiver(tmp_path) as receiver:
        assert exctl(venue, *receiver.arguments, "--type", "trade")[0] == DONE
        venue.save()
        venue.customer("lost", USDT=1)
        venue.lose_everything_later()
        assert exctl(venue, *receiver.arguments, "--type", "trade")[0] == DONE
        [event] = receiver.events()
    assert (event["type"], event["lastValidSequence"]) == ("exchangeRestored", last_valid["sequence"])
    assert last_valid["time"] <= event["lastValidTime"] < event["time"]


def test_health_fails_while_two_exchanges_are_ready(venue):
    venue.save()
    copy = venue.grow()
    code, _, error = offline(
        "snapshot", "restore", venue.folder / "snapshot", "--data-dir", venue.folder / "node2", "--id", 2)
    assert code == DONE, error
    venue.serve(copy, **{"--peers": f"2=127.0.0.1:{venue.peer_ports[copy]}"})
    code, _, error = exctl(venue, "health")
    assert code == FAILED and "different exchanges" in error
