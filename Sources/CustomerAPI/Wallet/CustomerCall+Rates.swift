// CustomerCall+Rates: the fees that a visitor can read before logging in.
//
// Not here: an account's own rates (`asset/tradeFee` in BinanceAPI).

import Gateway
import Market
import Schema
import Support

extension CustomerCall {
  /// An id that no account has, so it has no volume and no rates of its own.
  private static let newcomer = AccountID(.max)

  /// Returns `{markets: [{symbol, makerCommission, takerCommission}], withdrawals: [{asset, network,
  /// fee, min}]}`. A commission is that of a new account, on the more expensive side. Delisted
  /// markets and networks that are closed for withdrawals are omitted.
  func showRates() -> Action {
    .read(linearizable: false) { [self] model in
      guard let standing = try? model.feeStanding(Self.newcomer, at: time) else {
        return UserError.busy.response
      }
      let catalog = model.catalog
      let networks = catalog.networks.filter(\.takesWithdrawals)
      return .json(capacity: 64 + 96 * (catalog.symbols.count + networks.count)) {
        $0.object {
          $0.key("markets")
          $0.array {
            for symbol in catalog.symbols where symbol.status != .break {
              writeRates(symbol, standing, catalog, to: &$0)
            }
          }
          $0.key("withdrawals")
          $0.array { json in for network in networks { writeFee(network, catalog, to: &json) } }
        }
      }
    }
  }

  private func writeRates(
    _ symbol: SymbolInfo, _ standing: FeeStanding, _ catalog: Catalog, to json: inout JSONWriter
  ) {
    let commission = standing.commission(symbol, catalog)
    let (buy, sell) = (commission.rates(.buy), commission.rates(.sell))
    json.object {
      $0.field("symbol", symbol.name)
      $0.field("makerCommission", decimal: max(buy.maker, sell.maker), scale: 8)
      $0.field("takerCommission", decimal: max(buy.taker, sell.taker), scale: 8)
    }
  }

  private func writeFee(_ network: Network, _ catalog: Catalog, to json: inout JSONWriter) {
    guard let asset = catalog.asset(network.asset) else { return }
    json.object {
      $0.field("asset", asset.name)
      $0.field("network", network.name)
      $0.field("fee", decimal: network.fee, scale: Int(asset.scale))
      $0.field("min", decimal: network.withdrawalMin, scale: Int(asset.scale))
    }
  }
}
