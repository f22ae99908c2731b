"""A copy of the stored data of one release, with its recorded responses and the logins of its users.

Not here: running the nodes (stored), comparing responses (comparison).
"""

import collections
import contextlib
import functools
import hashlib
import json
import pathlib
import shutil
import subprocess
import tempfile
from decimal import Decimal

import pytest

from browser import Browser
from castle import ROOT, exchange, extract, stored
from object_store import ObjectStore
from passkey import FLAG, Passkey
from people import App
from stored import StoredCluster, private_key
from test_webhooks import Receiver

HOUR, DAY = 3600, 86_400
RELEASES = sorted(path.parent.name for path in pathlib.Path(__file__).parent.glob("*/expected.json"))
# The data sets that have each feature. A newer one need not repeat the features of an older one.
FEATURES = {feature: names for names, features in {
    ("fe94dda", "12c14f2", "f5d4145", "b500a80"): ("required logins", "erasure in the backup"),
    ("12c14f2", "f5d4145", "b500a80", "c8ce7929"): ("short-lived state", "reports"),
    ("12c14f2", "f5d4145", "b500a80"): ("openid", "expiry"),
    ("12c14f2", "f5d4145"): ("batches", "rebates", "proposed key", "deposit reviews", "open payment"),
    ("f5d4145", "b500a80", "c8ce7929"): ("continuous backup",),
    ("f5d4145", "b500a80"): ("passkeys", "bucket"),
    ("f5d4145",): ("countdowns", "branding and proof", "random id", "discarded deposits", "archived batch"),
    ("b500a80",): (
        "auctions", "links", "verified passkeys", "bank transfers", "webhooks", "ethereum", "evacuation",
        "restored cluster"),
    ("c8ce7929",): ("lease", "protected markets", "support", "replay points", "unfinished work", "successor"),
    ("c8ce7929/connector",): ("failed transfer",),
}.items() for feature in features}
# The nodes' setting, in the data that has history in a bucket.
ARCHIVE = ("--history-archive", "s3://venue/history")
# The only node of a second cluster: the one with a random id, or the restored one.
SECOND_CLUSTER = 7
TREASURER = "treasury-1"
# The nodes raise older data to this behaviour version before they serve.
MINIMUM_VERSION = 23

# The users of each data set by their purpose, as keys of "people" in expected.json.
Names = collections.namedtuple("Names", "admin auditor with_factor without_factor erased locked")
USUAL_NAMES = Names("admin-1", "auditor-1", "secure", "plain", "erased", ["locked"])
NAMES = {
    "fe94dda": Names("ann", "cleo", "ada", "bob", "eve", ["lou"]),
    **dict.fromkeys(FEATURES["deposit reviews"], USUAL_NAMES._replace(locked=["locked", "reversed"]))}


def each_release_with(feature):
    """Runs a test on every data set that has the feature."""
    return pytest.mark.parametrize("release", FEATURES[feature], indirect=True)


def without_keys(value, keys):
    """Returns a JSON value without these keys, at any depth."""
    if isinstance(value, dict):
        return {key: without_keys(inner, keys) for key, inner in value.items() if key not in keys}
    return [without_keys(inner, keys) for inner in value] if isinstance(value, list) else value


def repair(expected, change):
    """Applies one entry of repaired.json."""
    if "report" in change:
        for number, line in change["lines"].items():
            expected["accounting"][change["report"]][int(number)] = line
    elif "removedKeys" in change:
        expected.update(without_keys(expected, change["removedKeys"]))
    elif "record" in change:
        expected["trail"][change["record"] - expected["trail"][0]["number"]] |= change["fields"]
    elif "answered" in change:
        outcome, = (one for one in expected["outcomes"] if one["answer"] == change["answered"])
        outcome["answer"] = change["answer"]
    elif "event" in change:
        digest = expected["events"][change["event"]]
        digest.update(keys=[key for key in digest["keys"] if key not in change["without"]], sha256=change["sha256"])
    else:
        request_keys = {key: value for key, value in change.items() if key not in ("why", "answer", "item")}
        questions = [
            q for recorded in (expected, expected.get("recent", {}))
            for kind in ("answers", "operator", "pages", "admin") for q in recorded.get(kind, [])]
        question, = (q for q in questions if request_keys.items() <= q.items())
        if "item" in change:
            question["answer"][change["item"]] |= change["answer"]
        else:
            question["answer"] = change["answer"]


