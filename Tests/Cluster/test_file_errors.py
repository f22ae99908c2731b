"""Only proven damage discards data. After any other error, a program stops, and names the file and the cause."""

import errno
import fcntl
import os
import pathlib
import shutil
import signal
import struct
import subprocess

import pytest

from castle import BUILD, Cluster, until
from test_exctl import DONE, FAILED, exctl
from test_recover import FUNDS, place
from test_tls import crc32c


@pytest.fixture(scope="module")
def failing(tmp_path_factory):
    """Returns the environment in which a call fails."""
    library = tmp_path_factory.mktemp("failing") / "failing_files.so"
    source = pathlib.Path(__file__).with_name("failing_files.c")
    subprocess.run(["gcc", "-O1", "-shared", "-fPIC", source, "-o", library], check=True)
    return lambda call, code, pattern, count=-1, skip=0: {
        "LD_PRELOAD": str(library), "FAILING_FILES": f"{call} {code} {skip} {count} {pattern}"}


@pytest.fixture(scope="module")
def traded():
    """A stopped node that has traded. Its log is complete, so it would rebuild a store that it took for damaged."""
    with Cluster(nodes=1) as cluster:
        customer = cluster.customer("anna", **FUNDS)
        cluster.customer("ben", **FUNDS).order("BTCUSDT", "SELL", quantity="0.002", price="20000.00")
        orders = place(customer, 10)
        assert cluster.kill(0, signal.SIGTERM) == 0
        shutil.copytree(cluster.folder / "node1", cluster.folder / "intact")
        yield cluster, customer, orders


@pytest.fixture
def node(traded):
    """That node with a fresh copy of its directory, which must still hold all orders at the end."""
    cluster, customer, orders = traded
    data = cluster.folder / "node1"
    shutil.rmtree(data)
    shutil.copytree(cluster.folder / "intact", data)
    (cluster.folder / "node1.log").write_text("")
    try:
        yield cluster, data, lambda: [order["orderId"] for order in customer.orders("BTCUSDT")] == orders
    finally:
        cluster.variables = lambda _: {}
        if cluster.alive():
            cluster.kill(0)
        cluster.processes[0] = None


def refusal(cluster, variables=None):
    """Starts the node, and returns its only line."""
    with cluster.environment(lambda _: variables or {}):
        cluster.start(0)
    process = cluster.processes[0]
    until(60, "the node neither ends nor answers", lambda: process.poll() is not None or cluster.status(0))
    assert process.poll() == 1, cluster.log(0)
    lines = [line for line in cluster.log(0).splitlines() if "use ext4 or XFS" not in line]
    assert len(lines) == 1 and "restore" not in lines[0] and "damaged" not in lines[0], lines
    return lines[0]


def check_intact(cluster, data, has_orders):
    cluster.serve(0)
    assert has_orders()
    assert [path.name for path in data.glob("state*")] == ["state"] and not list(data.rglob("*.damaged"))
    assert "damaged" not in cluster.log(0) and "boot history" not in cluster.log(0), cluster.log(0)


@pytest.mark.parametrize(("call", "code", "pattern", "remedy"), [
    ("open", errno.EACCES, "state/CURRENT", "let its owner"),
    ("open", errno.EMFILE, "state/*.sst", "ulimit -n"),
    ("open", errno.ENFILE, "state/*.seg", "fs.file-max"),
    ("open", errno.EROFS, "state/LOCK", "mount the volume"),
    ("open", errno.EIO, "state/*.sst", "check the device"),
    ("open", errno.EUCLEAN, "state/*.sst", "check the file system"),
    ("open", errno.EBADMSG, "state/*.sst", "replace the node"),
    ("read", errno.ENOMEM, "state/*.sst", "memory limit"),
    ("read", errno.ESTALE, "state/*.seg", ""),
    ("read", errno.ENOMEM, "log/*.segment", "memory limit"),
    ("read", errno.ENOMEM, "lives", "memory limit"),
])
def test_a_system_error_stops_the_start_and_discards_nothing(node, failing, call, code, pattern, remedy):
    cluster, data, _ = node
    line = refusal(cluster, failing(call, code, f"*/node1/{pattern}"))
    assert any(line.startswith(f"exnode: {file}: ") for file in data.glob(pattern)), line
    assert os.strerror(code) in line and remedy in line, line
    check_intact(*node)


