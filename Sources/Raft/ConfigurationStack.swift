// ConfigurationStack: tracks the effective configuration, which is the latest one in the log
// whether or not it is committed.
//
// Invariants: indexes increase. Truncating the log pops the truncated configurations, but never the
// bottom one.
// Not here: proposing changes (Consensus+Membership).

/// The effective configuration and the earlier ones that log truncation could restore, newest last.
@usableFromInline struct ConfigurationStack: Sendable {
  @usableFromInline var items: [(index: LogIndex, configuration: Configuration)] = []
  /// Whether the effective configuration came from the log instead of from `activate`.
  private(set) var isLogged: Bool

  init(_ configuration: Configuration?, at index: LogIndex) {
    isLogged = configuration != nil && index > .zero
    if let configuration { items.append((index, configuration)) }
  }

  @inlinable var isEmpty: Bool { items.isEmpty }
  @inlinable var effective: Configuration? { items.last?.configuration }
  /// The previous configuration, if truncation could still restore it.
  var previous: Configuration? { items.count > 1 ? items[items.count - 2].configuration : nil }
  var effectiveIndex: LogIndex { items.last?.index ?? .zero }

  mutating func start(with configuration: Configuration) {
    precondition(items.isEmpty, "a configuration is already set")
    items.append((.zero, configuration))
  }

  /// Records a newly appended entry. Returns `false` if it is a configuration that cannot safely
  /// follow the previous one.
  @discardableResult
  mutating func appended(_ entry: Entry) -> Bool {
    guard entry.kind == .configuration else { return true }
    guard let configuration = try? Configuration(decoding: entry.payload) else {
      preconditionFailure("cannot decode configuration entry \(entry.id)")
    }
    let isValid = !isLogged || effective?.allowsTransition(to: configuration) ?? true
    items.append((entry.index, configuration))
    isLogged = true
    return isValid
  }

  /// Drops the configurations after `index`. The oldest one stays effective, as if it had been set
  /// by `activate`.
  mutating func truncated(after index: LogIndex) {
    while items.count > 1, let last = items.last, last.index > index { items.removeLast() }
    if items.count == 1, items[0].index > index { items[0].index = .zero }
    if effectiveIndex == .zero { isLogged = false }
  }

  /// Drops the configurations that a committed one has superseded.
  mutating func settle(upTo commit: LogIndex) {
    while items.count > 1, items[1].index <= commit { items.removeFirst() }
  }
}
