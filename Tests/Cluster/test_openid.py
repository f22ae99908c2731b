"""Login through OpenID Connect on real nodes, against independent providers and one that misbehaves."""

import concurrent.futures
import signal
import subprocess
import urllib.parse

import pytest
from browser import PASSWORD, Browser, customer, totp
from castle import BUILD, Cluster, until
from lemonldap import LemonLDAP
from mail_server import Mailbox
from providers import CLIENT, Independent, Key, Scripted, fields, flags
from test_secret import new_secret, reseal, restart

SITE = "https://castle.example"


@pytest.fixture(scope="module")
def provider():
    with Scripted() as running:
        yield running


@pytest.fixture(scope="module")
def mailbox():
    with Mailbox() as running:
        yield running


@pytest.fixture(scope="module")
def cluster(provider, mailbox):
    made = Cluster(nodes=1, extra=["--mail-url", f"smtp://127.0.0.1:{mailbox.port}", "--mail-from", "a@castle.example"])
    made.extra += flags(provider.issuer.rstrip("/"), made.folder, SITE)
    with made:
        set_policy(made, "open")
        yield made


def set_policy(cluster, value):
    cluster.admin("POST", "/admin/v1/policy", {"signUp": value})
    cluster.wait_shown()


def visit(browser, provider, subject, start="openid/start", node=0, **changes):
    """Goes to the provider and back. Returns the body for the callback."""
    query = provider.authorize(browser.send("POST", start, node=node)["url"], subject, **changes)
    status, headers, _ = Browser(browser.cluster).raw(
        "GET", f"/castle/v1/openid/return?{query}", node=node, headers={"Sec-Fetch-Site": "cross-site"})
    assert status == 303 and headers["Location"].startswith("/#openid=")
    sent = fields(urllib.parse.unquote(headers["Location"].partition("=")[2]))
    return {"state": sent["state"], "code": sent["code"]}


def verified(browser, provider, subject, start="openid/start", node=0, **changes):
    browser.send("POST", "openid/callback", visit(browser, provider, subject, start, node, **changes), node)
    return browser


def test_an_independent_provider_signs_up_and_logs_in_across_nodes_failover_and_a_new_secret():
    with Independent(SITE) as provider:
        cluster = Cluster()
        cluster.extra = provider.flags(cluster.folder)
        with cluster:
            set_policy(cluster, "open")
            provider.add_user("subject-4711", "Ada@Example.com")
            ada, leader = Browser(cluster), cluster.leader()
            assert ada.send("GET", "venue")["openID"] == "Acme <ID>"
            response = visit(ada, provider, "subject-4711", node=leader)
            cluster.kill(leader)
            first, second = cluster.alive()
            cluster.leader()
            assert ada.send("POST", "openid/callback", response, first) == {"next": "login", "email": "ada@example.com"}
            assert ada.refusal("POST", "openid/login", node=second) == "signup"
            thief = ada.copy()
            account = ada.send("POST", "openid/signup", node=second)["account"]
            for path in ("openid/login", "openid/signup"):
                assert thief.refusal("POST", path, node=first) == "expired"
            me = ada.send("GET", "me", node=first)
            assert (me["login"], me["state"], me["hasPassword"]) == ("ada@example.com", "active", False)

            new = new_secret(cluster)
            cluster.serve(leader, **{"--next-secret-file": new})
            for node in (first, second):
                restart(cluster, node, **{"--next-secret-file": new})
            assert reseal(cluster)["lostPersons"] == []
            restart(cluster, 0, **{"--cluster-secret-file": new})
            again = verified(Browser(cluster), provider, "subject-4711")
            assert again.send("POST", "openid/login")["account"] == account
            cluster.check_hashes()
            assert cluster.kill(0, signal.SIGTERM) == 0
            files = [path for path in (cluster.folder / "node1").rglob("*") if path.is_file()]
            assert files and not [path for path in files if b"subject-4711" in path.read_bytes()]


def test_an_old_session_at_lemonldap_does_not_replace_the_password(tmp_path):
    with LemonLDAP(tmp_path, SITE) as provider:
        cluster = Cluster(nodes=1)
        cluster.extra += flags(provider.issuer, cluster.folder, SITE, provider.client)
        with cluster:
            set_policy(cluster, "open")
            browser, first_password = Browser(cluster), {"new": PASSWORD}
            account = verified(browser, provider, "dwho").send("POST", "openid/signup")["account"]
            assert browser.send("GET", "me")["login"] == "dwho@badwolf.org"

            def log_in_again(**changes):
                browser.send("POST", "logout")
                assert verified(browser, provider, "dwho", **changes).send("POST", "openid/login")["account"] == account

            log_in_again()
            assert provider.passwords_entered == 1

            provider.age_session(3600)
            # Whoever holds the browser can remove max_age from the URL, so Castle must also check auth_time.
            log_in_again(max_age=None)
            assert provider.passwords_entered == 1
            assert browser.refusal("POST", "password", first_password) == "unconfirmed"
            assert browser.refusal("POST", "factor", {}) == "unconfirmed"

            log_in_again()
            assert provider.passwords_entered == 2
            browser.send("POST", "password", first_password)
            assert Browser(cluster).login("dwho@badwolf.org")["account"] == account


