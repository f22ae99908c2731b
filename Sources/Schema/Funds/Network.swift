// Network: the chains on which assets are deposited and withdrawn, with their fees and limits.
//
// A chain is identified by name, and an address on it serves all of its assets. Fees and limits
// apply to one asset on one chain.
// Not here: enforcement (Engine/Funds), address pattern matching (the API layer).

import Wire

/// The deposit and withdrawal settings of one asset on one network. Amounts are in units of the
/// asset.
public struct Network: Hashable, Sendable {
  public var asset: AssetID
  /// Binance's name for the network, such as `BTC`, `ETH` or `TRX`. Matches `[A-Z0-9-]{1,20}`.
  public var name: String
  public var takesDeposits = false
  public var takesWithdrawals = false
  /// Whether this network is used when a request names none. An asset has at most one default.
  public var isDefault = false
  /// The fee charged for each withdrawal.
  public var fee: Int64 = 0
  /// Inclusive bounds on the amount debited, including the fee. The amount must be a multiple of
  /// `step`.
  public var withdrawalMin: Int64 = 1
  public var withdrawalMax: Int64 = Amounts.amountMax
  public var step: Int64 = 1
  /// Whether `step` also applies to the fee and to operators' withdrawals, so that every payment is a multiple of
  /// it. A token with fewer decimals than its asset needs this. Requires `Behaviour.ethereum`.
  public var hasExactStep = false
  /// Approval thresholds for the 24-hour withdrawal total. Up to `autoApprovalMax`, approval is automatic.
  /// Up to `singleApprovalMax`, one operator must approve. Above that, two must. At least one must approve
  /// until the customer has completed a withdrawal, and while they are flagged for review or have an open
  /// deposit reversal.
  public var autoApprovalMax: Int64 = 0
  public var singleApprovalMax: Int64 = 0
  /// The confirmations required to credit a deposit, from 1 to 1,000.
  public var confirmations: UInt16 = 1
  /// The minimum deposit. Smaller deposits are listed but not credited.
  public var depositMin: Int64 = 0
  /// The address that receives all deposits, distinguished by `DepositTag`. If empty, each account
  /// gets its own address. Setting it for one asset sets it for every asset on the chain.
  public var sharedAddress = ""
  /// The name under which a bank keeps `sharedAddress`, or empty. It is set for the whole chain, like the address.
  /// Requires `Behaviour.exactBankIDs`.
  public var holder = ""
  /// Regular expressions that must match the entire address and tag, at most `patternMax` bytes
  /// each. An empty address pattern accepts any printable text; an empty tag pattern forbids tags.
  public var addressPattern = ""
  public var tagPattern = ""
  /// Whether withdrawals require a tag.
  public var needsTag = false
  /// The kinds of address whose checksum is enforced, such as `segwit:bc,base58check:0`, in at most `patternMax`
  /// bytes. If empty, only `addressPattern` applies.
  public var addressFormat = ""
  /// The sum of deposits per 24 hours that is credited without an operator's release.
  public var creditMax: Int64 = 0
  /// The sum of network fees per 24 hours that connectors may book.
  public var networkFeeMax: Int64 = 0
  /// Whether deposits and withdrawals wait for the verdict of the screening endpoint.
  public var isScreened = false

  public static let patternMax = 160
  /// The maximum size of `holder`, in bytes of UTF-8.
  public static let holderMax = 140
  /// The maximum number of networks across all assets.
  public static let countMax = 1_000

  public init(asset: AssetID, name: String) {
    self.asset = asset
    self.name = name
  }

  /// Whether the network uses a setting that requires `Behaviour.chainCustody`.
  package var hasCustodyTerms: Bool {
    !addressFormat.isEmpty || creditMax != 0 || networkFeeMax != 0 || isScreened
  }

  package var isOpen: Bool { takesDeposits || takesWithdrawals }

  /// The admin API's names of the terms that an open network needs, but this one lacks.
  package var missingTerms: [String] {
    let terms = [
      ("creditMax", creditMax == 0), ("networkFeeMax", networkFeeMax == 0 && !isBank),
      ("addressFormat", addressFormat.isEmpty && addressPattern.isEmpty),
    ]
    return terms.filter(\.1).map(\.0)
  }

  /// Returns whether a fee, or the amount of an operator's withdrawal, satisfies `hasExactStep`.
  package func fitsStep(_ amount: Int64) -> Bool { !hasExactStep || amount.isMultiple(of: step) }

