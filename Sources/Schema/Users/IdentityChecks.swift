// IdentityChecks: the verification (KYC) levels that deposits and trading need.
//
// Not here: withdrawal limits per level (Allowance), enforcement (Engine).

import Wire

/// The identity checks of the user policy. Requires `Behaviour.identityChecks`. An account without an owner needs none.
public struct IdentityChecks: Hashable, Sendable {
  /// The level below which a customer gets no deposit address, and deposits are not credited.
  public var depositLevel: UInt8
  /// The level below which a customer can only cancel orders.
  public var tradeLevel: UInt8
  /// The URL of the operator's verification page, or empty.
  public var page: String

  public static let off = IdentityChecks()
  public static let pageMax = 200

  public init(depositLevel: UInt8 = 0, tradeLevel: UInt8 = 0, page: String = "") {
    self.depositLevel = depositLevel
    self.tradeLevel = tradeLevel
    self.page = page
  }

  var isValid: Bool {
    max(depositLevel, tradeLevel) <= User.levelMax && page.utf8.count <= Self.pageMax
      && page.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
  }

  package func blocksDeposits(of owner: User, at time: Int64) -> Bool {
    owner.level(at: time) < depositLevel
  }

  /// An account keeps trading through its keys until its owner has accepted the invitation.
  package func blocksTrading(of owner: User, at time: Int64) -> Bool {
    owner.state != .invited && owner.level(at: time) < tradeLevel
  }
}

extension IdentityChecks: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      depositLevel: c.field(v?.depositLevel), tradeLevel: c.field(v?.tradeLevel),
      page: c.text(v?.page, limit: pageMax))
  }
}

extension CommandFields {
  package mutating func add(_ checks: IdentityChecks) {
    add("depositLevel", checks.depositLevel)
    add("tradeLevel", checks.tradeLevel)
    add("verificationUrl", checks.page.isEmpty ? "none" : checks.page)
  }
}
