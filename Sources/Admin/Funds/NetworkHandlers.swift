// NetworkHandlers: admin routes for deposit and withdrawal networks and daily withdrawal limits.
//
// Not here: enforcement (Engine), customers' routes (CustomerAPI, BinanceAPI), wallets (WalletHandlers).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for networks and daily withdrawal limits.
struct NetworkHandlers: AdminHandlers {
  let context: AdminContext

  // MARK: Networks

  /// Lists the networks, ordered by asset. Accepts `?offset=N&limit=N`.
  func listNetworks() throws(AdminRequestError) -> Action {
    let page = try context.optionalPage()
    return .read(linearizable: true) { model in
      AdminResponse.list("networks", model.catalog.networks, page: page, at: model.appliedIndex) {
        Self.write($0, model.catalog, to: &$1)
      }
    }
  }

  /// Creates or updates `{asset, network, ...}` and returns it. Omitted fields keep their values. With
  /// `dryRun`, changes nothing.
  func setNetwork() throws(AdminRequestError) -> Action {
    // Omitted fields must come from current state, and this node may be behind.
    try context.requireFreshCatalog()
    let (network, isDryRun) = try context.readBody { fields throws(AdminFailure) in
      let asset = try context.asset(in: &fields)
      let name = try fields.networkName()
      let old = context.catalog.network(asset.id, name) ?? Network(asset: asset.id, name: name)
      var (network, probe) = (old, fields)
      try Self.setSwitches(&network, &fields)
      try setAddresses(&network, &fields)
      try Self.setAmounts(&network, context.catalog.unit(of: asset), &fields)
      try Self.setHolder(&network, &fields)
      try Self.checkTerms(
        network, was: old, namesConfirmations: probe.value("confirmations") != nil)
      return (network, try fields.optionalFlag("dryRun") ?? false)
    }
    if isDryRun {
      return .respond(.json { w in w.object { Self.write(network, context.catalog, to: &$0) } })
    }
    return context.write(.funds(.setNetwork(network))) { _, w in
      Self.write(network, context.catalog, to: &w)
    }
  }

  /// Rejects a change that opens a network without its terms, or removes one while it is open. A network that an
  /// earlier release has opened without them can still be changed and closed.
  private static func checkTerms(_ new: Network, was old: Network, namesConfirmations: Bool)
    throws(AdminFailure)
  {
    let opens =
      new.takesDeposits && !old.takesDeposits || new.takesWithdrawals && !old.takesWithdrawals
    var missing = new.missingTerms.filter { opens || !old.missingTerms.contains($0) }
    // The stored value does not show whether anyone has chosen 1, so the change that completes the terms must name it.
    let lacksConfirmations =
      !old.isOpen && !old.missingTerms.isEmpty && !new.isBank && new.confirmations == 1
      && !namesConfirmations
    if lacksConfirmations { missing.insert("confirmations", at: 0) }
    guard new.isOpen ? !missing.isEmpty : lacksConfirmations && new.missingTerms.isEmpty else {
      return
    }
    let names = missing.map { $0 == "addressFormat" ? "addressFormat or addressPattern" : $0 }
    throw AdminFailure(
      400,
      "\(new.name) cannot be open without these terms: \(names.joined(separator: ", ")); set them too. A limit of 0 counts as missing",
      code: "terms")
  }

  private static func setSwitches(
    _ network: inout Network, _ fields: inout AdminFields
  ) throws(AdminFailure) {
    if let flag = try fields.optionalFlag("deposits") { network.takesDeposits = flag }
    if let flag = try fields.optionalFlag("withdrawals") { network.takesWithdrawals = flag }
    if let flag = try fields.optionalFlag("default") { network.isDefault = flag }
    if let flag = try fields.optionalFlag("needsTag") { network.needsTag = flag }
    if let flag = try fields.optionalFlag("screening") { network.isScreened = flag }
    if let flag = try fields.optionalFlag("exactStep") { network.hasExactStep = flag }
    if let count = try fields.optionalInteger("confirmations", in: 1...1_000) {
      network.confirmations = UInt16(count)
    }
  }

