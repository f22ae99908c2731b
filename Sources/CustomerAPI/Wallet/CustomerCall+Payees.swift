// CustomerCall+Payees: a customer's available networks and address book. The address book is a
// withdrawal whitelist (allowlist): customers can withdraw only to its saved addresses, called
// payees.
//
// Invariant: payees can be added only here, with a fresh code, so a stolen API key cannot add one.
// Not here: deposits and withdrawals (CustomerCall+Funds).

import Gateway
import Market
import Schema
import Support

extension CustomerCall {
  private static let labelMax = 60
  /// A SEPA transfer has room for 70 characters, which may take two bytes each.
  private static let holderMax = 140

  /// Returns `{networks: [{asset, network, default, deposits, withdrawals, fee, min, max, step,
  /// confirmations, depositMin, addressFormat, addressPattern, tagPattern, needsTag, allowance, left}]}`. A `max`
  /// of 0 is unlimited. `allowance` and `left` apply per asset over 24 hours, across all networks.
  func listNetworks(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [time] model, user in
      let allowances = WithdrawalLimits(of: user.account, model, at: time)
      let networks = try model.catalog.networks.compactMap { network in
        try model.catalog.asset(network.asset).map {
          (network, $0, whole: try allowances.whole($0.id), left: try allowances.left($0.id))
        }
      }
      return .json(capacity: 32 + 512 * networks.count) {
        $0.object {
          $0.key("networks")
          $0.array { json in
            for (network, asset, whole, left) in networks {
              json.object {
                Self.write(network, asset, to: &$0)
                $0.field("allowance", decimal: whole, scale: Int(asset.scale))
                $0.field("left", decimal: left, scale: Int(asset.scale))
              }
            }
          }
        }
      }
    }
  }

  private static func write(_ network: Network, _ asset: AssetInfo, to w: inout JSONWriter) {
    let scale = Int(asset.scale)
    w.field("asset", asset.name)
    w.field("network", network.name)
    w.field("default", network.isDefault)
    w.field("deposits", network.takesDeposits)
    w.field("withdrawals", network.takesWithdrawals)
    w.field("fee", decimal: network.fee, scale: scale)
    w.field("min", decimal: network.withdrawalMin, scale: scale)
    let most = network.withdrawalMax >= Amounts.amountMax ? 0 : network.withdrawalMax
    w.field("max", decimal: most, scale: scale)
    w.field("step", decimal: network.step, scale: scale)
    w.field("confirmations", network.confirmations)
    w.field("depositMin", decimal: network.depositMin, scale: scale)
    w.field("addressFormat", network.addressFormat)
    w.field("addressPattern", network.addressPattern)
    w.field("tagPattern", network.tagPattern)
    w.field("needsTag", network.needsTag)
  }

  /// Lists the address book as
  /// `{payees: [{number, asset, network, address, tag, label, holder, added, usableFrom}]}`, the oldest
  /// first.
  func listPayees(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [self] model, user in
      let seal = PersonalDataCipher(try model.secrets(of: user.id), vault)
      let payees = try model.payees(user.account)
      return .json(capacity: 32 + 256 * payees.count) {
        $0.object {
          $0.key("payees")
          $0.array { json in
            for payee in payees {
              json.object {
                $0.field("number", payee.number)
                $0.field("asset", model.catalog.asset(payee.asset)?.name ?? "")
                $0.field("network", payee.network)
                $0.field("address", payee.address)
                $0.field("tag", payee.tag)
                $0.field("label", seal?.text(payee.label) ?? "")
                $0.field("holder", seal?.text(payee.holder) ?? "")
                $0.field("added", payee.addedAt)
                $0.field("usableFrom", payee.usableFrom)
              }
            }
          }
        }
      }
    }
  }

  /// Adds a withdrawal address to the address book:
  /// `{asset, network?, address, tag?, label?, holder?, code}` -> `{number, usableFrom}`. Only an IBAN has a `holder`.
  func addPayee(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (network, address, tag, label, holder, sent) = try CustomerFields.read(request.body) {
      fields throws(UserError) in
      let (_, network) = try initialCatalog.terms(
        of: try fields.text("asset"), over: try fields.optionalText("network"))
      return (
        network, network.normalised(address: PastedText.word(try fields.text("address"))),
        PastedText.word(try fields.optionalText("tag") ?? ""),
        try Self.line("label", Self.labelMax, &fields) ?? "",
        network.isBank ? try Self.line("holder", Self.holderMax, &fields) ?? "" : nil,
        try ProofFields(&fields)
      )
    }
    // The check uses the name only in its messages.
    var shown = network
    shown.name = api.networkNames[network.name]
    do throws(FundsRejection) {
      try shown.check(address: address, tag: tag)
      guard holder?.contains(where: \.isLetter) != false else { throw .holderMissing }
    } catch {
      throw .funds(error)
    }
    return try prove(sent, caller) { [self] proof, user, secrets throws(UserError) in
      guard let seal = PersonalDataCipher(secrets, vault) else { throw .outdated }
      var add = AddPayee(
        account: user.account, asset: network.asset, network: network.name, address: address,
        tag: tag, label: seal.seal(text: label))
      add.holder = holder.map(seal.seal(text:)) ?? []
      return write(proven(.funds(.addPayee(add)), proof, secrets), caller, Self.addedPayee)
    }
  }

  static func addedPayee(_ reply: Reply) -> Response {
    guard case .payee(let number, let usableFrom) = reply else { return UserError.unclear.response }
    return .json {
      $0.object {
        $0.field("number", number)
        $0.field("usableFrom", usableFrom)
      }
    }
  }

  func removePayee(_ number: String, _ caller: AuthenticatedUser) throws(UserError) -> Action {
    guard let number = UInt64(number) else { throw .unknown(.address) }
    return write(.funds(.removePayee(caller.user.account, number: number)), caller) { _ in
      Self.done
    }
  }
}

extension Catalog {
  /// Looks up an asset and network from user input, defaulting to the asset's default network.
  func terms(
    of asset: String, over network: String?
  ) throws(UserError) -> (AssetInfo, Network) {
    guard let asset = self.asset(named: PastedText.word(asset).uppercased()) else {
      throw .unknown(.asset)
    }
    let name = network.map { PastedText.word($0).uppercased() }
    guard let network = self.network(asset.id, name?.isEmpty == true ? nil : name) else {
      throw .unknown(.network)
    }
    return (asset, network)
  }
}
