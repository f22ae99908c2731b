"""What customers meet when they move money: codes, new addresses, holds, and what is sent twice, on several nodes.

Not here: wallets, and withdrawals in a race (test_custody).
"""

import concurrent.futures

import pytest
from browser import PASSWORD, Browser
from castle import Cluster, Refused
from money import COLD, Owner, open_money
from people import Clock


def refusal(call):
    """Code and sentence."""
    with pytest.raises(Refused) as refused:
        call()
    return refused.value.code, refused.value.msg


@pytest.fixture(scope="module")
def clock():
    """That of a running venue, whose days pass at once."""
    running = Cluster()
    moved = Clock(running)
    with running.environment(moved.variables), running:
        open_money(running)
        yield moved


@pytest.fixture
def cluster(clock):
    return clock.cluster


def test_money_leaves_with_a_fresh_code_only(cluster, clock):
    ada = Owner(cluster, "ada", clock)
    assert ada.refusal("POST", "withdrawals", {"payee": ada.payee, "amount": "1"}) == "code"
    assert refusal(lambda: ada.withdraw("1", code="000000"))[0] == "wrong"
    # One code, sent to three nodes at once with three withdrawals, is good for one.
    code = ada.app.code()

    def one(node):
        try:
            return ada.withdraw("0.5", node, code)["state"]
        except Refused as refused:
            return refused.code

    with concurrent.futures.ThreadPoolExecutor(3) as threads:
        answers = sorted(threads.map(one, range(3)))
    assert answers == ["requested", "used", "used"]
    assert refusal(lambda: ada.withdraw("2.6")) == ("allowance", "2.5 BTC can be withdrawn now.")
    for node in range(3):
        balance = ada.send("GET", "wallet", node=node)["balances"][0]
        assert (balance["free"], balance["withdrawing"]) == ("9.50000000", "0.50000000")


def test_what_a_page_sends_again_to_another_node_is_one_withdrawal(cluster, clock):
    ben = Owner(cluster, "ben", clock)
    named = {"Idempotency-Key": "0123456789abcdef"}
    code = ben.app.code()
    made = [ben.withdraw("1", node, code, headers=named) for node in (0, 1, 2, 0)]
    assert len({one["id"] for one in made}) == 1
    assert len(ben.send("GET", "withdrawals", node=1)["withdrawals"]) == 1
    ben.send("DELETE", f"withdrawals/{made[0]['id']}", node=2)
    assert ben.send("GET", "withdrawals")["withdrawals"][0]["state"] == "cancelled"


def send(program, clock, path, method="POST", node=0, **parameters):
    """A signed request, at the exchange's time."""
    signed = program.sign(parameters, int(clock.time() * 1000))
    return program.send_signed(method, f"/sapi/v1/capital/{path}", signed, node)


def test_a_new_address_waits_for_a_day_and_no_key_can_enter_one(cluster, clock):
    cleo = Owner(cluster, "cleo", clock)
    program, other = cleo.program(), COLD.replace("q", "p")

    def apply():
        return send(program, clock, "withdraw/apply", coin="BTC", address=other, amount="1")

    assert refusal(apply) == (-4035, "Add this address to your address book first.")
    key = {"X-MBX-APIKEY": program.key}
    assert Browser(cluster).refusal("POST", "payees", {"asset": "BTC", "address": other}, headers=key) == "login"
    cluster.admin("POST", "/admin/v1/policy", {"newAddressHours": 24})
    cleo.send("POST", "payees", {"asset": "BTC", "address": other, "code": cleo.app.code()}, node=1)
    cluster.admin("POST", "/admin/v1/policy", {"newAddressHours": 0})
    code, sentence = refusal(apply)
    assert code == -4036 and sentence.startswith("This address can be used from 20")
    clock.move(86_000)
    assert refusal(apply)[0] == -4036
    clock.move(500)
    assert apply()["id"]


