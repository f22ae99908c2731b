"""Repeats the recorded requests of a release, and lists the differences between the old and the new responses."""

import hashlib
import itertools
import json

from castle import until

# These values depend on the binary or the current time, not on the stored data.
MOVING = {"newestLevel", "serverTime", "updateTime"}
# Releases up to 0.4 showed the largest 64-bit integer for a disabled maximum.
CORRECTED = {
    "9223372036854.77580700": "2000000000000.00000000", "92233720368547758.07000000": "10000000000000.00000000"}
# After a restore, new ids have at least 14 digits.
JUMPED_ID = 10**13
# The data of release 0.6 records a long list as an object with these keys.
DIGEST = {"keys", "count", "sha256"}


def digest(rows, keys):
    """Returns the length of a list, and a hash of these keys of its rows. A dot separates nested keys."""
    def flat(row, prefix=""):
        for key, value in row.items():
            yield from flat(value, f"{prefix}{key}.") if isinstance(value, dict) else [(prefix + key, value)]

    values = json.dumps([[row.get(key) for key in keys] for row in map(dict, map(flat, rows))])
    return {"keys": keys, "count": len(rows), "sha256": hashlib.sha256(values.encode()).hexdigest()}


def differences(found: object, wanted: object, place: str = "", loose: bool = False) -> list[str]:
    """Lists what `found` lacks or changes. Additional keys are allowed.

    `loose` allows what changed on purpose after release 0.1: more filters, and another order of a list's legs.
    """
    if isinstance(wanted, dict) and wanted.keys() == DIGEST and isinstance(found, list):
        found = digest(found, wanted["keys"])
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
    if place.endswith(".maxNotional"):
        wanted = CORRECTED.get(wanted, wanted)
    is_equal = type(found) is type(wanted) and found == wanted
    return [] if is_equal else [f"{place} was {wanted!r:.200} and is {found!r:.200}"]


def api_differences(release, questions):
    """Asks every node, because some read old rows from history files and others from the state store."""
    cluster, wrong = release.cluster, []
    for question, (place, node) in itertools.product(questions, enumerate(cluster.processes)):
        found = cluster.call("GET", question["path"], question["as"], place, **question["parameters"])
        found = found.decode() if isinstance(found, bytes) else found
        name = f"node {node}: {question['path']} {question['parameters']} as {question['as']}"
        wrong += differences(found, question["answer"], name, loose=not release.users)
    return wrong


def restored_differences(release, questions):
    """Like `api_differences`, for a restored cluster, whose ids jump and which has no proof of liabilities."""
    wrong = []
    for question in (one for one in questions if "reserves" not in one["path"]):
        if question["path"] == "/api/v3/depth":
            update = release.cluster.call("GET", question["path"], **question["parameters"])["lastUpdateId"]
            wrong += [f"depth {question['parameters']} has the update id {update}"] if update < JUMPED_ID else []
            question = {**question, "answer": {**question["answer"], "lastUpdateId": update}}
        wrong += api_differences(release, [question])
    return wrong


def response_differences(release, recorded):
    """Compares the APIs for programs, customers and operators, and exctl. The users must be logged in."""
    wrong = api_differences(release, recorded["answers"])
    for question in recorded.get("pages", []):
        _, headers, text = release.browsers[question["as"]].raw("GET", f"/castle/v1/{question['path']}")
        found = json.loads(text) if "json" in headers["Content-Type"] else text.decode()
        wrong += differences(found, question["answer"], f"page {question['path']} as {question['as']}")
    for question in recorded.get("admin", []):
        _, found = release.send(question["as"], "GET", question["path"])
        wrong += differences(found, question["answer"], f"admin {question['path']} as {question['as']}")
    if release.users:
        release.use_exctl_as(release.names.admin)
    for question in recorded["operator"]:
        found = release.cluster.ctl(*question["exctl"])
        wrong += differences(found, question["answer"], f"exctl {' '.join(question['exctl'])}", not release.users)
    return wrong


def prefix_differences(text, wanted, place):
    """Compares the first JSON lines of a log that has grown since the recording."""
    return differences([json.loads(line) for line in text.splitlines()[:len(wanted)]], wanted, place)


def event_differences(text, expected, place):
    """Compares the events up to the recorded state hash with their list, or with a digest for each type."""
    if isinstance(expected["events"], list):
        return prefix_differences(text, expected["events"], place)
    by_type = {}
    for event in map(json.loads, text.splitlines()):
        if int(event["sequence"].partition("-")[0]) <= expected["stateHash"]["index"]:
            by_type.setdefault(event["type"], []).append(event)
    return differences(by_type, expected["events"], place)


def assert_none(wrong):
    assert not wrong, f"{len(wrong)} differences:\n" + "\n".join(wrong[:50])


def wait_for(find, wanted):
    """Waits until the result of `find` has no differences from `wanted`."""
    until(60, lambda: "\n".join(differences(find(), wanted, "result")), lambda: not differences(find(), wanted), 0.1)
