// Withdrawal: a two-phase withdrawal. Funds are locked on request, then debited or released exactly
// once.
//
// requested -> approved [-> sending] -> sent -> confirmed (debited)
// requested, approved -> cancelled by the owner or rejected by an operator (released)
// approved, sending, sent -> failed (released)
// approved -> requested (a deposit of the account was reversed)
//
// Raw values are stored: add new ones, but never renumber.
// Not here: state transitions (FundsState+Withdrawals), customer requests (Engine/Funds).

import Wire

/// The state of a withdrawal.
public enum WithdrawalState: UInt8, Sendable, CaseIterable {
  case requested = 1
  case approved = 2
  case sent = 3
  case confirmed = 4
  case cancelled = 5
  case rejected = 6
  case failed = 7
  /// A connector has claimed the withdrawal, and only that connector may send it.
  case sending = 8

  /// Whether the withdrawal's funds are still locked.
  public var isOpen: Bool {
    switch self {
    case .requested, .approved, .sending, .sent: true
    case .confirmed, .cancelled, .rejected, .failed: false
    }
  }

  /// Returns whether a transition to `next` is allowed. `FundsCommand.claim` and `.release` handle
  /// the transitions to `sending` and back.
  public func leads(to next: WithdrawalState) -> Bool {
    switch (self, next) {
    case (.requested, .approved), (.requested, .cancelled), (.requested, .rejected),
      (.approved, .sent), (.approved, .failed), (.sent, .confirmed), (.sent, .failed),
      (.sending, .sent), (.sending, .failed):
      true
    // Requires `Behaviour.users`.
    case (.approved, .cancelled): true
    // Requires `Behaviour.custodyChecks`.
    case (.approved, .rejected): true
    default: false
    }
  }
}

/// A withdrawal. Its amounts never change.
public struct Withdrawal: Hashable, Sendable {
  /// A permanently unique id chosen by the requester.
  public var id: String
  public var account: AccountID
  public var asset: AssetID
  /// The amount sent and the fee charged. Both are locked while the withdrawal is open.
  public var amount: Int64
  public var fee: Int64
  public var network: String
  public var address: String
  public var state: WithdrawalState
  /// The latest note, such as a transaction hash. Once the withdrawal is confirmed, customers see
  /// the note as its transaction hash.
  public var note: String
  public var requestedAt: Int64
  public var updatedAt: Int64
  /// The destination tag (memo), or empty if there is none.
  public var tag = ""
  /// The on-chain transaction hash, or empty until the withdrawal is sent.
  public var transaction = ""
  /// The connector that claimed the withdrawal, or `.nobody`.
  public var connector = UserID.nobody
  /// The operators who have approved, and the number of approvals required.
  public var approvers: [UserID] = []
  public var needed: UInt8 = 1
  /// Whether a customer requested it with `FundsCommand.payOut`, so that it counts towards the
  /// daily withdrawal limit.
  public var isCounted = false
  /// The output of `transaction` that pays this withdrawal, if the connector reported it.
  public var output: UInt32?
  /// The withdrawal's other transactions, which compete with `transaction` after a fee bump.
  public var replaced: [String] = []
  /// The withdrawal cannot be approved while it is screened.
  public var review = Review.unreviewed
  /// The `withdrawOrderId` of the request, or empty.
  public var clientID = ""
  /// A copy of `Payee.holder`, which stays the same if the payee is removed or replaced.
  public var holder: [UInt8] = []

  /// The maximum number of fee bumps per withdrawal.
  public static let replacedMax = 32
  /// The maximum number of open withdrawals per customer account.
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

extension Withdrawal {
  /// Whether the withdrawal uses no field added by `Behaviour.users`, and so keeps the older
  /// encoding.
  package var isPlain: Bool {
    tag.isEmpty && transaction.isEmpty && connector == .nobody && approvers.isEmpty && needed == 1
      && !isCounted && !hasCustodyFields && clientID.isEmpty
  }

  /// Whether the withdrawal uses a field added by `Behaviour.chainCustody`.
  var hasCustodyFields: Bool { output != nil || !replaced.isEmpty || review != .unreviewed }

  /// The id of the deposit that this withdrawal pays back, or `nil` for an ordinary withdrawal.
  public var returnedDeposit: String? {
    account == .custody ? id.split(separator: "-").dropFirst().first.map(String.init) : nil
  }

  /// Returns whether the transaction was reported for this withdrawal, in any spelling.
  package func knows(_ id: String) -> Bool {
    let id = TransactionID.normalised(id)
    return (replaced + [transaction]).contains { TransactionID.normalised($0) == id }
  }

  /// Whether the withdrawal is reserved for payment by an operator, because it has no network.
  ///
  /// A connector still completes a claim that it made under an earlier release. The admin token records no connector,
  /// so a withdrawal that it has marked as sent counts as paid by hand.
  package var isPaidByHand: Bool { network.isEmpty && state != .sending && connector == .nobody }

  /// Returns whether the withdrawal is unclaimed, but was approved for a payment that operators make themselves.
  package func mayBePaidByHand(on network: Network?, at behaviour: UInt32) -> Bool {
    behaviour >= Behaviour.checkedOperators && network?.isBank != false && account != .custody
      && (state == .approved || state == .requested && review == .wasApproved)
  }
}

extension Review {
  /// Marks a withdrawal that lost its approval when an operator may already have paid it.
  package static let wasApproved = Review(.held, reason: "mayBePaid")
}

extension Withdrawal: RowRecord {
  var rowID: String { id }
  var rowVersion: UInt8 {
    !holder.isEmpty ? 5 : isPlain ? 1 : !clientID.isEmpty ? 4 : hasCustodyFields ? 3 : 2
  }
  static var newestRowVersion: UInt8 { 5 }

  static func rowLayout(_ v: Self?, id: String, _ c: inout FieldCoder) throws(WireError) -> Self {
    var withdrawal = try Self(
      id: id, account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      fee: c.field(v?.fee), network: c.text(v?.network, limit: Limit.network),
      address: c.text(v?.address, limit: Limit.address), state: c.tag(v?.state, "withdrawal state"),
      note: c.text(v?.note, limit: Limit.address), requestedAt: c.field(v?.requestedAt),
      updatedAt: c.field(v?.updatedAt))
    if c.version == 1 { return withdrawal }
    withdrawal.tag = try c.text(v?.tag, limit: Limit.address)
    withdrawal.transaction = try c.text(v?.transaction, limit: Limit.address)
    withdrawal.connector = try c.field(v?.connector)
    withdrawal.approvers = try c.list(v?.approvers, countMax: 255)
    withdrawal.needed = try c.field(v?.needed)
    withdrawal.isCounted = try c.field(v?.isCounted)
    if c.version >= 3 {
      withdrawal.output = try c.optional(v.map { $0.output })
      withdrawal.replaced = try c.texts(v?.replaced, countMax: replacedMax, limit: Limit.address)
      withdrawal.review = try c.field(v?.review)
    }
    if c.version >= 4 { withdrawal.clientID = try c.text(v?.clientID, limit: Limit.address) }
    if c.version >= 5 { withdrawal.holder = try c.bytes(v?.holder, limit: Payee.labelMax) }
    try c.check(withdrawal.rowVersion == c.version, "withdrawal")
    return withdrawal
  }
}
