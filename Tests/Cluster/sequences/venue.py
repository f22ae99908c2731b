"""Runs three nodes with their optional features on, and the outside services that they call, on loopback."""

import collections
import contextlib
import signal
import threading

from castle import exchange, free_ports, until
from fix import FIXCluster
from mail_server import Mailbox
from providers import Scripted, flags
from test_recover import begin_anew
from test_screening import Endpoint

from . import tables

# A wait of this many seconds is a hang, even on an overloaded machine.
HANG_SECONDS = 120
SITE = "http://localhost:8081"
RATE_LIMITS = (
    "request-weight-per-minute", "websocket-attempts-per-5-minutes", "stream-messages-per-second",
    "fix-drop-copy-messages-per-minute")


class Venue(FIXCluster):
    def __init__(self, mailbox, provider, screening):
        super().__init__()
        self.mailbox, self.provider, self.screening = mailbox, provider, screening
        self.succeeded, self.last_requests = set(), collections.deque(maxlen=20)
        self.requests = 0
        self.rest_routes, self.signed_routes, self.operators = {}, set(), []
        # Two more nodes join later.
        self.fix_ports += free_ports(2)
        self.market_ports += free_ports(2)
        self.variables = lambda node: {"EXNODE_DRILL_DEMO": str(self.folder)}
        settings = {
            "mail-url": f"smtp://127.0.0.1:{mailbox.port}", "mail-from": "venue@castle.example",
            "screening-url": f"http://127.0.0.1:{screening.server_port}/", "trusted-proxies": "127.0.0.1",
            "proxy-protocol-ports": "none",
            "reserves-file": self.folder / "reserves", "access-log": self.folder / "access.log",
            "log-format": "json", "leader-timeout-ms": 1000, **dict.fromkeys(RATE_LIMITS, 1_000_000)}
        self.extra = [f"--{name}={value}" for name, value in settings.items()]
        self.extra += flags(provider.issuer, self.folder, SITE)

    def check_alive(self):
        for node, process in enumerate(self.processes):
            assert not process or process.poll() is None, (
                f"node {node + 1} ended with status {process.returncode}:\n{self.log(node)[-3000:]}")

    def wait(self, problem, check):
        return until(HANG_SECONDS, problem, lambda: self.check_alive() or check())

    def wait_ready(self, seconds=None):
        self.wait("a node is not ready", lambda: all((self.status(node) or {}).get("ready") for node in self.alive()))
        self.check_alive()

    def wait_level(self, seconds=HANG_SECONDS):
        return super().wait_level(seconds)

    def check_state(self):
        """Also fails after a divergence or damage from which a node has recovered by itself."""
        self.check_hashes()
        for node in self.alive():
            for name in ("castle_faults", "castle_hash_mismatches", "castle_store_repairs_total"):
                self.wait(f"node {node + 1} reports {name}", lambda: self.metrics(node)[name] == 0)

    def restart(self):
        """Stops one node, which then loads its stored state, and kills the others, which replay their logs."""
        first, *others = self.alive()
        self.processes[first].send_signal(signal.SIGTERM)
        assert self.processes[first].wait(HANG_SECONDS) == 0, self.log(first)[-3000:]
        for node in others:
            self.kill(node)
        self.serve(first, *others)

    def force(self):
        """Makes the first node a new cluster, which is closed to customers."""
        self.wait_level()
        for node in self.alive():
            self.kill(node)
            self.processes[node] = None
        code, _, error = begin_anew(self, "--closed")
        assert code == 0, error
        self.serve(0, **{"--peers": f"1=127.0.0.1:{self.peer_ports[0]}"})


@contextlib.contextmanager
def running():
    with Mailbox() as mailbox, Scripted() as provider, Endpoint() as screening, contextlib.ExitStack() as stack:
        threading.Thread(target=screening.serve_forever, daemon=True).start()
        stack.callback(screening.shutdown)
        venue = stack.enter_context(Venue(mailbox, provider, screening))
        proxied = {"X-Forwarded-For": "192.0.2.1"}
        description = exchange(venue.client_ports[0], "GET", "/castle/v1/openapi.json", headers=proxied)[2]
        venue.rest_routes, venue.signed_routes = tables.rest_routes(description)
        yield venue
