"""Old orders and trades go on into a bucket: queries still reach them, and trading never waits for it.

The object store is on loopback, behind TLS.
"""

import concurrent.futures
import contextlib
import hashlib
import shutil
import signal
import subprocess

import pytest

from castle import Cluster, Refused, until
from object_store import REGION, ObjectStore
from test_exctl import DONE, exctl, ok
from test_history import ARCHIVE, MOVING, answers, indexes, past
from test_recover import offline
from test_tls import HEAVY, Issuer

TRADES = 40


class Store:
    """The bucket, and the file from which nodes read their keys."""

    def __init__(self, store, folder):
        self.server, self.key, self.secret = store.process, store.key, store.secret
        self.delayed = store.delayed
        self.client, self.keys = store.client, folder / "credentials"
        self.variables = {
            "AWS_ENDPOINT_URL": store.url, "AWS_REGION": REGION, "AWS_SHARED_CREDENTIALS_FILE": str(self.keys),
            "AWS_ACCESS_KEY_ID": "", "AWS_PROFILE": ""}

    def write_keys(self, secret):
        """Beside those of another profile, as an editor on Windows saves them."""
        lines = ["[other]", "aws_access_key_id = no", "", "[default]", f"AWS_ACCESS_KEY_ID={self.key}",
                 f'  aws_secret_access_key = "{secret}" ', "[last]", "aws_secret_access_key = no", ""]
        self.keys.write_text("\r\n".join(lines), encoding="utf-8-sig")

    def objects(self):
        listed = self.client.list_objects_v2(Bucket="venue", Prefix="history/").get("Contents", [])
        names = [one["Key"] for one in listed if one["Key"] != "history/probe"]
        return {name: self.client.get_object(Bucket="venue", Key=name)["Body"].read() for name in names}

    def put(self, objects):
        for name, body in objects.items():
            self.client.put_object(Bucket="venue", Key=name, Body=body)

    @contextlib.contextmanager
    def frozen(self):
        self.server.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.server.send_signal(signal.SIGCONT)


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder = tmp_path_factory.mktemp("store")
    issuer, pair = Issuer(folder), (folder / "store.pem", folder / "store.key")
    issuer.issue(*pair)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("AWS_CA_BUNDLE", str(issuer.certificate))
        with ObjectStore(*pair) as server:
            yield Store(server, folder)


@pytest.fixture(scope="module")
def cluster():
    with Cluster(extra=HEAVY) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def traders(cluster):
    return past(cluster, TRADES)


