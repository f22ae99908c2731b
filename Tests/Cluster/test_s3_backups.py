"""Backups to a bucket with object lock and the Terraform module's policies, under trading, latency and faults."""

import collections
import concurrent.futures
import gzip
import json
import subprocess
import time
import urllib.parse

import pytest

from castle import BUILD, Cluster, Worker, exchange, until
from object_store import HAS_MINIO, ObjectStore, shipped_policy, stand_in
from test_archive import environment
from test_exctl import DONE, FAILED
from test_recover import FUNDS
from test_tls import HEAVY

BUCKET = "locked"
needs_minio = pytest.mark.skipif(not HAS_MINIO, reason="moto does not implement this like S3")


def buy(customer):
    customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000.00", timeInForce="IOC")


class Setup:
    """One node with a customer, and the users of the backup and restore policies."""

    def __init__(self, cluster, store):
        self.cluster, self.store = cluster, store
        self.customer = cluster.customer("anna", **FUNDS)
        store.add_bucket(BUCKET, locked=True)
        self.writer, self.reader = (store.add_user(shipped_policy(name, BUCKET)) for name in ("backup", "restore"))

    def exctl(self, *arguments, keys=None, expect=DONE, **variables):
        """Returns the JSON output and standard error."""
        done = subprocess.run(
            [BUILD / "exctl", *map(str, arguments), "-o", "json"], capture_output=True, text=True, timeout=90,
            env={**environment(self.cluster), **self.store.variables(keys or self.writer), **variables})
        assert done.returncode == expect, done.stdout + done.stderr
        return json.loads(done.stdout), done.stderr

    def back_up(self, folder, **options):
        return self.exctl("backup", "once", "--to", f"s3://{BUCKET}/{folder}", **options)

    def restorable_index(self, folder):
        report, _ = self.exctl("snapshot", "verify", f"s3://{BUCKET}/{folder}", keys=self.reader)
        return report["restorable"][0]["index"]

    def trade(self):
        """Places an order and returns the new commit index."""
        before = self.cluster.told(0)["commitIndex"]
        buy(self.customer)
        return until(30, "nothing is committed", lambda: (now := self.cluster.told(0)["commitIndex"]) > before and now)

    def put(self, key, body):
        self.store.client.put_object(Bucket=BUCKET, Key=key, Body=body, ChecksumAlgorithm="SHA256")


@pytest.fixture(scope="module")
def s3():
    with ObjectStore() as store, Cluster(nodes=1, extra=HEAVY) as cluster:
        yield Setup(cluster, store)


class Trader(Worker):
    def __init__(self, customer):
        super().__init__()
        self.customer = customer

    def one(self):
        buy(self.customer)
        time.sleep(0.02)


def error(status, code):
    return status, f"<Error><Code>{code}</Code></Error>".encode()


def test_a_backup_finishes_while_customers_trade_and_is_restored_by_the_restore_role(s3, tmp_path):
    with s3.store.delayed(0.1) as url, Trader(s3.customer):
        saved, progress = s3.back_up("live", AWS_ENDPOINT_URL=url)
    assert f"copying the snapshot at index {saved['index']}" in progress and "warning" not in progress
    assert saved["archivedIndex"] > saved["index"]
    assert s3.restorable_index("live") == saved["archivedIndex"]
    restored, _ = s3.exctl(
        "snapshot", "restore", f"s3://{BUCKET}/live", "--data-dir", tmp_path / "node", "--id", 9, keys=s3.reader)
    assert restored["index"] == saved["archivedIndex"]


