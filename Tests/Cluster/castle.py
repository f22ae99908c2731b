"""castle: starts real nodes for the tests and talks to them as a customer would. Shares no code with the product.

Not here: the promises themselves (the test_ files).
"""

import concurrent.futures
import contextlib
import hashlib
import hmac
import http.client
import json
import os
import pathlib
import random
import re
import secrets
import signal
import socket
import subprocess
import tempfile
import threading
import time
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("CASTLE_BUILD", ROOT / ".build" / "release"))
# What a network needs to open, set wide enough not to matter. OPEN also accepts any address.
LIMITS = {"creditMax": "1000000000", "networkFeeMax": "1000000"}
OPEN = LIMITS | {"addressPattern": ".+"}
# The timeout that ends a hung script or benchmark. These take about a minute on an idle machine, and five times as long
# on an overloaded one.
SCENARIO_SECONDS = 900


def isolate_from_aws():
    """Keeps the tests and their child processes away from the user's AWS account and from instance metadata.

    Returns the socket that reserves the default endpoint. It does not listen, so connections are refused.
    """
    closed = socket.socket()
    closed.bind(("127.0.0.1", 0))
    url = f"http://127.0.0.1:{closed.getsockname()[1]}"
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(
        AWS_ENDPOINT_URL=url, AWS_EC2_METADATA_DISABLED="true", AWS_EC2_METADATA_SERVICE_ENDPOINT=url,
        AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)
    return closed


CLOSED_ENDPOINT = isolate_from_aws()

# Linux gives the ports from 32768 to 60999 to outgoing connections, which could take one before a node listens on it.
# `exbench --spawn` draws from 12000 to 32767, and the demo's default ports lie between 7000 and 10000.
PORT_BLOCK = 250
PORT_BLOCKS = [*range(2_000, 7_000, PORT_BLOCK), *range(10_000, 12_000, PORT_BLOCK), *range(61_000, 65_500, PORT_BLOCK)]
# Browsers and Node's fetch refuse to connect to these ports.
BLOCKED_PORTS = {2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, *range(6665, 6670), 6679, 6697, 10080}


def claim_ports():
    """Yields ports that no other test process uses. None is yielded twice, so a stopped node finds its own again."""
    claims = []
    for first in random.sample(PORT_BLOCKS, len(PORT_BLOCKS)):
        # An abstract socket name is a lock that the kernel releases when this process ends.
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0castle-test-ports-{first}")
        except OSError:
            claim.close()
            continue
        claims.append(claim)
        yield from (port for port in range(first, first + PORT_BLOCK) if port not in BLOCKED_PORTS)
    raise AssertionError("all ports for tests are in use; end other test runs")


ports_left = claim_ports()


def free_ports(count):
    """That many free ports of loopback, one after another."""
    run = []
    while len(run) < count:
        port = next(ports_left)
        if run and port != run[-1] + 1:
            run = []
        with socket.socket() as s:
            try:
                s.bind(("127.0.0.1", port))
                run.append(port)
            except OSError:
                run = []
    return run


class Refused(Exception):
    """An answer other than 200: status, code and message."""

    def __init__(self, status, body):
        super().__init__(f"{status} {body}")
        self.status, self.body = status, body
        self.code = body.get("code") if isinstance(body, dict) else None
        self.msg = body.get("msg", body.get("error")) if isinstance(body, dict) else None


class Unanswered(Exception):
    """No answer: the outcome is unknown."""


def connection_to(port, timeout=15, tls=None):
    """A connection to a node; `tls` is a context that trusts it, where it speaks TLS."""
    if tls:
        return http.client.HTTPSConnection("127.0.0.1", port, timeout=timeout, context=tls)
    return http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)


def exchange(port, method, target, body=b"", headers=None, timeout=15, tls=None):
    """One request on a connection of its own: (status, headers, parsed body)."""
    connection = connection_to(port, timeout, tls)
    try:
        connection.request(method, target, body=body or None, headers=headers or {})
        response = connection.getresponse()
        raw = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise Unanswered(str(error)) from error
    finally:
        connection.close()
    try:
        parsed = json.loads(raw) if raw else None
    except ValueError:
        parsed = raw
    return response.status, dict(response.getheaders()), parsed


def until(seconds, what, check, pause=None):
    """Waits until `check` gives something, and returns that; `what` is wrong otherwise, or gives the words for it.

    By default, the pause grows with the wait, because each poll costs the test and the nodes CPU time.
    """
    start = time.time()
    while not (found := check()):
        waited = time.time() - start
        assert waited < seconds, what() if callable(what) else what
        time.sleep(min(0.02 + waited / 10, 0.15) if pause is None else pause)
    return found


