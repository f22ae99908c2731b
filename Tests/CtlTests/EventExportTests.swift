// EventExportTests: resuming an export, and the names and keys of exported events.

import TestSupport
import Testing

@testable import exctl

@Suite struct EventExportTests {
  private let directory = TemporaryDirectory()
  private let first = #"{"sequence":"5-0-100"}"# + "\n"
  private let second = #"{"sequence":"6-0-200"}"# + "\n"

  @Test func `an export resumes after the last complete line`() throws {
    let file = try EventFile(path: directory.write("events", (first + second.prefix(15)).utf8))
    #expect(file.last == "5-0-100")
    try file.append(Array(second.utf8))
    #expect(file.last == "6-0-200")
    #expect(try directory.read("events") == Array((first + second).utf8))
    #expect(try EventFile(path: directory.file("new")).last == nil)
  }

  @Test(arguments: ["notes", "notes\n", "{\"a\":1}\n", "{\"sequence\":\"5-0\"}\nnotes"])
  func `another file is rejected and left unchanged`(text: String) throws {
    let path = try directory.write("other", text.utf8)
    #expect(message { try EventFile(path: path) }.contains("is not an event export"))
    #expect(try directory.read("other") == Array(text.utf8))
  }

  @Test func `each page follows the last event that was read`() throws {
    let line = first
    let cluster = FakeCluster(nodes: 1) { _, path in
      .status(200, path.contains("after=") ? "" : line)
    }
    var pages = EventPages(client: cluster.client, start: "")
    #expect(try pages.next() == Array(first.utf8))
    #expect(try pages.next().isEmpty)
    #expect(pages.last == "5-0-100")
  }

  @Test func `object names sort in the order of the events`() {
    #expect(
      EventBucket.objectName(after: "42-7-100") == "after-00000000000000000042-0000000007.ndjson")
    let numbers: [String?] = [nil, "9-9", "9-10", "10-0", "18446744073709551615-0"]
    let names = numbers.map(EventBucket.objectName)
    #expect(names == Set(names).sorted())
  }

  @Test func `a Kafka address has brokers and one topic`() throws {
    let parts = try EventTopic.parts(of: "kafka://a:1,b:2/castle.events_1")
    #expect(parts.brokers == "a:1,b:2")
    #expect(parts.topic == "castle.events_1")
    for rest in ["", "a:1", "a:1/", "/topic", "a:1/topic/more", "a:1/topic?acks=0"] {
      #expect(message { try EventTopic.parts(of: "kafka://" + rest) }.contains("expected kafka://"))
    }
  }

  @Test func `a message key is the symbol, or else the account`() {
    let cases = [
      #"{"accountId":7,"order":{"symbol":"BTCUSDT"}}"#: "BTCUSDT",
      #"{"accountId":7,"asset":"BTC"}"#: "7",
      #"{"note":"\"symbol\":\"X\"","accountId":7,"a":1}"#: "7", #"{"type":"assetAdded"}"#: "",
    ]
    for (line, key) in cases {
      #expect(EventTopic.key(of: ArraySlice(line.utf8)) == ArraySlice(key.utf8))
    }
  }
}