@needs_minio
def test_neither_role_can_do_more_than_its_job(s3):
    # The backup role may read a snapshot's manifest, but none of its data.
    file = s3.back_up("roles")[0]["directory"].removeprefix(f"s3://{BUCKET}/") + "/CURRENT"
    version = s3.store.client.head_object(Bucket=BUCKET, Key=file)["VersionId"]
    writer, reader = s3.store.connect("s3", s3.writer), s3.store.connect("s3", s3.reader)
    for call, options in ((writer.get_object, {}), (writer.delete_object, {"VersionId": version}),
                          (reader.delete_object, {}), (reader.put_object, {"Body": b""})):
        with pytest.raises(Exception, match="AccessDenied|WORM protected"):
            call(Bucket=BUCKET, Key=file, **options)


def test_log_objects_are_merged_and_leftovers_removed_with_the_shipped_policy(s3):
    saved, _ = s3.back_up("merge")
    prefix, pages = f"merge/{saved['exchangeId']}", {}
    authorization = {"Authorization": f"Bearer {s3.cluster.token}"}
    first = saved["archivedIndex"] + 1
    # What 256 earlier runs would have written.
    while len(pages) < 256:
        last = s3.trade()
        page = exchange(s3.cluster.admin_ports[0], "GET", f"/admin/v1/log?from={first}", headers=authorization)[2]
        if s3.cluster.told(0)["commitIndex"] == last:
            pages[f"{prefix}/log-{first:020}"], first = gzip.compress(page), last + 1
    leftover = f"{prefix}/snapshot-{1:020}-20200101T000000Z-n1/000001.sst"
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(s3.put, [*pages, leftover], [*pages.values(), b"incomplete"]))
    _, warnings = s3.back_up("merge")
    assert "warning" not in warnings
    assert len(s3.store.keys(BUCKET, f"{prefix}/log-")) < 5 and not s3.store.keys(BUCKET, leftover)
    assert s3.restorable_index("merge") >= last


def test_the_log_is_archived_although_a_cleanup_or_a_snapshot_fails(s3):
    saved, _ = s3.back_up("denied")
    s3.put(f"denied/{saved['exchangeId']}/snapshot-{1:020}-20200101T000000Z-n1/000001.sst", b"incomplete")

    def deny_snapshots(request):
        is_denied = request.command != "GET" and "/snapshot-" in request.path
        return error(403, "AccessDenied") if is_denied else s3.store.forward(request)

    with stand_in(deny_snapshots) as url:
        index = s3.trade()
        report, warnings = s3.back_up("denied", AWS_ENDPOINT_URL=url)
        assert "warning: cannot remove" in warnings and "AccessDenied" in warnings
        assert report["archivedIndex"] >= index
        index = s3.trade()
        s3.exctl("backup", "once", "--to", f"s3://{BUCKET}/denied", "--every", "1s", AWS_ENDPOINT_URL=url,
                 expect=FAILED)
    assert s3.restorable_index("denied") >= index


@pytest.mark.parametrize("multipart", [False, pytest.param(True, marks=needs_minio)])
def test_a_backup_survives_throttling_conflicts_and_lost_responses(s3, multipart):
    attempts, connections = collections.Counter(), set()

    def unreliable(request):
        if "turn-probe-" in request.path:
            return s3.store.forward(request)
        connections.add(request.client_address)
        attempts[request.command, request.path] += 1
        attempt = attempts[request.command, request.path]
        if request.path.endswith("prefix=" + urllib.parse.quote(prefix, safe="")) and attempt == 1:
            return error(503, "SlowDown")
        if "If-None-Match" not in request.headers or attempt > 2:
            return s3.store.forward(request)
        if attempt == 1:
            return error(200, "InternalError") if multipart else error(409, "ConditionalRequestConflict")
        assert s3.store.forward(request)[0] == 200
        return None

    folder = f"faults-{multipart}"
    prefix = f"{folder}/{s3.cluster.told(0)['exchangeId']}/snapshot-"
    with stand_in(unreliable) as url:
        saved, _ = s3.back_up(folder, AWS_ENDPOINT_URL=url, **({"EXCTL_DRILL_MULTIPART": "1"} if multipart else {}))
    assert saved["directory"] and s3.restorable_index(folder) >= saved["index"]
    assert any("uploadId" in path for _, path in attempts) == multipart
    assert len(connections) < attempts.total() / 2


