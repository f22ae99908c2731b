"""stored: a cluster whose nodes start from their configuration files in one folder, as an operator keeps them.

Not here: the recorded data of a release (release), comparing (comparison), making such a folder (record).
"""

import base64
import functools
import json
import os
import pathlib
import subprocess
import time
import urllib.parse

from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from castle import BUILD, Customer, exchange, free_ports, launch
from passkey import ALGORITHMS
from people import Clock


@functools.cache
def private_key(algorithm, seed):
    """Returns the private key of a stored API key or passkey. All RSA keys of the stored data are the same."""
    if algorithm == "EdDSA":
        return ed25519.Ed25519PrivateKey.from_private_bytes(seed)
    if algorithm == "ES256":
        return ec.derive_private_key(int.from_bytes(seed, "big"), ec.SECP256R1())
    p, q = 2**1024 - 105, 2**1024 - 179
    d = pow(65537, -1, (p - 1) * (q - 1))
    public = rsa.RSAPublicNumbers(65537, p * q)
    return rsa.RSAPrivateNumbers(p, q, d, d % (p - 1), d % (q - 1), pow(q, -1, p), public).private_key()


class SigningCustomer(Customer):
    """Signs with an Ed25519 or RSA key; `secret` is the key's entry in expected.json."""

    def sign(self, params, timestamp=None, recv_window=5000):
        query = urllib.parse.urlencode({**params, "recvWindow": recv_window, "timestamp": timestamp})
        algorithm = "RS256" if self.secret.get("algorithm") == "RSA" else "EdDSA"
        key = private_key(algorithm, bytes.fromhex(self.secret["seed"]))
        signature = key.sign(query.encode(), *ALGORITHMS[algorithm][1])
        return f"{query}&signature={urllib.parse.quote(base64.b64encode(signature), safe='')}"


