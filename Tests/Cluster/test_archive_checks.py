"""A node checks the archive without a customer's query, and each documented remedy for a loss works."""

import contextlib
import shutil
import signal

import pytest

from castle import Cluster, Refused, until
from object_store import HAS_MINIO, ObjectStore, shipped_policy, stand_in
from test_exctl import DONE, FAILED, exctl, ok
from test_history import ARCHIVE, MOVING, indexes
from test_history_archive import is_archived
from test_history_repair import UNLIMITED, damage_orders, fill
from test_recover import place

CHECKS = {"EXNODE_DRILL_CHECK_MS": "100"}


class Archive:
    """Three nodes whose history is in a versioned bucket, to which they have the Terraform module's access."""

    def __init__(self, cluster, store, variables):
        self.cluster, self.store, self.variables = cluster, store, variables
        self.customer = fill(cluster, 2000)
        self.orders = self.customer.orders("BTCUSDT")
        until(90, "history stays local", lambda: all(is_archived(cluster, node) for node in range(3)))
        self.restart(0, 1, 2)
        self.objects = [key for key in store.keys("venue", "history/") if key != "history/probe"]

    def restart(self, *nodes, flags=ARCHIVE, **variables):
        """Restarts nodes, which empties their caches. They move no further history."""
        self.cluster.extra = [*UNLIMITED, *flags]
        self.cluster.variables = lambda _: {**self.variables, **variables}
        for node in nodes:
            self.cluster.kill(node, signal.SIGTERM)
        self.cluster.serve(*nodes, seconds=60)

    def wait_fault(self, words):
        until(60, lambda: f"no fault: {exctl(self.cluster, 'health')}", lambda: (
            (found := exctl(self.cluster, "health"))[0] == FAILED and words in found[2]), pause=0.1)

    def wait_healthy(self):
        until(60, lambda: exctl(self.cluster, "health")[2], lambda: exctl(self.cluster, "health")[0] == DONE, pause=0.1)

    def rejection(self, node):
        with pytest.raises(Refused) as refusal:
            self.customer.orders("BTCUSDT", node)
        return refusal.value

    @contextlib.contextmanager
    def deleted(self, keys):
        """Deletes objects, and restores their previous versions afterwards."""
        client = self.store.client
        markers = {key: client.delete_object(Bucket="venue", Key=key)["VersionId"] for key in keys}
        yield
        for key, marker in markers.items():
            client.delete_object(Bucket="venue", Key=key, VersionId=marker)
        self.wait_healthy()


@pytest.fixture(scope="module")
def archive():
    with ObjectStore() as store:
        store.client.put_bucket_versioning(Bucket="venue", VersioningConfiguration={"Status": "Enabled"})
        variables = {**CHECKS, **store.variables(store.add_user(shipped_policy("history", "venue")))}
        cluster = Cluster(extra=[*UNLIMITED, *MOVING])
        cluster.variables = lambda _: {**variables, "EXNODE_DRILL_HISTORY_MS": "1000"}
        with cluster:
            yield Archive(cluster, store, variables)


def test_deleted_objects_are_a_fault_until_their_versions_are_restored(archive, tmp_path):
    cluster = archive.cluster
    assert exctl(cluster, "health")[0] == DONE
    with archive.deleted(archive.objects):
        archive.wait_fault("is missing")
        until(30, "a node notices nothing", lambda: all(
            cluster.metrics(node)["castle_archive_lost_objects"] for node in range(3)))
        assert exctl(cluster, "verify")[0] == FAILED and cluster.metrics(0)["castle_faults"] == 1
        code, _, err = exctl(cluster, "backup", "once", "--to", str(tmp_path))
        assert code == FAILED and "has lost archived history" in err, err
        assert list(tmp_path.glob("*/snapshot-*/manifest"))
        rejection = archive.rejection(0)
        assert (rejection.status, rejection.code) == (410, -1000) and "temporar" not in rejection.msg
        # The fault outlasts a restart, even if the store cannot be asked.
        with stand_in(lambda _: (503, b"")) as url:
            archive.restart(0, AWS_ENDPOINT_URL=url)
            assert cluster.told(0)["lostArchiveObjects"] > 0
        archive.restart(0)
    assert archive.customer.orders("BTCUSDT") == archive.orders


def test_an_operator_can_accept_a_loss(archive):
    key = archive.objects[0]
    with archive.deleted([key]):
        archive.wait_fault(f"{key} is missing")
        archive.store.client.put_object(Bucket="venue", Key=f"{key}.lost", Body=b"")
        archive.wait_healthy()
    archive.store.client.delete_object(Bucket="venue", Key=f"{key}.lost")


def test_a_missing_object_is_recognised_when_the_store_denies_the_request(archive):
    def without_listing(request):
        status, *rest = archive.store.forward(request)
        return (403 if status == 404 else status), *rest

    with stand_in(without_listing) as url:
        archive.restart(0, 1, 2, AWS_ENDPOINT_URL=url)
        with archive.deleted(archive.objects):
            archive.wait_fault("is missing")
    archive.restart(0, 1, 2)