@pytest.mark.parametrize("pattern", ["*.sst", "*.seg"])
def test_no_read_of_the_start_takes_a_system_error_for_damage(node, failing, pattern):
    cluster = node[0]
    for skip in range(100):
        with cluster.environment(lambda _, skip=skip: failing("read", errno.ENOMEM, f"*/{pattern}", skip=skip)):
            cluster.start(0)
        until(60, "the node hangs", lambda: not cluster.alive() or "serves clients" in cluster.log(0))
        if "serves clients" in cluster.log(0):
            break
    cluster.kill(0)
    assert skip > 0 and "serves clients" in cluster.log(0)
    check_intact(*node)


def test_a_read_error_that_does_not_repeat_is_no_damage(node, failing):
    cluster = node[0]
    for pattern in ["*.seg", "*.segment", "lives", "*.sst"]:
        with cluster.environment(lambda _, pattern=pattern: failing("read", errno.EIO, f"*/{pattern}", count=1)):
            cluster.start(0)
        process = cluster.processes[0]
        until(60, "the node hangs", lambda process=process: process.poll() is not None or cluster.status(0))
        cluster.kill(0)
    check_intact(*node)


def test_a_block_that_the_device_cannot_read_is_damage(node, failing):
    cluster, _, has_orders = node
    with cluster.environment(lambda _: failing("read", errno.EIO, "*/state/*.sst")):
        cluster.serve(0)
    assert "replay the whole log" in cluster.log(0) and has_orders()


