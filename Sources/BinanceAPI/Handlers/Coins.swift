// Coins: lists each asset with the caller's balance and its deposit and withdrawal networks.
//
// Only accounts owned by a user see networks; operators move funds for other accounts.
// Not here: withdrawals (Capital), order filters (GeneralEndpoints).

import Gateway
import Market
import Schema
import Support

/// The handler for `GET /sapi/v1/capital/config/getall`.
enum Coins {
  static func all(_: Parameters, _: Catalog, _ caller: Caller) -> HandlerResult {
    let account = caller.account.id
    return .read(linearizable: true) { model in
      let holdings = try Holdings(of: account, model)
      let networks = holdings.isCustomer ? model.catalog.networks : []
      let fiat = Set(model.catalog.networks.filter(\.isBank).map(\.asset))
      let traded = Set(
        model.catalog.listedSymbols.flatMap { [$0.base, $0.quote] })
      return .json(capacity: 16 + 320 * model.catalog.assets.count + 640 * networks.count) {
        $0.array { json in
          for asset in model.catalog.assets {
            let own = networks.filter { $0.asset == asset.id }
            write(
              asset, holdings[asset.id], own, caller.networkNames, isFiat: fiat.contains(asset.id),
              isTraded: traded.contains(asset.id), into: &json)
          }
        }
      }
    }
  }

  private static func write(
    _ asset: AssetInfo, _ held: Holdings.Amounts, _ networks: [Network], _ names: NetworkNames,
    isFiat: Bool, isTraded: Bool, into json: inout JSONWriter
  ) {
    let scale = Int(asset.scale)
    json.object {
      $0.field("coin", asset.name)
      $0.field("name", asset.name)
      $0.field("depositAllEnable", networks.contains { $0.takesDeposits })
      $0.field("withdrawAllEnable", networks.contains { $0.takesWithdrawals })
      $0.field("free", decimal: held.free, scale: scale)
      $0.field("locked", decimal: held.locked, scale: scale)
      $0.field("freeze", decimal: 0, scale: scale)
      $0.field("withdrawing", decimal: held.withdrawing, scale: scale)
      for name: StaticString in ["ipoing", "ipoable", "storage"] {
        $0.field(name, decimal: 0, scale: scale)
      }
      $0.field("isLegalMoney", isFiat)
      $0.field("trading", isTraded)
      $0.key("networkList")
      $0.array { json in for network in networks { write(network, asset, names, into: &json) } }
    }
  }

  private static func write(
    _ network: Network, _ asset: AssetInfo, _ names: NetworkNames, into json: inout JSONWriter
  ) {
    let scale = Int(asset.scale)
    var most = network.withdrawalMax
    if most == Amounts.amountMax { most = DisabledLimit.shown(most, scale: scale) }
    json.object {
      $0.field("network", network.name)
      $0.field("coin", asset.name)
      $0.field("name", names[network.name])
      $0.field("isDefault", network.isDefault)
      $0.field("depositEnable", network.takesDeposits)
      $0.field("withdrawEnable", network.takesWithdrawals)
      $0.field("withdrawFee", decimal: network.fee, scale: scale)
      $0.field("withdrawMin", decimal: network.withdrawalMin, scale: scale)
      $0.field("withdrawMax", decimal: most, scale: scale)
      $0.field("withdrawIntegerMultiple", decimal: network.step, scale: scale)
      $0.field("withdrawInternalMin", decimal: network.withdrawalMin, scale: scale)
      $0.field("depositDust", decimal: network.depositMin, scale: scale)
      $0.field("minConfirm", network.confirmations)
      $0.field("unLockConfirm", network.confirmations)
      $0.field("addressRegex", network.addressPattern)
      $0.field("memoRegex", network.tagPattern)
      $0.field("withdrawTag", network.needsTag)
      $0.field("sameAddress", !network.sharedAddress.isEmpty)
      $0.field("resetAddressStatus", false)
      $0.field("busy", false)
    }
  }
}
