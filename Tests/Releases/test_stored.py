"""The current binaries must open the data of every release, return the recorded responses, and continue from there.

Each folder beside this file holds the data directories of one release and the responses that the release gave.
"""

import itertools
import json
import pathlib
import shutil
import tarfile
import tempfile
import time

import pytest

from browser import Browser, totp
from castle import ROOT, exchange
from stored import StoredCluster

RELEASES = sorted(path.parent.name for path in pathlib.Path(__file__).parent.glob("*/expected.json"))
RELEASES_WITH_USERS = [name for name in RELEASES if name != "e1fb382"]

# These values depend on the binary or the current time, not on the stored data.
MOVING = {"newestLevel", "serverTime", "updateTime"}


def differences(found: object, wanted: object, place: str = "", loose: bool = False) -> list[str]:
    """Lists what `found` lacks or changes. Additional keys are allowed.

    `loose` allows what changed on purpose after release 0.1: more filters, and another order of a list's legs.
    """
    if isinstance(wanted, dict) and isinstance(found, dict):
        names = [name for name in wanted if not (loose and name in MOVING)]
        lost = [f"{place}.{name} is gone" for name in names if name not in found]
        return lost + [
            line for name in names if name in found
            for line in differences(found[name], wanted[name], f"{place}.{name}", loose)]
    if loose and place.endswith(".filters"):
        found, wanted = ({entry["filterType"]: entry for entry in entries} for entries in (found, wanted))
        return differences(found, wanted, place, loose)
    if loose and place.endswith(".orders"):
        found, wanted = (sorted(entries, key=lambda order: order["orderId"]) for entries in (found, wanted))
    if isinstance(wanted, list) and isinstance(found, list) and len(wanted) == len(found):
        return [
            line for i, (one, other) in enumerate(zip(found, wanted, strict=True))
            for line in differences(one, other, f"{place}[{i}]", loose)]
    is_equal = type(found) is type(wanted) and found == wanted
    return [] if is_equal else [f"{place} was {wanted!r:.200} and is {found!r:.200}"]


@pytest.fixture
def release(request, monkeypatch):
    """Returns the recorded responses and a copy of the stopped cluster."""
    source = pathlib.Path(__file__).with_name(request.param)
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="castle-", dir=ROOT / ".build"))
    with tarfile.open(source / "data.tar.xz") as archive:
        archive.extractall(scratch, filter="data")
    expected = json.loads((source / "expected.json").read_text())
    # Responses that a later release corrected, each with its reason.
    repaired = source / "repaired.json"
    for repair in json.loads(repaired.read_text()) if repaired.exists() else []:
        request_keys = {key: value for key, value in repair.items() if key not in ("why", "answer")}
        questions = expected["answers"] + expected["operator"] + expected.get("pages", [])
        question, = (q for q in questions if request_keys.items() <= q.items())
        question["answer"] = repair["answer"]
    # The nodes run an hour after the recording on any date, so that nothing in the data has expired.
    offset = expected["ended"] // 1000 + 3600 - int(time.time()) if "ended" in expected else 0
    (scratch / "clock").write_text(str(offset))
    monkeypatch.setenv("EXNODE_DRILL_CLOCK", str(scratch / "clock"))
    yield expected, scratch / "data"
    shutil.rmtree(scratch)


def credentials(cluster, user):
    body = {"name": user["name"], "password": user["password"]}
    if "factor" in user:
        body["code"] = totp(user["factor"], time.time() + cluster.ahead / 1000)
    return body


def admin(cluster, token, method, path, body=None):
    raw = json.dumps(body).encode() if body else b""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    status, _, answer = exchange(cluster.admin_ports[0], method, f"/admin/v1/{path}", raw, headers)
    assert status == 200, answer
    return answer


def log_in_operator(cluster, user):
    """Makes exctl run as this operator."""
    path = cluster.folder / f"{user['name']}.login"
    path.touch(0o600)
    path.write_text(admin(cluster, None, "POST", "login", credentials(cluster, user))["token"])
    cluster.token_file = path.name


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def user_differences(cluster, expected):
    """Compares logins, the page's routes, the audit log and the events. Leaves exctl logged in as an admin."""
    users, wrong = expected["people"], []
    assert cluster.exctl("account", "list").returncode != 0, "the admin token has regained its rights"
    browsers = {name: Browser(cluster) for name in ("ada", "bob")}
    for name, browser in browsers.items():
        browser.send("POST", "login", credentials(cluster, users[name]))
    for question in expected["pages"]:
        _, headers, text = browsers[question["as"]].raw("GET", f"/castle/v1/{question['path']}")
        found = json.loads(text) if "json" in headers["Content-Type"] else text.decode()
        wrong += differences(found, question["answer"], f"page {question['path']}")
    for user in (users["lou"], users["eve"], {**users["bob"], "password": "not the password at all"}):
        assert Browser(cluster).refusal("POST", "login", credentials(cluster, user)), user["name"]

    log_in_operator(cluster, users["cleo"])
    audit = cluster.run("audit", "export")
    (cluster.folder / "audit.jsonl").write_text(audit)
    cluster.run("audit", "verify", "audit.jsonl")
    events = cluster.run("events", "tail", "--from", "oldest", "--once")
    for name, text in (("trail", audit), ("events", events)):
        wrong += differences(json_lines(text)[:len(expected[name])], expected[name], name)
    work = admin(cluster, expected["connectorToken"], "GET", "custody/withdrawals")
    log_in_operator(cluster, users["ann"])
    return wrong + differences(work, expected["connector"], "custody/withdrawals")


