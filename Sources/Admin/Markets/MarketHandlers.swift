// MarketHandlers: admin routes for listing new assets and symbols (trading pairs), and for setting
// a symbol's status. A symbol cannot be removed; ScheduleHandlers delists it.
//
// Not here: parsing definitions (SymbolDefinition), exchangeInfo (BinanceAPI).

import Gateway
import Market
import Schema
import Support

/// The routes for adding and listing assets and symbols.
struct MarketHandlers: AdminHandlers {
  let context: AdminContext

  // MARK: Writes

  /// Adds the asset `{name, scale?}`. Succeeds if it already exists with the same scale.
  func addAsset() throws(AdminRequestError) -> Action {
    let asset = try context.readBody { fields throws(AdminFailure) in
      try SymbolDefinition.asset(&fields)
    }
    return context.write(.addAsset(asset)) { _, w in
      w.field("name", asset.name)
      w.field("scale", asset.scale)
      w.field("capacity", decimal: Amounts.amountMax, scale: Int(asset.scale))
    }
  }

  /// Adds a symbol with filters, fees, `halted?` and `auction?`. Returns its definition, including defaults.
  func addSymbol() throws(AdminRequestError) -> Action {
    let (base, quote) = try symbolAssets()
    let assets = (try context.asset(base), try context.asset(quote))
    let symbol = try context.readBody { fields throws(AdminFailure) in
      var symbol = try SymbolDefinition.symbol(&fields) {
        context.catalog.unit(of: $0 == base ? assets.0 : assets.1)
      }
      symbol.isHalted = try fields.optionalFlag("halted") ?? false
      if let value = fields.value("auction") {
        guard !symbol.isHalted else {
          throw fields.invalid("auction", "and halted cannot be used together")
        }
        var inner = try AdminFields(value, prefix: "auction.")
        symbol.auction = try inner.callPeriod(now: context.time)
        try inner.finish()
      }
      return symbol
    }
    return context.submit(.addSymbol(symbol)) { reply, _ in
      guard case .symbol(let id) = reply else { return .respond(AdminResponse.unreadable) }
      return Self.show(id)
    }
  }

  /// Sets a symbol's `{status}` to TRADING, HALT, BREAK, CANCEL_ONLY or END_OF_DAY. Returns
  /// `{name, status}`.
  func setSymbolStatus(_ name: String) throws(AdminRequestError) -> Action {
    let status = try context.readBody { fields throws(AdminFailure) in
      let text = try fields.text("status")
      guard let status = SymbolStatus(text: text) else {
        let names = SymbolStatus.allPublished.map(\.text).joined(separator: ", ")
        throw fields.invalid("status", "must be one of \(names)")
      }
      return status
    }
    let symbol = try context.symbol(name)
    return context.write(.setSymbolStatus(SetSymbolStatus(symbol: symbol.id, status: status))) {
      _, w in
      w.field("name", symbol.name)
      w.field("status", status.text)
    }
  }

  /// Reads the asset names first, because parsing the amounts requires their scales.
  private func symbolAssets() throws(AdminRequestError) -> (base: String, quote: String) {
    do throws(AdminFailure) {
      var fields = try AdminFields(parsing: context.request.body)
      return (try fields.text("base"), try fields.text("quote"))
    } catch {
      throw .failure(error)
    }
  }

  // MARK: Reads

  /// Lists the assets in id order, as `{"assets": [...]}`. Accepts `?offset=N&limit=N`.
  func listAssets() throws(AdminRequestError) -> Action {
    let page = try context.optionalPage()
    return .read(linearizable: true) { model in
      AdminResponse.list("assets", model.catalog.assets, page: page, at: model.appliedIndex) {
        asset, w in
        w.field("assetId", asset.id.value)
        w.field("name", asset.name)
        w.field("scale", asset.scale)
        w.field("orderMax", decimal: asset.orderMax, scale: Int(asset.scale))
        w.field("capacity", decimal: Amounts.amountMax, scale: Int(asset.scale))
      }
    }
  }

