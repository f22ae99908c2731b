"""The Terraform module as far as a plan goes, and its machines' scripts beside a real node and a pretended AWS."""

import contextlib
import json
import os
import random
import re
import shutil
import signal
import ssl
import subprocess
import time
from pathlib import Path

import pytest

from castle import BUILD, ROOT, Cluster, until
from pretended import Account, account, copy, terraform

FOLDER = ROOT / "deploy" / "aws"
SCRIPTS = sorted((FOLDER / "cluster" / "node").glob("*.sh"))


def test_files_are_formatted() -> None:
    terraform(FOLDER, "fmt", "-check", "-recursive", "-diff")


@pytest.mark.parametrize("root", ["secrets", "."])
def test_what_users_apply_is_valid(root: str, tmp_path: Path) -> None:
    folder = copy(tmp_path) / root
    terraform(folder, "init", "-backend=false")
    terraform(folder, "validate")


def test_plans_say_what_they_should(tmp_path: Path) -> None:
    folder = copy(tmp_path) / "cluster"
    terraform(folder, "init", "-backend=false")
    assert re.search(r"Success! \d+ passed, 0 failed", terraform(folder, "test"))


def test_the_root_module_passes_every_variable() -> None:
    names = re.findall(r'^variable "(\w+)"', (FOLDER / "cluster" / "variables.tf").read_text(), re.M)
    assert names and names == re.findall(r"^  (\w+) += var\.\1$", (FOLDER / "main.tf").read_text(), re.M)[1:]


def test_nodes_can_read_only_their_own_parameters() -> None:
    text = "".join(file.read_text() for file in (FOLDER / "cluster").glob("*.tf"))
    assert "iam::aws:policy" not in text, "a managed policy grants more than this module can check"
    grants = [line for line in text.splitlines() if re.search(r'"ssm:(GetParam|\*)', line)]
    assert grants and all('Resource = "${local.parameters}/' in line for line in grants)


def test_the_balancer_closes_idle_connections_before_the_node_does() -> None:
    balancer = int(re.search(r"idle_timeout += (\d+)", (FOLDER / "cluster" / "page.tf").read_text())[1])
    sources = "".join(file.read_text() for file in (ROOT / "Sources" / "Node").rglob("*.swift"))
    node = int(re.search(r"idleMicroseconds: Int64 = ([\d_]+)", sources)[1]) / 1e6
    assert balancer <= node - 10


def format_if_new(device: Path) -> subprocess.CompletedProcess[str]:
    function = re.search(r"^format_if_new\(\).*?^}$", (FOLDER / "cluster/node/boot.sh").read_text(), re.M | re.S)[0]
    return subprocess.run(
        ["bash", "-euo", "pipefail", "-c", f'{function}\nformat_if_new "$0"', device], capture_output=True, text=True)


def superblock(device: Path) -> bytes:
    with open(device, "rb") as file:
        return file.read(4096)[1024:2048]


def new_volume(folder: Path, content: bytes) -> Path:
    device = folder / "volume"
    device.write_bytes(content)
    os.truncate(device, 1 << 30)
    return device


@pytest.mark.parametrize("content", ["zeros", "random"])
def test_a_new_volume_is_formatted_once(content: str, tmp_path: Path) -> None:
    device = new_volume(tmp_path, random.Random(1).randbytes(132 << 20) if content == "random" else b"")
    assert format_if_new(device).returncode == 0
    first = superblock(device)
    assert first[56:58] == b"\x53\xef", "no ext4 magic number"
    assert format_if_new(device).returncode == 0
    assert superblock(device) == first


def test_a_volume_with_a_corrupt_superblock_is_not_formatted(tmp_path: Path) -> None:
    device = new_volume(tmp_path, b"")
    assert format_if_new(device).returncode == 0
    with open(device, "r+b") as file:
        file.write(bytes(4096))
    done = format_if_new(device)
    assert done.returncode != 0 and "e2fsck" in done.stdout
    assert superblock(device) == bytes(1024)


def test_a_volume_with_other_contents_is_not_formatted(tmp_path: Path) -> None:
    device = new_volume(tmp_path, b"")
    subprocess.run(["mkswap", device], check=True, capture_output=True)
    before = superblock(device)
    done = format_if_new(device)
    assert done.returncode != 0 and "TYPE=swap" in done.stdout
    assert superblock(device) == before


