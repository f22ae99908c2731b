"""exctl, as scripts use it: what it prints, and its exit codes (0 done, 1 refused, 2 unreachable, 64 usage)."""

import json
import os
import re
import subprocess
import tarfile
from base64 import b64encode

import pytest

from castle import BUILD, Cluster, free_ports, until

DONE, FAILED, UNREACHABLE, USAGE = 0, 1, 2, 64


@pytest.fixture(scope="module")
def cluster():
    with Cluster(extra=["--zone", " eu-central-1a "]) as running:
        yield running


def exctl(cluster, *arguments, urls=None, token=None, seconds=60, stdin=subprocess.DEVNULL):
    environment = {
        **os.environ,
        "CASTLE_ADMIN_URLS": urls or ",".join(f"http://127.0.0.1:{p}" for p in cluster.admin_ports),
        "CASTLE_ADMIN_TOKEN_FILE": str(token or cluster.folder / "admin.token"),
    }
    done = subprocess.run(
        [str(BUILD / "exctl"), *arguments], env=environment, capture_output=True, text=True,
        stdin=stdin, timeout=seconds)
    return done.returncode, done.stdout, done.stderr


def ok(cluster, *arguments):
    code, out, err = exctl(cluster, *arguments, "-o", "json")
    assert code == DONE, err
    return json.loads(out)


def refused(cluster, *arguments, code=FAILED, **options):
    found, _, err = exctl(cluster, *arguments, **options)
    assert found == code, err
    lines = err.strip().splitlines()
    assert lines
    if code != USAGE:
        assert len(lines) == 1 and lines[0].startswith("exctl: ")
    return err


def test_status_and_health_speak_of_every_node(cluster):
    assert exctl(cluster, "health", "--wait", "30")[0] == DONE
    nodes = ok(cluster, "status")
    assert [n["id"] for n in nodes] == [1, 2, 3]
    assert sorted(n["role"] for n in nodes) == ["follower", "follower", "leader"]
    assert all(len(n["stateHash"]) == 32 and n["ready"] for n in nodes)
    leader = ok(cluster, "leader")
    assert leader["id"] == nodes[0]["leader"]
    code, table, _ = exctl(cluster, "status")
    assert code == DONE and len(table.splitlines()) == 4 and "leader" in table
    # Each node says where it stands, and hears it of the others.
    assert table.count("  eu-central-1a  ") == 3
    until(30, "the nodes say nothing", lambda: {
        node.get("zone") for node in cluster.admin("GET", "/admin/v1/nodes")["nodes"]} == {"eu-central-1a"})
    # Nothing has been compared yet: the states are at every 4096th entry, and when asked.
    assert "AGREED" in table
    agreed = ok(cluster, "verify")["index"]

    def column():
        head, *lines = [line.split() for line in exctl(cluster, "status")[1].splitlines()]
        return [line[head.index("AGREED")] for line in lines]

    until(30, column, lambda: column() == [str(agreed)] * 3)


def test_a_node_is_drained_by_its_id_or_its_address(cluster):
    leader = ok(cluster, "leader")["id"]
    assert ok(cluster, "node", "drain", str(leader)) == {"id": leader, "drained": True, "leads": False}
    assert f"node {leader} is not ready: drained by an operator" in exctl(cluster, "status")[1]
    url = f"http://127.0.0.1:{cluster.admin_ports[leader - 1]}"
    code, out, err = exctl(cluster, "node", "undrain", urls=url)
    assert code == DONE and out == f"node {leader} is back in service\n", err
    assert exctl(cluster, "health", "--wait", "30")[0] == DONE
    assert "specify the node's id" in refused(cluster, "node", "drain", code=USAGE)
    assert "no such node: 77" in refused(cluster, "node", "drain", "77")


def test_draining_the_last_ready_node_needs_a_confirmation(cluster):
    # The leader goes first, so that the next drain follows an election, in which no node is ready.
    leader = cluster.leader()
    first, second, last = ((leader + step) % 3 + 1 for step in range(3))
    own = f"http://127.0.0.1:{cluster.admin_ports[last - 1]}"
    try:
        # With one URL, exctl learns of the other nodes from their status reports.
        for node in (first, second):
            code, out, err = exctl(cluster, "node", "drain", str(node), urls=own)
            assert (code, out) == (DONE, f"node {node} is drained\n"), err
            assert cluster.told(last - 1)["leader"] != node
        for urls in (own, None):
            said = refused(cluster, "node", "drain", str(last), urls=urls)
            assert f"node {last} is the last ready node" in said and "--yes" in said
        assert cluster.leader() == last - 1
        assert ok(cluster, "node", "drain", str(last), "--yes")["drained"]
        assert not cluster.told(last - 1)["ready"]
    finally:
        # A drained leader yields to any node that returns, and that election would disturb the next test.
        for node in (last, first, second):
            ok(cluster, "node", "undrain", str(node))
        cluster.wait_ready()


