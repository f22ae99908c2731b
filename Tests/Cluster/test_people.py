"""Operators are people: three of them open a venue as the manual says, and what thieves try gets them nowhere."""

import base64
import concurrent.futures
import json
import re
import subprocess

import pytest

from castle import BUILD, Cluster, Refused, exchange, stored, until
from people import PASSWORD, Clock, Operator

DONE, FAILED = 0, 1


@pytest.fixture(scope="module")
def cluster():
    running = Cluster()
    running.clock = Clock(running)
    with running.environment(running.clock.variables), running:
        yield running


def invited(cluster, name, *roles):
    """Somebody whom the token has invited, and who is logged in."""
    link = cluster.admin("POST", "/admin/v1/people", {"name": name, "roles": list(roles)})["link"]
    return Operator(cluster, name, link, clock=cluster.clock).login()


def everywhere(operator, path):
    """What each node answers to a GET."""
    return [operator.ask("GET", path, node=node)[0] for node in range(3)]


def at_once(tries):
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        return [found.result() for found in [pool.submit(*one) for one in tries]]


# -- thieves


def test_parallel_guesses_at_three_nodes_are_no_more_guesses(cluster):
    invited(cluster, "guessed", "support")
    tries = [
        (exchange, cluster.admin_ports[i % 3], "POST", "/admin/v1/login", json.dumps(
            {"name": "guessed", "password": f"a wrong password {i}", "code": "123456"}).encode())
        for i in range(90)]
    codes = [answer["code"] for _, _, answer in at_once(tries)]
    assert codes.count("wrong") <= 5, codes
    assert set(codes) <= {"wrong", "wait", "busy"}


def test_who_knows_the_password_has_five_guesses_at_the_code(cluster):
    known = invited(cluster, "known", "support")
    answers = [
        known.ask("POST", "login", {"name": "known", "password": PASSWORD, "code": known.app.at(i)}, i % 3)
        for i in range(8)]
    assert [answer["code"] for _, answer in answers] == ["wrong"] * 5 + ["wait"] * 3
    trail = cluster.admin("GET", "/admin/v1/audit?last=50").decode()
    assert "login.code" in trail and "login.wait" in trail


def test_a_code_works_once_also_at_two_nodes_at_once(cluster):
    twice = invited(cluster, "twice", "support")
    entry = {"name": "twice", "password": PASSWORD, "code": twice.app.code()}
    logins = []

    def is_settled():
        """Whether each node has said yes or no: a busy one has done nothing, and is asked again."""
        answers = [status for status, _ in at_once([(twice.ask, "POST", "login", entry, node) for node in range(3)])]
        logins.extend(status for status in answers if status == 200)
        return set(answers) <= {200, 409}

    until(30, "the nodes stay busy", is_settled)
    assert logins == [200]


def test_who_is_logged_out_or_locked_is_out_on_all_nodes(cluster):
    boss, gone = invited(cluster, "boss", "admin"), invited(cluster, "gone", "support", "risk")
    assert everywhere(gone, "people") == [200] * 3
    assert gone.ask("POST", "logout")[0] == 200
    assert everywhere(gone, "people") == [401] * 3
    gone.login(node=1)
    assert boss.ask("POST", "people/gone/end-sessions", node=2)[0] == 200
    assert everywhere(gone, "people") == [401] * 3
    gone.login(node=2)
    assert boss.ask("POST", "people/gone/lock")[0] == 200
    assert everywhere(gone, "people") == [401] * 3
    assert gone.ask("POST", "symbols/BTCUSDT/status", {"status": "HALT"}, node=1)[0] == 401


def test_a_stolen_login_moves_no_money_without_codes(cluster):
    cluster.customer("rich", USDT=1000)
    victim = invited(cluster, "victim", "treasury")
    out = {"account": "rich", "asset": "USDT", "amount": "1000", "id": "theft"}
    status, answer = victim.ask("POST", "withdrawals", out)
    assert (status, answer["code"]) == (401, "code")
    guesses = [victim.ask("POST", "withdrawals", out, i % 3, code=victim.app.at(i)) for i in range(7)]
    assert all(status >= 400 for status, _ in guesses)
    # Wrong codes have ended the login.
    assert everywhere(victim, "people") == [401] * 3


def test_a_changed_trail_is_found_out(cluster, tmp_path):
    environment = {
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token"),
        "CASTLE_ADMIN_URLS": f"http://127.0.0.1:{cluster.admin_ports[1]}"}

    def exctl(*arguments):
        return subprocess.run(
            [BUILD / "exctl", *arguments], env=environment, capture_output=True, text=True, timeout=60)

    invited(cluster, "recorded", "auditor")
    lines = exctl("audit", "export").stdout.splitlines(keepends=True)
    head = json.loads(exctl("status", "-o", "json").stdout)[0]["trail"]
    assert head["number"] == len(lines)
    file = tmp_path / "trail.jsonl"

    def verify(lines):
        file.write_text("".join(lines))
        return exctl("audit", "verify", str(file), "--head", head["hash"])

    assert verify(lines).returncode == DONE
    missing = verify(lines[:2] + lines[3:])
    assert missing.returncode == FAILED and "line 3 is record 4" in missing.stderr, missing.stderr
    changed = verify([lines[0].replace('"details":"', '"details":"x'), *lines[1:]])
    assert changed.returncode == FAILED and "line 1" in changed.stderr
    short = verify(lines[:-1])
    assert short.returncode == FAILED and "the export is truncated" in short.stderr


