"""The committed log outside of the nodes: a restored exchange stands exactly where the lost one stood."""

import contextlib
import gzip
import itertools
import json
import os
import random
import shutil
import signal
import subprocess
import time
import zlib

import pytest

from castle import BUILD, Cluster, Unanswered, exchange, flip, until
from test_exctl import DONE, FAILED, USAGE, ok
from test_recover import FUNDS, offline

SEED = random.randrange(1 << 32)
POINTS = 4


def environment(cluster):
    return {
        **os.environ,
        "CASTLE_ADMIN_URLS": ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports),
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}


@contextlib.contextmanager
def backups(cluster, place, *options):
    """`exctl backup run`, as a unit of the system would run it."""
    log = open(cluster.folder / "backup.log", "ab")
    process = subprocess.Popen(
        [BUILD / "exctl", "backup", "run", "--to", place, *options], env=environment(cluster),
        stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    log.close()
    try:
        yield
        assert process.poll() is None, (cluster.folder / "backup.log").read_text()
    finally:
        process.send_signal(signal.SIGTERM)
        process.wait(timeout=30)


def logs(place):
    return sorted(place.glob("*/log-*"))


def corrupt(log):
    """Damages an archived log. A flipped bit can leave the content as it was, by pointing at equal bytes."""
    for at in itertools.count(log.stat().st_size // 2):
        flip(log, at)
        try:
            gzip.decompress(log.read_bytes())
        except (OSError, EOFError, zlib.error):
            return


def trade(rng, customers, orders):
    """Something that customers do: orders that meet or rest, and cancels."""
    customer = rng.choice(customers)
    if orders and rng.random() < 0.3:
        owner, order = orders.pop(rng.randrange(len(orders)))
        with contextlib.suppress(Exception):  # it may be filled
            owner.cancel("BTCUSDT", orderId=order)
        return
    side = rng.choice(["BUY", "SELL"])
    made = customer.order(
        "BTCUSDT", side, quantity=f"0.00{rng.randint(1, 9)}", price=f"{20_000 + rng.randint(-5, 5)}.00")
    orders.append((customer, made["orderId"]))


class History:
    """What the exchange was like at some points, and where its backup is."""

    def __init__(self, cluster, place, customer, points):
        self.cluster, self.place, self.customer, self.points = cluster, place, customer, points
        self.count = 0

    def restore(self, *options, place=None, expect=DONE):
        """A new data directory, and what exctl said of it."""
        self.count += 1
        directory = self.cluster.folder / f"restored{self.count}"
        code, out, err = offline(
            "snapshot", "restore", place or self.place, "--data-dir", directory, "--id", 9, "-o", "json", *options)
        assert code == expect, out + err
        return (directory, json.loads(out)) if code == DONE else err


@pytest.fixture(scope="module")
def history(tmp_path_factory):
    print("seed", SEED)
    rng = random.Random(SEED)
    place = tmp_path_factory.mktemp("place") / "backups"
    with Cluster() as cluster:
        customers = [cluster.customer(name, **FUNDS) for name in ("anna", "bert")]
        orders, points = [], []
        ok(cluster, "person", "invite", "eve@example.com", "--account", "new")
        with backups(cluster, place, "--every", "1h", "--keep", "30d"):
            until(60, "no snapshot is saved", lambda: list(place.glob("*/snapshot-*/manifest")))
            for _ in range(POINTS):
                for _ in range(rng.randint(5, 40)):
                    trade(rng, customers, orders)
                found = ok(cluster, "verify")
                points.append((
                    found["index"], found["hashes"][0]["stateHash"], len(customers[0].orders("BTCUSDT"))))
                trade(rng, customers, orders)
            # One of the files in the middle will be damaged.
            until(60, "the log is archived in one piece",
                  lambda: trade(rng, customers, orders) or len(logs(place)) > 3)
            last = cluster.wait_level()[0]["appliedIndex"]
            until(60, "the log is not archived", lambda: end_of(place) >= last)
        yield History(cluster, place, customers[0], points)


def end_of(place):
    """The last archived index, as a restore would tell."""
    code, _, err = offline(
        "snapshot", "restore", place, "--data-dir", place / ".." / "none", "--id", 1, "--to-index", 1 << 60)
    shutil.rmtree(place / ".." / "none", ignore_errors=True)
    assert code == FAILED and "ends at index" in err, err
    return int(err.split("ends at index ")[1].split(",")[0])


def test_at_each_index_the_restored_state_is_the_one_that_was(history):
    for index, state, _ in history.points:
        directory, said = history.restore("--to-index", index)
        assert (said["index"], said["stateHash"]) == (index, state), SEED
        shutil.rmtree(directory)


def test_a_time_leads_to_what_was_last_at_it(history):
    moment = history.restore("--to-index", history.points[1][0])[1]["time"]
    # In another zone, and as logs write it.
    text = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(moment // 1_000_000 + 3600))
    _, said = history.restore("--to-time", f"{text}.{moment % 1_000_000:06d}+01:00")
    assert said["index"] >= history.points[1][0] and said["time"] == moment
    _, before = history.restore("--to-time", moment - 1)
    assert before["index"] < said["index"] and before["time"] < moment
    assert "yesterday" in history.restore("--to-time", "yesterday", expect=USAGE)
    # The snapshot's own time is before the first archived entry.
    snapshot, = history.place.glob("*/snapshot-*")
    _, oldest = history.restore("--to-index", int(snapshot.name.split("-")[1]))
    assert history.restore("--to-time", oldest["time"])[1]["index"] == oldest["index"]
    assert "before the earliest" in history.restore("--to-time", oldest["time"] - 1, expect=FAILED)


def test_a_time_leads_to_the_snapshot_where_nothing_happened_after_it(history):
    idle = history.cluster.folder / "idle"
    shutil.copytree(history.place, idle, ignore=shutil.ignore_patterns("log-*"))
    _, saved = history.restore(place=idle)
    _, said = history.restore("--to-time", saved["time"] + 60_000_000, place=idle)
    assert (said["index"], said["stateHash"]) == (saved["index"], saved["stateHash"])
    _, out, _ = offline(
        "snapshot", "restore", idle, "--data-dir", idle.with_name("told"), "--id", 9, "--to-time", saved["time"])
    assert "No log is archived" in out
    assert "before the earliest" in history.restore("--to-time", saved["time"] - 1, place=idle, expect=FAILED)


def test_a_restored_node_serves_and_goes_on(history):
    index, state, count = history.points[-2]
    # Who was erased since then, as somebody noted it.
    erased = history.cluster.folder / "erased"
    erased.write_text("\n 1 \n")
    directory, said = history.restore("--to-index", index, "--erased", erased)
    assert said["erased"] == [1] and said["stateHash"] == state
    node = history.cluster.grow()
    first = history.cluster.peer_ports[node]
    history.cluster.start(node, **{
        "--data-dir": directory, "--id": 9, "--peers": f"9=127.0.0.1:{first}"})
    until(60, "it is not ready", lambda: (history.cluster.status(node) or {}).get("ready"))
    orders = history.customer.orders("BTCUSDT", node)
    assert len(orders) == count
    assert history.customer.order("BTCUSDT", "BUY", node=node, quantity="0.001", price="19000.00")["orderId"] > max(
        order["orderId"] for order in orders)
    assert history.cluster.admin("GET", "/admin/v1/people/1", node=node)["state"] == "erased"
    assert history.cluster.told(node)["exchangeId"] == said["exchangeId"]
    assert history.cluster.kill(node, signal.SIGTERM) == 0
    history.cluster.processes[node] = None


def test_damage_and_gaps_are_named_with_the_last_index_that_can_be_reached(history):
    copy = history.cluster.folder / "copy"
    shutil.copytree(history.place, copy)
    files = logs(copy)
    victim = files[len(files) // 2]
    first = int(victim.name.split("-")[1])
    corrupt(victim)
    err = history.restore("--to-index", first, place=copy, expect=FAILED)
    assert victim.name in err and "corrupt" in err and f"--to-index {first - 1})" in err
    _, said = history.restore("--to-index", first - 1, "--erased", os.devnull, place=copy)
    assert said["index"] == first - 1
    victim.unlink()
    err = history.restore(place=copy, expect=FAILED)
    assert f"entries {first} to " in err and f"--to-index {first - 1})" in err


def verify(place, expect):
    """Returns the last restorable point and the problems."""
    code, out, err = offline("snapshot", "verify", place, "-o", "json")
    assert code == expect, out + err
    report = json.loads(out)
    point, = report["restorable"]
    return point, " ".join(report["damages"])


def test_verify_reports_the_point_that_a_restore_reaches(history):
    _, restored = history.restore()
    point, _ = verify(history.place, DONE)
    assert (point["index"], point["time"]) == (restored["index"], restored["time"])
    assert f"can be restored up to index {point['index']}, 20" in offline("snapshot", "verify", history.place)[1]


def test_verify_fails_on_a_corrupt_log_or_a_gap_and_the_next_backup_closes_the_gap(history):
    copy = history.cluster.folder / "verified"
    shutil.copytree(history.place, copy)
    victim = logs(copy)[-2]
    first = int(victim.name.split("-")[1])
    corrupt(victim)
    for address in (copy, f"{victim.parent}/"):
        point, problems = verify(address, FAILED)
        assert point["index"] == first - 1 and victim.name in problems
    victim.unlink()
    point, problems = verify(copy, FAILED)
    assert point["index"] == first - 1 and f"entries {first} to " in problems

    saved = ok(history.cluster, "backup", "once", "--to", str(copy))
    point, problems = verify(copy, FAILED)
    assert point["index"] >= saved["index"] > first and f"entries {first} to " in problems
    # A corrupt file before the new snapshot does not keep that snapshot from being restored.
    victim.write_bytes(b"corrupt")
    assert history.restore(place=copy)[1]["index"] == point["index"]


def test_a_first_backup_archives_the_log_after_snapshots_that_were_saved_by_hand(history):
    place = history.cluster.folder / "by-hand"
    indexes = []
    for _ in range(2):
        indexes.append(ok(history.cluster, "snapshot", "save", "--to", str(place))["index"])
        history.customer.order("BTCUSDT", "BUY", quantity="0.001", price="19000.00")
    history.cluster.wait_level()
    ok(history.cluster, "backup", "once", "--to", str(place))
    point, _ = verify(place, DONE)
    assert point["index"] > indexes[1] > indexes[0] + 1
    assert history.restore("--to-index", indexes[0] + 1, place=place)[1]["index"] == indexes[0] + 1


def test_a_snapshot_that_is_newer_than_the_point_is_not_taken(history):
    assert "oldest snapshot" in history.restore("--to-index", 1, expect=FAILED)


def test_the_archive_holds_no_secret_in_the_clear(history):
    secrets = [history.customer.secret, history.cluster.token, (history.cluster.folder / "cluster.secret").read_text()]
    for file in logs(history.place):
        assert file.stat().st_mode & 0o077 == 0
        plain = gzip.decompress(file.read_bytes())
        assert not any(secret.encode() in plain or bytes.fromhex(secret) in plain for secret in secrets[1:])
        assert secrets[0].encode() not in plain


def test_what_was_not_committed_does_not_leave_a_node():
    with Cluster() as cluster:
        customer = cluster.customer("anna", **FUNDS)
        leader = cluster.leader()
        committed = cluster.wait_level()[0]["appliedIndex"]
        others = [node for node in range(3) if node != leader]
        for node in others:
            cluster.processes[node].send_signal(signal.SIGSTOP)
            # On a busy machine it goes on for a while.
            os.waitpid(cluster.processes[node].pid, os.WUNTRACED)
        try:
            with pytest.raises(Unanswered):
                customer.order("BTCUSDT", "BUY", node=leader, timeout=2, quantity="0.001", price="20000.00")
            state = cluster.told(leader)
            assert state["lastIndex"] > state["commitIndex"] >= committed

            def entries(index):
                return exchange(
                    cluster.admin_ports[leader], "GET", f"/admin/v1/log?from={index}",
                    headers={"Authorization": f"Bearer {cluster.token}"})

            assert entries(state["commitIndex"])[2]
            assert entries(state["commitIndex"] + 1)[::2] == (200, None)
        finally:
            for node in others:
                cluster.processes[node].send_signal(signal.SIGCONT)