def test_the_bucket_is_reached_through_a_proxy_and_the_admin_port_never(s3):
    hosts = set()

    def proxy(request):
        hosts.add(urllib.parse.urlsplit(request.path).netloc)
        return s3.store.forward(request)

    # libcurl resolves names below localhost to loopback itself, but Castle does not exempt them from the proxy.
    bucket = f"store.localhost:{s3.store.port}"
    with stand_in(proxy) as url:
        variables = {"http_proxy": url, "no_proxy": "", "NO_PROXY": ""}
        s3.back_up("proxy", **variables)
        s3.exctl("status", CASTLE_ADMIN_URLS=f"http://node.localhost:{s3.cluster.admin_ports[0]}", **variables)
        assert not hosts
        s3.back_up("proxy", AWS_ENDPOINT_URL=f"http://{bucket}", **variables)
    assert hosts == {bucket}


def credential_service(key, secret):
    """Stands in for instance metadata (IMDSv2 only), a container agent and STS."""
    expiry = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
    fields = {"AccessKeyId": key, "SecretAccessKey": secret, "Expiration": expiry}
    roles = "/latest/meta-data/iam/security-credentials/"

    def respond(request):
        route, headers = (request.command, request.path), request.headers
        if route == ("PUT", "/latest/api/token") and "X-aws-ec2-metadata-token-ttl-seconds" in headers:
            return 200, b"session"
        if headers["X-aws-ec2-metadata-token"] == "session" and route in (("GET", roles), ("GET", roles + "node")):
            return 200, b"node" if request.path == roles else json.dumps(fields).encode()
        if route == ("GET", "/task") and headers["Authorization"] == "a+token":
            return 200, json.dumps(fields).encode()
        if urllib.parse.parse_qs(request.body.decode()).get("WebIdentityToken") == ["a+token"]:
            return 200, "".join(f"<{name}>{value}</{name}>" for name, value in fields.items()).encode()
        return 401, b""

    return stand_in(respond)


def test_each_source_of_the_credential_chain_opens_the_bucket(s3, tmp_path):
    s3.back_up("chain")
    key, secret = s3.reader
    token, config = tmp_path / "token", tmp_path / ".aws" / "config"
    token.write_text("a+token\n")
    (tmp_path / "keys").write_text(json.dumps({"Version": 1, "AccessKeyId": key, "SecretAccessKey": secret}))
    config.parent.mkdir()
    config.write_text(
        f"[profile static]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n"
        f"[profile process]\ncredential_process = cat '{tmp_path}/keys'\n"
        "[profile role]\nrole_arn = arn:aws:iam::123456789012:role/restore\nsource_profile = static\n")

    def status(**options):
        return s3.exctl(
            "snapshot", "status", f"s3://{BUCKET}/chain", keys=("", ""), HOME=str(tmp_path), AWS_CONFIG_FILE="",
            **options)

    with credential_service(key, secret) as url:
        metadata = {"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": url}
        sources = [
            metadata, {"AWS_PROFILE": "static"}, {"AWS_PROFILE": "process"},
            {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/task", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token)},
            {"AWS_WEB_IDENTITY_TOKEN_FILE": str(token), "AWS_ROLE_ARN": "restore", "AWS_ENDPOINT_URL_STS": url}]
        # MinIO's STS issues real session credentials for any role name.
        for variables in sources + [{"AWS_PROFILE": "role"}] * HAS_MINIO:
            assert len(status(**variables)[0]) == 1, variables
    assert "no AWS credentials found" in status(expect=FAILED)[1]
    with stand_in(lambda request: (404, b"")) as url:
        _, message = status(expect=FAILED, **{**metadata, "AWS_EC2_METADATA_SERVICE_ENDPOINT": url})
    assert "no EC2 instance role" in message and "AWS_ACCESS_KEY_ID" in message
