// The unsent messages of one topic on one event loop, and the positions of its subscribers.
//
// Invariant: a cursor is in its subscriber's `pending` exactly while it is before its topic's end.
// Not here: sending, and the limits of the backlog (Fanout).

import NIOCore

/// A connection that receives stream messages. Confined to its event loop.
protocol StreamSink: AnyObject {
  var meter: OutputMeter { get }
  /// The bytes that it has written and not yet flushed.
  var unflushedBytes: Int { get }
  /// Writes a message without flushing.
  func take(_ message: Broadcast)
  /// Reports that the connection will not get this user data message, nor the others that wait in its topic.
  func miss(from message: Broadcast)
  func flushIfNeeded()
  /// Closes the connection because it has missed market data. Unless the client `isSlow`, the node is overloaded.
  func closeAfterGap(isSlow: Bool)
}

/// The subscriptions of one connection.
final class Subscriber {
  /// `nil` once the connection gets no more messages.
  var sink: (any StreamSink)?
  var cursors: [TopicKey: Cursor] = [:]
  /// The cursors that have a message, in the order of those messages.
  var pending = CircularBuffer<Cursor>()
  /// Whether the subscriber waits for its turn.
  var isQueued = false
  /// The seconds of its present lag in which the client, and not this node, was too slow.
  var blockedSeconds: Int64 = 0

  /// Responses and other actions that follow the messages up to a sequence number, oldest first.
  var held = CircularBuffer<(sequence: Int, bytes: Int, run: () -> Void)>(initialCapacity: 0)

  /// Whether anything waits to be sent.
  var isWaiting: Bool { !pending.isEmpty || !held.isEmpty }

  /// Whether the client is so slow that its responses overtake its messages.
  var isFarBehind: Bool { blockedSeconds >= Fanout.holdSecondsMax }

  /// Whether the first held action is next.
  var isActionDue: Bool {
    guard let sequence = held.first?.sequence else { return false }
    return isFarBehind || pending.first?.next.sequence ?? .max > sequence
  }

  /// Adds a cursor to `pending`.
  func insert(_ cursor: Cursor) {
    let sequence = cursor.next.sequence
    guard let last = pending.last, last.next.sequence > sequence else {
      return pending.append(cursor)
    }
    // In a burst, the next message is usually of the same few topics.
    pending.prepend(cursor)
    var index = pending.startIndex
    while case let after = pending.index(after: index), pending[after].next.sequence < sequence {
      pending.swapAt(index, after)
      index = after
    }
  }
}

/// A subscriber's position in a topic.
final class Cursor {
  unowned let subscriber: Subscriber
  let topic: Topic
  var position: Int

  init(_ subscriber: Subscriber, _ topic: Topic) {
    self.subscriber = subscriber
    self.topic = topic
    position = topic.end
  }

  var isBehind: Bool { position < topic.end }

  /// The next message. The cursor must be behind.
  var next: Broadcast { topic[position] }
}

/// Messages with consecutive positions.
final class Topic {
  /// `offset` is the length of all earlier messages.
  private var messages = CircularBuffer<(message: Broadcast, offset: Int)>()
  private var length = 0
  private var start = 0
  /// The memory of the messages.
  private(set) var footprint = 0
  var cursors: [ObjectIdentifier: Cursor] = [:]
  /// The number of cursors that are behind.
  var behind = 0

  var end: Int { start + messages.count }
  var oldest: Broadcast? { messages.first?.message }
  var newest: Broadcast? { messages.last?.message }

  subscript(position: Int) -> Broadcast { messages[offset: position - start].message }

  func append(_ message: Broadcast) {
    messages.append((message, length))
    length += message.length
    footprint += message.footprint
  }

  /// Removes the messages that every subscriber has. O(subscribers) if any is behind.
  func trim() {
    let first = behind == 0 ? end : cursors.values.reduce(end) { min($0, $1.position) }
    while start < first {
      footprint -= messages.removeFirst().message.footprint
      start += 1
    }
    // Do not keep the memory of a burst.
    if messages.isEmpty, messages.capacity > 64 { messages = CircularBuffer() }
  }

  /// Returns the length of the messages from a position on that were published before `time`. O(log messages).
  func length(from position: Int, before time: Int64) -> Int {
    var (low, high) = (position, end)
    while low < high {
      let middle = (low + high) / 2
      if self[middle].time < time { low = middle + 1 } else { high = middle }
    }
    return offset(low) - offset(position)
  }

  private func offset(_ position: Int) -> Int {
    position < end ? messages[offset: position - start].offset : length
  }
}