def test_errors_name_their_cause(cluster):
    client = f"http://127.0.0.1:{cluster.client_ports[0]}"
    for words in (["status"], ["account", "list"], ["asset", "add", "NEW"]):
        assert f"{client} is not an admin port" in refused(cluster, *words, urls=client)
    assert "'exctl symbol cancel-only'?" in refused(cluster, "symbol", "cancelonly", "BTCUSDT", code=USAGE)
    assert "needsTag requires a tagPattern" in refused(cluster, "network", "set", "BTC", "BTC", "needsTag=on")
    assert "node 77 is not a member" in refused(cluster, "member", "replace", "77", "--with", "78", seconds=20)
    code, _, err = exctl(cluster, "member", "replace", "3", "--with", "78", "--wait", "4")
    assert code == FAILED and re.search("node 78 has not been heard from.*retrying for up to", err), err


def test_each_node_tells_program_and_behaviour(cluster):
    for line in exctl(cluster, "status")[1].splitlines()[1:4]:
        assert ok(cluster, "status")[0]["version"] in line.split()
    node = ok(cluster, "status")[0]
    assert 1 <= node["level"] <= node["newestLevel"]
    # Also of those at none of the URLs, once somebody has heard of them.
    until(30, "the nodes say nothing", lambda: all(
        other["lastSeen"] and other["ready"] for other in cluster.admin("GET", "/admin/v1/nodes", node=0)["nodes"]))
    url = f"127.0.0.1:{cluster.admin_ports[0]}"
    first, *others = json.loads(exctl(cluster, "status", "-o", "json", urls=url)[1])
    assert first == {**first, "id": 1, "url": f"http://{url}"}
    assert [(other["id"], other["version"], other["newestLevel"], other["ready"]) for other in others] == [
        (id, node["version"], node["newestLevel"], True) for id in (2, 3)]
    head, *lines = exctl(cluster, "status", urls=url)[1].splitlines()
    assert [line.split()[:2] for line in lines[1:3]] == [["-", "2"], ["-", "3"]]
    assert "node 3 did not respond or is not among the admin URLs; its peers last heard from it " in lines[4]


def test_what_helps_to_find_a_fault_is_collected_without_secrets(cluster, tmp_path):
    customer = cluster.customer("bundled", USDT=1000)
    customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000.00")
    secrets = [cluster.token, (cluster.folder / "cluster.secret").read_text(), customer.secret, customer.key]
    file = tmp_path / "bundle.tar"
    assert ok(cluster, "debug", "bundle", "--to", str(file))["nodes"] == 3
    assert file.stat().st_mode & 0o777 == 0o600
    assert "File exists" in refused(cluster, "debug", "bundle", "--to", str(file))
    with tarfile.open(file) as archive:
        papers = {name: archive.extractfile(name).read() for name in archive.getnames()}
    for node in (1, 2, 3):
        folder = f"castle-debug/node{node}"
        assert json.loads(papers[f"{folder}/status.json"])["id"] == node
        assert b"castle_ready 1" in papers[f"{folder}/metrics.txt"]
        assert b"serves clients" in papers[f"{folder}/log.txt"]
        settings = {s["name"]: s["value"] for s in json.loads(papers[f"{folder}/settings.json"])["settings"]}
        assert settings["id"] == str(node) and settings["admin-token-file"].endswith("admin.token")
    everything = file.read_bytes()
    for secret in secrets:
        for form in (secret.encode(), secret.encode().hex().encode(), b64encode(secret.encode()).rstrip(b"=")[:-1]):
            assert form not in everything


def test_a_misspelt_verb_is_told_what_is_meant(cluster):
    def said(*words):
        return refused(cluster, *words, code=USAGE).strip()

    assert said("stauts") == "exctl: unknown command 'exctl stauts'; did you mean 'exctl status'?"
    assert said("symbol", "hlat", "BTCUSDT") == (
        "exctl: unknown command 'exctl symbol hlat'; did you mean 'exctl symbol halt'?")
    assert said("member", "xyzzy") == (
        "exctl: unknown command 'exctl member xyzzy'; expected one of: list, add, promote, remove, replace")
    code, out, _ = exctl(cluster, "symbol")
    assert code == DONE and "SUBCOMMANDS" in out and "halt" in out


