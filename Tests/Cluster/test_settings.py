"""Settings of a node: mistakes in its file are all told at once, and a running node takes another file on SIGHUP."""

import json
import os
import pathlib
import re
import signal
import subprocess

import pytest

from castle import BUILD, Cluster, Refused, exchange, until
from raw_socket import RawSocket, signed


def check(file: pathlib.Path, *flags: str, **variables: str) -> tuple[int, list[str]]:
    done = subprocess.run([BUILD / "exnode", "config", "check", file, *flags], capture_output=True, text=True,
                          cwd=file.parent, env={**os.environ, **variables})
    return done.returncode, done.stdout.replace(f"{file} ", "").splitlines()


def test_a_file_is_checked_as_a_whole(tmp_path: pathlib.Path) -> None:
    file, token = tmp_path / "castle.conf", tmp_path / "token"
    token.write_text("x" * 32)
    token.chmod(0o644)
    file.write_text(f"""# a comment
peer-lsten = 127.0.0.1:9081
client-listen = nowhere
nothing like it = 1
priority
priority = 300
Log_Level = loud
peers = 1=127.0.0.1:9081
peers = 2=127.0.0.1:9082
admin-token-file = {token}
tls-key = {tmp_path}/no.key
""")
    code, lines = check(file)
    assert code == 1
    assert lines == [
        "line 2: unknown setting 'peer-lsten'; did you mean 'peer-listen'?",
        "line 3: client-listen: 'nowhere' is not host:port",
        "line 4: unknown setting 'nothing like it'",
        "line 5: expected 'key = value'",
        "line 6: priority: '300' is not a number from 0 to 255",
        "line 7: log-level: 'loud' is not a log level (trace, debug, info, notice, warning, error)",
        "line 9: 'peers' is given twice",
        f"line 10: admin-token-file: the admin token file {token} has mode 0644: all users can access it, "
        "use 0600 or 0440",
        "--tls-certificate is missing (or EXNODE_TLS_CERTIFICATE)",
    ]
    # What a file leaves to flags is no mistake of it.
    file.write_text("peers = 3=127.0.0.1:9081\n")
    code, lines = check(file)
    assert (code, lines[-1]) == (0, "is valid")
    assert "# data-dir is not set: pass it when starting the node" in lines
    # A region alone selects the default S3 endpoint.
    file.write_text("history-archive = s3://bucket/folder\n")
    assert check(file, AWS_REGION="eu-central-1", AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="key")[0] == 0
    assert subprocess.run([BUILD / "exnode", "config", "check"], capture_output=True).returncode == 64


def high_fee_genesis(**more: bool) -> str:
    return json.dumps({**more, "clusterId": "dear", "assets": [{"name": "A"}, {"name": "B"}], "symbols": [
        {"base": "A", "quote": "B", "tickSize": "1", "stepSize": "1", "makerFee": "0.1"}]})


