// OrderHandlers: admin routes that list and cancel customers' open orders.
//
// Locking a customer leaves their orders in the book until they are cancelled.
// Not here: permission to cancel (Engine), customers' own order routes (BinanceAPI).

import Gateway
import Market
import Schema
import Support

/// The routes for customers' open orders.
struct OrderHandlers: AdminHandlers {
  let context: AdminContext

  private static let ordersPerPageMax: Int64 = 1_000

  /// Lists open orders: `?account=A&symbol=S&after=ID&limit=N`. Each has its account and the format
  /// of `GET /api/v3/order`. `next` is the account id to pass as `after` for the next page.
  func listOrders() throws(AdminRequestError) -> Action {
    let (accountName, symbolName) = (context.queryText("account"), context.queryText("symbol"))
    let account = accountName == nil ? nil : try context.account(accountName ?? "")
    let symbol = symbolName == nil ? nil : try context.symbol(symbolName ?? "")
    let after = try context.queryInteger("after", in: 0...Int64.max).map { AccountID(UInt64($0)) }
    let limit = Int(
      try context.queryInteger("limit", in: 1...Self.ordersPerPageMax) ?? Self.ordersPerPageMax)
    return .read(linearizable: true) { model in
      do {
        let found: (orders: [OrderView], next: AccountID?)
        if let account {
          found = (try model.openOrders(account.id, symbol?.id, limit: Int.max), nil)
        } else {
          found = try model.openOrders(on: symbol?.id, after: after, limit: limit)
        }
        return AdminResponse.list(
          "orders", found.orders, at: model.appliedIndex,
          rest: { w in
            w.key("next")
            if let next = found.next { w.int(next.value) } else { w.null() }
          }
        ) { order, w in
          w.field("accountId", order.account.value)
          w.field("account", model.catalog.directory.account(order.account)?.name ?? "")
          w.key("order")
          OperatorOrderJSON.write(order, model.catalog, into: &w)
        }
      } catch {
        return AdminResponse.unreadable
      }
    }
  }

  /// `{account, symbol?}`: cancels all open orders of an account, on one symbol or on all ->
  /// `{account, cancelled}`.
  func cancelOrders() throws(AdminRequestError) -> Action {
    let (accountName, symbolName) = try context.readBody { fields throws(AdminFailure) in
      (try fields.accountName("account"), try fields.optionalText("symbol"))
    }
    let account = try context.account(accountName)
    if let symbolName { return cancel(account, [try context.symbol(symbolName).id], count: 0) }
    return .readState(
      then: { model in
        guard let orders = try? model.openOrders(account.id, nil, limit: Int.max) else {
          return .respond(AdminResponse.unreadable)
        }
        // The orders are sorted by symbol.
        var symbols: [SymbolID] = []
        for order in orders where symbols.last != order.symbol { symbols.append(order.symbol) }
        return cancel(account, symbols[...], count: 0)
      },
      failure: AdminResponse.error(
        AdminFailure(503, "not executed: the open orders could not be read")))
  }

  /// Cancels the account's orders one symbol at a time.
  private func cancel(
    _ account: AccountInfo, _ symbols: ArraySlice<SymbolID>, count: Int
  ) -> Action {
    guard let symbol = symbols.first else {
      return .respond(
        .json { w in
          w.object { w in
            w.field("account", account.name)
            w.field("cancelled", count)
          }
        })
    }
    let cancel = CancelAllOrders(
      account: account.id, symbol: symbol,
      cancelClientOrderID: ShortText(Random.alphanumeric(22)) ?? .empty)
    return context.submit(
      .cancelAllOrders(cancel),
      rejected: { rejection in
        switch rejection {
        // The orders were filled or cancelled in the meantime.
        case .noOpenOrders: self.cancel(account, symbols.dropFirst(), count: count)
        // Below `Behaviour.people`, only API keys can cancel orders.
        case .keyUnknown:
          .respond(
            AdminResponse.error(
              AdminFailure(
                409,
                "cancelling orders requires behaviour version \(Behaviour.people); see 'exctl settings behaviour'"
              )))
        default: nil
        }
      },
      then: { reply, _ in
        guard case .cancelledAll(let orders, _) = reply else {
          return .respond(AdminResponse.unreadable)
        }
        return self.cancel(account, symbols.dropFirst(), count: count + orders.count)
      })
  }
}
