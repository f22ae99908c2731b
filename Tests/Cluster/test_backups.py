"""Backups leave the nodes' disks whole or not at all, whoever saves them, and give nothing away."""

import glob
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time

import pytest

from castle import BUILD, Cluster, extract, until
from object_store import ObjectStore
from test_exctl import DONE, FAILED, USAGE, exctl, ok
from test_history_repair import UNLIMITED, fill
from test_recover import offline, place
from test_repair import SMALL, segments
from version_9 import unpack, without_random_id


@pytest.fixture(scope="module")
def venue():
    """One node, and a customer who has orders."""
    with Cluster(nodes=1) as cluster:
        customer = cluster.customer("anna", USDT="1000.5", BTC=2)
        place(customer, 5)
        cluster.wait_level()
        yield cluster, customer


@pytest.fixture(scope="module")
def bucket():
    """The address of a place in an object store, which the environment leads to."""
    with ObjectStore() as store, pytest.MonkeyPatch.context() as patch:
        for name, value in store.variables().items():
            patch.setenv(name, value)
        yield store.client


def files(folder):
    return sorted(path for path in pathlib.Path(folder).rglob("*") if path.is_file())


def checked(address, code=DONE):
    found, out, err = offline("snapshot", "verify", address, "-o", "json")
    assert found == code, out + err
    report = json.loads(out)
    return *report["snapshots"], report["damages"]


def owed(report):
    return {total["asset"]: total["owed"] for total in report["totals"] if float(total["owed"])}


def test_every_form_of_a_backup_holds_the_same_and_is_checked_where_it_is(venue, bucket, tmp_path):
    cluster, _ = venue
    assert cluster.metrics(0)["castle_backup_time_seconds"] == 0
    for to in (tmp_path / "folder", tmp_path / "one.tar", "s3://venue/backups"):
        saved = ok(cluster, "snapshot", "save", "--to", str(to))
        status, = json.loads(offline("snapshot", "status", to, "-o", "json")[1])
        assert (status["index"], status["bytes"]) == (saved["index"], saved["bytes"])
        report, damages = checked(to)
        assert damages == [] and owed(report) == {"BTC": "2.00000000", "USDT": "1000.50000000"}
        assert float(next(total["held"] for total in report["totals"] if total["asset"] == "USDT")) > 0
    exchange = cluster.told(0)["exchangeId"]
    assert saved["directory"].startswith(f"s3://venue/backups/{exchange}/snapshot-{saved['index']:020}-")
    assert saved["directory"].endswith("-n1")
    assert time.time() - 600 < cluster.metrics(0)["castle_backup_time_seconds"] < time.time() + 1
    trail = exctl(cluster, "audit", "export")[1]
    assert trail.count('"snapshot.copy"') == 3

    for file in (*files(tmp_path / "folder"), tmp_path / "one.tar"):
        assert file.stat().st_mode & 0o777 == 0o600
    extract(tmp_path / "one.tar", tmp_path / "taken")
    assert checked(tmp_path / "taken")[1] == []


def test_a_backup_gives_no_secrets_away(venue, tmp_path):
    cluster, customer = venue
    ok(cluster, "snapshot", "save", "--to", str(tmp_path))
    secrets = [customer.secret, (cluster.folder / "admin.token").read_text().strip()]
    for file in files(tmp_path):
        bytes_ = file.read_bytes()
        for secret in secrets:
            text = secret if isinstance(secret, bytes) else secret.encode()
            assert text not in bytes_, file


