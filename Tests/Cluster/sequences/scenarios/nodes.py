"""Operators copy and verify the data, and change the members of the cluster."""

import contextlib

from castle import Refused

from ..clients import Admin
from ..sequence import Unavailable
from ..values import ANY, INT64, SYMBOL


def eventually(s, route, *arguments, **fields):
    """Repeats a request that the cluster rejects until its members have reported or caught up."""
    def send():
        with contextlib.suppress(Refused, Unavailable):
            return Admin(s)(route, *arguments, **fields)

    return s.wait(f"{route} never succeeds", send)


def maintenance(s):
    admin = Admin(s)
    status = admin("GET status")
    position = {"exchangeId": status["exchangeId"], "index": 1}
    admin("POST log/archived", **position, time=INT64, snapshotDue=INT64, damage=s.text(4000, ANY))
    admin("POST backups/verified", **position)
    admin("GET log", **{"from": status["appliedIndex"]})
    # The node only writes this id to a file, for the demo's script.
    admin("POST demo/kill", id=1)
    snapshot = eventually(s, "POST snapshots")["snapshot"]
    admin("GET snapshots/{n}/manifest", snapshot)
    admin("GET snapshots/{n}/files/{file}", snapshot, 0, **{"from": 1})
    admin("POST snapshots/{n}/copied", snapshot)
    admin("POST verify/history")
    admin("POST verify/history", index=eventually(s, "POST verify")["index"])
    eventually(s, "POST keys/reseal")
    admin("POST keys/reseal", key=INT64, person=INT64)


def history(s):
    """Renders every event and audit record of the other scenarios."""
    for route, position in (("GET events", "sequence"), ("GET audit", "number")):
        page = Admin(s)(route)
        while page:
            # Clients see an engine fault only as a closed market. No scenario halts a market itself.
            halts = [event for event in page if event.get("status") == "HALT"]
            assert not halts, f"an engine fault has halted a market: {halts}"
            page = Admin(s)(route, after=page[-1][position])


def membership(s):
    """Node 4 joins and is replaced by node 5, which leaves again. Both must first load all earlier changes."""
    venue = s.venue

    def change(action, members, **fields):
        def is_done():
            with contextlib.suppress(Refused, Unavailable):
                listed = Admin(s)("GET members")
                if {one["id"]: one["standing"] for one in listed if one["id"] > 3} == members:
                    return True
                Admin(s)(f"POST members/{action}", **fields)

        s.wait(f"members/{action} does not finish", is_done)
        # The change proves the success, even if its response timed out.
        venue.succeeded.add(f"admin POST members/{action}")

    eventually(s, "POST leader/transfer")
    for action in ("drain", "undrain"):
        eventually(s, "POST nodes/{id}/" + action, (s.node + 1) % 3 + 1)
    for _ in range(2):
        venue.start(venue.grow())
    change("add", {4: "learner"}, id=4, learner=True)
    change("promote", {4: "voter"}, id=4)
    change("replace", {5: "voter"}, id=4, **{"with": 5})
    change("remove", {}, id=5)
    for node in (3, 4):
        venue.kill(node)
        venue.processes[node] = None


def restore(s):
    """Confirms the steps after a forced recovery, which releases the funds of all other scenarios."""
    admin = Admin(s)
    account = admin("POST accounts", name=s.name(20, SYMBOL))["accountId"]
    for terms in admin("GET networks")["networks"]:
        name = {"network": terms["network"]}
        # Another process may have the lease.
        with s.optional():
            admin("POST custody/lease", **name, holder="host", process=1, seconds=60, reconciling=True)
            admin("POST withdrawals/repeat", id=s.name(64), accountId=account, **name, asset=terms["asset"], amount="1",
                  fee="0", address=s.name(128))
    # Their holds end only with a later statement.
    banks = {one["network"] for one in admin("GET bank/accounts")["accounts"] if one["lastDay"]}
    for step in admin("GET restore")["steps"]:
        network = {"network": step["network"]} if step["network"] else {}
        if network:
            admin("POST restore/confirm", step="deposits", **network)
        if step["step"] == "open":
            admin("POST restore/open", note=s.note())
        elif step["network"] not in banks:
            admin("POST restore/confirm", step=step["step"], **network, note=s.note())
