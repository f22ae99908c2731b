// EventTopic: events as messages of a Kafka topic, one each, in partition 0, so that they keep their order.
//
// The newest message says how far the topic is. Where several runs write, each begins after an event that is there and
// leaves none out: whoever passes over numbers that are not greater than the greatest that it has read, reads every
// event once. One of them writes; the others look on, and take its place when it stops.
// Not here: brokers (KafkaPartition).

import Glibc
import Wire

/// A topic that has events only.
final class EventTopic: EventSink {
  private let partition: KafkaPartition
  private let name: String
  private(set) var last: String?
  /// The offset after the newest message that is known; `nil`: the topic is empty.
  private var end: Int64?
  /// Another run writes.
  private var looksOn = false

  /// Takes `kafka://HOST:PORT,HOST:PORT/TOPIC` and a file of properties, and reads how far the topic is.
  init(address: String, properties file: String?) throws(CtlFailure) {
    let parts = address.dropFirst("kafka://".count).split(
      separator: "/", omittingEmptySubsequences: false)
    let isPlain = parts.last?.utf8.allSatisfy {
      ($0 | 0x20 >= 0x61 && $0 | 0x20 <= 0x7A) || ($0 >= 0x30 && $0 <= 0x39)
        || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "_")
    }
    guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty, isPlain == true else {
      throw CtlFailure(
        """
        \(address): expected kafka://HOST:PORT/TOPIC; pass other broker settings with \
        --kafka-properties
        """
      )
    }
    name = String(parts[1])
    partition = try KafkaPartition(
      brokers: String(parts[0]), topic: name, properties: try file.map(Self.properties) ?? [])
    try look()
  }

  private static func properties(
    _ file: String
  ) throws(CtlFailure) -> [(name: String, value: String)] {
    let bytes = try smallFile(file, what: "properties", bytesMax: 1 << 16)
    do throws(PlainText.Failure) {
      return try SettingLine.all(in: PlainText(bytes)).map { ($0.key, $0.value) }
    } catch {
      throw CtlFailure("properties \(file), \(error)")
    }
  }

  /// Reads how far the topic is.
  private func look() throws(CtlFailure) {
    end = try partition.end()
    guard let end else { return }
    guard let number = eventNumber(try partition.newest(before: end)) else {
      throw CtlFailure("topic \(name) contains messages that are not events; use a dedicated topic")
    }
    last = number
  }

  func append(_ lines: [UInt8]) throws(CtlFailure) {
    // Of those that look on, one is the first to find that nobody writes any more.
    if looksOn { usleep(.random(in: 1_000_000...3_000_000)) }
    if try partition.end() != end {
      looksOn = true
      return try look()
    }
    looksOn = false
    let events = lines.split(separator: UInt8(ascii: "\n"))
    end = try partition.write(events.map { (Self.key(of: $0), $0) })
    last = eventNumber(lines)
  }

  /// The symbol that an event is about, or else the account; empty: neither.
  private static func key(of line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    value(of: "\"symbol\":\"", in: line) ?? value(of: "\"accountId\":", in: line) ?? []
  }

  /// What follows the first `name`. A quotation mark inside of a text is escaped, so no text looks like a name.
  private static func value(
    of name: String, in line: ArraySlice<UInt8>
  ) -> ArraySlice<UInt8>? {
    let (name, quote) = (Array(name.utf8), UInt8(ascii: "\""))
    var rest = line
    while let next = rest.firstIndex(of: quote) {
      rest = rest[next...]
      if rest.starts(with: name) {
        return rest.dropFirst(name.count).prefix { $0 != quote && $0 != UInt8(ascii: ",") }
      }
      rest = rest.dropFirst()
    }
    return nil
  }
}