class StoredCluster:
    """Nodes 1, 2, ... with `nodeN.conf` and `nodeN` in `folder`; flags give them ports that are free here."""

    def __init__(self, folder: pathlib.Path, nodes: list[int], build: pathlib.Path = BUILD):
        self.folder, self.build = folder, build
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.customers: dict[str, Customer] = {}
        self.ports: dict[int, list[int]] = {}
        # Milliseconds by which the exchange's time is ahead of `clock`.
        self.ahead = 0
        self.clock = Clock(self)
        # The file lies outside the folder, so that it does not become part of a recording.
        self.clock.file = folder.parent / "clock"
        self.tls = None
        # Added to the environment of the nodes and of exctl.
        self.variables: dict[str, str] = {}
        self.token_file = "admin.token"
        self.join(*nodes)

    @property
    def client_ports(self) -> list[int]:
        return [self.ports[node][0] for node in self.processes]

    @property
    def admin_ports(self) -> list[int]:
        return [self.ports[node][2] for node in self.processes]

    def __enter__(self) -> "StoredCluster":
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()

    def join(self, *nodes: int) -> None:
        """Gives more nodes ports for clients, between nodes and for administration."""
        for node in nodes:
            self.ports[node] = free_ports(3)

    def addresses(self, node: int, members: list[int]) -> dict[str, str]:
        """The settings of a node that name ports."""
        client, peer, admin = (f"127.0.0.1:{port}" for port in self.ports[node])
        peers = ",".join(f"{member}=127.0.0.1:{self.ports[member][1]}" for member in members)
        return {"client-listen": client, "peer-listen": peer, "admin-listen": admin, "peers": peers}

    def start(self, *nodes: int, members: list[int] | None = None, **settings: str) -> None:
        """Starts nodes that know `members`, or each other; `settings` go over their files."""
        for node in nodes:
            command = [str(self.build / "exnode"), "--config", f"node{node}.conf"]
            for name, value in {**self.addresses(node, members or list(nodes)), **settings}.items():
                command += [f"--{name.replace('_', '-')}", value]
            with open(self.folder / f"node{node}.log", "ab") as log:
                self.processes[node] = launch(
                    command, cwd=self.folder, stdout=log, stderr=log,
                    env={**os.environ, **self.variables, **self.clock.variables(node)})

    def set_time(self, seconds: int) -> None:
        """Sets the clocks to this Unix time. Call it before the nodes start."""
        self.clock.ahead = seconds - int(time.time())
        self.clock.file.write_text(str(self.clock.ahead))

    def alive(self) -> range:
        """Returns the positions of the running nodes in `client_ports` and `admin_ports`."""
        return range(len(self.processes))

    def public(self, path: str, place: int = 0) -> object:
        return exchange(self.client_ports[place], "GET", path)[2]

    def wait_ready(self) -> None:
        done = self.exctl("health", "--wait", "60", "--nodes", str(len(self.processes)))
        # The folder is removed after the test, so only this message keeps the cause.
        assert done.returncode == 0, done.stderr + "".join(
            f"\nnode {node}, exit code {process.poll()}:\n{(self.folder / f'node{node}.log').read_text()[-3000:]}"
            for node, process in self.processes.items())

    def wait(self) -> None:
        """Waits until all running nodes are ready and the exchange's time has caught up with their clocks."""
        self.wait_ready()
        self.clock.move(0)
        self.ahead = self.public("/api/v3/time")["serverTime"] - int(self.clock.time() * 1000)

    def stop(self, *nodes: int) -> None:
        """Ends these nodes in order, or all."""
        ended = {node: self.processes.pop(node) for node in nodes or list(self.processes)}
        for process in ended.values():
            process.terminate()
        for node, process in ended.items():
            assert process.wait(30) == 0, f"node {node} ended with {process.returncode}"

    def exctl(self, *words: str, node: int | None = None) -> subprocess.CompletedProcess[str]:
        """Runs exctl in the folder, for all running nodes or one."""
        asked = [node] if node else list(self.processes)
        urls = ",".join(f"http://127.0.0.1:{self.ports[n][2]}" for n in asked)
        return subprocess.run(
            [str(self.build / "exctl"), *words], cwd=self.folder, capture_output=True, text=True, timeout=120,
            env={**os.environ, **self.variables, "CASTLE_ADMIN_URLS": urls, "CASTLE_ADMIN_TOKEN_FILE": self.token_file})

    def run(self, *words: str, node: int | None = None) -> str:
        """What exctl prints for people."""
        done = self.exctl(*words, node=node)
        assert done.returncode == 0, f"exctl {' '.join(words)}: {done.stderr}"
        return done.stdout

    def ctl(self, *words: str, node: int | None = None) -> object:
        """What exctl answers scripts."""
        done = self.exctl(*words, "-o", "json", node=node)
        assert done.returncode == 0, f"exctl {' '.join(words)}: {done.stderr}"
        return json.loads(done.stdout)

    def know(self, keys: dict[str, dict[str, object]]) -> None:
        """Takes the keys of accounts, as `exctl account create` printed them."""
        for name, key in keys.items():
            kind, secret = (SigningCustomer, key) if "seed" in key else (Customer, key["secretKey"])
            self.customers[name] = kind(self, name, key["apiKey"], secret, key.get("accountId"))

    def call(self, method: str, path: str, who: str | None = None, place: int = 0, **parameters: object) -> object:
        """What a running node answers to a request, which `who` signs; errors are answers, too."""
        port = self.ports[list(self.processes)[place]][0]
        if who is None:
            return exchange(port, method, f"{path}?{urllib.parse.urlencode(parameters)}")[2]
        customer = self.customers[who]
        now = int(self.clock.time() * 1000) + self.ahead
        query = customer.sign(parameters, timestamp=now, recv_window=60_000)
        return exchange(port, method, f"{path}?{query}", headers={"X-MBX-APIKEY": customer.key})[2]