def test_names_and_amounts_are_taken_as_people_write_them(cluster):
    ok(cluster, "account", "create", "typed")
    ok(cluster, "deposit", "typed", "usdt", " 1.5e2 ", "--id", "typed-1")
    ok(cluster, "deposit", "typed", "USDT", "1 000,25", "--id", "typed-2")
    balance = next(b for b in ok(cluster, "account", "show", "typed")["balances"] if b["asset"] == "USDT")
    assert float(balance["free"]) == 1150.25
    assert ok(cluster, "symbol", "show", "btc-usdt")["name"] == "BTCUSDT"
    assert "is ambiguous: write 1500 or 1.500" in refused(
        cluster, "deposit", "typed", "USDT", "1,500", "--id", "typed-3")


def verbs(command, *path):
    """All that do something, with their arguments."""
    below = [c for c in command.get("subcommands") or [] if c["commandName"] != "help"]
    for one in below:
        yield from verbs(one, *path, one["commandName"])
    if not below:
        yield path, command.get("arguments", [])


def test_every_verb_speaks_json(cluster):
    """One value on standard output, whatever happens; an error has the form that the admin port gives it, or is told
    for each node."""
    dump = subprocess.run([BUILD / "exctl", "--experimental-dump-help"], capture_output=True, text=True, check=True)
    found = dict(verbs(json.loads(dump.stdout)["command"]))
    assert len(found) > 80
    # It runs in the foreground and prints what to do next.
    del found[("demo",)]
    names = {path: {name["name"] for one in taken for name in one.get("names", [])} for path, taken in found.items()}
    assert [" ".join(path) for path, known in names.items() if "output" not in known] == []
    # What is missing is told by one piece for all of them.
    whole = [path for path, taken in found.items() if all(one["isOptional"] for one in taken)]
    assert len(whole) > 20
    nobody = f"http://127.0.0.1:{free_ports(1)[0]}"
    for path in [*whole, ("symbol", "halt")]:
        code, out, err = exctl(cluster, *path, "-o", "json", urls=nobody)
        answer = json.loads(out)
        told = answer if isinstance(answer, list) else [answer]
        assert code == DONE or (all(one["error"] for one in told) and err), path


def test_options_may_stand_before_the_verb(cluster):
    code, out, err = exctl(cluster, "-o", "json", "--timeout=5", "account", "list")
    assert code == DONE, err
    assert "accounts" in json.loads(out)


def test_an_account_is_made_shown_and_limited(cluster):
    made = ok(cluster, "account", "create", "anna", "--permission", "trade", "--per-day", "5")
    assert len(made["apiKey"]) == 64 and len(made["secretKey"]) == 64
    shown = ok(cluster, "account", "show", "anna")
    assert shown["accountId"] == made["accountId"]
    assert shown["limits"] == {"per10Seconds": 100, "perDay": 5}
    assert [k["apiKey"] for k in shown["keys"]] == [made["apiKey"]]
    assert made["secretKey"] not in json.dumps(shown)
    ok(cluster, "account", "limits", "anna", "--per-10-seconds", "7", "--per-day", "8")
    assert ok(cluster, "account", "show", str(made["accountId"]))["limits"]["per10Seconds"] == 7
    assert "anna" in [a["name"] for a in ok(cluster, "account", "list")["accounts"]]
    assert "exists" in refused(cluster, "account", "create", "anna")
    assert "no such account" in refused(cluster, "account", "show", "nobody")


def test_keys_are_added_and_revoked(cluster):
    ok(cluster, "account", "create", "karl")
    key = ok(cluster, "key", "create", "karl", "--read-only")
    assert key["permissions"] == []
    assert ok(cluster, "key", "revoke", key["apiKey"])["revoked"] is True
    assert ok(cluster, "key", "revoke", key["apiKey"])["revoked"] is True
    keys = {k["apiKey"]: k["revoked"] for k in ok(cluster, "account", "show", "karl")["keys"]}
    assert keys[key["apiKey"]] is True and sorted(keys.values()) == [False, True]
    refused(cluster, "key", "revoke", "x" * 64)
    refused(cluster, "key", "create", "karl", "--permission", "withdraw")