def read_expected(source):
    """Returns the recorded responses, with the corrections that later releases made on purpose."""
    expected = json.loads((source / "expected.json").read_text(encoding="utf-8"))
    if "connector" in expected:
        # Release 0.2 recorded a single response of the admin API, under keys of its own.
        expected["tokens"] = {"connector": expected["connectorToken"]}
        expected["admin"] = [{"as": "connector", "path": "custody/withdrawals", "answer": expected["connector"]}]
    if "stateHashes" in expected:
        # Release 0.6 recorded these in another form.
        large = expected["large"]
        expected["outcomes"] = [{
            "as": "bidder", "path": "/api/v3/order", "query": large["query"],
            "answer": {**large["answer"], "fills": large["fills"]}}]
        expected["stateHash"], expected["snapshot"] = expected["stateHashes"][-1], {"directory": expected["snapshot"]}
    for question in expected.get("operator", []):
        if question["exctl"] == ["settings"]:
            question["answer"]["level"] = max(question["answer"]["level"], MINIMUM_VERSION)
    repaired = source / "repaired.json"
    for change in json.loads(repaired.read_text()) if repaired.exists() else []:
        repair(expected, change)
    return expected


def copy_data(source, target):
    subprocess.run(["cp", "--archive", "--sparse=always", f"{source}/data", target], check=True)


@functools.cache
def original(source):
    """Unpacks an archive once per process. Most of a log file is zeros, so a sparse copy is much faster."""
    kept = tempfile.TemporaryDirectory(prefix="castle-", dir=ROOT / ".build")
    with tempfile.TemporaryDirectory(dir=kept.name) as full:
        extract(source / "data.tar.xz", full)
        copy_data(full, kept.name)
    return kept


@contextlib.contextmanager
def unpacked(name):
    """Yields a `Release` whose nodes do not run yet."""
    source = pathlib.Path(__file__).parent / name
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="castle-", dir=ROOT / ".build"))
    try:
        copy_data(original(source).name, scratch)
        release = Release(name, read_expected(source), scratch / "data")
        with release.servers, release.cluster:
            yield release
    finally:
        shutil.rmtree(scratch)


