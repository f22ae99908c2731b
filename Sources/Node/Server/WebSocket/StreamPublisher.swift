// Renders each stream message once and hands it to the event loops.
//
// Not here: subscribers (StreamHub), message formats (BinanceAPI).

import BinanceAPI
import Market
import Schema

/// The user data of an applied batch.
struct UserDataBatch: Sendable {
  var messages: [StreamMessage] = []
  /// The revocations in log order, each with the number of messages that precede it.
  var revocations: [(position: Int, revocation: Revocation)] = []
}

/// Renders stream messages on the publisher thread and passes them to the event loops.
struct StreamPublisher {
  private let feed: StreamFeed
  private let loops: [LoopState]
  private var renderer = StreamRenderer()
  private var interest = StreamInterest()
  private var followers = UserDataFollowers()

  init(feed: StreamFeed, loops: [LoopState]) {
    self.feed = feed
    self.loops = loops
  }

  /// Publishes market updates that `model` already reflects.
  mutating func publish(_ updates: [MarketUpdate], model: ReadModel) {
    feed.fix.publish(updates, to: loops)
    guard !updates.isEmpty, feed.count > 0 else { return }
    takeChanges()
    var messages: [StreamMessage] = []
    renderer.render(updates, interest: interest, model: model) { messages.append($0) }
    guard !messages.isEmpty else { return }
    for loop in loops { loop.publish(messages) }
  }

  /// Publishes a batch's user data, ahead of any response that reflects the batch.
  mutating func publish(_ events: EventBatch, _ catalog: Catalog) {
    feed.fix.publish(events, catalog, to: loops)
    guard feed.count > 0 else { return }
    takeChanges()
    guard !followers.isEmpty else { return }
    var batch = UserDataBatch()
    followers.render(
      events, catalog, deliver: { batch.messages.append($0) },
      revoke: { batch.revocations.append((batch.messages.count, $0)) })
    guard !batch.messages.isEmpty || !batch.revocations.isEmpty else { return }
    for loop in loops { loop.deliver(batch) }
  }

  /// Announces the symbols whose trading status has changed. The loops must already see the new catalog.
  func publishStatuses(from old: Catalog, to new: Catalog) {
    guard old.symbols != new.symbols else { return }
    for symbol in new.symbols where old.symbol(symbol.id)?.status != symbol.status {
      for loop in loops { loop.fix.reportStatus(of: symbol.id) }
    }
  }

  private mutating func takeChanges() {
    for (key, count) in feed.takeChanges() {
      interest.change(key, by: count)
      followers.change(key, by: count)
    }
  }
}