def test_money_moves_once_per_id(cluster):
    ok(cluster, "account", "create", "mona")
    first = ok(cluster, "deposit", "mona", "USDT", "100.5", "--id", "m-1")
    assert (first["free"], first["repeated"]) == ("100.50000000", False)
    again = ok(cluster, "deposit", "mona", "USDT", "100.5", "--id", "m-1")
    assert (again["free"], again["repeated"]) == ("100.50000000", True)
    assert "a different request" in refused(cluster, "deposit", "mona", "USDT", "100.6", "--id", "m-1")
    out = ok(cluster, "withdrawal", "create", "mona", "USDT", "0.5", "--id", "m-1")
    assert out["free"] == "100.00000000"
    refused(cluster, "withdrawal", "create", "mona", "USDT", "100.1", "--id", "m-2")
    refused(cluster, "deposit", "mona", "USDT", "0", "--id", "m-3")
    refused(cluster, "deposit", "mona", "USDT", "0.000000001", "--id", "m-3")
    refused(cluster, "deposit", "mona", "NONE", "1", "--id", "m-3")
    moved = ok(cluster, "account", "movements", "mona")["transfers"]
    assert [t["amount"] for t in moved] == ["100.50000000", "-0.50000000"]
    shown = ok(cluster, "account", "show", "mona")["balances"]
    assert shown == [{"asset": "USDT", "free": "100.00000000", "locked": "0.00000000"}]


def test_symbols_are_added_halted_and_resumed(cluster):
    ok(cluster, "asset", "add", "DOGE", "--scale", "4")
    assert "DOGE" in [a["name"] for a in ok(cluster, "asset", "list")["assets"]]
    added = ok(
        cluster, "symbol", "add", "DOGEUSDT", "--base", "DOGE", "--quote", "USDT", "--tick-size",
        "0.00001", "--step-size", "1", "--min-notional", "1", "--taker-fee", "0.002")
    assert added["tickSize"] == "0.00001000" and added["takerFee"] == "0.00200000"

    def status():
        symbols = ok(cluster, "symbol", "list")["symbols"]
        return {s["name"]: s["status"] for s in symbols}["DOGEUSDT"]

    assert status() == "TRADING"
    for verb, wanted in (("halt", "HALT"), ("cancel-only", "CANCEL_ONLY"), ("resume", "TRADING")):
        ok(cluster, "symbol", verb, "DOGEUSDT")
        assert status() == wanted
    refused(cluster, "symbol", "halt", "NONE")
    refused(
        cluster, "symbol", "add", "DOGEUSDT", "--base", "DOGE", "--quote", "USDT", "--tick-size", "1",
        "--step-size", "1")


def test_a_withdrawal_is_held_and_then_posted_or_given_back(cluster):
    ok(cluster, "account", "create", "wanda", "--permission", "trade")
    ok(cluster, "account", "create", "willi", "--parent", "wanda")
    ok(cluster, "deposit", "wanda", "USDT", "100", "--id", "w-0")
    moved = ok(cluster, "transfer", "wanda", "willi", "USDT", "10", "--id", "t/1")
    assert (moved["free"], moved["repeated"]) == ("90.00000000", False)
    assert ok(cluster, "transfer", "wanda", "willi", "USDT", "10", "--id", "t/1")["repeated"] is True
    assert "a different request" in refused(
        cluster, "transfer", "wanda", "willi", "USDT", "11", "--id", "t/1")
    assert "free balance" in refused(
        cluster, "transfer", "wanda", "willi", "USDT", "91", "--id", "t/2")

    def ask(id):
        return ok(
            cluster, "withdrawal", "request", "wanda", "USDT", "20", "--fee", "1", "--address",
            "somewhere", "--id", id)

    def balance():
        return [(b["free"], b["locked"]) for b in ok(cluster, "account", "show", "wanda")["balances"]]

    assert ask("w/1")["free"] == "69.00000000"
    ask("w/2")
    assert ask("w/2")["repeated"] is True
    assert balance() == [("48.00000000", "42.00000000")]
    assert "state does not allow this change" in refused(cluster, "withdrawal", "sent", "w/1")
    assert ok(cluster, "withdrawal", "approve", "w/1", "--note", "seen")["state"] == "approved"
    listed = ok(cluster, "withdrawal", "list", "--account", "wanda")["withdrawals"]
    assert [(w["id"], w["state"], w["note"]) for w in listed] == [
        ("w/1", "approved", "seen"), ("w/2", "requested", "")]
    assert exctl(cluster, "withdrawal", "list", "--account", "wanda")[1].count("PAY BY HAND") == 2
    assert [exctl(cluster, "withdrawal", "sent", "w/1")[:2] for _ in range(2)] == [
        (0, "w/1 is sent\n"), (0, "w/1 was already sent\n")]
    ok(cluster, "withdrawal", "confirm", "w/1", "--note", "0xabc")
    ok(cluster, "withdrawal", "reject", "w/2")
    assert balance() == [("69.00000000", "0.00000000")]
    assert ok(cluster, "withdrawal", "confirm", "w/1")["state"] == "confirmed"
    assert "no such withdrawal" in refused(cluster, "withdrawal", "fail", "w/1")
    assert "no such withdrawal" in refused(cluster, "withdrawal", "approve", "w/9")
    assert [w["id"] for w in ok(cluster, "withdrawal", "list", "--state", "rejected")[
        "withdrawals"]] == ["w/2"]
    assert "state must be one of" in refused(cluster, "withdrawal", "list", "--state", "gone")


