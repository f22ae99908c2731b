// OrderCommands: lists and cancels customers' open orders.
//
// Not here: placing orders, which operators cannot do.

import ArgumentParser
import Support

struct OrderCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "order", abstract: "List and cancel customers' open orders.",
    subcommands: [List.self, Cancel.self])

  /// Selects orders by account, symbol or both.
  struct Filter: ParsableArguments {
    @Option(help: "The account name or id.") var account: String?
    @Option(help: "The symbol, for example BTCUSDT.") var symbol: String?
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      guard account != nil || symbol != nil else {
        throw ValidationError("specify --account, --symbol or both")
      }
    }

    /// Calls `body` with each page.
    func pages(_ body: ([JSONValue]) throws -> Void) throws {
      let client = try cluster.client()
      var next: String? = ""
      while let after = next {
        var query: [String] = []
        if let account { query.append("account=\(percentEncoded(component: account.utf8))") }
        if let symbol { query.append("symbol=\(percentEncoded(component: symbol.utf8))") }
        if !after.isEmpty { query.append("after=\(after)") }
        let page = try client.send(.get("orders?" + query.joined(separator: "&")))
        try body(page["orders"]?.elements ?? [])
        next = page["next"]?.integer.map { String($0) }
      }
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List the open orders of an account or a symbol.")
    @OptionGroup var filter: Filter

    func run() throws {
      var orders: [JSONValue] = []
      try filter.pages { orders += $0 }
      filter.cluster.printing.show(.object([.init("orders", .array(orders))])) {
        var table = Table(
          "ACCOUNT", "SYMBOL", "ORDER", "SIDE", "TYPE", "PRICE", "QUANTITY", "FILLED")
        for item in orders {
          let order = item["order"] ?? .null
          table.add(
            item.cell("account"), order.cell("symbol"), order.cell("orderId"), order.cell("side"),
            order.cell("type"), order.cell("price"), order.cell("origQty"),
            order.cell("executedQty"))
        }
        return table.text
      }
    }
  }

  struct Cancel: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "cancel", abstract: "Cancel all open orders of an account or a symbol.")
    @OptionGroup var filter: Filter

    func run() throws {
      var accounts: [String] = []
      if let account = filter.account {
        accounts = [account]
      } else {
        try filter.pages { page in
          for order in page where accounts.last != order.cell("accountId") {
            accounts.append(order.cell("accountId"))
          }
        }
      }
      let client = try filter.cluster.client()
      var count: Int64 = 0
      for account in accounts {
        let response = try client.send(
          .post("orders/cancel") { w in
            w.field("account", account)
            if let symbol = filter.symbol { w.field("symbol", symbol) }
          })
        count &+= response["cancelled"]?.integer ?? 0
      }
      let response = JSONValue.object([.init("cancelled", .number("\(count)"))])
      filter.cluster.printing.show(response) {
        "cancelled \(count) \(count == 1 ? "order" : "orders")"
      }
    }
  }
}