@pytest.mark.parametrize(("wrong", "words"), [
    ({"genesis": "missing.json"}, "cannot read the genesis file missing.json"),
    ({"genesis": "broken.json"}, "not JSON"),
    ({"genesis": "dear.json"}, "makerFee of AB is a commission of 10 %"),
    ({"client-listen": "0.0.0.0:18081", "cluster-secret-file": "token"}, "a new cluster needs a genesis"),
    ({"peer-listen": "127.0.0.1:18081", "client-listen": "127.0.0.1:18081"}, "use the same port"),
    ({"shared-listen": "0.0.0.0:7081"}, "use the same port"),
    ({"data-dir": "token/data"}, "Not a directory"),
    ({"data-dir": "/proc/castle/data"}, "cannot use the data directory /proc/castle/data"),
    ({"data-dir": "."}, "is not empty and not a data directory"),
    ({"data-dir": "~/data"}, "data-dir: the ~ in ~/data is not expanded"),
    ({"data-dir": "'data'"}, "data-dir: single quotes would be part of the path"),
    ({"genesis": "null.json"}, "assets[0].scale is null"),
    ({"tls-ports": "fix"}, "tls-ports needs --fix-listen"),
    ({"tls-ports": "all"}, "tls-ports needs --tls-certificate"),
    ({"access-log": "missing/access.log"}, "cannot write the access log"),
    ({"history-archive": "s3://bucket/folder"}, "no AWS credentials found"),
])
def test_the_check_rejects_what_start_up_rejects(tmp_path: pathlib.Path, wrong: dict, words: str) -> None:
    (tmp_path / "token").write_text("x" * 32)
    (tmp_path / "token").chmod(0o600)
    (tmp_path / "broken.json").write_text("{")
    (tmp_path / "null.json").write_text('{"clusterId": "x", "assets": [{"name": "A", "scale": null}]}')
    (tmp_path / "dear.json").write_text(high_fee_genesis())
    file = tmp_path / "castle.conf"
    settings = {"id": 1, "data-dir": "data", "admin-token-file": "token", **wrong}
    file.write_text("".join(f"{name} = {value}\n" for name, value in settings.items()))
    before = sorted(tmp_path.iterdir())
    code, lines = check(file)
    assert code == 1 and words in lines[0], lines
    started = subprocess.run([BUILD / "exnode", "--config", file], cwd=tmp_path, capture_output=True, text=True,
                             timeout=20)
    assert started.returncode == 1 and words in started.stderr, started
    assert sorted(tmp_path.iterdir()) == before


def test_the_check_prints_the_settings_of_a_running_node_whose_genesis_has_a_high_fee(tmp_path: pathlib.Path) -> None:
    genesis, file = tmp_path / "genesis.json", tmp_path / "castle.conf"
    genesis.write_text(high_fee_genesis(allowHighFees=True))
    file.write_text("priority = 7\nzone = file\n")
    with Cluster(nodes=1, genesis=genesis) as cluster:
        # The fee stops only a new cluster.
        genesis.write_text(high_fee_genesis())
        assert subprocess.run([BUILD / "exctl", "genesis", genesis], capture_output=True).returncode == 1
        cluster.kill(0, signal.SIGTERM)
        cluster.serve(0)
        code, lines = check(file, *cluster.arguments(0)[1:], EXNODE_ZONE="variable")
        assert (code, lines[-1]) == (0, "is valid"), lines
        assert {"id = 1  # --id", "priority = 7  # line 1", "zone = variable  # EXNODE_ZONE",
                "events-days = 7  # default", "# mail-url is not set"} <= set(lines)
        assert not any(secret in line for line in lines
                       for secret in (cluster.token, (cluster.folder / "cluster.secret").read_text()))
        code, lines = check(file, "--data-dir", str(cluster.folder / "node1"), "--id", "2")
        assert code == 1 and "belongs to node 1, not to node 2" in lines[0]


@pytest.fixture
def single():
    cluster = Cluster(nodes=1)
    cluster.file = cluster.folder / "castle.conf"
    cluster.file.write_text("priority = 7\n")
    cluster.extra = ["--config", str(cluster.file)]
    with cluster:
        yield cluster


def test_a_running_node_takes_what_needs_no_start(single):
    def reload(text: str, words: str) -> None:
        single.file.write_text(text)
        seen = single.log(0).count(words)
        single.processes[0].send_signal(signal.SIGHUP)
        until(20, lambda: single.log(0)[-2000:], lambda: single.log(0).count(words) > seen)

    def info() -> tuple[int, dict]:
        status, _, answer = exchange(single.client_ports[0], "GET", "/api/v3/exchangeInfo")
        return status, answer

    # One wrong line, and all stays as it was.
    reload("request-weight-per-minute = 40\npriority = no\n", "line 2: priority: 'no' is not a number from 0 to 255; "
           "keeping the previous settings")
    assert info()[1]["rateLimits"][0]["limit"] == 6000

    # A limit, another token, and what has to wait for the next start.
    old = single.token
    single.token = "another-token-of-the-operators"
    (single.folder / "admin.token").write_text(single.token)
    reload("request-weight-per-minute = 61\npriority = 9\n", "these changes require a restart: priority")
    assert "settings reloaded: request-weight-per-minute, the admin token" in single.log(0)
    assert single.told(0)["priority"] == 7
    status, answer = info()
    assert status == 200 and answer["rateLimits"][0]["limit"] == 61
    assert any(info()[0] == 429 for _ in range(8))
    single.token = old
    with pytest.raises(Refused) as refusal:
        single.admin("GET", "/admin/v1/status")
    assert refusal.value.status == 401