def test_settings_of_the_exchange_are_shown_and_changed(cluster):
    settings = ok(cluster, "settings")
    assert settings["level"] == settings["newestLevel"] and settings["refused"] == []
    assert ok(cluster, "settings", "refuse", "icebergs", "trailingStops")["refused"] == [
        "trailingStops", "icebergs"]
    assert "refused may contain only" in refused(cluster, "settings", "refuse", "stops")
    assert ok(cluster, "settings")["refused"] == ["trailingStops", "icebergs"]
    assert ok(cluster, "settings", "refuse", "--none")["refused"] == []
    assert ok(cluster, "settings", "limits", "--max-orders", "50")["maxOrders"] == 50
    assert ok(cluster, "settings", "limits", "--none")["maxOrders"] == 0
    assert "does not support behaviour version" in refused(cluster, "settings", "behaviour", "1000")
    assert "the leader, supports versions 1 to" in refused(
        cluster, "settings", "behaviour", "1000", "--force")
    assert "only be raised" in refused(cluster, "settings", "behaviour", "1")
    assert ok(cluster, "settings")["level"] == settings["level"]


def test_a_symbol_s_rules_and_commissions_are_changed(cluster):
    shown = ok(
        cluster, "symbol", "filters", "BTCUSDT", "minNotional=7", "percentPriceBid=1.2:0.8",
        "maxOpenOrders=60", "trailingDelta=10:2000:10:2000")
    assert shown["minNotional"] == "7.00000000" and shown["maxOpenOrders"] == 60
    before = ok(cluster, "symbol", "show", "BTCUSDT")
    assert before["percentPriceBid"] == {"up": "1.20000000", "down": "0.80000000"}
    assert before["trailingDelta"]["maxBelow"] == 2000
    for wrong in ("averagePriceMinutes=1", "minPrice=99999999", "minNotionl=1", "minNotional=x"):
        refused(cluster, "symbol", "filters", "BTCUSDT", wrong)
    refused(cluster, "symbol", "filters", "BTCUSDT", "maxOpenOrders=x", code=USAGE)
    assert "no such symbol" in refused(cluster, "symbol", "filters", "NONE", "minNotional=7")
    assert ok(cluster, "symbol", "show", "BTCUSDT") == before
    ok(cluster, "symbol", "self-trade", "BTCUSDT", "NONE", "EXPIRE_TAKER", "--standard", "NONE")
    assert ok(cluster, "symbol", "show", "BTCUSDT")["selfTrade"]["allowed"] == [
        "NONE", "EXPIRE_TAKER"]
    assert "standard must be" in refused(
        cluster, "symbol", "self-trade", "BTCUSDT", "NONE", "--standard", "EXPIRE_BOTH")
    ok(cluster, "account", "create", "cora")
    ok(cluster, "symbol", "commission", "BTCUSDT", "--account", "cora", "--standard", "0.001:0.002",
       "--tax", "0:0:0.0001:0")
    assert "must not exceed 0.1" in refused(
        cluster, "symbol", "commission", "BTCUSDT", "--standard", "0.1:0.2")
    terms = ok(cluster, "symbol", "show", "BTCUSDT")["commissions"]
    assert [(t["account"], t["standard"]["taker"], t["tax"]["buyer"]) for t in terms] == [
        ("cora", "0.00200000", "0.00010000")]
    ok(cluster, "symbol", "filters", "BTCUSDT", "percentPriceBid=0:0", "trailingDelta=0:0:0:0")


