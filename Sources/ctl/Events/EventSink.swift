// EventSink: the interface of event export destinations, and its implementation for files.
//
// Invariant: a sink knows its own position, so an export needs no other state.
// Not here: buckets (EventBucket), topics (EventTopic), webhooks (EventWebhook), fetching events (EventsCommand).

import Glibc
import Support

/// A destination that stores events in order.
protocol EventSink: AnyObject {
  /// The sequence number of the last stored event, or `nil` if there is none.
  var last: String? { get }
  /// That event, if it ends a `RestoreBreak`.
  var storedBreak: PassedRestore? { get }
  /// Appends the lines that follow `last`, and returns once they are durable. If another run wrote
  /// first, its data is kept instead.
  func append(_ lines: [UInt8]) throws(CtlFailure)
  /// Delivers a `RestoreBreak` that the export may not pass. The next run must stop there too.
  func stop(with lines: [UInt8]) throws(CtlFailure)
}

extension EventSink {
  func stop(with lines: [UInt8]) throws(CtlFailure) { try append(lines) }
}

/// Returns the last event in `lines`, or `nil` if there is none.
func lastEvent(_ lines: some BidirectionalCollection<UInt8>) -> JSONValue? {
  guard let line = lines.split(separator: UInt8(ascii: "\n")).last else { return nil }
  return try? JSONValue.parse(Array(line), bytesMax: line.count)
}

/// Returns the sequence number of the last event in `lines`, or `nil` if there is none.
func eventNumber(_ lines: some BidirectionalCollection<UInt8>) -> String? {
  lastEvent(lines)?["sequence"]?.text
}

/// An append-only file of events, one per line.
final class EventFile: EventSink {
  private static let lineBytesMax: off_t = 1 << 20
  private let descriptor: Int32
  private let path: String
  private(set) var last: String?
  private(set) var storedBreak: PassedRestore?

  /// Opens or creates the file, and truncates an incomplete last line.
  init(path: String) throws(CtlFailure) {
    self.path = path
    try adoptOwner(of: path)
    descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw CtlFailure(errnoAt: path) }
    let end = lseek(descriptor, 0, SEEK_END)
    guard end >= 0 else {
      throw CtlFailure(
        "\(path) is not a regular file; to write to a pipe or a terminal, use 'exctl events tail'")
    }
    let start = max(0, end - Self.lineBytesMax)
    var tail = [UInt8](repeating: 0, count: Int(end - start))
    guard pread(descriptor, &tail, tail.count, start) == tail.count else {
      throw CtlFailure(errnoAt: path)
    }
    let completeBytes = (tail.lastIndex(of: UInt8(ascii: "\n")) ?? -1) + 1
    last = eventNumber(tail[..<completeBytes])
    storedBreak = RestoreBreak.restore(endingWith: Array(tail[..<completeBytes]))
    let mark = Array("{\"sequence\":".utf8)
    guard last != nil || completeBytes == 0 && start == 0,
      zip(tail[completeBytes...], mark).allSatisfy({ $0 == $1 })
    else {
      throw CtlFailure("\(path) is not an event export; specify an existing export or a new file")
    }
    guard ftruncate(descriptor, start + off_t(completeBytes)) == 0,
      lseek(descriptor, 0, SEEK_END) >= 0
    else { throw CtlFailure(errnoAt: path) }
  }

  deinit { close(descriptor) }

  func append(_ lines: [UInt8]) throws(CtlFailure) {
    try writeAll(lines, to: descriptor, path)
    guard fdatasync(descriptor) == 0 else { throw CtlFailure(errnoAt: path) }
    last = eventNumber(lines)
  }
}
