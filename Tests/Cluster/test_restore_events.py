"""An export tells its consumer which events a restore has lost, and passes that point only when it may.

Not here: exports without a restore (test_event_export, test_webhooks).
"""

import json
import re
import shutil
import sqlite3

import pytest
from castle import Refused, Unanswered, free_ports, until
from guides import read
from kafka import Brokers
from object_store import ObjectStore
from restorable import Restorable
from test_exctl import DONE, FAILED, exctl
from test_recover import offline
from test_webhooks import Receiver

OPTION = "--continue-after-restore"


def books(events):
    """Passes events to the manual's receiver, and returns its balances by account and asset."""
    example, db = {}, sqlite3.connect(":memory:")
    exec(re.search(r"```python\n(.*?)```", read("events"), re.S)[1], example)
    for event in events:
        example["receive"](db, event)
    return example["balances"](db)


@pytest.fixture
def venue():
    with Restorable() as running:
        running.account = running.customer("anna", USDT=1).account
        running.save()
        yield running


def deposit(venue, name, amount):
    venue.post("deposits", account="anna", asset="USDT", amount=str(amount), id=name)


def lines(texts):
    return [json.loads(line) for text in texts for line in text.splitlines()]


@pytest.fixture(params=["webhook", "file", "bucket", "topic"])
def sink(request, tmp_path, monkeypatch):
    """The arguments of an export, and a function that returns what it has delivered."""
    export = ["events", "export", "--to"]
    if request.param == "webhook":
        with Receiver(tmp_path) as receiver:
            yield [*receiver.arguments, "--type", "fundsMoved"], receiver.events
    elif request.param == "file":
        yield [*export, tmp_path / "events"], lambda: lines([(tmp_path / "events").read_text()])
    elif request.param == "topic":
        with Brokers("events") as brokers:
            yield [*export, f"kafka://{brokers.address}/events"], lambda: lines(line for _, line in brokers.messages())
    else:
        with ObjectStore() as server:
            for name, value in server.variables().items():
                monkeypatch.setenv(name, value)
            store = server.client
            yield [*export, "s3://venue/castle"], lambda: lines(
                store.get_object(Bucket="venue", Key=one["Key"])["Body"].read().decode()
                for one in store.list_objects_v2(Bucket="venue")["Contents"] if one["Key"].endswith(".ndjson"))


def test_a_deposit_that_is_booked_again_after_a_restore_counts_once(venue, sink, tmp_path):
    arguments, delivered = sink
    for how in ("restore", "force"):
        deposit(venue, "twice", 10)
        deposit(venue, f"lost-{how}", 100)
        assert exctl(venue, *arguments, OPTION, tmp_path / "restores")[0] == DONE
        venue.lose_everything_later(how)
        deposit(venue, "twice", 10)
        for _ in range(2):
            code, _, error = exctl(venue, *arguments)
            assert code == FAILED and OPTION in error, error
            assert delivered()[-1]["type"] == "exchangeRestored"
            assert books(delivered()) == {(venue.account, "USDT"): 1}
        for _ in range(2):
            code, _, error = exctl(venue, *arguments, OPTION, tmp_path / "restores")
            assert code == DONE, error
            assert books(delivered()) == {(venue.account, "USDT"): 11}
        assert exctl(venue, *arguments)[0] == DONE


def test_tail_prints_the_break_and_fails(venue):
    deposit(venue, "lost", 10)
    position = venue.events()[-1]["sequence"]
    venue.lose_everything_later()
    code, text, _ = exctl(venue, "events", "tail", "--from", position, "--once")
    assert (code, lines([text])[-1]["type"]) == (FAILED, "exchangeRestored")


def test_a_lost_position_is_not_called_foreign_before_the_cluster_serves(venue):
    def has_served():
        try:
            venue.admin("GET", f"/admin/v1/events?after={position}")
        except Refused as refusal:
            errors.append(refusal)
            return refusal.status != 503
        except Unanswered:
            return False

    deposit(venue, "lost", 10)
    time = venue.events()[-1]["sequence"].rpartition("-")[2]
    venue.kill(0)
    shutil.rmtree(venue.folder / "node1")
    restore = ["snapshot", "restore", venue.folder / "snapshot", "--data-dir", venue.folder / "node1", "--id", 1]
    position, errors = f"{json.loads(offline(*restore, '-o', 'json')[1])['index'] + 1}-0-{time}", []
    # The node waits five seconds for a silent peer.
    venue.start(0, **{"--peers": f"1=127.0.0.1:{venue.peer_ports[0]},2=127.0.0.1:{free_ports(1)[0]}"})
    until(30, "the cluster does not serve", has_served)
    assert errors[-1].code == "restored" and any("does not serve yet" in one.msg for one in errors), errors


@pytest.mark.parametrize("sink", ["webhook", "file"], indirect=True)
def test_an_export_that_has_followed_an_older_backup_does_not_skip_events(venue, sink, tmp_path):
    def export(name):
        if name == "older":
            assert exctl(venue, *sink[0])[0] == FAILED
        for number in range(5):
            deposit(venue, f"later{number}", 1)
        return exctl(venue, *sink[0], OPTION, tmp_path / "restores")

    def rename(name):
        shutil.rmtree(venue.folder / "stopped")
        (venue.folder / "snapshot").rename(venue.folder / name)

    rename("older")
    deposit(venue, "newer", 10)
    venue.save()
    assert exctl(venue, *sink[0])[0] == DONE
    rename("newer")
    for name, wanted in (("older", DONE), ("newer", FAILED)):
        shutil.rmtree(venue.folder / "snapshot", ignore_errors=True)
        (venue.folder / name).rename(venue.folder / "snapshot")
        venue.lose_everything_later()
        code, _, error = export(name)
        assert code == wanted, error
    assert "older backup" in error


def test_a_position_of_another_exchange_is_never_passed(venue, tmp_path):
    arguments = ["events", "export", "--to", tmp_path / "events", OPTION, tmp_path / "restores"]
    venue.lose_everything_later()
    with Restorable() as other:
        other.customer("ben", USDT=1)
        assert exctl(other, *arguments)[0] == DONE
    before = (tmp_path / "events").read_text()
    code, _, error = exctl(venue, *arguments)
    assert code == FAILED and "restart from the oldest event" in error
    assert (tmp_path / "events").read_text() == before
