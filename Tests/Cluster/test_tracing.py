"""Tracing: real nodes export to a loopback collector, and the payloads are parsed with opentelemetry-proto."""

import base64
import http.server
import json
import secrets
import signal
import threading
import time

import pytest
from google.protobuf.json_format import ParseDict
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span

from castle import Cluster, exchange, until
from raw_socket import RawSocket, signed

STAGES = {
    role: ["received", second, "synced", "committed", "applied", "answered"]
    for role, second in (("leader", "queued"), ("follower", "forwarded"))}
ORDER = dict(symbol="BTCUSDT", side="BUY", type="LIMIT", timeInForce="IOC", quantity="0.01", price="20000.00")
PARENT = "00000000000000a1"
TOKEN = "Bearer " + secrets.token_hex(16)


def base64_ids(fields):
    """OTLP's JSON has hex ids where protobuf's JSON has base64."""
    for name in fields.keys() & {"traceId", "spanId", "parentSpanId"}:
        fields[name] = base64.b64encode(bytes.fromhex(fields[name])).decode()
    return fields


def parse(body):
    """Returns the only resource of a payload. Unknown fields are errors."""
    (resource,) = ParseDict(json.loads(body, object_hook=base64_ids), ExportTraceServiceRequest()).resource_spans
    return resource


