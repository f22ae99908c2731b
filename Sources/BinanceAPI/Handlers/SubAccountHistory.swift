// SubAccountHistory: Binance's three lists of the transfers among a main account and its sub-accounts, newest first.
//
// Invariant: one step reads a bounded number of rows, so a long history does not delay market data.
// Not here: making transfers (SubAccounts), transfers with other accounts (HistoryQueries).

import Gateway
import Market
import Schema
import Support

/// A query for one account's transfers, and the results so far.
struct SubAccountHistory: Sendable {
  private struct Entry {
    let transfer: Transfer
    let asset: AssetInfo
    let (from, to): (AccountInfo, AccountInfo)
    var id: TransferID { TransferID(transfer.id) }

    func write(amount name: StaticString, time: StaticString, to json: inout JSONWriter) {
      json.field("asset", asset.name)
      json.field(name, decimal: abs(transfer.amount), scale: Int(asset.scale))
      json.field("status", "SUCCESS")
      json.field("tranId", id.number)
      json.field(time, transfer.time / 1000)
    }
  }

  private typealias Renderer = @Sendable (Self, inout JSONWriter) -> Void

  private static let standardPeriod: Int64 = 30 * 86_400_000_000

  private let period: ClosedRange<Int64>
  private let page: Range<Int>
  private let asset: AssetID?
  private let client: String?
  private var (from, to): (AccountID?, AccountID?)
  private var entries: [Entry] = []
  private var total = 0
  /// Whether the whole period is counted, beyond the page.
  private var needsTotal = false

  private init(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) {
    let end = MarketRoutes.inclusive(try parameters.time("endTime"))
    let start = try parameters.time("startTime") ?? (end ?? parameters.now) - Self.standardPeriod
    guard start <= end ?? .max else { throw .invalid("endTime") }
    period = start...(end ?? .max)
    page = try SubAccounts.page(parameters, most: 500)
    asset = try Wallet.asset("asset", parameters, catalog)?.id
    client = parameters.filter("clientTranId")
  }

  /// `GET universalTransfer`.
  static func universal(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try ofMain(parameters, catalog, caller, needsTotal: true) { history, json in
      json.object {
        $0.key("result")
        history.write(to: &$0) { entry, json in
          json.field("fromEmail", entry.from.name)
          json.field("toEmail", entry.to.name)
          json.field("fromAccountType", "SPOT")
          json.field("toAccountType", "SPOT")
          json.field("clientTranId", entry.id.client)
          entry.write(amount: "amount", time: "createTimeStamp", to: &json)
        }
        $0.field("totalCount", history.total)
      }
    }
  }

  /// `sub/transfer/history`.
  static func spot(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try ofMain(parameters, catalog, caller) { history, json in
      history.write(to: &json) { entry, json in
        json.field("from", entry.from.name)
        json.field("to", entry.to.name)
        entry.write(amount: "qty", time: "time", to: &json)
      }
    }
  }

  /// `transfer/subUserHistory`. `type` is 1 for incoming transfers and 2, the default, for outgoing ones.
  static func own(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try SubAccounts.requireSub(caller)
    var history = try Self(parameters, catalog)
    let type = try parameters.integer("type") ?? 2
    guard type == 1 || type == 2 else { throw .invalid("type") }
    if type == 1 { history.to = caller.account.id } else { history.from = caller.account.id }
    return history.read(caller.account, before: nil) { history, json in
      history.write(to: &json) { entry, json in
        let other = type == 1 ? entry.from : entry.to
        json.field("counterParty", other.parent == .operator ? "master" : "subAccount")
        json.field("email", other.name)
        json.field("type", type)
        json.field("fromAccountType", "SPOT")
        json.field("toAccountType", "SPOT")
        entry.write(amount: "qty", time: "time", to: &json)
      }
    }
  }

  /// Selects by `fromEmail` and `toEmail`. As at Binance, the default is the transfers from the main account.
  private static func ofMain(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller, needsTotal: Bool = false,
    _ render: @escaping Renderer
  ) throws(APIError) -> HandlerResult {
    try SubAccounts.requireMain(caller)
    let query = try Self(parameters, catalog)
    let (fromName, toName) = (parameters.filter("fromEmail"), parameters.filter("toEmail"))
    return .readState { model in
      guard let from = SubAccounts.member(fromName, caller, model) else {
        return .respond(.error(SubAccounts.unknown("fromEmail")))
      }
      guard let to = SubAccounts.member(toName, caller, model) else {
        return .respond(.error(SubAccounts.unknown("toEmail")))
      }
      var history = query
      history.needsTotal = needsTotal
      if toName != nil { history.to = to.id }
      if fromName != nil || toName == nil { history.from = from.id }
      return history.read(toName == nil ? from : to, before: nil, render)
    }
  }

  private func read(
    _ account: AccountInfo, before: HistoryPosition?, _ render: @escaping Renderer
  ) -> HandlerResult {
    .readState { model in
      var history = self
      let start = try before ?? model.movementCursor(account.id, through: period.upperBound)
      let rows = try model.movements(account.id, before: start, limit: 1_000)
      for case (let transfer, .account(let other)) in rows.entries
      where period.contains(transfer.time) {
        history.add(transfer, account, other, model.catalog)
      }
      if let next = rows.next, next.time >= period.lowerBound,
        needsTotal || history.total < page.upperBound
      {
        return history.read(account, before: next, render)
      }
      return .respond(.json { render(history, &$0) })
    }
  }

  private mutating func add(
    _ transfer: Transfer, _ own: AccountInfo, _ other: AccountID, _ catalog: Catalog
  ) {
    guard catalog.mainAccount(of: other) == catalog.mainAccount(of: own.id),
      let other = catalog.directory.account(other), let moved = catalog.asset(transfer.asset)
    else { return }
    let (payer, payee) = transfer.amount < 0 ? (own, other) : (other, own)
    let entry = Entry(transfer: transfer, asset: moved, from: payer, to: payee)
    guard from ?? payer.id == payer.id, to ?? payee.id == payee.id, asset ?? moved.id == moved.id,
      client == nil || client == entry.id.client
    else { return }
    if page.contains(total) { entries.append(entry) }
    total += 1
  }

  private func write(to json: inout JSONWriter, _ fields: (Entry, inout JSONWriter) -> Void) {
    json.array { json in for entry in entries { json.object { fields(entry, &$0) } } }
  }
}
