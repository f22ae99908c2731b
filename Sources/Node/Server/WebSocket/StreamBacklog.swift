// The market data that an event loop's slower subscribers have yet to receive.
//
// Invariant: a message is kept once, so the memory does not depend on the number of subscribers.
// Not here: the subscribers and their positions (StreamHub, FIXHub).

import NIOCore

/// Messages with consecutive positions, limited by size and age.
struct StreamBacklog<Message> {
  static var bytesMax: Int { 64 << 20 }
  /// How far a subscriber may fall behind, in microseconds.
  static var ageMax: Int64 { 5_000_000 }

  private var messages = CircularBuffer<(message: Message, bytes: Int, time: Int64)>()
  private var bytes = 0
  /// The position of the oldest message.
  private(set) var start = 0

  var end: Int { start + messages.count }

  subscript(position: Int) -> Message { messages[offset: position - start].message }

  mutating func append(_ message: Message, bytes size: Int, at now: Int64) {
    messages.append((message, size, now))
    bytes += size
    trim(before: start, at: now)
  }

  /// Removes the messages before a position, and those that exceed a limit.
  mutating func trim(before position: Int, at now: Int64) {
    while let oldest = messages.first,
      start < position || bytes > Self.bytesMax || now - oldest.time > Self.ageMax
    {
      bytes -= messages.removeFirst().bytes
      start += 1
    }
    if messages.isEmpty { messages = CircularBuffer() }
  }

}