def test_requests_leave_lines_without_secrets_and_slow_orders_their_stages():
    cluster = Cluster(nodes=1, extra=["--added-sync-delay-us", "30000", "--slow-ms", "20", "--log-format", "json"])
    file = cluster.folder / "access.log"
    cluster.extra += ["--access-log", str(file)]

    def lines(text: str) -> list[dict]:
        return [json.loads(line) for line in text.splitlines()]

    with cluster:
        anna = cluster.customer("anna", USDT=1000)
        order = anna.order("BTCUSDT", "BUY", quantity="0.01", price="20000.00")
        listen = exchange(cluster.client_ports[0], "POST", "/api/v3/userDataStream", headers={"X-MBX-APIKEY": anna.key})
        key = listen[2]["listenKey"]
        with RawSocket(cluster.client_ports[0], f"/ws/{key}"):
            pass
        with RawSocket(cluster.client_ports[0]) as s:
            s.ask("v3/order.place", **signed(
                anna, symbol="BTCUSDT", side="BUY", type="LIMIT", timeInForce="GTC", quantity="0.01", price="20000.00"))
            assert s.answer()["status"] == 200
            s.ask(5)
            assert s.answer()["status"] == 400
        until(20, lambda: file.read_text(), lambda: '"-"' in file.read_text())
        text = file.read_text()
        assert not any(secret in text for secret in (anna.secret, anna.key, key, "signature", "timestamp"))
        placed = next(line for line in lines(text) if line["path"] == "/api/v3/order")
        assert (placed["method"], placed["status"], placed["account"], placed["address"]) == (
            "POST", 200, "anna", "127.0.0.1")
        assert placed["ms"] >= 20 and len(placed["request"]) == 16
        assert "/ws/..." in text
        messages = [line for line in lines(text) if line["path"] == "/ws-api/v3" and line["status"] != 101]
        assert [line["method"] for line in messages] == ["order.place", "-"]
        assert messages[0].keys() == placed.keys() and messages[0]["account"] == "anna"
        assert messages[0]["ms"] >= 20 and len(messages[0]["request"]) == 16 and messages[1]["status"] == 400

        # The same request, with what it waited for.
        cluster.wait_log(0, "slow order")
        slow = next(line for line in lines(cluster.log(0)) if line.get("order") == order["orderId"])
        assert slow["request"] == placed["request"]
        stages = re.findall(r"(\w+) ([\d.]+)[,)]", slow["message"])
        assert [name for name, _ in stages] == ["received", "queued", "synced", "committed", "applied", "answered"]
        total = float(re.search(r"slow order: ([\d.]+) ms", slow["message"])[1])
        assert abs(sum(float(time) for _, time in stages) - total) < 0.01
        assert float(dict(stages)["synced"]) >= 20

        # Whoever moves the file away and says so gets a new one.
        file.rename(file.with_suffix(".old"))
        cluster.processes[0].send_signal(signal.SIGHUP)
        until(20, "there is no new file", file.exists)


def test_nobody_waits_for_a_pipe_that_nobody_reads(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    with Cluster(nodes=1, extra=["--access-log", str(pipe)]) as cluster:
        for number in range(1500):
            assert exchange(cluster.client_ports[0], "GET", f"/api/v3/ping/{number:0100}")[0] == 404
        assert cluster.customer("anna", USDT=1000).order("BTCUSDT", "BUY", quantity="0.01", price="20000.00")["orderId"]
        assert cluster.kill(0, signal.SIGTERM) == 0
    os.close(reader)
    with Cluster(nodes=1, extra=["--access-log", "/dev/full"]) as cluster:
        assert exchange(cluster.client_ports[0], "GET", "/api/v3/ping")[0] == 200
        cluster.wait_log(0, "cannot write the access log /dev/full: No space left on device; requests are still served")
        assert cluster.metrics(0)["castle_request_lines_lost_total"] >= 1
