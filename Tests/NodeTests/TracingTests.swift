// TracingTests: the traceparent header, sampling, the OTLP payload and the trace settings.

import NIOHTTP1
import Raft
import Schema
import Support
import TestSupport
import Testing

@testable import exnode

private let trace = "0123456789abcdef0123456789abcdef"
private let span = "00000000000000a1"

@Suite struct TracingTests {
  private let sampled = TraceParent("00-\(trace)-\(span)-01")
  private let folder = TemporaryDirectory("tracing")

  private func write(status: Int = 200, index: UInt64 = 7) -> WriteTrace {
    let stages = OrderStages(
      request: RequestID(1, 2, 3, 4), index: index, received: 11, logged: 13, synced: 16,
      committed: 20, applied: 25)
    let source = TraceSource(method: "POST", path: "/api/v3/order", parent: sampled)
    return WriteTrace(source: source, status: status, stages: stages, start: 10, end: 31)
  }

  private func spans(_ write: WriteTrace) throws -> [JSONValue] {
    let json = try JSONValue.parse(OTLPEncoder(node: NodeID(1), clockOffset: 100).encode([write]))
    let scope = json["resourceSpans"]?.elements?.first?["scopeSpans"]?.elements?.first
    return try #require(scope?["spans"]?.elements)
  }

  @Test func `a traceparent is parsed, also with unknown flags or a later version`() {
    #expect(sampled?.traceID == trace && sampled?.spanID == span && sampled?.isSampled == true)
    #expect(TraceParent("00-\(trace)-\(span)-02")?.isSampled == false)
    #expect(TraceParent("01-\(trace)-\(span)-03-more-fields") == sampled)
  }