  /// Lists the symbols in id order, as `{"symbols": [...]}`. `commission` holds the rates of accounts
  /// that have none of their own. Accepts `?q=PART&sort=status&offset=N&limit=N`; `sort` puts halted
  /// symbols first and delisted ones last.
  func listSymbols() throws(AdminRequestError) -> Action {
    let page = try context.optionalPage()
    let part = PastedText.name(context.queryText("q") ?? "")
    let isByStatus = try context.queryChoice("sort", of: ["id", "status"]) == "status"
    return .read(linearizable: true) { model in
      let catalog = model.catalog
      var found = catalog.symbols.filter { part.isEmpty || $0.name.contains(part) }
      if isByStatus {
        func rank(_ symbol: SymbolInfo) -> Int {
          symbol.status == .break ? 2 : symbol.status == .trading ? 1 : 0
        }
        found.sort { (rank($0), $0.id.value) < (rank($1), $1.id.value) }
      }
      let symbols = found.compactMap { symbol in
        catalog.asset(symbol.base).flatMap { base in
          catalog.asset(symbol.quote).map { (symbol, base, $0) }
        }
      }
      return AdminResponse.list("symbols", symbols, page: page, at: model.appliedIndex) {
        known, w in
        Self.write(known.0, base: known.1, quote: known.2, model, to: &w)
        w.key("commission")
        w.object { SymbolHandlers.write(nil, catalog.commission(.operator, known.0), to: &$0) }
      }
    }
  }

  // MARK: Rendering

  /// Responds with the whole symbol after a change.
  static func show(_ id: SymbolID) -> Action {
    ScheduleHandlers.show(id) { symbol, model, w in
      guard let base = model.catalog.asset(symbol.base),
        let quote = model.catalog.asset(symbol.quote)
      else { return }
      write(symbol, base: base, quote: quote, model, to: &w)
    }
  }

  /// Writes `name`, `status`, `auction` and `delistsAt`.
  static func write(scheduleOf symbol: SymbolInfo, _ model: ReadModel, to w: inout JSONWriter) {
    w.field("name", symbol.name)
    w.field("status", symbol.status.text)
    writeTimes(symbol, model, to: &w)
  }

  /// Writes `auction` and `delistsAt`. With a model, a running call includes its indicative result.
  private static func writeTimes(_ symbol: SymbolInfo, _ model: ReadModel?, to w: inout JSONWriter)
  {
    w.key("auction")
    if let call = symbol.schedule.auction {
      w.object { w in
        AuctionJSON.write(call, of: symbol, .microsecond, to: &w)
        guard let model, let indication = try? model.indication(symbol) else { return }
        let scales = (model.catalog.baseScale(symbol), model.catalog.quoteScale(symbol))
        AuctionJSON.write(indication, of: call, scales: scales, .microsecond, to: &w)
      }
    } else {
      w.null()
    }
    w.field("delistsAt", optional: symbol.schedule.delistsAt == 0 ? nil : symbol.schedule.delistsAt)
  }

  /// Writes a symbol for a response or a `symbolChanged` event.
  static func write(
    _ symbol: SymbolInfo, base: AssetInfo, quote: AssetInfo, _ model: ReadModel? = nil,
    to w: inout JSONWriter
  ) {
    let filters = symbol.filters
    let (baseScale, quoteScale) = (Int(base.scale), Int(quote.scale))
    w.field("symbolId", symbol.id.value)
    w.field("name", symbol.name)
    w.field("base", base.name)
    w.field("quote", quote.name)
    w.field("status", symbol.status.text)
    w.field("minPrice", decimal: filters.minPrice, scale: quoteScale)
    w.field("maxPrice", decimal: filters.maxPrice, scale: quoteScale)
    w.field("tickSize", decimal: filters.tickSize, scale: quoteScale)
    w.field("minQuantity", decimal: filters.minQuantity, scale: baseScale)
    w.field("maxQuantity", decimal: filters.maxQuantity, scale: baseScale)
    w.field("stepSize", decimal: filters.stepSize, scale: baseScale)
    w.field("marketMinQuantity", decimal: filters.marketMinQuantity, scale: baseScale)
    w.field("marketMaxQuantity", decimal: filters.marketMaxQuantity, scale: baseScale)
    w.field("marketStepSize", decimal: filters.marketStepSize, scale: baseScale)
    w.field("minNotional", decimal: filters.minNotional, scale: quoteScale)
    w.field("applyMinToMarket", filters.applyMinToMarket)
    w.field("maxNotional", decimal: filters.maxNotional, scale: quoteScale)
    w.field("applyMaxToMarket", filters.applyMaxToMarket)
    w.field("averagePriceMinutes", filters.averagePriceMinutes)
    w.field("maxOpenOrders", filters.maxOpenOrders)
    w.field("makerFee", decimal: symbol.makerRate, scale: 8)
    w.field("takerFee", decimal: symbol.takerRate, scale: 8)
    SymbolDefinition.write(filters.rules, baseScale: baseScale, to: &w)
    w.key("selfTrade")
    w.object { SymbolHandlers.write(symbol.selfTrade, to: &$0) }
    w.field("offersDiscount", symbol.offersDiscount)
    writeTimes(symbol, model, to: &w)
  }
}
