// ExchangeSettings: exchange-wide settings: the behaviour version, feature switches and global
// limits.
//
// The settings are replicated in one row. Raw values are stored: add new ones, but never renumber.
// Not here: changing them (Exchange+Settings).

import Wire

/// Features that an operator can disable individually. Cancels cannot be disabled.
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

  /// All known features.
  public static let all = Features(rawValue: (1 << 12) - 1)
}

/// The exchange-wide settings.
public struct ExchangeSettings: Hashable, Sendable {
  /// The current behaviour version. Only a command can raise it, so every replica switches at the
  /// same log index. It never decreases.
  public var behaviour: UInt32 = Behaviour.first
  /// The disabled features.
  public var disabledFeatures: Features = []
  public var limits = ExchangeLimits.none
  public var discount = DiscountSettings.none

  public init() {}
}

extension ExchangeSettings: RowRecord {
  var rowID: Void { () }
  var rowVersion: UInt8 { discount == .none ? 1 : 2 }
  static var newestRowVersion: UInt8 { 2 }

  static func rowLayout(_ v: Self?, id: Void, _ c: inout FieldCoder) throws(WireError) -> Self {
    var settings = Self()
    settings.behaviour = try c.field(v?.behaviour)
    settings.disabledFeatures = try c.field(v?.disabledFeatures)
    settings.limits = try c.field(v?.limits)
    if c.version >= 2 {
      settings.discount = try c.field(v?.discount)
      try c.check(settings.discount != .none, "discount")
    }
    return settings
  }
}

/// The behaviour versions, named after the changes that they introduced.
public enum Behaviour {
  /// The original behaviour.
  @inlinable public static var first: UInt32 { 1 }
  /// Fills reduce the unfilled order counts.
  @inlinable public static var loweredCounts: UInt32 { 2 }
  /// Discounted commission can be converted through a third asset, and prices older than a day are
  /// ignored.
  @inlinable public static var bridgedDiscount: UInt32 { 3 }
  /// A withdrawal keeps its note when a state change supplies none.
  @inlinable public static var keptNotes: UInt32 { 4 }
  /// Commission overrides can be removed.
  @inlinable public static var endedTerms: UInt32 { 4 }

  /// API keys have a kind, a label, IP restrictions and an expiry time.
  @inlinable public static var publicKeys: UInt32 { 5 }
  /// A cancel-replace whose cancel fails also reports an exceeded order rate limit.
  @inlinable public static var reportedOrderLimits: UInt32 { 5 }

  /// Accounts have countdowns that cancel their orders.
  @inlinable public static var countdowns: UInt32 { 5 }
  /// An OPO list sells its full proceeds if other funds cover the commission.
  @inlinable public static var wholeProceeds: UInt32 { 5 }

  /// Adds user logins, sessions and the audit log.
  @inlinable public static var users: UInt32 { 6 }
  /// A listen key can be invalidated before it expires.
  @inlinable public static var endedListenKeys: UInt32 { 6 }

  /// No single operator can credit or redirect money or gain access to a customer's account, and the
  /// audit log describes the complete command.
  @inlinable public static var strictApprovals: UInt32 { 7 }

  /// A password change revokes withdrawal keys, account recovery also removes recent payees, erasure revokes all keys,
  /// and sign-up links and second-factor setup codes work only once.
  @inlinable public static var accountRecovery: UInt32 { 7 }

  /// Hexadecimal transaction ids are normalised, a reversed deposit stops the automatic approval of the account's
  /// withdrawals, and an approved withdrawal can be rejected.
  @inlinable public static var custodyChecks: UInt32 { 7 }

  /// A cancel-replace can be all-or-nothing, checks the new client order id before the cancel, and
  /// reports a rejected new order.
  @inlinable public static var atomicReplace: UInt32 { 7 }

  /// An order by quote quantity reports its base quantity as soon as it is accepted.
  @inlinable public static var plannedQuantity: UInt32 { 7 }

  /// A symbol can be listed halted, and its tick and step sizes can change until its first order.
  @inlinable public static var symbolCorrections: UInt32 { 7 }