def test_commission_in_the_discount_asset_is_switched_on(cluster):
    ok(cluster, "asset", "add", "BNB")
    assert ok(cluster, "settings", "discount", "BNB", "--factor", "0.75") == {
        "asset": "BNB", "factor": "0.75000000"}
    assert "0 to 1" in refused(cluster, "settings", "discount", "BNB", "--factor", "1.5")
    assert "no such asset" in refused(cluster, "settings", "discount", "NONE", "--factor", "1")
    refused(cluster, "settings", "discount", "BNB", code=USAGE)
    assert ok(cluster, "symbol", "discount", "BTCUSDT", "on")["offered"] is True
    ok(cluster, "account", "create", "dora")
    assert ok(cluster, "account", "discount", "dora", "on")["used"] is True
    assert ok(cluster, "account", "show", "dora")["usesDiscount"] is True
    assert ok(cluster, "settings")["discount"] == {"asset": "BNB", "factor": "0.75000000"}
    assert ok(cluster, "settings", "discount", "--none") == {"asset": None, "factor": "0.00000000"}


# Each verb that sets something: what it is about, what it sets first, and what clears that.
SETTINGS = [
    (("settings", "refuse"), ("withdrawals",), ("--none",)),
    (("settings", "serve"), (), ()),
    (("settings", "limits"), ("--max-orders", "50", "--max-order-lists", "7"), ("--none",)),
    (("settings", "discount"), ("QUOT", "--factor", "0.5"), ("--none",)),
    (("settings", "behaviour"), (), ()),
    (("asset", "limit", "QUOT"), ("12.5",), ("--none",)),
    (("account", "limits", "quin"), ("--per-10-seconds", "7", "--per-day", "8"), ()),
    (("account", "discount", "quin"), ("on",), ("off",)),
    (("account", "group", "quin"), ("7",), ("--none",)),
    (("symbol", "status", "QUOTUSDT"), ("CANCEL_ONLY",), ("TRADING",)),
    (("symbol", "filters", "QUOTUSDT"), ("minNotional=7", "maxOpenOrders=60"), ()),
    (("symbol", "self-trade", "QUOTUSDT"), ("NONE", "EXPIRE_TAKER", "--standard", "NONE"), ()),
    (("symbol", "commission", "QUOTUSDT"), ("--standard", "0.001:0.002"), ("--none",)),
    (("symbol", "commission", "QUOTUSDT", "--account", "quin"), ("--tax", "0:0.0001"), ("--none",)),
    (("symbol", "discount", "QUOTUSDT"), ("on",), ("off",)),
]


@pytest.fixture(scope="module")
def quoted(cluster):
    ok(cluster, "asset", "add", "QUOT")
    ok(cluster, "account", "create", "quin")
    ok(cluster, "symbol", "add", "QUOTUSDT", "--base", "QUOT", "--quote", "USDT", "--tick-size", "0.01",
       "--step-size", "0.01")
    return cluster


@pytest.mark.parametrize("verb, values, cleared", SETTINGS, ids=lambda words: " ".join(words))
def test_a_verb_that_is_told_nothing_shows_and_changes_nothing(quoted, verb, values, cleared):
    def everything():
        return [ok(quoted, *words) for words in (
            ("settings",), ("asset", "list"), ("account", "show", "quin"), ("symbol", "show", "QUOTUSDT"))]

    before = ok(quoted, *verb)
    made = ok(quoted, *verb, *values)
    set_so = everything()
    # What it shows is what the change answered.
    shown = ok(quoted, *verb)
    both = shown.keys() & made.keys()
    assert both and all(shown[name] == made[name] for name in both)
    assert everything() == set_so
    if cleared:
        assert shown != before
        ok(quoted, *verb, *cleared)
        assert ok(quoted, *verb) == before


def test_what_is_not_named_stays(quoted):
    def names(verb):
        return ok(quoted, "settings", *verb)["refused"]

    assert names(["refuse", "withdrawals"]) == ["withdrawals"]
    assert names(["refuse", "deposits"]) == ["deposits", "withdrawals"]
    assert names(["serve", "withdrawals"]) == ["deposits"]
    assert "unknown feature" in refused(quoted, "settings", "serve", "stops")
    assert names(["refuse", "--none"]) == []
    refused(quoted, "settings", "refuse", "deposits", "--none", code=USAGE)

    ok(quoted, "settings", "limits", "--max-orders", "50")
    limits = ok(quoted, "settings", "limits", "--max-algo-orders", "5")
    assert (limits["maxOrders"], limits["maxAlgoOrders"]) == (50, 5)
    limits = ok(quoted, "settings", "limits", "--none", "--max-orders", "9")
    assert (limits["maxOrders"], limits["maxAlgoOrders"]) == (9, 0)
    ok(quoted, "settings", "limits", "--none")

    ok(quoted, "account", "limits", "quin", "--per-10-seconds", "7", "--per-day", "8")
    assert ok(quoted, "account", "limits", "quin", "--per-day", "9")["per10Seconds"] == 7

    modes = ok(quoted, "symbol", "self-trade", "QUOTUSDT", "NONE", "EXPIRE_BOTH")
    assert (modes["allowed"], modes["standard"]) == (["NONE", "EXPIRE_BOTH"], "NONE")
    modes = ok(quoted, "symbol", "self-trade", "QUOTUSDT", "--standard", "EXPIRE_BOTH")
    assert (modes["allowed"], modes["standard"]) == (["NONE", "EXPIRE_BOTH"], "EXPIRE_BOTH")