@pytest.mark.parametrize("key", [0, 1, 2], ids=["RS256", "PS256", "ES256"])
def test_each_algorithm_is_accepted_but_not_with_another_key(cluster, provider, key):
    own = provider.keys[key]
    verified(Browser(cluster), provider, "ann", sign=own.token, aud=["other", CLIENT], azp=CLIENT)
    browser = Browser(cluster)
    response = visit(browser, provider, "ann", sign=Key(own.algorithm, own.name).token)
    assert browser.refusal("POST", "openid/callback", response) == "token"
    assert browser.refusal("POST", "openid/signup") == "expired"


@pytest.mark.parametrize(("changes", "logged"), [
    ({"exp": 1_700_000_000}, "has expired"),
    ({"nbf": 9_000_000_000}, "not valid yet"),
    ({"iss": "https://other.example"}, "has the issuer 'https://other.example'"),
    # A node does not log the same cause twice in a row.
    ({"aud": "other"}, "audience"),
    ({"nonce": "other"}, "nonce"),
    ({"aud": ["other", CLIENT]}, "audience"),
    ({"nonce": None}, "nonce"),
    ({"azp": "other"}, "audience"),
    ({"sub": ""}, "no subject"),
    ({"algorithm": "none"}, "algorithm 'none'"),
    ({"algorithm": "HS256"}, "algorithm 'HS256'"),
    ({"algorithm": "PS256"}, "has signed"),
])
def test_an_invalid_token_is_rejected_and_the_log_names_the_cause(cluster, provider, changes, logged):
    browser, before = Browser(cluster), len(cluster.log(0))
    response = visit(
        browser, provider, "ben", sign=lambda claims: provider.keys[0].token(claims, changes.get("algorithm")),
        **changes)
    assert browser.refusal("POST", "openid/callback", response) == "token"
    until(30, lambda: cluster.log(0)[before:], lambda: logged in cluster.log(0)[before:])


def test_a_response_works_only_in_its_browser_and_only_once(cluster, provider):
    browser, victim = Browser(cluster), Browser(cluster)
    response = visit(browser, provider, "cleo")
    assert victim.refusal("POST", "openid/callback", response) == "expired"
    own = visit(victim, provider, "victim")
    assert victim.refusal("POST", "openid/callback", response) == "expired"
    assert victim.refusal("POST", "openid/callback", {**own, "code": response["code"]}) == "token"
    old = provider.grants[response["code"]][1]
    assert victim.refusal("POST", "openid/callback", visit(victim, provider, "cleo", sign=lambda _: old)) == "token"
    assert browser.refusal("POST", "openid/callback", response, headers={"Origin": "https://evil.example"}) == "csrf"
    thief = browser.copy()
    browser.send("POST", "openid/callback", response)
    browser.send("POST", "openid/signup")
    assert "__Host-castle-openid" not in browser.cookies
    thief.send("POST", "openid/callback", response)
    assert thief.refusal("POST", "openid/login") == "expired"


def test_rotated_keys_are_fetched_and_the_old_ones_stop_working(cluster, provider):
    def refusal(key):
        browser = Browser(cluster)
        return browser.refusal("POST", "openid/callback", visit(browser, provider, "dora", sign=key.token))

    old, new, unknown = provider.keys[0], Key(), Key()
    assert refusal(old) is None
    provider.keys[0] = new
    until(30, "the new key is not accepted", lambda: refusal(new) is None)
    assert [refusal(key) for key in (old, unknown, new)] == ["token", "token", None]


def test_the_client_secret_can_be_posted_and_the_address_can_come_from_userinfo(cluster, provider, monkeypatch):
    monkeypatch.setattr(provider, "method", "post")
    info = {"sub": "emil", "email": "emil@example.org", "email_verified": "true"}
    other = verified(Browser(cluster), provider, "not-emil", email=None, info=info)
    assert other.refusal("POST", "openid/signup") == "unverified"
    emil = verified(Browser(cluster), provider, "emil", email=None, info=info)
    emil.send("POST", "openid/signup")
    assert emil.send("GET", "me")["login"] == "emil@example.org"


def test_a_user_of_entra_id_signs_up(provider):
    entra = Cluster(nodes=1)
    entra.extra += flags(f"{provider.issuer}?appid=0a1b-2c", entra.folder, SITE)
    with entra:
        set_policy(entra, "open")
        for claims in [{"email_verified": None}, {"email_verified": None, "xms_edov": False},
                       {"email_verified": False, "xms_edov": True}]:
            assert verified(Browser(entra), provider, "x", **claims).refusal("POST", "openid/signup") == "unverified"
        browser = verified(Browser(entra), provider, "o'neil", email_verified=None, xms_edov=True)
        browser.send("POST", "openid/signup")
        assert browser.send("GET", "me")["login"] == "o'neil@example.com"
    assert "/tenant/.well-known/openid-configuration?appid=0a1b-2c" in provider.requests


