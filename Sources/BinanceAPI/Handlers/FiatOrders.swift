// FiatOrders: a customer's bank transfers in Binance's format.
//
// Clients add this list to the deposit and withdrawal histories, so those omit its entries.
// Not here: selecting the entries (FundsList), the other histories (FundsHistory).

import Gateway
import Market
import Schema
import Support

/// The handler for `GET /sapi/v1/fiat/orders`, newest first.
enum FiatOrders {
  static func list(_ parameters: Parameters, _ catalog: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    guard let type = try parameters.integer("transactionType", in: 0...1) else {
      throw .missing("transactionType")
    }
    let rows = Int(min(try parameters.integer("rows", in: 1...Int64.max) ?? 100, 500))
    let page = Int(try parameters.integer("page", in: 1...1_000_000) ?? 1)
    // The response has the total, so every page reads the whole period.
    var list = FundsList(
      account: caller.account.id, areDeposits: type == 0, limit: FundsList.scannedMax)
    list.start = try parameters.time("beginTime") ?? .min
    list.end = MarketRoutes.inclusive(try parameters.time("endTime")) ?? .max
    let banks = catalog.networks.filter(\.isBank)
    list.filter = { $0.isFiat(banks) }
    let shown = (page - 1) * rows..<page * rows
    guard !banks.isEmpty else { return .respond(response([], shown)) }
    return .inSteps(list) { list, model in
      try list.read(model).map { .respond(response($0, shown)) }
    }
  }

  private static func response(_ all: [FundsEntry], _ positions: Range<Int>) -> Response {
    let shown = all[positions.clamped(to: all.indices)]
    return .json(capacity: 128 + 288 * shown.count) {
      $0.object {
        $0.field("code", "000000")
        $0.field("message", "success")
        $0.key("data")
        $0.array { json in for entry in shown { write(entry, into: &json) } }
        $0.field("total", all.count)
        $0.field("success", true)
      }
    }
  }

  private static func write(_ entry: FundsEntry, into json: inout JSONWriter) {
    let (scale, fee) = (Int(entry.asset.scale), entry.withdrawal?.fee ?? 0)
    let updated = entry.deposit?.updatedAt ?? entry.withdrawal?.updatedAt ?? entry.time
    json.object {
      $0.field("orderNo", entry.id)
      $0.field("fiatCurrency", entry.asset.name)
      $0.field("indicatedAmount", decimal: entry.amount + fee, scale: scale)
      $0.field("amount", decimal: entry.amount, scale: scale)
      $0.field("totalFee", decimal: fee, scale: scale)
      $0.field("method", entry.network)
      $0.field("status", entry.fiatStatus)
      $0.field("createTime", entry.time / 1000)
      $0.field("updateTime", updated / 1000)
    }
  }
}

extension FundsEntry {
  /// Returns whether the entry is on one of the bank networks, or is a manual booking of their assets.
  func isFiat(_ banks: [Network]) -> Bool {
    banks.contains { $0.asset == asset.id && (network.isEmpty || $0.name == network) }
  }

  fileprivate var fiatStatus: String {
    if let state = withdrawal?.state {
      return state.isOpen ? "Processing" : state == .confirmed ? "Successful" : "Failed"
    }
    return switch deposit?.state {
    case .pending: "Processing"
    case nil, .credited: "Successful"
    case .gone, .small: "Failed"
    case .returned: "Refunded"
    }
  }
}
