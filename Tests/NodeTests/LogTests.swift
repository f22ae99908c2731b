// LogTests: formatting, escaping and redaction in the server log and the access log.

import Gateway
import Logging
import Schema
import Synchronization
import Testing

@testable import exnode

/// Serialized, because the log format is process-wide.
@Suite(.serialized) struct LogTests {
  private let time: Int64 = 1_709_251_199_007_999

  private func asJSON(_ line: () -> [UInt8]) -> String {
    LogLine.isJSON.store(true, ordering: .relaxed)
    defer { LogLine.isJSON.store(false, ordering: .relaxed) }
    return string(line())
  }

  private func message(_ text: String, _ metadata: [(String, String)] = []) -> [UInt8] {
    LogLine.message(time: time, level: "info", label: "exnode", text, metadata)
  }

  private func fields(path: String) -> [String] {
    let record = AccessRecord(
      method: "GET", path: path, address: ClientAddress("192.0.2.1"), apiKey: "secret")
    record.status = 200
    record.end = record.start + 1500
    return record.fields(account: "alice").map { $0.0 + "=" + $0.1 }
  }

  @Test func `timestamps are ISO 8601 in UTC with milliseconds`() {
    #expect(LogLine.timestamp(0) == "1970-01-01T00:00:00.000Z")
    #expect(LogLine.timestamp(time) == "2024-02-29T23:59:59.007Z")
  }

  @Test func `control characters cannot start a new line`() {
    let line = string(message("a\r\n\u{1B}\u{7F}é", [("k\n", "v\n")]))
    let expected = #"2024-02-29T23:59:59.007Z info    exnode: a\x0d\x0a\x1b\x7fé k\x0a=v\x0a"#
    #expect(line == expected + "\n")
  }

  @Test func `long messages are truncated in both formats`() {
    let long = String(repeating: "x", count: 5000)
    #expect(LogLine.escaped(long).count == 2000)
    #expect(asJSON { message(long) }.count < 2100)
  }

  @Test func `JSON lines escape strings and write numeric fields as numbers`() {
    let line = asJSON { message("a \"b\"\n", [("index", "7"), ("request", "12")]) }
    let start = #"{"time":"2024-02-29T23:59:59.007Z","level":"info","#
    #expect(line == start + #""message":"a \"b\"\u000a","index":7,"request":"12"}"# + "\n")
  }

  @Test func `a value cannot add a field to an access log line`() {
    let line = string(LogLine.access(time: 0, [("path", "/a status=200"), ("status", "404")]))
    #expect(line == "1970-01-01T00:00:00.000Z path=/a\\x20status=200 status=404\n")
  }

  @Test func `only the most recent lines are kept`() {
    for number in 0...1000 { _ = message("line \(number)") }
    #expect(LogLine.recent.count <= 1000)
    #expect(LogLine.recent.contains { $0.hasSuffix("line 1000") })
  }

  @Test func `the access log names the account instead of the API key`() {
    let expected = "address=192.0.2.1 method=GET path=/a status=200 ms=1.5 account=alice"
    #expect(fields(path: "/a").joined(separator: " ") == expected)
  }

  @Test func `listen keys are redacted, and stream names are kept`() {
    let key = String(repeating: "k", count: 60)
    let stream = String(repeating: "s", count: 30) + "@depth"
    #expect(fields(path: "/ws/\(key)/\(stream)").contains("path=/ws/.../\(stream)"))
  }

  @Test func `a slow order reports the time spent in each stage`() {
    let stages = OrderStages(
      request: RequestID(1, 2, 3, 4), index: 7, received: 1500, logged: 2500, synced: 4500,
      committed: 4500, applied: 7500)
    let order = SlowOrder(stages: stages, start: 1000, end: 11_500)
    let parts = "received 0.5, forwarded 1.0, synced 2.0, committed 0.0, applied 3.0, answered 4.0"
    #expect(order.message == "slow order: 10.5 ms (\(parts))")
    #expect(order.metadata["index"]?.description == "7")
  }

  @Test func `unauthenticated peers are logged once a minute, up to 64 addresses`() {
    var log = UnauthenticatedPeerLog()
    let first = (0..<70).filter { log.shouldLog("\($0)", 0) }
    let early = (0..<70).filter { log.shouldLog("\($0)", 59_999_999) }
    let later = [0, 69].filter { log.shouldLog("\($0)", 60_000_000) }
    #expect(first.count == 64)
    #expect(early.isEmpty)
    #expect(later == [0, 69])
  }
}