def test_a_damaged_copy_names_the_file_and_a_begun_one_is_none(venue, bucket, tmp_path):
    cluster, _ = venue
    ok(cluster, "snapshot", "save", "--to", str(tmp_path / "folder"))
    saved = ok(cluster, "snapshot", "save", "--to", "s3://venue/spoilt")["directory"]
    table = max(files(tmp_path / "folder"), key=lambda file: file.stat().st_size)
    spoilt = bytearray(table.read_bytes())
    spoilt[len(spoilt) // 2] ^= 1
    table.write_bytes(spoilt)
    report, damages = checked(tmp_path / "folder", FAILED)
    assert str(table) in damages[0] and (report["whole"], report["totals"]) == (False, [])

    key = saved.removeprefix("s3://venue/")
    stored = bucket.list_objects_v2(Bucket="venue", Prefix=key)["Contents"]
    largest = max(stored, key=lambda one: one["Size"])
    body = bucket.get_object(Bucket="venue", Key=largest["Key"])["Body"].read()
    bucket.put_object(Bucket="venue", Key=largest["Key"], Body=body[:-1])
    _, damages = checked("s3://venue/spoilt", FAILED)
    assert f"s3://venue/{largest['Key']}" in damages[0]

    bucket.delete_object(Bucket="venue", Key=f"{key}/manifest")
    next(file for file in files(tmp_path / "folder") if file.name == "manifest").unlink()
    for place_ in (tmp_path / "folder", "s3://venue/spoilt"):
        code, _, err = offline("snapshot", "verify", place_)
        assert code == FAILED and "holds no snapshot" in err


def test_a_place_that_cannot_be_written_is_told_and_left_as_it_was(venue, bucket, tmp_path, monkeypatch):
    cluster, _ = venue
    (tmp_path / "file").write_text("mine")
    (tmp_path / "old.tar").write_text("mine")
    made = os.listdir(cluster.folder / "node1" / "snapshots")
    for to, words in (
            (tmp_path / "file" / "folder", "directory"), (tmp_path / "old.tar", "already exists"),
            ("s3://nobody/place", "NoSuchBucket"), ("ftp://venue/place", "not supported for backups"),
            ("s3://", "s3://BUCKET/FOLDER")):
        code, _, err = exctl(cluster, "snapshot", "save", "--to", str(to))
        assert code == FAILED and words in err, err
        assert len(err.strip().splitlines()) == 1
    # That is told before a node makes a snapshot.
    assert os.listdir(cluster.folder / "node1" / "snapshots") == made
    assert (tmp_path / "old.tar").read_text() == "mine"
    code, _, err = exctl(cluster, "backup", "once", "--to", str(tmp_path), "--every", "1d", "--keep", "47h")
    assert code == USAGE and "--keep 47h is too short for --every 1d" in err
    code, _, err = exctl(cluster, "backup", "journal", "journal", "--name", "a", "--to", str(tmp_path), "--keep", "6M")
    assert code == USAGE and "M could mean months or minutes" in err

    small = tmp_path / "small"
    small.mkdir()
    script = 'mount -t tmpfs -o size=16k none "$1" && shift && "$@"; code=$?; find "$0" -type f; exit $code'
    environment = {
        **os.environ, "CASTLE_ADMIN_URLS": f"http://127.0.0.1:{cluster.admin_ports[0]}",
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}
    done = subprocess.run(
        ["unshare", "-m", "sh", "-c", script, small, small, BUILD / "exctl", "snapshot", "save", "--to", small],
        env=environment, capture_output=True, text=True)
    assert done.returncode == FAILED and "No space left" in done.stderr, done.stderr
    assert done.stdout == ""

    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "another")
    code, _, err = exctl(cluster, "snapshot", "save", "--to", "s3://venue/place")
    assert code == FAILED and "status 403" in err, err


def test_of_several_runs_one_saves_and_what_is_old_goes(venue, tmp_path):
    cluster, customer = venue
    environment = {
        **os.environ, "CASTLE_ADMIN_URLS": f"http://127.0.0.1:{cluster.admin_ports[0]}",
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}

    def start(*verb):
        return subprocess.Popen(
            [BUILD / "exctl", "backup", *verb, "--to", tmp_path], env=environment, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True)

    def snapshots():
        # Unlike pathlib, it passes over a folder that is removed while it looks.
        return sorted(pathlib.Path(path).parent for path in glob.glob(f"{tmp_path}/**/manifest", recursive=True))

    runs = [start("once") for _ in range(3)]
    said = [run.communicate(timeout=120) for run in runs]
    assert [run.returncode for run in runs] == [DONE] * 3, said
    first, = snapshots()
    assert sum(out.startswith("saved ") for out, _ in said) == 1

    # As if it had been saved long ago: it stays while it is the newest, and goes with the next one.
    index, node = first.name.split("-")[1], first.name.split("-")[3]
    old = first.with_name(f"snapshot-{index}-20200101T000000Z-{node}")
    first.rename(old)
    older = old.with_name(old.name.replace("2020", "2019"))
    shutil.copytree(old, older)
    place(customer, 1)
    run = start("run", "--keep", "30d")
    try:
        until(60, "the old ones stay", lambda: len(snapshots()) == 1 and not old.exists() and not older.exists())
    finally:
        run.terminate()
        run.communicate(timeout=30)
    assert checked(snapshots()[0])[1] == []
    assert not list(tmp_path.rglob("turn-*"))


