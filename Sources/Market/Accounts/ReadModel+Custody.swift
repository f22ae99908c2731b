// ReadModel+Custody: queries for connectors and for the operators who reconcile wallets.
//
// Invariant: a page scans a bounded number of rows, so it may be short although more pages follow.
// Not here: a customer's deposits and withdrawals (ReadModel+Wallet).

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

  /// The part of `owed` and `uncredited` that neither the wallets nor payments in flight cover.
  public var missing: Int64 {
    let due = Int128(owed) + Int128(uncredited)
    return Int64(clamping: max(0, due - Int128(inFlight) - Int128(holding?.amount ?? 0)))
  }
}

// Reserves.
extension ReadModel {
  /// Returns the time of the asset's newest wallet report, or `nil` if there is none.
  public func newestReport(of asset: AssetID) throws -> Int64? {
    let holdings = try rows.collect(prefix: EngineRows.holdingPrefix, EngineRows.decodeHolding)
    let wallets = try rows.collect(prefix: EngineRows.walletPrefix, EngineRows.decodeWallet)
    let unnamed = holdings.filter { $0.asset == asset }.map(\.reportedAt)
    return (unnamed + wallets.filter { $0.asset == asset }.map(\.reportedAt)).max()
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
    return try catalog.assets.map(\.id).map { asset in
      var reserve = Reserve(
        asset: asset, owed: 0 - (custody[asset] ?? 0), fees: fees[asset] ?? 0, inFlight: 0)
      reserve.wallets = wallets.filter { $0.asset == asset }
      reserve.unnamed = holdings.first { $0.asset == asset }
      reserve.addUp(sent: sent.filter { $0.kind.asset == asset })
      reserve.uncredited = Int64(clamping: depositQueues.confirmed[asset] ?? 0)
      let key = EngineRows.arrearsKey(asset)
      if let row = try rows.row(key) {
        reserve.arrears = try EngineRows.decodeArrears(key: key, value: row).amount
      }
      return reserve
    }.filter { $0.owed != 0 || $0.holding != nil || $0.uncredited != 0 || $0.arrears != 0 }
  }
}

