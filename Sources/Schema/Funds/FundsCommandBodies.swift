// FundsCommandBodies: the bodies of the commands in `FundsCommand`, and the reply to a withdrawal.
//
// Not here: execution and authorisation (Engine/Funds).

import Wire

/// Adds deposit addresses to a network's pool of unused addresses.
public struct AddAddresses: Hashable, Sendable {
  public var network: String
  /// The addresses to add: at least one and at most `countMax`.
  public var addresses: [String]

  /// The number of maximum-length addresses that fit in one command.
  public static let countMax = 7
  /// The maximum number of unused addresses per network.
  public static let stockMax = 10_000

  public init(network: String, addresses: [String]) {
    self.network = network
    self.addresses = addresses
  }
}

extension AddAddresses: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      network: c.text(v?.network, limit: Limit.network),
      addresses: c.texts(v?.addresses, countMax: countMax, limit: Limit.address))
  }
}

/// A connector's report of an on-chain deposit. Repeating a report has no effect; a report with
/// more confirmations updates the deposit.
public struct ReportDeposit: Hashable, Sendable {
  public var network: String
  public var transaction: String
  /// The output index within the transaction, or 0 if there is only one output.
  public var output: UInt32
  public var address: String
  public var tag: String
  public var asset: AssetID
  public var amount: Int64
  public var confirmations: UInt32
  /// Whether the chain has dropped the transaction.
  public var isGone: Bool

  public init(
    network: String, transaction: String, output: UInt32, address: String, tag: String,
    asset: AssetID, amount: Int64, confirmations: UInt32, isGone: Bool = false
  ) {
    self.network = network
    self.transaction = transaction
    self.output = output
    self.address = address
    self.tag = tag
    self.asset = asset
    self.amount = amount
    self.confirmations = confirmations
    self.isGone = isGone
  }

  /// The `Deposit.id` that this report creates. If a later report spells the transaction id
  /// differently, the deposit keeps the id from the first report.
  public var id: String {
    Hex.encode(Self.hash(network: network, transaction: transaction, output: output).prefix(16))
  }

  package static func hash(network: String, transaction: String, output: UInt32) -> [UInt8] {
    SHA256.of("\(network)\n\(transaction)\n\(output)".utf8)
  }
}

extension ReportDeposit: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      network: c.text(v?.network, limit: Limit.network),
      transaction: c.text(v?.transaction, limit: Limit.address), output: c.field(v?.output),
      address: c.text(v?.address, limit: Limit.address), tag: c.text(v?.tag, limit: Limit.address),
      asset: c.field(v?.asset), amount: c.field(v?.amount),
      confirmations: c.field(v?.confirmations), isGone: c.field(v?.isGone))
  }
}

/// Adds a withdrawal address to an account's address book.
public struct AddPayee: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  public var network: String
  public var address: String
  public var tag: String
  /// The encrypted label, at most `Payee.labelMax` bytes.
  public var label: [UInt8]
  /// See `Payee.holder`.
  public var holder: [UInt8] = []

  public init(
    account: AccountID, asset: AssetID, network: String, address: String, tag: String,
    label: [UInt8]
  ) {
    self.account = account
    self.asset = asset
    self.network = network
    self.address = address
    self.tag = tag
    self.label = label
  }
}

extension AddPayee: Record {
  var layoutVersion: UInt16 { holder.isEmpty ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var add = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset),
      network: c.text(v?.network, limit: Limit.network),
      address: c.text(v?.address, limit: Limit.address), tag: c.text(v?.tag, limit: Limit.address),
      label: c.bytes(v?.label, limit: Payee.labelMax))
    if c.version >= 2 { add.holder = try c.bytes(v?.holder, limit: Payee.labelMax) }
    try c.check(add.layoutVersion == c.version, "payee")
    return add
  }
}

/// Withdraws a customer's funds to an address in the account's address book.
public struct PayOut: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// The amount debited. The recipient receives this amount minus `Network.fee`.
  public var amount: Int64
  public var network: String
  public var address: String
  public var tag: String
  /// The withdrawal's id, which is permanently unique, like `RequestWithdrawal.id`. The API layer
  /// derives it from the account and the customer's own id for the withdrawal.
  public var id: String
  /// The customer's own id, or empty. Requires `Behaviour.withdrawalRecords`.
  public var clientID = ""

  public init(
    account: AccountID, asset: AssetID, amount: Int64, network: String, address: String,
    tag: String, id: String
  ) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.network = network
    self.address = address
    self.tag = tag
    self.id = id
  }
}

extension PayOut: Record {
  var layoutVersion: UInt16 { clientID.isEmpty ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var pay = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      network: c.text(v?.network, limit: Limit.network),
      address: c.text(v?.address, limit: Limit.address), tag: c.text(v?.tag, limit: Limit.address),
      id: c.text(v?.id, limit: Limit.evidence))
    if c.version == 2 { pay.clientID = try c.text(v?.clientID, limit: Limit.address) }
    try c.check(pay.layoutVersion == c.version, "withdrawal")
    return pay
  }
}

/// The status of a withdrawal after a command.
public struct WithdrawalResult: Hashable, Sendable {
  public var state: WithdrawalState
  /// The net amount and the fee. Both are 0 for a closed withdrawal, whose details are in its row.
  public var amount: Int64
  public var fee: Int64
  /// The numbers of approvals received and required.
  public var agreed: UInt8
  public var needed: UInt8
  /// Whether the command repeated an earlier request or state change.
  public var isRepeated: Bool

  public init(
    state: WithdrawalState, amount: Int64, fee: Int64, agreed: UInt8, needed: UInt8,
    isRepeated: Bool
  ) {
    self.state = state
    self.amount = amount
    self.fee = fee
    self.agreed = agreed
    self.needed = needed
    self.isRepeated = isRepeated
  }
}
