"""The admin API takes no credential from another machine without TLS, once an upgrade has ended."""

import concurrent.futures
import contextlib
import ctypes
import http.client
import os
import socket
import ssl
import subprocess

import pytest

import castle
from castle import BUILD, Cluster
from certificates import Certificate, install
from rolling import DAY, NEWEST, Fleet
from test_exctl import exctl

# An address for documentation, which exists only in the test's own network.
REMOTE = "192.0.2.1"
CLONE_NEWNET = 0x4000_0000


@pytest.fixture(autouse=True)
def own_network(monkeypatch):
    libc = ctypes.CDLL(None)
    with open("/proc/thread-self/ns/net") as earlier:
        if libc.unshare(CLONE_NEWNET) != 0:
            pytest.skip("a network namespace needs root")
        try:
            for command in ("link set lo up", f"address add {REMOTE}/32 dev lo"):
                subprocess.run(["ip", *command.split()], check=True)
            # A thread stays in the namespace in which it started, and a claim on ports holds only there.
            with concurrent.futures.ThreadPoolExecutor(1) as launcher:
                monkeypatch.setattr(castle, "launcher", launcher)
                monkeypatch.setattr(castle, "ports_left", castle.claim_ports())
                yield
        finally:
            libc.setns(earlier.fileno(), CLONE_NEWNET)


def expose(cluster):
    """Makes the admin ports listen on all addresses, with a certificate. Returns its file."""
    install(cluster.folder, [Certificate("node", address=REMOTE)])
    pem, key, arguments = cluster.folder / "tls.pem", cluster.folder / "tls.key", cluster.arguments
    cluster.genesis = cluster.folder / "genesis.json"
    cluster.genesis.write_bytes(subprocess.check_output([BUILD / "exctl", "genesis"]))
    cluster.arguments = lambda node, **changes: arguments(node, **changes, **{
        "--admin-listen": f"0.0.0.0:{cluster.admin_ports[node]}", "--admin-tls-certificate": pem,
        "--admin-tls-key": key})
    return pem


def get(cluster, path, ca=None, token=None):
    port = cluster.admin_ports[0]
    link = http.client.HTTPConnection(REMOTE, port, timeout=30)
    if ca:
        link = http.client.HTTPSConnection(REMOTE, port, timeout=30, context=ssl.create_default_context(cafile=ca))
    with contextlib.closing(link):
        link.request("GET", path, headers={"Authorization": f"Bearer {token or cluster.token}"})
        return link.getresponse().status


def tool(cluster, url, *arguments, command="asset list"):
    return subprocess.Popen(
        [BUILD / "exctl", *command.split(), "--admin-urls", url, *arguments], text=True, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env={"PATH": os.environ["PATH"], "CASTLE_ADMIN_TOKEN_FILE": cluster.folder / "admin.token"})


def test_other_machines_get_only_health_and_metrics_without_tls():
    cluster = Cluster(nodes=1)
    pem = expose(cluster)
    with cluster:
        paths = "/admin/v1/status", "/", "/health/ready", "/health/live", "/metrics"
        assert [get(cluster, path) for path in paths] == [403, 403, 200, 200, 200]
        assert [get(cluster, path, pem) for path in paths] == [200] * 5
        assert exctl(cluster, "health")[0] == 0
        address = f"{REMOTE}:{cluster.admin_ports[0]}"
        for url, arguments, words in (
                (f"https://{address}", ["--ca", pem], "USDT"), (f"https://{address}", [], "certificate"),
                (f"http://{address}", [], "only with TLS")):
            assert words in tool(cluster, url, *arguments).communicate(timeout=60)[0]


def test_exctl_sends_no_token_in_clear_to_a_node_that_needs_tls():
    cluster = Cluster(nodes=1)
    server = socket.create_server((REMOTE, 0))
    with server, tool(cluster, f"http://{REMOTE}:{server.getsockname()[1]}") as process:
        server.settimeout(30)
        with server.accept()[0] as link:
            heard = link.recv(65536)
            link.sendall(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
        assert process.wait(60) != 0 and heard.startswith(b"GET /admin/v1/") and cluster.token.encode() not in heard


def test_the_raise_waits_for_a_client_without_tls():
    fleet = Fleet()
    pem = expose(fleet.cluster)
    with fleet.cluster as cluster:
        fleet.upgrade()
        fleet.add_run_time(DAY - 600)
        assert get(cluster, "/admin/v1/assets", token="x" * 32) == 401
        fleet.wait_for(seconds_left=range(1, 601))
        assert "USDT" in tool(cluster, f"http://{REMOTE}:{cluster.admin_ports[0]}").communicate(timeout=60)[0]
        raising = tool(cluster, f"http://{REMOTE}:{cluster.admin_ports[0]}", command=f"settings behaviour {NEWEST}")
        assert "would lock out this client" in raising.communicate(timeout=60)[0]
        fleet.add_run_time(3600)
        fleet.wait_for("a client that uses the admin API without TLS")
        assert f"the client at {REMOTE} uses the admin API without TLS" in cluster.log(0)
        assert get(cluster, "/admin/v1/assets", pem) == 200
        assert "has used the admin API of node 1 without TLS" in exctl(cluster, "checklist")[1]
        fleet.add_run_time(600)
        fleet.wait_for("a client that uses the admin API without TLS")
        fleet.add_run_time(DAY)
        fleet.wait_version(NEWEST)
        assert get(cluster, "/admin/v1/assets") == 403
