// CustodyRecords: wallet holdings, network fees and connector bindings, and the rows of
// `Behaviour.chainCustody`.
//
// Invariants: decoding never traps, and rejects trailing bytes.
// Not here: the commands (CustodyCommand), writing rows (Engine/Funds).

import Wire

/// The balance of one asset in one wallet, as last reported by its connector.
public struct WalletHolding: Hashable, Sendable {
  public var asset: AssetID
  public var network: String
  /// The connector's name for the wallet, such as `hot` or `cold`.
  public var wallet: String
  public var amount: Int64
  /// The unconfirmed withdrawals that `amount` no longer includes, or `nil` if the connector does not say.
  public var inFlight: Int64?
  /// The chain's block height at the time of the report, or 0.
  public var height: UInt64
  /// The time of the report, in microseconds since 1970. It is 0 in a command.
  public var reportedAt: Int64 = 0
  /// The wallet's identity across networks, or empty. Requires `Behaviour.walletAddresses`.
  public var address = ""

  public static let nameMax = 32
  /// The maximum number of holdings across all assets, networks and wallets.
  public static let countMax = 4_000

  public init(
    asset: AssetID, network: String, wallet: String, amount: Int64, inFlight: Int64? = nil,
    height: UInt64 = 0
  ) {
    self.asset = asset
    self.network = network
    self.wallet = wallet
    self.amount = amount
    self.inFlight = inFlight
    self.height = height
  }
}

extension WalletHolding: Record {
  var layoutVersion: UInt16 { address.isEmpty ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var holding = try Self(
      asset: c.field(v?.asset), network: c.text(v?.network, limit: Limit.network),
      wallet: c.text(v?.wallet, limit: nameMax), amount: c.field(v?.amount),
      inFlight: c.optional(v.map { $0.inFlight }), height: c.field(v?.height))
    holding.reportedAt = try c.field(v?.reportedAt)
    if c.version >= 2 { holding.address = try c.text(v?.address, limit: Limit.address) }
    try c.check(holding.layoutVersion == c.version, "wallet")
    return holding
  }
}

extension WalletHolding: RowRecord {
  var rowID: Void { () }
  var rowVersion: UInt8 { UInt8(layoutVersion) }
  static var newestRowVersion: UInt8 { 2 }

  static func rowLayout(_ v: Self?, id: Void, _ c: inout FieldCoder) throws(WireError) -> Self {
    try layout(v, &c)
  }
}

/// The fee that the venue paid to a chain for one transaction.
public struct NetworkFee: Hashable, Sendable {
  public var network: String
  public var transaction: String
  public var asset: AssetID
  public var amount: Int64
  /// When it was booked, in microseconds since 1970. It is 0 in a command.
  public var bookedAt: Int64 = 0

  /// The start of the id of every funds movement that pays network fees.
  public static let idPrefix = "network-fee-"

  public init(network: String, transaction: String, asset: AssetID, amount: Int64) {
    self.network = network
    self.transaction = transaction
    self.asset = asset
    self.amount = amount
  }

  /// The fee's id, which does not depend on how the transaction id is spelled.
  public var id: String {
    let name = "\(network)\n\(TransactionID.normalised(transaction))"
    return Self.idPrefix + Hex.encode(SHA256.of(name.utf8).prefix(16))
  }
}

extension NetworkFee: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var fee = try Self(
      network: c.text(v?.network, limit: Limit.network),
      transaction: c.text(v?.transaction, limit: Limit.address), asset: c.field(v?.asset),
      amount: c.field(v?.amount))
    fee.bookedAt = try c.field(v?.bookedAt)
    return fee
  }
}

/// The networks on which a connector's token is valid.
public struct ConnectorBinding: Hashable, Sendable {
  public var user: UserID
  public var networks: [String]

  public static let networksMax = 32
  /// The maximum number of bound connectors.
  public static let countMax = 1_000

  public init(user: UserID, networks: [String]) {
    self.user = user
    self.networks = networks
  }
}

