// FundsHistory: a customer's deposit and withdrawal history in Binance's format.
//
// `amount` is the amount received at the address, and `transactionFee` is charged in addition. As
// at Binance, times are in milliseconds regardless of X-MBX-TIME-UNIT.
// Not here: selecting the entries (FundsList), bank transfers (FiatOrders).

import Gateway
import Market
import Schema
import Support

/// A query for `GET /sapi/v1/capital/deposit/hisrec` and `GET /sapi/v1/capital/withdraw/history`,
/// newest first.
struct FundsHistory: Sendable {
  private let account: AccountID
  private let coin: String?
  private let status: Int64?
  private let start: Int64
  private let end: Int64
  private let offset: Int
  private let limit: Int
  /// The `withdrawOrderId` filter: the client's own id for a withdrawal.
  private let name: String?
  /// The ids in the `idList` filter. An empty set selects all entries.
  private let ids: Set<String>
  /// The normalised transaction id in the `txId` filter.
  private let transaction: String?
  private let includesSource: Bool
  /// The bank networks whose entries are left to `FiatOrders`. A query for one asset or entry omits none.
  private let omitted: [Network]

  init(_ parameters: Parameters, _ catalog: Catalog, _ caller: Caller) throws(APIError) {
    account = caller.account.id
    coin = try parameters.word("coin")
    status = try parameters.integer("status")
    start = try parameters.time("startTime") ?? .min
    end = MarketRoutes.inclusive(try parameters.time("endTime")) ?? .max
    offset = Int(try parameters.integer("offset", in: 0...9_000) ?? 0)
    limit = try parameters.limit(standard: 1000)
    name = try parameters.text("withdrawOrderId")
    // Some clients send the list as a JSON array.
    let list = parameters.filter("idList")?.split { ", []\"".contains($0) } ?? []
    ids = Set(list.map { String($0) })
    transaction = parameters.filter("txId").map { TransactionID.normalised($0) }
    includesSource = parameters.filter("includeSource")?.lowercased() == "true"
    let isGeneral = coin == nil && name == nil && ids.isEmpty && transaction == nil
    omitted = isGeneral ? catalog.networks.filter(\.isBank) : []
  }

  static func deposits(_ parameters: Parameters, _ catalog: Catalog, _ caller: Caller)
    throws(APIError)
    -> HandlerResult
  {
    try FundsHistory(parameters, catalog, caller).deposits()
  }

  private func deposits() -> HandlerResult {
    respond(deposits: true) { entry in
      (status == nil || entry.depositStatus == status)
        && (transaction == nil || TransactionID.normalised(entry.transaction) == transaction)
    } write: { entry, json in
      deposit(entry, into: &json)
    }
  }

  static func withdrawals(_ parameters: Parameters, _ catalog: Catalog, _ caller: Caller)
    throws(APIError)
    -> HandlerResult
  {
    try FundsHistory(parameters, catalog, caller).withdrawals()
  }

  private func withdrawals() -> HandlerResult {
    respond(deposits: false) { entry in
      (status == nil || entry.withdrawalStatus == status) && (ids.isEmpty || ids.contains(entry.id))
    } write: { entry, json in
      Self.withdrawal(entry, name, into: &json)
    }
  }

  private func respond(
    deposits: Bool, where isWanted: @escaping @Sendable (FundsEntry) -> Bool,
    write: @escaping @Sendable (FundsEntry, inout JSONWriter) -> Void
  ) -> HandlerResult {
    var list = FundsList(account: account, areDeposits: deposits, limit: offset + limit)
    (list.start, list.end) = (start, end)
    list.filter = { (coin == nil || $0.asset.name == coin) && !$0.isFiat(omitted) && isWanted($0) }
    return .inSteps(list) { list, model in
      guard let found = try read(&list, model, deposits: deposits)?.dropFirst(offset).prefix(limit)
      else { return nil }
      return .respond(
        .json(capacity: 16 + 384 * found.count) {
          $0.array { for entry in found { write(entry, &$0) } }
        })
    }
  }

  /// Returns the entries that pass all filters, before `offset` and `limit` are applied, or `nil` if more must be read.
  private func read(_ list: inout FundsList, _ model: ReadModel, deposits: Bool) throws
    -> [FundsEntry]?
  {
    if let coin, model.catalog.asset(named: coin) == nil { return [] }
    guard let name, !deposits else { return try list.read(model) }
    guard let known = try model.withdrawal(WithdrawalID.of(account, program: name)),
      let entry = FundsEntry(known, model.catalog), list.isWanted(entry)
    else { return [] }
    return [entry]
  }

  private func deposit(_ entry: FundsEntry, into json: inout JSONWriter) {
    let deposit = entry.deposit
    json.object {
      $0.field("id", entry.id)
      $0.field("amount", decimal: entry.amount, scale: Int(entry.asset.scale))
      $0.field("coin", entry.asset.name)
      $0.field("network", entry.network)
      $0.field("status", entry.depositStatus)
      $0.field("address", entry.address)
      $0.field("addressTag", entry.tag)
      $0.field("txId", entry.transaction)
      $0.field("insertTime", entry.time / 1000)
      if let done = entry.doneAt { $0.field("completeTime", done / 1000) }
      $0.field("transferType", 0)
      $0.field("confirmTimes", "\(deposit?.confirmations ?? 1)/\(deposit?.needed ?? 1)")
      $0.field("unlockConfirm", deposit?.needed ?? 1)
      $0.field("walletType", 0)
      // Connectors do not report the sender.
      if includesSource { $0.field("sourceAddress", "") }
    }
  }

  private static func withdrawal(
    _ entry: FundsEntry, _ name: String?, into json: inout JSONWriter
  ) {
    let scale = Int(entry.asset.scale)
    json.object {
      $0.field("id", entry.id)
      $0.field("amount", decimal: entry.amount, scale: scale)
      $0.field("transactionFee", decimal: entry.withdrawal?.fee ?? 0, scale: scale)
      $0.field("coin", entry.asset.name)
      $0.field("status", entry.withdrawalStatus)
      $0.field("address", entry.address)
      $0.field("addressTag", entry.tag)
      $0.field("txId", entry.transaction)
      $0.field("applyTime", CivilTime.text(entry.time))
      if let done = entry.doneAt { $0.field("completeTime", CivilTime.text(done)) }
      $0.field("network", entry.network)
      $0.field("transferType", 0)
      if let id = name ?? entry.withdrawal?.clientID, !id.isEmpty {
        $0.field("withdrawOrderId", id)
      }
      $0.field("info", "")
      $0.field("confirmNo", entry.doneAt == nil ? 0 : 1)
      $0.field("walletType", 0)
      $0.field("txKey", "")
    }
  }
}

extension FundsEntry {
  /// Binance's status code. A deposit below the minimum is reported as "wrong deposit".
  fileprivate var depositStatus: Int64 {
    switch deposit?.state {
    case .pending: 0
    case nil, .credited: 1
    case .gone, .returned: 2
    case .small: 7
    }
  }

  fileprivate var withdrawalStatus: Int64 {
    switch withdrawal?.state {
    case .cancelled: 1
    case .requested: 2
    case .rejected: 3
    case .approved, .sending, .sent: 4
    case .failed: 5
    case nil, .confirmed: 6
    }
  }
}
