"""A cluster on the test hosts, behind the HAProxy configuration of docs/operating/regions.md."""

import contextlib
import json
import os
import re
import signal
import ssl
import subprocess
import threading
import types

import guides
import name_server
from castle import BUILD, Unanswered, exchange, free_ports, launch, until
from fix import FIXCluster, Key, Session
from hosts import COUNT, front_address, inside, peer_address, run

# The ports of the manual.
CLIENT, PEER, ADMIN, FIX, FIX_MARKET = 8081, 9081, 7081, 9000, 9001
LIMITS = [
    "--request-weight-per-minute", "1000000000", "--raw-requests-per-5-minutes", "1000000000",
    "--connections-per-address", "100000"]
GENESIS = {
    "clusterId": "network", "assets": [{"name": name, "scale": 8} for name in ("BTC", "USDT")],
    "symbols": [{
        "name": "BTCUSDT", "base": "BTC", "quote": "USDT", "tickSize": "0.01", "stepSize": "0.001",
        "minNotional": "0.01"}]}


class Exchange(FIXCluster):
    """Node N runs on host N. `regions` names each node's region, and `names` lists the peers by their DNS names."""

    def __init__(self, hosts, nodes=3, regions=None, names=False):
        super().__init__(nodes=nodes, extra=LIMITS)
        self.hosts, self.regions, self.founding = hosts, regions, nodes
        self.address = name_server.name if names else peer_address
        self.variables = lambda node: {"LD_PRELOAD": "/run/hung_disk.so", "HUNG_DISK": str(self.disk_flag(node))}
        self.stack = contextlib.ExitStack()
        self.genesis = self.folder / "genesis.json"
        self.genesis.write_text(json.dumps(GENESIS))
        fronts = ",".join(f"IP:{front_address(node)},DNS:{name_server.name(node)}" for node in range(COUNT))
        run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=castle "
            f"-addext subjectAltName=IP:127.0.0.1,{fronts} -keyout {self.folder}/tls.key -out {self.folder}/tls.pem")
        self.trust = self.admin_tls = ssl.create_default_context(cafile=self.folder / "tls.pem")

    def __exit__(self, *failure):
        self.stack.close()
        super().__exit__(*failure)

    def grow(self):
        self.fix_ports += free_ports(1)
        self.market_ports += free_ports(1)
        return super().grow()

    def arguments(self, node, **changes):
        ports = {CLIENT: self.client_ports, ADMIN: self.admin_ports, FIX: self.fix_ports, FIX_MARKET: self.market_ports}
        self.hosts.forward({own: (host, port) for port, all in ports.items() for host, own in enumerate(all)})
        front, peers = front_address(node), sorted({*range(self.founding), node})
        flags = {
            "--peers": ",".join(f"{peer + 1}={self.address(peer)}:{PEER}" for peer in peers),
            "--peer-listen": f"0.0.0.0:{PEER}", "--client-listen": f"{front}:{CLIENT}",
            "--admin-listen": f"{front}:{ADMIN}", "--fix-listen": f"{front}:{FIX}",
            "--fix-market-listen": f"{front}:{FIX_MARKET}", "--tls-ports": "fix",
            "--tls-certificate": self.folder / "tls.pem", "--tls-key": self.folder / "tls.key",
            "--admin-tls-certificate": self.folder / "tls.pem", "--admin-tls-key": self.folder / "tls.key",
            "--trusted-proxies": f"{front[:-1]}1/32", "--public-url": "https://castle.test"}
        if self.regions:
            priorities = dict(re.findall(r"\| `(\w)` \| (\d+) \|", guides.read("regions")))
            flags |= {"--zone": self.regions[node], "--priority": priorities[self.regions[node]]}
        return inside(node) + super().arguments(node, **{**flags, **changes})

    # Operators

    def shell(self, script, nodes=None):
        """Runs commands of exctl, and returns the exit code and all output."""
        urls = ",".join(f"https://{front_address(node)}:{ADMIN}" for node in nodes or range(self.count))
        done = subprocess.run(
            ["bash", "-ec", script], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, env={
                "PATH": f"{BUILD}:{os.environ['PATH']}", "CASTLE_ADMIN_URLS": urls,
                "CASTLE_CA": str(self.folder / "tls.pem"), "CASTLE_ADMIN_TOKEN_FILE": str(self.folder / "admin.token")})
        return done.returncode, done.stdout + done.stderr

    def is_ready(self, node):
        with contextlib.suppress(Unanswered):
            return exchange(self.admin_ports[node], "GET", "/health/ready", timeout=3)[0] == 200
        return False

    def term(self):
        return max(status["term"] for status in map(self.status, self.alive()) if status)

    def balancer(self, local=None):
        """Starts the guide's HAProxy for the region of the nodes `local`, or for one region. Returns its ports."""
        secure, plain, fix = free_ports(3)
        (self.folder / "castle.pem").write_bytes(
            (self.folder / "tls.pem").read_bytes() + (self.folder / "tls.key").read_bytes())

        def servers(found):
            return "".join(
                f"  server node{node + 1} {front_address(node)}:{found[1]}"
                f"{' backup' if local and node not in local else ''}\n" for node in range(COUNT))

        config = re.search(r"```haproxy\n(.*?)```", guides.read("regions"), re.S)[1]
        config = re.sub(r"(?:  server node\d 10\.\d\.0\.2:(\d+).*\n)+", servers, config)
        # The load goes to a port without TLS, because its generator shares two cores with the nodes.
        config = config.replace(
            "bind :443 ssl crt /etc/haproxy/castle.pem",
            f"bind :{secure} ssl crt {self.folder}/castle.pem\n  bind :{plain}").replace("bind :9000", f"bind :{fix}")
        path = self.folder / f"haproxy{plain}.cfg"
        path.write_text("global\n  nbthread 1\n  maxconn 4000\n" + config)
        with open(path.with_suffix(".log"), "wb") as log:
            process = launch(["haproxy", "-db", "-f", str(path)], stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)

        def has_settled():
            """Hosts without a node count as up until their first check."""
            with contextlib.suppress(Unanswered):
                return (path.with_suffix(".log").read_text().count(" is DOWN") >= 3 * (COUNT - len(self.alive()))
                        and exchange(secure, "GET", "/api/v3/ping", tls=self.trust)[0] == 200)
            return False

        until(30, lambda: f"HAProxy does not serve: {path.with_suffix('.log').read_text()}", has_settled)
        return types.SimpleNamespace(plain=plain, fix=fix)

    def fix_session(self, account, port):
        """Logs on to a FIX port of a node or a balancer."""
        key = Key(self, account)
        key.cluster = types.SimpleNamespace(fix_ports=[port], tls=self.trust)
        return Session(key).log_on()

    # Faults of a machine. They end with the test, or with `recover`.

    def disk_flag(self, node):
        return self.folder / f"node{node + 1}.hangs"

    def hang_disk(self, node):
        self.disk_flag(node).touch()

    def alternate(self, start, seconds, end, pause):
        """Starts a fault for some seconds, again and again."""
        over = threading.Event()

        def work():
            while not over.is_set():
                start()
                over.wait(seconds)
                end()
                over.wait(pause)

        self.faulty = types.SimpleNamespace(over=over, thread=threading.Thread(target=work, daemon=True))
        self.faulty.thread.start()
        self.stack.callback(self.recover)

    def starve(self, node):
        """Stops a node for most of each period, as a CPU quota does, but never for the leader timeout."""
        send = self.processes[node].send_signal
        self.alternate(lambda: send(signal.SIGSTOP), 0.13, lambda: send(signal.SIGCONT), 0.05)

    def recover(self):
        if faulty := vars(self).pop("faulty", None):
            faulty.over.set()
            faulty.thread.join()
        for node in range(self.count):
            self.disk_flag(node).unlink(missing_ok=True)
        self.hosts.heal()
