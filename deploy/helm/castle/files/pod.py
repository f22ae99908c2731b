"""Shared by the scripts of the pods: the voters' addresses and status, logging and errors.

A container that restarts gets the newest scripts but keeps its pod's specification, so the scripts must also work with
the environment and mounts of the previous release. They must work with its image too, for a rollback.
"""

import contextlib
import http.client
import http.server
import json
import os
import re
import signal
import socket
import ssl
import sys
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

CONFIG = Path("/etc/castle")
VOLUME = Path("/var/lib/castle")
GUIDE = "docs/operating/kubernetes.md"

# A node's admin status, or the response of a pod that runs no node.
Status = dict[str, Any]


class Failure(Exception):
    """A problem that the operator must solve."""


@dataclass(frozen=True)
class Voter:
    """A pod of the StatefulSet, or of that in another region."""

    # The position among the voters of all regions.
    ordinal: int
    url: urllib.parse.SplitResult
    name: str
    # The host at which the other nodes reach this one.
    host: str
    region: str = ""
    is_local: bool = True
    priority: int | None = None

    def __str__(self) -> str:
        return describe(self.name, self.region)

    @property
    def peer_address(self) -> str:
        return f"{self.host}:9081"

    def get(self, path: str, headers: dict[str, str] | None = None) -> tuple[int, bytes]:
        """Returns the HTTP status and the body, or status 0 and the reason if the pod does not respond."""
        connection = http.client.HTTPConnection(self.url.netloc, timeout=2)
        try:
            if self.url.scheme == "https":
                context = ssl.create_default_context(cafile=os.environ.get("CASTLE_CA"))
                connection = http.client.HTTPSConnection(self.url.netloc, timeout=2, context=context)
            connection.request("GET", path, headers=headers or {})
            response = connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error).encode()
        finally:
            connection.close()

    def status(self) -> Status:
        """Returns the node's status. Without one, the result has an `error`."""
        token = token_text(Path("/etc/castle-secrets/admin.token"))
        body = self.get("/admin/v1/status", {"Authorization": f"Bearer {token}"})[1]
        try:
            status = dict(json.loads(body))
        except (TypeError, ValueError):
            return {"error": body.decode(errors="replace").strip()}
        # DNS caches an address that another pod may have taken over.
        if (found := describe(status.get("pod", self.name), status.get("region", self.region))) != str(self):
            return {"error": f"its address still leads to the pod {found}"}
        return status


def describe(name: str, region: str) -> str:
    return f"{name} in region {region}" if region else name


def token_text(file: Path) -> str:
    """Returns the token in a file of any encoding that exnode accepts. A token consists of printable ASCII."""
    found = re.search(rb"[!-~]+", file.read_bytes().replace(b"\0", b""))
    return found[0].decode() if found else ""


def voters() -> list[Voter]:
    """Returns the voters of all regions, in the same order in each. A connector's pod knows none."""
    if listed := os.environ.get("REGION_VOTERS"):
        return [Voter(ordinal, **entry | {"url": urllib.parse.urlsplit(entry["url"])})
                for ordinal, entry in enumerate(json.loads(listed))]
    urls = os.environ.get("CASTLE_ADMIN_URLS", "").replace(",", " ").split()
    found = []
    for ordinal, url in enumerate(map(urllib.parse.urlsplit, urls)):
        labels = str(url.hostname).split(".")
        found.append(Voter(ordinal, url, name=labels[0], host=".".join(labels[:2])))
    return found


def local_voters() -> list[Voter]:
    return [voter for voter in voters() if voter.is_local]


def statuses() -> list[Status]:
    # The timeouts of a lost region's voters must not add up.
    with ThreadPoolExecutor() as pool:
        return list(pool.map(Voter.status, voters()))


def release() -> str:
    """Returns the name of the StatefulSet, with which the names of the other objects start."""
    return voters()[0].name.removesuffix("-0")


def own_voter() -> Voter:
    name = os.environ["POD"]
    for voter in local_voters():
        if voter.name == name:
            return voter
    remedy = "" if voters()[0].region else ", and add read replicas"
    raise Failure(f"pod {name} is not one of the voters; scale the StatefulSet to {len(local_voters())}{remedy}")


def member_ids(status: Status) -> list[int]:
    """Returns the ids of the members that a node knows, except read replicas. Empty until it has joined a cluster."""
    return [member["id"] for member in status.get("members", []) if member["id"] < 1 << 40]


def highest_id(status: Status) -> int:
    """Returns the highest id that the node's cluster has used, or 0 if the pod runs no node."""
    return int(status.get("highestId", 0))


def has_cluster() -> bool:
    """Returns whether a voter belongs to a cluster."""
    return any(map(member_ids, statuses()))


@contextlib.contextmanager
def serving(port: int, code: int, body: Callable[[], object], tls: ssl.SSLContext | None = None) -> Iterator[None]:
    """Meanwhile answers every request to a port with a status code and JSON. As on a node, TLS is optional."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def setup(self) -> None:
            # A TLS connection starts with the record type of a handshake.
            if tls and self.request.recv(1, socket.MSG_PEEK) == b"\x16":
                self.request = tls.wrap_socket(self.request, server_side=True)
            super().setup()

        def finish(self) -> None:
            super().finish()
            self.request.close()

        def do_GET(self) -> None:
            encoded = json.dumps(body()).encode()
            self.send_response(code)
            self.send_header("Content-Length", str(len(encoded)))
            self.end_headers()
            self.wfile.write(encoded)

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("", port), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def log(text: str) -> None:
    print(f"{time.strftime('%FT%TZ', time.gmtime())} {text}", file=sys.stderr, flush=True)


def wait(seconds: int, obstacle: Callable[[], str | None]) -> None:
    """Waits until `obstacle` returns no reason to wait. Logs each new reason, and fails with the last one."""
    deadline, reported = time.monotonic() + seconds, None
    while reason := obstacle():
        if time.monotonic() > deadline:
            raise Failure(f"gave up after {seconds} seconds, because {reason}")
        if reason != reported:
            log(f"waiting, because {(reported := reason)}")
        time.sleep(1)


def run(main: Callable[[], None]) -> None:
    """Runs a script, and exits with 1 after a `Failure`."""
    # The first process of a container has no default signal handlers.
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    try:
        main()
    except Failure as failure:
        sys.exit(f"error: {failure}")
