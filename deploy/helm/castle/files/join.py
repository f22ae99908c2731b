#!/usr/bin/env python3
"""Admits every pod that has started with an empty volume, in place of its lost node. Run it in any voter's pod.

It is safe to run again, and exits with 0 only when the pods of all regions are ready voters.
"""

import argparse
import subprocess
import time

import pod
from pod import GUIDE, Failure, Status, Voter, log

# The time for a new pod to start, and for the others to learn its address.
START_SECONDS = 120


def exctl(*words: object) -> None:
    command = ["exctl", *map(str, words)]
    log(" ".join(command))
    # Copying a large state takes hours.
    if subprocess.run([*command, "--wait", "86400"]).returncode != 0:
        raise Failure("the membership change failed; correct the problem above, and run this command again")


def leader_among(statuses: dict[Voter, Status]) -> Status:
    return max(statuses.values(), key=lambda status: (status["role"] == "leader", status["term"]))


def obstacle(statuses: dict[Voter, Status]) -> str | None:
    """Returns the reason why the membership cannot be changed yet."""
    for voter, status in statuses.items():
        if "id" not in status:
            return f"{voter} runs no node: {status.get('error')}"
    leader = leader_among(statuses)
    if leader["role"] != "leader":
        return f"the cluster has no leader. If two volumes are lost, follow 'Recover from two lost volumes' in {GUIDE}"
    for voter, status in statuses.items():
        if status["id"] not in pod.member_ids(leader) and status["id"] <= pod.highest_id(leader):
            return (f"{voter} runs node {status['id']}, which the cluster can no longer admit. If the pod does not"
                    f" take a new id, run `kubectl delete pvc/data-{voter.name} pod/{voter.name}`")
    return None


def wait_for_nodes(seconds: int = START_SECONDS) -> tuple[dict[Voter, Status], Status]:
    """Returns the statuses of all pods, and that of the leader."""
    statuses: dict[Voter, Status] = {}

    def poll() -> str | None:
        statuses.update({voter: voter.status() for voter in pod.voters()})
        return obstacle(statuses)

    pod.wait(seconds, poll)
    return statuses, leader_among(statuses)


def admit(voter: Voter, number: int, leader: Status, running: list[int]) -> None:
    lost = [member for member in leader["members"] if member["id"] not in running and (
        member["standing"] != "learner" or member["address"] == voter.peer_address)]
    # A learner at this address is left over from a replacement that lost its volume too.
    for member in lost:
        if member["standing"] == "learner":
            exctl("member", "remove", member["id"])
    replaced = sorted(
        (member["address"] != voter.peer_address, member["id"]) for member in lost if member["standing"] != "learner")
    if replaced:
        exctl("member", "replace", replaced[0][1], "--with", number)
    else:
        exctl("member", "add", number)


def wait_until_ready() -> None:
    """Waits until all pods are ready voters, for as long as one of them is catching up."""
    deadline = time.monotonic() + START_SECONDS
    while True:
        statuses, leader = wait_for_nodes()
        members = {member["id"]: member for member in leader["members"]}
        behind = {voter: status for voter, status in statuses.items()
                  if not status["ready"] or members.get(status["id"], {}).get("standing") != "voter"}
        if not behind:
            return log("all pods are ready voters: " + ", ".join(
                f"{voter} is node {status['id']}" for voter, status in statuses.items()))
        if any(members.get(status["id"], {}).get("replication") == "snapshot" for status in behind.values()):
            deadline = time.monotonic() + START_SECONDS
        if time.monotonic() > deadline:
            raise Failure("; ".join(
                f"{voter} is not a ready voter: {status['reason'] or 'see exctl member list'}"
                for voter, status in behind.items()))
        time.sleep(1)


def admit_all() -> None:
    while True:
        statuses, leader = wait_for_nodes()
        ids = {status["id"]: voter for voter, status in statuses.items()}
        # The cluster accepts new ids only in ascending order.
        outside = sorted(set(ids) - set(pod.member_ids(leader)))
        if not outside:
            return wait_until_ready()
        admit(ids[outside[0]], outside[0], leader, list(ids))


if __name__ == "__main__":
    argparse.ArgumentParser(description=__doc__).parse_args()
    pod.run(admit_all)
