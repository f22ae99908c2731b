// CustomerChange: a step in a customer's life cycle, for the event stream.
//
// Invariant: it holds no personal data. Raw values are stored: add new ones, but never renumber.
// Not here: the complete user, which only the read model receives (UserEvent).

import Wire

/// A change of a customer's state or verification level. Requires `Behaviour.customerEvents`.
public struct CustomerChange: Hashable, Sendable {
  /// The step that the customer has taken.
  public enum Kind: UInt8, Sendable, CaseIterable {
    case invited = 1
    /// The customer signed up, or accepted an invitation.
    case signedUp = 2
    case approved = 3
    case levelChanged = 4
    case locked = 5
    case unlocked = 6
    case closed = 7
    case erased = 8
  }

  public var kind: Kind
  public var user: UserID
  public var account: AccountID
  /// The fields of `User` after the change.
  public var state: User.State
  public var level: UInt8
  public var levelEnds: UInt16
}

extension CustomerChange {
  /// Returns `nil` unless a customer is new, or has another state or level.
  package init?(from old: User?, to new: User) {
    guard !new.isOperator,
      new.state != old?.state || new.level != old?.level || new.levelEnds != old?.levelEnds
    else { return nil }
    let kind: Kind =
      switch new.state {
      case old?.state: .levelChanged
      case .invited: .invited
      case .active where old?.state == .pending: .approved
      case .active where old?.state == .locked: .unlocked
      case .active, .pending: .signedUp
      case .locked: .locked
      case .closed: .closed
      case .erased: .erased
      }
    // Cancelling an invitation takes the account away from the user.
    self.init(
      kind: kind, user: new.id, account: (old ?? new).account, state: new.state, level: new.level,
      levelEnds: new.levelEnds)
  }
}

extension CustomerChange: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      kind: c.tag(v?.kind, "customer change"), user: c.field(v?.user), account: c.field(v?.account),
      state: c.tag(v?.state, "user state"), level: c.field(v?.level),
      levelEnds: c.field(v?.levelEnds))
  }
}
