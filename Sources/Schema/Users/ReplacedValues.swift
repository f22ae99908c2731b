// ReplacedValues: finds the values that a command replaces, for proposals and the audit log.
//
// Invariant: the result is hashed into the audit log, so changing it requires a new behaviour version. The
// switches have no default case, so a new command does not compile until it states what it replaces.
// Not here: the fields of each command (CommandFields).

/// The stored values that commands can replace. The engine and the read model both provide them.
package protocol CurrentValues: ~Copyable {
  func currentSettings() throws -> ExchangeSettings
  func currentPolicy() -> UserPolicy
  func currentFeeSchedule() throws -> FeeSchedule
  func currentAsset(_ id: AssetID) -> AssetInfo?
  func currentSymbol(_ id: SymbolID) -> SymbolInfo?
  /// Returns the anchor price of a protected symbol, or 0.
  func currentAnchor(_ id: SymbolID) -> Int64
  func currentAccount(_ id: AccountID) -> AccountInfo?
  func currentUser(_ id: UserID) -> User?
  func currentNetworks() -> [Network]
  func currentAllowance(_ asset: AssetID, level: UInt8) throws -> Int64
  /// Returns the commission that was set for exactly this account, or for all accounts if it is `.operator`.
  func currentCommission(_ account: AccountID, _ symbol: SymbolID) -> Commission?
}

extension CurrentValues where Self: ~Copyable {
  /// Returns a command that would restore the values that `command` replaces, or `nil` if it replaces none.
  package func restoring(_ command: Command) throws -> Command? {
    switch command {
    case .users(let command): return restoring(command).map { .users($0) }
    case .funds(let command): return try restoring(command).map { .funds($0) }
    case .setFeeSchedule: return .setFeeSchedule(try currentFeeSchedule())
    case .setExchangeLimits: return .setExchangeLimits(try currentSettings().limits)
    case .setFeatures: return .setFeatures(try currentSettings().disabledFeatures)
    case .setCommission(let set): return restoring(set).map { .setCommission($0) }
    case .setAssetLimit(var set):
      guard let old = currentAsset(set.asset) else { return nil }
      set.orderMax = old.orderMax
      return .setAssetLimit(set)
    case .setSymbolStatus(var set):
      guard let old = currentSymbol(set.symbol) else { return nil }
      set.status = old.status
      return .setSymbolStatus(set)
    case .delistSymbol(var delist):
      guard let old = currentSymbol(delist.symbol) else { return nil }
      delist.time = old.schedule.delistsAt
      return .delistSymbol(delist)
    case .setSymbolFilters(var set):
      guard let old = currentSymbol(set.symbol) else { return nil }
      set.filters = old.filters
      return .setSymbolFilters(set)
    case .protectSymbol(var set):
      guard let old = currentSymbol(set.symbol) else { return nil }
      let anchor = set.protection.anchor == 0 ? 0 : currentAnchor(set.symbol)
      set.protection = MarketProtection(of: old, anchor: anchor)
      return .protectSymbol(set)
    case .setSelfTradeRules(var set):
      guard let old = currentSymbol(set.symbol) else { return nil }
      set.rules = old.selfTrade
      return .setSelfTradeRules(set)
    case .setOrderLimits(var set):
      guard let old = currentAccount(set.account) else { return nil }
      set.limits = old.limits
      return .setOrderLimits(set)
    case .placeOrder, .cancelOrder, .cancelAllOrders, .cancelReplace, .amendOrder, .placeOrderList,
      .cancelOrderList, .setCountdown, .endListening, .batchOrders, .createAccount, .createKey,
      .revokeKey, .deposit, .withdraw, .transfer, .requestWithdrawal, .moveWithdrawal, .addAsset,
      .addSymbol, .setTradeGroup, .setDiscount, .setSymbolDiscount, .setAccountDiscount,
      .setBehaviour, .startAuction, .uncross, .genesis, .proven:
      return nil
    }
  }