def test_clusters_with_the_same_genesis_share_a_destination(tmp_path):
    backup, statuses = tmp_path / "backup", []
    for amount in ("100", "1000000"):
        with Cluster(nodes=1) as cluster:
            cluster.customer("anna", USDT=amount)
            ok(cluster, "backup", "once", "--to", str(backup))
            statuses.append(cluster.told(0))
            assert cluster.kill(0, signal.SIGTERM) == 0
            cluster.serve(0)
            assert cluster.told(0)["exchangeId"] == statuses[-1]["exchangeId"]
    assert statuses[0]["genesisHash"] == statuses[1]["genesisHash"]
    assert owed(checked(backup / statuses[0]["exchangeId"])[0]) == {"USDT": "100.00000000"}
    assert owed(checked(backup / statuses[1]["exchangeId"])[0]) == {"USDT": "1000000.00000000"}
    restore = ("snapshot", "restore", backup, "--data-dir", tmp_path / "node", "--id", 9, "-o", "json")
    code, _, err = offline(*restore)
    assert code == FAILED and "choose one with --exchange" in err, err
    code, out, err = offline(*restore, "--exchange", statuses[0]["exchangeId"])
    assert code == DONE and json.loads(out)["sourceExchangeId"] == statuses[0]["exchangeId"], err


def test_a_running_backup_does_not_follow_a_cluster_that_replaces_its_own(tmp_path):
    backup, errors = tmp_path / "backup", tmp_path / "errors"
    with without_random_id("first") as cluster, errors.open("w") as output:
        cluster.customer("anna", USDT=100)
        run = subprocess.Popen(
            [BUILD / "exctl", "backup", "run", "--to", backup, "--log-every", "1s",
             "--admin-urls", f"http://127.0.0.1:{cluster.admin_ports[0]}",
             "--admin-token-file", cluster.folder / "admin.token"], stdout=output, stderr=output)
        try:
            until(30, "no snapshot is saved", lambda: cluster.metrics(0)["castle_archived_index"] > 0)
            ok(cluster, "deposit", "anna", "USDT", "1", "--id", "more")
            until(30, "no log is archived", lambda: list(backup.glob("*/log-*")))
            run.send_signal(signal.SIGSTOP)
            cluster.kill(0)
            shutil.rmtree(cluster.folder / "node1")
            unpack("second", cluster.folder / "node1")
            cluster.serve(0)
            cluster.customer("test")
            for number in range(20):
                ok(cluster, "deposit", "test", "USDT", "1000000", "--id", f"test{number}")
            before = files(backup)
            run.send_signal(signal.SIGCONT)
            until(40, errors.read_text, lambda: "its own destination" in errors.read_text())
            assert files(backup) == before
        finally:
            run.kill()
            run.wait()


def test_a_running_backup_follows_a_new_admin_token_and_a_restored_cluster(tmp_path):
    config = tmp_path / "castle.conf"
    config.touch()
    with Cluster(nodes=1, extra=["--config", str(config)]) as cluster:
        token = cluster.folder / "admin.token"
        run = subprocess.Popen(
            [BUILD / "exctl", "backup", "run", "--to", tmp_path / "backup", "--log-every", "1s",
             "--admin-urls", f"http://127.0.0.1:{cluster.admin_ports[0]}", "--admin-token-file", token])
        try:
            until(30, "no snapshot is saved", lambda: cluster.metrics(0)["castle_archived_index"] > 0)
            cluster.token = "the-token-after-the-rotation"
            token.write_text(cluster.token)
            cluster.processes[0].send_signal(signal.SIGHUP)
            cluster.wait_log(0, "settings reloaded: the admin token")
            cluster.customer("anna")
            committed = cluster.told(0)["commitIndex"]
            until(40, "the backup has stopped", lambda: cluster.metrics(0)["castle_archived_index"] >= committed)

            cluster.kill(0)
            shutil.rmtree(cluster.folder / "node1")
            code, _, err = offline(
                "snapshot", "restore", tmp_path / "backup", "--data-dir", cluster.folder / "node1", "--id", 1)
            assert code == DONE, err
            cluster.serve(0)
            restored = tmp_path / "backup" / cluster.told(0)["exchangeId"]
            until(60, "the restored exchange has no backup", lambda: list(restored.glob("snapshot-*/manifest")))
        finally:
            run.kill()
            run.wait()


