// ReadModel+Custody: queries for connectors and for the operators who reconcile wallets.
//
// Invariant: a page scans a bounded number of rows, so it may be short although more pages follow.
// Not here: a customer's deposits and withdrawals (ReadModel+Wallet), the reserves (Reserve).

import Schema
import Wire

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
