"""The demo (`make run`): it starts, survives the loss of a node, stops on request, and finds its data again."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import time
from decimal import Decimal

import pytest

from castle import BUILD, ROOT, Unanswered, exchange, free_ports, until

DEMO_FUNDS = {"BTC": Decimal("0.1"), "ETH": 1, "USDT": 10_000}


def demo_ports():
    """The first client, peer, admin and FIX port."""
    # The shared port precedes the first client port.
    return [free_ports(4)[1], *(free_ports(count)[0] for count in (3, 3, 6))]


class Demo:
    """One run of demo/demo.sh with ports and a folder of its own."""

    def __init__(self, folder, ports, command=("make", "-s", "run")):
        self.folder, self.ports = folder, ports
        client, peer, admin, fix = ports
        environment = {
            **os.environ, "CASTLE_CLIENT_PORT": str(client), "CASTLE_PEER_PORT": str(peer),
            "CASTLE_ADMIN_PORT": str(admin), "CASTLE_DEMO_DIR": str(folder),
            "CASTLE_FIX_PORT": str(fix), "CASTLE_BUILD": str(BUILD)}
        self.output = folder / f"output-{time.time_ns()}.txt"
        with open(self.output, "wb") as out:
            self.process = subprocess.Popen(
                command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL,
                stdout=out, stderr=out, start_new_session=True)

    def text(self):
        return self.output.read_text(errors="replace")

    def wait(self, sentence, seconds=90):
        end = time.time() + seconds
        while sentence not in self.text():
            assert self.process.poll() is None and time.time() < end, self.text()
            time.sleep(0.05)

    def stop(self, how=signal.SIGINT):
        """As a terminal does: the signal goes to everyone."""
        os.killpg(self.process.pid, how)
        return self.process.wait(timeout=30)

    def key(self, account):
        return json.loads((self.folder / f"{account}.json").read_text())["apiKey"]

    def public(self, path, node=0):
        status, _, body = exchange(self.ports[0] + node, "GET", f"/api/v3/{path}")
        assert status == 200, body
        return body

    def depth(self, node=0):
        return self.public("depth?symbol=BTCUSDT", node)

    def admin(self, path, body=None, node=0):
        token = (self.folder / "admin.token").read_text().strip()
        status, _, answer = exchange(
            self.ports[2] + node, "GET" if body is None else "POST", f"/admin/v1/{path}",
            b"" if body is None else json.dumps(body).encode(), {"Authorization": f"Bearer {token}"})
        assert status == 200, answer
        return answer

    def sign_up(self, name, node=0):
        body = json.dumps({"name": name, "password": "four unrelated demo words"}).encode()
        status, _, answer = exchange(self.ports[0] + node, "POST", "/castle/v1/signup", body, {"X-Castle-CSRF": "none"})
        assert status == 202, answer

    def customer(self, name, node=0):
        """Returns the state, level and balances of the customer with this login."""
        person = self.admin(f"people/{name}", node=node)
        balances = self.admin(f"accounts/{person['account']}", node=node)["balances"]
        return person["state"], person["level"], {one["asset"]: Decimal(one["free"]) for one in balances}

    def wait_customer(self, name, state, level, node=0):
        def is_funded():
            with contextlib.suppress(AssertionError):  # a read can fail during an election
                return self.customer(name, node) == (state, level, DEMO_FUNDS)

        until(30, lambda: f"{self.customer(name, node)}: {(self.folder / 'welcome.log').read_text()}", is_funded)


@pytest.fixture
def run():
    runs = []
    ports = demo_ports()
    folder = ROOT / ".build" / f"demo-{os.getpid()}-{time.time_ns()}"
    folder.mkdir()

    def start():
        runs.append(Demo(folder, ports))
        return runs[-1]

    start.ports = ports
    yield start
    for one in runs:
        if one.process.poll() is None:
            os.killpg(one.process.pid, signal.SIGTERM)
            one.process.wait(timeout=30)
    shutil.rmtree(folder, ignore_errors=True)


def test_the_demo_runs_twice_and_survives_the_loss_of_a_node(run):
    demo = run()
    demo.wait("Castle is ready.")
    for name in ("demo.env", "admin.token", "cluster.secret", "demo.json", "maker.json"):
        assert (demo.folder / name).stat().st_mode & 0o077 == 0, name
    text = demo.text()
    for account in ("demo", "maker"):
        assert demo.key(account) in text
    for wanted in ("curl ", "ccxt", "exctl status", f"http://127.0.0.1:{demo.ports[0] + 2}"):
        assert wanted in text
    key = demo.key("demo")
    settings = demo.admin("settings")
    assert settings["level"] == settings["newestLevel"]
    quoted(demo)
    demo.admin("symbols/ETHUSDT/filters", {"slippageLimit": "0.2"})
    command = next(line for line in text.splitlines() if line.endswith("fix_order.py"))
    order = subprocess.run(["bash", "-c", command], cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)
    assert order.returncode == 0 and "|150=0|" in order.stdout, order

    pid = int((demo.folder / "node1.pid").read_text())
    os.kill(pid, signal.SIGKILL)
    demo.wait("Node 1 exited")
    before = demo.depth(node=1)["lastUpdateId"]
    until(30, "the book stands still", lambda: demo.depth(node=1)["lastUpdateId"] != before)

    assert demo.stop() in (0, 2, -signal.SIGINT)
    assert not list(demo.folder.glob("node*.pid")), demo.text()
    with pytest.raises(Unanswered):
        demo.depth(node=2)

    again = run()
    again.wait("Castle is ready.")
    assert again.key("demo") == key
    quoted(again)
    assert float(again.admin("symbols/ETHUSDT")["slippageLimit"]) == 0.2, "the operator's choice survives"
    assert str((again.folder / "node1.pid").read_text().strip()) in again.text(), "the table shows its process"
    again.process.terminate()  # the script alone is told, not its nodes
    again.process.wait(timeout=30)
    with pytest.raises(Unanswered):
        again.depth()


def test_a_customer_who_signs_up_gets_demo_funds_once(run):
    demo = run()
    demo.wait("Castle is ready.")
    demo.sign_up("first@example.com")
    demo.wait_customer("first@example.com", "active", 1)
    assert demo.customer("bob@example.com")[2] == {"BTC": 1, "USDT": 100_000}, "an invited customer gets none"

    def missing():
        return {one["asset"]: Decimal(one["owed"]) - Decimal(one["held"] or 0)
                for one in demo.admin("custody/holdings")["holdings"]}

    until(30, lambda: f"the wallet does not match: {missing()}", lambda: missing() == dict.fromkeys(
        [*DEMO_FUNDS, "ADA", "DOGE", "LINK", "XRP"], 0))

    # A customer who awaits approval stays on the demo's list, so the next run pays again with the same ids.
    demo.admin("policy", {"signUp": "approval"})
    leader = until(30, "no leader", lambda: [
        node for node in range(3) if demo.admin("status", node=node)["role"] == "leader"])[0]
    other = (leader + 1) % 3
    demo.sign_up("second@example.com", other)
    os.kill(int((demo.folder / f"node{leader + 1}.pid").read_text()), signal.SIGKILL)
    demo.wait_customer("second@example.com", "pending", 0, other)
    demo.stop()

    again = run()
    again.wait("Castle is ready.")
    assert again.admin("policy")["signUp"] == "approval"
    assert again.customer("second@example.com")[0] == "pending"
    again.admin("policy", {"signUp": "open"})
    again.wait_customer("second@example.com", "active", 1)
    assert again.customer("first@example.com") == ("active", 1, DEMO_FUNDS)


def check_history(demo, symbol):
    """Checks that the generated past is real market data on every node, and that it joins the live price."""
    end = demo.admin("customers/demo")["createdAt"] // 1000
    hour = end // 3_600_000 * 3_600_000 - 3_600_000
    paths = [
        f"klines?symbol={symbol}&interval=15m&limit=200&endTime={hour}",
        f"klines?symbol={symbol}&interval=1h&limit=1&startTime={hour}",
        f"aggTrades?symbol={symbol}&limit=1000&startTime={hour}&endTime={hour + 3_599_999}"]
    first, *others = [[demo.public(path, node) for path in paths] for node in range(3)]
    assert others == [first, first]
    quarters, [candle], trades = first
    assert len(quarters) == 200 and all(one[8] > 0 for one in quarters)
    prices = [Decimal(one["p"]) for one in trades]
    assert [Decimal(value) for value in candle[1:6]] == [
        prices[0], max(prices), min(prices), prices[-1], sum(Decimal(one["q"]) for one in trades)]
    assert len(demo.public(f"klines?symbol={symbol}&interval=1d")) > 90
    ticker = demo.public(f"ticker/24hr?symbol={symbol}")
    assert Decimal(ticker["lowPrice"]) <= min(prices) and max(prices) <= Decimal(ticker["highPrice"])
    last = demo.public(f"aggTrades?symbol={symbol}&limit=1000&startTime={end - 600_000}&endTime={end}")[-1]
    until(30, f"no live quote is near {last}", lambda: abs(
        Decimal(demo.public(f"ticker/bookTicker?symbol={symbol}")["bidPrice"]) / Decimal(last["p"]) - 1) < 0.005)


def check_halt(demo):
    """Checks that the time for which a market is halted does not count as a wait for a response."""
    file = demo.folder / "drill" / "count.json"

    def wait_reports(count):
        for _ in range(count):
            written = file.stat().st_mtime_ns
            until(30, "the report is not rewritten", lambda before=written: file.stat().st_mtime_ns != before)
        return json.loads(file.read_text())

    until(30, "there is no report", file.exists)
    demo.admin("symbols/BTCUSDT/status", {"status": "HALT"})
    start = time.monotonic()
    halted = wait_reports(4)
    duration = (time.monotonic() - start) * 1000
    demo.admin("symbols/BTCUSDT/status", {"status": "TRADING"})
    until(30, "no order is accepted", lambda: wait_reports(1)["acknowledged"] > halted["acknowledged"])
    assert json.loads(file.read_text())["longestGap"] <= max(halted["longestGap"], duration - 100)


def test_the_demo_opens_with_history_and_a_halt_is_not_a_wait(run):
    demo = run()
    demo.wait("Castle is ready.")
    for symbol in ("BTCUSDT", "ETHUSDT"):
        check_history(demo, symbol)
    tickers = demo.public("ticker/24hr")
    assert len(tickers) == 8 and all(one["count"] >= 20 for one in tickers)

    def unquoted():
        last = {one["symbol"]: Decimal(one["lastPrice"]) for one in tickers}
        return [one for one in demo.public("ticker/bookTicker")
                if any(abs(Decimal(one[side]) / last[one["symbol"]] - 1) > 0.01 for side in ("bidPrice", "askPrice"))]

    until(30, lambda: f"no quotes near the last price: {unquoted()}", lambda: not unquoted())
    # Only the maker trades on this market.
    newest = demo.public("trades?symbol=ETHUSDT&limit=1")
    until(30, "the maker cannot trade with itself", lambda: demo.public("trades?symbol=ETHUSDT&limit=1") != newest)
    account = demo.admin("accounts/history")
    assert all(Decimal(one["free"]) == Decimal(one["locked"]) == 0 for one in account["balances"])
    assert [key["revoked"] for key in account["keys"]] == [True]
    check_halt(demo)


@pytest.mark.parametrize(("old", "new", "problem"), [
    ("ETHUSDT", "ETHEREUM", "no symbol ETHUSDT"),
    ('"minNotional": "5"', '"minNotional": "1000000"', "relax the filters"),
    ('"makerFee": "0.001"', '"makerFee": "0.1"', "allowHighFees")])
def test_an_unsuitable_genesis_gets_no_history(tmp_path, old, new, problem):
    standard = subprocess.run([BUILD / "exctl", "genesis"], check=True, capture_output=True, text=True).stdout
    (tmp_path / "genesis.json").write_text(standard.replace(old, new))
    done = seed(tmp_path / "seed", "--genesis", tmp_path / "genesis.json")
    assert done.returncode == 1 and problem in done.stderr
    assert not (tmp_path / "seed").exists()


def test_history_is_never_written_to_an_existing_directory(tmp_path):
    done = seed(tmp_path)
    assert done.returncode == 1 and "already exists" in done.stderr
    assert not list(tmp_path.iterdir())


def seed(folder, *more):
    return subprocess.run(
        [BUILD / "exbench", "seed-demo", "--dir", folder, *more], capture_output=True, text=True, timeout=60)


def quoted(demo):
    """Waits until the market maker shows prices on both sides."""
    until(30, (demo.folder / "maker.log").read_text, lambda: all(demo.depth()[side] for side in ("bids", "asks")))


def test_a_node_that_does_not_start_ends_the_demo_and_the_others(run):
    with socket.socket() as taken:
        # Bound, not listening: the demo's look at the ports cannot see it, the node does.
        taken.bind(("127.0.0.1", run.ports[2] + 2))
        demo = run()
        assert demo.process.wait(timeout=60) != 0
    assert "node 3 did not start" in demo.text() and str(run.ports[2] + 2) in demo.text()
    for node in range(2):
        with pytest.raises(Unanswered):
            demo.depth(node)


def test_a_port_in_use_is_one_line(tmp_path):
    port = free_ports(1)[0]
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", port))
        taken.listen()
        done = subprocess.run(
            ["demo/demo.sh"], cwd=ROOT, capture_output=True, text=True, timeout=30,
            env={**os.environ, "CASTLE_CLIENT_PORT": str(port), "CASTLE_BUILD": str(BUILD),
                 "CASTLE_DEMO_DIR": str(tmp_path)})
    assert done.returncode == 1
    assert len(done.stderr.splitlines()) == 1 and str(port) in done.stderr