def test_a_copy_of_a_cluster_is_not_mixed_with_the_original(tmp_path):
    backup, other = tmp_path / "backup", tmp_path / "other"
    with Cluster(nodes=1) as cluster:
        def deposit(amount, count):
            for number in range(count):
                ok(cluster, "deposit", "anna", "USDT", amount, "--id", f"d{number}")

        cluster.customer("anna")
        ok(cluster, "backup", "once", "--to", str(backup))
        assert cluster.kill(0, signal.SIGTERM) == 0
        shutil.copytree(cluster.folder / "node1", tmp_path / "copy")
        cluster.serve(0)
        deposit("1", 8)
        ok(cluster, "backup", "once", "--to", str(backup))
        assert cluster.kill(0, signal.SIGTERM) == 0
        shutil.rmtree(cluster.folder / "node1")
        shutil.move(tmp_path / "copy", cluster.folder / "node1")
        cluster.serve(0)
        deposit("1000000", 4)
        foreign = pathlib.Path(ok(cluster, "snapshot", "save", "--to", str(other))["directory"])
        code, _, err = exctl(cluster, "snapshot", "save", "--to", str(backup))
        assert code == FAILED and "its own destination" in err, err
    shutil.move(foreign, backup / foreign.parent.name)
    for command in (("verify", backup), ("restore", backup, "--data-dir", tmp_path / "node", "--id", 9)):
        code, out, err = offline("snapshot", *command)
        assert code == FAILED and "comes from another cluster than the archived log" in out + err, out + err


def test_a_backup_fails_while_a_dead_run_holds_the_lease_for_the_first_snapshot(venue, tmp_path):
    cluster, _ = venue
    lease = tmp_path / cluster.told(0)["exchangeId"] / "turn-0-1"
    lease.parent.mkdir()
    lease.write_text(str(int(time.time())))
    code, _, err = exctl(cluster, "backup", "once", "--to", str(tmp_path))
    assert code == FAILED and "cannot be restored until another run has saved" in err, err


def test_the_log_of_another_cluster_is_not_replayed(tmp_path):
    """Release 0.3 archived the log of one cluster after the snapshot of another."""
    own, foreign = tmp_path / "own", tmp_path / "foreign"
    for backup, name in ((own, "first"), (foreign, "second")):
        with without_random_id(name) as cluster:
            cluster.customer("anna")
            ok(cluster, "backup", "once", "--to", str(backup))
            ok(cluster, "deposit", "anna", "USDT", "1000000", "--id", "test")
            ok(cluster, "verify")
            cluster.wait_level()
            ok(cluster, "backup", "once", "--to", str(backup))
    for log in own.glob("*/log-*"):
        log.unlink()
    for log in foreign.glob("*/log-*"):
        shutil.copy(log, own / log.parent.name)
    for command in (("verify", own), ("restore", own, "--data-dir", tmp_path / "node", "--id", 9)):
        code, out, err = offline("snapshot", *command)
        assert code == FAILED and "comes from another cluster" in out + err, out + err


@pytest.mark.parametrize("limit", [4096, 1])
def test_a_node_keeps_the_unarchived_log_up_to_a_limit(tmp_path, limit):
    cluster = Cluster(nodes=1, extra=["--request-weight-per-minute", "10000000", "--unarchived-log-mib", str(limit)])
    with cluster.environment(lambda _: SMALL), cluster:
        assert cluster.metrics(0)["castle_restorable_time_seconds"] == 0
        start = time.time()
        index = ok(cluster, "backup", "once", "--to", str(tmp_path))["archivedIndex"]
        assert cluster.kill(0, signal.SIGTERM) == 0
        cluster.serve(0)
        metrics = cluster.metrics(0)
        assert metrics["castle_archived_index"] == index
        assert start - 1 < metrics["castle_restorable_time_seconds"] < time.time()
        first = segments(cluster, 0)[0]
        fill(cluster, 8000)
        if limit == 1:
            until(30, "the log exceeds its limit", lambda: not first.exists())
        code, out, err = exctl(cluster, "backup", "once", "--to", str(tmp_path))
        assert code == DONE and out.startswith("saved ") == ("no longer have the log" in err) == (limit == 1), out + err
        until(30, "the archived log is kept", lambda: not first.exists())
    assert offline("snapshot", "verify", tmp_path)[0] == (FAILED if limit == 1 else DONE)


@pytest.mark.parametrize("deposits", [0, 20])
def test_a_cluster_does_not_write_into_the_backup_of_another_with_the_same_id(tmp_path, deposits):
    """The other cluster's log is shorter than the backup, or longer."""
    with without_random_id("first") as cluster:
        customer = cluster.customer("anna", USDT=1000)
        place(customer, 5)
        ok(cluster, "backup", "once", "--to", str(tmp_path))
        place(customer, 1)
        ok(cluster, "backup", "once", "--to", str(tmp_path))
    before = files(tmp_path)
    with without_random_id("second") as staging:
        staging.customer("test")
        for number in range(deposits):
            ok(staging, "deposit", "test", "USDT", "1000000", "--id", f"test{number}")
        for command in (("backup", "once"), ("snapshot", "save")):
            code, out, err = exctl(staging, *command, "--to", str(tmp_path))
            assert (code, out) == (FAILED, "") and "give each cluster its own destination" in err, err
    assert files(tmp_path) == before


