"""API keys whose private half stays with their holder, and keys that are bound to addresses, behind a balancer too."""

import base64
import socket
import subprocess
import time
import urllib.parse

import pytest

from castle import Cluster, Customer, Refused, exchange, until
from test_exctl import ok, refused

HOME, ABROAD = "203.0.113.7", "198.51.100.1"


class Holder(Customer):
    """Signs with a private key, by openssl, and comes from `address` as the balancer has it."""

    def __init__(self, cluster, made, file, address=ABROAD):
        super().__init__(cluster, "", made["apiKey"], None, made["accountId"])
        self.file, self.address = file, address

    def sign(self, params, timestamp=None, recv_window=5000):
        query = urllib.parse.urlencode({**params, "timestamp": int(time.time() * 1000)})
        text = self.file.with_suffix(".text")
        text.write_text(query)
        kind = ["pkeyutl", "-sign", "-rawin", "-inkey", str(self.file), "-in", str(text)]
        if "rsa" in self.file.name:
            kind = ["dgst", "-sha256", "-sign", str(self.file), str(text)]
        raw = subprocess.run(["openssl", *kind], check=True, capture_output=True).stdout
        return f"{query}&signature={urllib.parse.quote(base64.b64encode(raw), safe='')}"

    def send_signed(self, method, path, query, node=0, in_body=False, timeout=15):
        headers = {"X-MBX-APIKEY": self.key, "X-Forwarded-For": self.address}
        port = self.cluster.client_ports[node]
        status, _, parsed = exchange(port, method, f"{path}?{query}", headers=headers)
        if status != 200:
            raise Refused(status, parsed)
        return parsed


@pytest.fixture(scope="module")
def venue():
    """One node, to which this machine is a balancer."""
    flags = [
        "--trusted-proxies", "127.0.0.1", "--connections-per-address", "5",
        "--websocket-connections-per-address", "2"]
    with Cluster(nodes=1, extra=flags) as cluster:
        cluster.customer("anna", BTC=10, USDT=100_000)
        yield cluster


def pair(cluster, name, *kind):
    """Files with a private and a public key."""
    private, public = cluster.folder / f"{name}.pem", cluster.folder / f"{name}.pub"
    subprocess.run(["openssl", "genpkey", *kind, "-out", private], check=True, capture_output=True)
    subprocess.run(["openssl", "pkey", "-in", private, "-pubout", "-out", public], check=True)
    return private, public


KINDS = {
    "ed25519": ["-algorithm", "ed25519"],
    "rsa": ["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"],
}


@pytest.mark.parametrize("name", KINDS)
def test_a_key_trades_by_the_signatures_of_its_holder(venue, name):
    private, public = pair(venue, name, *KINDS[name])
    # As an editor elsewhere may have saved it.
    public.write_bytes(b"\xef\xbb\xbf" + public.read_bytes().replace(b"\n", b"\r\n").rstrip())
    made = ok(venue, "key", "create", "anna", "--public-key", str(public), "--label", name)
    assert made["kind"] == name.upper() and "secretKey" not in made
    holder = Holder(venue, made, private)
    order = holder.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
    assert holder.cancel("BTCUSDT", orderId=order["orderId"])["status"] == "CANCELED"
    other = Holder(venue, made, pair(venue, f"other-{name}", *KINDS[name])[0])
    with pytest.raises(Refused) as error:
        other.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
    assert error.value.code == -1022
    assert holder.get("/api/v3/openOrders") == []


def test_a_private_key_given_by_mistake_goes_nowhere(venue):
    private, _ = pair(venue, "mistake", *KINDS["ed25519"])
    said = refused(venue, "key", "create", "anna", "--public-key", str(private))
    assert "private key" in said
    assert private.read_text().splitlines()[1] not in said


def test_a_key_serves_its_addresses_until_it_ends(venue):
    private, public = pair(venue, "bound", *KINDS["ed25519"])
    made = venue.admin("POST", "/admin/v1/keys", {
        "account": "anna", "publicKey": public.read_text(), "addresses": ["203.0.113.0/24"],
        "until": int((time.time() + 4) * 1e6)})
    rights = Holder(venue, made, private, HOME).get("/sapi/v1/account/apiRestrictions")
    assert rights["ipRestrict"] and rights["tradingAuthorityExpirationTime"] == made["until"] // 1000
    # What stands before the balancer's own word is the client's.
    for address in [ABROAD, f"{HOME}, {ABROAD}"]:
        with pytest.raises(Refused) as error:
            Holder(venue, made, private, address).get("/api/v3/account")
        assert error.value.code == -2015

    def ended():
        try:
            Holder(venue, made, private, HOME).get("/api/v3/account")
        except Refused as error:
            return error.code == -2015

    until(30, "the key does not end", ended)
    assert time.time() * 1e6 >= made["until"]


def test_a_balancer_says_whose_connection_it_is(venue):
    port = venue.client_ports[0]
    ask = b"GET /api/v3/ping HTTP/1.1\r\nHost: x\r\n\r\n"

    def connect(source):
        header = f"PROXY TCP4 {source} 127.0.0.1 4000 {port}\r\n".encode() if source else b""
        s = socket.create_connection(("127.0.0.1", port))
        s.settimeout(5)
        try:
            s.sendall(header + ask)
            return s, s.recv(4096).startswith(b"HTTP/1.1 200")
        except ConnectionError:
            return s, False

    held = [connect(HOME) for _ in range(5)] + [connect(None) for _ in range(8)]
    assert all(served for _, served in held)
    held += [connect(HOME), connect(ABROAD)]
    assert [served for _, served in held[-2:]] == [False, True]
    for s, _ in held:
        s.close()
    assert venue.told(0)["ready"]


def test_a_websocket_counts_for_the_client_that_the_balancer_names(venue):
    def connect(client):
        s = socket.create_connection(("127.0.0.1", venue.client_ports[0]))
        s.settimeout(5)
        s.sendall(
            f"GET /ws/btcusdt@trade HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            f"X-Forwarded-For: {client}\r\n\r\n".encode())
        return s, s.recv(4096).startswith(b"HTTP/1.1 101")

    held = [connect(client) for client in [HOME, HOME, HOME, ABROAD]]
    assert [served for _, served in held] == [True, True, False, True]
    for s, _ in held:
        s.close()

    def again():
        s, served = connect(HOME)
        s.close()
        return served

    until(30, "a client gets no WebSocket back", again)
