"""The files that root creates in a service's directory belong to the service."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile

import pytest

from castle import BUILD, Cluster, free_ports, until
from object_store import stand_in
from test_exctl import exctl, ok
from test_recover import FUNDS, begin_anew, offline, place

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can act for another user")

USER = 64123
AS_SERVICE = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "--pdeathsig", "KILL"]


class Service(Cluster):
    """One node whose folder belongs to USER. It runs as that user, unless `prefix` is changed."""

    def __init__(self, folder):
        super().__init__(nodes=1, folder=folder)
        subprocess.run(["chown", "-R", f"{USER}:{USER}", folder], check=True)
        self.prefix = AS_SERVICE
        self.build = lambda _: folder.parent

    def arguments(self, node, **changes):
        return self.prefix + super().arguments(node, **changes)

    def stop(self):
        assert self.kill(0, signal.SIGTERM) == 0


@pytest.fixture(scope="module")
def public():
    """A folder with exnode that USER can reach, unlike root's home."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        shutil.copy(BUILD / "exnode", folder)
        os.chmod(f"{folder}/exnode", 0o755)
        yield pathlib.Path(folder)


@pytest.fixture
def service(public):
    with Service(pathlib.Path(tempfile.mkdtemp(dir=public))) as cluster:
        yield cluster


def foreign(folder):
    """The files below a folder that do not belong to the service. The test itself writes the node's output."""
    return [str(path) for path in folder.rglob("*") if path.lstat().st_uid != USER and path.name != "node1.log"]


@pytest.mark.parametrize("volume_owner", [USER, 0])
def test_the_service_goes_on_after_root_has_run_the_node(service, volume_owner):
    customer = service.customer("anna", **FUNDS)
    orders = place(customer, 3)
    service.stop()
    data = service.folder / "node1"
    os.chown(data, volume_owner, USER)
    data.chmod(0o770)
    service.prefix = []
    # The node restarts itself, and builds a new store.
    (data / "CURRENT").write_bytes(b"damaged")
    service.serve(0, **{"--access-log": service.folder / "access.log"})
    orders += place(customer, 3)
    service.admin("POST", "/admin/v1/snapshots", {})
    service.stop()
    assert set(foreign(service.folder)) <= {str(data)}
    service.prefix = AS_SERVICE
    service.serve(0)
    assert [order["orderId"] for order in customer.orders("BTCUSDT")] == orders
    assert service.log(0).count("replay the whole log") == 1


@pytest.mark.parametrize("name", ["state/CURRENT", "state/*.sst", "state", "log/*.segment", "lives", "identity", "."])
def test_a_file_that_belongs_to_root_is_named_with_the_command_that_helps(service, name):
    customer = service.customer("anna", **FUNDS)
    orders = place(customer, 3)
    service.stop()
    data = service.folder / "node1"
    file = data if name == "." else min(data.glob(name))
    os.chown(file, 0, 0)
    file.chmod(0o700)
    service.start(0)
    until(60, "the node hangs", lambda: not service.alive() or service.status(0))
    line = service.log(0).splitlines()[-1]
    assert service.processes[0].poll() == 1 and str(file) in line and "belongs to root" in line, line
    subprocess.run(re.search("`(chown .*)`", line)[1].split(), check=True)
    service.serve(0)
    assert [order["orderId"] for order in customer.orders("BTCUSDT")] == orders
    assert "replay the whole log" not in service.log(0)


def test_root_restores_its_own_backup_and_recovers_for_the_service(service, tmp_path):
    customer = service.customer("anna", **FUNDS)
    ok(service, "backup", "once", "--to", str(tmp_path / "backups"))
    orders = place(customer, 3)
    ok(service, "backup", "once", "--to", str(tmp_path / "backups"))
    # Without a later snapshot, the restore replays the log into the store.
    for snapshot in sorted(tmp_path.glob("backups/*/snapshot-*"))[1:]:
        shutil.rmtree(snapshot)
    assert {path.stat().st_uid for path in tmp_path.rglob("*")} == {0}
    service.stop()
    data = service.folder / "node1"
    shutil.rmtree(data)
    code, out, err = offline("snapshot", "restore", tmp_path / "backups", "--data-dir", data, "--id", 1)
    assert code == 0 and "chown" not in out, err
    assert foreign(service.folder) == []
    service.serve(0)
    service.stop()
    (data / "lock").unlink()
    assert offline("log", "verify", data)[0] == 0
    code, _, err = begin_anew(service, "--despite-quorum")
    assert code == 0, err
    assert foreign(service.folder) == []
    service.serve(0)
    assert [order["orderId"] for order in customer.orders("BTCUSDT")] == orders

    code, out, err = offline("snapshot", "restore", tmp_path / "backups", "--data-dir", tmp_path / "new", "--id", 1)
    assert code == 0 and f"chown -R USER {tmp_path / 'new'}" in out, out + err


