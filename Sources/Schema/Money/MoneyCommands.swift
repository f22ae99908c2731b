// MoneyCommands: how customers' money comes in and goes out, as values.
//
// All of them need `Behaviour.people`. Texts are printable ASCII without spaces, within `CommandCodec.Limit`.
// Not here: their bytes (MoneyCodec), what they do and who may (Engine/Money, Permits), withdrawals and deposits that
// operators book by hand (FundsCommands).

import Wire

/// Everything about networks, the address book, and money that comes and goes.
public enum MoneyCommand: Hashable, Sendable {
  /// Adds a network of an asset, or changes its terms. Withdrawals that were asked for keep theirs.
  case setNetwork(Network)
  /// Those of an asset at several levels, 1 to `Allowance.countMax`: they take one code, and one agreement.
  case setAllowances([Allowance])
  /// Unused addresses for deposits. Those that are known already are left out. Answers `Reply.stock`.
  case addAddresses(AddAddresses)
  /// The account's address on a network; the first call takes one from the stock. Answers `Reply.address`.
  case takeAddress(AccountID, network: String)
  /// Returns `Reply.deposit`, or `Reply.done` if a credited deposit is reported as gone or with other contents, which
  /// records a `DepositReversal`.
  case reportDeposit(ReportDeposit)
  /// Clears the `DepositReversal` of a deposit. Requires `Behaviour.custodyChecks`. `note` is the reason for the audit
  /// log: 0 to 128 printable ASCII characters.
  case clearReversal(id: String, note: String = "")
  /// What the wallets hold now.
  case reportHolding(asset: AssetID, amount: Int64)
  /// With a proof, never by an API key. Answers `Reply.payee`.
  case addPayee(AddPayee)
  case removePayee(AccountID, number: UInt64)
  /// A customer's withdrawal to an address of the book. Answers `Reply.withdrawal`.
  case withdraw(PayOut)
  /// The wallets' connector takes an approved withdrawal, which only it sends from then on. Repeating it is accepted.
  case claim(id: String)
  /// Gives a claimed withdrawal back to `approved`, once people have made sure that it was not sent. `note` says why,
  /// for the trail: 0 to 128 printable ASCII characters.
  case release(id: String, note: String = "")
}

/// Adds addresses for deposits to the stock of a network.
public struct AddAddresses: Hashable, Sendable {
  public var network: String
  /// 1 to `countMax`.
  public var addresses: [String]

  /// So many of the longest fit into a command.
  public static let countMax = 7
  /// Unused ones of a network.
  public static let stockMax = 10_000

  public init(network: String, addresses: [String]) {
    self.network = network
    self.addresses = addresses
  }
}

/// What a connector saw on a chain. The same again changes nothing; more confirmations move it on.
public struct ReportDeposit: Hashable, Sendable {
  public var network: String
  public var transaction: String
  /// Which part of the transaction; 0 where there is one only.
  public var output: UInt32
  public var address: String
  public var tag: String
  public var asset: AssetID
  public var amount: Int64
  public var confirmations: UInt32
  /// The chain has dropped it.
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

/// Enters an address into an account's book.
public struct AddPayee: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  public var network: String
  public var address: String
  public var tag: String
  /// Sealed, at most `Payee.labelMax` bytes.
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

/// Sends money of a customer to an address of the account's book.
public struct PayOut: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// What leaves the balance; `Network.fee` less arrives.
  public var amount: Int64
  public var network: String
  public var address: String
  public var tag: String
  /// Unique for ever, as `RequestWithdrawal.id`: the edge derives it from the account and what its owner chose.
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

/// What became of a withdrawal.
public struct WithdrawalAnswer: Hashable, Sendable {
  public var state: WithdrawalState
  /// What arrives, and what the venue keeps; both 0 for one that is over: its row says more.
  public var amount: Int64
  public var fee: Int64
  /// How many people have agreed to it, and how many it takes.
  public var agreed: UInt8
  public var needed: UInt8
  /// It was asked for, or moved there, before.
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
