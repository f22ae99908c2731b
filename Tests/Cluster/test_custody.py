"""Money in and out with a pretended wallet: whoever dies at whatever step, it is paid once and credited once."""

import concurrent.futures
import itertools
import os
import signal
import subprocess
import threading
import time
from decimal import Decimal

import pytest
import wallets
from castle import BUILD, OPEN, Cluster, Refused, Unanswered, until
from money import COLD, Owner, open_money
from people import Clock, Operator
from wallets import BLOCK


class Venue:
    """Three nodes with a network over which much may leave unseen, and a pretended wallet."""

    def __init__(self, cluster, clock):
        self.cluster, self.clock = cluster, clock
        open_money(cluster)
        self.post("networks", asset="BTC", network="BTC", aloneMax="1000", oneMax="1000")
        self.post("allowances", asset="BTC", level=0, amount="1000")
        self.wallet = self.connector("hot-1")
        self.chain = self.wallet.chain

    def post(self, path, **body):
        return self.cluster.admin("POST", f"/admin/v1/{path}", body)

    def connector(self, name):
        """A wallet that logs in under this name."""
        token = self.post("services", name=name, role="custody", addresses=["127.0.0.1"])["token"]
        return wallets.connector(self.cluster, token)

    def customer(self, name, **funds):
        """Somebody whose program may withdraw."""
        owner = Owner(self.cluster, name, self.clock, **funds)
        owner.key = owner.program()
        # What was booked by hand is in the wallet, too.
        for asset, amount in funds.items():
            self.chain.add(asset=asset, amount=str(amount))
        return owner

    def known(self, name, amount):
        """A customer whose withdrawals nobody looks at any more: the first one is paid."""
        owner = self.customer(name, BTC=amount)
        self.post("withdrawals/approve", id=self.withdraw(owner, "0.001", f"{name}-first"))
        self.settle()
        return owner

    def withdraw(self, owner, amount, name, node=0, asset="BTC"):
        """The id of a withdrawal; asking again under the same name is the same one."""
        signed = owner.key.sign(
            {"coin": asset, "network": "BTC", "address": COLD, "amount": amount, "withdrawOrderId": name},
            int(self.clock.time() * 1000), recv_window=30_000)
        return owner.key.send_signed("POST", "/sapi/v1/capital/withdraw/apply", signed, node)["id"]

    def settle(self):
        wallets.settle(self.cluster, self.wallet)

    def balance(self, account):
        shown = self.cluster.admin("GET", f"/admin/v1/accounts/{account}")["balances"]
        held = next(one for one in shown if one["asset"] == "BTC")
        return Decimal(held["free"]), Decimal(held["locked"])

    def address(self, owner):
        """Where the customer's deposits go."""
        self.wallet.fill_stock(self.wallet.desk.ask("networks")["networks"])
        return owner.send("GET", "deposits/address?asset=BTC&network=BTC")["address"]


@pytest.fixture(scope="module")
def venue():
    cluster = Cluster()
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        yield Venue(cluster, clock)


def paid(chain):
    """How often each withdrawal was sent."""
    labels = [one["label"] for one in chain.transactions() if "label" in one]
    return {label: labels.count(label) for label in labels}


class Steps:
    """Counts what a wallet changes, and calls `strike` at the step `fatal`: before it begins, or after it is done."""

    def __init__(self, target, fatal, strike):
        self.count, self.fatal, self.strike = 0, fatal, strike
        target.desk.ask = self.watched(target.desk.ask)
        target.chain.add = self.watched(target.chain.add)
        target.journal.add = self.watched(target.journal.add)

    def watched(self, action):
        def one(*arguments, **named):
            if len(arguments) == 1:  # it only asks
                return action(*arguments)
            self.pass_by()
            answer = action(*arguments, **named)
            self.pass_by()
            return answer
        return one

    def pass_by(self):
        if self.count == self.fatal:
            self.strike()
        self.count += 1


def both_ways(venue, owner, address, count):
    """One payment out, and one in; a hundredth each."""
    venue.withdraw(owner, "0.01", f"out-{count}")
    venue.chain.add(network="BTC", address=address, tag="", asset="BTC", amount="0.01")


def live_through(venue, token, fatal):
    """A wallet in a process of its own, which dies at one of its steps; whether it came to that."""
    child = os.fork()
    if child == 0:
        code = 1
        try:
            one = wallets.connector(venue.cluster, token)
            Steps(one, fatal, lambda: os.kill(os.getpid(), signal.SIGKILL))
            for _ in range(4):
                one.turn()
                time.sleep(BLOCK)
            code = 0
        finally:
            os._exit(code)
    _, status = os.waitpid(child, 0)
    assert status in (0, signal.SIGKILL), status
    return status != 0