def test_commission_is_set_layer_by_layer_and_ended(quoted):
    def rates(*words):
        terms = ok(quoted, "symbol", "commission", "QUOTUSDT", *words)
        return [(terms[layer]["maker"][:6], terms[layer]["taker"][:6]) for layer in ("standard", "tax", "special")]

    nothing = ("0.0000", "0.0000")
    assert rates() == [("0.0010", "0.0010"), nothing, nothing]
    assert rates("--tax", "0:0.01%") == [("0.0010", "0.0010"), ("0.0000", "0.0001"), nothing]
    assert rates("--standard", "0.05%:0.002") == [("0.0005", "0.0020"), ("0.0000", "0.0001"), nothing]
    # An account pays what all pay until it has terms of its own, and again when they have ended.
    own = ("--account", "quin")
    assert rates(*own) == rates()
    assert rates(*own, "--special", "0.0003:0.0003")[0] == ("0.0005", "0.0020")
    assert rates("--standard", "0.0004:0.0004")[0] == ("0.0004", "0.0004")
    assert rates(*own)[0] == ("0.0005", "0.0020")
    assert rates(*own, "--none") == rates()
    assert ok(quoted, "symbol", "show", "QUOTUSDT")["commissions"][0]["account"] is None
    assert rates("--none") == [("0.0010", "0.0010"), nothing, nothing]
    assert "not a commission rate" in refused(quoted, "symbol", "commission", "QUOTUSDT", "--tax", "0:x")
    assert "no such account" in refused(
        quoted, "symbol", "commission", "QUOTUSDT", "--account", "nobody", "--none")


def test_a_commission_above_one_per_cent_must_be_meant(quoted):
    high = ("symbol", "commission", "QUOTUSDT", "--standard", "0.1:0.001")
    assert "10 %, so nothing was changed; pass --yes" in refused(quoted, *high)
    assert ok(quoted, "symbol", "commission", "QUOTUSDT")["standard"]["maker"] == "0.00100000"
    assert ok(quoted, *high, "--yes")["standard"]["maker"] == "0.10000000"
    ok(quoted, "symbol", "commission", "QUOTUSDT", "--none")
    assert "1.5 %" in refused(
        quoted, "symbol", "add", "USDTQUOT", "--base", "USDT", "--quote", "QUOT", "--tick-size", "1",
        "--step-size", "1", "--taker-fee", "1.5%")
    # On a terminal it asks.
    for answer, code in (("no", FAILED), ("yes", DONE)):
        keyboard, screen = os.openpty()
        os.write(keyboard, f"{answer}\n".encode())
        found, out, err = exctl(quoted, *high, stdin=screen)
        assert (found, "Type 'yes' to continue" in out) == (code, True), err
        os.close(keyboard)
        os.close(screen)
    ok(quoted, "symbol", "commission", "QUOTUSDT", "--none")


def test_a_cluster_begins_with_the_discount_that_its_genesis_names(tmp_path):
    genesis = tmp_path / "genesis.json"
    pair = {"quote": "USDT", "tickSize": "0.01", "stepSize": "0.001"}
    facts = {
        "clusterId": "discount", "assets": [{"name": n} for n in ("BTC", "USDT", "BNB")],
        "discount": {"asset": "BNB", "factor": "0.75"},
        "symbols": [{"base": "BTC", "discount": True, **pair}, {"base": "BNB", **pair}]}
    genesis.write_text(json.dumps(facts))
    with Cluster(nodes=1, genesis=genesis) as cluster:
        assert ok(cluster, "settings")["discount"] == {"asset": "BNB", "factor": "0.75000000"}
        for symbol, offered in [("BTCUSDT", True), ("BNBUSDT", False)]:
            assert ok(cluster, "symbol", "show", symbol)["offersDiscount"] is offered
        facts["discount"]["asset"] = "BNX"
        genesis.write_text(json.dumps(facts))
        assert "discount.asset is not a known asset: BNX" in refused(cluster, "genesis", str(genesis))


