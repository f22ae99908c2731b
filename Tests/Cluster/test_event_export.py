"""Events are carried into a bucket and into a topic, each from where the last run ended.

The object store and librdkafka's mock brokers are on loopback.
"""

import contextlib
import json
import subprocess
import time

from castle import BUILD, Cluster, until
from kafka import Brokers
from object_store import ObjectStore
from test_exctl import exctl


def test_events_go_into_a_bucket_once_also_from_several_runs(monkeypatch, tmp_path):
    with Cluster(nodes=1) as cluster, ObjectStore() as server:
        for name, value in server.variables().items():
            monkeypatch.setenv(name, value)
        store = server.client

        def export(to):
            code, _, error = exctl(cluster, "events", "export", "--to", to)
            assert code == 0, error

        def stored(name):
            return store.get_object(Bucket="venue", Key=f"castle/{name}")["Body"].read().decode()

        export("s3://venue/castle")
        begun, place = stored("after-00000000000000000000-0000000000.ndjson"), stored("last")
        customer = cluster.customer("mover", USDT=100)
        customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
        export("s3://venue/castle")
        # As if that run had been cut off: its page is there, and not how far it came.
        store.put_object(Bucket="venue", Key="castle/last", Body=place.encode())
        export("s3://venue/castle")
        file = tmp_path / "events"
        export(str(file))
        index, ordinal, _ = map(int, json.loads(place)["sequence"].split("-"))
        assert begun + stored(f"after-{index:020}-{ordinal:010}.ndjson") == file.read_text()
        assert stored("last") == file.read_text().splitlines()[-1]
        monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "another")
        assert exctl(cluster, "events", "export", "--to", "s3://venue/castle")[0] == 1


def once(messages):
    """What a consumer reads that passes over numbers which are not greater than the greatest that it has."""
    read, greatest = [], (0, 0)
    for _, line in messages:
        number = tuple(map(int, json.loads(line)["sequence"].split("-")))[:2]
        if number > greatest:
            read.append(line)
            greatest = number
    return read


def every_line(cluster, folder):
    file = folder / "all"
    file.unlink(missing_ok=True)
    assert exctl(cluster, "events", "export", "--to", str(file))[0] == 0
    return file.read_text().splitlines()


@contextlib.contextmanager
def exporters(cluster, to, count):
    """Runs that follow the exchange, each with a file for what it says."""
    urls = ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports)
    command = [
        BUILD / "exctl", "events", "export", "--follow", "--to", to, "--admin-urls", urls, "--admin-token-file",
        cluster.folder / "admin.token"]
    logs = [cluster.folder / f"export{number}.log" for number in range(count)]
    runs = []
    for log in logs:
        with open(log, "wb") as output:
            runs.append(subprocess.Popen(command, stdout=output, stderr=output))
    try:
        yield runs, logs
    finally:
        for run in runs:
            run.kill()
            run.wait()


def test_events_go_into_a_topic_in_their_order_with_a_key(tmp_path):
    with Cluster(nodes=1) as cluster, Brokers("trades") as brokers:
        customer = cluster.customer("sender", USDT=100)
        to = f"kafka://{brokers.address}/trades"
        assert exctl(cluster, "events", "export", "--to", to)[0] == 0
        first = brokers.messages()
        customer.order("BTCUSDT", "BUY", quantity="0.001", price="20000")
        for _ in range(2):
            code, _, error = exctl(cluster, "events", "export", "--to", to)
            assert code == 0, error
        messages = brokers.messages()
        assert messages[:len(first)] == first and len(messages) > len(first)
        assert [line for _, line in messages] == every_line(cluster, tmp_path)
        keys = {json.loads(line)["type"]: key for key, line in messages}
        assert keys["orderAccepted"] == "BTCUSDT" and keys["balanceChanged"] == str(customer.account)
        assert keys["assetAdded"] == ""

        properties = tmp_path / "kafka.properties"
        for text, words in [
            ("security.protocol = nonsense", "security.protocol"), ("no.such.thing = 1", "no.such.thing"),
            ("nothing", "line 1")]:
            properties.write_text(text)
            code, _, error = exctl(
                cluster, "events", "export", "--to", to, "--kafka-properties", str(properties))
            assert code == 1 and words in error and len(error.splitlines()) == 1, error
        # With this timeout, librdkafka would drop every message, or not start.
        properties.write_text("message.timeout.ms = 1\nlinger.ms = 500")
        cluster.customer("later", BTC=1)
        assert exctl(cluster, "events", "export", "--to", to, "--kafka-properties", str(properties))[0] == 0
        assert "expected kafka://" in exctl(cluster, "events", "export", "--to", "kafka://x")[2]


def test_a_topic_misses_nothing_while_exporters_brokers_and_the_leader_fail(tmp_path):
    with Cluster() as cluster, Brokers("events") as brokers:
        customer = cluster.customer("sender", USDT=1_000_000)

        def trade(count):
            for _ in range(count):
                customer.order("BTCUSDT", "BUY", node=cluster.alive()[0], quantity="0.001", price="20000")

        def arrives():
            lines = every_line(cluster, tmp_path)
            until(60, "events are missing", lambda: once(brokers.messages()) == lines)

        with exporters(cluster, f"kafka://{brokers.address}/events", 2) as (runs, logs):
            trade(50)
            arrives()
            brokers.stop()
            trade(50)
            until(60, "nobody says what it waits for", lambda: all("waiting" in log.read_text() for log in logs))
            assert cluster.status(cluster.leader())["ready"]
            brokers.go_on()
            arrives()
            lost = cluster.leader()
            cluster.kill(lost)
            runs[0].kill()
            cluster.leader()
            trade(50)
            arrives()
            # Whoever looks on writes nothing: what stands there twice comes from changes of places.
            before = len(brokers.messages())
            time.sleep(1)
            trade(1)
            arrives()
            assert len(brokers.messages()) - before < 20
