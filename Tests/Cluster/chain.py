"""chain: a real litecoind in regtest mode, without networking, and excustody between it and a cluster.

Not here: the scenarios (test_chain).
"""

import base64
import collections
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

from browser import customer
from castle import BUILD, Refused, Unanswered, exchange, free_ports, until

ASSET = "LTC"
CONFIRMATIONS = 2
WITHDRAWAL_FEE = Decimal("0.0001")
# Without -vbparams, mining fails at block 432. Without -mempoolreplacement, the node rejects fee bumps.
FLAGS = (
    "-regtest -networkactive=0 -listen=0 -connect=0 -dnsseed=0 -dns=0 -discover=0 -upnp=0 -listenonion=0 "
    "-rpcbind=127.0.0.1 -rpcallowip=127.0.0.1 -fallbackfee=0.0002 -walletrbf=1 -vbparams=mweb:-2:0 "
    "-mempoolreplacement=1").split()


class NodeError(Exception):
    """The chain node rejected a call."""


class Litecoind:
    """A chain node with the wallets hot, cold (watch-only), vault (the keys of cold) and world (everybody else)."""

    def __init__(self, folder):
        self.folder = folder / "litecoind"
        self.folder.mkdir()
        self.port = free_ports(1)[0]
        self.cookie = self.folder / "regtest" / ".cookie"
        self.process = None
        # After a crash, the mined blocks and recent payments stand in for the peers from which a node catches up.
        self.blocks, self.payments = [], collections.deque(maxlen=50)
        self.cold_address = self.miner = None

    def create(self):
        """Starts the node, creates the wallets, and gives world 2,000 coins."""
        self.start()
        for name in ("hot", "cold", "vault", "world"):
            self.call("createwallet", name, name == "cold", False, "", False, False, True)
        self.cold_address = self.address("vault")
        descriptor = self.call("getaddressinfo", self.cold_address, wallet="vault")["desc"]
        self.call("importmulti", [{"desc": descriptor, "timestamp": "now", "watchonly": True}], wallet="cold")
        self.miner = self.address()
        self.mine(40)
        # Later rewards go to an address without a key, which keeps the wallet small.
        self.miner = self.call("decodescript", "51")["p2sh"]
        self.mine(100)

    def start(self, *flags, catch_up=True):
        with open(self.folder / "output.log", "ab") as log:
            # Debian's wrapper script writes to HOME. Small key pools make new wallets quick.
            self.process = subprocess.Popen(
                ["litecoind", *FLAGS, *flags, f"-datadir={self.folder}", f"-rpcport={self.port}", "-keypool=50"],
                env={**os.environ, "HOME": str(self.folder)}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        def answers():
            assert self.process.poll() is None, (self.folder / "output.log").read_text()[-2000:]
            with contextlib.suppress(NodeError, Unanswered, FileNotFoundError):
                return self.call("getmempoolinfo")["loaded"]

        until(60, "litecoind does not answer", answers)
        if catch_up:
            self.catch_up()

    def catch_up(self):
        known = self.call("getblockcount")
        for block in self.blocks[max(0, known - 10):]:
            self.call("submitblock", block)
        for payment in self.payments:
            # Most of them are mined already.
            with contextlib.suppress(NodeError):
                self.call("sendrawtransaction", payment)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def restart(self, *flags):
        """Stops the node cleanly, and starts it with these additional flags."""
        self.process.terminate()
        self.process.wait(60)
        self.start(*flags, catch_up=False)

    def call(self, method, *params, wallet=None):
        """Calls a method. Amounts are `Decimal` in both directions."""
        headers = {"Authorization": "Basic " + base64.b64encode(self.cookie.read_bytes()).decode()}
        body = json.dumps({"method": method, "params": params}, default=lambda amount: f"{amount:f}")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request("POST", f"/wallet/{wallet}" if wallet else "/", body, headers)
            answer = json.loads(connection.getresponse().read(), parse_float=Decimal)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise Unanswered(repr(error)) from error
        finally:
            connection.close()
        if answer["error"]:
            raise NodeError(f"{method}: {answer['error']}")
        return answer["result"]

    def address(self, wallet="world"):
        return self.call("getnewaddress", wallet=wallet)

    def pay(self, address, amount):
        txid = self.call("sendtoaddress", address, amount, wallet="world")
        self.payments.append(self.call("gettransaction", txid, wallet="world")["hex"])
        return txid

    def mine(self, count=1, only=None):
        """Mines blocks. With `only`, the first has exactly these transactions and the others have none."""
        if only is None:
            hashes = self.call("generatetoaddress", count, self.miner)
        else:
            hashes = [self.call("generateblock", self.miner, [] if n else only)["hash"] for n in range(count)]
        self.blocks += [self.call("getblock", block, 0) for block in hashes]

    def reorganise(self, depth, only=()):
        """Replaces the last `depth` blocks with a longer branch that has only these transactions."""
        height = self.call("getblockcount") - depth
        self.call("invalidateblock", self.call("getblockhash", height + 1))
        del self.blocks[height:]
        self.mine(depth + 1, list(only))

    def double_spend(self, txid):
        """Returns a signed transaction that takes back a payment of world, which must not be mined yet."""
        decoded = self.call("gettransaction", txid, True, True, wallet="world")["decoded"]
        inputs = [{"txid": one["txid"], "vout": one["vout"]} for one in decoded["vin"]]
        amount = sum(one["value"] for one in decoded["vout"]) - Decimal("0.001")
        raw = self.call("createrawtransaction", inputs, [{self.address(): amount}])
        return self.call("signrawtransactionwithwallet", raw, wallet="world")["hex"]

    def mined_outputs(self):
        """Returns the amounts that each address has received, from the blocks rather than from a wallet."""
        received = collections.defaultdict(list)
        for height in range(141, self.call("getblockcount") + 1):
            for transaction in self.call("getblock", self.call("getblockhash", height), 2)["tx"][1:]:
                for output in transaction["vout"]:
                    received[output["scriptPubKey"]["addresses"][0]].append(output["value"])
        return received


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
        name = self.path.removeprefix("/admin/v1/") if "/admin/" in self.path else json.loads(body)["method"]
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
        self.send_response(response.status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Connector:
    """An excustody process with its configuration file and journal."""

    def __init__(self, cluster, node, token, tapped=False, **settings):
        self.folder = cluster.folder / "connector"
        self.folder.mkdir()
        self.config, self.journal = self.folder / "custody.conf", self.folder / "journal"
        self.port = free_ports(1)[0]
        self.process, self.trap = None, None
        ports = [node.port, *cluster.admin_ports]
        self.taps = [Tap(port, self) for port in ports] if tapped else []
        rpc, *admin = (f"http://127.0.0.1:{port}" for port in [tap.server_port for tap in self.taps] or ports)
        (self.folder / "token").touch(0o600)
        (self.folder / "token").write_text(token)
        self.settings = {
            "asset": ASSET, "network": ASSET, "admin_urls": ",".join(admin), "admin_token_file": "token",
            "journal": "journal", "chain": "regtest", "rpc_url": rpc, "rpc_cookie_file": node.cookie,
            "cold_wallet": "cold", "cold_address": node.cold_address, "hot_max": 1000, "address_stock": 10,
            "poll_milliseconds": 200, "metrics_listen": f"127.0.0.1:{self.port}"}
        self.configure(**settings)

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
        return {
            name.removeprefix("excustody_").replace(f'network="{ASSET}"', "").replace("{,", "{").replace("{}", ""):
            Decimal(value) for name, _, value in samples}

    def wait_health(self, words="ok\n", seconds=60):
        until(seconds, lambda: f"/health lacks {words!r}: {self.get('/health')}\n{self.log()[-3000:]}",
              lambda: words in self.get("/health"))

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


class Custody:
    """Deposits and withdrawals of real regtest coins on a running cluster. Use it in a `with` statement."""

    def __init__(self, cluster, tapped=False, **settings):
        self.cluster, self.options = cluster, {"tapped": tapped, **settings}
        self.node, self.connector = Litecoind(cluster.folder), None
        # The expected outcome: amounts by account and transaction, and by account and withdrawal id.
        self.deposits, self.withdrawals = {}, {}
        self.addresses, self.numbers = {}, itertools.count()
        # The coins that the exchange has put into its wallets without booking them.
        self.own_funds = Decimal(0)

    def __enter__(self):
        assert shutil.which("litecoind"), "litecoind is missing; run: apt-get install litecoind"
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(self.__exit__)
            self.node.create()
            self.post("assets", name=ASSET, scale=8)
            self.post(
                "networks", asset=ASSET, network=ASSET, deposits=True, withdrawals=True, default=True,
                fee=str(WITHDRAWAL_FEE), confirmations=CONFIRMATIONS)
            token = self.post("services", name="hot-1", role="custody", addresses=["127.0.0.1"])["token"]
            self.cluster.wait_shown()
            self.connector = Connector(self.cluster, self.node, token, **self.options)
            self.connector.start()
            self.connector.wait_health()
            cleanup.pop_all()
        return self

    def __exit__(self, *_):
        if self.connector:
            self.connector.kill()
            for tap in self.connector.taps:
                tap.shutdown()
                tap.server_close()
        if self.node.process:
            self.node.kill()

    # -- Castle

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

    def listed(self, path):
        """Returns all pages of a list of the network."""
        found, after = [], ""
        while after is not None:
            page = self.admin("GET", f"{path}?network={ASSET}" + (after and f"&after={urllib.parse.quote(after)}"))
            found, after = found + page[path.rpartition("/")[2]], page["next"]
        return found

    def withdrawal(self, name):
        return self.admin("GET", f"withdrawals?id={name}")["withdrawals"][0]

    def reserve(self):
        """Returns Castle's comparison of holdings and liabilities."""
        found = next(one for one in self.admin("GET", "custody/holdings")["holdings"] if one["asset"] == ASSET)
        return {name: Decimal(found[name]) for name in ("held", "inFlight", "owed", "arrears", "missing")}

    def balance(self, account):
        balances = self.admin("GET", f"accounts/{account}")["balances"]
        return sum(Decimal(one["free"]) + Decimal(one["locked"]) for one in balances if one["asset"] == ASSET)

    def wait_stock(self):
        until(60, "the address stock stays empty", lambda: any(
            one["network"] == ASSET for one in self.admin("GET", "custody/addresses")["stock"]))

    # -- customers

    def account(self, name):
        """Creates an account with a deposit address."""
        self.post("accounts", name=name)
        # Only an account with an owner has deposit addresses.
        owner = customer(self.cluster, f"{name}@example.com", name)
        self.wait_stock()
        self.addresses[name] = owner.send("GET", f"deposits/address?asset={ASSET}")["address"]
        return name

    def deposit(self, account, amount):
        """Pays the account's deposit address, and returns the transaction id."""
        txid = self.node.pay(self.addresses[account], Decimal(amount))
        self.deposits[account, txid] = Decimal(amount)
        return txid

    def withdraw(self, account, amount, address=None):
        """Requests and approves a withdrawal to a new address, and returns its id."""
        name, address = f"{account}-{next(self.numbers)}", address or self.node.address()
        self.post(
            "withdrawals/request", account=account, asset=ASSET, amount=str(amount), fee=str(WITHDRAWAL_FEE),
            network=ASSET, address=address, id=name)
        self.withdrawals[account, name] = (address, Decimal(amount))
        self.approve(name)
        return name

    def approve(self, name):
        try:
            self.post("withdrawals/approve", id=name)
        except Refused:
            # The connector may claim the withdrawal between a lost response and its repetition.
            assert self.withdrawal(name)["state"] != "requested"

    # -- outcome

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
            return reserve["held"] + reserve["inFlight"] - reserve["owed"] + reserve["arrears"]

        until(60, lambda: f"{self.reserve()} with own funds of {self.own_funds}", lambda: surplus() == self.own_funds)

    def check(self, seconds=90):
        """Settles, and checks that every deposit was credited once, every destination paid once, and the books."""
        self.settle(seconds)
        self.node.mine(CONFIRMATIONS)
        received = self.node.mined_outputs()
        states = {one["id"]: one["state"] for one in self.listed("withdrawals")}
        for (_, name), (address, amount) in self.withdrawals.items():
            assert (states[name], received[address]) == ("confirmed", [amount]), name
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
