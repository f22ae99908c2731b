"""exbench's own checks: a replay that is equal passes, a broken one fails; load and failover prove what they print."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
from xml.etree import ElementTree

import pytest

from castle import BUILD, ROOT, SCENARIO_SECONDS, Cluster, free_ports
from test_exctl import exctl

sys.path.insert(0, str(ROOT / "scripts"))
from soak_chart import chart
from soak_checks import Kill, election_problems, load_problems, quiet_problems
from soak_events import check_events, page_name
from sustained import LIFTED_LIMITS, Call, Load, SyncLoop, enable_fix, summarise, url

DATA = ROOT.parent / "shared" / "data"


def exbench(*arguments):
    data = ROOT / ".build" / "bench"
    done = subprocess.run(
        [str(BUILD / "exbench"), *arguments, "--spawn", "--data-dir", str(data)],
        stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=SCENARIO_SECONDS)
    if done.returncode == 0:
        shutil.rmtree(data)
    return done.returncode, done.stdout, done.stderr


def test_the_market_maker_needs_no_privileges_and_names_a_failure():
    unprivileged = ["setpriv", "--bounding-set=-all"] if os.geteuid() == 0 else []
    with Cluster(nodes=1) as cluster:
        maker = cluster.customer("maker", BTC=1000, USDT=10_000_000)

        def make_market(port, secret):
            return subprocess.run([
                *unprivileged, BUILD / "exbench", "make-market", "--urls", f"http://127.0.0.1:{port}", "--turns", "1",
                "--symbols", "BTCUSDT", "--api-key", maker.key, "--secret-key", secret],
                capture_output=True, text=True, timeout=60)

        done = make_market(cluster.client_ports[0], maker.secret)
        assert (done.returncode, done.stderr) == (0, "")
        assert {one["side"] for one in maker.get("/api/v3/openOrders", symbol="BTCUSDT")} == {"BUY", "SELL"}
        for port, problem in ((cluster.client_ports[0], "-1022"), (free_ports(1)[0], "connection closed")):
            done = make_market(port, "wrong")
            assert done.returncode == 1 and problem in done.stderr


def test_a_generated_recording_replays_without_a_difference():
    code, out, err = exbench("replay", "--generate", "150", "--seed", "7")
    assert code == 0, err
    result = json.loads(out)["recordings"][0]
    assert result["differences"] == 0
    assert result["topsEqual"] + result["topsLeftOut"] == 150 and result["topsEqual"] > 140
    assert result["booksEqual"] >= 1 and result["fills"] > 20
    assert result["partial"] > 0 and result["none"] > 0


def test_a_recording_with_what_rest_answered_begins_with_the_whole_book(tmp_path):
    """As collectors write it: the answer comes late, between diffs that it knows already and others."""
    def diff(last, bids, asks):
        data = {"e": "depthUpdate", "s": "BTCUSDT", "U": last, "u": last, "b": bids, "a": asks}
        return {"stream": "btcusdt@depth@100ms", "data": data}

    def top(last, bid, ask):
        data = {"u": last, "s": "BTCUSDT", "b": bid[0], "B": bid[1], "a": ask[0], "A": ask[1]}
        return {"stream": "btcusdt@bookTicker", "data": data}

    messages = [
        diff(5, [["99.00", "1.0"], ["98.00", "2.0"]], [["101.00", "1.0"]]),
        diff(7, [["99.00", "3.0"]], [["102.00", "4.0"]]),
        top(7, ["99.00", "3.0"], ["100.50", "7.0"]),
        # 98.00 is gone, 97.00 and 100.50 were there before anybody listened; 99.00 has changed since.
        {"lastUpdateId": 6, "bids": [["99.00", "1.0"], ["97.00", "5.0"]],
         "asks": [["100.50", "7.0"], ["101.00", "1.0"]]},
        diff(8, [], [["100.50", "0.0"]]),
        top(8, ["99.00", "3.0"], ["101.00", "1.0"]),
    ]
    file = tmp_path / "recording.jsonl"
    file.write_text("".join(f"{number} {json.dumps(message)}\n" for number, message in enumerate(messages)))
    code, out, err = exbench("replay", str(file))
    assert code == 0, err
    result = json.loads(out)["recordings"][0]
    assert (result["differences"], result["diffs"], result["topsEqual"], result["openOrders"]) == (0, 4, 2, 4)


def test_the_same_with_the_leader_killed_on_the_way():
    code, out, err = exbench(
        "replay", "--generate", "400", "--seed", "8", "--kill-leader-every", "2s")
    assert code == 0, err
    result = json.loads(out)["recordings"][0]
    assert result["differences"] == 0 and result["leaderKills"] >= 1


@pytest.mark.parametrize("fault", ["dropped-cancel", "ignored-trade", "wrong-quantity"])
def test_a_planted_fault_fails_the_replay(fault):
    code, out, err = exbench("replay", "--generate", "150", "--seed", "7", "--plant", fault)
    assert code != 0 and err.strip()
    assert not out.strip()


@pytest.mark.parametrize("name", [
    "binance-spot-btcusdt-20240809.jsonl.gz", "binance-spot-ethusdt-20240809.jsonl.gz"])
def test_the_first_minute_of_recorded_data(name):
    path = pathlib.Path(DATA / name)
    if not path.exists():
        pytest.skip(f"{name} is not beside this repository; the generated recording stands in")
    code, out, err = exbench("replay", str(path), "--seconds", "60")
    assert code == 0, err
    result = json.loads(out)["recordings"][0]
    assert result["differences"] == 0 and result["topsEqual"] > 500


def test_a_short_load_verifies_itself():
    code, out, err = exbench("load", "--rate", "200", "--seconds", "3", "--connections", "12")
    assert code == 0, err
    result = json.loads(out)
    assert result["failures"] == 0 and result["executedShare"] >= 0.5


def test_a_short_load_of_batches_verifies_itself():
    code, out, err = exbench("load", "--batch", "20", "--rate", "2000", "--seconds", "1", "--connections", "6")
    assert code == 0, err
    result = json.loads(out)
    assert result["batch"] == 20 and result["executedShare"] >= 0.5
    counts = result["rounds"][0]
    assert counts["cancelled"] > 0 and (counts["placed"] + counts["cancelled"] + counts["cancelledTooLate"]) % 20 == 0


def test_a_wiped_node_is_replaced_under_load():
    code, out, err = exbench("repair", "--state-mib", "2", "--seconds", "2", "--rate", "50")
    assert code == 0, err
    result = json.loads(out)
    assert result["fill"]["stateMib"] >= 2 and len(result["snapshots"]["made"]) == 3
    assert all(made["bytes"] >= 2 << 20 for made in result["snapshots"]["made"])
    assert result["replacement"]["orders"] > 0


def test_two_failovers_lose_nothing():
    code, out, err = exbench("failover", "--kills", "2")
    assert code == 0, err
    result = json.loads(out)
    assert result["lost"] == 0 and result["kills"] == 2


# -- sustained load and the soak test's checks


@pytest.fixture(scope="module")
def load():
    """A finished run with a burst. It has only two accounts, so that their orders fill several pages."""
    options = ["--seconds", 3, "--rate", 200, "--accounts", 2, "--symbols", 1, "--read-percent", 10, "--watchers", 1,
               "--burst-every", 3, "--burst-seconds", 1.4, "--burst-requests", 3000, "--window", 500]
    with Cluster(nodes=1, extra=LIFTED_LIMITS) as cluster, Load(cluster, options) as load:
        load.wait()
        yield load


def check_orders(load):
    return load.check_orders(url(load.cluster, load.cluster.client_ports[0]))


def test_a_sustained_load_records_the_orders_that_the_node_has(load):
    totals, found = load.wait(), check_orders(load)
    assert totals["failed"] == totals["unanswered"] == totals["streamGaps"] == 0, totals
    assert totals["reads"] > 0 and totals["userEvents"] > 0
    assert found["orders"] == totals["placed"] and found["cancels"] > 0 and found["unacknowledged"] == 0
    assert [sample["second"] for sample in load.samples] == [0, 1, 2, 3]


def test_a_long_wait_is_shown_with_the_longest_sync_that_overlaps_it(tmp_path):
    syncs = SyncLoop(tmp_path)
    syncs.calls = [Call("sync", *times, "ok") for times in [(1, 0.9), (1.95, 0.2), (2.2, 0.1), (3, 0.8)]]
    assert syncs.longest_ms(Call("order", 2, 0.5, "ok")) == 200
    assert syncs.longest_ms(Call("order", 5, 0.5, "ok")) == 0


def test_a_sustained_load_over_rest_has_no_failures():
    code, out, err = exbench("sustain", "--rest", "--seconds", "1", "--window", "1", "--read-percent", "10")
    assert code == 0, err
    assert json.loads(out)["placed"] > 0


def test_a_sustained_load_over_fix_records_the_orders_that_the_node_has():
    cluster = Cluster(nodes=1, extra=LIFTED_LIMITS)
    options = ["--seconds", 1, "--connections", 4, "--window", 50, "--fix", enable_fix(cluster)]
    with cluster:
        for mode in ([], ["--fix-acks"]):
            with Load(cluster, options + mode) as load:
                totals, found = load.wait(), check_orders(load)
            assert totals["failed"] == totals["unanswered"] == 0, totals
            assert found["orders"] == totals["placed"] > 0 and found["unacknowledged"] == 0
            assert (totals["userEvents"] == 0) == bool(mode), "only the default mode reports fills"
            shutil.rmtree(load.journal)


@pytest.mark.parametrize(("field", "change", "words"), [
    (2, 10**9, "was acknowledged but is missing"), (0, 1, "was acknowledged but is missing"),
    (3, 1, "has another client order ID"), (4, 1, "has another price"), (5, 1, "has another quantity"),
    (6, 1, "is not cancelled"), (1, 1, "not a journal record")])
def test_the_order_check_fails_on_one_wrong_record(load, field, change, words):
    journal = load.journal / "orders"
    original = journal.read_text()
    records = [list(map(int, line.split())) for line in original.splitlines()]
    # The load never cancels a buy order above the mid price.
    victim = [one for one in records if one[0] == 0 and one[4] > 6_000_000][-1]
    victim[field] += change
    try:
        journal.write_text("".join(" ".join(map(str, one)) + "\n" for one in records))
        with pytest.raises(RuntimeError, match=words):
            check_orders(load)
    finally:
        journal.write_text(original)


def test_the_event_check_finds_a_missing_or_repeated_event_entry_or_page(load, tmp_path):
    assert exctl(load.cluster, "events", "export", "--to", str(tmp_path / "events"))[0] == 0
    lines = (tmp_path / "events").read_bytes().splitlines(keepends=True)
    numbers = [tuple(map(int, json.loads(line)["sequence"].split("-")[:2])) for line in lines]
    first = (page_name(0, 0), b"".join(lines[:100]))
    found = check_events([first, (page_name(*numbers[99]), b"".join(lines[100:]))])
    assert (found["events"], found["orders"]) == (len(lines), load.wait()["placed"])
    with pytest.raises(RuntimeError, match="does not follow"):
        check_events([first, (page_name(*numbers[199]), b"".join(lines[200:]))])
    # The second order, which is not the last event of its entry.
    at = [at for at, line in enumerate(lines) if b'"orderAccepted"' in line][1]
    later = next(number[0] for number, line in zip(numbers, lines, strict=True)
                 if number[0] > numbers[at][0] and b'"orderAccepted"' in line)
    without_entry = [line for number, line in zip(numbers, lines, strict=True) if number[0] != later]
    for damaged in (lines[:at] + lines[at + 1:], lines[:at + 1] + lines[at:], without_entry):
        with pytest.raises(RuntimeError, match="is followed by"):
            check_events([(page_name(0, 0), b"".join(damaged))])


def samples_with(second, **changes):
    """Sixty healthy seconds from Unix time 0, with changes to one of them."""
    healthy = {
        "executed": 100, "shed": 0, "failed": 0, "unanswered": 0, "firstError": "", "lateMs": 0, "streamMessages": 1,
        "streamGaps": 0, "userEvents": 1, "p50ms": 1, "p99ms": 2, "memoryMiB": 50}
    return [healthy | {"second": at, "time": 1000 * at} | (changes if at == second else {}) for at in range(61)]


def test_only_a_recent_kill_explains_a_freeze_or_an_error_and_none_a_shed_cancel():
    kills = [Kill(0, "leader", time=20.5, ready=30)]
    assert load_problems(samples_with(22, executed=0, unanswered=5), kills) == []
    assert load_problems(samples_with(40, failed=1), kills) == []
    for second in (20, 25):
        assert load_problems(samples_with(second, executed=0), kills) == [
            f"freeze: nothing was executed in second {second}"]
    assert len(load_problems(samples_with(50, failed=1), kills)) == 1
    assert len(load_problems(samples_with(22, streamGaps=1), kills)) == 1
    assert quiet_problems([Call("cancel", 20.4, 0.2, "unanswered")], kills, 0) == []
    for call in (Call("cancel", 21, 0.1, "-1008"), Call("cancel", 50, 0.1, "-1007"), Call("order", 1, 0.1, "ok")):
        assert len(quiet_problems([call], kills, 0)) == 1


def test_the_chart_draws_each_measure_to_scale():
    samples = samples_with(40, executed=3100)
    rows = [summarise(samples[at:at + 30]) | {"nodeGB": 0, "bucketGB": 0} for at in (1, 31)]
    svg = ElementTree.fromstring(chart(rows, kills=[30]))
    lines = [line.get("points") for line in svg.findall(".//{*}polyline")]
    # The mean is 100 and then 200 requests per second, on an axis that ends at 4,000 and is 110 pixels high.
    assert len(lines) == 7 and lines[0] == "162.5,107.2 325.0,104.5"
    assert "4,000" in [text.text for text in svg.findall(".//{*}text")]


def test_only_the_kill_of_a_leader_explains_an_election():
    kills = [Kill(0, "leader", 100), Kill(1, "follower", 200)]
    assert election_problems([100.3], kills, 0) == []
    assert election_problems([99, 100.3, 150, 200.3], kills, 0) == [
        f"there was an election without a fault in second {second}" for second in (99, 150, 200)]