def test_the_results_of_exctl_belong_to_the_service(service):
    place(service.customer("anna", **FUNDS), 1)
    folder = service.folder
    (folder / "webhook.secret").write_text("whsec_" + "A" * 44)
    os.chown(folder / "webhook.secret", USER, USER)
    ok(service, "backup", "once", "--to", str(folder / "new" / "backups"))
    ok(service, "snapshot", "save", "--to", str(folder / "snapshot.tar"))
    ok(service, "reserves", "build", "--file", str(folder / "reserves.proof"))
    with stand_in(lambda _: (200, b"")) as url:
        for arguments in [
            ["events", "export", "--to", folder / "events.jsonl"],
            ["events", "export", "--to", url, "--position-file", folder / "position",
             "--secret-file", folder / "webhook.secret"],
        ]:
            code, _, err = exctl(service, *map(str, arguments))
            assert code == 0, err
    made = {"new", "snapshot.tar", "reserves.proof", "events.jsonl", "position"}
    assert made <= {path.name for path in folder.iterdir()}
    assert foreign(folder) == []


def test_the_files_of_a_connector_belong_to_the_service(tmp_path):
    state = tmp_path / "state"
    state.mkdir()
    os.chown(state, USER, USER)
    # Nothing listens there, so each command fails after it has made its files.
    nowhere = f"http://127.0.0.1:{free_ports(1)[0]}"
    for name, text in {"token": "t" * 32, "cookie": "user:password", "btc.conf": f"""
            asset = BTC
            network = BTC
            chain = regtest
            admin-urls = {nowhere}
            admin-token-file = token
            rpc-url = {nowhere}
            rpc-cookie-file = cookie
            journal = state/btc.journal
            """}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o600)
    for arguments, made in [
        (["reconcile", "--config", tmp_path / "btc.conf"], "btc.journal"),
        (["evacuate", "--config", tmp_path / "btc.conf"], "btc.journal.stopped"),
    ]:
        done = subprocess.run([BUILD / "excustody", *arguments], capture_output=True, text=True, timeout=60)
        assert (state / made).exists(), done.stderr
    assert foreign(state) == []


@pytest.mark.parametrize("name", ["file", "link", "folder/file", "folder/inner/file"])
def test_a_name_that_a_user_took_in_a_shared_directory_does_not_get_the_results(service, tmp_path, name):
    shared, home = tmp_path / "shared", tmp_path / "home"
    (shared / "folder" / "inner").mkdir(parents=True)
    home.mkdir()
    for file in (shared / "file", home / "file"):
        file.touch()
    (shared / "link").symlink_to(home / "file")
    for path in [*shared.rglob("*"), home, home / "file"]:
        os.lchown(path, USER, USER)
    shared.chmod(0o1777)
    ok(service, "reserves", "build", "--file", str(shared / name))
    written = (shared / name).stat()
    assert written.st_size > 0 and written.st_uid == 0


@pytest.mark.parametrize("folder_owner", [USER, 0])
@pytest.mark.parametrize(("name", "owner"), [("castle-custody", USER), ("syslog", 0)])
def test_only_a_user_of_the_package_gets_a_secret(service, tmp_path, folder_owner, name, owner):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode:
        pytest.skip("needs a mount namespace, for a user database of its own")
    (tmp_path / "passwd").write_text(f"{name}:x:{USER}:{USER}::/:/bin/false\n")
    (tmp_path / "group").write_text(f"{name}:x:{USER}:\n")
    os.chown(tmp_path, folder_owner, USER)
    script = 'mount --bind passwd /etc/passwd && mount --bind group /etc/group && "$@"'
    admin = ["--admin-urls", f"http://127.0.0.1:{service.admin_ports[0]}",
             "--admin-token-file", service.folder / "admin.token"]
    for command in [
        [BUILD / "excustody", "mnemonic", "generate", "eth.words"],
        [BUILD / "exctl", "connector", "setup", "BTC", "BTC", "--service", "btc-1", "--token-file", "token", *admin,
         "deposits=off", "withdrawals=off"],
        [BUILD / "exctl", "reserves", "build", "--file", "proof", *admin],
    ]:
        subprocess.run(["unshare", "--mount", "sh", "-c", script, "sh", *command], cwd=tmp_path, check=True)
    owners = [(tmp_path / file).stat().st_uid for file in ("eth.words", "token", "proof")]
    # Any owner of the directory gets a file that is no secret, but only a group of the package does.
    assert owners == [owner, owner, folder_owner or owner]


def test_root_without_the_privilege_to_act_for_the_service_is_refused(service):
    service.stop()
    service.prefix = ["setpriv", "--bounding-set=-setuid"]
    service.start(0)
    until(60, "the node hangs", lambda: not service.alive() or service.status(0))
    assert service.processes[0].poll() == 1 and f"run this as {USER}" in service.log(0)
    assert foreign(service.folder) == []
