// StreamInterest: tracks subscriptions, so that only streams with subscribers are rendered.
//
// Invariant: a key is listed under its symbol if and only if its count is above 0.
// Not here: connections (Node), payloads (StreamRenderer).

/// Counts the subscriptions to each stream key.
public struct StreamInterest: Sendable {
  /// A stream that has subscribers.
  struct Wanted: Sendable {
    let key: StreamKey
    let kind: StreamName.Kind
    /// The phase of a one-second depth stream (`StreamKey.phase`); `nil` for other streams.
    var secondPhase: Int? { kind.pace == .everySecond ? key.phase : nil }
  }

  private var counts: [StreamKey: Int] = [:]
  private var bySymbol: [String: [Wanted]] = [:]

  public init() {}

  /// Whether no supported stream has subscribers.
  public var isEmpty: Bool { bySymbol.isEmpty }

  /// Returns the number of subscriptions to `key`.
  public func count(_ key: StreamKey) -> Int { counts[key] ?? 0 }

  /// Adjusts the number of subscriptions by `count`, never going below zero.
  public mutating func change(_ key: StreamKey, by count: Int) {
    let old = counts[key] ?? 0
    let new = max(0, old + count)
    counts[key] = new == 0 ? nil : new
    guard (old == 0) != (new == 0), let name = StreamName(key.name) else { return }
    if old == 0 {
      bySymbol[name.symbol, default: []].append(Wanted(key: key, kind: name.kind))
    } else {
      bySymbol[name.symbol]?.removeAll { $0.key == key }
      if bySymbol[name.symbol]?.isEmpty == true { bySymbol[name.symbol] = nil }
    }
  }

  /// Adds one subscription.
  public mutating func add(_ key: StreamKey) { change(key, by: 1) }

  /// Removes one subscription, if there is any.
  public mutating func remove(_ key: StreamKey) { change(key, by: -1) }

  /// Calls `body` for each symbol that has subscriptions to time-driven streams.
  ///
  /// - Complexity: O(subscribed streams).
  func eachTimed(_ body: (_ symbol: String, _ wanted: [Wanted]) -> Void) {
    for (symbol, all) in bySymbol {
      let timed = all.filter(\.kind.isTimed)
      if !timed.isEmpty { body(symbol, timed) }
    }
  }

  /// Returns the subscribed streams of a lower-case symbol. An empty name selects all-market
  /// streams.
  func wanted(_ symbol: String) -> [Wanted] { bySymbol[symbol] ?? [] }
}
