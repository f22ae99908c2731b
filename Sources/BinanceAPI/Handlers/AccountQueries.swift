// AccountQueries: balances, commissions and order counts of the caller's account.
// Not here: orders and trades (OrderQueries), the wallet endpoints (SAPI).

import Gateway
import Market
import Schema
import Support

/// Handlers for account queries.
enum AccountQueries {
  static func account(_ parameters: Parameters, _: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    let omitZero = try parameters.flag("omitZeroBalances") ?? false
    let account = caller.account
    let (unit, now) = (parameters.timeUnit, parameters.now)
    return .read(linearizable: true) { model in
      let balances = try model.balances(account.id)
      let rates = highestRates(try model.feeStanding(account.id, at: now), model.catalog)
      let directory = model.catalog.directory
      let isLocked = directory.isLocked(account.id) || !model.debts(of: account.id).isEmpty
      let mayTrade = !isLocked && !directory.lacksTradeLevel(account.id, at: now)
      let changed = try model.lastChange(account.id) ?? account.createdAt
      return .json(capacity: 640 + 96 * model.catalog.assets.count) {
        $0.object {
          writeRates(rates, into: &$0)
          $0.field("canTrade", account.permissions.contains(.trade) && mayTrade)
          $0.field(
            "canWithdraw",
            account.permissions.contains(.withdraw) && account.parent == .operator && !isLocked)
          $0.field("canDeposit", directory.missingDepositLevel(account.id, at: now) == nil)
          $0.field("brokered", false)
          $0.field("requireSelfTradePrevention", false)
          $0.field("preventSor", false)
          $0.time("updateTime", changed, unit)
          $0.field("accountType", "SPOT")
          $0.key("balances")
          $0.array { write(balances, model.catalog, omitZero: omitZero, into: &$0) }
          $0.key("permissions")
          $0.array { $0.string("SPOT") }
          $0.field("uid", account.id.value)
          if account.tradeGroup != .none { $0.field("tradeGroupId", account.tradeGroup.value) }
        }
      }
    }
  }

  static func commission(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let known = try parameters.symbol(catalog)
    let (account, now) = (caller.account, parameters.now)
    return .read(linearizable: true) { model in
      let symbol = model.catalog.symbol(known.id) ?? known
      let terms = try model.feeStanding(account.id, at: now).commission(symbol, model.catalog)
      let discount = DiscountJSON(
        model.catalog.directory.account(account.id) ?? account, symbol, model.catalog)
      return .json {
        $0.object {
          $0.field("symbol", symbol.name)
          Rates(terms.standard).write("standardCommission", sides: true, into: &$0)
          Rates(terms.special).write("specialCommission", sides: true, into: &$0)
          Rates(terms.tax).write("taxCommission", sides: true, into: &$0)
          discount.write(into: &$0)
        }
      }
    }
  }

  static func orderCounts(_ parameters: Parameters, _: Catalog, _ caller: Caller) -> HandlerResult {
    let account = caller.account
    let now = parameters.now
    return .read(linearizable: true) { model in
      let counts = try model.orderCounts(account.id, at: now)
      let limits = model.catalog.directory.account(account.id)?.limits ?? account.limits
      return .json {
        $0.array {
          count("SECOND", 10, limits.per10Seconds, counts.in10Seconds, into: &$0)
          count("DAY", 1, limits.perDay, counts.inDay, into: &$0)
        }
      }
    }
  }

  /// Returns all filters that apply to a symbol's orders, including those of its assets.
  static func filters(_ parameters: Parameters, _ catalog: Catalog, _: Caller) throws(APIError)
    -> HandlerResult
  {
    let known = try parameters.symbol(catalog)
    return .read(linearizable: false) { model in
      let symbol = model.catalog.symbol(known.id) ?? known
      let settings = try model.settings()
      return .json(capacity: 1536) {
        $0.object {
          $0.key("exchangeFilters")
          $0.array { SymbolFiltersJSON.write(settings.limits, into: &$0) }
          $0.key("symbolFilters")
          SymbolJSON(symbol, model.catalog, disabled: settings.disabledFeatures).filters(into: &$0)
          $0.key("assetFilters")
          $0.array {
            for asset in [symbol.base, symbol.quote].compactMap(model.catalog.asset)
            where asset.orderMax != 0 {
              $0.object {
                $0.field("filterType", "MAX_ASSET")
                $0.field("asset", asset.name)
                $0.field("limit", decimal: asset.orderMax, scale: Int(asset.scale))
              }
            }
          }
        }
      }
    }
  }

  private static func count(
    _ interval: String, _ number: Int, _ limit: UInt32, _ count: UInt32,
    into json: inout JSONWriter
  ) {
    json.object {
      $0.field("rateLimitType", "ORDERS")
      $0.field("interval", interval)
      $0.field("intervalNum", number)
      $0.field("limit", limit)
      $0.field("count", count)
    }
  }

  /// Returns the account's highest standard rates across all symbols. Rates are set per symbol, and
  /// reporting the maximum keeps clients from underestimating fees.
  private static func highestRates(_ standing: FeeStanding, _ catalog: Catalog) -> Rates {
    var highest = Rates(.none)
    // The maker rate is negative if the account has a rebate on every symbol.
    if !catalog.symbols.isEmpty { highest.maker = .min }
    for symbol in catalog.symbols {
      let own = standing.commission(symbol, catalog).standard
      highest.maker = max(highest.maker, own.maker)
      highest.taker = max(highest.taker, own.taker)
      highest.buyer = max(highest.buyer, own.buyer)
      highest.seller = max(highest.seller, own.seller)
    }
    return highest
  }

  /// Writes the legacy integer fields (10 is 0.10 %) and the decimal rates.
  private static func writeRates(_ rates: Rates, into json: inout JSONWriter) {
    json.field("makerCommission", rates.maker / 10_000)
    json.field("takerCommission", rates.taker / 10_000)
    json.field("buyerCommission", rates.buyer / 10_000)
    json.field("sellerCommission", rates.seller / 10_000)
    rates.write("commissionRates", sides: true, into: &json)
  }

  /// Writes a balance for every asset, using zero if there is no row.
  private static func write(
    _ balances: [BalanceChange], _ catalog: Catalog, omitZero: Bool, into json: inout JSONWriter
  ) {
    let held = Dictionary(balances.map { ($0.asset, $0) }, uniquingKeysWith: { $1 })
    for asset in catalog.assets {
      let balance = held[asset.id]
      let free = balance?.free ?? 0
      let locked = balance?.locked ?? 0
      if omitZero, free == 0, locked == 0 { continue }
      json.object {
        $0.field("asset", asset.name)
        $0.field("free", decimal: free, scale: Int(asset.scale))
        $0.field("locked", decimal: locked, scale: Int(asset.scale))
      }
    }
  }
}
