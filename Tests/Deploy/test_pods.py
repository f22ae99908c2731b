"""The pods' scripts with real nodes, on hosts that are network namespaces. Only root can create those.

Not here: everything that needs the Kubernetes API (Tests/Kubernetes).
"""

import json
import os
import re
import secrets
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import guides
from castle import BUILD, until
from manifests import manifests, one

USER = 65532


def run(*words: str) -> None:
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode == 0, f"{' '.join(words)}: {done.stderr}"


class Pod:
    """A host of its own, with the folders that the manifests mount, and the user and the rights that they give."""

    def __init__(self, switch: str, folder: Path, place: int, token: str, secret: str) -> None:
        self.name, self.host, self.folder = f"castle-{place}", f"{switch}-{place}", folder
        self.address = f"10.9.0.{place + 1}"
        # The fourth is none of the three, and comes and goes.
        self.role = self.name if place < 3 else "reader"
        self.process: subprocess.Popen[bytes] | None = None
        container, = one(manifests("base"), "StatefulSet")["spec"]["template"]["spec"]["containers"]
        self.variables = [f"{entry['name']}={entry['value']}" for entry in container["env"] if "value" in entry]
        run("ip", "netns", "add", self.host)
        run("ip", "-n", switch, "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.host)
        run("ip", "-n", switch, "link", "set", self.name, "master", "switch", "up")
        run("ip", "-n", self.host, "addr", "add", f"{self.address}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            run("ip", "-n", self.host, "link", "set", device, "up")
        for part in ("etc/castle", "etc/castle-secrets", "etc/castle-admin-tls", "var/castle", "shm"):
            (folder / part).mkdir(parents=True)
        names = [f"10.9.0.{n + 1} castle-{n}.castle-nodes" for n in range(3)]
        (folder / "etc" / "hosts").write_text("\n".join(["127.0.0.1 localhost", *names, ""]))
        for file in ("nsswitch.conf", "ld.so.cache"):
            shutil.copy(Path("/etc") / file, folder / "etc")
        for name, text in one(manifests("base"), "ConfigMap")["data"].items():
            (folder / "etc" / "castle" / name).write_text(text)
            (folder / "etc" / "castle" / name).chmod(0o555)
        genesis = subprocess.run([BUILD / "exctl", "genesis"], capture_output=True, text=True, check=True).stdout
        for name, text in (
                ("secrets/admin.token", token), ("secrets/cluster.secret", secret), ("secrets/genesis.json", genesis),
                ("admin-tls/ca.crt", (folder.parent / "tls.crt").read_text()),
                ("admin-tls/tls.key", (folder.parent / "tls.key").read_text())):
            file = folder / "etc" / f"castle-{name}"
            file.write_text(text)
            # As Kubernetes shows a Secret to a pod with an fsGroup.
            os.chown(file, 0, USER)
            file.chmod(0o440)
        for part in ("var/castle", "shm"):
            os.chown(folder / part, USER, USER)

    def command(self, *words: str) -> list[str]:
        mounts = [f"mount --bind '{self.folder}/{part}' {to}" for part, to in
                  (("var", "/var/lib"), ("shm", "/dev/shm"), ("etc", "/etc"))]
        variables = [f"PATH={BUILD}:/usr/bin:/bin", f"POD={self.role}", f"ADDRESS={self.address}",
                     *self.variables]
        user = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "--no-new-privs"]
        script = " && ".join([*mounts, 'exec "$@"'])
        return ["ip", "netns", "exec", self.host, "sh", "-c", script, "sh", *user, "env", *variables, *words]

    def start(self, *words: str) -> None:
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(self.command(*words or ["/etc/castle/start.py"]), stdout=log, stderr=log)

    def stop(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            assert self.process.wait(timeout=30) == 0, (self.folder / "log").read_text()[-2000:]
        self.process = None

    def attempt(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(*words), capture_output=True, text=True)

    def output(self, *words: str) -> str:
        done = self.attempt(*words)
        assert done.returncode == 0, done.stderr + self.log()
        return done.stdout

    def log(self) -> str:
        return (self.folder / "log").read_text()[-3000:]

    def lose_volume(self) -> None:
        self.stop()
        volume = self.folder / "var" / "castle"
        shutil.rmtree(volume)
        volume.mkdir()
        os.chown(volume, USER, USER)
        (self.folder / "log").unlink()


@pytest.fixture
def pods(tmp_path: Path) -> Iterator[list[Pod]]:
    if os.geteuid() != 0:
        pytest.skip("only root can make hosts of their own")
    switch = f"castle{os.getpid()}"
    # Unprivileged users have to reach what is mounted. No right is taken away, as one of these is /tmp.
    for folder in (tmp_path, *tmp_path.parents[:3]):
        folder.chmod(folder.stat().st_mode | 0o055)
    run("ip", "netns", "add", switch)
    made: list[Pod] = []
    try:
        run("ip", "-n", switch, "link", "add", "switch", "type", "bridge")
        run("ip", "-n", switch, "link", "set", "switch", "up")
        command = re.search(r"openssl req .*\n.*", guides.read("kubernetes#Kustomize"))[0]
        subprocess.run(command, shell=True, cwd=tmp_path, check=True, capture_output=True)
        token, secret = secrets.token_hex(16), secrets.token_hex(32)
        for place in range(4):
            made.append(Pod(switch, tmp_path / str(place), place, token, secret))
        yield made
    finally:
        for pod in made:
            if pod.process:
                pod.process.kill()
                pod.process.wait()
        for host in (*(f"{switch}-{place}" for place in range(4)), switch):
            subprocess.run(["ip", "netns", "delete", host], capture_output=True)


def voters(pod: Pod) -> list[int]:
    members = json.loads(pod.output("exctl", "member", "list", "-o", "json"))
    return [member["id"] for member in members if member["standing"] == "voter"]


def test_pods_found_an_exchange_once_and_keep_their_identities(pods: list[Pod]) -> None:
    *pods, reader = pods
    for pod in pods:
        # The init container's permission to found an exchange.
        pod.output("touch", "/var/lib/castle/founder")
        pod.start()
    until(60, pods[0].log, lambda: pods[0].attempt("exctl", "health", "--wait", "1").returncode == 0)
    pods[0].output("exctl", "account", "create", "anna")
    until(30, "a pod may still found an exchange",
          lambda: not any((pod.folder / "var" / "castle" / "founder").exists() for pod in pods))

    for expected in (5, 8):
        pods[1].lose_volume()
        pods[1].start()
        until(60, pods[1].log, lambda: f"starts as the new node {expected}" in pods[1].log())
        assert expected not in voters(pods[0])
        pods[0].output("/etc/castle/join.py")
        assert voters(pods[1]) == [1, 3, expected]
    for pod in pods:
        pod.stop()
    for pod in (*pods, reader):
        pod.start()
    pods[2].output("/etc/castle/join.py")
    assert voters(pods[1]) == [1, 3, 8] and "anna" in pods[1].output("exctl", "account", "list")
    until(30, reader.log, lambda: f"{reader.address}:9081" in pods[0].output("exctl", "member", "list"))

    token = secrets.token_hex(16)
    for pod in pods:
        (pod.folder / "etc" / "castle-secrets" / "admin.token").write_text(token, encoding="utf-16")
    until(30, pods[0].log, lambda: pods[0].attempt("exctl", "health", "--wait", "1").returncode == 0)
    pods[2].output("/etc/castle/join.py")

    # The first pod takes a new id while the others still run, and must give it up when they are lost too.
    reader.stop()
    pods[0].lose_volume()
    pods[0].start()
    until(30, pods[0].log, lambda: "starts as the new node 10" in pods[0].log())
    for pod in pods[1:]:
        pod.lose_volume()
    assert pods[0].process.wait(timeout=60) == 0 and "abandoning node 10" in pods[0].log()
    for pod in pods:
        pod.start()
    for pod in pods:
        until(30, pod.log, lambda: "refusing to start" in pod.log())
        assert "Restore a backup" in pod.attempt("exctl", "status").stderr
        # The kubelet's probes use no TLS.
        assert "Restore a backup" in pod.output("curl", "-s", "http://127.0.0.1:7081/health/live")
        assert pod.output("ls", "/var/lib/castle") == ""

    # With a stale address, one empty pod responds twice. The third volume could still have data.
    hosts = pods[0].folder / "etc" / "hosts"
    hosts.write_text(hosts.read_text().replace(pods[2].address, pods[1].address))
    output = pods[0].attempt("timeout", "3", "/etc/castle/restore.py", "s3://absent/castle").stderr
    assert "castle-2 has not reported an empty volume (its address still leads to the pod castle-1)" in output


def test_a_connector_pauses_and_starts_without_the_voters_variables(pods: list[Pod]) -> None:
    pod = pods[0]
    pod.output("touch", "/var/lib/castle/pause")
    pod.start("env", "-u", "POD", "-u", "CASTLE_ADMIN_URLS", "/etc/castle/start.py", "connector", "ltc")
    until(30, pod.log, lambda: "paused for maintenance" in pod.log())
    assert "connector-ltc.conf" not in pod.log()
    pod.output("rm", "/var/lib/castle/pause")
    # The manifests have no connector, so excustody starts and finds no settings.
    assert pod.process.wait(timeout=30) != 0 and "/etc/castle/connector-ltc.conf" in pod.log(), pod.log()
