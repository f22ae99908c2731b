// Renders each stream message once and hands it to the event loops.
//
// Not here: subscribers (StreamHub), message formats (BinanceAPI).

import BinanceAPI
import Market
import Schema

/// Renders stream messages on the publisher thread and passes them to the event loops.
struct StreamPublisher {
  let feed: StreamFeed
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
    var messages: [Broadcast.Content] = []
    renderer.render(updates, interest: interest, model: model) { messages.append(.stream($0)) }
    loops.publish(messages)
  }

  /// Publishes a batch's user data, ahead of any response that reflects the batch.
  mutating func publish(_ events: EventBatch, _ catalog: Catalog) {
    feed.fix.publish(events, catalog, to: loops)
    guard feed.count > 0 else { return }
    takeChanges()
    guard !followers.isEmpty else { return }
    var messages: [Broadcast.Content] = []
    followers.render(
      events, catalog, deliver: { messages.append(.stream($0)) },
      revoke: { messages.append(.revocation($0)) })
    loops.publish(messages)
  }

  /// Announces the symbols whose trading status has changed. The loops must already see the new catalog.
  mutating func publishStatuses(since old: Catalog, _ model: ReadModel) {
    guard old.symbols != model.catalog.symbols else { return }
    let changed = model.catalog.symbols.filter { old.symbol($0.id)?.status != $0.status }
    var messages: [Broadcast.Content] = changed.map { .update($0.id, nil) }
    takeChanges()
    renderer.renderEndedCalls(since: old, interest: interest, model: model) {
      messages.append(.stream($0))
    }
    loops.publish(messages)
  }

  private mutating func takeChanges() {
    for (key, count) in feed.takeChanges() {
      interest.change(key, by: count)
      followers.change(key, by: count)
    }
  }
}

extension [LoopState] {
  /// Passes the same messages to every event loop.
  func publish(_ contents: [Broadcast.Content]) {
    guard !contents.isEmpty, let budget = first?.budget else { return }
    let messages = Broadcast.all(contents, budget)
    for loop in self { loop.publish(messages) }
  }
}