  /// Duplicate detection keeps only fingerprints in memory, and closed client order ids share rows.
  @inlinable public static var compactOutcomes: UInt32 { 8 }

  /// History is written to segment files instead of the state store.
  @inlinable public static var historySegments: UInt32 { 8 }

  /// One command can cancel and place several orders.
  @inlinable public static var batchOrders: UInt32 { 8 }

  /// Connectors report fee bumps, network fees and holdings per wallet, and operators review deposits.
  @inlinable public static var chainCustody: UInt32 { 8 }

  /// Market stores fees per symbol, and the account of each order id.
  package static var marketReports: UInt32 { 8 }

  /// Commission depends on an account's 30-day volume, and makers can earn a rebate.
  @inlinable public static var feeTiers: UInt32 { 9 }

  /// Customers can log in through an OpenID Connect provider.
  @inlinable public static var openID: UInt32 { 9 }

  /// A cluster that is bootstrapped at this version gets a random exchange id.
  @inlinable public static var randomExchangeID: UInt32 { 10 }

  /// An identical mass cancel executes again if orders are open, and a mass quote keeps the orders that it repeats.
  @inlinable public static var repeatedCancels: UInt32 { 11 }

  /// Each session with cancel on disconnect has its own countdown.
  @inlinable public static var sessionCountdowns: UInt32 { 11 }

  /// A trade counts for a fee tier only as far as its commission has a proportional value.
  @inlinable public static var paidVolume: UInt32 { 11 }

  /// A withdrawal stores its `withdrawOrderId`, and an automatic cancellation has an audit record.
  @inlinable public static var withdrawalRecords: UInt32 { 11 }

  /// Connectors' findings are stored. A deposit is held if it was discarded, if its account is closed, or if it may
  /// replace a held one.
  @inlinable public static var custodyNotes: UInt32 { 12 }

  /// Segment files hold candles, can be large, and an event file grows with each commit.
  @inlinable public static var largeSegments: UInt32 { 13 }

  /// Users can register passkeys as a second factor.
  @inlinable public static var passkeys: UInt32 { 14 }

  /// An operator's note can be in any language. An audit record lists the values that a command replaced, and a
  /// deposit review is recorded under its customer.
  @inlinable public static var readableAudit: UInt32 { 14 }

  /// An operator's link is revoked by the next one, and when the operator could no longer issue it.
  @inlinable public static var revokedLinks: UInt32 { 15 }

  /// A passkey records that it has verified its user.
  @inlinable public static var verifiedPasskeys: UInt32 { 15 }

  /// A withdrawal is paid either by the connector that claimed it or by hand, never by both.
  @inlinable public static var exclusiveClaims: UInt32 { 15 }

  /// On an `eip55` network, addresses compare without regard to case, the zero address is rejected, and a screened
  /// deposit without a transaction is held. A network's step can apply to every payment.
  @inlinable public static var ethereum: UInt32 { 16 }

  /// Adds call auctions, volatility halts and scheduled delistings. A delisted market has no price.
  @inlinable public static var auctions: UInt32 { 17 }

  /// An accepted order is not checked against the filters again, and tick and step sizes can change on a live market.
  @inlinable public static var liveFilters: UInt32 { 17 }

  /// Candles and the volumes for fee tiers can exceed 64 bits.
  @inlinable public static var wideVolumes: UInt32 { 17 }

  /// A customer can give up small balances to close an account.
  @inlinable public static var forfeits: UInt32 { 17 }

  /// Transfers by API keys cannot use the last tenth of the policy's `movementsMax`.
  @inlinable public static var reservedMovements: UInt32 { 17 }

  /// Deposits and trading can require a verification level, and an identity service can approve and lock customers.
  @inlinable public static var identityChecks: UInt32 { 18 }

  /// Adds the `reporting` role, and events about customers.
  @inlinable public static var customerEvents: UInt32 { 18 }

  /// Adds networks with IBANs, their account holders, and incoming transfers that an operator books.
  @inlinable public static var bankTransfers: UInt32 { 18 }

