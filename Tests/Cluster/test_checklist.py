"""The go-live checklist fails when the thing that it checks is broken, and `connector setup` settles its part."""

import json
import re
import signal

import pytest
from castle import BUILD, Cluster, exchange, until
from mail_server import Mailbox
from people import Clock, type_in
from test_exctl import exctl, ok, refused
from test_mail import flags
from test_people import invited

DAY = 86_400


def expect(cluster, *dangers, warning=""):
    """Waits until exactly these topics are dangers, and a warning has this text."""
    def check():
        code, out, _ = exctl(cluster, "checklist", "-o", "json")
        items[:] = json.loads(out)["items"]
        found = {item["topic"] for item in items if item["severity"] == "danger"}
        assert code == bool(found) and all(item["remedy"] for item in items)
        return found == set(dangers) and warning in str([item for item in items if item["severity"] == "warning"])

    items = []
    until(30, lambda: items, check, pause=0.3)


def setup(cluster, asset, *terms, file=None):
    return ("connector", "setup", asset, "main", "--service", "Hot-1", "--token-file", file or cluster.folder / "hot",
            "confirmations=2", "creditMax=100", "networkFeeMax=1", "addressPattern=.+", *terms)


def report(cluster, asset, amount="0"):
    body = json.dumps({"asset": asset, "network": "MAIN", "wallet": "hot", "amount": amount}).encode()
    headers = {"Authorization": f"Bearer {(cluster.folder / 'hot').read_text().strip()}"}
    return exchange(cluster.admin_ports[0], "POST", "/admin/v1/custody/holdings", body, headers)[0]


def test_each_item_is_open_until_it_is_settled_and_again_when_it_breaks(tmp_path):
    mailbox = Mailbox()
    cluster = Cluster(extra=flags(mailbox.port))
    cluster.clock = Clock(cluster)
    with mailbox, cluster.environment(cluster.clock.variables), cluster:
        rest = "backups", "restore", "logins"
        expect(cluster, *rest, "markets", "networks", "quotes", warning="A proxy terminates TLS")
        ok(cluster, "symbol", "delist", "ETHUSDT", "--now")
        ok(cluster, *setup(cluster, "BTC"))
        ok(cluster, *setup(cluster, "USDT", "withdrawals=off"))
        expect(cluster, *rest, "networks", "allowances", "connectors", "quotes")
        ok(cluster, *setup(cluster, "USDT", "withdrawals=on"))
        for asset in ("BTC", "USDT"):
            ok(cluster, "allowance", asset, "--level", "0", "5")
            assert report(cluster, asset) == 200
        expect(cluster, *rest, "allowances", "connectors", "quotes")
        cluster.admin("POST", "/admin/v1/custody/addresses", {"network": "MAIN", "addresses": ["unused"]})
        for asset in ("BTC", "USDT"):
            ok(cluster, "allowance", asset, "--level", "1", "5")
        expect(cluster, *rest, "quotes", warning="level 2 or 3 cannot withdraw")

        maker = cluster.customer("maker", BTC=1, USDT=1000)
        for side, price in (("BUY", "999"), ("SELL", "1001")):
            maker.order("BTCUSDT", side, price=price, quantity="0.1")
        expect(cluster, *rest, "reserves")
        assert report(cluster, "BTC", "1") == 200
        expect(cluster, *rest, "reserves")
        assert "1000 USDT less than is owed" in exctl(cluster, "checklist")[1]
        assert report(cluster, "USDT", "1000") == 200
        for command, undo, topic in (
                ("symbol halt BTCUSDT", "symbol resume BTCUSDT", "quotes"),
                ("settings refuse deposits", "settings serve deposits", "networks"),
                ("network set BTC MAIN screening=on", "network set BTC MAIN screening=off", "networks"),
                ("network set BTC MAIN min=6", "network set BTC MAIN min=1", "allowances")):
            ok(cluster, *command.split())
            expect(cluster, *rest, topic)
            ok(cluster, *undo.split())

        ann, _ = invited(cluster, "ann", "admin", "risk"), invited(cluster, "ben", "treasury", "support")
        ok(cluster, "people", "require", "on", "--others", "1")
        ok(cluster, "backup", "once", "--to", tmp_path / "backup")
        ok(cluster, "snapshot", "verify", tmp_path / "backup")
        local = ok(cluster, "snapshot", "save")["directory"]
        assert "nothing was recorded" in refused(cluster, "snapshot", "verify", local, "--record")
        expect(cluster, "restore")
        ok(cluster, "snapshot", "verify", tmp_path / "backup", "--record")
        expect(cluster)
        assert {"snapshot.copy", "backup.verify"} <= {
            one["action"] for one in ann.ask("GET", "audit/search")[1]["records"]}

        mailbox.stop()
        cluster.kill(2, signal.SIGTERM)
        expect(cluster, "mail", "nodes")
        with mailbox:
            cluster.serve(2, **{"--trusted-proxies": "0.0.0.0/0"})
            expect(cluster, "proxies")
            cluster.clock.move(91 * DAY)
            expect(cluster, "proxies", "backups", "connectors", warning="more than 90 days old")


