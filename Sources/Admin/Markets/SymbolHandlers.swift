// SymbolHandlers: admin routes for a symbol's filters, self-trade prevention, commissions and
// discount.
//
// Filter updates are partial, so they require an up-to-date catalog.
// Not here: adding symbols and setting their status (MarketHandlers).

import Gateway
import Market
import Schema
import Support

/// The routes for a symbol's settings.
struct SymbolHandlers: AdminHandlers {
  let context: AdminContext

  // MARK: Reads

  /// Returns a symbol's filters, rules, self-trade prevention modes and commission overrides.
  func showSymbol(_ name: String) throws(AdminRequestError) -> Action {
    let id = try context.symbol(name).id
    return .step { model in
      guard let symbol = model.catalog.symbol(id), let base = model.catalog.asset(symbol.base),
        let quote = model.catalog.asset(symbol.quote)
      else { return .respond(AdminResponse.unreadable) }
      var fields = JSONWriter(capacity: 2048)
      MarketHandlers.write(symbol, base: base, quote: quote, model, to: &fields)
      let (catalog, index) = (model.catalog, model.appliedIndex)
      return .respond(isLong: catalog.commissionCount > 1_000) { [fields] in
        AdminResponse.object(at: index) { w in
          w.raw(fields.bytes)
          w.key("commissions")
          w.array { w in
            for entry in catalog.commissions(of: id) {
              w.object {
                Self.write(
                  catalog.directory.account(entry.account)?.name, entry.commission, to: &$0)
              }
            }
          }
        }
      }
    }
  }

  // MARK: Writes

