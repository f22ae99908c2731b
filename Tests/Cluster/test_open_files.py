"""Clients cannot take the file descriptors that a node needs for its log and state."""

import contextlib
import ctypes
import os
import pathlib
import socket
import time

import pytest

from castle import until
from fix import FIXCluster

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000


class NarrowCluster(FIXCluster):
    """Nodes that may open only 400 files."""

    def arguments(self, node, **changes):
        return ["prlimit", "--nofile=400:400"] + super().arguments(node, **changes)


@pytest.fixture
def narrow():
    """A node with small segments, so that it needs a new file every few orders."""
    cluster = NarrowCluster(nodes=1)
    with cluster.environment(lambda node: {"EXNODE_DRILL_SEGMENT_KIB": "16"}), cluster:
        yield cluster
        assert cluster.processes[0].poll() is None, cluster.log(0)[-2000:]


def open_files(cluster):
    return len(os.listdir(f"/proc/{cluster.processes[0].pid}/fd"))


@contextlib.contextmanager
def flood(port):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=5)) for _ in range(500)]


@contextlib.contextmanager
def suspended(thread):
    """Stops one thread of a child process, as a busy machine can."""
    libc = ctypes.CDLL(None, use_errno=True)

    def ptrace(request):
        assert libc.ptrace(request, thread, None, None) == 0, os.strerror(ctypes.get_errno())

    ptrace(PTRACE_SEIZE)
    ptrace(PTRACE_INTERRUPT)
    os.waitpid(thread, WAIT_FOR_THREADS)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH)


def test_connections_never_take_the_files_that_the_node_needs_for_itself(narrow):
    buyer = narrow.customer("buyer", USDT=1_000_000)
    with flood(narrow.client_ports[0]) as held:
        # Those that are too many are closed, and one that is open goes on.
        until(30, "the connections that are too many stay open",
              lambda: 0 < narrow.metrics(0)["castle_http_connections"] <= 250)
        assert open_files(narrow) < 350
        for i in range(60):
            query = buyer.sign({
                "symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
                "quantity": "0.001", "price": str(20_000 + i)})
            held[0].sendall(
                f"POST /api/v3/order?{query} HTTP/1.1\r\nHost: x\r\nX-MBX-APIKEY: {buyer.key}\r\n"
                "Content-Length: 0\r\n\r\n".encode())
            assert held[0].recv(65536).startswith(b"HTTP/1.1 200")


@pytest.mark.parametrize("ports", ["client_ports", "admin_ports", "fix_ports"])
def test_sockets_that_wait_for_a_busy_event_loop_are_limited(narrow, ports):
    tasks = pathlib.Path(f"/proc/{narrow.processes[0].pid}/task").iterdir()
    loops = sorted(int(task.name) for task in tasks if (task / "comm").read_text().startswith("NIO-ELT"))
    assert len(loops) >= 2
    idle = open_files(narrow)
    # At least one of two loops is not the one that accepts for this port.
    for loop in loops[:2]:
        with suspended(loop), flood(getattr(narrow, ports)[0]):
            end = time.monotonic() + 0.5
            while time.monotonic() < end:
                assert open_files(narrow) < 350
        until(30, "the node keeps the closed connections", lambda: open_files(narrow) < idle + 10)
        assert narrow.public("/api/v3/ping") == {}
