// Reserve: compares the wallets' and banks' holdings of each asset with the amount that is owed.
//
// Invariants: an incoming unassigned item is owed. A debt is no holding, and does not reduce what is owed.
// Not here: whether a bank's books are exact (Reconciliation).

import Schema
import Wire

/// Compares the wallets' balance of one asset with the sum of all account balances.
public struct Reserve: Hashable, Sendable {
  public var asset: AssetID
  /// The sum of all reports, with the time of the oldest, or `nil` if there is none.
  public var holding: Holding?
  /// The sum of all balances, including the fee account and open withdrawals.
  public var owed: Int64
  /// The part of `owed` that belongs to the fee account.
  public var fees: Int64
  /// The sent withdrawals that `holding` no longer includes.
  public var inFlight: Int64
  /// The confirmed deposits that wait for a review, a return or their credit. The wallets hold them for customers.
  public var uncredited: Int64 = 0
  /// The network fees that the fee account could not pay yet.
  public var arrears: Int64 = 0
  /// The incoming unassigned items, which are owed, and the outgoing ones, which have left.
  public var unassigned: Int64 = 0
  public var unassignedPayments: Int64 = 0
  /// The customers' debts, and the part that the fee account has not borne yet.
  public var debts: Int64 = 0
  public var unborne: Int64 = 0
  /// The comparison of each bank account that has statements.
  package var banks: [Reconciliation] = []
  /// The amount that the wallets and banks should hold, without the items that connectors have reported.
  package var inBooks: Int128 = 0
  /// The reports that name a wallet, by network and name.
  public var wallets: [WalletHolding] = []
  /// The report that names no wallet, if there is one.
  public var unnamed: Holding?

  /// The `wallets` that count. Of those that have the same address, only the one of the latest block does.
  public var countedWallets: [WalletHolding] {
    var newest: [String: WalletHolding] = [:]
    for wallet in wallets {
      // A connector whose node is stuck keeps repeating the balance of an old block.
      if let other = newest[wallet.address],
        (other.height, other.reportedAt) > (wallet.height, wallet.reportedAt)
      {
        continue
      }
      newest[wallet.address] = wallet
    }
    return wallets.filter { $0.address.isEmpty || newest[$0.address] == $0 }
  }

  /// The share of the asset's capacity that `owed` and `uncredited` need, in percent.
  public var capacityUsed: Int64 {
    Int64((Int128(owed) + Int128(uncredited)) * 100 / Int128(Amounts.amountMax))
  }

  /// The `capacityUsed` from which operators are warned.
  public static let capacityWarning: Int64 = 80

  /// The sum of `owed`, `uncredited` and `unassigned`.
  package var due: Int128 { Int128(owed) + Int128(uncredited) + Int128(unassigned) }

  /// The part of `due` that neither the wallets nor payments in flight cover.
  public var missing: Int64 {
    Int64(clamping: max(0, due - Int128(inFlight) - Int128(holding?.amount ?? 0)))
  }
}

extension ReadModel {
  /// Returns the time of the asset's newest wallet report, or `nil` if there is none.
  public func newestReport(of asset: AssetID) throws -> Int64? {
    let holdings = try rows.collect(prefix: EngineRows.holdingPrefix, EngineRows.decodeHolding)
    let wallets = try rows.collect(prefix: EngineRows.walletPrefix, EngineRows.decodeWallet)
    let unnamed = holdings.filter { $0.asset == asset }.map(\.reportedAt)
    let statements = bankAccounts.filter { $0.name.asset == asset }.map(\.importedAt)
    return (unnamed + statements + wallets.filter { $0.asset == asset }.map(\.reportedAt)).max()
  }