  /// Updates the given filters and returns the symbol. With `dryRun`, returns a `FilterPreview` instead.
  func setFilters(_ name: String) throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let old = try context.symbol(name)
    guard let base = context.catalog.asset(old.base), let quote = context.catalog.asset(old.quote)
    else {
      throw .failure(AdminFailure(500, "the symbol's assets are unknown"))
    }
    let (filters, isDryRun) = try context.readBody { fields throws(AdminFailure) in
      let filters = try SymbolDefinition.change(
        old.filters, &fields, baseUnit: context.catalog.unit(of: base),
        quoteUnit: context.catalog.unit(of: quote))
      return (filters, try fields.optionalFlag("dryRun") ?? false)
    }
    let sizeError = sizeError(old, filters)
    if isDryRun { return FilterPreview(symbol: old, filters: filters).count(rejection: sizeError) }
    let command = Command.setSymbolFilters(SetSymbolFilters(symbol: old.id, filters: filters))
    // The filters were validated above, so the engine rejects them only because of an order.
    return context.submit(
      command, rejected: { $0 == .invalidDefinition ? sizeError.map { .respond($0) } : nil },
      then: { _, _ in MarketHandlers.show(old.id) })
  }

  /// Returns the error for new tick and step sizes that orders stand in the way of, or `nil` if none can.
  private func sizeError(_ symbol: SymbolInfo, _ new: SymbolFilters) -> Response? {
    let old = symbol.filters
    guard !new.dividesSizes(of: old) else { return nil }
    let (name, size, scale) =
      old.tickSize % new.tickSize != 0
      ? ("tickSize", old.tickSize, context.catalog.quoteScale(symbol))
      : ("stepSize", old.stepSize, context.catalog.baseScale(symbol))
    return AdminResponse.error(
      AdminFailure(
        400,
        "\(name) must divide \(CommandFields.decimal(size, scale: scale)) while \(symbol.name) has open orders; "
          + "choose such a size, or delist the market, change the size and reopen it"))
  }

  /// Sets the self-trade prevention modes from `{allowed: [modes], standard}`.
  func setSelfTrade(_ name: String) throws(AdminRequestError) -> Action {
    let rules = try context.readBody { fields throws(AdminFailure) in
      func mode(_ text: String?, _ name: String) throws(AdminFailure) -> SelfTradePrevention {
        guard let mode = text.flatMap({ SelfTradePrevention(text: $0) }) else {
          let names = SelfTradePrevention.allCases.map(\.text).joined(separator: ", ")
          throw fields.invalid(name, "must be one of \(names)")
        }
        return mode
      }
      guard let elements = try fields.optionalElements("allowed") else {
        throw fields.missing("allowed")
      }
      var modes: [SelfTradePrevention] = []
      for element in elements { modes.append(try mode(element.text, "allowed")) }
      let standard = try mode(try fields.text("standard"), "standard")
      guard modes.contains(standard) else {
        throw fields.invalid("standard", "must be one of the allowed modes")
      }
      return SelfTradeRules(allowing: modes, standard: standard)
    }
    let symbol = try context.symbol(name)
    let command = SetSelfTradeRules(symbol: symbol.id, rules: rules)
    return context.write(.setSelfTradeRules(command)) { _, w in
      w.field("name", symbol.name)
      Self.write(rules, to: &w)
    }
  }

  /// Sets commission rates from `{account?, standard, tax?, special?}`. Each layer is `{maker?,
  /// taker?, buyer?, seller?}`, as fractions. Without `account`, the rates apply to every account
  /// that has no override. `{account?, none: true}` removes the rates.
  func setCommission(_ name: String) throws(AdminRequestError) -> Action {
    let (accountName, commission) = try context.readBody { fields throws(AdminFailure) in
      let account = try fields.optionalAccountName("account")
      if try fields.optionalFlag("none") ?? false { return (account, Commission.ended) }
      guard let standard = try Self.layer("standard", &fields) else {
        throw fields.missing("standard")
      }
      return (
        account,
        Commission(
          standard: standard, tax: try Self.layer("tax", &fields) ?? .none,
          special: try Self.layer("special", &fields) ?? .none)
      )
    }
    guard commission.isValid || commission == .ended else {
      throw .failure(
        AdminFailure(400, "an order's total commission rate must not exceed 0.1"))
    }
    let account: AccountInfo? =
      if let accountName { try context.account(accountName) } else { nil }
    let symbol = try context.symbol(name)
    let entry = AccountCommission(
      account: account?.id ?? .operator, symbol: symbol.id, commission: commission)
    if commission == .ended { return removeOverride(entry, symbol.name, account?.name) }
    return context.write(.setCommission(entry)) { _, w in
      w.field("symbol", symbol.name)
      Self.write(account?.name, commission, to: &w)
    }
  }

  /// Removes a commission override and returns `{symbol, account, none: true}`.
  private func removeOverride(_ entry: AccountCommission, _ symbol: String, _ account: String?)
    -> Action
  {
    context.write(.setCommission(entry)) { _, w in
      w.field("symbol", symbol)
      w.key("account")
      if let account { w.string(account) } else { w.null() }
      w.field("none", true)
    }
  }

  /// Sets from `{offered}` whether the symbol offers the commission discount.
  func setSymbolDiscount(_ name: String) throws(AdminRequestError) -> Action {
    let isOffered = try context.readBody { fields throws(AdminFailure) in try fields.flag("offered")
    }
    let symbol = try context.symbol(name)
    let command = SetSymbolDiscount(symbol: symbol.id, isOffered: isOffered)
    return context.write(.setSymbolDiscount(command)) { _, w in
      w.field("name", symbol.name)
      w.field("offered", isOffered)
    }
  }

  // MARK: Parsing and rendering

  private static func layer(
    _ name: String, _ fields: inout AdminFields
  ) throws(AdminFailure) -> CommissionRates? {
    guard let value = fields.value(name) else { return nil }
    var inner = try AdminFields(value, prefix: name + ".")
    let rates = CommissionRates(
      maker: try inner.optionalFraction("maker", scale: 8) ?? 0,
      taker: try inner.optionalFraction("taker", scale: 8) ?? 0,
      buyer: try inner.optionalFraction("buyer", scale: 8) ?? 0,
      seller: try inner.optionalFraction("seller", scale: 8) ?? 0)
    try inner.finish()
    return rates
  }

  static func write(_ rules: SelfTradeRules, to w: inout JSONWriter) {
    w.key("allowed")
    w.array { w in
      for mode in SelfTradePrevention.allCases where rules.allows(mode) { w.string(mode.text) }
    }
    w.field("standard", rules.standard.text)
  }

  static func write(_ account: String?, _ terms: Commission, to w: inout JSONWriter) {
    w.key("account")
    if let account { w.string(account) } else { w.null() }
    for (name, rates) in [
      ("standard" as StaticString, terms.standard), ("tax", terms.tax), ("special", terms.special),
    ] {
      Rates(rates).write(name, sides: true, into: &w)
    }
  }
}