@pytest.mark.parametrize("fault", ["delete", "truncate", "overwrite"])
@pytest.mark.parametrize("pattern", ["CURRENT", "MANIFEST-*", "*.sst", "*.seg"])
def test_a_store_with_a_lost_or_spoilt_file_is_rebuilt(node, pattern, fault):
    cluster, data, has_orders = node
    for file in (data / "state").glob(pattern):
        half = file.read_bytes()[:file.stat().st_size // 2]
        if fault == "delete":
            file.unlink()
        else:
            file.write_bytes(half if fault == "truncate" else half.ljust(file.stat().st_size, b"\x7f"))
    cluster.serve(0)
    assert has_orders()


def test_a_running_node_reports_a_system_error_and_keeps_its_store(node, failing):
    cluster = node[0]
    # The start opens this file a few times, and each later check once.
    variables = {**failing("open", errno.EMFILE, "*/node1/identity", skip=10), "EXNODE_DRILL_CHECK_MS": "100"}
    with cluster.environment(lambda _: variables):
        cluster.start(0)
    cluster.wait_log(0, "Too many open files", seconds=60)
    code, out, err = exctl(cluster, "health")
    assert code == FAILED and "ulimit -n" in out + err and "damaged" not in out + err, out + err
    cluster.kill(0)
    check_intact(*node)


def test_a_node_is_unhealthy_for_as_long_as_it_cannot_read_its_log(node, failing):
    cluster = node[0]

    def scrubs(skip, count):
        """Returns whether the failing reads begin after those of the start."""
        (cluster.folder / "node1.log").write_text("")
        with cluster.environment(lambda _: failing("read", errno.ESTALE, "*/log/*.segment", count, skip)):
            cluster.start(0)
        until(60, "the node hangs", lambda: not cluster.alive() or "the log cannot be read" in cluster.log(0))
        return cluster.alive()

    skip = next(skip for skip in range(100) if scrubs(skip, -1))
    cluster.wait_log(0, "serves clients", seconds=60)
    # A pass over this log takes two steps, and its end must not clear the finding.
    scrubbed = "castle_scrubbed_bytes_total"
    for _ in range(3):
        before = cluster.metrics(0)[scrubbed]
        until(30, "the scrubber stops", lambda before=before: cluster.metrics(0)[scrubbed] > before)
        code, out, err = exctl(cluster, "health")
        assert code == FAILED and "the log cannot be read" in out + err, out + err
    assert cluster.log(0).count("the log cannot be read") == 1
    cluster.kill(0)
    check_intact(*node)
    cluster.kill(0)
    # The log has grown, so the start may read more.
    assert any(scrubs(later, 4) for later in range(skip, 100))
    until(60, "the finding outlasts the error", lambda: exctl(cluster, "health")[0] == DONE)


def test_a_store_that_another_process_has_locked_is_kept(node):
    cluster, data, _ = node
    with open(data / "state" / "LOCK", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        assert "stop the other process" in refusal(cluster)
    check_intact(*node)


def test_a_suspect_store_that_cannot_be_verified_is_kept(node, failing):
    cluster, data, _ = node
    (data / "state" / "damaged").write_text("Corruption: block checksum mismatch")
    assert "Too many open files" in refusal(cluster, failing("open", errno.EMFILE, "*/state/*.sst"))
    check_intact(*node)


def sealed(body):
    return body + struct.pack(">I", crc32c(body))


def newer_block(old):
    """The first block's header gets a higher version, and the checksum for it."""
    end = next(end for end in range(16, 200) if sealed(old[:end]) == old[:end + 4])
    return sealed(old[:4] + b"\x00\x63" + old[6:end]) + old[end + 4:]


@pytest.mark.parametrize(("pattern", "change"), [
    ("CURRENT", lambda _: sealed(b"CASTLEPT\x00\x63 more")),
    ("lives", lambda _: sealed(b"\x00\x63" + b"more" * 9).ljust(8192, b"\0") * 2),
    ("log/*1.segment", newer_block),
], ids=["pointer", "lives", "log"])
def test_a_file_of_a_newer_release_is_kept(node, pattern, change):
    cluster, data, _ = node
    file = next(data.glob(pattern), data / pattern)
    newer = change(file.read_bytes() if file.exists() else b"")
    file.write_bytes(newer)
    assert f"{file}: this file has the format of a newer release" in refusal(cluster)
    assert file.read_bytes() == newer


def exctl_with(variables, *arguments):
    done = subprocess.run(
        [BUILD / "exctl", *arguments], env={**os.environ, **variables}, stdin=subprocess.DEVNULL, capture_output=True,
        text=True, timeout=120)
    assert done.returncode == 1, done.stdout
    return done.stderr


def test_a_recovery_does_not_give_up_a_store_that_it_may_not_read(node, failing):
    denied = failing("open", errno.EACCES, "*/state/*.sst")
    error = exctl_with(denied, "recover", "force-new-cluster", "--data-dir", node[1], "--confirm", "no")
    assert "Permission denied" in error and "restore" not in error, error


def test_a_restore_does_not_advise_an_earlier_point_for_a_file_that_it_may_not_read(node, failing, tmp_path):
    cluster = node[0]
    cluster.serve(0)
    backups = tmp_path / "backups"
    for name in ("carl", "dora"):
        cluster.customer(name)
        subprocess.run(
            [BUILD / "exctl", "backup", "once", "--to", backups, "--admin-token-file", cluster.folder / "admin.token",
             "--admin-urls", f"http://127.0.0.1:{cluster.admin_ports[0]}"], check=True, capture_output=True)
    # Without a later snapshot, the restore needs the log.
    for snapshot in sorted(backups.glob("*/snapshot-*"))[1:]:
        shutil.rmtree(snapshot)
    denied = failing("open", errno.EACCES, f"{backups}/*/log*")
    error = exctl_with(denied, "snapshot", "restore", backups, "--data-dir", tmp_path / "new", "--id", "2")
    assert "Permission denied" in error and "--to-index" not in error, error