class Release:
    """The stored cluster and its clients. `who` is a key of "people" or "tokens" in expected.json."""

    def __init__(self, name, expected, folder):
        self.name, self.expected, self.folder = name, expected, folder
        self.users = expected.get("people", {})
        self.names = NAMES.get(name, USUAL_NAMES) if self.users else None
        self.nodes = sorted(int(path.stem.removeprefix("node")) for path in folder.glob("node[1-4].conf"))
        self.servers = contextlib.ExitStack()
        self.cluster = StoredCluster(folder, self.nodes)
        self.cluster.know(expected["keys"])
        self.tokens = {"token": (folder / "admin.token").read_text().strip(), **expected.get("tokens", {})}
        self.browsers = {}
        self.apps = {
            who: App(user["factor"], self.cluster.clock) for who, user in self.users.items() if "factor" in user}
        for who, step in expected.get("steps", {}).items():
            self.apps[who].last = step

    def has(self, feature):
        return self.name in FEATURES[feature]

    def prepare(self, seconds_later):
        """Starts the bucket, and sets the clocks to `seconds_later` after the recording, so that any date works."""
        self.serve_bucket()
        if "ended" in self.expected:
            self.cluster.set_time(self.expected["ended"] // 1000 + seconds_later)

    def start(self, *nodes, seconds_later=HOUR, is_closed=False, **settings):
        """Starts these nodes, or all stored ones, and waits until they serve."""
        self.prepare(seconds_later)
        self.cluster.start(*nodes or self.nodes, **settings)
        # A closed exchange does not tell the time.
        self.cluster.wait_ready() if is_closed else self.cluster.wait()

    def serve_bucket(self):
        """Starts an object store with the archived history, if the data has any."""
        bucket = self.folder / "bucket" / "venue"
        if self.cluster.variables or not bucket.exists():
            return
        store = self.servers.enter_context(ObjectStore())
        for path, data in stored(bucket):
            store.client.put_object(Bucket="venue", Key=str(path.relative_to(bucket)), Body=data)
        self.cluster.variables = store.variables()

    def write_restored(self, source, *options):
        """Restores into the data directory of node 9, and returns the output of exctl."""
        shutil.rmtree(self.folder / "node9", ignore_errors=True)
        return self.cluster.run("snapshot", "restore", source, "--data-dir", "node9", "--id", "9", *options)

    def restore(self, source, *options, seconds_later=HOUR):
        """Restores and starts a new cluster whose only member is node 9, and returns the output of exctl."""
        output = self.write_restored(source, *options)
        shutil.copy(self.folder / "node1.conf", self.folder / "node9.conf")
        self.cluster.join(9)
        # The node looks for the old voters, and would otherwise use the ports of the recording.
        self.start(
            9, seconds_later=seconds_later, is_closed="--closed" in options, members=[9, *self.nodes], id="9",
            data_dir="node9")
        assert [member["id"] for member in self.cluster.ctl("member", "list")] == [9]
        assert self.cluster.ctl("status")[0]["level"] == MINIMUM_VERSION
        return output

    def send(self, who, method, path, body=None, with_code=False):
        """Sends a request to the admin port, and returns its status and its response."""
        headers = {"Authorization": f"Bearer {self.tokens[who]}"} if who else {}
        if with_code:
            headers["X-Castle-Code"] = self.apps[who].code()
        raw = b"" if body is None else json.dumps(body).encode()
        status, _, answer = exchange(self.cluster.admin_ports[0], method, f"/admin/v1/{path}", raw, headers)
        return status, answer.decode() if isinstance(answer, bytes) else answer

    def admin(self, *request, **options):
        """Like `send`, for a request that must succeed."""
        status, answer = self.send(*request, **options)
        assert status < 300, answer
        return answer

    def credentials(self, who):
        body = {"name": self.users[who]["name"], "password": self.users[who]["password"]}
        return {**body, "code": self.apps[who].code()} if who in self.apps else body

    def log_in(self, who):
        """Logs an operator in at the admin port, or a customer in a new browser."""
        if "roles" in self.users[who]:
            self.tokens[who] = self.admin(None, "POST", "login", self.credentials(who))["token"]
        else:
            self.browsers[who] = Browser(self.cluster)
            assert self.browsers[who].send("POST", "login", self.credentials(who))["account"]

    def signed(self, name, options, port, uses=1, may_verify=True):
        """Returns the headers with a stored passkey's response, after `uses` more uses than were recorded."""
        recorded = self.expected["passkeys"][name]
        seed = hashlib.sha256(f"castle passkey {name}".encode()).digest()
        key = private_key(recorded["algorithm"], seed)
        passkey = Passkey(recorded["algorithm"], f"http://localhost:{port}", key, hashlib.sha256(seed).digest())
        passkey.counter = recorded["counter"] and recorded["counter"] + uses
        flags = FLAG.UP | FLAG.UV if may_verify and recorded.get("verifies") else FLAG.UP
        return passkey.sign({**options, "allowCredentials": [{"type": "public-key", "id": passkey.id}]}, flags=flags)[0]

    def approve_with_passkey(self, proposal, uses=1):
        path, auditor, port = f"proposals/{proposal}/approve", self.names.auditor, self.cluster.admin_ports[0]
        headers = self.signed("console", self.send(auditor, "POST", path, {})[1]["passkey"], port, uses)
        headers["Authorization"] = f"Bearer {self.tokens[auditor]}"
        status, _, answer = exchange(port, "POST", f"/admin/v1/{path}", b"{}", headers)
        assert status == 200, answer

    def free(self, who, asset):
        """Returns a free balance of the account that has the API key `who`."""
        balances = self.cluster.call("GET", "/api/v3/account", who)["balances"]
        return sum(Decimal(entry["free"]) for entry in balances if entry["asset"] == asset)

    def export_webhooks(self, node):
        """Continues the stored export of customers' events. Returns the result of exctl, and the delivered events."""
        self.use_exctl_as("reports")
        with Receiver(self.folder) as receiver:
            done = self.cluster.exctl(
                "events", "export", "--to", receiver.url, "--receiver-ca", str(receiver.authority), "--type",
                "customer*", "--secret-file", "webhook.secret", "--position-file", "webhook.position", node=node)
        return done, receiver.events((self.folder / "webhook.secret").read_text().strip())

    def set_level(self, who, level):
        self.admin("identity", "POST", f"people/{self.users[who]['person']}/level", {"level": level})

    def log_in_with(self, name, node=0, uses=1):
        """Logs the owner of a stored passkey in, in a new browser. Returns the error code, or None."""
        who = self.expected["passkeys"][name]["of"]
        browser = self.browsers[who] = Browser(self.cluster)
        challenge = json.loads(browser.raw("POST", "/castle/v1/login", self.credentials(who), node)[2])["passkey"]
        headers = self.signed(name, challenge, self.expected["ports"][0], uses)
        return json.loads(browser.raw("POST", "/castle/v1/login", self.credentials(who), node, headers)[2]).get("code")

    def use_exctl_as(self, who):
        path = self.folder / f"{who}.login"
        path.touch(0o600)
        path.write_text(self.tokens[who])
        self.cluster.token_file = path.name