  /// Every node can send the email about an API key that expires soon.
  package static var keyReminders: UInt32 { 18 }

  /// An entry has a budget of work, and an order a limit of matches. Takers wait behind triggered stops.
  @inlinable public static var boundedWork: UInt32 { 19 }

  /// A triggered stop trades as far as its funds allow, and joins a call. A volatility band surrounds an anchor, and
  /// limits the price of stop-market orders. An auction can trade between the limit prices.
  @inlinable public static var protectedStops: UInt32 { 20 }

  /// A buyer cannot gain from the rounding of tiny fills.
  @inlinable public static var fairRounding: UInt32 { 20 }

  /// A restore or forced recovery is recorded, has an event, makes all ids skip those that were lost, and holds funds
  /// until the books are compared. A connector can take a lease.
  @inlinable public static var recordedRestores: UInt32 { 21 }

  /// A bank's transaction id is stored as given, and a similar one is held. A bank network names its account's holder.
  @inlinable public static var exactBankIDs: UInt32 { 22 }

  /// Operators can book corrections and return an account to its owner. Market stores the accounts of each trade.
  @inlinable public static var corrections: UInt32 { 22 }

  /// A deposit that exceeds its asset's capacity is held, so a wallet may report more than the capacity.
  @inlinable public static var capacityHolds: UInt32 { 22 }

  /// A wallet's report can name its address.
  @inlinable public static var walletAddresses: UInt32 { 22 }

  /// A cancel-replace that names its order by order id and stops on failure can keep the client order id.
  @inlinable public static var keptClientIDs: UInt32 { 23 }

  /// The order rate limits count all cheap ways to write history, and only a real trade lowers the counts.
  @inlinable public static var countedWrites: UInt32 { 24 }

  /// Deposits whose wait has ended are credited within the budget of work.
  @inlinable public static var sweptDeposits: UInt32 { 24 }

  /// A slippage limit bounds every stop-market and market order, a mark delays distant stops, and no order halts a
  /// market. A call accepts post-only orders and cancel-replace.
  @inlinable public static var priceLimits: UInt32 { 24 }

  /// The cancels of a request run before its orders wait, and a new stop waits behind waiting takers.
  @inlinable public static var earlyCancels: UInt32 { 24 }

  /// Amounts round against the taker, and commission rounds up on an order's running total.
  @inlinable public static var takerRounding: UInt32 { 24 }

  /// A recovery event revokes all recent API keys.
  @inlinable public static var recentKeys: UInt32 { 24 }

  /// A correct password or code does not count as a failed attempt if its command is rejected.
  @inlinable public static var returnedAttempts: UInt32 { 24 }

  /// A closed customer's login name and linked identity can be used for another account.
  @inlinable public static var releasedNames: UInt32 { 24 }

  /// A network without `creditMax` holds every deposit, and one without `networkFeeMax` takes no fee from a connector.
  @inlinable public static var requiredLimits: UInt32 { 24 }

  /// Operators' withdrawals can have a tag, and assigned deposits follow the network's terms. Refunding a withdrawal
  /// that a connector has sent needs its finding. Only an operator can cancel an approved manual payment.
  @inlinable public static var checkedOperators: UInt32 { 24 }

  /// Adds bank statements, payout batches, unassigned items and debts.
  @inlinable public static var books: UInt32 { 24 }

  /// The admin API takes no request from another machine without TLS.
  @inlinable public static var adminTLS: UInt32 { 24 }

  /// The lowest version at which a node serves: the newest one of the previous release. Earlier versions exist only to
  /// replay stored logs.
  @inlinable public static var minimum: UInt32 { 23 }

  /// The newest version that this binary supports. All changes of one release share a version.
  @inlinable public static var newest: UInt32 { 24 }

  /// Returns the version of segment files that every node can read at a behaviour version; 0 if there is none.
  package static func segmentVersion(at behaviour: UInt32) -> UInt8 {
    behaviour >= largeSegments ? 2 : behaviour >= historySegments ? 1 : 0
  }
}
