// Queues stream messages from the publisher to one event loop.
//
// Invariants: the loop takes the whole queue at once, so each connection is flushed once. The queue
// is bounded, and subscribers that would miss a message are disconnected.
// Not here: subscribers (StreamHub).

import BinanceAPI
import Synchronization

/// A bounded queue of stream messages. Thread-safe.
final class StreamQueue: Sendable {
  /// The queue's contents.
  struct Waiting {
    var messages: [StreamMessage] = []
    /// Streams whose messages were dropped because the queue was full.
    var lost: Set<StreamKey> = []
    fileprivate var bytes = 0
  }

  /// The payload limit: several seconds of a busy exchange's output.
  static let bytesMax = 32 << 20
  private let waiting = Mutex(Waiting())

  /// Adds messages. Returns `true` if the queue was empty, so the loop must be woken.
  func add(_ messages: [StreamMessage]) -> Bool {
    waiting.withLock { waiting in
      let isFirst = waiting.messages.isEmpty && waiting.lost.isEmpty
      for message in messages {
        // After a loss, drop the stream's later messages too, so that subscribers never see a gap.
        guard waiting.bytes + message.payload.count <= Self.bytesMax,
          !waiting.lost.contains(message.key)
        else {
          waiting.lost.insert(message.key)
          continue
        }
        waiting.bytes += message.payload.count
        waiting.messages.append(message)
      }
      return isFirst
    }
  }

  /// Returns and clears the queue's contents.
  func take() -> Waiting {
    waiting.withLock { waiting in
      defer { waiting = Waiting() }
      return waiting
    }
  }
}
