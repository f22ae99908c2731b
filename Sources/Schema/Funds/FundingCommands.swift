// FundingCommands: commands for customer deposits and withdrawals.
//
// All require `Behaviour.people`. Strings are printable ASCII without spaces, within
// `CommandCodec.Limit`.
// Not here: encoding (MoneyCodec), execution and authorisation (Engine/Funds, Permits), deposits
// and withdrawals booked manually by operators (FundsCommands).

import Wire

/// A command for networks, address books, deposits or withdrawals.
public enum MoneyCommand: Hashable, Sendable {
  /// Adds or updates a network for an asset. Existing withdrawals keep their terms.
  case setNetwork(Network)
  /// Sets 1 to `Allowance.countMax` daily withdrawal limits of one asset, so that a single
  /// authenticator code and approval cover several verification levels.
  case setAllowances([Allowance])
  /// Adds unused deposit addresses, skipping known ones. Returns `Reply.stock`.
  case addAddresses(AddAddresses)
  /// Returns the account's deposit address as `Reply.address`. The first call assigns an unused
  /// one.
  case takeAddress(AccountID, network: String)
  /// Returns `Reply.deposit`, or `Reply.done` if a credited deposit is reported as gone or with other contents, which
  /// records a `DepositReversal`.
  case reportDeposit(ReportDeposit)
  /// Clears the `DepositReversal` of a deposit. Requires `Behaviour.custodyChecks`. `note` is the reason for the audit
  /// log: 0 to 128 printable ASCII characters.
  case clearReversal(id: String, note: String = "")
  /// Reports the wallets' current holdings of an asset.
  case reportHolding(asset: AssetID, amount: Int64)
  /// Adds a payee. Requires a proof and is not available to API keys. Returns `Reply.payee`.
  case addPayee(AddPayee)
  case removePayee(AccountID, number: UInt64)
  /// Requests a customer withdrawal to a payee. Returns `Reply.withdrawal`.
  case withdraw(PayOut)
  /// Claims an approved withdrawal, so that no other wallet connector can send it. Idempotent.
  case claim(id: String)
  /// Returns a claimed withdrawal to `approved` after operators have verified that it was not sent.
  /// `note` is the reason for the audit log: 0 to 128 printable ASCII characters.
  case release(id: String, note: String = "")
}

/// Adds deposit addresses to a network's pool of unused addresses.
public struct AddAddresses: Hashable, Sendable {
  public var network: String
  /// 1 to `countMax` addresses.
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

  /// The `Deposit.id` that this report creates. Later reports in another spelling refer to the first one's id.
  public var id: String {
    Hex.encode(Self.hash(network: network, transaction: transaction, output: output).prefix(16))
  }

  package static func hash(network: String, transaction: String, output: UInt32) -> [UInt8] {
    SHA256.of("\(network)\n\(transaction)\n\(output)".utf8)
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

/// Withdraws a customer's funds to an address in the account's address book.
public struct PayOut: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// The amount debited. The recipient receives this amount minus `Network.fee`.
  public var amount: Int64
  public var network: String
  public var address: String
  public var tag: String
  /// Permanently unique, like `RequestWithdrawal.id`. The API layer derives it from the account and
  /// the customer's own id for the withdrawal.
  public var id: String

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

/// The status of a withdrawal after a command.
public struct WithdrawalAnswer: Hashable, Sendable {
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
