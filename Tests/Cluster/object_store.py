"""An object store on loopback, and a proxy that adds latency and faults to it.

The store is MinIO, which scripts/tools.sh installs. Without it, moto takes its place and pytest prints a warning.
"""

import contextlib
import http.server
import json
import os
import pathlib
import secrets
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import warnings

import boto3
from botocore.exceptions import EndpointConnectionError

from castle import ROOT, connection_to, free_ports, until

REGION = "eu-central-1"
MINIO = ROOT / ".build" / "tools" / "minio" / "bin"
HAS_MINIO = (MINIO / "minio").exists() and (MINIO / "mc").exists()
ALLOW_ALL = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}


def shipped_policy(name, bucket):
    """Returns a policy of the Terraform module, from the template that the module renders."""
    text = (ROOT / "deploy" / "aws" / "cluster" / "policies" / f"{name}.json").read_text()
    return json.loads(text.replace("${bucket_arn}", f"arn:aws:s3:::{bucket}"))


class ObjectStore:
    """A store that checks signatures and has the bucket `venue`. With a certificate and its key it uses TLS."""

    def __init__(self, certificate=None, key=None):
        self.tls = (certificate, key) if certificate else None
        self.port, = free_ports(1)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.port}"
        self.key, self.secret = "administrator", secrets.token_hex(16)

    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="store-", dir=ROOT / ".build"))
        self.process = self._start_minio() if HAS_MINIO else self._start_moto()
        try:
            until(120, "the object store does not start", self._listens)
            if not HAS_MINIO:
                self.key, self.secret = self.add_user(ALLOW_ALL)
            self.client = self.connect("s3")
            until(60, "the object store is not ready", self._is_ready)
            self.add_bucket("venue")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.folder)

    def _start_minio(self):
        certificates = self.folder / "certs"
        certificates.mkdir()
        for source, name in zip(self.tls or (), ("public.crt", "private.key"), strict=False):
            shutil.copy(source, certificates / name)
        settings = {
            "HOME": str(self.folder), "MINIO_ROOT_USER": self.key, "MINIO_ROOT_PASSWORD": self.secret,
            "MINIO_SITE_REGION": REGION, "MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off", "MINIO_BROWSER": "off"}
        return subprocess.Popen(
            [MINIO / "minio", "server", "--quiet", "--address", f"127.0.0.1:{self.port}", "--certs-dir", certificates,
             self.folder / "data"], env=settings, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def _start_moto(self):
        warnings.warn("MinIO is not installed: the S3 tests use moto instead", stacklevel=1)
        tls = ["--ssl-cert", self.tls[0], "--ssl-key", self.tls[1]] if self.tls else []
        # moto checks signatures after the three calls that create the first user.
        return subprocess.Popen(
            [sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(self.port), *tls],
            env={**os.environ, "INITIAL_NO_AUTH_ACTION_COUNT": "3", "S3_IGNORE_SUBDOMAIN_BUCKETNAME": "true"},
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def _is_ready(self):
        # MinIO opens its port briefly to check that it is free, so `_listens` can succeed too early.
        with contextlib.suppress(self.client.exceptions.ClientError, EndpointConnectionError):
            return self.client.list_buckets()

    def connect(self, service, keys=None):
        key, secret = keys or (self.key, self.secret)
        return boto3.client(
            service, endpoint_url=self.url, region_name=REGION, aws_access_key_id=key, aws_secret_access_key=secret)

    def variables(self, keys=None):
        """Returns the environment that leads exnode and exctl to this store."""
        key, secret = keys or (self.key, self.secret)
        return {
            "AWS_ENDPOINT_URL": self.url, "AWS_REGION": REGION, "AWS_ACCESS_KEY_ID": key,
            "AWS_SECRET_ACCESS_KEY": secret}

    def add_bucket(self, name, locked=False):
        self.client.create_bucket(
            Bucket=name, CreateBucketConfiguration={"LocationConstraint": REGION}, ObjectLockEnabledForBucket=locked)
        if locked:
            self.client.put_object_lock_configuration(Bucket=name, ObjectLockConfiguration={
                "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 30}}})

    def add_user(self, policy):
        """Creates a user with an IAM policy, and returns the access key and the secret."""
        name, secret = f"user{secrets.token_hex(4)}", secrets.token_hex(16)
        if not HAS_MINIO:
            iam = self.connect("iam")
            iam.create_user(UserName=name)
            iam.put_user_policy(UserName=name, PolicyName=name, PolicyDocument=json.dumps(policy))
            key = iam.create_access_key(UserName=name)["AccessKey"]
            return key["AccessKeyId"], key["SecretAccessKey"]
        file = self.folder / f"{name}.json"
        file.write_text(json.dumps(policy))
        settings = {
            "HOME": str(self.folder), "MC_CONFIG_DIR": str(self.folder / "mc"), "MC_UPDATE": "off",
            "MINIO_UPDATE": "off", "MC_HOST_store": self.url.replace("://", f"://{self.key}:{self.secret}@")}
        for command in (["user", "add", "store", name, secret], ["policy", "create", "store", name, file],
                        ["policy", "attach", "store", name, "--user", name]):
            done = subprocess.run([MINIO / "mc", "admin", *command], env=settings, capture_output=True, text=True)
            assert done.returncode == 0, done.stderr
        return name, secret

    def keys(self, bucket, prefix=""):
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=prefix)
        return [one["Key"] for page in pages for one in page.get("Contents", [])]

    def forward(self, request):
        """Sends a request that a `stand_in` received to the store, and returns the response."""
        trust = ssl.create_default_context(cafile=os.environ["AWS_CA_BUNDLE"]) if self.tls else None
        return forward(request, self.port, trust)

    def delayed(self, seconds):
        """Returns a `stand_in` for the store that adds latency to each request."""
        return stand_in(lambda request: time.sleep(seconds) or self.forward(request))


def forward(request, port, tls=None):
    """Sends a request that a `stand_in` received to a port on loopback, and returns the response."""
    target = urllib.parse.urlsplit(request.path)._replace(scheme="", netloc="").geturl()
    with contextlib.closing(connection_to(port, 60, tls)) as connection:
        connection.request(request.command, target, request.body or None, dict(request.headers))
        response = connection.getresponse()
        return response.status, response.read(), dict(response.getheaders())


@contextlib.contextmanager
def stand_in(respond, tls=None):
    """Serves HTTP on loopback and yields the URL.

    `respond(request)` returns the status, the body and optionally headers, or None to close the connection instead.
    """

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def serve(self):
            self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            response = respond(self)
            if response is None:
                self.close_connection = True
                return
            status, body, headers = (*response, {})[:3]
            self.send_response_only(status)
            for name, value in headers.items():
                if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                    self.send_header(name, value)
            is_head = self.command == "HEAD"
            self.send_header("Content-Length", headers.get("Content-Length", 0) if is_head else len(body))
            self.end_headers()
            self.wfile.write(b"" if is_head else body)

        do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve

    with http.server.ThreadingHTTPServer(("127.0.0.1", *free_ports(1)), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
