// Review: where a deposit or withdrawal stands in screening and manual review.
//
// deposit: none -> screening -> passed or held; any of these -> held -> released or returning
// withdrawal: screening -> passed or held
//
// Raw values are stored: add new ones, but never renumber.
// Not here: the transitions (Engine/Funds), calling the screening endpoint (Node).

import Wire

/// The review status of a deposit or withdrawal. Requires `Behaviour.chainCustody`.
public struct Review: Hashable, Sendable {
  /// The step that the item has reached.
  public enum State: UInt8, Sendable, CaseIterable {
    case unreviewed = 0
    /// The item waits for the screening endpoint's verdict.
    case screening = 1
    case passed = 2
    /// The item waits for an operator.
    case held = 3
    /// An operator has allowed the deposit to be credited.
    case released = 4
    /// The deposit is being paid back by the withdrawal that `reason` names.
    case returning = 5
  }

  public var state: State
  /// Why the item was held, in printable ASCII. Customers never see it.
  public var reason: String

  public static let unreviewed = Review(.unreviewed)
  /// The start of the reason for a hold that names a deposit with a similar bank id.
  package static let similarPrefix = "similarTo:"

  public init(_ state: State, reason: String = "") {
    self.state = state
    self.reason = reason
  }

  /// Whether only an operator's decision lets the item proceed.
  public var isHeld: Bool { state == .held || state == .returning }
}

extension Review: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(c.tag(v?.state, "review state"), reason: c.text(v?.reason, limit: Limit.address))
  }
}

/// Identifies a deposit or withdrawal that is screened.
public struct ScreeningItem: Hashable, Sendable {
  /// The id space of `id`.
  public enum Kind: UInt8, Sendable {
    case deposit = 1
    case withdrawal = 2
  }

  public var kind: Kind
  public var id: String

  public init(_ kind: Kind, id: String) {
    self.kind = kind
    self.id = id
  }
}

extension ScreeningItem: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(c.tag(v?.kind, "screening kind"), id: c.text(v?.id, limit: Limit.evidence))
  }
}
