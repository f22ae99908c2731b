"""Operators change the members of a running cluster, and look at them."""

import http.server
import json
import shutil
import subprocess
import threading
import time

import pytest

from castle import Cluster, Refused, until
from test_exctl import DONE, FAILED, exctl, ok, refused


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as running:
        running.wait_level()
        yield running


def test_members_are_listed(cluster):
    members = ok(cluster, "member", "list")
    assert [m["id"] for m in members] == [1, 2, 3]
    assert {m["standing"] for m in members} == {"voter"}
    assert [m["address"] for m in members] == [f"127.0.0.1:{p}" for p in cluster.peer_ports]
    code, table, _ = exctl(cluster, "member", "list")
    assert code == DONE and len(table.splitlines()) == 4


def test_leadership_is_moved(cluster):
    old = ok(cluster, "leader")["id"]
    new = ok(cluster, "leader", "transfer")["id"]
    assert new != old and ok(cluster, "leader", "show")["id"] == new
    cluster.wait_ready()


def test_metrics_speak_of_syncs_commits_and_peers(cluster):
    someone = cluster.customer("someone", USDT=1)
    leader = cluster.leader()
    before = cluster.metrics(leader)["castle_read_rounds"]
    someone.balances(leader)
    until(30, "a read asks for an index", lambda: cluster.metrics(leader)["castle_read_rounds"] > before)
    lines = cluster.metrics(leader)
    for name in ["request_seconds", "log_sync_seconds", "commit_seconds", "apply_seconds", "log_group_entries"]:
        assert lines[f"castle_{name}_count"] > 0, name
        assert lines[f'castle_{name}_bucket{{le="+Inf"}}'] == lines[f"castle_{name}_count"]
    assert lines['castle_role{role="leader"}'] == 1
    for peer in {1, 2, 3} - {leader + 1}:
        assert lines[f'castle_peer_match_lag{{peer="{peer}"}}'] < 100
        assert lines[f'castle_peer_connected{{peer="{peer}"}}'] == 1
    assert lines["castle_free_bytes"] > 1 << 20
    assert lines["castle_low_space"] == 0 and lines["castle_priority"] == 100
    bounds = [name for name in lines if name.startswith("castle_request_seconds_bucket")]
    assert len(bounds) == 16 and 'castle_request_seconds_bucket{le="0.1"}' in bounds
    assert abs(time.time() - lines["castle_start_time_seconds"]) < 3600
    assert 10 < lines["castle_open_files"] < lines["castle_open_files_max"]


def test_metrics_say_when_an_operator_saved_a_snapshot(cluster):
    assert cluster.metrics(0)["castle_snapshot_saved_time_seconds"] == 0
    before = time.time()
    ok(cluster, "snapshot", "save")
    assert before - 1 < cluster.metrics(0)["castle_snapshot_saved_time_seconds"] < time.time() + 1


def test_leadership_moves_to_the_chosen_node(cluster):
    old = ok(cluster, "leader")["id"]
    for wanted in {1, 2, 3} - {old}:
        assert ok(cluster, "leader", "transfer", "--to", str(wanted))["id"] == wanted
    assert "9" in refused(cluster, "leader", "transfer", "--to", "9")


def test_any_node_takes_what_only_the_leader_does(cluster):
    cluster.wait_ready()
    other = next(n for n in range(3) if n != cluster.leader())
    assert cluster.admin("POST", "/admin/v1/verify", {}, node=other)["index"] > 0
    with pytest.raises(Refused) as refusal:
        cluster.admin("POST", "/admin/v1/members/remove", {"id": 9}, node=other)
    assert refusal.value.status == 409 and refusal.value.body["code"] == "notMember"
    cluster.admin("POST", "/admin/v1/leader/transfer", {"to": other + 1}, node=other)
    until(30, "nobody handed over", lambda: cluster.leader() == other)
    assert "is already the leader" in refused(cluster, "leader", "transfer", "--to", str(other + 1))


def test_all_nodes_are_compared_at_one_index(cluster):
    cluster.wait_ready()
    found = ok(cluster, "verify")
    assert found["equal"] is True and len(found["hashes"]) == 3
    assert len({h["stateHash"] for h in found["hashes"]}) == 1
    code, table, _ = exctl(cluster, "verify")
    assert code == DONE and len(table.splitlines()) == 4