def stored(folder):
    """Each file below a folder, with its bytes. A node that runs replaces some of its files meanwhile."""
    for place, _, names in os.walk(folder):
        for path in (pathlib.Path(place, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                yield path, path.read_bytes()


def extract(archive, folder, *members):
    """Unpacks a tar file as the current user. The `tarfile` of Debian 12's Python cannot leave the owners out."""
    pathlib.Path(folder).mkdir(exist_ok=True)
    subprocess.run(["tar", "--extract", "--no-same-owner", "--file", archive, "-C", folder, *members], check=True)


def flip(path, at, bits=0x10):
    """Damages one byte of a file, in place."""
    with open(path, "r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ bits]))


class Worker(threading.Thread):
    """Does `one` thing after another while the body of its `with` runs, which fails if one of them did."""

    def __init__(self):
        super().__init__(daemon=True)
        self.stop, self.error = False, None

    def run(self):
        try:
            while not self.stop:
                self.one()
        except Exception as error:  # reported by the test
            self.error = error

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop = True
        self.join(timeout=40)
        assert not self.is_alive()
        assert self.error is None, self.error


@contextlib.contextmanager
def at_work(workers):
    """All of them, side by side."""
    with contextlib.ExitStack() as stack:
        for worker in workers:
            stack.enter_context(worker)
        yield
        for worker in workers:
            worker.stop = True


class Customer:
    """An account with its key."""

    last_query = None

    def __init__(self, cluster, name, key, secret, account):
        self.cluster, self.name, self.key, self.account = cluster, name, key, account
        self.secret = secret

    def sign(self, params, timestamp=None, recv_window=5000):
        params = {k: v for k, v in params.items() if v is not None}
        if recv_window is not None:
            params.setdefault("recvWindow", recv_window)
        params["timestamp"] = timestamp or int(time.time() * 1000)
        query = urllib.parse.urlencode(params)
        digest = hmac.new(self.secret.encode(), query.encode(), hashlib.sha256).hexdigest()
        return f"{query}&signature={digest}"

    def send(self, method, path, params, node=0, in_body=False, timeout=15):
        # Within one millisecond, an equal request has the same bytes, so Castle would take it for a retry.
        if (query := self.sign(params)) == self.last_query:
            time.sleep(0.001)
            query = self.sign(params)
        self.last_query = query
        return self.send_signed(method, path, query, node, in_body, timeout)

    def send_signed(self, method, path, query, node=0, in_body=False, timeout=15):
        """Sends bytes that were signed before; sending them twice sends the same request twice."""
        port = self.cluster.client_ports[node]
        headers = {"X-MBX-APIKEY": self.key}
        target, body = (path, query.encode()) if in_body else (f"{path}?{query}", b"")
        status, _, parsed = exchange(port, method, target, body, headers, timeout, self.cluster.tls)
        if status != 200:
            raise Refused(status, parsed)
        return parsed

    def order(self, symbol, side, kind="LIMIT", node=0, timeout=15, **params):
        if kind == "LIMIT":
            params.setdefault("timeInForce", "GTC")
        params.setdefault("newOrderRespType", "FULL")
        full = {"symbol": symbol, "side": side, "type": kind, **params}
        return self.send("POST", "/api/v3/order", full, node, timeout=timeout)

    def batch(self, symbol, orders, node=0):
        """Places up to 20 orders with one request, which is the quick way to fill a log or a store."""
        params = {"symbol": symbol, "batchOrders": json.dumps(orders)}
        results = self.send("POST", "/castle/v1/batchOrders", params, node, in_body=True)["orders"]
        assert all("orderId" in result for result in results), results
        return results

    def get(self, path, node=0, **params):
        return self.send("GET", path, params, node)

    def cancel(self, symbol, node=0, **params):
        return self.send("DELETE", "/api/v3/order", {"symbol": symbol, **params}, node)

    def balances(self, node=0):
        account = self.get("/api/v3/account", node)
        return {b["asset"]: (b["free"], b["locked"]) for b in account["balances"]}

    def all_pages(self, path, symbol, key, field, node=0):
        found, start = [], 0
        while True:
            page = self.get(path, node, symbol=symbol, limit=1000, **{key: start})
            found += page
            if len(page) < 1000:
                return found
            start = page[-1][field] + 1

    def orders(self, symbol, node=0):
        return self.all_pages("/api/v3/allOrders", symbol, "orderId", "orderId", node)

    def trades(self, symbol, node=0):
        return self.all_pages("/api/v3/myTrades", symbol, "fromId", "id", node)


class KeptConnection:
    """A connection that a customer keeps for many requests, as client libraries do."""

    def __init__(self, customer, node):
        self.customer = customer
        self.inner = connection_to(customer.cluster.client_ports[node], tls=customer.cluster.tls)
        self.inner.connect()
        self.closed = False

    def order(self, **params):
        target = f"/api/v3/order?{self.customer.sign(params)}"
        try:
            self.inner.request("POST", target, headers={"X-MBX-APIKEY": self.customer.key})
            response = self.inner.getresponse()
            raw = response.read()
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise Unanswered(repr(error)) from error
        # The server has said that this was the last answer.
        if response.will_close:
            self.close()
        body = json.loads(raw)
        if response.status != 200:
            raise Refused(response.status, body)
        return body

    def close(self):
        self.closed = True
        self.inner.close()


# Folders of clusters that ended without a failure; nobody will want to look at them.
ended = set()


# The parent-death signal is sent when the starting thread ends, so one lasting thread starts all nodes.
launcher = concurrent.futures.ThreadPoolExecutor(1)


def launch(command, **options):
    """Starts a node in its own session, to which Linux gives its own share of the CPUs.

    Otherwise other tests would starve its threads of low priority, which hash passwords and send snapshots. A signal to
    the tests' process group does not reach that session, so the node is killed when this process ends.
    """
    guarded = ["setpriv", "--pdeathsig", "KILL", *command]
    return launcher.submit(subprocess.Popen, guarded, start_new_session=True, **options).result()


class Cluster:
    """Real exnode processes on loopback, in a folder of their own."""

    def __init__(self, nodes=3, folder=None, extra=(), genesis=None, own_session=True):
        """`own_session` starts the nodes with `launch`. Benchmarks turn it off, so that all threads compete alike."""
        self.own_session = own_session
        self.count = nodes
        self.extra = list(extra)
        self.genesis = genesis
        self.folder = pathlib.Path(folder or tempfile.mkdtemp(prefix="castle-", dir=ROOT / ".build"))
        ports = free_ports(3 * nodes)
        self.client_ports, self.peer_ports, self.admin_ports = (
            ports[:nodes], ports[nodes : 2 * nodes], ports[2 * nodes :])
        self.token = secrets.token_hex(16)
        for name, text in [("admin.token", self.token), ("cluster.secret", secrets.token_hex(32))]:
            path = self.folder / name
            path.write_text(text)
            path.chmod(0o600)
        self.first_peers = list(self.peer_ports)
        self.processes = [None] * nodes
        self.variables = lambda node: {}
        self.build = lambda node: BUILD
        self.customers = {}
        # A context that trusts the nodes, where they speak TLS with clients.
        self.tls = None
        # Set if only the admin ports use TLS.
        self.admin_tls = None

    def __enter__(self):
        for node in range(self.count):
            self.start(node)
        self.wait_ready()
        return self

    def __exit__(self, kind, value, trace):
        for process in self.processes:
            if process and process.poll() is None:
                process.kill()
                process.wait()
        if kind is None:
            ended.add(self.folder)

    def grow(self):
        """Ports for one more node, which the present ones know nothing of; returns its number, counted from 0."""
        client, peer, admin = free_ports(3)
        self.client_ports.append(client)
        self.peer_ports.append(peer)
        self.admin_ports.append(admin)
        self.processes.append(None)
        self.count += 1
        return self.count - 1

    def founders(self):
        """The value of --peers that lists the first nodes."""
        return ",".join(f"{n + 1}=127.0.0.1:{port}" for n, port in enumerate(self.first_peers))

    def arguments(self, node, **changes):
        peers = self.founders()
        if node >= len(self.first_peers):
            peers += f",{node + 1}=127.0.0.1:{self.peer_ports[node]}"
        flags = {
            "--id": node + 1,
            "--data-dir": self.folder / f"node{node + 1}",
            "--client-listen": f"127.0.0.1:{self.client_ports[node]}",
            "--peer-listen": f"127.0.0.1:{self.peer_ports[node]}",
            "--admin-listen": f"127.0.0.1:{self.admin_ports[node]}",
            "--peers": peers,
            "--admin-token-file": self.folder / "admin.token",
            "--cluster-secret-file": self.folder / "cluster.secret",
        }
        if self.genesis:
            flags["--genesis"] = self.genesis
        flags.update(changes)
        command = [str(self.build(node) / "exnode")]
        for flag, value in flags.items():
            if value is not None:
                command += [flag, str(value)]
        return command + self.extra

    def start(self, node, **changes):
        log = open(self.folder / f"node{node + 1}.log", "ab")
        self.processes[node] = (launch if self.own_session else subprocess.Popen)(
            self.arguments(node, **changes), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            env={**os.environ, **self.variables(node)})
        log.close()

    def serve(self, *nodes, seconds=30, **changes):
        """Starts these nodes, and waits until all that run are ready."""
        for node in nodes:
            self.start(node, **changes)
        self.wait_ready(seconds)

    @contextlib.contextmanager
    def environment(self, variables):
        """Starts nodes with `variables(node)` added to their environment."""
        self.variables = variables
        yield
        self.variables = lambda node: {}

    def kill(self, node, how=signal.SIGKILL):
        process = self.processes[node]
        process.send_signal(how)
        return process.wait(timeout=20)

    def log(self, node):
        return (self.folder / f"node{node + 1}.log").read_text(errors="replace")

    def wait_log(self, node, words, seconds=20):
        until(seconds, lambda: f"node {node + 1} never said '{words}': {self.log(node)[-3000:]}",
              lambda: words in self.log(node))

    # -- administration

    def admin(self, method, path, body=None, node=0, timeout=10):
        headers = {"Authorization": f"Bearer {self.token}"}
        raw = json.dumps(body).encode() if body is not None else b""
        status, _, parsed = exchange(
            self.admin_ports[node], method, path, raw, headers, timeout, self.tls or self.admin_tls)
        if status >= 300:
            raise Refused(status, parsed)
        return parsed

    def told(self, node):
        """What a node that runs says of itself; it may be slow to answer on a busy machine."""
        return self.admin("GET", "/admin/v1/status", node=node)

    def status(self, node):
        """The same, or nothing if it does not answer soon: for polls, and for nodes that may be dead or frozen."""
        try:
            return self.admin("GET", "/admin/v1/status", node=node, timeout=2)
        except (Unanswered, Refused):
            return None

    def metrics(self, node):
        """Every line of /metrics: its name with labels, and its value."""
        _, _, raw = exchange(self.admin_ports[node], "GET", "/metrics", tls=self.tls)
        lines = [line for line in raw.decode().splitlines() if not line.startswith("#")]
        return {name: float(value) for name, _, value in (line.rpartition(" ") for line in lines)}

    def alive(self):
        return [i for i, p in enumerate(self.processes) if p and p.poll() is None]

    def wait_ready(self, seconds=30):
        """Until every running node is ready."""
        def is_ready():
            for node, process in enumerate(self.processes):
                if process and process.poll() not in (None, -9, -15, 0):
                    raise AssertionError(f"node {node + 1} ended: {self.log(node)[-2000:]}")
            alive = self.alive()
            return alive and all((state := self.status(node)) and state["ready"] for node in alive)

        until(seconds, lambda: f"not ready: {[self.status(i) for i in self.alive()]}\n{self.log(0)[-3000:]}", is_ready)

    def leader(self, among=None):
        """Who leads and serves, of these nodes or of all that run."""
        def leaders():
            states = [(node, self.status(node)) for node in among or self.alive()]
            return [node for node, state in states if state and state["role"] == "leader" and state["ready"]]

        return until(30, "no leader", leaders)[0]

    def wait_level(self, seconds=30):
        """Until all running nodes show one applied index; returns their states."""
        def states():
            return [self.status(i) for i in self.alive()]

        def equal():
            found = states()
            return all(s and s["ready"] for s in found) and len({s["appliedIndex"] for s in found}) == 1 and found

        return until(seconds, lambda: f"the nodes do not reach one index: {states()}", equal)

    def wait_shown(self):
        """Until every running node shows all that was acknowledged so far, also where it asks no majority: in market
        data, streams, events and settings. These follow the applied index; a linearizable read comes behind them."""
        for node in self.alive():
            self.admin("GET", "/admin/v1/settings", node=node)

    def wait_answers(self, *nodes):
        """Until these nodes, which were just started, say how they are; they need not be ready."""
        until(30, "a node does not answer", lambda: all(self.status(node) for node in nodes))

    def wait_introduced(self, *nodes):
        """Waits until the leader has heard from these new nodes. Until then, it rejects a request to add them."""
        for node in nodes:
            until(30, lambda: f"the leader has not heard from node {node + 1}: {self.log(node)[-3000:]}",
                  lambda: re.search(rf"node {self.leader() + 1} at .* is not a member", self.log(node)))

    def check_hashes(self):
        states = self.wait_level()
        assert len({s["stateHash"] for s in states}) == 1, states
        return states[0]

    def customer(self, name, node=0, **funds):
        body = {
            "name": name, "permissions": ["trade"],
            "limits": {"per10Seconds": 1_000_000, "perDay": 100_000_000}}
        made = self.admin("POST", "/admin/v1/accounts", body, node)
        for asset, amount in funds.items():
            self.admin("POST", "/admin/v1/deposits", {
                "account": name, "asset": asset, "amount": str(amount), "id": f"{name}-{asset}"}, node)
        return Customer(self, name, made["apiKey"], made["secretKey"], made["accountId"])

    def public(self, path, node=0):
        status, headers, parsed = exchange(self.client_ports[node], "GET", path, tls=self.tls)
        if status != 200:
            raise Refused(status, parsed)
        return parsed