def test_a_link_needs_a_session_and_the_second_factor_still_applies(cluster, provider, mailbox):
    fay = customer(cluster, "fay@example.com")
    secret, codes = fay.add_factor()
    stranger = verified(Browser(cluster), provider, "fay")
    assert [stranger.refusal("POST", f"openid/{path}") for path in ("login", "signup")] == ["exists"] * 2
    verified(fay, provider, "fay", "openid/link/start")
    assert fay.refusal("POST", "openid/link", {"password": PASSWORD}) == "code"
    fay.send("POST", "openid/link", {"password": PASSWORD, "code": codes[0]})
    mailbox.to("fay@example.com", "A sign-in provider was linked")

    phone = verified(Browser(cluster), provider, "fay", email="renamed@example.com")
    assert phone.refusal("POST", "openid/login") == "code"
    assert phone.refusal("POST", "openid/login", {"code": "000000"}) == "wrong"
    mailbox.to("fay@example.com", "through your sign-in provider used a wrong code")
    account = phone.send("POST", "openid/login", {"code": totp(secret, step=1)})["account"]
    mailbox.to("fay@example.com", "Login from a new device")

    shown = cluster.admin("GET", "/admin/v1/people/fay@example.com")["openID"]
    assert shown == {"issuer": provider.issuer.rstrip("/"), "linkedAt": shown["linkedAt"]}
    assert cluster.admin("GET", f"/admin/v1/customers/{account}")["openID"] == shown
    profile = cluster.admin("POST", "/admin/v1/people/fay@example.com/profile", {})
    assert profile["openID"] == {**shown, "subject": "fay", "email": "fay@example.com"}
    fay.send("DELETE", "openid/link", {"password": PASSWORD, "code": codes[1]})
    assert phone.refusal("GET", "me") == "login"
    assert verified(phone, provider, "fay").refusal("POST", "openid/login") == "exists"


def test_a_hanging_provider_delays_neither_orders_nor_password_logins(cluster, provider):
    customer(cluster, "gus@example.com")
    trader = cluster.customer("trader", USDT=1_000_000)
    browsers = [Browser(cluster) for _ in range(4)]
    responses = [visit(browser, provider, "gus") for browser in browsers]
    before = provider.requests.count("/token")
    provider.responding.clear()
    try:
        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            calls = [threads.submit(browser.refusal, "POST", "openid/callback", response)
                     for browser, response in zip(browsers, responses, strict=True)]
            until(30, "the provider is not called", lambda: provider.requests.count("/token") > before)
            assert trader.order("BTCUSDT", "BUY", quantity="0.01", price="20000")["status"] == "NEW"
            assert not all(call.done() for call in calls)
            assert Browser(cluster).login("gus@example.com")
            assert [call.result() for call in calls] == ["provider"] * 4
    finally:
        provider.responding.set()
    cluster.wait_log(0, "timed out")
    assert browsers[0].refusal("POST", "openid/callback", responses[0]) is None


def test_an_oversized_response_is_rejected(cluster, provider):
    browser = Browser(cluster)
    response = visit(browser, provider, "hal", sign=lambda _: "a" * 300_000)
    assert browser.refusal("POST", "openid/callback", response) == "provider"
    cluster.wait_log(0, "the response is too large")


@pytest.mark.parametrize(("changes", "words"), [
    ({"--oidc-issuer": "http://id.example"}, "http:// is allowed only on loopback"),
    ({"--oidc-issuer": "https://user:word@id.example"}, "without credentials"),
    ({"--oidc-issuer": None}, "needs --oidc-issuer"),
    ({"--oidc-client-id": None}, "needs --oidc-client-id"),
    ({"--oidc-client-secret-file": __file__}, "the OpenID Connect client secret file"),
    ({"--oidc-label": "x" * 41}, "1 to 40 characters"),
    ({"--public-url": None}, "needs --public-url"),
    ({"--oidc-issuer": " HTTPS://ID.example/.well-known/openid-configuration", "--oidc-label": None},
     "oidc-label = id.example"),
])
def test_config_check_names_wrong_settings(tmp_path, changes, words):
    given = flags("https://id.example", tmp_path, SITE)
    settings = {**dict(zip(given[::2], given[1::2], strict=True)), **changes}
    file = tmp_path / "node.conf"
    file.write_text("".join(f"{name[2:]} = {value}\n" for name, value in settings.items() if value))
    check = subprocess.run(
        [BUILD / "exnode", "config", "check", file], check=False, capture_output=True, text=True, cwd=tmp_path)
    assert words in check.stdout and check.returncode == (0 if " = " in words else 1), check
