// Wallet: Binance's wallet balance endpoints.
//
// There is one wallet, "Spot". The funding wallet is always empty.
// Not here: coins and networks (Coins), deposits and withdrawals (FundsHistory).

import Gateway
import Market
import Schema

/// Handlers for `asset/getUserAsset`, `asset/wallet/balance` and `asset/assetDetail`.
enum Wallet {
  /// Returns the account's non-zero balances, optionally for one asset.
  static func assets(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let wanted = try asset("asset", parameters, catalog)
    let isValued = try parameters.flag("needBtcValuation") ?? false
    let account = caller.account.id
    return .read(linearizable: true) { model in
      let bitcoin = isValued ? model.catalog.asset(named: "BTC") : nil
      let valuation = bitcoin.map { Valuation(model, in: $0.id) }
      let holdings = try Holdings(of: account, model)
      return .json(capacity: 16 + 192 * holdings.all.count) {
        $0.array { json in
          for (id, held) in holdings.all where wanted.map({ $0.id == id }) ?? true {
            guard let asset = model.catalog.asset(id) else { continue }
            json.object {
              $0.field("asset", asset.name)
              $0.field("free", decimal: held.free, scale: Int(asset.scale))
              $0.field("locked", decimal: held.locked, scale: Int(asset.scale))
              $0.field("freeze", "0")
              if held.withdrawing == 0 {
                $0.field("withdrawing", "0")
              } else {
                $0.field("withdrawing", decimal: held.withdrawing, scale: Int(asset.scale))
              }
              $0.field("ipoable", "0")
              let value = valuation?.value(of: held.total, asset.id) ?? 0
              $0.field("btcValuation", sum: value, scale: Int(bitcoin?.scale ?? 8))
            }
          }
        }
      }
    }
  }

  /// Returns the account's total value at last prices, in `quoteAsset` (default BTC).
  static func balance(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let unit = try asset("quoteAsset", parameters, catalog) ?? catalog.asset(named: "BTC")
    let account = caller.account.id
    return .read(linearizable: true) { model in
      var total: Int128 = 0
      if let unit {
        let valuation = Valuation(model, in: unit.id)
        for balance in try model.balances(account) {
          total += valuation.value(of: balance.free + balance.locked, balance.asset)
        }
      }
      return .json {
        $0.array {
          for (name, value) in [("Spot", total), ("Funding", 0)] {
            $0.object {
              $0.field("activate", true)
              $0.field("balance", sum: value, scale: Int(unit?.scale ?? 8))
              $0.field("walletName", name)
            }
          }
        }
      }
    }
  }

  /// Returns the terms of each asset's default network. Deposits and withdrawals are shown as
  /// disabled if no user owns the account.
  static func details(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let wanted = try asset("asset", parameters, catalog)
    let isCustomer = catalog.directory.owner(of: caller.account.id) != nil
    return .respond(
      .json {
        $0.object {
          for asset in wanted.map({ [$0] }) ?? catalog.assets {
            let network = isCustomer ? catalog.network(asset.id, nil) : nil
            let scale = Int(asset.scale)
            $0.key(dynamic: asset.name)
            $0.object {
              $0.field("minWithdrawAmount", decimal: network?.withdrawalMin ?? 0, scale: scale)
              $0.field("depositStatus", network?.takesDeposits ?? false)
              $0.field("withdrawFee", decimal: network?.fee ?? 0, scale: scale)
              $0.field("withdrawStatus", network?.takesWithdrawals ?? false)
            }
          }
        }
      })
  }

  /// Returns the asset that a parameter names, ignoring case, or `nil` if it is absent or blank. Throws -1130 for an
  /// unknown asset.
  static func asset(
    _ name: ParameterName, _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> AssetInfo? {
    guard let text = parameters.filter(name)?.uppercased() else { return nil }
    guard let asset = catalog.asset(named: text) else { throw .invalid(name) }
    return asset
  }
}
