// UserDataFollowers: tracks the accounts with subscribers on this node, so that only their events
// are rendered.
//
// Not here: connections (Node), rendering (UserDataRenderer).

import Gateway
import Market
import Schema

extension StreamKey {
  /// Creates the key for an account's user data. It contains a space, so clients cannot subscribe
  /// to it by name.
  public init(account: AccountID, unit: TimeUnit) {
    self.init(name: "account \(account.value)", unit: unit)
  }

  /// The account, if this is a user data key.
  var account: AccountID? {
    guard name.hasPrefix("account ") else { return nil }
    return UInt64(name.dropFirst("account ".count)).map { AccountID($0) }
  }
}

/// Counts subscriptions per account and renders their events. Owned by the publisher thread.
public struct UserDataFollowers: Sendable {
  private struct Count {
    var milliseconds = 0
    var microseconds = 0

    var units: [TimeUnit] {
      (milliseconds > 0 ? [.millisecond] : []) + (microseconds > 0 ? [.microsecond] : [])
    }
  }

  private var counts: [AccountID: Count] = [:]

  public init() {}

  /// Whether there are no subscribers.
  public var isEmpty: Bool { counts.isEmpty }

  /// Adjusts an account's subscriptions by `count`. Ignores market stream keys.
  public mutating func change(_ key: StreamKey, by count: Int) {
    guard let account = key.account else { return }
    var own = counts[account] ?? Count()
    switch key.unit {
    case .millisecond: own.milliseconds += count
    case .microsecond: own.microseconds += count
    }
    counts[account] = own.units.isEmpty ? nil : own
  }

  /// Renders a batch of events in order for all subscribed accounts. Calls `revoke` in sequence for
  /// each revocation that may affect a subscriber.
  ///
  /// - Complexity: O(events) plus the rendered messages, regardless of the number of accounts.
  public func render(
    _ events: EventBatch, _ catalog: Catalog, deliver: @escaping (StreamMessage) -> Void,
    revoke: @escaping (Revocation) -> Void = { _ in }
  ) {
    let counts = counts
    var renderer = UserDataRenderer(
      catalog, units: { counts[$0]?.units ?? [] },
      deliver: { message in
        deliver(
          StreamMessage(
            key: StreamKey(account: message.account, unit: message.unit), payload: message.json,
            number: message.number))
      })
    renderer.revoke = revoke
    for position in events.entries.indices {
      let entry = events.entries[position]
      renderer.firstExecution = entry.firstExecution
      renderer.render(index: entry.index, stamp: entry.stamp, events.events(of: position))
    }
  }
}
