"""Machines that boot Debian 12 with systemd (systemd-nspawn), at a switch that leads nowhere.

scripts/deploy-check.sh makes their system, and a host with a network, mounts and processes of its own: all of those end
with the tests. Control groups and loop devices belong to the whole computer, and are given back here.
"""

import contextlib
import os
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from secrets import token_hex

from castle import until

# Where the machines reach the tests. It lies in the module's network, and in none of its subnets.
HOST = "10.71.255.1"
# Nothing of the caller's environment, such as keys and proxies, gets into a machine.
CLEAN = ("env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive")


def run(*words: str | Path) -> str:
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode == 0, f"{words}: {done.stderr}"
    return done.stdout.strip()


def take_address() -> None:
    assert {name for _, name in socket.if_nameindex()} == {"lo"}, "run this by scripts/deploy-check.sh"
    run("ip", "address", "replace", f"{HOST}/32", "dev", "lo")


def own_groups() -> list[Path]:
    """The control groups of this process, in the hierarchies that systemd keeps its units in."""
    top = Path("/sys/fs/cgroup")
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    places = (("", top), ("", top / "unified"), ("name=systemd", top / "systemd"))
    return [place / paths[name].lstrip("/") for name, place in places if (place / "cgroup.procs").exists()]


class Machine:
    """One machine. Its disk is a layer of its own over the common system; `options` go to systemd-nspawn."""

    def __init__(self, folder: Path, address: str, options: tuple[str, ...]) -> None:
        self.name, self.address, self.options = f"castle-{token_hex(4)}", address, options
        self.folder = folder / self.name
        self.disk = self.folder / "disk"
        self.groups = [group / self.name for group in own_groups()]
        self.process: subprocess.Popen[bytes] | None = None
        for part in ("disk", "layer", "scratch"):
            (self.folder / part).mkdir(parents=True)
        layers = f"lowerdir={os.environ['CASTLE_SYSTEM']},upperdir={self.folder}/layer,workdir={self.folder}/scratch"
        run("mount", "-t", "overlay", "overlay", "-o", layers, self.disk)
        self.write("/etc/machine-id", token_hex(16) + "\n")
        # A successor at the same address is found at once if its card has the same number, too.
        card = "02:00:" + socket.inet_aton(address).hex(":")
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", self.name, "master", "switch", "type", "veth",
            "peer", "name", "eth0", "address", card, "netns", self.name)
        run("ip", "-n", self.name, "address", "add", f"{address}/16", "dev", "eth0")
        run("ip", "-n", self.name, "link", "set", "eth0", "up")
        run("ip", "-n", self.name, "link", "set", "lo", "up")

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        file = self.disk / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def start(self) -> None:
        # Each systemd takes the group that it finds itself in for its own.
        enter = "".join(f"mkdir '{group}' && echo 0 >'{group}/cgroup.procs' && " for group in self.groups)
        run("ip", "link", "set", self.name, "up")
        with open(self.folder / "console", "ab") as console:
            self.process = subprocess.Popen(
                [*CLEAN, "sh", "-c", enter + 'exec "$@"', "sh", "systemd-nspawn", "--boot", "--register=no",
                 "--keep-unit", "--resolv-conf=off", "--link-journal=no", f"--machine={self.name}",
                 f"--directory={self.disk}", f"--network-namespace-path=/run/netns/{self.name}", *self.options],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console)
        until(120, self.console, self.systemd)
        self.wait("systemctl is-system-running | grep -E 'running|degraded'")

    def stop(self) -> None:
        """Shuts down in good order, or else pulls the plug."""
        if self.process is None:
            return
        self.process.terminate()
        try:
            self.process.wait(timeout=60)
        except subprocess.TimeoutExpired:
            self.process.terminate()
            self.process.wait()
        self.process = None
        run("ip", "link", "set", self.name, "down")
        for group in self.groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)

    def console(self) -> str:
        return (self.folder / "console").read_text(errors="replace")[-3000:]

    def systemd(self) -> str:
        """The number of its first process, once that has become systemd."""
        assert self.process and self.process.poll() is None, self.console()
        found = subprocess.run(["pgrep", "-P", str(self.process.pid), "-x", "systemd"], capture_output=True, text=True)
        return found.stdout.strip()

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        """Runs commands in a login shell of root."""
        return subprocess.run(
            [*CLEAN, "nsenter", "--all", "--target", self.systemd(), "bash", "-lec", script],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)

    def journal(self) -> str:
        return self.attempt("journalctl --no-pager --no-hostname --lines 40").stdout

    def shell(self, script: str) -> str:
        """What commands print; they have to succeed."""
        done = self.attempt(script)
        assert done.returncode == 0, f"{script}\n{done.stdout[-2000:]}{done.stderr[-2000:]}\n{self.journal()}"
        return done.stdout.strip()

    def wait(self, script: str) -> None:
        """Until commands succeed."""
        until(120, lambda: f"{script}\n{self.journal()}",
              lambda: self.attempt(f"({script}) || {{ sleep 0.5; false; }}").returncode == 0)


class Site:
    """Makes machines and volumes, and sees to it that they end."""

    def __init__(self, folder: Path, ends: contextlib.ExitStack) -> None:
        self.folder, self.ends = folder, ends

    def machine(self, address: str, *options: str) -> Machine:
        """A new one, which is still off."""
        made = Machine(self.folder, address, options)
        self.ends.callback(run, "rm", "-r", made.folder / "layer")
        self.ends.callback(run, "umount", made.disk)
        self.ends.callback(made.stop)
        return made

    def volume(self) -> str:
        """The device of a new disk. Like an encrypted EBS volume, it starts with random data."""
        file = self.folder / "volume"
        file.write_bytes(os.urandom(128 << 20))
        run("truncate", "--size", "10G", file)
        device = run("losetup", "--find", "--show", file)
        # A device that is detached while it is open goes with its last user, also if the tests are killed.
        self.ends.enter_context(open(device, "rb"))
        run("losetup", "--detach", device)
        file.unlink()
        return device


@contextlib.contextmanager
def new_site(folder: Path) -> Iterator[Site]:
    take_address()
    run("ip", "link", "add", "switch", "address", "02:00:00:00:00:01", "up", "type", "bridge")
    run("ip", "route", "add", "10.71.0.0/16", "dev", "switch", "src", HOST)
    with contextlib.ExitStack() as ends:
        yield Site(folder, ends)
