"""line: a TCP proxy between a browser and the nodes, which counts requests and injects a fault into one of them.

A browser treats it like a real network. It may, for example, resend a request unasked when a connection breaks.
"""

import contextlib
import itertools
import re
import signal
import socket
import threading
import time

from browser import addresses
from castle import free_ports

FAULTS = ("lost request", "lost response", "late response", "frozen leader", "lost quorum")
# Two faults at once. The browser's own copy then reaches a node that cannot know what became of the first.
BOTH = "lost response and quorum"
# The leader is frozen while the browser is connected to a follower.
ELECTION = "leader change"
# Seconds. The page sends a second copy of any change within LATE, and an order expires within NO_QUORUM.
LATE, FROZEN, NO_QUORUM = 6, 3, 12
REQUEST = re.compile(rb"(GET|POST|PUT|DELETE) (\S+) HTTP/1\.1\r\n")


@contextlib.contextmanager
def frozen(cluster, nodes):
    for node in nodes:
        cluster.processes[node].send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for node in nodes:
            cluster.processes[node].send_signal(signal.SIGCONT)


class Line:
    """Listens on `port`, and connects to the nodes of `route` in turn."""

    def __init__(self):
        self.port = free_ports(1)[0]
        self.listener = socket.create_server(("127.0.0.1", self.port))
        self.lock = threading.Lock()
        threading.Thread(target=self.accept, daemon=True).start()

    def route(self, cluster, ports, nodes=(0, 1, 2)):
        """Starts a new visit, from an address of its own, because the rate limits count per address."""
        self.cluster, self.ports, self.nodes = cluster, ports, itertools.cycle(nodes)
        self.address, self.requests, self.statuses = next(addresses), [], []
        self.target, self.fault, self.hits, self.freeze = None, None, 0, None

    def spoil(self, target, fault, header=b"", seconds=NO_QUORUM):
        """Applies the fault to the next request that has `header` and starts with `target`, such as "POST /login"."""
        self.leader, self.seconds = self.cluster.leader(), seconds
        self.target, self.fault, self.header, self.hits = target, fault, header, 0
        self.requests.clear()

    def heal(self):
        """Returns when the fault has ended."""
        assert self.hits, f"no request starts with {self.target}: {self.requests}"
        if self.freeze:
            self.freeze.join()
        self.target = None

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, browser):
        node = next(self.nodes)
        with browser, contextlib.suppress(OSError), socket.create_connection(
                ("127.0.0.1", self.ports[node]), source_address=(self.address, 0)) as upstream:
            # The fault that awaits this connection's next response.
            pending = []
            threading.Thread(target=self.answer, args=(upstream, browser, pending, node), daemon=True).start()
            is_cut = False
            while data := browser.recv(1 << 16):
                fault = self.inspect(data, node)
                is_cut = is_cut or fault == "lost request"
                if fault in ("lost response", "late response", BOTH):
                    pending.append(fault)
                if not is_cut:
                    upstream.sendall(data)
            upstream.shutdown(socket.SHUT_RDWR)

    def answer(self, upstream, browser, pending, node):
        with contextlib.suppress(OSError):
            while data := upstream.recv(1 << 16):
                if data.startswith(b"HTTP/1.1 "):
                    self.statuses.append(int(data[9:12]))
                fault = pending.pop() if pending else None
                if fault == BOTH:
                    self.nodes = itertools.repeat(node)
                    self.stop([other for other in range(3) if other != node], self.seconds)
                if fault == "late response":
                    time.sleep(LATE)
                elif fault:
                    break
                browser.sendall(data)
        with contextlib.suppress(OSError):
            browser.shutdown(socket.SHUT_RDWR)

    def inspect(self, data, node):
        """Records a request, and returns the fault that applies to it."""
        found = REQUEST.match(data)
        if not found:
            return None
        request = b" ".join(found.groups()).decode()
        with self.lock:
            self.requests.append(request)
            if not (self.target and request.startswith(self.target) and self.header in data):
                return None
            self.hits += 1
            # The browser itself repeats the first request whose response is lost, and only the page the second.
            if self.hits > (2 if self.fault == "lost response" else 1):
                return None
        if self.fault in ("frozen leader", ELECTION):
            self.stop([self.leader], FROZEN)
        elif self.fault == "lost quorum":
            self.stop([other for other in range(3) if other != node], self.seconds)
        return self.fault

    def stop(self, nodes, seconds):
        """Returns when the nodes are frozen. They continue by themselves."""
        began = threading.Event()

        def hold():
            with frozen(self.cluster, nodes):
                began.set()
                time.sleep(seconds)

        self.freeze = threading.Thread(target=hold)
        self.freeze.start()
        began.wait()
