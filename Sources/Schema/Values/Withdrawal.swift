// Withdrawal: money on its way out, in two phases: held when it is asked for, then posted once, or
// given back once.
//
//   requested -> approved [-> sending] -> sent -> confirmed (posted)
//   requested, approved -> cancelled (by its owner) or rejected (by an operator);
//   approved, sending, sent -> failed  (all: given back)
//   approved -> requested  (a deposit of the account was reversed)
//
// Raw values are stored: never renumber, only add.
// Not here: the moves (Exchange+Withdrawals), asking for one (Engine/Money).

/// Where a withdrawal is.
public enum WithdrawalState: UInt8, Sendable, CaseIterable {
  case requested = 1
  case approved = 2
  case sent = 3
  case confirmed = 4
  case cancelled = 5
  case rejected = 6
  case failed = 7
  /// A connector has claimed it, and is the only one that sends it.
  case sending = 8

  /// True while its amount is held.
  public var isOpen: Bool {
    switch self {
    case .requested, .approved, .sending, .sent: true
    case .confirmed, .cancelled, .rejected, .failed: false
    }
  }

  /// True if a withdrawal may be moved from here to `next`. `MoneyCommand.claim` and `.release` lead to `sending` and
  /// back.
  public func leads(to next: WithdrawalState) -> Bool {
    switch (self, next) {
    case (.requested, .approved), (.requested, .cancelled), (.requested, .rejected),
      (.approved, .sent), (.approved, .failed), (.sent, .confirmed), (.sent, .failed),
      (.sending, .sent), (.sending, .failed):
      true
    // Below `Behaviour.people` its owner could not.
    case (.approved, .cancelled): true
    // Requires `Behaviour.custodyChecks`.
    case (.approved, .rejected): true
    default: false
    }
  }
}

/// A withdrawal. Its amounts never change.
public struct Withdrawal: Hashable, Sendable {
  /// Chosen by who asked; unique for ever.
  public var id: String
  public var account: AccountID
  public var asset: AssetID
  /// What leaves, and what the venue keeps of it; both are held.
  public var amount: Int64
  public var fee: Int64
  public var network: String
  public var address: String
  public var state: WithdrawalState
  /// What was said of it last, for example a transaction hash. Customers read it as such once it is confirmed.
  public var note: String
  public var requestedAt: Int64
  public var updatedAt: Int64
  /// What the address takes besides; empty: none.
  public var tag = ""
  /// Its hash on the chain; empty before it is sent.
  public var transaction = ""
  /// The service that has claimed it; `.nobody`: none.
  public var connector = PersonID.nobody
  /// Who has agreed to it, and how many people it takes.
  public var approvers: [PersonID] = []
  public var needed: UInt8 = 1
  /// A customer asked for it (`MoneyCommand.withdraw`): it counts in the allowance.
  public var isCounted = false

  /// How many customers have open at a time.
  public static let openMax = 10

  public init(
    id: String, account: AccountID, asset: AssetID, amount: Int64, fee: Int64, network: String,
    address: String, state: WithdrawalState, note: String, requestedAt: Int64, updatedAt: Int64
  ) {
    self.id = id
    self.account = account
    self.asset = asset
    self.amount = amount
    self.fee = fee
    self.network = network
    self.address = address
    self.state = state
    self.note = note
    self.requestedAt = requestedAt
    self.updatedAt = updatedAt
  }
}
