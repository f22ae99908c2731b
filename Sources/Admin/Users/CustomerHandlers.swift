// CustomerHandlers: admin routes that list and find customers, and page through one customer's
// history.
//
// A customer is an account together with its owner, if it has one.
// Invariant: email addresses are masked, and display names are never returned.
// Not here: matching a search (CustomerSearch), changes (UserChangeHandlers).

import Gateway
import Market
import Schema
import Support

/// The routes for viewing customers.
struct CustomerHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists customers in id order: `?after=ID&limit=N`. `state=pending` selects the sign-ups that await
  /// approval, and adds their `total`. `next` is the `after` value for the next page, or null.
  func listCustomers() throws(AdminRequestError) -> Action {
    let state = context.queryText("state")
    guard state == nil || state == "pending" else {
      throw .failure(AdminFailure(400, "state must be pending, or omitted for all customers"))
    }
    let after = try context.queryInteger("after", in: 0...Int64.max).map { UInt64($0) }
    let limit = try context.pageSize()
    return .read(linearizable: true) { model in
      let directory = model.catalog.directory
      var (page, next, total): ([AccountInfo], UInt64?, Int?)
      if state == nil {
        page = directory.accounts(after: after.map { AccountID($0) }, limit: limit + 1)
        (next, total) = (page.count > limit ? page[limit - 1].id.value : nil, nil)
      } else {
        let pending = directory.pending(after: after.map { UserID($0) }, limit: limit + 1)
        page = pending.users.compactMap { directory.account($0.account) }
        (next, total) = (
          page.count > limit ? pending.users[limit - 1].id.value : nil, pending.total
        )
      }
      page = Array(page.prefix(limit))
      return AdminResponse.list(
        "customers", page, at: model.appliedIndex,
        rest: { w in
          w.field("next", optional: next)
          if let total { w.field("total", total) }
        }
      ) { write($0, model, to: &$1) }
    }
  }

  /// Finds customers by `?q=TEXT`. Returns `{customers, complete}`, where each customer has `matched`.
  /// While `complete` is false, the node is still building its index, and the caller should repeat
  /// the request.
  func search() throws(AdminRequestError) -> Action {
    let text = PlainText.trimmed(context.queryText("q") ?? "")
    guard text.utf8.count <= LoginName.bytesMax else {
      throw .failure(AdminFailure(400, "q must have at most \(LoginName.bytesMax) bytes"))
    }
    // A match confirms a guessed name, so it needs the privilege that shows names.
    let findsNames = (try? context.require(anyOf: [.openProfile])) != nil
    return .read(linearizable: true) { model in
      let search = CustomerSearch(model: model, authenticator: context.authenticator)
      do {
        var isComplete = try model.extendSearchIndex(names: search.terms)
        // Only a search for an address pays for reading the audit log.
        if text.contains("@"), try !model.indexFormerLogins(search.formerLogin) {
          isComplete = false
        }
        let found = try search.matches(text, includingNames: findsNames)
        return AdminResponse.list(
          "customers", found, at: model.appliedIndex, rest: { $0.field("complete", isComplete) }
        ) { match, w in
          write(match.account, model, to: &w)
          w.field("matched", match.reason)
        }
      } catch {
        return AdminResponse.unreadable
      }
    }
  }

  /// Returns a customer's list entry with the `addresses` assigned for deposits, and the `openID` link.
  func showCustomer(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.account(name)
    return .read(linearizable: true) { model in
      let networks = Set(model.catalog.networks.map(\.name)).sorted()
      guard
        let addresses = try? networks.compactMap({
          try model.depositAddress(account.id, network: $0)
        })
      else { return AdminResponse.unreadable }
      let owner = model.catalog.directory.user(owning: model.catalog.mainAccount(of: account.id))
      let link = try? context.vault?.identity(of: owner?.id ?? .nobody, in: model)
      return AdminResponse.list(
        "addresses", addresses, at: model.appliedIndex,
        rest: {
          write(account, model, to: &$0)
          $0.field(openID: link, isPersonal: false)
        }
      ) { address, w in
        w.field("network", address.network)
        w.field("address", address.address)
        w.field("tag", address.tag)
      }
    }
  }

  /// Lists the saved withdrawal addresses, oldest first. Their labels are personal data and are left out.
  func listPayees(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.account(name).id
    return .reading { model in
      AdminResponse.list("payees", try model.payees(account), at: model.appliedIndex) { payee, w in
        w.field("number", payee.number)
        w.field("asset", model.catalog.terms(of: payee.asset).name)
        w.field("network", payee.network)
        w.field("address", payee.address)
        w.field("tag", payee.tag)
        w.field("addedAt", payee.addedAt)
        w.field("usableFrom", payee.usableFrom)
      }
    }
  }

  // MARK: History, newest first. `next` is the `before` value for the next page, or null.

  /// Lists the orders of any status on one symbol: `?symbol=S&before=ID&limit=N`.
  func listOrders(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.account(name).id
    let symbol = try requiredSymbol().id
    return try page(
      "orders", cursor: { $0.id.value },
      read: { model, before, limit in
        try model.orders(account, symbol, before: before.map { OrderID($0) }, limit: limit)
      },
      write: { (order: OrderView, model, w) in
        w.key("order")
        OperatorOrderJSON.write(order, model.catalog, into: &w)
      })
  }

  /// Lists the trades on one symbol: `?symbol=S&before=ID&limit=N`.
  func listTrades(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.account(name).id
    let symbol = try requiredSymbol()
    return try page(
      "trades", cursor: { $0.id.value },
      read: { model, before, limit in
        try model.accountTrades(
          account, symbol.id, before: before.map { TradeID($0) }, limit: limit)
      },
      write: { (trade: AccountTrade, model, w) in
        let catalog = model.catalog
        let (base, quote) = (catalog.baseScale(symbol), catalog.quoteScale(symbol))
        let fee = catalog.terms(of: trade.commissionAsset)
        w.field("id", trade.id.value)
        w.field("orderId", trade.order.value)
        w.field("symbol", symbol.name)
        w.field("price", decimal: trade.price, scale: quote)
        w.field("qty", decimal: trade.quantity, scale: base)
        w.field("quoteQty", decimal: trade.quoteQuantity, scale: quote)
        w.field("commission", decimal: trade.commission, scale: fee.scale)
        w.field("commissionAsset", fee.name)
        w.field("time", trade.time)
        w.field("isBuyer", trade.isBuyer)
        w.field("isMaker", trade.isMaker)
        let other = try? model.account(ofTrade: trade.id, trade.isBuyer ? .sell : .buy, symbol.id)
        w.field("counterparty", optional: other.map(catalog.accountName))
        w.field("reference", "\(CorrectedRecord.trade(symbol: symbol.name, id: trade.id.value))")
      })
  }

  private func requiredSymbol() throws(AdminRequestError) -> SymbolInfo {
    guard let name = context.queryText("symbol") else {
      throw .failure(AdminFailure(400, "symbol is missing"))
    }
    return try context.symbol(name)
  }

  /// Lists the on-chain deposits: `?before=TIME&limit=N`.
  func listDeposits(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.account(name).id
    return try page(
      "deposits", cursor: { $0.seenAt },
      read: { model, before, limit in
        try model.deposits(account, before: before, limit: limit)
      },
      write: { (deposit: Deposit, model, w) in
        FundsHandlers.write(deposit, model, at: context.time, to: &w)
      })
  }

  /// Lists the two-phase withdrawals: `?before=TIME&limit=N`.
  func listWithdrawals(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.account(name).id
    return try page(
      "withdrawals", cursor: { $0.requestedAt },
      read: { model, before, limit in
        try model.withdrawals(account, before: before, limit: limit)
      },
      write: { (withdrawal: Withdrawal, model, w) in
        FundsHandlers.write(withdrawal, model.catalog, to: &w)
      })
  }

  private func page<Item>(
    _ name: StaticString, cursor: @escaping @Sendable (Item) -> Int64,
    read: @escaping @Sendable (ReadModel, Int64?, Int) throws -> [Item],
    write: @escaping @Sendable (Item, ReadModel, inout JSONWriter) -> Void
  ) throws(AdminRequestError) -> Action where Item: SendableMetatype {
    let before = try context.queryInteger("before", in: 1...Int64.max)
    let limit = try context.pageSize()
    return .read(linearizable: true) { model in
      do {
        let items = try read(model, before, limit)
        var next = items.count < limit ? nil : items.last.map(cursor)
        if next != nil, try read(model, next, 1).isEmpty { next = nil }
        return AdminResponse.list(
          name, items, at: model.appliedIndex, rest: { $0.field("next", optional: next) }
        ) { write($0, model, &$1) }
      } catch {
        return AdminResponse.unreadable
      }
    }
  }

  // MARK: Writing

  /// Writes `{accountId, account, createdAt, parent, person, email, state, level}`. The last four are
  /// null if the account has no owner. A sub-account has the owner of its parent.
  private func write(_ account: AccountInfo, _ model: ReadModel, to w: inout JSONWriter) {
    let user = model.catalog.directory.user(owning: model.catalog.mainAccount(of: account.id))
    let email = user.flatMap { user in
      context.authenticator.flatMap { try? UserHandlers.displayName(of: user, model, $0) }
    }
    w.field("accountId", account.id.value)
    w.field("account", account.name)
    w.field("createdAt", account.createdAt)
    w.field("parent", optional: model.catalog.directory.account(account.parent)?.name)
    w.field("person", optional: user?.id.value)
    w.field("email", optional: email)
    w.field("state", optional: user?.state.text)
    w.field("level", optional: user?.level(at: model.stamp))
  }
}
