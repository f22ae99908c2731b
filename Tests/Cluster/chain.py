"""chain: excustody between a real chain node and a cluster.

Not here: the node (chain_node), the scenarios (test_chain and the other test_chain files).
"""

import contextlib
import http.client
import http.server
import itertools
import json
import os
import shutil
import subprocess
import threading
import urllib.parse
from decimal import Decimal

import pytest
from browser import customer
from castle import BUILD, OPEN, Refused, Unanswered, exchange, free_ports, until
from chain_node import IS_LITECOIN, ChainNode
from test_exctl import ok

ASSET = "LTC"
CONFIRMATIONS = 2
WITHDRAWAL_FEE = Decimal("0.0001")
IS_FULL = os.environ.get("CASTLE_CHAIN_MATRIX") == "full"
full_only = pytest.mark.skipif(not IS_FULL, reason="runs in make test-chain")
litecoin_only = pytest.mark.skipif(not IS_LITECOIN, reason="concerns only Litecoin")


class Tap(http.server.ThreadingHTTPServer):
    """A proxy between the connector and one server, at which a test interrupts a chosen request."""

    def __init__(self, target, connector):
        super().__init__(("127.0.0.1", free_ports(1)[0]), TapHandler)
        self.target, self.connector = target, connector
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, request, address):
        """A killed connector closes its connections."""


class TapHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        route = self.path.partition("?")[0]
        name = route.removeprefix("/admin/v1/") if "/admin/" in route else json.loads(body)["method"]
        name = name if self.command == "POST" else None
        if self.server.connector.spring("before", name):
            return
        connection = http.client.HTTPConnection("127.0.0.1", self.server.target, timeout=60)
        with contextlib.closing(connection):
            connection.request(self.command, self.path, body or None, dict(self.headers))
            response = connection.getresponse()
            answer = response.read()
        if response.status == 200 and self.server.connector.spring("after", name):
            return
        status = response.status
        if "/admin/" not in route and (lie := self.server.connector.lies.get(name)):
            result = lie(json.loads(answer)["result"])
            status, answer = 200, json.dumps({"result": result, "error": None}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Connector:
    """An excustody process with its configuration file and journal."""

    network, folder_name = ASSET, "connector"

    def __init__(self, cluster, node, token, tapped=False, **settings):
        self.folder = cluster.folder / self.folder_name
        self.folder.mkdir()
        self.config, self.journal = self.folder / "custody.conf", self.folder / "journal"
        self.port = free_ports(1)[0]
        self.process, self.trap = None, None
        # Functions that change the results of a tapped node, by method.
        self.lies = {}
        ports = [node.port, *cluster.admin_ports]
        self.taps = [Tap(port, self) for port in ports] if tapped else []
        rpc, *admin = (f"http://127.0.0.1:{port}" for port in [tap.server_port for tap in self.taps] or ports)
        (self.folder / "token").touch(0o600)
        (self.folder / "token").write_text(token)
        self.settings = {
            "asset": self.network, "network": self.network, "admin_urls": ",".join(admin), "admin_token_file": "token",
            "journal": "journal", "rpc_url": rpc, "address_stock": 10, "poll_milliseconds": 200,
            "metrics_listen": f"127.0.0.1:{self.port}", **self.chain_settings(node)}
        self.configure(**settings)

    def chain_settings(self, node):
        return {
            "chain": "regtest", "rpc_cookie_file": node.cookie, "cold_wallet": "cold",
            "cold_address": node.cold_address, "hot_max": 1000}

    def close(self):
        self.kill()
        for tap in self.taps:
            tap.shutdown()
            tap.server_close()

    def configure(self, **changes):
        self.settings |= changes
        self.config.write_text("".join(f"{key} = {value}\n" for key, value in self.settings.items()))

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                [BUILD / "excustody", "run", "--config", self.config], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def run(self, *words):
        """Runs another subcommand, and returns its exit code and output."""
        done = subprocess.run(
            [BUILD / "excustody", *map(str, words), "--config", self.config], capture_output=True, text=True,
            timeout=120)
        return done.returncode, done.stdout + done.stderr

    def log(self):
        return (self.folder / "log").read_text()

    def get(self, path):
        try:
            return exchange(self.port, "GET", path)[2].decode()
        except Unanswered:
            return ""

    def metrics(self):
        """Returns each sample by its name and labels, without the prefix and the network."""
        samples = (line.rpartition(" ") for line in self.get("/metrics").splitlines() if not line.startswith("#"))
        label = f'network="{self.network}"'
        return {
            name.removeprefix("excustody_").replace(label, "").replace("{,", "{").replace("{}", ""):
            Decimal(value) for name, _, value in samples}

    def wait_health(self, words="ok\n", seconds=60):
        until(seconds, lambda: f"/health lacks {words!r}: {self.get('/health')}\n{self.log()[-3000:]}",
              lambda: words in self.get("/health"))

    def wait_rounds(self, count=2):
        """Waits until this many rounds have ended in different seconds. The second began after the call."""
        for _ in range(count):
            last = until(60, self.log, lambda: self.metrics().get("round_time_seconds"))
            until(60, self.log, lambda last=last: self.metrics().get("round_time_seconds", 0) > last)

    def restart(self, **settings):
        self.kill()
        self.configure(**settings)
        self.start()

    def compact(self):
        """Restarts the connector with a journal that has grown enough, and waits for the compaction."""
        self.kill()
        position = [line for line in self.journal.read_text().splitlines(True) if '"position"' in line][-1]
        with self.journal.open("a") as journal:
            journal.write(position * 20_000)
        self.start()
        until(60, self.log, lambda: self.journal.stat().st_size < 10_000)

    def interrupt(self, when, request, action):
        """Runs `action` "before" or "after" the next such request, and drops its connection. Returns an event."""
        self.trap = (when, request, action, threading.Event())
        return self.trap[3]

    def spring(self, when, request):
        if not self.trap or self.trap[:2] != (when, request):
            return False
        (_, _, action, done), self.trap = self.trap, None
        action()
        done.set()
        return True


class Network:
    """Castle's side of one network. A subclass sets `network`, `cluster`, `connector` and `addresses`."""

    def admin(self, method, path, body=None):
        """Sends an idempotent request to any node that can serve it, for up to a minute."""
        def answer():
            for node in self.cluster.alive():
                try:
                    return [self.cluster.admin(method, f"/admin/v1/{path}", body, node)]
                except Unanswered:
                    continue
                except Refused as refusal:
                    if refusal.status < 500:
                        raise

        return until(60, f"no node serves {path}", answer)[0]

    def post(self, path, **body):
        return self.admin("POST", path, body)

    def new_token(self, name):
        token = self.post("services", name=name, role="custody", addresses=["127.0.0.1"])["token"]
        self.cluster.wait_shown()
        return token

    def listed(self, path, name=None):
        """Returns all pages of a list of the network."""
        found, after = [], ""
        while after is not None:
            page = self.admin(
                "GET", f"{path}?network={self.network}" + (after and f"&after={urllib.parse.quote(after)}"))
            found, after = found + page[name or path.rpartition("/")[2]], page["next"]
        return found

    def withdrawal(self, name):
        return self.admin("GET", f"withdrawals?id={name}")["withdrawals"][0]

    def reserve(self, asset=None):
        """Returns Castle's comparison of holdings and liabilities."""
        asset = asset or self.network
        found = next(one for one in self.admin("GET", "custody/holdings")["holdings"] if one["asset"] == asset)
        return {name: Decimal(found[name]) for name in (
            "held", "inFlight", "owed", "uncredited", "unassigned", "arrears", "debtsUncovered", "missing")}

    def held_while_closed(self):
        """Returns the items that were assigned while deposits were off, and now need a release."""
        held = self.admin("GET", "deposits/queue?review=held")["deposits"]
        return [one for one in held if (one["network"], one["reason"]) == (self.network, "notCreditable")]

    def items(self, txid=""):
        """Returns the confirmed unassigned items, or those of one transaction."""
        found = self.admin("GET", "unassigned?limit=500")["items"]
        return [one for one in found if one["network"] == self.network and one["confirmed"] and txid in one["txId"]]

    def assign(self, txid, *destination):
        """Waits for a transaction's items, and assigns them."""
        for item in until(60, lambda: f"{txid} is unlisted: {self.connector.log()[-3000:]}", lambda: self.items(txid)):
            ok(self.cluster, "unassigned", "assign", item["id"], *destination)

    def balance(self, account, asset=None):
        asset = asset or self.network
        balances = self.admin("GET", f"accounts/{account}")["balances"]
        return sum(Decimal(one["free"]) + Decimal(one["locked"]) for one in balances if one["asset"] == asset)

    def findings(self):
        """Returns the texts of the connector's findings in Castle, by id."""
        found = self.admin("GET", f"custody/findings?network={self.network}")["findings"]
        return {one["id"]: one["text"] for one in found}

    def wait_finding(self, name):
        """Returns the text of the finding with this id. The last part of a payment's id may be omitted."""
        return self.wait_named(name)[1]

    def wait_named(self, name):
        return until(60, lambda: f"no {name} in {self.findings()}", lambda: next(
            (one for one in self.findings().items() if f"{one[0]}:".startswith(f"{name}:")), None))

    def dismiss(self, name):
        ok(self.cluster, "connector", "dismiss", self.network, self.wait_named(name)[0])

    def wait_state(self, name, state):
        until(60, lambda: f"{name} is not {state}: {self.connector.log()[-3000:]}",
              lambda: self.withdrawal(name)["state"] == state)

    def wait_deposit(self, txid, **fields):
        """Waits for Castle's deposit with these fields, and returns it. Without fields, waits until it is dropped."""
        def matches():
            found = [one for one in self.listed("custody/deposits") if one["txId"] == txid]
            return next((one for one in found if fields.items() <= one.items()), None) if fields else not found

        return until(60, lambda: f"deposit {txid} is not {fields}: {self.connector.log()[-3000:]}", matches)

    def back_up(self, backup):
        # The backup may come from a follower.
        self.cluster.wait_shown()
        ok(self.cluster, "backup", "once", "--to", str(backup))

    def restore(self, backup):
        """Replaces the cluster with one node that is restored from the backup."""
        cluster = self.cluster
        for node in cluster.alive():
            cluster.kill(node)
            shutil.rmtree(cluster.folder / f"node{node + 1}")
        ok(cluster, "snapshot", "restore", str(backup), "--data-dir", str(cluster.folder / "node1"), "--id", "1")
        cluster.serve(0, seconds=60, **{"--peers": f"1=127.0.0.1:{cluster.peer_ports[0]}"})

    def wait_stock(self):
        until(60, "the address stock stays empty", lambda: any(
            one["network"] == self.network for one in self.admin("GET", "custody/addresses")["stock"]))

    def account(self, name):
        """Creates an account with a deposit address."""
        self.post("accounts", name=name)
        # Only an account with an owner has deposit addresses.
        owner = customer(self.cluster, f"{name}@example.com", name)
        self.wait_stock()
        self.addresses[name] = owner.send("GET", f"deposits/address?asset={self.network}")["address"]
        return name

    def approve(self, name):
        try:
            self.post("withdrawals/approve", id=name)
        except Refused:
            # The connector may claim the withdrawal between a lost response and its repetition.
            assert self.withdrawal(name)["state"] != "requested"


class Custody(Network):
    """Deposits and withdrawals of real regtest coins on a running cluster. Use it in a `with` statement."""

    network = ASSET

    def __init__(self, cluster, tapped=False, **settings):
        self.cluster, self.options = cluster, {"tapped": tapped, **settings}
        self.node, self.connector = ChainNode(cluster.folder), None
        # The expected outcome: amounts by account and transaction, and by account and withdrawal id.
        self.deposits, self.withdrawals = {}, {}
        self.addresses, self.numbers = {}, itertools.count()
        # The coins that the exchange has put into its wallets without booking them.
        self.own_funds = Decimal(0)

    def __enter__(self):
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(self.__exit__)
            self.node.create()
            self.post("assets", name=ASSET, scale=8)
            self.post(
                "networks", asset=ASSET, network=ASSET, deposits=True, withdrawals=True, default=True,
                fee=str(WITHDRAWAL_FEE), confirmations=CONFIRMATIONS, **OPEN)
            self.connector = Connector(self.cluster, self.node, self.new_token("hot-1"), **self.options)
            self.connector.start()
            self.connector.wait_health()
            cleanup.pop_all()
        return self

    def __exit__(self, *_):
        if self.connector:
            self.connector.close()
        if self.node.process:
            self.node.kill()

    # -- Castle

    def in_mempool(self, name, other_than=None):
        """Waits until the withdrawal's current transaction is broadcast, and returns its id."""
        def broadcast():
            txid = self.withdrawal(name)["txId"]
            return txid != other_than and txid in self.node.call("getrawmempool") and txid

        txid = until(60, lambda: f"{name} is not broadcast: {self.connector.log()[-3000:]}", broadcast)
        # The wallets learn of a transaction after the mempool does.
        self.node.call("syncwithvalidationinterfacequeue")
        return txid

    def back_up_all(self, folder):
        """Backs up Castle, the hot wallet and the journal, and returns the folder."""
        folder.mkdir()
        self.node.call("backupwallet", str(folder / "wallet"), wallet="hot")
        copies = ["--name", "hot", "--to", str(folder / "copies")]
        ok(self.cluster, "backup", "journal", str(self.connector.journal), *copies)
        copies[2] = "--from"
        ok(self.cluster, "backup", "restore-journal", str(folder / "journal"), *copies)
        self.back_up(folder / "castle")
        return folder

    def restore_parts(self, **folders):
        """Stops the connector, and restores castle, wallet or journal, each from a folder of `back_up_all`.

        The wallet is restored on a new machine, whose node lacks the unmined transactions.
        """
        self.connector.kill()
        if "castle" in folders:
            self.restore(folders["castle"] / "castle")
        if "wallet" in folders:
            self.node.evict()
            self.node.restore_wallet(folders["wallet"] / "wallet")
        if "journal" in folders:
            shutil.copy(folders["journal"] / "journal", self.connector.journal)

    # -- customers

    def deposit(self, account, amount):
        """Pays the account's deposit address, and returns the transaction id."""
        txid = self.node.pay(self.addresses[account], Decimal(amount))
        self.deposits[account, txid] = Decimal(amount)
        return txid

    def fund(self, name, *amounts):
        """Creates an account, and waits until these deposits are credited."""
        self.account(name)
        for amount in amounts:
            self.deposit(name, amount)
        self.settle()
        return name

    def withdraw(self, account, amount, address=None, name=None):
        """Requests and approves a withdrawal to a new address, and returns its id."""
        name, address = name or f"{account}-{next(self.numbers)}", address or self.node.address()
        self.post(
            "withdrawals/request", account=account, asset=ASSET, amount=str(amount), fee=str(WITHDRAWAL_FEE),
            network=ASSET, address=address, id=name)
        self.withdrawals[account, name] = (address, Decimal(amount))
        self.approve(name)
        return name

    # -- outcome

    def mine_blocks(self, count):
        """Mines blocks, and lets the connector work after each."""
        for _ in range(count):
            self.node.mine()
            self.connector.wait_rounds(1)

    def mine_until(self, what, check, seconds=90):
        """Mines one block for each round of the connector, until `check` gives something."""
        def step():
            if found := check():
                return found
            if self.connector.metrics().get("chain_height") == self.node.call("getblockcount"):
                self.node.mine()

        return until(seconds, lambda: f"{what}\n{self.connector.log()[-3000:]}", step)

    def expected(self, account):
        return sum(amount for (name, _), amount in self.deposits.items() if name == account) - sum(
            amount + WITHDRAWAL_FEE for (name, _), (_, amount) in self.withdrawals.items() if name == account)

    def settle(self, seconds=90):
        """Mines until every deposit is credited and every payment is final."""
        self.mine_until("a deposit or payment stays open", lambda: (
            all(self.balance(account) == self.expected(account) for account in self.addresses)
            and self.connector.metrics().get("payments_open") == 0), seconds)

    def check_books(self):
        """Waits until holdings plus payments in flight equal liabilities plus the exchange's own funds."""
        def surplus():
            reserve = self.reserve()
            covered = sum(reserve[name] for name in ("held", "inFlight", "arrears", "debtsUncovered"))
            return covered - reserve["owed"] - reserve["unassigned"]

        until(60, lambda: f"{self.reserve()} with own funds of {self.own_funds}", lambda: surplus() == self.own_funds)

    def check(self, seconds=90):
        """Settles, and checks that every deposit was credited once, every destination paid once, and the books."""
        self.settle(seconds)
        self.node.mine(CONFIRMATIONS)
        received = self.node.mined_outputs()
        states = {one["id"]: one["state"] for one in self.listed("withdrawals")}
        for (_, name), (address, _) in self.withdrawals.items():
            amounts = [amount for own, amount in self.withdrawals.values() if own.lower() == address.lower()]
            paid = received[address] or received[address.lower()]
            assert (states[name], sorted(paid)) == ("confirmed", sorted(amounts)), name
        credited = [one for one in self.listed("custody/deposits") if one["state"] == "credited"]
        assert sorted((one["account"], one["txId"], Decimal(one["amount"])) for one in credited) == sorted(
            (*key, amount) for key, amount in self.deposits.items())
        # The chain's own sum, so that the check does not rest on the connector's report.
        coins = sum(
            self.node.call("getbalance", "*", 1, wallet=wallet) for wallet in ("hot", "vault"))
        until(60, lambda: f"the wallets have {coins}: {self.reserve()}", lambda: (
            (self.reserve()["held"], self.reserve()["inFlight"]) == (coins, 0)))
        self.check_books()
        assert all(self.balance(account) == self.expected(account) for account in self.addresses)
        self.connector.wait_health()