  @Test func `a malformed or repeated traceparent is ignored`() {
    let valid = "00-\(trace)-\(span)-01"
    let malformed: [String] = [
      "", "---", valid + "-", valid + "0", valid.uppercased(), "ff-\(trace)-\(span)-01",
      "00-\(trace)-\(span)", "00-\(trace)-\(span)-0g", "00-\(trace)-0000000000000000-01",
      "00-\(String(repeating: "0", count: 32))-\(span)-01",
    ]
    for text in malformed { #expect(TraceParent(text) == nil, "\(text)") }
    #expect(TraceParent(HTTPHeaders([("TraceParent", valid)])) == sampled)
    #expect(TraceParent(HTTPHeaders([("traceparent", valid), ("traceparent", valid)])) == nil)
  }

  @Test func `the ratio applies unless the client has decided`() {
    var sampler = TraceSampler(ratio: 0.25)
    let unsampled = TraceParent("00-\(trace)-\(span)-00")
    let cases: [(TraceParent?, Double)] = [
      (nil, 0.24), (nil, 0.25), (sampled, 0.9), (unsampled, 0),
    ]
    let decisions = cases.map { sampler.shouldSample($0.0, at: 0, random: $0.1) }
    #expect(decisions == [true, false, true, false])
  }

  @Test func `the sampled flag is followed only 100 times per second`() {
    var sampler = TraceSampler(ratio: 0)
    let decisions = (0..<2000).map {
      sampler.shouldSample(sampled, at: Int64($0) * 1000, random: 0)
    }
    #expect(decisions.filter { $0 }.count == 200)
  }

  @Test func `slow writes are traced 100 times per second, beside the sampled ones`() {
    var sampler = TraceSampler(ratio: 0)
    let unsampled = TraceParent("00-\(trace)-\(span)-00")
    var (slow, requested) = (0, 0)
    for time in stride(from: 0, to: 2_000_000, by: 1000) as StrideTo<Int64> {
      if sampler.shouldSample(unsampled, isSlow: true, at: time, random: 0) { slow += 1 }
      if sampler.shouldSample(sampled, at: time, random: 0) { requested += 1 }
    }
    #expect(slow == 200 && requested == 200)
  }

  @Test func `a full queue drops spans and counts them`() throws {
    let settings = try parseSettings("trace-url = http://localhost:1\ntrace-sample-ratio = 1")
    let tracer = Tracer(try #require(settings.tracing))
    let dropped = Counter()
    for _ in 0..<Tracer.queueCapacity + 2 { tracer.record(write(), dropped: dropped) }
    #expect(tracer.queue.count == Tracer.queueCapacity)
    #expect(dropped.current == 14)
  }

  @Test func `the stages are consecutive children of the server span`() throws {
    let all = try spans(write())
    let names = ["received", "forwarded", "synced", "committed", "applied", "answered"]
    #expect(all.compactMap { $0["name"]?.text } == ["POST /api/v3/order"] + names)
    #expect(all.allSatisfy { $0["traceId"]?.text == trace })
    #expect(all[0]["parentSpanId"]?.text == span && all[0]["status"] == nil)
    #expect(all.dropFirst().allSatisfy { $0["parentSpanId"] == all[0]["spanId"] })
    let starts = ["110000", "110000", "111000", "113000", "116000", "120000", "125000"]
    #expect(all.compactMap { $0["startTimeUnixNano"]?.text } == starts)
    let ends = ["131000", "111000", "113000", "116000", "120000", "125000", "131000"]
    #expect(all.compactMap { $0["endTimeUnixNano"]?.text } == ends)
  }

  @Test func `a write that fails before the log is a single span with an error`() throws {
    let all = try spans(write(status: 503, index: 0))
    #expect(all.count == 1)
    #expect(all.first?["status"]?["code"]?.integer == 2)
  }

  @Test func `a route omits path parameters`() {
    let source = TraceSource(method: "DELETE", path: "/castle/v1/keys/secret", parent: nil)
    #expect(source.route == "/castle/v1/keys/*")
  }

  @Test func `rejected spans are read from a partial success`() {
    let bodies = [
      #"{"partialSuccess":{"rejectedSpans":"3"}}"#, #"{"partialSuccess":{"rejectedSpans":4}}"#,
      "{}", "",
    ]
    #expect(bodies.map { TraceThread.rejectedSpans(in: utf8($0)) } == [3, 4, 0, 0])
  }

  @Test func `tracing is off by default, and the URL has a default port and path`() throws {
    #expect(try parseSettings("").tracing == nil)
    let plain = try #require(try parseSettings("trace-url = HTTP://localhost/").tracing)
    #expect("\(plain.collector)\(plain.path)" == "http://localhost:80/v1/traces")
    #expect(try parseSettings("trace-url = https://localhost/otlp").tracing?.path == "/otlp")
  }

  @Test(arguments: [
    ("trace-sample-ratio = 1", "needs --trace-url"),
    ("trace-url = localhost:4318", "expected a URL"),
    ("trace-url = http://user:secret@localhost:4318", "expected a URL"),
    ("trace-url = http://localhost:1\ntrace-sample-ratio = nan", "is not a number from 0 to 1"),
    ("trace-url = http://localhost:1\ntrace-sample-ratio = 1.5", "is not a number from 0 to 1"),
  ])
  func `an invalid trace setting is rejected`(file: String, reason: String) throws {
    let message = try #require(errorMessage { try parseSettings(file) })
    #expect(message.contains(reason) && !message.contains("secret"))
  }

  @Test func `headers are read from a file that errors never quote`() throws {
    let file = "trace-url = http://localhost:1\ntrace-headers-file = "
    let good = try folder.write("good", utf8("\u{FEFF}# token\r\n\r\nX-Key : a:b \r\n"))
    let headers = try #require(try parseSettings(file + good).tracing).headers
    #expect(headers.map { "\($0.name)=\($0.value)" } == ["X-Key=a:b"])
    let bad = try folder.write("bad", utf8("\nBearer secret"))
    let message = errorMessage { try parseSettings(file + bad) }
    #expect(
      message == "the trace headers file \(bad), line 2: expected 'Name: value' in printable ASCII")
  }
}