def test_each_alarm_is_a_heading_of_the_manual() -> None:
    manual = (ROOT / "docs" / "operating" / "alerts.md").read_text()
    text = (FOLDER / "cluster" / "alarms.tf").read_text()
    names = set(re.findall(r"\bCastle[A-Z]\w+", text))
    assert len(names) == 10 and all(f"\n## {name}\n" in manual for name in names)


def test_shellcheck_finds_nothing_in_the_scripts() -> None:
    for file in (*SCRIPTS, FOLDER / "upgrade.sh"):
        done = subprocess.run(
            ["shellcheck", "--shell", "bash", "--exclude", "SC1091", file], capture_output=True, text=True)
        assert done.returncode == 0, done.stdout


# Stand in for the two programs that upgrade.sh calls: nodes 1 to 3 behind a balancer, node 1 leads, and the node that
# BROKEN names is not ready after its upgrade. What happens to machines goes to the file `log`.
TERRAFORM = """#!/bin/sh
echo '{"instances": {"1": "i-1", "2": "i-2", "3": "i-3"}, "upgrade": {"region": "us-east-1", "files": "files",
  "package": "castle_0.0.0_amd64.deb", "sha256": "0", "target_groups": ["group"]}}'
"""
AWS = """#!/bin/sh
case "$2" in
  register-targets | deregister-targets) echo "${2%-targets} ${6#Id=}" >>log ;;
  send-command) case "$*" in *apt-get*) echo "install $4" >>log && echo "$4" ;;
    *'node drain'*) echo "drain $4" >>log && echo other ;;
    *) echo other ;; esac ;;
  get-command-invocation)
    status=Success
    [ "$4" != "$BROKEN" ] || status=Failed
    echo "{\\"Status\\": \\"$status\\", \\"StandardOutputContent\\": \\"{\\\\\\"id\\\\\\": 1}\\"}" ;;
esac
"""


@pytest.mark.parametrize("broken", ["", "i-3"])
def test_an_upgrade_takes_the_leader_last_and_ends_at_a_node_that_is_not_ready(broken: str, tmp_path: Path) -> None:
    shutil.copy(FOLDER / "upgrade.sh", tmp_path)
    for name, text in (("terraform", TERRAFORM), ("aws", AWS)):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    env = {**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}", "BROKEN": broken}
    done = subprocess.run([tmp_path / "upgrade.sh"], env=env, capture_output=True, text=True)
    steps = ("drain", "deregister", "install", "register")
    wanted = [f"{step} i-{node}" for node in (2, 3, 1) for step in steps]
    if broken:
        wanted = wanted[:wanted.index(f"register {broken}")]
    assert (tmp_path / "log").read_text().splitlines() == wanted, done.stderr
    assert (done.returncode == 0) == (not broken)


def script_command(name: str, etc: Path) -> list[str]:
    """One of the machines' scripts, with a folder in the place of /etc."""
    script = f"mount --bind '{etc}' /etc && exec bash '{FOLDER}/cluster/node/{name}'"
    return ["unshare", "--mount", "sh", "-c", script]