  /// Returns the reserve of every asset that is owed or has a wallet report, in asset order.
  public func reserves() throws -> [Reserve] {
    func totals(_ account: AccountID) throws -> [AssetID: Int64] {
      try balances(account).reduce(into: [:]) { $0[$1.asset] = $1.free + $1.locked }
    }
    let (custody, fees) = (try totals(.custody), try totals(.fees))
    let holdings = try rows.collect(prefix: EngineRows.holdingPrefix, EngineRows.decodeHolding)
    let wallets = try rows.collect(prefix: EngineRows.walletPrefix, EngineRows.decodeWallet)
    let sent = withdrawalQueues.queues.filter { $0.kind.state == .sent }
    let accounts = bankAccounts
    return try catalog.assets.map(\.id).map { asset in
      var reserve = Reserve(
        asset: asset, owed: 0 - (custody[asset] ?? 0), fees: fees[asset] ?? 0, inFlight: 0)
      reserve.uncredited = Int64(clamping: depositQueues.confirmed[asset] ?? 0)
      let key = EngineRows.arrearsKey(asset)
      if let row = try rows.row(key) {
        reserve.arrears = try EngineRows.decodeArrears(key: key, value: row).amount
      }
      let items = indexes.books.itemSums[asset] ?? BookIndex.ItemSums()
      reserve.add(
        items, debts: indexes.books.debtSums[asset] ?? 0, unborne: indexes.books.unborne[asset] ?? 0
      )
      let own = accounts.filter { $0.name.asset == asset }
      reserve.banks = reconciliations(own, reserve)
      // A statement replaces the reports of its account, and the figure for all wallets, which includes the account.
      reserve.wallets =
        wallets.filter { wallet in
          wallet.asset == asset && !own.contains { $0.name.network == wallet.network }
        }
        + reserve.banks.map(\.holding)
      reserve.unnamed = own.isEmpty ? holdings.first { $0.asset == asset } : nil
      reserve.addUp(
        sent: sent.filter { $0.kind.asset == asset }, unreported: items.reportedIncoming)
      return reserve
    }.filter {
      $0.holding != nil
        || [$0.owed, $0.uncredited, $0.arrears, $0.unassigned, $0.unassignedPayments, $0.debts]
          .contains { $0 != 0 }
    }
  }
}

extension Reserve {
  fileprivate mutating func add(_ items: BookIndex.ItemSums, debts: Int128, unborne: Int64) {
    (unassigned, unassignedPayments) = (
      Int64(clamping: items.incoming), Int64(clamping: items.outgoing)
    )
    (self.debts, self.unborne) = (Int64(clamping: debts), unborne)
    let listed = items.incoming - items.reportedIncoming - items.outgoing + items.reportedOutgoing
    inBooks = Int128(owed) + Int128(uncredited) + listed - Int128(unborne) - Int128(arrears)
  }

  /// Computes `holding` and `inFlight` from the reports. `unreported` is the sum of the deposits without an owner,
  /// which connectors report singly, and leave out of their wallets.
  ///
  /// A payment that a report still includes must not also count as in flight, or it would hide a shortfall.
  fileprivate mutating func addUp(sent: [WithdrawalQueues.Queue], unreported: Int128) {
    var reports = countedWallets.map { (amount: $0.amount, time: $0.reportedAt) }
    if let unnamed { reports.append((unnamed.amount, unnamed.reportedAt)) }
    guard let oldest = reports.map(\.time).min() else { return }
    let held = sum(reports.map(\.amount) + [Int64(clamping: unreported)])
    holding = Holding(asset: asset, amount: held, reportedAt: oldest)
    for network in Set(sent.map(\.kind.network)).sorted() {
      let payments = sent.filter { $0.kind.network == network }
      var amount = payments.reduce(0) { $0 + $1.amount }
      let own = wallets.filter { $0.network == network }
      let stated = own.compactMap(\.inFlight)
      if stated.isEmpty {
        let time = own.map(\.reportedAt).min() ?? unnamed?.reportedAt ?? 0
        for queue in payments {
          for later in queue.byUpdate.descending.prefix(while: { $0.key.time > time }) {
            amount -= Int128(later.value)
          }
        }
      } else {
        amount = min(amount, Int128(sum(stated)))
      }
      inFlight = Int64(clamping: Int128(inFlight) + amount)
    }
  }
}

/// Adds amounts without overflowing, because connectors report them.
private func sum(_ amounts: [Int64]) -> Int64 {
  Int64(clamping: amounts.reduce(Int128(0)) { $0 + Int128($1) })
}
