// A stream message that all event loops and subscribers share.
//
// Invariant: the message counts once towards the node's budget, for as long as anything refers to it.
// Not here: rendering (StreamPublisher), subscribers (Fanout).

import BinanceAPI
import Market
import Schema
import Synchronization

/// Identifies a topic to which a connection can subscribe.
enum TopicKey: Hashable, Sendable {
  /// A market stream, or the user data of an account.
  case stream(StreamKey)
  /// The revocations of an API key or a session.
  case credential(KeyID)
  /// The market data of FIX sessions.
  case symbol(SymbolID)
}

/// A message of a topic.
final class Broadcast: Sendable {
  enum Content: Sendable {
    case stream(StreamMessage)
    case revocation(Revocation)
    /// Without an update, it stands for a change of the symbol's status.
    case update(SymbolID, MarketUpdate?)
  }

  private static let count = Atomic(0)

  let content: Content
  /// Whether this message and later ones of its topic were dropped, so that the subscribers have a gap.
  let isLost: Bool
  /// Orders the messages of all topics.
  let sequence = count.wrappingAdd(1, ordering: .relaxed).newValue
  /// When it was published, on the monotonic clock.
  let time: Int64
  /// Estimates of its size on a connection, and of its memory.
  let length: Int, footprint: Int
  private let budget: OutputBudget

  init(_ content: Content, isLost: Bool = false, at time: Int64, _ budget: OutputBudget) {
    (self.content, self.isLost, self.time, self.budget) = (content, isLost, time, budget)
    switch content {
    case .stream(let message):
      (length, footprint) = (message.payload.count, message.payload.capacity + 192)
    case .update(_, .depth(let diff)):
      length = 128 + 16 * (diff.bids.count + diff.asks.count)
      footprint = length + 192
    case .update, .revocation: (length, footprint) = (128, 192)
    }
    budget.changeMessages(by: footprint)
  }

  deinit { budget.changeMessages(by: -footprint) }

  var topic: TopicKey { content.topic }

  /// Whether a subscriber can go on without it: user data is also stored, and a revocation can take effect early.
  var isRecoverable: Bool {
    switch content {
    case .stream(let message): message.number != nil
    case .revocation: true
    case .update: false
    }
  }

  /// Wraps the publisher's messages. While too many wait, only the revocations and a mark of each topic's gap remain.
  static func all(_ contents: [Content], _ budget: OutputBudget) -> [Broadcast] {
    let now = SystemClock.monotonic()
    guard budget.messageBytes > OutputBudget.messageBytesMax else {
      return contents.map { Broadcast($0, at: now, budget) }
    }
    var lost: Set<TopicKey> = []
    return contents.compactMap { content in
      if case .revocation = content { return Broadcast(content, at: now, budget) }
      guard lost.insert(content.topic).inserted else { return nil }
      guard case .stream(let message) = content else {
        return Broadcast(content, isLost: true, at: now, budget)
      }
      let mark = StreamMessage(key: message.key, payload: [], number: message.number)
      return Broadcast(.stream(mark), isLost: true, at: now, budget)
    }
  }
}

extension Broadcast.Content {
  fileprivate var topic: TopicKey {
    switch self {
    case .stream(let message): .stream(message.key)
    case .revocation(let revocation): .credential(revocation.key)
    case .update(let symbol, _): .symbol(symbol)
    }
  }
}
