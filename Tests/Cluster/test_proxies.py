"""Behind nginx, a client passes an IP allowlist only with its real address, even if the proxy is set up wrongly."""

import contextlib
import json
import re
import signal
import socket
import subprocess

import pytest

import guides
from castle import ROOT, Customer, connection_to, free_ports, until
from fix import FIXCluster, Key, Session
from raw_socket import RawSocket
from test_exctl import exctl, ok, refused

NGINX = ROOT / ".build/tools/nginx/usr/sbin/nginx"
OWNER, THIEF = "127.0.0.7", "127.0.0.8"
PLAIN = "location / { proxy_pass http://castle; }"
[MANUAL] = re.findall(r"```nginx\n(.*?)```", guides.read("security"), re.DOTALL)


@contextlib.contextmanager
def nginx(cluster, location):
    """Yields the port of an nginx that connects from 127.0.0.1."""
    [port], folder = free_ports(1), cluster.folder
    temporary = " ".join(f"{kind}_temp_path {folder};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {folder}/nginx.pid; events {{}} http {{ access_log off; {temporary} "
        f"upstream castle {{ server 127.0.0.1:{cluster.client_ports[0]}; }} "
        f"server {{ listen 127.0.0.1:{port}; {location} }} }}")
    with subprocess.Popen([NGINX, "-e", "stderr", "-p", folder, "-c", folder / "nginx.conf"]) as process:
        try:
            until(30, "nginx does not listen", lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
            yield port
        finally:
            process.kill()


@pytest.fixture
def venue(tmp_path):
    """One node that trusts 127.0.0.1, with a key that is bound to OWNER."""
    (settings := tmp_path / "castle.conf").write_text("trusted-proxies = 127.0.0.1\n")
    with FIXCluster(nodes=1, extra=["--config", str(settings)]) as cluster:
        cluster.customer("anna", BTC=1)
        made = cluster.admin("POST", "/admin/v1/keys", {"account": "anna", "addresses": [OWNER]})
        cluster.bound = Customer(cluster, "anna", made["apiKey"], made["secretKey"], made["accountId"])
        cluster.settings = settings
        cluster.wait_shown()
        yield cluster


def reload(cluster, line=""):
    before = cluster.log(0).count("settings reloaded")
    cluster.settings.write_text(f"trusted-proxies = 127.0.0.1\n{line}\n")
    cluster.processes[0].send_signal(signal.SIGHUP)
    until(30, "no reload", lambda: cluster.log(0).count("settings reloaded") > before)


def is_allowed(cluster, port, source, claimed=None, first=b""):
    """Returns whether the bound key works from `source`. `first` precedes the request."""
    with contextlib.closing(connection_to(port)) as connection:
        connection.source_address = (source, 0)
        connection.connect()
        connection.sock.sendall(first)
        headers = {"X-MBX-APIKEY": cluster.bound.key} | ({"X-Forwarded-For": claimed} if claimed else {})
        connection.request("GET", f"/api/v3/account?{cluster.bound.sign({})}", headers=headers)
        code = json.loads(connection.getresponse().read()).get("code")
    assert code in (None, -2015)
    return code is None


def test_the_manuals_lines_forward_addresses_and_websockets(venue):
    with nginx(venue, MANUAL) as port:
        assert is_allowed(venue, port, OWNER) and is_allowed(venue, port, OWNER, THIEF)
        assert not is_allowed(venue, port, THIEF, OWNER) and not is_allowed(venue, port, "127.0.0.1")
        with RawSocket(port) as stream:
            stream.ask("ping")
            assert stream.answer()["status"] == 200
        venue.public("/api/v3/ping")
        ok(venue, "health")
        assert is_allowed(venue, port, OWNER)


def test_a_proxy_that_adds_no_header_passes_no_allowlist_and_fails_the_health_check(venue):
    with nginx(venue, PLAIN) as port:
        assert not is_allowed(venue, port, OWNER)
        assert not is_allowed(venue, port, THIEF, OWNER)
        with RawSocket(port) as stream:
            assert stream.status == 426
    assert "127.0.0.1 has sent no X-Forwarded-For to the client port" in refused(venue, "health")
    until(30, "the checklist is silent", lambda: "does not forward" in exctl(venue, "checklist")[1], pause=0.3)
    assert is_allowed(venue, venue.client_ports[0], OWNER), "a direct client keeps its address"
    with nginx(venue, MANUAL) as port:
        reload(venue)
        assert not is_allowed(venue, port, OWNER), "logrotate reloads too"
        venue.kill(0)
        venue.serve(0)
        assert is_allowed(venue, port, OWNER)
    ok(venue, "health")


def test_a_proxy_forwards_in_the_stated_way_only(venue):
    port, header = venue.client_ports[0], f"PROXY TCP4 {OWNER} 127.0.0.1 4000 80\r\n".encode()
    assert not is_allowed(venue, port, "127.0.0.1", first=header)
    assert "add client to proxy-protocol-ports" in refused(venue, "health")
    reload(venue, "proxy-protocol-ports = client")
    assert is_allowed(venue, port, "127.0.0.1", first=header)
    assert not is_allowed(venue, port, "127.0.0.1", OWNER)
    assert not is_allowed(venue, port, "127.0.0.1", first=header)
    assert "has sent no PROXY header to the client port" in refused(venue, "health")


def test_a_fix_session_without_an_address_ends_the_trust_in_its_proxy(venue):
    def logs_on(key, source):
        with Session(key) as session:
            if source:
                session.socket.sendall(f"PROXY TCP4 {source} 127.0.0.1 4000 9000\r\n".encode())
            session.send_logon()
            return session.read()[35] == "A"

    first, second = (Key(venue, "anna", addresses=[OWNER, "127.0.0.1"]) for _ in range(2))
    venue.wait_shown()
    assert logs_on(first, OWNER)
    assert not logs_on(second, None) and not logs_on(second, OWNER)
    assert "has sent no PROXY header to the fix port" in refused(venue, "health")
