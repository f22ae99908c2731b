"""Passkeys on three nodes: Castle agrees with Yubico's server, and a response works once in the whole cluster."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from browser import PASSWORD, Browser, customer
from castle import Cluster, Refused
from money import Owner, open_money
from passkey import ALGORITHMS, FLAG, Passkey
from people import Clock


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as cluster:
        yield cluster


def enrol(cluster, name, algorithm="ES256"):
    browser, passkey = customer(cluster, name), Passkey(algorithm)
    options = browser.send("POST", "passkeys/start", {"password": PASSWORD}, 1)
    assert len(browser.send("POST", "passkeys", passkey.create(options), 2)["recoveryCodes"]) == 8
    cluster.wait_shown()
    return browser, passkey


def challenge(browser, path, body, node=0):
    with pytest.raises(Refused) as refused:
        browser.send("POST", path, body, node)
    assert (refused.value.status, refused.value.code) == (401, "code")
    return refused.value.body["passkey"]


@pytest.mark.parametrize("algorithm", ALGORITHMS)
def test_castle_and_the_reference_server_agree(cluster, algorithm):
    browser, passkey = enrol(cluster, f"{algorithm.lower()}@example.com", algorithm)
    faults = [{"origin": "https://localhost.evil.example"}, {"origin": "http://127.0.0.1:8081"}, {"flags": 0},
              {"party": "evil.example"}, {"kind": "webauthn.create"}, {"is_damaged": True}]
    for number, fault in enumerate(faults):
        for changes in (fault, {}):
            # Each IP address has ten attempts a minute.
            browser = browser.copy()
            headers, is_valid = passkey.sign(challenge(browser, "keys", {}, number % 3), **changes)
            assert is_valid == (not changes)
            assert (browser.refusal("POST", "keys", {}, (number + 1) % 3, headers=headers) is None) == is_valid, changes
    assert len(browser.send("GET", "keys")["keys"]) == len(faults)


@pytest.mark.parametrize("attempt", range(5))
def test_a_response_works_once_although_all_nodes_get_it_at_once(cluster, attempt):
    # Each attempt has its own customer, because five rejections would end the session.
    browser, passkey = enrol(cluster, f"race-{attempt}@example.com")
    headers, _ = passkey.sign(challenge(browser, "keys", {}))
    assert browser.refusal("POST", "keys", {"label": "other"}, headers=headers) == "passkey"
    with ThreadPoolExecutor() as pool:
        sent = [pool.submit(browser.copy().refusal, "POST", "keys", {}, node, headers=headers) for node in range(3)]
    assert [one.result() for one in sent].count(None) == 1
    assert len(browser.send("GET", "keys")["keys"]) == 1


def test_a_used_response_stays_used_after_a_restart(cluster):
    _, passkey = enrol(cluster, "restart@example.com")
    body, browser = {"name": "restart@example.com", "password": PASSWORD}, Browser(cluster)
    used, _ = passkey.sign(challenge(browser, "login", body))
    browser.send("POST", "login", body, 1, headers=used)
    for node in range(3):
        cluster.kill(node)
    cluster.serve(0, 1, 2)
    thief = Browser(cluster)
    assert thief.refusal("POST", "login", body, 2, headers=used) == "passkey"
    thief.send("POST", "login", body, headers=passkey.sign(challenge(thief, "login", body, 2))[0])
    cluster.check_hashes()


def test_a_withdrawal_needs_verification_once_the_passkey_has_shown_it():
    cluster = Cluster()
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        open_money(cluster)
        owner, passkey = Owner(cluster, "pin", clock), Passkey()
        options = owner.send("POST", "passkeys/start", {"password": PASSWORD, "code": owner.app.code()})
        owner.send("POST", "passkeys", passkey.create(options))
        cluster.admin("POST", f"/admin/v1/people/{owner.name}/lift-hold", {})

        def withdraw(flags, node):
            browser, body = owner.copy(), {"payee": owner.payee, "amount": "0.1"}
            options = challenge(browser, "withdrawals", body, node)
            headers, is_valid = passkey.sign(options, flags=flags)
            refusal = browser.refusal("POST", "withdrawals", body, (node + 1) % 3, headers=headers)
            assert is_valid == (refusal is None)
            return options["userVerification"], refusal

        assert [withdraw(FLAG.UP, 0), withdraw(FLAG.UP | FLAG.UV, 1)] == [("preferred", None)] * 2
        for node in range(3):
            cluster.kill(node, signal.SIGTERM)
        cluster.serve(0, 1, 2)
        assert [withdraw(FLAG.UP, 2), withdraw(FLAG.UP | FLAG.UV, 0)] == [("required", "passkey"), ("required", None)]
        assert len(cluster.admin("GET", "/admin/v1/withdrawals")["withdrawals"]) == 3
        cluster.check_hashes()