def run_script(name: str, etc: Path, env: dict[str, str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(script_command(name, etc), env=env, capture_output=True, text=True)


class Machine:
    """This machine with another /etc, in which the scripts find what boot.sh leaves there."""

    def __init__(self, aws: Account, folder: Path, cluster: Cluster) -> None:
        self.aws, self.etc = aws, folder / "etc"
        (self.etc / "castle").mkdir(parents=True)
        (self.etc / "ssl").mkdir()
        for name in ("hosts", "ld.so.cache", "passwd", "group", "ssl/openssl.cnf"):
            shutil.copy(Path("/etc") / name, self.etc / name)
        shutil.copytree("/etc/alternatives", self.etc / "alternatives", symlinks=True)
        shutil.copy(cluster.folder / "admin.token", self.etc / "castle")
        settings = {
            "NAME": "castle", "ID": "1", "ADDRESS": "127.0.0.1", "BACKUPS": "s3://backups",
            "AWS_DEFAULT_REGION": aws.env["AWS_DEFAULT_REGION"], "CASTLE_CA": "/etc/castle/issuer.pem",
            "CASTLE_ADMIN_URLS": f"https://127.0.0.1:{cluster.admin_ports[0]},https://127.0.0.1:1",
            "CASTLE_ADMIN_TOKEN_FILE": "/etc/castle/admin.token"}
        (self.etc / "castle" / "node.env").write_text("".join(f"{k}={v}\n" for k, v in settings.items()))

    def run(self, name: str, programs: Path = BUILD) -> str:
        done = run_script(name, self.etc, {**self.aws.env, "PATH": f"{programs}:{self.aws.env['PATH']}"})
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    @contextlib.contextmanager
    def running(self, name: str):
        """Runs a script that does not end, and yields its output."""
        env = {**self.aws.env, "PATH": f"{BUILD}:{self.aws.env['PATH']}"}
        with subprocess.Popen(script_command(name, self.etc), env=env, stdout=subprocess.PIPE, text=True,
                              start_new_session=True) as process:
            try:
                yield process.stdout
            finally:
                os.killpg(process.pid, signal.SIGTERM)


# Rejects the first write of a parameter, as AWS does when another node writes it at the same time.
CONTENDED = """#!/bin/sh
if [ "$2" = put-parameter ] && mkdir {1} 2>/dev/null; then echo "An error occurred (TooManyUpdates)" >&2 && exit 254; fi
exec {0} "$@"
"""


def test_a_machine_gets_its_certificate_tells_how_it_is_and_saves_backups(tmp_path: Path) -> None:
    cluster = Cluster(nodes=1)
    with account() as aws:
        machine = Machine(aws, tmp_path, cluster)
        own = machine.etc / "castle"
        (tmp_path / "aws").write_text(CONTENDED.format(shutil.which("aws"), tmp_path / "failed"))
        (tmp_path / "aws").chmod(0o755)
        machine.run("certificate.sh", programs=tmp_path)
        assert (tmp_path / "failed").exists()
        (own / "backup.env").write_text("EVERY=7d\nKEEP=37d\n")
        issuer, first = (own / "issuer.pem").read_text(), (own / "tls.pem").read_text()
        machine.run("certificate.sh")
        assert (own / "issuer.pem").read_text() == issuer and (own / "tls.pem").read_text() != first
        assert (own / "castle.env").read_text().split() == [
            "EXNODE_ADMIN_TLS_CERTIFICATE=/etc/castle/tls.pem", "EXNODE_ADMIN_TLS_KEY=/etc/castle/tls.key"]
        cluster.extra += ["--tls-certificate", str(own / "tls.pem"), "--tls-key", str(own / "tls.key")]
        cluster.tls = ssl.create_default_context(cafile=own / "issuer.pem")

        aws.aws("s3api", "create-bucket", "--bucket", "backups", "--object-lock-enabled-for-bucket")
        lock = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 30}}}
        aws.aws("s3api", "put-object-lock-configuration", "--bucket", "backups", "--object-lock-configuration",
                json.dumps(lock))
        with cluster:
            anna = cluster.customer("anna", USDT=5)
            anna.order("BTCUSDT", "BUY", quantity="0.001", price="5000")
            # The members tell each other how fast they are every five seconds.
            until(30, "there are no figures", lambda: cluster.admin("GET", "/admin/v1/figures")["figures"])
            with machine.running("backup.sh") as output:
                backup = output.readline().strip()
                cluster.customer("ben")
                index = cluster.told(0)["commitIndex"]
                until(60, "the log is not archived", lambda: cluster.metrics(0)["castle_archived_index"] >= index)
            machine.run("report.sh")
        names = aws.aws("cloudwatch", "list-metrics", "--namespace", "Castle", "--query", "Metrics[].MetricName")
        assert set(names.split()) == {
            "Leader", "FreeBytes", "Trouble", "CommitSeconds", "SyncSeconds", "Backups", "RestorableAge",
            "SnapshotOverdue", "BackupDamaged"}
        overdue = aws.aws(
            "cloudwatch", "get-metric-statistics", "--namespace", "Castle", "--metric-name", "SnapshotOverdue",
            "--dimensions", "Name=Exchange,Value=castle", "--start-time", str(int(time.time()) - 600),
            "--end-time", str(int(time.time()) + 600), "--period", "1200", "--statistics", "Minimum",
            "--query", "Datapoints[0].Minimum")
        assert 0 <= float(overdue) + 7 * 86_400 < 600
        aws.aws("s3", "cp", "--recursive", backup, str(tmp_path / "backup"))
        done = subprocess.run(
            [BUILD / "exctl", "snapshot", "verify", tmp_path / "backup"], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