  /// Whether all fields are in range and consistent. The minimum withdrawal must exceed the fee.
  public var isValid: Bool {
    let amounts = 0...Amounts.amountMax
    let isNamed = name.utf8.allSatisfy {
      $0 == 0x2D || (0x30...0x39).contains($0) || (0x41...0x5A).contains($0)
    }
    return isNamed && (1...CommandCodec.Limit.network).contains(name.utf8.count)
      && [fee, autoApprovalMax, singleApprovalMax, depositMin, withdrawalMin, withdrawalMax]
        .allSatisfy(
          amounts.contains)
      && withdrawalMin > fee && withdrawalMin <= withdrawalMax && step >= 1 && fitsStep(fee)
      && (1...1_000).contains(confirmations) && (!needsTag || !tagPattern.isEmpty)
      && sharedAddress.utf8.count <= CommandCodec.Limit.address
      && addressPattern.utf8.count <= Self.patternMax && tagPattern.utf8.count <= Self.patternMax
      && amounts.contains(creditMax) && amounts.contains(networkFeeMax)
      && addressFormat.utf8.count <= Self.patternMax && holder.utf8.count <= Self.holderMax
      && holder.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
      && [sharedAddress, addressPattern, tagPattern, addressFormat].joined().utf8.allSatisfy {
        $0 > 0x20 && $0 < 0x7F
      }
  }
}

extension Network: Record {
  var layoutVersion: UInt16 { UInt16(rowVersion) }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try rowLayout(v, id: (c.field(v?.asset), c.text(v?.name, limit: Limit.network)), &c)
  }
}

extension Network: RowRecord {
  var rowID: (asset: AssetID, name: String) { (asset, name) }
  var rowVersion: UInt8 { !holder.isEmpty ? 4 : hasExactStep ? 3 : hasCustodyTerms ? 2 : 1 }
  static var newestRowVersion: UInt8 { 4 }

  static func rowLayout(_ v: Self?, id: (asset: AssetID, name: String), _ c: inout FieldCoder)
    throws(WireError) -> Self
  {
    var network = Self(asset: id.asset, name: id.name)
    let flags = try c.flags(v?.takesDeposits, v?.takesWithdrawals, v?.isDefault, v?.needsTag)
    (network.takesDeposits, network.takesWithdrawals) = (flags[0], flags[1])
    (network.isDefault, network.needsTag) = (flags[2], flags[3])
    network.fee = try c.field(v?.fee)
    network.withdrawalMin = try c.field(v?.withdrawalMin)
    network.withdrawalMax = try c.field(v?.withdrawalMax)
    network.step = try c.field(v?.step)
    network.autoApprovalMax = try c.field(v?.autoApprovalMax)
    network.singleApprovalMax = try c.field(v?.singleApprovalMax)
    network.confirmations = try c.field(v?.confirmations)
    network.depositMin = try c.field(v?.depositMin)
    network.sharedAddress = try c.text(v?.sharedAddress, limit: Limit.address)
    network.addressPattern = try c.text(v?.addressPattern, limit: patternMax)
    network.tagPattern = try c.text(v?.tagPattern, limit: patternMax)
    if c.version == 1 { return network }
    network.addressFormat = try c.text(v?.addressFormat, limit: patternMax)
    network.creditMax = try c.field(v?.creditMax)
    network.networkFeeMax = try c.field(v?.networkFeeMax)
    network.isScreened = try c.field(v?.isScreened)
    // Version 3 has the fields of version 2.
    network.hasExactStep = c.version == 3
    if c.version >= 4 {
      network.hasExactStep = try c.field(v?.hasExactStep)
      network.holder = try c.text(v?.holder, limit: holderMax)
    }
    try c.check(network.rowVersion == c.version, "network")
    return network
  }
}

/// The daily withdrawal limit for one asset and verification level. It covers 24 hours and includes
/// fees. An unset limit is zero.
public struct Allowance: Hashable, Sendable {
  public var asset: AssetID
  /// The verification level (`User.level`).
  public var level: UInt8
  public var amount: Int64

  /// The maximum number of limits per asset: one for each verification level.
  public static let countMax = Int(User.levelMax) + 1

  public init(asset: AssetID, level: UInt8, amount: Int64) {
    self.asset = asset
    self.level = level
    self.amount = amount
  }
}

extension Allowance: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(asset: c.field(v?.asset), level: c.field(v?.level), amount: c.field(v?.amount))
  }
}

/// The wallets' holdings of an asset, as last reported by the connector.
public struct Holding: Hashable, Sendable {
  public var asset: AssetID
  public var amount: Int64
  /// The time of the report, in microseconds since 1970.
  public var reportedAt: Int64

  public init(asset: AssetID, amount: Int64, reportedAt: Int64) {
    self.asset = asset
    self.amount = amount
    self.reportedAt = reportedAt
  }
}

extension Holding: RowRecord {
  var rowID: AssetID { asset }

  static func rowLayout(_ v: Self?, id: AssetID, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(asset: id, amount: c.field(v?.amount), reportedAt: c.field(v?.reportedAt))
  }
}