def test_a_new_password_holds_money_back_for_a_day(cluster, clock):
    dora = Owner(cluster, "dora", clock)
    revoked, password = dora.program(), "another horse, 8 batteries"
    dora.send("POST", "password", {"current": PASSWORD, "new": password, "code": dora.app.code()})
    with pytest.raises(Refused, match="-2015"):
        send(revoked, clock, "withdraw/apply", coin="BTC", address=COLD, amount="1")
    program = dora.program()
    assert 86_000 < dora.send("GET", "me", node=1)["heldUntil"] / 1e6 - clock.time() <= 86_401
    code, sentence = refusal(lambda: dora.withdraw("1", 2))
    assert code == "held" and sentence.endswith(" UTC, because login details were changed.")
    for node in range(3):
        with pytest.raises(Refused, match="-4016"):
            send(program, clock, "withdraw/apply", node=node, coin="BTC", address=COLD, amount="1")
    clock.move(86_400)
    dora.login(dora.name, password, code=dora.app.code())
    assert dora.send("GET", "me")["heldUntil"] == 0
    assert dora.withdraw("1", 2)["state"] == "requested"


def test_a_second_factor_that_an_operator_ends_counts_for_another_day(cluster, clock):
    emil = Owner(cluster, "emil", clock)
    cluster.admin("POST", f"/admin/v1/people/{emil.name}/end-factors", {})
    clock.move(86_000)
    assert refusal(lambda: emil.login(emil.name, node=1))[0] == "code"
    clock.move(500)
    assert emil.login(emil.name, node=2)["account"]


def test_the_history_shows_the_customers_own_ids(cluster, clock):
    program = Owner(cluster, "gus", clock).program()
    ids = [
        send(program, clock, "withdraw/apply", coin="BTC", address=COLD, amount="0.1", withdrawOrderId=name)["id"]
        for name in ["own-1", 'Kim\'s "wallet"', None]]

    def history(**filters):
        found = send(program, clock, "withdraw/history", "GET", 1, **filters)
        return {withdrawal["id"]: withdrawal.get("withdrawOrderId") for withdrawal in found}

    assert history() == {ids[0]: "own-1", ids[1]: 'Kim\'s "wallet"', ids[2]: None}
    assert history(withdrawOrderId="own-1") == history(idList=ids[0]) == {ids[0]: "own-1"}
    assert history(withdrawOrderId="own-1", status=6) == {}

    cluster.admin("POST", "/admin/v1/withdrawals/approve", {"id": ids[0]})
    cluster.admin("POST", "/admin/v1/withdrawals/sent", {"id": ids[0], "txId": "first"})
    for more in [{}, {"output": 0}]:
        with pytest.raises(Refused, match="do not pay it again"):
            cluster.admin("POST", "/admin/v1/withdrawals/sent", {"id": ids[0], "txId": "second", **more})
    assert history()[ids[0]] == "own-1"


def test_a_lock_records_the_withdrawals_that_it_cancels(cluster, clock):
    hal = Owner(cluster, "hal", clock)
    waiting, claimed = (hal.withdraw("0.1")["id"] for _ in range(2))
    for step in ["approve", "claim"]:
        cluster.admin("POST", f"/admin/v1/withdrawals/{step}", {"id": claimed})
    cluster.admin("POST", f"/admin/v1/people/{hal.name}/lock", {})
    cluster.admin("POST", "/admin/v1/withdrawals/release", {"id": claimed})
    records = cluster.admin("GET", "/admin/v1/audit/search?action=withdrawal.cancelled")["records"]
    for withdrawal in waiting, claimed:
        assert any(withdrawal in record["details"] and "cause=lock" in record["details"] for record in records)


def test_polling_the_wallet_does_not_extend_a_session(cluster, clock):
    active, unattended = (Owner(cluster, name, clock) for name in ["ivy", "jon"])
    clock.move(40 * 60)
    active.send("GET", "me")
    for path in ["deposits", "withdrawals"]:
        unattended.send("GET", path)
    clock.move(30 * 60)
    assert [owner.refusal("GET", "me") for owner in (active, unattended)] == [None, "login"]
