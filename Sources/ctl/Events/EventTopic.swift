// EventTopic: exports events to a Kafka topic, one message each. Only partition 0 is used, to
// preserve their order.
//
// The newest message is the export's position. Concurrent runs each resume after a stored event and
// skip none, so a consumer that drops sequence numbers it has already passed sees every event
// exactly once. One run writes, and the others stand by to take over.
// Not here: communication with brokers (KafkaPartition).

import Glibc
import Support
import Wire

/// A topic that contains only events.
final class EventTopic: EventSink {
  private let partition: KafkaPartition
  private let name: String
  private(set) var last: String?
  private(set) var storedBreak: PassedRestore?
  /// The offset after the newest known message, or `nil` if the topic is empty.
  private var end: Int64?
  /// Whether another run is writing.
  private var isStandby = false

  /// Opens `kafka://HOST:PORT,HOST:PORT/TOPIC` and reads the last exported sequence number.
  init(address: String, properties file: String?) throws(CtlFailure) {
    let (brokers, topic) = try Self.parts(of: address)
    name = topic
    partition = try KafkaPartition(
      brokers: brokers, topic: name, properties: try file.map(Self.properties) ?? [])
    try readPosition()
  }

  /// Splits an address into its comma-separated brokers and its topic.
  static func parts(of address: String) throws(CtlFailure) -> (brokers: String, topic: String) {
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
    return (String(parts[0]), String(parts[1]))
  }

  private static func properties(
    _ file: String
  ) throws(CtlFailure) -> [(name: String, value: String)] {
    let text = try smallText(file, what: "properties", bytesMax: 1 << 16)
    do throws(PlainText.Failure) {
      return try SettingLine.all(in: text).map { ($0.key, $0.value) }
    } catch {
      throw CtlFailure("invalid Kafka properties file \(file), \(error)")
    }
  }

  /// Reads the end offset and the last sequence number of the topic.
  private func readPosition() throws(CtlFailure) {
    end = try partition.end()
    guard let end else { return }
    let newest = try partition.newest(before: end)
    guard let number = eventNumber(newest) else {
      throw CtlFailure("topic \(name) contains messages that are not events; use a dedicated topic")
    }
    (last, storedBreak) = (number, RestoreBreak.restore(endingWith: newest))
  }

  func append(_ lines: [UInt8]) throws(CtlFailure) {
    // A random delay makes it likely that only one standby takes over.
    if isStandby { usleep(.random(in: 1_000_000...3_000_000)) }
    if try partition.end() != end {
      isStandby = true
      return try readPosition()
    }
    isStandby = false
    let events = lines.split(separator: UInt8(ascii: "\n"))
    end = try partition.write(events.map { (Self.key(of: $0), $0) })
    last = eventNumber(lines)
  }

  /// Returns the message key: the event's symbol, else its account, else nothing.
  static func key(of line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    value(of: "\"symbol\":\"", in: line) ?? value(of: "\"accountId\":", in: line) ?? []
  }

  /// Returns the value after the first `name`. Quotes inside strings are escaped, so a string value
  /// cannot match.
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
