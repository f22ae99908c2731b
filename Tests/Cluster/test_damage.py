"""Damage in any place that holds data is repaired or reported, although no customer asks for that data.

Each round damages a random byte or object of a node's files, the archive or a backup, while customers trade. The seed
fixes the choices, but not the files that exist at that moment. CASTLE_DAMAGE_SEEDS=4,5 selects seeds.
"""

import contextlib
import json
import os
import random
import signal
import time

import pytest

from castle import Cluster, flip, until
from object_store import ObjectStore
from test_archive import backups
from test_exctl import DONE, exctl, ok
from test_handover import Crowd, Regular
from test_history import MOVING, indexes
from test_history_repair import UNLIMITED, fill
from test_repair import used


SEEDS = [int(seed) for seed in os.environ.get("CASTLE_DAMAGE_SEEDS", "1").split(",")]
# The files of a data directory that a restart or a restore needs.
NODE_FILES = [
    "identity", "log/*.segment", "state*/CURRENT", "state*/MANIFEST-*", "state*/[0-9]*.sst", "state*/*.seg",
    "state*/history-*.idx", "snapshots/*/*"]
# A pass over data of this size takes a few seconds. The rest is for a busy machine.
SECONDS = 90


class Venue:
    def __init__(self, cluster, store, seed):
        self.cluster, self.store, self.random = cluster, store, random.Random(seed)

    def health(self):
        code, out, err = exctl(self.cluster, "health")
        return code, out + err

    def wait_healthy(self):
        until(SECONDS, lambda: f"not healthy: {self.health()}", lambda: self.health()[0] == DONE, pause=0.2)

    def damage_file(self, pattern):
        """Flips a bit, and waits until the node names the file or no longer has that byte."""
        cluster, node = self.cluster, self.random.randrange(3)
        # This also writes the rows that are in memory.
        cluster.admin("POST", "/admin/v1/snapshots", {}, node=node, timeout=60)
        files = [file for file in sorted((cluster.folder / f"node{node + 1}").glob(pattern)) if used(file)]
        path, start = self.random.choice(files), len(cluster.log(node))
        with path.open("rb", buffering=0) as file:
            offset = self.random.randrange(used(path))
            print(f"flipping byte {offset} of {path}")
            flip(path, offset, 1 << self.random.randrange(8))
            damaged = os.pread(file.fileno(), 1, offset)
            until(SECONDS, lambda: f"byte {offset} of {path} stays damaged: {cluster.log(node)[start:]}", lambda: (
                path.name in cluster.log(node)[start:] or not path.exists()
                or os.pread(file.fileno(), 1, offset) != damaged), pause=0.1)

    @contextlib.contextmanager
    def damaged_object(self, keys, fault):
        """Damages one of the objects, yields its key, and puts it back."""
        client, key = self.store.client, self.random.choice(keys)
        print(f"{fault} {key}")
        body = client.get_object(Bucket="venue", Key=key)["Body"].read()
        if fault == "delete":
            client.delete_object(Bucket="venue", Key=key)
        elif fault == "truncate":
            client.put_object(Bucket="venue", Key=key, Body=body[:self.random.randrange(len(body))])
        else:
            # The header of a compressed log page has fields that nothing reads.
            damaged, offset = bytearray(body), self.random.randrange(10 if "/log-" in key else 0, len(body))
            damaged[offset] ^= 0xFF
            client.put_object(Bucket="venue", Key=key, Body=bytes(damaged))
        yield key
        client.put_object(Bucket="venue", Key=key, Body=body)

    def damage_archive(self, keys, fault):
        with self.damaged_object(keys, fault) as key:
            until(SECONDS, lambda: f"{key} is not reported: {self.health()}", lambda: (
                (found := self.health())[0] != DONE and key in found[1]), pause=0.2)

    def damage_backup(self, fault):
        """Waits until the nodes' health names the file, or the backup is whole again."""
        address = f"s3://venue/{fault}"

        def files():
            keys = self.store.keys("venue", f"{fault}/")
            return [key for key in keys if "/turn-" not in key] if sum("/log-" in key for key in keys) > 3 else []

        def is_handled():
            if key.removeprefix(f"{fault}/") in self.health()[1]:
                return True
            if "/log-" in key and f"{fault}: the archived log has a gap" in self.health()[1]:
                return True
            return fault == "delete" and exctl(self.cluster, "snapshot", "verify", address)[0] == DONE

        with backups(self.cluster, address, "--log-every", "1s", "--scrub-kib-per-second", "4096"):
            with self.damaged_object(until(SECONDS, "there is no backup", files), fault) as key:
                until(SECONDS, lambda: f"{key} is not reported: {self.health()}", is_handled, pause=0.2)
                # The process must also have made the present state restorable again.
                index = self.cluster.told(self.cluster.leader())["commitIndex"]
                until(SECONDS, "the backup does not recover", lambda: self.restored(address) >= index, pause=1)

    def restored(self, address):
        folder = self.cluster.folder / f"restored-{os.urandom(4).hex()}"
        code, out, _ = exctl(
            self.cluster, "snapshot", "restore", address, "--data-dir", str(folder), "--id", "9", "-o", "json")
        return json.loads(out)["index"] if code == DONE else 0


@pytest.mark.parametrize("seed", SEEDS)
def test_random_damage_is_repaired_or_named(seed, monkeypatch):
    cluster = Cluster(extra=[*UNLIMITED, *MOVING])
    # A pass takes longer the more there is to read, so the customers trade slowly.
    monkeypatch.setattr(Regular, "one", lambda regular, one=Regular.one: (one(regular), time.sleep(0.4)))
    drills = {"EXNODE_DRILL_CHECK_MS": "200", "EXCTL_DRILL_CHECK_SECONDS": "1"}
    with ObjectStore() as store:
        for name, value in {**store.variables(), **drills}.items():
            monkeypatch.setenv(name, value)
        cluster.variables = lambda _: {"EXNODE_DRILL_HISTORY_MS": "500"}
        with cluster:
            customer = fill(cluster, 600)
            until(SECONDS, "no history is moved", lambda: all(indexes(cluster, node) for node in range(3)))
            orders = customer.orders("BTCUSDT")
            # From here on history stays local, and the nodes have cached nothing of the archive.
            cluster.variables = lambda _: {}
            for node in range(3):
                cluster.kill(node, signal.SIGTERM)
            cluster.serve(0, 1, 2, seconds=60)
            venue = Venue(cluster, store, seed)
            faults = ["delete", "truncate", "flip"]
            objects = [key for key in store.keys("venue", "history/") if key != "history/probe"]
            # The archive goes first. A node that replaces its store no longer refers to its own objects.
            rounds = [(venue.damage_archive, objects, fault) for fault in faults]
            later = [(venue.damage_file, kind) for kind in NODE_FILES] + [(venue.damage_backup, one) for one in faults]
            venue.random.shuffle(later)
            with Crowd(cluster) as crowd:
                for action, *arguments in rounds + later:
                    action(*arguments)
                    venue.wait_healthy()
                    crowd.goes_on(5)
            assert ok(cluster, "verify", "--history")["equal"] is True
            assert all(customer.orders("BTCUSDT", node) == orders for node in range(3))