extension Reserve {
  /// Computes `holding` and `inFlight` from the reports.
  ///
  /// A payment that a report still includes must not also count as in flight, or it would hide a shortfall.
  fileprivate mutating func addUp(sent: [WithdrawalQueues.Queue]) {
    var reports = countedWallets.map { (amount: $0.amount, time: $0.reportedAt) }
    if let unnamed { reports.append((unnamed.amount, unnamed.reportedAt)) }
    guard let oldest = reports.map(\.time).min() else { return }
    holding = Holding(asset: asset, amount: sum(reports.map(\.amount)), reportedAt: oldest)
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

// Lists.
extension ReadModel {
  /// The maximum number of rows scanned per page, including those filtered out.
  private static let scanMax = 2_000

  package func connectorBindings() -> [ConnectorBinding] {
    indexes.bindings.page(limit: .max).map(\.value)
  }

  /// Returns the latest report of each wallet that holds an asset.
  package func wallets(of asset: AssetID) throws -> [WalletHolding] {
    try rows.collect(prefix: EngineRows.walletPrefix, EngineRows.decodeWallet).filter {
      $0.asset == asset
    }
  }

  /// Returns the connectors' findings on one or all networks, oldest first.
  package func findings(network: String?) throws -> [ConnectorFinding] {
    let prefix = network.map { EngineRows.findingKey($0, "") } ?? EngineRows.findingPrefix
    return try rows.collect(prefix: prefix, EngineRows.decodeFinding).sorted {
      $0.foundAt < $1.foundAt
    }
  }

  package func networkFee(_ id: String) throws -> NetworkFee? {
    let key = EngineRows.networkFeeKey(id)
    return try rows.row(key).map { try EngineRows.decodeNetworkFee(key: key, value: $0) }
  }

  /// Returns up to `limit` deposits and withdrawals that wait for screening.
  package func screeningQueue(limit: Int) -> [ScreeningItem] {
    indexes.screening.page(limit: limit).map(\.value)
  }

  /// Returns on-chain deposits in any state, in id order.
  package func depositPage(
    onlyPending: Bool, after: [UInt8]?, limit: Int, where isWanted: (Deposit) -> Bool
  ) throws -> ListPage<Deposit, [UInt8]> {
    if onlyPending { return try page(of: depositQueues.ids, after, limit, deposit, isWanted) }
    return try page(EngineRows.depositPrefix, after, limit, EngineRows.decodeDeposit, isWanted)
  }

  /// Returns withdrawals in id order. `state` is that of all wanted ones, if it is known.
  package func withdrawalPage(
    in state: WithdrawalState?, after: [UInt8]?, limit: Int, where isWanted: (Withdrawal) -> Bool
  ) throws -> ListPage<Withdrawal, [UInt8]> {
    // Withdrawals of earlier versions may be missing from the index.
    if let state, state.isOpen, catalog.behaviour >= Behaviour.users {
      return try page(
        of: withdrawalQueues.byState[state] ?? SortedMap(), after, limit, withdrawal, isWanted)
    }
    return try page(
      EngineRows.withdrawalPrefix, after, limit, EngineRows.decodeWithdrawal, isWanted)
  }

  /// Returns deposit addresses, ordered by owner.
  package func addressPage(after: [UInt8]?, limit: Int, where isWanted: (DepositAddress) -> Bool)
    throws -> ListPage<DepositAddress, [UInt8]>
  {
    try page(EngineRows.addressPrefix, after, limit, EngineRows.decodeAddress, isWanted)
  }

  /// Returns booked network fees, in id order.
  package func networkFeePage(after: [UInt8]?, limit: Int, where isWanted: (NetworkFee) -> Bool)
    throws -> ListPage<NetworkFee, [UInt8]>
  {
    try page(EngineRows.networkFeePrefix, after, limit, EngineRows.decodeNetworkFee, isWanted)
  }

  /// Returns the fee with this id, if it is booked.
  package func networkFeePage(id: String) throws -> ListPage<NetworkFee, [UInt8]> {
    ListPage(items: try networkFee(id).map { [$0] } ?? [])
  }

  /// Reads the rows whose ids are in an index.
  private func page<Element>(
    of ids: SortedMap<String, Void>, _ after: [UInt8]?, _ limit: Int,
    _ read: (String) throws -> Element?, _ isWanted: (Element) -> Bool
  ) throws -> ListPage<Element, [UInt8]> {
    var items: [Element] = []
    let found = ids.page(
      after: after.map { String(decoding: $0, as: UTF8.self) }, limit: Self.scanMax)
    for (position, (id, _)) in found.enumerated() {
      if let element = try read(id), isWanted(element) { items.append(element) }
      if items.count == limit || position + 1 == Self.scanMax {
        return ListPage(items: items, next: Array(id.utf8))
      }
    }
    return ListPage(items: items)
  }

  /// Scans the rows of one kind. The cursor is the rest of the last key.
  private func page<Element>(
    _ prefix: [UInt8], _ after: [UInt8]?, _ limit: Int,
    _ decode: ([UInt8], [UInt8]) throws(WireError) -> Element, _ isWanted: (Element) -> Bool
  ) throws -> ListPage<Element, [UInt8]> {
    var page = ListPage<Element, [UInt8]>(items: [])
    var scanned = 0
    // Appending a zero byte gives the smallest greater key.
    let from = after.map { prefix + $0 + [0] } ?? prefix
    try rows.visit(from: from, upTo: RowKey.after(prefix)) { key, value in
      let element = try decode(key, value)
      if isWanted(element) { page.items.append(element) }
      scanned += 1
      if page.items.count < limit, scanned < Self.scanMax { return true }
      page.next = Array(key.dropFirst(prefix.count))
      return false
    }
    return page
  }
}
