// ExchangeSettings: what the operator sets for the whole exchange: the behaviour version, the switches of
// features, the limits over all symbols.
//
// Replicated, one row. Raw values are stored: never renumber, only add.
// Not here: who may set them (Exchange+Settings).

/// Things that the operator can refuse, each by itself, while the rest goes on. Cancels cannot be
/// refused.
public struct Features: OptionSet, Hashable, Sendable {
  public let rawValue: UInt32
  public init(rawValue: UInt32) { self.rawValue = rawValue }

  public static let limitOrders = Features(rawValue: 1 << 0)
  public static let marketOrders = Features(rawValue: 1 << 1)
  public static let stopOrders = Features(rawValue: 1 << 2)
  public static let trailingStops = Features(rawValue: 1 << 3)
  public static let icebergs = Features(rawValue: 1 << 4)
  public static let peggedOrders = Features(rawValue: 1 << 5)
  public static let orderLists = Features(rawValue: 1 << 6)
  public static let cancelReplace = Features(rawValue: 1 << 7)
  public static let amendments = Features(rawValue: 1 << 8)
  public static let deposits = Features(rawValue: 1 << 9)
  public static let withdrawals = Features(rawValue: 1 << 10)
  public static let transfers = Features(rawValue: 1 << 11)

  /// All that are known.
  public static let all = Features(rawValue: (1 << 12) - 1)
}

/// The exchange's own settings.
public struct ExchangeSettings: Hashable, Sendable {
  /// Which behaviour version is in force. Grows only, by a command, so that every replica changes at the
  /// same log index.
  public var behaviour: UInt32 = Behaviour.first
  /// Features that are refused.
  public var refused: Features = []
  public var limits = ExchangeLimits.none
  public var discount = DiscountSettings.none

  public init() {}
}

/// The versions of behaviour, and what each changed.
public enum Behaviour {
  /// What the first version did.
  @inlinable public static var first: UInt32 { 1 }
  /// Fills lower the counts of unfilled orders.
  @inlinable public static var loweredCounts: UInt32 { 2 }
  /// Commission in the discount asset is converted over a third asset, too, and at no price that is older than a day.
  @inlinable public static var bridgedDiscount: UInt32 { 3 }
  /// A withdrawal that is moved on without a note keeps the one that it has.
  @inlinable public static var keptNotes: UInt32 { 4 }
  /// Terms of commission can end.
  @inlinable public static var endedTerms: UInt32 { 4 }

  /// API keys have a kind, a label, address ranges and an end.
  @inlinable public static var publicKeys: UInt32 { 5 }
  /// A cancel-replace whose cancel fails tells, too, that the order limit was reached.
  @inlinable public static var toldOrderLimits: UInt32 { 5 }

  /// Accounts have countdowns that cancel their orders.
  @inlinable public static var countdowns: UInt32 { 5 }
  /// What an OPO list bought is passed on whole where other money pays its commission.
  @inlinable public static var wholeProceeds: UInt32 { 5 }

  /// Persons log in, their sessions are keys, and what they and operators do stands in a trail.
  @inlinable public static var people: UInt32 { 6 }
  /// A listen key can be ended before its time.
  @inlinable public static var endedListenKeys: UInt32 { 6 }

  /// No single operator can credit or redirect money or gain access to a customer's account, and the
  /// audit log describes the complete command.
  @inlinable public static var strictApprovals: UInt32 { 7 }

  /// A password change revokes withdrawal keys, account recovery also removes recent payees, erasure revokes all keys,
  /// and the codes and links of a factor setup or sign-up work once.
  @inlinable public static var accountRecovery: UInt32 { 7 }

  /// Hexadecimal transaction ids are normalised, a reversed deposit stops the automatic approval of the account's
  /// withdrawals, and an approved withdrawal can be rejected.
  @inlinable public static var custodyChecks: UInt32 { 7 }

  /// A cancel-replace can be all-or-nothing, checks the new client order id before the cancel, and
  /// reports a rejected new order.
  @inlinable public static var atomicReplace: UInt32 { 7 }

  /// An order by quote quantity has its base quantity from the moment it is accepted.
  @inlinable public static var plannedQuantity: UInt32 { 7 }

  /// A symbol can be listed halted, and its tick and step sizes can change until its first order.
  @inlinable public static var symbolCorrections: UInt32 { 7 }

  /// The newest version that this program can apply.
  @inlinable public static var newest: UInt32 { 7 }
}
