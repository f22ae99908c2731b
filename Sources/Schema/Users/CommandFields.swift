// CommandFields: renders every field of a command as `name=value`, for proposals and the audit log.
//
// Invariants: values are printable ASCII without spaces. Secrets and personal data (login names, and the labels and IP
// ranges of API keys) are omitted, because the audit log cannot be erased. The text is hashed into the audit log, so
// changing it requires a new behaviour version.
// Not here: the fields of admin commands (AdminCommand), action names and results (Engine), personal data for
// approvers (ProposalHandlers).

import Wire

/// The fields of one command, in a fixed order.
package struct CommandFields {
  package private(set) var all: [(name: String, value: String)] = []
  private let assets: [AssetInfo]
  private let symbols: [SymbolInfo]

  /// Collects the fields of `command`. If the command refers to a withdrawal, a reversal or a deposit
  /// (`withdrawalID`, `reversalID`, `depositID`), pass it as `withdrawal`, `reversal` or `deposit`.
  package init(
    _ command: Command, assets: [AssetInfo], symbols: [SymbolInfo], withdrawal: Withdrawal? = nil,
    reversal: DepositReversal? = nil, deposit: Deposit? = nil
  ) {
    self.assets = assets
    self.symbols = symbols
    if let withdrawal {
      add(withdrawal.account, withdrawal.asset, withdrawal.amount, withdrawal.id)
      add("network", withdrawal.network)
      add("address", withdrawal.address)
      add(optional: "tag", withdrawal.tag)
    }
    if let reversal {
      add(reversal.account, reversal.asset, reversal.amount, reversal.id)
      add("status", "\(reversal.status)")
      add("network", reversal.network)
      add("transaction", reversal.transaction)
    }
    if let deposit {
      add(deposit.account, deposit.asset, deposit.amount, deposit.id)
      add("network", deposit.network)
      add("transaction", deposit.transaction)
      add(optional: "reason", deposit.review.reason)
    }
    add(command)
  }

  /// Returns the audit text `details` with this command's fields appended, except those that it
  /// already names.
  package func appended(to details: String) -> String {
    let pairs = details.split(separator: " ").map(String.init)
    let missing = all.filter { field in !pairs.contains { $0.hasPrefix(field.name + "=") } }
    return (pairs + missing.map { "\($0.name)=\($0.value)" }).joined(separator: " ")
  }

  /// Adds a field unless one with this name already exists.
  package mutating func add(_ name: String, _ value: String) {
    guard !all.contains(where: { $0.name == name }) else { return }
    all.append((name, Self.escaped(value)))
  }

  /// Percent-encodes spaces and bytes outside printable ASCII.
  package static func escaped(_ value: String) -> String {
    let bytes = value.utf8.flatMap { byte -> [UInt8] in
      byte > 0x20 && byte < 0x7F ? [byte] : Array(("%" + Hex.encode([byte])).utf8)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Formats `units` of 10^-`scale` without trailing zeros.
  package static func decimal(_ units: some BinaryInteger, scale: Int) -> String {
    var digits = String(units)
    digits = String(repeating: "0", count: max(0, scale + 1 - digits.utf8.count)) + digits
    var part = digits.suffix(scale)
    while part.last == "0" { part.removeLast() }
    return digits.dropLast(scale) + (part.isEmpty ? "" : "." + part)
  }

  /// Also formats a negative amount. The output of `decimal` is part of the state hash, so it cannot change.
  package static func decimal(signed units: Int64, scale: Int) -> String {
    (units < 0 ? "-" : "") + decimal(units.magnitude, scale: scale)
  }

  // MARK: Commands

  private mutating func add(_ command: Command) {
    switch command.parts.body {
    case .admin(let command): command.describe(in: &self)
    case .users(let command): add(command)
    case .funds(let command): add(command)
    case .proven(let proven): add(proven.command)
    case .order:
      if case .cancelOrder(let cancel) = command, let id = cancel.orderID { add("order", id.value) }
      if case .cancelOrderList(let cancel) = command, let id = cancel.list { add("list", id.value) }
    }
  }

  mutating func add(key: String, _ permissions: Permissions) {
    let names: [(Permissions, String)] = [
      (.trade, "trade"), (.withdraw, "withdraw"), (.transfer, "transfer"),
    ]
    let granted = names.filter { permissions.contains($0.0) }.map(\.1)
    add("key", key.prefix(8) + "...")
    add("permissions", granted.isEmpty ? "read" : granted.joined(separator: ","))
  }

  mutating func add(_ limits: OrderLimits) {
    add("per10s", limits.per10Seconds)
    add("perDay", limits.perDay)
  }

  // MARK: Funding

  private mutating func add(_ command: FundsCommand) {
    switch command {
    case .setNetwork(let network): add(network)
    case .custody(let command): add(command)
    case .books(let command): add(command)
    case .setAllowances(let allowances):
      if let first = allowances.first { add(asset: first.asset) }
      add("level", allowances.map { String($0.level) }.joined(separator: ","))
      let amounts = allowances.map { Self.decimal($0.amount, scale: scale($0.asset)) }
      add("amount", amounts.joined(separator: ","))
    case .addAddresses(let stock):
      add("network", stock.network)
      for (index, address) in stock.addresses.enumerated() { add("address\(index + 1)", address) }
    case .reportDeposit(let report):
      add(asset: report.asset)
      add("amount", report.amount, of: report.asset)
      add(destination: report.network, report.address, report.tag)
      add("transaction", report.transaction)
      add("output", report.output)
      add("confirmations", report.confirmations)
      if report.isGone { add("gone", true) }
    case .bookTransfer(let transfer):
      add("account", transfer.account.value)
      add(asset: transfer.asset)
      add("amount", transfer.amount, of: transfer.asset)
      add("network", transfer.network)
      add("transaction", transfer.transaction)
      if transfer.output != 0 { add("output", transfer.output) }
    case .correct(let correction): add(correction)
    case .addPayee(let payee):
      add("account", payee.account.value)
      add(asset: payee.asset)
      add(destination: payee.network, payee.address, payee.tag)
    case .removePayee(let account, let number):
      add("account", account.value)
      add("payee", number)
    case .payOut(let pay):
      add(pay.account, pay.asset, pay.amount, pay.id)
      add(destination: pay.network, pay.address, pay.tag)
    case .claim(let id): add("id", id)
    case .release(let id, let note), .clearReversal(let id, let note):
      add("id", id)
      add(optional: "note", note)
    // The audit log does not record these commands.
    case .takeAddress, .reportHolding: break
    }
  }

  private mutating func add(_ network: Network) {
    add(asset: network.asset)
    add("network", network.name)
    add("sharedAddress", network.sharedAddress)
    add("deposits", network.takesDeposits)
    add("withdrawals", network.takesWithdrawals)
    add("default", network.isDefault)
    // As in the admin API, 0 means no limit.
    let most = network.withdrawalMax == Amounts.amountMax ? 0 : network.withdrawalMax
    let amounts = [
      ("fee", network.fee), ("min", network.withdrawalMin), ("max", most),
      ("step", network.step), ("aloneMax", network.autoApprovalMax),
      ("oneMax", network.singleApprovalMax),
      ("depositMin", network.depositMin),
    ]
    for (name, units) in amounts { add(name, units, of: network.asset) }
    add("confirmations", network.confirmations)
    add("addressPattern", network.addressPattern)
    add("tagPattern", network.tagPattern)
    add("needsTag", network.needsTag)
    if network.hasCustodyTerms { add(custodyTermsOf: network) }
    if network.hasExactStep { add("exactStep", true) }
    add(optional: "holder", network.holder)
  }

  private mutating func add(_ correction: Correction) {
    add("corrects", correction.original)
    add(asset: correction.asset)
    add("amount", correction.amount, of: correction.asset)
    if correction.from != .custody { add("account", correction.from.value) }
    if correction.to == .custody { add("recall", true) } else { add("to", correction.to.value) }
    add("originalAmount", correction.originalAmount, of: correction.asset)
    add("id", correction.id)
    add(optional: "note", correction.note)
  }

  mutating func add(_ account: AccountID, _ asset: AssetID, _ units: Int64, _ id: String) {
    add("account", account.value)
    add(asset: asset)
    add("amount", units, of: asset)
    add("id", id)
  }

  private mutating func add(destination network: String, _ address: String, _ tag: String) {
    add("network", network)
    add("address", address)
    add(optional: "tag", tag)
  }

  // MARK: Users

  private mutating func add(_ command: UserCommand) {
    switch command {
    case .addUser(let user): add(user)
    case .addService(let service):
      add(service.user)
      let ranges = service.addresses.map(\.description).joined(separator: ",")
      add("addresses", ranges.isEmpty ? "any" : ranges)
    case .identity(.signUp(let user, _)): add(user)
    case .setUser(let set): add(set)
    case .eraseUser(let id): add("person", id.value)
    case .recover(let recover):
      add("person", recover.user.value)
      add("firstAddress", recover.isFirstName)
      add(optional: "note", recover.note)
    case .setPolicy(let policy):
      add("signUp", "\(policy.signUp)")
      add("factor", policy.requiresFactor)
      add("people", policy.requiresUsers)
      add("others", policy.approvalsRequired)
      add("newAddressHours", policy.newAddressHours)
      add("keepDays", policy.retentionDays)
      add("auditDays", policy.auditDays)
      add("movementsMax", policy.movementsMax)
      if policy.identityChecks != .off { add(policy.identityChecks) }
    case .setNotice(let notice):
      guard let notice else { return }
      add("begins", notice.begins)
      add("ends", notice.ends)
      add("stops", notice.stops)
      add("text", notice.text)
    // These commands hold only secrets, or fields that their audit record already has.
    case .bookAttempt, .setCredentials, .openSession, .useSession, .endSessions, .setProfile, .note,
      .decide, .bookMail, .noteMailed, .setSecret, .reseal, .identity, .issueLink:
      break
    }
  }

  private mutating func add(_ user: AddUser) {
    add("state", "\(user.state)")
    switch user.owner {
    case .none: break
    case .newAccount: add("account", "new")
    case .account(let account): add("account", account.value)
    }
    if user.roles.isEmpty { add("level", user.level) } else { add("roles", user.roles.list) }
  }

  private mutating func add(_ set: SetUser) {
    add("person", set.user.value)
    switch set.change {
    case .state(let state): add("state", "\(state)")
    case .roles(let roles): add("roles", roles.list)
    case .level(let level, let ends):
      add("level", level)
      if ends != 0 { add("until", Int64(ends) * User.day) }
    case .heldUntil(let time): add("until", time)
    case .isWatched(let isOn), .factorEnds(let isOn): add("on", isOn)
    }
    add(optional: "note", set.note)
    if set.forfeited != .none { add("forfeit", true) }
  }

  // MARK: Markets

  /// Adds the filters of an existing symbol.
  mutating func add(_ filters: SymbolFilters, of id: SymbolID) {
    let symbol = symbols.first { $0.id == id }
    add(filters, base: scale(symbol?.base), quote: scale(symbol?.quote))
  }

  /// Adds the filters of a new symbol, given the names of its assets.
  mutating func add(_ filters: SymbolFilters, base: String, quote: String) {
    add(filters, base: scale(named: base), quote: scale(named: quote))
  }

  /// Adds the filters that are switched on.
  private mutating func add(_ filters: SymbolFilters, base: Int, quote: Int) {
    let (rules, trailing) = (filters.rules, filters.rules.trailing)
    let amounts: [(String, Int64, Int)] = [
      ("minPrice", filters.minPrice, quote), ("maxPrice", filters.maxPrice, quote),
      ("tickSize", filters.tickSize, quote), ("minQuantity", filters.minQuantity, base),
      ("maxQuantity", filters.maxQuantity, base), ("stepSize", filters.stepSize, base),
      ("marketMinQuantity", filters.marketMinQuantity, base),
      ("marketMaxQuantity", filters.marketMaxQuantity, base),
      ("marketStepSize", filters.marketStepSize, base), ("minNotional", filters.minNotional, quote),
      ("maxNotional", filters.maxNotional, quote), ("maxPosition", rules.maxPosition, base),
      ("volatilityBand", Int64(rules.volatilityBand), 4),
      ("slippageLimit", Int64(rules.slippageLimit), 4),
    ]
    for (name, units, scale) in amounts where units != 0 { add(name, units, scale: scale) }
    add("applyMinToMarket", filters.applyMinToMarket)
    add("applyMaxToMarket", filters.applyMaxToMarket)
    let counts: [(String, UInt32)] = [
      ("averagePriceMinutes", filters.averagePriceMinutes),
      ("maxOpenOrders", filters.maxOpenOrders), ("icebergParts", rules.icebergParts),
      ("maxAlgoOrders", rules.maxAlgoOrders), ("maxIcebergOrders", rules.maxIcebergOrders),
      ("maxOrderLists", rules.maxOrderLists), ("maxOrderAmends", rules.maxOrderAmends),
      ("minTrailingAbove", trailing.minAbove), ("maxTrailingAbove", trailing.maxAbove),
      ("minTrailingBelow", trailing.minBelow), ("maxTrailingBelow", trailing.maxBelow),
    ]
    for (name, count) in counts where count != 0 { add(name, count) }
    let bands: [(String, PriceBand)] = [
      ("percentPrice", rules.percentPrice), ("percentPriceBid", rules.percentPriceBid),
      ("percentPriceAsk", rules.percentPriceAsk), ("executionBid", rules.executionBid),
      ("executionAsk", rules.executionAsk),
    ]
    for (name, band) in bands where !band.isOpen {
      add(name + "Up", Int64(band.up), scale: 4)
      add(name + "Down", Int64(band.down), scale: 4)
    }
  }

  // MARK: Values

  mutating func add(_ name: String, _ value: Bool) { add(name, String(value)) }

  mutating func add(_ name: String, _ value: some BinaryInteger) {
    add(name, String(value))
  }

  package mutating func add(optional name: String, _ value: String) {
    if !value.isEmpty { add(name, value) }
  }

  mutating func add(_ name: String, _ units: Int64, scale: Int) {
    add(name, Self.decimal(units, scale: scale))
  }

  mutating func add(_ name: String, _ units: Int64, of asset: AssetID) {
    add(name, units, scale: scale(asset))
  }

  mutating func add(asset id: AssetID) { add("asset", name(of: id)) }

  func name(of id: AssetID) -> String { assets.first { $0.id == id }?.name ?? String(id.value) }

  mutating func add(symbol id: SymbolID) { add("symbol", name(of: id)) }

  func name(of id: SymbolID) -> String { symbols.first { $0.id == id }?.name ?? String(id.value) }

  func scale(_ id: AssetID?) -> Int { Int(assets.first { $0.id == id }?.scale ?? 0) }

  func scale(named name: String) -> Int { scale(assets.first { $0.name == name }?.id) }

  func quoteScale(of id: SymbolID) -> Int { scale(symbols.first { $0.id == id }?.quote) }
}

extension Command {
  /// The id of the existing withdrawal that the command changes.
  package var withdrawalID: String? {
    switch self {
    case .moveWithdrawal(let move): move.id
    case .funds(.claim(let id)), .funds(.release(let id, _)): id
    case .funds(.custody(.reportPayment(let payment))): payment.id
    case .funds(.custody(.screen(let item, _, _))) where item.kind == .withdrawal: item.id
    default: nil
    }
  }

  /// The id of the pending deposit that the command reviews.
  package var depositID: String? {
    switch self {
    case .funds(.custody(.reviewDeposit(let review))): review.id
    case .funds(.custody(.screen(let item, _, _))) where item.kind == .deposit: item.id
    default: nil
    }
  }

  /// The id of the deposit reversal that the command clears.
  package var reversalID: String? {
    if case .funds(.clearReversal(let id, _)) = self { id } else { nil }
  }
}

extension Roles {
  /// The names of the roles, separated by commas.
  package var list: String {
    Roles.names.filter { contains($0.0) }.map(\.1).joined(separator: ",")
  }
}