@pytest.fixture(scope="module")
def scattered(cluster):
    """A customer with old orders in more markets than one query may fetch blocks, and a time among them."""
    symbols = [f"C{number}USDT" for number in range(101)]
    for symbol in symbols:
        cluster.admin("POST", "/admin/v1/assets", {"name": symbol[:-4], "scale": 4})
        cluster.admin("POST", "/admin/v1/symbols", {
            "name": symbol, "base": symbol[:-4], "quote": "USDT", "tickSize": "1", "stepSize": "1"})
    trader = cluster.customer("scattered", USDT=1000)
    cluster.wait_shown()
    orders = []
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        # Round by round, so that every market has orders before and after the returned time.
        for _ in range(20):
            orders += pool.map(lambda name: trader.order(name, "BUY", quantity=1, price=10, timeInForce="IOC"), symbols)
    return trader, orders[len(orders) // 2]["transactTime"]


def restart(cluster, *nodes):
    """With that a node forgets what it has fetched."""
    for node in nodes:
        cluster.kill(node)
    cluster.serve(*nodes, seconds=60)


def is_archived(cluster, node):
    local = cluster.metrics(node)["castle_history_bytes"]
    return 0 < local <= sum(index.stat().st_size for index in indexes(cluster, node))


def oldest_orders(trader, node):
    return trader.get("/api/v3/allOrders", node, symbol="BTCUSDT", orderId=1)


def assert_refused(trader, node, is_lost=False):
    with pytest.raises(Refused) as refusal:
        oldest_orders(trader, node)
    assert (refusal.value.status, refusal.value.code) == ((410, -1000) if is_lost else (503, -1001))
    assert ("are lost or damaged" if is_lost else "are temporarily unavailable") in refusal.value.msg


@pytest.fixture(scope="module")
def before(cluster, traders, scattered, store):
    """The answers while all is in the stores. Then the nodes archive what is old, once they have the right key."""
    cluster.wait_level()
    found = answers(cluster, traders, 0)
    store.write_keys("wrong")
    cluster.extra += MOVING
    cluster.variables = lambda node: {"EXNODE_DRILL_HISTORY_MS": "1000", **store.variables}
    restart(cluster, 0, 1, 2)
    for node in range(3):
        cluster.wait_log(node, "cannot archive old history", seconds=90)
        assert not indexes(cluster, node)
    store.write_keys(store.secret)
    for node in range(3):
        until(90, f"node {node + 1} keeps history outside its indexes", lambda node=node: is_archived(cluster, node))
    # What the tests add stays young.
    cluster.variables = lambda node: store.variables
    return found


def test_answers_stay_the_same_when_old_rows_are_in_the_bucket(cluster, traders, store, before):
    assert len(before[0]["orders"]) == 2 * TRADES + 2
    objects = store.objects()
    assert objects and all(name == f"history/{hashlib.sha256(body).hexdigest()}" for name, body in objects.items())
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        assert list(pool.map(lambda node: answers(cluster, traders, node % 3), range(6))) == [before] * 6
    metrics = cluster.metrics(0)
    assert metrics["castle_history_fetches_total"] > 5 and metrics["castle_history_archived_bytes_total"] > 1000
    assert answers(cluster, traders, 0) == before
    assert cluster.metrics(0)["castle_history_fetches_total"] == metrics["castle_history_fetches_total"]


def test_history_is_compared_while_the_bucket_is_slow(cluster, store, before):
    variables = cluster.variables
    with store.delayed(0.05) as url:
        cluster.variables = lambda node: {**variables(node), "AWS_ENDPOINT_URL": url}
        restart(cluster, 0)
        # Hashing all blocks takes longer than one request may.
        code, out, err = exctl(cluster, "verify", "--history", "--timeout", "3", seconds=120)
    cluster.variables = variables
    restart(cluster, 0, 1, 2)
    assert code == DONE, out + err


def test_the_journal_reaches_into_the_bucket(cluster, store, before, tmp_path, monkeypatch):
    for name, value in store.variables.items():
        monkeypatch.setenv(name, value)
    ok(cluster, "snapshot", "save", "--to", str(tmp_path / "backup"))
    journal = ["report", "journal", "--from", "2001-01-01", "--snapshot", tmp_path / "backup", "--file", tmp_path / "j"]
    assert "pass the nodes' --history-archive" in offline(*journal)[2]
    code, _, error = offline(*journal, *ARCHIVE[:2])
    assert code == DONE, error
    assert (tmp_path / "j").read_text().count(",trade,") >= 4 * TRADES


def test_a_query_over_too_many_blocks_is_refused_and_a_smaller_one_answered(cluster, scattered, before):
    trader, middle = scattered
    fetches = cluster.metrics(0)["castle_history_fetches_total"]
    with pytest.raises(Refused) as refusal:
        trader.get("/castle/v1/orders", endTime=middle, limit=1)
    assert (refusal.value.status, refusal.value.code) == (400, -1127)
    # The steps before the limit have fetched their blocks.
    assert cluster.metrics(0)["castle_history_fetches_total"] <= fetches + 100
    assert len(trader.get("/castle/v1/orders", symbol="C50USDT", endTime=middle + 86_400_000)["orders"]) == 20
    # Cached blocks do not count.
    newest, = trader.get("/castle/v1/orders", endTime=middle, limit=1)["orders"]
    assert newest["time"] == middle
    assert cluster.metrics(0)["castle_history_fetches_total"] == fetches + 101


def test_a_damaged_or_missing_object_is_refused_and_named(cluster, traders, store, before):
    objects = store.objects()
    restart(cluster, 1)
    store.put({name: bytes(byte ^ 1 for byte in body) for name, body in objects.items()})
    assert_refused(traders[0], 1, is_lost=True)
    cluster.wait_log(1, "is damaged at byte")
    restart(cluster, 1)
    for name in objects:
        store.client.delete_object(Bucket="venue", Key=name)
    assert_refused(traders[0], 1, is_lost=True)
    cluster.wait_log(1, "the archive has no object history/")
    assert cluster.metrics(1)["castle_history_failures_total"] == 1
    store.put(objects)
    assert answers(cluster, traders, 1) == before
    assert "restarting" not in cluster.log(1)
    # Any node's background check may have seen the loss. It reports it, also after a restart, until its next step.
    until(60, "a node still reports lost objects", lambda: not any(
        cluster.metrics(node)["castle_archive_lost_objects"] for node in range(3)))


def test_a_snapshot_leads_to_the_bucket_and_is_restored_without_it(cluster, traders, store, before):
    snapshot = cluster.folder / "backup"
    shutil.copytree(ok(cluster, "snapshot", "save")["directory"], snapshot)
    restored = Cluster(nodes=1, extra=ARCHIVE)
    shutil.copy(cluster.folder / "cluster.secret", restored.folder)
    with store.frozen():
        code, _, err = offline("snapshot", "restore", snapshot, "--data-dir", restored.folder / "node1", "--id", 1)
    assert code == DONE, err
    with restored.environment(lambda node: store.variables), restored:
        twins = [type(one)(restored, one.name, one.key, one.secret, one.account) for one in traders]
        assert answers(restored, twins, 0) == before
        restored.extra = []
        restart(restored, 0)
        assert_refused(twins[0], 0)
        restored.wait_log(0, "this node has no --history-archive")


def test_while_the_bucket_hangs_nodes_start_trade_and_stop(cluster, traders, store, before):
    maker, taker = traders
    with store.frozen(), concurrent.futures.ThreadPoolExecutor(1) as pool:
        restart(cluster, 0, 1, 2)
        since = cluster.public("/api/v3/time")["serverTime"]
        assert cluster.public("/api/v3/ticker/price?symbol=BTCUSDT")["price"].startswith("60000.")
        waiting = pool.submit(assert_refused, maker, 0)
        made = maker.order("BTCUSDT", "SELL", quantity="1", price=60_000, newClientOrderId="young")
        taker.order("BTCUSDT", "BUY", quantity="1", price=60_000)
        assert maker.get("/api/v3/order", symbol="BTCUSDT", origClientOrderId="young")["status"] == "FILLED"
        for path in ("allOrders", "myTrades"):
            young = maker.get(f"/api/v3/{path}", symbol="BTCUSDT", startTime=since)
            assert [one["orderId"] for one in young] == [made["orderId"]]
        # Among the names of old orders, as "m2" and "m3" are.
        with pytest.raises(Refused) as unknown:
            maker.get("/api/v3/order", symbol="BTCUSDT", origClientOrderId="m2never")
        assert unknown.value.code == -2013
        assert cluster.metrics(0)["castle_history_fetches_total"] == 0
        waiting.result()
        with contextlib.suppress(Exception):
            maker.send("GET", "/api/v3/allOrders", {"symbol": "BTCUSDT", "orderId": 1}, 2, timeout=0.5)
        assert cluster.kill(2, signal.SIGTERM) == 0
    cluster.serve(2)
    assert len(oldest_orders(maker, 0)) == TRADES + 3


@pytest.mark.parametrize(("flags", "words"), [
    (["--history-archive", "/mnt/old"], "--history-archive: '/mnt/old' is not s3://BUCKET/FOLDER"),
    (["--history-archive", "s3://"], "is not s3://BUCKET/FOLDER"),
    (["--history-archive-mib", "5"], "--history-archive-mib needs --history-archive"),
    (["--history-archive", " S3://venue "], "--history-archive: no AWS credentials found")])
def test_an_archive_that_cannot_work_ends_the_start_with_its_cause(flags, words):
    cluster = Cluster(nodes=1, extra=flags)
    done = subprocess.run(cluster.arguments(0), capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and words in done.stderr.splitlines()[-1], done.stderr
    shutil.rmtree(cluster.folder)


def test_history_days_without_an_archive_logs_a_warning():
    with Cluster(nodes=1, extra=["--history-days", "7"]) as cluster:
        cluster.wait_log(0, "history-days = 7 has no effect without an archive")
