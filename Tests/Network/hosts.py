"""Test hosts in network namespaces, and the faults of the network between them.

This process's namespace is the router. Host N, counted from 0, has a link to its peers, on which the faults act, and a
link to clients and operators. The router drops packets, so that a sender gets no error.
"""

import contextlib
import itertools
import json
import pathlib
import re
import resource
import socket
import subprocess
import sys

from name_server import NameServer

COUNT = 5
NAME_SERVER = "10.99.0.1"
FOLDER = pathlib.Path(__file__).parent


def run(command, text=None):
    done = subprocess.run(command.split(), input=text, capture_output=True, text=True)
    assert done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


def peer_address(host):
    return f"10.88.{host + 1}.2"


def front_address(host):
    """The addresses of the guide's HAProxy configuration."""
    return f"10.{host + 1}.0.2"


def inside(host):
    """The prefix of a command that runs on a host."""
    return ["nsenter", f"--net=/run/netns/host{host}"]


class Hosts(contextlib.ExitStack):
    def __enter__(self):
        super().__enter__()
        assert [name for _, name in socket.if_nameindex()] == ["lo"] and not run("ip route show table all"), (
            "these tests change routes and firewall rules, so they need an empty namespace: run make test-network")
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        run("mount -t tmpfs none /run")
        pathlib.Path("/run/resolv.conf").write_text(f"nameserver {NAME_SERVER}\n")
        run("mount --bind /run/resolv.conf /etc/resolv.conf")
        run("sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.all.route_localnet=1 "
            "net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0")
        run("ip -batch -", f"link set lo up\naddress add {NAME_SERVER}/32 dev lo\n"
            "tuntap add delay mode tun\nlink set delay txqueuelen 10000 up\nroute add default dev delay table 100\n")
        run(f"gcc -O1 -shared -fPIC {FOLDER / 'hung_disk.c'} -o /run/hung_disk.so")
        for host in range(COUNT):
            self.create(host)
        self.names = self.enter_context(NameServer(NAME_SERVER, peer_address))
        self.delay_line = self.enter_context(
            subprocess.Popen([sys.executable, "-B", FOLDER / "delay_line.py"], stdin=subprocess.PIPE, bufsize=0))
        self.narrowed = set()
        self.heal()
        return self

    @staticmethod
    def create(host):
        outer, inner = f"netns add host{host}\n", "link set lo up\n"
        for link, address, routed in (
                ("peer", peer_address(host), "10.88.0.0/16"), ("front", front_address(host), "10.0.0.0/8")):
            router = address[:-1] + "1"
            outer += (f"link add {link}{host} type veth peer name {link} netns host{host}\n"
                      f"address add {router}/24 dev {link}{host}\nlink set dev {link}{host} up\n")
            inner += f"address add {address}/24 dev {link}\nlink set dev {link} up\nroute add {routed} via {router}\n"
        run("ip -batch -", outer)
        run(f"ip -n host{host} -batch -", inner)
        # Otherwise the router would see, and drop, many packets as one.
        run(" ".join(inside(host)) + " ethtool -K peer tso off gso off")

    @staticmethod
    def table(name, *chains):
        run("nft -f -", f"table ip {name}\ndelete table ip {name}\ntable ip {name} {{\n" + "".join(
            f"chain chain{number} {{\n{chain}\n}}\n" for number, chain in enumerate(chains)) + "}\n")

    def forward(self, ports):
        """Makes ports of loopback lead to hosts, as {port: (host, port)}, so that the usual test clients work."""
        self.table("ports", "type nat hook output priority 0\n" + "".join(
            f"ip daddr 127.0.0.1 tcp dport {port} dnat to {front_address(host)}:{to}\n"
            for port, (host, to) in ports.items()),
            'type nat hook postrouting priority 100\nip saddr 127.0.0.1 oifname "front*" masquerade')

    def drop(self, hosts, match="", sent=True, received=True):
        """Drops the packets between these hosts and their peers that an nftables expression matches."""
        own = "{" + ",".join(map(peer_address, hosts)) + "}"
        ways = [f"ip saddr {own} ip daddr != {own}"] * sent + [f"ip daddr {own} ip saddr != {own}"] * received
        self.table("faults", "type filter hook forward priority 0\n" + "".join(
            f'iifname "peer*" {way} {match} counter drop\n' for way in ways))

    def dropped(self):
        return sum(map(int, re.findall(r"packets (\d+)", run("nft list table ip faults"))))

    def narrow(self, host, kbit):
        """Limits the bandwidth between a host and its peers, in both directions."""
        self.narrowed.add(host)
        for command in self.queues(host):
            run(command.format("replace") + f" tbf rate {kbit}kbit burst {max(3000, 2 * kbit)} latency 50ms")

    @staticmethod
    def queues(host):
        return [f"tc qdisc {{}} dev peer{host} root", f"tc -n host{host} qdisc {{}} dev peer root"]

    @staticmethod
    def received(host):
        """The bytes that a host has received from its peers."""
        return json.loads(run(f"ip -s -j link show dev peer{host}"))[0]["stats64"]["tx"]["bytes"]

    def separate(self, round_trips):
        """Sets all round trips, as {(hosts, hosts): milliseconds}."""
        ways = [(a, b, ms) for (left, right), ms in round_trips.items() for pair in itertools.product(left, right)
                for a, b in (pair, pair[::-1])]
        delays = [(peer_address(a), peer_address(b), ms / 2000) for a, b, ms in ways]
        self.delay_line.stdin.write(json.dumps(delays).encode() + b"\n")
        run("ip -batch -", "rule del pref 100\n" * len(run("ip rule show pref 100").splitlines()) + "".join(
            f"rule add pref 100 iif peer{a} to {peer_address(b)} table 100\n" for a, b, _ in ways))

    def heal(self):
        """Ends all faults but the round trips."""
        self.table("faults")
        self.names.faults.clear()
        while self.narrowed:
            for command in self.queues(self.narrowed.pop()):
                run(command.format("del"))