  private static func setAmounts(
    _ network: inout Network, _ unit: AmountUnit, _ fields: inout AdminFields
  ) throws(AdminFailure) {
    func set(_ name: String, _ path: WritableKeyPath<Network, Int64>) throws(AdminFailure) {
      guard let amount = try fields.optionalAmount(name, in: unit.with(network)) else { return }
      guard (0...Amounts.amountMax).contains(amount) else {
        throw fields.invalid(name, "must be from 0 to 2^61 units")
      }
      network[keyPath: path] = amount
    }
    // The step decides how the other amounts are read.
    try set("step", \.step)
    network.step = max(1, network.step)
    try set("fee", \.fee)
    try set("min", \.withdrawalMin)
    try set("max", \.withdrawalMax)
    try set("aloneMax", \.autoApprovalMax)
    try set("oneMax", \.singleApprovalMax)
    try set("depositMin", \.depositMin)
    try set("creditMax", \.creditMax)
    try set("networkFeeMax", \.networkFeeMax)
    // 0 means no limit.
    if network.withdrawalMax == 0 { network.withdrawalMax = Amounts.amountMax }
    // The amount must exceed the fee.
    network.withdrawalMin = max(network.withdrawalMin, network.fee + 1)
    guard network.withdrawalMin <= network.withdrawalMax else {
      throw fields.invalid("max", "must be at least min and above the fee")
    }
    guard network.fitsStep(network.fee) else {
      throw fields.invalid("fee", "must be a multiple of step while exactStep is on")
    }
  }

  private func setAddresses(
    _ network: inout Network, _ fields: inout AdminFields
  ) throws(AdminFailure) {
    func set(_ name: String, _ path: WritableKeyPath<Network, String>) throws(AdminFailure) {
      guard let text = try fields.optionalText(name) else { return }
      guard isPrintable(text, 0...Network.patternMax) else {
        throw fields.invalid(
          name, "must be up to \(Network.patternMax) printable ASCII characters without spaces")
      }
      guard Network.isPattern(text) else {
        throw fields.invalid(name, "is not a valid regular expression, or is too complex")
      }
      network[keyPath: path] = text
    }
    if let text = try fields.optionalText("addressFormat") {
      let kinds = text.lowercased().split { $0 == "," || $0 == ";" || $0.isWhitespace }
      network.addressFormat = kinds.joined(separator: ",")
      guard isPrintable(network.addressFormat, 0...Network.patternMax),
        AddressFormat.list(network.addressFormat) != nil
      else {
        throw fields.invalid(
          "addressFormat",
          "must be a list of \(AddressFormat.syntax), in up to \(Network.patternMax) characters")
      }
    }
    if let address = try fields.optionalText("sharedAddress").map({
      network.normalised(address: PlainText.trimmed($0))
    }) {
      guard isPrintable(address, 0...CommandCodec.Limit.address) else {
        throw fields.invalid("sharedAddress", "must be one address, or empty")
      }
      network.sharedAddress = address
    }
    guard !network.isBank || !network.takesDeposits || !network.sharedAddress.isEmpty else {
      throw fields.invalid(
        "sharedAddress", "must be the exchange's IBAN, because the network takes bank transfers")
    }
    if !network.sharedAddress.isEmpty {
      try network.requireFormat(network.sharedAddress)
    }
    try set("addressPattern", \.addressPattern)
    try set("tagPattern", \.tagPattern)
    guard !network.needsTag || !network.tagPattern.isEmpty else {
      throw fields.invalid(
        "needsTag", "requires a tagPattern, such as ^[0-9]{1,10}$; set one, or turn needsTag off")
    }
  }

  private static func setHolder(_ network: inout Network, _ fields: inout AdminFields)
    throws(AdminFailure)
  {
    guard let holder = try fields.optionalLine("holder", bytesMax: Network.holderMax) else {
      return
    }
    guard holder.isEmpty || network.isBank else {
      throw fields.invalid(
        "holder", "names a bank account's holder, so it needs addressFormat=iban")
    }
    network.holder = holder
  }

