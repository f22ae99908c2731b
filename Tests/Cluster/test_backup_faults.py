"""A backup succeeds despite a damaged node, does not repeat costly failures, and shares its lease properly."""

import signal
import subprocess
import time
from pathlib import Path

import pytest

from castle import BUILD, Cluster, flip, until
from object_store import ObjectStore, forward, stand_in
from test_archive import backups, environment
from test_exctl import DONE, FAILED, exctl, ok
from test_history_repair import UNLIMITED, fill, history_file
from test_repair import follower
from test_s3_backups import error


@pytest.fixture(scope="module")
def cluster():
    with Cluster(extra=UNLIMITED) as running:
        fill(running)
        yield running


@pytest.fixture(scope="module")
def server():
    with ObjectStore() as running:
        yield running


@pytest.fixture
def store(server, monkeypatch):
    for name, value in server.variables().items():
        monkeypatch.setenv(name, value)
    return server


def snapshots(store, folder):
    return [key for key in store.keys("venue", f"{folder}/") if key.endswith("/manifest")]


def test_a_flipped_bit_on_a_follower_moves_the_backup_to_another_node_and_is_repaired(cluster, tmp_path):
    node = follower(cluster)
    urls = ",".join(f"http://127.0.0.1:{cluster.admin_ports[(node + step) % 3]}" for step in range(3))
    cluster.admin("POST", "/admin/v1/snapshots", {}, node=node)
    file = history_file(cluster, node)
    flip(file, file.stat().st_size * 9 // 10)
    code, _, err = exctl(cluster, "backup", "once", "--to", str(tmp_path), urls=urls)
    assert code == DONE, err
    assert exctl(cluster, "snapshot", "verify", str(tmp_path))[0] == DONE
    until(60, "no repair", lambda: cluster.metrics(node)["castle_store_repairs_total"] == 1)


def test_a_copy_that_is_damaged_on_its_way_is_repeated_from_another_node(cluster, tmp_path):
    node = follower(cluster)

    def damaging(request):
        status, body, headers = forward(request, cluster.admin_ports[node])
        return status, (body[:-1] + bytes([body[-1] ^ 1]) if "/files/" in request.path else body), headers

    with stand_in(damaging) as url:
        urls = ",".join([url, *(f"http://127.0.0.1:{cluster.admin_ports[(node + step) % 3]}" for step in (1, 2))])
        code, _, err = exctl(cluster, "backup", "once", "--to", str(tmp_path), urls=urls)
    assert code == DONE and "trying another node" in err and "does not match the manifest" in err, err
    folder, = tmp_path.glob("*/snapshot-*/manifest")
    assert not folder.parent.name.endswith(f"-n{node + 1}")


def test_a_follower_supplies_snapshots_again_after_one_failed_copy(cluster, tmp_path):
    node, damaged = follower(cluster), []

    def damaging_once(request):
        status, body, headers = forward(request, cluster.admin_ports[node])
        if "/files/" in request.path and not damaged:
            damaged.append(request.path)
            body = body[:-1] + bytes([body[-1] ^ 1])
        return status, body, headers

    with stand_in(damaging_once) as url:
        urls = f"{url},http://127.0.0.1:{cluster.admin_ports[cluster.leader()]}"
        with backups(cluster, tmp_path, "--every", "1s", "--admin-urls", urls):
            until(90, "only the leader is asked", lambda: list(tmp_path.glob(f"*/snapshot-*-n{node + 1}/manifest")))
    assert damaged


def test_a_snapshot_that_keeps_failing_is_retried_with_backoff(cluster, store, monkeypatch):
    attempts = []

    def without_manifests(request):
        if request.command != "PUT" or not request.path.endswith("/manifest"):
            return store.forward(request)
        attempts.append(time.monotonic())
        return error(500, "InternalError")

    with stand_in(without_manifests) as url:
        monkeypatch.setenv("AWS_ENDPOINT_URL", url)
        monkeypatch.setenv("AWS_MAX_ATTEMPTS", "1")
        with backups(cluster, "s3://venue/failing"):
            until(120, "the snapshot is not retried", lambda: len(attempts) == 3)
    assert attempts[1] - attempts[0] > 9 and attempts[2] - attempts[1] > 19


def test_the_lease_is_renewed_during_a_copy_and_released_on_sigterm(cluster, store):
    def leases():
        return [key for key in store.keys("venue", "slow/") if "/turn-0-" in key]

    def slow_files(request):
        if request.command == "PUT" and "/snapshot-" in request.path:
            time.sleep(2.5)
        return store.forward(request)

    with stand_in(slow_files) as url:
        run = subprocess.Popen(
            [BUILD / "exctl", "backup", "run", "--to", "s3://venue/slow"], stdin=subprocess.DEVNULL,
            env={**environment(cluster), "AWS_ENDPOINT_URL": url, "EXCTL_DRILL_CHECK_SECONDS": "1"})
        try:
            first = until(60, "no lease is taken", leases)
            until(30, "the lease is not renewed", lambda: not snapshots(store, "slow") and leases() not in ([], first))
        finally:
            run.terminate()
        assert run.wait(timeout=30) == -signal.SIGTERM
    assert [key for key in store.keys("venue", "slow/") if "/log-" not in key] == []
    assert ok(cluster, "backup", "once", "--to", "s3://venue/slow")["directory"]


def test_a_store_that_rejects_conditional_writes_ends_the_run_with_the_requirements(cluster, store, monkeypatch):
    def unsupported(request):
        return error(501, "NotImplemented") if "If-None-Match" in request.headers else store.forward(request)

    with stand_in(unsupported) as url:
        monkeypatch.setenv("AWS_ENDPOINT_URL", url)
        code, _, err = exctl(cluster, "backup", "run", "--to", "s3://venue/unsupported", seconds=30)
    assert code == FAILED and "If-None-Match" in err and "object-store.md" in err, err


def test_a_store_that_ignores_conditional_writes_gets_a_warning_and_a_backup(cluster, store, monkeypatch):
    def ignoring(request):
        response = store.forward(request)
        return (200, b"", {"ETag": '"0"'}) if response[0] == 412 else response

    with stand_in(ignoring) as url:
        monkeypatch.setenv("AWS_ENDPOINT_URL", url)
        code, _, err = exctl(cluster, "backup", "once", "--to", "s3://venue/ignoring")
    assert code == DONE and "ignores If-None-Match" in err, err
    assert len(snapshots(store, "ignoring")) == 1
    assert not [key for key in store.keys("venue", "ignoring/") if "/turn-" in key]


def test_a_snapshot_from_before_the_archived_log_is_no_damage(cluster, tmp_path):
    ok(cluster, "backup", "once", "--to", str(tmp_path))
    for number in range(2):
        cluster.customer(f"later{number}")
        cluster.wait_shown()
        ok(cluster, "backup", "once", "--to", str(tmp_path))
    ok(cluster, "snapshot", "save", "--to", str(tmp_path))
    min(tmp_path.glob("*/log-*")).unlink()
    code, _, err = exctl(cluster, "backup", "once", "--to", str(tmp_path))
    assert code == DONE and "damaged" not in err, err


def test_a_restore_names_a_damaged_snapshot_and_a_remedy_that_loses_nothing(cluster, tmp_path):
    backup = tmp_path / "backup"
    ok(cluster, "backup", "once", "--to", str(backup))
    cluster.customer("between")
    cluster.wait_shown()
    newer = Path(ok(cluster, "snapshot", "save", "--to", str(backup))["directory"])
    cluster.customer("after")
    cluster.wait_shown()
    index = ok(cluster, "backup", "once", "--to", str(backup))["archivedIndex"]
    file = max(newer.glob("*.seg"))
    flip(file, 10)
    restore = ["snapshot", "restore", str(backup), "--id", "9", "--data-dir"]
    code, _, err = exctl(cluster, *restore, str(tmp_path / "first"))
    expected = f"{file.name}: is damaged (checksum): move the folder {newer.parent.name}/{newer.name} away"
    assert code == FAILED and expected in err, err
    newer.rename(tmp_path / "away")
    assert ok(cluster, *restore, str(tmp_path / "second"))["index"] == index


def test_a_lost_file_of_the_newest_snapshot_is_reported_and_a_new_one_saved(cluster, store, monkeypatch):
    monkeypatch.setenv("EXCTL_DRILL_CHECK_SECONDS", "1")
    with backups(cluster, "s3://venue/lost", "--every", "1d"):
        first, = until(60, "no snapshot is saved", lambda: snapshots(store, "lost"))
        due = until(30, "no report", lambda: (
            (seconds := cluster.metrics(0)["castle_backup_due_time_seconds"]) > time.time() + 86_000 and seconds))
        assert due < time.time() + 86_401 and cluster.metrics(0)["castle_backup_damaged"] == 0
        lost = first.replace("manifest", "CURRENT")
        store.client.delete_object(Bucket="venue", Key=lost)
        until(60, "no second snapshot is saved", lambda: len(snapshots(store, "lost")) == 2)
        until(30, "no metric", lambda: cluster.metrics(0)["castle_backup_damaged"] == 1)
        assert f"{lost.removeprefix('lost/')} is missing" in exctl(cluster, "health")[1]