def test_verify_leaves_nothing_in_its_scratch_folder(venue, tmp_path):
    cluster, customer = venue
    backup, scratch = tmp_path / "backup", tmp_path / "scratch"
    scratch.mkdir()
    saved = ok(cluster, "backup", "once", "--to", str(backup))
    place(customer, 1)
    ok(cluster, "backup", "once", "--to", str(backup))
    code, out, err = offline("snapshot", "verify", backup, "--scratch", scratch, "-o", "json")
    assert code == DONE and json.loads(out)["restorable"][0]["index"] > saved["index"], err
    assert not list(scratch.iterdir())


def stop_while_files_exist(process, pattern):
    """Stops the process at a moment when files match the pattern. Returns False if it ends first."""
    while process.poll() is None:
        if glob.glob(pattern):
            os.kill(process.pid, signal.SIGSTOP)
            os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            if glob.glob(pattern):
                return True
            os.kill(process.pid, signal.SIGCONT)
    return False


@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupted_verify_leaves_nothing_in_its_scratch_folder(tmp_path, how):
    backup, scratch = tmp_path / "backup", tmp_path / "scratch"
    scratch.mkdir()
    with Cluster(nodes=1, extra=UNLIMITED) as cluster:
        ok(cluster, "backup", "once", "--to", str(backup))
        fill(cluster, 10_000)
        ok(cluster, "backup", "once", "--to", str(backup))
    interrupted = 0
    # A run that ends before this process is scheduled again cannot be interrupted.
    for _ in range(50):
        with subprocess.Popen([BUILD / "exctl", "snapshot", "verify", backup, "--scratch", scratch]) as run:
            is_stopped = stop_while_files_exist(run, f"{scratch}/*/*")
            run.send_signal(how)
            run.send_signal(signal.SIGCONT)
        assert run.returncode == (128 + how if is_stopped else 0) and not list(scratch.iterdir())
        interrupted += is_stopped
        if interrupted == 5:
            break
    assert interrupted == 5


def test_a_list_of_erased_users_adds_to_the_erasures_in_the_log(tmp_path):
    backup, listed = tmp_path / "backup", tmp_path / "erased"
    with Cluster(nodes=1) as cluster:
        for name in ("eve", "finn"):
            ok(cluster, "person", "invite", f"{name}@example.com", "--account", "new")
        index = ok(cluster, "backup", "once", "--to", str(backup))["index"]
        ok(cluster, "person", "close", "1")
        ok(cluster, "person", "erase", "1")
        ok(cluster, "backup", "once", "--to", str(backup))
    for text, erased in (("", [1]), ("2\n", [1, 2])):
        listed.write_text(text)
        code, out, err = offline(
            "snapshot", "restore", backup, "--data-dir", tmp_path / f"node{len(erased)}", "--id", 9,
            "--to-index", index, "--erased", listed, "-o", "json")
        assert code == DONE and sorted(json.loads(out)["erased"]) == erased, out + err
        assert ("lists no user" in err) == (text == ""), err
    # Account ids start above those of these users.
    listed.write_text("2\r4\r", encoding="utf-8-sig")
    arguments = ("snapshot", "restore", backup, "--data-dir", tmp_path / "node9", "--id", 9, "--erased", listed)
    code, _, err = offline(*arguments)
    assert code == FAILED and "no user has the number 4 (line 2)" in err, err
    listed.write_text("2\r", encoding="utf-8-sig")
    code, out, err = offline(*arguments)
    assert code == DONE and "Users erased again: 2." in out, out + err


def test_a_restore_warns_if_no_log_shows_the_later_erasures(venue, tmp_path):
    cluster, customer = venue
    backup = tmp_path / "backup"
    first = ok(cluster, "snapshot", "save", "--to", str(backup))
    place(customer, 1)
    ok(cluster, "snapshot", "save", "--to", str(backup))
    for number, source in enumerate([(backup, "--to-index", first["index"]), (first["directory"],)]):
        code, _, err = offline(
            "snapshot", "restore", *source, "--data-dir", tmp_path / f"node{number}", "--id", 9, "--erased", os.devnull,
            "-o", "json")
        assert code == DONE and "users who were erased later are present again" in err, err