def test_a_copy_of_the_data_tells_no_name_and_no_secret(cluster):
    name, mail = "zebediah-quartermain", "ada.lovelace@analytical.example"
    operator = invited(cluster, name, "admin")
    cluster.admin("POST", "/admin/v1/people", {"name": mail, "account": "new"})
    service = cluster.admin("POST", "/admin/v1/services", {"name": "hot-wallet-one", "role": "custody"})
    cluster.admin("POST", "/admin/v1/snapshots", {}, timeout=60)
    raw = [base64.urlsafe_b64decode(token + "=")[8:] for token in (operator.token, service["token"])]
    planted = [
        name.encode(), mail.encode(), b"hot-wallet-one", PASSWORD.encode(), operator.secret.encode(),
        operator.app.secret, operator.token.encode(), service["token"].encode(), *raw,
        operator.recovery[0].encode(), operator.recovery[0].replace("-", "").encode()]
    plain, parts = False, set()
    for path, data in stored(cluster.folder):
        if path.name != "reserve":
            parts.update(path.parts)
            # What would be found, if it were there.
            plain = plain or b"person.add" in data
            assert not [text for text in planted if text in data], path
    assert plain and "snapshots" in parts


def test_once_people_are_required_the_token_is_no_way_to_the_money(cluster):
    cluster.customer("poor", USDT=10)
    admin = invited(cluster, "chief", "admin")
    admin.proven("policy", {"requiresPeople": True})
    cluster.wait_shown()
    refused = [
        ("POST", "withdrawals", {"account": "poor", "asset": "USDT", "amount": "1", "id": "t"}),
        ("POST", "people", {"name": "second-self", "roles": ["admin"]}),
        ("POST", "keys", {"account": "poor"}), ("POST", "policy", {"requiresPeople": False}),
        ("GET", "accounts/poor", None), ("GET", "audit", None)]
    for method, path, body in refused:
        with pytest.raises(Refused) as refusal:
            cluster.admin(method, f"/admin/v1/{path}", body, node=1)
        assert refusal.value.status == 403, path
    cluster.admin("POST", "/admin/v1/symbols/BTCUSDT/status", {"status": "HALT"})
    leader = cluster.leader()
    cluster.admin("POST", "/admin/v1/leader/transfer", {})
    until(30, "nobody took over", lambda: cluster.leader() != leader)
    cluster.wait_ready()
    admin.proven("policy", {"requiresPeople": False})
    cluster.wait_shown()


def test_what_takes_two_runs_with_the_second_yes(cluster):
    cluster.customer("paid", USDT=1)
    first, second = invited(cluster, "first", "treasury"), invited(cluster, "second", "admin")
    second.proven("policy", {"others": 1})
    booking = {"account": "paid", "asset": "USDT", "amount": "41", "id": "by-two"}
    status, answer = first.ask("POST", "deposits", booking, code=first.app.code())
    assert status == 202, answer
    number = answer["proposal"]
    listed = second.ask("GET", "proposals")[1]["proposals"]
    assert [(one["number"], one["action"]) for one in listed] == [(number, listed[0]["action"])]
    assert first.ask("POST", f"proposals/{number}/approve", code=first.app.code())[0] == 403
    second.proven(f"proposals/{number}/approve", node=1)
    assert cluster.admin("GET", "/admin/v1/accounts/paid")["balances"][0]["free"] == "42.00000000"
    assert second.ask("GET", "proposals")[1]["proposals"] == []


def test_a_proposed_service_works_only_after_approval(cluster, tmp_path):
    maker, checker = invited(cluster, "maker", "admin"), invited(cluster, "checker", "risk")
    cluster.admin("POST", "/admin/v1/policy", {"others": 1})

    def exctl(operator, *words):
        login = tmp_path / operator.name
        login.write_text(operator.token)
        login.chmod(0o600)
        done = subprocess.run(
            [BUILD / "exctl", *words, "--admin-urls", f"http://127.0.0.1:{cluster.admin_ports[1]}",
             "--admin-token-file", login, "--code", operator.app.code()], capture_output=True, text=True, timeout=60)
        assert done.returncode == DONE, done.stderr
        return done.stdout

    def whoami():
        return exchange(cluster.admin_ports[2], "GET", "/admin/v1/whoami", b"", {"Authorization": f"Bearer {token}"})[0]

    proposed = exctl(maker, "service", "create", "hot-9", "--role", "custody", "--address", "127.0.0.1")
    number, token = re.search(r"proposal (\d+).*\ntoken +(\S+)", proposed, re.S).groups()
    listed = exctl(checker, "proposal", "list")
    assert re.search(r"roles +custody\n +addresses +127.0.0.1\S*\n +login +hot-9", listed), listed
    assert token not in listed and whoami() == 401
    exctl(checker, "proposal", "approve", number)
    assert whoami() == 200
