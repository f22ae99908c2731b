"""A pretended AWS (moto) for the module and the scripts of the machines.

Everything here runs on a host that has loopback only (scripts/deploy-check.sh makes it), so that no setting, however
wrong, reaches a real account.
"""

import contextlib
import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from castle import ROOT, free_ports, until

REGION = "us-east-1"
# Without the first setting a certificate takes a minute.
MOTO = {"MOTO_ACM_VALIDATION_WAIT": "1", "AWS_EC2_METADATA_DISABLED": "true"}


class Account:
    """An account of nobody. `env` leads the tools of AWS to it."""

    def __init__(self, address: str, port: int) -> None:
        self.url = f"http://{address}:{port}"
        self.env = {
            **os.environ, "AWS_ENDPOINT_URL": self.url, "AWS_DEFAULT_REGION": REGION, "AWS_ACCESS_KEY_ID": "nobody",
            "AWS_SECRET_ACCESS_KEY": "nothing", "AWS_EC2_METADATA_DISABLED": "true"}

    def aws(self, *words: str) -> str:
        done = subprocess.run(["aws", *words, "--output", "text"], env=self.env, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()


@contextlib.contextmanager
def account(address: str = "127.0.0.1") -> Iterator[Account]:
    assert {name for _, name in socket.if_nameindex()} == {"lo"}, "run this by scripts/deploy-check.sh"
    port, = free_ports(1)
    server = subprocess.Popen(
        [sys.executable, "-m", "moto.server", "-H", address, "-p", str(port)], env={**os.environ, **MOTO},
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def listens() -> bool:
        with contextlib.suppress(OSError):
            socket.create_connection((address, port), timeout=1).close()
            return True
        return False

    try:
        until(60, "the pretended AWS does not start", listens)
        yield Account(address, port)
    finally:
        server.kill()
        server.wait()


def copy(folder: Path) -> Path:
    """The module in a folder of its own, with an empty package for each processor."""
    made = Path(shutil.copytree(ROOT / "deploy" / "aws", folder / "aws"))
    for place in (made, made / "cluster"):
        for processor in ("amd64", "arm64"):
            (place / f"castle_0.0.0_{processor}.deb").touch()
    return made


def terraform(folder: Path, verb: str, *words: str, env: dict[str, str] | None = None) -> str:
    done = subprocess.run(
        ["terraform", *verb.split(), "-no-color", *words], cwd=folder, env=env, capture_output=True, text=True,
        timeout=1200)
    assert done.returncode == 0, done.stdout[-6000:] + done.stderr[-3000:]
    return done.stdout