def test_wrong_usage_and_wrong_tokens_have_their_codes(cluster, tmp_path):
    wrong = tmp_path / "token"
    wrong.write_text("not-the-token-of-this-cluster")
    assert "token" in refused(cluster, "status", token=wrong)
    assert "No such file" in refused(cluster, "status", token=tmp_path / "none")
    refused(cluster, "bogus", code=USAGE)
    refused(cluster, "deposit", "mona", "USDT", "1", code=USAGE)
    refused(cluster, "status", "-o", "xml", code=USAGE)
    refused(cluster, "status", urls="nowhere", code=USAGE)
    refused(cluster, "account", "show", "a/b", code=USAGE)
    refused(cluster, "status", urls="127.0.0.1:1,127.0.0.1:2", code=UNREACHABLE)
    refused(cluster, "health", urls="127.0.0.1:1", code=UNREACHABLE)
    code, out, _ = exctl(cluster, "--help")
    assert code == DONE and "Exit codes" in out


def test_a_log_in_use_is_left_alone(cluster):
    assert "in use" in refused(cluster, "log", "verify", str(cluster.folder / "node1"))


def test_the_next_node_is_asked_when_one_is_down(cluster):
    leader = cluster.leader()
    for node in range(3):
        until(30, "a node has no report from the leader", lambda node=node: any(
            one.get("leader") and one["id"] == leader + 1
            for one in cluster.admin("GET", "/admin/v1/nodes", node=node)["nodes"]))
    cluster.kill(leader)
    try:
        order = [cluster.admin_ports[leader]] + [
            p for i, p in enumerate(cluster.admin_ports) if i != leader]
        urls = ",".join(f"127.0.0.1:{p}" for p in order)
        code, out, err = exctl(cluster, "account", "create", "nora", "-o", "json", urls=urls)
        assert code == DONE, err
        assert len(json.loads(out)["apiKey"]) == 64
        assert exctl(cluster, "health", urls=urls)[0] == FAILED
        assert exctl(cluster, "health", "--nodes", "2", "--wait", "20", urls=urls)[0] == DONE
        code, out, _ = exctl(cluster, "status", "-o", "json", urls=urls)
        assert code == DONE and ["error" in n for n in json.loads(out)] == [True, False, False, True]
        # The killed node's last report still says that it leads.
        assert json.loads(out)[-1]["leader"] is False and json.loads(out)[-1]["ready"] is False
        code, table, err = exctl(cluster, "verify", "--wait", "5", urls=urls)
        assert code == FAILED and "not compared (unreachable" in err, err
        # Once, by its number.
        assert len(table.splitlines()) == 4 and f":{order[0]}" not in table + err
    finally:
        cluster.serve(leader)


def test_a_symbol_is_added_halted_and_corrected_until_its_first_order(cluster):
    ok(cluster, "asset", "add", "LATE")
    added = ok(cluster, "symbol", "add", "LATEUSDT", "--base", "LATE", "--quote", "USDT", "--tick-size", "1",
               "--step-size", "1", "--min-quantity", "2", "--halted")
    assert added["status"] == ok(cluster, "symbol", "show", "LATEUSDT")["status"] == "HALT"
    fixed = ok(cluster, "symbol", "filters", "LATEUSDT", "tickSize=0.01", "stepSize=0.1")
    # The default minimum follows the new size; the explicit one stays.
    assert [fixed[name] for name in ("tickSize", "minPrice", "stepSize", "minQuantity")] == [
        "0.01000000", "0.01000000", "0.10000000", "2.00000000"]
    ok(cluster, "symbol", "resume", "LATEUSDT")
    cluster.wait_shown()
    buyer = cluster.customer("early", USDT=100)
    assert buyer.order("LATEUSDT", "BUY", quantity="2.5", price="0.25")["status"] == "NEW"
    assert "LATEUSDT has open orders" in refused(cluster, "symbol", "filters", "LATEUSDT", "tickSize=0.05")
    buyer.cancel("LATEUSDT", orderId=1)
    assert ok(cluster, "symbol", "filters", "LATEUSDT", "tickSize=0.05")["tickSize"] == "0.05000000"
    cluster.check_hashes()