extension ConnectorBinding: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      user: c.field(v?.user),
      networks: c.texts(v?.networks, countMax: networksMax, limit: Limit.network))
  }
}

extension [ConnectorBinding] {
  /// Returns whether a connector may act on a network. A bound one may act on its own networks, and an unbound
  /// one on networks to which no connector is bound.
  package func allow(_ connector: UserID, on network: String) -> Bool {
    if let own = first(where: { $0.user == connector }) { return own.networks.contains(network) }
    return !contains { $0.networks.contains(network) }
  }
}

extension AccountID {
  /// The owner of retired deposit addresses. No account has this id.
  package static var retired: AccountID { AccountID(.max) }
}

// Rows whose values hold the whole record.
extension EngineRows {
  package static let walletPrefix = RowKeys.of(RowKind.wallet)
  package static let networkFeePrefix = RowKeys.of(RowKind.networkFee)
  package static let bindingPrefix = RowKeys.of(RowKind.binding)
  /// The key prefix of the deposits and withdrawals that wait for screening.
  package static let screeningPrefix = RowKeys.of(RowKind.screening)

  package static func walletKey(_ asset: AssetID, _ network: String, _ wallet: String) -> [UInt8] {
    RowKeys.of(RowKind.wallet, asset.value) + "\(network) \(wallet)".utf8
  }

  package static func row(_ holding: WalletHolding) -> [UInt8] { holding.rowValue }

  package static func decodeWallet(key: [UInt8], value: [UInt8]) throws(WireError) -> WalletHolding
  {
    try WalletHolding.decode(rowValue: value, id: ())
  }

  package static func networkFeeKey(_ id: String) -> [UInt8] { networkFeePrefix + id.utf8 }

  package static func row(_ fee: NetworkFee) -> [UInt8] { value(of: fee) }

  package static func decodeNetworkFee(key: [UInt8], value: [UInt8]) throws(WireError) -> NetworkFee
  {
    try read(value)
  }

  package static func bindingKey(_ user: UserID) -> [UInt8] {
    RowKeys.of(RowKind.binding, user.value)
  }

  package static func row(_ binding: ConnectorBinding) -> [UInt8] { value(of: binding) }

  package static func decodeBinding(key: [UInt8], value: [UInt8]) throws(WireError)
    -> ConnectorBinding
  {
    try read(value)
  }

  package static func screeningKey(_ item: ScreeningItem) -> [UInt8] {
    screeningPrefix + [item.kind.rawValue] + item.id.utf8
  }

  package static func row(_ item: ScreeningItem) -> [UInt8] { value(of: item) }

  package static func decodeScreening(key: [UInt8], value: [UInt8]) throws(WireError)
    -> ScreeningItem
  {
    try read(value)
  }
}

// Totals.
extension EngineRows {
  /// Returns the key of the network fees that the fee account could not pay yet. The row is absent while they are 0.
  package static func arrearsKey(_ asset: AssetID) -> [UInt8] {
    RowKeys.of(RowKind.arrears, asset.value)
  }

  package static func decodeArrears(key: [UInt8], value: [UInt8]) throws(WireError) -> (
    asset: AssetID, amount: Int64
  ) {
    (AssetID(try RowKeys.id32(key, RowKind.arrears)), try read(value))
  }

  /// Returns the key of the recent credits that count towards `Network.creditMax`.
  package static func creditedKey(_ asset: AssetID, _ network: String) -> [UInt8] {
    RowKeys.of(RowKind.credited, asset.value) + network.utf8
  }

  /// Returns the key of the recent fees that count towards `Network.networkFeeMax`. They share the row kind of the
  /// credits; a network's name cannot contain a slash.
  package static func bookedFeesKey(_ asset: AssetID, _ network: String) -> [UInt8] {
    creditedKey(asset, network + "/fees")
  }

  package static func decodeCredited(value: [UInt8]) throws(WireError) -> Withdrawn {
    try read(value)
  }
}