@pytest.fixture(scope="module")
def cluster():
    running = Cluster(nodes=1)
    running.clock = Clock(running)
    with running.environment(running.clock.variables), running:
        yield running


def test_setup_proposes_the_terms_that_it_lacks_and_creates_nothing(cluster):
    command = "connector", "setup", "btc", "btc", "--service", "lacking", "--token-file", cluster.folder / "lacking"
    problem, usual = refused(cluster, *command).split("the usual ones are:")
    assert "confirmations, creditMax, networkFeeMax, addressFormat" in problem
    assert not (cluster.folder / "lacking").exists()
    assert cluster.admin("POST", "/admin/v1/networks", {
        "asset": "BTC", "network": "BTC", "deposits": True, "dryRun": True,
        **{key: int(value) if key == "confirmations" else value
           for key, value in (term.split("=") for term in usual.split())}})["confirmations"] == 6


def test_a_new_cluster_has_no_mail_and_no_tls(cluster):
    dangers = "backups", "restore", "logins", "markets", "networks", "quotes", "nodes", "mail"
    expect(cluster, *dangers, warning="without TLS")
    assert re.search(r"(?m)^DANGER +mail: No mail server .*\n +Set `mail-url`", exctl(cluster, "checklist")[1])
    for level, text in ((1, "only a confirmed email address"), (2, "no link to a verification page")):
        ok(cluster, "people", "policy", f"tradeLevel={level}")
        assert text in exctl(cluster, "checklist")[1]


def test_a_setup_with_a_mistake_changes_nothing(cluster):
    token = cluster.folder / "admin.token"
    before = token.read_text()
    assert "DOGE" in refused(cluster, *setup(cluster, "DOGE"))
    assert "addressFormat" in refused(cluster, *setup(cluster, "BTC", "addressFormat=segwat"))
    for file in (token, "/proc/none/token"):
        assert str(file) in refused(cluster, *setup(cluster, "BTC", file=file))
    assert token.read_text() == before
    assert ok(cluster, "network", "list")["networks"] == ok(cluster, "person", "list")["people"] == []


def test_a_setup_resumes_after_its_proposals_are_approved(cluster):
    ann, ben = (invited(cluster, name, "admin", "risk", "treasury") for name in ("ann", "ben"))
    ok(cluster, "people", "require", "on", "--others", "1")
    (login := cluster.folder / "ann.login").write_text(ann.token)
    command = " ".join(map(str, [BUILD / "exctl", *setup(cluster, "btc", "fee=0.001")]))
    environment = {"CASTLE_ADMIN_URLS": f"http://127.0.0.1:{cluster.admin_ports[0]}", "CASTLE_ADMIN_TOKEN_FILE": login}

    def run():
        return type_in(command, environment, cluster.folder, {"Authenticator code": lambda _: ann.app.code()})

    for actions in (["network.set", "person.add"], ["connector.bind"]):
        (first, _), (second, screen) = run(), run()
        proposals = ben.ask("GET", "proposals")[1]["proposals"]
        assert (first, second, sorted(one["command"] for one in proposals)) == (1, 1, actions), screen
        for one in proposals:
            assert f"'exctl proposal approve {one['number']}'" in screen
            ben.proven(f"proposals/{one['number']}/approve")
    code, screen = run()
    assert code == 0 and "asset = BTC\nnetwork = MAIN\n" in screen, screen
    assert (cluster.folder / "hot").stat().st_mode & 0o077 == 0
    assert (report(cluster, "BTC"), ben.ask("GET", "proposals")[1]["proposals"]) == (200, [])
    assert ben.ask("GET", "custody/connectors")[1]["connectors"][0]["networks"] == ["MAIN"]