def check(venue, owner, before, count):
    """Paid once, credited once, and every sum is right."""
    venue.settle()
    assert set(paid(venue.chain).values()) == {1}
    assert len([label for label in paid(venue.chain)]) >= count
    assert venue.balance(owner.account) == (before, 0), "each round took as much as it brought"
    venue.cluster.check_hashes()


def test_a_wallet_that_dies_at_any_step_pays_once_and_credits_once(venue):
    owner = venue.known("ada", "100")
    address, (before, _) = venue.address(owner), venue.balance(owner.account)
    for fatal in itertools.count():
        both_ways(venue, owner, address, fatal)
        if not live_through(venue, venue.wallet.desk.token, fatal):
            break
        venue.settle()
    assert fatal > 12, "claimed, sent, told, confirmed; seen, credited: each has a before and an after"
    check(venue, owner, before, fatal)


def test_a_leader_that_dies_at_any_step_pays_once_and_credits_once(venue):
    owner = venue.known("ben", "100")
    address, (before, _) = venue.address(owner), venue.balance(owner.account)
    cluster, token = venue.cluster, venue.wallet.desk.token

    def strike():
        """Dies while the next request is on its way."""
        leader = cluster.leader()
        threading.Timer(0.002, cluster.kill, [leader]).start()
        killed.append(leader)

    for fatal in itertools.count(step=2):
        killed = []
        both_ways(venue, owner, address, f"led-{fatal}")
        one = wallets.connector(cluster, token)
        Steps(one, fatal, strike)
        for _ in range(4):
            try:
                one.turn()
            except wallets.Away:
                pass  # it asks again
            time.sleep(BLOCK)
        if not killed:
            break
        until(30, "it lives", lambda: cluster.processes[killed[0]].poll() is not None)
        cluster.serve(killed[0])
        venue.settle()
    assert fatal > 12
    check(venue, owner, before, fatal // 2)


# -- customers in a hurry


def test_of_fifty_withdrawals_at_once_only_those_go_that_there_is_money_for(venue):
    owner = venue.known("cleo", "3.5")

    def one(number):
        try:
            return venue.withdraw(owner, "1", f"race-{number}", number % 2)
        except Refused as refused:
            return refused.code

    with concurrent.futures.ThreadPoolExecutor(50) as threads:
        answers = list(threads.map(one, range(50)))
    assert len([answer for answer in answers if isinstance(answer, str)]) == 3, answers
    assert set(answers) & {-4026} and venue.balance(owner.account) == (Decimal("0.499"), 3)
    venue.settle()
    assert venue.balance(owner.account) == (Decimal("0.499"), 0)
    venue.cluster.check_hashes()


def test_a_withdrawal_that_is_asked_for_again_while_the_leader_dies_is_one(venue):
    owner = venue.known("dora", "10")
    for round in range(4):
        leader = venue.cluster.leader()
        others = itertools.cycle({0, 1, 2} - {leader})
        threading.Timer(0.001 * round, venue.cluster.kill, [leader]).start()
        answers = set()

        def asked():
            try:
                answers.add(venue.withdraw(owner, "1", f"again-{round}", next(others)))
            except (Refused, Unanswered):
                return False
            return True

        until(30, "nobody takes it", asked)
        assert asked() and len(answers) == 1
        until(30, "it lives", lambda: venue.cluster.processes[leader].poll() is not None)
        venue.cluster.serve(leader)
    assert venue.balance(owner.account) == (Decimal("5.999"), 4)
    venue.settle()


# -- people


def exctl(venue, operator, *arguments):
    """What an operator sees."""
    file = venue.cluster.folder / f"{operator.name}.login"
    file.write_text(operator.token)
    urls = ",".join(f"http://127.0.0.1:{port}" for port in venue.cluster.admin_ports)
    done = subprocess.run(
        [str(BUILD / "exctl"), *arguments, "--code", operator.app.code()], capture_output=True, text=True, timeout=60,
        env={**os.environ, "CASTLE_ADMIN_URLS": urls, "CASTLE_ADMIN_TOKEN_FILE": str(file)})
    return done.stdout + done.stderr


def test_two_people_look_at_a_large_withdrawal(venue):
    venue.post("networks", asset="USDT", network="BTC", withdrawals=True, oneMax="1000", confirmations=1, **OPEN)
    venue.post("allowances", asset="USDT", level=0, amount="100000")
    owner = venue.customer("emil", USDT=5000)
    looking = []
    for name, role in (("rosa", "risk"), ("theo", "treasury")):
        link = venue.post("people", name=name, roles=[role])["link"]
        looking.append(Operator(venue.cluster, name, link, clock=venue.clock).login())
    large = venue.withdraw(owner, "2000", "large", asset="USDT")
    assert "1 of 2 approvals" in exctl(venue, looking[0], "withdrawal", "approve", large)
    assert venue.wallet.desk.ask("custody/withdrawals")["withdrawals"] == []
    assert "is approved" in exctl(venue, looking[1], "withdrawal", "approve", large)
    venue.settle()
    assert paid(venue.chain)[large] == 1


def test_one_connector_pays_what_it_has_claimed_until_people_release_it(venue):
    owner = venue.known("fred", "5")
    other = venue.connector("hot-2").desk
    payment = venue.withdraw(owner, "1", "claimed")
    first = venue.wallet.desk.ask("withdrawals/claim", {"id": payment})
    assert (first["state"], first["repeated"], first["send"]) == ("sending", False, "0.99990000")
    assert venue.wallet.desk.ask("withdrawals/claim", {"id": payment})["repeated"]
    assert other.ask("custody/withdrawals")["withdrawals"] == []
    for path, body in (("claim", {}), ("sent", {"txId": "f00d"}), ("release", {})):
        with pytest.raises(wallets.Refused):
            other.ask(f"withdrawals/{path}", {"id": payment, **body})
    venue.post("withdrawals/release", id=payment)
    assert not other.ask("withdrawals/claim", {"id": payment})["repeated"]
    with pytest.raises(wallets.Refused):
        venue.wallet.desk.ask("withdrawals/claim", {"id": payment})
    venue.post("withdrawals/release", id=payment)
    venue.settle()
    assert paid(venue.chain)[payment] == 1


def test_a_withdrawal_that_is_released_before_its_report_is_not_broadcast(venue):
    payment = venue.withdraw(venue.known("finn", "5"), "1", "released")
    claimed = venue.wallet.desk.ask("withdrawals/claim", {"id": payment})
    venue.post("withdrawals/release", id=payment)
    with pytest.raises(wallets.Refused):
        venue.wallet.pay(claimed)
    assert payment not in paid(venue.chain)
    venue.settle()
    assert paid(venue.chain)[payment] == 1


def test_the_wallet_counts_a_held_deposit_but_not_a_confirming_one(venue, monkeypatch):
    def surplus():
        venue.wallet.turn()
        holdings = venue.cluster.admin("GET", "/admin/v1/custody/holdings")["holdings"]
        btc = next(one for one in holdings if one["asset"] == "BTC")
        return Decimal(btc["held"]) - Decimal(btc["owed"]) - Decimal(btc["uncredited"])

    address = venue.address(venue.customer("ida"))
    before = surplus()
    with monkeypatch.context() as patch:
        patch.setattr(venue.chain, "pause", 3600)
        venue.chain.add(network="BTC", address=address, tag="", asset="BTC", amount="0.33")
        assert surplus() == before
    [deposit] = venue.wallet.desk.ask("deposits")["deposits"]
    venue.post("deposits/hold", id=deposit["id"])
    time.sleep(venue.wallet.CONFIRMATIONS * BLOCK)
    venue.wallet.turn()
    assert [one["id"] for one in venue.wallet.desk.ask("deposits")["deposits"]] == [deposit["id"]]
    assert surplus() == before
    venue.post("deposits/release", id=deposit["id"])
    venue.settle()
    assert surplus() == before


def test_wallets_that_hold_less_than_is_owed_raise_an_alarm(venue):
    def missing():
        return [venue.cluster.metrics(node).get('castle_holdings_missing{asset="BTC"}') for node in range(3)]

    venue.wallet.desk.ask("custody/holdings", {"asset": "BTC", "amount": "0"})
    told = venue.cluster.admin("GET", "/admin/v1/custody/holdings")["holdings"]
    owed = next(one for one in told if one["asset"] == "BTC")["owed"]
    assert Decimal(owed) > 0
    until(30, missing, lambda: missing() == [float(owed)] * 3)
    venue.wallet.desk.ask("custody/holdings", {"asset": "BTC", "amount": owed})
    until(30, missing, lambda: missing() == [0.0] * 3)
    metrics = venue.cluster.metrics(0)
    assert metrics['castle_holdings_age_seconds{asset="BTC",network="",wallet=""}'] < 60
    assert metrics['castle_fee_arrears{asset="BTC"}'] == metrics["castle_deposits_held"] == 0
    assert 'castle_deposit_addresses_unused{network="BTC"}' in metrics


def test_a_reversed_deposit_survives_a_restart_until_it_is_cleared(venue):
    cluster, owner = venue.cluster, venue.known("gail", "1")
    report = {"network": "BTC", "address": venue.address(owner), "asset": "BTC", "amount": "2"}

    def tell(transaction, **more):
        return venue.wallet.desk.ask("custody/deposits", {**report, "txId": transaction, **more})

    def wait_reversed(count):
        until(30, f"not {count} reversed", lambda: all(
            cluster.metrics(node).get("castle_deposits_reversed") == count for node in range(3)))

    def state(withdrawal):
        return cluster.admin("GET", f"/admin/v1/withdrawals?id={withdrawal}")["withdrawals"][0]["state"]

    deposit = tell("0x" + "aB" * 32, confirmations=2)["id"]
    early = venue.withdraw(owner, "0.5", "early")
    assert state(early) == "approved"
    assert tell("AB" * 32, confirmations=0)["id"] == deposit
    # A clean stop flushes the state store, so this node loads the rows that the others built from the log.
    cluster.kill(0, signal.SIGTERM)
    cluster.serve(0)
    wait_reversed(1)
    assert tell("ab" * 32, confirmations=3)["id"] == deposit
    assert [state(early), state(venue.withdraw(owner, "0.5", "late"))] == ["requested"] * 2
    assert sum(venue.balance(owner.account)) == Decimal("2.999")
    link = venue.post("people", name="rita", roles=["risk"])["link"]
    rita = Operator(cluster, "rita", link, clock=venue.clock).login()
    assert deposit in exctl(venue, rita, "reversal", "list")
    assert "DEPOSIT REVERSED" in exctl(venue, rita, "withdrawal", "list", "--state", "requested")
    assert "cleared" in exctl(venue, rita, "reversal", "clear", deposit, "--note", "confirmed again")
    wait_reversed(0)
    assert state(venue.withdraw(owner, "0.5", "cleared")) == "approved"
    for one in cluster.admin("GET", "/admin/v1/withdrawals?state=requested")["withdrawals"]:
        venue.post("withdrawals/reject", id=one["id"])
    venue.settle()
    cluster.check_hashes()


def test_a_dropped_credit_locks_the_customer_and_closes_withdrawals(venue):
    owner = venue.known("hugo", "1")
    report = {"network": "BTC", "txId": "cd" * 32, "address": venue.address(owner), "asset": "BTC", "amount": "2"}
    venue.wallet.desk.ask("custody/deposits", {**report, "confirmations": 2})
    early = venue.withdraw(owner, "0.5", "early")
    with pytest.raises(wallets.Refused, match="credited before"):
        venue.wallet.desk.ask("custody/deposits", {**report, "gone": True})
    assert venue.wallet.desk.ask(f"withdrawals?id={early}")["withdrawals"][0]["state"] == "cancelled"
    assert venue.cluster.admin("GET", f"/admin/v1/people/{owner.name}")["state"] == "locked"
    for network in venue.wallet.desk.ask("networks")["networks"]:
        assert not network["withdrawals"]
        venue.post("networks", asset=network["asset"], network="BTC", withdrawals=True)
    venue.cluster.check_hashes()


def test_the_token_of_a_service_counts_at_its_addresses(venue):
    token = venue.post("services", name="far", role="custody", addresses=["192.0.2.0/24"])["token"]
    with pytest.raises(wallets.Refused, match="IP allowlist"):
        wallets.Desk(venue.wallet.desk.urls, token).ask("custody/withdrawals")


def test_the_simulated_wallet_leaves_a_real_network_alone():
    with Cluster(nodes=1) as cluster:
        def post(path, **body):
            return cluster.admin("POST", f"/admin/v1/{path}", body)

        open_money(cluster)
        cluster.customer("ada", BTC=1)
        post("withdrawals/request", account="ada", asset="BTC", network="BTC", amount="1", address=COLD, id="real")
        post("withdrawals/approve", id="real")
        made = wallets.connector(cluster, post("services", name="hot", role="custody")["token"])
        made.chain.add(asset="BTC", amount="5")
        wallets.wallet.Wallet(made.desk, made.chain).turn()
        assert made.desk.ask("withdrawals")["withdrawals"][0]["state"] == "approved"
        assert not any(one["unused"] for one in made.desk.ask("custody/addresses")["stock"])
