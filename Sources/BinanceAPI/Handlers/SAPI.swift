// SAPI: the account endpoints under /sapi that ccxt, freqtrade and python-binance call.
//
// As at Binance, times are in milliseconds regardless of X-MBX-TIME-UNIT.
// Not here: coins and networks (Coins), funds movements (Capital, FundsHistory), interest (none is
// charged).

import Gateway
import Market
import Schema

/// Handlers for the account endpoints under `/sapi/v1`.
enum SAPI {
  /// Returns total commission rates for the more expensive side, without discount. The format has
  /// no layers or sides, and clients must not underestimate fees.
  static func tradeFees(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let wanted = try parameters.symbolIfSent(catalog)
    let (account, now) = (caller.account.id, parameters.now)
    return .read(linearizable: true) { model in
      let standing = try model.feeStanding(account, at: now)
      let symbols = wanted.map { [$0] } ?? model.catalog.symbols
      return .json(capacity: 16 + 96 * symbols.count) {
        $0.array {
          for symbol in symbols {
            let terms = standing.commission(symbol, model.catalog)
            let buy = terms.rates(.buy)
            let sell = terms.rates(.sell)
            $0.object {
              $0.field("symbol", symbol.name)
              $0.field("makerCommission", decimal: max(buy.maker, sell.maker), scale: 8)
              $0.field("takerCommission", decimal: max(buy.taker, sell.taker), scale: 8)
            }
          }
        }
      }
    }
  }

  static func restrictions(_: Parameters, _: Catalog, _ caller: Caller) -> HandlerResult {
    let key = caller.key
    return .respond(
      .json {
        $0.object {
          $0.field("ipRestrict", !key.terms.addresses.isEmpty)
          $0.field("createTime", key.createdAt / 1000)
          $0.field("enableReading", true)
          $0.field("enableSpotAndMarginTrading", key.permissions.contains(.trade))
          $0.field(
            "enableWithdrawals",
            key.permissions.contains(.withdraw) && !key.terms.addresses.isEmpty
              && caller.account.parent == .operator)
          $0.field("enableInternalTransfer", key.permissions.contains(.transfer))
          $0.field("enableMargin", false)
          $0.field("enableFutures", false)
          $0.field("permitsUniversalTransfer", key.permissions.contains(.transfer))
          $0.field("enableVanillaOptions", false)
          $0.field("enablePortfolioMarginTrading", false)
          $0.field(
            "enableFixApiTrade", key.terms.kind == .ed25519 && key.permissions.contains(.trade))
          $0.field("enableFixReadOnly", key.terms.kind == .ed25519)
          if key.terms.end > 0, key.permissions.contains(.trade) {
            $0.field("tradingAuthorityExpirationTime", key.terms.end / 1000)
          }
        }
      })
  }

  // MARK: Discount asset

  /// Returns whether the account pays commission in the discount asset when possible.
  static func discount(_: Parameters, _: Catalog, _ caller: Caller) -> HandlerResult {
    let account = caller.account
    return .read(linearizable: true) { model in
      switches(model.catalog.directory.account(account.id)?.usesDiscount ?? account.usesDiscount)
    }
  }

  /// Sets Binance's "BNB burn" flag. Castle charges no interest, so `interestBNBBurn` must be
  /// false.
  static func setDiscount(_ parameters: Parameters, _ catalog: Catalog, _ caller: Caller)
    throws(APIError) -> HandlerResult
  {
    let isUsed = try parameters.flag("spotBNBBurn")
    let interest = try parameters.flag("interestBNBBurn")
    if interest == true { throw .notSupported }
    guard let isUsed else {
      guard interest != nil else { throw .missing("spotBNBBurn", or: "interestBNBBurn") }
      return discount(parameters, catalog, caller)
    }
    let command = SetAccountDiscount(account: caller.account.id, isUsed: isUsed)
    return .write(.setAccountDiscount(command), kind: .setting) { reply in
      guard case .done = reply else { return nil }
      return switches(isUsed)
    }
  }

  private static func switches(_ isUsed: Bool) -> Response {
    .json {
      $0.object {
        $0.field("spotBNBBurn", isUsed)
        $0.field("interestBNBBurn", false)
      }
    }
  }

  static func accountStatus(_: Parameters, _ catalog: Catalog, _ caller: Caller) -> HandlerResult {
    catalog.directory.isLocked(caller.account.id)
      ? .constant("{\"data\":\"Locked\"}") : .constant("{\"data\":\"Normal\"}")
  }

  static func tradingStatus(_ parameters: Parameters, _ catalog: Catalog, _ caller: Caller)
    -> HandlerResult
  {
    .respond(
      .json {
        $0.object {
          $0.key("data")
          $0.object {
            $0.field("isLocked", catalog.directory.isLocked(caller.account.id))
            $0.field("plannedRecoverTime", 0)
            $0.key("triggerCondition")
            $0.object { _ in }
            $0.field("updateTime", parameters.now / 1000)
          }
        }
      })
  }

  /// Lists the scheduled delistings, earliest first.
  static func delistSchedule(_: Parameters, _: Catalog, _: GatewaySettings) -> HandlerResult {
    .read(linearizable: false) { model in
      let scheduled = model.catalog.symbols.filter { $0.schedule.delistsAt != 0 }
      let byTime = Dictionary(grouping: scheduled) { $0.schedule.delistsAt / 1000 }
      return .json {
        $0.array { json in
          for (time, symbols) in byTime.sorted(by: { $0.key < $1.key }) {
            json.object {
              $0.field("delistTime", time)
              $0.key("symbols")
              $0.array { for symbol in symbols { $0.string(symbol.name) } }
            }
          }
        }
      }
    }
  }

  /// Serves the lists that are always empty, such as the funding wallet.
  static func emptyList(_: Parameters, _: Catalog, _: Caller) -> HandlerResult { .constant("[]") }
}
