// ResponseQueue: releases the answers of a session in the order of its requests.
//
// Answers come from the core thread and reports from the publisher, which lags behind it. An answer
// is held until the reports of its own and all earlier requests have been sent.
// Not here: learning how far reports have been sent (FIXSession+Reports).

/// The requests that have not been answered yet.
struct ResponseQueue {
  private struct Entry {
    /// The request, until its outcome is known.
    var request: FIXRequest?
    var lines: [UInt8] = []
    /// The log index at which the request was applied, or 0.
    var index: UInt64 = 0
  }

  /// The maximum number of unanswered requests. Reading pauses at this limit.
  static var countMax: Int { 1024 }

  private var entries: [Entry] = []
  private var head = 0
  /// The number of the request in `entries[0]`.
  private var first: UInt64 = 0
  /// The highest log index among the requests already released.
  private var released: UInt64 = 0

  /// The size of the answers that have not been released.
  private(set) var bytes = 0

  var count: Int { entries.count - head }

  /// Adds a request and returns its number.
  mutating func begin(_ request: FIXRequest) -> UInt64 {
    entries.append(Entry(request: request))
    return first + UInt64(entries.count - 1)
  }

  /// Adds an answer that is already known.
  mutating func append(_ lines: [UInt8]) {
    entries.append(Entry(lines: lines))
    bytes += lines.count
  }

  /// Returns the request with this number if it awaits its outcome.
  func request(_ number: UInt64) -> FIXRequest? {
    guard number >= first, number - first < entries.count else { return nil }
    return entries[Int(number - first)].request
  }

  /// Records the answer to a pending request. `lines` is empty if the reports are the answer.
  mutating func complete(_ number: UInt64, _ lines: [UInt8], index: UInt64) {
    entries[Int(number - first)] = Entry(lines: lines, index: index)
    bytes += lines.count
  }

  /// Returns the next answer that may be sent, given that all reports up to log index `reported`
  /// have been.
  mutating func next(reported: UInt64) -> [UInt8]? {
    while head < entries.count, entries[head].request == nil {
      released = max(released, entries[head].index)
      let lines = entries[head].lines
      guard lines.isEmpty || released <= reported else { return nil }
      entries[head].lines = []
      bytes -= lines.count
      head += 1
      if head == entries.count || head == Self.countMax {
        entries.removeSubrange(..<head)
        first += UInt64(head)
        head = 0
      }
      if !lines.isEmpty { return lines }
    }
    return nil
  }

  /// The log index up to which reports must be sent to release the known answers; `nil` if no
  /// answer is held. Valid after `next` has returned `nil`.
  var awaitedIndex: UInt64? {
    guard head < entries.count, entries[head].request == nil else { return nil }
    return entries[head...].reduce(released) { max($0, $1.index) }
  }
}