  private func restoring(_ command: UserCommand) -> UserCommand? {
    switch command {
    case .setPolicy: .setPolicy(currentPolicy())
    case .setUser(let set): restoring(set).map { .setUser($0) }
    case .bookAttempt, .addUser, .addService, .setCredentials, .openSession, .useSession,
      .endSessions, .setProfile, .eraseUser, .note, .decide, .bookMail, .noteMailed, .setNotice,
      .setSecret, .reseal, .identity, .issueLink, .recover:
      nil
    }
  }

  private func restoring(_ command: FundsCommand) throws -> FundsCommand? {
    switch command {
    case .setNetwork(let new): return restoring(new).map { .setNetwork($0) }
    case .setAllowances(var all):
      for index in all.indices {
        all[index].amount = try currentAllowance(all[index].asset, level: all[index].level)
      }
      return .setAllowances(all)
    case .addAddresses, .takeAddress, .reportDeposit, .bookTransfer, .clearReversal, .reportHolding,
      .addPayee, .correct,
      .removePayee, .payOut, .claim, .release, .custody(.reportPayment), .custody(.bookFee),
      .custody(.takeFeeAddress), .custody(.reportWallet), .custody(.removeWallet),
      .custody(.retireAddresses), .custody(.bind), .custody(.reviewDeposit), .custody(.screen),
      .custody(.reportFinding), .custody(.removeFinding), .custody(.dismissFinding),
      .custody(.confirmRestore), .custody(.holdLease), .books:
      return nil
    }
  }

  private func restoring(_ new: SetUser) -> SetUser? {
    guard let user = currentUser(new.user) else { return nil }
    var old = new
    switch new.change {
    case .state: old.change = .state(user.state)
    case .roles: old.change = .roles(user.roles)
    case .level: old.change = .level(user.level, ends: user.levelEnds)
    case .heldUntil: old.change = .heldUntil(user.heldUntil)
    case .isWatched, .factorEnds: return nil
    }
    return old
  }

  private func restoring(_ new: Network) -> Network? {
    let siblings = currentNetworks().filter { $0.name == new.name }
    if let old = siblings.first(where: { $0.asset == new.asset }) { return old }
    // A new asset's shared address and holder replace those of every other asset on its chain.
    guard !(new.sharedAddress + new.holder).isEmpty, let sibling = siblings.first else {
      return nil
    }
    var old = new
    if !new.sharedAddress.isEmpty { old.sharedAddress = sibling.sharedAddress }
    if !new.holder.isEmpty { old.holder = sibling.holder }
    return old
  }

  /// Returns the rates that apply now, which may be those of all accounts or of the symbol.
  private func restoring(_ new: AccountCommission) -> AccountCommission? {
    guard let symbol = currentSymbol(new.symbol) else { return nil }
    var old = new
    old.commission =
      currentCommission(new.account, new.symbol) ?? currentCommission(.operator, new.symbol)
      ?? Commission(standard: CommissionRates(maker: symbol.makerRate, taker: symbol.takerRate))
    return old
  }
}

extension CommandFields {
  /// Returns the previous value of each field that `command` changes, given the command that restores them. The value
  /// is empty if the field had none.
  package static func replaced(
    by command: Command, restoring: Command, assets: [AssetInfo], symbols: [SymbolInfo]
  ) -> [(name: String, value: String)] {
    var new = CommandFields(command, assets: assets, symbols: symbols)
    var old = CommandFields(restoring, assets: assets, symbols: symbols)
    // These terms are listed only while one of them is set.
    if case (.funds(.setNetwork(let after)), .funds(.setNetwork(let before))) = (command, restoring)
    {
      new.add(custodyTermsOf: after)
      old.add(custodyTermsOf: before)
      new.add("exactStep", after.hasExactStep)
      old.add("exactStep", before.hasExactStep)
    }
    if case (.users(.setPolicy(let after)), .users(.setPolicy(let before))) = (command, restoring) {
      new.add(after.identityChecks)
      old.add(before.identityChecks)
    }
    let changed = old.all.filter { field in !new.all.contains { $0 == field } }
    let added = new.all.filter { field in !old.all.contains { $0.name == field.name } }
    return changed + added.map { ($0.name, "") }
  }
}
