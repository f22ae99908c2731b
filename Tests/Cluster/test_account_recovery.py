"""Operators return a stolen account to its owner, and see why an account is locked."""

import re

from browser import PASSWORD, Browser, customer
from castle import Cluster, Customer, until
from mail_server import Mailbox
from people import Clock
from test_exctl import ok
from test_mail import NEW, flags
from test_markets import rejection
from test_people import invited

OWNER, THIEF = "ada@example.com", "thief@example.com"


def test_a_thief_who_changed_the_address_keeps_nothing():
    mailbox = Mailbox()
    cluster = Cluster(extra=flags(mailbox.port))
    cluster.clock = Clock(cluster)
    with mailbox, cluster.environment(cluster.clock.variables), cluster:
        thief = customer(cluster, OWNER)
        account = thief.send("GET", "me")["account"]
        made = thief.send("POST", "keys", {"permissions": ["trade"], "password": PASSWORD})
        key = Customer(cluster, account, made["apiKey"], made["secretKey"], account)
        thief.send("POST", "email", {"name": THIEF, "password": PASSWORD})
        thief.send("POST", "email/confirm", {"token": mailbox.token(THIEF, "email")})
        Browser(cluster).send("POST", "recover", {"name": THIEF})
        reset, lock = mailbox.token(THIEF, "password"), mailbox.token(THIEF, "freeze")
        Browser(cluster).send("POST", "freeze", {"token": mailbox.token(OWNER, "freeze")})

        ann, ben = invited(cluster, "ann", "support"), invited(cluster, "ben", "risk", "admin")
        invited(cluster, "cleo", "treasury")
        ok(cluster, "people", "require", "on", "--others", "1")
        found = until(30, "not found", lambda: ann.ask("GET", f"search?q={OWNER}")[1]["customers"])[0]
        assert (found["accountId"], found["matched"]) == (account, "formerEmail")
        path = f"people/{found['person']}"
        assert [one["source"] for one in ann.ask("GET", path)[1]["locks"]] == ["link"]
        assert [one["name"] for one in ann.ask("POST", f"{path}/profile")[1]["formerNames"]] == [OWNER]
        status, answer = ann.ask("POST", f"{path}/recover", {"name": OWNER.upper()}, code=ann.app.code())
        assert status == 202, answer
        fields = {one["name"]: one["value"] for one in ben.ask("GET", "proposals")[1]["proposals"][0]["fields"]}
        assert (fields["newLogin"], fields["firstAddress"]) == (OWNER, "true") and "link" in fields["lockedBy"]
        assert ann.ask("GET", path)[1]["state"] == "locked"
        ben.proven(f"proposals/{answer['proposal']}/approve")
        cluster.wait_shown()

        assert THIEF not in mailbox.to(OWNER, "You now log in with this email address")[0]
        assert not re.search(f"{OWNER}|/#", mailbox.to(THIEF, "has moved the account")[0])
        for name in (OWNER, THIEF):
            assert Browser(cluster).refusal("POST", "login", {"name": name, "password": PASSWORD}) == "wrong"
        assert Browser(cluster).refusal("POST", "recover/confirm", {"token": reset, "password": NEW}) == "link"
        assert Browser(cluster).refusal("POST", "freeze", {"token": lock}) == "link"
        assert thief.refusal("GET", "me") == "login"
        assert rejection(key.get, "/api/v3/account", timestamp=int(cluster.clock.time() * 1000)).status == 401

        assert ben.ask("POST", f"{path}/link", code=ben.app.code())[0] == 403
        ada = Browser(cluster)
        ada.send("POST", "recover", {"name": OWNER})
        ada.send("POST", "recover/confirm", {"token": mailbox.token(OWNER, "password"), "password": NEW})
        ada.login(OWNER, NEW)
        assert ada.send("GET", "me")["account"] == account
        assert ann.ask("GET", path)[1]["heldUntil"] > (cluster.clock.time() + 71 * 3600) * 10**6
        cluster.check_hashes()


def test_a_customers_own_lock_does_not_hide_one_for_fraud():
    with Mailbox() as mailbox, Cluster(nodes=1, extra=flags(mailbox.port)) as cluster:
        customer(cluster, OWNER)
        Browser(cluster).login(OWNER)
        link = mailbox.token(OWNER, "freeze")
        ok(cluster, "person", "lock", OWNER, "--note", "forged passport")
        Browser(cluster).send("POST", "freeze", {"token": link})
        locks = ok(cluster, "person", "show", OWNER)["locks"]
        assert ("token", "forged passport") in [(one["source"], one["note"]) for one in locks]
        for number in range(10):
            ok(cluster, "person", "lock", OWNER, "--note", f"harmless {number}")
        assert ok(cluster, "person", "show", OWNER)["locks"][-1]["source"] == "unknown"
        ok(cluster, "person", "unlock", OWNER)
        assert ok(cluster, "person", "show", OWNER)["locks"] == []
