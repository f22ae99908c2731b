// Deprecated: former names of public declarations, kept for programs that use CastleEngine.
//
// Not here: the former names of users and funds (Deprecated+Users).

/// The former name of `AuditLogHead`.
@available(*, deprecated, renamed: "AuditLogHead")
public typealias TrailHead = AuditLogHead

/// The former name of `WithdrawalResult`.
@available(*, deprecated, renamed: "WithdrawalResult")
public typealias WithdrawalAnswer = WithdrawalResult

extension Behaviour {
  @available(*, deprecated, renamed: "reportedOrderLimits")
  @inlinable public static var toldOrderLimits: UInt32 { reportedOrderLimits }
}

extension CommandCodec {
  @available(*, deprecated, renamed: "roundTrips(_:)")
  public static func reads(_ request: Request) -> Bool { roundTrips(request) }
}

extension EngineRows {
  @available(*, deprecated, message: "read a limit by its key, with allowanceKey")
  public static let allowancePrefix = RowKeys.of(RowKind.allowance)

  @available(*, deprecated, message: "read a total by its key, with withdrawnKey")
  public static func withdrawnPrefix(_ account: AccountID) -> [UInt8] {
    RowKeys.of(RowKind.withdrawn, account.value)
  }
}

extension ExchangeSettings {
  @available(*, deprecated, renamed: "disabledFeatures")
  public var refused: Features {
    get { disabledFeatures }
    set { disabledFeatures = newValue }
  }
}

extension Holding {
  @available(*, deprecated, renamed: "reportedAt")
  public var toldAt: Int64 {
    get { reportedAt }
    set { reportedAt = newValue }
  }

  @available(*, deprecated, renamed: "init(asset:amount:reportedAt:)")
  public init(asset: AssetID, amount: Int64, toldAt: Int64) {
    self.init(asset: asset, amount: amount, reportedAt: toldAt)
  }
}

extension KeyInfo {
  @available(*, deprecated, renamed: "isActive(at:)")
  public func isLiving(at time: Int64) -> Bool { isActive(at: time) }
}

extension Network {
  @available(*, deprecated, renamed: "autoApprovalMax")
  public var aloneMax: Int64 {
    get { autoApprovalMax }
    set { autoApprovalMax = newValue }
  }

  @available(*, deprecated, renamed: "singleApprovalMax")
  public var oneMax: Int64 {
    get { singleApprovalMax }
    set { singleApprovalMax = newValue }
  }
}

extension UserPolicy {
  @available(*, deprecated, renamed: "approvalsRequired")
  public var others: UInt8 {
    get { approvalsRequired }
    set { approvalsRequired = newValue }
  }

  @available(*, deprecated, renamed: "retentionDays")
  public var keepDays: UInt16 {
    get { retentionDays }
    set { retentionDays = newValue }
  }

  @available(*, deprecated, message: "use the labels approvalsRequired and retentionDays")
  public init(
    signUp: SignUp, requiresFactor: Bool, requiresPeople: Bool, others: UInt8,
    newAddressHours: UInt16, keepDays: UInt16 = 0, auditDays: UInt16 = 0,
    movementsMax: UInt32 = 16_000_000
  ) {
    self.init(
      signUp: signUp, requiresFactor: requiresFactor, requiresUsers: requiresPeople,
      approvalsRequired: others, newAddressHours: newAddressHours, retentionDays: keepDays,
      auditDays: auditDays, movementsMax: movementsMax)
  }
}