@pytest.mark.parametrize("release", RELEASES, indirect=True)
def test_stored_data_answers_as_its_release_did(release):
    expected, folder = release
    has_users = "people" in expected
    nodes = sorted(int(path.stem.removeprefix("node")) for path in folder.glob("node*.conf"))
    with StoredCluster(folder, nodes) as cluster:
        for node in nodes:
            cluster.run("log", "verify", f"node{node}")
            cluster.run("snapshot", "verify", f"node{node}")
        cluster.start(*nodes)
        cluster.wait()
        cluster.know(expected["keys"])

        hashes = {entry["index"]: entry["stateHash"] for entry in cluster.ctl("status")[0]["hashes"]}
        recorded = expected["stateHash"]
        assert hashes.get(recorded["index"]) == recorded["value"]
        wrong = []
        # Some nodes read old rows from history files, others from the state store.
        for question, place in itertools.product(expected["answers"], range(len(nodes))):
            found = cluster.call("GET", question["path"], question["as"], place, **question["parameters"])
            name = f"node {nodes[place]}: {question['path']} {question['parameters']}"
            wrong += differences(found, question["answer"], name, loose=not has_users)
        if has_users:
            wrong += user_differences(cluster, expected)
        for question in expected["operator"]:
            found = cluster.ctl(*question["exctl"])
            wrong += differences(found, question["answer"], f"exctl {' '.join(question['exctl'])}", not has_users)
        assert not wrong, "\n".join(wrong)

        # Order ids and withdrawals continue where they stopped.
        last = max(
            order["orderId"] for question in expected["answers"]
            if question["path"] in ("/api/v3/allOrders", "/api/v3/openOrders")
            for order in question["answer"] if order["symbol"] == "BTCUSDT")
        order = cluster.call(
            "POST", "/api/v3/order", "maker", symbol="BTCUSDT", side="BUY", type="LIMIT", timeInForce="GTC",
            price="50000", quantity="0.001")
        assert order["orderId"] == last + 1
        if has_users:
            sent = next(one for one in expected["connector"]["withdrawals"] if one["state"] == "sent")
            confirmed = admin(cluster, expected["connectorToken"], "POST", "withdrawals/confirm", {"id": sent["id"]})
            assert confirmed["state"] == "confirmed"
            ada = expected["people"]["ada"]
            assert Browser(cluster).login(ada["name"], ada["password"], code=ada["recoveryCodes"][0])["account"]
        assert cluster.ctl("verify")["equal"] is True


def restore(cluster, source, *options):
    """Restores into a new cluster whose only member is node 9, and returns the output of exctl."""
    output = cluster.run("snapshot", "restore", source, "--data-dir", "node9", "--id", "9", *options)
    shutil.copy(cluster.folder / "node1.conf", cluster.folder / "node9.conf")
    cluster.start(9, id="9", data_dir="node9")
    cluster.wait()
    assert [member["id"] for member in cluster.ctl("member", "list")] == [9]
    return output


@pytest.mark.parametrize("release", RELEASES, indirect=True)
def test_a_stored_snapshot_begins_a_cluster_that_trades(release):
    expected, folder = release
    snapshot = expected["snapshot"]
    with StoredCluster(folder, [9]) as cluster:
        assert differences(cluster.ctl("snapshot", "status", "node1")[0], snapshot) == []
        restore(cluster, snapshot["directory"])
        cluster.know(expected["keys"])

        def trades():
            return cluster.call("GET", "/api/v3/historicalTrades", symbol="ETHUSDT", fromId=1, limit=1000)

        # The trades before the snapshot are there, and the next one follows them.
        before = trades()
        recorded = next(
            question["answer"] for question in expected["answers"]
            if question["path"] == "/api/v3/historicalTrades" and question["parameters"]["symbol"] == "ETHUSDT")
        assert before and differences(before, recorded[:len(before)]) == []
        order = cluster.call(
            "POST", "/api/v3/order", "taker", symbol="ETHUSDT", side="SELL", type="MARKET", quantity="0.1")
        assert order["status"] == "FILLED", order
        assert trades()[len(before)]["id"] == before[-1]["id"] + 1


@pytest.mark.parametrize("point", ["stateHash", "beforeErasure"])
@pytest.mark.parametrize("release", RELEASES_WITH_USERS, indirect=True)
def test_a_stored_backup_restores_to_the_recorded_state(release, point):
    expected, folder = release
    users = expected["people"]
    with StoredCluster(folder, [9]) as cluster:
        assert differences(cluster.ctl("snapshot", "verify", "backups"), expected["backup"]) == []
        assert expected[point]["value"] in restore(cluster, "backups", "--to-index", str(expected[point]["index"]))
        assert Browser(cluster).send("POST", "login", credentials(cluster, users["ada"]))["account"]
        log_in_operator(cluster, users["ann"])
        assert cluster.exctl("person", "show", users["ada"]["name"]).returncode == 0
        assert cluster.exctl("person", "show", users["eve"]["name"]).returncode != 0, "an erased user is back"