def test_a_member_that_no_url_leads_to_is_named_and_not_passed_over(cluster):
    left_out = next(n for n in range(3) if n != cluster.leader())
    urls = ",".join(
        f"http://127.0.0.1:{p}" for n, p in enumerate(cluster.admin_ports) if n != left_out)
    code, table, err = exctl(cluster, "verify", urls=urls)
    assert code == FAILED and f"node {left_out + 1}" in err, err
    assert [line.split()[1:] for line in table.splitlines()].count([str(left_out + 1), "-"]) == 1


def test_a_change_that_makes_no_sense_is_refused(cluster):
    assert "not a member" in refused(cluster, "member", "remove", "9", "--wait", "1")
    assert "already" in refused(cluster, "member", "add", "2", "--wait", "1")
    assert "already" in refused(cluster, "member", "promote", "1", "--wait", "1")
    assert "heard" in refused(cluster, "member", "add", "9", "--wait", "1")
    assert "heard" in refused(cluster, "member", "replace", "1", "--with", "9", "--wait", "1")
    assert [m["id"] for m in ok(cluster, "member", "list")] == [1, 2, 3]


def members(cluster):
    return [(m["id"], m["standing"]) for m in ok(cluster, "member", "list")]


def test_a_change_waits_until_the_one_before_it_is_committed(cluster):
    """Real nodes say so for a few milliseconds only."""
    status = cluster.status(cluster.leader())
    answers = [(200, {})] + [(409, {"error": "another change is under way", "code": "changeInFlight"})] * 2

    class Leader(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.answer(200, status)

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.answer(*answers.pop())

        def answer(self, code, body):
            text = json.dumps(body).encode()
            self.send_response(code)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

    with http.server.HTTPServer(("127.0.0.1", 0), Leader) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        code, _, err = exctl(cluster, "member", "add", "3", urls=f"http://127.0.0.1:{server.server_port}")
        server.shutdown()
    assert code == DONE and not answers, err


def test_the_last_voter_stays():
    with Cluster(nodes=1) as single:
        before = members(single)
        assert "last voter" in refused(single, "member", "remove", "1", "--wait", "1")
        assert members(single) == before


@pytest.fixture
def growing():
    """Three nodes, and two more that wait outside; log writes of the fourth hang while its switch is there."""
    cluster = Cluster()
    switch = cluster.folder / "hang4"

    def variables(node):
        return {"EXNODE_DRILL_DISK_HANG": str(switch)} if node == 3 else {}

    with cluster.environment(variables), cluster:
        cluster.wait_level()
        yield cluster, switch


def test_a_node_that_says_it_listens_where_another_one_does_is_refused(growing):
    cluster, _ = growing
    before = members(cluster)
    new = cluster.grow()
    leader = cluster.leader()
    victim = (leader + 1) % 3
    # The one whose address it takes is left out: --peers takes no address twice.
    peers = [f"{n + 1}=127.0.0.1:{cluster.peer_ports[n]}" for n in range(3) if n != victim]
    peers.append(f"4=127.0.0.1:{cluster.peer_ports[victim]}")
    cluster.start(new, **{"--peers": ",".join(peers)})
    cluster.wait_introduced(new)
    for request in (["add", "4"], ["replace", str(leader + 1), "--with", "4"]):
        said = refused(cluster, "member", *request, "--wait", "10")
        assert f"node {victim + 1} already has the address" in said, said
    cluster.kill(new)
    assert members(cluster) == before
    cluster.start(new)
    until(30, "it has not said where it listens now", lambda: exctl(
        cluster, "member", "add", "4", "--wait", "30")[0] == DONE)
    assert (4, "voter") in members(cluster)


def test_one_change_at_a_time_and_no_vote_for_a_node_that_lags(growing):
    cluster, switch = growing
    new, other = cluster.grow(), cluster.grow()
    switch.touch()
    cluster.start(new)
    cluster.start(other)
    cluster.wait_introduced(new, other)
    # Its log takes nothing, so it never catches up.
    ok(cluster, "member", "add", "4", "--learner", "--wait", "10")
    cluster.customer("someone", USDT=1)
    before = members(cluster)
    said = refused(cluster, "member", "promote", "4", "--wait", "1")
    assert "entries behind" in said, said
    assert members(cluster) == before
    ok(cluster, "member", "remove", "4", "--wait", "10")

    # The same for one that is to vote as soon as it can: until then nothing else begins.
    cluster.kill(new)
    shutil.rmtree(cluster.folder / "node4")
    sixth = cluster.grow()
    hanging = {"EXNODE_DRILL_DISK_HANG": str(switch)}
    with cluster.environment(lambda _: hanging):
        cluster.start(sixth)
    cluster.wait_introduced(sixth)
    assert "not finished" in refused(cluster, "member", "add", "6", "--wait", "3")
    before = members(cluster)
    assert (6, "learner") in before
    for request in (["remove", "2"], ["replace", "2", "--with", "5"], ["add", "5"]):
        said = refused(cluster, "member", *request, "--wait", "1")
        assert "node 6 is catching up" in said, said
    assert members(cluster) == before
    switch.unlink()
    until(30, "it is never promoted", lambda: (6, "voter") in members(cluster))
    # The fifth waits outside for ever.
    cluster.kill(other)
    cluster.wait_ready()
    cluster.check_hashes()


def test_mixed_up_directories_are_refused_and_nothing_changes(growing):
    cluster, _ = growing
    before = members(cluster)
    one, two = [n for n in range(3) if n != cluster.leader()]
    for node in (one, two):
        cluster.kill(node)
    for node, other in ((one, two), (two, one)):
        done = subprocess.run(
            cluster.arguments(node, **{"--data-dir": cluster.folder / f"node{other + 1}"}),
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=20)
        lines = done.stderr.strip().splitlines()
        assert done.returncode == 1 and len(lines) == 1, lines
        assert f"belongs to node {other + 1}, not to node {node + 1}" in lines[0]
    for node in (one, two):
        cluster.start(node)
    cluster.wait_ready()
    assert members(cluster) == before
    cluster.check_hashes()


def test_a_node_that_slept_through_a_change_of_all_others_comes_back(growing):
    cluster, _ = growing
    absent = 2
    cluster.kill(absent)
    for _ in range(2):
        cluster.start(cluster.grow())
    for number in ("4", "5"):
        ok(cluster, "member", "add", number, "--wait", "30")
    for gone in (0, 1):
        ok(cluster, "member", "remove", str(gone + 1), "--wait", "30")
    cluster.customer("someone", node=3, USDT=1)
    for gone in (0, 1):
        cluster.kill(gone)
    # It knows only nodes 1 and 2; who leads now has to be let in, and answered.
    cluster.serve(absent)
    assert members(cluster) == [(3, "voter"), (4, "voter"), (5, "voter")]
    cluster.check_hashes()


def test_a_directory_that_was_put_back_to_an_older_copy_is_kept_out(growing):
    cluster, _ = growing
    someone = cluster.customer("someone", USDT=1000)
    old = next(n for n in range(3) if n != cluster.leader())
    directory, copy = cluster.folder / f"node{old + 1}", cluster.folder / "copy"
    cluster.kill(old)
    shutil.copytree(directory, copy)
    cluster.serve(old)
    # It acknowledges what the copy does not hold.
    for price in range(10, 20):
        someone.order("BTCUSDT", "BUY", price=price, quantity=1, timeInForce="GTC")
    cluster.wait_level()
    cluster.kill(old)
    shutil.rmtree(directory)
    shutil.copytree(copy, directory)
    # However often it is started.
    for _ in range(4):
        cluster.start(old)
        until(30, lambda: cluster.log(old)[-2000:], lambda: any(
            "rolled back" in cluster.log(n) for n in range(3) if n != old))
        until(30, lambda: cluster.log(old)[-2000:], lambda: cluster.status(old))
        time.sleep(0.3)
        assert not cluster.told(old)["ready"]
        cluster.kill(old)
    cluster.processes[old] = None
    new = cluster.grow()
    cluster.start(new)
    ok(cluster, "member", "replace", str(old + 1), "--with", str(new + 1), "--wait", "30")
    cluster.wait_ready()
    cluster.check_hashes()
    assert len(someone.orders("BTCUSDT", node=new)) == 10