  private static func write(_ network: Network, _ catalog: Catalog, to w: inout JSONWriter) {
    let asset = catalog.asset(network.asset)
    let scale = asset.map { Int($0.scale) } ?? 0
    w.field("asset", asset?.name ?? String(network.asset.value))
    w.field("network", network.name)
    w.field("deposits", network.takesDeposits)
    w.field("withdrawals", network.takesWithdrawals)
    w.field("default", network.isDefault)
    w.field("fee", decimal: network.fee, scale: scale)
    w.field("min", decimal: network.withdrawalMin, scale: scale)
    let maximum = network.withdrawalMax == Amounts.amountMax ? 0 : network.withdrawalMax
    w.field("max", decimal: maximum, scale: scale)
    w.field("step", decimal: network.step, scale: scale)
    w.field("exactStep", network.hasExactStep)
    w.field("aloneMax", decimal: network.autoApprovalMax, scale: scale)
    w.field("oneMax", decimal: network.singleApprovalMax, scale: scale)
    w.field("confirmations", network.confirmations)
    w.field("depositMin", decimal: network.depositMin, scale: scale)
    w.field("sharedAddress", network.sharedAddress)
    w.field("holder", network.holder)
    w.field("addressPattern", network.addressPattern)
    w.field("tagPattern", network.tagPattern)
    w.field("needsTag", network.needsTag)
    w.field("addressFormat", network.addressFormat)
    w.field("creditMax", decimal: network.creditMax, scale: scale)
    w.field("networkFeeMax", decimal: network.networkFeeMax, scale: scale)
    w.field("screening", network.isScreened)
  }

  // MARK: Daily withdrawal limits

  /// Lists the non-zero 24-hour withdrawal limits as `{"allowances": [{asset, level, amount}]}`.
  /// `?offset=N&limit=N` selects a page of the assets.
  func listLimits() throws(AdminRequestError) -> Action {
    let page = try context.optionalPage()
    return .read(linearizable: true) { model in
      var found: [(AssetInfo, UInt8, Int64)] = []
      let assets = model.catalog.assets
      for asset in page?.of(assets) ?? assets {
        for level in 0...User.levelMax {
          guard let amount = try? model.allowance(asset.id, level: level) else {
            return AdminResponse.unreadable
          }
          if amount > 0 { found.append((asset, level, amount)) }
        }
      }
      return AdminResponse.list(
        "allowances", found, at: model.appliedIndex,
        rest: { page?.write(total: assets.count, to: &$0) }
      ) {
        $1.field("asset", $0.0.name)
        $1.field("level", $0.1)
        $1.field("amount", decimal: $0.2, scale: Int($0.0.scale))
      }
    }
  }

  /// Sets limits from `{asset, levels: [{level, amount}]}`, or `{asset, level, amount}` for a
  /// single verification level. Returns `{asset, levels}`.
  func setLimits() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (asset, allowances) = try context.readBody { fields throws(AdminFailure) in
      let asset = try context.asset(in: &fields)
      guard let levels = try fields.optionalElements("levels") else {
        return (asset, [try allowance(of: asset, &fields)])
      }
      guard (1...Allowance.countMax).contains(levels.count) else {
        throw fields.invalid("levels", "must contain 1 to \(Allowance.countMax) levels")
      }
      var allowances: [Allowance] = []
      for (index, level) in levels.enumerated() {
        var fields = try AdminFields(level, prefix: "levels[\(index)].")
        allowances.append(try allowance(of: asset, &fields))
        try fields.finish()
      }
      return (asset, allowances)
    }
    return context.write(.funds(.setAllowances(allowances))) { _, w in
      w.field("asset", asset.name)
      w.key("levels")
      w.array { w in
        for allowance in allowances {
          w.object {
            $0.field("level", allowance.level)
            $0.field("amount", decimal: allowance.amount, scale: Int(asset.scale))
          }
        }
      }
    }
  }

  private func allowance(
    of asset: AssetInfo, _ fields: inout AdminFields
  ) throws(AdminFailure) -> Allowance {
    let level = try fields.integer("level", in: 0...Int64(User.levelMax))
    let amount = try fields.amount("amount", in: context.catalog.unit(of: asset))
    guard (0...Amounts.amountMax).contains(amount) else {
      throw fields.invalid("amount", "must be from 0 to 2^61 units")
    }
    return Allowance(asset: asset.id, level: UInt8(level), amount: amount)
  }

}