@pytest.mark.parametrize(("flags", "variables", "words"), [
    ([], {}, "this node has no --history-archive"),
    (["--history-archive", "s3://venue/typo"], {}, "check that history-archive names the right folder"),
    (ARCHIVE, {"AWS_SECRET_ACCESS_KEY": "wrong"}, "archived history cannot be read")])
def test_a_node_that_cannot_read_its_archive_says_so_and_trades(archive, flags, variables, words):
    # The interval is so long that only the check at the start can find it.
    archive.restart(1, flags=flags, EXNODE_DRILL_CHECK_MS="3600000", **variables)
    archive.wait_fault(words)
    assert words in archive.cluster.log(1)
    assert archive.customer.get("/api/v3/account", 1)["balances"]
    archive.restart(1)
    archive.wait_healthy()


def test_a_node_with_the_wrong_folder_moves_nothing_there(archive):
    place(archive.customer, 5)
    ok(archive.cluster, "snapshot", "save")
    archive.restart(0, flags=[*MOVING[:2], "--history-archive", "s3://venue/typo", *ARCHIVE[2:]],
                    EXNODE_DRILL_HISTORY_MS="100")
    archive.wait_fault("is missing")
    audit = archive.cluster.metrics(0)["castle_funds_audit_time_seconds"]
    until(30, "no time passes", lambda: archive.cluster.metrics(0)["castle_funds_audit_time_seconds"] > audit + 2)
    assert set(archive.store.keys("venue", "typo/")) <= {"typo/probe"}
    # The recorded losses must not hide the next mistake.
    archive.restart(0, AWS_SECRET_ACCESS_KEY="wrong")
    archive.wait_fault("archived history cannot be read")
    archive.restart(0)
    archive.wait_healthy()


def test_a_file_is_repaired_while_the_bucket_is_down(archive):
    cluster = archive.cluster
    place(archive.customer, 20)
    cluster.wait_level()
    with stand_in(lambda _: (503, b"")) as url:
        archive.restart(0, 1, 2, AWS_ENDPOINT_URL=url)
        size = cluster.metrics(2)["castle_history_bytes"]
        damage_orders(cluster, 2, 30)
        until(60, lambda: cluster.log(2)[-2000:], lambda: cluster.metrics(2)["castle_store_repairs_total"])
        assert cluster.metrics(2)["castle_history_bytes"] < size + 1000
    archive.restart(0, 1, 2)
    archive.wait_healthy()


@pytest.mark.skipif(not HAS_MINIO, reason="moto keeps no checksums")
def test_the_metadata_shows_an_overwritten_object(archive):
    key, client = archive.objects[0], archive.store.client
    body = client.get_object(Bucket="venue", Key=key)["Body"].read()
    version = client.put_object(Bucket="venue", Key=key, Body=body[::-1], ChecksumAlgorithm="SHA256")["VersionId"]

    def intact_downloads(request):
        is_download = request.command == "GET" and request.path.endswith(key)
        return (200, body) if is_download else archive.store.forward(request)

    with stand_in(intact_downloads) as url:
        archive.restart(0, 1, 2, AWS_ENDPOINT_URL=url)
        archive.wait_fault(f"{key} is corrupt")
    client.delete_object(Bucket="venue", Key=key, VersionId=version)
    archive.restart(0, 1, 2)
    archive.wait_healthy()


def test_a_store_may_report_any_size(archive):
    downloads = []

    def huge_and_corrupt(request):
        if not request.path.endswith(tuple(archive.objects)):
            return archive.store.forward(request)
        if request.command == "GET":
            downloads.append(request.path)
        return 200, b"corrupt", {"Content-Length": 2**63 - 1}

    with stand_in(huge_and_corrupt) as url:
        archive.restart(0, AWS_ENDPOINT_URL=url)
        until(30, lambda: f"no second download: {archive.cluster.log(0)[-2000:]}", lambda: len(downloads) > 1)
    archive.restart(0)
    archive.wait_healthy()


def test_a_node_whose_objects_are_lost_gets_the_state_of_a_peer():
    with ObjectStore() as store:
        cluster = Cluster(extra=[*UNLIMITED, *MOVING])
        # Only the first node moves its history.
        cluster.variables = lambda node: {
            **CHECKS, **store.variables(), **({"EXNODE_DRILL_HISTORY_MS": "500"} if node == 0 else {})}
        with cluster:
            customer = fill(cluster, 400)
            orders = customer.orders("BTCUSDT", 1)
            until(60, "no history is moved", lambda: indexes(cluster, 0))
            cluster.variables = lambda _: {**CHECKS, **store.variables()}
            # The node stops moving history, so that no upload replaces a deleted object.
            cluster.kill(0, signal.SIGTERM)
            cluster.serve(0, seconds=60)
            for key in store.keys("venue"):
                store.client.delete_object(Bucket="venue", Key=key)
            until(60, "no fault", lambda: "node 1: archived history is lost" in exctl(cluster, "health")[2])
            cluster.kill(0, signal.SIGTERM)
            shutil.rmtree(cluster.folder / "node1" / "state")
            cluster.serve(0, seconds=60)
            assert exctl(cluster, "health")[0] == DONE and customer.orders("BTCUSDT", 0) == orders
