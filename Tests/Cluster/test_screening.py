"""The screening endpoint decides about deposits and withdrawals, across a leader change and without delaying orders."""

import http.server
import json
import os
import subprocess
import threading

import pytest
from castle import BUILD, Cluster, Refused, until
from money import Owner, open_money
from people import Clock


class Endpoint(http.server.ThreadingHTTPServer):
    """Answers each question with `answer`, as soon as `awake` is set."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.questions, self.answer, self.awake = [], (200, b'{"decision": "pass"}'), threading.Event()
        self.awake.set()

    def handle_error(self, *_):
        """A node that was killed no longer reads its answer."""


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.questions.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.server.awake.wait(60)
        status, body = self.server.answer
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Venue:
    def __init__(self, cluster, clock, endpoint):
        self.cluster, self.endpoint, self.node = cluster, endpoint, 0
        open_money(cluster, screening=True)
        self.owner = Owner(cluster, "ada", clock)
        self.ask("custody/addresses", network="BTC", addresses=["bc1first"])
        self.address = self.owner.send("GET", "deposits/address?asset=BTC&network=BTC")["address"]

    def ask(self, path, **body):
        return self.cluster.admin("POST" if body else "GET", f"/admin/v1/{path}", body or None, self.node)

    def deposit(self, transaction):
        answer = self.ask(
            "custody/deposits", network="BTC", asset="BTC", amount="2", address=self.address, txId=transaction,
            confirmations=2)
        assert answer["state"] == "pending"
        return answer["id"]

    def verdict(self, path, name):
        """Waits until the item has been screened, and returns its state, review and reason."""
        def find():
            return next(one for one in self.ask(path)[path.split("/")[-1]] if one["id"] == name)

        until(30, find, lambda: find()["review"] != "screening")
        return tuple(find()[key] for key in ("state", "review", "reason"))

    def exctl(self, *arguments):
        variables = {
            "CASTLE_ADMIN_URLS": ",".join(f"http://127.0.0.1:{port}" for port in self.cluster.admin_ports),
            "CASTLE_ADMIN_TOKEN_FILE": str(self.cluster.folder / "admin.token")}
        return subprocess.run(
            [BUILD / "exctl", *arguments], capture_output=True, text=True, timeout=60, check=True,
            env=os.environ | variables).stdout


@pytest.fixture(scope="module")
def venue():
    with Endpoint() as endpoint:
        threading.Thread(target=endpoint.serve_forever, daemon=True).start()
        cluster = Cluster(extra=["--screening-url", f"http://127.0.0.1:{endpoint.server_port}/screen"])
        clock = Clock(cluster)
        try:
            with cluster.environment(clock.variables), cluster:
                yield Venue(cluster, clock, endpoint)
        finally:
            endpoint.awake.set()
            endpoint.shutdown()


def test_a_new_leader_asks_again_and_orders_do_not_wait(venue):
    cluster, endpoint = venue.cluster, venue.endpoint
    trader = cluster.customer("trader", USDT=1000)
    leader = cluster.leader()
    venue.node = (leader + 1) % 3
    endpoint.awake.clear()
    deposit = venue.deposit("aa")
    until(30, "the endpoint was not asked", lambda: endpoint.questions)
    assert trader.order("BTCUSDT", "BUY", price="100", quantity="1", timeInForce="GTC")["status"] == "NEW"
    assert venue.ask("deposits")["deposits"][0]["review"] == "screening"
    cluster.kill(leader)
    endpoint.awake.set()
    cluster.serve(leader)
    assert venue.verdict("custody/deposits", deposit) == ("credited", "passed", "")
    account = venue.ask(f"accounts/{venue.owner.account}")["accountId"]
    assert endpoint.questions[0] == endpoint.questions[1] == {
        "type": "deposit", "id": deposit, "accountId": account, "asset": "BTC", "amount": "2.00000000",
        "network": "BTC", "address": venue.address, "tag": "", "txId": "aa", "output": 0}
    cluster.check_hashes()


@pytest.mark.parametrize("answer, reason", [
    ((200, b'{"decision": "HOLD", "reason": "on a\\nlist"}'), "screening:on-a-list"),
    ((500, b'{"decision": "pass"}'), "screening-unavailable"), ((200, b"OK"), "screening-unavailable")])
def test_anything_but_a_pass_waits_for_an_operator(venue, answer, reason):
    venue.endpoint.answer = answer
    deposit = venue.deposit(answer[1].hex())
    assert venue.verdict("custody/deposits", deposit) == ("pending", "held", reason)
    assert reason in venue.exctl("deposit", "list", "--review", "held")
    shown = next(one for one in venue.owner.send("GET", "deposits")["deposits"] if one["id"] == deposit)
    assert shown["state"] == "held" and reason not in json.dumps(shown)
    assert "credited" in venue.exctl("deposit", "release", deposit)


def test_a_withdrawal_needs_a_pass_to_be_approved_automatically(venue):
    def withdraw(decision):
        venue.endpoint.answer = (200, json.dumps({"decision": decision}).encode())
        name = venue.owner.withdraw("0.1")["id"]
        return name, venue.verdict("withdrawals", name)[:2]

    first, verdict = withdraw("pass")
    assert verdict == ("requested", "passed"), "the first withdrawal always needs an approval"
    for step in ("approve", "sent", "confirm"):
        venue.exctl("withdrawal", step, first)
    assert withdraw("pass")[1] == ("approved", "passed")
    assert withdraw("hold")[1] == ("requested", "held")


def test_a_customer_cannot_save_an_address_with_a_typo(venue):
    venue.exctl("network", "set", "BTC", "BTC", "addressFormat=segwit:bc")
    venue.cluster.wait_shown()
    valid = "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"
    body = {"asset": "BTC", "code": venue.owner.app.code()}
    with pytest.raises(Refused, match="not a valid address"):
        venue.owner.send("POST", "payees", body | {"address": valid.replace("508", "580")})
    assert venue.owner.send("POST", "payees", body | {"address": valid})["number"]