def attributes(message):
    return {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in message.attributes}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        status = self.server.status
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append((self.path, self.headers, body))
        if status is None:
            self.server.released.wait()
            return
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Collector(http.server.ThreadingHTTPServer):
    """Records export requests and responds with `status`, or hangs if it is None."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests, self.status, self.released = [], 200, threading.Event()

    def find(self, trace):
        """Returns the resource attributes and the spans of a trace, or None."""
        for path, headers, body in list(self.requests):
            assert path == "/v1/traces"
            assert (headers["Content-Type"], headers["Authorization"]) == ("application/json", TOKEN)
            resource = parse(body)
            if spans := [span for span in resource.scope_spans[0].spans if span.trace_id.hex() == trace]:
                return attributes(resource.resource), spans
        return None

    def wait(self, trace):
        return until(20, f"trace {trace} was not exported", lambda: self.find(trace))


@pytest.fixture(scope="module")
def collector():
    with Collector() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.released.set()
        server.shutdown()


def traced(nodes, collector, ratio, *flags):
    headers = nodes.folder / "trace.headers"
    headers.write_text(f"Authorization: {TOKEN}\n")
    headers.chmod(0o600)
    nodes.extra += [
        "--trace-url", f"http://127.0.0.1:{collector.server_port}", "--trace-sample-ratio", ratio,
        "--trace-headers-file", str(headers), *flags]
    return nodes


@pytest.fixture(scope="module")
def cluster(collector):
    # On a busy machine any order can be slow, and would then be traced.
    with traced(Cluster(), collector, "1", "--slow-ms", "0") as nodes:
        yield nodes


@pytest.fixture(scope="module")
def anna(cluster):
    customer = cluster.customer("anna", USDT=1000)
    cluster.wait_shown()
    return customer


def place(customer, node, traceparent):
    status, _, order = exchange(
        customer.cluster.client_ports[node], "POST", f"/api/v3/order?{customer.sign(ORDER)}",
        headers={"X-MBX-APIKEY": customer.key, "traceparent": traceparent})
    assert status == 200, order
    return order


def place_sampled(customer, node):
    trace = secrets.token_hex(16)
    return trace, place(customer, node, f"00-{trace}-{PARENT}-01")


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_an_order_has_a_server_span_and_a_child_for_each_stage(cluster, collector, anna, role):
    node = (cluster.leader() + (role == "follower")) % 3
    trace, order = place_sampled(anna, node)
    resource, (server, *children) = collector.wait(trace)
    assert (resource["service.name"], resource["service.instance.id"]) == ("castle", str(node + 1))
    assert (server.name, server.kind) == ("POST /api/v3/order", Span.SPAN_KIND_SERVER)
    assert server.parent_span_id.hex() == PARENT
    found = attributes(server)
    assert (found["castle.role"], found["castle.order"]) == (role, order["orderId"])
    assert found["http.response.status_code"] == 200
    assert abs(server.start_time_unix_nano / 1e9 - time.time()) < 60
    assert [child.name for child in children] == STAGES[role]
    assert {child.parent_span_id for child in children} == {server.span_id}
    assert len({span.span_id for span in [server, *children]}) == 7
    ends = [server.start_time_unix_nano] + [child.end_time_unix_nano for child in children]
    assert [child.start_time_unix_nano for child in children] + [server.end_time_unix_nano] == ends == sorted(ends)
    assert children[1].end_time_unix_nano > children[1].start_time_unix_nano
    until(20, "no spans were counted", lambda: cluster.metrics(node)["castle_trace_spans_exported_total"] >= 7)
    sent = b"".join(body for _, _, body in collector.requests).decode()
    assert not any(secret in sent for secret in (anna.key, anna.secret, "signature", "BTCUSDT"))


def test_a_websocket_order_joins_the_trace_of_the_upgrade_request(cluster, collector, anna):
    trace = secrets.token_hex(16)
    with RawSocket(cluster.client_ports[0], traceparent=f"00-{trace}-{PARENT}-01") as socket:
        socket.ask("order.place", **signed(anna, **ORDER))
        assert socket.answer()["status"] == 200
    _, spans = collector.wait(trace)
    assert [span.name for span in spans] == ["order.place", *STAGES[attributes(spans[0])["castle.role"]]]
    assert spans[0].parent_span_id.hex() == PARENT


def test_a_malformed_traceparent_starts_a_new_trace_and_an_unsampled_one_none(collector, anna):
    trace = secrets.token_hex(16)
    unsampled = place(anna, 0, f"00-{trace}-{PARENT}-00")
    malformed = place(anna, 0, f"ff-{trace}-{PARENT}-01")
    # A node exports in order, so the last trace arrives after the others.
    collector.wait(place_sampled(anna, 0)[0])
    assert collector.find(trace) is None
    exported = [span for _, _, body in collector.requests for span in parse(body).scope_spans[0].spans]
    spans = {attributes(span).get("castle.order"): span for span in exported}
    assert unsampled["orderId"] not in spans
    root = spans[malformed["orderId"]]
    assert (len(root.trace_id), root.parent_span_id) == (16, b"")


def test_a_slow_order_is_exported_although_it_is_not_sampled(collector):
    # With the default timeout, a leader steps down if its disk is only a little slower than this.
    slow = ("--added-sync-delay-us", "300000", "--leader-timeout-ms", "2000", "--slow-ms", "50")
    with traced(Cluster(nodes=1), collector, "0", *slow) as single:
        trace, anna = secrets.token_hex(16), single.customer("anna", USDT=1000)
        term = single.told(0)["term"]
        place(anna, 0, f"00-{trace}-{PARENT}-00")
        _, (_, *children) = collector.wait(trace)
        had_election = single.told(0)["term"] != term
    seconds = {span.name: (span.end_time_unix_nano - span.start_time_unix_nano) / 1e9 for span in children}
    assert seconds["synced"] >= 0.3, seconds
    # If the real disk stalls as well, the leader steps down, and the commit waits for an election.
    if had_election:
        del seconds["committed"]
    assert max(seconds, key=seconds.get) == "synced", seconds


def test_rejected_exports_are_counted_and_logged_once(cluster, collector, anna):
    collector.status = 401
    for count in (1, 2):
        place_sampled(anna, 0)
        until(20, "no failure was counted",
              lambda n=count: cluster.metrics(0)["castle_trace_export_failures_total"] == n)
    assert cluster.metrics(0)["castle_trace_spans_dropped_total"] == 14
    log = cluster.log(0)
    assert log.count("cannot export traces") == 1 and "status 401" in log and TOKEN not in log


def test_a_hanging_collector_blocks_neither_orders_nor_shutdown(cluster, collector, anna):
    collector.status = None
    collector.wait(place_sampled(anna, 1)[0])
    for _ in range(20):
        place_sampled(anna, 1)
    assert cluster.kill(1, signal.SIGTERM) == 0
    assert "stopped" in cluster.log(1) and "shutdown timed out" not in cluster.log(1)
