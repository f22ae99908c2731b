// CustomerCall+Close: closes a customer's account, and lists the balances that stand in the way.
//
// Invariant: a customer can give up only dust, which is a balance that can be neither sold nor withdrawn. A halted
// market or a closed network does not make a balance dust, because it can reopen.
// Not here: booking the dust (Engine's Exchange+Forfeit).

import Gateway
import Market
import Schema
import Support

extension CustomerCall {
  /// Returns `{balances: [{asset, amount, dust}], forfeit}`, summed over the account and its sub-accounts.
  func listRemainders(_ caller: AuthenticatedUser) -> Action {
    read(caller) { model, user in
      let balances = try ClosingBalances(of: user.account, model)
      return .json {
        $0.object {
          $0.field("forfeit", optional: balances.forfeit.map(Self.text))
          $0.key("balances")
          $0.array { json in
            for total in balances.totals {
              json.object {
                $0.field("asset", total.asset.name)
                $0.field("amount", decimal: total.amount, scale: Int(total.asset.scale))
                $0.field("dust", total.isDust)
              }
            }
          }
        }
      }
    }
  }

  private static func text(_ hash: ShortHash) -> String { String(hash.bits, radix: 16) }

  /// Closes the account, which must be empty. With the list's `forfeit`, it may hold exactly the listed dust, which
  /// goes to the fee account.
  func close(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (sent, forfeit) = try CustomerFields.read(request.body) { fields throws(UserError) in
      (try ProofFields(&fields), try fields.optionalText("forfeit"))
    }
    return try prove(sent, caller, needsPassword: true) {
      [self] proof, user, secrets throws(UserError) in
      readState(caller) { model, _ in
        let balances = try ClosingBalances(of: user.account, model)
        var close = SetUser(user: user.id, change: .state(.closed))
        // Without the hash, the engine rejects the command, and does not count the correct password as a failure.
        var refusal = UserError.state(.closeBalance)
        if let hash = balances.forfeit {
          if forfeit == Self.text(hash) {
            close.forfeited = hash
          } else {
            refusal = .state(forfeit == nil ? .closeDust : .closeChanged)
          }
        }
        let command = proven(.users(.setUser(close)), proof, secrets)
        return write(command, caller, errors: [.userStateRefused: refusal]) {
          [cookies = api.cookies] _ in
          var response = Self.done
          response.headers = cookies.logoutHeaders
          return response
        }
      }
    }
  }
}

/// The balances of a main account and its sub-accounts.
private struct ClosingBalances {
  private var parts: [Remainder] = []
  private(set) var totals: [(asset: AssetInfo, amount: Int64, isDust: Bool)] = []

  /// The hash of the balances, if there are any and all are dust.
  var forfeit: ShortHash? {
    !totals.isEmpty && totals.allSatisfy(\.isDust) ? Remainder.hash(of: parts) : nil
  }

  init(of main: AccountID, _ model: ReadModel) throws {
    var (sums, locked): ([AssetID: Int64], Set<AssetID>) = ([:], [])
    for account in [main] + model.catalog.directory.subAccounts(of: main) {
      for balance in try model.balances(account) {
        parts.append(Remainder(account: account, asset: balance.asset, amount: balance.free))
        sums[balance.asset, default: 0] += balance.free + balance.locked
        if balance.locked > 0 { locked.insert(balance.asset) }
      }
    }
    for asset in model.catalog.assets {
      guard let amount = sums[asset.id] else { continue }
      let networks = model.catalog.networks.filter { $0.asset == asset.id }
      // Spending an amount that is too small to withdraw would only give another such amount.
      let markets = model.catalog.symbols.filter {
        $0.base == asset.id || $0.quote == asset.id && networks.isEmpty
      }
      let isDust =
        !locked.contains(asset.id)
        && !networks.contains { Self.canWithdraw(amount, on: $0) }
        && !markets.contains { Self.canSell(amount, of: asset.id, on: $0, model) }
      totals.append((asset, amount, isDust))
    }
  }

  private static func canWithdraw(_ amount: Int64, on network: Network) -> Bool {
    let whole = amount - amount % max(1, network.step)
    return whole >= network.withdrawalMin && whole > network.fee
  }

  /// Returns whether the amount is enough for an order at the last price.
  private static func canSell(
    _ amount: Int64, of asset: AssetID, on symbol: SymbolInfo, _ model: ReadModel
  ) -> Bool {
    guard symbol.status != .break || symbol.schedule.auction != nil else { return false }
    let (filters, unit) = (
      symbol.filters, Amounts.unit(scale: UInt8(model.catalog.baseScale(symbol)))
    )
    guard let price = model.lastPrice(symbol.id) else {
      return asset == symbol.base && amount >= max(filters.stepSize, filters.minQuantity)
    }
    let most =
      asset == symbol.base ? amount : Amounts.scaled(amount, times: unit, over: price) ?? .max
    let quantity = most - most % filters.stepSize
    let value = Amounts.scaled(price, times: quantity, over: unit) ?? .max
    return quantity >= filters.minQuantity && value >= max(1, filters.minNotional)
  }
}
