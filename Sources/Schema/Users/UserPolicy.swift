// UserPolicy: the settings for sign-up, authentication, approvals and retention.
//
// Not here: enforcement (Engine/Users).

import Wire

/// The exchange's policy for sign-up, authentication, approvals and retention.
public struct UserPolicy: Hashable, Sendable {
  /// Whether customers can register themselves.
  public enum SignUp: UInt8, Sendable, CaseIterable {
    case off = 0
    /// An operator must approve each sign-up.
    case approval = 1
    case open = 2
  }

  public var signUp: SignUp
  /// Whether every customer must have a second factor.
  public var requiresFactor: Bool
  /// Whether operators must use personal logins. If set, the admin token keeps only the privileges
  /// that `Privilege` grants it.
  public var requiresUsers: Bool
  /// The number of additional operators, 0 to 2, who must approve sensitive actions (see
  /// `Privilege`).
  public var approvalsRequired: UInt8
  /// The delay before a new payee becomes usable, from 0 to 168 hours.
  public var newAddressHours: UInt16
  /// The retention period in days for closed customers' data. The data cannot be erased earlier,
  /// and is erased automatically afterwards. 0 keeps it until it is erased manually.
  public var retentionDays: UInt16
  /// The retention period of the audit log in days, or 0 to keep records forever.
  public var auditDays: UInt16
  /// The maximum total number of funds movements. Every node keeps each movement's id in memory.
  public var movementsMax: UInt32
  public var identityChecks = IdentityChecks.off

  /// The shortest audit log retention. Emails and proposals refer to records that are days old.
  public static let auditDaysMin: UInt16 = 30
  /// The valid range of `movementsMax`.
  public static let movementsRange: ClosedRange<Int64> = 1...1_000_000_000

  public static let standard = UserPolicy(
    signUp: .off, requiresFactor: false, requiresUsers: false, approvalsRequired: 0,
    newAddressHours: 24)

  public init(
    signUp: SignUp, requiresFactor: Bool, requiresUsers: Bool, approvalsRequired: UInt8,
    newAddressHours: UInt16, retentionDays: UInt16 = 0, auditDays: UInt16 = 0,
    movementsMax: UInt32 = 16_000_000
  ) {
    self.signUp = signUp
    self.requiresFactor = requiresFactor
    self.requiresUsers = requiresUsers
    self.approvalsRequired = approvalsRequired
    self.newAddressHours = newAddressHours
    self.retentionDays = retentionDays
    self.auditDays = auditDays
    self.movementsMax = movementsMax
  }

  public var isValid: Bool {
    identityChecks.isValid && approvalsRequired <= 2 && newAddressHours <= 168
      && (auditDays == 0 || auditDays >= Self.auditDaysMin)
      && Self.movementsRange.contains(Int64(movementsMax))
  }
}

extension UserPolicy: Record, RowRecord {
  var rowID: Void { () }
  var rowVersion: UInt8 { identityChecks == .off ? 1 : 2 }
  var layoutVersion: UInt16 { UInt16(rowVersion) }
  static var newestRowVersion: UInt8 { 2 }

  static func rowLayout(_ v: Self?, id: Void, _ c: inout FieldCoder) throws(WireError) -> Self {
    try layout(v, &c)
  }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var policy = try Self(
      signUp: c.tag(v?.signUp, "sign-up"), requiresFactor: c.field(v?.requiresFactor),
      requiresUsers: c.field(v?.requiresUsers), approvalsRequired: c.field(v?.approvalsRequired),
      newAddressHours: c.field(v?.newAddressHours), retentionDays: c.field(v?.retentionDays),
      auditDays: c.field(v?.auditDays), movementsMax: c.field(v?.movementsMax))
    if c.version >= 2 { policy.identityChecks = try c.field(v?.identityChecks) }
    try c.check(policy.layoutVersion == c.version, "policy")
    return policy
  }
}
