"""Revoked links stay revoked on three nodes, and closing an operator names the credentials that they created."""

import re
import signal

import pytest
from browser import Browser, invite
from castle import Cluster, Refused
from people import PASSWORD, Clock, Operator
from test_exctl import DONE, exctl, ok
from test_people import invited

REVOKED = (410, "error.linkRevoked")


@pytest.fixture(scope="module")
def cluster():
    running = Cluster()
    running.clock = Clock(running)
    with running.environment(running.clock.variables), running:
        yield running


def change(cluster, name, action, **body):
    return cluster.admin("POST", f"/admin/v1/people/{name}/{action}", body)


def accept(cluster, link, node):
    """Returns the status and the error key of the first step in accepting an invitation."""
    body = {"token": link, "password": PASSWORD}
    try:
        if "#" in link:
            Browser(cluster).accept(link, node=node)
        else:
            cluster.admin("POST", "/admin/v1/accept", body, node)
    except Refused as refused:
        return refused.status, refused.body.get("key")
    return 200, None


@pytest.mark.parametrize("loss", ["close", "lock", "demote"])
def test_an_invitation_ends_with_the_right_to_issue_it(cluster, loss):
    admin = invited(cluster, loss, "admin")
    operators = admin.proven("people", {"name": f"{loss}-again", "roles": ["admin", "treasury"]})["link"]
    customers = admin.proven("people", {"name": f"{loss}@example.com", "account": "new"})["link"]
    # The nodes must know the issuer from their stored rows too.
    for node in range(3):
        cluster.kill(node, signal.SIGTERM)
    cluster.serve(0, 1, 2)
    if loss == "demote":
        change(cluster, loss, "roles", roles=["support"])
        change(cluster, loss, "roles", roles=["admin"])
    else:
        change(cluster, loss, loss)
    if loss == "lock":
        change(cluster, loss, "unlock")
    assert [accept(cluster, operators, node) for node in range(3)] == [REVOKED] * 3
    assert accept(cluster, customers, 1) == ((200, None) if loss == "demote" else REVOKED)
    Operator(cluster, f"{loss}-again", change(cluster, f"{loss}-again", "link")["link"], 2, cluster.clock).login()
    cluster.check_hashes()


def test_a_new_invitation_revokes_the_earlier_one(cluster):
    first = invite(cluster, "twice@example.com")
    second = cluster.admin("POST", "/admin/v1/people/twice@example.com/link", {}, 1)["link"]
    assert [accept(cluster, link, 2) for link in (first, second)] == [REVOKED, (200, None)]


def test_closing_an_operator_lists_their_service_tokens_and_keys(cluster):
    admin = invited(cluster, "leaver", "admin")
    service = admin.proven("services", {"name": "hot-wallet", "role": "custody"})
    key = admin.proven("accounts", {"name": "desk"})["apiKey"]
    code, out, err = exctl(cluster, "person", "close", "leaver")
    assert code == DONE, err
    remedies = re.findall(r"exctl (.*)", out)
    assert remedies == [f"person close {service['person']}", f"key revoke {key}"] and "hot-wallet" in out
    for remedy in remedies:
        ok(cluster, *remedy.split())
    assert ok(cluster, "person", "close", "leaver")["created"] == {"services": [], "keys": []}
