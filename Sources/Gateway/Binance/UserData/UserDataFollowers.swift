// UserDataFollowers: which accounts are listened to on this node, so that nothing is rendered for nobody.
//
// Not here: connections (Node), what is told (UserDataRenderer).

import Market
import Schema

extension StreamKey {
  /// The user data of an account. No client can name it: names that they send have no spaces.
  public init(account: AccountID, unit: TimeUnit) {
    self.init(name: "account \(account.value)", unit: unit)
  }

  /// The account whose user data it stands for.
  var account: AccountID? {
    guard name.hasPrefix("account ") else { return nil }
    return UInt64(name.dropFirst("account ".count)).map { AccountID($0) }
  }
}

/// Counts the subscriptions of each account, and renders for those that have some. Owned by the publisher thread.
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

  /// True if nobody listens.
  public var isEmpty: Bool { counts.isEmpty }

  /// `count` more connections subscribed, or fewer if it is negative. Keys of other streams change nothing.
  public mutating func change(_ key: StreamKey, by count: Int) {
    guard let account = key.account else { return }
    var own = counts[account] ?? Count()
    switch key.unit {
    case .millisecond: own.milliseconds += count
    case .microsecond: own.microseconds += count
    }
    counts[account] = own.units.isEmpty ? nil : own
  }

  /// Renders the events of a run for everybody who listens, in their order. `revoke` is called at the position of each
  /// revocation that may concern a listener.
  ///
  /// - Complexity: O(events), plus what is told, however many accounts are listened to.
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
      renderer.render(index: entry.index, stamp: entry.stamp, events.events(of: position))
    }
  }
}
